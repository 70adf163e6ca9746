# Runs a step on one node after another: `serially NODES [OPTION...] FUNCTION [ARGUMENT...]`.
serially() {
    goes_on || return 1
    begin_on "$@"
    shift "$option_count"
    while next_batch 1; do take_turn "$@"; done
    end_on
}

# The same on several nodes at once.
in_parallel() {
    goes_on || return 1
    begin_on "$@"
    shift "$option_count"
    while next_batch 1000000; do share_batch "$at_most" "$@"; done
    end_on
}

# Runs a step on the one node in $batch.
take_turn() {
    next_node "$batch" || return 0
    run_turn "$@"
    node_ended
}

# Runs a step on the nodes in $batch. The first argument limits the number of workers.
share_batch() {
    hands=0 most_hands=$1
    shift
    while next_hand "$most_hands"; do
        (
            while :; do
                run_turn "$@"
                node_ended
                claim_node || break
            done
        ) &
    done
    wait_for_nodes
}

# Reads the options of a block: `tolerating COUNT` failed nodes, `at-most COUNT` nodes at once, `sudo` to run commands
# as root, and `asking-all` for a read-only block that continues after a node has failed.
read_block_options() {
    tolerated=0 # if is_over
    at_most=$fan_out # if in_parallel
    option_count=$#
    shift
    while [ "$#" -gt 0 ]; do
        case $1 in
        tolerating) tolerated=$2 && shift ;; # if is_over
        at-most) at_most=$2 && shift ;; # if in_parallel
        sudo) as_root=yes ;;
        asking-all) : >"$on/asks_all" ;;
        *) break ;;
        esac
        shift
    done
    option_count=$((option_count - $#))
}

# Begins an `on` block: `begin_on NODES [OPTION...]`.
begin_on() {
    depth=$((depth + 1))
    for saved in $saved_names; do eval "${saved}_$depth=\$$saved"; done
    begun=$((begun + 1))
    on=$work/on$body.$depth
    on_nodes=$1 local=''
    last_nodes='' # if next_batch
    rm -rf "$on"
    mkdir "$on"
    : >"$on/troubles"
    : >"$on/ended"
    read_block_options "$@"
    starts='' # if begin_outage
    if [ -n "$outage" ]; then # if begin_outage
        starts=$on/starts # if begin_outage
        mkdir "$starts" # if begin_outage
    fi # if begin_outage
    forget_services # if remember_state
}

# Restores the variables that `begin_on` saved.
restore_outer() {
    for saved in $saved_names; do eval "$saved=\$${saved}_$depth"; done
    depth=$((depth - 1))
}

# Sets $nodes to the nodes of the first list that are also in the second.
only_nodes() {
    nodes=''
    for name in $1; do
        case " $2 " in
        *" $name "*) nodes="$nodes${nodes:+ }$name" ;;
        esac
    done
}

# Sets $nodes to the nodes of the first list that are not in the second.
without_nodes() {
    nodes=''
    for name in $1; do
        case " $2 " in
        *" $name "*) ;;
        *) nodes="$nodes${nodes:+ }$name" ;;
        esac
    done
}

# Sets $nodes to the nodes that a block uses under `--limit`. Arguments: its nodes, the rule, the nodes inside the
# limit, and those that the limit excludes by name.
apply_limit() {
    only_nodes "$1" "$3"
    case $2 in
    inside) return 0 ;;
    inside-or-outside) [ -n "$nodes" ] || without_nodes "$1" "$4" ;;
    everywhere) without_nodes "$1" "$4" ;;
    inside-first)
        preferred=$nodes
        without_nodes "$1" "$3 $4"
        nodes="$preferred${preferred:+${nodes:+ }}$nodes"
        ;;
    esac
    [ -n "$nodes" ] || [ -z "$1" ] || refuse_skipped_step "$1"
}

# Refuses to skip a step that the selected hosts need.
refuse_skipped_step() {
    fold_nodes "$1"
    refuse limit-skips-step "@limit_skips_step($folded)" "@widen_limit($folded)"
}

