//! What `resume` says about a run that this version of quorate cannot replay.

use super::human::draw_open;
use super::moment::Replay;
use crate::inventory::{ALL_NODES, NodeSet};
use crate::journal::{Account, BECOME_FLAG, Opening};
use crate::report::{Ledger, NodeState, Paint, neutralise_text};
use crate::value::quote;

/// What the run has left open, and how to finish its work.
pub(crate) fn describe_other_revision(account: &Account) -> String {
    let Opening { run, version, .. } = &account.opening;
    let ledger = Ledger::of(&Replay::of(account).events());
    let (remaining, finished) = split_hosts(&ledger);
    // The journal knows only the blocks that the run has reached, so a list of the remaining hosts could lack some.
    let left_out = (!remaining.is_empty() && !finished.is_empty()).then_some(&finished);
    let mut text = format!(
        "error: run {run} was started by quorate {version}, whose steps this version cannot replay; no host was contacted\n"
    );
    text += &draw_open(account, Paint { coloured: false });
    text += &format!(
        "\nfinish it with quorate {version}. Or settle what is open, return any host that `quorate status` lists as out, and run:\n  {}\n",
        write_new_run(&account.opening, left_out)
    );
    if left_out.is_some() {
        text += &format!("that leaves out {finished}, also in any block that the run has not reached\n");
    } else if !finished.is_empty() {
        text += &format!(
            "that repeats the work on {finished}; remove the finished steps from the runbook first\n"
        );
    }
    neutralise_text(&text)
}

/// The hosts on which a block has not ended well, and the others.
fn split_hosts(ledger: &Ledger) -> (NodeSet, NodeSet) {
    let (mut remaining, mut finished) = (NodeSet::default(), NodeSet::default());
    for (state, hosts) in ledger.sets.iter().flat_map(|it| it.by_state()) {
        match state {
            NodeState::Done | NodeState::Skipped => finished.insert_all(&hosts),
            _ => remaining.insert_all(&hosts),
        }
    }
    finished = finished.difference(&remaining);
    (remaining, finished)
}

/// The command line of the run. Its overrides are left out: they were decided for that night.
fn write_new_run(opening: &Opening, left_out: Option<&NodeSet>) -> String {
    let mut words = vec![
        opening.script.clone(),
        "-i".to_owned(),
        opening.inventory_file.clone(),
    ];
    for (name, value) in &opening.given {
        words.extend(["--set-literal".to_owned(), format!("{name}={value}")]);
    }
    if let Some(file) = &opening.ssh_config {
        words.extend(["--ssh-config".to_owned(), file.clone()]);
    }
    if opening.inventory.ends_with(BECOME_FLAG) {
        words.push("--become".to_owned());
    }
    let mut limit = opening.limit.clone();
    for host in left_out.into_iter().flatten() {
        *limit.get_or_insert_with(|| ALL_NODES.to_owned()) += &format!("!{host}");
    }
    if let Some(limit) = limit {
        words.extend(["--limit".to_owned(), limit]);
    }
    let words = Vec::from_iter(words.iter().map(|it| quote(it)));
    format!("quorate run {}", words.join(" "))
}
