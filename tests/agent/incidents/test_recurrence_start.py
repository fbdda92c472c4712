"""Each recurrence of an incident has its own start, in its messages and in the ranking of changes."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import Question
from interlock.surfaces.incidents import format_incident_headline, format_incident_status_reply
from tests.fakes.small_cluster import pod_name
from tests.support.demo_runtime import opened
from tests.tools.analysis.compare.traffic import NOW, build_shop, write_log

pytestmark = pytest.mark.system
ALERT = Alert(
    name="Backlog",
    status="firing",
    labels={"alertname": "Backlog", "namespace": "shop", "deployment": "api"},
    fingerprint="backlog",
)


def test_the_messages_give_the_times_of_the_present_occurrence(tmp_path):
    with opened(tmp_path, tmp_path / "cache", {}) as runtime:
        client = IncidentClient(runtime)
        for age in (30, 20, 10):
            start = datetime.now(UTC) - timedelta(minutes=age)
            alert = replace(ALERT, starts_at=start)
            client.receive_alerts([alert], runtime.principal)
            (listed_incident,) = client.list(runtime.principal)
            assert f"{start:%H:%M}" in format_incident_headline(
                client.get(runtime.principal, listed_incident.id)
            )
            client.receive_alerts(
                [replace(alert, status="resolved", ends_at=start + timedelta(minutes=4))], runtime.principal
            )
            incident = client.get(runtime.principal, listed_incident.id)
            assert f"{start:%H:%M}" in format_incident_headline(incident)
            assert " 4m after" in format_incident_status_reply(incident, incident.events[-1])


@pytest.mark.parametrize(("is_recurrence", "suspect"), [(False, "older"), (True, "newer")])
def test_changes_are_ranked_by_the_start_of_this_occurrence(tmp_path, is_recurrence, suspect):
    cluster = build_shop(1)
    for name, age in (("older", 16.2), ("newer", 3)):
        cluster.workload(name, "shop", age=age, container={"image": "app:2"}, before={"image": "app:1"})
    lines = [
        (NOW - timedelta(seconds=age), "ERROR the queue is stuck" if age < 960 else "booked an order")
        for age in range(1800, 0, -6)
    ]
    write_log(cluster, "shop", pod_name("api"), lines)
    prompts = []

    def reply(messages, _tools):
        prompts.append("\n".join(message.text for message in messages))
        return Says("Note: done.")

    replay = cluster.write(tmp_path / "replay")
    settings = {"knowledge": {"use_shipped_runbooks": False}}
    with opened(
        tmp_path, tmp_path / "cache", settings, replay, lambda: ScriptedModel(script=reply)
    ) as runtime:
        alert = replace(ALERT, starts_at=NOW - timedelta(minutes=2))
        ended_at = NOW - timedelta(minutes=8) if is_recurrence else None
        list(runtime.ask(Question("", runtime.principal, alert=alert, earlier_ended_at=ended_at)))
    assert suspect in prompts[0].partition("the most relevant first")[2].splitlines()[1]
    assert "not read" not in prompts[0].partition("known errors only")[2].splitlines()[1]
