# Wraps `service` and `systemctl` in the command of a service, because their exit status leaves out too much:
# `status` exits with 3 for a unit that is starting, and a pattern that matches nothing is a success.
# $with_root is set where sudoers allow only single commands, and $with_peers for a start that must not block.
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
property() { command systemctl show -p "$1" -- "$2" 2>/dev/null | cut -d= -f2-; }
sockets() {
    for socket in $(property TriggeredBy "$1"); do
        case $socket:$(property ActiveState "$socket") in *.socket:active) echo "$socket" ;; esac
    done
}

manage() {
    set -f
    units='' pattern=''
    for name in $names; do
        case $name in
        *[*?[]*) pattern=yes name=$(command systemctl list-units $all --plain --no-legend --full -- "$name" | awk '{ print $1 }') ;;
        esac
        units="$units${name:+ $name}"
    done
    # systemd forgets a stopped instance, so a stop notes what the next start must bring back.
    notes=/run/quorate-units lasting=/var/lib/quorate-units
    [ -w /run ] || notes=$HOME/.quorate-units
    [ -w /var/lib ] || lasting=$HOME/.quorate-units
    note=$notes/$(echo $names | tr '/ ' __)
    failed_note=$lasting/${note##*/}.failed
    case $pattern:$action in yes:stop | yes:restart) note_failed ;; esac
    # The instances that must work. The others had failed before, and their state decides nothing. The note expires after a
    # day, since they may have been repaired.
    sound=$units failed=''
    if [ -n "$pattern" ] && [ -s "$failed_note" ] && [ -n "$(find "$failed_note" -mmin -1440)" ]; then
        failed=$(cat "$failed_note") sound=''
        for unit in $units; do
            case "$failed " in *" $unit "*) ;; *) sound="$sound $unit" ;; esac
        done
    fi
    case $action in
    status) unit_status "$@" ;;
    stop) unit_stop "$@" ;;
    start | restart) unit_start "$@" ;;
    *) send "$@" ;;
    esac
}

sound_ones_run() {
    [ -n "$failed" ] && [ -n "$sound" ] || return 1
    for unit in $sound; do [ "$(property ActiveState "$unit")" = active ] || return 1; done
}

# Notes the instances that have failed beside running ones, such as the OSD of a dead disk. The note outlasts a reboot.
# After an unfinished stop or start it stays as it is, since quorate itself may have broken an instance.
note_failed() {
    [ ! -e "$note" ] || return 0
    failed='' running=''
    for unit in $units; do
        case $(property ActiveState "$unit") in failed) failed="$failed $unit" ;; active) running=yes ;; esac
    done
    case $running:$failed in
    yes:?*) mkdir -p "$lasting" && echo "$failed" >"$failed_note" ;;
    yes:) rm -f "$failed_note" ;;
    esac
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
    for unit in $(cat "$note" 2>/dev/null); do
        [ $status -ne 0 ] || [ "$(property ActiveState "$unit")" = active ] || return 152
    done
    for unit in $sound; do
        case $status:$(property NRestarts "$unit") in
        0:[1-9]*) [ $(($(cut -d. -f1 /proc/uptime) - $(property ActiveEnterTimestampMonotonic "$unit") / 1000000)) -ge 120 ] || return 153 ;;
        esac
    done
    [ -z "$is_degraded" ] || return 154
    case $status in [123]) ;; *) return $status ;; esac
    for unit in $units; do
        case $(property ActiveState "$unit"):$(property Job "$unit") in
        active:* | reloading:*) states=${states}r ;;
        *activating:* | *:[1-9]*) return 151 ;;
        inactive:*) if [ -n "$(sockets "$unit")" ]; then states=${states}d; else states=${states}s; fi ;;
        *) if [ -n "$(sockets "$unit")" ]; then return 152; else states=${states}s; fi ;;
        esac
    done
    case $states in
    *s*[rd]* | *[rd]*s*) return 152 ;;
    *d*) return 150 ;;
    # It may have finished starting in the meantime.
    r*) send "$@" >/dev/null ;;
    *) return $status ;;
    esac
}

unit_stop() {
    listening='' running=''
    for unit in $units; do
        for socket in $(sockets "$unit"); do listening="$listening $socket"; done
        case $pattern:$(property ActiveState "$unit") in yes:activ* | yes:reloading) running="$running $unit" ;; esac
    done
    if [ -n "$listening$running" ]; then mkdir -p "$notes" && echo "$listening$running" >>"$note" || return; fi
    # The next client would start the service again.
    [ -z "$listening" ] || send systemctl stop $listening || return
    send "$@"
}

unit_start() {
    since=$(date +%s) noted=$(cat "$note" 2>/dev/null)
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
    if [ $status -eq 1 ] && sound_ones_run; then status=0; fi
    [ $status -ne 0 ] || { rm -f "$note"; return 0; }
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
