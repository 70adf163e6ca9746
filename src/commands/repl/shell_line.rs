//! Lines of a shell that are typed at the prompt. Only a line that is no statement is read as one, so every statement
//! keeps its meaning.

use super::session::{Background, is_open};
use crate::complete::Vocabulary;
use crate::inventory::{Inventory, NodeSet};
use crate::lazy_regex::LazyRegex;
use crate::shell::{is_complete, is_known_program, is_one_command, only_looks};
use crate::value::quote;

/// Where commands go that name no nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Destination {
    pub nodes: NodeSet,
    /// The nodes as a statement writes them.
    pub written: String,
    /// The `cd` commands that lead to the current folder.
    pub folder: Option<String>,
    /// A way to the folder that those have found, which no later change of a link or a listing moves.
    pub resolved: Option<String>,
    /// Those that lead to the folder before it, for `cd -`.
    pub previous: Option<String>,
}

impl Destination {
    /// The nodes that a word names, if the inventory has all of them.
    pub fn read(word: &str, inventory: &Inventory) -> Option<Destination> {
        let word = word.trim_matches(['\'', '"']);
        let read = inventory
            .read_set(word, &|group| inventory.named_set(group))
            .ok()?;
        let is_name = word.starts_with(|first: char| first.is_ascii_alphabetic())
            && word
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
            && !["any", "each"].contains(&word);
        let written = match is_name {
            true => word.to_owned(),
            false => format!("'{}'", read.nodes),
        };
        (read.strangers.is_empty() && !read.nodes.is_empty()).then_some(Destination {
            nodes: read.nodes,
            written,
            folder: None,
            resolved: None,
            previous: None,
        })
    }

    /// The `cd` with which each command begins.
    pub fn current_folder(&self) -> Option<&str> {
        self.resolved.as_deref().or(self.folder.as_deref())
    }

    /// A command as it is sent: each one has a shell of its own, which starts in the home folder.
    pub fn in_folder(&self, command: &str) -> String {
        match self.current_folder() {
            None => command.to_owned(),
            Some(folder) if command.contains([';', '&', '\n']) || command.contains("||") => {
                let end = if command.contains(['#', '\n']) { "\n" } else { "" };
                format!("{folder} && ({command}{end})")
            }
            Some(folder) => format!("{folder} && {command}"),
        }
    }

    /// Where a `cd` leads from here.
    pub fn after(&self, cd: &str) -> Destination {
        let is_absolute = cd == "cd" || cd["cd".len()..].trim_start().starts_with(['/', '~']);
        let is_back = cd["cd".len()..].trim() == "-";
        let folder = match &self.folder {
            _ if is_back => self.previous.clone(),
            Some(typed) if !is_absolute => Some(format!("{typed} && {cd}")),
            _ => Some(cd.to_owned()),
        };
        // With `..`, a shell goes back through a link the way it came.
        let goes_deeper = !is_back && !is_absolute && !cd.contains("..");
        Destination {
            folder,
            resolved: goes_deeper.then(|| self.in_folder(cd)),
            previous: self.folder.clone(),
            ..self.clone()
        }
    }

    /// Stays in the folder that a `cd` has found.
    pub fn settle(&mut self, found: &str) {
        self.resolved = Some(format!("cd {}", quote(found)));
        // A way with a pattern or a substitution may lead elsewhere the next time.
        if self
            .folder
            .as_ref()
            .is_some_and(|it| it.contains(['$', '`', '*', '?']))
        {
            self.folder.clone_from(&self.resolved);
        }
    }

    /// The statement that sends a command as one that only looks.
    pub fn probe(&self, command: &str) -> String {
        let mode = if self.nodes.len() > 1 { " in parallel" } else { "" };
        let command = quote_command(&self.in_folder(command));
        format!("on {}{mode} < probe {command} >", self.written)
    }

    /// The statement that sends a command as one that may change something.
    pub fn run(&self, command: &str) -> String {
        let command = quote_command(&self.in_folder(command));
        format!("on {} < run {command} >", self.written)
    }
}

/// A line, taken apart as a command and its nodes.
pub(super) struct ShellLine {
    /// The nodes that the line itself names.
    pub destination: Option<Destination>,
    /// Empty for `on NODES` alone.
    pub command: String,
}

