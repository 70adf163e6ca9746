//! Finds what a run has changed: on the hosts, which keep a record of it, and in the journal, which has its commands.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::{StreamExt, stream};

use super::ConnectionOptions;
use super::colleagues::TAKE_OUT_TITLES;
use super::record_summary::RecordSummary;
use crate::check::conventions::{Hook, HookSet};
use crate::diagnostic::GENERATED;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Account, Entry, EventKind, StepPlace, WrittenSpan};
use crate::library::RECORD_PROGRAM;
use crate::lock::{FORGOTTEN, Notice, NoticeBoard};
use crate::project::Project;
use crate::shell::{NamedOrder, outlasts_rollback};
use crate::transport::{Purpose, Request, Transport};
use crate::value::{CommandLine, quote};

const LIMIT: Duration = Duration::from_secs(60);
const MOST_AT_ONCE: usize = 64;
/// How a journal names the files of quorate's own modules.
const OWN_MODULES: &str = "stdlib/";
const CHANGING_MODULES: [&str; 2] = ["stdlib/files.runbook", "stdlib/packages.runbook"];

/// As whom a run has changed paths. A rollback does them in this order.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Actor {
    Login,
    User(String),
    Root,
}

/// What one host has recorded of a run.
#[derive(Debug, Default)]
pub(crate) struct KeptChanges {
    pub actors: Vec<Actor>,
    pub orders: Vec<NamedOrder>,
    pub has_packages: bool,
    pub has_commands: bool,
    pub logs_in_as_root: bool,
}

pub(crate) struct Survey {
    pub kept: BTreeMap<NodeName, KeptChanges>,
    /// The hosts that cannot tell, each with the reason.
    pub silent: BTreeMap<NodeName, String>,
    /// The runs that have changed the cluster since, the newest first.
    pub later_runs: Vec<Notice>,
}

impl Project {
    /// `account` is the run, if this machine's journal has it.
    pub(crate) fn survey_kept_changes(
        &self,
        run: &str,
        account: Option<&Account>,
        hosts: &NodeSet,
        connection: &ConnectionOptions,
    ) -> Option<Survey> {
        let may_have_packages =
            account.is_none_or(|account| !hosts_of(account, &CHANGING_MODULES[1..]).is_empty());
        self.visit_nodes(connection, async |transport| {
            let reader = Reader {
                transport,
                run,
                may_have_packages,
            };
            let asked = stream::iter(hosts).map(async |host| (host.clone(), reader.read(host).await));
            let answers: Vec<_> = asked.buffered(MOST_AT_ONCE).collect().await;
            let notices = NoticeBoard::new(transport, self.inventory()).read().await;
            let began = account.map_or("", |account| &account.opening.when);
            let is_change = |notice: &Notice| {
                notice.state != FORGOTTEN && !TAKE_OUT_TITLES.contains(&notice.runbook.as_str())
            };
            let mut survey = Survey {
                kept: BTreeMap::new(),
                silent: BTreeMap::new(),
                later_runs: notices
                    .after(run, began)
                    .into_iter()
                    .filter(|notice| is_change(notice))
                    .cloned()
                    .collect(),
            };
            for (host, answer) in answers {
                match answer {
                    Ok(kept) if kept.actors.is_empty() && !kept.has_packages => {}
                    Ok(kept) => _ = survey.kept.insert(host, kept),
                    Err(why) => _ = survey.silent.insert(host, why),
                }
            }
            survey
        })
    }
}

struct Reader<'r> {
    transport: &'r dyn Transport,
    run: &'r str,
    may_have_packages: bool,
}

