//! Compares the options of commands, `on`, `wait` and `may lose`.
//!
//! Each function returns the reasons why the new options protect less, or may. It returns none only if it can prove
//! that they do not.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use super::usage::DATA_OPTIONS;
use crate::diagnostic::Spanned;
use crate::evaluate::describe;
use crate::inventory::NodeSet;
use crate::plan::DEFAULT_FAN_OUT;
use crate::syntax::{
    CommandCall, Expression, Literal, Mode, On, OnOption, ServiceClause, Statement, Written, WrittenBudget,
};

/// The reasons that were found, each a sentence.
#[derive(Default)]
pub(super) struct Reasons(pub Vec<String>);

impl Reasons {
    pub fn add(&mut self, reason: impl Into<String>) {
        self.0.push(reason.into());
    }

    pub fn add_if(&mut self, applies: bool, reason: &str) {
        self.0.extend(applies.then(|| reason.to_owned()));
    }

    /// Adds the first reason if the new amount has moved in the `worse` direction, and the second if nobody can know.
    fn add_by(&mut self, direction: Option<Ordering>, worse: Ordering, [surely, perhaps]: [&str; 2]) {
        self.add_if(direction == Some(worse), surely);
        self.add_if(direction.is_none(), perhaps);
    }
}

/// How a new amount compares with the old one, if both are written out in one unit.
fn direction(old: &Expression, new: &Expression) -> Option<Ordering> {
    match (old, new) {
        _ if old == new => Some(Ordering::Equal),
        (Expression::Literal(old), Expression::Literal(new)) => match (old.plain(), new.plain()) {
            (Literal::Int(old), Literal::Int(new)) | (Literal::Percent(old), Literal::Percent(new)) => {
                Some(new.cmp(old))
            }
            (Literal::Duration(old), Literal::Duration(new)) => Some(new.cmp(old)),
            _ => None,
        },
        _ => None,
    }
}

/// The same for amounts that are zero when they are left out.
fn direction_from_zero(old: Option<&Written>, new: Option<&Written>) -> Option<Ordering> {
    match (old, new) {
        (Some(old), Some(new)) => direction(&old.node, &new.node),
        _ => Some(new.is_some().cmp(&old.is_some())),
    }
}

pub(super) fn option<'c>(call: &'c CommandCall, name: &str) -> Option<&'c Expression> {
    let found = call.named.iter().find(|(key, _)| key.node == name);
    found.map(|(_, value)| &value.node)
}

/// The exit statuses that count as success, if they are written out.
pub(super) fn accepted_statuses(call: &CommandCall) -> Option<BTreeSet<i64>> {
    let status = |it: &Expression| match it {
        Expression::Word(word) => word.parse().ok(),
        other => match other.plain_literal()? {
            Literal::Int(status) => Some(*status),
            _ => None,
        },
    };
    match option(call, "ok") {
        None => Some(BTreeSet::from([0])),
        Some(Expression::List(items)) => items.iter().map(|it| status(&it.node)).collect(),
        Some(one) => Some(BTreeSet::from([status(one)?])),
    }
}

pub(super) fn compare_commands(old: &CommandCall, new: &CommandCall, reasons: &mut Reasons) {
    reasons.add_if(
        new.acts && !old.acts,
        "The probe is now a `run`, which may change the node.",
    );
    reasons.add_if(
        old.acts && !new.acts,
        "The command is now a probe, so it is executed even in a dry run.",
    );
    let names = old
        .named
        .iter()
        .chain(&new.named)
        .map(|(name, _)| name.node.as_str());
    for name in names.collect::<BTreeSet<_>>() {
        let (before, now) = (option(old, name), option(new, name));
        match name {
            _ if before == now || DATA_OPTIONS.contains(&name) => {}
            "ok" => match accepted_statuses(old).zip(accepted_statuses(new)) {
                Some((before, now)) => match &Vec::from_iter(now.difference(&before).map(i64::to_string))[..]
                {
                    [] => {}
                    [one] => reasons.add(format!("Exit status {one} now counts as success.")),
                    more => reasons.add(format!("Exit statuses {} now count as success.", more.join(", "))),
                },
                None => reasons.add("More exit statuses may now count as success."),
            },
            "expect" if before.is_none() => {}
            "expect" if now.is_none() => reasons.add("The command's output is no longer checked."),
            "expect" => reasons.add("The output check changed, and may be less strict."),
            "limit" => {
                reasons.add("The time limit changed, so the command may hang for longer or time out sooner.")
            }
            "canary" => {
                reasons.add("The command may now run on several members without being tested on one first.")
            }
            "as-root" => reasons.add("The command may now run as another user."),
            _ => reasons.add(format!("The option `{name}` changed.")),
        }
    }
    reasons.add_if(
        old.done_when != new.done_when,
        "`done when` changed, so an interrupted command may be repeated or skipped.",
    );
    reasons.add_if(
        new.may_disconnect && !old.may_disconnect,
        "A lost connection no longer stops the run here.",
    );
}

