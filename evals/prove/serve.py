"""A service under askers of whom a third hang up: every place comes back, memory stays, `/readyz` tells the truth.

    python -m evals run prove-serve [--minutes 20] [--askers 20] [--seed 1]

Starts `interlock serve` on the demo recording with a database of its own. After the askers are gone, another process
locks the database: `/readyz` has to say so, and to say ok again afterwards.
"""

from __future__ import annotations

import argparse
import re
import sqlite3
import subprocess  # noqa: TID251 - the service is a process of its own here, as it is for a team
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

from evals.bench.report import Figure, report
from evals.prove.askers import Askers

PLACES = 4
GROWTH = 1.05
_LISTENS = re.compile(r"listening on http://127\.0\.0\.1:(\d+)")


@dataclass
class Service:
    """A running `interlock serve`."""

    port: int
    pid: int
    state: Path

    def ready(self) -> int:
        """The status of `/readyz`."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/readyz", timeout=60) as answer:
                return int(answer.status)
        except urllib.error.HTTPError as error:
            return error.code

    def gauge(self, name: str) -> float:
        """One of its own figures."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/metrics", timeout=60) as answer:
            shown = re.search(rf"^{name} (\S+)$", answer.read().decode(), re.M)
        return float(shown[1]) if shown else -1.0

    def resident(self) -> float:
        """Its memory in MB."""
        status = Path(f"/proc/{self.pid}/status").read_text()
        return int(status.partition("VmRSS:")[2].split()[0]) / 1000


@dataclass
class ServeOutcome:
    """What was seen."""

    crowd: Askers
    free: float = -1
    not_ready: int = 0
    looks: int = 0
    memory: list[float] = field(default_factory=list)
    truthful: bool = False

    @property
    def growth(self) -> float:
        """Memory in the last quarter beside that of the second."""
        quarter = max(len(self.memory) // 4, 1)
        return median(self.memory[-quarter:]) / median(self.memory[quarter : 2 * quarter] or self.memory)


@contextmanager
def serving(home: Path) -> Iterator[Service]:
    """The service on a free port, with its state below `home`."""
    log = home / "log"
    environment = {
        "PATH": "/usr/bin:/bin",
        "HOME": str(home),
        "INTERLOCK_STATE_DIR": str(home / "state"),
        "INTERLOCK_CACHE_DIR": str(home / "cache"),
        "INTERLOCK_SERVE__QUESTIONS_AT_ONCE": str(PLACES),
        "INTERLOCK_SERVE__QUESTIONS_PER_MINUTE": "1000000",
    }
    program = str(Path(sys.executable).with_name("interlock"))
    with log.open("w") as out:
        process = subprocess.Popen(
            [program, "serve", "--replay", "demo", "--port", "0"], stdout=out, stderr=out, env=environment
        )
    try:
        _until(lambda: process.poll() is not None or _LISTENS.search(log.read_text()) is not None, 120)
        listens = _LISTENS.search(log.read_text())
        assert listens, log.read_text()[-500:]
        yield Service(int(listens[1]), process.pid, home / "state")
    finally:
        process.terminate()
        process.wait(60)


def prove(seconds: float, askers: int, seed: int, home: Path) -> ServeOutcome:
    """Ask for so long; what was seen meanwhile and afterwards."""
    with serving(home) as service:
        done = ServeOutcome(Askers(service.port, askers, seed))
        over = threading.Event()
        looking = threading.Thread(target=_look, args=(service, done, over, min(seconds / 20, 5)))
        looking.start()
        done.crowd.ask_for(seconds)
        over.set()
        looking.join()
        _until(lambda: service.gauge("interlock_question_places_free") == PLACES, 60)
        done.free = service.gauge("interlock_question_places_free")
        done.truthful = _tells_of_a_lock(service)
    return done


def _look(service: Service, done: ServeOutcome, over: threading.Event, every: float) -> None:
    while not over.wait(every):
        done.looks += 1
        done.not_ready += service.ready() != 200
        done.memory.append(service.resident())


def _tells_of_a_lock(service: Service) -> bool:
    """Whether `/readyz` says that nothing can be written while that is so, and ok once it can."""
    before = service.ready()
    other = sqlite3.connect(service.state / "interlock.db", isolation_level=None, timeout=60)
    other.execute("BEGIN IMMEDIATE")
    locked = _until(lambda: service.ready() == 503, 60)
    other.execute("ROLLBACK")
    other.close()
    return before == 200 and locked and _until(lambda: service.ready() == 200, 60)


def _until(holds: Callable[[], bool], seconds: float) -> bool:
    end = time.monotonic() + seconds
    while not (held := holds()) and time.monotonic() < end:
        time.sleep(0.1)
    return held


def figures(done: ServeOutcome, minutes: float) -> list[Figure]:
    """What has to hold."""
    seen, crowd = done.crowd.seen, done.crowd
    peer = f"{crowd.size} askers, {PLACES} places, {minutes:g} minutes, seed {crowd.seed}: {dict(seen)}"
    memory = f"memory {done.memory[0]:.0f} MB at first, {max(done.memory):.0f} MB at most, {done.memory[-1]:.0f} MB at last"
    bad = seen["wrong"] + seen["failed"]
    return [
        Figure("answered and right", seen["answered"], "questions", ">0", peer, seen["answered"] > 0),
        Figure("wrong or failed", bad, "questions", "0", peer, not bad),
        Figure("hung up", seen["hung up"], "questions", ">0", peer, seen["hung up"] > 0),
        Figure("places free at the end", done.free, "places", str(PLACES), peer, done.free == PLACES),
        Figure(
            "memory, last to second quarter", done.growth, "", f"<={GROWTH}", memory, done.growth <= GROWTH
        ),
        Figure(
            "not ready while it answered",
            done.not_ready,
            f"of {done.looks} looks",
            "0",
            peer,
            not done.not_ready,
        ),
        Figure("tells of a locked database", done.truthful, "", "1", peer, done.truthful),
    ]


def main(arguments: Sequence[str] | None = None) -> int:
    """Prove it; 0 when it holds."""
    parser = argparse.ArgumentParser(description="a service under askers who hang up")
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--askers", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    said = parser.parse_args(arguments)
    with tempfile.TemporaryDirectory() as home:
        done = prove(said.minutes * 60, said.askers, said.seed, Path(home))
    for problem in done.crowd.problems[:5]:
        print(problem, file=sys.stderr)
    results = figures(done, said.minutes)
    report(results)
    return 0 if all(figure.holds for figure in results) else 1
