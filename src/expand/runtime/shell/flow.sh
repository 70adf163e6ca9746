# Records an error and returns 1. Kinds: failed, refused, locked, unreachable, unknown, declined, parked, interrupted.
halt() {
    kind=$1 trouble=$2 help=${3-} trouble_node=$node
    [ -z "$local" ] || trouble_node=''
    return 1
}

# The `fail` statement of the runbook.
fail_step() {
    goes_on && halt failed "$1"
}

# The `note` and `show` statements.
print_note() {
    goes_on && say "$@"
}

skip() {
    say "  $node is skipped: $1"
    kind=skipped
    return 1
}

# Sets $rank to the severity of a kind of error. The most severe error determines the result.
rank() {
    case $1 in
    parked) rank=1 ;;
    declined) rank=2 ;;
    refused) rank=3 ;;
    failed) rank=4 ;;
    locked) rank=5 ;;
    interrupted) rank=6 ;;
    unreachable) rank=7 ;;
    unknown) rank=8 ;;
    *) rank=0 ;;
    esac
}

# Whether nothing has gone wrong here.
is_well() {
    [ -z "$kind" ]
}

# `within`: whether there is time left for another change.
time_is_left() {
    [ -n "$deadline" ] || return 0
    now
    [ "$now" -ge "$deadline" ] || return 0
    : >"$work/timed_out.$node"
    halt failed "@time_is_over()"
}

# Sets $now to the seconds since 1970.
now() {
    now=$(date +%s)
}

# Says once a minute what a wait is for, so that it does not look like a hang. $1 is the time at which it began.
still_waiting() {
    now
    [ "$((now - $1))" -ge 60 ] && [ "$((now - ${waiting_told:-0}))" -ge 60 ] || return 0
    waiting_told=$now
    say "  ${node:+$node: }waiting for $2"
}

begin_within() {
    deadlines="$deadline;$deadlines"
    now
    if [ -z "$deadline" ] || [ "$((now + $1))" -lt "$deadline" ]; then
        deadline=$((now + $1))
    fi
}

end_within() {
    deadline=${deadlines%%;*}
    deadlines=${deadlines#*;}
    return "$1"
}

# Opens a block. Its pending `undo` and `finally` handlers go on a stack, newest first.
begin_scope() {
    cleanups="| $cleanups"
}

# Registers a handler for the end of the block. `undo_...` runs after an error, `finally_...` always, and
# `success_run_...` or the read-only `success_check_...` if there was no error.
defer() {
    goes_on || return 1
    eval "outage_of_$1=\$outage local_of_$1=\$local"
    cleanups="$1 $cleanups"
}

# Registers a handler of `copy`, as NAME@NUMBER. The other arguments name the variables that it needs: the next turn of a
# loop overwrites them, so they are saved here.
defer_restore() {
    defer "$1" || return 1
    restores=$((restores + 1))
    cleanups="$1@$restores ${cleanups#* }"
    shift
    eval "saved_of_$restores=\$*"
    for saved in "$@"; do eval "saved_of_${restores}_$saved=\${$saved-}"; done
}

# Gives a handler of `copy` its variables back, and removes the number from $cleanup.
recall_variables() {
    case $cleanup in
    *@*) set -- "${cleanup#*@}" ;;
    *) return 0 ;;
    esac
    cleanup=${cleanup%@*}
    eval "value=\$saved_of_$1"
    for saved in $value; do eval "$saved=\$saved_of_$1_$saved"; done
}

# Runs a handler on the machine and in the outage in which it was registered.
run_deferred() {
    set -- "$1" "$local"
    eval "local=\$local_of_$1 value=\$outage_of_$1"
    in_outage "$value"
    run_cleanup "$1"
    local=$2
    out_of_outage
}

# Closes a block and runs its handlers: `finally` always, `undo` after an error.
end_scope() {
    while :; do
        cleanup=${cleanups%% *}
        cleanups=${cleanups#* }
        [ "$cleanup" != '|' ] || break
        recall_variables # if defer_restore
        clean_up "$cleanup" # if defer
    done
    is_well
}

# Closes a block inside an `on` or a verb. If it succeeds, the handlers of `copy` move to the enclosing block.
end_inner_scope() {
    is_well || { end_scope; return; }
    own='' lasting=''
    for cleanup in ${cleanups%%|*}; do
        case $cleanup in
        *@*) lasting="$lasting$cleanup " ;;
        *) own="$own$cleanup " ;;
        esac
    done
    cleanups="$own| $lasting|${cleanups#*|}"
    end_scope || { end_scope; return; }
    cleanups=${cleanups%%|*}${cleanups#*| }
}

