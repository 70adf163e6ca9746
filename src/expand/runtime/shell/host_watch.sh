# Begins an outermost `on`, which has its own first node.
begin_rollout() {
    rm -f "$work"/first_return.* "$work"/disturbed.* "$work"/tried.* "$work"/failing.* "$work"/activated.*
}

# Whether the current node must pass the `watch` of this declared service.
is_first_return() {
    [ ! -e "$work/first_return.$1" ] || [ "$(cat "$work/first_return.$1")" = "$node" ]
}

note_first_return() {
    [ -e "$work/first_return.$1" ] || echo "$node" >"$work/first_return.$1"
}

is_disturbed() {
    [ -e "$work/disturbed.$node" ] || { [ -e "$work/activated.$node" ] && [ ! -e "$work/first_return.$1" ]; }
}

# The first node of a rollout gets the `watch` of its services, even if nothing is seen to restart there.
note_activation() {
    [ "$on_nodes" = "$node" ] || : >"$work/activated.$node"
}

note_tried() {
    : >"$work/tried.$node"
}

note_failing() {
    : >"$work/failing.$node"
}

# Cuts $batch so that one node of each of these groups goes before the others of that group. After a restart, each goes alone.
narrow_batch() {
    unproven=' ' proven=''
    for group; do
        for name in $group; do
            if [ -e "$on/value.$name" ] && [ -e "$work/tried.$name" ] && [ ! -e "$work/failing.$name" ]; then continue 2; fi
        done
        unproven="$unproven$group "
    done
    [ ! -e "$on/restarts" ] || unproven=" $batch "
    for name in $batch; do
        case $unproven in *" $name "*) break ;; esac
        proven="$proven${proven:+ }$name"
    done
    batch=${proven:-${batch%% *}}
}

# Whether one of the commands with these numbers has restarted something. A single node may have to stay down, though.
must_drain() {
    for watched_command; do
        if [ "$on_nodes" = "$node" ] && [ -e "$work/stops.$watched_command" ]; then return 1; fi
    done
    for watched_command; do
        [ ! -e "$work/restarts.$watched_command" ] || return 0
    done
    return 1
}

# Reads the units before a watched command. Arguments: the number of the command, the watched nodes, and patterns of units to
# ignore. A command that has left something down on another node must not do the same here.
begin_watched() {
    watched_command=$1 is_watching=''
    case " $2 " in *" $node "*) ;; *) : >"$work/tried.$node" && return 0 ;; esac
    shift 2
    rm -f "$work/lost_member.$node"
    grep -qsxF "$node" "$work/left" || is_none_left || return 1 # with the lock
    printf '%s\n' "$@" >"$work/ignored.$node"
    compare_left "$watched_command" || return 1
    [ ! -e "$work/restarts.$watched_command" ] || check_for_crashes || return 1
    if read_units "$work/watched_units.$node" "$(host_program)"; then is_watching=yes; fi
}

# Keeps that reading for the end of the block if the command has restarted or ended a unit.
end_watched() {
    [ -n "$is_watching" ] || { is_well; return; }
    : >"$work/tried.$node"
    if [ -n "$(look_since "$work/watched_units.$node")" ]; then
        : >"$work/disturbed.$node"
        : >"$work/restarts.$watched_command"
        : >"$on/restarts"
        # A member of a module's system may stay stopped. It counts against its budget until a later step starts it.
        if [ -e "$work/lost_member.$node" ]; then
            rm -f "$work/first.$node"
        elif [ ! -e "$work/units.$node" ] && [ ! -e "$work/pending.$node" ]; then
            mv "$work/watched_units.$node" "$work/pending.$node"
            [ ! -e "$work/first.$node" ] || mv "$work/first.$node" "$work/pending.$node"
            echo "$watched_command" >"$work/cause.$node"
        fi
    fi
    is_well
}

# Prints the differences since the reading in this file.
look_since() {
    read_again "$1" || return 0
    list_differences "$1"
}

# Ends the block of a node. If the `on` has no other, a later statement may start what has merely ended.
end_watched_block() {
    [ -e "$work/pending.$node" ] || return 0
    : >"$work/left.$node"
    if ! close_block; then
        [ "$tolerated" = 0 ] || rm -f "$work/pending.$node" "$work/left.$node"
        return 0
    fi
    differences=$(look_since "$work/pending.$node" | sed 's/ .*//; s/lack/gone/' | sort -u)
    if [ "$on_nodes" != "$node" ] || [ "$differences" != gone ]; then
        compare_pending
    else
        : >"$work/stops.$(cat "$work/cause.$node")"
    fi
    go_on_skipping
}

# Reads the current node before its block, if it is one of these. The other arguments are patterns of units to ignore.
read_before_block() {
    rm -f "$work/first.$node"
    case " $1 " in *" $node "*) ;; *) return 0 ;; esac
    shift
    grep -qsxF "$node" "$work/left" || is_none_left || return 1 # with the lock
    [ ! -e "$work/units.$node" ] && [ ! -e "$work/pending.$node" ] || return 0
    printf '%s\n' "$@" >"$work/first_ignored.$node"
    read_units "$work/first.$node" "$(host_program)" || rm -f "$work/first.$node"
}

# Compares it afterwards. Only on the first node does it wait for a new unit; the watch for crashes follows the others.
compare_after_block() {
    [ -e "$work/first.$node" ] || { is_well; return; }
    is_well || { rm -f "$work/first.$node"; return 1; }
    mv "$work/first_ignored.$node" "$work/ignored.$node"
    mv "$work/first.$node" "$work/pending.$node"
    [ ! -e "$on/has_passed" ] || : >"$work/follows.$node"
    compare_pending && : >"$on/has_passed"
    rm -f "$work/follows.$node"
    is_well
}

compare_pending() {
    rm -f "$work/left.$node"
    [ -e "$work/units.$node" ] || cp "$work/pending.$node" "$work/units.$node"
    rm -f "$work/pending.$node"
    compare_units && rm -f "$work/units.$node"
}

# Compares the other nodes on which the command with this number has left something down; without a number, all.
compare_left() {
    current_node=$node
    for left in "$work"/left.*; do
        node=${left#"$work"/left.}
        if [ ! -e "$left" ] || [ "$node" = "$current_node" ]; then continue; fi
        [ "${1:-any}" = any ] || [ "$1" = "$(cat "$work/cause.$node")" ] || continue
        compare_pending || break
    done
    node=$current_node
    is_well
}

compare_last() {
    close_block || return 1
    compare_left any
    go_on_skipping
}
