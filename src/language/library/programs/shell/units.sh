# Functions that print the units of a host, one on each line; `library/host` reads them. A unit of a lingering user is
# called USER/UNIT.
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
set -f
read -r uptime _ </proc/uptime && read -r boot </proc/sys/kernel/random/boot_id || exit 1
echo "boot $boot ${uptime%.*}"

# systemd 219 has all of these, except NRestarts (since 235) and UpheldBy (since 251).
wanted=Id,Names,LoadState,ActiveState,SubState,UnitFileState,Type,Transient,Slice,NRestarts,Job,BusName,TriggeredBy
wanted=$wanted,ActiveEnterTimestampMonotonic,InactiveExitTimestampMonotonic
wanted=$wanted,WantedBy,RequiredBy,BoundBy,UpheldBy,PartOf,Requires,BindsTo,DropInPaths,FragmentPath,Delegate
wanted=$wanted,ConditionResult,ConditionTimestampMonotonic
user='' alias=''

# Without D-Bus, only root can ask systemd.
can_ask() { [ -d /run/systemd/system ] && { [ -e /run/dbus/system_bus_socket ] || [ -w /run/systemd ]; }; }

ask() {
    [ -n "$user" ] || { systemctl "$@"; return; }
    uid=$(id -u -- "$user") || return
    set -- env -u DBUS_SESSION_BUS_ADDRESS XDG_RUNTIME_DIR="/run/user/$uid" systemctl --user "$@"
    [ "$uid" = "$(id -u)" ] || set -- runuser -u "$user" -- "$@"
    "$@"
}

show() {
    [ $# != 0 ] || return 0
    # systemd 231, 232 and that of RHEL 7.3 to 7.9 stop at the first unit that lacks one of the properties.
    shown=$(ask show -p "$wanted" -- "$@" 2>/dev/null) || shown=$(ask show -- "$@") || return
    printf '%s\n\n' "$shown" | user=$user alias=$alias awk -F = -v wanted=",$wanted," '
        ENVIRON["user"] != "" && $1 == "Names" { next }
        ENVIRON["user"] != "" { sub(/^Id=/, "Id=" ENVIRON["user"] "/") }
        /=./ && index(wanted, "," $1 ",") { line = line "\t" $0 }
        !NF && line != "" {
            if (ENVIRON["alias"] != "") line = line "\tId=" ENVIRON["alias"]
            if (!seen[line]++) print "unit " line
            line = ""
        }'
}

# Adds to $names those of the arguments that belong to the service manager of $user.
add_names() {
    for name; do
        case $user:$name in
        :*/*) ;;
        :* | "$user:$user"/*) names="$names ${name#*/}" ;;
        esac
    done
}

# Prints what runs or has failed for each lingering user. The arguments are units to list even if they no longer run.
lingering_units() {
    [ -r /var/lib/systemd/linger ] || return 0
    set +f
    for user in /var/lib/systemd/linger/*; do
        set -f
        [ -e "$user" ] && user=${user##*/} && uid=$(id -u -- "$user" 2>/dev/null) || continue
        echo "linger $uid $user"
        # Only root and the user see this socket.
        [ -S "/run/user/$uid/systemd/private" ] || continue
        listed=$(ask list-units --plain --no-legend --full) &&
            names=$(printf '%s\n' "$listed" |
                awk '$3 == "failed" || ($1 ~ /[.](service|socket|timer|path)$/ && $4 !~ /^(exited|elapsed)$/) { print $1 }') || return
        add_names "$@"
        show $names || return
    done
    set -f
}

# Prints only these units, each under the name that was asked for.
these_units() {
    [ ! -d /run/systemd/system ] || echo systemd
    can_ask || return 0
    for alias; do
        case $alias in */*) user=${alias%%/*} ;; *) user='' ;; esac
        show "${alias#*/}"
    done
}
