//! `--without`: records its hosts as out, and finds the hosts for which a run that has stopped should advise it.

use futures_util::future::LocalBoxFuture;

use super::aside;
use super::returns::Returns;
use crate::inventory::{Absence, LEAVING, NodeName, NodeSet, PAUSED, Standing, WITHOUT};
use crate::journal::{Event, EventKind, RunFailure, RunFailureKind, STAYS_OUT, StepPlace};
use crate::plan::{Plan, ServiceTarget, forecast};
use crate::run::executor::Executor;
use crate::run::gate::count::Counted;
use crate::run::{RunEnvironment, RunOptions, SessionState};
use crate::transport::{Io, StepPath};

/// A resume takes these hosts out before its replay, which would take a wait for the end of its journal.
pub fn take_out_first<'a>(
    plan: &'a Plan,
    io: Io<'a>,
    options: &'a RunOptions,
    environment: &'a RunEnvironment,
) -> LocalBoxFuture<'a, ()> {
    Box::pin(async move {
        let session = SessionState::default();
        let mut events = Vec::<Event>::new();
        let run = Executor::new(plan, io, (options, environment), &session, &mut events);
        run.without().take_out().await;
    })
}

pub(in crate::run) struct WithoutHosts<'r, 'w>(&'r Executor<'w>);

impl<'w> Executor<'w> {
    pub(in crate::run) fn without(&self) -> WithoutHosts<'_, 'w> {
        WithoutHosts(self)
    }
}

impl WithoutHosts<'_, '_> {
    /// Records and drains the hosts, once. A run does that before its first changing block, and so after its questions.
    pub async fn take_out(&self) {
        let run = self.0;
        let Some(author) = run.environment.author.get().filter(|author| author.has_lock) else {
            return;
        };
        if run.options.without.is_empty()
            || run.is_replaying()
            || run.environment.has_left_without.replace(true)
        {
            return;
        }
        for without in &run.options.without {
            let earlier = run.environment.absences.borrow().of(&without.node).cloned();
            let record = match earlier {
                None => Absence {
                    owner: author.owner.clone(),
                    since: author.since.clone(),
                    until: author.since.clone(),
                    run: author.run.clone(),
                    job: author.job.name.clone(),
                    data: Returns::default().to_json(),
                    ..run.records().board().blank(&without.node)
                },
                // An earlier attempt has stopped in the middle of this host.
                Some(record)
                    if record.run == author.run && [LEAVING, PAUSED].contains(&record.state.as_str()) =>
                {
                    record
                }
                Some(_) => continue,
            };
            run.environment.absences.put(Absence {
                state: WITHOUT.to_owned(),
                reason: run.masked(without.why.clone()),
                standing: Standing::Held,
                ..record
            });
            run.records().await_majority(&without.node).await;
        }
        for without in &run.options.without {
            Box::pin(aside::drain(run, &without.node)).await;
        }
    }

    pub fn note_count(&self, service: &ServiceTarget, counted: &Counted) {
        let run = self.0;
        let is_real = run.environment.author.get().is_some();
        if is_real && counted.blind.is_none() && run.plan.program.shares_load(&service.service) {
            run.out
                .down
                .borrow_mut()
                .insert(service.key(), counted.down.clone());
        }
    }

    /// These hosts keep the run from going on.
    pub fn advise<'n>(&self, hosts: impl IntoIterator<Item = &'n NodeName>) {
        let mut in_the_way = self.0.out.in_the_way.borrow_mut();
        for host in hosts {
            in_the_way.insert(host.clone());
        }
    }

    /// The members of a service that are down or out, unless the run is at work on them.
    pub fn missing_in(&self, service: &ServiceTarget) -> NodeSet {
        let run = self.0;
        let down = run
            .out
            .down
            .borrow()
            .get(&service.key())
            .cloned()
            .unwrap_or_default();
        let mut missing = down.difference(&run.gate().tokens_of(service));
        missing.insert_all(&run.gate().absent().counted());
        missing.insert_all(&run.resume.skipped.borrow().iter().cloned().collect());
        missing
            .intersection(&run.group_of(&service.service))
            .difference(&run.plan.inventory.without)
    }

    /// A service has refused to let `node` go. Returns whether other members of it are missing.
    pub fn advise_for(&self, service: &ServiceTarget, node: &NodeName) -> bool {
        let mut missing = self.missing_in(service);
        missing.remove(node);
        self.advise(&missing);
        !missing.is_empty()
    }

    /// Names the hosts that stay out in the summary, and tells the command without which hosts a failed run could go on.
    pub(super) fn conclude(&self, failure: Option<&RunFailure>) {
        let run = self.0;
        self.name_hosts();
        let Some(failure) = failure.filter(|failure| !failure.kind.is_pause() && run.plan.acting().is_some())
        else {
            return;
        };
        if failure.kind == RunFailureKind::Unreachable {
            self.advise(&failure.node);
        }
        let hosts = run.out.in_the_way.take().difference(&run.plan.inventory.without);
        if !hosts.is_empty() && self.can_spare(&hosts) {
            run.environment.dispensable.replace(hosts);
        }
    }

    fn name_hosts(&self) {
        let run = self.0;
        let name = |node: NodeName, text: String| {
            let place = StepPlace {
                path: StepPath::read(STAYS_OUT),
                ..StepPlace::of_node(node)
            };
            run.record(EventKind::Note { place, text });
        };
        let records: Vec<Absence> = run.environment.absences.borrow().held().cloned().collect();
        for record in records
            .iter()
            .filter(|record| run.missed().has_done(&record.node()))
        {
            let host = record.node();
            name(
                host.clone(),
                format!("{host} stays out of service; to return it: quorate put-back {host}"),
            );
        }
        for without in &run.options.without {
            let host = &without.node;
            let mut text = format!("{host} was left out ({})", without.why);
            if records.iter().any(|record| record.host == host.as_str()) {
                text += &format!(", and is out of service; after its repair: quorate put-back {host}");
            }
            name(host.clone(), text);
        }
    }

    /// Whether another host could go while these are out, in each of their services that the run takes down.
    fn can_spare(&self, hosts: &NodeSet) -> bool {
        let run = self.0;
        let gone = hosts.union(&run.plan.inventory.without);
        let has_others = run
            .out
            .rollouts
            .borrow()
            .last()
            .is_none_or(|rollout| !rollout.selected.is_within(&gone));
        let modules = forecast(run.plan, run.options.limit.as_ref()).modules;
        let is_touched = |role: &ServiceTarget| {
            modules.contains(&None) || modules.contains(&Some(role.service.module.clone()))
        };
        let roles = hosts.iter().flat_map(|host| run.roles_of(host));
        let can_spare = |role: ServiceTarget| {
            let group = run.group_of(&role.service);
            let lost = group.intersection(&gone).len();
            if run.plan.program.shares_load(&role.service) {
                return group.len() - lost > 1;
            }
            let budget = role.service.budget.as_ref();
            budget.is_none_or(|budget| budget.node.of(group.len()) > lost)
        };
        has_others && roles.filter(is_touched).all(can_spare)
    }
}
