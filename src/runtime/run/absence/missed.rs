//! A host that is out remembers the runs that have changed its peers meanwhile. It must not serve clients with what the
//! others have left behind.

use super::once::finished_once;
use super::state::Rollout;
use crate::inventory::{Absence, MissedRun, NodeName, NodeSet, UNKNOWN};
use crate::plan::OnStep;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::transport::{Question, QuestionKind};

/// The name of the question of `put-back`.
pub const MISSED: &str = "missed";

/// How many runs of one job a record keeps. The newest says what the host lacks.
const MOST_OF_A_JOB: usize = 10;

pub(in crate::run) struct Missed<'r, 'w>(&'r Executor<'w>);

impl<'w> Executor<'w> {
    pub(in crate::run) fn missed(&self) -> Missed<'_, 'w> {
        Missed(self)
    }
}

impl Missed<'_, '_> {
    /// An outermost `on` that changes hosts names `all`, and works on `selected`.
    pub fn begin_rollout(&self, on: &OnStep, all: &NodeSet, selected: &NodeSet) {
        let run = self.0;
        if !run.environment.absences.borrow().is_read || run.environment.absence_command.get().is_some() {
            return;
        }
        let mut done = NodeSet::default();
        // The runbook has asked these hosts, and has nothing to do there.
        if on.or_none && on.is_last_change(run.plan) {
            let out = run.environment.absences.borrow().hosts().difference(all);
            let is_asked = |host: &&NodeName| run.limit.includes(host) && run.left_hosts().is_meant(host);
            done = out.iter().filter(is_asked).cloned().collect();
            run.out.finished.borrow_mut().insert_all(&done);
        }
        run.out.rollouts.borrow_mut().push(Rollout {
            all: all.clone(),
            selected: selected.clone(),
            is_measured: on.or_none,
            done,
            has_changed: false,
        });
    }

    /// The block of the current rollout has ended well on a host.
    pub fn note_done(&self, node: &NodeName, has_changed: bool) {
        let run = self.0;
        let is_first_change = {
            let mut rollouts = run.out.rollouts.borrow_mut();
            let Some(rollout) = rollouts.last_mut() else {
                return;
            };
            rollout.done.insert(node.clone());
            let is_in_service = run
                .environment
                .absences
                .borrow()
                .of(node)
                .is_none_or(Absence::is_own);
            has_changed && is_in_service && !std::mem::replace(&mut rollout.has_changed, true)
        };
        if is_first_change {
            self.update_others();
        }
    }

    /// The run is at work on the hosts of its own records, so those wait for its end.
    pub(super) fn update_others(&self) {
        self.update(|record| !record.is_own(), false);
    }

    /// At the end of an attempt. After a success, a host that the run has done no longer lacks its job.
    pub fn conclude(&self, has_succeeded: bool) {
        self.update(|_| true, has_succeeded);
    }

    fn update(&self, is_due: impl Fn(&Absence) -> bool, has_succeeded: bool) {
        let run = self.0;
        let Some(author) = run.environment.author.get().filter(|author| author.has_lock) else {
            return;
        };
        let records: Vec<Absence> = run.environment.absences.borrow().out().cloned().collect();
        for record in records
            .iter()
            .filter(|record| record.state != UNKNOWN && is_due(record))
        {
            let host = record.node();
            let mut missed = record.missed.clone();
            if self.has_missed(&host) {
                let entry = MissedRun {
                    run: author.run.clone(),
                    runbook: author.job.name.clone(),
                    finished: Some(finished_once(run)),
                };
                remember(&mut missed, entry);
            } else if self.has_done(&host) {
                missed.retain(|entry| {
                    entry.run != author.run && !(has_succeeded && author.makes_up_for(entry))
                });
            }
            if missed != record.missed {
                run.environment.absences.put(Absence {
                    missed,
                    ..record.clone()
                });
            }
        }
    }

