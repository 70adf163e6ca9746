# Probes the current node without sudo, since the sudoers may allow no shell. Call it in a subshell.
probe_as_login() {
    as_root='' limit=''
    stays_login=yes # with become
    probe "$node" "$1"
}

# Reads units of the current node into a file. Arguments: the file, `these_units` or `host_program`, and units. Returns 2
# if the node does not answer. The first line has @, the boot id and the state of systemd. Each other has the name, state,
# kind, crashes, launch and start of a unit, and the units that it needs. Ports, sockets, mounts and background programs
# have such lines too, of the kind `part`, and addresses and routes of the kind `network`; `library/host` has the rules of a run.
read_units() {
    (
        units_file=$1 units_command=$(units_program)$newline$2 limit='' for_service=''
        shift 2
        for unit in "$@"; do units_command="$units_command $(quote "$unit")"; done
        probe "$node" "$units_command"
        if [ "$outcome" != 0 ] && [ -n "$use_root" ]; then probe_as_login "$units_command"; fi
        case $outcome in
        0) ;;
        unreachable | unknown) exit 2 ;;
        *) exit 1 ;;
        esac
        awk -F '\t' '
            function or_dash(text) { return text == "" ? "-" : text }
            function add_part(name, state, owner) { if (!is_added[name]++) rows = rows "\n" name " " state " part - - - " owner }
            function unversioned(name) { sub(/[0-9].*/, "*", name); return name }
            function is_service(unit) { return sort_of[unit] ~ /enabled|plain/ && unit != "pacemaker.service" }
            { last = split($0, word, " "); owner = match($0, /[^\/ ]*[.]service/) ? substr($0, RSTART, RLENGTH) : "" }
            { is_of_login = /\/session-[^\/ ]*[.]scope/; is_own = is_service(owner) && !runs_others[owner] }
            /^ephemeral / { first_random = word[2] + 0; last_random = word[3] + 0 }
            /^port tcp / && (word[3] + 0 < first_random || word[3] + 0 > last_random) {
                if (is_service(owner) || (is_of_login && word[4] == "public" && !/program=ssh/)) add_part("tcp/" word[3], "running", owner)
            }
            /^socket / && !/\/tmp\// && is_own { add_part(unversioned(word[2]), "running", owner) }
            /^mount rw / && word[5] == "config" { is_configured[word[3]] = 1 }
            /^full / && (word[2] == "/" || word[2] in is_configured) { rows = rows "\nspace-in:" word[2] " failed once - - -" }
            /^mount / && word[5] == "config" && word[3] !~ /\\/ { add_part(word[3], "running", "") }
            /^program / && (is_of_login || (owner != "" && sort_of[owner] == "" && owner !~ /^user@/) || is_transient[owner] || (is_own && word[4] == "child")) {
                name = unversioned(word[last]); if (copies[name]++) name = name "#" copies[name]
                add_part(name, word[3] == "old" ? "running" : "starting", owner)
            }
            /^address / { link_of[word[2]] = word[3] }
            /^(address|lease) / { link_of["lease:" word[3]] = word[3] }
            /^route / { link_of["route:" word[3]] = word[2] }
            /^container-bridge / { is_for_containers[word[2]] = 1 }
            /^flaws$/ { rows = rows "\nflaws flaw -" }
            /^flaw / { rows = rows "\n" word[2] " flaw" substr($0, 5) }
            /^written / { rows = rows "\n" word[2] " written path" }
            /^boot / { split($0, field, " "); boot = field[2] }
            /^systemd/ { manager = $0; gsub(/ /, ":", manager) }
            /^unit / {
                split("", has)
                for (at = 2; at <= NF; at++) has[substr($at, 1, index($at, "=") - 1)] = substr($at, index($at, "=") + 1)
                unit = has["Id"]; active = has["ActiveState"]; is_enabled = has["UnitFileState"] ~ /^enabled/
                if (active == "failed") state = "failed"
                else if (has["SubState"] ~ /^auto-restart/) state = "looping"
                else if (active ~ /activating$/ || has["Job"] ~ /^[1-9]/) state = "starting"
                else if (active ~ /^(active|reloading|refreshing)$/) state = has["SubState"] == "exited" ? "exited" : "running"
                else state = has["LoadState"] ~ /not-found|masked/ ? "missing" : "idle"
                is_job = has["TriggeredBy"] ~ /[.](timer|path)/ || (has["TriggeredBy"] != "" && unit ~ /@/)
                if ((is_job && !(is_enabled && has["Type"] != "oneshot")) || has["Transient"] == "yes" || has["Slice"] ~ /^user/ ||
                    unit ~ /[.]scope$|getty@/ || has["DropInPaths"] ~ /pacemaker/) sort = "passing"
                else if (has["Type"] == "oneshot" || unit !~ /[.]service$/) sort = "once"
                else if (has["TriggeredBy"] ~ /[.]socket/ || (has["BusName"] != "" && !is_enabled)) sort = "demand"
                else if (is_enabled) sort = "enabled"
                else if (has["UnitFileState"] == "static" && has["FragmentPath"] ~ /^(\/usr)?\/lib\// &&
                    has["WantedBy"] has["RequiredBy"] has["BoundBy"] == "") sort = "helper"
                else sort = "plain"
                sort_of[unit] = sort; runs_others[unit] = has["Delegate"] == "yes"; is_transient[unit] = has["Transient"] == "yes"
                rows = rows "\n" unit " " state " " sort " " or_dash(has["NRestarts"]) " " or_dash(has["InactiveExitTimestampMonotonic"])
                rows = rows " " or_dash(has["ActiveEnterTimestampMonotonic"]) " " has["PartOf"] " " has["Requires"] " " has["BindsTo"]
            }
            END {
                for (part in link_of) if (!(link_of[part] in is_for_containers)) rows = rows "\n" part " running network - - - " link_of[part]
                print "@", boot, or_dash(manager) rows
            }' "$answer.out" >"$units_file"
    )
}

