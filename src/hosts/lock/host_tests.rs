//! The records on hosts outside the set of the lock.

use std::cell::{Cell, RefCell};
use std::process::Command;
use std::time::Duration;

use async_trait::async_trait;

use super::tests::{LEASE, Place};
use super::{HostLocks, LockError};
use crate::inventory::NodeSet;
use crate::library::{LOCK_PROGRAM, QUICK_CLAIM};
use crate::transport::{Clock, Outcome, Request, Transport, TransportError};

#[derive(Default)]
struct Hosts {
    commands: Cell<usize>,
    is_taken_over: Cell<bool>,
}

#[async_trait(?Send)]
impl Transport for Hosts {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        self.commands.set(self.commands.get() + 1);
        let output = match (
            self.is_taken_over.get(),
            request.command.as_str().ends_with(QUICK_CLAIM),
        ) {
            (false, _) => "quorate-lock: ours\n",
            (true, true) => "",
            (true, false) => "quorate-lock: theirs 0\nquorate-lock: | run: b\n",
        };
        Ok(Outcome::of(0, output.to_owned(), String::new()))
    }
}

/// Holds the hosts for an hour, and then changes one. Returns the commands of that hour, and whether the change may begin.
fn hold(count: usize, is_taken_over: bool) -> (usize, Result<(), LockError>) {
    let (place, hosts, claim) = (Place::new(3), Hosts::default(), RefCell::new(None));
    let lock = place.lock("a", |it| _ = claim.replace(Some(it.clone())));
    let claim = claim.take().expect("the lock has one");
    let records = HostLocks::new(&hosts, &place.clock, claim, NodeSet::default(), 32);
    let all = NodeSet::expand(&format!("web[1-{count}]")).expect("it is a set");
    place.take(&lock).expect("it is free");
    place.block_on(async {
        records
            .take(&lock, all.iter(), &|_| ())
            .await
            .expect("they are free");
        let work = async {
            place.clock.sleep(Duration::from_secs(3600)).await;
            let commands = hosts.commands.get();
            hosts.is_taken_over.set(is_taken_over);
            place.clock.sleep(LEASE).await;
            (commands, records.take(&lock, all.iter().take(1), &|_| ()).await)
        };
        records.keep_during(&lock, work).await
    })
}

#[test]
fn a_large_run_renews_its_hosts_less_often() {
    assert!(hold(5, false).0 >= 5 * 180);
    assert!(hold(100, false).0 <= 100 * 10);
    assert!(hold(1000, false).0 <= 1000 * 7);
}

#[test]
fn no_host_is_changed_a_lease_after_its_take_over() {
    for count in [5, 1000] {
        assert!(hold(count, false).1.is_ok());
        assert!(matches!(hold(count, true).1, Err(LockError::Lost { .. })));
    }
}

#[test]
fn a_record_lasts_as_long_as_its_renewal_asks() {
    for shell in [&["dash"][..], &["bash"], &["busybox", "sh"]] {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("quorate-lock-a");
        let file = file.to_str().expect("it is text");
        let run = |program: &str, words: &[&str]| {
            let mut command = Command::new(shell[0]);
            let output = command
                .args(&shell[1..])
                .args(["-c", program, "sh"])
                .args(words)
                .output();
            String::from_utf8_lossy(&output.expect("it is installed").stdout).replace("quorate-lock: ", "")
        };
        let ours = "run: a\nkind: run\nlease: 60";
        // A time in the past stands for a renewal that is that old.
        for (extra, seen) in [("600", "theirs -"), ("-100", "made")] {
            assert_ne!(run(QUICK_CLAIM, &[file, ours, extra]), "", "{shell:?}");
            let found = run(LOCK_PROGRAM, &["claim", file, "run: b\nkind: run"]);
            assert!(found.starts_with(seen), "{shell:?}: {found}");
        }
    }
}
