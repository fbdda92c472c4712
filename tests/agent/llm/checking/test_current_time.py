"""An answer is checked against the time that its author was given."""

import re
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from evals.scripted import Says
from tests.agent.team.conftest import product, two_namespaces  # noqa: F401 - fixtures


class SteppedClock:
    time = datetime(2027, 5, 17, 15, 14, tzinfo=UTC)

    def now(self):
        return self.time


def test_a_slow_investigation_does_not_move_the_time_of_the_check(product):  # noqa: F811
    app = product()
    clock = SteppedClock()
    app.runtime = replace(app.runtime, clock=clock)
    prompts = []

    def write_reply(messages, tools):
        prompts.append(messages[-1].text)
        clock.time += timedelta(minutes=4)
        if len(prompts) == 1:
            return Says(calls=(("kubernetes_list", {"kind": "pods", "namespace": "vault"}),))
        if len(prompts) == 2:
            return Says("cart has been crashing for 14 minutes [= now - 15:00] [E1].")
        return Says("1 holds")

    app.script = write_reply
    answer = app.ask("why does cart crash since 15:00?")
    assert re.findall(r"It is \S+T(\d\d:\d\d)", "\n".join(prompts)) == ["15:14"] * 3
    assert [claim["verified"] for claim in answer["claims"]] == [True]
