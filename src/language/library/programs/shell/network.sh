# Part of host.sh: links, addresses, routes and rules.
gather_network() {
    command -v ip >/dev/null || return 0
    # The `ip` of BusyBox has no details.
    echo "= link" && { ip -o -d link 2>/dev/null || ip -o link; } && echo "= address" || return
    # A route with another protocol belongs to the kernel, to DHCP or to a routing daemon.
    if ! printf '%s\n' address 'route show table all proto boot' 'route show table all proto static' | ip -o -batch - 2>/dev/null; then
        # That of BusyBox knows neither batches nor -V. It ignores the protocol, and so cannot tell these routes apart.
        ! ip -V >/dev/null 2>&1 && ip -o address || return
    fi
    # A kernel may lack IPv6 or rules.
    for family in -4 -6; do echo "= rule $family" && ip $family rule 2>/dev/null || :; done
}
# shellcheck disable=SC2016 # it is a part of an awk program
of_network='
    function after(word,    at) { for (at = 2; at < NF; at++) if ($at == word) return $(at + 1) }
    part ~ /^(link|address|rule)/ && NF { $0 = (part == "address" && $1 !~ /^[0-9]+:$/ ? "route" : part) " " $0 }
    part == "link" && NF {
        sub(/[@:].*/, "", $3); print "link", $3
        if (/\\ +veth /) is_veth[$3] = 1
        if (/\\ +bridge /) { is_bridge[$3] = 1; if (/NO-CARRIER/) is_for_containers[$3] = 1 }
        if (after("master") == "") next
        if ($3 in is_veth) is_for_containers[after("master")] = 1; else has_uplink[after("master")] = 1
    }
    part == "address" && $1 == "address" && / scope global / && !/ temporary / {
        sub(/\/.*/, "", $5); print (/ (dynamic|peer) / ? "lease" : "address"), $5, $3; has_address[$3] = 1
    }
    part == "address" && $1 == "route" && !/ (cache|expires|table local)( |$)/ && $2 !~ /^fe80:/ {
        link = after("dev")
        # The other end is in a container.
        if (link in is_veth && !(link in has_address)) { is_container[$2] = 1; next }
        text = $2 ~ /^(blackhole|unreachable|prohibit|throw|local|multicast|broadcast|anycast)$/ ? $3 " " $2 : $2
        for (at = 3; at < NF; at++) if ($at == "via" || $at == "table") text = text " " $at " " $(at + 1)
        print "route", (link == "" ? "-" : link), text
    }
    part ~ /^rule/ && NF && after("proto") ~ /^(|static|boot)$/ && !(after("from") in is_container) && !(after("to") in is_container) {
        sub(/ proto [a-z]+/, ""); gsub(/ [[]detached]/, ""); sub(/:$/, "", $3); print
    }
    function print_bridges(    link) {
        for (link in is_for_containers) if (link in is_bridge && !(link in has_uplink)) print "container-bridge", link
    }'
