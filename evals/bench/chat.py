"""What the conversation in the terminal costs: its prompt beside `--help`, and a follow-up beside a cold `ask`.

The conversation and `--help` are medians of three runs after a warm-up, on the demo. A cold `ask --continue` answers the
same follow-ups. It needs Linux, where /proc has the CPU time of a running process.
"""

from __future__ import annotations

import os
import pty
import select
import statistics
import sys
import tempfile
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.bench.startup import measure

RUNS = 3
FIRST_QUESTION = "why does checkout-api fail?"
FOLLOW_UPS = ("since when?", "what changed?", "what should I do?")
_PROMPT = b"Ask a question"
_ANSWER_FOOTER = b"/full"
_TIMEOUT_SECONDS = 180


class ChatProcess:
    """`interlock chat` on a pseudo-terminal."""

    def __init__(self, program: str, environment: dict[str, str]) -> None:
        self._terminal, child_terminal = pty.openpty()
        opens = [(os.POSIX_SPAWN_OPEN, fd, os.ttyname(child_terminal), os.O_RDWR, 0) for fd in range(3)]
        arguments = ["setsid", "--ctty", program, "chat", "--replay", "demo"]
        self._pid = os.posix_spawnp("setsid", arguments, environment, file_actions=opens)
        self._child_terminal = child_terminal

    def wait_for_prompt(self, after: bytes = b"") -> float:
        """Read until the prompt follows the text `after`, and return the CPU seconds used so far."""
        output = b""
        while after not in output or _PROMPT not in output[output.index(after) :]:
            if not select.select([self._terminal], [], [], _TIMEOUT_SECONDS)[0]:
                raise SystemExit(f"the prompt did not appear: {output[-500:]!r}")
            output += os.read(self._terminal, 65_536)
        fields = Path(f"/proc/{self._pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def ask(self, question: str) -> float:
        """Ask a question, and return the CPU seconds used so far when its answer is shown."""
        os.write(self._terminal, f"{question}\r".encode())
        return self.wait_for_prompt(after=_ANSWER_FOOTER)

    def close(self) -> None:
        """Leave the conversation."""
        os.write(self._terminal, b"exit\r")
        os.waitpid(self._pid, 0)
        os.close(self._child_terminal)
        os.close(self._terminal)


def measure_conversation(program: str, environment: dict[str, str]) -> tuple[float, float]:
    """Return the CPU seconds until the prompt appears, and the mean of the follow-ups."""
    chat = ChatProcess(program, environment)
    prompt_seconds = chat.wait_for_prompt()
    first_answer_seconds = chat.ask(FIRST_QUESTION)
    last_answer_seconds = max(map(chat.ask, FOLLOW_UPS))
    chat.close()
    return prompt_seconds, (last_answer_seconds - first_answer_seconds) / len(FOLLOW_UPS)


@click.command()
def main() -> None:
    """Measure and print."""
    program = str(Path(sys.executable).with_name("interlock"))
    with tempfile.TemporaryDirectory() as folder:
        environment = {
            **{name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"},
            "INTERLOCK_STATE_DIR": f"{folder}/state",
            "INTERLOCK_CACHE_DIR": f"{folder}/cache",
            "TERM": "xterm",
            "PROMPT_TOOLKIT_NO_CPR": "1",  # nothing answers a request for the cursor's position here
        }
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)  # `ask` would read an inherited pipe
        conversations = [measure_conversation(program, environment) for _ in range(RUNS + 1)][1:]
        help_seconds = statistics.median(
            [measure([program, "--help"], environment).cpu for _ in range(RUNS + 1)][1:]
        )
        ask = [program, "ask", "--replay", "demo"]
        measure([*ask, FIRST_QUESTION], environment)
        ask_seconds = statistics.mean(
            measure([*ask, "--continue", text], environment).cpu for text in FOLLOW_UPS
        )
    prompt_seconds, follow_up_seconds = map(statistics.median, zip(*conversations, strict=True))
    prompt_ratio, follow_up_ratio = prompt_seconds / help_seconds, follow_up_seconds / ask_seconds
    peer = f"--help: {help_seconds:.2f} CPU-s; a cold ask --continue: {ask_seconds:.2f} CPU-s"
    report(
        [
            Figure("prompt_cpu", prompt_seconds, "s", "none", peer, True),
            Figure("prompt_ratio", prompt_ratio, "x --help", "<= 2", peer, prompt_ratio <= 2),
            Figure("follow_up_cpu", follow_up_seconds, "s", "none", peer, True),
            Figure(
                "follow_up_ratio", follow_up_ratio, "x a cold ask", "<= 0.333", peer, follow_up_ratio <= 1 / 3
            ),
        ]
    )