# Sets the fields of one unit from such a file. Fails if it is not there.
find_unit() {
    while read -r unit_name unit_state unit_kind unit_crashes unit_launch unit_start unit_needs; do
        [ "$unit_name" != "$2" ] || [ "$unit_state" = flaw ] || return 0
    done <"$1"
    return 1
}

# Begins to watch something on the current node. Arguments: its name, whether it is paused, and further lines. The first
# line has the time, the block that has started it, and whether only the end of that block makes it count.
add_watch() {
    mkdir -p "$work/watched/$node"
    watch_file=$work/watched/$node/$(printf '%s' "$1" | tr '/ ' '%%')
    now
    watch_head="$now $body $2"
    shift 2
    printf '%s\n' "$watch_head" "$@" >"$work/watch.$node"
    mv "$work/watch.$node" "$watch_file"
    rm -f "$work/may_be_off" "$work/fresh.$node" "$work/entered.$node.${watch_file##*/}" "$work/counted.$node.${watch_file##*/}"
}

# Remembers the status commands of a service, for its watch.
keep_status() {
    status_file=$work/status.$1@$node
    shift
    printf '%s\n' "$instance" "$@" >"$status_file"
}

# Sets $status_commands to those of a service and its instances. Fails if the service is not watched.
find_status() {
    command_of "$1" crashes
    status_commands=$service_command$newline
    [ -n "$service_command" ] || return 1
    if [ -e "$work/status.$1@$node" ] && [ "$(sed 1q "$work/status.$1@$node")" = "$instance" ]; then
        status_commands=$(sed 1d "$work/status.$1@$node")$newline
    fi
}

