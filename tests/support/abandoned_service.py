"""A service under askers of whom a third hang up.

After the askers are gone, another process locks the database: `/readyz` has to say so, and to say ok afterwards.
"""

from __future__ import annotations

import re
import sqlite3
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.support.askers import Askers

PLACES = 4
_LISTENS = re.compile(r"listening on http://127\.0\.0\.1:(\d+)")


@dataclass
class Service:
    """A running `interlock serve`."""

    port: int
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


@dataclass
class ServeOutcome:
    """What was seen."""

    crowd: Askers
    free: float = -1
    not_ready: int = 0
    truthful: bool = False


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
        yield Service(int(listens[1]), home / "state")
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
        done.not_ready += service.ready() != 200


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
