# Wraps `service` and `systemctl` in the command of a service, because their exit status leaves out too much:
# `status` exits with 3 for a unit that is starting, and a pattern that matches nothing is a success.
# $with_root is set where sudoers allow only single commands, and $with_peers for a start that must not block.
# shellcheck disable=SC2030,SC2031 # each wrapper sets its variables for the functions that it calls
if [ -d /run/systemd/system ]; then
    has_service=$(command -v service)
    service() (
        action=$2 names=$1 all=''
        [ $# -eq 2 ] || action=''
        if [ -n "$has_service" ]; then manage service "$@"; else manage systemctl "$2" "$1"; fi
    )
    systemctl() (
        action='' names='' all=''
        for word; do
            case $word in
            --all) all=--all ;;
            --no-pager | --quiet | -q) ;;
            -*) action=other ;;
            *) if [ -z "$action" ]; then action=$word; else names="$names $word"; fi ;;
            esac
        done
        manage systemctl "$@"
    )
fi

send() { ${with_root:-command} "$@"; }
# From a `status`, 1 would mean that the unit is stopped.
give_up() {
    echo "$*" >&2
    [ "$action" != status ] || exit 152
    exit 1
}
property() { value=$(command systemctl show -p "$1" -- "$2" 2>/dev/null) && echo "${value#*=}"; }
# Sets $value. Without D-Bus only root can ask systemd, so a login with limited sudoers must do without.
need() { value=$(property "$@") || [ -n "$with_root" ] || give_up "systemd does not tell the $1 of $2"; }
is_active() { need ActiveState "$1"; [ "$value" = active ]; }
find_sockets() {
    sockets=''
    need TriggeredBy "$1"
    for socket in $value; do
        case $socket in *.socket) ! is_active "$socket" || sockets="$sockets $socket" ;; esac
    done
}
read_note() {
    noted=''
    [ ! -e "$note" ] || noted=$(cat "$note") || give_up "$note cannot be read"
}

manage() {
    case $action in status | stop | start | restart) ;; *) send "$@"; return ;; esac
    set -f
    units='' pattern=''
    for name in $names; do
        case $name in
        *[*?[]*)
            pattern=yes
            listed=$(command systemctl list-units $all --plain --no-legend --full -- "$name") &&
                name=$(printf '%s\n' "$listed" | awk '{ print $1 }') || give_up "systemd does not list the units$names"
            ;;
        esac
        units="$units${name:+ $name}"
    done
    # systemd forgets a stopped instance, so a stop notes what the next start must bring back.
    notes=/run/quorate-units lasting=/var/lib/quorate-units
    [ -w /run ] || notes=$HOME/.quorate-units
    [ -w /var/lib ] || lasting=$HOME/.quorate-units
    note=$notes/$(echo $names | tr '/ ' __) || give_up "tr has failed"
    failed_note=$lasting/${note##*/}.failed
    case $pattern:$action in yes:stop | yes:restart) note_failed ;; esac
    # The instances that must work. The others had failed before, and their state decides nothing. The note expires after a
    # day, since they may have been repaired.
    sound=$units failed=''
    if [ -n "$pattern" ] && [ -s "$failed_note" ] && [ -n "$(find "$failed_note" -mmin -1440)" ]; then
        failed=$(cat "$failed_note") || give_up "$failed_note cannot be read"
        sound=''
        for unit in $units; do
            case "$failed " in *" $unit "*) ;; *) sound="$sound $unit" ;; esac
        done
    fi
    case $action in
    status) unit_status "$@" ;;
    stop) unit_stop "$@" ;;
    *) unit_start "$@" ;;
    esac
}

sound_ones_run() {
    [ -n "$failed" ] && [ -n "$sound" ] || return 1
    for unit in $sound; do is_active "$unit" || return 1; done
}

# A restart that systemd refuses also ends with 1, and leaves all instances running. So their times of start must differ.
note_starts() {
    starts=' '
    [ "$action" = restart ] && [ -n "$failed" ] || return 0
    for unit in $sound; do need ActiveEnterTimestampMonotonic "$unit"; starts="$starts$unit=$value "; done
}
sound_ones_are_new() {
    former=$starts
    note_starts
    for start in $starts; do
        case $former in *" $start "*) return 1 ;; esac
    done
}

# Notes the instances that have failed beside running ones, such as the OSD of a dead disk. The note outlasts a reboot.
# After an unfinished stop or start it stays as it is, since quorate itself may have broken an instance.
note_failed() {
    [ ! -e "$note" ] || return 0
    failed='' running=''
    for unit in $units; do
        need ActiveState "$unit"
        case $value in failed) failed="$failed $unit" ;; active) running=yes ;; esac
    done
    [ -n "$running" ] || return 0
    # An old note would excuse an instance that fails now. Without a note, none is excused.
    [ ! -e "$failed_note" ] || rm -f "$failed_note" || exit 1
    [ -z "$failed" ] || { mkdir -p "$lasting" && echo "$failed" >"$failed_note"; }
}

