//! The names to which quorate gives a meaning in any module.

mod hook;
mod lookup;
mod path_verb;

pub use hook::{Hook, HookSet};
pub use path_verb::PathVerb;

use crate::syntax::{Declaration, Expression, GuardCall, Script, Statement, Test, VerbCall, find_all};

/// A guard: nothing is wrong with the system.
pub const HEALTHY: &str = "healthy";
/// A guard: nothing is set for the time of some work alone.
pub const AS_USUAL: &str = "as-usual";
/// A fact: what else matters about the system, in a few words for the prompt.
pub const GLANCE: &str = "glance";
/// A fact: the statements that repair a system that is not healthy.
pub const NEXT_STEPS: &str = "next-steps";
/// A fact: how to reverse what a failed run has done to this node, with `{}` for the hosts that give the same answer.
pub const WAY_BACK: &str = "way-back";
/// Its first parameter, which gets the name of the run. So does the one of this name in the verbs of its module.
pub const THIS_RUN: &str = "this-run";
/// A `let` of `packages` with what an upgrade has changed on a host.
pub const CHANGED_VERSIONS: &str = "_changed-versions";
/// A guard: the inventory's settings fit this node.
pub const SETTINGS_WORK: &str = "settings-work";
/// A fact: the settings that `quorate init` finds on this node.
pub const DETECTED_SETTINGS: &str = "detected-settings";
/// A guard: the leader must get a new version last.
pub(crate) const UPGRADE_IN_ORDER: &str = "upgrade-in-order";
/// A constant: the packages that `patch-nodes` must leave alone.
pub(super) const OWN_UPGRADES: &str = "own-upgrades";
/// The guard of `base` that always holds, so that a wait for it is a pause.
pub const TIME_PASSES: &str = "time-passes";
/// A guard that must hold on a host before `as budgets allow` starts it.
pub const READY_TO_LEAVE: &str = "ready-to-leave";
/// The verb for a host that goes down as a whole, with daemons that no service stands for.
pub const ON_LEAVE_HOST: &str = "on-leave-host";
/// The verbs for a host, whichever of its services go down.
pub const ON_LEAVE_ALERTS: &str = "on-leave-alerts";
pub const ON_LEAVE_POOLS: &str = "on-leave-pools";
/// The service that stands for a host's place in its pools.
pub const POOL_MEMBER: &str = "pool-member";
/// A guard of a pool's module, with a host: it passes the health checks there, unless somebody has drained it.
const PASSES_CHECKS: &str = "passes-checks";
/// With the name of a service: a verb that runs after the guards of that service.
pub const ON_LEAVE: &str = "on-leave-";
/// The same before its guards, which may refuse a leader.
pub const ON_HAND_OVER: &str = "on-hand-over-";
/// In place of `ON_LEAVE`: a verb that checks, before each disruptive step, that the host is still as that verb left it.
pub const ON_KEEP: &str = "on-keep-";
/// The one of them that is also called during long steps, since a silence runs out.
pub(crate) const ON_KEEP_ALERTS: &str = "on-keep-alerts";
/// The one that is also called on the hosts that `ON_LEAVE_POOLS` skips.
pub(crate) const ON_KEEP_POOLS: &str = "on-keep-pools";
/// The verb that `put-back` calls for a host without a record. It ends what the module's `on-leave` verbs have left.
pub const ON_PUT_BACK: &str = "on-put-back";
/// The module of a pool or of a declared service has up to three more verbs. This one begins each block that changes a host.
pub const ON_CHANGING_BLOCK: &str = "on-changing-block";
/// This one says that the service did not work before that block, so that the host is no canary.
pub const ON_FAILING_HOST: &str = "on-failing-host";
/// This one is skipped once another host of the same `on` has passed it.
pub const ON_FIRST_RETURN: &str = "on-first-return";
/// A fact of `files`, which the run itself answers.
pub(crate) const CHANGED: &str = "changed";
/// Verbs of `files` that the checker knows.
pub(crate) const SET_LINE: &str = "set-line";
pub(crate) const REMOVE: &str = "remove";
/// Standard modules that a script has without a `use` line if it calls one of these verbs or guards.
pub const IMPLIED_BY: [(&str, &[&str]); 3] = [
    (
        "files",
        &[
            "copy",
            "fetch",
            "template",
            "install",
            SET_LINE,
            "link",
            "make-folder",
            REMOVE,
        ],
    ),
    ("packages", &["install"]),
    ("base", &["pause", "responds", "listens"]),
];
/// Parameters that declare a service for one run, unless the runbook uses them itself.
pub const WORKS: &str = "works";
pub const WATCH: &str = "watch";
/// A guard that `take-out` requires, with the host and the time.
pub const MAY_STAY_OUT: &str = "may-stay-out";
/// The setting that `take-out` sets to its time.
pub const SILENCE_LENGTH: &str = "silence-length";
/// With the name of a verb, fact or guard of the same module: what a person types in its place.
pub(crate) const BY_HAND: &str = "by-hand-";
/// The parameter of a guard for the hosts that go down.
pub(crate) const LOSING: &str = "losing";
/// The column of a table of members that is `no` for one without a vote.
pub const VOTES: &str = "votes";

