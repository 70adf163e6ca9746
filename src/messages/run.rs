//! How a step ends, and why a run stops.

use super::messages;

messages! {
    not_reached(node, why) = "{node} could not be reached: {why}";
    took_longer(limit) = "it took longer than {limit}";
    secret_not_read(setting, system) = "the setting `{setting}` of [systems.{system}] cannot be read";
    connection_lost() = "the connection was lost";
    not_started(command, why) = "`{command}` was not started: {why}";
    login_shell_ended(status) = "the login shell ended with status {status} before the command";
    printed_nothing() = "it printed nothing";
    may_have_run(command, node, why) = "`{command}` may or may not have run on {node}: {why}";
    check_first(what) = "check {what} before you do anything else";
    ended_with(command, status) = "`{command}` ended with status {status}";
    output_differs(command, pattern) = "the output of `{command}` does not match /{pattern}/";
    fetched_twice(path, other) = "{path} would overwrite the copy of {other}: fetch them to different folders";
    time_is_over() = "the time limit of `within` is over, so nothing more is started";

    brought_back(service) = "the run ends early, so it starts {service} again first";

    guard_does_not_hold(guard, why) = "`{guard}` does not hold: {why}";
    counts_as_failed(guard, why) = "`{guard}` cannot be measured, so it counts as failed: {why}";
    holds_for(length) = "holds for {length} of";
    must_hold_for() = "holds now and must hold for";
    waited_unmeasured(length, guard, why) = "waited {length} for `{guard}`, which cannot be measured: {why}";
    waited_in_vain(length, guard, why) = "waited {length} for `{guard}` in vain: {why}";
    gave_up_waiting(guard, length, why) = "gave up on `{guard}` after {length}: {why}";
    not_a_count(value) = "{value} is not a count";

    script_is_serial() = "this script takes one host at a time, in the order of their names, and stops at the first that a budget or guard refuses; `quorate run` takes as many as the budgets allow";
    none_answers(nodes) = "none of {nodes} answers";
    no_nodes() = "there is no node for this";
    allow_no_nodes() = "write `or none` if an empty set is fine here";
    not_a_batch_size(value) = "{value} is not a size of a batch: write a count or a percentage";
    unknown_order(fact, why) = "`{fact}` decides which node is last, and it could not be read: {why}";
    done_too_early(nodes, fact) = "{nodes} is `{fact}` now and should be last, but is already done";
    change_last(nodes, fact) = "{nodes} is not done yet; make one of these `{fact}` first, or continue with --override leader-done=WHY";
    leads_early(nodes, fact) = "{nodes} is `{fact}` now and is already done; the others follow in their order";
    limit_skips_step(nodes) = "the selected hosts need a step on {nodes}, which the limit leaves out";
    widen_limit(nodes) = "include {nodes} in the limit; --override limit-skips-step=WHY skips the step";
    limit_breaks_order(nodes, fact, others) = "{nodes} is `{fact}` and must come last, but the limit leaves out {others}";
    finish_others_first(others) = "work on {others} first; if they are done, give --override limit-order=WHY";
    nothing_more_started() = "interrupted: nothing more is started";
    no_others_started() = "interrupted: current nodes were finished, no others were started";
    press_again() = "stopping after the current step; press again to stop at once, with its outcome unknown";

    cannot_join(node, group) = "{node} cannot join {group}: it is in it already";
    cannot_leave(node, group) = "{node} cannot leave {group}: it is not in it";

    no_boot_id(node, why) = "{node} was not rebooted: its boot id cannot be read: {why}";
    not_rebooted(node) = "{node} has not rebooted: its boot id is the same";
    not_back(node, why) = "{node} has not come back after its reboot: {why}";
    takes_down_own_machine(command, node, who) = "`{command}` would take down {node}, the machine that runs {who}";

    undo_or_not(failure, undo) = "{failure}. Undo with {undo}?";
    rest_to_do() = "the steps after it, undo and finally are still to do";
    no_terminal(question) = "there is no terminal to ask on: {question}";
    type_cluster(cluster, no) = "type the name of the cluster, {cluster}, to continue, or {no} to stop: ";
    cannot_be_undone() = "what follows cannot be undone";
    counts_as(answer) = "this counts as {answer}";
    not_an_answer() = "that is not one of the answers";

    refused_by_guard() = "refused by a guard";
    cluster_locked() = "the cluster is locked";
    node_not_reached() = "a node could not be reached";
    outcome_unknown() = "an outcome is unknown";
}
