//! One command, as it is typed on the operator's machine.

use std::collections::BTreeMap;

use crate::inventory::{Inventory, NodeName, NodeSet, forget_node};
use crate::preview::Hosts;
use crate::value::{name_command, quote, with_environment};

/// Stands before and after something that the operator's shell expands. No command has this letter.
const MARK: char = '\0';
/// Begins a marked expansion whose result may contain quotes.
const QUOTED: char = '\'';
const LOGIN_FUNCTION: &str = "ssh_to";
/// The function that does for the operator's shell what `quote` does.
pub(super) const SHELL_WORD: (&str, &str) = (
    "shell_word",
    r#"case $* in '' | *[!A-Za-z0-9%+,./:=@_-]*) printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")" ;; *) printf %s "$1" ;; esac"#,
);

/// What follows a `$` in the operator's shell, for a value that needs no quotes on the node, or does not get there.
pub(super) fn mark(expansion: &str) -> String {
    format!("{MARK}{expansion}{MARK}")
}

/// The same for words that are quoted already.
pub(super) fn mark_words(expansion: &str) -> String {
    mark(&format!("{QUOTED}{expansion}"))
}

/// The same for any text, which the node's shell is to read as one word.
pub(super) fn mark_text(expansion: &str) -> String {
    mark_words(&format!("({} \"${expansion}\")", SHELL_WORD.0))
}

/// The same in quotes, even if it needs none as a word.
pub(super) fn mark_quoted(name: &str) -> String {
    mark_words(&format!("({} \"${name}\" !)", SHELL_WORD.0))
}

/// A command as the program of a further shell on the node.
pub(super) fn quote_program(command: &str) -> String {
    let pieces = command
        .split(MARK)
        .enumerate()
        .filter(|(_, piece)| !piece.is_empty());
    let pieces = pieces.map(|(at, piece)| match (at % 2, piece.strip_prefix(QUOTED)) {
        (0, _) => quote_readably(piece, command),
        (_, Some(words)) => mark_text(words),
        (_, None) => mark(piece),
    });
    pieces.collect()
}

/// Replaces the name of a host wherever it is a whole word.
pub(super) fn replace_host(text: &str, host: &NodeName, replacement: &str) -> String {
    let pieces = text.split("$node");
    let pieces = pieces.map(|it| forget_node(it, host).replace("$node", replacement));
    Vec::from_iter(pieces).join("$node")
}

/// Where a command goes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Target {
    #[default]
    Local,
    Host(NodeName),
    /// The host that this variable of the shell names.
    Variable(String),
    /// Each of these hosts, which this variable names meanwhile.
    Each(String, NodeSet),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Line {
    pub command: String,
    as_root: bool,
    pub target: Target,
    /// What the inventory sets for the commands of its host.
    environment: BTreeMap<String, String>,
    /// The pipe before `ssh`, and the redirections after it.
    pub before: String,
    pub after: String,
    /// Whether a variable gets its output.
    pub is_captured: bool,
}

impl Line {
    /// A title is for reports, and nobody would type it.
    pub fn new(text: &str, as_root: bool) -> Line {
        let titled = text.split_once('\n').filter(|_| name_command(text) != text);
        Line {
            command: titled.map_or(text, |(_, body)| body.trim()).to_owned(),
            as_root,
            ..Line::default()
        }
    }

    /// The same for a host; `None` is this machine.
    pub fn on(mut self, node: Option<&NodeName>, inventory: &Inventory) -> Line {
        if let Some(node) = node {
            self.target = Target::Host(node.clone());
            let known = inventory.node(node.as_str());
            self.environment = known.map(|it| it.environment.clone()).unwrap_or_default();
        }
        self
    }

    pub fn read_from(&mut self, file: &str) {
        match file.ends_with('/') {
            true => self.before = format!("tar -C {file} -cf - . | "),
            false => self.after.push_str(&format!(" <{file}")),
        }
    }

    pub fn captured_as(mut self, name: &str) -> Line {
        self.before.insert_str(0, &format!("{name}=$("));
        self.after.push(')');
        self.is_captured = true;
        self
    }

    /// Puts a variable for a host, so that the line can be compared with those of others.
    pub fn forget_host(&mut self, host: &NodeName, variable: &str) {
        let forget = |text: &str| {
            let pieces = text.split(MARK).enumerate().map(|(at, piece)| match at % 2 {
                0 => replace_host(piece, host, &mark(variable)),
                _ => mark(piece),
            });
            pieces.collect()
        };
        self.command = forget(&self.command);
        for local in [&mut self.before, &mut self.after] {
            // The operator's shell expands nothing between single quotes.
            if !local.contains('\'') {
                *local = forget(local);
            }
        }
        if self.target == Target::Host(host.clone()) {
            self.target = Target::Variable(variable.to_owned());
        }
    }

    /// Makes a loop of a line for the host that `variable` names.
    pub fn repeat_for(&mut self, variable: &str, hosts: NodeSet) {
        if self.target == Target::Variable(variable.to_owned()) {
            self.target = Target::Each(variable.to_owned(), hosts);
        } else if self.command.contains(&mark(variable)) {
            self.before.insert_str(0, &begin_loop(variable, &hosts));
            self.after.push_str("; done");
        }
    }

