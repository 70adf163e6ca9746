//! One command, as it is typed on the operator's machine.

use std::sync::Arc;

use super::quoting::{SHELL_WORD, expand_marks, is_plain, map_text, mark, needs_escapes, quote_word};
use crate::inventory::{Inventory, NodeName, NodeSet};
use crate::preview::Hosts;
use crate::shell::{stops_early, suits_any_shell};
use crate::value::{name_command, with_environment};

const LOGIN_FUNCTION: &str = "ssh_to";
/// The function that sends each of its arguments as one word, so that a command needs only one level of quotes.
const QUOTING_FUNCTION: &str = "ssh_quoted";

/// What makes the name of a host a part of a longer word.
pub(super) const JOINERS: &str = "-_.";

/// Replaces the name of a host wherever neither a letter, a digit nor one of `joiners` touches it.
pub(super) fn replace_host(text: &str, host: &NodeName, joiners: &str, replacement: &str) -> String {
    let is_part = |letter: char| letter.is_alphanumeric() || joiners.contains(letter);
    let (mut replaced, mut from) = (String::new(), 0);
    for (at, name) in text.match_indices(host.as_str()) {
        let (before, after) = (&text[..at], &text[at + name.len()..]);
        if !before.ends_with(is_part) && !before.ends_with('$') && !after.starts_with(is_part) {
            replaced.extend([&text[from..at], replacement]);
            from = at + name.len();
        }
    }
    replaced + &text[from..]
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
    /// The user that `sudo` becomes, unless it is root.
    pub user: Option<Arc<str>>,
    needs_bash: bool,
    pub target: Target,
    /// The pipe before `ssh`, and the redirections after it.
    pub before: String,
    pub after: String,
    /// Whether a variable gets its output.
    pub is_captured: bool,
    /// The hosts whose check it shows, if others need another command.
    pub only_for: Option<NodeSet>,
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

    /// Has a user's command, whose values are not yet marked in `text`, run as a run would.
    pub fn run_as_own(&mut self, text: &str) {
        self.needs_bash = !suits_any_shell(text);
        if stops_early(&self.command) {
            self.command.insert_str(0, "set -e; ");
        }
    }

    /// The same for a host, with the environment that the inventory sets there; `None` is this machine.
    pub fn on(mut self, node: Option<&NodeName>, inventory: &Inventory) -> Line {
        if let Some(known) = node.and_then(|it| inventory.node(it.as_str())) {
            self.command = with_environment(&self.command, &known.environment).into_owned();
        }
        // Quotes and variables would break a secret into pieces that nothing finds.
        inventory.secrets().mask(&mut self.command);
        self.target = node.cloned().map_or(Target::Local, Target::Host);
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
    pub fn forget_host(&mut self, host: &NodeName, joiners: &str, variable: &str) {
        let forget = |text: &str| map_text(text, |piece| replace_host(piece, host, joiners, &mark(variable)));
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

    /// The opposite.
    pub fn name_host(&mut self, host: &NodeName, variable: &str) {
        for text in [&mut self.command, &mut self.before, &mut self.after] {
            *text = text.replace(&mark(variable), host.as_str());
        }
        if self.target == Target::Variable(variable.to_owned()) {
            self.target = Target::Host(host.clone());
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
        let (shell, command) = self.remote();
        (self.before.is_empty() && self.after.is_empty() && shell.is_none() && is_plain(&command))
            .then_some(command)
    }

    /// The shell that the command needs inside that of the login, and the command.
    fn remote(&self) -> (Option<String>, String) {
        let command = self.command.clone();
        // `sudo` passes no variable on.
        let sets_variable = command.split(' ').next().is_some_and(|it| it.contains('='));
        let user = self.user.as_ref().map_or(String::new(), |it| format!(" -u {it}"));
        match (self.as_root, self.needs_bash) {
            (false, false) => (None, command),
            (false, true) => (Some("bash".to_owned()), command),
            (true, false) if is_plain(&command) && !sets_variable => (None, format!("sudo{user} {command}")),
            (true, false) => (Some(format!("sudo -n{user} sh")), command),
            (true, true) => (Some(format!("sudo -n{user} bash")), command),
        }
    }

    pub fn write(&self, logins: &Logins<'_>) -> String {
        let (before, after) = (expand_marks(&self.before), expand_marks(&self.after));
        let line = format!("{before}{}{after}", self.write_call(logins));
        match &self.target {
            Target::Each(name, hosts) => format!("{}{line}; done", begin_loop(name, hosts)),
            _ => line,
        }
    }

    fn write_call(&self, logins: &Logins<'_>) -> String {
        let (shell, command) = self.remote();
        let (login, host) = match &self.target {
            Target::Host(node) if !logins.is_local(node) => (logins.hosts.log_in(node), node.to_string()),
            Target::Variable(name) | Target::Each(name, _) => {
                (format!("{} \"${name}\"", logins.program), format!("\"${name}\""))
            }
            // In the operator's own shell, a `cd` or `export` would outlast its step.
            Target::Host(_) | Target::Local => {
                return format!("{} -c {}", shell.as_deref().unwrap_or("sh"), quote_word(&command));
            }
        };
        match shell {
            // ssh would read a leading option as its own.
            None if is_plain(&command) && !command.starts_with('-') => {
                format!("{login} {}", expand_marks(&command))
            }
            None => format!("{login} {}", quote_word(&command)),
            Some(shell) if needs_escapes(&command) => {
                format!("{QUOTING_FUNCTION} {host} {shell} -c {}", quote_word(&command))
            }
            Some(shell) => format!("{login} {}", quote_word(&format!("{shell} -c '{command}'"))),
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

    fn is_local(&self, node: &NodeName) -> bool {
        let known = self.hosts.inventory.node(node.as_str());
        known.is_some_and(|it| it.login.is_local)
    }

    /// The definitions of the functions that these lines call.
    pub fn define_functions(&self, lines: &[String]) -> Vec<String> {
        let has = |call: String| lines.iter().any(|it| it.contains(&call));
        let ((word, body), mut functions) = (SHELL_WORD, Vec::new());
        let has_quoting = has(format!("{QUOTING_FUNCTION} "));
        if has_quoting || has(format!("$({word} ")) {
            functions.push(format!("{word}() {{ {body}; }}"));
        }
        if self.program == LOGIN_FUNCTION && (has_quoting || has(format!("{LOGIN_FUNCTION} \"$"))) {
            functions.push(self.define_login());
        }
        if has_quoting {
            functions.push(format!(
                r#"{QUOTING_FUNCTION}() {{ {} "$1" "$(shift; for word; do {word} "$word"; printf ' '; done)"; }}"#,
                self.program
            ));
        }
        functions
    }

    fn define_login(&self) -> String {
        let cases = self.hosts.inventory.nodes().map(|node| {
            let words = if node.login.is_local { "$*" } else { "$@" };
            format!(
                "{}) shift; {} \"{words}\" ;; ",
                node.name,
                self.hosts.log_in(&node.name)
            )
        });
        format!(
            "{LOGIN_FUNCTION}() {{ case $1 in {}*) echo \"no such host: $1\" >&2; false ;; esac; }}",
            String::from_iter(cases)
        )
    }
}
