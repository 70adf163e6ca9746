//! The stream of bytes to a host's ssh server.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};

use russh::ChannelStream;
use russh::client::Msg;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// A stream, and what came over it first.
pub(super) struct Wire {
    kind: Kind,
    greeting: Arc<Greeting>,
}

/// What a server sent first: its greeting, or why it turns the connection away.
#[derive(Default)]
pub(super) struct Greeting(Mutex<Begun>);

#[derive(Default)]
struct Begun {
    has_come: bool,
    /// What came instead, as far as it is of use.
    text: Vec<u8>,
}

/// As much of what comes instead of a greeting as is kept, in bytes.
const MOST_REFUSAL: usize = 120;

impl Greeting {
    /// Whether anything like the greeting of an ssh server has come.
    pub fn has_come(&self) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).has_come
    }

    /// The line that came instead.
    pub fn refusal(&self) -> Option<String> {
        let begun = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let text = String::from_utf8_lossy(&begun.text);
        let line = text.lines().map(str::trim).find(|line| !line.is_empty())?;
        Some(line.to_owned())
    }

    fn hear(&self, bytes: &[u8]) {
        let mut begun = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if begun.has_come || bytes.is_empty() {
            return;
        }
        begun.has_come = bytes.windows(4).any(|four| four == b"SSH-");
        let room = MOST_REFUSAL - begun.text.len();
        begun.text.extend_from_slice(&bytes[..bytes.len().min(room)]);
    }
}

enum Kind {
    Tcp(TcpStream),
    Channel(Box<ChannelStream<Msg>>),
}

impl Wire {
    /// A connection: what is written goes out at once, and what comes is acknowledged at once.
    pub fn over_tcp(stream: TcpStream) -> io::Result<Wire> {
        stream.set_nodelay(true)?;
        acknowledge_at_once(&stream);
        Ok(Wire::new(Kind::Tcp(stream)))
    }

    /// A channel of a connection to another host.
    pub fn over_channel(stream: ChannelStream<Msg>) -> Wire {
        Wire::new(Kind::Channel(Box::new(stream)))
    }

    fn new(kind: Kind) -> Wire {
        Wire {
            kind,
            greeting: Arc::default(),
        }
    }

    /// What came first; to be kept while the stream is somebody else's.
    pub fn greeting(&self) -> Arc<Greeting> {
        Arc::clone(&self.greeting)
    }
}

/// Only Linux has this option. A connection that refuses it is closed already.
fn acknowledge_at_once(_stream: &TcpStream) {
    #[cfg(target_os = "linux")]
    let _ = _stream.set_quickack(true);
}

impl AsyncRead for Wire {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(match &mut self.kind {
            Kind::Tcp(stream) => Pin::new(stream).poll_read(context, buffer),
            Kind::Channel(stream) => Pin::new(stream).poll_read(context, buffer),
        })?;
        let new = &buffer.filled()[before..];
        if let Kind::Tcp(stream) = &self.kind
            && !new.is_empty()
        {
            // The system forgets it after a while.
            acknowledge_at_once(stream);
        }
        self.greeting.hear(new);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Wire {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        match &mut self.kind {
            Kind::Tcp(stream) => Pin::new(stream).poll_write(context, bytes),
            Kind::Channel(stream) => Pin::new(stream).poll_write(context, bytes),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.kind {
            Kind::Tcp(stream) => Pin::new(stream).poll_flush(context),
            Kind::Channel(stream) => Pin::new(stream).poll_flush(context),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.kind {
            Kind::Tcp(stream) => Pin::new(stream).poll_shutdown(context),
            Kind::Channel(stream) => Pin::new(stream).poll_shutdown(context),
        }
    }
}