# Runs one handler from the stack. If it fails, the failure is reported and the older handlers still run.
clean_up() {
    first_kind=$kind first_trouble=$trouble first_help=$help first_node=$trouble_node
    case $kind in
    parked) return 0 ;;
    '' | skipped)
        case $1 in
        undo_*) return 0 ;;
        esac
        ;;
    *)
        case $1 in
        success_*) return 0 ;;
        esac
        ;;
    esac
    case $1 in
    undo_*)
        may_undo "$1" || return 0
        say "  undo: $trouble"
        ;;
    success_*) ;;
    *) say '  finally:' ;;
    esac
    first="$first_kind;$deadline;$cleaning"
    firsts="$first_trouble$separator$first_help$separator$first_node$separator$firsts"
    first_kinds="$first $first_kinds"
    kind='' deadline='' cleaning=yes
    begin_scope
    run_deferred "$1"
    end_scope
    first=${first_kinds%% *}
    first_kinds=${first_kinds#* }
    first_kind=${first%%;*}
    first=${first#*;}
    deadline=${first%%;*} cleaning=${first#*;}
    first_trouble=${firsts%%"$separator"*} firsts=${firsts#*"$separator"}
    first_help=${firsts%%"$separator"*} firsts=${firsts#*"$separator"}
    first_node=${firsts%%"$separator"*} firsts=${firsts#*"$separator"}
    case $kind in
    '' | skipped) kind=$first_kind trouble=$first_trouble help=$first_help trouble_node=$first_node ;;
    *)
        case $1 in
        undo_*) say "  undo failed too: $trouble" ;;
        *) say "  finally failed: $trouble" ;;
        esac
        note_failed_cleanup "$1"
        rank "$kind"
        own=$rank
        rank "$first_kind"
        # Keep the original error, unless the error of the handler outranks both it and `failed`.
        if [ "$rank" -ge "$own" ] || { [ "$rank" -gt 0 ] && [ "$own" -le 4 ]; }; then
            kind=$first_kind trouble=$first_trouble help=$first_help trouble_node=$first_node
        fi
        ;;
    esac
}

# Records a failed handler, for `catches_failure` and `finish`. The record is a file, since workers are subshells.
note_failed_cleanup() {
    case $1 in
    success_check_*) return 0 ;;
    undo_*) set -- undo ;;
    *) set -- finally ;;
    esac
    printf '%s\n' "$body," >>"$work/failed_cleanups"
    set -- "$1" "${node:+ on $node}"
    printf '%s\n' "@cleanup_failed($1, $2, $trouble)" >>"$work/cleanup_messages"
}

# Sets $count to the number of handlers that have failed for the current node, also in nested `on` blocks.
count_failed_cleanups() {
    count=0
    [ -e "$work/failed_cleanups" ] || return 0
    while IFS= read -r line; do
        case $line in
        "$body",*) count=$((count + 1)) ;;
        esac
    done <"$work/failed_cleanups"
}

# Begins a `try`: stores that number in a variable.
begin_try() {
    count_failed_cleanups
    eval "$1=\$count"
}

# Whether a statement may continue after a failure. Arguments: its name, and the number of failed handlers at its start.
may_catch() {
    count_failed_cleanups
    [ "$count" -gt "$2" ] || return 0
    say "  @not_caught($1)"
    return 1
}

# Asks the operator whether to run an `undo`. If nobody can be asked, it runs.
may_undo() {
    about_undo "$1"
    # An undo that only prints notes has no question.
    [ -n "$undo_question" ] || return 0
    outer=$local
    eval "local=\$local_of_$1"
    ask confirm "$undo_question" "@undo_or_not(${trouble%.}, $words)"
    local=$outer
    case $reply in
    yes | nobody) return 0 ;;
    esac
    return 1
}

# `try` and `retry` catch a failure, a refusal or an unreachable node, unless a handler inside them has failed.
catches_failure() {
    case $kind in
    failed | refused | unreachable)
        may_catch "${1%% *}" "${2:-0}" || return 1 # if defer
        say "  @caught_by($1): $trouble"
        rm -f "$work/timed_out.$trouble_node" # if begin_within
        kind=''
        return 0
        ;;
    esac
    return 1
}

# Begins a `for` loop. Arguments: its variable, and the expression that lists the items.
begin_loop() {
    goes_on && evaluate "$2" || return 1
    # The shell has dropped the end of the last line.
    eval "items_of_$1=\${value:+\$value\$newline}"
}

# Assigns the next item to the variable of a loop. Fails after the last item, or after an error.
next_item() {
    eval "value=\$items_of_$1"
    is_well && [ -n "$value" ] || return 1
    take_line
    eval "items_of_$1=\$value"
    bind "$1" "$line"
}

# Begins a `retry`. Arguments: the number of attempts and the pause between them.
begin_retry() {
    count=0
    count_failed_cleanups # if defer
    retries="1;$1;$count;$2 $retries"
}

# Whether to make another attempt. If so, pauses first.
tries_again() {
    is_well && return 1
    retry=${retries%% *}
    attempt=${retry%%;*}
    pause=${retry##*;}
    times=${retry#*;}
    times=${times%;*}
    failed_before=${times#*;} times=${times%;*}
    [ "$attempt" -lt "$times" ] || return 1
    if [ -n "$deadline" ]; then
        now
        [ "$((now + pause))" -lt "$deadline" ] || return 1
    fi
    catches_failure "retry $attempt of $times" "$failed_before" || return 1
    retries="$((attempt + 1));$times;$failed_before;$pause ${retries#* }"
    if [ "$pause" -gt 0 ]; then sleep "$pause"; fi
    begins_nothing_more && return 1
    may_wait "attempt $((attempt + 1)) of $times"
}

# Fails after Ctrl-C. A cleanup waits to its end, and so does a stop that the cluster has yet to notice.
may_wait() {
    [ -e "$work/stopping" ] && [ ! -e "$work/unattended" ] && [ -z "$cleaning" ] || return 0
    [ -z "${awaits_stop-}" ] || return 0 # if after_stop
    halt interrupted "@wait_interrupted($1)"
}

end_retry() {
    retries=${retries#* }
    is_well
}

# Whether a signal forbids new work. Nodes in progress and pending `undo` and `finally` handlers still finish.
begins_nothing_more() {
    [ -e "$work/stopping" ] && [ -z "$node$cleaning" ] || return 1
    halt interrupted '@nothing_more_started()'
    return 0
}

# Fails if a signal forbids new work. Each statement outside a node block begins with it.
goes_on() {
    acting_for='' # if remember_state
    if begins_nothing_more; then return 1; fi
    return 0
}