impl ShellLine {
    /// Reads `COMMAND`, `on NODES COMMAND`, `on NODES < COMMAND >`, `ssh NODE COMMAND`, and a loop of the last.
    pub fn read(text: &str, inventory: &Inventory) -> Option<ShellLine> {
        static SSH: LazyRegex = LazyRegex::new(
            r#"^(?:for (\w+) in ([^;]+); *do +)?ssh(?: +-[Fpilo] *(?:'[^']*'|\S+))* +(?:\S+@)?("?\$\w+"?|[^-\s]\S*) +(.+?)(; *done)?$"#,
        );
        // Several statements in quotes, all of whose output goes on to a pipe or a file.
        static QUOTED_STATEMENTS: LazyRegex = LazyRegex::new(
            r#"^(?:'([^']*(?:;|&&|\|\|)[^']*)'|"([^"\\]*(?:;|&&|\|\|)[^"\\]*)")( *(?:2>\S+ *)?(?:\|[^|]|>))"#,
        );
        // The operator's shell removes these quotes, so that the host's shell reads the word.
        static FOR_REMOTE_SHELL: LazyRegex = LazyRegex::new(r" '(&&|\$[A-Z_]+)'");
        let text = text.trim();
        let plain = SSH.captures(text).and_then(|found| {
            let (hosts, command) = match (found.get(1), found.get(5)) {
                (Some(name), Some(_)) => {
                    let variable = format!("${}", name.as_str());
                    let is_each = found[3].trim_matches('"') == variable && !found[4].contains(&variable);
                    (is_each.then_some(&found[2])?, &found[4])
                }
                (None, _) => (&found[3], &text[found.get(4)?.start()..]),
                (Some(_), None) => return None,
            };
            let name = |host: &str| {
                let by_address = inventory.nodes().find(|it| it.address.as_deref() == Some(host));
                inventory
                    .node(host)
                    .or(by_address)
                    .map_or(host.to_owned(), |it| it.name.to_string())
            };
            Some(format!(
                "ssh {} {command}",
                Vec::from_iter(hosts.split_whitespace().map(name)).join(",")
            ))
        });
        let text = plain.as_deref().unwrap_or(text);
        let (first, rest) = split_word(text);
        let (nodes, command) = split_word(rest);
        let command = match (first, shlex::split(command).as_deref()) {
            // In `on web - db1 uptime`, the set goes on.
            ("on", _) if ["-", "+", "&"].contains(&split_word(command).0) => return None,
            ("on", _) => {
                let modes = ["in parallel", "serially"].iter();
                let body = modes.fold(command, |body, mode| body.strip_prefix(mode).unwrap_or(body));
                match body.trim_start().strip_prefix('<') {
                    Some(block) => Some(block.strip_suffix('>')?.trim()).filter(|it| !it.is_empty())?,
                    None => command,
                }
                .to_owned()
            }
            ("ssh", Some([quoted])) => quoted.clone(),
            ("ssh", _) if command.is_empty() => return None,
            ("ssh", _) if QUOTED_STATEMENTS.is_match(command) => {
                QUOTED_STATEMENTS.replace(command, "(${1}${2})${3}").into_owned()
            }
            // The local shell removes these quotes, as in `ssh db1 'test -e f' || echo missing`.
            ("ssh", _) if command.starts_with('\'') => command.replacen('\'', "", 2),
            ("ssh", _) => FOR_REMOTE_SHELL.replace_all(command, " $1").into_owned(),
            _ => {
                return Some(ShellLine {
                    destination: None,
                    command: text.trim().to_owned(),
                });
            }
        };
        Some(ShellLine {
            destination: Some(Destination::read(nodes, inventory)?),
            command,
        })
    }

    /// Whether it may be sent at once: it only looks, it ends, and it is clear where it goes.
    pub fn is_look(&self, inventory: &Inventory) -> bool {
        let ends_with_nodes = self.command.rsplit_once(" on ");
        let ends_with_nodes = ends_with_nodes.and_then(|(_, nodes)| Destination::read(nodes, inventory));
        only_looks(&self.command)
            && without_following(&self.command) == self.command
            && (self.destination.is_some() || ends_with_nodes.is_none())
    }

    /// The command without a final `;` or comment, if it is one `cd` and nothing else.
    pub fn lone_cd(&self) -> Option<&str> {
        static END: LazyRegex = LazyRegex::new(r"[ ;]*( #[^\n]*)?$");
        let cd = &self.command[..END.find(&self.command)?.start()];
        let is_alone = is_complete(cd) && !cd.ends_with('&') && is_one_command(cd);
        (split_word(cd).0 == "cd" && is_alone).then_some(cd)
    }

    /// Whether it begins as only a command of a shell does.
    pub fn is_for_shell(&self, vocabulary: &Vocabulary) -> bool {
        static BLOCK: LazyRegex =
            LazyRegex::new(r"^(?:(?:for \w+ in|while|until)\s[^<]*[;\n]\s*do|if\s[^<]*[;\n]\s*then)(?:\s|$)");
        let mut words = self
            .command
            .split(|letter: char| letter.is_whitespace() || ";|&<>".contains(letter));
        let first = words.next().unwrap_or_default();
        let is_program = |word: &str| vocabulary.explain(word).is_empty() && is_known_program(word);
        // `nvidia-smi | grep MiB`
        let feeds_program = || {
            let mut later = self.command.split(['|', ';', '&']).skip(1);
            first.starts_with(|letter: char| letter.is_ascii_alphabetic())
                && !first.contains(['.', '(', '['])
                && vocabulary.explain(first).is_empty()
                && vocabulary.nearest(first).is_none()
                && later.any(|part| is_program(split_word(part.trim_start()).0))
        };
        BLOCK.is_match(&self.command)
            || (self.destination.is_some() && ["service", "sudo"].contains(&first))
            || first.starts_with('/')
            || first.starts_with("./")
            || is_program(first)
            || feeds_program()
            || only_looks(&self.command)
    }
}

