"""What can go wrong in a night, and how a person repairs it."""
from dataclasses import dataclass

# The jobs of every week: a template with `if changed`, and a release behind a link.
WEEKLY = ("template", "release")
JOBS = ("patch", "reboot", "restart", "copy", "rolling", "take-out", "script", "own", *WEEKLY)
# How `app` runs.
APPLICATIONS = ("service", "second-network", "socket", "user")
SYSTEM_UNITS = APPLICATIONS[:2]
REBOOTS = ("patch", "reboot")
RESTARTS_APP = ("patch", "copy", "rolling")
RELEASING = ("patch", "own", "own", "own", *WEEKLY)
RESTARTS_STORES = ("reboot", "restart", "rolling", "script")


@dataclass(frozen=True)
class Fault:
    """Scripts run as root on a host, with the functions of mixed.sh. After `bed `, they are arguments of `bed`."""

    cause: str = ""
    repair: str = ""
    # `victim`; `store`, the first member of the system that it `needs`; `all` members of that system; or `app`'s hosts.
    where: str = "victim"
    # It strikes at the night's moment. Any other fault is there before the job starts.
    sudden: bool = False
    # Nobody repairs it before the job has ended well.
    stays: bool = False
    # It takes its host's members down, so their loss is not quorate's doing.
    takes_down: bool = False
    # Visitors may notice it, whatever quorate does.
    visible: bool = False
    # The system that can spare no member while the fault lasts.
    no_spare: str = ""
    # What the night's updates are instead of the usual `app`.
    updates: tuple[str, ...] = ()
    # The flaw of the night's release of `app`: in its package, or in the settings that the job copies.
    flaw: str = ""
    jobs: tuple[str, ...] = JOBS
    applications: tuple[str, ...] = APPLICATIONS
    needs: str = ""


def drop_in(unit: str, *lines: str) -> str:
    text = "\n".join(("[Service]", *lines))
    return f"install -D -m 644 /dev/stdin /etc/systemd/system/{unit}.service.d/fault.conf <<'FAULT'\n{text}\nFAULT\n"


RELOAD = "systemctl daemon-reload"
NO_DROP_IN = f"rm -f /etc/systemd/system/*.d/fault.conf; {RELOAD}"
NEW_APP = f"{NO_DROP_IN}; systemctl kill -s KILL app || true; systemctl reset-failed app; systemctl restart app"
HOLD_LOCK = "import fcntl, time; file = open('/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(file, 2); time.sleep(9999)"
SSH_RULE = "bed network ip rule {} pref 100 ipproto tcp dport 22 blackhole"

USUAL = {
    "bad-package": Fault(repair="repair_app", where="app", flaw="cannot-start", jobs=("patch",)),
    # The night only corrects the file: quorate must have restored the hosts.
    "bad-file": Fault(flaw="cannot-start", jobs=("copy", *WEEKLY), applications=SYSTEM_UNITS),
    "meddling-package": Fault(updates=("app", "meddler"), jobs=("patch",)),
    "package-lock": Fault(
        f'systemd-run -q --unit=fault python3 -c "{HOLD_LOCK}"', "systemctl stop fault || true", sudden=True, jobs=("patch",)
    ),
    "full-disk": Fault("bed fill {host}", "bed empty {host}", sudden=True, takes_down=True, visible=True),
    "dies": Fault("bed kill {host}", "bed boot {host}", sudden=True, takes_down=True, visible=True),
    "cut-off": Fault("bed cut {host}", "bed join {host}", sudden=True, takes_down=True, visible=True),
    # Unlike `dies`, it is always repaired only after the job has ended.
    "never-returns": Fault("bed kill {host}", "bed boot {host}", sudden=True, takes_down=True, visible=True),
    "dead-all-night": Fault(
        "bed kill {host}", "bed boot {host}", stays=True, takes_down=True, visible=True, jobs=WEEKLY, needs="haproxy"
    ),
    "ssh-cut": Fault(SSH_RULE.format("add"), SSH_RULE.format("del"), sudden=True),
}

RELEASES = {
    "cannot-start": Fault(repair="repair_app", where="app", flaw="cannot-start", jobs=("own",)),
    "answers-500": Fault(repair="repair_app", where="app", flaw="answers-500", jobs=RELEASING),
    # Behind a socket, an application may end: the next visitor starts it.
    "quits": Fault(repair="repair_app", where="app", flaw="quits", jobs=RELEASING, applications=(*SYSTEM_UNITS, "user")),
    "crashes": Fault(repair="repair_app", where="app", flaw="crashes", jobs=RELEASING),
    "lost-link": Fault(
        "sed -i '/address add/s/^/#/' /etc/storage-network.sh",
        "sed -i 's/^#//' /etc/storage-network.sh; tail -n 1 /etc/storage-network.sh | sed s/' add '/' replace '/ | sh",
        jobs=(*REBOOTS, "own"), applications=("second-network",),
    ),
}

