//! Who holds the maintenance lock, and why it cannot be had.

use super::messages;

messages! {
    locked_by(cluster, owner) = "{cluster} is locked for maintenance by {owner}";
    other_cluster(name) = ", under the cluster name {name} (same nodes)";
    lock_renewed(length) = "renewed {length} ago";
    holder_has_died(length) = "not renewed for {length}: the process holding the lock has probably died";
    wait_for_holder() = "wait for that run to end";
    check_what_is_left() = "check the nodes for changes that the run left behind";
    continue_own_run(place, run) = "; if it is your own run, continue it{place}:\n  quorate resume {run}\nor";
    take_over(option) = "take the lock over: {option}";
    has_it_for(owner) = "{owner} holds it for";
    seats_on_nodes() = "lock nodes";
    lock_not_answered(cluster, why) = "the maintenance lock of {cluster} cannot be taken: {why}";
    too_few_answered(answered, size, seats, needed) =
        "{answered} of {size} {seats} answered (needed: {needed})";
    if_no_majority(option) =
        "if a majority cannot be restored, `{option}` takes the lock on the nodes that answer; first check that nobody else is working on the cluster, because someone else could take the lock on the remaining nodes at the same time";
    lock_not_taken(cluster, over, held, size, seats, needed) =
        "the maintenance lock of {cluster} could not be taken{over}: acquired on {held} of {size} {seats} (needed: {needed})";
    part_was_released() =
        "the partly acquired lock has been released; a lock file can be replaced only by its owner or by root";
    fix_seats(option) =
        "fix the nodes listed above; if this runbook is meant to fix them, check that nobody else is working on the cluster, then pass `{option}` to lock only the nodes that can hold the lock";
    cannot_hold(why) = "it cannot hold a lock: {why}";
    seat_not_reached(why) = "could not be reached: {why}";
    seat_not_answered(why) = "did not answer: {why}";
    shared_nodes(cluster, other, limit) =
        "someone is working on nodes of {cluster} under the cluster name {other}; waiting up to {limit}";
    taken_over(owner, who, length) =
        "took over the maintenance lock from {owner}, who may not have noticed yet; {who} will wait {length} before starting";
    lock_lost(cluster, why) = "the maintenance lock of {cluster} was lost, so the run is stopping: {why}";
    find_holder() =
        "the current step was allowed to finish; find out who holds the lock now before you do anything else";
    not_renewed(length, answered, size, seats) =
        "for {length}, every attempt to renew the lock has failed to reach a majority; on the last attempt, {answered} of {size} {seats} answered";
    lock_gone(gone, size, seats) =
        "the lock is missing on {gone} of {size} {seats}, so someone else may have held it in the meantime";
}
