"""An incident's page keeps its triage after other people have added turns to its conversation."""

from __future__ import annotations

import httpx
import pytest

from evals.prove.alerting import until
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.client import IncidentClient
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from tests.support.browser.served import serving
from tests.support.database.migrated import migrated
from tests.support.demo_runtime import DEMO, ROLLBACK
from tests.support.offer_forms import read_offer_form


@pytest.mark.system
def test_the_page_keeps_its_panels_and_changes_after_a_question_in_the_thread(tmp_path):
    migrated(tmp_path / "state")
    with (
        serving(tmp_path, {"approvals": {"enabled": True, "solo": True}}, replay=DEMO) as (url, runtime),
        httpx.Client(base_url=url, timeout=60, trust_env=False) as browser,
    ):
        labels = {"alertname": "Errors", "namespace": "checkout", "severity": "critical"}
        (incident_id,) = browser.post("/api/v1/alerts", json={"alerts": [{"labels": labels}]}).json()[
            "incidents"
        ]
        path = f"/incidents/{incident_id}"
        until(lambda: ROLLBACK in browser.get(path).text)
        first_page = browser.get(path).text
        offer_path = first_page.partition('class="offers"')[0].rpartition('action="')[2].partition('"')[0]
        change_path = browser.post(offer_path, data=read_offer_form(first_page)).headers["location"]
        conversation = IncidentClient(runtime).incidents.get(incident_id).conversation
        ThreadStore(runtime.store, SystemClock()).get_or_create_conversation(
            Thread("COPS", "1"), conversation
        )
        reply = Turn(conversation, "and now?", {"brief": "marker-reply", "answer": "marker-reply"})
        runtime.conversations.add_turn(reply, Principal("person:bo"), shared=True)
        page = browser.get(path).text
    assert page.count("<svg") == first_page.count("<svg") > 0
    assert "How it came about" in page and "What changed" in page
    assert f'href="{change_path}"' in page
    assert "marker-reply" not in page