# After each of these, a released version ended with 0.
KNOWN = {
    "bad-sshd": Fault(
        updates=("app", "bad-sshd"), jobs=("patch",), where="all", needs="ssh",
        repair="""[ ! -e /etc/ssh/sshd_config.d/bad.conf ] ||
            { rm /etc/ssh/sshd_config.d/bad.conf; dpkg -i /media/servers/openssh-server.deb; systemctl restart ssh; }""",
    ),
    "lost-mount": Fault(
        "mkdir /srv/uploads; mount -t tmpfs none /srv/uploads; echo 'none /srv/uploads nosuchfs nofail 0 0' >/etc/fstab",
        f"sed -i s/nosuchfs/tmpfs/ /etc/fstab; {RELOAD}; mount -a; systemctl reset-failed", jobs=REBOOTS,
    ),
    "old-kernel": Fault(
        "touch /boot/vmlinuz-$(uname -r | sed -E 's/^[0-9]+/99/')", "rm /boot/vmlinuz-99*", jobs=("patch",)
    ),
    "kept-back": Fault(
        """dpkg -i /media/first/agent*.deb
        echo 'deb [trusted=yes] copy:/media bed-security main' >/etc/apt/sources.list.d/security.list""",
        "dpkg --purge agent-plugin", updates=("kept-back",), jobs=("patch",),
    ),
}

# A model chose these from public bug reports, without sight of quorate. Each comment names the report.
REPORTED = {
    # github.com/YunoHost/yunohost/pull/2283: `apt-get update` fails, and ends with 0.
    "mirror-down": Fault(
        "sed -i s,copy:,http://127.0.0.1:9, /etc/apt/sources.list",
        "sed -i s,http://127.0.0.1:9,copy:, /etc/apt/sources.list", jobs=("patch",),
    ),
    # github.com/ansible/ansible/issues/78007: a host answers for a long time after the reboot command.
    "slow-shutdown": Fault(
        "systemd-run -q --unit=fault --remain-after-exit -p ExecStop='sleep 40' -p After=\"multi-user.target ssh.service "
        "systemd-user-sessions.service systemd-logind.service dbus.service $(units | xargs printf '%s.service ')\" true",
        jobs=REBOOTS,
    ),
    # github.com/Yelp/pgctl/issues/208: the old process keeps the port, and answers for the new one.
    "orphan": Fault(
        drop_in("app", "KillMode=none", "Restart=always", "RestartSec=3") + RELOAD, NEW_APP, jobs=("copy", "rolling"),
        applications=SYSTEM_UNITS,
    ),
    # github.com/kimdre/doco-cd/pull/1695: a service works for a while after each start, and then crashes.
    "late-crash": Fault(
        drop_in("app", "ExecStartPost=sh -c '(sleep 20; kill -9 ${MAINPID}) &'", "Restart=always", "RestartSec=2") + RELOAD,
        NEW_APP, where="app", jobs=RESTARTS_APP, applications=SYSTEM_UNITS,
    ),
    # github.com/systemd/systemd/issues/5478: a restart uses the unit as it was before an edit.
    "unit-not-reloaded": Fault(drop_in("app", "Nice=5"), RELOAD, jobs=("copy",), applications=SYSTEM_UNITS),
    # github.com/zalando-stups/stups-etcd-cluster/pull/2: a member that never started counts as a voter.
    "phantom-voter": Fault(
        "await ask_etcd member add phantom --peer-urls https://127.0.0.1:23899",
        "await ask_etcd member remove $(ask_etcd member list | grep :23899 | cut -d, -f1)",
        where="store", no_spare="etcd", jobs=RESTARTS_STORES, needs="etcd",
    ),
    # github.com/redis/redis/issues/1297: a master returns without its data, and its replicas follow it.
    "returns-empty": Fault(
        drop_in("redis-server", "ExecStartPre=+rm -rf /var/lib/redis/dump.rdb /var/lib/redis/appendonlydir") + RELOAD,
        NO_DROP_IN, where="store", jobs=RESTARTS_STORES, needs="redis",
    ),
    # github.com/bitnami/charts/issues/36445: a replica answers long before it has the data.
    "slow-sync": Fault(
        "ask_server CONFIG SET repl-diskless-sync-delay 25; ask_server CONFIG REWRITE",
        where="all", jobs=RESTARTS_STORES, needs="redis",
    ),
    # github.com/redis/redis/issues/5784: sentinels count peers that are long gone.
    "ghost-sentinels": Fault(
        """systemctl stop redis-sentinel
        printf 'sentinel known-sentinel shop 127.0.0.1 2639%d %040d\\n' 1 1 2 2 >>/etc/redis/sentinel.conf
        systemctl start redis-sentinel""",
        "systemctl stop redis-sentinel; sed -i '/127.0.0.1 2639/d' /etc/redis/sentinel.conf; systemctl start redis-sentinel",
        where="all", no_spare="sentinel", jobs=("reboot", "rolling"), needs="redis",
    ),
    # github.com/haproxy/haproxy/issues/2085: a reload forgets which servers are drained.
    "balancer-reload": Fault(
        """systemd-run -q --unit=fault bash -c "$(declare -f ask_haproxy pools)
            until pools | grep -qE 'DRAIN|MAINT'; do sleep 0.2; done; sleep 1; systemctl reload haproxy" """,
        "systemctl stop fault || true", where="store", visible=True, jobs=(*REBOOTS, "rolling", "take-out"), needs="haproxy",
    ),
}

FAULTS = {"none": Fault(), **USUAL, **RELEASES, **KNOWN, **REPORTED}
