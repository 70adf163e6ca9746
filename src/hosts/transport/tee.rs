use std::collections::HashSet;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use super::Request;
use super::long_output::{LongOutput, Stream};
use super::redactor::{BLOT, Search};
use crate::inventory::NodeName;
use crate::threads::lock;
use crate::value::{Secret, write_size};

/// How much of a stream is written to disk, in bytes.
const FILE_LIMIT: usize = 64 << 20;
/// The longest line that is listened to, in bytes.
const LINE_LIMIT: usize = 512;

/// Is told the last line that a command on a node has printed so far; from any thread.
pub type Listener = Arc<dyn Fn(Option<&NodeName>, &str) + Send + Sync>;

/// Where the output of commands goes beside the one who asked for it: lines to a listener, and
/// what is too much to be kept in memory to files. The script's secrets are blotted out.
#[derive(Default)]
pub struct Tee {
    folder: Option<PathBuf>,
    listener: Option<Listener>,
    long_output: Option<Arc<LongOutput>>,
    hidden: Mutex<Hidden>,
    file_count: AtomicUsize,
}

/// The secrets so far. A run reads some only when it needs them.
#[derive(Default)]
struct Hidden {
    texts: HashSet<String>,
    /// Built again when a stream needs it after a new secret.
    search: Option<Arc<Search>>,
}

impl Tee {
    /// Writes files into `folder`, which is there, and tells `listener`; either may be none.
    pub fn new<'a>(
        folder: Option<PathBuf>,
        listener: Option<Listener>,
        secrets: impl Iterator<Item = &'a Secret>,
    ) -> Tee {
        let tee = Tee {
            folder,
            listener,
            ..Tee::default()
        };
        tee.hide(secrets.map(Secret::reveal));
        tee
    }

    pub fn with_long_output(self, long_output: Option<Arc<LongOutput>>) -> Tee {
        Tee { long_output, ..self }
    }

    /// Keeps secrets out of the streams that begin from now on.
    pub(super) fn hide<'s>(&self, secrets: impl Iterator<Item = &'s str>) {
        let mut hidden = lock(&self.hidden);
        for secret in secrets {
            if !hidden.texts.contains(secret) {
                hidden.texts.insert(secret.to_owned());
                hidden.search = None;
            }
        }
    }

    fn search(&self) -> Arc<Search> {
        let Hidden { texts, search } = &mut *lock(&self.hidden);
        let build = || Arc::new(Search::of(&texts.iter().map(String::as_str).collect::<Vec<_>>()));
        search.get_or_insert_with(build).clone()
    }

    /// Whether anybody listens.
    pub(super) fn is_heard(&self) -> bool {
        self.listener.is_some()
    }

    /// Tells how much of a file has gone or come, as if the command had printed that.
    pub(super) fn tell_size(&self, node: Option<&NodeName>, size: u64, all: Option<u64>) {
        let Some(listener) = &self.listener else {
            return;
        };
        let in_megabytes = |bytes: u64| write_size(bytes.next_multiple_of(1 << 20));
        let all = all.map_or(String::new(), |all| format!(" of {}", in_megabytes(all)));
        listener(node, &format!("{}{all}", in_megabytes(size)));
    }

    /// Opens the file for a stream of a node.
    fn open(&self, node: Option<&NodeName>) -> io::Result<Option<(PathBuf, File)>> {
        let Some(folder) = &self.folder else {
            return Ok(None);
        };
        let name = node.map_or("locally", NodeName::as_str);
        // A node's name may hold what no file's name can.
        let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
        let name: String = name
            .chars()
            .map(|letter| if is_plain(letter) { letter } else { '_' })
            .take(100)
            .collect();
        loop {
            let number = self.file_count.fetch_add(1, Ordering::Relaxed) + 1;
            let path = folder.join(format!("{number:04}-{name}.txt"));
            let file = OpenOptions::new()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(&path);
            match file {
                // A run that is taken up again has left some behind.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                file => return Ok(Some((path, file?))),
            }
        }
    }
}

/// One stream of one command, on its way through a [`Tee`].
pub(super) struct TeedStream {
    tee: Arc<Tee>,
    search: Arc<Search>,
    node: Option<NodeName>,
    /// The beginning of a line whose end has not come.
    line: Vec<u8>,
    followed: Option<Arc<Stream>>,
    file: Option<Overflow>,
    /// Why there is no file although there should be.
    failure: Option<String>,
}

/// A stream that is too long for memory, on disk.
struct Overflow {
    path: PathBuf,
    file: File,
    written: usize,
    /// What may be the beginning of a secret, so that it cannot be written yet.
    held: Vec<u8>,
}