unit_status() {
    # The output has the daemon's arguments and log, which must not reach the journal.
    send "$@" >/dev/null
    status=$? states=''
    if [ -n "$pattern" ] && [ -z "$units" ]; then
        [ ! -e "$note" ] || return 3
        echo "no unit matches$names" >&2
        return 4
    fi
    is_degraded=''
    if [ $status -eq 3 ] && sound_ones_run; then status=0 is_degraded=yes; fi
    # One instance that was started by hand must not hide those that are still stopped.
    read_note
    for unit in $noted; do
        [ $status -ne 0 ] || is_active "$unit" || return 152
    done
    for unit in $sound; do
        [ $status -eq 0 ] || break
        # systemd counts restarts since version 235. Some earlier ones fail at a property that they lack.
        value=$(property NRestarts "$unit") || need ActiveState "$unit"
        case $value in [1-9]*) ;; *) continue ;; esac
        need ActiveEnterTimestampMonotonic "$unit"
        IFS=. read -r uptime _ </proc/uptime && [ -n "$value" ] || return 152
        [ $((uptime - value / 1000000)) -ge 120 ] || return 153
    done
    [ -z "$is_degraded" ] || return 154
    case $status in [123]) ;; *) return $status ;; esac
    for unit in $units; do
        find_sockets "$unit"
        need Job "$unit"
        job=$value
        need ActiveState "$unit"
        # 1 is also the status of a `systemctl` that has failed.
        [ -n "$value" ] || [ $status -eq 3 ] || return 152
        case $value:$job in
        active:* | reloading:*) states=${states}r ;;
        *activating:* | *:[1-9]*) return 151 ;;
        inactive:*) if [ -n "$sockets" ]; then states=${states}d; else states=${states}s; fi ;;
        *) if [ -n "$sockets" ]; then return 152; else states=${states}s; fi ;;
        esac
    done
    case $states in
    *s*[rd]* | *[rd]*s*) return 152 ;;
    *d*) return 150 ;;
    # It may have finished starting in the meantime.
    r*)
        [ $status -eq 3 ] || return 152
        send "$@" >/dev/null
        status=$?
        case $status in [12]) return 152 ;; *) return $status ;; esac
        ;;
    *) return $status ;;
    esac
}

unit_stop() {
    listening='' running=''
    for unit in $units; do
        find_sockets "$unit"
        listening=$listening$sockets
        [ -n "$pattern" ] || continue
        need ActiveState "$unit"
        case $value in activ* | reloading) running="$running $unit" ;; esac
    done
    if [ -n "$listening$running" ]; then mkdir -p "$notes" && echo "$listening$running" >>"$note" || return; fi
    # The next client would start the service again.
    [ -z "$listening" ] || send systemctl stop $listening || return
    send "$@"
}

# Up to version 256, systemd keeps the count of crashes if the start arrives during a crash loop. Only a rise is a crash.
forget_crashes() {
    for unit in $units; do
        case $(property NRestarts "$unit") in [1-9]*) send systemctl reset-failed "$unit" 2>/dev/null ;; esac
    done
}

unit_start() {
    since=$(date +%s)
    read_note
    note_starts
    if [ -n "$pattern" ] && [ -z "$units$noted" ]; then
        echo "no unit matches$names" >&2
        return 5
    fi
    for unit in $noted; do
        case "$units " in *" $unit "*) ;; *) send systemctl start "$unit" || return ;; esac
    done
    if [ -n "$with_peers" ]; then
        send "$@" </dev/null >/dev/null 2>&1 &
        for second in 1 2 3 4 5; do
            [ -d /proc/$! ] || break
            sleep 1
        done
        for unit in $units; do [ "$(property SubState "$unit")" != start ] || return 0; done
        wait $!
    else
        send "$@"
    fi
    status=$? cause=''
    if [ $status -eq 1 ] && sound_ones_run && sound_ones_are_new; then status=0; fi
    [ $status -ne 0 ] || { rm -f "$note"; forget_crashes; return 0; }
    [ -z "$pattern" ] || { mkdir -p "$notes" && : >>"$note"; }
    # systemctl only points to the log, so print the unit's own last words.
    for unit in $units; do
        result=$(property Result "$unit")
        [ "${result:-success}" != success ] || continue
        log=$(send journalctl -q -o cat -n 4 --since "@$since" "_SYSTEMD_UNIT=$(property Id "$unit")" 2>/dev/null | cut -c 1-300 | tr '\n' ' ')
        cause="$cause$unit failed ($result)${log:+: $log}"
    done
    [ -z "$cause" ] || printf '%s\n' "$cause" >&2
    return $status
}
