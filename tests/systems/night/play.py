"""Plays a night: the job under load, the fault, the person, and then the advice of each summary."""
import re
import shlex
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path

from . import jobs
from .bed import HERE, Bed, BedError
from .draw import STORES, Night, Words
from .faults import FAULTS
from .installation import install, make_inventory
from .judge import Judge
from .terminal import Command
from .watch import Watch, wait_until

# How often the operator follows a summary's advice for one command.
ROUNDS = 4
# Exit codes that are no refusal: an unknown outcome, a lock, a question, a paused run, a signal.
NO_REFUSAL = (6, 7, 8, 9, 129, 130, -signal.SIGKILL, -signal.SIGHUP, -signal.SIGINT)
NOTHING_STARTED = (2, 7, 8)
WRONG_USAGE = 2
RUNBOOK_REFUSED = 3
UNKNOWN_OUTCOME = 6
# Nobody watches a run wait for longer than this.
LONGEST_FAULT = 150
BY_HAND = "systemctl start --no-block ssh $(units); ! has haproxy || reset_balancer"

# As apt does with what it has fetched.
KEEP_APP = "cp /media/servers/app.deb /var/cache/apt/archives/app_$(dpkg-query -W app | cut -f2)_all.deb"
OLD_APP = "systemctl is-active app || { dpkg -i $(ls -tr /var/cache/apt/archives/app_* | sed 1q); systemctl restart app; }"


