//! One command, as it is typed on the operator's machine.

use crate::inventory::{NodeName, NodeSet, forget_node};
use crate::preview::Hosts;
use crate::value::{name_command, quote};

/// Stands before and after something that the operator's shell expands. No command has this letter.
const MARK: char = '\0';
/// Begins a marked expansion whose result may contain quotes.
const QUOTED: char = '\'';
/// A module's script that is longer appears by its title.
const LONGEST_SCRIPT: usize = 240;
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
        (0, _) => quote(piece).into_owned(),
        (_, Some(words)) => mark_text(words),
        (_, None) => mark(piece),
    });
    pieces.collect()
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Line {
    pub command: String,
    as_root: bool,
    /// What a script that nobody would type calls itself.
    title: Option<String>,
    /// The pipe before `ssh`, and the redirections after it.
    pub before: String,
    pub after: String,
    /// The variable that names its host, if the run has measured which one that is.
    pub host: Option<String>,
}

impl Line {
    pub fn new(text: &str, as_root: bool) -> Line {
        let title = Some(name_command(text)).filter(|it| *it != text);
        let body = title
            .and(text.split_once('\n'))
            .map_or(text, |(_, body)| body.trim());
        Line {
            command: body.to_owned(),
            as_root,
            title: title
                .filter(|_| body.contains('\n') || body.len() > LONGEST_SCRIPT)
                .map(str::to_owned),
            ..Line::default()
        }
    }

    pub fn of_title(title: String) -> Line {
        Line {
            title: Some(title),
            ..Line::default()
        }
    }

    pub fn read_from(&mut self, file: &str) {
        match file.ends_with('/') {
            true => self.before = format!("tar -C {file} -cf - . | "),
            false => self.after.push_str(&format!(" <{file}")),
        }
    }

    pub fn is_script(&self) -> bool {
        self.title.is_some()
    }

    /// The same for any node, so that it can be compared with the lines of others.
    pub fn without(&self, node: &NodeName) -> Line {
        let forget = |text: &str| match text.contains("$node") {
            true => text.to_owned(),
            false => forget_node(text, node).replace("$node", &mark("node")),
        };
        Line {
            command: forget(&self.command),
            title: self.title.as_deref().map(forget),
            ..self.clone()
        }
    }

    /// The command with `sudo`, if it is a list of words that may stand in a loop.
    pub fn as_words(&self) -> Option<String> {
        let is_simple = self.before.is_empty()
            && self.after.is_empty()
            && self.title.is_none()
            && is_plain(&self.command);
        is_simple.then(|| self.with_sudo())
    }

    fn with_sudo(&self) -> String {
        let sets_variable = self.command.split(' ').next().is_some_and(|it| it.contains('='));
        match (self.as_root, is_plain(&self.command) && !sets_variable) {
            (false, _) => self.command.clone(),
            (true, true) => format!("sudo {}", self.command),
            (true, false) => under_sudo(&self.command),
        }
    }

    /// The lines that send it to these nodes; for this machine there are none.
    pub fn write(&self, nodes: &NodeSet, hosts: Hosts<'_>) -> Vec<String> {
        let name = |text: &str, node: &str| text.replace(&mark("node"), node);
        if let Some(title) = &self.title {
            let on = if nodes.is_empty() {
                String::new()
            } else {
                format!(" on {nodes}")
            };
            let title = if nodes.len() == 1 {
                name(title, &nodes.to_string())
            } else {
                title.clone()
            };
            return vec![format!(
                "# by hand{on}: {}",
                expand_marks(&title).replace('"', "")
            )];
        }
        let around = |command: String| {
            format!(
                "{}{command}{}",
                expand_marks(&self.before),
                expand_marks(&self.after)
            )
        };
        let remote = |node: &NodeName| match hosts.inventory.node(node.as_str()) {
            Some(known) if !known.environment.is_empty() && self.as_root => {
                under_sudo(&hosts.with_environment(node, &self.command, None))
            }
            _ => hosts.with_environment(node, &self.with_sudo(), None),
        };
        let send = |login: &str, command: &str| around(format!("{login} {}", quote_for(login, command)));
        let Some(first) = nodes.first() else {
            // In the operator's own shell, a `cd` or `export` would outlast its step.
            return vec![send("sh -c", &self.with_sudo())];
        };
        if let Some(host) = &self.host {
            let config = hosts
                .ssh_config
                .map(|it| format!(" -F {}", quote(it)))
                .unwrap_or_default();
            return vec![send(
                &format!("ssh{config} \"${host}\""),
                &name(&remote(first), &mark(host)),
            )];
        }
        let logins = Vec::from_iter(nodes.iter().map(|node| hosts.log_in(node)));
        let (options, _) = logins[0].rsplit_once(' ').unwrap_or_default();
        let addresses = logins.iter().map(|it| {
            it.strip_prefix(options)?
                .strip_prefix(' ')
                .filter(|it| !it.contains(' '))
        });
        let addresses = addresses.collect::<Option<Vec<_>>>().filter(|addresses| {
            let are_names = addresses.iter().copied().eq(nodes.iter().map(NodeName::as_str));
            nodes.len() > 1
                && options.starts_with("ssh")
                && nodes.iter().all(|it| remote(it) == remote(first))
                && (are_names || !self.command.contains(&mark("node")))
        });
        match addresses {
            Some(all) => vec![format!(
                "for node in {}; do {}; done",
                all.join(" "),
                send(&format!("{options} $node"), &remote(first))
            )],
            None => Vec::from_iter(
                nodes
                    .iter()
                    .zip(&logins)
                    .map(|(node, login)| send(login, &name(&remote(node), node.as_str()))),
            ),
        }
    }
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
        _ if piece.contains('\'') && !piece.contains(['"', '$', '`', '\\', '!']) => format!("\"{piece}\""),
        _ => quote(piece).into_owned(),
    });
    pieces.collect()
}
