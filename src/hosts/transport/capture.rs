use std::sync::Arc;

use tokio::sync::Notify;

use super::output::OutputFile;
use super::passthrough::ExactOutput;
use super::tee::TeedStream;
use crate::library::OBSERVER_MARK;

/// How much of a stream is kept, in bytes.
const STREAM_LIMIT: usize = 1 << 20;
/// How much of the end of a longer stream is searched for the observer's lines, in bytes.
const TAIL_LIMIT: usize = 1 << 16;
/// How much of what came before the mark is kept, in bytes: enough to say why there was none.
const NOISE_LIMIT: usize = 4096;

/// What a command writes to one stream, kept up to a limit; what is beyond it is counted, and
/// left to the stream's [`Tee`](super::Tee).
pub(super) struct Capture {
    kept: Vec<u8>,
    /// The last of what came beyond the limit.
    tail: Vec<u8>,
    seen: usize,
    stream: TeedStream,
    file: Option<OutputFile>,
    exact: Option<ExactOutput>,
}

impl Capture {
    /// Keeps a stream.
    pub fn new(stream: TeedStream) -> Capture {
        Capture {
            kept: Vec::new(),
            tail: Vec::new(),
            seen: 0,
            stream,
            file: None,
            exact: None,
        }
    }

    /// The same for output that goes to a file, all of it and nowhere else.
    pub fn write_into(&mut self, file: OutputFile) {
        self.file = Some(file);
    }

    /// Also passes every byte on, as it comes.
    pub fn copy_to(&mut self, exact: Option<ExactOutput>) {
        self.exact = exact;
    }

    /// Whether somebody needs the stream to its last byte.
    pub fn is_exact(&self) -> bool {
        self.file.is_some() || self.exact.is_some()
    }

    /// Puts the file in its place, if there is one and this status is accepted.
    pub fn keep_file(&mut self, status: i32) -> Result<(), String> {
        self.file.take().map_or(Ok(()), |file| file.keep(status))
    }

    /// Takes what has come.
    pub fn push(&mut self, bytes: &[u8]) {
        if let Some(exact) = &mut self.exact {
            exact.push(bytes);
        }
        if let Some(file) = &mut self.file {
            file.write(bytes);
            return self.stream.tell_size(file.size);
        }
        self.stream.hear(bytes);
        let room = STREAM_LIMIT - self.kept.len();
        let (kept, rest) = bytes.split_at(bytes.len().min(room));
        self.kept.extend_from_slice(kept);
        if !rest.is_empty() {
            self.stream.overflow(&self.kept, rest);
            self.tail.extend_from_slice(rest);
            if self.tail.len() > 2 * TAIL_LIMIT {
                self.tail.drain(..self.tail.len() - TAIL_LIMIT);
            }
        }
        self.seen += bytes.len();
    }

    /// Whether more has come than is kept.
    pub fn is_cut(&self) -> bool {
        self.seen > self.kept.len()
    }

    /// What was kept, with a note when there was more; bytes that are no UTF-8 are replaced.
    pub fn text(&mut self) -> String {
        if let Some(exact) = self.exact.take() {
            exact.finish();
        }
        if !self.is_cut() {
            return String::from_utf8_lossy(&self.kept).into_owned();
        }
        let sure = self.stream.sure_end(&self.kept);
        let mut text = String::from_utf8_lossy(&self.kept[..sure]).into_owned();
        let more = self.seen - sure;
        let why = self.stream.finish();
        let why = why.unwrap_or_else(|| "only the first megabyte is kept".to_owned());
        text.push_str(&format!("\n[{more} more bytes are left out: {why}]\n"));
        let is_joined = self.seen == self.kept.len() + self.tail.len();
        let last_line = self.kept.rsplit(|it| *it == b'\n').next().filter(|_| is_joined);
        let end = [last_line.unwrap_or_default(), &self.tail].concat();
        for line in String::from_utf8_lossy(&end).lines() {
            if let Some(start) = line.find(OBSERVER_MARK) {
                text.extend([&line[start..], "\n"]);
            }
        }
        text
    }
}