# Watches a service that is back; with `failed`, one that is not, in case a `try` catches that. A unit that the script has
# found stopped may be a job.
watch_service() {
    find_status "$1" || return 0
    command_of "$1" daemon
    if [ -z "${2-}$service_command" ] && was_found_stopped "$1"; then return 0; fi
    # After a boot or in an outage, it may have crashed before it came up. Only the count of its unit shows a new crash.
    if [ -n "$outage" ] || [ -e "$work/booted.$node" ]; then
        list_units "$(units_of_service "$1")" | grep -v '[*?]' | while read -r unit; do add_watch "unit.$unit" no "$unit - unseen -"; done
        : >"$work/cold.$node.$1"
    else
        rm -f "$work/cold.$node.$1"
    fi
    add_watch "service.$1.$instance" "${2:-no}" "$1" "$instance" "$as_root" "${status_commands%"$newline"}"
}

# Prints the words of the status commands of a service, which include its units.
units_of_service() {
    find_status "$1" || return 0
    printf '%s' "$status_commands" | tr -c '0-9A-Za-z_.@:*-' '\n' | grep '^[0-9A-Za-z]' | grep -vx -e systemctl -e service -e status
}

# Ends the watch of a service that goes down on purpose. The other units of the node stay watched.
forget_service() {
    [ -d "$work/watched/$node" ] || return 0
    rm -f "$work/watched/$node/service.$1." "$work/watched/$node/service.$1.$(printf '%s' "$instance" | tr '/ ' '%%')"
    [ -n "$instance" ] || rm -f "$work/watched/$node/service.$1."*
    if [ -n "$instance" ]; then forget_units "$instance"; fi
    units_of_service "$1" | while read -r unit; do rm -f "$work/watched/$node/unit.${unit%.service}.service"; done
}

# Prints these names one on each line, with their types. A variable may hold several.
list_units() {
    printf '%s\n' "$@" | tr ' ' '\n' | awk '/^[0-9A-Za-z][0-9A-Za-z_.@:*?-]*$/ {
        print $0 (/[.](service|socket|timer|path|target|mount|automount|swap|slice|scope)$/ ? "" : ".service") }'
}

# Whether a name matches a pattern of the shell.
fits_glob() {
    eval 'case $1 in $2) return 0 ;; esac'
    return 1
}

# Ends the watch of units that a command is about to end or restart, and of the services that they belong to.
forget_units() {
    list_units "$@" | while read -r unit; do
        for watch_file in "$work/watched/$node"/*; do
            case ${watch_file##*/} in
            unit.*) if fits_glob "${watch_file##*/}" "unit.$unit"; then rm -f "$watch_file"; fi ;;
            service.*) if sed 1,2d "$watch_file" | tr -d "'" | tr ' ' '\n' | grep -qxF -e "$unit" -e "${unit%.service}"; then rm -f "$watch_file"; fi ;;
            esac
        done
    done
}

# Remembers that the runbook has ended these units on purpose.
note_ended() {
    list_units "$@" >>"$work/ended.$node"
}

# Takes units off that list.
note_started() {
    note_parts_started "${1%.service}"
    [ -e "$work/ended.$node" ] || return 0
    list_units "$@" >"$work/started.$node"
    awk 'FILENAME ~ /started[.][^\/]*$/ { is_started[$0] = 1; next } !($0 in is_started)' "$work/started.$node" "$work/ended.$node" >"$work/watch.$node"
    mv "$work/watch.$node" "$work/ended.$node"
}

# Remembers that the runbook has removed a package, with whatever units that had.
note_removal() {
    : >"$work/removed.$node"
}

# Remembers that the runbook has removed a link, an address or a route.
note_rewiring() {
    : >"$work/rewired.$node"
}

# Remembers the mounts, processes and containers that the runbook has ended.
note_parts_ended() {
    printf '%s\n' "$@" >>"$work/ended_parts.$node"
}

note_parts_started() {
    [ -e "$work/ended_parts.$node" ] || return 0
    grep -vxF "$(printf '%s\n' "$@")" "$work/ended_parts.$node" >"$work/parts.$node" || :
    mv "$work/parts.$node" "$work/ended_parts.$node"
}

