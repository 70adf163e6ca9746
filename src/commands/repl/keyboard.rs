use super::speech::write_out;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::Duration;

use futures_util::lock::{Mutex, MutexGuard};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use nix::sys::termios::{SetArg, Termios, tcgetattr, tcsetattr};

use super::editor::{LineEditor, Printer, Read};

/// What tells a terminal that pasted text is no longer to be marked.
const NO_BRACKETS: &str = "\x1b[?2004l";

/// Prints nothing: up a row and down again. The line is drawn anew after it.
const REDRAW: &str = "\x1b[A\n";

/// How often the age of what stands above the line is drawn anew.
const AGE_EVERY: Duration = Duration::from_secs(10);

/// What the keyboard is asked for.
enum Wish {
    /// A line of the session, after a prompt.
    Line { prompt: String },
    /// An answer to a question.
    Answer { prompt: String },
    /// A line is to be found again.
    Remember(String),
}

/// The keyboard, which a thread of its own waits for; one thing at a time is asked of it.
pub(super) struct Keyboard {
    wishes: Sender<Wish>,
    typed: Mutex<UnboundedReceiver<Read>>,
    /// What is to be printed above the line; none where the terminal cannot do that.
    above: Option<Sender<String>>,
    /// How the terminal was found.
    mode: Option<Termios>,
}

impl Keyboard {
    /// Hands the editor over to a thread.
    pub fn start(mut editor: LineEditor) -> Keyboard {
        let is_typing = Arc::new(AtomicBool::new(false));
        // A thread of its own: while somebody searches the history, a printer waits.
        let above = editor.printer().map(|printer| {
            let ((above, texts), is_typing) = (channel(), Arc::clone(&is_typing));
            crate::threads::spawn(move || print_above(printer, &texts, &is_typing));
            above
        });
        let (wishes, wanted) = channel();
        let (sender, typed) = unbounded_channel();
        // It ends with the process: nobody can be called away from a keyboard.
        crate::threads::spawn(move || serve(editor, &wanted, &sender, &is_typing));
        Keyboard {
            wishes,
            typed: Mutex::new(typed),
            above,
            mode: tcgetattr(std::io::stdin()).ok(),
        }
    }

    /// Asks for a line, which [`Keyboard::typed`] will get.
    pub fn want_line(&self, prompt: String) {
        self.wish(Wish::Line { prompt });
    }

    /// Whether what stands above the line can change while somebody types.
    pub fn can_redraw(&self) -> bool {
        self.above.is_some()
    }

    /// Draws the line anew, with what stands above it.
    pub fn redraw(&self) {
        if let Some(above) = &self.above {
            let _ = above.send(REDRAW.to_owned());
        }
    }

    /// Asks for an answer, which [`Keyboard::typed`] will get.
    pub fn want_answer(&self, prompt: String) {
        self.wish(Wish::Answer { prompt });
    }

    /// Keeps a line in the history.
    pub fn remember(&self, line: &str) {
        self.wish(Wish::Remember(line.to_owned()));
    }

    /// What is typed.
    ///
    /// # Panics
    ///
    /// While somebody waits for an answer.
    pub fn typed(&self) -> MutexGuard<'_, UnboundedReceiver<Read>> {
        self.typed
            .try_lock()
            .expect("one thing at a time is asked of a keyboard")
    }

    /// Asks for an answer and waits for it.
    pub async fn answer(&self, prompt: String) -> Read {
        self.wish(Wish::Answer { prompt });
        let mut typed = self.typed.lock().await;
        let read = match tokio::runtime::Handle::try_current() {
            Ok(_) => typed.recv().await,
            // Beside a simulated cluster no time passes while a person thinks.
            Err(_) => typed.blocking_recv(),
        };
        read.unwrap_or(Read::End)
    }

    /// Prints something above the line that is being typed.
    pub fn print_above(&self, text: &str) {
        match &self.above {
            // Where the thread has ended, the terminal is gone.
            Some(above) => drop(above.send(text.to_owned())),
            None => write_out(text),
        }
    }

    /// Leaves the terminal as it was found, also where somebody was still typing.
    pub fn restore(&self) {
        if let Some(mode) = &self.mode {
            // Where the terminal is gone, there is nothing to restore.
            let _ = tcsetattr(std::io::stdin(), SetArg::TCSANOW, mode);
            write_out(NO_BRACKETS);
        }
    }

    fn wish(&self, wish: Wish) {
        // Where the thread has ended, nothing more is typed, which the next reader hears of.
        let _ = self.wishes.send(wish);
    }
}

/// Prints what comes above the line that is being typed, and draws that anew from time to time: it shows an age.
fn print_above(mut printer: Printer, texts: &Receiver<String>, is_typing: &AtomicBool) {
    loop {
        match texts.recv_timeout(AGE_EVERY) {
            Ok(text) => printer(&text),
            Err(RecvTimeoutError::Timeout) if is_typing.load(Ordering::Relaxed) => printer(REDRAW),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
    }
}

fn serve(
    mut editor: LineEditor,
    wanted: &Receiver<Wish>,
    typed: &UnboundedSender<Read>,
    is_typing: &AtomicBool,
) {
    while let Ok(wish) = wanted.recv() {
        let (read, is_line) = match wish {
            Wish::Line { prompt } => {
                is_typing.store(true, Ordering::Relaxed);
                let read = editor.read(&prompt);
                is_typing.store(false, Ordering::Relaxed);
                (read, true)
            }
            Wish::Answer { prompt } => (editor.read_answer(&prompt), false),
            Wish::Remember(line) => {
                editor.remember(&line);
                continue;
            }
        };
        // Ctrl-D at a question is no answer; at the prompt it is the end.
        let is_over = is_line && matches!(read, Read::End);
        if typed.send(read).is_err() || is_over {
            break;
        }
    }
}