    /// The command with `sudo`, if it is a list of words that may stand in a loop.
    pub fn as_words(&self) -> Option<String> {
        let is_simple = self.before.is_empty() && self.after.is_empty() && self.environment.is_empty();
        (is_simple && is_plain(&self.command)).then(|| self.remote())
    }

    /// What the host's shell gets. `sudo` passes no environment on.
    fn remote(&self) -> String {
        let command = with_environment(&self.command, &self.environment);
        let sets_variable = command.split(' ').next().is_some_and(|it| it.contains('='));
        match (self.as_root, is_plain(&command) && !sets_variable) {
            (false, _) => command.into_owned(),
            (true, true) => format!("sudo {command}"),
            (true, false) => under_sudo(&command),
        }
    }

    pub fn write(&self, logins: &Logins<'_>) -> String {
        let login = match &self.target {
            // In the operator's own shell, a `cd` or `export` would outlast its step.
            Target::Local => "sh -c".to_owned(),
            Target::Host(node) => logins.hosts.log_in(node),
            Target::Variable(name) | Target::Each(name, _) => format!("{} \"${name}\"", logins.program),
        };
        let (before, after) = (expand_marks(&self.before), expand_marks(&self.after));
        let line = format!("{before}{login} {}{after}", quote_for(&login, &self.remote()));
        match &self.target {
            Target::Each(name, hosts) => format!("{}{line}; done", begin_loop(name, hosts)),
            _ => line,
        }
    }
}

fn begin_loop(variable: &str, hosts: &NodeSet) -> String {
    let names = Vec::from_iter(hosts.iter().map(NodeName::as_str));
    format!("for {variable} in {}; do ", names.join(" "))
}

/// How to reach a host whose name is in a variable.
pub(super) struct Logins<'h> {
    hosts: Hosts<'h>,
    /// `ssh` with its options, or the listing's own function if hosts need different ones or have addresses.
    program: String,
}

impl<'h> Logins<'h> {
    pub fn new(hosts: Hosts<'h>) -> Logins<'h> {
        let mut programs = hosts.inventory.nodes().map(|node| {
            let login = hosts.log_in(&node.name);
            login.strip_suffix(&format!(" {}", node.name)).map(str::to_owned)
        });
        let first = programs.next().flatten();
        let common = first.filter(|first| programs.all(|it| it.as_ref() == Some(first)));
        let program = common.unwrap_or_else(|| LOGIN_FUNCTION.to_owned());
        Logins { hosts, program }
    }

    /// The definition of that function, if one of these lines calls it.
    pub fn define_function(&self, lines: &[String]) -> Option<String> {
        let call = format!("{LOGIN_FUNCTION} \"$");
        if self.program != LOGIN_FUNCTION || !lines.iter().any(|it| it.contains(&call)) {
            return None;
        }
        let cases = self.hosts.inventory.nodes().map(|node| {
            let words = if node.login.is_local { "$*" } else { "$@" };
            format!(
                "{}) shift; {} \"{words}\" ;; ",
                node.name,
                self.hosts.log_in(&node.name)
            )
        });
        Some(format!(
            "{LOGIN_FUNCTION}() {{ case $1 in {}*) echo \"no such host: $1\" >&2; false ;; esac; }}",
            String::from_iter(cases)
        ))
    }
}

/// Escapes are hard to read where the variables of a command break its quotes up.
fn quote_readably(text: &str, command: &str) -> String {
    let single = quote(text);
    let mut double = String::from('"');
    for letter in text.chars() {
        double.extend("\"$`\\".contains(letter).then_some('\\'));
        double.push(letter);
    }
    // An interactive shell reads a `!` between double quotes.
    let is_readable = !command.contains(MARK) || double.len() == text.len() + 1;
    if double.len() + 1 < single.len() && is_readable && !text.contains('!') {
        return double + "\"";
    }
    single.into_owned()
}

fn under_sudo(command: &str) -> String {
    format!("sudo -n sh -c {}", quote_program(command))
}

/// Whether both shells leave a command as it is.
fn is_plain(command: &str) -> bool {
    let mut letters = command.split(MARK).step_by(2).flat_map(str::chars);
    !command.contains("  ") && letters.all(|it| it.is_ascii_alphanumeric() || " -_./:=@%+,".contains(it))
}

fn expand(marked: &str) -> String {
    format!("\"${}\"", marked.trim_start_matches(QUOTED))
}

pub(super) fn expand_marks(text: &str) -> String {
    let pieces = text.split(MARK).enumerate();
    pieces
        .map(|(at, piece)| {
            if at % 2 == 1 {
                expand(piece)
            } else {
                piece.to_owned()
            }
        })
        .collect()
}

/// A command as the arguments of `ssh`, or as the one argument of `sh -c`.
fn quote_for(login: &str, command: &str) -> String {
    // ssh would read a leading option as its own.
    if login.starts_with("ssh") && is_plain(command) && !command.starts_with('-') {
        return expand_marks(command);
    }
    let pieces = command
        .split(MARK)
        .enumerate()
        .filter(|(_, piece)| !piece.is_empty());
    let pieces = pieces.map(|(at, piece)| match at % 2 {
        1 => expand(piece),
        _ => quote_readably(piece, command),
    });
    pieces.collect()
}