impl TeedStream {
    /// A stream of a command on a node.
    pub fn new(tee: &Arc<Tee>, node: Option<&NodeName>) -> TeedStream {
        TeedStream {
            tee: Arc::clone(tee),
            search: tee.search(),
            node: node.cloned(),
            line: Vec::new(),
            followed: None,
            file: None,
            failure: None,
        }
    }

    pub fn of(tee: &Arc<Tee>, request: &Request) -> TeedStream {
        // Its output is a secret that nobody knows yet.
        if request.command.prints_secret.is_some() {
            return TeedStream::new(&Arc::default(), None);
        }
        tee.hide(request.secrets.iter().map(Secret::reveal));
        let stream = TeedStream::new(tee, request.node.as_ref());
        TeedStream {
            followed: tee
                .long_output
                .as_ref()
                .and_then(|long| long.follow(request, &stream.search)),
            ..stream
        }
    }

    /// Tells how much has come that goes to a file.
    pub fn tell_size(&self, size: u64) {
        self.tee.tell_size(self.node.as_ref(), size, None);
    }

    /// Up to where of what was cut off there is no part of a secret: the end may be the beginning
    /// of one, which nobody would recognise.
    pub fn sure_end(&self, kept: &[u8]) -> usize {
        let sure = kept.len().saturating_sub(self.search.longest.saturating_sub(1));
        let secrets = self.search.secrets.as_ref();
        let across = secrets.and_then(|secrets| {
            let mut found = secrets.find_iter(kept);
            found.find(|found| found.start() < sure && sure < found.end())
        });
        across.map_or(sure, |found| found.start())
    }

    /// Listens to what has come.
    pub fn hear(&mut self, bytes: &[u8]) {
        if let Some(stream) = &self.followed {
            stream.push(bytes);
        }
        let Some(listener) = &self.tee.listener else {
            return;
        };
        // A progress bar ends its lines with a carriage return.
        let is_end = |byte: &u8| matches!(byte, b'\n' | b'\r');
        let Some(last) = bytes.iter().rposition(is_end) else {
            let room = self.line_room().saturating_sub(self.line.len());
            self.line.extend_from_slice(&bytes[..bytes.len().min(room)]);
            return;
        };
        let ended = [&self.line, &bytes[..last]].concat();
        let lines = ended.rsplit(is_end);
        if let Some(line) = lines.into_iter().find(|line| !line.trim_ascii().is_empty()) {
            let line = String::from_utf8_lossy(&line[..line.len().min(self.line_room())]);
            // Cut last: what is cut off a secret would leave the rest of it.
            let line = self.search.blot(&line);
            listener(self.node.as_ref(), &line[..line.floor_char_boundary(LINE_LIMIT)]);
        }
        let rest = &bytes[last + 1..];
        self.line = rest[..rest.len().min(self.line_room())].to_vec();
    }

    /// How much of a line is looked at, so that no secret in what is heard of it is cut.
    fn line_room(&self) -> usize {
        LINE_LIMIT + self.search.longest
    }

    /// Takes what there is no room for; `kept` is what came before the first of it.
    pub fn overflow(&mut self, kept: &[u8], bytes: &[u8]) {
        if self.failure.is_some() {
            return;
        }
        let written = match &mut self.file {
            Some(overflow) => overflow.take(&self.search, bytes),
            None => self.tee.open(self.node.as_ref()).and_then(|opened| {
                let Some((path, file)) = opened else { return Ok(()) };
                let overflow = self.file.insert(Overflow {
                    path,
                    file,
                    written: 0,
                    held: Vec::new(),
                });
                overflow.take(&self.search, kept)?;
                overflow.take(&self.search, bytes)
            }),
        };
        self.note(written);
    }

    /// Writes what is still held back, and says where all of the stream is; nothing when nowhere.
    pub fn finish(&mut self) -> Option<String> {
        if let Some(overflow) = &mut self.file {
            let written = overflow.finish(&self.search);
            self.note(written);
        }
        match (&self.failure, &self.file) {
            (Some(why), _) => Some(format!("the rest could not be written to disk: {why}")),
            (None, Some(overflow)) if overflow.written >= FILE_LIMIT => {
                Some(format!("the first 64 MiB are in {}", overflow.path.display()))
            }
            (None, Some(overflow)) => Some(format!("all of it is in {}", overflow.path.display())),
            (None, None) => None,
        }
    }

    fn note(&mut self, written: io::Result<()>) {
        if let Err(error) = written {
            self.failure = Some(error.to_string());
        }
    }
}

