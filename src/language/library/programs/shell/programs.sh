# Defines `programs`, which prints what runs in the background: the processes without a terminal that a service manager,
# a shell or a supervisor keeps. The children of any other program are its own business, and come and go.
# A line has the id, `young` for less than ten seconds, `child` below a shell or supervisor, the control group and a name.
# The name has no arguments but an interpreter's script, since they may hold secrets.
programs() {
    command -v ps >/dev/null && [ -d /run/systemd/system ] || return 0
    # That of BusyBox knows neither these options nor -V.
    table=$(ps -eww -o pid= -o ppid= -o etimes= -o tty= -o args= 2>/dev/null) || { ! ps -V >/dev/null 2>&1; return; }
    printf "%s\n" "$table" | awk '
        function base(word) { sub(/.*\//, "", word); sub(/:$/, "", word); return word }
        function is_root(id) { return id == 1 || name[id] ~ /^systemd$/ }
        function is_kept(id,    up) {
            up = parent[id]
            if (is_root(up)) return 1
            return up in name && name[up] ~ /^(ba|da|a|k|z)?sh( |$)|supervis|^(PM2|runsv|s6-svscan|svscan)|circusd/ && is_kept(up)
        }
        $4 == "?" && $5 !~ /^[[]/ && !($5 ~ /sleep$/ && $6 ~ /^[0-9]/) {
            parent[$1] = $2; age[$1] = $3; name[$1] = base($5)
            if (name[$1] !~ /^((ba|da|a|k|z)?sh|python|perl|ruby|php|node|nodejs|java)[0-9.]*$/) next
            for (at = 6; $at ~ /^-/ && $at !~ /^-[a-z]*c$|^-(e|r|cp|classpath)$/; at++) {}
            # After an option, a plain word may be its value.
            if (at > 6 && $(at - 1) != "-m" && $at !~ /^[.]*\/|[.](sh|py|pl|rb|php|[cm]?js|jar)$/) next
            if ($at ~ /^[A-Za-z0-9_.\/][-A-Za-z0-9_.\/]*$/) name[$1] = name[$1] " " base($at)
        }
        END {
            for (id in name) {
                if (!is_kept(id) || name[id] == name[parent[id]] || name[id] ~ /^(ba|da|a|k|z)?sh$/) continue
                # What a login, a link or a package leaves behind; `cat` relays the output of a daemon.
                if (name[id] ~ /^(ssh|dbus-|gpg-|dirmngr|keyboxd|scdaemon|tmux|SCREEN|mosh-|dhclient|dhcpcd|anacron|systemctl|cat$)/) continue
                group = ""; file = "/proc/" id "/cgroup"
                while ((getline line <file) > 0) if (line ~ /^0::|name=systemd:/ && line !~ /:\/$/) group = line
                close(file); sub(/^[^\/]*/, "", group)
                if (group != "" && group !~ / /)
                    print "program", id, (age[id] < 10 ? "young" : "old"), (is_root(parent[id]) ? "top" : "child"), group, name[id]
            }
        }'
}
