//! Commands that manage services or end their processes.

use regex::Regex;

use super::acting::signal_of;
use super::{Reading, Simple, operands, own_name};

/// Signals by which a daemon reloads its files or continues.
const MILD_SIGNALS: [&str; 12] = [
    "0", "1", "HUP", "10", "USR1", "12", "USR2", "18", "CONT", "28", "WINCH", "URG",
];

/// Commands that end processes by their names.
const KILLERS: [&str; 5] = ["pkill", "killall", "kill", "killproc", "start-stop-daemon"];

/// What a service manager is told to do to which units.
pub(crate) fn managed<'w>(words: &[&'w str]) -> Option<(&'static str, Vec<&'w str>)> {
    let (first, rest) = words.split_first()?;
    let command = own_name(first);
    let told: Vec<&str> = operands(rest, if command == "systemctl" { "HMtpsno" } else { "" }).collect();
    let is_script = ["/etc/init.d/", "/etc/rc.d/init.d/"]
        .iter()
        .any(|folder| first.starts_with(folder));
    let (action, units) = match command {
        _ if is_script => (*told.first()?, vec![command]),
        "service" | "rc-service" | "invoke-rc.d" => (*told.get(1)?, vec![*told.first()?]),
        "systemctl" | "initctl" | "supervisorctl" | "sv" | "monit" => (*told.first()?, told[1..].to_vec()),
        "docker" | "podman" | "nerdctl" | "docker-compose" | "podman-compose" => {
            let is_order = |word: &&str| {
                "stop start restart kill pause unpause rm up down exec run"
                    .split(' ')
                    .any(|it| it == *word)
            };
            let (order, names) = told[told.iter().position(is_order)?..].split_first()?;
            let is_forced = rest.contains(&"-f") || rest.contains(&"--force");
            let removes = *order == "rm" && is_forced && !["image", "volume", "network"].contains(&told[0]);
            match *order {
                "run" => {
                    let named = rest.windows(2).find(|it| it[0] == "--name").map(|it| it[1]);
                    let name = named.or_else(|| rest.iter().find_map(|it| it.strip_prefix("--name=")));
                    ("start", vec![name?])
                }
                "unpause" => ("start", names.to_vec()),
                // Compose recreates a container whose definition has changed.
                "up" => ("restart", names.to_vec()),
                _ if removes || ["pause", "down"].contains(order) => ("stop", names.to_vec()),
                order => (order, names.to_vec()),
            }
        }
        // Of upstart.
        "stop" | "start" | "restart" => (command, told),
        _ => return None,
    };
    let now = rest.contains(&"--now");
    let action = match action {
        "disable" | "mask" if now => "stop",
        "enable" | "reenable" | "unmask" if now => "start",
        "kill" if signal_of(rest).is_some_and(|signal| MILD_SIGNALS.contains(&signal)) => return None,
        "stop" | "kill" | "condstop" | "force-stop" | "freeze" => "stop",
        "start" => "start",
        "force-reload" => return None,
        action if action.ends_with("restart") || action.ends_with("restart-force") => "restart",
        "try-reload-or-restart" => "restart",
        _ => return None,
    };
    let units = units
        .into_iter()
        .map(|unit| unit.strip_suffix(".service").unwrap_or(unit));
    Some((action, units.collect()))
}

/// Whose processes are meant.
#[derive(Debug)]
pub(crate) enum Killed {
    /// Those of this name.
    Named(String),
    /// Those whose name fits, or whose whole command line does.
    Fitting(Box<Regex>, bool),
    /// Those that a word speaks of, such as the path of a file with a number in it.
    Told(String),
}

impl Killed {
    /// What fits a pattern; one that is no pattern, or that fits anything, says nothing.
    fn fitting(pattern: &str, is_whole: bool) -> Option<Self> {
        let fitting = Regex::new(pattern).ok().filter(|pattern| !pattern.is_match(""))?;
        Some(Killed::Fitting(Box::new(fitting), is_whole))
    }

    pub(crate) fn names(&self, daemon: &str) -> bool {
        let is_letter = |letter: char| letter.is_alphanumeric() || letter == '-' || letter == '_';
        match self {
            Killed::Named(name) => name == daemon,
            Killed::Fitting(pattern, is_whole) => match pattern.find(daemon) {
                Some(found) => !is_whole || found.as_str() == daemon,
                None => false,
            },
            Killed::Told(text) => text.split(|letter| !is_letter(letter)).any(|word| word == daemon),
        }
    }
}

/// The processes that a command ends by their names.
pub(crate) fn killed(words: &[&str], command: &Simple, reading: &Reading) -> Vec<Killed> {
    let Some((first, rest)) = words.split_first() else {
        return Vec::new();
    };
    let name = own_name(first);
    if !KILLERS.contains(&name) {
        return Vec::new();
    }
    let signal = signal_of(rest);
    if signal.is_some_and(|signal| MILD_SIGNALS.contains(&signal)) {
        return Vec::new();
    }
    // `-KILL` is no row of letters.
    let is_signal = |word: &str| {
        let letters = word.strip_prefix('-').unwrap_or_default();
        signal.is_some_and(|signal| letters.strip_prefix("SIG").unwrap_or(letters) == signal)
    };
    let rest: Vec<&str> = rest.iter().copied().filter(|word| !is_signal(word)).collect();
    let has = |letter: char| {
        let mut options = rest
            .iter()
            .filter(|word| word.starts_with('-') && !word.starts_with("--"));
        options.any(|option| option.contains(letter))
    };
    match name {
        "pkill" => {
            let mut killed = Vec::new();
            for pattern in operands(&rest, "ugGPstUFn") {
                killed.extend(Killed::fitting(pattern, has('x')));
                // Then the pattern is held against the whole command line.
                killed.extend(has('f').then(|| Killed::Told(pattern.to_owned())));
            }
            killed
        }
        "killall" if has('r') => {
            let patterns = operands(&rest, "suonyZ");
            patterns
                .filter_map(|pattern| Killed::fitting(pattern, false))
                .collect()
        }
        "killall" | "killproc" => {
            let names = operands(&rest, "suonyZp");
            names
                .map(|name| Killed::Named(own_name(name).to_owned()))
                .collect()
        }
        "start-stop-daemon" if rest.iter().any(|word| matches!(*word, "--stop" | "-K")) => {
            rest.iter().map(|word| Killed::Told((*word).to_owned())).collect()
        }
        "start-stop-daemon" => Vec::new(),
        // The numbers come from other commands: `kill $(pidof mdsd)`, `pgrep mdsd | xargs kill`.
        _ => {
            let tellers = command
                .fed_by
                .iter()
                .filter_map(|index| reading.commands.get(*index));
            tellers.flat_map(told_by).collect()
        }
    }
}

/// The processes whose numbers a command prints.
fn told_by(teller: &Simple) -> Vec<Killed> {
    let Some((name, rest)) = teller.words.split_first() else {
        return Vec::new();
    };
    let searches = matches!(own_name(&name[0]), "pgrep" | "grep" | "egrep");
    let mut told = Vec::new();
    for word in rest.iter().flatten().filter(|word| !word.starts_with('-')) {
        told.extend(searches.then(|| Killed::fitting(word, false)).flatten());
        told.push(Killed::Told(word.clone()));
    }
    told
}
