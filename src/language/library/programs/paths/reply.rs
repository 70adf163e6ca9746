//! What the programs print. A simulated host writes the same.

use std::fmt;

use crate::library::Source;

const FINDINGS: &str = "\n//is ";
const CHANGES: &str = "\n//";

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum PathState {
    Same,
    New,
    #[default]
    Other,
}

/// What a look has found at a path.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PathReply {
    /// Without links above its last name, and with the name of a file that is copied into a folder.
    pub path: String,
    pub state: PathState,
    /// A free one, for the backup.
    pub slot: String,
    /// How many changes of it are unfinished.
    pub pending: usize,
    /// The mode that a file gets.
    pub mode: String,
    /// The hash and the size of a file with its new line.
    pub sum: String,
    pub size: String,
    /// The entries of a folder that differ, encoded, and the hash of their listing. Both are `-` for the whole folder.
    pub names: String,
    pub part: String,
    /// What would change, for a person.
    pub changes: String,
}

/// What a change says about the old version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kept {
    /// The file is new.
    Nothing,
    At(String),
    /// The words of the command that restores it.
    RestoredBy(Vec<String>),
}

impl PathState {
    pub(super) fn word(self) -> &'static str {
        match self {
            PathState::Same => "same",
            PathState::New => "new",
            PathState::Other => "other",
        }
    }

    fn read(word: &str) -> Option<PathState> {
        let mut states = [PathState::Same, PathState::New, PathState::Other].into_iter();
        states.find(|state| state.word() == word)
    }
}

impl PathReply {
    /// `output` lacks its last line end, as the value of any command does.
    pub fn read(output: &str) -> Option<PathReply> {
        let (path, rest) = output.split_once(FINDINGS)?;
        let (findings, changes) = rest.split_once(CHANGES)?;
        let mut words = findings.split(' ');
        let mut reply = PathReply {
            path: path.to_owned(),
            state: PathState::read(words.next()?)?,
            slot: words.next()?.to_owned(),
            pending: words.next()?.parse().ok()?,
            changes: changes.to_owned(),
            ..PathReply::default()
        };
        for word in words {
            let (name, value) = word.split_once('=')?;
            let field = match name {
                "mode" => &mut reply.mode,
                "sum" => &mut reply.sum,
                "size" => &mut reply.size,
                "names" => &mut reply.names,
                "part" => &mut reply.part,
                _ => return None,
            };
            value.clone_into(field);
        }
        Some(reply)
    }
}

impl fmt::Display for PathReply {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.state.word();
        write!(
            out,
            "{}{FINDINGS}{state} {} {}",
            self.path, self.slot, self.pending
        )?;
        let fields = [
            ("mode", &self.mode),
            ("sum", &self.sum),
            ("size", &self.size),
            ("names", &self.names),
            ("part", &self.part),
        ];
        for (name, value) in fields {
            if !value.is_empty() {
                write!(out, " {name}={value}")?;
            }
        }
        writeln!(out, "{CHANGES}{}", self.changes)
    }
}

impl Kept {
    /// `None` if the output was lost with its connection.
    pub fn read(output: &str) -> Option<Kept> {
        if let Some(words) = output.strip_prefix("restore: ") {
            return Some(Kept::RestoredBy(words.split(' ').map(decode).collect()));
        }
        Some(match output.strip_prefix("backup: ")? {
            "none" => Kept::Nothing,
            path => Kept::At(path.to_owned()),
        })
    }
}

/// A word has the escapes of a host's record.
fn decode(word: &str) -> String {
    word.replace("%20", " ").replace("%0A", "\n").replace("%25", "%")
}

impl Source {
    /// As the reply to `PathRequest::ReadSource`, which the journal keeps.
    pub fn to_reply(&self) -> String {
        match self {
            Source::File { sum, mode, size } => format!("file {sum} {mode:o} {size}\n"),
            Source::Folder { sum, content, names } => format!("folder {sum} {content} {names}\n"),
        }
    }

    pub fn from_reply(output: &str) -> Option<Source> {
        let words: Vec<&str> = output.split(' ').collect();
        match words[..] {
            ["file", sum, mode, size] => Some(Source::File {
                sum: sum.to_owned(),
                mode: u32::from_str_radix(mode, 8).ok()?,
                size: size.parse().ok()?,
            }),
            ["folder", sum, content, names] => Some(Source::Folder {
                sum: sum.to_owned(),
                content: content.to_owned(),
                names: names.to_owned(),
            }),
            _ => None,
        }
    }
}
