# Prints the state of a host, for the comparison before and after work on it; `library/programs/host` reads the lines. It
# follows units.sh, flaws.sh and its own parts, each of which gathers some output and adds its rules to one run of awk.
#
# This is a glance unless $every_detail is set: it asks about a unit, or tries a slow test, only where a stamp differs.
# The arguments are units to show even if they no longer run, and the written paths of an earlier reading.
[ -h /run/systemd/units/invocation:systemd-journald.service ] && [ "${earlier_boot:-$boot}" = "$boot" ] || every_detail=yes
gather() {
    set +f
    gather_units && { [ -n "${every_detail-}" ] || gather_stamps; } && gather_programs && gather_sockets || return
    [ -n "${only_what_runs-}" ] || { gather_mounts && gather_network; } || return
    echo "= end"
}
# The last line says what the shell must still ask.
facts=$(gather | earlier=${earlier-} of_applications=${of_applications-} awk '
    function ask(kind, words) { asked = asked " " kind " " words }
    function group_of(id,    file, line, group) {
        file = "/proc/" id "/cgroup"
        while ((getline line <file) > 0) if (line ~ /^0::|name=systemd:/ && line !~ /:\/$/) group = line
        close(file); sub(/^[^\/]*/, "", group)
        return group
    }
    $1 == "=" { part = substr($0, 3); has_part[part] = 1; next }'"$of_stamps$of_programs$of_sockets$of_mounts$of_network"'
    END {
        if (part != "end") exit 1
        print_programs(); print_doubted_ports(); print_units(); print_bridges()
        if ("mounts" in has_part) print_mounts()
        print "ask" asked
    }') || exit 1
line_end='
'
case $facts in *"$line_end"*) printf '%s\n' "${facts%"$line_end"*}" ;; esac

names='' restarted=' ' due=' ' disks=''
take() {
    while [ $# -gt 1 ]; do
        case $1 in
        show) names="$names $2" ;;
        restarted) restarted="$restarted$2 " ;;
        test) due="$due$2 " ;;
        disk) disks="$disks $2" ;;
        socket)
            # A server goes on listening when its file is deleted.
            if [ -S "$2" ]; then kind=socket; else kind=unlinked; fi
            printf '%s\n' "$kind $2 ${3#-}"
            shift
            ;;
        esac
        shift 2
    done
}
asked=${facts##*"$line_end"}
take ${asked#ask}

if can_ask; then
    add_names "$@"
    show $names && lingering_units "$@" || exit 1
    # Its status only says whether any unit has failed.
    if is_due boot; then echo "systemd $(systemctl is-system-running)"; else echo "systemd running"; fi
fi
[ ! -e /run/systemd/shutdown/scheduled ] || echo shutdown
if [ -z "${only_what_runs-}" ]; then
    print_full_disks && flaws "$@" || exit 1
fi
echo end
