# Begins a block that holds the current node out. The outermost such block compares it.
hold_host() {
    hosts_out="$node ${hosts_out-}"
}

# Reads the units of the node, unless an earlier reading is still open. The arguments are patterns of units to ignore;
# after `parts-of:`, of units whose ports and programs are left to their module.
read_host() {
    [ -z "$outage" ] && [ ! -e "$work/units.$node" ] || return 0
    grep -qsxF "$node" "$work/left" || is_none_left || return 1 # with the lock
    printf '%s\n' "$@" >"$work/ignored.$node"
    read_units "$work/units.$node" "$(host_program)"
    case $? in
    # The work may be the repair of a dead node.
    2) say "  @host_not_compared($node, no answer)" ;;
    1) refuse host-differs "cannot read the units of $node to compare them afterwards" ;;
    esac
}

release_host() {
    hosts_out=${hosts_out#* }
    case " $hosts_out" in
    *" $node "*) ;;
    *) if [ -e "$work/units.$node" ] && close_block; then
        compare_units && rm -f "$work/units.$node"
        go_on_skipping
    fi ;;
    esac
    is_well
}

# Prints what has become of the units since the reading in this file: a verdict, a unit, its crashes, its start and some words.
list_differences() {
    has_removals=0
    [ ! -e "$work/removed.$node" ] || has_removals=1
    awk -v has_removals="$has_removals" '
        NR == FNR && $1 == "@" { boot = $2; has_manager = $3 != "-"; next }
        $2 ~ /^(flaw|written)$/ { next }
        NR == FNR { was[$1] = $2; sort[$1] = $3; crashes[$1] = $4; start[$1] = $6; owner[$1] = $7; next }
        $1 == "@" { is_new_boot = $2 != boot; is_booting = $3 ~ /initializing|starting/; next }
        { state[$1] = $2 }
        $3 == "part" || $3 == "network" { next }
        {
            is_seen[$1] = 1; ran = was[$1] == "running" && sort[$1] ~ /enabled|plain|demand/
            if ($2 == "failed" && $3 != "passing" && has_manager && was[$1] !~ /failed|looping/) print (is_booting ? "wait" : "fault"), $1, $4, $6, "has failed"
            else if (!ran || ($2 == "idle" && sort[$1] == "demand") || ($2 == "missing" && has_removals)) next
            else if ($4 + 0 >= (is_new_boot ? 0 : crashes[$1]) + 3) print "fault", $1, $4, $6, "keeps crashing"
            else if ($2 == "starting" || $2 == "looping") print "wait", $1, $4, $6, "@is_not_up_yet()"
            else if ($2 != "running") print (is_booting ? "wait" : "gone"), $1, $4, $6, "@no_longer_runs()"
            else if ((is_new_boot || $6 != start[$1]) && sort[$1] != "demand") print "new", $1, $4 + 0, $6, "@has_just_started()"
        }
        END {
            for (unit in was) {
                if (was[unit] != "running" || unit in is_seen) continue
                if (sort[unit] ~ /enabled|plain/) print (is_booting ? "wait" : "gone"), unit, 0, 0, "@no_longer_runs()"
                if (sort[unit] == "network" && state[unit] == "") print "lack", unit, 0, 0, "is gone"
                # A unit that is down has its own difference.
                if (sort[unit] != "part" || (sort[owner[unit]] ~ /enabled|plain/ && state[owner[unit]] != "running")) continue
                if (state[unit] == "") print "lack", unit, 0, 0, "is gone"
                else if (state[unit] != "running") print "wait", unit, 0, 0, "@has_just_started()"
            }
        }
    ' "$1" "$work/units_now.$node" | sort | while read -r verdict unit rest; do
        if is_listed_unit "$work/ignored.$node" "$unit"; then continue; fi
        find_unit "$1" "$unit" || unit_needs='' unit_kind=''
        if [ "$unit_kind" = part ]; then
            # A mount has no owner. Nothing tells which of the other parts an ended process had.
            case $unit_needs$unit in
            /*) if is_listed_unit "$work/ended_parts.$node" "$unit"; then continue; fi ;;
            *) if grep -qsv '^/' "$work/ended_parts.$node"; then continue; fi ;;
            esac
            if is_listed_unit "$work/ignored.$node" "$unit_needs" || is_listed_unit "$work/ignored.$node" "parts-of:$unit_needs"; then continue; fi
        fi
        if [ "$unit_kind" = network ] && may_leave_network "$unit" "$unit_needs"; then continue; fi
        # What the runbook has ended counts again if a boot has started it, and it has failed.
        if is_ended_unit "$unit" && { [ "$verdict" != fault ] || grep -qF "$(sed 's/ [^ ]*$//; q' "$1")" "$work/units_now.$node"; }; then continue; fi
        printf '%s\n' "$verdict $unit $rest"
    done
}

# Whether this address or route, of this link, may be gone. A shared address may have moved to another host.
may_leave_network() {
    if [ -e "$work/rewired.$node" ] || is_listed_unit "$work/ignored.$node" "$2"; then return 0; fi
    case $1 in route:* | lease:*) is_listed_unit "$work/ignored.$node" "${1#*:}"; return ;; esac
    (probe_as_login "! command -v ping || ping -c 1 -W 1 $(quote "$1")" && [ "$outcome" = 0 ]) </dev/null >/dev/null
}

# Reads the current node, with the units and written paths of the reading in this file.
read_again() {
    earlier_units=$1
    set --
    while read -r unit unit_state unit_kind _; do
        case $unit_state:$unit_kind in running:part | running:network) ;; running:* | written:*) set -- "$@" "$unit" ;; esac
    done <"$earlier_units"
    read_units "$work/units_now.$node" "$(host_program)" "$@"
}

# Waits up to five minutes until each service that ran runs again with its parts, and no unit has newly failed. What has started
# meanwhile must stay up for ten seconds, and is watched afterwards.
compare_units() {
    now
    compared_since=$now steady_since=$now former_differences=''
    while :; do
        differences="gone $node 0 0 cannot be read"
        if read_again "$work/units.$node"; then differences=$(list_differences "$work/units.$node"); fi
        now
        [ "$differences" = "$former_differences" ] || steady_since=$now former_differences=$differences
        case $newline$differences in
        "$newline") note_flaws; return 0 ;;
        *"${newline}fault "*) break ;;
        *"${newline}gone "*) [ "$((now - steady_since))" -le 10 ] || break ;;
        *"${newline}lack "* | *"${newline}wait "*) ;;
        *) if [ "$((now - steady_since))" -ge 10 ] || [ -e "$work/follows.$node" ]; then
            printf '%s\n' "$differences" | while read -r _ unit unit_crashes _; do add_watch "unit.$unit" no "$unit $unit_crashes running -"; done
            note_flaws
            return 0
        fi ;;
        esac
        [ "$((now - compared_since))" -lt 300 ] || break
        still_waiting "$compared_since" "$(printf '%s\n' "$differences" | awk 'NR == 1 { print $2 }')"
        sleep 2
        unless_broken_off
    done
    lost_units=$(printf '%s\n' "$differences" | awk '$2 ~ /[.]service$/ { print $2 }') # with the lock
    differences=$(printf '%s\n' "$differences" | awk '
        { verdict = $1; $1 = $3 = $4 = ""; $0 = $0; $1 = $1; if (verdict == "new") young = young "; " $0; else grave = grave "; " $0 }
        END { print substr(grave == "" ? young : grave, 3) }')
    fail_comparison
}

# Fails the current node for its $differences. Unlike a refusal, this comes after a change.
fail_comparison() {
    refuse host-differs "@host_differs($node, $differences)" "repair $node before you go on" || kind=failed
    is_well || record_out "$differences" "$lost_units" # with the lock
    is_well
}

# Waits up to so many seconds until no program blocks a shutdown, and says which stopped services the boot will start.
await_inhibitors() {
    now
    blocked_since=$now has_told=''
    while :; do
        (
            probe_as_login "$(reboot_program)"
            cp "$answer.out" "$work/seen$body"
            # The reboot itself fails on a node that does not answer.
            case $outcome in 0 | unreachable | unknown) ;; *) exit 1 ;; esac
        ) && blocked='' || blocked="@inhibitors_unread($node)"
        listed=$(awk 'sub(/^stopped /, "") { printf "%s%s", (count++ ? ", " : ""), $0 }' "$work/seen$body")
        [ -z "$listed" ] || [ -n "$has_told" ] || say "  $node: @boot_starts($listed)"
        listed=$(awk 'sub(/^inhibitor /, "") { printf "%s%s", (count++ ? ", " : ""), $0 }' "$work/seen$body")
        [ -z "$listed" ] || blocked="@reboot_blocked($node, $listed)"
        [ -n "$blocked" ] || return 0
        now
        if [ "$((now - blocked_since))" -ge "$1" ] || override_of inhibited; then break; fi
        [ -n "$has_told" ] || say "  waiting: $blocked"
        has_told=yes
        still_waiting "$blocked_since" "the programs that block a reboot"
        goes_on && time_is_left || return 1
        sleep 2
    done
    refuse inhibited "$blocked" "@see_inhibitors($node)"
}

# Remembers that a member of this service is up on the current node, if that is one of these nodes. $2 is the expression.
note_member() {
    rm -f "$work/member.$1@$node"
    case " $3 " in *" $node "*) ;; *) return 0 ;; esac
    evaluate "$2" || return 1
    [ "$value" != yes ] || : >"$work/member.$1@$node"
}

# Waits up to 30 seconds until it is up again. One that the script has taken down has its own wait.
compare_member() {
    if ! is_well || [ ! -e "$work/member.$1@$node" ] || has_token "$1"; then is_well; return; fi
    now
    compared_since=$now
    while evaluate "$2" && [ "$value" != yes ]; do
        now
        if [ "$((now - compared_since))" -ge 30 ]; then
            about_service "$1"
            differences="@member_lost($name)" lost_units=''
            fail_comparison
            break
        fi
        sleep 2
    done
    is_well
}
