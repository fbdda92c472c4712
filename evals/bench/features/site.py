"""A folder with a generated input and Interlock's settings, and the CPU that work on it costs. Linux only."""

from __future__ import annotations

import ctypes
import json
import os
import resource
import subprocess  # noqa: TID251 - the bench starts the product as a user does
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any

from evals.bench.mcp_wire import Wire
from evals.bench.outage.processes import list_family, sum_cpu_seconds
from evals.places import ROOT, cache

_SET_CHILD_SUBREAPER = 36
_COMMAND_SECONDS = 300


class WrongAnswerError(Exception):
    """A step failed, or its output lacks what a right answer holds."""


def adopt_orphans() -> None:
    """Become the parent of the processes that a sandbox leaves behind, so that their CPU counts."""
    ctypes.CDLL(None).prctl(_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


@dataclass
class Site:
    """`stack` ends whatever the site starts.

    Attributes:
        facts: what the generator knows, for the `$names` of the steps and of the expected answers.
        database_pids: the database server, whose CPU counts for every step.
    """

    folder: Path
    stack: ExitStack
    facts: dict[str, object] = field(default_factory=dict)
    database_pids: list[int] = field(default_factory=list)

    @property
    def environment(self) -> dict[str, str]:
        home = self.folder.parent
        return {
            "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
            "HOME": str(home),
            "PYTHONPATH": str(ROOT / "src"),
            "KUBECONFIG": os.devnull,
            "STUB_KEY": "not-a-key",
            "INTERLOCK_CONFIG": str(home / "interlock.yaml"),
            "INTERLOCK_STATE_DIR": str(home / "state"),
            "INTERLOCK_CACHE_DIR": str(home / "cache"),
        }

    def write_settings(self, settings: Mapping[str, Any]) -> None:
        """Write the settings, and create the database. The embedding model is the one that is installed."""
        home = self.folder.parent
        (home / "interlock.yaml").write_text(json.dumps(settings), encoding="utf-8")
        (home / "cache").mkdir()
        (home / "cache/models").symlink_to(cache().parent / "models")
        self.run_program(["interlock", "store", "migrate"])

    def write_files(self, text_by_path: Mapping[str, str]) -> None:
        for path, text in text_by_path.items():
            (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / path).write_text(text, encoding="utf-8")

    def run_program(self, command: Sequence[str]) -> str:
        """Return the output. Any exit code but 0 is a wrong answer, also that of an incomplete search."""
        process = subprocess.run(
            command,
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=_COMMAND_SECONDS,
            check=False,
        )
        if process.returncode:
            raise WrongAnswerError(f"exit code {process.returncode}: {process.stderr or process.stdout}")
        return process.stdout

    def start_program(self, command: Sequence[str]) -> subprocess.Popen[bytes]:
        return subprocess.Popen(
            command,
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        )

    @cached_property
    def mcp_process(self) -> subprocess.Popen[bytes]:
        process = self.start_program(["interlock", "mcp", "--toolset", "all"])
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    @cached_property
    def mcp_client(self) -> Wire:
        client = Wire(self.mcp_process)
        client.begin()
        return client

    def start_stopwatch(self, *server_pids: int) -> Callable[[], float]:
        """Return a function that gives the CPU seconds since now: of the servers, and of programs that end."""
        pids = [*self.database_pids, *server_pids]
        start_seconds = _read_cpu_seconds(pids)
        return lambda: _read_cpu_seconds(pids) - start_seconds


def _read_cpu_seconds(server_pids: Sequence[int]) -> float:
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    ended_programs = resource.getrusage(resource.RUSAGE_CHILDREN)
    server_seconds = sum(sum_cpu_seconds(list_family(pid)) for pid in server_pids)
    return ended_programs.ru_utime + ended_programs.ru_stime + server_seconds