class Play:
    def __init__(self, night: Night, bed: Bed, folder: Path) -> None:
        self.night, self.bed, self.folder = night, bed, folder
        self.fault, self.person = FAULTS[night.fault[0]], night.person[0]
        self.judge = Judge(night, bed)
        self.operator = "operator"
        self.has_terminal = bool({"terminal", "password"} & {*night.traits})
        self.current: Command | None = None
        self.is_stale = bool({"lacks-host", "host-gone"} & {*night.traits})
        self.was_stale = self.is_stale
        self.has_struck, self.is_faulty, self.has_acted = False, False, self.person == "until"
        self.has_slowed_down = False
        self.is_job_done = False
        # The stores whose leader the fault has hit: their last writes are lost with it.
        self.excused: set[str] = set()
        self.calm = threading.Event()
        self.threads: list[threading.Thread] = []
        self.trouble: list[Exception] = []

    def run(self) -> None:
        install(self.night, self.bed)
        make_inventory(self.night, self.bed, self.folder, self.is_stale)
        if self.night.habit == ("goes-back",):
            self.bed.on_each(self.night.servers, KEEP_APP)
        if self.night.installs_packages:
            self.publish((f"app-{self.fault.flaw}",) if self.fault.flaw else self.fault.updates)
        if self.night.fault != ("none",) and not self.fault.sudden:
            self.strike()
        hosts = {host for hosts in self.bed.layout.values() for host in hosts} - {"n9"}
        self.judge.before = {host: self.bed.facts(host) for host in sorted(hosts)}
        loads = self.start_loads()
        watch = Watch(self.bed, self.judge.member_changed)
        try:
            self.work()
        finally:
            self.settle()
            watch.stop()
        self.repair()
        self.check_loads(loads)
        if self.trouble:
            raise self.trouble[0]

    def work(self) -> None:
        steps = jobs.steps(self.night, self.folder)
        if self.person == "until":
            steps[0][2:2] = ["--until", time.strftime("%H:%M", time.localtime(time.time() + 70))]
        if self.fault.sudden:
            self.at(self.night.moment, self.strike_and_wait)
        if self.person not in ("none", "until", "colleague-passes"):
            self.at(self.night.cue, self.act)
        for words in steps:
            if words[0] == "host":
                self.reboot_by_hand(words[1])
            elif not self.see_through(words):
                return
        self.settle()
        self.is_job_done = True
        self.judge.check_pool("", is_finished=True)
        if self.fault.stays:
            self.return_dead_host()
        if self.is_faulty and self.fault.flaw:
            self.judge.fail("exit-0", f"the release with the flaw `{self.fault.flaw}` has passed")
        self.judge.check_hosts()
        self.judge.check_leftovers("")

    def return_dead_host(self) -> None:
        """The host is repaired, and the operator pastes what `put-back` prints."""
        host = self.night.victim[0]
        self.judge.check_leftovers(self.current.summary if self.current else "")
        self.repair()
        self.pass_by()
        for _ in range(ROUNDS):
            command, code = self.type(["quorate", "put-back", host, "--yes"], self.operator)
            catch_ups = re.findall(r"to catch up: (quorate .*)", command.output)
            # At a terminal, the operator has read these before the question, and has said no.
            for line in dict.fromkeys(catch_ups):
                self.type(shlex.split(line), self.operator)
            if code == 0 and not catch_ups:
                self.judge.check_pool("", is_finished=True)
                return
        self.judge.fail("advice", f"{host} is still out after {ROUNDS} calls of put-back")

    def pass_by(self) -> None:
        """A colleague works on another host, and reads nothing."""
        if self.person != "colleague-passes":
            return
        self.has_acted = True
        before = self.drained()
        host = next(host for host in self.night.servers if host != self.night.victim[0])
        self.type(["quorate", "on", host, "--rolling", "--yes", "true"], "colleague", is_aside=True)
        for returned in sorted(before - self.drained()):
            self.judge.fail("pool", f"an unrelated run has put {returned} back")

    def drained(self) -> set[str]:
        leftovers = self.bed.lines("lb1", "leftovers") if self.night.nginx else []
        return {host for kind, host in leftovers if kind == "drain"}

    def see_through(self, words: list[str]) -> bool:
        """Runs a command, and then what its summary advises, until one ends with 0."""
        first, summaries, was_killed = words, "", False
        for _ in range(ROUNDS):
            command, code = self.type(words, self.operator)
            if code == 0:
                return True
            if code == RUNBOOK_REFUSED and "parallel" in self.night.runbook and not self.has_slowed_down:
                self.judge.tell("the operator writes `serially`")
                jobs.write_own_runbook(self.night, self.folder, tuple(it for it in self.night.runbook if it != "parallel"))
                self.has_slowed_down = True
                return self.see_through(first)
            # After a repair by hand, the cluster is not as the run left it.
            has_cause = self.has_struck or self.was_stale or (self.has_acted and self.night.person == ("repairs",))
            if not has_cause and not (self.has_acted and code in NO_REFUSAL):
                self.judge.fail("refusal", f"exit code {code} on a night without a fault")
            self.settle()
            # A command that only asks a question leaves the summary before it on the screen.
            summaries = command.summary + (summaries if code in NOTHING_STARTED else "")
            was_killed = code == -signal.SIGKILL or (was_killed and code in NOTHING_STARTED)
            if not was_killed:
                self.judge.check_leftovers(summaries)
                self.judge.check_pool(summaries, is_finished=False)
            goes_back = self.night.habit == ("goes-back",) and self.is_faulty
            if goes_back:
                self.go_back(command)
            self.repair()
            self.pass_by()
            if self.night.habit == ("loses-machine",):
                self.judge.tell("the operator's machine is lost, with its journal")
                shutil.rmtree(self.folder / self.operator, ignore_errors=True)
            repeats = goes_back or self.night.habit[0] in ("repeats", "loses-machine")
            words = advice(command, first, code == -signal.SIGKILL, repeats, self.fault.stays)
            # The advice for a step whose outcome is unknown is to resume at a terminal.
            self.has_terminal |= code == UNKNOWN_OUTCOME
            if self.has_acted and self.person == "repairs":
                self.judge.tell("the operator starts every service, and ends every drain and silence")
                self.bed.on_each(self.judge.before, BY_HAND)
                self.person = "none"
            if self.has_acted and self.person == "colleague-resumes" and words[:2] == ["quorate", "resume"]:
                self.type(["quorate", "export", *words[2:3], "-o", "run.json"], self.operator)
                words = ["quorate", "resume", "--from", "run.json", "-i", "cluster.toml"]
                self.operator, self.person = "colleague", "none"
        self.judge.fail("advice", f"the job is unfinished after {ROUNDS - 1} pieces of advice")
        return False

    def go_back(self, failed: Command) -> None:
        """Reinstalls the old `app`: with the command that the summary prints, or else by hand."""
        offered = re.findall(r"`(quorate run roll-back-nodes[^`]*)`", one_line(failed.summary))
        if offered and self.type(shlex.split(offered[-1]), self.operator)[1] == 0:
            if self.bed.attempt("root", self.night.servers[0], "systemctl is-active app").returncode:
                self.judge.fail("exit-0", "app is down after the rollback")
            return
        self.judge.tell("the operator reinstalls the old app")
        self.bed.on_each(self.night.servers, OLD_APP)

    def type(self, words: list[str], person: str, is_aside: bool = False) -> tuple[Command, int]:
        self.judge.tell(f"{person}: {' '.join(words)}")
        command = Command(self.bed, self.folder, words, person, self.has_terminal)
        self.current = self.current if is_aside else command
        code = command.finish()
        with (self.folder / "output").open("a") as file:
            file.write(f"$ {' '.join(words)}\n{command.output}[exit code {code}]\n\n")
        self.judge.tell(f"{person}: exit code {code}")
        self.judge.check_output(command)
        return command, code

    def reboot_by_hand(self, host: str) -> None:
        self.judge.tell(f"the operator reboots {host}")
        if self.bed.attempt("root", host, "systemctl reboot").returncode == 0:
            boot = self.judge.before[host]["boot"]
            wait_until(lambda: self.judge.struck == host or self.bed.facts(host).get("boot", boot) != boot, 90)

    def at(self, moment: Words, action: Callable[[], None]) -> None:
        """Acts at the moment, unless the job has ended or stopped before."""

        def wait_and_act() -> None:
            wait_until(lambda: self.calm.is_set() or len(self.judge.disturbed) >= int(moment[0]), 3600)
            try:
                if not self.calm.wait(float(moment[1]) + 0.5):
                    action()
            except Exception as error:
                self.trouble.append(error)

        self.threads.append(threading.Thread(target=wait_and_act, daemon=True))
        self.threads[-1].start()

    def settle(self) -> None:
        """From here on, nothing new goes wrong."""
        self.calm.set()
        for thread in self.threads:
            thread.join()

    def act(self) -> None:
        self.has_acted = True
        signals = {"kill": signal.SIGKILL, "repairs": signal.SIGKILL, "hang-up": signal.SIGHUP}
        if self.person == "pause":
            self.type(["quorate", "pause", "--reason", "the window ends"], "operator", is_aside=True)
        elif self.person == "colleague-works":
            host = jobs.targets(self.night)[-1]
            self.type(["quorate", "on", host, "--rolling", "--yes", "sh /opt/deploy.sh too"], "colleague", is_aside=True)
        elif self.current:
            number = signals.get(self.person, signal.SIGINT)
            self.judge.tell(f"operator: {number.name}")
            self.current.send(number)

    def publish(self, instead: Words) -> None:
        if instead == ("kept-back",):
            self.bed("publish", "kept-back")
        else:
            self.bed("publish", "only", *(instead or ["app"]), *jobs.updates(self.night))

    def apply(self, script: str) -> None:
        members = tuple(host for host in self.bed.layout.get(self.fault.needs, ()) if host != "n9")
        hosts = {"victim": self.night.victim, "store": members[:1], "all": members, "app": self.night.servers}
        for host in hosts[self.fault.where] if script else ():
            words = script.format(host=host).split()[1:] if script.startswith("bed ") else ["root", host, script]
            # A sudden fault may find its host in the middle of a reboot.
            if not wait_until(lambda: self.bed.attempt(*words).returncode == 0, 20):
                self.bed(*words)

    def strike(self) -> None:
        victim = self.night.victim[0]
        if self.fault.takes_down:
            self.excused = {store for store, _ in self.bed.lines(victim, "leads")}
            self.judge.struck = victim
        self.has_struck = self.is_faulty = True
        self.judge.no_spare = self.fault.no_spare
        self.judge.tell(f"fault: {self.night.fault[0]}" + (f" on {victim}" if self.fault.where == "victim" else ""))
        self.apply(self.fault.cause)

    def strike_and_wait(self) -> None:
        self.strike()
        if self.calm.wait(float(self.night.lasts[0]) if self.night.lasts else LONGEST_FAULT):
            return
        if self.night.fault != ("never-returns",):
            self.repair_fault()
        elif self.current:
            self.judge.tell("the operator gives up waiting: SIGINT")
            self.current.send(signal.SIGINT)

    def repair_fault(self) -> None:
        if not self.is_faulty:
            return
        self.is_faulty = False
        self.judge.tell("the fault is repaired")
        if self.fault.flaw:
            jobs.write_settings(self.folder, "")
        if (self.fault.flaw and self.night.installs_packages) or self.night.fault == ("bad-sshd",):
            # A new round of the other packages would be new work for hosts that are done.
            self.bed("publish", "fix", "openssh-server" if self.night.fault == ("bad-sshd",) else "app")
        # The repair restarts what it must, one host at a time.
        self.judge.no_spare = ""
        self.apply(self.fault.repair)
        if self.fault.takes_down:
            # The fault's damage includes a service that it has ended, and that no boot starts.
            self.apply(
                "systemctl is-system-running --wait || systemctl reset-failed; systemctl start --no-block ssh $(units)"
            )

    def repair(self) -> None:
        """What the operator does between a summary and its advice."""
        if self.fault.stays and not self.is_job_done:
            return
        was_faulty = self.is_faulty
        self.repair_fault()
        if was_faulty and self.fault.flaw:
            wait_until(lambda: all(self.judge.is_up("app", host) for host in self.night.servers), 30)
        if was_faulty or self.judge.struck:
            wait_until(lambda: self.bed.attempt("root", self.night.victim[0], "healthy").returncode == 0, 60)
        if self.is_stale:
            self.judge.tell("the operator makes a new inventory")
            make_inventory(self.night, self.bed, self.folder, False)
            self.is_stale = False

    def start_loads(self) -> dict[str, subprocess.Popen[bytes]]:
        commands = {store: ["load", store] for store in STORES if store in self.bed.layout}
        if self.night.nginx:
            commands["visitors"] = ["python", str(HERE / "host/visitors.py"), self.bed.address("lb1")]
        loads = {}
        for name, words in commands.items():
            with (self.folder / name).open("w") as results, (self.folder / f"{name}.log").open("w") as log:
                command = self.bed.command(*words)
                loads[name] = subprocess.Popen(command, stdout=results, stderr=log, env=self.bed.environment)
            if name in STORES and not wait_until(lambda: (self.folder / name).stat().st_size > 0, 60):
                raise BedError(f"{name} accepts no write")
        return loads

    def check_loads(self, loads: dict[str, subprocess.Popen[bytes]]) -> None:
        for load in loads.values():
            load.terminate()
        for name, load in loads.items():
            if load.wait():
                raise BedError(f"the load on {name} ended badly")
            count, failed, *rest = (self.folder / name).read_text().splitlines()[-1].split()
            self.judge.tell(f"{name}: {count} requests, {failed} failed" + (f", {rest[0]} lost" if rest else ""))
            if rest and rest[0] != "0" and name not in self.excused:
                self.judge.fail("lost-write", f"{name} has lost acknowledged writes")
            # Whoever ends a drain by hand sends visitors to a host that may be rebooting.
            if not rest and failed != "0" and not self.fault.visible and self.night.person != ("repairs",):
                self.judge.fail("budget", "a web server went down while it was in its pool")


