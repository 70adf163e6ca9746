# Part of host.sh: what runs in the background, which are the processes without a terminal that a service manager, a shell
# or a supervisor keeps. The children of any other program are its own business, and come and go.
# A line has the id, `young` for less than ten seconds, `child` below a shell or supervisor, the control group and a name.
# The name has no arguments but an interpreter's script, since they may hold secrets.
gather_programs() {
    command -v ps >/dev/null && [ -d /run/systemd/system ] || return 0
    echo "= programs"
    # That of BusyBox knows neither these options nor -V.
    ps -eww -o pid= -o ppid= -o etimes= -o tty= -o ruid= -o args= 2>/dev/null || ! ps -V >/dev/null 2>&1
}
# shellcheck disable=SC2016 # it is a part of an awk program
of_programs='
    function base(word) { sub(/.*\//, "", word); sub(/:$/, "", word); return word }
    function is_root(id) { return id == 1 || name[id] ~ /^systemd$/ }
    function is_kept(id,    up) {
        up = parent[id]
        if (is_root(up)) return 1
        return up in name && name[up] ~ /^(ba|da|a|k|z)?sh( |$)|supervis|^(PM2|runsv|s6-svscan|svscan)|circusd/ && is_kept(up)
    }
    function has_own_user(id,    group) {
        group = group_of(id)
        return group ~ /system[.]slice.*[.]service/ && group !~ /\/(systemd-|ssh|cron|dbus|polkit)/
    }
    # flaws.sh has tests for these.
    part == "programs" && !has_servers && (($2 == 1 && $6 ~ /nginx|haproxy|apache2|httpd|named|etcd/) || ($5 != 0 && has_own_user($1))) {
        has_servers = 1
        ask("test", "servers")
    }
    part == "programs" && $4 == "?" && $6 !~ /^[[]/ && !($6 ~ /sleep$/ && $7 ~ /^[0-9]/) {
        parent[$1] = $2; age[$1] = $3; name[$1] = base($6)
        if (name[$1] !~ /^((ba|da|a|k|z)?sh|python|perl|ruby|php|node|nodejs|java)[0-9.]*$/) next
        for (at = 7; $at ~ /^-/ && $at !~ /^-[a-z]*c$|^-(e|r|cp|classpath)$/; at++) {}
        # After an option, a plain word may be its value.
        if (at > 7 && $(at - 1) != "-m" && $at !~ /^[.]*\/|[.](sh|py|pl|rb|php|[cm]?js|jar)$/) next
        if ($at ~ /^[A-Za-z0-9_.\/][-A-Za-z0-9_.\/]*$/) name[$1] = name[$1] " " base($at)
    }
    function print_programs(    id, group) {
        for (id in name) {
            if (!is_kept(id) || name[id] == name[parent[id]] || name[id] ~ /^(ba|da|a|k|z)?sh$/) continue
            # What a login, a link or a package leaves behind; `cat` relays the output of a daemon.
            if (name[id] ~ /^(ssh|dbus-|gpg-|dirmngr|keyboxd|scdaemon|tmux|SCREEN|mosh-|dhclient|dhcpcd|anacron|systemctl|cat$)/) continue
            group = group_of(id)
            if (group == "" || group ~ / /) continue
            print "program", id, (age[id] < 10 ? "young" : "old"), (is_root(parent[id]) ? "top" : "child"), group, name[id]
            add_to_unit(group, id)
        }
    }'
