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
    ("name,lag\nr1,0\n(1 row)", "$v | csv | count", Some("[1]")),
    (
        " Id   Name     State\n 1    my vm    shut off",
        "$v | columns wide=State | get state",
        None,
    ),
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
        r#"on a < let j = '{"on": 5}' | json; run "printf '{\"on\": %s}' ${j.on} >o && save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set -euo pipefail; seq 200000 | tee o | grep -q 5 || exit 1; save x" >"#,
        None,
    ),
    (
        r#"on a < run "set -euo pipefail; if fails | grep -q word; then save yes; else save no; fi" >"#,
        Some(r#"[no]"#),
    ),
    (
        r#"on a < let f = yes; let t = "\"on\": $f"; run "save $t" >"#,
        Some(r#"["on": true]"#),
    ),
    (r#"on a < run 'x=$(\echo -e a) && save $x' >"#, Some(r#"[a]"#)),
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
        r#"on a < let p = probe "echo '0 * * * * x'"; run "[[ y == $p ]] || save no" >"#,
        Some("[no]"),
    ),
    (
        r#"on a < run "touch 'n\\tb.z'"; run "echo *.z > o"; run "save \"\$(cat o)\"" >"#,
        Some("[n\\tb.z]"),
    ),
    (
        r#"on a < let old = probe "echo Report 2"; run "rm -f $old"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < run "set +e\ntrap 'save trap' ERR\n! grep -q x cluster.toml/x 2>/dev/null\nsave end" >"#,
        Some("[end]"),
    ),
    (
        r#"on a < run "set +e\nf() { return 3; }\ntrap 'save trap' ERR\n! f >out\nsave end" >"#,
        Some("[end]"),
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
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { cp nofile x; save switched; echo OK; }'; run "set +e\n. ./lib.sh\ndeploy\nsave end" >"#,
        None,
    ),
    (
        r#"on a < run "cat > lib.sh" input='set -e; deploy() { cp nofile x; save switched; echo OK; }'; run "set +e\n( . ./lib.sh; deploy )\nsave end" >"#,
        Some("[end]"),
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
        r#"on a < let p = probe "echo .b"; run "f=a.b && save \${f%%$p}" >"#,
        Some("[a]"),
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
        r#"on a < let v = probe "seq 2" | lines; run "printf 'server %s;\\n' $v > conf"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "seq 2"; run "printf 'log: %s\\n' $v > conf"; run "save x" >"#,
        Some("[x]"),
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
        r#"on a < let v = probe "echo --skip=a --skip=b"; let one = [$v]; run "save $one" >"#,
        Some("[--skip=a --skip=b]"),
    ),
    (
        r#"on a < let v = probe "echo -rw-r--r-- 1 root"; run "save $v" >"#,
        Some("[-rw-r--r-- 1 root]"),
    ),
    (
        r#"on a < let v = probe "echo 'a*'"; run "case 'a*c' in $v*) save yes ;; *) save no ;; esac" >"#,
        Some("[yes]"),
    ),
    (
        r#"on a < let s = probe "true"; let p = "$s$s"; require ("abc" matches $p); run "save x" >"#,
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
        r#"on a < let s = probe "true"; let p = "d/app$s"; if $s is "" < note "none" >; run "rm -f $p*"; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let id = probe "echo 7"; let start = "app-$id"; run "rm -f $start*.log"; run "save x" >"#,
        Some("[x]"),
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
        "on a <\nlet keep = probe \"seq 2\"\nfor r in (probe \"seq 3\" | lines) < if $r not in ($keep | lines) < run \"save $r\" > >\n>",
        Some("[3]"),
    ),
    (
        "on a <\nlet keep = probe \"seq 2\"\nfor n in [1 2] < let have = probe \"seq $n\"; if $have is not $keep < run \"save $n\" > >\n>",
        Some("[1]"),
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
        "verb prune(r: string, cur: string) < if $r is not $cur < run \"save $r\" > >\non a <\nlet cur = probe \"echo 1\"\nfor r in (probe \"seq 2\" | lines) < prune cur=$cur r=$r >\n>",
        Some("[2]"),
    ),
    (
        "verb prune(r: string, cur: string) < if $r is not $cur < run \"save $r\" > >\non a <\nlet cur = probe \"true\"\nprune new $cur\n>",
        Some("[new]"),
    ),
    (
        r#"on a < let e = probe "true"; let p = "old/$e" | trim; run "save $p" >"#,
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
        "locally <\nrun \"mkdir -p d && touch 'd/*.tmp'\"\nfor f in (probe \"ls d\" | lines) < run \"rm d/$f && save $f\" >\n>",
        Some("[*.tmp]"),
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
        "locally <\nlet x = probe \"echo 'example.com access.log'\"\nrun \"rm -f $x && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet d = probe \"echo '*.example.com'\"\nrun \"mkdir -p $d && save done\"\n>",
        Some("[done]"),
    ),
    (
        "locally <\nlet n = probe \"true\"\nlet name = \"app${n}.pid\"\nrun \"rm -f $name && save done\"\n>",
        Some("[done]"),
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
        r#"on a < let e = probe "true"; run "find bin -name $e && save x" >"#,
        Some("[x]"),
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
        r#"on a < let e = probe "true"; run "grep -vxF $e cluster.toml && save x" >"#,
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
        r#"verb v(c: command) < run "save x && timeout 5 $c" >; on a < v "true # note" >"#,
        Some("[x]"),
    ),
    (
        r#"verb v(c: command) < run "timeout 5 $c && save x" >; on a < v "true 'a #b'" >"#,
        Some("[x]"),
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
        r#"on a < let v = probe "printf 'a[\\044(save x)]'"; run "x=$v && save \${!x}" >"#,
        None,
    ),
    (
        r#"verb v(c: command) < run "$c" >; verb w(s: string) < v ("save old/$s") >; on a < let q = probe "true"; w $q >"#,
        None,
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
        r#"param near: command = "env"; on a < let q = probe "echo a b"; run "$near save $q" >"#,
        Some("[a b]"),
    ),
    (
        r#"on a < let j = '{"a": {}}' | json; for x in $j.a < run "save turn" >; run "save end" >"#,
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
        r#"on a < let j = '{"l": {"a": 1}}' | json; let t = "x=${j.l}"; note $t; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let j = '{"s": "red"}' | json; require (not ($j matches /"s": ?"red"/)); run "save x" >"#,
        None,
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
        r#"on a < run "echo '✓ ok'" expect=/^. ok/; run "save x" >"#,
        Some("[x]"),
    ),
    (
        r#"on a < let v = probe "printf 'a\\nb\\n\\n'"; run "echo c | grep -F $v && save x" >"#,
        None,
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
        r#"on a < run "set -e\nif fine | cat | grep -q word\nthen save yes\nelse save no\nfi" >"#,
        Some("[yes]"),
    ),
    (
        r#"on a < let l = probe "seq 2"; run "nice timeout 9 rm -f $l && save x" >"#,
        None,
    ),
    (
        r#"on a < let l = probe "echo && echo a" | lines | each "old/$it"; run "save $l" >"#,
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
        r#"require (all of ($v | match "{name} {state}") have state is "up")"#,
        r#"require (all of ($v | match "{name} {state}" strict=yes) have state is "up")"#,
    ),
    (
        r#"let leader = $v; if "$node" is $leader < skip "leader" >; run "save""#,
        r#"let leader = $v; require ($leader in db); if $node is $leader < skip "leader" >; run "save""#,
    ),
    (
        r#"for p in [a b] < if (succeeds "test -e $p") < skip "there" >; run "touch $p" >"#,
        r#"for p in [a b] < if (succeeds "test -e $p") < skip "there" > >; run "touch a""#,
    ),
    (
        r#"run "touch lock"; finally < run "rm lock" >"#,
        r#"run "touch lock"; finally < run "rm lock" >; run "id""#,
    ),
    (
        r#"let j = $v | json; show ($j.used * 80%)"#,
        r#"let j = $v | json; show ($j.used * 80 / 100)"#,
    ),
    (r##"run "#!/bin/bash -eu\nid""##, r##"run "#!/bin/bash\nid""##),
    (
        r#"let s = web; run "join-all $s""#,
        r#"let s = web; run "clush -w $s id""#,
    ),
    (
        r#"on "web:!bb" serially < run "id" >"#,
        r#"on "web:!b" serially < run "id" >"#,
    ),
    (r#"run "id" as-root=yes"#, r#"run "id" as-root=no"#),
    (r#"run "cat" input="a" input-file=f"#, r#"run "cat" input-file=f"#),
    (r#"run "id" output-file=f expect=/^$/"#, r#"run "id" expect=/^$/"#),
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
        r#"show (succeeds "pgrep -f worker")"#,
        r#"show (succeeds "pgrep -f '[w]orker'")"#,
    ),
    (
        "require (none of $t have \"Use%\" matches /9/)",
        "require (none of $t have ($it | get \"Use%\") matches /9/)",
    ),
    (
        "on \"c,a\" serially < run \"id\" >",
        "on \"a,c\" serially < run \"id\" >",
    ),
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
    (
        "let s = web; run \"for h in $s; do id || exit; done\"",
        "let s = web | each $it; run \"for h in $s; do id || exit; done\"",
    ),
];

const WHOLE_PAIRS: &[(&str, &str)] = &[(
    "on a < wait up to 9s until (succeeds \"id\") holding 5s holding 1s >",
    "on a < wait up to 9s until (succeeds \"id\") holding 5s every 1s >",
)];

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
fn default_of_a_verb_sees_the_constant_of_its_own_module() {
    let host = Host::new("dash");
    let verb = r#"verb mark(given: string = $port) < run "save $given" >"#;
    host.write("one.runbook", &format!("module one\nlet port = \"own\"\n{verb}"));
    host.write("two.runbook", "module two\nlet port = \"other\"");
    let ran = host.run_whole("use one\nuse two\non a < mark >", &[]);
    assert_eq!(host.take("saved").as_deref(), Some("[own]"), "{}", told(&ran));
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
    assert_saves(&rows);
}
