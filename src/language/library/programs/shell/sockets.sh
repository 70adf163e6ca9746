# Part of host.sh: the ports and Unix sockets on which a host listens.
gather_sockets() {
    if command -v ss >/dev/null; then
        echo "= sockets" && ss -lntuxpe
        return
    fi
    for table in tcp tcp6 udp udp6; do
        [ ! -e /proc/net/$table ] || { echo "= ${table%6}" && cat /proc/net/$table; } || return
    done
}
# shellcheck disable=SC2016 # it is a part of an awk program
of_sockets='
    BEGIN {
        if ((getline <"/proc/sys/net/ipv4/ip_local_port_range") > 0) { lowest = $1; highest = $2; print "ephemeral", $1, $2 }
    }
    function print_port(line, listener, owner,    words) {
        if (split(listener, words) == 3) { print listener; add_to_unit(owner, words[3]) }
        if (!has_port[line]++) print line
    }
    part == "sockets" && ($1 == "tcp" || $1 == "udp" || ($1 ~ /^u_s/ && $5 ~ /^\//)) {
        port = $5; sub(/.*:/, "", port)
        program = match($0, /users:[(][(]"[^" ]*/) ? "program=" substr($0, RSTART + 9, RLENGTH - 9) " " : ""
        owner = match($0, /pid=[0-9]+/) ? group_of(substr($0, RSTART + 4, RLENGTH - 4)) : ""
        if (owner == "" && match($0, /cgroup:[^ ]*/)) { owner = substr($0, RSTART, RLENGTH); sub(/^[^\/]*/, "", owner) }
        if ($1 ~ /^u_s/) {
            if (!has_socket[$5 " " owner]++) { ask("socket", $5 " " (owner == "" ? "-" : owner)); add_to_unit(owner, $6) }
            next
        }
        line = "port " $1 " " port " " ($5 ~ /^(127[.]|[[]?::1]?:|[[]?::ffff:127[.])/ ? "local" : "public") " " program owner
        inode = match($0, /ino:[0-9]+/) ? substr($0, RSTART + 4, RLENGTH - 4) : ""
        listener = "listener " $1 "/" port " " inode
        port += 0
        if ($1 == "udp" && inode != "" && ((port >= lowest && port <= highest) || (port >= 600 && port <= 1023))) {
            doubted[++doubts] = inode; doubted_line[doubts] = line; doubted_listener[doubts] = listener; doubted_owner[doubts] = owner
        } else print_port(line, listener, owner)
    }
    (part == "tcp" && $4 == "0A") || (part == "udp" && ($4 == "0A" || $4 == "07")) {
        split($2, halves, ":"); port = 0
        for (at = 1; at <= 4; at++) port = port * 16 + index("0123456789ABCDEF", substr(halves[2], at, 1)) - 1
        print "port", part, port, (halves[1] ~ /^(.*FFFF0000)?......7F$|^0+1000000$/ ? "local" : "public")
    }
    # A socket of a client for UDP looks like that of a server, so one on a port that the kernel may have chosen must last.
    function print_doubted_ports(    is_open, at) {
        if (!doubts) return
        system("sleep 0.15 2>/dev/null")
        while ((getline <"/proc/net/udp") > 0) is_open[$10] = 1
        while ((getline <"/proc/net/udp6") > 0) is_open[$10] = 1
        for (at = 1; at <= doubts; at++) if (doubted[at] in is_open) print_port(doubted_line[at], doubted_listener[at], doubted_owner[at])
    }'
