"""People who ask a running service: some read their answer, some hang up at a random moment."""

from __future__ import annotations

import http.client
import json
import random
import threading
from collections import Counter
from dataclasses import dataclass, field

QUESTIONS = (
    ("why does checkout-api fail?", "feature-store"),
    ("what is wrong in ml-platform?", "128Mi"),
    ("how is ledger-api?", "ledger-api:2.8.1"),
    ("what changed in checkout?", "ledger-api"),
)
"""On the demo recording: a question, and a name that its answer has to hold."""
HANGS_UP = 1 / 3
PATIENCE = 4.0


@dataclass
class Askers:
    """Asks until it is told to stop. `seen` counts what came of each question."""

    port: int
    size: int
    seed: int
    seen: Counter[str] = field(default_factory=Counter)
    problems: list[str] = field(default_factory=list)
    _over: threading.Event = field(default_factory=threading.Event)
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def ask_for(self, seconds: float) -> None:
        """Let everybody ask for this long, then wait until the last one has its answer."""
        people = [threading.Thread(target=self._person, args=(number,)) for number in range(self.size)]
        for person in people:
            person.start()
        self._over.wait(seconds)
        self._over.set()
        for person in people:
            person.join()

    def _person(self, number: int) -> None:
        rng = random.Random(self.seed * 1000 + number)
        while not self._over.is_set():
            outcome, problem = self._asked(rng)
            with self._lock:
                self.seen[outcome] += 1
                if problem:
                    self.problems.append(problem)
            if outcome == "busy":
                self._over.wait(rng.uniform(1, 5))

    def _asked(self, rng: random.Random) -> tuple[str, str]:
        question, name = rng.choice(QUESTIONS)
        accept = rng.choice(("text/event-stream", "application/json"))
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=300)
        try:
            headers = {"content-type": "application/json", "accept": accept}
            connection.request("POST", "/api/v1/ask", json.dumps({"question": question}), headers)
            if rng.random() < HANGS_UP:
                self._over.wait(rng.uniform(0, PATIENCE))
                return "hung up", ""
            answer = connection.getresponse()
            text = answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return "failed", f"{question}: {type(error).__name__}"
        finally:
            connection.close()
        if answer.status == 429:
            return "busy", ""
        if answer.status != 200 or name not in text or "event: error" in text:
            return "wrong", f"{question}: {answer.status} {text[-200:]}"
        return "answered", ""