# Whether a unit matches a pattern of a file.
is_listed_unit() {
    [ -e "$1" ] && [ -n "$2" ] || return 1
    while read -r unit_pattern; do
        [ -n "$unit_pattern" ] || continue
        if fits_glob "${2%#*}" "$unit_pattern"; then return 0; fi
        if fits_glob "${2#*/}" "$unit_pattern" || fits_glob "${2#*/}" "$unit_pattern.service"; then return 0; fi
    done <"$1"
    return 1
}

# Reads the units that the next command starts. A condition may keep it from them, and a job is not meant to last.
note_units() {
    : >"$work/launching.$node"
    rm -f "$work/booted.$node"
    launched_units=$(list_units "$@" | grep -v '[*?]')
    set --
    for unit in $launched_units; do set -- "$@" "$unit"; done
    read_units "$work/seen$body.units" these_units "$@" || return 0
    for unit in "$@"; do
        find_unit "$work/seen$body.units" "$unit" || continue
        if is_listed_unit "$work/ended.$node" "$unit"; then unit_state=running unit_launch=-; fi
        [ ! -e "$work/watched/$node/unit.$unit" ] || unit_launch=-
        echo "$unit $unit_state $unit_launch" >>"$work/launching.$node"
    done
}

# Watches them after the command. If that has failed, only those that ran before.
watch_units() {
    while read -r unit unit_state unit_launch; do
        note_started "$unit"
        unit_crashes=0
        [ -z "$outage" ] || unit_crashes=-
        if is_well || [ "$unit_state" = running ]; then add_watch "unit.$unit" "${kind:-no}" "$unit $unit_crashes $unit_state $unit_launch"; fi
    done <"$work/launching.$node"
    is_well
}

# A boot sets systemd's counts back. What the script has restarted before must come up again.
note_boot() {
    rm -f "$work/may_be_off"
    : >"$work/booted.$node"
    for watched in "$work/watched/$node"/unit.*; do
        [ -e "$watched" ] || continue
        { read -r _ && read -r unit _ unit_state _; } <"$watched"
        if [ "$unit_state" = running ] && ! is_listed_unit "$work/ended.$node" "$unit"; then
            add_watch "unit.$unit" no "$unit - running -"
        else
            rm -f "$watched"
        fi
    done
}

# The block of a node has ended, so other nodes may judge what it has left. `tolerating` accepts one that has failed.
end_watches() {
    [ "${kind:-skipped}" = skipped ] || [ "$tolerated" = 0 ] || rm -f "$work/flawed.$node"
    for watched in "$work/watched/$node"/*; do
        { read -r watch_since watch_body watch_pause <"$watched"; } 2>/dev/null || continue
        case $watch_body, in "$body",*) ;; *) continue ;; esac
        if [ -n "$kind" ] && [ "$kind" != skipped ]; then
            [ "$tolerated" = 0 ] || rm -f "$watched"
        elif [ "$watch_pause" != no ]; then
            { echo "$watch_since $watch_body no" && sed 1d "$watched"; } >"$work/watch.$node"
            mv "$work/watch.$node" "$watched"
        fi
    done
}

# Sets $health for a unit of the last reading: running, starting, crashed, ended, settled or unknown.
judge_unit() {
    { read -r _ && read -r watch_name known_crashes former_state former_launch; } <"$1"
    health=unknown
    [ -z "$is_unread" ] || return 0
    [ "$former_state" != unseen ] || health=settled
    find_unit "$work/seen$body.units" "$watch_name" || return 0
    health=settled
    if [ "$unit_state" != starting ] && [ "$former_launch" != - ] && [ "$former_launch" = "$unit_launch" ]; then return 0; fi
    # Where earlier crashes are expected, the first look tells their number.
    if [ "$known_crashes" = - ] || [ -e "$work/cold.$node" ]; then
        [ -e "$work/counted.$node.${1##*/}" ] || echo "$unit_crashes" >"$work/counted.$node.${1##*/}"
        read -r known_crashes <"$work/counted.$node.${1##*/}"
    fi
    if [ "$unit_crashes" != - ] && [ "$unit_crashes" -gt "$known_crashes" ]; then unit_state=looping; fi
    case $unit_state:$unit_kind:$former_state in
    failed:* | looping:*) health=crashed ;;
    exited:* | *:once:* | idle:passing:* | starting:passing:* | idle:demand:*) ;;
    starting:*) health=starting ;;
    running:*)
        health=running
        # Before version 235, systemd counts no crashes.
        [ "$unit_crashes" = - ] && [ "$unit_kind" != demand ] || return 0
        [ -e "$work/entered.$node.${1##*/}" ] || echo "$unit_start" >"$work/entered.$node.${1##*/}"
        [ "$(cat "$work/entered.$node.${1##*/}")" = "$unit_start" ] || health=crashed
        ;;
    *:unseen) ;;
    *:enabled:* | *:running) [ -e "$work/removed.$node" ] || is_ended_unit "$watch_name" || health=ended ;;
    esac
}

