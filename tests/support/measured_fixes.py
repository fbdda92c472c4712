"""A fix whose effect a metric shows."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from typing import Any

from evals.scripted import Says
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.core.clock import FixedClock
from interlock.core.identity import Principal
from tests.fakes.changing import ANA
from tests.fakes.http_service import Reply
from tests.support.demo_runtime import ask
from tests.support.follow_ups import FollowUpClock, record_execution

STEP = {
    "action": "annotate",
    "args": {"kind": "Deployment", "namespace": "shop", "name": "web", "annotations": {"note": "mended"}},
}
SYMPTOM = {"title": "waiting orders", "query": "orders_waiting", "at_most": 10}


def build_series_reply(request, series, now):
    """Answer as Prometheus. A series is its labels, and a function from a Unix time to a value or None."""
    fields = request.query | request.form
    is_range = request.path.endswith("/query_range")
    timestamps = [now]
    if is_range:
        start, end, step = (int(float(fields[name])) for name in ("start", "end", "step"))
        timestamps = range(start, end + 1, step)
    rows = []
    for labels, find_value in series:
        points = [[at, str(find_value(at))] for at in timestamps if find_value(at) is not None]
        if points and is_range:
            rows.append({"metric": labels, "values": points})
        elif points:
            rows.append({"metric": labels, "value": [float(fields.get("time", 0)), points[0][1]]})
    result_type = "matrix" if is_range else "vector"
    return Reply.of({"status": "success", "data": {"resultType": result_type, "result": rows}})


@dataclass
class Shop:
    """A metric store with one series, and a model that makes one call."""

    runtime: Any = None
    clock: FollowUpClock | None = None
    history: list[tuple[float, float | None]] = field(default_factory=lambda: [(0, 900)])
    call: tuple = ()
    tool_results: list[str] = field(default_factory=list)

    @property
    def backlog(self):
        return self.history[-1][1]

    @backlog.setter
    def backlog(self, value):
        self.set_backlog(value, delay_seconds=1)

    def set_backlog(self, value, delay_seconds):
        now = self.clock.now.timestamp() if self.clock else time.time()
        self.history.append((now + delay_seconds, value))

    def find_backlog(self, timestamp):
        return next(value for since, value in reversed(self.history) if since <= timestamp)

    def answer_query(self, request):
        is_known = "orders_waiting" in f"{request.query}{request.body}"
        return build_series_reply(request, [({}, self.find_backlog)] if is_known else [], now=float("inf"))

    def reply(self, messages, tools):
        if not tools:
            return Says("1 holds")
        if messages[-1].type != "tool":
            return Says(calls=(self.call,))
        self.tool_results.append(messages[-1].text)
        return Says("Press the button.")

    def offer_fix(self, **overrides):
        self.call = (
            "offer_fix",
            {"steps": [STEP], "reason": "web is stuck", "symptom": SYMPTOM, **overrides},
        )
        return ask(self.runtime, "how do I get the orders moving?")

    def follow_fix(self, before, after):
        change, _ = request_offered_change(self.runtime, Principal(ANA), self.offer_fix().reference, 0)
        assert change.reason.startswith("Waiting orders: 900 (healthy is at most 10)")
        clock = self.clock = FollowUpClock(self.runtime)
        for self.backlog in before:
            clock.passes(1, change.id)
        record_execution(self.runtime, change.id, FixedClock(clock.now), inverse=STEP)
        for self.backlog in after:
            change = clock.passes(4, change.id)
        return change, clock
