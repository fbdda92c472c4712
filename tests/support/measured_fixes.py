"""A fix whose effect a metric shows."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from typing import Any

from evals.scripted import Says
from interlock.agent.offers.requests import request_offered_change
from interlock.core.identity import Principal
from tests.agent.fixes.conftest import ask
from tests.fakes.changing import ANA
from tests.fakes.http_service import Reply
from tests.support.follow_ups import FollowUpClock, record_execution

STEP = {
    "action": "annotate",
    "args": {"kind": "Deployment", "namespace": "shop", "name": "web", "annotations": {"note": "mended"}},
}
SYMPTOM = {"title": "waiting orders", "query": "orders_waiting", "at_most": 10}


@dataclass
class Shop:
    """A metric store with one value, and a model that makes one call."""

    runtime: Any = None
    backlog: float | None = 900
    call: tuple = ()
    tool_results: list[str] = field(default_factory=list)

    def answer_query(self, request):
        has_value = self.backlog is not None and "orders_waiting" in f"{request.query}{request.body}"
        series = [{"metric": {}, "value": [time.time(), str(self.backlog)]}] if has_value else []
        return Reply.of({"status": "success", "data": {"resultType": "vector", "result": series}})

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
        change, _ = request_offered_change(self.runtime, Principal(ANA), self.offer_fix().number, 0)
        assert change.reason.startswith("Waiting orders: 900 (healthy is at most 10)")
        clock = FollowUpClock(self.runtime)
        for self.backlog in before:
            clock.passes(1, change.id)
        record_execution(self.runtime, change.id, inverse=STEP)
        for self.backlog in after:
            change = clock.passes(4, change.id)
        return change, clock
