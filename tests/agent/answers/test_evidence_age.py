"""A slow question reads the cluster anew, and its answer says how old its evidence is."""

from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

import pytest

from evals.scripted import Says, ScriptedModel
from tests.fakes.changing_kube import changing_kube
from tests.support.demo_runtime import ask, opened

pytestmark = pytest.mark.system
READ_WEB = ("kubernetes_get", {"kind": "deployment", "namespace": "shop", "name": "web"})
READ_WEB_BY_PLURAL = ("kubernetes_get", READ_WEB[1] | {"kind": "deployments"})


@dataclass
class MovableClock:
    ahead: timedelta = timedelta()

    def now(self):
        return datetime.now(UTC) + self.ahead


@pytest.mark.parametrize("minutes", [0, 7])
def test_a_release_during_a_slow_question_is_seen_and_older_evidence_shows_its_age(tmp_path, minutes):
    clock = MovableClock()
    results = []

    def reply(messages, tools):
        if not tools:
            return Says("1 holds")
        results[:] = [message.text for message in messages if message.type == "tool"]
        if not results:
            return Says(calls=(READ_WEB_BY_PLURAL,))
        if len(results) == 1:
            clock.ahead = timedelta(minutes=minutes)
            kube.objects["shop", "web"]["metadata"]["labels"] = {"release": "second-release"}
        return Says("The Deployment web exists [E1].") if len(results) == 2 else Says(calls=(READ_WEB,))

    with changing_kube() as kube:
        settings = {"clusters": {"named": {"toy": {"url": kube.url}}}}
        with opened(
            tmp_path, tmp_path / "cache", settings, None, lambda: ScriptedModel(script=reply)
        ) as runtime:
            answer = ask(replace(runtime, clock=clock), "what runs?").answer_json
    assert ("second-release" in results[1]) is bool(minutes)
    assert answer["notices"] == (["E1: read up to 7m before this answer"] if minutes else [])
