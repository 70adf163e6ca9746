//! Reads and writes the records of hosts that are out, on the nodes of the maintenance lock. Only its holder writes them.
//!
//! A write must reach a majority, so every majority has the newest copy. Users cannot replace each other's files in
//! `/var/tmp`, so each has a file of its own, and a record that says `back` outranks those that cannot be removed.

use std::net::IpAddr;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::stream::{FuturesUnordered, StreamExt};

use super::held::seat_limit;
use super::holder::plain;
use crate::inventory::{
    Absence, Absences, FinishedOnce, Inventory, MissedRun, NodeName, NodeSet, STAND_IN, UNKNOWN,
    recorded_address,
};
use crate::library::{LIST_ABSENCES, LOCK_MARK, absence_prefix, file_name};
use crate::transport::{Outcome, Purpose, Request, Transport};
use crate::value::{CommandLine, Secret, quote};

/// Reads how a file's name begins, its lines, and a dot. Input that is cut replaces nothing.
const WRITE: &str = include_str!("shell/write_absences.sh");

/// Reads names, or their beginnings up to an `@`, and removes these files, except those with the line `$1`.
const REMOVE: &str = include_str!("shell/remove_absences.sh");

/// The name of the line that a record has for each run that its host has missed.
const MISSED: &str = "missed";
/// That of the line after it, which says what that run has finished.
const FINISHED: &str = "finished";

pub struct AbsenceBoard<'a> {
    transport: &'a dyn Transport,
    inventory: &'a Inventory,
    limit: Duration,
    /// The status row of the prompt must not wait for a node that is off.
    pub needs_only_majority: bool,
}