/// A stream that belongs to the command only from a mark on: what stands before it, the
/// start-up files of a login shell wrote.
pub(super) struct MarkedCapture {
    mark: Vec<u8>,
    noise: Vec<u8>,
    is_begun: bool,
    /// The first bytes after the mark.
    head: Vec<u8>,
    /// Told when the mark comes.
    has_begun: Arc<Notify>,
    capture: Capture,
    end: Option<End>,
}

/// A second mark, which stands behind what the command wrote.
#[derive(Debug)]
struct End {
    mark: Vec<u8>,
    /// What may be the beginning of the mark.
    held: Vec<u8>,
    has_come: bool,
}

impl MarkedCapture {
    /// Waits for a line that ends in `mark`.
    pub fn new(mark: &str, stream: TeedStream) -> Self {
        MarkedCapture {
            mark: format!("{mark}\n").into_bytes(),
            noise: Vec::new(),
            is_begun: false,
            head: Vec::new(),
            has_begun: Arc::default(),
            capture: Capture::new(stream),
            end: None,
        }
    }

    /// What the command writes goes to this file.
    pub fn write_into(&mut self, file: OutputFile) {
        self.capture.write_into(file);
    }

    /// Puts the file in its place, if there is one and this status is accepted.
    pub fn keep_file(&mut self, status: i32) -> Result<(), String> {
        if self.capture.file.is_some() && self.repeated_mark().is_some() {
            return Err(crate::messages::merged_streams().to_string());
        }
        self.capture.keep_file(status)
    }

    /// Also passes every byte of the command on, as it comes.
    pub fn copy_to(&mut self, exact: Option<ExactOutput>) {
        self.capture.copy_to(exact);
    }

    /// Whether somebody needs the stream to its last byte.
    pub fn is_exact(&self) -> bool {
        self.capture.is_exact()
    }

    /// Waits for a line that ends in `mark` behind the command's output as well.
    pub fn expect_end(&mut self, mark: &str) {
        self.end = Some(End {
            mark: format!("{mark}\n").into_bytes(),
            held: Vec::new(),
            has_come: false,
        });
    }

    /// Whether the second mark has come.
    pub fn has_ended(&self) -> bool {
        self.end.as_ref().is_some_and(|end| end.has_come)
    }

    /// Takes what has come.
    pub fn push(&mut self, bytes: &[u8]) {
        if self.is_begun {
            self.head.extend(bytes.iter().take(NOISE_LIMIT - self.head.len()));
            match &mut self.end {
                Some(end) => end.pass(bytes, &mut self.capture),
                None => self.capture.push(bytes),
            }
            return;
        }
        // The mark may come in pieces; what was looked through already is not looked at again.
        let from = (self.noise.len() + 1).saturating_sub(self.mark.len());
        self.noise.extend_from_slice(bytes);
        let found = self.noise[from..]
            .windows(self.mark.len())
            .position(|window| window == self.mark);
        if let Some(at) = found {
            let rest = self.noise.split_off(from + at + self.mark.len());
            self.noise.truncate(from + at);
            self.is_begun = true;
            self.has_begun.notify_one();
            self.push(&rest);
        } else if self.noise.len() > 2 * NOISE_LIMIT {
            self.noise.drain(..self.noise.len() - NOISE_LIMIT);
        }
    }

    /// The mark, if it has come twice. The login has then merged the other stream into this one.
    pub fn repeated_mark(&self) -> Option<String> {
        let is_repeated = self.head.windows(self.mark.len()).any(|it| it == self.mark);
        is_repeated.then(|| String::from_utf8_lossy(&self.mark).into_owned())
    }

    /// Is told when the mark comes.
    pub fn when_begun(&self) -> Arc<Notify> {
        Arc::clone(&self.has_begun)
    }

    /// Whether the mark has come.
    pub fn is_begun(&self) -> bool {
        self.is_begun
    }

    /// Whether more has come after the mark than is kept.
    pub fn is_cut(&self) -> bool {
        self.capture.is_cut()
    }

    /// What came after the mark; nothing when it has not come.
    pub fn text(&mut self) -> String {
        self.capture.text()
    }

    /// Takes in what was held back as the possible beginning of a second mark: there comes no more.
    pub fn finish(&mut self) {
        if let Some(end) = self.end.take() {
            self.capture.push(&end.held);
        }
    }

