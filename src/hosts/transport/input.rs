use std::borrow::Cow;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;

use tokio::sync::Notify;

use super::Request;
use super::archive::{measure, pack};
use super::tee::Tee;
use crate::inventory::NodeName;
use crate::value::{CommandLine, Secret, Transfer};

/// Stands for the standard input of `quorate on` in its runbook. No such file can exist, so a resume cannot send the
/// command with other input.
pub const PIPED_INPUT: &str = "/dev/null/standard-input";

/// How much of a file is read at once, in bytes.
const PIECE: usize = 256 << 10;

/// The largest file of which it is shown what it would change, in bytes.
const SMALL: u64 = 1 << 20;

/// What a command reads from its standard input: a text, and then a file of this machine, or the archive of a folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Input {
    /// The text.
    pub text: Secret,
    /// The file, which may be larger than the memory.
    pub file: Option<Arc<Path>>,
}

impl From<Secret> for Input {
    fn from(text: Secret) -> Input {
        Input { text, file: None }
    }
}

impl Input {
    /// The bytes of a file.
    pub fn of_file(path: &str) -> Input {
        Input {
            text: Secret::new(""),
            file: Some(Path::new(path).into()),
        }
    }

    /// The same for the part that a command gets.
    pub fn is_small_for(&self, command: &CommandLine) -> bool {
        self.size(chosen(command)) <= SMALL
    }

    fn size(&self, only: Option<&[Vec<u8>]>) -> u64 {
        self.file.as_ref().map_or(0, |path| measure(&in_home(path), only))
    }

    /// Opens it for a command; why that fails, in words.
    pub(super) fn open(&self, command: &CommandLine) -> Result<Pieces, String> {
        let open = |path: &Arc<Path>| {
            if **path == *Path::new(PIPED_INPUT) {
                return Err(
                    "the input for this command came from a pipe, and piped input is not saved in the journal; run the `quorate on` command again"
                        .to_owned(),
                );
            }
            let path = &*in_home(path);
            let file = match path.is_dir() {
                true => pack(path, chosen(command)),
                false => File::open(path),
            };
            file.map_err(|error| format!("{} cannot be read: {error}", path.display()))
        };
        let file = self.file.as_ref().map(open).transpose()?;
        Ok(Pieces::new(
            self.text.reveal(),
            file.map(|file| Box::new(file) as Source),
        ))
    }
}

/// The entries of a folder that a command is to get, unless it gets all.
fn chosen(command: &CommandLine) -> Option<&[Vec<u8>]> {
    match command.transfer.as_deref() {
        Some(Transfer::Only(names)) => Some(names),
        _ => None,
    }
}

/// Replaces a leading `~/` by the user's home folder.
pub fn in_home(path: &Path) -> Cow<'_, Path> {
    let rest = path.as_os_str().as_bytes().strip_prefix(b"~");
    let rest = rest.filter(|rest| rest.is_empty() || rest.starts_with(b"/"));
    match (rest, std::env::home_dir()) {
        (Some(rest), Some(home)) => {
            let mut whole = home.into_os_string();
            whole.push(OsStr::from_bytes(rest));
            Cow::Owned(whole.into())
        }
        _ => Cow::Borrowed(path),
    }
}

/// What follows the text of an input.
pub(super) type Source = Box<dyn Read + Send>;

/// An input that is read piece by piece. A file that cannot be read on ends there: who needs all of it
/// checks what has come.
#[derive(Default)]
pub(super) struct Pieces {
    /// What `sudo` reads first, and whoever tells that the command has begun.
    password: Option<(Vec<u8>, Arc<Notify>)>,
    text: Vec<u8>,
    file: Option<Source>,
    follower: Option<Follower>,
}

/// Whoever is told how much of a file has gone.
struct Follower {
    tee: Arc<Tee>,
    node: Option<NodeName>,
    gone: u64,
    all: u64,
}

impl Follower {
    fn count(&mut self, length: usize) {
        self.gone += length as u64;
        // An archive is larger than what is in it.
        let gone = self.gone.min(self.all);
        self.tee.tell_size(self.node.as_ref(), gone, Some(self.all));
    }
}

impl Pieces {
    pub fn new(text: &str, file: Option<Source>) -> Pieces {
        Pieces {
            text: text.as_bytes().to_vec(),
            file,
            ..Pieces::default()
        }
    }

    /// The same, and the terminal shows how much of a file has gone to a node.
    pub fn followed(self, input: &Input, request: &Request, tee: &Arc<Tee>) -> Pieces {
        let follower = (input.file.is_some() && tee.is_heard()).then(|| Follower {
            tee: Arc::clone(tee),
            node: request.node.clone(),
            gone: 0,
            all: input.size(chosen(&request.command)),
        });
        Pieces { follower, ..self }
    }

    /// The same behind a password. `sudo` may read more than its line, and what it has read is lost for the command:
    /// the rest waits until that has begun.
    pub fn behind(self, password: &Secret, has_begun: Arc<Notify>) -> Pieces {
        let line = format!("{}\n", password.reveal()).into_bytes();
        Pieces {
            password: Some((line, has_begun)),
            ..self
        }
    }

    /// The next piece; none at the end.
    pub async fn next(&mut self) -> Option<Vec<u8>> {
        if let Some((line, has_begun)) = &mut self.password {
            if !line.is_empty() {
                return Some(std::mem::take(line));
            }
            if !self.text.is_empty() || self.file.is_some() {
                has_begun.notified().await;
            }
            self.password = None;
        }
        if !self.text.is_empty() {
            return Some(std::mem::take(&mut self.text));
        }
        let mut file = self.file.take()?;
        // A slow disk must not hold up the other nodes.
        let read = tokio::task::spawn_blocking(move || {
            // One read only: a pipe may have nothing more for a long time.
            let mut piece = vec![0; PIECE];
            let length = loop {
                match file.read(&mut piece) {
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                    read => break read?,
                }
            };
            piece.truncate(length);
            io::Result::Ok((file, piece))
        });
        let (file, piece) = read.await.ok()?.ok()?;
        self.file = Some(file);
        if let Some(follower) = &mut self.follower {
            follower.count(piece.len());
        }
        (!piece.is_empty()).then_some(piece)
    }

    /// Writes all of it.
    pub fn write_to(mut self, writer: &mut (impl Write + ?Sized)) -> io::Result<()> {
        writer.write_all(&self.text)?;
        match &mut self.file {
            Some(file) => io::copy(file, writer).map(|_| ()),
            None => Ok(()),
        }
    }
}
