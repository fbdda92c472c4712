"""A question in chat reaches every store, and its answer leads back to the lines."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from interlock.agent.answers.events import AnswerEvent
from tests.fakes.loki_server import Loki
from tests.tools.sources.logs.conftest import Open, minutes_ago, nanoseconds


def test_a_question_about_a_log_is_answered_from_the_store(
    serve: Callable[[Any], str], product: Open
) -> None:
    loki = Loki()
    for number in range(3):
        own = {"namespace": "shop", "pod": f"checkout-7d9f-{number}", "service_name": "checkout"}
        loki.push(nanoseconds(minutes_ago(9 - number)), 'level=info msg="order placed"', **own)
        loki.push(nanoseconds(minutes_ago(5)), 'level=error msg="payment failed: connection refused"', **own)
    runtime = product({"prod": {"kind": "loki", "url": serve(loki)}})
    events = [*runtime.ask("what errors did checkout log in the last hour?")]
    answer = next(event.answer.model_dump(mode="json") for event in events if isinstance(event, AnswerEvent))
    assert "payment failed: connection refused" in answer["brief"]
    cited = [item for item in answer["evidence"] if item["tool"] == "log_search"]
    assert {place["system"] for item in cited for place in item["locators"]} == {"logs:prod/shop"}
    assert all(claim["verified"] for claim in answer["claims"])
