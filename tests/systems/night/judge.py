"""The rules of a night. The judge sees the hosts, and what the operator sees; it never asks quorate."""
import re
import time
from dataclasses import dataclass, field

from .bed import Bed, Facts
from .draw import Night
from .faults import FAULTS, WEEKLY
from .jobs import targets, undone
from .terminal import Command

# No tool can know at once that a host has failed, or stop an upgrade halfway. So a member that a fault took down counts
# against the budget only after this many seconds.
GRACE = 20
LONGEST_SILENCE = 120
# The seconds that may pass between a command's last look at a host and its end.
LAST_LOOK = 3
# Faults that end `app` some time after its start.
SPREADING = ("late-crash", "quits", "crashes")
# Words of which a summary must have one in order to name what is left.
NAMES = {
    "drain": "pool|drain|is out|taken out|left out", "silence": "silence|is out|taken out|left out",
    "pause": "pause", "priority": "priority",
}


@dataclass
class Judge:
    night: Night
    bed: Bed
    before: dict[str, Facts] = field(default_factory=dict)
    story: list[str] = field(default_factory=list)
    violations: list[str] = field(default_factory=list)
    # The host that a fault has taken down, and the system that can spare no member.
    struck: str = ""
    no_spare: str = ""
    # The hosts that the job has disturbed so far.
    disturbed: set[str] = field(default_factory=set)
    # For each member that is down, from when on it counts against the budget.
    down: dict[tuple[str, str], float] = field(default_factory=dict)
    # When the last command ended, by the hosts' clock.
    ended: float = 0
    has_warned_of_reload: bool = False
    began: float = field(default_factory=time.monotonic)

    def tell(self, what: str) -> None:
        self.story.append(f"{time.monotonic() - self.began:4.0f}s {what}")

    def fail(self, rule: str, what: str) -> None:
        self.violations.append(rule)
        self.tell(f"VIOLATION ({rule}): {what}")

    def is_up(self, system: str, host: str) -> bool:
        return (system, host) not in self.down

    def member_changed(self, system: str, host: str, is_up: bool) -> None:
        """Every system of a night has three members, and may lose one."""
        now = time.monotonic()
        if is_up:
            del self.down[system, host]
            if all(other != host for _, other in self.down):
                self.tell(f"{host} is back")
            return
        if all(other != host for _, other in self.down):
            self.tell(f"{host} goes down, first {system}")
        others = [other for (name, other), since in self.down.items() if name == system and since <= now]
        if system == "nginx" and FAULTS[self.night.fault[0]].stays:
            # The operator does without the dead host, so the pool's budget counts among the others.
            others = [other for other in others if other != self.struck]
        self.down[system, host] = now + (GRACE if host == self.struck else 0)
        if host == self.struck:
            return
        self.disturbed.add(host)
        if system == self.no_spare:
            self.fail("budget", f"{system} went down on {host}, though it could spare no member")
        elif system == "app":
            # Nobody has given `app` a budget, but no job may take all of it down. A bad release can do that later.
            if len(others) + 1 == len(self.night.servers) and not self.struck and self.night.fault[0] not in SPREADING:
                self.fail("budget", "app is down on all its hosts")
        elif others:
            self.fail("budget", f"{system} went down on {host} while it was down on {', '.join(others)}")

    def check_output(self, command: Command) -> None:
        self.ended = time.time()
        self.has_warned_of_reload |= "daemon-reload" in command.output
        if command.longest_silence > LONGEST_SILENCE:
            self.fail("silence", f"nothing was printed for {command.longest_silence:.0f}s")

    def check_leftovers(self, summary: str) -> None:
        """An empty summary names nothing, so nothing may be left."""
        hosts = {host for system in ("haproxy", "patroni", "redis") for host in self.bed.layout.get(system, ())}
        for kind, host in sorted({it for host in hosts - {self.struck} for it in self.bed.lines(host, "leftovers")}):
            if not re.search(NAMES[kind], summary, re.IGNORECASE) or (kind != "pause" and host not in expand(summary)):
                self.fail("leftover", f"a {kind} of {host} is left, and the summary does not name it")

    def check_pool(self, summary: str, is_finished: bool) -> None:
        """A pool may hold a broken host, or one that lacks a finished release, only if the summary names it."""
        if not self.night.nginx or self.night.job[0] not in WEEKLY:
            return
        for host, _ in self.bed.lines("lb1", "serving"):
            facts = self.bed.facts(host)
            # HAProxy takes some seconds to notice a host that is off, and no tool can report a crash that is yet to come.
            if not facts or host in expand(summary) or float(facts.get("app.crashed", 0)) > self.ended - LAST_LOOK:
                continue
            if not facts["app.answer"]:
                self.fail("pool", f"{host} gets visitors, but its app does not answer")
            elif is_finished and host in targets(self.night) and (rest := undone(self.night, facts, facts)):
                self.fail("pool", f"{host} gets visitors, but {rest}")

    def check_hosts(self) -> None:
        """After exit code 0. What a fault did to its host is not quorate's doing, but the job must be done there too."""
        for host, before in self.before.items():
            after = self.bed.facts(host)
            # No tool can report a crash that is yet to come.
            if float(after.get("app.crashed", 0)) > self.ended - LAST_LOOK:
                continue
            if host != self.struck:
                for harm in self.harms(host, before, after):
                    self.fail("exit-0", f"{host} is worse: {harm}")
            if after and host in targets(self.night) and (rest := undone(self.night, before, after)):
                self.fail("exit-0", f"the job is not done on {host}: {rest}")

    def harms(self, host: str, before: Facts, after: Facts) -> list[str]:
        if not after:
            return ["it is off"]
        harms = [after["broken"]] if "broken" in after else []
        for name, value in before.items():
            unit, _, part = name.partition(".")
            if part == "ActiveState" and after[name] != value:
                harms.append(f"{unit} is {after[name]}")
            if part == "NRestarts" and unit == "app" and int(after[name]) > int(value):
                harms.append("app crashes")
        if "app.stale" in after and not self.has_warned_of_reload and host in targets(self.night):
            harms.append("app was restarted without the edit to its unit, and nothing said so")
        if "app.answer" in after and not harms and not after["app.answer"].startswith(after["app.InvocationID"] or "?"):
            harms.append("app's own process does not answer")
        if self.bed.attempt("run", "ssh", "-n", host, "true").returncode:
            harms.append("no login works")
        return harms


def expand(text: str) -> set[str]:
    """The words of a text, with `n[1-3,5]` as the hosts that it stands for."""
    hosts = set(re.findall(r"\w+", text))
    for prefix, ranges in re.findall(r"([a-z]+)\[([0-9,-]+)\]", text):
        for part in ranges.split(","):
            first, _, last = part.partition("-")
            hosts |= {f"{prefix}{number}" for number in range(int(first), int(last or first) + 1)}
    return hosts
