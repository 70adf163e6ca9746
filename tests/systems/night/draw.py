"""Makes the description of a night from a seed."""
from collections.abc import Sequence
from dataclasses import dataclass, fields
from random import Random
from typing import TypeVar

from .faults import APPLICATIONS, FAULTS, JOBS, KNOWN, RELEASES, REPORTED, SYSTEM_UNITS, USUAL, WEEKLY
from .runbook import STYLES, SURROUNDINGS, WAYS, ways_for

Choice = TypeVar("Choice")
Words = tuple[str, ...]
STORES = ("etcd", "redis", "patroni")
PERSONS = (
    "ctrl-c", "kill", "hang-up", "pause", "until", "repairs", "colleague-resumes", "colleague-works", "colleague-passes"
)
# What the operator does after a command has stopped.
HABITS = ("resumes", "repeats", "goes-back", "loses-machine")
# What a person can only do to a run with a journal and several hosts.
NEED_A_RUN = ("pause", "until", "colleague-resumes")


@dataclass(frozen=True)
class Night:
    """Every part is a list of words, so that a night can be written down and given again: `job=patch limit=n1,n2`."""

    etcd: Words
    patroni: Words
    redis: Words
    nginx: Words
    application: Words
    # Any of `password`, `bastion`, `not-enabled`, `terminal`, `health-check` for a `works` in the inventory, and
    # `lacks-host` or `host-gone` for a stale one.
    traits: Words
    job: Words
    # For the job `own`: a way down, a style, and what surrounds it.
    runbook: Words
    # The system to restart, or the updates beside `app`.
    subject: Words
    limit: Words
    fault: Words
    victim: Words
    # How many hosts the job has disturbed when the fault strikes, and the seconds after that.
    moment: Words
    # The seconds until somebody repairs a sudden fault; without them, that follows the job's end or a long wait.
    lasts: Words
    person: Words
    # The person's moment.
    cue: Words
    habit: Words

    def __str__(self) -> str:
        return " ".join(f"{part.name}={','.join(getattr(self, part.name))}" for part in fields(self))

    @property
    def servers(self) -> Words:
        return tuple(sorted({*self.etcd, *self.redis, *self.nginx}))

    @property
    def is_expanded(self) -> bool:
        return self.job == ("script",) or "expanded" in self.runbook

    @property
    def restarts_system(self) -> bool:
        return self.job[0] in ("restart", "script") or "with-member" in self.runbook

    @property
    def installs_packages(self) -> bool:
        return self.job == ("patch",) or "install" in self.runbook

    @property
    def layout(self) -> dict[str, Words]:
        systems = {name: getattr(self, name) for name in (*STORES, "nginx")}
        others = ("gw1",) * ("bastion" in self.traits) + ("n9",) * ("host-gone" in self.traits)
        systems.update(app=self.servers, haproxy=("lb1",) if self.nginx else (), ssh=self.servers + others)
        if self.application != ("service",):
            systems[self.application[0]] = self.servers
        return {name: hosts for name, hosts in systems.items() if hosts}