impl Overflow {
    fn take(&mut self, search: &Search, bytes: &[u8]) -> io::Result<()> {
        let Some(secrets) = &search.secrets else {
            return self.write(bytes);
        };
        self.held.extend_from_slice(bytes);
        // What begins behind this may be a secret whose end has not come.
        let mut sure = (self.held.len() + 1).saturating_sub(search.longest);
        let held = std::mem::take(&mut self.held);
        let mut from = 0;
        for found in secrets.find_iter(&held) {
            if found.start() >= sure {
                break;
            }
            self.write(&held[from..found.start()])?;
            self.write(BLOT.as_bytes())?;
            from = found.end();
        }
        sure = sure.max(from);
        self.write(&held[from..sure])?;
        self.held = held[sure..].to_vec();
        Ok(())
    }

    fn finish(&mut self, search: &Search) -> io::Result<()> {
        let held = std::mem::take(&mut self.held);
        match &search.secrets {
            Some(secrets) => {
                let clean = secrets.replace_all_bytes(&held, &vec![BLOT; secrets.patterns_len()]);
                self.write(&clean)
            }
            None => Ok(()),
        }
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let room = FILE_LIMIT - self.written;
        let bytes = &bytes[..bytes.len().min(room)];
        self.written += bytes.len();
        self.file.write_all(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stream(tee: Tee) -> TeedStream {
        TeedStream::new(&Arc::new(tee), Some(&NodeName::from("n1")))
    }

    #[test]
    fn the_last_whole_line_is_heard() {
        let cases: [(&str, &[&str], &[&str]); 7] = [
            // what is printed, what is heard
            ("one line", &["one\n"], &["one"]),
            ("no end yet", &["one"], &[]),
            ("in pieces", &["o", "ne", "\n"], &["one"]),
            (
                "the last of many",
                &["one\ntwo\n\nthr", "ee\n"],
                &["two", "three"],
            ),
            ("a progress bar", &["\r10%", "\r20%", "\r30%\n"], &["10%", "30%"]),
            ("a secret", &["it is ab", "cdef\n"], &["it is ***"]),
            ("a line of one", &["begin\nsecond\n"], &["***"]),
        ];
        for (what, pieces, expected) in cases {
            let heard = Arc::new(Mutex::new(Vec::new()));
            let listening = Arc::clone(&heard);
            let listener: Listener = Arc::new(move |node, line| {
                assert_eq!(node, Some(&NodeName::from("n1")));
                listening.lock().expect("nobody panics").push(line.to_owned());
            });
            let secrets = [Secret::new("abcdef"), Secret::new("begin\nsecond")];
            let mut stream = stream(Tee::new(None, Some(listener), secrets.iter()));
            for piece in pieces {
                stream.hear(piece.as_bytes());
            }
            assert_eq!(*heard.lock().expect("nobody panics"), expected, "{what}");
        }
    }

    #[test]
    fn what_is_too_much_is_on_disk_without_secrets() {
        let secrets = ["swordfish", "sesame", "swordfish-and-more"].map(Secret::new);
        let text = "a swordfish, sesame, swordfish-and-more; swordfishswordfish";
        let clean = "a ***, ***, ***; ******";
        for size in 1..text.len() {
            let folder = tempfile::tempdir().expect("a folder");
            let at = folder.path().to_path_buf();
            let mut stream = stream(Tee::new(Some(at.clone()), None, secrets.iter()));
            let mut pieces = text.as_bytes().chunks(size);
            let first = pieces.next().unwrap_or_default();
            stream.overflow(first, pieces.next().unwrap_or_default());
            for piece in pieces {
                stream.overflow(&[], piece);
            }
            let path = at.join("0001-n1.txt");
            assert_eq!(
                stream.finish(),
                Some(format!("all of it is in {}", path.display()))
            );
            let written = std::fs::read_to_string(&path).expect("it is there");
            assert_eq!(written, clean, "in pieces of {size}");
        }
    }

    #[test]
    fn a_folder_that_takes_nothing_is_told_of() {
        let folder = tempfile::tempdir().expect("a folder");
        let mut stream = stream(Tee::new(
            Some(folder.path().join("gone")),
            None,
            std::iter::empty(),
        ));
        stream.overflow(b"kept", b"more");
        let said = stream.finish().expect("it is told");
        assert!(
            said.starts_with("the rest could not be written to disk: "),
            "{said}"
        );
    }

    #[test]
    fn without_a_folder_nothing_is_written() {
        let mut stream = stream(Tee::default());
        stream.overflow(b"kept", b"more");
        assert_eq!(stream.finish(), None);
    }
}
