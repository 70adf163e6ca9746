# Prints the state of a host, for the comparison before and after work on it; `library/host` reads the lines. It follows
# units.sh, programs.sh and flaws.sh.
# A client's socket for UDP looks like a server's, so one counts only if it lasts for the whole reading.
earlier=''
if command -v ss >/dev/null; then earlier=$(ss -lntu) || exit 1; fi
all_units "$@"
[ ! -e /run/systemd/shutdown/scheduled ] || echo shutdown
programs || exit 1

# A read of single bytes fails on this file.
[ ! -e /proc/sys/net/ipv4/ip_local_port_range ] ||
    awk '{ print "ephemeral", $1, $2 }' /proc/sys/net/ipv4/ip_local_port_range || exit 1
if command -v ss >/dev/null; then
    sockets=$(ss -lntuxpe) || exit 1
    sockets=$(printf '%s\n' "$earlier" now "$sockets" | awk '$1 == "now" { is_now = 1 } !is_now { was_open[$1 " " $5] = 1; next }
    $1 == "tcp" || ($1 == "udp" && ($1 " " $5) in was_open) || ($1 ~ /^u_s/ && $5 ~ /^\//) {
        port = $5; sub(/.*:/, "", port); owner = ""
        program = match($0, /users:[(][(]"[^" ]*/) ? "program=" substr($0, RSTART + 9, RLENGTH - 9) " " : ""
        if (match($0, /pid=[0-9]+/)) {
            file = "/proc/" substr($0, RSTART + 4, RLENGTH - 4) "/cgroup"
            while ((getline line <file) > 0) if (line ~ /^0::|name=systemd:/ && line !~ /:\/$/) owner = line
            close(file)
        }
        if (owner == "" && match($0, /cgroup:[^ ]*/)) owner = substr($0, RSTART, RLENGTH)
        sub(/^[^\/]*/, "", owner)
        line = "port " $1 " " port " " ($5 ~ /^(127[.]|[[]?::1]?:|[[]?::ffff:127[.])/ ? "local" : "public") " " program owner
        if ($1 ~ /^u_s/) line = "socket " $5 " " owner
        else if (match($0, /ino:[0-9]+/)) print "listener", $1 "/" port, substr($0, RSTART + 4, RLENGTH - 4)
        if (!seen[line]++) print line
    }') || exit 1
    printf '%s\n' "$sockets" | while read -r kind name rest; do
        [ "$kind" != socket ] || [ -S "$name" ] || kind=unlinked
        [ -z "$kind" ] || printf '%s\n' "$kind $name $rest"
    done
else
    for table in tcp tcp6 udp udp6; do
        [ ! -e /proc/net/$table ] || awk -v protocol="${table%6}" '$4 == "0A" || ($4 == "07" && protocol == "udp") {
            split($2, part, ":"); port = 0
            for (i = 1; i <= 4; i++) port = port * 16 + index("0123456789ABCDEF", substr(part[2], i, 1)) - 1
            print "port", protocol, port, (part[1] ~ /^(.*FFFF0000)?......7F$|^0+1000000$/ ? "local" : "public")
        }' /proc/net/$table || exit 1
    done
fi

if [ -n "${only_what_runs-}" ]; then
    echo end
    exit
fi

# After its type, a mount has the evidence of who made it: the host's configuration, or one of Pacemaker's resources.
# What binds a folder to itself shows the same files as no mount does.
{
    awk '$1 !~ /^#/ { print "by config", $2 }' /etc/fstab
    set +f
    sed -n 's/ /\\040/g; s/^Where=/by config /p' /etc/systemd/system/*.mount
    cibadmin --query --scope resources | sed -n '/ name="directory"/ { s/.* value="\([^"]*\)".*/\1/; s/ /\\040/g; s/^/by agent /p; }'
    cat /proc/self/mountinfo && echo whole
} 2>/dev/null | awk '
    # The root of a container tells where its engine keeps the volumes.
    function has_id(text,    parts, at) { for (at = split(text, parts, "/"); at; at--) if (length(parts[at]) == 64) return 1 }
    $1 == "by" { if ($3 != "/") sub(/\/+$/, "", $3); maker[$3] = $2; next }
    $1 == "whole" { is_whole = 1; next }
    {
        count++; number[$1] = count; parent[count] = $2; device[count] = $3; root[count] = $4; path[count] = $5
        type[count] = $(NF - 2); mode[count] = $6 ~ /^rw/ && $NF ~ /^rw/ ? "rw" : "ro"; is_personal[count] = $NF ~ /user_id=[1-9]/
        for (at = 7; at < NF; at++) if ($at == "-") { type[count] = $(at + 1); break }
        if (type[count] == "autofs") automatic[$5] = 1
    }
    END {
        for (at = 1; at <= count; at++) {
            by = maker[path[at]]; up = number[parent[at]]; is_automatic = 0
            for (folder in automatic) if (type[at] != "autofs" && index(path[at] "/", folder "/") == 1) is_automatic = 1
            # Snaps change their revisions, and an automounter mounts on demand.
            if (type[at] == "squashfs" || is_automatic) continue
            # The interfaces of the kernel, the state of this boot, and what containers and logins mount.
            if (by == "" && (path[at] ~ /^\/(proc|sys|dev|run|snap)(\/|$)/ || type[at] == "nsfs" || is_personal[at] ||
                (type[at] == "overlay" && path[at] != "/" && !has_id(path[at])))) continue
            inside = (root[up] == "/" ? "" : root[up]) substr(path[at], path[up] == "/" ? 1 : length(path[up]) + 1)
            if (by == "" && up && device[up] == device[at] && inside == root[at] && mode[at] == mode[up]) by = "self"
            print "mount", mode[at], path[at], type[at], by
        }
        exit !is_whole
    }' || exit 1

# Only disks are asked, since a file system that a server or a program provides may hang. df fails if it may not see one of
# them, and still prints the others.
disks=$(awk '$(NF - 1) ~ /^\/dev\// { print $5 }' /proc/self/mountinfo) || exit 1
df -Pk / $disks 2>/dev/null | awk 'NR > 1 && $2 > 200000 && $4 < 10000 && $3 > 0 && NF == 6 && !seen[$6]++ { print "full", $6 }' || exit 1
flaws "$@" || exit 1

if command -v ip >/dev/null; then
    label() { echo "= $1" && shift && ip "$@"; }
    # A route with another protocol belongs to the kernel, to DHCP or to a routing daemon.
    routes() { label route -o "$1" route show table all proto boot && label route -o "$1" route show table all proto static; }
    # The `ip` of BusyBox knows no -V. It ignores the protocol, and so cannot tell these apart.
    ip -V >/dev/null 2>&1 || routes() { :; }
    # The `ip` of BusyBox has no details, and a kernel may lack IPv6 or rules.
    network=$(
        { label link -o -d link 2>/dev/null || label link -o link; } && label address -o address && routes -4 || exit 1
        [ ! -e /proc/net/if_inet6 ] || routes -6 || exit 1
        for family in -4 -6; do label "rule $family" $family rule 2>/dev/null || :; done
    ) || exit 1
    printf '%s\n' "$network" | awk '
        function after(word,    at) { for (at = 2; at < NF; at++) if ($at == word) return $(at + 1) }
        $1 == "=" { kind = substr($0, 3); next }
        !NF { next }
        { $0 = kind " " $0 }
        $1 == "link" {
            sub(/[@:].*/, "", $3); print "link", $3
            if (/\\ +veth /) is_veth[$3] = 1
            if (/\\ +bridge /) { is_bridge[$3] = 1; if (/NO-CARRIER/) is_for_containers[$3] = 1 }
            if (after("master") == "") next
            if ($3 in is_veth) is_for_containers[after("master")] = 1; else has_uplink[after("master")] = 1
        }
        $1 == "address" && / scope global / && !/ temporary / {
            sub(/\/.*/, "", $5); print (/ (dynamic|peer) / ? "lease" : "address"), $5, $3; has_address[$3] = 1
        }
        $1 == "route" && !/ (cache|expires|table local)( |$)/ && $2 !~ /^fe80:/ {
            link = after("dev")
            # The other end is in a container.
            if (link in is_veth && !(link in has_address)) { is_container[$2] = 1; next }
            text = $2 ~ /^(blackhole|unreachable|prohibit|throw|local|multicast|broadcast|anycast)$/ ? $3 " " $2 : $2
            for (at = 3; at < NF; at++) if ($at == "via" || $at == "table") text = text " " $at " " $(at + 1)
            print "route", (link == "" ? "-" : link), text
        }
        $1 == "rule" && after("proto") ~ /^(|static|boot)$/ && !(after("from") in is_container) && !(after("to") in is_container) {
            sub(/ proto [a-z]+/, ""); gsub(/ [[]detached]/, ""); sub(/:$/, "", $3); print
        }
        END { for (link in is_for_containers) if (link in is_bridge && !(link in has_uplink)) print "container-bridge", link }' || exit 1
fi
echo end
