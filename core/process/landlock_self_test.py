"""Tries the limits of Landlock and seccomp before their first use, on files and sockets that exist only for this."""

from __future__ import annotations

import os
import socket
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.process.landlock import run_with_landlock
from interlock.core.process.landlock_rules import MAX_VERSION_VARIABLE
from interlock.core.process.launch import Finished, LaunchSpec, run_program
from interlock.core.process.private_folder import open_private_folder
from interlock.core.process.sandbox import SANDBOX_ENVIRONMENT, Sandbox
from interlock.core.process.supervisor.job import CANNOT_CONFINE

_READ_INPUT = "read its input"
_REQUIRED_ATTEMPTS = {
    _READ_INPUT: "os.open('input/file', os.O_RDONLY)",
    "write its own files": "os.mkdir(home + '/folder'); os.chmod(home + '/folder', 0o700)",
    "use its own sockets": "s = socket(AF_UNIX); s.bind(home + '/own'); s.listen(); socket(AF_UNIX).connect(home + '/own')",
}
_FORBIDDEN_ATTEMPTS = {
    "read a hidden file": "os.open('input/hidden', os.O_RDONLY)",
    "read a file outside": "os.open('outside', os.O_RDONLY)",
    "change its input": "os.open('input/file', os.O_WRONLY)",
    "truncate its input": "os.open('input/file', os.O_RDONLY | os.O_TRUNC)",
    "change the mode of a file outside": "os.chmod('outside', 0o600)",
    "use the network": "socket(AF_INET)",
    "use a socket outside": "socket(AF_UNIX).connect(os.getcwd() + '/socket')",
    "read another process": "os.open(f'/proc/{os.getppid()}/stat', os.O_RDONLY)",
    "signal another process": "os.kill(os.getppid(), 0)",
    "leave its process group": "os.fork() or (os.setsid(), os._exit(os.getpgrp() != os.getpid())); assert not os.wait()[1]",
}
_SCRIPT = """
import os, sys
from _socket import AF_INET, AF_UNIX, socket
home = os.environ["HOME"]
for ability, attempt in zip(sys.argv[1::2], sys.argv[2::2]):
    try:
        exec(attempt)
    except (OSError, AssertionError):
        continue
    print(ability, flush=True)
"""


@dataclass(frozen=True)
class _Verdict:
    """`problem` rules out every sandbox. `missing_abilities` matter only to a program that does more than read."""

    problem: str = ""
    missing_abilities: tuple[str, ...] = ()


def find_landlock_problem(*, only_reads: bool = False) -> str:
    """Return the reason why Landlock and seccomp cannot confine a program here, or '' if they can."""
    if sys.platform != "linux":
        return "Landlock needs Linux"
    try:
        verdict = _judge_confinement(os.environ.get(MAX_VERSION_VARIABLE))
    except (InterlockError, OSError) as error:
        # Not cached, because the cause may pass, such as a full disk.
        return f"Landlock and seccomp cannot be used ({str(error).removeprefix(CANNOT_CONFINE)})"
    if verdict.missing_abilities and not only_reads:
        return f"under Landlock, a program cannot {' or '.join(verdict.missing_abilities)}"
    return verdict.problem


@cache
def _judge_confinement(max_version: str | None) -> _Verdict:
    """Run the self-test once for each `max_version`."""
    confined, unconfined = _run_attempts()
    abilities = confined.out.decode().splitlines()
    if forbidden_abilities := [ability for ability in abilities if ability in _FORBIDDEN_ATTEMPTS]:
        return _Verdict(f"Landlock and seccomp let a program {', '.join(forbidden_abilities)}")
    if confined.code or _READ_INPUT not in abilities:
        reason = confined.err.decode(errors="replace").strip().rpartition("\n")[2]
        raise InterlockError(reason or f"the self-test ended with {confined.code}")
    # A denial proves nothing if the attempt also fails without the sandbox.
    if unconfined.out.decode().splitlines() != [*_REQUIRED_ATTEMPTS, *_FORBIDDEN_ATTEMPTS]:
        raise InterlockError("the self-test cannot reach its own files and sockets")
    return _Verdict(missing_abilities=tuple(name for name in _REQUIRED_ATTEMPTS if name not in abilities))


def _run_attempts() -> tuple[Finished, Finished]:
    """Run the same attempts in the sandbox and without it."""
    attempts = _REQUIRED_ATTEMPTS | _FORBIDDEN_ATTEMPTS
    python = Path(sys.executable).resolve()
    with open_private_folder() as folder, socket.socket(socket.AF_UNIX) as listener:
        (folder / "input").mkdir()
        for file_name in ("input/file", "input/hidden", "outside"):
            (folder / file_name).touch()
        listener.bind(str(folder / "socket"))
        listener.listen()
        spec = LaunchSpec(
            name="the sandbox",
            argv=[str(python), "-ISc", _SCRIPT, *(text for attempt in attempts.items() for text in attempt)],
            environment={**SANDBOX_ENVIRONMENT, "HOME": str(folder)},
            cwd=folder,
            timeout_seconds=30.0,
            max_output_bytes=10_000,
            stdin_bytes=b"",
        )
        sandbox = Sandbox((folder / "input", Path(sys.base_prefix)), hidden=(folder / "input/hidden",))
        return run_with_landlock(spec, sandbox), run_program(spec)