def draw(seed: int, given: dict[str, Words]) -> Night:
    """The parts that are `given` stay, and the others are drawn to fit them."""
    unknown = given.keys() - {part.name for part in fields(Night)}
    if unknown:
        raise ValueError(f"a night has no part `{min(unknown)}`")
    parts = dict(given)

    # Each part has its own generator, so that giving one part leaves the others as they were.
    def pick(name: str, choices: Sequence[Choice]) -> Choice:
        return Random(f"{seed} {name}").choice(choices)

    def some(name: str, chances: dict[str, float]) -> Words:
        return tuple(word for word, chance in chances.items() if Random(f"{seed} {name} {word}").random() < chance)

    def word(name: str, choices: Sequence[str], known: Words = ()) -> str:
        chosen = parts.setdefault(name, (pick(name, choices),))
        if known and (len(chosen) != 1 or chosen[0] not in known):
            raise ValueError(f"{name} must be one of {', '.join(known)}")
        return chosen[0]

    family = pick("family", [["none"]] * 3 + [list(USUAL)] * 3 + [list(RELEASES)] * 4 + [[*KNOWN, *REPORTED]] * 2)
    fault = FAULTS[word("fault", family, tuple(FAULTS))]
    job = word("job", fault.jobs + ("own",) * 4 * (fault.jobs == JOBS), JOBS)
    # A user's unit has no statements.
    applications = [it for it in fault.applications if it != "user" or job not in ("copy", *WEEKLY)]
    application = word("application", applications, APPLICATIONS)

    ways = ["reboot"] if parts["fault"] == ("lost-link",) else ways_for(application)
    surroundings = Random(f"{seed} surroundings").sample(SURROUNDINGS, pick("depth", [0, 1, 1, 2, 2, 3]))
    drawn = (pick("way", ways), pick("style", STYLES), *surroundings)
    runbook = parts.setdefault("runbook", drawn if job == "own" else ())
    if job == "own" and not (len(runbook) > 1 and runbook[0] in WAYS and runbook[1] in STYLES):
        raise ValueError(f"a runbook begins with one of {', '.join(WAYS)}, and one of {', '.join(STYLES)}")
    if unknown := set(runbook[2:]) - set(SURROUNDINGS):
        raise ValueError(f"`{min(unknown)}` is none of {', '.join(SURROUNDINGS)}")
    restarts_system = job in ("restart", "script") or "with-member" in runbook

    systems = {*some("systems", {"etcd": 0.5, "redis": 0.4, "patroni": 0.15, "nginx": 0.5})}
    systems |= {fault.needs.replace("haproxy", "nginx")} - {"", "ssh"}
    systems |= {"etcd"} if "patroni" in systems or not systems else set()
    for system in (*STORES, "nginx"):
        first = 1 if system in ("etcd", "patroni") else pick(system, [1, 1, 2])
        parts.setdefault(system, tuple(f"n{first + it}" for it in range(3) if system in systems))
    present = [system for system in (*STORES, "nginx") if parts[system]]
    servers = sorted({host for system in present for host in parts[system]})

    traits = some("traits", {
        "password": 0.2,
        "bastion": 0.25,
        "not-enabled": 0.3 if application in SYSTEM_UNITS else 0,
        "terminal": 0.4,
        # `init` finds the health check of a plain unit itself.
        "health-check": 1 if fault.flaw == "answers-500" and application not in SYSTEM_UNITS else 0.3,
    })
    # With a further host missing, the lock would have no majority.
    traits += () if fault.stays else pick("stale", [()] * 10 + [("lacks-host",), ("host-gone",)])
    parts.setdefault("traits", traits)

    if job == "patch":
        updates = some("updates", {"kernel": 0.5, "libssl3": 0.3, "servers": 0.5})
        # Only a reboot brings a user's unit to its new release.
        needs_reboot = parts["fault"][0] in (*KNOWN, "lost-link") or (fault.flaw and application == "user")
        parts.setdefault("subject", tuple(sorted({*updates, *(["kernel"] if needs_reboot else [])})))
    else:
        restarted = [fault.needs] if fault.needs in present else present
        parts.setdefault("subject", (pick("subject", restarted),) if restarts_system else ())
    targets = parts[parts["subject"][0]] if restarts_system else servers
    chosen = sorted(Random(f"{seed} limit").sample(list(targets), 2))
    limit = parts.setdefault("limit", pick("limited", [(), (), tuple(chosen)]))
    word("victim", list(limit or targets))

    for name in ("moment", "cue"):
        parts.setdefault(name, (pick(name, "0112"), str(pick(name + " delay", range(4)))))
    parts.setdefault("lasts", () if parts["fault"] == ("never-returns",) else pick("lasts", [(), ("25",), ("45",)]))
    persons = [it for it in PERSONS if it not in NEED_A_RUN or job != "take-out"]
    if fault.stays:
        persons.remove("repairs")
    word("person", ["none"] * 5 + persons, ("none", *PERSONS))
    # Only a run with packages has a way back, and a colleague needs the journal for a resume.
    habits = [it for it in HABITS if it != "goes-back" or (parts["fault"][0], application) == ("bad-package", "service")]
    word("habit", ["resumes"] if parts["person"] == ("colleague-resumes",) else ["resumes", *habits], HABITS)
    return Night(**parts)
