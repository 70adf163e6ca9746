"""The night's job: what the operator types, and what shows on a host that it is done."""
import shlex
from pathlib import Path

from .bed import Facts
from .draw import Night, Words
from .faults import FAULTS, WEEKLY
from .runbook import WEEKLY_RUNBOOKS, write_runbook

EXPAND_AND_RUN = "expand-and-run.sh"
UNITS = {"redis": "redis-server"}
SERVER_PACKAGES = {
    "etcd": ["etcd-server"], "patroni": ["patroni"], "nginx": ["nginx"],
    # Each needs the others in exactly its version.
    "redis": ["redis-server", "redis-sentinel", "redis-tools"],
}


def targets(night: Night) -> Words:
    """The hosts that the job is for. The only balancer is never among them."""
    job = night.job[0]
    hosts: Words = night.limit or (getattr(night, night.subject[0]) if night.restarts_system else night.servers)
    if job in ("patch", "reboot") and "bastion" in night.traits and not night.limit:
        hosts += ("gw1",)
    hosts = tuple(host for host in hosts if host != unlisted(night))
    return hosts[:2] if job == "take-out" else hosts


def unlisted(night: Night) -> str | None:
    """The host that joined after the inventory was made."""
    return night.servers[-1] if "lacks-host" in night.traits else None


def updates(night: Night) -> list[str]:
    servers = [it for system, packages in SERVER_PACKAGES.items() if getattr(night, system) for it in packages]
    subjects = night.subject if night.job == ("patch",) else ()
    return [it for word in subjects for it in (servers if word == "servers" else [word])]


def write_settings(folder: Path, flaw: str) -> None:
    flaw_line = f"flaw={flaw}\n" if flaw else ""
    (folder / "app.conf").write_text(f"greeting=new\n{flaw_line}")
    (folder / "app.conf.j2").write_text("greeting={{ 'NEW' | lower }}\n" + flaw_line)


def write_own_runbook(night: Night, folder: Path, words: Words) -> None:
    system = night.subject[0] if night.restarts_system else ""
    hosts = tuple(host for host in (getattr(night, system) if system else night.servers) if host != unlisted(night))
    (folder / "job.runbook").write_text(write_runbook(words, night.application[0], system, hosts))


def steps(night: Night, folder: Path) -> list[list[str]]:
    """The commands, in order. One that starts with `host` is the operator's own work on that host."""
    job, hosts = night.job[0], ",".join(targets(night))
    limit = f" --limit {hosts}" if night.limit else ""
    if job == "take-out":
        turn = ["quorate take-out {} --reason firmware --wait 3m", "host {}", "quorate put-back {} --wait 3m"]
        return [line.format(host).split() for host in targets(night) for line in turn]
    if job == "rolling":
        return [shlex.split(f"quorate on {hosts} --rolling --yes 'sh /opt/deploy.sh'")]
    if job == "reboot" and night.nginx:
        gone = ",n9" if "host-gone" in night.traits and not night.limit else ""
        limit = f" --limit {hosts}{gone}"
    runbook = {"patch": "patch-nodes", "reboot": "reboot-nodes"}.get(job, "job.runbook")
    if job in ("copy", "own"):
        write_settings(folder, FAULTS[night.fault[0]].flaw)
        write_own_runbook(night, folder, night.runbook or ("restart", "statements"))
    elif job in WEEKLY:
        write_settings(folder, FAULTS[night.fault[0]].flaw)
        servers = ",".join(host for host in night.servers if host != unlisted(night))
        (folder / runbook).write_text(WEEKLY_RUNBOOKS[job].format(servers))
        runbook += " --set release=2" if job == "release" else ""
    elif night.subject == ("nginx",):
        (folder / runbook).write_text("on pool_nodes serially < restart nginx >\n")
    elif job in ("restart", "script"):
        runbook = f"{night.subject[0]}-rolling-restart --set settle=2s"
    if night.is_expanded:
        # A script refuses an inventory that has changed, so an operator who starts again also expands again.
        (folder / EXPAND_AND_RUN).write_text(f'quorate expand {runbook}{limit} >job.sh && exec sh job.sh "$@"\n')
        return [["sh", EXPAND_AND_RUN, "--yes"]]
    return [f"quorate run {runbook} --yes{limit}".split()]


def undone(night: Night, before: Facts, after: Facts) -> str | None:
    """What the job has yet to do on this host."""
    job = night.job[0]
    if night.installs_packages:
        return after.get("unpatched")
    if job in ("reboot", "take-out"):
        return "it has not rebooted" if before["boot"] == after["boot"] else None
    if job == "rolling":
        return None if "deployed" in after else "the script has not run"
    if job in ("copy", "own", *WEEKLY):
        return None if after["app.answer"].endswith(" new") else "app runs with its old settings"
    start = f"{UNITS.get(night.subject[0], night.subject[0])}.InvocationID"
    return f"{night.subject[0]} has not restarted" if before[start] == after[start] else None
