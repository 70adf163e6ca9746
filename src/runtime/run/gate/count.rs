//! Counts the members of a service against its budget.

use std::rc::Rc;
use std::time::Duration;

use super::Gate;
use super::overrides::budget_name;
use crate::check::Members;
use crate::check::conventions::VOTES;
use crate::diagnostic::Spanned;
use crate::evaluate::{Context, Frame, Stop};
use crate::guard::{Budget, Holding, Look, Loss, Member};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::EventKind;
use crate::messages;
use crate::plan::{ServiceTarget, describe_test, domain_of};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::syntax::Test;
use crate::value::{Truth, Value, write_duration};

/// How often a guard is looked at that must hold for some time, at least.
const LOOK_EVERY: Duration = Duration::from_secs(5);

impl Gate<'_, '_> {
    /// Asks whether a token is free for `node`; if not, refuses with the sum.
    pub(in crate::run) async fn ask_budget(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<(), Interrupt> {
        let Some(budget) = &target.service.budget else {
            return Ok(());
        };
        if self.run.is_dry_run() && self.run.has_held_back() {
            return Ok(());
        }
        let (loss, counted) = self.count_loss(context, budget, target, Some(node)).await?;
        // A rollback takes nothing away from a member that is down already.
        let is_rollback = context.undo.is_some() || self.run.left_hosts().is_rollback();
        if loss.is_allowed() || (is_rollback && counted.is_surely_down(node)) {
            return Ok(());
        }
        let down = counted.down.union(&self.tokens_of(target));
        if Box::pin(self.run.spares_skipped(context, target, &down)).await {
            // The person has taken a while.
            return Box::pin(self.ask_budget(context, node, target)).await;
        }
        let (service, held) = (&target.service.name, self.tokens_of(target));
        let absent = self.absent().counted().intersection(&counted.members);
        let message = counted.refusal(&budget.node, node, service, &held, &absent, &loss);
        let help = match counted.blind {
            None if !absent.is_empty() => format!("wait for `quorate put-back {absent}`"),
            Some(_) => "first find out why the cluster state cannot be read".to_owned(),
            None if context.is_concurrent
                && !held.is_empty()
                && counted.down.difference(&held).is_empty() =>
            {
                "work on fewer hosts at once: write `as budgets allow`, or pass `--fanout 1`".to_owned()
            }
            None => "first start one of the members that are down, and wait until it is available".to_owned(),
        };
        self.run
            .refuse(context, &budget_name(&target.service), message, Some(help))
    }

    /// The members that are down, if the budget still holds, and would not without this one.
    pub(in crate::run) async fn decides_quorum(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        node: &NodeName,
    ) -> Option<NodeSet> {
        let budget = &target.service.budget.as_ref()?.node;
        let counted = self.count_members(context, target).await.ok()?;
        // Whatever this run has down itself is a part of its plan.
        let down = counted
            .down
            .union(&self.absent().counted())
            .intersection(&counted.members);
        let down = down.difference(&self.tokens_of(target));
        let allows = |losing| self.loss(budget, target, &counted, losing).is_allowed();
        (counted.blind.is_none() && !down.is_empty() && allows(None) && !allows(Some(node))).then_some(down)
    }

    /// Whether the cluster itself shows a member as up.
    pub(in crate::run) async fn is_member_up(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        node: &NodeName,
    ) -> bool {
        let counted = self.count_members(context, target).await;
        counted.is_ok_and(|it| it.blind.is_none() && it.members.contains(node) && !it.down.contains(node))
    }

    /// What is away of a service now; `None` when it has no budget.
    pub(in crate::run) async fn loss_now(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
    ) -> Result<Option<Loss>, Interrupt> {
        match &target.service.budget {
            Some(budget) => {
                let (loss, _) = self.count_loss(context, budget, target, None).await?;
                Ok(Some(loss))
            }
            None => Ok(None),
        }
    }

    /// Counts the members that are away, and `losing` as one more. If that is over the budget, `until` may
    /// release some of them.
    async fn count_loss(
        &self,
        context: &ExecutionContext,
        budget: &Spanned<Budget>,
        target: &ServiceTarget,
        losing: Option<&NodeName>,
    ) -> Result<(Loss, Counted), Interrupt> {
        let away_before = self.tokens_of(target);
        let mut counted = self.count_members(context, target).await?;
        if context.turn.is_admitted {
            // Members that came back during the count were seen down, and others may have gone in their place.
            counted.down = counted
                .down
                .difference(&away_before.difference(&self.tokens_of(target)));
        }
        let mut loss = self.loss(&budget.node, target, &counted, losing);
        if !loss.is_allowed() && self.give_back_replaced(context, target, &counted).await? {
            // Others may have gone while the guard had to hold.
            if target.service.until_holding.is_some() {
                counted = self.count_members(context, target).await?;
            }
            loss = self.loss(&budget.node, target, &counted, losing);
        }
        Ok((loss, counted))
    }

    /// Whether one more stop takes a service below its budget. Where nobody can say any more who
    /// is up, as in an outage, this run's own tokens tell.
    pub(super) async fn is_beyond(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
        target: &ServiceTarget,
    ) -> Result<bool, Interrupt> {
        let Some(budget) = &target.service.budget else {
            return Ok(true);
        };
        let counted = match self.count_members(context, target).await {
            Ok(counted) if counted.blind.is_none() => counted,
            _ => Counted::of_group(self.run.group_of(&target.service)),
        };
        Ok(!self.loss(&budget.node, target, &counted, Some(node)).is_allowed())
    }

    pub(in crate::run) fn loss(
        &self,
        budget: &Budget,
        target: &ServiceTarget,
        counted: &Counted,
        losing: Option<&NodeName>,
    ) -> Loss {
        let replaced = self.run.state.borrow().gate.tokens.replaced(&target.key());
        let mut members = counted.each_member(&self.absent().with_tokens(target), &replaced);
        let domain = |node: &NodeName| self.domain(budget, node);
        let without = self.absent().without().with_all(&self.run.resume.spared.borrow());
        let without = without.intersection(&counted.members);
        if without.is_empty() || !self.run.plan.program.shares_load(&target.service) {
            return budget.loss(&members, losing, &domain);
        }
        members.retain(|member| member.host.as_ref().is_none_or(|host| !without.contains(host)));
        let remaining = counted.members.len() - without.len();
        let share = target
            .service
            .share
            .map(|share| Budget::share_of(share, remaining));
        let mut loss = share.as_ref().unwrap_or(budget).loss(&members, losing, &domain);
        loss.may_be_away = loss.may_be_away.min(remaining.saturating_sub(1));
        loss
    }

    /// The members that have been replaced, and so no longer count as down.
    pub(in crate::run) fn all_replaced(&self) -> Vec<NodeSet> {
        let (state, services) = (self.run.state.borrow(), self.run.plan.program.guarded_services());
        Vec::from_iter(services.map(|it| state.gate.tokens.replaced(&it.qualified_name())))
    }

    fn domain(&self, budget: &Budget, node: &NodeName) -> String {
        match budget {
            Budget::Domains(_, variable) => domain_of(&self.run.plan.inventory, node, variable),
            _ => node.to_string(),
        }
    }

    /// Who the members are, and which of them are not surely up.
    pub(in crate::run) async fn count_members(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
    ) -> Result<Counted, Interrupt> {
        let group = self.run.group_of(&target.service);
        let Some(members) = &target.service.members else {
            return Ok(Counted::of_group(group));
        };
        // A simulation that cannot answer once never can, and asking every host before each host is slow.
        if !self.run.state.borrow().gate.assumed.contains(&target.key()) {
            let mut inner = self
                .run
                .watching(&context.fresh(&target.service.module), &members.rows);
            inner.is_deciding = true;
            let counted =
                self.run
                    .measured_with_cache(&inner, (members.rows.span, &group), |evaluator, frame| {
                        count_members(evaluator, frame, members, group.clone())
                    });
            let counted = counted.await;
            if !inner.replies.is_some_and(|it| it.has_assumed.get()) {
                return counted.inspect(|counted| self.run.without().note_count(target, counted));
            }
            Rc::make_mut(&mut self.run.state.borrow_mut().gate.assumed).insert(target.key());
        }
        let mut down = self.run.assume_members(&target.service.name, &members.rows);
        // The simulation only knows who is down now, and that may have happened after this step.
        if self.run.is_history(context) {
            down = self.tokens_of(target);
        }
        Ok(Counted {
            named: group.clone(),
            rows: (group.len(), group.difference(&down).len()),
            gone: down.clone(),
            down,
            ..Counted::of_group(group)
        })
    }

    /// `until GUARD holding TIME`: members that this run took away, whose going was noticed and which
    /// are no longer missed, give their tokens back. Nothing is given back when nothing can be read.
    async fn give_back_replaced(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        counted: &Counted,
    ) -> Result<bool, Interrupt> {
        let (Some(until), None) = (&target.service.until, &counted.blind) else {
            return Ok(false);
        };
        let key = target.key();
        let mut noticed = self.run.state.borrow().gate.tokens.noticed(&key);
        if noticed.is_empty() {
            return Ok(false);
        }
        if let Some(gone) = self.surely_gone(context, target).await? {
            noticed.retain(|node| gone.contains(node));
        }
        let inner = context.fresh(&target.service.module);
        let test = Spanned::new(Test::Guard(until.clone()), until.name.span);
        if noticed.is_empty() || !self.keeps_holding(&inner, &test, target).await? {
            return Ok(false);
        }
        for node in noticed {
            self.return_token(&node, target);
            self.run.state.borrow_mut().gate.tokens.mark_replaced(&key, node);
        }
        Ok(true)
    }

    /// Whether the guard of an `until` holds for as long as it must. It is waited for once, and for no
    /// longer than that: the first look at which it does not hold ends the wait.
    async fn keeps_holding(
        &self,
        context: &ExecutionContext,
        test: &Spanned<Test>,
        target: &ServiceTarget,
    ) -> Result<bool, Interrupt> {
        let needed = match &target.service.until_holding {
            Some(holding) => self.run.duration(context, holding).await?,
            None => Duration::ZERO,
        };
        let (mut window, mut began) = (Holding::default(), None);
        let what = format!("{} holding {}", describe_test(&test.node), write_duration(needed));
        loop {
            let verdict = self
                .run
                .wait_unless_interrupted(context, &what, self.run.judge(context, test))
                .await??;
            let now = self.run.now();
            let waited = now.saturating_sub(*began.get_or_insert(now));
            let place = context.place();
            let held = match window.look(&verdict, now, needed) {
                Look::Enough if needed.is_zero() => return Ok(true),
                Look::HoldsFor(held) if held >= waited => held,
                look => {
                    if !waited.is_zero() {
                        self.run.record(EventKind::Waited {
                            place,
                            what,
                            came: look == Look::Enough,
                            reason: verdict.reason,
                            waited,
                        });
                    }
                    return Ok(look == Look::Enough);
                }
            };
            if waited.is_zero() {
                self.run.record(EventKind::Waiting {
                    place,
                    what: what.clone(),
                    reason: format!(
                        "the cluster must first recover from the loss of {}, which this run took down",
                        self.tokens_of(target)
                    ),
                    is_holding: false,
                    waited,
                    limit: needed,
                });
            }
            self.run.check_interrupt(context)?;
            self.run.check_deadline(context)?;
            let pause = self
                .run
                .pause(context, LOOK_EVERY.min(needed.saturating_sub(held)));
            self.run.wait_unless_interrupted(context, &what, pause).await?;
        }
    }

    /// The members that the cluster itself shows as gone. None where an `after stop` has seen to that, and
    /// where nothing shows who is up.
    async fn surely_gone(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
    ) -> Result<Option<NodeSet>, Interrupt> {
        if !target.service.tells_who_is_gone() {
            return Ok(None);
        }
        let mut inner = context.clone();
        inner.bodies = self.run.state.borrow().gate.tokens.holders();
        let counted = self.count_members(&inner, target).await?;
        let missing = self.tokens_of(target).difference(&counted.named);
        Ok(Some(match counted.blind {
            Some(_) => NodeSet::default(),
            None => counted.gone.union(&missing),
        }))
    }
}

/// Who the members of a role are, by its own table and the group.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Counted {
    /// Those of the table and of the group.
    pub members: NodeSet,
    /// Those of the table.
    pub named: NodeSet,
    /// Those that are not surely up.
    pub down: NodeSet,
    /// Those that are surely not up, or not all of them.
    pub gone: NodeSet,
    /// The rows of the table whose nodes the inventory knows.
    pub table: Vec<Member>,
    /// Rows whose node the inventory does not know, each with the reason.
    pub strangers: Vec<String>,
    /// How many rows the table has, and how many of them are surely up: a node may have several.
    pub rows: (usize, usize),
    /// Why nothing is known of them.
    pub blind: Option<String>,
}