    /// The last of what came before the mark.
    pub fn noise(&self) -> String {
        String::from_utf8_lossy(&self.noise).into_owned()
    }
}

impl End {
    /// Passes on what is surely not the mark.
    fn pass(&mut self, bytes: &[u8], capture: &mut Capture) {
        if self.has_come {
            return capture.push(bytes);
        }
        self.held.extend_from_slice(bytes);
        let found = self
            .held
            .windows(self.mark.len())
            .position(|window| window == self.mark);
        if let Some(at) = found {
            self.has_come = true;
            capture.push(&self.held[..at]);
            capture.push(&self.held[at + self.mark.len()..]);
            self.held.clear();
        } else if self.held.len() >= self.mark.len() {
            let sure = self.held.len() + 1 - self.mark.len();
            capture.push(&self.held[..sure]);
            self.held.drain(..sure);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{Capture, MarkedCapture, STREAM_LIMIT, TeedStream};

    fn stream() -> TeedStream {
        TeedStream::new(&Arc::default(), None)
    }

    #[test]
    fn only_the_first_megabyte_is_kept() {
        let mut capture = Capture::new(stream());
        for _ in 0..3 {
            capture.push(&vec![b'x'; STREAM_LIMIT / 2]);
        }
        capture.push(b"y");
        let text = capture.text();
        assert!(text.ends_with("x\n[524289 more bytes are left out: only the first megabyte is kept]\n"));
    }

    #[test]
    fn observers_line_survives_a_long_stream() {
        let line = format!("{}ended shop\n", super::OBSERVER_MARK);
        for length in [
            STREAM_LIMIT - 25,
            STREAM_LIMIT - 3,
            STREAM_LIMIT,
            3 * STREAM_LIMIT,
        ] {
            let mut capture = Capture::new(stream());
            capture.push(&vec![b'x'; length]);
            capture.push(line.as_bytes());
            assert!(capture.text().ends_with(&line), "{length}");
        }
    }

    #[test]
    fn what_stands_before_the_mark_is_cut_off() {
        let long = "n".repeat(100_000);
        let cases: [(&str, &[&str], Option<&str>); 7] = [
            ("nothing before it", &["M-1\nout\n"], Some("out\n")),
            ("a greeting", &["hello\nM-1\nout\n"], Some("out\n")),
            (
                "a greeting without an end of line",
                &["helloM-1\nout"],
                Some("out"),
            ),
            ("in pieces", &["hel", "loM", "-", "1", "\no", "ut"], Some("out")),
            ("much before it", &[&long, &long, "M-1\n", "out"], Some("out")),
            ("only the first one counts", &["M-1\nM-1\n"], Some("M-1\n")),
            ("it never comes", &["M-1", "M-2\nout\n"], None),
        ];
        for (what, pieces, expected) in cases {
            let mut capture = MarkedCapture::new("M-1", stream());
            for piece in pieces {
                capture.push(piece.as_bytes());
            }
            assert_eq!(
                capture.is_begun().then(|| capture.text()),
                expected.map(str::to_owned),
                "{what}"
            );
        }
    }

    #[test]
    fn a_second_mark_is_cut_out() {
        let cases: [(&str, &[&str], &str, bool); 6] = [
            ("none yet", &["M-1\nout"], "out", false),
            ("behind the output", &["M-1\nout", "\nE-1\n"], "out\n", true),
            ("in pieces", &["M-1", "\nou", "tE", "-", "1\n"], "out", true),
            ("nothing before it", &["M-1\nE-1\n"], "", true),
            ("more behind it", &["M-1\nout\nE-1\nlate\n"], "out\nlate\n", true),
            ("something like it", &["M-1\nE-", "2\nE-1"], "E-2\nE-1", false),
        ];
        for (what, pieces, text, has_ended) in cases {
            let mut capture = MarkedCapture::new("M-1", stream());
            capture.expect_end("E-1");
            for piece in pieces {
                capture.push(piece.as_bytes());
            }
            assert_eq!(capture.has_ended(), has_ended, "{what}");
            capture.finish();
            assert_eq!(capture.text(), text, "{what}");
        }
    }
}
