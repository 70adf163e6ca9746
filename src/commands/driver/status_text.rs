//! The view of `quorate status`, which the prompt shows too.

use std::collections::BTreeMap;

use super::status::{LockStatus, Status};
use crate::inventory::{NodeSet, UNKNOWN};
use crate::report::neutralise_text;

pub(crate) fn describe_status(status: &Status) -> String {
    let mut systems = Vec::new();
    for system in &status.systems {
        let health = match system.healthy {
            Some(true) => "healthy",
            Some(false) => "NOT HEALTHY",
            None => "UNKNOWN",
        };
        let leader = system
            .leader
            .as_ref()
            .map_or_else(String::new, |node| format!(", leader {node}"));
        let reason = system
            .reason
            .as_ref()
            .map_or_else(String::new, |reason| format!(": {reason}"));
        systems.push((system.name.clone(), format!("{health}{leader}{reason}")));
    }
    if systems.is_empty() {
        systems.push((
            "none".to_owned(),
            "the inventory lists no system with a health check".to_owned(),
        ));
    }
    let mut hosts: BTreeMap<String, NodeSet> = BTreeMap::new();
    for host in &status.hosts {
        let text = match host.can_go_down {
            _ if host.taken_out.is_some() => {
                let out = host.taken_out.iter();
                out.map(|it| {
                    format!(
                        "{}: it {}",
                        if it.overdue { "OVERDUE" } else { "OUT" },
                        it.record.describe()
                    )
                })
                .collect()
            }
            _ if !host.reachable => format!("unreachable: {}", host.reasons.join("; ")),
            Some(true) => "can be taken down now, one at a time".to_owned(),
            Some(false) if !host.hand_over.is_empty() => {
                format!(
                    "can be taken down after a hand-over of {}, which a run makes",
                    host.hand_over.join(", ")
                )
            }
            Some(false) => format!("must stay up: {}", host.reasons.join("; ")),
            None => "not guarded".to_owned(),
        };
        hosts.entry(text).or_default().insert(host.name.clone());
    }
    let hosts = hosts.into_iter().map(|(text, nodes)| (nodes.to_string(), text));
    let mut units: BTreeMap<String, NodeSet> = BTreeMap::new();
    for host in &status.hosts {
        for text in host.units.describe() {
            units.entry(text).or_default().insert(host.name.clone());
        }
    }
    let units = units.into_iter().map(|(text, nodes)| (nodes.to_string(), text));
    let problems = status.problems.iter().map(|fault| {
        (
            fault.nodes.iter().cloned().collect::<NodeSet>().to_string(),
            fault.message.clone(),
        )
    });
    let lock = match &status.lock {
        LockStatus::Free => "free".to_owned(),
        LockStatus::Held {
            description,
            expired: false,
            ..
        } => description.clone(),
        LockStatus::Held { description, .. } => {
            format!("expired: {description}; a new run needs --take-over")
        }
        LockStatus::Unknown { description } => format!("unknown: {description}"),
    };
    let mut text = format!(
        "cluster {}{}\n",
        status.cluster,
        if status.simulated { "  SIMULATED" } else { "" }
    );
    for (title, rows) in [
        ("to fix", problems.collect()),
        ("systems", systems),
        ("hosts", hosts.collect()),
        ("units", units.collect()),
    ] {
        if let Some(width) = rows.iter().map(|(name, _)| name.len()).max() {
            text.extend([title, "\n"]);
            text.extend(rows.iter().map(|(name, row)| {
                format!("  {name:width$}  {}\n", neutralise_text(&row.replace('\n', " ")))
            }));
        }
    }
    for log in status.systems.iter().flat_map(|it| &it.logs) {
        text.push_str(&format!("last log lines of {} on {}\n", log.service, log.node));
        text.extend(
            log.lines
                .iter()
                .map(|line| format!("  {}\n", neutralise_text(line))),
        );
    }
    let steps = Vec::from_iter(status.systems.iter().flat_map(|it| &it.next_steps));
    if !steps.is_empty() {
        text.push_str("next, at the prompt (`quorate repl`)\n");
        text.extend(steps.iter().map(|step| format!("  {}\n", neutralise_text(step))));
    }
    let left = status.hosts.iter().filter(|host| {
        let record = host.taken_out.as_ref().map(|it| &it.record);
        record.is_some_and(|it| it.is_of_run() || it.state == UNKNOWN)
    });
    // The run that holds the lock may be at work on them.
    for host in left.filter(|_| !matches!(status.lock, LockStatus::Held { expired: false, .. })) {
        text.push_str(&format!("once {0} is well: quorate put-back {0}\n", host.name));
    }
    if !status.unfinished.is_empty() {
        text.push_str("unfinished runs\n");
        text.extend(
            status
                .unfinished
                .iter()
                .map(|it| format!("  {}\n", neutralise_text(&it.describe()))),
        );
        text.push_str(match status.offers_resume {
            true => "  to finish one: quorate resume RUN; to give it up: quorate status --forget RUN\n",
            false => "  to see what is open: quorate show RUN; to give it up: quorate status --forget RUN\n",
        });
    }
    format!("{text}lock  {}\n", neutralise_text(&lock))
}