pub(super) fn split_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, rest.trim_start())
}

/// Whether a typed text is a command for a shell, and no statement.
pub(super) fn is_shell_line(text: &str, vocabulary: &Vocabulary) -> bool {
    ShellLine::read(text, vocabulary.inventory()).is_some_and(|line| line.is_for_shell(vocabulary))
}

/// Whether a typed text continues on the next line. In `wc -l < FILE` no block begins.
pub(super) fn continues(text: &str, vocabulary: &Vocabulary) -> bool {
    let line = ShellLine::read(text, vocabulary.inventory());
    match line.filter(|line| line.is_for_shell(vocabulary)) {
        Some(ShellLine { command, .. }) => {
            let endings = [
                "\"",
                "'",
                "\n)",
                "\n:",
                "\n:\ndone",
                "\n:\nfi",
                "\n:\nfi\ndone",
                "\n:\ndone\ndone",
            ];
            !is_complete(&command) && endings.iter().any(|end| is_complete(&format!("{command}{end}")))
        }
        None => is_open(text),
    }
}

/// `tail -f` and `journalctl -f` never end, so their output would appear only at the time limit.
pub(super) fn without_following(command: &str) -> String {
    static FOLLOWS: LazyRegex = LazyRegex::new(r"\b((?:tail|journalctl)\b[^|;&]*?) (?:-[fF]|--follow)( |$)");
    FOLLOWS.replace_all(command, "$1$2").into_owned()
}

/// A command as a text of the language, in which nothing has a meaning.
fn quote_command(command: &str) -> String {
    if command.contains(['"', '$', '\\']) && !command.contains(['\'', '\n']) {
        return format!("'{command}'");
    }
    let escaped = command.replace('\\', "\\\\").replace('"', "\\\"");
    format!("\"{}\"", escaped.replace('$', "\\$").replace('\n', "\\n"))
}

/// `on NODES < probe "awk '{print $1}'" >` with the backslashes that leave `$1`, `$HOME`, `$(…)` and `\.` to the shell.
pub(super) fn escape_for_shell(text: &str, background: &Background) -> Option<String> {
    static STATEMENT: LazyRegex =
        LazyRegex::new(r#"^(on [^<]*<\s*(?:probe|run)\s+")((?:\\.|[^"\\])*)("[^"]*>)$"#);
    static SPECIAL: LazyRegex = LazyRegex::new(r"\\.|\$(?:\{?([A-Za-z_]\w*(?:-\w+)*))?");
    let (_, [head, command, end]) = STATEMENT.captures(text.trim())?.extract();
    let is_shells = |name: &str| {
        let name = name.split('-').next().unwrap_or(name);
        let sets = regex::Regex::new(&format!(r"\b(?:{name}=|(?:for|read)\b[^;|]* {name}\b)"))
            .expect("a name is a regular expression");
        // Any other name is more likely a mistyped value.
        name == name.to_uppercase() || sets.is_match(command)
    };
    let escaped = SPECIAL.replace_all(command, |found: &regex::Captures<'_>| {
        let is_ours = match (found[0].strip_prefix('\\'), found.get(1)) {
            (Some(letter), _) => "ntre0u\\\"'$".contains(letter),
            (None, Some(name)) => {
                !is_shells(name.as_str())
                    || background.accepts(&format!("{head}echo ${}{end}", name.as_str()))
            }
            (None, None) => false,
        };
        format!("{}{}", if is_ours { "" } else { "\\" }, &found[0])
    });
    (escaped != command).then(|| format!("{head}{escaped}{end}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pipe_after_ssh_gets_the_output_of_every_statement() {
        let nodes = "name = \"c\"\nnodes.w1 = {}\n";
        let inventory = crate::inventory::read_inventory("cluster.toml", nodes).expect("it is an inventory");
        for line in [
            "ssh w1 'echo a; echo b' | wc -l",
            "ssh w1 \"echo a && echo b\" | wc -l",
            "ssh w1 'seq 2 || true' 2>&1 | wc -l",
            "ssh w1 'seq 2' | wc -l",
        ] {
            let command = ShellLine::read(line, &inventory).expect(line).command;
            let ran = std::process::Command::new("sh").args(["-c", &command]).output();
            assert_eq!(ran.expect("sh runs").stdout, b"2\n", "{command}");
        }
    }

    #[test]
    fn cd_with_a_dash_returns_to_the_previous_folder() {
        let home = Destination {
            nodes: NodeSet::default(),
            written: "web".to_owned(),
            folder: None,
            resolved: None,
            previous: None,
        };
        let there = home.after("cd /etc").after("cd /srv").after("cd -");
        assert_eq!(there.in_folder("ls"), "cd /etc && ls");
        assert_eq!(there.after("cd -").in_folder("ls"), "cd /srv && ls");
        assert_eq!(home.after("cd /etc").after("cd -").in_folder("ls"), "ls");
    }
}
