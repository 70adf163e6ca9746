# Prints the unit in which a server runs, if it runs in none of the given ones. Arguments: a pattern for its command line,
# then the units. Prints nothing if that cannot be determined: a server may be down, hidden, or in a container.
set -f
pattern=$1 elsewhere=''
shift
own=$(systemctl show -p ControlGroup -- "$@" 2>/dev/null | sed -n 's|^ControlGroup=/|/|p')
[ -n "$own" ] || exit 0
for pid in $(pgrep -f -- "$pattern" 2>/dev/null); do
    # The arguments of this very script may match.
    ! grep -qs quorate-server-unit "/proc/$pid/cmdline" || continue
    # With both versions of cgroups, the one that systemd does not use shows `/`.
    group=$(sed -n -e 's/^0:://p' -e 's/^[0-9]*:name=systemd://p' "/proc/$pid/cgroup" 2>/dev/null | sort | tail -n 1)
    for one in $own; do
        case $group/ in "$one"/*) exit 0 ;; esac
    done
    case $group in
    '') ;;
    /system.slice/*.service) elsewhere=${group##*/} ;;
    *) exit 0 ;;
    esac
done
echo "$elsewhere"