impl Counted {
    /// A role without `members are`: its group, of which only this run's own stops count as down.
    pub fn of_group(members: NodeSet) -> Counted {
        Counted {
            members,
            ..Counted::default()
        }
    }

    pub fn is_surely_down(&self, node: &NodeName) -> bool {
        self.blind.is_none() && self.down.contains(node)
    }

    /// Counts all members of these hosts as down.
    pub fn mark_down(&mut self, hosts: &NodeSet) {
        self.down.insert_all(hosts);
        for member in self
            .table
            .iter_mut()
            .filter(|it| it.host.as_ref().is_some_and(|it| hosts.contains(it)))
        {
            member.is_up = Some(false);
        }
    }

    /// The members for a budget. The hosts in `away` are down whatever the cluster shows, and it does not miss those in
    /// `replaced`. A host without a row has one voter.
    fn each_member(&self, away: &NodeSet, replaced: &NodeSet) -> Vec<Member> {
        let missed = self.down.difference(replaced);
        let listed: NodeSet = self.table.iter().filter_map(|it| it.host.clone()).collect();
        let voter = |host| Member {
            host,
            is_up: None,
            votes: Some(true),
        };
        let mut members = self.table.clone();
        members.extend(
            self.members
                .difference(&listed)
                .iter()
                .map(|it| voter(Some(it.clone()))),
        );
        for member in &mut members {
            let Some(host) = &member.host else { continue };
            if away.contains(host) {
                member.is_up = Some(false);
            } else if !missed.contains(host) {
                member.is_up = Some(true);
            }
        }
        members.extend(self.strangers.iter().map(|_| voter(None)));
        members
    }