fn fields(record: &mut Absence) -> [(&'static str, &mut String); 11] {
    // A script of 0.4 reads the first three, in this order.
    [
        ("host", &mut record.host),
        ("serial", &mut record.serial),
        ("state", &mut record.state),
        ("owner", &mut record.owner),
        ("reason", &mut record.reason),
        ("since", &mut record.since),
        ("until", &mut record.until),
        ("cause", &mut record.cause),
        ("address", &mut record.address),
        ("run", &mut record.run),
        ("job", &mut record.job),
    ]
}

fn write_record(record: &Absence) -> String {
    let mut copy = record.clone();
    if let Some(named) = host_of(&record.files).filter(|it| *it != file_name(&record.host)) {
        named.clone_into(&mut copy.host);
    }
    let lines = fields(&mut copy).map(|(name, value)| format!("{name}: {}\n", plain(value)));
    let missed: String = record.missed.iter().map(write_missed).collect();
    format!("{}{missed}data\n{}\n", lines.concat(), record.data)
}

fn write_missed(missed: &MissedRun) -> String {
    let name = plain(&format!("{} {}", missed.run, missed.runbook));
    let Some(FinishedOnce { parameters, blocks }) = &missed.finished else {
        return format!("{MISSED}: {name}\n");
    };
    format!(
        "{MISSED}: {name}\n{FINISHED}: {parameters} {}\n",
        blocks.join(" ")
    )
}

fn host_of(file: &str) -> Option<&str> {
    file.split('@').nth(1)
}

/// The records in the listing of a node; `None` if that is not whole.
fn read_listing(node: &NodeName, output: &str) -> Option<Vec<Absence>> {
    let mut files = Vec::<(&str, Vec<&str>)>::new();
    for line in output.lines().filter_map(|line| line.strip_prefix(LOCK_MARK)) {
        if let Some(file) = line.strip_prefix("file: ") {
            files.push((file, Vec::new()));
        } else if line == "end" {
            return Some(Vec::from_iter(
                files.iter().map(|(file, lines)| read_record(node, file, lines)),
            ));
        } else if let (Some(text), Some((_, lines))) = (line.strip_prefix('|'), files.last_mut()) {
            lines.push(text.trim_start());
        }
    }
    None
}

fn read_record(node: &NodeName, file: &str, lines: &[&str]) -> Absence {
    let mut record = Absence::default();
    for (name, value) in lines.iter().filter_map(|line| line.split_once(": ")) {
        if let Some((_, field)) = fields(&mut record).into_iter().find(|(known, _)| *known == name) {
            *field = plain(value);
        }
        if let (MISSED, Some((run, runbook))) = (name, value.split_once(' ')) {
            record.missed.push(MissedRun {
                run: plain(run),
                runbook: plain(runbook),
                finished: None,
            });
        }
        if let (FINISHED, Some(missed)) = (name, record.missed.last_mut()) {
            let mut words = value.split_whitespace().map(plain);
            missed.finished = Some(FinishedOnce {
                parameters: words.next().unwrap_or_default(),
                blocks: words.collect(),
            });
        }
    }
    let has_head = !record.host.is_empty() && !record.state.is_empty() && record.serial() > 0;
    if let ([.., "data", data], true) = (lines, has_head) {
        (*data).clone_into(&mut record.data);
        record.files = String::from_iter(file.split_inclusive('@').take(2));
        return record;
    }
    Absence {
        host: host_of(file).unwrap_or_default().to_owned(),
        address: record.address,
        files: file.to_owned(),
        state: UNKNOWN.to_owned(),
        cause: plain(&format!("/var/tmp/{file} on {node} is unreadable or incomplete")),
        ..Absence::default()
    }
}

impl<'a> AbsenceBoard<'a> {
    pub fn new(transport: &'a dyn Transport, inventory: &'a Inventory) -> Self {
        AbsenceBoard {
            transport,
            inventory,
            limit: seat_limit(inventory.lock.lease),
            needs_only_majority: false,
        }
    }

    /// The records of the inventory's hosts. A node that answers and cannot list them counts as out.
    pub async fn read(&self) -> Absences {
        let nodes = self.nodes();
        let replies = nodes.iter().map(async |node| {
            let outcome = self.send(node, (LIST_ABSENCES, LOCK_MARK), None, false).await?;
            Some((node.clone(), read_listing(node, &outcome.output)))
        });
        let enough = if self.needs_only_majority {
            nodes.len() / 2 + 1
        } else {
            nodes.len()
        };
        let replies = FuturesUnordered::from_iter(replies).filter_map(std::future::ready);
        let mut absences = Absences {
            is_read: true,
            ..Absences::default()
        };
        for (node, listing) in replies.take(enough).collect::<Vec<_>>().await {
            let Some(listing) = listing else {
                absences.records.push(Absence {
                    host: node.to_string(),
                    state: UNKNOWN.to_owned(),
                    cause: format!("{node} cannot list the records in /var/tmp"),
                    ..Absence::default()
                });
                continue;
            };
            let copies = absences.copies.entry(node.clone()).or_default();
            for mut record in listing {
                let Some(host) = self.find_host(&record) else {
                    continue;
                };
                record.host = host.to_string();
                let serial = copies.entry(record.files.clone()).or_default();
                *serial = record.serial().max(*serial);
                absences.records.push(record);
            }
            absences.answered.insert(node);
        }
        let key = |it: &Absence| (it.state == UNKNOWN, it.host.clone(), it.files.clone());
        let records = &mut absences.records;
        records.sort_by_cached_key(|it| (key(it), std::cmp::Reverse(it.serial()), it.cause.clone()));
        records.dedup_by_key(|it| key(it));
        absences
    }

    /// Another cluster may keep its records on the same nodes, and use the same names for other machines.
    fn find_host(&self, record: &Absence) -> Option<NodeName> {
        let inventory = self.inventory;
        let is_ours = record.files.starts_with(&absence_prefix(&inventory.name));
        let is_other_machine = |name: &NodeName| {
            let addresses = [&record.address, &self.address_of(name)];
            let are_exact = addresses.iter().any(|it| it.starts_with(STAND_IN))
                || addresses.iter().all(|it| it.parse::<IpAddr>().is_ok());
            !is_ours && are_exact && addresses[0] != addresses[1]
        };
        let by_address = || {
            inventory
                .find(&record.address)
                .filter(|_| !record.address.is_empty())
        };
        let found = inventory.find(&record.host).filter(|it| !is_other_machine(it));
        found.or_else(by_address)
    }

    fn address_of(&self, host: &NodeName) -> String {
        let node = self.inventory.node(host.as_str());
        match node.and_then(|it| recorded_address(self.inventory, it)) {
            Some(STAND_IN) => plain(&format!(
                "{STAND_IN}{}",
                std::env::current_dir().unwrap_or_default().display()
            )),
            address => address.unwrap_or_default().to_owned(),
        }
    }

    /// The first record of a host, before its fields are filled in.
    pub fn blank(&self, host: &NodeName) -> Absence {
        Absence {
            host: host.to_string(),
            address: self.address_of(host),
            files: format!(
                "{}{}@",
                absence_prefix(&self.inventory.name),
                file_name(host.as_str())
            ),
            ..Absence::default()
        }
    }

    /// Returns whether the node has stored them.
    pub async fn store(&self, node: &NodeName, records: &[Absence]) -> bool {
        let texts = records
            .iter()
            .map(|it| format!("{}\n{}.\n", it.files, write_record(it)));
        let outcome = self
            .send(node, (WRITE, ""), Some(&String::from_iter(texts)), false)
            .await;
        outcome.is_some_and(|it| it.status == 0)
    }

    /// Removes the files of these records, except those with the line `kept`. Returns whether every node has.
    pub async fn remove(&self, records: &[Absence], kept: &str) -> bool {
        let names = String::from_iter(records.iter().flat_map(|it| [&it.files, "\n"]));
        let nodes = self.nodes();
        let replies = nodes
            .iter()
            .map(|node| self.send(node, (REMOVE, kept), Some(&names), true));
        let replies = join_all(replies).await;
        replies
            .iter()
            .all(|it| it.as_ref().is_some_and(|it| it.status == 0))
    }

    pub fn nodes(&self) -> NodeSet {
        self.inventory.lock_nodes().into_iter().collect()
    }

    /// `None` if the node does not answer.
    async fn send(
        &self,
        node: &NodeName,
        (program, argument): (&str, &str),
        input: Option<&str>,
        prefers_root: bool,
    ) -> Option<Outcome> {
        let (program, argument) = (quote(program), quote(argument));
        let command = CommandLine::from_quoted(format!("sh -c {program} quorate {argument} 2>/dev/null"));
        let installation = &self.inventory.installation;
        let request = Request {
            input: input.map(|it| Secret::new(it).into()),
            as_root: prefers_root
                && (installation.root.contains(node) || installation.root_for_modules.contains(node)),
            ..Request::plain(Some(node.clone()), command, self.limit, Purpose::Probe)
        };
        self.transport.carry_out(&request).await.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing(text: &str) -> Vec<Absence> {
        let lines = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        let marked = String::from_iter(lines.flat_map(|line| [LOCK_MARK, "| ", line]));
        let output = format!("file: banner\n{LOCK_MARK}file: quorate-out-c@n1@0\n{marked}{LOCK_MARK}end\n");
        read_listing(&"n2".into(), &output).expect("it is whole")
    }

    fn record() -> Absence {
        Absence {
            host: "n1".to_owned(),
            files: "quorate-out-c@n1@".to_owned(),
            serial: "1".to_owned(),
            state: "out".to_owned(),
            reason: "a disk\nstate: back\nfile: x".to_owned(),
            missed: vec![
                MissedRun {
                    run: "20270108-175254-ship-it-0a1b".to_owned(),
                    runbook: "ship it".to_owned(),
                    finished: None,
                },
                MissedRun {
                    run: "20270109-175254-ship-it-2c3d".to_owned(),
                    runbook: "ship it".to_owned(),
                    finished: Some(FinishedOnce {
                        parameters: "0a".to_owned(),
                        blocks: vec!["1b".to_owned(), "2c".to_owned()],
                    }),
                },
            ],
            data: r#"{"file: ": "state: back"}"#.to_owned(),
            ..Absence::default()
        }
    }

    #[test]
    fn text_of_users_stays_in_its_field() {
        let expected = Absence {
            reason: "a disk state: back file: x".to_owned(),
            ..record()
        };
        assert_eq!(listing(&write_record(&record())), [expected]);
    }

    #[test]
    fn record_that_is_cut_anywhere_is_unknown() {
        let text = write_record(&record());
        for end in 0..text.len() {
            let read = &listing(&text[..end])[0];
            assert_eq!((&*read.host, &*read.state), ("n1", UNKNOWN), "{end}");
        }
    }
}
