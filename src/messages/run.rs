//! How a step ends, and why a run stops.

use super::messages;

messages! {
    not_reached(node, why) = "{node} could not be reached: {why}";
    took_longer(limit) = "it took longer than {limit}";
    secret_not_read(setting, system) = "the setting `{setting}` of [systems.{system}] cannot be read";
    connection_lost() = "the connection was lost";
    not_started(command, why) = "`{command}` was not started: {why}";
    login_shell_ended(status) = "the login shell ended with status {status} before the command started";
    printed_nothing() = "it printed nothing";
    may_have_run(command, node, why) = "the result of `{command}` on {node} is unknown: {why}";
    check_first(node) = "check the state of {node} before you do anything else";
    ended_with(command, status) = "`{command}` ended with status {status}";
    output_differs(command, pattern) = "the output of `{command}` does not match /{pattern}/";
    fetched_twice(path, other) = "{path} would overwrite the local copy of {other}: fetch them to different folders";
    merged_streams() = "a start-up file of this login redirects standard error, so error messages may end up in the output; limit that redirection to interactive shells";
    caught_by(statement) = "`{statement}` caught a failure";
    not_caught(statement) = "`{statement}` does not continue, because an `undo` or `finally` inside it has failed";
    cleanup_failed(cleanup, place, why) = "the `{cleanup}` block{place} failed: {why}";
    finish_cleanup() = "finish by hand what that block should have done; if it may fail, put `try < ... >` inside it";
    time_is_over() = "the `within` block ran out of time, so its remaining steps are skipped";

    brought_back(service) = "the run is ending early, so quorate is starting {service} again before it exits";

    guard_does_not_hold(guard, why) = "`{guard}` does not hold: {why}";
    counts_as_failed(guard, why) = "`{guard}` cannot be checked, so it counts as failed: {why}";
    holds_for(length) = "it has held for {length} of the required";
    must_hold_for() = "the condition is met now, but must stay met for another";
    waited_unmeasured(length, guard, why) = "waited {length} for `{guard}`, which cannot be checked: {why}";
    wait_interrupted(what) = "interrupted while waiting for `{what}`";
    waited_in_vain(length, guard, why) = "timed out after {length} waiting for `{guard}`: {why}";
    while_is_unknown(state, why) = "{state}; its `as long as` condition cannot be checked ({why})";
    wait_is_pointless(guard, why) = "its `as long as` condition, `{guard}`, is false ({why})";
    gave_up_waiting(guard, length, why) = "stopped waiting for `{guard}` after {length}: {why}";
    not_a_count(value) = "expected a count of 0 or more, but got {value}";

    none_answers(nodes) = "no answer from any of {nodes}";
    no_nodes() = "the set of nodes is empty";
    allow_no_nodes() = "add `or none` if an empty set is acceptable here";
    not_a_batch_size(value) = "{value} is not a batch size: write a count or a percentage";
    unknown_order(fact, why) = "cannot put the nodes in order (`{fact} last`), because {why}";
    done_too_early(nodes, fact) = "{nodes} now has the `{fact}` role, which should go last, but this host has already been processed";
    change_last(nodes, fact) = "move the `{fact}` role to a host that has not been processed yet ({nodes}), or continue with --override leader-done=WHY";
    leads_early(nodes, fact) = "{nodes} now has the `{fact}` role but has already been processed; the other hosts will follow in the usual order";
    limit_skips_step(nodes) = "this step must run on {nodes} before the work can continue, but --limit excludes {nodes}";
    widen_limit(nodes) = "add {nodes} to --limit, or skip the step with --override limit-skips-step=WHY";
    limit_breaks_order(nodes, fact, others) = "{nodes} has the `{fact}` role and must go last, but --limit excludes {others}, which must go before it";
    finish_others_first(others) = "run the runbook on {others} first; if you already have, pass --override limit-order=WHY";
    nothing_more_started() = "interrupted: no further step was started";
    no_others_started() = "interrupted: the nodes in progress were allowed to finish, and no others were started";
    press_again() = "stopping after the current step; press Ctrl-C again to stop immediately without knowing whether that step succeeded";

    cannot_join(node, group) = "{node} cannot join {group}: it is already in that group";
    cannot_leave(node, group) = "{node} cannot leave {group}: it is not in that group";

    no_boot_id(node, why) = "{node} was not rebooted: its boot id cannot be read: {why}";
    not_rebooted(node) = "{node} has not rebooted: its boot id has not changed";
    not_back(node, why) = "{node} has not come back after its reboot: {why}";
    takes_down_own_machine(command, node, who) = "`{command}` would take down {node}, the machine on which {who} is running";

    undo_or_not(failure, undo) = "{failure}. Run the undo step ({undo})?";
    rest_to_do() = "the remaining steps were not run, including any undo and finally steps";
    answered_no(question) = "you answered no to \"{question}\"";
    no_terminal(question) = "there is no terminal on which to ask \"{question}\"";
    type_cluster(cluster, no) = "type the cluster name ({cluster}) to continue, or {no} to stop: ";
    cannot_be_undone() = "the next steps cannot be undone";
    counts_as(answer) = "this counts as {answer}";
    not_an_answer() = "that is not a valid answer";

    refused_by_guard() = "refused by a guard";
    cluster_locked() = "the cluster is locked";
    node_not_reached() = "a node could not be reached";
    outcome_unknown() = "the outcome of a step is unknown";
}