# Refuses a limit that puts the node of a `last` before others. Arguments: the fact, and all nodes of the block.
limit_keeps_order() {
    nodes_left
    only_nodes "$nodes" "${role_nodes-}"
    too_early=$nodes
    without_nodes "$2" "$on_nodes ${role_nodes-}"
    if [ -z "$too_early" ] || [ -z "$nodes" ] || is_closed; then return 0; fi
    fold_nodes "$nodes"
    left_out=$folded
    fold_nodes "$too_early"
    refuse limit-order "@limit_breaks_order($folded, $1, $left_out)" "@finish_others_first($left_out)" && return 0
    add_order_trouble
    return 1
}

# Adds the nodes of another `last` to $last_nodes, unless they have had their turn or no other node would be left.
read_further_last() {
    had_turn=''
    [ ! -e "$on/last.$1" ] || read -r had_turn <"$on/last.$1"
    for name in $had_turn; do
        [ ! -e "$on/value.$name" ] || return 0
    done
    deferred=$last_nodes
    nodes_left
    without_nodes "$nodes" "$deferred"
    [ -n "$nodes" ] || deferred=''
    read_last "$@" || return 1
    echo "$last_nodes" >"$on/last.$1"
    last_nodes="$deferred $last_nodes"
    nodes_left
    without_nodes "$nodes" "$last_nodes"
    [ -n "$nodes" ] || last_nodes=$deferred
}

# Sets $sizes to the batch sizes. The last size repeats.
read_sizes() {
    sizes='' size='' QUORATE_COUNT=0
    for name in $on_nodes; do QUORATE_COUNT=$((QUORATE_COUNT + 1)); done
    export QUORATE_COUNT
    evaluate "$1" && sizes=$value
}

next_size() {
    [ -z "$sizes" ] || size=${sizes%% *}
    case $sizes in
    *' '*) sizes=${sizes#* } ;;
    *) sizes='' ;;
    esac
    [ -n "$size" ]
}

# Fails if the node list is empty. A runbook can allow an empty list with `or none`.
has_nodes() {
    [ -n "$1" ] || halt failed '@no_nodes()' "@allow_no_nodes()"
}

# Makes a node the current node, unless too many have failed or a signal forbids new work.
next_node() {
    is_closed && return 1
    if [ -e "$work/stopping" ] && [ -z "$cleaning" ]; then
        if [ ! -e "$on/stopped" ]; then
            : >"$on/stopped"
            kind=interrupted trouble_node='' help=''
            trouble='@no_others_started()'
            add_trouble .interrupted
            kind=''
        fi
        return 1
    fi
    eval "body=\$body_$depth,\${begun}_\$1"
    node=$1 kind='' last=t
    : >"$on/begun.$node"
}

# Whether no further node may begin.
is_closed() {
    is_over || return 1
    [ ! -e "$on/asks_all" ] || grep -qvx -e failed -e refused -e unreachable "$on/troubles"
}

# Whether an `on` has failed: too many nodes failed, or one had an error that is never tolerated.
is_over() {
    count=0
    while IFS= read -r line; do
        count=$((count + 1))
        case $line in
        failed | refused | unreachable) ;;
        *) return 0 ;;
        esac
    done <"$on/troubles"
    [ "$count" -gt "$tolerated" ]
}

# Records the result of the current node.
node_ended() {
    unless_broken_off
    end_watches # if look_last
    case $kind in
    '' | skipped)
        [ -z "$kind" ] || last='?skipped'
        printf '%s\n' "$last" >"$on/value.$node"
        ;;
    *)
        say "  $node: $kind: $trouble" >&2
        trouble_node=${trouble_node:-$node}
        is_cut_short || : >"$work/given_up.$node" # if owe_start
        add_trouble "$node"
        ;;
    esac
    kind=''
    return 0
}

# Saves the current error for the end of the `on`.
add_trouble() {
    {
        printf '%s\n' "$kind" "$trouble_node" "$help"
        printf '%s\n' "$trouble"
    } >"$on/trouble.$1"
    printf '%s\n' "$1" >>"$on/ended"
    printf '%s\n' "$kind" >>"$on/troubles"
}