    pub(super) fn has_done(&self, host: &NodeName) -> bool {
        let rollouts = self.0.out.rollouts.borrow();
        rollouts.iter().any(|rollout| rollout.done.contains(host))
    }

    fn has_missed(&self, host: &NodeName) -> bool {
        let rollouts = self.0.out.rollouts.borrow();
        let mut changes = rollouts.iter().filter(|rollout| rollout.has_changed);
        changes.any(|rollout| !rollout.done.contains(host) && self.would_select(rollout, host))
    }

    /// A limit that lists the other hosts of a service is a way around the one that is out.
    fn would_select(&self, rollout: &Rollout, host: &NodeName) -> bool {
        let run = self.0;
        let has_selected_peer = || {
            run.roles_of(host).iter().any(|role| {
                run.plan.program.has_specific_budget(&role.service)
                    && !run
                        .group_of(&role.service)
                        .intersection(&rollout.selected)
                        .is_empty()
            })
        };
        (rollout.is_measured || rollout.all.contains(host))
            && (run.limit.includes(host) || run.limit.excluded.contains(host) || has_selected_peer())
    }

    /// `put-back` asks before it returns a host that has missed a run.
    pub(super) async fn ask(&self, context: &ExecutionContext, record: &Absence) -> Result<(), Interrupt> {
        if record.missed.is_empty() {
            return Ok(());
        }
        let host = record.node();
        let commands = self.catch_up_commands(record);
        let missed = format!("{host} has missed {}.", record.list_missed());
        // Whoever is asked at a terminal must see the alternative first.
        let text = if self.0.environment.is_attended() || self.0.is_dry_run() {
            format!("{missed}\n{}\nPut it back as it is?", commands.join("\n"))
        } else {
            format!("{missed} Put it back as it is?")
        };
        let question = Question {
            // `--yes` is meant for the questions of modules.
            kind: QuestionKind::Irreversible,
            name: MISSED.to_owned(),
            text,
            node: Some(host),
            rehearsed_as: None,
            path: context.path.child(MISSED),
        };
        let mut answer = self.0.question(context, question).await;
        if let Err(Interrupt::RunFailure(failure)) = &mut answer {
            failure.help = Some(commands.join("\n"));
            failure.add_help(format!("to put it back as it is, add --answer {MISSED}=yes"));
        }
        answer
    }

    /// A line for the newest run of each job, in the order of these runs.
    fn catch_up_commands(&self, record: &Absence) -> Vec<String> {
        let host = record.node();
        let catch_up = self.0.environment.catch_up.as_ref();
        let entries = record.missed.iter().enumerate();
        let newest = entries.filter(|(at, entry)| {
            let mut later = record.missed[at + 1..].iter();
            later.all(|later| later.runbook != entry.runbook)
        });
        newest
            .map(|(_, MissedRun { run, .. })| match catch_up.and_then(|write| write(run, &host)) {
                Some(command) => format!("to catch up: {command}"),
                None => format!("to catch up, repeat the work of {run} on {host}; this machine cannot tell its command"),
            })
            .collect()
    }
}

fn remember(missed: &mut Vec<MissedRun>, entry: MissedRun) {
    if let Some(known) = missed.iter_mut().find(|known| known.run == entry.run) {
        // A resume passes the earlier blocks again, so for a while it knows less than the record.
        if count_finished(&entry) > count_finished(known) {
            *known = entry;
        }
        return;
    }
    let is_same_job = |other: &MissedRun| other.runbook == entry.runbook;
    if missed.iter().filter(|other| is_same_job(other)).count() >= MOST_OF_A_JOB
        && let Some(oldest) = missed.iter().position(is_same_job)
    {
        missed.remove(oldest);
    }
    missed.push(entry);
}

fn count_finished(missed: &MissedRun) -> usize {
    missed
        .finished
        .as_ref()
        .map_or(0, |finished| finished.blocks.len())
}
