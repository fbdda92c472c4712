"""A model gets an alert's redacted payload, except log rows, claims and links."""

from __future__ import annotations

import json

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.settings import AlertMapping
from interlock.agent.incidents.triage import combine_incident_alerts
from interlock.agent.intake.model import Question
from interlock.core.errors import BadInput
from interlock.surfaces.alerts.payloads import parse_webhook_alerts
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import standing_in
from tests.support.model_settings import build_agent_section
from tests.tools.sources.cloud.incidents import build_alert

CONTEXT = {
    "properties": {
        "region": "Sweden Central",
        "communication": '<a href="https://portal.example/quokka">Calls can time out.</a>',
        "requestbody": json.dumps({"password": "quokka-Orbit9", "claims": {"name": "quokka"}}),
    },
    "SearchResults": {"tables": [{"rows": [["quokka"]]}]},
}


def test_the_payload_of_a_stored_alert_reaches_the_model(opened):
    document = build_alert()
    document["data"]["alertContext"] = CONTEXT
    with standing_in(lambda _: Answer("Note: done.")) as server:
        runtime = opened(**build_agent_section("openai", server.url))
        client = IncidentClient(runtime)
        summary = client.receive_alerts(parse_webhook_alerts(document), runtime.principal)
        incident = client.incidents.get(summary.incidents[0])
        list(runtime.ask(Question("", runtime.principal, alert=combine_incident_alerts(incident))))
    prompt = json.dumps(server.requests[0].body)
    assert "Sweden Central" in prompt and "Calls can time out." in prompt
    assert "quokka" not in f"{prompt} {incident}" and "Sweden" not in str(incident.alerts[0].to_json())


def test_a_mapped_sender_has_no_payload():
    (alert,) = parse_webhook_alerts({"title": "Down", "region": "eu"}, AlertMapping(name="title"))
    assert alert.payload == {}


def test_a_long_list_without_a_group_is_refused_instead_of_cut():
    alerts = [{"labels": {"alertname": "Down", "pod": f"api-{number}"}} for number in range(1_001)]
    assert len(parse_webhook_alerts({"alerts": alerts[:-1]})) == 1_000
    with pytest.raises(BadInput, match="1001 alerts"):
        parse_webhook_alerts({"alerts": alerts})