# Whether the runbook has ended the unit of the last `find_unit`, or one that it needs.
is_ended_unit() {
    for needed in "$1" $unit_needs; do
        if is_listed_unit "$work/ended.$node" "$needed"; then return 0; fi
    done
    return 1
}

# The same for a service, by its own status.
judge_service() {
    { read -r _ && read -r service && read -r instance && read -r as_root && status_commands=$(cat); } <"$1"
    about_service "$service"
    watch_name=$name${instance:+ $instance} health=unknown kind='' has_crashed=''
    with_commands state_of "$service" "$status_commands$newline" || return 0
    if [ -e "$work/cold.$node" ] || [ -e "$work/cold.$node.$service" ]; then has_crashed=''; fi
    case $has_crashed:$state:$outcome in
    yes:* | *:changing:*) health=crashed ;;
    *:running:* | *:on*:* | *:degraded:*) health=running ;;
    *:4 | *:126 | *:127) health=settled ;;
    *) health=ended ;;
    esac
    if [ "$health" = running ] && fails_its_test "$service"; then health=failing; fi
    if [ "$health" != ended ] || [ ! -s "$work/ended.$node" ]; then return 0; fi
    for unit in $(list_units "$(units_of_service "$service")" | grep -v '[*?]'); do
        read_units "$work/seen$body.needs" these_units "$unit" || continue
        find_unit "$work/seen$body.needs" "$unit" || continue
        if is_ended_unit -; then health=settled; fi
    done
}

# Whether a declared service fails its `works` command. One lost answer is no failure.
fails_its_test() {
    for attempt in 1 2 3; do
        if (still_works "$1") >/dev/null 2>&1; then return 1; fi
        [ "$attempt" = 3 ] || sleep 1
    done
}

# In an outage, what is watched may crash for want of its peers. It must be up again afterwards.
allow_crashes() {
    for watched_node in "$work"/watched/*; do
        [ ! -d "$watched_node" ] || : >"$work/cold.${watched_node##*/}"
    done
    rm -f "$work"/counted.*
}

# Looks at what is watched on a node. Prints a line for each: its health, its age, its file and its name.
look_at_node() {
    node=$1 look_kind=$2 is_unread=''
    set --
    for watched in "$work/watched/$node"/unit.*; do
        if { read -r _ && read -r unit _; } 2>/dev/null <"$watched"; then set -- "$@" "$unit"; fi
    done 2>/dev/null
    if [ "$#$look_kind" != 0 ]; then read_units "$work/seen$body.units" these_units "$@" || is_unread=yes; fi
    for watched in "$work/watched/$node"/*; do
        # Its node may have taken it down meanwhile.
        cp "$watched" "$work/seen$body.watch" 2>/dev/null || continue
        read -r watch_since _ watch_pause <"$work/seen$body.watch"
        [ "$watch_pause" = no ] || [ -n "$look_kind" ] || continue
        case ${watched##*/} in
        unit.*) judge_unit "$watched" ;;
        *) judge_service "$watched" ;;
        esac
        cmp -s "$watched" "$work/seen$body.watch" || continue
        now
        watch_age=$((now - watch_since))
        # Without systemd, nothing starts a service again, and its own waits must do.
        if [ -n "$look_kind" ] && [ -z "$is_unread" ] && grep -q '^@ .* -$' "$work/seen$body.units"; then watch_age=60; fi
        echo "$health $watch_age ${watched##*/} $watch_name"
    done
}

