//! What a run says of services: their state, their budgets and what needs them.

use super::messages;

messages! {
    not_in_group(node, group) = "{node} is not in {group}";
    bypasses_guards(unit, source, service) =
        "`{unit}` would bypass the guards of {source}; write `{service}` instead";
    not_installed() = "it is not installed here";
    unknown_presence(service, why) = "cannot determine whether {service} is installed: {why}";
    unknown_state(node, why) = "{node} did not answer: {why}";
    already_stopped() = "it is already stopped";
    already_running() = "it is already running";
    still_running(service, node) = "{service} is still running on {node} after being told to stop";
    perhaps_running(service, node) =
        "{service} was told to stop on {node}, but the status command does not report it as stopped";
    taken_down_by_command(service) = "this command restarted or stopped {service}, so the guards for that service apply from now on";
    keeps_half_up(group, most) = "this would take more than half of `{group}` down at once, so one host goes first, and then at most {most} at a time";
    canary_failed(node) = "not run here: the command was tried on {node} first and failed there";
    over_budget_already(service) = "the command has already taken down more {service} members than the budget allows; check the cluster, and put the command inside `losing {service}`";
    not_guarded(service, why, system) = "warning: {service} is not guarded: {why}. If it runs on these hosts, add `[systems.{system}]` with its settings to cluster.toml";
    no_member_up() = "no member is running on any of these hosts";
    changing_state() = "starting or stopping";
    no_longer_runs() = "no longer runs";
    is_not_up_yet() = "has not finished starting";
    has_just_started() = "has only just started";
    reboot_blocked(node, programs) = "a reboot of {node} is blocked by {programs}";
    see_inhibitors(node) = "see `systemd-inhibit --list` on {node}; to reboot anyway, pass --override inhibited=WHY";
    inhibitors_unread(node) = "cannot read which programs block a reboot of {node}";
    boot_starts(units) = "stopped now, but the reboot will start: {units}";
    down_after_losing(service, node) = "{service} is not running on {node} at the end of the `losing` block";
    status_may_not_tell() = "if its status command ends with 0 for a stopped service too, say in `after stop` how to tell";
    start_unconfirmed(service, node) = "warning: after the start, the status command does not show {service} running on {node}";
    start_and_resume(service, node) = "find out in the log of {node} why {service} is down, start it, then resume the run";
    start_inside_losing(service) = "start it inside the block: start {service}";
    down_after_outage(services) = "these services are still stopped at the end of the `outage` block: {services}";
    start_inside_outage() = "start each of these services before the outage block ends, or write `leave SERVICE stopped \"why\"`";
    during_outage(failure, why, length) = "{failure} (this happened {length} into the planned outage; outage reason: {why})";
    left_stopped(services) = "this run left services stopped: {services}";

    needs_other(service, needed, why) = "{service} needs {needed}: {why}";
    not_running_here(node) = "it is not running on {node}";
    members_away(away, members, nodes, most) =
        "{away} of its {members} members are down ({nodes}), but at most {most} may be down";
    still_needed(dependent, node, service) = "{dependent} is still running on {node} and needs {service}";

    start_first(service) = "start {service} first";
    stop_there_first(service) = "stop {service} there first";

    unknown_members(service, why) =
        "cannot determine how many members of {service} are up, so it is not safe to take one down: {why}";
    find_out_why() = "first find out why the cluster state cannot be read";
    too_few_left(node, left, members, service) =
        "taking {node} down would leave {left} of {members} {service} members running";
    domains_missing(node, service, away, domain) =
        "if {node} were taken down, {service} would have members down in {away} {domain}s";
    start_missing() = "first start one of the members that are down, and wait until it is available";
    fewer_at_once() = "work on fewer hosts at once: write `as budgets allow`, or pass `--fanout 1`";
    away_already(nodes) = " ({nodes})";
    away_members(nodes) = "already down: {nodes}";
    away_by_run(nodes) = "taken down by this run: {nodes}";
    taken_out(node) = "{node} was taken out";
    put_back_first(node) = "run `quorate put-back {node}` first, or leave the host out with --limit";
    stranger_away() = "1 member is not in the inventory, so it counts as down";
    strangers_away(count) = "{count} members are not in the inventory, so they count as down";
    majority_must_stay(count) = "a majority ({count}) must stay up";
    none_may_be_lost() = "no member is allowed to be down";
    most_lost(budget) = "at most {budget} may be down at a time";

    not_compared(group, service, why) = "cannot compare the inventory group {group} with the members of the service {service}: {why}";
    group_differs(group, service, parts) =
        "the inventory group {group} does not match the members of {service}: {parts}";
    missing_in_group(nodes) = "{nodes} is in the cluster but not in the inventory group";
    no_members(nodes) = "{nodes} is in the inventory group but not in the cluster";
    unknown_member(why) = "a member is not in the inventory ({why})";
    unnamed_node() = "it has no host name";
}
