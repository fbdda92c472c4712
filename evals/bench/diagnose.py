"""What one diagnosis costs: a namespace of 300 pods, and one workload among 5,000 pods, read over HTTP.

`python -m evals run bench-diagnose [--paths]`. The replay server answers in a process of its own, as a cluster
would. Medians of five in a process that is up; requests are those of the first diagnosis, discovery included.
"""

from __future__ import annotations

import os
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import click
from pydantic import JsonValue

from evals.bench.crowd import BROKEN, Crowd
from evals.bench.recording import record
from evals.bench.report import Figure, report
from evals.questions.traffic import SentRequest, counted
from evals.runner import ASKER
from interlock.agent.runtime import open_runtime
from interlock.core.settings import Settings

RUNS = 5
START_SECONDS = 60.0
SMALL = Crowd(pods=300, nodes=30, deployments=30, spaces=1)
LARGE = Crowd()
MOST_REQUESTS = 40


@dataclass(frozen=True)
class DiagnosisCost:
    """The median time of one question, what it asked the cluster for, and whether it named what was asked for."""

    seconds: float
    cpu: float
    asked: tuple[SentRequest, ...]
    named: bool

    @property
    def megabytes(self) -> float:
        """Received."""
        return sum(one.received for one in self.asked) / 1e6


@contextmanager
def served(folder: Path) -> Iterator[str]:
    """The recording behind a server in its own process; its URL."""
    log = folder / "server.log"
    argv = [str(Path(sys.executable).with_name("interlock")), "replay", "serve", str(folder), "--port", "0"]
    actions = [
        (os.POSIX_SPAWN_OPEN, 1, str(log), os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600),
        (os.POSIX_SPAWN_DUP2, 1, 2),
    ]
    pid = os.posix_spawn(argv[0], argv, {**os.environ, "PYTHONUNBUFFERED": "1"}, file_actions=actions)
    try:
        end = time.monotonic() + START_SECONDS
        while " at http" not in log.read_text():
            if os.waitpid(pid, os.WNOHANG)[0] or time.monotonic() > end:
                raise SystemExit(f"the replay server did not start: {log.read_text()[-1000:]}")
            time.sleep(0.05)
        yield log.read_text().partition(" at ")[2].split()[0]
    finally:
        os.kill(pid, signal.SIGTERM)
        os.waitpid(pid, 0)


def measure(url: str, state: Path, args: Mapping[str, JsonValue]) -> DiagnosisCost:
    """Ask the same question again and again, each time of the cluster anew."""
    with open_runtime(
        Settings({}),
        principal=ASKER,
        cluster_url=url,
        state_dir=state / "state",
        cache_dir=state / "cache",
        environment={},
    ) as opened:
        runtime, transport = counted(opened, ASKER)
        first = runtime.call_tool("diagnose", args)
        asked = tuple(transport.asked)
        walls, cpus = [], []
        for _ in range(RUNS):
            cpu, wall = time.process_time(), time.monotonic()
            runtime.call_tool("diagnose", args)
            cpus.append(time.process_time() - cpu)
            walls.append(time.monotonic() - wall)
    return DiagnosisCost(statistics.median(walls), statistics.median(cpus), asked, BROKEN in first.text)


def figures(name: str, cost: DiagnosisCost, most_seconds: float) -> Iterator[Figure]:
    """Time and requests with their targets."""
    beside = f"{name}: {cost.megabytes:.1f} MB in {len(cost.asked)} requests, {cost.cpu:.2f} CPU-s"
    fast, few = cost.seconds <= most_seconds, len(cost.asked) <= MOST_REQUESTS
    yield Figure(name, cost.seconds, "s, median", f"<= {most_seconds}", beside, fast and cost.named)
    yield Figure(f"{name}, asked", len(cost.asked), "requests", f"<= {MOST_REQUESTS}", beside, few)


@click.command()
@click.option("--paths", is_flag=True, help="also print every request")
def main(*, paths: bool) -> None:
    """Record, serve, measure and print."""
    measured: list[Figure] = []
    questions: tuple[tuple[str, Crowd, float, Mapping[str, JsonValue]], ...] = (
        ("namespace of 300 pods", SMALL, 1.5, {"namespace": SMALL.home}),
        ("workload of 300 pods", SMALL, 1.5, {"namespace": SMALL.home, "kind": "deployment", "name": BROKEN}),
        (
            "workload of 5,000 pods",
            LARGE,
            2.5,
            {"kind": "deployment", "name": BROKEN, "namespace": LARGE.home},
        ),
    )
    for name, crowd, most_seconds, args in questions:
        with tempfile.TemporaryDirectory(prefix="interlock-diagnose-") as name_of_folder:
            folder = record(crowd, Path(name_of_folder))
            with served(folder) as url:
                cost = measure(url, folder, args)
        for one in cost.asked if paths else ():
            click.echo(f"  {one.received:9} {one.path} {dict(one.query)}")
        measured += figures(name, cost, most_seconds)
    report(measured)