def one_line(summary: str) -> str:
    return " ".join(summary.replace("│", " ").split())


def advice(command: Command, first: list[str], was_killed: bool, repeats: bool, has_dead_host: bool) -> list[str]:
    """The command that a summary prints, with the flags that it asks for. The operator overrides nothing."""
    summary = one_line(command.summary)
    offered = re.findall(r"continue with: (quorate resume .*)", command.summary)
    if has_dead_host:
        offered += re.findall(r"other hosts: (quorate resume .*)", command.summary)
    # A command that was killed at once has left no run. A resume that has found one names it.
    was_refused = command.words == ["quorate", "resume"] and command.process.returncode == WRONG_USAGE
    has_no_run = was_refused and not re.search(r"\d{8}-\d{6}-", summary)
    if repeats or has_no_run or "start a new run" in summary:
        words = first
    elif offered:
        words = shlex.split(offered[-1])
    elif was_killed and first[1] in ("run", "on", jobs.EXPAND_AND_RUN):
        # There is no summary, so the operator does what the manual says.
        words = ["quorate", "resume"]
    else:
        words = first if "quorate run" in summary and "resume" in command.words else command.words
    if "--until" in words:
        words = words[:2] + words[4:]
    without = re.findall(r"--without (\S+)", f"{shlex.join(command.words)} {summary}")
    if has_dead_host and without and "--without" not in words and words[:2] != ["quorate", "resume"]:
        words = [*words, "--without", *shlex.split(without[-1])]
    # Earlier answers still hold.
    earlier = " ".join(command.words) if "resume" in words and "resume" in command.words else ""
    for flag in dict.fromkeys(re.findall(r"--accept-changes|--take-over|--answer [\w-]+=yes", f"{earlier} {summary}")):
        if flag not in " ".join(words) and ("resume" in words or flag == "--take-over"):
            # After the command of `on`, a flag would be part of it.
            at = 2 if words[:2] == ["quorate", "on"] else len(words)
            words = words[:at] + flag.split() + ["it was killed"] * (flag == "--take-over") + words[at:]
    return words
