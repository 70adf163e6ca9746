//! A shell for a person on a connection that is already open, for a host that accepts no new login.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;

use futures_util::future::{Either, select};
use nix::fcntl::OFlag;
use nix::sys::termios::{SetArg, cfmakeraw, tcgetattr, tcsetattr};
use russh::client::Msg;
use russh::{Channel, ChannelMsg};
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::Receiver;

/// Connects the terminal to a shell in this channel, until the shell ends.
pub(super) async fn attach(mut channel: Channel<Msg>) -> io::Result<()> {
    // A blocked read of standard input would swallow the first key after the shell has ended.
    let mut options = OpenOptions::new();
    let keys = options
        .read(true)
        .custom_flags(OFlag::O_NONBLOCK.bits())
        .open("/dev/tty")?;
    let mut keys = Receiver::from_file_unchecked(keys)?;
    let (columns, rows) = size().await.unwrap_or((80, 24));
    let name = std::env::var("TERM").unwrap_or_else(|_| "dumb".to_owned());
    let asked = channel.request_pty(false, &name, columns, rows, 0, 0, &[]).await;
    asked
        .and(channel.request_shell(false).await)
        .map_err(io::Error::other)?;
    let usual = tcgetattr(&keys)?;
    let mut raw = usual.clone();
    cfmakeraw(&mut raw);
    tcsetattr(&keys, SetArg::TCSANOW, &raw)?;
    let relayed = relay(&mut channel, &mut keys).await;
    tcsetattr(&keys, SetArg::TCSANOW, &usual)?;
    relayed
}

async fn relay(channel: &mut Channel<Msg>, keys: &mut Receiver) -> io::Result<()> {
    loop {
        let mut typed = [0; 4096];
        let count = {
            let reading = keys.read(&mut typed);
            match select(std::pin::pin!(reading), std::pin::pin!(channel.wait())).await {
                Either::Left((count, _)) => count?,
                Either::Right((
                    Some(ChannelMsg::Data { data } | ChannelMsg::ExtendedData { data, .. }),
                    _,
                )) => {
                    io::stderr().write_all(&data)?;
                    continue;
                }
                Either::Right((Some(ChannelMsg::Close) | None, _)) => return Ok(()),
                Either::Right(_) => continue,
            }
        };
        if count == 0 {
            return Ok(());
        }
        channel.data(&typed[..count]).await.map_err(io::Error::other)?;
    }
}

async fn size() -> Option<(u32, u32)> {
    let mut stty = tokio::process::Command::new("stty");
    let printed = stty
        .arg("size")
        .stdin(std::process::Stdio::inherit())
        .output()
        .await
        .ok()?
        .stdout;
    let (rows, columns) = std::str::from_utf8(&printed).ok()?.trim().split_once(' ')?;
    Some((columns.parse().ok()?, rows.parse().ok()?))
}