pub(super) fn tolerated(on: &On) -> Option<&Written> {
    on.options.iter().find_map(|it| match &it.node {
        OnOption::Tolerating(count) => Some(count),
        _ => None,
    })
}

fn most_at_once(on: &On) -> Option<&Expression> {
    on.options.iter().find_map(|it| match &it.node {
        OnOption::AtMost(count) => Some(&count.node),
        _ => None,
    })
}

pub(super) fn mode_of(on: &On) -> &Mode {
    on.mode.as_ref().map_or(&Mode::Serially, |mode| &mode.node)
}

fn describe_mode(mode: &Mode) -> String {
    match mode {
        Mode::Serially => "one at a time".to_owned(),
        Mode::InParallel => "in parallel".to_owned(),
        Mode::InBatches(sizes) => {
            let sizes = Vec::from_iter(sizes.iter().map(|size| describe(&size.node)));
            format!("in batches of {}", sizes.join(" "))
        }
        Mode::By(words) if mode.follows_budgets() => words.clone(),
        Mode::By(domain) => format!("by {domain}"),
    }
}

fn is_no_wider(old: &Mode, new: &Mode) -> bool {
    // The last size repeats.
    fn size(sizes: &[Spanned<Expression>], index: usize) -> Option<&Expression> {
        sizes.get(index).or(sizes.last()).map(|it| &it.node)
    }
    match (old, new) {
        (_, Mode::Serially) | (Mode::InParallel, _) => true,
        (Mode::InBatches(old), Mode::InBatches(new)) => (0..old.len().max(new.len())).all(|index| {
            let sizes = size(old, index).zip(size(new, index));
            sizes
                .and_then(|(old, new)| direction(old, new))
                .is_some_and(Ordering::is_le)
        }),
        _ => old == new,
    }
}

/// `nodes` are the two sets if they are known. `has_checks` is whether the old block protects anything.
pub(super) fn compare_ons(
    [old, new]: [&On; 2],
    nodes: Option<(NodeSet, NodeSet)>,
    has_checks: bool,
    reasons: &mut Reasons,
) {
    match nodes {
        _ if old.nodes == new.nodes => {}
        None => reasons.add("The set of nodes changed, and may be larger."),
        Some((before, now)) => {
            let (more, fewer) = (now.difference(&before), before.difference(&now));
            reasons.add_if(!more.is_empty(), &format!("The block now also runs on {more}."));
            let unchecked = format!("The block's checks no longer run on {fewer}.");
            reasons.add_if(has_checks && !fewer.is_empty(), &unchecked);
        }
    }
    reasons.add_if(
        old.any && !new.any,
        "The block now runs on every node instead of just one.",
    );
    reasons.add_if(
        new.any && !old.any,
        "The block now runs on only one node, and tries another if that node fails.",
    );
    reasons.add_if(
        new.or_none && !old.or_none,
        "An empty set of nodes is no longer an error.",
    );
    if !is_no_wider(mode_of(old), mode_of(new)) {
        let [before, now] = [old, new].map(|on| describe_mode(mode_of(on)));
        reasons.add(format!("Nodes now run {now} instead of {before}."));
    }
    reasons.add_by(
        direction_from_zero(tolerated(old), tolerated(new)),
        Ordering::Greater,
        [
            "The run now tolerates more failed nodes.",
            "The run may now tolerate more failed nodes.",
        ],
    );
    let default = Expression::Literal(Literal::Int(DEFAULT_FAN_OUT as i64));
    let [before, now] = [old, new].map(|on| most_at_once(on).unwrap_or(&default));
    reasons.add_by(
        direction(before, now),
        Ordering::Greater,
        [
            "More nodes can now run in parallel.",
            "More nodes may now be allowed to run in parallel.",
        ],
    );
    let [before, now] = [old, new].map(|on| {
        let options = on.options.iter().map(|it| &it.node);
        Vec::from_iter(options.filter(|it| matches!(it, OnOption::Last(_))))
    });
    reasons.add_if(
        !before.is_empty() && before != now,
        "The node that was handled last may now be handled earlier.",
    );
    let users = [old, new].map(|on| OnOption::user(&on.options));
    let [was_root, is_root] = users.map(|it| it == Some("root"));
    reasons.add_if(
        users[0] != users[1] && !is_root && users != [Some("root"), None],
        "The block runs as another user.",
    );
    reasons.add_if(is_root && !was_root, "The block now runs as root.");
    reasons.add_if(
        was_root && !is_root && has_checks,
        "The block's checks no longer run as root.",
    );
}

