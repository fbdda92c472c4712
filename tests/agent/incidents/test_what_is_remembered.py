"""What ended an incident is on record, comes back with the next one like it, and stands in the postmortem."""

from __future__ import annotations

import json
from datetime import UTC, datetime
from typing import Any

import pytest
from click.testing import CliRunner

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.fix import find_last_change_in_window
from interlock.agent.runtime import Runtime
from interlock.core.errors import BadInput
from interlock.surfaces.cli.main import cli
from interlock.surfaces.incidents import format_incident_opening_message
from interlock.surfaces.postmortem import render_postmortem_markdown
from tests.agent.incidents.conftest import DEMO, alert
from tests.support.incidents import ANA, BEGAN, OVER, triage_alerts


def long_ago(runtime: Runtime, id: str) -> None:
    """Move an incident into the past, where it takes no more alerts."""
    at = "2026-01-02T03:04:05.000000+00:00"
    with runtime.store.write() as connection:
        connection.exec_driver_sql(
            f"UPDATE incident SET opened_at = '{at}', joined_at = '{at}', resolved_at = '{at}'"
        )


def test_the_last_change_before_the_end_is_named_but_not_the_cause() -> None:
    began, ended = datetime(2026, 11, 19, 2, 40, tzinfo=UTC), datetime(2026, 11, 19, 3, 0, tzinfo=UTC)
    lines = [
        "changes of any kind: 5",
        "2026-11-19T03:10:00Z Deployment a/api rolled out revision 4",
        "2026-11-19T02:58:01Z Deployment a/api ScalingReplicaSet: Scaled up replica set api-1 to 2",
        "2026-11-19T02:58:00Z Deployment a/api went back to an earlier revision as revision 3",
        "2026-11-19T02:57:00Z Deployment b/other rolled out revision 9",
        "2026-11-19T02:45:00Z Deployment a/api rolled out revision 2",
    ]

    def found(*known: str) -> str:
        return find_last_change_in_window(lines, began, ended, ["Deployment a/api"], known)

    assert found().startswith("Deployment a/api went back to an earlier revision as revision 3, at")
    assert found("2026-11-19T02:58:00Z").startswith("Deployment a/api rolled out revision 2")
    assert found("2026-11-19T02:58:00Z", "2026-11-19T02:45:00Z") == ""


@pytest.mark.system
def test_the_change_that_caused_it_is_not_what_ended_it(runtime: Runtime) -> None:
    triage_alerts(runtime, alert(**BEGAN))
    past = triage_alerts(runtime, alert(**OVER))
    assert (past.state, past.fix) == ("resolved", None)
    long_ago(runtime, past.id)
    again = triage_alerts(runtime, alert("CheckoutLatencyHigh"))
    assert again.id != past.id
    assert f"Seen before: like {past.id} of 2026-01-02." in format_incident_opening_message(again)


@pytest.mark.system
def test_what_a_person_writes_down_counts_more(runtime: Runtime) -> None:
    triage_alerts(runtime, alert(**BEGAN))
    past = triage_alerts(runtime, alert(**OVER))
    client = IncidentClient(runtime)
    client.record_fix(ANA, past.id, "rolled feature-store\nback to revision 1")
    with pytest.raises(BadInput, match="1 to 500"):
        client.record_fix(ANA, past.id, " ")
    long_ago(runtime, past.id)
    assert (
        "changed before it ended: rolled feature-store back to revision 1"
        in format_incident_opening_message(triage_alerts(runtime, alert()))
    )
    assert [r.kind for r in runtime.audit.tail(500) if r.kind == "incident.fixed"] == ["incident.fixed"]


def test_a_postmortem_is_told_from_records_and_outside_text_stays_text(runtime: Runtime) -> None:
    note = "see [here](http://evil.example/x) <b>now</b> @here\n# no heading"
    triage_alerts(runtime, alert(annotations={"summary": note}, **BEGAN))
    incident = triage_alerts(runtime, alert(**OVER))
    told = render_postmortem_markdown(IncidentClient(runtime).build_postmortem(ANA, incident.id))
    sections = [line for line in told.split("\n") if line.startswith("#")]
    assert sections == [
        "# CheckoutErrorRateHigh in checkout",
        "## Impact",
        "## Timeline (UTC)",
        "## While the recording was played (UTC)",
        "## Cause",
        "## What was done, and by whom",
        "## Ruled out",
        "## Links",
    ]
    assert "- 2026-11-19 02:49:30 Revision 2 of Deployment ml-platform/feature-store changed" in told
    assert "was OOMKilled with exit code 137" in told.partition("## Cause")[2]
    assert "From 2026-11-19 02:40 UTC; " in told
    assert "http://evil" not in told and "<b>" not in told and "@here" not in told


def test_the_commands_tell_the_same(tmp_path: Any, cache: Any, runtime: Runtime) -> None:
    incident = triage_alerts(runtime, alert(**BEGAN))
    home = {"INTERLOCK_STATE_DIR": str(tmp_path / "state"), "INTERLOCK_CACHE_DIR": str(cache)}

    def run(*words: str) -> str:
        done = CliRunner().invoke(cli, [*words, "--replay", str(DEMO)], env=home)
        assert done.exit_code == 0, done.output
        return done.stdout

    assert incident.id in run("incidents") and "killed for memory" in run("incidents")
    shown = run("incidents", "show", incident.id)
    assert "Alerts (1 of 1 firing)" in shown and "Timeline (UTC)" in shown
    assert json.loads(run("incidents", "show", incident.id, "--json"))["brief"] == incident.brief
    assert "noted" in run("incidents", "fixed", incident.id, "more memory")
    assert "changed before it ended: more memory (local:" in run("postmortem", incident.id)
    assert json.loads(run("postmortem", incident.id, "--json"))["causes"]