# Sets $nodes to the nodes that have not started yet, in order.
nodes_left() {
    nodes=''
    for name in $on_nodes; do
        [ -e "$on/begun.$name" ] || nodes="$nodes${nodes:+ }$name"
    done
}

# Records an unknown outcome for each node whose worker exited without a result (killed, or out of memory).
find_broken_off() {
    for name in $on_nodes; do
        if [ -e "$on/begun.$name" ] && [ ! -e "$on/value.$name" ] && [ ! -e "$on/trouble.$name" ]; then
            kind=unknown trouble_node=$name
            trouble="the outcome on $name is unknown: its worker process was killed"
            help="@check_first($name)"
            add_trouble "$name"
            kind=''
        fi
    done
}

# Ends an `on`: runs the deferred checks and reports the results of the nodes.
end_on() {
    find_broken_off
    ask_started # if begin_outage
    ended=$on over=''
    if is_over; then over=yes; fi
    worst=0
    while IFS= read -r name; do
        {
            IFS= read -r one_kind
            IFS= read -r one_node
            IFS= read -r one_help
            one_trouble=$(cat)
        } <"$on/trouble.$name"
        rank "$one_kind"
        if [ -z "$over" ]; then
            say "  tolerated on $one_node: $one_trouble"
        elif [ "$rank" -ge "$worst" ]; then
            worst=$rank kind=$one_kind trouble=$one_trouble help=$one_help trouble_node=$one_node
        fi
    done <"$on/ended"
    if [ -n "$over" ]; then tell_nodes >&2; fi
    restore_outer
    is_well
}

# Prints which nodes are done, have failed or were not reached. A late crash counts against the node of its unit.
tell_nodes() {
    finished='' failed='' nodes_left=''
    for name in $on_nodes; do
        if [ -e "$work/crashed.$name" ]; then failed="$failed $name" && continue; fi # if look_last
        if [ -e "$on/spared.$name" ]; then nodes_left="$nodes_left $name" && continue; fi # if look_last
        if [ -e "$on/trouble.$name" ]; then
            failed="$failed $name"
        elif [ -e "$on/begun.$name" ]; then
            finished="$finished $name"
        else
            nodes_left="$nodes_left $name"
        fi
    done
    say "  done:${finished:- none}  failed:${failed:- none}  not reached:${nodes_left:- none}"
}

# Waits for all background jobs. A signal does not end the wait.
wait_for_nodes() {
    until wait; do :; done
}

# Claims the next node of the batch, which several workers may share.
claim_node() {
    for name in $batch; do
        is_closed && return 1
        if [ ! -d "$on/claimed.$name" ] && mkdir "$on/claimed.$name" 2>/dev/null; then
            next_node "$name"
            return
        fi
    done
    return 1
}

# Claims a node for one more worker, if the worker limit allows it and a node is left.
next_hand() {
    [ "$hands" -lt "$1" ] || [ "$hands" -eq 0 ] || return 1
    hands=$((hands + 1))
    claim_node
}

# `on any`: picks the next node. A block that makes changes runs only once, on the first node that responds.
next_any() {
    while :; do
        nodes_left
        [ -n "$nodes" ] && [ -z "$any_done" ] || return 1
        node=${nodes%% *}
        : >"$on/begun.$node"
        eval "body=\$body_$depth,\${begun}_\$node"
        kind=''
        last=t # if $last
        [ -n "$1" ] || return 0
        limit=30
        carry_out "$node" true
        end_settings
        case $outcome in
        unreachable | unknown) ;;
        *) return 0 ;;
        esac
    done
}

# Handles the result of a node in `on any`. Only a failed read-only block is retried on the next node.
any_ended() {
    case $kind in
    skipped)
        kind=''
        last='?skipped' # if $last
        ;;
    failed | refused | unreachable)
        trouble_node=${trouble_node:-$node}
        [ -n "$1" ] || may_catch 'on any' 0 || set -- stop # if defer
        if [ -z "$1" ]; then
            rank "$kind"
            if [ "$rank" -gt "$any_rank" ]; then
                any_rank=$rank any_kind=$kind any_trouble=$trouble any_help=$help any_node=$trouble_node
            fi
            kind=''
            return 0
        fi
        ;;
    esac
    any_done=yes
}