pub(super) fn compare_waits(old: &Statement, new: &Statement, reasons: &mut Reasons) {
    let [Some(old), Some(new)] = [old, new].map(|wait| match wait {
        Statement::Wait {
            limit,
            test,
            holding,
            every,
            as_long_as,
            otherwise: _,
        } => Some((limit, test, holding.as_ref(), every, as_long_as)),
        _ => None,
    }) else {
        return;
    };
    let (limit, test, holding, every, as_long_as) = new;
    reasons.add_by(
        direction(&old.0.node, &limit.node),
        Ordering::Less,
        [
            "The wait now gives up sooner.",
            "The wait may now give up sooner.",
        ],
    );
    reasons.add_if(
        old.1 != test,
        "The wait has a different condition, which may be met sooner.",
    );
    compare_holding(old.2, holding, reasons);
    let interval = match (old.3, every) {
        (Some(old), Some(new)) => direction(&old.node, &new.node),
        (old, new) => (old == new).then_some(Ordering::Equal),
    };
    reasons.add_if(
        (holding.is_some() || as_long_as.is_some()) && !interval.is_some_and(Ordering::is_le),
        "The wait may now poll less often, so it could miss a brief failure.",
    );
    reasons.add_if(
        old.4 != as_long_as,
        "`as long as` changed, so the wait gives up under different conditions.",
    );
}

fn compare_holding(old: Option<&Written>, new: Option<&Written>, reasons: &mut Reasons) {
    reasons.add_by(
        direction_from_zero(old, new),
        Ordering::Less,
        [
            "The time for which the condition must hold is now shorter.",
            "The time for which the condition must hold may now be shorter.",
        ],
    );
}

pub(super) fn compare_budgets(old: &ServiceClause, new: &ServiceClause, reasons: &mut Reasons) {
    let [Some(old), Some((budget, until, holding))] = [old, new].map(|clause| match clause {
        ServiceClause::MayLose {
            budget,
            until,
            holding,
        } => Some((&budget.node, until, holding.as_ref())),
        _ => None,
    }) else {
        return;
    };
    let direction = match (old.0, budget) {
        (old, new) if old == new => Some(Ordering::Equal),
        (_, WrittenBudget::None) => Some(Ordering::Less),
        (WrittenBudget::None, _) => Some(Ordering::Greater),
        (WrittenBudget::Nodes(old), WrittenBudget::Nodes(new)) => Some(new.cmp(old)),
        (WrittenBudget::Domains(old, before), WrittenBudget::Domains(new, now)) if before == now => {
            Some(new.cmp(old))
        }
        _ => None,
    };
    reasons.add_by(
        direction,
        Ordering::Greater,
        [
            "The budget is higher, so more members can be down at once.",
            "The budget changed, and may allow more members to be down at once.",
        ],
    );
    if until.is_some() {
        reasons.add_if(
            old.1 != until,
            "A member that went down may now stop counting against the budget sooner.",
        );
        compare_holding(old.2, holding, reasons);
    }
}
