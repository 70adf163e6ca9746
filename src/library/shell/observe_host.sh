# Runs a command, and reports the units, programs and listening sockets that are lost or new afterwards. A restarted one is
# both. It follows programs.sh, and the caller defines `prepare`, which sets the node's environment. The lines are joined into
# one, so each statement ends with a semicolon.
survey() {
    prepare;
    # Since version 236, systemd keeps a link while a unit runs. That is far cheaper than `systemctl show`.
    if [ -d /run/systemd/units ] && command -v find >/dev/null; then
        find /run/systemd/units /run/systemd/transient -mindepth 1 -maxdepth 1 -printf "\nlink %f %l" -mmin -1 -printf " young";
        # The manager of each user does the same. Its links belong to that user.
        for links in /run/user/*/systemd/units; do
            [ ! -d "$links" ] || find "$links" -name "invocation:*" -printf "\nlink %u/%f %l" -mmin -1 -printf " young";
        done;
    elif [ -d /run/systemd/system ]; then
        systemctl show -p Id,ActiveState,MainPID,Transient "*.service";
    fi;
    echo;
    programs;
    PATH=$PATH:/usr/sbin:/sbin;
    exec ss -lntue;
} 2>/dev/null </dev/null;
before=$(survey);
sh -c "$1";
status=$?;
after=$(survey);
[ "$before" = "$after" ] || printf "%s\n\n" "$before" after "$after" | awk '
    function note(name, id) { seen[is_after + 0, name, id] = 1; names[name, id] = name };
    $0 == "after" { is_after = 1 };
    $1 == "link" && !sub(/invocation:/, "", $2) { is_passing["unit " $2] = 1; next };
    $1 == "link" && $2 ~ /[.]service$/ { note("unit " $2, $3); if (!is_after && $4 != "") age["unit " $2] = " young" };
    $1 == "program" { if ($3 == "old" || is_after) age["program " $2] = substr($0, length($1 $2) + 2); note("program " $2, $2) };
    $1 == "program" && $3 == "young" && !is_after { is_passing["program " $2] = 1 };
    /^[A-Za-z]+=/ { split($0, pair, "="); has[pair[1]] = pair[2] };
    NF == 0 && has["ActiveState"] == "active" && has["Transient"] != "yes" { note("unit " has["Id"], has["MainPID"]) };
    NF == 0 { split("", has) };
    $1 ~ /^(tcp|udp)$/ && match($0, /ino:[0-9]+/) {
        id = substr($0, RSTART, RLENGTH); number = $5; sub(/.*:/, "", number);
        owner = match($0, /cgroup:[^ ]*/) ? substr($0, RSTART + 7, RLENGTH - 7) : "";
        note("port " $1 " " number " " ($5 ~ /^(127[.]|[[]?::1]?:|[[]?::ffff:127[.])/ ? "local" : "public") " " owner, id)
    };
    END {
        for (key in names) if (!(names[key] in is_passing) && seen[0, key] != seen[1, key])
            print "quorate-observed: " (seen[0, key] ? "lost " : "new ") names[key] age[names[key]]
    }' >&2;
exit $status
