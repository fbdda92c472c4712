"""Every surface states the cause that the triage stored, before and after the fix."""

import os
from dataclasses import replace

import pytest

from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.incidents.client import IncidentClient
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.surfaces.demo.alerts import triage_recorded_alert
from interlock.surfaces.demo.runtime import open_demo_runtime
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.change_finding import render_change_finding
from interlock.surfaces.http.pages.chat.incident_data import IncidentData
from tests.support.demo import QUESTION, list_changes

pytestmark = [pytest.mark.system, pytest.mark.sandbox]
RELEASE = "acquirer rollout: image 3.4.0 → 3.6.0"


def list_blamed_calls(runtime, turn):
    def load_data(evidence):
        return view_json(runtime.evidence.get(evidence.ref, Principal(turn.principal)).data)

    view = TurnView(turn=turn, now=runtime.clock.now(), load_data=load_data, belongs_to_other_user=True)
    service_map = IncidentData(view).build_service_map()
    return [
        (caller.name, callee.name) for caller, callee in service_map.calls if callee == service_map.origin
    ]


def test_the_pages_the_outcome_and_the_postmortem_name_the_same_release(interlock, decide):
    with open_demo_runtime(environment=os.environ) as runtime:
        triage_recorded_alert(runtime)
        (incident,) = IncidentClient(runtime).list(runtime.principal)
        turn = runtime.conversations.find_latest_turn(incident.conversation)
        finding = turn.answer.finding
        assert RELEASE in incident.brief
        assert finding.suspect.at <= finding.onset
        old_answer = {name: value for name, value in turn.answer_json.items() if name != "finding"}
        for stored_turn in (turn, replace(turn, answer_json=old_answer)):
            assert list_blamed_calls(runtime, stored_turn) == [("arcades-api", "acquirer")]
        change, _ = request_offered_change(runtime, runtime.principal, turn.reference, 0)
        markup = render_change_finding(runtime, runtime.principal, change).markup
        assert all(text in markup for text in (RELEASE, "97 %", "acquirer.yaml", incident.id))
    decide("deny", change.to_json())
    interlock("ask", "--demo", QUESTION)
    (open_change,) = [change for change in list_changes(interlock) if change["state"] == "PROPOSED"]
    assert "acquirer.yaml" in decide("approve", open_change).out
    assert RELEASE in interlock("postmortem", "--demo", incident.id).out.partition("## Cause")[2]
    assert "13:20:53Z" in interlock("changes", "--demo", "-n", "wisteria").out
