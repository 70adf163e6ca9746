use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use super::Secret;

/// Quotes `text` so that a POSIX shell reads it as exactly one word.
///
/// The one quoting function of the project.
pub fn quote(text: &str) -> Cow<'_, str> {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"%+,-./:=@_^".contains(&byte);
    if !text.is_empty() && text.bytes().all(plain) {
        return Cow::Borrowed(text);
    }
    Cow::Owned(format!("'{}'", text.replace('\'', r"'\''")))
}

/// A command that finds these values in its environment.
pub fn with_environment<'c>(command: &'c str, environment: &BTreeMap<String, String>) -> Cow<'c, str> {
    if environment.is_empty() {
        return Cow::Borrowed(command);
    }
    let set = environment.iter();
    let set: Vec<String> = set
        .map(|(name, value)| format!("{name}={}", quote(value)))
        .collect();
    Cow::Owned(format!("export {}; {command}", set.join(" ")))
}

/// A command as it is carried out as root by somebody else: by `sudo`, which asks for no password.
pub fn as_root_text(command: &str) -> String {
    format!("sudo -n sh -c {}", quote(command))
}

/// The same for a real host, which may have `doas` and no `sudo`.
pub fn as_root_anywhere(command: &str) -> String {
    format!(
        "s=sudo; command -v sudo >/dev/null || {{ command -v doas >/dev/null && s=doas; }}; $s -n sh -c {}",
        quote(command)
    )
}

/// A command as a POSIX shell reads it, every value in it already quoted.
///
/// Only rendering a command text makes one, so a value cannot slip in unquoted.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct CommandLine {
    text: Arc<str>,
    pub privilege: Privilege,
    /// The user that root becomes for it.
    pub user: Option<Arc<str>>,
    pub kind: CommandKind,
    /// The services to observe while it runs, as arguments of the observer.
    pub observed: Option<Arc<str>>,
    pub transfer: Option<Arc<Transfer>>,
    pub shell: Shell,
    /// The variables of the shell that hold its values of type `secret`.
    pub secrets: Vec<(String, Secret)>,
    /// The name of the `let` that takes its output, if that is the name of a secret.
    pub prints_secret: Option<Arc<str>>,
    /// Whether the user wrote it, and not a standard module.
    pub is_own: bool,
    /// Whether a value of type `command` is a part of it.
    pub has_given_command: bool,
    /// Whether it is a `run` inside an expression, which a dry run must not take for a probe.
    pub is_inline_run: bool,
    /// Whether it ends soon after its connection: it reads a file from there, or only moves files on its host.
    pub ends_soon: bool,
}

/// What reads a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Shell {
    /// The standard modules write for `sh`, and see to their own statuses.
    Sh,
    /// bash as it is.
    Bash,
    /// bash behind the prelude that stops a command at a failure.
    Checked,
}

/// What is asked of the file that a command reads or writes.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Transfer {
    /// Only these entries of the folder are sent.
    Only(Vec<Vec<u8>>),
    /// The output file gets this mode, less the user's mask.
    Mode(u32),
    /// The output file is also kept after these statuses.
    Accepted(Vec<i64>),
}

/// Whether a command runs as root outside a block `as root`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Default)]
pub enum Privilege {
    /// `as-root=no`: as the login, even in such a block.
    Exempt,
    #[default]
    Login,
    /// As root; but where sudoers list single commands, programs that they omit run as the login.
    RootWherePermitted,
    Root,
}

/// What a real host must know about a command, besides its text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum CommandKind {
    Plain,
    /// It asks whether a service works. Where sudoers do not list it, it runs as the login.
    Health,
    /// The same, by a `[services]` table of the inventory.
    DeclaredHealth,
    /// The command of a service.
    Service,
    /// Its `status`, for a caller to whom a unit that is starting or stopping is as good as one that runs.
    RoughStatus,
    /// The start of a service that is not ready until its peers start, too.
    StartWithPeers,
    /// It is sent on a connection of its own, to prove that the host still accepts logins.
    NewLogin,
    /// A new login will follow, so this is the time to find out whether one is possible at all.
    BeforeNewLogin,
    /// That command, sent before its turn. Its answer serves if the turn comes soon.
    ReadingAhead,
}

impl CommandKind {
    pub fn is_of_inventory(self) -> bool {
        self == CommandKind::DeclaredHealth
    }

    pub fn asks_for_health(self) -> bool {
        matches!(self, CommandKind::Health | CommandKind::DeclaredHealth)
    }

    pub fn is_of_service(self) -> bool {
        matches!(
            self,
            CommandKind::Service | CommandKind::RoughStatus | CommandKind::StartWithPeers
        )
    }
}

impl CommandLine {
    /// Takes a text that is a whole, well-quoted command.
    pub fn from_quoted(text: impl Into<Arc<str>>) -> Self {
        CommandLine {
            text: text.into(),
            privilege: Privilege::Login,
            user: None,
            kind: CommandKind::Plain,
            observed: None,
            transfer: None,
            shell: Shell::Sh,
            secrets: Vec::new(),
            prints_secret: None,
            is_own: false,
            has_given_command: false,
            is_inline_run: false,
            ends_soon: false,
        }
    }

    pub fn with_privilege(self, privilege: Privilege) -> Self {
        let user = self.user.filter(|_| privilege != Privilege::Exempt);
        CommandLine {
            privilege,
            user,
            ..self
        }
    }

    /// How a person would send `text`, its whole or its title, with sudo.
    pub fn with_sudo(&self, text: &str) -> String {
        match &self.user {
            Some(user) => format!("sudo -n -u {user} sh -c {}", quote(text)),
            None => as_root_text(text),
        }
    }

    pub fn needs_root(&self) -> bool {
        self.runs_as_root(false)
    }

    /// Decides the user, for a run and for everything that predicts one.
    pub fn runs_as_root(&self, in_root_block: bool) -> bool {
        match self.privilege {
            Privilege::Exempt => false,
            Privilege::Login => in_root_block,
            Privilege::RootWherePermitted | Privilege::Root => true,
        }
    }

    /// The command as typed.
    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(name_command(&self.text))
    }
}

/// A command as people read it: a long one may have a title in its first line, `: WORDS`.
pub fn name_command(text: &str) -> &str {
    let title = text.strip_prefix(": ").and_then(|rest| rest.split_once('\n'));
    title.map_or(text, |(title, _)| title)
}

#[cfg(test)]
mod tests {
    use super::quote;

    #[test]
    fn one_word_stays_one_word() {
        let cases = [
            ("plain", "plain"),
            ("", "''"),
            ("two words", "'two words'"),
            ("it's", r"'it'\''s'"),
            ("$HOME `id` $(id)", "'$HOME `id` $(id)'"),
            ("a\nb", "'a\nb'"),
            ("~root", "'~root'"),
            ("-rf", "-rf"),
        ];
        for (text, quoted) in cases {
            assert_eq!(quote(text), quoted, "{text:?}");
        }
    }
}
