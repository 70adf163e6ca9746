//! Text that seems to say one thing: it does that, or stops, or `check` warns.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use crate::local_host::{Host, told};
use crate::support::program;

/// Output, a value that is read from it as `$v`, and the words that reach a command. `None` if the step must stop.
const VALUES: &[(&str, &str, Option<&str>)] = &[
    (
        "200 153 ms",
        r#"$v | match "{n: int} ms" | get n"#,
        Some(r#"[153]"#),
    ),
    (
        "rate:\t1 200 req/s",
        r#"$v | match "{n: int} req/s" | get n"#,
        None,
    ),
    ("1 200 jobs", r#"$v | match "{n: int} jobs" | get n"#, None),
    (
        "queued: 1 200 300 jobs",
        r#"$v | match "{n: int} jobs" | get n"#,
        None,
    ),
    (
        "queued: 1 200 jobs",
        r#"$v | match "queued: {n: int}" | get n"#,
        None,
    ),
    (
        "worker 1 200 jobs",
        r#"$v | match "{n: int} jobs" | get n"#,
        Some("[200]"),
    ),
    (
        "12:30 200 jobs",
        r#"$v | match "{n: int} jobs" | get n"#,
        Some("[200]"),
    ),
    (
        "1 200 jobs",
        r#"$v | match "{id: int} {n: int} jobs" | get n"#,
        Some("[200]"),
    ),
    (
        "web-1 512 MB",
        r#"$v | match "{n: int} MB" | get n"#,
        Some(r#"[512]"#),
    ),
    (
        "12:30:05 512 MB",
        r#"$v | match "{n: int} MB" | get n"#,
        Some(r#"[512]"#),
    ),
    ("lag 1 234 bytes", r#"$v | match "{n: int} bytes" | get n"#, None),
    ("lag 12 345 bytes", r#"$v | match "lag {n: int}" | get n"#, None),
    (
        "  /dev/sdb\n  /dev/sdc vg0",
        r#"$v | match "{pv} {vg}" | known | get vg"#,
        None,
    ),
    (
        "  LV Name  \n  VG Name vg0",
        r#"$v | match "LV Name {e}" | get e"#,
        None,
    ),
    (
        "  LV Name\n    data",
        r#"$v | match "LV Name {e}" | get e"#,
        Some("[data]"),
    ),
    (
        "  3 up,\n  4 down",
        r#"$v | match "up, {n: int} down" | get n"#,
        Some("[4]"),
    ),
    (
        "  Name\n  data",
        r#"$v | match "Name\n{e}" | get e"#,
        Some("[data]"),
    ),
    (
        "reg:5000/app:latest",
        r#"$v | match "{n}:{r: version}" | get r"#,
        None,
    ),
    (
        "reg:5000/app:12",
        r#"$v | match "{n}:{r: version}" | get r"#,
        Some("[12]"),
    ),
    ("2405011200", r#"$v | timestamp"#, None),
    (
        "openssl-1.1.1-14.el8",
        r#"$v | match "{n}-{v: version}" | get v"#,
        None,
    ),
    (
        "my-app-1.1.1",
        r#"$v | match "{n}-{v: version}" | get v"#,
        Some(r#"[1.1.1]"#),
    ),
    (
        "sda 20G used 5G",
        r#"$v | match "{n} {l: int}G" strict=yes | get l"#,
        Some(r#"[20]"#),
    ),
    (
        "Hosts:\n n1: up",
        r#"$v | match "Hosts: {n} {s}" | get n"#,
        Some(r#"[n1:]"#),
    ),
    (
        "a lag=0 b lag=9",
        r#"$v | match "{n} lag={l: int}" strict=yes | get l"#,
        None,
    ),
    (
        "a lag=0 b ok",
        r#"$v | match "{n} lag={l: int}" strict=yes | get l"#,
        Some(r#"[0]"#),
    ),
    (
        "a 0 b 9",
        r#"$v | match "{n} {l: int}" strict=yes | get l"#,
        Some(r#"[0]"#),
    ),
    (
        "  Host: \n  User: repl\n  Port: 1",
        r#"$v | match "Host: {h: string}\n" | get h"#,
        None,
    ),
    (
        "lag 1 234 567 bytes",
        r#"$v | match "lag {n: int}" | get n"#,
        None,
    ),
    (
        "12 045 messages",
        r#"$v | match "{n: int} messages" | get n"#,
        None,
    ),
    (
        "lag 1 234 567",
        r#"$v | match "lag {n: int}" | get n"#,
        Some(r#"[1]"#),
    ),
    ("a\t\t5", r#"$v | match "{n}\t{x: int}" | get x"#, None),
    ("1\t\t5", r#"$v | match "{n: int}\t{x: int}" | get x"#, None),
    ("a:\t\t5", r#"$v | match "{n}\t{x: int}" | get x"#, Some(r#"[5]"#)),
    ("a\t\t5", r#"$v | match "{n} {x: int}" | get x"#, Some(r#"[5]"#)),
    ("u1 loaded failed", r#"$v | columns or none | count"#, None),
    (
        "● app.service loaded failed",
        r#"$v | columns or none | count"#,
        None,
    ),
    ("unit load p99", r#"$v | columns or none | count"#, Some(r#"[0]"#)),
    (
        "x-20240101a\nx-20240102",
        r#"$v | lines | max"#,
        Some("[x-20240102]"),
    ),
    ("0x1a\n0x9", r#"$v | lines | max"#, None),
    ("3/9C0A1F8\n3/1D00A0F8", r#"$v | lines | max"#, None),
    ("0x9000000ff\n0x1a00000001", r#"$v | lines | max"#, None),
    ("snapshot.9ff\nsnapshot.1a00", r#"$v | lines | sort | last"#, None),
    (
        "snapshot.2a00\nsnapshot.1a00",
        r#"$v | lines | max"#,
        Some("[snapshot.2a00]"),
    ),
    (
        "20240101full\n20240102incr",
        r#"$v | lines | max"#,
        Some("[20240102incr]"),
    ),
    (
        "3",
        r#"(($v | match "{n: int}" | get n | only) * 100.0 / 400000000)"#,
        Some("[0.00000075]"),
    ),
    (
        "0",
        r#"(($v | match "{n: int}" | get n | only) * 100.0 / 400000000)"#,
        Some("[0]"),
    ),
    ("120msec\n950usec", r#"$v | lines | max"#, None),
    ("120 ms\n950 µs", r#"$v | lines | max"#, None),
    ("2b\n1a", r#"$v | lines | max"#, Some("[2b]")),
    ("900 Mbits/sec\n1.2 Gbits/sec", "$v | lines | max", None),
    ("940Mbps\n100Gbps", "$v | lines | max", None),
    ("400 Kbit/s\n100 Mbit/s", "$v | lines | min", None),
    ("800 MHz\n3 GHz", "$v | lines | sort | last", None),
    ("1 apples\n2 pears", "$v | lines | max", Some("[2 pears]")),
    (
        "for user root(uid=0)",
        r#"$v | match "for user {s}" | get s"#,
        Some("[root]"),
    ),
    (
        "PING db1(10.0.0.1) 56",
        r#"$v | match "PING {s}" | get s"#,
        Some("[db1]"),
    ),
    ("300 u/data(old)", r#"$v | match "{n: int} {s}" | get s"#, None),
    ("state=up(degraded)", r#"$v | match "state={s}" | get s"#, None),
    ("password=ab;cd", r#"$v | match "password={s}" | get s"#, None),
    (
        "s_down,slave connected",
        r#"$v | match "{s} connected" | get s"#,
        None,
    ),
    ("report(1).pdf 100", r#"$v | match "{s} {n: int}" | get s"#, None),
    ("uid=0(root)", r#"$v | match "uid={s}" | get s"#, Some("[0]")),
    ("a=x;b=y", r#"$v | match "a={s}" | get s"#, Some("[x]")),
    (
        "rw,relatime,size=5",
        r#"$v | match "{s}={n: int}" | get s"#,
        Some("[size]"),
    ),
    ("a 5,b 7", r#"$v | match "{s} 7" | get s"#, Some("[b]")),
    (
        "state up (since 5)",
        r#"$v | match "state {s}" | get s"#,
        Some("[up]"),
    ),
    (
        "/opt/app/releases/42",
        r#"$v | match "/releases/{s: int}" | get s"#,
        Some("[42]"),
    ),
    (
        "via g dev ens192",
        r#"$v | match "via {s} dev ens" | get s"#,
        Some("[g]"),
    ),
    ("a 10.0.0.1", r#"$v | match "{s} 10.0.0" | get s"#, Some("[a]")),
    (
        "3 can be upgraded",
        r#"$v | match "{s: int} can be upgrade" | get s"#,
        Some("[3]"),
    ),
    (
        "12K\tlogs/app done",
        r#"$v | match "{s: path} done" | get s"#,
        Some("[logs/app]"),
    ),
    (
        "lrwx root 12:00 current -> r1",
        r#"$v | match "{s: path} -> {t}" | get s"#,
        Some("[current]"),
    ),
    (
        "50GB free\n2 GB free",
        r#"$v | match "{s: size} free" | get s | min"#,
        None,
    ),
    (
        "1d ago\n2w ago",
        r#"$v | match "{s: duration} ago" | get s | max"#,
        None,
    ),
    (
        "5% used\n95 % used",
        r#"$v | match "{s: percent} used" | get s | max"#,
        Some("[95 %]"),
    ),
    (
        "+5% used",
        r#"$v | match "{s: percent} used" | get s"#,
        Some("[5%]"),
    ),
    (
        "a on node1\nb on node11",
        r#"$v | match "{s} on node1" | get s"#,
        None,
    ),
    (
        "a on node1\nb on node11",
        r#"$v | match "{s} on node1" | known | get s"#,
        Some("[a]"),
    ),
    ("a rc=127", r#"$v | match "{s} rc=1" | get s"#, None),
    ("b sda\na sda1", r#"$v | match "{s} sda" | get s"#, None),
    ("a 10.0.0.11", r#"$v | match "{s} 10.0.0.1" | get s"#, None),
    ("a lag 0.75", r#"$v | match "{s} lag 0" | get s"#, None),
    ("a lag 0:45", r#"$v | match "{s} lag 0" | get s"#, None),
    ("a on db-2", r#"$v | match "{s} on db" | get s"#, None),
    ("a on n1_old", r#"$v | match "{s} on n1" | get s"#, None),
    ("a state=upgrading", r#"$v | match "{s} state=up" | get s"#, None),
    ("5 on webcache", r#"$v | match "{s: int} on web" | get s"#, None),
    ("5% /var/log", r#"$v | match "{s: percent} /var" | get s"#, None),
    (
        "100% loss, time 5ms",
        r#"$v | match "0% loss, time {s}" | get s"#,
        None,
    ),
    (
        "20.0% loss, time 5ms",
        r#"$v | match "0% loss, time {s}" | get s"#,
        None,
    ),
    ("/mnt/var 5", r#"$v | match "/var {s}" | get s"#, None),
    (
        "3, 0% loss, time 5ms",
        r#"$v | match "0% loss, time {s}" | get s"#,
        Some("[5ms]"),
    ),
    (
        "a 10.0.0.1:80",
        r#"$v | match "{s} 10.0.0.1" | get s"#,
        Some("[a]"),
    ),
    ("a 5.14.0-427", r#"$v | match "{s} 5.14.0" | get s"#, Some("[a]")),
    ("root:x:0:0", r#"$v | match "{s}:x:0" | get s"#, Some("[root]")),
    ("3d4h", r#"$v | match "{s: int}d" | get s"#, Some("[3]")),
    (
        "3 healthy nodes",
        r#"$v | match "{s: int} healthy node" | get s"#,
        Some("[3]"),
    ),
    ("5 seconds", r#"$v | match "{s: int} sec" | get s"#, Some("[5]")),
    ("5MB/s rx", r#"$v | match "/s {s}" | get s"#, Some("[rx]")),
    ("a on node1.", r#"$v | match "{s} on node1" | get s"#, Some("[a]")),
    (
        "a on node1.example.com",
        r#"$v | match "{s} on node1" | get s"#,
        Some("[a]"),
    ),
    ("NAME N\n a 1\nb 2", "$v | columns | get name", Some("[a][b]")),
    (
        "t 1d\nt 2w",
        r#"$v | match "t {n: duration}" | get n | max"#,
        None,
    ),
    (
        "t 1d\nt 2y30d",
        r#"$v | match "t {n: duration}" | get n | max"#,
        None,
    ),
    (
        "t 1d\nt 3 days",
        r#"$v | match "t {n: duration}" | get n | max"#,
        None,
    ),
    (
        "t 1d\nt 1mo",
        r#"$v | match "t {n: duration}" | get n | max"#,
        None,
    ),
    (
        "t 1GB\nt 20 GB",
        r#"$v | match "t {n: size}" | get n | max"#,
        None,
    ),
    (
        "t 1GB\nt 2.5 GiB",
        r#"$v | match "t {n: size}" | get n | max"#,
        None,
    ),
    (
        "t 5%\nt 95 %",
        r#"$v | match "t {n: percent}" | get n | max"#,
        Some("[95 %]"),
    ),
    (
        "t 1.0.0\nt v2.0.0",
        r#"$v | match "t {n: version}" | get n | max"#,
        None,
    ),
    (
        "t 1d\nt 2 workers",
        r#"$v | match "t {n: duration}" | get n | max"#,
        Some("[1d]"),
    ),
    (
        "t 1GB\nt 2 Blocks",
        r#"$v | match "t {n: size}" | get n | max"#,
        Some("[1GB]"),
    ),
    (
        "t 1.0.0\nt v2",
        r#"$v | match "t {n: version}" | get n | max"#,
        Some("[1.0.0]"),
    ),
    ("﻿a\nb", "$v | lines", Some("[a][b]")),
    ("/data/a b 5", r#"$v | match "{p: path} {n: int}" | get p"#, None),
    (
        "/srv/a (1).log 5",
        r#"$v | match "{p: path} {n: int}" | get p"#,
        None,
    ),
    (
        "/srv/a,b.log 5",
        r#"$v | match "{p: path} {n: int}" | get p"#,
        None,
    ),
    (
        "  a.log 5\nb.log 6",
        r#"$v | match "{p: path} {n: int}" | get p"#,
        Some("[a.log][b.log]"),
    ),
    (
        "files: a.log 5, b.log 6",
        r#"$v | match "{p: path} {n: int}" | get p"#,
        Some("[a.log][b.log]"),
    ),
    (
        "/dev/sda /mnt 5",
        r#"$v | match "{p: path} {n: int}" | get p"#,
        Some("[/mnt]"),
    ),
    (
        "took 5 min 30s",
        r#"$v | match "{n: duration}" | first | get n"#,
        None,
    ),
    ("A  B\n1  2\n\nC  D\n3  4", "$v | columns | count", None),
    ("A  B\n1  2\n\n3  4", "$v | columns | count", Some("[2]")),
    ("Mounted on\n/", "$v | columns | get mounted", Some("[/]")),
    (
        "Used Avail Filesystem Mounted on\n95 7 map auto /mnt",
        "$v | columns | get avail",
        Some("[7]"),
    ),
    ("", "2 * 1GB / 1MB", Some("[2048]")),
    ("", "1GB * 25% / 1MB", Some("[256]")),
    ("", "12.5% * 1GB / 1B", Some("[134217728]")),
    ("", "1B * 10% / 1B", Some("[0]")),
    ("", "1GB * -5%", None),
    (
        "took 1 234 567 bytes",
        r#"$v | match "{n: int} bytes" | get n"#,
        None,
    ),
    (
        "sda 8 512 bytes",
        r#"$v | match "{m: int} {n: int} bytes" | get n"#,
        Some("[512]"),
    ),
    (
        "cpu 10 200 300 4",
        r#"$v | match "cpu {n: int}" | get n"#,
        Some("[10]"),
    ),
    (
        "100 200 300",
        r#"$v | match "{n: int}" | get n"#,
        Some("[100][200][300]"),
    ),
    (
        "lag 1,234\nlag 5",
        r#"$v | match "lag {n: int}" | known | get n | max"#,
        None,
    ),
    (
        "1,234 ms\n5 ms",
        r#"$v | match "{n: int} ms" | known | get n | max"#,
        None,
    ),
    (
        "lag 00:45\nlag 5",
        r#"$v | match "lag {n: int}" | known | get n"#,
        Some("[5]"),
    ),
    (
        "| id | name | note |\n| 1 |  | a b |",
        "$v | columns | get name",
        None,
    ),
    (
        "| id | name | note |\n| 1 | a | b |",
        "$v | columns | get name",
        Some("[a]"),
    ),
    (
        "id | name | note\n1 | a | b c",
        "$v | columns wide=note | get note",
        Some("[b c]"),
    ),
    (
        "Filesystem Size Use% Mounted on\n//srv/a 10G 1% /mnt/my disk",
        "$v | columns | get size",
        Some("[10G]"),
    ),
    (
        "2024-05-01 12:00:00 CEST\n2024-05-01 11:30:00 UTC",
        "$v | lines | max",
        None,
    ),
    (
        "2024-05-01 00:10:00 CEST\n2024-04-30 23:30:00 UTC",
        "$v | lines | max",
        None,
    ),
    (
        "2024-05-01 12:00:00 CEST\n2024-01-01 11:30:00 CET",
        "$v | lines | max",
        Some("[2024-05-01 12:00:00 CEST]"),
    ),
    (
        "2024-05-01 12:00:00 UTC\n2024-05-01 11:30:00 UTC",
        "$v | lines | max",
        Some("[2024-05-01 12:00:00 UTC]"),
    ),
    (
        "n1 1 234 567 bytes",
        r#"$v | match "{n: int} bytes" | get n"#,
        None,
    ),
    (
        "sda1 1000 200 bytes",
        r#"$v | match "{n: int} bytes" | get n"#,
        Some("[200]"),
    ),
    (
        "12 140 980 app.log",
        r#"$v | match "{n: int} app.log" | get n"#,
        Some("[980]"),
    ),
    (
        "lag 1'234\nlag 5",
        r#"$v | match "lag {n: int}" | known | get n | max"#,
        None,
    ),
    (
        "2024-10-25 01:00:00 OK\n2024-10-26 01:00:00 FAILED",
        "$v | lines | max",
        Some("[2024-10-26 01:00:00 FAILED]"),
    ),
    (
        "2024-10-27 01:00:00 CEST\n2024-10-29 11:30:00 CET",
        "$v | lines | max",
        Some("[2024-10-29 11:30:00 CET]"),
    ),
    (
        "Filesystem Size Use% Mounted on\n//srv/My Share 10G 1% /mnt/a b",
        r#"$v | columns | each "${it.filesystem}=${it.size}=${it.mounted}""#,
        Some("[//srv/My Share=10G=/mnt/a b]"),
    ),
    (
        "errors=0\neth0.errors=5",
        r#"$v | match "errors={p: int}" | known | get p | max"#,
        None,
    ),
    (
        "lag 1.5\nlag 5",
        r#"$v | match "lag {p: int}" | known | get p"#,
        Some("[5]"),
    ),
    (
        "n1 up\nn2 down",
        r#"$v | match "{n} up" strict=yes | count"#,
        Some("[2]"),
    ),
    (
        "Ready n1\nNotReady n2",
        r#"$v | match "Ready {n}" | get n | count"#,
        None,
    ),
    (
        "Ready n1\nNotReady n2",
        r#"$v | match "Ready {n}" | each "x" | count"#,
        None,
    ),
    (
        "Isr: 1,2,3\nIsr: 1,2",
        r#"$v | match "Isr: {i}" | count"#,
        Some("[2]"),
    ),
    (
        "/ defaults,noatime\n/data defaults",
        r#"$v | match "{p} {o}" strict=yes | known | get p"#,
        Some("[/][/data]"),
    ),
    (
        "/ defaults,noatime\n/data defaults",
        r#"$v | match "{p} {o}" strict=yes | known | get o"#,
        None,
    ),
    (
        "n1 Down,Cordoned\nn2 Up\nrefused",
        r#"$v | match "{n} {s}" strict=yes | where s is "Down" | known | count"#,
        None,
    ),
    (
        "refused\nn1 Down,Cordoned\nn2 Up",
        r#"$v | match "{n} {s}" strict=yes | where s is "Down" | known | count"#,
        None,
    ),
    (
        "flags=slave,s_down port=1",
        r#"$v | match "flags={s: string} port" strict=yes | get s"#,
        Some("[slave,s_down]"),
    ),
    (
        "N V\na 2.10\nb 3.0",
        "$v | columns | where v at least 2.9 | known | count",
        None,
    ),
    (
        "db1 up\neu.db2 up",
        r#"$v | match "db{n: int} up" | get n"#,
        Some("[1][2]"),
    ),
    (
        "a 2.0.0\nb 2.1.0-rc1",
        r#"$v | match "{node} {v: version}" strict=yes | get node"#,
        Some("[a][b]"),
    ),
    ("Ready n1\nNotReady n2", r#"$v | match "Ready {n}" | count"#, None),
    (
        "Ready n1\nNotReady n2",
        r#"$v | match "Ready {n}" | known | count"#,
        Some("[1]"),
    ),
    (
        "lag 1\nmax_lag 2",
        r#"$v | match "lag {n}" | get n | first"#,
        Some("[1]"),
    ),
    (
        "n1 up\nn2 up",
        r#"$v | match "{n} up" strict=yes | count"#,
        Some("[2]"),
    ),
    (
        "Listing queues ...\nname messages",
        r#"$v | columns | count"#,
        None,
    ),
    ("2/5 members up", r#"$v | match "{n: int} members" | get n"#, None),
    (
        "2/5 members up",
        r#"$v | match "{n: int}/{all: int} members" | get n"#,
        Some("[2]"),
    ),
    ("2/5", r#"$v | match "{n: int}" | get n"#, Some("[2][5]")),
    (
        "10.0.0.5/24 brd",
        r#"$v | match "{n: int} brd" | get n"#,
        Some("[24]"),
    ),
    (
        "Cluster members\n\nNAME STATE\nn1   up",
        "$v | columns | count",
        None,
    ),
    ("name state\nDB UP", "$v | columns | count", Some("[1]")),
    (
        "# keep swappiness low\nvm.swappiness = 1",
        r#"$v | match "swappiness = {p: int}" | get p"#,
        Some("[1]"),
    ),
    (
        "/data rw,noatime",
        r#"$v | match "{n} {s}" strict=yes | get s"#,
        Some("[rw]"),
    ),
    (
        "n1 Ready,Cordoned 5d",
        r#"$v | match "{n} {s}" strict=yes | get s"#,
        None,
    ),
    ("flags=slave,s_down", r#"$v | match "flags={s}" | get s"#, None),
    (
        "flags=slave,s_down",
        r#"$v | match "flags={s}," | get s"#,
        Some("[slave]"),
    ),
    (
        "flags=slave,s_down",
        r#"$v | match "flags={s: string}" | get s"#,
        Some("[slave,s_down]"),
    ),
    (
        "role=slave,lag=5",
        r#"$v | match "role={s}" | get s"#,
        Some("[slave]"),
    ),
    (
        "state up, since noon",
        r#"$v | match "state {s}" | get s"#,
        Some("[up]"),
    ),
    (
        "jmx.port=99\nport=80",
        r#"$v | match "port={p: int}" | get p | first"#,
        None,
    ),
    (
        "jmx.port=99\nweb.port=80",
        r#"$v | match "port={p: int}" | get p"#,
        Some("[99][80]"),
    ),
    (
        "NAME   STATE\nn1     up\nconnection refused by peer",
        "$v | columns | count",
        None,
    ),
    (
        "USER     COMMAND\npostgres postgres: wal writer",
        "$v | columns | count",
        Some("[1]"),
    ),
    ("Isr: 1,2,3", r#"$v | match "Isr: {n}" | get n"#, None),
    ("peers n1,n2", r#"$v | match "peers {n}" | get n"#, None),
    ("peers n1,n2", r#"$v | match "peers {n}," | get n"#, Some("[n1]")),
    ("n1,n2", r#"$v | match "{n}" | get n"#, Some("[n1][n2]")),
    ("a=1,b=2", r#"$v | match "{k}={n}" | get n"#, Some("[1][2]")),
    ("1,2,3,4", r#"$v | match "{k},{n}" | get n"#, Some("[2][4]")),
    (
        "mode rw,relatime",
        r#"$v | match "mode {n}" | get n"#,
        Some("[rw]"),
    ),
    (
        "job: delta +5 total 30",
        r#"$v | match "job: {x: string} {n: int}" | get n"#,
        Some("[30]"),
    ),
    (
        "took 1m 12.5s",
        r#"$v | match "took {n: duration}" | get n"#,
        None,
    ),
    (
        "off -0.25 s\noff +9.5 s",
        r#"$v | match "off {n: number} s" | get n | max"#,
        Some("[+9.5]"),
    ),
    (
        "off -1 s\noff +9 s",
        r#"$v | match "off {n: int} s" | get n | sum"#,
        Some("[8]"),
    ),
    (
        "lag 1s a\nlag 1.5s b",
        r#"$v | match "lag {n: duration} {h}" | get n | max"#,
        None,
    ),
    (
        "used 1GB\nused 3GiB",
        r#"$v | match "used {n: size}" | get n | max"#,
        None,
    ),
    (
        "used 1GB\nused 4G",
        r#"$v | match "used {n: size}" | get n | max"#,
        None,
    ),
    (
        "used 1GB\nused 4Trays",
        r#"$v | match "used {n: size}" | get n | max"#,
        Some("[1GB]"),
    ),
    (
        "Module   Size  Used by\nstp     16384  1 bridge",
        "$v | columns | get by",
        Some("[bridge]"),
    ),
    (
        "STAT COMMAND\nSs   /sbin/init splash\nS    x",
        "$v | columns | count",
        Some("[2]"),
    ),
    (
        r#"{"t": [[["a", "b"]], ["c"]]}"#,
        r#"$v | json | get t | join ",""#,
        None,
    ),
    (
        r#"[{"n": "A", "t": ["a", "b"]}]"#,
        r#"$v | json | each "${it.n}=${it.t}""#,
        Some("[A=a b]"),
    ),
    (
        "Kernel IP routing table\nDestination  Gateway\n0.0.0.0      10.0.0.1",
        "$v | columns | count",
        None,
    ),
    (
        "+ Cluster: shop (7) ---+\n| Member | Role   |\n+--------+--------+\n| db1    | Leader |",
        "$v | columns | count",
        None,
    ),
    (
        "NAME STATE NOTE\na up two words\nb up x",
        "$v | columns | count",
        Some("[2]"),
    ),
    (
        "Filesystem  Use% Mounted on\n/dev/a       43% /",
        "$v | columns | known | count",
        Some("[1]"),
    ),
    (
        r#"{"t": [["a", "b"], ["c"]]}"#,
        r#"$v | json | get t | join ",""#,
        None,
    ),
    (
        r#"{"t": [["a"], ["c"]]}"#,
        r#"$v | json | get t | join ",""#,
        Some("[a,c]"),
    ),
    (
        r#"{"t": [["a", "b"], ["c"]]}"#,
        r#"$v | json | get t | each (it | join ",") | join ",""#,
        Some("[a,b,c]"),
    ),
    (
        r#"{"t": [["a", "b"], ["c"]]}"#,
        r#"$v | json | get t | each "--p=$it""#,
        None,
    ),
    (
        r#"[{"a": {"ip": 1, "port": 2}}]"#,
        r#"$v | json | get a | join ",""#,
        None,
    ),
    (r#"[{"p": 100}]"#, "$v | json | where p is 100% | count", None),
    (r#"[{"p": 0.95}]"#, "$v | json | where p is 95% | count", None),
    (r#"[{"p": 300}]"#, "$v | json | where 5m is p | count", None),
    (r#"[{"p": 30}]"#, "$v | json | where p is 5m | count", Some("[0]")),
    ("4 days", "[1] | where $v is 4h | count", Some("[0]")),
    ("960G", "[1] | where $v is 1TB | count", Some("[0]")),
    (
        "15.06.2025",
        "[1] | where $v more than 01.01.2024 | count",
        Some("[1]"),
    ),
    (
        "lag 2s, 2 secondaries",
        r#"$v | match "lag {a: duration}" | get a"#,
        Some("[2s]"),
    ),
    (
        "  PID   RSS COMMAND\n 7848  1748 sleep\n 7847 208940 python",
        "$v | columns | count",
        Some("[2]"),
    ),
    ("0.0%", "[1] | where $v is not 0 | count", None),
    ("0 /dev/null", "[1] | where $v is not 0 | count", None),
    ("0a3f", "[1] | where $v is not 0 | count", Some("[1]")),
    ("100.0%", "[1] | where $v is 100 | count", None),
    ("10.0%", "[1] | where $v is 100 | count", Some("[0]")),
    ("0.00s", "[1] | where $v is 0s | count", None),
    ("1min 30s", "[1] | where $v is 90s | count", None),
    ("1.5s", "[1] | where $v is 1500ms | count", None),
    ("5min", "[1] | where $v is 30s | count", Some("[0]")),
    ("1024M", "[1] | where $v is 1GB | count", None),
    ("1073741824", "[1] | where $v is 1GB | count", None),
    ("12K", "[1] | where $v is 1GB | count", Some("[0]")),
    ("v1.2", "[1] | where $v is 1.2.0 | count", None),
    ("v1.20", "[1] | where $v is 1.2.1 | count", Some("[0]")),
    ("05.01.2024", "[1] | where $v more than 31.12.2023 | count", None),
    (
        "15.0.2000",
        "[1] | where $v more than 14.0.2027 | count",
        Some("[1]"),
    ),
    (
        "lag 1d 02:03:04",
        r#"$v | match "lag {a: duration}" | get a"#,
        None,
    ),
    ("lag 2h 5 min", r#"$v | match "lag {a: duration}" | get a"#, None),
    (
        "lag 2h 5 hosts",
        r#"$v | match "lag {a: duration}" | get a"#,
        Some("[2h]"),
    ),
    (
        "2.0.0-0.1.rc1",
        r#"$v | match "{d: version}" | get d | first"#,
        None,
    ),
    ("NAME STATE\nNo entries", "$v | columns or none | count", None),
    (
        "Warning: old\nNAME  STATE\na     down",
        "$v | columns | count",
        None,
    ),
    (
        "NAME     STATE\na        down\ntotal 1",
        "$v | columns | count",
        None,
    ),
    (
        "NAME     STATE\na        down\nlongername up",
        "$v | columns | count",
        Some("[2]"),
    ),
    (
        "NAME     STATE\na down\nb up",
        "$v | columns | count",
        Some("[2]"),
    ),
    (
        "used 1,234,567, free 5",
        r#"$v | match "used {n: int}," | get n"#,
        None,
    ),
    (
        "used 1,2345",
        r#"$v | match "used {n: int}," | get n"#,
        Some("[1]"),
    ),
    (
        "1,200,3",
        r#"$v | split "," | join " " | match "{n: int}" | get n | sum"#,
        Some("[204]"),
    ),
    (
        "A B C\na up 1\n\nb down",
        r#"$v | columns | where b is "down" | known | count"#,
        Some("[1]"),
    ),
    ("1 day, 2h ago", r#"$v | match "{d: duration} ago" | get d"#, None),
    ("2y 3d ago", r#"$v | match "{d: duration} ago" | get d"#, None),
    (
        "1.2.3-0.rc1",
        r#"$v | match "{d: version}" | get d | first"#,
        None,
    ),
    ("−5 ms", r#"$v | match "{d: int} ms" | get d"#, None),
    ("a 5K\na 3G", "$v | lines | max", None),
    ("a 5G\na 3G", "$v | lines | max", Some("[a 5G]")),
    (
        "NAME  STATUS     NOTE  AGE\na     Not Ready        5d",
        "$v | columns | get status",
        None,
    ),
    (
        "NAME  LABEL       MOUNT\nsda1  EFI System",
        "$v | columns | get mount",
        None,
    ),
    (" slot\n------\n a\n \n(2 rows)", "$v | columns | count", None),
    (
        " slot\n------\n a\n b\n(2 rows)",
        "$v | columns | count",
        Some("[2]"),
    ),
    ("lag 1_000", r#"$v | match "lag {n: int}" | get n"#, None),
    ("1'234 bytes", r#"$v | match "{n: int} bytes" | get n"#, None),
    ("1_2", r#"$v | match "{a: int}_{b: int}" | get b"#, Some("[2]")),
    ("A B C\na 1 x\n\nDone", "$v | columns | count", None),
    (
        "A B C\na 1 x\nError: no route to host",
        "$v | columns | count",
        None,
    ),
    (
        "A B C\na 1 x\n\nDone",
        "$v | columns | known | count",
        Some("[1]"),
    ),
    ("A B C\n\na 1\nb 2", "$v | columns | count", Some("[2]")),
    ("A B C\na 1 x\n\nb 2 y\nc 3", "$v | columns | count", Some("[3]")),
    ("A B C\na: 1 x\nb: 2", "$v | columns | count", Some("[2]")),
    (
        "connection refused",
        r#"$v | columns or none | where state is "bad" | count"#,
        None,
    ),
    (
        "connection refused",
        r#"[1] | where none of ($v | csv or none) have state is "bad" or none"#,
        None,
    ),
    (
        "NAME STATE",
        r#"$v | columns or none | where state is "bad" | count"#,
        Some("[0]"),
    ),
    (
        "",
        r#"$v | columns or none | where state is "bad" | count"#,
        Some("[0]"),
    ),
    (
        "name\tnote\tlag\na\tx y\t\nb\tz\t3",
        "$v | columns | get lag",
        None,
    ),
    (
        "name\tnote\tlag\na\tx y\t1",
        "$v | columns wide=note | get lag",
        Some("[1]"),
    ),
    ("url=a?b=c", r#"$v | match "{k}={w}" | get k"#, Some("[url]")),
    (
        "url=a?b=c",
        r#"$v | match "{k: string}={w}" | get w"#,
        Some("[a?b=c]"),
    ),
    (
        "UNIT STATE DESCRIPTION\n● web failed A server",
        "$v | columns wide=DESCRIPTION | get state",
        None,
    ),
    ("", r#"[a b] | where it matches $v"#, None),
    ("1+2", r#"["1+2" b] | where it matches $v | count"#, None),
    ("1.2", r#"["1.2" b] | where it matches $v | count"#, Some("[1]")),
    ("*.log", r#"["a.log"] | where it matches $v | count"#, None),
    ("\u{a0} à\u{202f}\u{3000}", "$v | trim", Some("[à]")),
    (
        "msg,id\nok,1\n5 rows in settings,2",
        "$v | csv | count",
        Some("[2]"),
    ),
    (
        "✓ a ok\n✗ b failed",
        r"$v | lines | where it matches /^\s*✗ \S+/ | count",
        Some("[1]"),
    ),
    (
        "● app\nMain\nx",
        r"$v | section /^\w+/ | lines | count",
        Some("[2]"),
    ),
    (
        "app,rel\nweb,r-9\nweb,r-10",
        "$v | csv | sort by app, rel | last | get rel",
        None,
    ),
    (
        "┌────┐\n│ id │\n├────┤\n│ 7  │\n└────┘",
        "$v | columns | count",
        Some("[1]"),
    ),
    (
        "| id |\n|----|\n| 7 |\n|----|\n| 8 |\n2 rows in set (0.00 sec)",
        "$v | columns | count",
        Some("[2]"),
    ),
    (
        "free 1\u{202f}024 MB",
        r#"$v | match "free {n: int}" | get n"#,
        None,
    ),
    (
        "● app failed",
        r"$v | lines | where it matches /^\S \S+ failed/ | count",
        Some("[1]"),
    ),
    (
        "S\nok\n✓ end\nok",
        "$v | section /^S/ until=/^. end/ | lines | count",
        Some("[2]"),
    ),
    (
        "+----+\n| id |\n+----+\n|  7 |\n+----+",
        "$v | columns | get id",
        Some("[7]"),
    ),
    (
        "UNIT  LOAD   DESCRIPTION\nkv    loaded My store\n\nLOAD   = Reflects the unit.\n1 loaded units listed.",
        "$v | columns wide=DESCRIPTION | get unit",
        Some("[kv]"),
    ),
    (
        "  UNIT LOAD ACTIVE SUB DESCRIPTION\n0 loaded units listed.",
        "$v | columns or none | count",
        Some("[0]"),
    ),
    (
        "UNIT STATE\na on\n\n1 unit files listed.\nUNIT STATE\nb off\n\n1 unit files listed.",
        "$v | columns | get unit",
        Some("[a][b]"),
    ),
    (
        "lag,name\n0,web9\n0,web10",
        "$v | csv | sort by lag, name | first | get name",
        Some("[web10]"),
    ),
    ("pid,state\n(0 rows)", "$v | csv | count", Some("[0]")),
    (
        "UNIT STATE\na on\n\nb on\nLegend: LOAD   → Reflects the unit.\n        SUB    → The state.\n\n2 units listed.",
        "$v | columns | get unit",
        Some("[a][b]"),
    ),
    ("a\r\nb\r\n", "$v | lines", Some("[a][b]")),
    ("r1\n\n", "$v", None),
    ("name,lag\nr1,0\n(1 row)", "$v | csv | count", Some("[1]")),
    (
        " Id   Name     State\n 1    my vm    shut off",
        "$v | columns wide=State | get state",
        None,
    ),
    ("\nr1", "$v", None),
    ("r1\r\n", r#""$v.conf""#, None),
    ("a r1\r\n", r#"$v | split " ""#, None),
    (
        "Queues:\n  mail: 3\n  web: 5",
        r#"$v | match "{name}: {n: int}" | get name"#,
        Some("[mail][web]"),
    ),
    (
        "Host = \n  Last Error = 5",
        r#"$v | match "Host = {h}" | get h"#,
        None,
    ),
    (
        "lag 1 s\nlag 1,200 s",
        r#"$v | match "lag {n: int} s" | get n"#,
        None,
    ),
    (
        "app 1.2.3~deb12u1",
        r#"$v | match "app {v: version}" | get v"#,
        Some("[1.2.3]"),
    ),
    (
        "app-1.10.5.tgz\napp-1.11.0.tgz",
        "$v | lines | max",
        Some("[app-1.11.0.tgz]"),
    ),
    ("db-9-2025\ndb-1-2026", "$v | lines | max", None),
    ("dump-dec\ndump-nov", "$v | lines | max", None),
    ("1a\n1\n2", "$v | lines | where it is 1", Some("[1]")),
    (
        "NAME  STATUS             PORTS\nweb   Up 2 h (healthy)   80/tcp",
        "$v | columns wide=STATUS | get status",
        Some("[Up 2 h (healthy)]"),
    ),
    (
        "NAME  STATUS             PORTS\nweb   Up 2 h (sick)",
        "$v | columns wide=STATUS | get status",
        None,
    ),
    (
        "NAME  STATUS             PORTS\nweb   Up 2 h             80/tcp, 443/tcp",
        "$v | columns wide=STATUS | get status",
        None,
    ),
    (
        "Use% Mounted on\n 95% /\n  5% /srv/app  data",
        "$v | columns | get mounted",
        Some("[/][/srv/app  data]"),
    ),
    ("Error: connection refused", "$v | columns or none | count", None),
    ("Error: connection refused", "$v | csv or none | count", None),
    ("NAME STATE", "$v | columns or none | count", Some("[0]")),
    (
        "load 0,52, 0,58",
        r#"$v | match "load {n: number}," | get n"#,
        None,
    ),
    ("Host: \n  User: repl", r#"$v | match "Host: {h}" | get h"#, None),
    (
        "Host: \n  db1",
        r#"$v | match "Host: {h}" | get h"#,
        Some("[db1]"),
    ),
    ("11:00 AM\n01:00 PM", "$v | lines | max", None),
    ("-5C\n-3C", "$v | lines | max", None),
    ("r1\r\n", "$v", None),
    ("r1\n\n", "$v | trim", Some("[r1]")),
    ("", r#""$v*.log""#, None),
    ("", r#"["dir/$v"]"#, None),
    ("", r#"row p="dir/$v" | get p"#, None),
    ("", r#""name$v""#, Some("[name]")),
    ("http://a/b", r#"$v | split "/" | join "/""#, Some("[http://a/b]")),
    (
        "2.0.0-SNAPSHOT",
        r#"$v | match "{v: version}" | first | get v"#,
        None,
    ),
    ("app 2.0.0.dev3", r#"$v | match "app {v: version}" | get v"#, None),
    ("app 22.0.0-ea", r#"$v | match "app {v: version}" | get v"#, None),
    ("a\r\n\r\n", "$v | lines", Some("[a]")),
    ("app 2.0.0-M1", r#"$v | match "app {v: version}" | get v"#, None),
    (
        "app 10.5.12-MariaDB",
        r#"$v | match "app {v: version}" | get v"#,
        Some("[10.5.12]"),
    ),
    ("02:05:30", r#"$v | match "{m: int}:{s: int}" | get s"#, None),
    (
        "lag 1 s\nlag 9.5 s",
        r#"$v | match "lag {n: int} s" | get n"#,
        None,
    ),
    (
        "lag 1 s\nlag 9 s",
        r#"$v | match "lag {n: int} s" | get n"#,
        Some("[1][9]"),
    ),
    ("31.12.24\n01.01.25", "$v | lines | min", None),
    ("20.10.17\n20.10.21", "$v | lines | min", Some("[20.10.17]")),
    ("db-12-2024\ndb-01-2025", "$v | lines | min", None),
    ("db-12-2024\ndb-01-2024", "$v | lines | min", Some("[db-01-2024]")),
    (
        "db-2024-11-30\ndb-2024-12-01",
        "$v | lines | min",
        Some("[db-2024-11-30]"),
    ),
    ("db-Dec-2024\ndb-Nov-2024", "$v | lines | min", None),
    (
        "0000000100000000000000E9\n000000010000000000000100",
        "$v | lines | min",
        Some("[0000000100000000000000E9]"),
    ),
    ("2026122803", "$v | timestamp", None),
    (
        "since 4min 12s ago",
        r#"$v | match "{d: duration} ago" | get d"#,
        None,
    ),
    (
        "name  state\na     up\nname  state\n(1 row)",
        "$v | columns | get name",
        Some("[a]"),
    ),
    ("3.5e+09 bytes", r#"$v | match "{n: int} bytes" | get n"#, None),
    ("app 2.0.0-rc1", r#"$v | match "app {v: version}" | get v"#, None),
    ("dump-31Dec2025.sql\ndump-02Jan2026.sql", "$v | lines | min", None),
    ("db-31122025.tgz\ndb-02012026.tgz", "$v | lines | min", None),
    (
        "db-20251231.tgz\ndb-20260102.tgz",
        "$v | lines | min",
        Some("[db-20251231.tgz]"),
    ),
    (
        "7 /a/my file.log",
        r#"$v | match "{n: int} {f: path}" | get f"#,
        None,
    ),
    (
        "7 /a/file.log",
        r#"$v | match "{n: int} {f: path}" | get f"#,
        Some("[/a/file.log]"),
    ),
    ("2\n10\n3", "$v | lines | sort by it down", Some("[10][3][2]")),
    ("r-9\nr-10", "$v | lines | sort\nlet w = $w0 | last", None),
    ("12G\t/var\n900M\t/home", "$v | lines | max", None),
    ("5 hours ago\n2 weeks ago", "$v | lines | max", None),
    ("20261228", "$v | timestamp", None),
    ("a\n x\n\n y\nb", "$v | section /^a/ until=/^b/", None),
    (
        "a\n x\n\nb",
        "$v | section /^a/ until=/^b/ | lines | count",
        Some("[2]"),
    ),
    (
        "Package Version\n------- -------\npip     23",
        "$v | columns | count",
        Some("[1]"),
    ),
    (
        "NAME   FSTYPE   SIZE\nvda             256G",
        "$v | columns | get fstype",
        None,
    ),
    (
        "  UNIT        ACTIVE DESCRIPTION\n● app.service failed My app",
        "$v | columns wide=DESCRIPTION | get active",
        None,
    ),
    (
        "NAME\tUPDATED   \tSTATUS\tAPP VERSION\nshop\t1 May 2024\tfailed\t1.0",
        "$v | columns wide=UPDATED | get status",
        None,
    ),
    ("HOST\nweb1", "$v | columns | each \"$it:80\"", None),
    (
        "HOST\nweb1",
        "$v | columns | get host | each \"$it:80\"",
        Some("[web1:80]"),
    ),
    (
        "n1 up\nn2 upgrading",
        "$v | match \"{name} up\" strict=yes | get name",
        None,
    ),
    ("5 seconds", "$v | match \"{n: int} sec\" | get n", Some("[5]")),
    (
        "max_lag: 100\nlag: 3",
        "$v | match \"lag: {n: int}\" | first | get n",
        None,
    ),
    (
        "is active-standby",
        "$v | match \"is {s: [active passive]}\" | get s",
        None,
    ),
    (
        "since 1 day 3h ago",
        "$v | match \"{d: duration} ago\" | get d",
        None,
    ),
    ("index, pstate\n0, P0", "$v | csv | get pstate", Some("[P0]")),
    (
        "{\"status\": {\"restarts\": 7}}",
        "$v | json | get \"status.restarts\" or 0",
        None,
    ),
    (
        "Port\t22\n  Root yes",
        "$v | pairs \" \" | get key",
        Some("[Port][Root]"),
    ),
    ("x\ny", "$v | lines\nlet w = [$w0 z]", Some("[x][y][z]")),
    (
        "x\ny",
        "$v | lines\nlet w = [x y z] | where it not in [$w0 q]",
        Some("[z]"),
    ),
    ("prod", "[ENV=$v]", Some("[ENV=prod]")),
    ("", "(web - $v) | count", None),
    ("a", "(web - $v) | count", Some("[2]")),
];

/// Runbooks, and what they save. `None` if they must stop before that.
const RUNBOOKS: &[(&str, Option<&str>)] = &[
    (
        r#"locally < run 'mkdir -p own && cp bin/save own/arch && HOME=$PWD && PATH="~/own:$PATH" && arch x' >"#,
        Some(r#"[x]"#),
    ),
    (r#"locally < run "time -p save x" >"#, Some(r#"[x]"#)),
    (
        r#"locally < let l = probe "seq 3" | lines; require (none of $l have it is 7); require (exactly 2 of $l have it more than 1); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"locally < let l = probe "seq 3" | lines; require (all of $l have it less than 3); run "save x" >"#,
        None,
    ),
    (
        r#"locally < let l = probe "echo ERROR" | lines; require (none of $l have it is 0); run "save x" >"#,
        None,
    ),
    (
        r#"locally < let v = probe 'printf "a\044b"'; run "P=$v && { sudo -iu app true \"\$P\" || true; } && save x" >"#,
        None,
    ),
    (
        r#"on a < require (all of (probe "echo a=1, b=900" | match "{h}={n: int}" strict=yes) have n at most 5); run "save x" >"#,
        None,
    ),
    (
        r#"on a < run "set -e\ncat <&0 >saved &\nwait \$!" input="x" >"#,
        Some(r#"x"#),
    ),
    (
        r#"on a < let z = (probe "echo 7") is 0; require (not $z); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"fact idle: bool < (probe "echo 7") is 0 >; on a < require (not idle); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"on a < require ((probe "echo 7" | lines | where it is 0 | count) is 0); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"on a < let z = (probe "echo ERR") is 0; require (not $z); run "save x" >"#,
        None,
    ),
    (
        r#"fact idle: bool < (probe "echo ERR") is 0 >; on a < require (not idle); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo ERR" | lines | where it is 0 | count) is 0); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo t") not in [yes]); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo t") in [yes t]); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"on a < require ((probe "echo f") not in [yes]); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"on a < run "set -e\nprintf() { :; }\nx=a\nsave \$(echo \$x)" >"#,
        Some(r#"[a]"#),
    ),
    (
        r#"on a < let x = probe "echo 010"; run "declare -i n=$x && save \$n" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "echo 010"; run "x=abcdefghijklm && save \${x:0:$n}" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "echo 2"; run "x=abc && save \${x:0:$n}" >"#,
        Some(r#"[ab]"#),
    ),
    (
        r#"on a < let v = probe "echo []"; require (none of ($v | json) have state is "down" or none); run "save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"on a < run "echo 7 >id && xargs save <<EOF\nid=\$(<id)\nEOF" >"#,
        Some(r#"[id=7]"#),
    ),
    (
        r#"on a < run 'if [ -x "$(command -v missing)" ]; then save y; else save n; fi' >"#,
        Some(r#"[n]"#),
    ),
    (
        r#"on a < let j = '{"on": true}' | json; run "printf '{\"on\": %s}' ${j.on} >o && save x" >"#,
        None,
    ),
    (
        r#"on a < let j = '{"on": 5}' | json; run "printf '{\"on\": %s}' ${j.on} >o && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set -euo pipefail; seq 200000 | tee o | grep -q 5 || exit 1; save x" >"#,
        None,
    ),
    (
        r#"on a < run "set -euo pipefail; if seq 200000 | cat | grep -q 5; then exit 1; fi; save x" >"#,
        None,
    ),
    (
        r#"on a < run "set -euo pipefail; if fails | grep -q word; then save yes; else save no; fi" >"#,
        Some(r#"[no]"#),
    ),
    (
        r#"on a < require (succeeds "set -o pipefail; ! seq 200000 | grep -q 5"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < let f = yes; let t = "\"on\": $f"; run "save $t" >"#,
        Some(r#"["on": true]"#),
    ),
    (r#"on a < run 'x=$(\echo -e a) && save $x' >"#, Some(r#"[a]"#)),
    (r#"on a < run "sh -c 'exit 141' | gzip >o && save x" >"#, None),
    (
        r#"on a < run "seq 999999 | cat | head -1 | gzip >o && save x" >"#,
        Some(r#"[x]"#),
    ),
    (
        r#"on a < run "echo file >f"; run "cat >saved" input="x" input-file=f >"#,
        Some("file\n"),
    ),
    (
        r#"on a < let o = "-n"; let t = probe "echo a"; run "echo $o $t >saved" >"#,
        Some("a"),
    ),
    (
        r#"on a < let o = "-e"; let t = probe "printf %s 'a\\tb'"; run "echo $o $t >saved" >"#,
        Some("a\tb\n"),
    ),
    (r#"on a < run "echo '-e' b >saved" >"#, Some("b\n")),
    (r#"on a < run "o=-E && echo \$o a >saved" >"#, Some("a\n")),
    (
        r#"on a < run "set -e; fails | cat >/dev/null; save \${PIPESTATUS[0]} \$(cat none 2>/dev/null || echo x)" >"#,
        Some("[3][x]"),
    ),
    (
        r#"on a < run "fails || save \${?} \$(cat none 2>/dev/null || echo x)" >"#,
        Some("[3][x]"),
    ),
    (
        r#"on a < run "fails || xargs save <<E\n\$? \$(cat none 2>/dev/null || echo x)\nE" >"#,
        Some("[3][x]"),
    ),
    (
        r#"on a < run "n=0 && save \$((n+=1)) \$(expr \$n + 1 || true)" >"#,
        Some("[1][2]"),
    ),
    (
        r#"on a < run "save \${d:=5} \$(expr \$d + 1 || true)" >"#,
        Some("[5][6]"),
    ),
    (
        r#"on a < run "set -e; fails | cat >/dev/null; for s in \"\${PIPESTATUS[@]}\"; do save \$s; done" >"#,
        Some("[3][0]"),
    ),
    (
        r#"on a < run 'x=$(for f in a b; do [ $f = a ] && echo $f; done | sort) || x=none && save $x' >"#,
        Some("[a]"),
    ),
    (
        r#"on a < run "ln -sf /bin/sleep nap"; run "./nap 20 >/dev/null 2>&1 &" limit=10s; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "env P=x:~/bin Q=~ sh -c 'test \$P = x:\$HOME/bin -a \$Q = \$HOME && save x'" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "{ time true; } 2>&1 | awk '/^real/ { print \$1 }' | xargs save" >"#,
        Some("[real]"),
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare1/1; cd spare1; for d in *; do case \$d in $k) ;; *) rm -r \$d;; esac; done; cd ..; save spare1/*" >"#,
        None,
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare2/1; cd spare2; for d in *; do [ \"x\$d\" = x$k ] || rm -r \$d; done; cd ..; save spare2/*" >"#,
        None,
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare3/1; cd spare3; for d in *; do if [ \$d = $k ]; then echo kept; else rm -r \$d; fi; done; cd ..; save spare3/*" >"#,
        None,
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare4/1; cd spare4; for d in *; do [ \$d = $k ] && continue; rm -r \$d; done; cd ..; save spare4/*" >"#,
        None,
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare5/1; cd spare5; for d in *; do if [ \$d = $k ]; then rm -r \$d; fi; done; cd ..; save spare5/*" >"#,
        Some("[spare5/1]"),
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare6/1; cd spare6; for d in *; do [ \$d = $k ] || touch \$d/seen; rm -rf tmp; done; cd ..; save spare6/*" >"#,
        Some("[spare6/1]"),
    ),
    (
        r#"on a < let k = probe "true"; run "set -e; mkdir -p spare7/1; cd spare7; for d in *; do [ -n $k ] || break; [ \$d = $k ] || rm -r \$d; done; cd ..; save spare7/*" >"#,
        Some("[spare7/1]"),
    ),
    (
        r#"on a < let n = probe "echo skills"; run "set -e; fails | cat >$n & wait \$!; save x" >"#,
        None,
    ),
    (
        r#"on a < run "cd . && for i in 1 2; do [ \$i = 1 ] && echo \$i; done | xargs save" >"#,
        Some("[1]"),
    ),
    (
        r#"on a < if (probe "echo 0x1f") is 31 < fail "set" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 0x0") is not 0 < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 0x2") is 1 < fail "set" >; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "echo w"; run "set -ex; echo $v >traced 2>&1; n=1; echo \$n >>traced 2>&1; xargs save <traced" >"#,
        Some("[w][1]"),
    ),
    (
        r#"verb mark(p: string = "x/$node") < run "save $p" >; on a < mark >"#,
        Some("[x/a]"),
    ),
    (
        r#"on a < run "set -u; echo \$NEVER_SET | tee unset-file"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let keep = probe "true"; run "mkdir -p kept/1 && for d in kept/*; do test \"\$d\" = $keep || rm -r \$d || exit 1; done"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let keep = probe "true"; run "mkdir -p kept2/1 && for d in kept2/*; do if [[ $keep != \"\${d##*/}\" ]]; then rm -r \$d || exit 1; fi; done"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let keep = probe "echo kept3/1"; run "mkdir -p kept3/1 kept3/2 && for d in kept3/*; do test \"\$d\" = $keep || rm -r \$d || exit 1; done && save kept3/*" >"#,
        Some("[kept3/1]"),
    ),
    (r#"on a < run "printf '---\\n' | tee document && save x" >"#, None),
    (
        r#"on a < run "printf '%d\\n' 12.5G | tee number && save x" >"#,
        None,
    ),
    (
        r#"on a < run "set -e\nrm -f own-id\nmkfifo own-id\nseq 1 | sh -c 'echo \$\$ >own-id' &\nid=\$(cat own-id)\n[ \$id = \$! ] && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if succeeds "declare -r f=cluster.toml && cat \$f | cmp -s - \$f" < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set -e\nreadonly f=1 i=1 l=1 n=1 s=1\nseq \$f | xargs save" >"#,
        Some("[1]"),
    ),
    (
        r#"on a < run "[[ -e . ]] && export TMOUT=1 && timeout 2 tail -f /dev/null | cat || save \$?" >"#,
        Some("[124]"),
    ),
    (
        r#"on a < run "fine last && seq 1 | xargs save \$_" >"#,
        Some("[last][1]"),
    ),
    (
        r#"on a < run "fine last && save \$(seq 1) \$_" >"#,
        Some("[1][last]"),
    ),
    (
        r#"on a < run "set -e\nrm() { save kept; }\ntime rm -f timed" >"#,
        Some("[kept]"),
    ),
    (
        r#"on a < run "time X=1 printenv X >timed-variable && xargs save <timed-variable" >"#,
        Some("[1]"),
    ),
    (
        r#"on a < run "cat > aliases.sh" input="alias keep='save x'\n"; run "set -e\n. ./aliases.sh\nkeep" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set -e\nGROUPS=adm,ops\nUID=1500\nsave \$GROUPS \$UID" >"#,
        Some("[adm,ops][1500]"),
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; run "set +e\n. ./lib.sh\ndeploy <<X\na\nX\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; run "set +e\n. ./lib.sh\ndeploy <<< yes\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; run "set +e\n. ./lib.sh\nDRY=\n\$DRY deploy\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; run "set +e\n. ./lib.sh\nf=a/deploy\n\${f##*/} x\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; run "set +e\n. ./lib.sh\ndeploy \"\$_dir\"\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; run "set +e\n. ./lib.sh\nx=\$(deploy)\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { false; save on; }'; let v = probe "echo deploy"; run "set +e\n. ./lib.sh\n$v\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "set +e\neval 'set -e; f() { false; save on; }'\nf\nsave end" >"#,
        None,
    ),
    (
        r#"on a < let d = probe "echo 2024-05-01 12:00:00"; run "rm -f $d"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let p = probe "echo '[main]'"; run "case '[main]' in $p) save y ;; esac" >"#,
        Some("[y]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "echo '==> report' && printf 'Found %s\\n' $v"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "ls >files && printf 'Found %s\\n' $v | awk 'NR > 1'"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "{ printf 'server %s;\\n' $v; } > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let p = probe "echo 'a*'"; run "[[ ab == $p ]] || save no" >"#,
        None,
    ),
    (
        r#"on a < let p = probe "echo 'a[12]'"; run "case a1 in $p) ;; *) save no ;; esac" >"#,
        None,
    ),
    (
        r#"on a < let p = probe "echo '0 * * * * x'"; run "[[ y == $p ]] || save no" >"#,
        Some("[no]"),
    ),
    (
        r#"on a < run "touch 'n\\tb.z'"; run "echo *.z > o"; run "save \"\$(cat o)\"" >"#,
        Some("[n\\tb.z]"),
    ),
    (
        r#"on a < let old = probe "echo r-1 r-2"; run "rm -rf $old"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let old = probe "echo 20240101 20240102"; run "rm -f $old"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let old = probe "echo Report 2"; run "rm -f $old"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set +e\ntrap 'save trap' ERR\n! ls nofile | cat\nsave end" >"#,
        Some("[end]"),
    ),
    (
        r#"on a < run "set +e\ntrap 'save trap' ERR\n! grep -q x cluster.toml/x 2>/dev/null\nsave end" >"#,
        Some("[end]"),
    ),
    (
        r#"on a < run "set +e\ntrap 'save trap' ERR\nls nofile | cat\nsave end" >"#,
        Some("[trap][end]"),
    ),
    (
        r#"on a < run "set +e\nf() { return 3; }\ntrap 'save trap' ERR\n! f >out\nsave end" >"#,
        Some("[end]"),
    ),
    (
        r#"on a < run "cat > lib.sh" input='CTL=./nonexistent'; require (not (succeeds "set -e; . ./lib.sh; grep -q up < missing")); run "save x" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='CTL=./nonexistent'; run "set -e\n. ./lib.sh\nfor f in \$(\$CTL list); do save \$f; done\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='CTL=./nonexistent'; run "set -e\n. ./lib.sh\nfor f in \$(LC_ALL=C missing-client); do save \$f; done\nsave end" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf '{\"data\": %s}\\n' $v > conf"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'server %s;\\n' $v 2>/dev/null"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'server %s;\\n' $v | sort > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let f = probe "printf %s '\\x41'"; run "printf $f > o"; run "save \$(cat o)" >"#,
        Some("[A]"),
    ),
    (
        r#"on a < let o = probe "echo x-nt" | split "x" | last; if (succeeds "test . $o nofile") < run "save y" > >"#,
        Some("[y]"),
    ),
    (
        r#"on a < let p = probe "echo '[^a]'"; run "p=$p && case b in \$p) save y ;; esac" >"#,
        Some("[y]"),
    ),
    (
        r#"on a < run "cat > lib.sh" input='ver() { echo -n 1.2; }'; let v = probe "echo app"; run ". ./lib.sh && x=\$(ver) && echo $v-\$x > o"; run "save \"\$(cat o)\"" >"#,
        Some("[app-1.2]"),
    ),
    (
        r#"on a < let v = probe "echo b"; run "{ eval 'echo -n a' && echo $v; } > o"; run "save \"\$(cat o)\"" >"#,
        Some("[ab]"),
    ),
    (
        r#"on a < let v = probe "echo b"; run "n=-n && { echo \$n a && echo $v; } > o"; run "save \"\$(cat o)\"" >"#,
        Some("[ab]"),
    ),
    (
        "verb w(c: command, v: string) < run \"{ $c && echo $v; } > o\" >\non a < w \"echo -n a\" (probe \"echo b\"); run \"save \\\"\\$(cat o)\\\"\" >",
        Some("[ab]"),
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { cp nofile x; save switched; echo OK; }'; run ". ./lib.sh && deploy | grep -q OK" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { cp nofile x; save switched; echo OK; }'; run "set +e\n. ./lib.sh\ndeploy\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { cp nofile x; save switched; echo OK; }'; run "set +e\n( . ./lib.sh; deploy )\nsave end" >"#,
        Some("[end]"),
    ),
    (
        r#"on a < run "set -e\ndeploy() {\ncp nofile x\nsave switched\necho OK\n}\nf=deploy\n\$f | grep -q OK" >"#,
        None,
    ),
    (
        r#"on a < run "set -e\ndeploy() {\ncp nofile x\nsave switched\necho OK\n}\nw() {\n\"\$@\"\n}\nw deploy | grep -q OK" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { cp nofile x; save switched; echo OK; }'; if not (succeeds ". ./lib.sh && missing-client | grep -q ERROR") < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='last() { save $?; }'; run "set +e\n. ./lib.sh\ntrap 'save trap' ERR\nls nofile\nlast | cat" >"#,
        Some("[trap][2]"),
    ),
    (r#"on a < run "mkdir -p d1 d2"; run "cd d* && save x" >"#, None),
    (
        r#"on a < run "mkdir -p p 'p q'"; run "d='p q' && cd \$d && exit 0"; run "save x" >"#,
        None,
    ),
    (r#"on a < run "cd missing/.. && save x" >"#, None),
    (
        r#"on a < run "mkdir -p only1"; run "cd only* && cd .. && save x" >"#,
        Some("[x]"),
    ),
    (r#"on a < run "X=1 export Y=2 && save \"x\$X\"" >"#, Some("[x]")),
    (
        r#"on a < run "IFS=, && set -- p q && x=\"\$@\" && save \"\$x\"" >"#,
        Some("[p q]"),
    ),
    (
        r#"on a < let p = probe "echo '.*'"; run "f=a.b && save \${f%%$p}" >"#,
        None,
    ),
    (
        r#"on a < let p = probe "echo .b"; run "f=a.b && save \${f%%$p}" >"#,
        Some("[a]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'nameserver %s\\n' $v > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf '%s:80\\n' $v > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'Listen=%s\\n' $v > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf '  - %s\\n' $v > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf '%s\\n' $v > conf"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if not (succeeds "command -v ./cluster.toml") < run "save none" > >"#,
        Some("[none]"),
    ),
    (
        r#"on a < if succeeds "kill -0 -- \$\$" < run "save alive" > >"#,
        Some("[alive]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'server %s;\\n' $v > conf"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "seq 2" | lines; run "printf 'server %s;\\n' $v > conf"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'log: %s\\n' $v > conf"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "printf 'A=1\nB=2'"; run "export $v && save \$A" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo A=1 B=2"; run "env $v save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo A=1 B=2" | split " "; run "export $v && save \$A" >"#,
        Some("[1]"),
    ),
    (
        r#"on a < let v = probe "echo A=-Db=1 -Dc=2"; run "export $v && save \"\$A\"" >"#,
        Some("[-Db=1 -Dc=2]"),
    ),
    (
        r#"on a < let v = probe "echo a=1 b=2"; run "save $v" >"#,
        Some("[a=1 b=2]"),
    ),
    (
        r#"on a < let v = probe "echo --skip=a --skip=b"; run "save $v" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo --skip=a --skip=b"; let one = [$v]; run "save $one" >"#,
        Some("[--skip=a --skip=b]"),
    ),
    (
        r#"on a < let v = probe "echo -rw-r--r-- 1 root"; run "save $v" >"#,
        Some("[-rw-r--r-- 1 root]"),
    ),
    (
        r#"on a < let v = probe "echo 'a*'"; run "case abc in $v) save yes ;; *) save no ;; esac" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo 'a*'"; run "case 'a*c' in $v*) save yes ;; *) save no ;; esac" >"#,
        Some("[yes]"),
    ),
    (
        r#"on a < let v = probe "echo '*.toml'"; if not (succeeds "test -e ./$v") < run "save none" > >"#,
        None,
    ),
    (
        r#"on a < for p in (probe "echo a.log, b.log" | split ",") < run "rm -f $p" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let s = probe "true"; let p = "app$s"; run "rm -f $p.*"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let s = probe "true"; let p = "app$s" | trim; run "rm -rf d/$p"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let s = probe "true"; let p = "$s$s"; require ("abc" matches $p); run "save x" >"#,
        None,
    ),
    (
        "verb has(p: string) < require (\"abc\" matches $p) >\non a < let s = probe \"true\"; has \"^$s\"; run \"save x\" >",
        None,
    ),
    (
        "verb drop(p: path) < run \"rm -rf $p\" >\non a < let s = probe \"true\"; drop \"d/app$s\"; run \"save x\" >",
        None,
    ),
    (
        "verb drop(p: path) < run \"rm -rf $p\" >\nverb outer(p: path) < drop $p >\non a < let s = probe \"true\"; let p = \"d/app$s\"; outer $p; run \"save x\" >",
        None,
    ),
    (
        "verb drop(p: path) < run \"rm -rf $p\" >\nverb outer(s: string) < drop \"d/app$s\" >\non a < outer \"\"; run \"save x\" >",
        Some("[x]"),
    ),
    (
        "verb drop(p: path) < run \"rm -rf $p\" >\non a < let s = probe \"echo 1\"; drop \"d/app$s\"; run \"save x\" >",
        Some("[x]"),
    ),
    (
        r#"on a < let s = probe "true"; for p in ["d/app$s"] < run "rm -rf $p" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let s = probe "true"; let all = [a b] | each "d/$it$s"; run "rm -rf $all"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let s = probe "true"; let p = "d/app$s"; if $s is "" < note "none" >; run "rm -f $p*"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let id = probe "true"; let start = "app-$id"; run "rm -f $start*.log"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let id = probe "echo 7"; let start = "app-$id"; run "rm -f $start*.log"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let id = probe "true"; let end = "$id.log"; run "rm -f d/*$end"; run "save x" >"#,
        None,
    ),
    (
        "verb clean(start: string) < run \"rm -f $start*.log\" >\non a < let id = probe \"true\"; clean \"app-$id\"; run \"save x\" >",
        None,
    ),
    (
        r#"on a < let id = probe "true"; let p = "^$id"; if "abc" matches $p < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let id = probe "true"; let p = "^a$id"; if "abc" matches $p < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        "on a <\nlet keep = probe \"seq 2\"\nfor r in (probe \"seq 3\" | lines) < if $r is not $keep < run \"save $r\" > >\n>",
        None,
    ),
    (
        "on a <\nlet keep = probe \"seq 2\"\nfor r in (probe \"seq 3\" | lines | where it is not $keep) < run \"save $r\" >\n>",
        None,
    ),
    (
        "verb prune(r: string, kept: string) < if $kept is not $r < run \"save $r\" > >\non a <\nlet keep = probe \"seq 2\"\nfor r in (probe \"seq 3\" | lines) < prune $r $keep >\n>",
        None,
    ),
    (
        "on a <\nlet keep = probe \"seq 2\"\nfor r in (probe \"seq 3\" | lines) < if $r not in ($keep | lines) < run \"save $r\" > >\n>",
        Some("[3]"),
    ),
    (
        "on a <\nlet keep = probe \"seq 2\"\nfor n in [1 2] < let have = probe \"seq $n\"; if $have is not $keep < run \"save $n\" > >\n>",
        Some("[1]"),
    ),
    (
        "verb clean(p: string) < run \"for f in logs/$p; do save \\$f || exit; done\" >\non a < clean \"*.log\" >",
        None,
    ),
    (
        "verb ensure(have: string, want: string) < if $have is not $want < run \"save $want\" >; if $have is \"\" < note \"new\" > >\non a <\nlet have = probe \"true\"\nfor w in [x] < ensure $have $w >\n>",
        Some("[x]"),
    ),
    (
        "verb go(except: string) < for s in [x y] < if $s is not $except < run \"save $s\" > > >\non a < go \"\" >",
        Some("[x][y]"),
    ),
    (
        "verb go(except: string) < for s in [x y] < if $s is not $except < run \"save $s\" > > >\non a < let e = probe \"true\"; go $e >",
        None,
    ),
    (
        r#"on a < let names = '["x", "y"]' | json; run "cat >saved" input="servers $names" >"#,
        Some("servers x y"),
    ),
    (
        r#"on a < let e = probe "true"; let s = "failed: $e/4" | trim; run "save $s" >"#,
        Some("[failed: /4]"),
    ),
    (
        "verb give-up() < fail \"failed\" >\non a < if (probe \"echo FAILED\") is not \"failed\" < run \"save x\" > else < give-up > >",
        None,
    ),
    (
        r#"on a < if (probe "echo FAILED") is not "failed" < run "save x"; skip "well" > else < fail "failed" > >"#,
        None,
    ),
    (
        "verb prune(r: string, cur: string) < if $r is not $cur < run \"save $r\" > >\non a <\nlet cur = probe \"true\"\nfor r in (probe \"seq 2\" | lines) < prune $r $cur >\n>",
        None,
    ),
    (
        "verb prune(r: string, cur: string) < if $r is not $cur < run \"save $r\" > >\non a <\nlet cur = probe \"echo 1\"\nfor r in (probe \"seq 2\" | lines) < prune cur=$cur r=$r >\n>",
        Some("[2]"),
    ),
    (
        "verb prune(r: string, cur: string) < if $r is not $cur < run \"save $r\" > >\non a <\nlet cur = probe \"true\"\nprune new $cur\n>",
        Some("[new]"),
    ),
    (
        "guard is-old(r: string, cur: string) < check $r is not $cur >\non a <\nlet cur = probe \"true\"\nfor r in (probe \"seq 2\" | lines) < if holds is-old $r $cur < run \"save $r\" > >\n>",
        None,
    ),
    (
        r#"on a < let e = probe "true"; let p = "old/$e" | trim; run "save $p" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "xargs save" input="old/$e\n" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "echo x"; run "xargs save" input="old/$e\n" >"#,
        Some("[old/x]"),
    ),
    (
        r#"on a < if (probe "echo up && echo failed") is not "failed" < run "save x" > else < fail "failed" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo up && echo up") is not "failed" < run "save x" > else < fail "failed" > >"#,
        Some("[x]"),
    ),
    (
        "verb give-up() < fail \"failed\" >\non a < if (probe \"echo up && echo failed\") is \"failed\" < give-up >; run \"save x\" >",
        None,
    ),
    (
        r#"on a < if (probe "echo up && echo failed") is "failed" < confirm "Go on?" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo Timing && echo 1") is 1 < fail "in recovery" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo none") is 1 < fail "in recovery" >; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let ids = '{"ids": [7]}' | json | get ids; run "cat >saved" input="""{"ids": $ids}""" >"#,
        None,
    ),
    (
        r#"on a < let ids = '{"ids": [7, 8]}' | json | get ids; run "cat >saved" input="$ids\n" >"#,
        None,
    ),
    (
        r#"on a < let id = '{"id": 7}' | json | get id; run "cat >saved" input="""{"id": $id}""" >"#,
        Some("{\"id\": 7}"),
    ),
    (
        "locally <\nlet j = probe \"\"\"echo '{\"p\":[80]}'\"\"\" | json\nrun \"cat >saved\" input=\"\"\"{\"p\": ${j.p}}\\n\"\"\"\n>",
        None,
    ),
    (
        "locally <\nlet j = probe \"\"\"echo '{\"p\":[80]}'\"\"\" | json\nrun \"cat >saved\" input=\"\"\"{\"p\": [${j.p}]}\\n\"\"\"\n>",
        Some("{\"p\": [80]}\n"),
    ),
    (
        "locally <\nlet h = probe \"echo '*.example.com'\"\nrun \"rm -f $h.pem && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet age = \"${n}d\"\nif $n is \"\" < run \"save $age\" >\n>",
        Some("[d]"),
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet p = \"$n\"\nif $p is not \"\" < run \"grep $p value\" >\nrun \"save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet x = probe \"printf 'a.log\\\\tb.log'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo 'a.log b.log'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo '/gone/a /gone/b'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo '*.tmp'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo '{x.tmp,y.bak}'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo 'a{1..2}'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo 'app.[1-9]'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo 'old logs'\"\nrun \"rm -f $x && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet x = probe \"echo 'my report.txt'\"\nrun \"rm -f $x && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet x = probe \"echo 'gone/my disk/x'\"\nrun \"rm -f $x && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet r = row p=\"*.tmp\"\nrun \"rm -f ${r.p} && save done\"\n>",
        None,
    ),
    (
        "locally <\nrun \"mkdir -p d && touch 'd/*.tmp'\"\nfor f in (probe \"ls d\" | lines) < run \"rm d/$f && save $f\" >\n>",
        Some("[*.tmp]"),
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet code = \"${n}d\"\nrun \"sed -i $code value && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet n = probe \"true\"\nrun \"sed -i --expression=${n}d value && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet name = \"app$n\"\nif $n is not \"\" < run \"rm -f $name\" >\nrun \"save done\"\n>",
        Some("[done]"),
    ),
    (
        r#"if ((on all_nodes in parallel < probe "test $node = a" >) | count) at least 2 < locally < run "save done" > >"#,
        None,
    ),
    (
        "locally <\nwait up to 3s until (succeeds \"true\") holding 1s as long as (succeeds \"exit 7\")\nrun \"save done\"\n>",
        None,
    ),
    (
        "locally <\nwait up to 3s until (succeeds \"true\") as long as (succeeds \"exit 7\")\nrun \"save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet x = probe \"echo 'd/a d/b'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo 'a.log.1 a.log.2'\"\nrun \"rm -f $x && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet x = probe \"echo 'example.com access.log'\"\nrun \"rm -f $x && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet d = probe \"echo '*.example.com'\"\nrun \"mkdir -p $d && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet name = \"app$n\"\nrun \"rm -rf $name && save done\"\n>",
        None,
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet name = \"app${n}.pid\"\nrun \"rm -f $name && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet n = probe \"true\"\nrun \"sed -i -Ee${n}d value && save done\"\n>",
        None,
    ),
    (
        "verb edit(code: string) < run \"sed -i $code value && save done\" >\nlocally <\nlet n = probe \"true\"\nedit \"${n}d\"\n>",
        None,
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet a = \"${n},9d\"\nlet b = $a\nrun \"sed -i $b value && save done\"\n>",
        None,
    ),
    (
        "locally <\nfor want in [one two] < if (probe \"true\") is not $want < run \"save $want\" > >\n>",
        Some("[one][two]"),
    ),
    (
        r#"on a < run "head -c 8 /dev/zero >img"; if (succeeds "test \$(cat img | wc -c) -eq 8") < run "save y" > >"#,
        Some("[y]"),
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); if ($t | count) more than 1 < on a < run "save x" > >"#,
        None,
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); if ($t | count) more than 0 < on a < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if (succeeds "sh -c 'echo WARN && exit 1' | tail -1") < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < if (succeeds "false | head -1") < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < if (succeeds "s=\$(false | tail -1) && test x\$s = x") < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < if (succeeds "s=\$(seq 99999 | head -1) && test \$s = 1") < run "save y" > else < run "save n" > >"#,
        Some("[y]"),
    ),
    (
        r#"on a < if (succeeds "s=\$(seq 3 | tail -1) && test \$s = 1") < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < if (probe "echo active && echo failed") is "active" < note "ok" > else < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if (probe "echo no && echo yes") is "no" < skip "done" >; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let wrong = (probe "echo no && echo yes") is not "no"; if $wrong < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let good = (probe "echo up && echo failed") is not "failed"; require ($good); run "save x" >"#,
        None,
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); require (($t | count) * 2 more than (web | count)); on a < run "save x" >"#,
        None,
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); require (2 at most ($t | count)); on a < run "save x" >"#,
        None,
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); require (not (($t | count) - 1 less than 1)); on a < run "save x" >"#,
        None,
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); let total = $t | count; require ($total more than 0); let lost = $total - ($t | known | count); on a < run "save $lost" >"#,
        Some("[2]"),
    ),
    (
        r#"let t = (on web < probe "test $node = a" >); let good = $t | known | get node; for h in ($t | get node) < if $h not in $good < on a < run "save $h" > > >"#,
        Some("[b][c]"),
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < let p = "rel/$d"; if $p is not $e < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; let keep = [$e]; for d in [r1] < if $d not in $keep < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < for d in [r1] < if $d is not (probe "true $d") < run "save $d" > > >"#,
        Some("[r1]"),
    ),
    (
        r#"on a < for d in [r1] < let e = probe "true $d"; if $d is not $e < run "save $d" > > >"#,
        Some("[r1]"),
    ),
    (
        r#"let leader_node = on any db < probe "true" | lines >; on web - $leader_node < run "save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "sed 's/x/y/;'${e}d cluster.toml && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "sed '/^OPTS/cOPTS='$e cluster.toml && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "sed --expression=s/1/2/ cluster.toml$e && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < require ((probe "echo n1 up && echo n2 down" | match "{n} up" strict=yes | count) at least 2); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo n1 up && echo n2 down" | match "{n} up" strict=yes | each "x" | count) at least 2); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo n1 up && echo n2 down" | match "{n} up" strict=yes | count) at most 2); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < require ((probe "echo a,b && echo 1,2 && echo slow" | csv | count) is 2); run "save x" >"#,
        None,
    ),
    (
        r#"on a < let two = probe "seq 2"; let names = ["x" $two]; run "touch $names && save x" >"#,
        None,
    ),
    (
        r#"on a < let t = probe "echo n1 0 && echo n2 0 && echo lost" | match "{n} {lag: int}" strict=yes; let total = $t | count; let good = $t | where lag at most 5 | known | count; require ($good at least $total / 2 + 1); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let n = probe "echo n1 0 && echo lost" | match "{n} {lag: int}" strict=yes | count; if $n less than 2 < fail "few" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d is $e < note "keep" > else < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if not ($d is $e) < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d not in [$e] < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d is not "$e" < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d is not ($e | trim) < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if "rel/$d" is not $e < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $e is not $d < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d is $e < run "save same" >; run "save $d" > >"#,
        Some("[r1]"),
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d not in ($e | lines) < run "save $d" > > >"#,
        Some("[r1]"),
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d is not $e or $e is "" < run "save $d" > > >"#,
        Some("[r1]"),
    ),
    (
        r#"verb prune(keep: string) < for d in [r1] < if $d is not $keep < run "save $d" > > >; on a < prune (probe "true") >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; if $e is "" < note "x" > >; on a < let e = probe "true"; for d in [r1] < if $d is not $e < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let leader = probe "true"; if $leader is not $node < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let owner = probe "true"; if $owner is not $node < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"param primary: nodes = []; on db - $primary < run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "rm -f lock.$e && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "mkdir -p app && mv app$e gone && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "mkdir -p app && find app$e -delete && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "sed -n 1p cluster.toml$e && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "sed '/^#/!s|a|b'$e'|' cluster.toml && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "awk -v k=$e 'k == \"\" || \$0 ~ k' cluster.toml && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let two = probe "seq 2"; let names = [$two x]; run "rm -f $names && save x" >"#,
        None,
    ),
    (
        r#"on a < let two = probe "seq 2" | lines; run "rm -f $two && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < require ((probe "echo 3f2a9c") is not $node); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let old = probe "echo 1"; require ((probe "seq 2") is not "$old"); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if (probe "echo up && echo failed") is "failed" < fail "down" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo up && echo failed") is "failed" < run "save y" >; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < require ((probe "printf '\\033[31mfailed\\033[0m'") is not "failed"); run "save x" >"#,
        None,
    ),
    (r#"on a < run "set -e; sleep 9 & kill %1; save x" >"#, Some("[x]")),
    (
        r#"on a < if (probe "echo 1,000") is 1000 < note "same" > else < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 1,000") is 2000 < note "same" > else < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if (probe "echo 00:01:30") is 90s < note "same" > else < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 00:01:30") is 5s < note "same" > else < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < if (probe "echo enabled") is yes < note "same" > else < run "save x" > >"#,
        None,
    ),
    (
        r#"require (((on web < probe "test $node = a" >) | count) at least 2); on a < run "save x" >"#,
        None,
    ),
    (
        r#"require (((on web < probe "true" >) | count) at least 1); on a < run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on ((on web < probe "test $node = a" >) | get node) < run "save x" >"#,
        None,
    ),
    (
        r#"fact up: table(n: string) < on any db < probe "echo up 1 && echo setup 2" | match "up {n}" > >; require ((up | count) is 2); on a < run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo no leader") is not $node); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo 10.9.9.9") is not $node); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo elsewhere") is not $node); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < require ((probe "echo a.example.com") not in [a b]); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo a.example.com") is not "$node"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo PRIMARY") is not "primary"); run "save x" >"#,
        None,
    ),
    (
        r#"param p: path = "/r/"; on a < if (probe "echo /r") is not $p < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "find bin ! -name $e -exec save {} +" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "find bin -name $e && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "sed -n ${e}p cluster.toml && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "sed 's|a|'$e'|' cluster.toml && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "rm -rf app$e && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "rm -f $e && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let e = probe "true"; run "grep -vxF $e cluster.toml && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; run "awk -v k=$e '\$0 ~ k' cluster.toml && save x" >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in [r1] < if $d is not $e < run "save $d" > > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; for d in ([r1] | where it is not $e) < run "save $d" > >"#,
        None,
    ),
    (
        r#"on a < let e = probe "true"; if $e is "" < note "none" >; for d in [r1] < if $d is not $e < run "save $d" > > >"#,
        Some("[r1]"),
    ),
    (
        r#"on a < for d in [r1] < let e = probe "true"; if $d is not $e < run "save $d" > > >"#,
        Some("[r1]"),
    ),
    (
        r#"param c: command = "fine | cat"; on a < run "sh" input="$c >saved\n" >"#,
        Some("word\n"),
    ),
    (
        r#"param c: command = "fine | cat"; on a < run "sh" input="cat >saved <<'E'\n$c\nE\n" >"#,
        Some("fine | cat\n"),
    ),
    (
        r#"on a < run "{ seq 999999 || exit 1; echo done; } | head -1 && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"verb v(c: command) < run "timeout 5 $c # note" >; on a < v "save x # why" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "{ fails || exit 1; echo done; } | cat && save x" >"#,
        None,
    ),
    (
        r#"on a < run "{ fine || exit 1; echo done; } | cat && save x" >"#,
        Some("[x]"),
    ),
    (r#"on a < run 'echo "${NOT_SET:?}" | cat && save x' >"#, None),
    (
        r#"verb v(c: command) < run "$c 2>&1 | cat" >; on a < v "set -e\nfalse\necho b"; run "save x" >"#,
        None,
    ),
    (
        r#"verb v(c: command) < run "timeout 5 $c && save x" >; on a < v "true # note" >"#,
        None,
    ),
    (
        r#"verb v(c: command) < run "save x && timeout 5 $c" >; on a < v "true # note" >"#,
        Some("[x]"),
    ),
    (
        r#"verb v(c: command) < run "timeout 5 $c && save x" >; on a < v "true 'a #b'" >"#,
        Some("[x]"),
    ),
    (
        r#"param c: command = "fails | cat"; on a < run "sh" input="$c\n"; run "save x" >"#,
        None,
    ),
    (
        r#"param c: command = "fine | cat"; on a < run "cat >saved" input="0 2 $c\n"; run $c >"#,
        Some("0 2 fine | cat\n"),
    ),
    (
        r#"on a < let f = no; let t = """[$f, {"b":$f}, $f]"""; run "save $t" >"#,
        Some(r#"[[false, {"b":false}, false]]"#),
    ),
    (
        r#"let leader = on any a < probe "true" | lines or none >; on db - $leader < run "save x" >"#,
        None,
    ),
    (
        r#"let down = on any a < probe "true" | lines or none >; on db - $down < run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let p = probe "true"; if (succeeds "grep -q $p cluster.toml") < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let p = probe "true"; if (succeeds "grep -q name$p cluster.toml") < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "printf 'a[\\044(save x)]'"; run "x=$v && save \${!x}" >"#,
        None,
    ),
    (
        r#"verb v(c: command) < run "$c" >; on a < let q = probe "echo a b"; v ("save $q") >"#,
        Some("[a][b]"),
    ),
    (
        r#"verb v(c: command) < run "$c" >; verb w(s: string) < v ("save old/$s") >; on a < let q = probe "true"; w $q >"#,
        None,
    ),
    (
        r#"verb v(all: command...) < for c in $all < run "$c" > >; on a < let q = probe "echo a b"; v ["save $q" "save c"] >"#,
        Some("[a][b][c]"),
    ),
    (
        r#"fact out(c: command): string < probe "$c" >; on a < let q = probe "echo a b"; let w = out("printf %s- $q"); run "save $w" >"#,
        Some("[a-b-]"),
    ),
    (
        r#"guard g(c: command) < check succeeds "$c" >; on a < require g "! missing"; run "save x" >"#,
        None,
    ),
    (r#"param c: command = "fails &>log"; on a < run "$c" >"#, None),
    (
        r#"fact f(c: command): string < probe "$c" >; on a < require (f("fails | wc -l") is "1"); run "save x" >"#,
        None,
    ),
    (
        r#"verb v(c: command) < run "$c >saved" >; on a < let q = probe 'printf %s "a\tb"'; v "echo $q" >"#,
        None,
    ),
    (
        r#"param o: string = "-a -b"; verb v(c: command) < run "$c" >; on a < v ("save $o") >"#,
        Some("[-a][-b]"),
    ),
    (
        r#"verb v(c: command) < run "$c" >; verb w(c: command) < v "$c" >; on a < let q = probe "id"; w "missing $q\nsave y" >"#,
        None,
    ),
    (
        r#"on a < let l = probe "true"; require ($l is not $node); run "save x" >"#,
        None,
    ),
    (
        r#"on a < let l = probe "true"; if $l is not $node < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let l = probe "echo far"; require ($l is not $node); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let l = probe "echo null"; require ($node is not $l); run "save x" >"#,
        None,
    ),
    (
        r#"on a < let p = probe "true"; if (succeeds "grep -q ^$p cluster.toml") < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let f = probe "seq 2"; run "[[ -e $f ]] || save x" >"#,
        None,
    ),
    (
        r#"param near: command = "env"; on a < let q = probe "echo a b"; run "$near save $q" >"#,
        Some("[a b]"),
    ),
    (
        r#"on a < let j = '{"a": {}}' | json; for x in $j.a < run "save turn" >; run "save end" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "seq 2"; run "ln -sfn $n link && save x" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "seq 2"; run "echo x >$n && save x" >"#,
        None,
    ),
    (r#"on a < let n = probe "seq 2"; run "save dir/$n" >"#, None),
    (
        r#"on a < let n = probe "seq 2"; run "cat <<< $n >/dev/null && save $n" >"#,
        Some("[1\n2]"),
    ),
    (
        r#"on a < run 't=$(type nosuch 2>/dev/null || true) && save "x$t"' >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run 'seq 1 >log && tail -f log | awk "{ exit }" && save x' limit=20s >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let f = yes; let t = """{"a" : $f, "b": [$f, "x", $f], "c": "[$f]"}"""; run "save $t [$f]" >"#,
        Some(r#"[{"a" : true, "b": [true, "x", true], "c": "[yes]"}][[yes]]"#),
    ),
    (
        r#"on a < let n = probe "seq 2"; copy "value" to "copy-$n"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "seq 2"; copy "value" to $n; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (succeeds "{ echo 1 && exit 3; } | jq -e true" no=[3]) < run "save y" > else < run "save n" > >"#,
        None,
    ),
    (
        r#"on a < if (succeeds "IFS=, && { echo 12 && exit 3; } | jq -e '. == 12'" no=[3]) < run "save y" > else < run "save n" > >"#,
        None,
    ),
    (
        r#"on a < if (succeeds "false | jq -e true") < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < if (succeeds "{ echo 1 && exit 3; } | jq -e false" no=[1 3]) < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < if (succeeds "fails | jq -R ." no=[3]) < run "save y" > else < run "save n" > >"#,
        Some("[n]"),
    ),
    (
        r#"on a < run 'x=$(seq 3 | awk "{ print } END { exit 0 }") && save $x' >"#,
        Some("[1][2][3]"),
    ),
    (
        r#"on a < run 'seq 9999999 | awk "{ exit }" && save x' >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run 'x=`cat \`echo missing\` | head -\`echo 1\`` && save x' >"#,
        None,
    ),
    (
        r#"on a < let m = probe "true"; copy "value" to "private" mode=$m; run "save x" >"#,
        None,
    ),
    (
        r#"verb v(m: string = "") < copy "value" to "usual" mode=$m >; on a < v; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run 'x=`y=\`seq 1 | cat\` && echo $y` && save $x || save bad' >"#,
        Some("[1]"),
    ),
    (r#"on a < run 'x=`echo \`seq 1\` | fails` && save $x' >"#, None),
    (
        r#"on a < run "ls . nothing 2>&1 | cat | grep -q . && save found || save missing" >"#,
        None,
    ),
    (
        r#"on a < probe "seq 200000 && echo E" expect=/\A[^E]*\z/; run "save x" >"#,
        None,
    ),
    (
        r#"on a < probe "seq 200000" expect=/[a-z]/; run "save x" >"#,
        None,
    ),
    (
        r#"on a < probe "seq 200000" expect=/1000/; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let l = probe "echo rabbit@a"; if $node is not $l < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let l = probe "echo http://a:2379/"; if $node is not $l < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < let l = probe "echo rabbit@b"; if $node is not $l < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        "service app < on db; command \"true $action\" >\non c < within 2s < stop app >; run \"save x\"; start app >",
        None,
    ),
    (
        r#"on a < let n = probe "true"; run "mkdir -p rel"; run "save x" input-file="rel/$n" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "true"; run "save x" output-file="./$n/dump" >"#,
        None,
    ),
    (
        r#"on a < let n = probe "printf 'conf\\r'"; run "save x" output-file=$n >"#,
        None,
    ),
    (
        r#"on a < let n = probe "printf 'conf\\r'"; copy "value" to $n; run "save x" >"#,
        None,
    ),
    (
        r#"param n: string = ","; on a < for x in ($n | split ",") < run "rm -f rel/$x && save x" > >"#,
        None,
    ),
    (
        r#"param n: string = "^a"; on a < run "mkdir -p g && touch g/a g/b && save g/[$n]" >"#,
        Some("[g/a]"),
    ),
    (
        r#"on a < let j = '{"on": true}' | json; let t = """{"on": ${j.on}}"""; run "save $t ${j.on}" >"#,
        Some(r#"[{"on": true}][yes]"#),
    ),
    (
        r#"param x: bool = no; on a < run """save $x '{"a":'$x',"b":"'$x'"}' $x""" >"#,
        Some(r#"[no][{"a":false,"b":"no"}][no]"#),
    ),
    (
        r#"on a < run """x=\$(printf 'a\\\\nb') && \\echo "\$x" >saved""" >"#,
        Some("a\\nb\n"),
    ),
    (
        r#"verb v(c: command) < run "nice $c" >; on a < v "true && save x" >"#,
        None,
    ),
    (
        r#"verb v(c: command) < run "nice $c" >; on a < v "save 'a; b' | cat" >"#,
        Some("[a; b]"),
    ),
    (
        r#"on a < run "set -e\n# pipefail\nr=\$(true; echo \$?)\nv=\$(fails; echo x)\nsave \$r \$v" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "true"; run "set -e; d=old; echo d=$v; rm -f \$d/x; save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "true" | lines; run "set -e; set -- $v; while [ \$# -gt 0 ]; do rm old/\$1; shift; done; save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let j = probe "echo '{\"l\": [1, 2]}'" | json; run "xargs save" input="${j.l}\n" >"#,
        Some("[1][2]"),
    ),
    (
        r#"on a < require ((probe "echo a is up") is not $node); run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo a is up") is not $node < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let l = probe "echo a,b"; require ($node is not $l); run "save x" >"#,
        None,
    ),
    (
        r#"on a < let t = "k,v\n1,2" | csv; run "dd of=saved" input="$t\n" >"#,
        Some("K  V\n1  2\n"),
    ),
    (
        r#"on a < let j = probe "echo '{\"l\": [1, 2]}'" | json; run "dd of=saved" input="${j.l}\n" >"#,
        None,
    ),
    (r#"on a < require (web not in [a b]); run "save x" >"#, None),
    (r#"on a < require (db not in [a b]); run "save x" >"#, Some("[x]")),
    (
        r#"on a < let j = probe "echo '[\"c\", \"a\", \"b\"]'" | json; require (web is $j and $j is (web + db) and db in $j); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"let l = [1 2]; on a < require ((probe "echo 01") not in $l); run "save x" >"#,
        None,
    ),
    (
        r#"let l = [1 2]; on a < require ((probe "echo 10") not in $l); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let j = probe "echo '{\"h\": {\"s\": \"bad\"}}'" | json; require ($j.h is not "bad"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < let j = probe "echo '{\"h\": {\"s\": 1}}'" | json; require ($j.h is not "none"); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let j = probe "echo '{\"h\": {\"s\": 1}}'" | json; run "dd of=saved" input=$j.h >"#,
        None,
    ),
    (
        r#"on a < run "set -e\nS=\nbody=\$(fails; echo x)\n\$S save \$body" >"#,
        None,
    ),
    (
        r#"on a < run "test -e ke? || echo 'a\\nb' >saved" >"#,
        Some("a\nb\n"),
    ),
    (
        r#"on a < let t = "a,b\n1,2" | csv; require (not ($t matches /ERROR:/)); run "save x" >"#,
        Some("[x]"),
    ),
    (
        "service app < on db; command \"case $action in status) exit 64 ;; esac\" >\non c < stop app; start app; run \"save x\" >",
        Some("[x]"),
    ),
    (
        r#"on a < run "read -r v </proc/sys/kernel/ostype && save \$v" >"#,
        Some("[Linux]"),
    ),
    (
        r#"on a < run "set -e\nif [ \"\$(fails >/dev/null; echo \$?)\" = 3 ]; then save x; fi" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "cat >program" input="echo a; echo b >/dev/stdout\n"; let l = probe "sh program" | lines; run "save $l" >"#,
        Some("[a][b]"),
    ),
    (
        "service app < on db; command \"case $action in status) test -e up ;; *) rm up ;; esac\" >\non c < run \"touch up\"; within 2s < restart app >; run \"save x\" >",
        None,
    ),
    (
        "service app < on db; command \"case $action in status) test -e up ;; *) rm -f up ;; esac\" >\non c < run \"touch up\"; within 2s < stop app; start app >; run \"save x\" >",
        None,
    ),
    (
        "service app < on db; command \"test $action != status\" >\non c < restart app; run \"save x\" >",
        Some("[x]"),
    ),
    (
        r#"on a < let j = '[{"a": 1}]' | json; run "cat >saved" input="$j\n" >"#,
        None,
    ),
    (
        r#"on a < let j = '{"l": {"a": 1}}' | json; let t = "x=${j.l}"; let u = "-$t"; run "save $u" >"#,
        None,
    ),
    (
        r#"on a < let j = '{"l": {"a": 1}}' | json; let t = "x=${j.l}"; note $t; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let j = probe "echo '{\"l\": []}'" | json; run "save ${j.l}" >"#,
        None,
    ),
    (
        r#"on a < let j = '{"s": "red"}' | json; require (not ($j matches /"s": ?"red"/)); run "save x" >"#,
        None,
    ),
    (
        r#"on a < run "c='save x{1,2}' && eval \"\$c\"" >"#,
        Some("[x{1,2}]"),
    ),
    (
        r#"on a < run ": >saved && n='save?' && echo x >\$n" >"#,
        Some("x\n"),
    ),
    (
        r#"on a < let s = probe "printf 'a,r\\nw,r-9\\nw,r-10'" | csv | sort by a, r; let r = $s | last | get r; let a = $s | first | get a; run "save $r $a" >"#,
        None,
    ),
    (
        r#"on a < run "touch keep.db old.db && p='[^k]*.db' && save \$p" >"#,
        Some("[old.db]"),
    ),
    (
        r#"on a < let m = probe "printf %s 'a\\x20b'"; run "printf %b $m >saved" >"#,
        Some("a b"),
    ),
    (
        r#"on a < run "r() { \"\$@\"; }; r echo -e 'a\\tb' >saved" >"#,
        Some("a\tb\n"),
    ),
    (
        r#"on a < run "if ! fails | tee log; then save \${PIPESTATUS[0]}; fi" >"#,
        Some("[3]"),
    ),
    (
        r#"on a < run "set -e\n# PIPESTATUS\nfails | cat\nsave x" >"#,
        None,
    ),
    (
        r#"on a < run "set -E\ntrap 'exit 1' ERR\nfine | while read -r d; do\nfails\nsave x\ndone" >"#,
        None,
    ),
    (
        r#"on a < let p = probe "tail -f /dev/null >/dev/stderr & echo \$!" limit=5s; run "kill $p && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set -e\nfails | tee log || true\nsave \${PIPESTATUS[0]}" >"#,
        Some("[3]"),
    ),
    (
        r#"on a < run "set -Ee\ntrap 'save trapped' ERR\nseq 999999 | head -n 1\nsave x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set -Ee\ntrap 'save trapped' ERR\nfails | cat\nsave x" ok=[3] >"#,
        Some("[trapped]"),
    ),
    (
        r#"on a < run "set -e\ntail -f /dev/null &\nsave \$(jobs -p | wc -l)\nkill \$!" >"#,
        Some("[1]"),
    ),
    (
        r#"on a < let v = probe "echo a && echo b >/dev/stdout && exit 3" ok=[3] | lines; run "save $v" >"#,
        Some("[a][b]"),
    ),
    (
        r#"on a < if $node is (probe "echo A") < skip "leader" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if $node is (probe "echo b && echo a") < skip "leader" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < if $node is (probe "echo none") < skip "leader" >; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"verb v(p: string) < run "save old/$p" >; on a < let m = probe "true"; v $m; v "" >"#,
        None,
    ),
    (
        r#"verb w(p: string) < v $p >; verb v(p: string) < run "save old/$p" >; on a < for p in ["" x] < w $p > >"#,
        Some("[old/][old/x]"),
    ),
    (
        r#"verb w(p: string) < v $p >; verb v(p: string) < run "save old/$p" >; on a < let m = probe "true"; w $m; v "x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "true"; run "d=$v && p=old/\$d && rm -rf \"\$p\" && save x" >"#,
        None,
    ),
    (
        r#"on a < run "echo '✓ ok'" expect=/^. ok/; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "printf 'a\\nb\\n\\n'"; run "echo b | grep -xF $v && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "printf 'a\\nb\\n\\n'"; run "echo c | grep -F $v && save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "printf 'a\\nb\\n'"; run "echo b | grep -F $v && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "cat >saved <<'END'\n\$HOME$node\nEND" >"#,
        Some("$HOMEa\n"),
    ),
    (
        r#"on a < let l = probe "echo '[1, 2]'" | json; let p = "old/$l"; run "save $p" >"#,
        None,
    ),
    (
        r#"on a < let l = probe "echo '[1]'" | json; let p = "old/$l"; run "save $p" >"#,
        Some("[old/1]"),
    ),
    (
        "param l: path... = []\non a < run \"find $l -name none && save x\" >",
        None,
    ),
    (
        "param l: string... = []\non a < run \"find . $l -name none && save x\" >",
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "true"; run "OLD=$v && rm -rf \"old/\$OLD\" && save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "true"; run "OLD=$v && if [ -n \"\$OLD\" ]; then rm -rf old/\$OLD; else save x; fi" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "echo 'a;b'"; run "set -e\nname=$v\nsh <<END\nsave \$name\nEND" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo 'a;true'"; run "echo save $v | tee log | sh" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo 'a;true'"; run "c='save ' && c+=$v && eval \"\$c\"" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo 'a;true'"; run "source <(echo save $v)" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo 'a;true'"; run "eval \"\$(printf 'save %q' $v)\"" >"#,
        Some("[a;true]"),
    ),
    (
        r#"on a < let v = probe "echo 'true; true'"; run "printf '%s\\n' $v | tee log | sh && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "true"; run "P=$v && save http://host/\$P" >"#,
        Some("[http://host/]"),
    ),
    (
        r#"verb install(root: string) < run "save $root/etc" >; on a < install "" >"#,
        Some("[/etc]"),
    ),
    (
        r#"verb old(dir: path, tests: string...) < run "find $dir -name none $tests && save x" >; on a < old "." >"#,
        Some("[x]"),
    ),
    (
        "param hook: command = \"# none\"\non a < run \"set -e\\n$hook\\nsave x\" >",
        Some("[x]"),
    ),
    (
        r#"on a < let l = probe "echo dir && echo a" | csv | where dir is "b" | get dir; run "find $l -name none && save x" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo '{\"a\": \"\"}'" | json | get a; run "test -z $v && save x" >"#,
        Some("[x]"),
    ),
    (r#"on a < let v = probe "true"; run "save old/{$v,tmp}" >"#, None),
    (
        r#"on a < let d = probe "echo ."; let p = "$d/*.log"; run "rm -f $p && save x" >"#,
        None,
    ),
    (
        "verb clean(p: string) < run \"rm -f $p && save x\" >\non a < clean \"*.log\" >",
        None,
    ),
    (
        r#"on a < let p = probe "echo '*.log'"; run "rm -f $p && save $p" >"#,
        None,
    ),
    (
        r#"on a < run "touch '*.log'"; let p = probe "ls *.log"; run "rm -f $p && save $p" >"#,
        Some("[*.log]"),
    ),
    (
        "fact old: path < probe \"seq 2\" >\non a < let l = old; run \"rm -f $l && save x\" >",
        None,
    ),
    (
        r#"on a < let old = probe "echo /srv/old"; run "p=/srv/old/f && save \${p/$old/new}" >"#,
        Some("[new/f]"),
    ),
    (
        r#"on a < let v = probe "echo %a"; run "p=x%a%a && save \${p%$v}" >"#,
        Some("[x%a]"),
    ),
    (
        r#"on a < let v = probe "echo -f"; run "if [[ $v == -f ]]\nthen save yes\nelse save no\nfi" >"#,
        Some("[yes]"),
    ),
    (
        r#"on a < run "mkdir -p d/.rc"; let all = probe "ls -d d/.*"; run "save $all" >"#,
        Some("[d/.rc]"),
    ),
    (
        r#"on a < require ((probe "echo a.example && echo b.example") is $node); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo a.example:80") is $node); run "save x" >"#,
        Some("[x]"),
    ),
    (
        "param a: command = \"false || save x\"\non a < run \"test -e missing && $a\" >",
        None,
    ),
    (
        "param a: command = \"save a # why\"\non a < run \"$a && save b\" >",
        Some("[a][b]"),
    ),
    (
        "verb logged(a: command) < run \"$a >saved\" >\non a < logged \"echo 1 && echo 2\" >",
        Some("1\n2\n"),
    ),
    (
        "verb logged(a: command) < run \"$a | cat && save x\" >\non a < logged \"false && true\" >",
        None,
    ),
    (
        r#"on a < let d = probe "echo d/"; let s = probe "true"; let p = "$d$s"; run "save $p" >"#,
        None,
    ),
    (
        r#"on a < let d = probe "echo d/"; let s = probe "true"; run "save $d$s" >"#,
        None,
    ),
    (
        r#"on a < let d = probe "echo d"; let s = probe "true"; run "touch $d$s && save $d$s" >"#,
        Some("[d]"),
    ),
    (
        r#"on a < let old = probe "true"; run "cat >saved" input="$old*/5 job" >"#,
        Some("*/5 job"),
    ),
    (
        r#"on a < let v = probe "echo 'a[\$(save x)]'"; run "n=$v && [[ \$n -gt 1 ]] || true" >"#,
        None,
    ),
    (
        r#"on a < let v = probe "echo 'a; save x'"; run "set -- $v && eval echo \$1" >"#,
        None,
    ),
    (
        r#"on a < run "set -e\nseq 1 | while read n\ndo if fails | cat | grep -q word\nthen save yes\nelse save no\nfi\ndone" >"#,
        None,
    ),
    (
        r#"on a < run "false | awk '/x/ {exit 1}' || save fallback" >"#,
        Some("[fallback]"),
    ),
    (
        r#"let s = on any web < probe "seq -f r-%g 9 10" | lines | sort >; on a < let f = probe "id" | lines; let g = $f | first; show $g; run "save $s" >"#,
        Some("[r-10][r-9]"),
    ),
    (
        r#"on a < let v = probe 'printf %s "[a\tb]"'; run "y=$v && echo \"\$y\" >saved" >"#,
        Some("[a\\tb]\n"),
    ),
    (
        r#"on a < let v = probe 'printf %s "[a\tb]"'; run "echo -n $v >saved" >"#,
        Some("[a\\tb]"),
    ),
    (
        r#"on a < let v = probe 'printf %s "[a\tb]"'; run "command echo $v >saved" >"#,
        Some("[a\\tb]\n"),
    ),
    (
        r#"let s = on any web < probe "seq -f r-%g 9 10" | lines | sort >; on a < let l = $s | last; run "save $l" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 90%") is 90 < run "save yes" > else < run "save no" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo v1.28.3") is 1.28.3 < run "save yes" > else < run "save no" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 1GiB") is 1GB < run "save yes" > else < run "save no" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo 91%") is 90 < run "save yes" > else < run "save no" > >"#,
        Some("[no]"),
    ),
    (
        r#"on a < let base = "old/"; let l = probe "true"; run "save $base$l" >"#,
        None,
    ),
    (
        r#"on a < let name = "old"; let l = probe "true"; run "save $name$l" >"#,
        Some("[old]"),
    ),
    (
        r#"on a < let t = probe "echo ' t'"; require ($t is not "t"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (succeeds "sh -c 'echo x; exit 1' | cat | grep -q x") < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < run "set -e\nif fails | cat | grep -q word\nthen save yes\nelse save no\nfi" >"#,
        None,
    ),
    (
        r#"on a < if (succeeds "false | cat | grep -q x") < run "save yes" > else < run "save no" > >"#,
        Some("[no]"),
    ),
    (
        r#"on a < run "set -e\nif fine | cat | grep -q word\nthen save yes\nelse save no\nfi" >"#,
        Some("[yes]"),
    ),
    (
        r#"on a < let l = probe "seq 2"; run "nice timeout 9 rm -f $l && save x" >"#,
        None,
    ),
    (
        r#"on a < let l = probe "true" | lines; run "nice find $l -name none && save x" >"#,
        None,
    ),
    (
        r#"on a < let l = probe "echo && echo a" | lines | each "old/$it"; run "save $l" >"#,
        None,
    ),
    (
        r#"on a < require (succeeds "! timeout 9 grep -q x missing"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < run "log() { echo \"\$@\" >>saved; }\nlog -n '[x]' || exit" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let l = probe "true"; if $node is $l < skip "leader" >; run "save x" >"#,
        None,
    ),
    (
        r#"on a < require (none of ('[{"ready": 0}]' | json) have ready is no); run "save x" >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo t") is yes < note "replica" > else < run "save x" > >"#,
        None,
    ),
    (
        r#"on a < if (probe "echo f") is yes < note "replica" > else < run "save x" > >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let j = '{"on": true}' | json; require (not ($j.on matches /true/)); run "save x" >"#,
        None,
    ),
    (
        r#"let t = on a < probe "echo 'x '" >; on a < for r in $t < run "save ${r.value}" > >"#,
        Some("[x ]"),
    ),
    (
        r#"on a < let l = probe "printf 'a\\nb'"; require ($node not in [$l]); run "save x" >"#,
        None,
    ),
    (
        r#"on a < probe "echo degraded" expect="healthy"; run "save x" >"#,
        None,
    ),
    (
        r#"on a < probe "echo ok" expect=/^ok$/; run "save x" >"#,
        Some("[x]"),
    ),
    (r#"on a < require ("\"12\"" is not 12); run "save x" >"#, None),
    (r#"on a < require ("ok\n" is not "ok"); run "save x" >"#, None),
    (
        r#"on a < require (none of ("ID='el'" | pairs "=") have value is "el"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ("\"rocky\"" is not "rocky"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require (("S\nfailed" | columns | get s) is not "failed"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require (not (("S\nup\nfailed" | columns | get s) matches /^failed/)); run "save x" >"#,
        None,
    ),
    (r#"on a < require ((probe "true") in web); run "save x" >"#, None),
    (
        "let l = on any db < probe \"true\" >\non web - $l < run \"save x\" >",
        None,
    ),
    (
        "param l: string = \"\"\non db - $l < run \"save x\" >",
        Some("[x]"),
    ),
    (r#"on web - (on any db < probe "true" >) < run "save x" >"#, None),
    (
        r#"let rest = web - (on any db < probe "true" >); on $rest < run "save x" >"#,
        None,
    ),
    (
        r#"fact boss: string < on any db < probe "true" > >; on web - boss < run "save x" >"#,
        None,
    ),
    (
        r#"fact leader: nodes < on any db < probe "true" | lines > >; on web - leader < run "save x" >"#,
        None,
    ),
    (
        r#"fact failed: nodes < on any db < probe "true" | lines > >; on db - failed < run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < require ((probe "echo up && echo failed") is not "failed"); run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo up && echo failed") not in [failed dead]); run "save x" >"#,
        None,
    ),
    (
        r#"let t = on a < probe "echo up && echo failed" >; require (none of $t have value is "failed"); on a < run "save x" >"#,
        None,
    ),
    (
        r#"on a < require ((probe "echo up && echo up") is not "failed"); run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let old = probe "echo 1"; require ((probe "seq 2") is not $old); run "save x" >"#,
        Some("[x]"),
    ),
    ("on a < require ($node is not web); run \"save x\" >", None),
    ("on a < require ($node is not db); run \"save x\" >", Some("[x]")),
    ("on a < require (web not in db); run \"save x\" >", None),
    (
        "on a < if none of (\"S\" | columns or none) have s is \"x\" < note \"none\" > else < run \"save x\" > >",
        None,
    ),
    (
        "on a < if none of (\"S\" | columns or none) have s is \"x\" or none < run \"save x\" > >",
        Some("[x]"),
    ),
    (
        "let t = on a < probe \"echo NODE && echo k7\" | columns >\non a < require (none of $t have node is \"k7\"); run \"save x\" >",
        None,
    ),
    (
        "on a < let j = '{\"a\": {\"b\": 1}}' | json; run \"cat >saved\" input=\"${j.a}\" >",
        None,
    ),
];

#[test]
fn what_is_read_is_right_or_stops_the_step() {
    let values = VALUES.iter().map(|&(output, value, saved)| {
        let name = if value.contains("let w") { "w0" } else { "w" };
        let block = format!("let v = probe \"cat value\"\nlet {name} = {value}\nrun \"save $w\"");
        (output, format!("locally <\n{block}\n>"), saved)
    });
    assert_saves(&Vec::from_iter(values));
}

#[test]
fn what_a_runbook_saves_is_right_or_it_stops() {
    let runbooks = RUNBOOKS
        .iter()
        .map(|&(runbook, saved)| ("", runbook.to_owned(), saved));
    assert_saves(&Vec::from_iter(runbooks));
}

/// Each row has what the file `value` holds, a runbook, and what that saves unless it must stop.
fn assert_saves(rows: &[(&str, String, Option<&str>)]) {
    let (host, mut wrong) = (Host::new("dash"), Vec::new());
    for (output, runbook, saved) in rows {
        host.write("value", output);
        let ran = host.run_whole(runbook, &[]);
        let codes: &[i32] = if saved.is_some() { &[0] } else { &[1, 4] };
        if host.take("saved").as_deref() != *saved || !codes.contains(&ran.status.code().unwrap_or(-1)) {
            wrong.push(format!("{output} {runbook}: {}", told(&ran)));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn template_takes_no_start_of_a_longer_name() {
    let mut rows = Vec::new();
    for (template, text, longer) in [
        (
            "db{n: int}.sql",
            "db2.sql",
            &[".part", ".1", "ite", "~", "-old"][..],
        ),
        ("{n}.conf", "2.conf", &[".disabled", "ig", "s"]),
        ("{n: int} /srv/app", "2 /srv/app", &[".old", "le", "/a"]),
        ("{n: int} shop.com", "2 shop.com", &[".au", "pany"]),
        ("{n} Ready", "2 Ready", &[",SchedulingDisabled"]),
        ("{n: int} active+clean", "2 active+clean", &["+inconsistent"]),
        ("{n: int}m", "2m", &["s", "onths"]),
        ("{n: int} in", "2 in", &["active"]),
        ("{n: int} sda", "2 sda", &["\n3 sdaa"]),
        ("osd.{n: int} up", "osd.2 up", &["grading", ",laggy", ":replay"]),
        ("a-{n: int}.tar", "a-2.tar.gz", &[".part"]),
        ("-{n: int}.el9", "5.14.0-2.el9.x86_64", &[]),
        ("{n: int} /dev/sd", "2 /dev/sda", &[]),
        ("{n} nginx", "2 nginx:latest", &[]),
        ("deb{n: int}u", "1+dfsg+deb2u1", &[]),
    ] {
        let runbook =
            format!(r#"locally < let w = probe "cat value" | match "{template}" | get n; run "save $w" >"#);
        for end in longer.iter().chain(&["", ".", ", x"]) {
            rows.push((
                format!("{text}{end}"),
                runbook.clone(),
                (!longer.contains(end)).then_some("[2]"),
            ));
        }
    }
    assert_saves(&Vec::from_iter(
        rows.iter()
            .map(|(text, runbook, saved)| (text.as_str(), runbook.clone(), *saved)),
    ));
}

#[test]
fn output_file_is_kept_after_an_accepted_status() {
    let host = Host::new("dash");
    host.write("target", "old");
    fs::set_permissions(host.file("target"), fs::Permissions::from_mode(0o600)).expect("it is ours");
    symlink("target", host.file("link")).expect("the folder is writable");
    assert!(!host.run(r#"run "fails" output-file=link"#).status.success());
    assert_eq!(fs::read_to_string(host.file("target")).expect("it stays"), "old");
    assert!(
        host.run(r#"run "fails" ok=[0 3] output-file=link"#)
            .status
            .success()
    );
    let mode = host
        .file("target")
        .metadata()
        .expect("it is there")
        .permissions()
        .mode();
    assert_eq!(
        (host.take("target").as_deref(), mode & 0o777),
        (Some("word\n"), 0o600)
    );
}

/// Runs a step with each given value, which must pass, with a warning if it is marked as doubtful.
fn assert_warns_of_given((parameter, step): (&str, &str), values: &[(&str, bool)]) {
    let host = Host::new("dash");
    for &(given, is_doubtful) in values {
        let ran = host.run_with(parameter, step, &[given]);
        let warns = ["check::", "warning:"].iter().any(|it| told(&ran).contains(it));
        assert_eq!(
            (ran.status.success(), warns),
            (true, is_doubtful),
            "{given}: {}",
            told(&ran)
        );
    }
}

#[test]
fn given_list_is_not_cut_inside_an_item_in_silence() {
    assert_warns_of_given(
        ("param d: path... = [x]", r#"run "save $d""#),
        &[
            ("d=a b", false),
            ("d=a, b", false),
            ("d=[::1]:80,[::2]", false),
            ("d=--tags=a,--all", false),
            ("d=a=1,b=2", false),
            ("d=--tags=a,b", true),
            ("d=[::1]", true),
            ("d=db[1-2]", true),
            ("d=a b,c", true),
            ("d=a b\nc", true),
            (r#"d=["a","b"]"#, true),
        ],
    );
}

#[test]
fn given_path_that_would_mean_other_files_draws_a_warning() {
    assert_warns_of_given(
        ("param d: string = \"x\"", r#"run "test ! -e $d/missing""#),
        &[
            ("d=old", false),
            ("d=", true),
            ("d=~/old", true),
            ("d=~", true),
            ("d=~postgres/old", true),
            ("d=$HOME/old", true),
            ("d=old/~a", false),
            ("d=*.log", true),
            ("d={a,b}", true),
            ("d=a.log b.log", true),
            ("d=a.log.?", true),
            ("d=a.log.[1-3]", true),
            ("d=a[12]", true),
            ("d=r-1 r-2", true),
            ("d=old logs", false),
        ],
    );
}

#[test]
fn given_pattern_is_not_plain_text_in_silence() {
    for step in [
        r#"run "case a in $p) : ;; esac""#,
        r#"run "f=a && echo \${f%%$p}""#,
        r#"run "[[ a == $p ]] || true""#,
    ] {
        assert_warns_of_given(
            ("param p: string = \"x\"", step),
            &[("p=a", false), ("p=a*", true), ("p=a?", true), ("p=a[12]", true)],
        );
    }
}

#[test]
fn node_variable_that_needs_a_shell_draws_a_warning() {
    for (text, is_reported) in [("~/old", true), ("*.log", true), ("old", false)] {
        let host = Host::new("dash");
        let inventory = fs::read_to_string(host.file("cluster.toml")).expect("the host has one");
        let node = format!("nodes.z = {{ connection = \"local\", old = \"{text}\" }}");
        host.write("cluster.toml", &format!("{inventory}\n{node}\n"));
        for block in [
            r#"run "rm -f ${node.old}""#,
            r#"let p = $node.old; run "rm -f $p""#,
            r#"let p = "${node.old}.gz"; run "rm -f $p""#,
        ] {
            let findings = host.findings_of_whole(&format!("on z < {block} >"));
            assert_eq!(!findings.is_empty(), is_reported, "{text}: {block}: {findings:?}");
        }
    }
}

#[test]
fn inventory_variable_answers_as_its_literal() {
    let host = Host::new("dash");
    let inventory = fs::read_to_string(host.file("cluster.toml")).expect("the host has one");
    let variables = "variables.flag = true\nvariables.weight = 10\nvariables.ratio = 1.10\n";
    host.write("cluster.toml", &format!("{inventory}\n{variables}"));
    assert!(
        host.run(r#"require ((probe "echo 10.0") is $weight)"#)
            .status
            .success()
    );
    for (variable, literal) in [("$flag", "yes"), ("$weight", "10")] {
        for output in ["", "t", "TRUE", "10", "10.0", "11", "ERROR"] {
            let passes = |value: &str| {
                let block = format!("require ((probe \"echo {output}\") is not {value})");
                host.run(&block).status.success()
            };
            assert_eq!(passes(variable), passes(literal), "{variable} {output}");
        }
    }
    host.run(r#"run "cat >saved" input="""{"on": $flag}\n""""#);
    assert_eq!(host.take("saved").as_deref(), Some("{\"on\": true}\n"));
    for (limit, is_reported) in [("$ratio", true), ("$weight", false)] {
        let block = format!("let n = probe \"id\" | lines | count\nrequire ($n / 4 at most {limit})");
        assert_eq!(!host.findings(&block).is_empty(), is_reported, "{limit}");
    }
}

#[test]
fn environment_that_needs_a_shell_draws_a_warning() {
    let host = Host::new("dash");
    let inventory = fs::read_to_string(host.file("cluster.toml")).expect("the host has one");
    for (value, is_doubtful) in [
        ("/opt:$CONF", true),
        ("${HOME}/a", true),
        ("~/a", true),
        ("pa$$word", false),
    ] {
        host.write(
            "cluster.toml",
            &format!("{inventory}\n[environment]\nCONF = '{value}'\n"),
        );
        assert_eq!(
            !host.findings(r#"run "save a""#).is_empty(),
            is_doubtful,
            "{value}"
        );
    }
}

#[test]
fn comment_after_a_command_swallows_no_line_in_silence() {
    let host = Host::new("dash");
    for (line, swallows) in [("save a # old \\", true), ("save 'a # b' \\", false)] {
        let findings = host.findings(&format!("run \"\"\"\nset -e\n{line}\nsave b\n\"\"\""));
        assert_eq!(
            findings.iter().any(|it| it == "continued_comment"),
            swallows,
            "{line}"
        );
    }
}

#[test]
fn given_options_are_not_one_argument_in_silence() {
    assert_warns_of_given(
        ("param opts: string = \"-a\"", r#"run "save $opts f""#),
        &[
            ("opts=-b", false),
            ("opts=", true),
            ("opts=-a -b", true),
            ("opts=a b", false),
        ],
    );
}

#[test]
fn given_order_of_nodes_is_not_lost_in_silence() {
    assert_warns_of_given(
        (
            "param order: nodes\non $order serially < run \"save $node\" >",
            r#"run "save a""#,
        ),
        &[("order=b,a", true), ("order=a,b", false)],
    );
}

#[test]
fn given_path_is_followed_through_let() {
    let parameter = "param n: string = \"v1\"";
    let values = [("n=", true), ("n=*", true), ("n=v2", false)];
    for step in [
        r#"let p = "rel/$n"; run "rm -f $p || true""#,
        r#"let p = $n; run "rm -f rel/$p || true""#,
        r#"let p = $n | trim; run "rm -f rel/$p || true""#,
        r#"for p in [$n c] < run "rm -f rel/$p || true" >"#,
    ] {
        assert_warns_of_given((parameter, step), &values);
    }
}

#[test]
fn given_command_draws_the_warnings_of_a_written_one() {
    assert_warns_of_given(
        ("param c: command", "run $c"),
        &[("c=echo ab", false), (r"c=echo 'a\nb'", true)],
    );
}

#[test]
fn parameter_that_is_given_twice_is_refused() {
    let host = Host::new("dash");
    let ran = host.run_with("param p: string", "run \"save $p\"", &["p=a", "p=b"]);
    assert_eq!(
        (ran.status.code(), host.take("saved")),
        (Some(2), None),
        "{}",
        told(&ran)
    );
}

#[test]
fn value_file_is_read_by_the_type_of_its_parameter() {
    let host = Host::new("dash");
    for (kind, file, saved) in [
        ("string...", "\u{feff}n1\r\nn2\r\n", "[n1][n2]"),
        ("string...", "[fd00::1]\n[fd00::2]\n", "[[fd00::1]][[fd00::2]]"),
        ("string", "a\nb\n\n", "[a\nb\n]"),
        ("int", "7\n\n", "[7]"),
    ] {
        host.write("given", file);
        let default = if kind == "string..." {
            "[x]"
        } else if kind == "int" {
            "1"
        } else {
            "x"
        };
        let ran = host.run_with(
            &format!("param d: {kind} = {default}"),
            r#"run "save $d""#,
            &["d=@given"],
        );
        assert_eq!(host.take("saved").as_deref(), Some(saved), "{}", told(&ran));
    }
}

#[test]
fn value_file_that_cannot_be_read_is_never_the_value() {
    let host = Host::new("dash");
    host.write("binary", "a\0b");
    for (given, saved) in [
        ("@./missing", None),
        ("@/missing", None),
        ("@~/missing", None),
        ("@missing.pem", None),
        ("@MISSING.PEM", None),
        ("@/dev/null", Some("[]")),
        ("@bin/missing", None),
        ("@binary", None),
        ("@daily", Some("[@daily]")),
        ("@list", Some("[@list]")),
        ("@8.8.8.8", Some("[@8.8.8.8]")),
        ("@scope/name", Some("[@scope/name]")),
    ] {
        let ran = host.run_with(
            "param d: string = x",
            r#"run "save $d""#,
            &[&format!("d={given}")],
        );
        let found = (ran.status.success(), host.take("saved"));
        assert_eq!((found.0, found.1.as_deref()), (saved.is_some(), saved), "{given}");
    }
}

#[test]
fn secret_of_several_lines_keeps_its_last_line_end() {
    let host = Host::new("dash");
    for (file, sent) in [
        ("word\n", "word"),
        ("BEGIN\nEND\n", "BEGIN\nEND\n"),
        ("BEGIN\nEND", "BEGIN\nEND"),
    ] {
        host.write("key", file);
        let ran = host.run_with(
            "param key: secret",
            r#"run "cat >saved" input=$key"#,
            &["key=@key"],
        );
        assert_eq!(host.take("saved").as_deref(), Some(sent), "{}", told(&ran));
    }
}

#[test]
fn empty_value_reaches_no_path_through_the_shell() {
    let commands = [
        r#"set -e; for r in $v; do rm -r old/\$r; done"#,
        r#"set -e; for r in $list; do rm -r old/\$r; done"#,
        r#"sh -c 'rm -r \"old/\$1\"' sh $v"#,
        r#"env R=$v sh -c 'rm -r old/\$R'"#,
        r#"R=$v sh -c 'rm -r old/\$R'"#,
        r#"export R=$v && sh -c 'rm -r old/\$R'"#,
        r#"a=$v && b=\$a && rm -r old/\$b"#,
        r#"drop() { local r=\"\$1\" && rm -r old/\$r; } && drop $v"#,
        r#"set -- $v && rm -r old/\$1"#,
        r#"rm -r old/\$(basename $v)"#,
        r#"x=$v && rm -r old/\${x%.log}"#,
        r#"x=$v && y=\${x##*/} && rm -r old/\$y"#,
        r#"x=\$(basename $v) && rm -r old/\$x"#,
        r#"x=$v && rm -r \"old/\$(basename \"\$x\")\""#,
        r#"p=\$(printf '%s/%s' old $v) && rm -r \$p"#,
        r#"p=old/ && p+=$v && rm -r \$p"#,
        r#"n=$v && trap 'rm -r old/\$n' EXIT"#,
        r#"sh -s $v <<'END'\nrm -r old/\$1\nEND"#,
        r#"b=old/ && rm -r \${b}$v"#,
        r#"printf '%s\\0' $v | xargs -0 -I{} rm -r old/{}"#,
        r#"drop() { rm -r \"old/\$2\"; } && drop x $v"#,
    ];
    let host = Host::new("dash");
    for (command, value) in commands.iter().flat_map(|it| [(it, ""), (it, "r1")]) {
        fs::create_dir_all(host.file("old/r1")).expect("the folder is writable");
        host.write("value", value);
        let ran = host.run(&format!(
            "let v = probe \"cat value\"\nlet list = [$v]\nrun \"{command}\""
        ));
        let found = (ran.status.success(), host.file("old").exists());
        assert_eq!(found, (!value.is_empty(), true), "{command}: {}", told(&ran));
    }
}

#[test]
fn value_behind_an_escaped_dollar_is_reported() {
    let host = Host::new("dash");
    for (command, is_reported) in [
        (r"save \$((days * 24))", true),
        (r"save \${days%0}", true),
        (r"find . -mmin +\$((days*1440))", true),
        (r"save source --days=\$((days*2))", true),
        (r"if ((days==1)); then fine; fi", true),
        (r"[[ days -eq 1 ]]", true),
        (r"a=(1 2) && save \${a[@]:days}", true),
        (r"cat <<E\n\$((days+1))\nE", true),
        (r"save \$((1)) \$((days))", true),
        (r". ./env && save \$days", false),
        (r"((days = 2)) && save \$days", false),
        (r"let days=2 && save \$((days))", false),
        (r"save \$days", true),
        (r"jq -n --arg days $days '\$days'", false),
        (r"days=$days && save \$((days * 24))", false),
        (r"save \$(($days * 24))", false),
        (r"for days in 1; do save \$days || exit; done", false),
    ] {
        let found = host.findings(&format!("let days = 30\nnote $days\nrun \"{command}\""));
        assert_eq!(
            found.contains(&"escaped_value".to_owned()),
            is_reported,
            "{command}"
        );
    }
}

#[test]
fn mask_of_a_secret_is_never_written_back() {
    let steps = [
        r#"run "cat >saved" input="$v\n""#,
        r#"run "cat >saved" input="$key $v\n""#,
        r#"run "dd of=saved" input=$v"#,
        r#"run "dd of=saved" input=(probe "cat value")"#,
        r#"run "save $v""#,
        r#"let w = "x$v"; run "save $w""#,
        r#"for w in ($v | lines) < run "save $w" >"#,
    ];
    let host = Host::new("dash");
    host.write("key", "hunter2\n");
    for (value, is_sent) in [("key=hunter2", false), ("# *** managed ***", true)] {
        host.write("value", value);
        for step in steps {
            let block = format!("let v = probe \"cat value\"\n{step}");
            let ran = host.run_with("param key: secret", &block, &["key=@key"]);
            let found = (ran.status.success(), host.take("saved").is_some());
            assert_eq!(found, (is_sent, is_sent), "{step}: {}", told(&ran));
        }
    }
}

#[test]
fn mask_of_a_secret_decides_no_comparison() {
    let filters = [
        (r#"lines | where it is not "postgres""#, None),
        (
            r#"lines | where it not in [postgres a b c d e f g h i j k l m n o p]"#,
            None,
        ),
        (r#"lines | where not (it matches /^post/)"#, None),
        (r#"columns | where name is "postgres""#, None),
        (r#"lines | where it is not "shop""#, Some("[2]")),
        (r#"lines | where it matches /^sh/"#, Some("[1]")),
    ];
    let host = Host::new("dash");
    host.write("key", "postgres\n");
    host.write("value", "name\npostgres\nshop");
    for (filter, saved) in filters {
        let block = format!("let n = probe \"cat value\" input=$key | {filter} | count\nrun \"save $n\"");
        let ran = host.run_with("param key: secret", &block, &["key=@key"]);
        assert_eq!(host.take("saved").as_deref(), saved, "{filter}: {}", told(&ran));
    }
}

#[test]
fn mask_of_a_secret_changes_no_result_of_a_filter() {
    let cases = [
        ("lag 20245\nlag 1", r#"match "lag {n: int}" | get n | max"#, None),
        ("lag 52024\nlag 1", r#"match "lag {n: int}" | get n | max"#, None),
        ("a 2024\nb 1", r#"match "{host} {n: int}" | count"#, None),
        ("x2024y", r#"split "0" | count"#, None),
        ("3\n2024\n1", "lines | sort | first", None),
        (
            "pin 2024\nlag 1",
            r#"match "lag {n: int}" | get n | max"#,
            Some("[1]"),
        ),
        ("pin 2024\nlag 1", "lines | last", Some("[lag 1]")),
        (
            "pin=2024\nlag=1",
            r#"pairs "=" | where key is "lag" | get value"#,
            Some("[1]"),
        ),
        (r#"{"pin": "2024", "lag": 1}"#, "json | get lag", Some("[1]")),
        (r#"{"2024": 5, "lag": 1}"#, "json | get lag", Some("[1]")),
        (
            "u:2024@host/db",
            r#"split "0" | join "/" | split "/" | last"#,
            Some("[db]"),
        ),
        ("PIN LAG\n2024 1", "columns | get lag", Some("[1]")),
    ];
    let host = Host::new("dash");
    host.write("key", "2024\n");
    for (output, filter, saved) in cases {
        host.write("value", output);
        let block = format!("let n = probe \"cat value\" input=$key | {filter}\nrun \"save $n\"");
        let ran = host.run_with("param key: secret", &block, &["key=@key"]);
        let context = format!("{filter}: {}", told(&ran));
        assert_eq!(host.take("saved").as_deref(), saved, "{context}");
        assert_ne!(ran.status.code(), Some(2), "{context}");
    }
}

#[test]
fn mask_of_several_lines_changes_no_count() {
    let host = Host::new("dash");
    host.write("key", "first\nsecond\n");
    host.write("value", "start\nfirst\nsecond\nend");
    for (filter, saved) in [("count", None), ("first", Some("[start]"))] {
        let block = format!("let n = probe \"cat value\" input=$key | lines | {filter}\nrun \"save $n\"");
        let ran = host.run_with("param key: secret", &block, &["key=@key"]);
        assert_eq!(host.take("saved").as_deref(), saved, "{}", told(&ran));
    }
}

#[test]
fn value_behind_a_login_shell_of_sudo_arrives_unchanged_or_stops() {
    // What sudo 1.9 does with the words after `-i` or `-s`: see parse_args.c.
    let sudo = r#"#!/bin/sh
case $1 in -n) shift; exec "$@" ;; esac
shift
for word; do text="$text $(printf '%s\n' "$word" | sed 's/[^A-Za-z0-9_$-]/\\&/g; $!s/$/\\/')"; done
exec sh -c "$text"
"#;
    let values = [
        ("a b'c", true),
        ("end$", true),
        ("$(id)", true),
        ("pa$word", false),
        ("a$$", false),
        ("a\nb", false),
        ("", false),
    ];
    let host = Host::new("dash");
    host.write("bin/sudo", sudo);
    fs::set_permissions(host.file("bin/sudo"), fs::Permissions::from_mode(0o755)).expect("it is ours");
    for wrapper in [
        "sudo -i",
        "sudo -iupostgres",
        "timeout 9 sudo --shell",
        r"AS='sudo -i' && \$AS",
        "sudo -n",
    ] {
        for (value, survives) in values {
            host.write("value", value);
            let block = format!("let v = probe \"cat value\"\nrun \"{wrapper} save $v\"");
            let ran = host.run_with("", &block, &[]);
            let wanted = (survives || wrapper == "sudo -n").then(|| format!("[{value}]"));
            assert_eq!(host.take("saved"), wanted, "{wrapper} {value}: {}", told(&ran));
        }
    }
}

#[test]
fn json_beside_a_secret_gets_its_own_words() {
    let host = Host::new("dash");
    host.write("key", "hunter2\n");
    let step = r#"run "cat >saved" input="""{"k":"$key","a": $x}""""#;
    host.run_with("param key: secret\nparam x: bool = no", step, &["key=@key"]);
    assert_eq!(
        host.take("saved").as_deref(),
        Some(r#"{"k":"hunter2","a": false}"#)
    );
}

#[test]
fn denied_answer_is_followed_through_names() {
    let host = Host::new("dash");
    for (head, step, condition) in [
        ("", "let bad = SEARCH", "$bad"),
        ("fact bad: bool < SEARCH >", "", "bad"),
        (r#"guard bad < check (SEARCH) else "clean" >"#, "", "(holds bad)"),
        ("", "", "(SEARCH)"),
    ] {
        for (test, is_lost) in [
            ("require (not IT)", true),
            ("require (IT is no)", true),
            (r#"if IT < fail "bad" >"#, true),
            ("require (IT)", false),
            (r#"if not IT < fail "good" >"#, false),
        ] {
            let runbook = format!("{head}\non a <\n{step}\n{}\n>", test.replace("IT", condition));
            let found =
                host.findings_of_whole(&runbook.replace("SEARCH", r#"succeeds "cat log | grep -q ERROR""#));
            assert_eq!(
                found,
                Vec::from_iter(is_lost.then_some("lost_status")),
                "{runbook}"
            );
        }
    }
}

#[test]
fn no_of_a_search_that_leads_to_a_change_draws_a_warning() {
    let host = Host::new("dash");
    let search = r#"succeeds "cat role | grep -q primary""#;
    for (runbook, warns) in [
        (
            format!(r#"on a < if ({search}) < note "x" > else < run "touch x" > >"#),
            true,
        ),
        (
            format!(r#"on a < if ({search}) < run "touch x" > else < note "x" > >"#),
            false,
        ),
        (
            format!("let t = on web < {search} >; show ($t | where value is no)"),
            true,
        ),
        (
            format!("let t = on web < {search} >; show ($t | where value is yes)"),
            false,
        ),
    ] {
        assert_eq!(!host.findings_of_whole(&runbook).is_empty(), warns, "{runbook}");
    }
}

#[test]
fn exclusion_in_a_given_set_takes_its_node_out_or_is_refused() {
    let host = Host::new("dash");
    for (given, saved) in [
        ("p=a,b!a", Some("[b]")),
        ("p=a,b!a.example.com", Some("[b]")),
        ("p=a,b!aa", None),
    ] {
        let ran = host.run_whole("param p: nodes = a\non $p < run \"save $node\" >", &[given]);
        assert_eq!(host.take("saved").as_deref(), saved, "{given}: {}", told(&ran));
    }
}

#[test]
fn step_with_a_missing_file_changes_nothing() {
    let steps = [
        r#"run "cat >saved" input-file="missing""#,
        r#"run "cat >saved" input-file=$empty"#,
        r#"run "cat >saved" input-file=$given"#,
        r#"probe "id" output-file=$empty"#,
        r#"copy "it.runbook" to $empty"#,
    ];
    let host = Host::new("dash");
    for step in steps {
        let block = format!("let empty = probe \"true\"\nnote \"$empty$given\"\n{step}\nrun \"save x\"");
        let ran = host.run_whole(&format!("param given: path = x\non a <\n{block}\n>"), &["given="]);
        assert_eq!(
            (ran.status.success(), host.take("saved")),
            (false, None),
            "{step}: {}",
            told(&ran)
        );
    }
}

#[test]
fn order_waits_for_a_leader_that_is_an_empty_text() {
    let runbook = r#"
        fact leader: string < on any all_nodes < probe "sh ask" > >
        on a + b serially, leader last < run "echo $node >>saved" >"#;
    let host = Host::new("dash");
    host.write("ask", "if [ -e elected ]; then echo a; else : >elected; fi");
    let ran = host.run_whole(runbook, &[]);
    assert_eq!(host.take("saved").as_deref(), Some("b\na\n"), "{}", told(&ran));
}

#[test]
fn count_of_a_search_for_processes_draws_a_warning() {
    let host = Host::new("dash");
    for (search, warns) in [
        ("ps -C x", true),
        ("ps -p 1", true),
        ("{ ps -C x || true; }", false),
    ] {
        let runbook = format!(r#"on a < show (succeeds "n=\$({search} | wc -l) && [ \$n -lt 2 ]") >"#);
        assert_eq!(!host.findings_of_whole(&runbook).is_empty(), warns, "{runbook}");
    }
}

#[test]
fn order_waits_for_a_leader_that_is_an_empty_set() {
    let runbook = r#"
        fact leader: nodes < on any all_nodes < probe "sh ask" | lines > >
        on a + b serially, leader last < run "echo $node >>saved" >"#;
    let host = Host::new("dash");
    host.write("ask", "if [ -e elected ]; then echo a; else : >elected; fi");
    let ran = host.run_whole(runbook, &[]);
    assert_eq!(host.take("saved").as_deref(), Some("b\na\n"), "{}", told(&ran));
}

#[test]
fn empty_inventory_variable_is_followed_to_a_removal() {
    let host = Host::new("dash");
    host.write(
        "cluster.toml",
        "name = \"c\"\n[nodes.a]\nconnection = \"local\"\nsub = \"\"\n",
    );
    for (block, warns) in [
        (r#"let s = $node.sub; run "rm -r old/$s""#, true),
        (r#"for s in [$node.sub x] < run "rm -r old/$s" >"#, true),
        (
            r#"let s = $node.sub; if $s is not "" < run "rm -r old/$s" >"#,
            false,
        ),
        (r#"if $node.sub is not "" < run "rm -r old/${node.sub}" >"#, false),
        (
            r#"if $node.sub is "" < skip "x" >; run "rm -r old/${node.sub}""#,
            false,
        ),
        (
            r#"require ($node.sub is not ""); run "rm -r old/${node.sub}""#,
            false,
        ),
        (
            r#"if $node.sub is "" < note "x" >; run "rm -r old/${node.sub}""#,
            true,
        ),
        (
            r#"if $node.sub is not "" < note "x" >; run "rm -r old/${node.sub}""#,
            true,
        ),
    ] {
        let found = host.findings_of_whole(&format!("on a < {block} >"));
        assert_eq!(found.iter().any(|it| it == "misleading"), warns, "{block}");
    }
}

#[test]
fn empty_given_leader_excludes_no_node_in_silence() {
    let host = Host::new("dash");
    for kind in ["string", "nodes"] {
        let runbook = format!("param leader: {kind}\non web - $leader < run \"save x\" >");
        let ran = host.run_whole(&runbook, &["leader="]);
        assert!(
            !ran.status.success() && host.take("saved").is_none(),
            "{}",
            told(&ran)
        );
    }
}

#[test]
fn empty_given_exception_draws_a_warning() {
    let host = Host::new("dash");
    for (default, given, warns) in [("z", "kept=", true), ("z", "kept=w", false), ("", "kept=", false)] {
        let body = r#"on a < for name in [x y] < if $name is not $kept < run "save $name" > > >"#;
        let ran = host.run_whole(&format!("param kept: string = {default:?}\n{body}"), &[given]);
        let has_warned = told(&ran).contains("check::misleading");
        let found = (host.take("saved"), has_warned);
        assert_eq!(found, (Some("[x][y]".to_owned()), warns), "{}", told(&ran));
    }
}

#[test]
fn step_after_a_stop_waits_until_the_service_has_stopped() {
    // After its stop, the service says once more that it runs.
    let control =
        "case $1 in stop) mv up late ;; start) touch up ;; *) [ -e up ] || rm late 2>/dev/null ;; esac";
    let runbook = r#"
        service app < on all_nodes; command "sh control $action" >
        on a < stop app; run "test ! -e late && save x"; start app >"#;
    let host = Host::new("dash");
    host.write("control", control);
    host.write("up", "");
    let ran = host.run_whole(runbook, &[]);
    assert_eq!(host.take("saved").as_deref(), Some("[x]"), "{}", told(&ran));
}

#[test]
fn daemon_stays_out_of_later_output() {
    let host = Host::new("dash");
    let ran = host.run(
        r#"run "mkfifo go gone && sh -c 'read x <go && echo late && echo >gone' &"
        run "until test -p gone; do :; done"
        let v = run "echo 0 && echo >go && read x <gone"
        run "save $v""#,
    );
    assert_eq!(host.take("saved").as_deref(), Some("[0]"), "{}", told(&ran));
}

#[test]
fn nul_can_part_the_items_of_output_and_input() {
    let host = Host::new("dash");
    host.write("value", "a\0b");
    for block in [
        r#"let l = probe "cat value" | split "\0"; run "save $l""#,
        r#"run "xargs -0 save" input="a\0b""#,
    ] {
        let ran = host.run(block);
        assert_eq!(
            (ran.status.success(), host.take("saved").as_deref()),
            (true, Some("[a][b]"))
        );
    }
}

#[test]
fn nul_is_no_line_end() {
    let host = Host::new("dash");
    for (output, saved) in [("a\0b", None), ("a\nb", Some("[a][b]"))] {
        host.write("value", output);
        for value in [r#"probe "cat value" | lines"#, r#"(probe "cat value") | lines"#] {
            let ran = host.run(&format!("let l = {value}; run \"save $l\""));
            let found = (ran.status.success(), host.take("saved"));
            assert_eq!(
                found,
                (saved.is_some(), saved.map(str::to_owned)),
                "{}",
                told(&ran)
            );
        }
    }
}

#[test]
fn pattern_knows_letters_beyond_ascii() {
    let host = Host::new("dash");
    // The answers of Python's `re.search`.
    for (text, pattern, saved) in [
        ("müller 7", r"[^\w ]", "[no]"),
        ("müller 7", r"^.{9,}$", "[no]"),
        ("müller 7", r"\d+ failed", "[no]"),
        ("müller 7", r"^\S+\s\d$", "[yes]"),
        ("müller 7", r"^m.*l.er", "[yes]"),
        ("٣", r"^\d$", "[yes]"),
        ("３", r"^\D$", "[no]"),
    ] {
        host.write("value", text);
        let ran = host.run(&format!(
            r#"if (probe "cat value") matches /{pattern}/ < run "save yes" > else < run "save no" >"#
        ));
        assert_eq!(
            host.take("saved").as_deref(),
            Some(saved),
            "{pattern}: {}",
            told(&ran)
        );
    }
}

#[test]
fn measured_pattern_means_what_it_means_in_python() {
    // The answers of Python's `re.search`.
    let cases = [
        (r"n1.*Ready", false),
        (r"n3.+?Ready$", true),
        (r"(?:n1|n9)\sdown\nn\d", true),
        (r"^n[0-9] [^R]\w+\s\S", true),
        (r"[[:digit:]] Ready\.", false),
        (r"\bdown\b", true),
        (r"(?i)ready", true),
        (r"n3[\s\.\-]Ready", true),
        (r"[a-z]{4}\n", true),
    ];
    let host = Host::new("dash");
    host.write("value", "n1 down\nn3 Ready");
    for (pattern, holds) in cases {
        host.write("pattern", pattern);
        let ran = host.run(
            r#"let p = probe "cat pattern"; if (probe "cat value") matches "$p" < run "save true" > else < run "save false" >"#,
        );
        assert_eq!(
            host.take("saved"),
            Some(format!("[{holds}]")),
            "{pattern}: {}",
            told(&ran)
        );
    }
}

#[test]
fn rounded_quotient_is_reported_where_its_remainder_decides() {
    let host = Host::new("dash");
    for (condition, is_reported) in [
        ("$lag / 1GB more than 1", true),
        ("$lag / 1GB at most 1", true),
        ("1 less than $lag / 1GB", true),
        ("$lag / 1GB at least 1", false),
        ("$lag / 1GB less than 1", false),
        ("2 more than $lag / 1GB", false),
        ("$lag * 100 / 2GB more than 90", false),
    ] {
        let found = host.findings(&format!("let lag = 1900MB\nshow ({condition})"));
        assert_eq!(!found.is_empty(), is_reported, "{condition}: {found:?}");
    }
}

#[test]
fn rounded_quotient_is_reported_through_each() {
    let host = Host::new("dash");
    let findings = host.findings_of_whole(
        r#"let worst = "9 10" | match "{u: int} {t: int}" | each (u / t) | max; require ($worst less than 0.8)"#,
    );
    assert_eq!(findings, ["whole_quotient"]);
}

#[test]
fn rounded_share_is_reported_where_it_ranks() {
    let host = Host::new("dash");
    for (quotient, is_reported) in [("u / t", true), ("u * 100 / t", false), ("u / 1024", false)] {
        for ranking in ["sort by r down | first", "get r | max"] {
            let findings = host.findings_of_whole(&format!(
                r#"show ("9 10" | match "{{u: int}} {{t: int}}" | each (row r=({quotient})) | {ranking})"#
            ));
            assert_eq!(
                findings == ["whole_quotient"],
                is_reported,
                "{quotient} | {ranking}: {findings:?}"
            );
        }
    }
}

#[test]
fn verb_that_ends_with_an_unused_condition_is_reported() {
    let host = Host::new("dash");
    let findings = |call: &str| host.findings_of_whole(&format!("verb well < succeeds \"true\" >\n{call}"));
    assert_eq!(findings("on a < well >"), ["idle_condition"]);
    assert_eq!(findings("let all = on a < well >\nshow $all"), [""; 0]);
}

#[test]
fn run_inside_an_expression_passes_no_dry_run_and_no_guard() {
    let host = Host::new("dash");
    host.write("it.runbook", r#"on a < note (run "save x") >"#);
    let ran = host.finish(program(), &["run", "it.runbook", "--dry-run"]);
    assert_eq!(
        (ran.status.success(), host.take("saved")),
        (false, None),
        "{}",
        told(&ran)
    );
    let service = r#"service kv < on web; command "systemctl $action kv"; may lose 1 node >"#;
    let findings = host.findings_of_whole(&format!(
        "{service}\non web in parallel < note (run \"systemctl restart kv\") >"
    ));
    assert!(
        findings.contains(&"acts_while_looking".to_owned()),
        "{findings:?}"
    );
}

#[test]
fn each_host_gets_its_own_local_probe() {
    let host = Host::new("dash");
    let runbook = "on web in parallel < let id = locally < probe \"cat /proc/sys/kernel/random/uuid\" >; run \"save $id\" >";
    assert!(host.run_whole(runbook, &[]).status.success());
    let saved = host.take("saved").expect("each host saves");
    assert_eq!(
        std::collections::BTreeSet::from_iter(saved.split_terminator(']')).len(),
        3,
        "{saved}"
    );
}

/// Text that misleads, and the spelling that the warning recommends. `$t` is a table and `$v` a measured text.
const PAIRS: &[(&str, &str)] = &[
    (
        r#"run "set -e; dump | gzip >o & p=\$!; trap 'kill \$p' INT; wait \$p""#,
        r#"run "set -eo pipefail; dump | gzip >o & p=\$!; trap 'kill \$p' INT; wait \$p""#,
    ),
    (
        r#"run "export DIR=sub && mkdir \$DIR"; run "touch ./\$DIR/f""#,
        r#"run "export PATH=bin:\$PATH DIR=sub && mkdir \$DIR"; run "DIR=sub && PATH=bin:\$PATH touch ./\$DIR/f""#,
    ),
    (
        r#"run "set -e; sort | gzip > sorted.gz & wait \$!" input="b\n""#,
        r#"run "set -e; exec 3<&0; sort <&3 > sorted & wait \$!" input="b\n""#,
    ),
    (
        r#"let l = $v | lines; run "mv logs/*.log $l""#,
        r#"let l = $v | lines; run "mv $l logs""#,
    ),
    (
        r#"let l = $v | lines; run "tar -cf b.tar --exclude $l logs""#,
        r#"let l = $v | lines; if ($l | count) is 1 < run "tar -cf b.tar --exclude $l logs" >"#,
    ),
    (r#"run "echo $node.address""#, r#"run "echo ${node.name}""#),
    (
        r#"let all = $v | columns or none; require (($all | count) is 0)"#,
        r#"let all = $v | columns or none; show ($all | count)"#,
    ),
    (
        r#"require (($v | csv or none | count) is 0)"#,
        r#"require (($v | csv | count) is 1)"#,
    ),
    (
        r#"for d in [x y] < run "dump $d" output-file="${node}.sql" >"#,
        r#"for d in [x y] < run "dump $d" output-file="${node}-${d}.sql" >"#,
    ),
    (
        r#"run "time -p sort a 2>>errors""#,
        r#"run "( time sort a ) 2>errors""#,
    ),
    (
        r#"show (probe "time sort a 2>&1 | wc -l")"#,
        r#"show (probe "{ time sort a; } 2>&1 | wc -l")"#,
    ),
    (
        r#"run "time sort a 2>errors""#,
        r#"run "time sort a 2>/dev/null""#,
    ),
    (
        r#"run "sed -i '/x:/a\\
    y: 2' c""#,
        r#"run "
  sed -i '/x:/a\\
      y: 2' c""#,
    ),
    (
        r#"run "echo '
    y: 2' >> c""#,
        r#"run "awk '
    { print }' c""#,
    ),
    (
        r#"show (probe "cat pods" | columns | where status is not Ready)"#,
        r#"show (probe "cat pods" | columns | where status is not "Ready")"#,
    ),
    (
        "let c = \"server:\n    port: 80\"\nnote $c",
        "let c = \"\n  server:\n    port: 80\"\nnote $c",
    ),
    (
        r#"require (all of ($v | match "{name} {state}") have state is "up")"#,
        r#"require (all of ($v | match "{name} {state}" strict=yes) have state is "up")"#,
    ),
    (
        r#"run "log() { echo \"\$1\"; } && log 'a\\nb'""#,
        r#"run "log() { echo -e \"\$1\"; } && log 'a\\nb'""#,
    ),
    (
        r#"show (on a < let x = probe "date"; probe "sleep 1"; let y = probe "date"; $x is $y >)"#,
        r#"let x = probe "date"; probe "sleep 1"; let y = probe "date"; show ($x is $y)"#,
    ),
    (
        r#"require ((succeeds "test -e f") and (succeeds "sleep 1") and (succeeds "test -e f"))"#,
        r#"require ((succeeds "test -e f") and (succeeds "sleep 1") and (succeeds "test -e g"))"#,
    ),
    (r#"let n = 5; run "echo \$$n""#, r#"let n = 5; run "echo \\\$$n""#),
    (
        r#"if $v in [web a] < run "true" >"#,
        r#"if $v in ["web" a] < run "true" >"#,
    ),
    (r#"run "kill -0 1 2""#, r#"run "kill -0 1 2>/dev/null""#),
    (
        r#"let p = $v | lines; run "kill -0 $p && true""#,
        r#"run "kill -0 $v && true""#,
    ),
    (r#"run "echo $node.wvae""#, r#"run "echo ${node}.wvae""#),
    (
        r#"run "time sort a > b 2>&1""#,
        r#"run "{ time sort a; } > b 2>&1""#,
    ),
    (
        r#"run "cat >> hosts" input='10.0.0.1 db1\n'"#,
        r#"run "cat >> hosts" input="10.0.0.1 db1\n""#,
    ),
    (
        r#"if $v in [all_nodes] < run "true" >"#,
        r#"if $v in all_nodes < run "true" >"#,
    ),
    (
        r#"let dir = "logs"; for f in ["$dir/*.log" "$dir/*.gz"] < run "rm -f $f" >"#,
        r#"let dir = "logs"; for f in ["$dir/a.log" "$dir/a.gz"] < run "rm -f $f" >"#,
    ),
    (
        r#"let dirs = "x y"; run "install -d $dirs""#,
        r#"let dirs = [x y]; run "install -d $dirs""#,
    ),
    (
        r#"let b = yes; run "if [ $b = 1 ]; then save; fi""#,
        r#"let b = yes; run "if [ $b = yes ]; then save; fi""#,
    ),
    (
        r#"let b = yes; run "case $b in false|0) save ;; esac""#,
        r#"let b = yes; run "case $b in false|no|0) save ;; esac""#,
    ),
    (
        r#"let b = yes; run "if $b; then save; fi""#,
        r#"let b = yes; if $b < run "save" >"#,
    ),
    (r#"require ($node is not "web")"#, "require ($node not in web)"),
    (
        "let leader = $v; require ($leader not in [web])",
        "let leader = $v; require ($leader not in web)",
    ),
    (
        r#"let pat = "*.log"; run "for f in logs/$pat; do gzip \$f || exit; done""#,
        r#"let pat = "a.log"; run "for f in logs/$pat; do gzip \$f || exit; done""#,
    ),
    (
        r#"let d = "backup-${node}-\$(date +%F)"; run "mkdir $d""#,
        r#"let day = probe "date +%F"; let d = "backup-${node}-$day"; run "mkdir $d""#,
    ),
    (
        r#"let old = probe "ls logs | xargs"; run "rm -f $old""#,
        r#"let old = probe "cat name | xargs"; run "rm -f $old""#,
    ),
    (
        r#"let old = probe "find logs -printf '%p '"; run "rm -f $old""#,
        r#"let old = probe "find logs -printf '%p\\n'" | lines; run "rm -f $old""#,
    ),
    (
        r#"run "ssh db1 \"D=old && rm -rf /srv/\$D\"""#,
        r#"run "D=old && ssh db1 \"rm -rf /srv/\$D\"""#,
    ),
    (
        r#"run "ssh db1 \"for f in a b; do rm /srv/\$f || exit 1; done\"""#,
        r#"run "ssh db1 \"touch /srv/\$(date +%F)\"""#,
    ),
    (
        r#"run "ssh db1 \"mkdir /srv/\$(hostname)\"""#,
        r#"run "ssh db1 mkdir /srv/\$(hostname)""#,
    ),
    (r#"run "sudo cp a\\b c""#, r#"run "sudo \\cp a c""#),
    (
        "run \"cat >f <<EOF\n#!/bin/sh\nDIR=old\nrm -r /srv/\\$DIR\nEOF\"",
        r#"run "cat >f << EOF\nfoo\nEOF""#,
    ),
    (
        r#"if $node not in [$v] < run "save" >"#,
        r#"if $node not in [a] < run "save" >"#,
    ),
    (
        r#"let j = $v | json; require ($j.state is "ok"); if $node is $j.leader < run "save" >"#,
        r#"let j = $v | json; require ($j.leader in db); if $node is $j.leader < run "save" >"#,
    ),
    (
        r#"let most = 2h; run "awk -v most=$most '\$5 > most' f""#,
        r#"let most = 2h; run "awk -v most=$most 'BEGIN { print most }' >f""#,
    ),
    (
        "run \"set -e\ncat >f <<EOF\nport=80\n  EOF\nsave\"",
        "run \"set -e\ncat >f <<EOF\nport=80\nEOF\nsave\"",
    ),
    (
        "run \"set -e\ncat >f <<'EOF'\nport=80\nEOF \nsave\"",
        "run \"cat >f <<-'EOF'\nport=80\n\tEOF\"",
    ),
    (
        "run \"cat >f <<EOF\nport=80\nEOT\"",
        r#"run "echo 'a <<b' \$((1 << 2))""#,
    ),
    (
        r#"let dry = no; run "awk -v dry=$dry '!dry' f""#,
        r#"let dry = no; run "awk -v dry=$dry 'dry == \"no\"' f""#,
    ),
    (
        r#"let most = 80%; run "awk -v most=$most '\$5 > most' f""#,
        r#"let most = 80% / 1%; run "awk -v most=$most '\$5 > most' f""#,
    ),
    (r#"run "cat >>f" input='a b\n'"#, r#"run "cat >>f" input="a b\n""#),
    (
        r#"run "drain"; undo < run "serve" >; if $v is "x" < skip "done" >; run "save""#,
        r#"if $v is "x" < skip "done" >; run "drain"; undo < run "serve" >; run "save""#,
    ),
    (
        r#"let leader = $v; if "$node" is $leader < skip "leader" >; run "save""#,
        r#"let leader = $v; require ($leader in db); if $node is $leader < skip "leader" >; run "save""#,
    ),
    (
        r#"for h in (c + a + b) < run "save $h" >"#,
        r#"for h in (a + b + c) < run "save $h" >"#,
    ),
    (r#"run "tr -d \\r <f""#, r#"run "tr -d \\\\r <f""#),
    (r#"run "grep a\\.b f""#, r#"run "grep 'a\\.b' f""#),
    (r#"run "x=a\\b && save \$x""#, r#"run "\\cp a\\ b c\\*""#),
    (
        r#"run """awk '{ gsub("\\.", "_") } 1' f""""#,
        r#"run """awk '{ gsub("\\\\.", "_"); gsub(/\\./, "\\t") } 1' f""""#,
    ),
    (
        r#"run "chown 'CORP\nagios' f""#,
        r#"run "chown 'CORP\\nagios' f""#,
    ),
    (r#"run "echo 'C:\temp' >f""#, r#"run "printf 'NAME\tsize' >f""#),
    (r#"run "ssh db1 \"ls \$HOME\"""#, r#"run "ssh db1 'ls \$HOME'""#),
    (
        r#"run """sudo -u app sh -c "cd /srv && echo \${PWD} >f" """"#,
        r#"run """here=\$PWD && sudo -u app sh -c "cd /srv && echo \$here >f" """"#,
    ),
    (
        r#"run "su app -c \"touch \$(hostname)\"""#,
        r#"run "su app -c \"touch \\\$(hostname)\"""#,
    ),
    (
        "run \"ssh db1 <<EOF\nls \\$HOME\nEOF\"",
        "run \"ssh db1 <<'EOF'\nls \\$HOME\nEOF\"",
    ),
    (
        "run \"sudo sh <<EOF\nls \\$HOME\nEOF\"",
        "run \"sudo tee f <<EOF\nhome = \\$HOME\nEOF\"",
    ),
    (
        "run \"cat >f <<EOF\n0 3 * * * root save \\$(date)\nEOF\"",
        "run \"cat >f <<EOF\n# written \\$(date)\n0 3 * * * root save \\\\\\$(date)\nEOF\"",
    ),
    (
        "run \"cat >f <<EOF\n#!/bin/sh\nsave \\$HOME\nEOF\"",
        "run \"cat >f <<'EOF'\n#!/bin/sh\nsave \\$HOME\nEOF\"",
    ),
    (
        r#"run "echo \"@daily root save \$(date)\" >f""#,
        r#"run "echo \"saved at \$(date)\" >f""#,
    ),
    (
        r#"if $node is $v < skip "leader" >; run "save""#,
        r#"require ($v in all_nodes); if $node is $v < skip "leader" >; run "save""#,
    ),
    (
        r#"if $v is not $node < run "save" >"#,
        r#"if $v is not "$node" < run "save" >"#,
    ),
    ("require ($node is not $v)", "require ($node is $v)"),
    (
        r#"if $node is ($v | json | get leader) < run "save" >"#,
        r#"if $node is not ($v | json | get leader) < fail "no leader" >"#,
    ),
    (
        r#"if $node is $v < run "save" >"#,
        r#"if $v is "none" < note "free" > else if $node is $v < run "save" >"#,
    ),
    (
        "let d = \"backup-`date +%F`\"\nrun \"mkdir -p $d\"",
        "let d = probe \"date +backup-%F\"\nrun \"mkdir -p $d\"",
    ),
    (
        "let x = \"--exclude=a --exclude=b\"\nrun \"tar -c $x d\"",
        "let x = \"--label=old logs\"\nrun \"tar -c $x d\"",
    ),
    (
        "let x = \"-e a -e b\"\nrun \"grep -v $x f\"",
        "let x = \"-p 5433\"\nrun \"pg_ctl -o $x start\"",
    ),
    (
        "let x = \"LANG=C DRY=1\"\nrun \"env $x tool\"",
        "let x = \"host=a port=5\"\nrun \"psql $x\"",
    ),
    (
        "let x = \"A=1 B=2\"\nrun \"export $x && tool\"",
        "let x = \"a b\"\nrun \"export A=$x && tool\"",
    ),
    (
        "let x = \"r1 r2\"\nrun \"rm -rf $x\"",
        "let x = \"old logs\"\nrun \"rm -rf $x\"",
    ),
    (
        "let dirs = \"logs cache\"\nrun \"mkdir -p $dirs\"",
        "let dirs = [logs cache]\nrun \"mkdir -p $dirs\"",
    ),
    (
        "let icase = \"\"\nrun \"grep -q $icase done log\"",
        "let phrase = \"\"\nrun \"ssh-keygen -N $phrase -f key\"",
    ),
    (
        "run \"cat >> o\" input=\"  - name: a\n    port: 80\n\"",
        "run \"cat >> o\" input=\"\n  - name: a\n    port: 80\n\"",
    ),
    (
        "run \"cat >> o\" input=\"- name: a\n  port: 80\n\"",
        "run \"cat >> o\" input=\"name: a\n  port: 80\n\"",
    ),
    (
        "run \"echo '  - name: a\n    port: 80' >> o\"",
        "run \"awk '{ print\n    next }' o\"",
    ),
    (
        "run \"cat >> o <<EOF\nexport PATH=\\$PATH:/opt\nEOF\"",
        "run \"cat >> o <<'EOF'\nexport PATH=\\$PATH:/opt\nEOF\"",
    ),
    (
        "let d = 30s * 4\nrun \"timeout 5 drain $d\"",
        "let d = 30s * 4\nrun \"timeout -k 5 -s KILL $d drain\"",
    ),
    (
        "let d = 45s * 2\nrun \"echo timeout=$d > f\"",
        "let d = 45s * 2\nrun \"echo it took $d in all >> f\"",
    ),
    (
        "let s = 3GB / 2\nrun \"echo $s > f\"",
        "let s = 3GB / 2\nrun \"echo $s\"",
    ),
    (
        r#"require (not ($v matches /colou\?r/))"#,
        r#"require (not ($v matches /health\?full=1/))"#,
    ),
    (
        r#"require (not ($v matches /\(errors\|x\)/))"#,
        "require (not ($v matches /(errors|x)/))",
    ),
    (
        "let all = $v | lines\nlet x = \"$all\"\nrun \"rm -f $x\"",
        "let all = $v | lines\nrun \"rm -f $all\"",
    ),
    (
        "let x = $v | lines | join \" \"\nrun \"rm -f $x\"",
        "let x = $v | lines | join \" \"\nrun \"logger $x\"",
    ),
    (
        r#"run "for x in $v; do touch \$x || exit; done""#,
        "let all = $v | lines\nrun \"for x in $all; do touch \\$x || exit; done\"",
    ),
    (
        "let x = \"a.log b.log\"\nrun \"rm -f $x\"",
        "let x = \"old logs\"\nrun \"rm -f $x\"",
    ),
    (
        "let x = \"{x.tmp,y.bak}\"\nrun \"rm -f $x\"",
        "let x = [\"x.tmp\" \"y.bak\"]\nrun \"rm -f $x\"",
    ),
    (
        "let d = 30s * 4\nrun \"drain $d\"",
        "let d = 30s * 4 / 1s\nrun \"drain $d\"",
    ),
    (
        r#"require (succeeds "id" no=[0])"#,
        r#"require (succeeds "id" no=[1 2])"#,
    ),
    (
        r#"wait up to 5s until (($v is 5) and (succeeds "id"))"#,
        r#"wait up to 5s until (((probe "id") is 5) and (succeeds "id"))"#,
    ),
    (
        r#"for r in ($v | lines) < if $r is not (probe "readlink a") < run "rm $r" > >"#,
        "let c = probe \"readlink a\"\nfor r in ($v | lines) < if $r is not $c < run \"rm $r\" > >",
    ),
    (
        r#"for r in ($v | lines) < let c = probe "readlink a"; if $r is not $c < run "rm $r" > >"#,
        r#"for r in ($v | lines) < let c = probe "readlink a"; if $c is not "" and $r is not $c < run "rm $r" > >"#,
    ),
    (
        "let d = 30s + 5s\nrun \"timeout 5 drain $d\"",
        "let d = 30s + 5s\nrun \"timeout $d drain\"",
    ),
    (
        r#"undo < run "touch u" >; if $v is "x" < run "touch f" >; if $v is "y" < skip "no" >; run "touch g""#,
        r#"undo < run "touch u" >; if $v is "x" < run "touch f" > else < skip "no" >; run "touch g""#,
    ),
    (
        r#"for p in [a b] < if (succeeds "test -e $p") < skip "there" >; run "touch $p" >"#,
        r#"for p in [a b] < if (succeeds "test -e $p") < skip "there" > >; run "touch a""#,
    ),
    (
        r#"copy "cluster.toml" to "/tmp/x"; if $v is "x" < skip "bad" >; run "touch a""#,
        r#"if $v is "x" < skip "bad" >; copy "cluster.toml" to "/tmp/x"; run "touch a""#,
    ),
    (
        r#"require (not (some of ($v | match "{n} {l: int}") have l more than 5))"#,
        r#"require (some of ($v | match "{n} {l: int}") have l more than 5)"#,
    ),
    (
        r#"if some of ($v | match "{n} {l: int}") have l more than 5 < skip "late" >; run "touch x""#,
        r#"if ($v | columns or none | count) more than 0 < run "touch x" >"#,
    ),
    (
        r#"for n in [a b] < run "echo $n" output-file="o"; run "true" >"#,
        r#"for n in [a b] < run "echo $n" output-file="o"; run "cat o" >"#,
    ),
    (
        r#"show ($v matches "/a|b/")"#,
        r#"show ($v matches "/v1/" and $v matches "[Yy]")"#,
    ),
    (r#"show ($v | split "[ ,]+")"#, r#"show ($v | split "[SEP]")"#),
    (r#"show ($v | split /,/)"#, r#"show ($v | split ",")"#),
    (r#"show ($v | split "\\s+")"#, r#"show ($v | split " ")"#),
    (r#"show ($v | split "[,;]")"#, r#"show ($v | split "|")"#),
    (
        r#"show ($v | section "[db]")"#,
        r#"show ($v | section /^\[db\]/)"#,
    ),
    (r#"show ($v matches "/ERROR/")"#, r#"show ($v matches "/var/")"#),
    (
        r#"show ($v matches "error\\|fail")"#,
        r#"show ($v matches "error|fail")"#,
    ),
    (
        r#"require (($v | columns or none | count) is 0)"#,
        r#"require (($v | columns or none | where state is "x" | count) is 0)"#,
    ),
    (
        r#"if all of ($v | match "{n} {l: int}") have l at most 5 < run "touch x" >"#,
        r#"if all of ($v | match "{n} {l: int}" strict=yes) have l at most 5 < run "touch x" >"#,
    ),
    (
        r#"for n in [a b] < run "echo $n" output-file="o" >"#,
        r#"for n in [a b] < run "echo $n" output-file="o-$n" >"#,
    ),
    (
        r#"undo < run "touch u" >; run "touch f"; if $v is "x" < skip "no" >; run "touch g""#,
        r#"undo < run "touch u" >; run "touch f"; if $v is "x" < fail "no" >; run "touch g""#,
    ),
    (
        r#"show ($t | where $v is "x")"#,
        r#"show ($t | where ($it | get $v) is "x")"#,
    ),
    (
        r#"wait up to 1m until ((succeeds "true") and $v is "0")"#,
        r#"wait up to 1m until ((succeeds "true") and (probe "id") is not $v)"#,
    ),
    (
        r#"run "cat >f" input=(probe "cat g")"#,
        r#"run "cat >f" input="$v\n""#,
    ),
    (
        r#"run "cat >f" input="first\n$v""#,
        r#"run "cat >f" input="first\n$v\n""#,
    ),
    (
        r#"let l = web; run "cat >f" input="$l\n""#,
        r#"let l = web | join "\n"; run "cat >f" input="$l\n""#,
    ),
    (
        r#"let l = $v | lines; run "tool --name $l --force""#,
        r#"for l in ($v | lines) < run "tool --name $l --force" >"#,
    ),
    (
        r#"run "id" output-file='id-$node'"#,
        r#"run "id" output-file="id-$node""#,
    ),
    (
        r#"let s = $v | match "{s: size}" | get s | sum; let o = "--size=$s"; run "truncate $o f""#,
        r#"let s = $v | match "{s: size}" | get s | max; let o = "--size=$s"; run "truncate $o f""#,
    ),
    (
        "run \"cat >Makefile\" input=\"\"\"\n  all:\n\techo a\n\"\"\"",
        "run \"cat >Makefile\" input=\"\"\"\n  all:\n  \techo a\n\"\"\"",
    ),
    (
        "run \"sed -i '/x/a \\\n  b=1 \\\n  c=2' f\"",
        "run \"sed -i 's/a/b/' \\\n  f\"",
    ),
    (
        r#"let l = $v | lines; run "ls $l | xargs rm""#,
        r#"for l in ($v | lines) < run "ls $l | xargs rm" >"#,
    ),
    (
        r#"let l = $v | lines; probe "du -s $l""#,
        r#"for l in ($v | lines) < probe "du -s $l" >"#,
    ),
    (
        r#"let x = 'C:\new'; run "y=$x && echo \"\$y\"""#,
        r#"let x = 'C:\new'; run "y=$x && printf %s \"\$y\"""#,
    ),
    (
        r#"let a = 'C:\new'; let x = "dir=$a"; run "echo $x""#,
        r#"let a = 'C:\new'; let x = "dir=$a"; run "printf %s $x""#,
    ),
    (
        r#"let r = row p='C:\new'; run "echo ${r.p}""#,
        r#"let r = row p='C:/new'; run "echo ${r.p}""#,
    ),
    (
        r#"let p = "a*"; run "case $v in $p) id ;; esac""#,
        r#"let p = "a"; run "case $v in $p*) id ;; esac""#,
    ),
    (
        r#"let p = "a*"; run "[[ $v == $p ]]""#,
        r#"let p = "a"; run "[[ $v == $p* ]]""#,
    ),
    (
        r#"let j = $v | json; run "case ${j.a} in true) id ;; esac""#,
        r#"let j = $v | json; run "case ${j.a} in yes) id ;; esac""#,
    ),
    (r#"let p = "*.tmp"; run "ls $p""#, r#"run "ls *.tmp""#),
    (
        r#"run "touch lock"; finally < run "rm lock" >"#,
        r#"run "touch lock"; finally < run "rm lock" >; run "id""#,
    ),
    (
        r#"try < run "id" > else < copy "/etc/hostname" to "/a"; fail "undone" >"#,
        r#"try < run "id" > else < copy "/etc/hostname" to "/a" >"#,
    ),
    (
        r#"run """awk "{print \$2}" f""""#,
        r#"run """awk '{print \$2}' f""""#,
    ),
    (r#"run "echo \${2}""#, r#"run "set -- a b && echo \${2}""#),
    (
        r#"run "set -eo pipefail; echo \$1""#,
        r#"run "set -e; f() { echo \$1; }; f a""#,
    ),
    (
        r#"run "rm -r /srv/\$release""#,
        r#"run "printf -v release x && rm -r /srv/\$release""#,
    ),
    (
        r#"run "echo \$proxy""#,
        r#"run "echo \$http_proxy \${proxy:-none} \$HOME""#,
    ),
    ("let l = [x y]; show [$l $l]", "let l = [x y]; show [($l) ($l)]"),
    (
        r#"run "c='touch x{1,2}' && eval \"\$c\"""#,
        r##"run "#!/bin/bash\nc='touch x{1,2}' && eval \"\$c\"""##,
    ),
    (r#"let u = "key-$t"; show $u"#, r#"let u = "keys: $t"; show $u"#),
    (
        r#"run "mail root" input="$t\n""#,
        r#"let r = "$t"; run "mail root" input="$r\n""#,
    ),
    (
        r#"let l = $v | lines | each "$it*"; run "rm -f $l""#,
        r#"for l in ($v | lines) < run "rm -f $l*" >"#,
    ),
    ("show ($v | trim | columns)", "show ($v | columns)"),
    (
        "show ($v matches /[:digit:]/)",
        "show ($v matches /[^[:digit:]]/)",
    ),
    (r#"run "wc -l" input=$v"#, r#"run "wc -l" input="$v\n""#),
    (
        r#"run "sed s/a/b/ >f" input=$v"#,
        r#"run "sed s/a/b/ >/dev/null" input=$v"#,
    ),
    (
        r#"run "chown -R app ${node.data}/""#,
        r#"run "chown -R app ${node.role}/""#,
    ),
    (
        r#"show [(probe "date") (probe "date")]"#,
        r#"let w = probe "date"; show [$w (probe "date")]"#,
    ),
    (
        r#"let j = $v | json; show ($j.used * 80%)"#,
        r#"let j = $v | json; show ($j.used * 80 / 100)"#,
    ),
    (
        r#"run "r() { \"\$@\"; } && r echo 'a\\nb'""#,
        r#"run "r() { \"\$@\"; } && r echo -E 'a\\nb'""#,
    ),
    (
        r#"require (all of $t have active is active)"#,
        r#"require (all of $t have active is "active")"#,
    ),
    (
        r#"let p = "\$HOSTNAME.conf"; show $p"#,
        r#"let p = "$node.conf"; show $p"#,
    ),
    (r##"run "#!/bin/bash -eu\nid""##, r##"run "#!/bin/bash\nid""##),
    (
        r#"let s = 512MB * 2; run "truncate -s $s f""#,
        r#"let s = 512MB * 2 / 1B; run "truncate -s $s f""#,
    ),
    (r#"let p = "f?.log"; run "rm -f $p""#, r#"run "rm -f f?.log""#),
    (
        r#"for h in [db[1-3]] < show $h >"#,
        r#"for h in ["db[1-3]"] < show $h >"#,
    ),
    (
        r#"let l = $v | lines; run "grep -v $l f""#,
        r#"let l = $v | lines; run "grep -v x $l f""#,
    ),
    (
        r#"let l = [x y]; show ([$l z] | count)"#,
        r#"let l = [x y]; show ($v in [$l z])"#,
    ),
    (r#"show ($v in [*.conf])"#, r#"show ($v in ["*.conf"])"#),
    (
        r#"show (probe "id & date")"#,
        r#"show (probe "id >/dev/null & date")"#,
    ),
    (
        "run \"cat >f <<END\n\\$HOME$node\nEND\"",
        "run \"cat >f <<END\n\\${HOME}$node\nEND\"",
    ),
    (
        r#"let j = $v | json; run "[ ${j.on} = true ]""#,
        r#"let j = $v | json; run "[ ${j.on} = yes ]""#,
    ),
    ("run \"echo 'a:\n  b: 1' >f\"", "run \"\necho 'a:\n  b: 1' >f\""),
    (
        r#"let l = $v | csv | get a; run "purge $l""#,
        r#"let l = $v | csv | first | get a; run "purge $l""#,
    ),
    (
        r#"run "cat >f" input=($v | lines | join "\n")"#,
        r#"let l = $v | lines | join "\n"; run "cat >f" input="$l\n""#,
    ),
    (r#"run "cat >f" input="$v""#, r#"run "cat >f" input=($v)"#),
    (
        "run \"cat >f\" input=\"a \\\nb\\n\"",
        "run \"cat >f\" input=\"a \\\\\nb\\n\"",
    ),
    (r#"show ([old $v] | join "/")"#, r#"show "old/$v""#),
    (
        r#"let l = $v | lines; run "yum -y update $l""#,
        r#"let l = $v | lines; if ($l | count) more than 0 < run "yum -y update $l" >"#,
    ),
    (
        r#"let l = $v | lines; run "git clean -fdq $l && id""#,
        r#"let l = $v | lines; run "rm -f $l && id""#,
    ),
    (r#"run "cat >f" input="$v$v""#, r#"run "cat >f" input="$v\n$v\n""#),
    (r#"run "echo CORP\\\\tom >f""#, r#"run "echo -E CORP\\\\tom >f""#),
    (
        r#"show (row a=(probe "date") b=(probe "date"))"#,
        r#"show (row a=(probe "date") b=(probe "id"))"#,
    ),
    (
        r#"let l = "x\ny"; run "cat >f" input=$l"#,
        r#"let l = "x"; run "cat >f" input=$l"#,
    ),
    (
        r#"let u = 'CORP\tom'; run "echo $u >f""#,
        r#"let u = 'CORP\tom'; run "echo -E $u >f""#,
    ),
    (
        r#"let s = web; run "join-all $s""#,
        r#"let s = web; run "clush -w $s id""#,
    ),
    (
        r#"on "web:!bb" serially < run "id" >"#,
        r#"on "web:!b" serially < run "id" >"#,
    ),
    (
        r#"show (probe "uname -r" | match "{v: version}")"#,
        r#"show (probe "uname -r" | match "{v: version}-{b: int}")"#,
    ),
    (
        r#"let l = [x y] | join "\n"; run "read a" input=$l"#,
        r#"let l = "x\n"; run "read a" input=$l"#,
    ),
    (
        r#"run "pgrep -f '[w]orker' || worker""#,
        r#"run "pgrep -x worker || worker""#,
    ),
    (
        r#"show ($t | where role is web)"#,
        r#"show ($t | where role is "web")"#,
    ),
    (
        r#"run "p='a\\bc' && echo \"\$p\"""#,
        r#"run "p='a\\bc' && echo -E \"\$p\"""#,
    ),
    (
        r#"let n = $t | count; run "rm -f log.{$n..9}""#,
        r#"let n = $t | count; run "rm -f log.{$n,9}""#,
    ),
    (r#"run "id" as-root=yes"#, r#"run "id" as-root=no"#),
    (r#"run "cat" input="a" input-file=f"#, r#"run "cat" input-file=f"#),
    (r#"run "id" output-file=f expect=/^$/"#, r#"run "id" expect=/^$/"#),
    (
        r#"let r = on any web < probe "id" output-file=f >; show $r"#,
        r#"on any web < probe "id" output-file=f >"#,
    ),
    (
        r#"let r = on web < for d in [x y] < probe "df $d" > >; show $r"#,
        r#"let r = on web < [x y] | each (probe "df $it") >; show $r"#,
    ),
    (
        r#"within 1h < finally < run "id" >; run "id" >; run "id""#,
        r#"finally < run "id" >; within 1h < run "id" >; run "id""#,
    ),
    (
        r#"show (on web serially < probe "id" >)"#,
        r#"let r = on web serially < probe "id" >; show $r"#,
    ),
    (
        r#"let o = (run "date"); show $o"#,
        r#"let o = run "date" | lines; show $o"#,
    ),
    (
        r#"show ([x y] | each (run "touch $it"))"#,
        r#"for f in [x y] < run "touch $f" >"#,
    ),
    (
        r#"let d = "bk-\$(date +%F)"; run "mkdir $d""#,
        r#"let d = probe "date +%F"; run "mkdir bk-$d""#,
    ),
    (
        r#"run "sed -i '/port/a\timeout=5' f""#,
        r#"run "sed -i '/port/a\\timeout=5' f""#,
    ),
    (
        r#"show (succeeds "pgrep -f worker")"#,
        r#"show (succeeds "pgrep -f '[w]orker'")"#,
    ),
    (
        r#"run "cat >f <<END\nHost \$host;\nEND""#,
        r#"run "cat >f <<'END'\nHost \$host;\nEND""#,
    ),
    (
        r#"let p = "*.gz"; run "rm -f old/$p""#,
        r#"let p = "*.gz"; run "find old -name $p -delete""#,
    ),
    (
        r#"let d = yes; run "test $d = true""#,
        r#"let d = yes; run "test $d = yes""#,
    ),
    (
        r#"let d = yes; run "DRY_RUN=$d ./clean""#,
        r#"let d = "true"; run "DRY_RUN=$d ./clean""#,
    ),
    (r"show ($v | split '\t')", r#"show ($v | split "\t")"#),
    (
        r"show ($v matches /error\|fatal/)",
        "show ($v matches /error|fatal/)",
    ),
    (
        "require (none of $t have s is \"x\" and (succeeds \"true\"))",
        "require ((none of $t have s is \"x\") and (succeeds \"true\"))",
    ),
    (
        "require (none of $t have s is \"x\" and $v is \"y\")",
        "require (none of $t have s is \"x\" and s is \"y\")",
    ),
    (
        "require (none of $t have \"Use%\" matches /9/)",
        "require (none of $t have ($it | get \"Use%\") matches /9/)",
    ),
    ("show ($node in [web])", "show ($node in web)"),
    (
        "show ([x y] | each (probe \"date\"))",
        "show ([x y] | each (probe \"date -r $it\"))",
    ),
    (
        "on (web | reverse) serially < run \"id\" >",
        "on (web | reverse) in parallel < run \"id\" >",
    ),
    (
        "let o = $t | sort by s | get s; on $o serially < run \"id\" >",
        "let o = $t | sort by s | get s; for h in $o < on $h < run \"id\" > >",
    ),
    (
        "on \"c,a\" serially < run \"id\" >",
        "on \"a,c\" serially < run \"id\" >",
    ),
    ("on web by wave < run \"id\" >", "on web by role < run \"id\" >"),
    ("on any web < skip \"no\" >", "on web serially < skip \"no\" >"),
    (
        "on any web, a last < run \"id\" >",
        "on any web - a < run \"id\" >",
    ),
    (
        "on web serially < run \"id\" output-file=out >",
        "on db serially < run \"id\" output-file=out >",
    ),
    ("show (200 * 80%)", "show (2 * 40%)"),
    ("show (8 * 75%)", "show (8 * 10%)"),
    ("show ($v matches /app $v/)", "show ($v matches \"app $v\")"),
    ("show ($v | csv | get q or 0)", "show ($v | json | get q or 0)"),
    (
        "if ($v | json | get q or $v) < note \"x\" >",
        "if ($v | json | get q or no) < note \"x\" >",
    ),
    (
        "run \"tee -a keys\" input=$v",
        "run \"tee -a keys\" input=\"$v\\n\"",
    ),
    (
        "let w = $v | trim; run \"tee file\" input=$w",
        r#"run "tee file" input="$v\n""#,
    ),
    ("run \"[[ x =~ ^($v)- ]]\"", "run \"[[ x =~ ^a && x == $v ]]\""),
    ("run \"[[ x =~ $v ]]\"", "run \"p=$v && [[ x =~ \\$p ]]\""),
    (
        "let s = web; run \"for h in $s; do id || exit; done\"",
        "let s = web | each $it; run \"for h in $s; do id || exit; done\"",
    ),
    ("run \"echo 'a\\\\nb' >file\"", "run \"echo -E 'a\\\\nb' >file\""),
    ("show $port", "show $node.wave"),
    (
        "on web where $node.role is \"db\" < run \"id\" >",
        "on web where role is $node.role < run \"id\" >",
    ),
    (
        "on web where role is not db < run \"id\" >",
        "on web where role is not \"db\" < run \"id\" >",
    ),
    ("show [/srv/$node.role/x]", "show [/srv/${node.role}/x]"),
    (
        "let x = on web < probe \"id\"; note \"read\" >; show $x",
        "let x = on web < note \"read\"; probe \"id\" >; show $x",
    ),
    ("for i in [1..3] < note $i >", "for i in [1 2 3] < note $i >"),
    ("run \"cat\" input=\"\\033[1m\"", "run \"cat\" input=\"\\e[1m\""),
];

const WHOLE_PAIRS: &[(&str, &str)] = &[
    (
        r#"let o = [x y] | each "--exclude=$it" | join " "; on a < run "tar -cf t $o d" >"#,
        r#"let o = [x y] | each "--exclude=$it"; on a < run "tar -cf t $o d" >"#,
    ),
    (
        r#"let l = [x y] | join ","; on a < run "mkdir d/{$l}" >"#,
        r#"let l = [x y] | each "d/$it"; on a < run "mkdir $l" >"#,
    ),
    (
        r#"on a < run 'touch t.$$'; run 'rm -f t.$$' >"#,
        r#"on a < run 'id >t.$$ && mv t.$$ a'; run 'id >t.$$ && mv t.$$ b' >"#,
    ),
    (
        r#"on a < require (not (succeeds "pgrep -x prometheus-node-exporter")) >"#,
        r#"on a < require (not (succeeds "pgrep -x prometheus-node")) >"#,
    ),
    (
        r#"on a < run "id" output-file="o.txt"; run "date" output-file="o.txt" >"#,
        r#"on a < run "id" output-file="o.txt"; run "cat" input-file="o.txt"; run "date" output-file="o.txt" >"#,
    ),
    (
        r#"verb v(d: string) < run "dump $d" output-file="o.sql" >; on a < v x; v y >"#,
        r#"verb v(d: string) < run "dump $d" output-file="o-$d" >; on a < v x; v y >"#,
    ),
    (
        r#"on a < require (not ((probe "code") matches /500\|502/)) >"#,
        r#"on a < require (not ((probe "code") matches /500|502/)) >"#,
    ),
    (
        r#"on a < run "set -e\nsu -s /bin/bash app\nmigrate" >"#,
        r#"on a < run "set -e\nsu -s /bin/bash app -c id\nmigrate" >"#,
    ),
    (
        r#"on a < run "set -e\nrunuser -l app\nmigrate" >"#,
        r#"on a < run "set -e\nrunuser -u app id\nmigrate" >"#,
    ),
    (
        r#"on a < run "set -e\nchroot /mnt\nmigrate" >"#,
        r#"on a < run "set -e\nchroot /mnt id\nmigrate" >"#,
    ),
    (
        r#"on a < run "set -e\nsudo -H -u app /bin/bash --login\nmigrate" >"#,
        r#"on a < run "set -e\nsudo -u app bash <setup\nmigrate" >"#,
    ),
    (
        r#"on a < run "set -e\nssh -p 22 db1\nmigrate" >"#,
        r#"on a < run "set -e\nssh -fN db1\nmigrate" >"#,
    ),
    (
        r#"on a < run "set -e\ncd \$(dirname \$0)\nmigrate" >"#,
        r#"on a < run "set -e\ncd \$(dirname /a/b)\nmigrate" >"#,
    ),
    (
        r#"on a < run "sudo -iu app"; run "migrate" >"#,
        r#"on a < run "sudo -iu app" input="migrate\n" >"#,
    ),
    (
        r#"on a < run "sudo -i && reload" >"#,
        r#"on a < run "fetch-all curl \\\n sudo && reload" >"#,
    ),
    (
        r#"on a < run "set -e\nsudo su - app\nmigrate" >"#,
        r#"on a < run "set -e\nsudo su - app -c true\nmigrate" >"#,
    ),
    (
        r#"on a < run "sudo -iu app && migrate" >"#,
        r#"on a < run "sudo -iu app migrate && reload" >"#,
    ),
    (
        r#"on web < for d in [x y] < run "dump $d" output-file="${d}.sql" > >"#,
        r#"on web < for d in [x y] < let f = "$node/$d"; run "dump $d" output-file="${f}.sql" > >"#,
    ),
    (
        r#"on web < let d = probe "date +%F"; run "dump" output-file="b/$d" >"#,
        r#"on web < let d = probe "hostname"; run "dump" output-file="b/$d" >"#,
    ),
    (
        r#"verb keep(d: string) < run "dump" output-file="${d}.sql" >; on web < keep shop >"#,
        r#"verb keep(d: string) < run "dump" output-file="${d}.sql" >; on web < keep "$node" >"#,
    ),
    (
        r#"on web < run "tar -cf - etc" output-file="b/" >"#,
        r#"on web < run "tar -cf - etc" output-file="b/$node/" >"#,
    ),
    (
        r#"on web in parallel < locally < run "render >c" >; retry 2 times < copy "c" to "/c" > >"#,
        r#"on web serially < locally < run "render >c" >; retry 2 times < copy "c" to "/c" > >"#,
    ),
    (
        r#"on a < copy "cluster.toml" to '/tmp/$node' >"#,
        r#"on a < copy "cluster.toml" to "/tmp/$node" >"#,
    ),
    (
        r#"on a < run 'n=$(($(date +%j) + 1)) && rec $n' >"#,
        r#"on a < run 'n=$((10#$(date +%j) + 1)) && rec $n' >"#,
    ),
    (
        r#"let x = [a b]; verb v(o: string) < run "pack $o" >; on a < v "--exclude=$x" >"#,
        r#"let x = [a b]; verb v(o: string) < run "pack $o" >; on a < v "skipping $x" >"#,
    ),
    (
        r#"on a < run "echo \"a
  b\" >o" >"#,
        r#"on a < run "echo \"a
b\" >o" >"#,
    ),
    (
        r#"on a < run 'load() { cat >out & wait $!; }; dump | load' >"#,
        r#"on a < run 'load() { cat <&0 >out & wait $!; }; dump | load' >"#,
    ),
    (
        r#"verb v() < run "id"; note "x" >; let x = on any a < v >; note $x"#,
        r#"let x = on any a < run "id" >; note $x"#,
    ),
    (
        r#"verb v() < run "id"; note "x" >; let x = on any a < within 1m < v > >; note $x"#,
        r#"let x = on any a < within 1m < run "id" > >; note $x"#,
    ),
    (
        r#"verb v() < run "id"; note "x" >; let x = on any a < try < run "make" > else < v > >; note $x"#,
        r#"let x = on any a < try < run "make" > else < run "id" > >; note $x"#,
    ),
    (
        r#"fact ready: bool < succeeds "one"; succeeds "two" >; on a < require (ready) >"#,
        r#"fact ready: bool < (succeeds "one") and (succeeds "two") >; on a < require (ready) >"#,
    ),
    (
        r#"let id = on any web < run "snap"; pause 1s >; show $id"#,
        r#"let id = on any web < pause 1s; run "snap" >; show $id"#,
    ),
    (
        r#"on a < run "migrate | tee log | grep -q OK" >"#,
        r#"on a < run "migrate >log && grep -q OK log" >"#,
    ),
    (
        r#"on a < require (succeeds "test -e f && echo yes || echo no") >"#,
        r#"on a < require (succeeds "test -e f || test -e g") >"#,
    ),
    (
        r#"on a < run 'n=$(used) && [ $n > 90 ] && tidy' >"#,
        r#"on a < run 'n=$(used) && [ $n -gt 90 ] && tidy' >"#,
    ),
    (
        r#"on a < run "cp -pi new conf" >"#,
        r#"on a < run "cp -p new conf" >"#,
    ),
    (
        r#"on a < for x in [1 2] < run "off $x"; finally < run "up $x" > >; run "work" >"#,
        r#"on a < for x in [1 2] < finally < run "up $x" >; run "off $x" >; run "work" >"#,
    ),
    (
        r#"on a < let rc = run "verify" ok=[0 1]; show $rc >"#,
        r#"on a < let n = probe "grep -c x f" ok=[0 1]; show $n >"#,
    ),
    (
        r#"on each h of web in parallel < locally < run "echo $h >gen" >; copy "gen" to "/etc/x" >"#,
        r#"on each h of web serially < locally < run "echo $h >gen" >; copy "gen" to "/etc/x" >"#,
    ),
    (
        r#"on a < fetch "/etc/x" to "b"; run "edit"; fetch "/etc/x" to "b" >"#,
        r#"on a < fetch "/etc/x" to "b"; run "edit"; fetch "/etc/x" to "c" >"#,
    ),
    (
        r#"verb v(ids: string...) < for id in $ids < run "rec $id" > >; on a < let ids = probe "list"; v $ids >"#,
        r#"verb v(ids: string...) < for id in $ids < run "rec $id" > >; on a < let ids = probe "list" | lines; v $ids >"#,
    ),
    (
        r#"on a < run "mkdir x && cd x"; run "make" >"#,
        r#"on a < run "mkdir x && cd x && make && cd .." >"#,
    ),
    (
        r#"on a < let t = on web < probe "id" >; show ($t | each "server $node") >"#,
        r#"on a < show (web | each "$node to $it") >"#,
    ),
    (
        r#"on a < run 'set -e; dump | { cat >o & wait $!; }' >"#,
        r#"on a < run 'set -e; dump | { exec 3<&0; cat >o <&3 & wait $!; }' >"#,
    ),
    (
        r#"on a < let v = probe "cat v"; run "locked ssh db rm $v" >"#,
        r#"on a < let v = probe "cat v"; run "apt-get download ssh curl jq $v" >"#,
    ),
    (
        r#"on a < let v = probe "cat v"; let s = [sh "-c"]; run "$s 'rm '$v" >"#,
        r#"on a < let v = probe "cat v"; let s = [sh job]; run "$s $v" >"#,
    ),
    (
        r#"param s: string... = [ssh db]; on a < let v = probe "cat v"; run "timeout 5 $s rm $v" >"#,
        r#"param s: string... = [nice]; on a < let v = probe "cat v"; run "$s ls $v" >"#,
    ),
    (
        r#"on a < run 'if [[ "${BASH_SOURCE[0]}" == "$0" ]]; then fine; fi' >"#,
        r#"on a < run "fine" >"#,
    ),
    (
        r#"on a < run 'exec flock l "$0" "$@"' >"#,
        r#"on a < run "exec flock l fine" >"#,
    ),
    (
        r#"on a < run "save a\\
  b" >"#,
        r#"on a < run "save a \\
  b" >"#,
    ),
    (
        r#"on a < let l = probe "id" | lines; if $node not in $l < run "save x" > >"#,
        r#"fact l: nodes < probe "id" | lines >; on a < if $node not in l < run "save x" > >"#,
    ),
    (
        r#"on a < run "cat" input="""\timing\nselect 1;\n""" >"#,
        r#"on a < run "cat" input="""\\timing\nselect 1;\n""" >"#,
    ),
    (
        r#"on a < run "cat" input="""{"m": "a\nb"}\n""" >"#,
        r#"on a < run "cat" input="""{"m": "a",\n"n": "b"}\n""" >"#,
    ),
    (
        r#"on a < let r = row s=(2 * 1GB) t=1GB; run "save ${r.s}" >"#,
        r#"on a < let r = row s=(2 * 1GB) t=1GB; run "save ${r.t}" >"#,
    ),
    (
        r#"on a < let s = [1] | each (row s=(1GB * 2)) | get s | max; run "save $s" >"#,
        r#"on a < let s = [1] | each (row s=(1GB * 2 / 1B)) | get s | max; run "save $s" >"#,
    ),
    (
        r#"on a < run "[ -e strict ] && set -e\nfails\nfine" >"#,
        r#"on a < run "set -e\nfails\nfine" >"#,
    ),
    (
        r#"on a < run "n=5 && save \$n"; run "save \$((n+1))" >"#,
        r#"on a < run "n=5 && save \$((n+1))" >"#,
    ),
    (
        r#"on a < run "set +e\nf() { exit \${PIPESTATUS[1]}; }\nfine | fails\nf" >"#,
        r#"on a < run "set -eo pipefail\nf() { exit \${PIPESTATUS[1]}; }\nfine | fails\nf" >"#,
    ),
    (
        r#"verb v(c: command) < run $c preview="$c -v" >; verb u(e: command) < v "nice $e" >; on a < u "rsync -a v w" >"#,
        r#"verb v(c: command) < run $c preview="$c --dry-run" >; verb u(e: command) < v "nice $e" >; on a < u "rsync -a v w" >"#,
    ),
    (
        r#"verb v(x: string) < run "truncate -s $x f" >; on a < let d = 512KB * 2; v "$d" >"#,
        r#"verb v(x: string) < run "truncate -s $x f" >; on a < v "1M" >"#,
    ),
    (
        r#"on a < let r = row s=(512KB * 2); run "truncate -s ${r.s} f" >"#,
        r#"on a < let r = row s=512KB; run "truncate -s ${r.s} f" >"#,
    ),
    (
        r#"on a < let d = 512KB * 2; for s in [$d] < run "truncate -s $s f" > >"#,
        r#"on a < let d = 512KB; for s in [$d] < run "truncate -s $s f" > >"#,
    ),
    (
        r#"verb v(c: command) < run "sh" input="$c" >; on a < v "fine &>log" >"#,
        r#"verb v(c: command) < run "bash" input="$c" >; on a < v "fine &>log" >"#,
    ),
    (
        r#"on a < run "sudo sh" input="mkdir {x,y}" >"#,
        r#"on a < run "sudo bash" input="mkdir {x,y}" >"#,
    ),
    (
        r#"verb v(c: command) < run "X=$c fine" >; on a < v "ls x" >"#,
        r#"verb v(c: string) < run "X=$c fine" >; on a < v "ls x" >"#,
    ),
    (
        r#"on a < show (probe "id" | json | each (a)) >"#,
        r#"on a < show (probe "id" | json | each $it.a) >"#,
    ),
    (
        r#"let s = web; let set = "to=$s"; on a < run "cat >f" input="$set\n" >"#,
        r#"let s = web; let set = "$s"; on a < run "cat >f" input="to=$set\n" >"#,
    ),
    (
        r#"let l = web; let m = "got: $l"; on a < run "tee f" input="$m\n" >"#,
        r#"let l = web; let m = "got: $l"; on a < run "mail ops" input="$m\n" >"#,
    ),
    (
        r#"on a < if (succeeds "test -e x") < skip "current" > >; on a < run "save" >"#,
        r#"on a < if (succeeds "test -e x") < skip "current" >; note "due" >; on a < run "save" >"#,
    ),
    (
        r#"fact n: int < probe "nproc" >; fact rate: int < probe "sleep 1"; n >; on a < require (n more than 1 and rate less than 9) >"#,
        r#"fact n: int < probe "nproc" >; fact rate: int < probe "sleep 1 && echo 5" >; on a < require (n more than 1 and rate more than 1 and rate less than n) >"#,
    ),
    (
        r#"guard answers(n: int) < check (succeeds "./hc") else "$n" >; guard serves < for i in [1 2] < require answers $i > >; on a < require serves >"#,
        r#"guard answers(n: int) < check (succeeds "./hc $n") else "no" >; guard serves < for i in [1 2] < require answers $i > >; on a < require serves >"#,
    ),
    (
        r#"fact bytes: int < probe "wc -c <f" >; fact later: int < probe "sleep 1"; bytes >; on a < require (bytes is later) >"#,
        r#"fact bytes: int < probe "wc -c <f" >; fact later: int < probe "sleep 1 && wc -c <f" >; on a < require (bytes is later) >"#,
    ),
    (
        r#"fact key: string < probe "uuidgen" >; verb set(x: string, y: string) < run "save $x $y" >; on a < set (key) (key) >"#,
        r#"fact key: string < probe "hostname" >; verb set(x: string, y: string) < run "save $x $y" >; on a < set (key) (key) >"#,
    ),
    (
        r#"guard up < steady (probe "cat pid"); check (succeeds "true") else "x" >; fact fine: bool < holds up >; on a < wait up to 5s until (fine) holding 2s >"#,
        r#"guard up < steady (probe "cat pid"); check (succeeds "true") else "x" >; on a < wait up to 5s until up holding 2s >"#,
    ),
    (
        r#"verb abort() < fail "back" >; on a < try < run "false" > else < copy "it.runbook" to "t"; abort > >"#,
        r#"verb tell() < note "back" >; on a < try < run "false" > else < copy "it.runbook" to "t"; tell > >"#,
    ),
    (
        r#"param spare: string... = [web]; on a < if $node in $spare < skip "spared" >; run "save" >"#,
        r#"param spare: string... = [b]; on a < if $node in $spare < skip "spared" >; run "save" >"#,
    ),
    (
        r#"on a + b < if (succeeds "test -e new") < skip "current" > >; on a + b < run "upgrade" >"#,
        r#"on a + b < if (succeeds "test -e new") < skip "current" >; probe "test -e ready" >; on a + b < run "upgrade" >"#,
    ),
    (
        r#"on a < on b < if (succeeds "test -e busy") < skip "busy" > >; run "upgrade" >"#,
        r#"on a < if some of (on b < succeeds "test -e busy" >) have value < skip "busy" >; run "upgrade" >"#,
    ),
    (
        r#"for h in [a b] < on $h < run "echo $h.role" > >"#,
        r#"for h in [a b] < on $h < run "echo ${node.role} $h.log" > >"#,
    ),
    (
        r#"param dry: bool = yes; on a < let d = "$dry"; run "test $d = true || rm data" >"#,
        r#"param dry: bool = yes; on a < let d = "$dry"; run "test $d = yes || rm data" >"#,
    ),
    (
        r#"param dry: bool = yes; verb outer(d: string) < inner $d >; verb inner(d: string) < run "test $d = true || rm data" >; on a < outer $dry >"#,
        r#"param dry: [true false] = true; verb outer(d: string) < inner $d >; verb inner(d: string) < run "test $d = true || rm data" >; on a < outer $dry >"#,
    ),
    (
        r#"param dry: bool; verb clean(d: string) < run "test $d = true || rm data" >; on a < clean "$dry" >"#,
        r#"param dry: bool; verb clean(d: string) < run "test $d = yes || rm data" >; on a < clean "$dry" >"#,
    ),
    (
        r#"verb dump < run "dump" output-file="all.sql" >; on web < dump >"#,
        r#"verb dump < run "dump" output-file="${node}.sql" >; on web < dump >"#,
    ),
    (
        r#"verb one(db: string) < run "dump $db" output-file="all.sql" >; verb dump(db: string) < one $db >; on a < for db in [x y] < dump $db > >"#,
        r#"verb one(db: string) < run "dump $db" output-file="${db}.sql" >; verb dump(db: string) < one $db >; on a < for db in [x y] < dump $db > >"#,
    ),
    (
        r#"param dir: path = "d"; on web < run "dump" output-file="$dir/all.sql" >"#,
        r#"param dir: path = "d"; on web < let id = probe "hostname"; run "dump" output-file="$dir/${id}.sql" >"#,
    ),
    (
        r#"fact busy: bool < on any web < succeeds "test -e lock" > >; require (not busy)"#,
        r#"fact busy: bool < succeeds "test -e lock" >; on web < require (not busy) >"#,
    ),
    (
        "verb lock < run \"touch l\"; finally < run \"rm l\" > >\non a < lock; run \"true\" >",
        "verb lock < undo with caller; run \"touch l\"; finally < run \"rm l\" > >\non a < lock; run \"true\" >",
    ),
    (
        "fact n: int < probe \"date +%s\" >\nguard still < let x = n; check (succeeds \"sleep 1\"); check n is $x >\non a < require still >",
        "fact n: int < probe \"date +%s\" >\nguard still < check (succeeds \"sleep 1\"); check n is 5 >\non a < require still >",
    ),
    (
        "param end: string = \".*\"\non a < run \"f=a.b && echo \\${f%%$end}\" >",
        "param end: string = \".b\"\non a < run \"f=a.b && echo \\${f%%$end}\" >",
    ),
    (
        "param order: node... = [b a]\non $order < run \"true\" >",
        "param order: node... = [a b]\non $order < run \"true\" >",
    ),
    (
        "param pats: string... = [\"*.log\" \"*.gz\"]\non a < for pat in $pats < run \"rm -f logs/$pat\" > >",
        "param pats: string... = [log gz]\non a < for pat in $pats < run \"rm -f logs/*.$pat\" > >",
    ),
    (
        "fact boss: string < on any db < probe \"id\" > >\non db < if $node is boss < run \"save\" > >",
        "fact boss: string < on any db < probe \"id\" > >\nrequire (boss in db)\non db < if $node is boss < run \"save\" > >",
    ),
    (
        "fact current: string < probe \"id\" >\non a < for r in (probe \"ls\" | lines) < if $r is not current < run \"save $r\" > > >",
        "fact current: string < probe \"id\" >\non a < let kept = current; for r in (probe \"ls\" | lines) < if $r is not $kept < run \"save $r\" > > >",
    ),
    (
        "fact current: string < probe \"id\" >\non a < show (probe \"ls\" | lines | where it is not current) >",
        "fact current: string < probe \"id\" >\non a < show (probe \"ls\" | lines | where it is current) >",
    ),
    (
        "param n: int = 1\nlocally < if $n is 1 < skip \"built\" >; run \"build\" >\non a < run \"save\" >",
        "param n: int = 1\nlocally < run \"build\"; if $n is 1 < skip \"no change\" > >\non a < run \"save\" >",
    ),
    (
        "fact boss: string < on any db < probe \"id\" > >\non db < if $node is not boss < run \"save\" > >",
        "fact boss: node < on any db < probe \"id\" > >\non db < if $node is not boss < run \"save\" > >",
    ),
    (
        "on a <\nlet l = probe \"id\"\nfor n in db < if $n is not $l < run \"save $n\" > >\n>",
        "on a <\nfor l in (probe \"id\" | lines) < if $node is not $l < run \"save $l\" > >\n>",
    ),
    (
        "param flags: string = \"\"\non a < run \"ls $flags f\" >",
        "param target: string = \"\"\non a < run \"cp -a $target f\" >",
    ),
    (
        "param opts: string = \"\"\non a < run \"ls $opts f\" >",
        "param opts: string = \"\"\non a < if $opts is not \"\" < run \"ls $opts f\" > >",
    ),
    (
        "param extra: string = \"\"\non a < run \"grep -q $extra x f\" >",
        "param extra: string... = []\non a < run \"grep -q $extra x f\" >",
    ),
    (
        "verb v < if (succeeds \"id\") < skip \"done\" >; run \"a\" >\non a < v; run \"b\" >",
        "verb v < if (succeeds \"id\") < skip \"done\" > >\non a < v; run \"b\" >",
    ),
    (
        "param order: nodes = \"b,a\"\non $order serially < run \"a\" >",
        "param order: nodes = \"a,b\"\non $order serially < run \"a\" >",
    ),
    (
        r#"verb need() < if (succeeds "true") < skip "no" > >; on a < undo < run "touch u" >; run "touch f"; need; run "touch g" >"#,
        r#"verb need() < if (succeeds "true") < skip "no" > >; on a < need; undo < run "touch u" >; run "touch f"; run "touch g" >"#,
    ),
    (
        r#"param f: bool = no; on a < run "if [ $f ]; then touch x; fi" >"#,
        r#"param f: bool = no; on a < run "if [ $f = yes ]; then touch x; fi" >"#,
    ),
    (
        r#"let t = on web < probe "ls" | lines >; show ($t | get value | count)"#,
        r#"let t = on web < probe "ls" | lines | count >; show ($t | get value | sum)"#,
    ),
    (
        "fact order: nodes < [c a] >; for h in order < note $h >",
        "fact order: node... < [c a] >; for h in order < note $h >",
    ),
    (
        r#"on a < let t = probe "id" | match "{n} lag {lag: int}"; require (all of $t have lag less than 5) >"#,
        r#"on a < let t = probe "id" | match "{n} lag {lag: int}" strict=yes; require (all of $t have lag less than 5) >"#,
    ),
    (
        r#"fact lag: int < probe "id" | match "lag {n: int}" | get n | max >; on a < wait up to 1m until (lag less than 5) >"#,
        r#"fact lag: int < probe "id" | match "lag {n: int}" strict=no | get n | max >; on a < wait up to 1m until (lag less than 5) >"#,
    ),
    (
        r#"verb v(c: command) < run "$c >log 2>&1 && id" >; on a < v "set -e\nmake\nid" >"#,
        r#"verb v(c: command) < run "$c >log 2>&1 && id" >; on a < v "make && id" >"#,
    ),
    (
        r#"param c: command = "set -e\nmake\nid"; on a < run "if $c; then id; fi" >"#,
        r#"param c: command = "set -e\nmake\nid"; on a < run "$c >log" >"#,
    ),
    (
        r#"verb v(c: command) < run "sh" input="cd /srv && $c" >; on a < v "cat f | gzip >g" >"#,
        r#"verb v(c: command) < run "sh" input="set -e\ncd /srv\n$c" >; on a < v "cat f | gzip >g" >"#,
    ),
    (
        r#"param c: command = "make || id"; on a < run "cd /srv && $c x" >"#,
        r#"param c: command = "make || id"; on a < run "cd /srv && { $c x; }" >"#,
    ),
    (
        r#"fact c: command < let v = probe "id"; "tool $v" >; on a < let own = c; run "$own" >"#,
        r#"fact c: string < probe "id" >; on a < let v = c; run "tool $v" >"#,
    ),
    (
        r#"param c: command = "cd /srv && cat"; on a < run "echo x | $c - >f" >"#,
        r#"param c: command = "cd /srv && cat"; on a < run "id && $c - >f" >"#,
    ),
    (
        r#"fact t: table(c: command) < probe "id" | lines | each (row c="echo $it") >; on a < show t >"#,
        r#"fact t: table(c: string) < probe "id" | lines | each (row c="echo $it") >; on a < show t >"#,
    ),
    (
        r#"guard g(c: command) < check not succeeds "$c" >; on a < require g "cat log | grep -q ERR" >"#,
        r#"guard g(c: command) < check succeeds "$c" >; on a < require g "cat log | grep -q OK" >"#,
    ),
    (
        r#"verb v(c: command) < run "$c" ok=[0 1] >; verb w(c: command) < v $c >; on a < w "cp a b && touch c" >"#,
        r#"verb v(c: command) < run "$c" ok=[0 1] >; verb w(c: command) < v $c >; on a < w "cp a b" >"#,
    ),
    (
        r#"verb v(c: command) < let n = probe "id"; run "$c touch $n" >; on a < v "ssh far" >"#,
        r#"verb v(c: command) < let n = probe "id"; run "$c touch $n" >; on a < v "nice" >"#,
    ),
    (
        r#"verb v(c: command) < run "sudo -u app $c" >; on a < v "echo x | tee f" >"#,
        r#"verb v(c: command) < run "sudo -u app sh" input="$c" >; on a < v "echo x | tee f" >"#,
    ),
    (
        r#"verb v(c: command) < run "sudo -i $c" >; on a < let n = probe "id"; v "touch $n" >"#,
        r#"verb v(c: command) < run "sudo $c" >; on a < let n = probe "id"; v "touch $n" >"#,
    ),
    (
        r#"param far: command = "ssh host"; on a < let q = probe "id"; run "$far touch $q" >"#,
        r#"param near: command = "env"; on a < let q = probe "id"; run "$near touch $q" >"#,
    ),
    (
        r#"param far: path = "/usr/bin/ssh"; on a < let q = probe "id"; run "$far host touch $q" >"#,
        r#"param near: path = "/usr/bin/env"; on a < let q = probe "id"; run "$near touch $q" >"#,
    ),
    (
        r#"param o: string = "-a"; fact out(c: command): string < probe "$c" >; on a < show out("ls $o") >"#,
        r#"param o: command = "-a"; fact out(c: command): string < probe "$c" >; on a < show out("ls $o") >"#,
    ),
    (
        r#"verb v(c: command) < run "LANG=C $c" >; on a < v "cd /srv && make" >"#,
        r#"verb v(c: command) < run "export LANG=C && $c" >; on a < v "cd /srv && make" >"#,
    ),
    (
        r#"verb v(c: command) < run "$c" >; on a < let q = probe "id"; v ("touch $q") >"#,
        r#"verb v(c: command) < run "$c" >; on a < let q = probe "id"; v "touch $q" >"#,
    ),
    (
        r#"verb v(all: command...) < for c in $all < run "$c" > >; on a < let q = probe "id"; v ["touch $q"] >"#,
        r#"verb v(all: command...) < for c in $all < run "$c" > >; on a < v ["touch $node"] >"#,
    ),
    (
        r#"let order = [c b a]; for h in ($order - db) < note $h >"#,
        r#"let order = [c b a]; for h in ($order | where it not in db) < note $h >"#,
    ),
    (
        r#"on a < show (web | each "$node:80") >"#,
        r#"on a < show (web | each "$node:$it") >"#,
    ),
    (
        r#"on a < show ([a b] | where (succeeds "test -e $node")) >"#,
        r#"on a < show ([a b] | where (succeeds "test -e $it")) >"#,
    ),
    (
        r#"let t = on web < probe "id" >; on a < require (all of $t have (succeeds "test -e up")) >"#,
        r#"let t = on web < probe "id" >; on a < require (all of $t have (succeeds "test -e ${it.value}")) >"#,
    ),
    (
        "for h in ([c] + web) < note $h >",
        "on ([c] + web) < note $node >",
    ),
    (
        "let all = c + web; for h in $all < note $h >",
        "for h in (web + c) < note $h >",
    ),
    (
        r#"for h in ((web - db) + db) < note $h >"#,
        r#"for h in (web + db) < note $h >"#,
    ),
    (
        r#"verb roll(hosts: nodes) < for h in $hosts < note $h > >; roll [c a]"#,
        r#"verb roll(hosts: node...) < for h in $hosts < note $h > >; roll [c a]"#,
    ),
    (
        r#"on a < let t = probe "id" | match "lag {n: int}"; require (($t | where n more than 0 | count) is 0) >"#,
        r#"on a < let t = probe "id" | match "lag {n: int}"; require (($t | count) is 3) >"#,
    ),
    (
        r#"on a < let t = probe "id" | match "lag {n: int}"; for r in $t < require ($r.n is 0) > >"#,
        r#"on a < let t = probe "id" | match "lag {n: int}"; for r in $t < note $r.n > >"#,
    ),
    (
        r#"on a < let t = probe "id" | match "lag {n: int}"; if (some of $t have n is 9) < fail "lag" > >"#,
        r#"on a < let t = probe "id" | match "lag {n: int}"; require (some of $t have n is 9) >"#,
    ),
    (
        r#"on a < let t = probe "id" | pairs ":"; require (all of $t have value is "ok") >"#,
        r#"on a < let t = probe "id" | pairs ":"; require (all of ($t | where key is "a") have value is "ok") >"#,
    ),
    (
        r#"guard g < for r in (probe "id" | json) < check $r.up is 1 > >; on a < require g >"#,
        r#"guard g < let all = probe "id" | json; check ($all | count) more than 0; for r in $all < check $r.up is 1 > >; on a < require g >"#,
    ),
    (
        r#"on a < let x = probe "id"; show ($x is 1/1) >"#,
        r#"on a < let x = probe "id"; show ($x is "1/1") >"#,
    ),
    (
        r#"let day = 2026/12/30; note $day"#,
        r#"let day = 2026 / 12 / 30; note $day"#,
    ),
    (
        r#"on a < let e = probe "id"; wait up to 1m until (succeeds "id") as long as ($e is 0) >"#,
        r#"on a < wait up to 1m until (succeeds "id") as long as ((probe "id") is 0) >"#,
    ),
    (
        r#"fact room: size < 512MB * 2 >; on a < let s = room; run "truncate -s $s f" >"#,
        r#"fact room: size < 512MB * 2 >; on a < let s = room / 1B; run "truncate -s $s f" >"#,
    ),
    (
        r#"on a < let s = 512MB * 2; run "cat >f" input="limit=$s\n" >"#,
        r#"on a < let s = 512MB * 2 / 1B; run "cat >f" input="limit=$s\n" >"#,
    ),
    (
        r#"on any all_nodes < require ((probe "cat state") is "ok") >"#,
        r#"require (on any all_nodes < (probe "cat state") is "ok" >)"#,
    ),
    (
        r#"on any all_nodes < if (probe "cat state") is "bad" < fail "bad" > >"#,
        r#"on any all_nodes < if (probe "cat role") is "spare" < fail "spare" >; probe "cat state" >"#,
    ),
    (
        r#"show (on any all_nodes < succeeds "test -e lock" >)"#,
        r#"show (some of (on all_nodes in parallel < succeeds "test -e lock" >) have value)"#,
    ),
    (
        r#"fact token(user: string): string < let t = probe "openssl rand -hex 8"; "$user:$t" >; on a < show token("x") >"#,
        r#"fact token(user: string): string < let t = probe "cat token"; "$user:$t" >; on a < show token("x") >"#,
    ),
    (
        r#"fact c: int < probe "id" >; fact rate: int < let x = c; probe "sleep 1"; let y = c; $y - $x >; on a < show rate >"#,
        r#"fact c: int < probe "id" >; on a < let x = c; let y = c; show ($y - $x) >"#,
    ),
    (
        r#"guard up < for i in [1 2] < check (succeeds "id") else "try $i" > >; on a < require up >"#,
        r#"guard up < for i in [1 2] < check (succeeds "id $i") else "try $i" > >; on a < require up >"#,
    ),
    (
        "let l = [c a]\non $l serially < run \"id\" >",
        "let l = [a c]\non $l serially < run \"id\" >",
    ),
    (
        r#"verb v(a: string, b: string) < note "$a $b" >; on a < v (probe "date") (probe "date") >"#,
        r#"verb v(a: string, b: string) < note "$a $b" >; on a < v (probe "date") (probe "id") >"#,
    ),
    (
        r#"fact me(): string < probe "id" >; on a < show (web | each me()) >"#,
        r#"fact me(n: node): string < probe "id $n" >; on a < show (web | each me($it)) >"#,
    ),
    (
        r#"fact load: int < probe "id" >; on a < show (web | each load | max) >"#,
        r#"fact load: int < probe "id" >; on a < let own = load; show (web | each $own | max) >"#,
    ),
    (
        r#"verb grow(s: size) < run "truncate -s $s f" >; on a < grow (512MB * 2) >"#,
        r#"verb grow(s: size) < run "truncate -s $s f" >; on a < grow 1024MB >"#,
    ),
    (
        r#"verb purge(l: string...) < run "purge $l" >; on a < purge (probe "id" | lines) >"#,
        r#"verb purge(l: string...) < run "purge $l" >; on a < purge [(probe "id")] >"#,
    ),
    (
        r#"on a < let l = probe "id" | lines; let m = $l; show ($m | count); run "find $l $m -delete" >"#,
        r#"on a < let l = probe "id" | lines; run "find old $l -delete" >"#,
    ),
    (
        r#"verb purge(l: string...) < run "purge $l" >; on a < let l = probe "id" | lines; purge $l >"#,
        r#"verb purge(l: string...) < run "purge $l" >; on a < let l = [x y]; purge $l >"#,
    ),
    (
        r#"let l = on any web < probe "id" | lines | sort >; on $l serially < run "id" >"#,
        r#"let l = on any web < probe "id" | lines >; on $l serially < run "id" >"#,
    ),
    (
        r#"verb v < undo with caller; undo < run "id" >; run "id" >; on a < for x in [1 2] < note $x; v > >"#,
        r#"verb v < undo with caller; undo < run "id" >; run "id" >; on a < for x in [1 2] < v; run "id $x" > >"#,
    ),
    (
        r#"on a < run "echo \"PATH=\$PATH:/opt\" >>f" >"#,
        r#"on a < run "echo 'PATH=\$PATH:/opt' >>f" >"#,
    ),
    (
        "guard up < steady (probe \"id\"); check yes >\non a < wait up to 9s until (holds up) holding 3s >",
        "guard up < steady (probe \"id\"); check yes >\non a < wait up to 9s until up holding 3s >",
    ),
    (
        "fact units: string... < probe \"ls\" >\non a < show units >",
        "fact units: string... < probe \"ls\" | lines >\non a < show units >",
    ),
    (
        "fact v: string < probe \"id\" >\non a < show v; require (all of (probe \"id\" | json) have v is \"2\") >",
        "fact v: string < probe \"id\" >\non a < show v; require (all of (probe \"id\" | json) have $it.v is \"2\") >",
    ),
    (
        r#"let t = on web < if $node is "b" < skip "x" >; probe "id" >; show $t"#,
        r#"let t = on web < if $node is "b" < skip "x" >; probe "id" >; show ($t | known)"#,
    ),
    (
        "param o: nodes\nfor h in $o < on $h < run \"id\" > >",
        "param o: node...\nfor h in $o < on $h < run \"id\" > >",
    ),
    (
        "param v: string = \"\"\non a < run \"rm -r old/$v\" >",
        "param v: string\non a < run \"rm -r old/$v\" >",
    ),
    (
        "fact f: string < on web < probe \"id\" >; \"y\" >\non a < show f >",
        "fact f: string < on any web < probe \"id\" > >\non a < show f >",
    ),
    (
        "on a < run \"cat >f <<'END'\na\\nb\nEND\" >",
        "on a < run \"cat >f <<'END'\na\\\\nb\nEND\" >",
    ),
    (
        "for h in [a b] < skip $h >",
        "on a < for h in [a b] < skip $h > >",
    ),
    (
        "fact f: string < if (succeeds \"true\") < \"x\" >; \"y\" >\non a < show f >",
        "fact f: string < if (succeeds \"true\") < \"x\" > else < \"y\" > >\non a < show f >",
    ),
    (
        "on a < wait up to 9s until (succeeds \"id\") holding 5s holding 1s >",
        "on a < wait up to 9s until (succeeds \"id\") holding 5s every 1s >",
    ),
    (
        "on a < run \"rm /srv/a\\\n  /srv/b\" >",
        "on a < run \"rm /srv/a \\\n  /srv/b\" >",
    ),
    (
        "on a < run \"cat\" input=\"server:\n  port: 80\n\" >",
        "on a < run \"cat\" input=\"\nserver:\n  port: 80\n\" >",
    ),
];

#[test]
fn check_warns_of_the_misleading_spelling_alone() {
    let host = Host::new("dash");
    let inside =
        |text: &str| format!("on a <\nlet v = probe \"id\"\nlet t = $v | columns\nshow $t\n{text}\n>");
    let pairs = PAIRS.iter().map(|&(wrong, right)| (inside(wrong), inside(right)));
    let whole = WHOLE_PAIRS
        .iter()
        .map(|&(wrong, right)| (wrong.to_owned(), right.to_owned()));
    let mut all = Vec::from_iter(pairs.chain(whole));
    all.retain(|(wrong, right)| {
        host.findings_of_whole(wrong) != ["misleading"] || !host.findings_of_whole(right).is_empty()
    });
    assert!(all.is_empty(), "{all:#?}");
}

#[test]
fn saved_output_of_an_unchecked_pipe_draws_a_warning() {
    let host = Host::new("dash");
    for (command, code, warns) in [
        ("fine", 0, false),
        ("fine | cat", 0, true),
        ("set -o pipefail; fine | cat", 0, false),
        ("set -o pipefail; fails | cat", 1, true),
    ] {
        let ran = host.finish(program(), &["on", "a", command]);
        let found = (ran.status.code(), !ran.stderr.is_empty());
        assert_eq!(found, (Some(code), warns), "{command}: {}", told(&ran));
    }
}

#[test]
fn program_for_a_shell_is_judged_wherever_it_is_written() {
    let host = Host::new("dash");
    let ways = [
        "on a < let v = probe \"id\"; show $v; run SHELL input=TEXT >",
        "on a < let v = probe \"id\"; show $v; run SHELL input=(TEXT) >",
        "on a < let v = probe \"id\"; show $v; let s = TEXT; run SHELL input=$s >",
        "on a < let v = probe \"id\"; show $v; for s in [TEXT] < run SHELL input=$s > >",
        "verb send(s: string) < run SHELL input=$s >; on a < let v = probe \"id\"; show $v; send TEXT >",
    ];
    let shells = [
        "sh",
        "bash -s",
        "bash /dev/stdin",
        "tee log | sh",
        "cat >job && sh job",
    ];
    for (way, shell) in ways.iter().flat_map(|way| shells.map(|shell| (way, shell))) {
        for (text, code) in [
            (r#""touch $v\n""#, Some("unquotable_value")),
            (r#""cd old\ntouch x\n""#, Some("lost_status")),
            (r#""set -e\ncd old\ntouch x\n""#, None),
        ] {
            let runbook = way
                .replace("SHELL", &format!("\"{shell}\""))
                .replace("TEXT", text);
            let mut found = host.findings_of_whole(&runbook);
            found.retain(|it| ["unquotable_value", "lost_status"].contains(&it.as_str()));
            assert_eq!(found, code.as_slice(), "{runbook}");
        }
    }
    let read = r#"on a < let v = probe "id"; let f = "d/$v"; let s = probe "cat $f"; run "sh" input=$s >"#;
    assert_eq!(host.findings_of_whole(read), [""; 0]);
}

#[test]
fn value_in_a_script_that_another_step_runs_draws_a_warning() {
    let host = Host::new("dash");
    let writers = [
        (r#"run "echo touch $v >FILE""#, true),
        (r#"run "printf 'touch %s\\n' $v | sudo tee FILE""#, true),
        (r#"run "cat >FILE" input="touch $v\n""#, true),
        (r#"let s = "touch $v\n"; run "sudo tee FILE" input=$s"#, true),
        (r#"run "install -m 755 /dev/stdin FILE" input="touch $v\n""#, true),
        (r#"run "cat >FILE" input="touch \"$v\"\n""#, false),
        (r#"run "printf 'touch %q\\n' $v >FILE""#, false),
        (r#"run "echo $v >FILE""#, false),
    ];
    let uses = [
        ("job", "sh job", true),
        ("bin/job", "cd bin && ./job", true),
        ("env", ". ./env && save", true),
        ("job.sh", "save", true),
        ("/etc/cron.d/job", "save", true),
        ("job", "cat job", false),
        ("job", "sh other job", false),
    ];
    for (writer, is_bare) in writers {
        for (file, command, is_script) in uses {
            let writer = writer.replace("FILE", file);
            let runbook = format!("on a < let v = probe \"id\"; {writer} >; on a < run \"{command}\" >");
            let warns = host
                .findings_of_whole(&runbook)
                .contains(&"unquotable_value".to_owned());
            assert_eq!(warns, is_bare && is_script, "{runbook}");
        }
    }
}

#[test]
fn default_of_a_verb_sees_the_constant_of_its_own_module() {
    let host = Host::new("dash");
    let verb = r#"verb mark(given: string = $port) < run "save $given" >"#;
    host.write("one.runbook", &format!("module one\nlet port = \"own\"\n{verb}"));
    host.write("two.runbook", "module two\nlet port = \"other\"");
    let ran = host.run_whole("use one\nuse two\non a < mark >", &[]);
    assert_eq!(host.take("saved").as_deref(), Some("[own]"), "{}", told(&ran));
}

#[test]
fn script_without_an_interpreter_line_draws_a_warning() {
    let host = Host::new("dash");
    for (first_line, warns) in [("#!/bin/sh", false), ("# none", true)] {
        host.write("job", &format!("{first_line}\nsave x\n"));
        fs::set_permissions(host.file("job"), fs::Permissions::from_mode(0o755)).expect("it is ours");
        for command in ["./job", "cd . && ./job a >log", "set -e; ./job | cat; ./job"] {
            let ran = host.run_whole(&format!("on a < run \"{command}\" >"), &[]);
            let has_warning = told(&ran).contains("warning");
            let found = (ran.status.code(), has_warning, host.take("saved").is_some());
            assert_eq!(found, (Some(0), warns, true), "{command}: {}", told(&ran));
        }
    }
}

#[test]
fn plain_value_in_a_program_for_a_shell_is_judged_by_its_place() {
    let host = Host::new("dash");
    let ways = [
        r#"run "sh -s" input=TEXT"#,
        r#"let s = TEXT; run "bash" input=$s"#,
        r#"run "cat >job" input=TEXT; run "sh job""#,
    ];
    for (kind, wrong, right) in [
        ("int = 2", r"p=osd && rm -r d/\$p$v", r"p=osd && rm -r d/\${p}$v"),
        (
            "version = 2.4.1",
            r#"p=a && ls \"\$p$v\""#,
            r#"p=a && ls \"\${p}$v\""#,
        ),
        ("int = 2", "echo $v>level", "echo $v >level"),
        (
            "bool = yes",
            "test $v = true || rm data",
            "test $v = yes || rm data",
        ),
    ] {
        for (way, (text, count)) in ways.iter().flat_map(|way| [(way, (wrong, 1)), (way, (right, 0))]) {
            let steps = way.replace("TEXT", &format!(r#""{text}\n""#));
            let runbook = format!("param v: {kind}; on a < {steps} >");
            assert_eq!(
                host.findings_of_whole(&runbook),
                vec!["misleading"; count],
                "{runbook}"
            );
        }
    }
    for (command, expected) in [("sh", &["escaped_value"][..]), ("env v=$v sh", &[])] {
        let runbook = format!(r#"param v: int; on a < note "$v"; run "{command}" input="rm d/\$v\n" >"#);
        assert_eq!(host.findings_of_whole(&runbook), expected, "{runbook}");
    }
}

#[test]
fn value_keeps_its_warning_on_every_way_to_its_place() {
    let host = Host::new("dash");
    let ways = [
        "on a + b < BEFORE; let v = VALUE; STEP >",
        "on a + b < BEFORE; let u = VALUE; let v = \"$u\"; STEP >",
        "verb use-it(v: string) < STEP >; on a + b < BEFORE; use-it VALUE >",
        "verb inner(v: string) < STEP >; verb outer(u: string) < inner $u >; on a + b < BEFORE; outer VALUE >",
        "fact made: string < BEFORE; VALUE >; on a + b < let v = made; STEP >",
        "fact same(u: string): string < $u >; on a + b < BEFORE; let v = same(VALUE); STEP >",
    ];
    let (write, search) = (
        r#"run "tee o" input="$v\n""#,
        r#"require ((probe "id") matches $v)"#,
    );
    let traps = [
        (
            "let l = [x y]",
            write,
            [r#""$l""#, r#"($l | join "\n")"#],
            "joined_list",
        ),
        (
            "let d = 45s * 2",
            write,
            [r#""wait $d""#, r#""wait $d at most""#],
            "misleading",
        ),
        (
            "let s = a + b",
            write,
            [r#""peers $s""#, r#"($s | join ",")"#],
            "misleading",
        ),
        (
            "let n = 1",
            search,
            [r"'ERROR\|FATAL'", "'ERROR|FATAL'"],
            "misleading",
        ),
        (
            "let n = 1",
            "note ([x y] | join $v)",
            [r"'\n'", r#""\n""#],
            "misleading",
        ),
        (
            "let n = 1",
            r#"run "id" output-file=$v"#,
            ["\"out\"", "\"out/\""],
            "misleading",
        ),
    ];
    for way in ways {
        for (before, step, values, code) in traps {
            for (value, warns) in values.into_iter().zip([true, false]) {
                let runbook = way.replace("BEFORE", before).replace("STEP", step);
                let runbook = runbook.replace("VALUE", value);
                let mut found = host.findings_of_whole(&runbook);
                found.retain(|it| it != "unused_name");
                assert_eq!(found, Vec::from_iter(warns.then_some(code)), "{runbook}");
            }
        }
    }
}

#[test]
fn given_value_gets_the_warning_of_its_place() {
    let host = Host::new("dash");
    for (step, wrong, right) in [
        (
            r#"require (not ("x" matches $v))"#,
            r"v=ERROR\|FATAL",
            "v=ERROR|FATAL",
        ),
        ("note ([x y] | join $v)", r"v=\n", "v=,"),
        (r#"probe "id" output-file=$v"#, "v=out", "v=out/"),
    ] {
        for (setting, warns) in [(wrong, true), (right, false)] {
            let ran = host.run_whole(&format!("param v: string; on a + b < {step} >"), &[setting]);
            assert_eq!(
                told(&ran).contains("check::misleading"),
                warns,
                "{step}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn command_of_several_parts_is_no_argument_in_silence() {
    let host = Host::new("dash");
    for (place, is_shown) in [
        ("docker exec app $c", false),
        ("./own $c", false),
        ("echo done: $c >>log", true),
    ] {
        for (command, warns) in [
            ("a && b", true),
            ("a | b", true),
            ("a 'x && y'", is_shown),
            ("a > f", is_shown),
        ] {
            let runbook = format!("verb v(c: command) < run \"{place}\" >; on a < v \"{command}\" >");
            let findings = host.findings_of_whole(&runbook);
            assert_eq!(findings.contains(&"misleading".to_owned()), warns, "{runbook}");
        }
    }
}

#[test]
fn passed_command_makes_no_change_in_a_dry_run() {
    let host = Host::new("dash");
    for question in [
        r#"run "true" preview="$c""#,
        r#"run "true" preview=$c"#,
        r#"if (succeeds "cd . && $c") < note "yes" >"#,
        r#"let d = $c; show (probe $d | lines)"#,
        "probe $c",
    ] {
        for way in [
            "verb v(c: command) < ASK >; on a < v CODE >",
            "verb v(c: command = CODE) < ASK >; on a < v >",
            "verb u(e: command) < v $e >; verb v(c: command) < ASK >; on a < u CODE >",
            r#"verb v(c: command) < ASK >; verb w(e: command) < v "nice $e" >; on a < w CODE >"#,
            "verb v(all: command...) < for c in $all < ASK > >; on a < v [CODE] >",
            "param p: command = CODE; verb v(c: command) < ASK >; on a < v $p >",
        ] {
            for (code, changes) in [(r#""rm kept""#, true), (r#""ls kept""#, false)] {
                let runbook = way.replace("ASK", question).replace("CODE", code);
                assert_eq!(!host.findings_of_whole(&runbook).is_empty(), changes, "{runbook}");
                host.write("kept", "");
                host.write("it.runbook", &runbook);
                let ran = host.finish(crate::support::program(), &["run", "it.runbook", "--dry-run"]);
                assert!(host.file("kept").exists(), "{runbook}");
                assert_eq!(ran.status.success(), !changes, "{runbook}: {}", told(&ran));
            }
        }
    }
}

#[test]
fn field_reads_its_own_column_or_stops() {
    let read = |template: &str| {
        format!(
            r#"locally < let k = probe "sed -n 3p value"; note $k; let w = probe "head -2 value" | match "{template}" | get n | first; run "save $w" >"#
        )
    };
    let mut rows = vec![
        ("pg2|500|0", read("{a}|{n: int}"), None),
        ("pg2|500|0", read("{a: string}|{n: int}"), Some("[500]")),
        ("games:x:5:60:g:/usr", read("{a}:{b}:{n: int}:{c: string}"), None),
        ("= 1.0/20.0/90.0/3.0", read("= {a}/{n: number}/"), None),
        (r#"M="" F="ext4""#, read(r#"M=\"{n: string}\""#), Some("[]")),
        (r#"M="" M="a""#, read(r#"M=\"{n: string}\""#), None),
        (
            "web,,UP,1",
            read("{n: string},{a: string},{b: string}"),
            Some("[web]"),
        ),
        ("bob::19000:0", read("{a: string}:{n: string}:"), None),
        ("backup 2\t5", read(r"{a: string}\t{n: int}"), None),
        ("a 1\n{b} 2\n{b}", read("$k {n: int}"), None),
        ("a 1\nb 2\n", read("$k {n: int}"), None),
        ("a 1\nb 2\nb", read("$k {n: int}"), Some("[2]")),
        ("/srv/a/7", read("{a}/{n: int}"), Some("[7]")),
        ("Doe, J,7", read("{a: string},{n: int}"), Some("[7]")),
    ];
    for address in [
        "[::1]:7",
        ":::7",
        "v2:10.0.0.1:7",
        "/0:0:0:0:0:0:0:1:7",
        "fe80::1:7",
        "http://h:7",
        "10.0.0.1:7",
    ] {
        rows.push((address, read("{a}:{n: int}"), Some("[7]")));
    }
    for (gap, separator) in [
        ("pg,NULL,5", ','),
        ("pg||5", '|'),
        ("pg::5", ':'),
        ("pg;-;5", ';'),
    ] {
        rows.push((gap, read(&format!("{{a: string}}{separator}{{n: int}}")), None));
    }
    assert_saves(&rows);
}

#[test]
fn job_and_option_test_behave_as_in_bash() {
    let step = |code: &str| ("x", format!("locally < run 'set -e; {code}' >"), Some("x"));
    assert_saves(&[
        step("{ cat >saved & wait $!; } <value"),
        step(r#"f() { "$@" & wait $!; }; printf x | f tee saved"#),
        step("if [ -o errexit ]; then cp value saved; fi"),
    ]);
}

#[test]
fn node_variable_of_the_shell_is_not_shown_as_the_host() {
    let host = Host::new("dash");
    host.write(
        "it.runbook",
        "on c < run 'for node in x; do save $node || exit; done' >",
    );
    for mode in ["plan", "run"] {
        let shown = told(&host.finish(program(), &[mode, "it.runbook"]));
        assert!(shown.contains("save $") && !shown.contains("save c"), "{shown}");
    }
}

#[test]
fn dot_pattern_does_not_match_the_parent() {
    let rows = [
        r#"\"d/\".*"#,
        r#"\"d/.\"*"#,
        r"\$D.*",
        "${d}.*",
        "d/.[!a]*",
        "d/.[a-z._-]*",
        "d/.[[:graph:]]",
        "d/.*?",
    ]
    .map(|pattern| {
        let block = format!(r#"let d = probe "echo d/"; run "mkdir -p d/.h && D=$d && save {pattern}""#);
        ("", format!("locally < {block} >"), Some("[d/.h]"))
    });
    assert_saves(&rows);
}

#[test]
fn failure_gives_the_status_of_bash_or_stops() {
    let mut rows = Vec::new();
    for failing in ["cd missing", "command -v missing", "cat <missing"] {
        rows.push((
            "",
            format!("locally < run 'set +e; {failing}; if [ $? -eq 1 ]; then save 1; fi' >"),
            Some("[1]"),
        ));
    }
    for (guard, saved) in [
        ("! ( grep -q a missing )", None),
        ("! { grep -q a missing; }", None),
        ("! ( grep -q a value )", Some("[1]")),
        ("lag=NULL && [[ lag -lt 10 ]]", None),
        ("lag=5 && [[ lag -lt 10 ]]", Some("[1]")),
    ] {
        rows.push((
            "",
            format!("locally < require (succeeds '{guard}'); run 'save 1' >"),
            saved,
        ));
    }
    assert_saves(&rows);
}