/// The words that make `leader` in a name something that may be absent.
const NO_LEADER: &str = "bad dead down ex failed former lost no non not old previous skip stale";

/// Whether a name says that there is always such a node. A list of failed nodes may well be empty.
pub(super) fn names_leader(name: &str) -> bool {
    let name = name.to_lowercase();
    let suffixes = ["_host", "-host", "_name", "-name", "_node", "-node"];
    let name = suffixes
        .iter()
        .find_map(|it| name.strip_suffix(it))
        .unwrap_or(&name);
    let is_denied = name
        .split(['_', '-'])
        .any(|it| NO_LEADER.split(' ').any(|word| word == it));
    !is_denied
        && ["leader", "master", "primary"]
            .iter()
            .any(|it| name.ends_with(it))
}

/// A `pause` is meant to take its time, and nothing that is seen during it counts.
pub fn is_pause(test: &Test) -> bool {
    matches!(test, Test::Guard(call) if call.name.node.rsplit('.').next() == Some(TIME_PASSES))
}

/// Whether a verb of this name is part of taking a host out.
pub fn is_take_out_verb(name: &str) -> bool {
    Hook::named(name).is_some_and(Hook::takes_out)
}

/// Whether a module declares this name for quorate to call, and not for runbooks.
pub fn is_for_quorate(name: &str) -> bool {
    let names = [
        GLANCE,
        NEXT_STEPS,
        WAY_BACK,
        SETTINGS_WORK,
        DETECTED_SETTINGS,
        READY_TO_LEAVE,
        MAY_STAY_OUT,
        TIME_PASSES,
    ];
    let prefixes = [BY_HAND, "simulated-", "detect-"];
    Hook::named(name).is_some()
        || names.contains(&name)
        || prefixes.iter().any(|prefix| name.starts_with(prefix))
}

/// The names of the verbs and guards that a script calls.
pub fn called_words(script: &Script) -> impl Iterator<Item = &str> {
    let verbs = find_all::<VerbCall>(&script.statements)
        .into_iter()
        .map(|it| &it.name);
    let guards = find_all::<GuardCall>(&script.statements)
        .into_iter()
        .map(|it| &it.name);
    verbs.chain(guards).map(|it| it.node.as_str())
}

/// Whether an `if` or a `let` of a script takes `changed` for a truth.
pub(crate) fn tests_changed(script: &Script) -> bool {
    fn tests(condition: &Expression) -> bool {
        match condition {
            Expression::Group(inner) | Expression::Not(inner) => tests(&inner.node),
            Expression::And(left, right) | Expression::Or(left, right) => {
                tests(&left.node) || tests(&right.node)
            }
            Expression::Name(name) => name == CHANGED,
            Expression::Call { name, .. } => name.node == CHANGED,
            _ => false,
        }
    }
    find_all::<Statement>(&script.statements)
        .iter()
        .any(|statement| match statement {
            Statement::If { condition, .. } | Statement::Let { value: condition, .. } => {
                tests(&condition.node)
            }
            _ => false,
        })
}

/// The names of those that it declares.
pub fn declared_words(script: &Script) -> impl Iterator<Item = &str> {
    script
        .statements
        .iter()
        .filter_map(|statement| match &statement.node {
            Statement::Declaration(declaration) => match &**declaration {
                Declaration::Verb(verb) => Some(verb.name.node.as_str()),
                Declaration::Guard(guard) => Some(guard.name.node.as_str()),
                _ => None,
            },
            _ => None,
        })
}