# Ends an `on any`. The argument lists the candidate nodes.
end_any() {
    ask_started # if begin_outage
    while IFS= read -r name; do
        {
            IFS= read -r one_kind
            IFS= read -r one_node
            IFS= read -r one_help
            one_trouble=$(cat)
        } <"$on/trouble.$name"
        if is_well; then
            kind=$one_kind trouble=$one_trouble help=$one_help trouble_node=$one_node
        fi
    done <"$on/ended"
    done_before=$any_done
    if [ -z "$done_before" ] && [ "$any_rank" -gt 0 ]; then
        kind=$any_kind trouble=$any_trouble help=$any_help trouble_node=$any_node
    fi
    restore_outer
    if [ -z "$done_before" ] && [ -z "$kind" ]; then
        fold_nodes "$1"
        halt unreachable "@none_answers($folded)"
    fi
    is_well
}

# Sets $last to a table of the values from the finished nodes.
gather_values() {
    gathered=''
    for name in $1; do
        if [ -e "$ended/value.$name" ] && IFS= read -r line <"$ended/value.$name"; then
            gathered="$gathered$name $line$newline"
        fi
    done
    ask_about "$gathered" && evaluate gathered || return 1
    last=$value
}

# Sets $batch to the next nodes of an `on`, at most $1 of them. Nodes in $last_nodes come after all others.
next_batch() {
    nodes_left
    [ -n "$nodes" ] || return 1
    is_closed && return 1
    first=''
    for name in $nodes; do
        case " $last_nodes " in
        *" $name "*) ;;
        *) first="$first${first:+ }$name" ;;
        esac
    done
    [ -n "$first" ] || first=$nodes
    batch='' count=0
    for name in $first; do
        [ "$count" -lt "$1" ] || break
        batch="$batch${batch:+ }$name" count=$((count + 1))
    done
}

# Narrows $batch to the failure domain of its first node. The argument selects how domains are looked up.
same_domain() {
    domain='' same='' own_domain=''
    for name in $batch; do
        domain_by "$1" "$name"
        [ -n "$same" ] || domain=$own_domain
        if [ "$own_domain" = "$domain" ]; then same="$same${same:+ }$name"; fi
    done
    batch=$same
}

# Refreshes $last_nodes, the nodes that must come last. Retries for one minute if they cannot be determined.
# With `strict` as the third argument, fails if one of them is already done.
read_last() {
    nodes_left
    if [ -z "$nodes" ] || is_closed; then return 0; fi
    now
    order_end=$((now + 60))
    eval "node=\$node_$depth"
    until evaluate "$1"; do
        now
        if [ "$now" -ge "$order_end" ]; then
            trouble="@unknown_order($2, $trouble)"
            add_order_trouble
            return 1
        fi
        kind=''
        sleep 5
    done
    last_nodes=${value#N}
    role_nodes=$last_nodes # if limit_keeps_order
    early=''
    for name in $last_nodes; do
        if [ -e "$on/value.$name" ]; then early="$early $name"; fi
    done
    if [ -n "$early" ] && [ -n "${3-}" ] && ! override_of leader-done; then
        fold_nodes "$nodes"
        order_help="@change_last($folded, $2)"
        fold_nodes "$early"
        halt failed "@done_too_early($folded, $2)" "$order_help"
        add_order_trouble
        return 1
    fi
}

# Records an error in the node order. It belongs to no node, so it is never tolerated.
add_order_trouble() {
    trouble_node=''
    add_trouble .order
    printf 'order\n' >>"$on/troubles"
    kind=''
}

# Sets $folded to a node list in compact form, such as node[1-3].
fold_nodes() {
    folded=$1
    if ask_about "${1# }" && evaluate folded; then folded=$value; fi
}
