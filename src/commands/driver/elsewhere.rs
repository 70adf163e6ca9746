use std::time::Duration;

use futures_util::future::join_all;

use super::ConnectionOptions;
use super::colleagues::Announcement;
use super::connection_options::open_runtime;
use super::journal_folder::write_now;
use crate::inventory::Inventory;
use crate::journal::Account;
use crate::lock::NoticeBoard;
use crate::lock::{Action, Holder, NodeSeats, Reply, Seats};
use crate::project::Project;
use crate::transport::{SshTransport, Tee, Terminal, name_user};

/// How long a node may take to say something.
const LIMIT: Duration = Duration::from_secs(10);

/// The nodes of the maintenance lock, where word is left of a run that was exported and has ended.
fn seats<'a>(transport: &'a SshTransport, inventory: &Inventory, run: &str) -> NodeSeats<'a> {
    let file = format!("/var/tmp/quorate-ended-{run}");
    NodeSeats::in_file(transport, inventory.lock_nodes(), file, LIMIT)
}

/// Leaves word for whoever has the same run elsewhere that it has ended well.
pub(super) async fn leave_word(transport: &SshTransport, inventory: &Inventory, run: &str) {
    let text = format!("run: {run}\nowner: {}\nsince: {}", name_user(), write_now());
    let (seats, take) = (seats(transport, inventory, run), Action::Take);
    // This only helps others and is not part of the run, so errors are ignored.
    join_all((0..seats.names().len()).map(|seat| seats.ask(seat, &text, &take))).await;
}

impl Project {
    /// What `Announcement::review` would ask of a resume, so that it can be named with the other questions.
    pub(crate) fn find_rival(
        &self,
        run: &Account,
        connection: &ConnectionOptions,
    ) -> Option<(&'static str, String)> {
        let entries = Vec::from_iter(run.entries.iter().map(|(_, entry)| entry.clone()));
        self.visit_nodes(connection, async |transport| {
            let board = NoticeBoard::new(transport, self.inventory());
            Announcement::open(board, &run.opening, &entries, None)
                .await
                .find_rival()
        })?
    }

    /// Reads something from the nodes before a run has its own connections.
    pub(super) fn visit_nodes<T>(
        &self,
        connection: &ConnectionOptions,
        read: impl AsyncFnOnce(&SshTransport) -> T,
    ) -> Option<T> {
        let (inventory, terminal) = (self.inventory(), Terminal::new(None));
        let runtime = open_runtime().ok()?;
        let tee = Tee::new(None, None, std::iter::empty());
        let ssh = connection.over(&inventory.ssh, &terminal, tee.into());
        let transport = SshTransport::new(inventory.clone(), ssh);
        let found = runtime.block_on(read(&transport));
        runtime.block_on(transport.close());
        Some(found)
    }

    /// Who has brought a run that was exported to a good end, and when, as far as the nodes of the cluster know.
    pub(crate) fn find_end(&self, run: &str, connection: &ConnectionOptions) -> Option<(String, String)> {
        let replies = self.visit_nodes(connection, async |transport| {
            let seats = seats(transport, self.inventory(), run);
            join_all((0..seats.names().len()).map(|seat| seats.ask(seat, "", &Action::Look))).await
        })?;
        replies.into_iter().find_map(|reply| match reply {
            Reply::Theirs(text, _) => {
                let word = Holder::read(&text);
                Some((word.owner, word.since))
            }
            _ => None,
        })
    }
}
