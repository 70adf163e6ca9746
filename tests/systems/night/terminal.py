"""A command that the operator has typed: what it prints, what it asks, and how it ends."""
import os
import pty
import re
import select
import signal
import subprocess
import time
from pathlib import Path

from .bed import INTERRUPTED, Bed

SUDO_PASSWORD = "sudo-secret"
# A line that stays unfinished for so long is a question.
PAUSE = 1.0
# The operator gives up on a command after so long.
PATIENCE = 900
SCREEN = 40


def answer_to(question: str) -> str | None:
    """A tired operator agrees, and at a failure ends the run in order to look into it."""
    if name := re.search(r"type the cluster name \(`(.*?)`", question):
        return name[1]
    answers = (("password", SUDO_PASSWORD), ("`done`", "done"), (r"\bstop\b", "stop"), (r"\by(es)?\b", "yes"))
    for pattern, answer in answers:
        if re.search(pattern, question, re.IGNORECASE):
            return answer
    return None


class Command:
    def __init__(self, bed: Bed, folder: Path, words: list[str], person: str, has_terminal: bool) -> None:
        self.words, self.person, self.has_terminal = words, person, has_terminal
        self.output, self.longest_silence = "", 0.0
        self.reader, writer = pty.openpty() if has_terminal else os.pipe()
        environment = {**bed.environment, "QUORATE_JOURNAL": str(folder / person), "SUDO_USER": person}
        self.process = subprocess.Popen(
            ["setsid", *["--ctty"] * has_terminal, "env", "--default-signal", *bed.command("run", *words)],
            stdin=writer if has_terminal else subprocess.DEVNULL, stdout=writer, stderr=writer, cwd=folder,
            env={**environment, "NO_COLOR": "1", "TERM": "dumb"},
        )
        os.close(writer)

    def send(self, number: signal.Signals) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, number)

    def finish(self) -> int:
        began = heard = time.monotonic()
        while True:
            if time.monotonic() - began > PATIENCE or INTERRUPTED.is_set():
                self.send(signal.SIGKILL)
            if select.select([self.reader], [], [], PAUSE)[0]:
                try:
                    data = os.read(self.reader, 65536)
                except OSError:
                    # That is how a terminal ends.
                    data = b""
                if not data:
                    break
                self.output += data.decode(errors="replace").replace("\r", "")
                heard = time.monotonic()
            elif self.process.poll() is not None:
                break
            elif self.has_terminal and (answer := answer_to(self.output.rpartition("\n")[2])):
                # Whoever is shown how to catch up does that first.
                answer = "no" if "to catch up" in self.output else answer
                os.write(self.reader, f"{answer}\n".encode())
            self.longest_silence = max(self.longest_silence, time.monotonic() - heard)
        os.close(self.reader)
        return self.process.wait()

    @property
    def summary(self) -> str:
        """The last screen, which is all that a person reads."""
        return "\n".join([line for line in self.output.splitlines() if line.strip()][-SCREEN:])