# Refuses if a unit has not stayed up on another node; with `last`, on any. Nodes that start within three seconds share a
# look. Sets $watch_left to the seconds that the youngest unit must still run, and $youngest to its name and node.
check_for_crashes() {
    watch_left=0
    [ -z "$outage" ] || return 0
    for watched_node in "$work"/watched/*; do
        [ -d "$watched_node" ] || continue
        watched_node=${watched_node##*/}
        now
        if [ -z "${1-}" ]; then
            # The comparison deals with a node that is still being worked on.
            if [ "$watched_node" = "$node" ] || [ -e "$work/units.$watched_node" ]; then continue; fi
            if { read -r fresh_until <"$work/fresh.$watched_node"; } 2>/dev/null && [ "$now" -lt "${fresh_until:-0}" ]; then continue; fi
        fi
        (look_at_node "$watched_node" "${1-}") >"$work/seen$body"
        while read -r health watch_age watch_file watch_name; do
            judge_sighting "${1-}" || return 1
        done <"$work/seen$body"
        echo "$((now + 3))" >"$work/fresh.$watched_node"
    done
}

# Acts on one line of `look_at_node`. The failure belongs to the node of the unit.
judge_sighting() {
    sighting='' watch_time=26
    case $health in
    starting)
        watch_time=301
        [ -z "$1" ] || [ "$watch_age" -le 300 ] || sighting="@still_starting($watch_name, $watched_node)"
        ;;
    crashed) sighting="@crashes($watch_name, $watched_node)" ;;
    failing) sighting="@no_longer_works($watch_name, $watched_node)" ;;
    ended) sighting="@unit_ended($watch_name, $watched_node)" ;;
    unknown)
        [ -n "$1" ] && [ ! -e "$work/may_be_off" ] || return 0
        [ "$watch_age" -le 25 ] || sighting="@unit_unseen($watch_name, $watched_node)"
        ;;
    esac
    if [ -n "$sighting" ]; then
        watching_node=$node node=$watched_node
        refuse crash-loop "$sighting" "@read_its_log($watched_node)" || [ "$health" != unknown ] || kind=unreachable
        is_well || [ "$health" = unknown ] || record_out "$sighting" "$(echo "$watch_name" | grep '[.]service$')" # with the lock
        node=$watching_node
        if ! is_well; then
            : >"$work/crashed.$watched_node"
            [ -z "$node" ] || : >"$on/spared.$node"
            return 1
        fi
    fi
    if [ -n "$sighting" ] || [ "$health" = settled ] || { [ "$health" = running ] && [ "$watch_age" -ge 60 ]; }; then
        rm -f "$work/watched/$watched_node/$watch_file"
    elif [ "$((watch_time - watch_age))" -gt "$watch_left" ]; then
        # The clock counts whole seconds, so its difference may be one too many.
        watch_left=$((watch_time - watch_age)) youngest=$watch_name youngest_node=$watched_node
    fi
}

# The look at the end of the script. It waits until each restarted unit has run for 25 seconds.
look_last() {
    close_block || return 1
    now
    has_told='' looking_since=$now
    while check_for_crashes last && [ "$watch_left" -gt 0 ]; do
        [ -n "$has_told" ] || say "  @still_watching($youngest, $youngest_node, ${watch_left}s)"
        has_told=yes
        still_waiting "$looking_since" "$youngest on $youngest_node"
        [ "$watch_left" -le 3 ] || watch_left=3
        sleep "$watch_left"
        unless_broken_off
    done
    go_on_skipping
}
