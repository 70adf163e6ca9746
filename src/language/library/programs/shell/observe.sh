# Runs a command, and reports which services it ended or launched. Arguments: the command, then for each service its key,
# its units, and a pattern for its processes. The lines are joined into one, so each statement ends with a semicolon.
identify() {
    ids="";
    for unit in $1; do
        # Since version 236, systemd keeps this link while a unit runs. It is far cheaper than `systemctl show`.
        for link in /run/systemd/units/invocation:$unit.service; do
            if [ -h "$link" ] && id=$(readlink "$link"); then ids="$ids $id"; fi;
        done;
    done;
    [ -z "$ids" ] || return 0;
    if [ -n "$1" ] && [ -d /run/systemd/system ]; then
        [ -d /run/systemd/units ] || ids=$(systemctl show -p MainPID $1 | grep -v "=0$" | xargs);
    fi;
    [ -z "$ids" ] || return 0;
    # A minimal host has no pgrep. To see nothing there would mean that the command is harmless.
    pids=$(pgrep -d " " -f -- "$2") || [ $? = 1 ] ||
        pids=$(grep -aH "" /proc/[0-9]*/cmdline | tr "\000" " " | pattern=$2 awk -F / "{ pid = \$3 }
            sub(/^.proc.[0-9]+.cmdline:/, \"\") { sub(/ \$/, \"\"); if (\$0 ~ ENVIRON[\"pattern\"]) printf \"%s \", pid }");
    for pid in $pids; do
        # Workers come and go, so only their parent counts.
        read -r stat <"/proc/$pid/stat" || continue;
        set -- ${stat##*) };
        case " $pids " in *" $2 "*) ;; *) ids="$ids $pid" ;; esac;
    done;
} 2>/dev/null </dev/null;
survey() {
    found=" ";
    while [ $# -gt 1 ]; do
        identify "$3" "$4";
        for id in $ids; do found="$found$2=$id "; done;
        shift 3;
    done;
};
report() {
    for id in $2; do
        case $3 in *" $id "*) ;; *) echo "quorate-observed: $1 ${id%%=*}" >&2 ;; esac;
    done;
};
survey "$@";
before=$found;
sh -c "$1";
status=$?;
survey "$@";
report ended "$before" "$found";
report launched "$found" "$before";
exit $status