impl Reader<'_> {
    async fn read(&self, host: &NodeName) -> Result<KeptChanges, String> {
        let own = self.ask(host, false).await?;
        let mut kept = KeptChanges {
            logs_in_as_root: own.is_root,
            ..KeptChanges::default()
        };
        // sudo is tried only where it has been used, since it reports a refusal.
        let needs_root = own.has_record_of_root || (own.may_have_packages && self.may_have_packages);
        let of_root = if needs_root {
            Some(self.ask(host, true).await?)
        } else {
            None
        };
        let other_user = own.other_users.first().cloned();
        for (summary, actor) in [(Some(own), Actor::Login), (of_root, Actor::Root)] {
            let Some(summary) = summary else { continue };
            kept.actors.extend(summary.has_paths.then_some(actor));
            kept.actors.extend(summary.accounts.into_iter().map(Actor::User));
            kept.orders.extend(summary.orders);
            kept.has_packages |= summary.has_packages;
            kept.has_commands |= summary.has_commands;
        }
        kept.actors.sort();
        kept.actors.dedup();
        match other_user {
            Some(user) if kept.actors.is_empty() && !kept.has_packages => Err(format!(
                "only the user with the id {user} can take back what that user has changed"
            )),
            _ => Ok(kept),
        }
    }

    async fn ask(&self, host: &NodeName, as_root: bool) -> Result<RecordSummary, String> {
        let words = [RECORD_PROGRAM, "quorate-record", "read", self.run, host.as_str()].map(quote);
        let command = CommandLine::from_quoted(format!("sh -c {}", words.join(" ")));
        let request = Request {
            as_root,
            ..Request::plain(Some(host.clone()), command, LIMIT, Purpose::Probe)
        };
        let reply = self.transport.carry_out(&request).await;
        let outcome = reply.map_err(|error| error.to_string())?;
        let summary = RecordSummary::read(&outcome.output).filter(|_| outcome.status == 0);
        summary.ok_or_else(|| format!("its record cannot be read: {}", outcome.errors.trim()))
    }
}

/// The changes that a run has begun, each with its command.
fn changes_of(account: &Account) -> impl Iterator<Item = (&StepPlace<WrittenSpan>, &str)> {
    account.entries.iter().filter_map(|(_, entry)| match entry {
        Entry::Happened(record) => match &record.what {
            EventKind::StepStarted { place, command, .. } if place.path.keyword() != "probe" => {
                Some((place, command.as_deref()?))
            }
            _ => None,
        },
        _ => None,
    })
}

fn hosts_of(account: &Account, modules: &[&str]) -> NodeSet {
    let places = changes_of(account).map(|(place, _)| place);
    let in_modules = places.filter(|place| modules.contains(&place.span.file.as_str()));
    in_modules.filter_map(|place| place.node.clone()).collect()
}

/// The hosts on which a run has changed paths or packages. `None` if it may have continued on another machine.
pub(crate) fn find_changed_hosts(account: &Account) -> Option<NodeSet> {
    let was_exported = account
        .entries
        .iter()
        .any(|(_, entry)| matches!(entry, Entry::HandedOver(_)));
    (!was_exported).then(|| hosts_of(account, &CHANGING_MODULES))
}

fn is_own_step(place: &StepPlace<WrittenSpan>) -> bool {
    let is_of_quorate = [OWN_MODULES, GENERATED]
        .iter()
        .any(|start| place.span.file.starts_with(start));
    !is_of_quorate && !HookSet::of_path(place.path.parts()).any(Hook::takes_out)
}

/// The runbook's own commands whose effect a rollback leaves in place, each with its hosts, in the order of the run.
pub(crate) fn find_lasting_commands(account: &Account) -> Vec<(&str, NodeSet)> {
    let mut found: Vec<(&str, NodeSet)> = Vec::new();
    let own = changes_of(account).filter(|(place, _)| is_own_step(place));
    for (place, command) in own {
        let hosts: NodeSet = place.node.iter().cloned().collect();
        match found.iter_mut().find(|(known, _)| *known == command) {
            Some((_, known)) => known.insert_all(&hosts),
            None => found.push((command, hosts)),
        }
    }
    found.retain(|(command, _)| outlasts_rollback(command));
    found
}