    /// How a group differs from these members.
    pub fn differences(&self, group: &NodeSet) -> Option<String> {
        let missing = self.named.difference(group);
        let extra = group.difference(&self.named);
        let mut parts = Vec::new();
        if !missing.is_empty() {
            parts.push(format!(
                "{missing} is in the cluster but not in the inventory group"
            ));
        }
        if !extra.is_empty() {
            parts.push(format!(
                "{extra} is in the inventory group but not in the cluster"
            ));
        }
        parts.extend(
            self.strangers
                .iter()
                .map(|why| format!("a member is not in the inventory ({why})")),
        );
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}

/// Counts the members of a role, as its own table and its group have them.
///
/// # Errors
///
/// [`Stop::Need`] when probes must be answered first.
pub(in crate::run) fn count_members(
    evaluator: &Context<'_>,
    frame: &Frame,
    members: &Members,
    group: NodeSet,
) -> Result<Counted, Stop> {
    let blind = |why: String| Counted {
        members: group.clone(),
        down: group.clone(),
        blind: Some(why),
        ..Counted::default()
    };
    let table = match evaluator.evaluate(frame, &members.rows)? {
        Value::Table(table) => table,
        Value::Unknown(why) => return Ok(blind(why.to_string())),
        other => return Ok(blind(messages::is_not(&other, &"a table"))),
    };
    let mut counted = Counted {
        blind: table.or_more.as_ref().map(ToString::to_string),
        ..Counted::default()
    };
    for row in &table.rows {
        let is_up = match &members.up_when {
            Some(condition) => {
                let frame = frame.looking_at(std::sync::Arc::new(row.clone()));
                evaluator.truth_at(&frame, condition, crate::evaluate::Polarity::VERDICT)?
            }
            None => Truth::Yes,
        };
        counted.rows.0 += 1;
        counted.rows.1 += usize::from(is_up.holds());
        match row.get(&members.column) {
            Some(Value::Node(node)) => {
                if !is_up.holds() {
                    counted.down.insert(node.clone());
                }
                if is_up == Truth::No {
                    counted.gone.insert(node.clone());
                }
                let votes = match row.get(VOTES) {
                    Some(Value::Bool(votes)) => Some(*votes),
                    Some(Value::Unknown(_)) => None,
                    _ => Some(true),
                };
                counted.table.push(Member {
                    host: Some(node.clone()),
                    is_up: is_up.known(),
                    votes,
                });
                counted.members.insert(node.clone());
            }
            // A member all the same, and nobody knows where: one that is away.
            Some(Value::Unknown(why)) => counted.strangers.push(why.to_string()),
            _ => counted.strangers.push("it has no host name".to_owned()),
        }
    }
    counted.named = counted.members.clone();
    counted.down = counted.down.union(&group.difference(&counted.members));
    counted.members = counted.members.union(&group);
    Ok(counted)
}
