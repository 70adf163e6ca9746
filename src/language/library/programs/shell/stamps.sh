# Part of host.sh: the units, and the stamps by which a glance tells what has changed without asking for it.
# $earlier has the stamps of the first glance, as words NAME=STAMP.
gather_units() {
    ! can_ask || { echo "= units" && systemctl list-units --plain --no-legend --full; }
}
gather_stamps() {
    echo "= unit files" && printf '%s\n' /run/systemd/transient/* /etc/systemd/system/*.service /etc/systemd/system/*.wants/*
    # systemd makes a link at each start of a unit. The first file is as old as this process, and the last are the login's.
    echo "= stamps"
    stat -c '%Z %i %n %z %N' /proc/self/stat /run/systemd/units/invocation:*.service /etc/fstab \
        /etc/hosts /etc/hostname /etc/nsswitch.conf /etc/ssh /etc/ssh/* /etc/ssh/*/* /usr/sbin/sshd /run/sshd \
        /etc/pam.d/* /etc/security/* /etc/security/*/* /etc/sudoers /etc/sudoers.d/* /etc/sudo.conf /etc/doas.conf /usr/bin/sudo \
        /etc/passwd /etc/shadow /etc/group /etc/shells /etc/hosts.allow /etc/hosts.deny /etc/nologin /run/nologin \
        /etc/environment /etc/bash.bashrc /etc/bashrc /etc/ld.so.cache . .*rc .zshenv .config/fish/* .ssh .ssh/* 2>/dev/null
    echo "= firewall"
    ! command -v nft >/dev/null || nft -s list ruleset 2>/dev/null | cksum
    ! command -v iptables-save >/dev/null || iptables-save 2>/dev/null | sed '/^#/d; s/ \[[0-9:]*\]$//' | cksum
}
# shellcheck disable=SC2016 # it is a part of an awk program
of_stamps='
    BEGIN {
        for (at = split(ENVIRON["earlier"], words); at; at--) {
            cut = index(words[at], "="); earlier[substr(words[at], 1, cut - 1)] = substr(words[at], cut + 1); has_earlier = 1
        }
    }
    part == "units" && ($3 == "failed" || ($1 ~ /[.](service|socket|timer|path)$/ && $4 !~ /^(exited|elapsed)$/)) {
        unit[++units] = $1; activity[$1] = $3; state[$1] = "LoadState=" $2 "\tActiveState=" $3 "\tSubState=" $4
    }
    part == "unit files" {
        if (/^\/run\//) is_transient[base($0)] = 1
        else if (/[.]wants\//) known[base($0)] = known[base($0)] "\tUnitFileState=enabled"
        else known[base($0)] = known[base($0)] "\tFragmentPath=" $0
    }
    part == "stamps" {
        if ($3 == "/proc/self/stat") now = $1
        else if (sub(/^.*invocation:/, "", $3)) { started[$3] = $1; invocation[$3] = substr($NF, 2, 16) }
        else {
            topic = $3 == "/etc/fstab" ? "disks" : $3 ~ /^\/etc\/(hosts|hostname|nsswitch.conf)$/ ? "names" : $3 ~ /^\/.*ssh/ ? "sshd" : "login"
            inodes[topic] += $2
            if ($4 $5 > latest[topic]) latest[topic] = $4 $5
        }
    }
    part == "firewall" { inodes["login"] += $1 }
    # A unit whose programs or sockets differ gets another stamp.
    function add_to_unit(group, number) {
        if (match(group, /[^\/]*[.](service|socket)/)) holdings[substr(group, RSTART, RLENGTH)] += number
    }
    function print_stamps(    topics, at, topic, stamp, host_name) {
        getline host_name <"/proc/sys/kernel/hostname"
        latest["names"] = latest["names"] host_name
        for (at = split("disks names sshd login", topics); at; at--) {
            topic = topics[at]; stamp = sprintf("%.0f/%s", inodes[topic], latest[topic])
            print "stamp", topic, stamp
            if (has_earlier && earlier[topic] != stamp) ask("test", topic)
        }
    }
    # What has vanished has no details any more, and those of a unit that is not steady may be different later.
    function needs_details(id, stamp) {
        if (ENVIRON["of_applications"] != "") return activity[id] == "failed" || id !~ /^(systemd-|dbus)/
        return id ~ /@/ || id in is_transient || activity[id] !~ /^(active|failed)$/ || (id in started && now - started[id] < 60) ||
            (has_earlier && earlier[id] != stamp)
    }
    function print_units(    at, id, stamp, line) {
        for (at = 1; at <= units; at++) {
            id = unit[at]
            if (!now) { ask("show", id); continue }
            # Each login starts some of these.
            if (id ~ /^user@|getty@/) continue
            stamp = sprintf("%s/%s/%.0f", invocation[id], activity[id], holdings[id])
            line = "unit \tId=" id "\tInvocation=" invocation[id] "\tStamp=" stamp
            if (needs_details(id, stamp)) ask("show", id); else line = line "\tBrief=yes\t" state[id] known[id]
            print line
            if (activity[id] ~ /activating/) ask("test", "boot")
            if (has_earlier && invocation[id] != "" && index(earlier[id], invocation[id]) != 1) ask("restarted", id)
        }
        for (id in earlier) if (id ~ /[.]/ && !(id in activity)) ask("show", id)
        if (now) print_stamps(); else ask("test", "all")
    }'
