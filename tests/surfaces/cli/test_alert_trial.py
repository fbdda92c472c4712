"""`interlock doctor --test-alert` posts a triage, and leaves nothing that a later alert or question meets."""

import json

import pytest
from sqlalchemy import func, select

from interlock.agent.team.memory import IncidentMemory
from interlock.core.store import tables
from interlock.surfaces.cli.alert_trial import run_alert_trial
from tests.support.on_call import NAMESPACE, Play, open_shift

pytestmark = pytest.mark.system
CALLS = [("investigate", {"subject": NAMESPACE})]
FINDING = "The quokka import is idle."


def test_the_alert_is_posted_and_leaves_no_incident_or_memory(tmp_path):
    with open_shift(tmp_path, tmp_path / "cache") as shift:
        runtime = shift.runtime
        shift.model.play = Play(FINDING, CALLS)
        *_, last_finding = run_alert_trial(runtime)
        assert (last_finding.state, last_finding.detail) == ("ok", "triaged, and posted to COPS")
        (post,) = shift.list_messages("COPS")
        assert post["text"].startswith("TEST") and FINDING in post["text"]
        assert "actions" not in json.dumps(post["blocks"])
        with runtime.store.read() as connection:
            for table in (tables.incident, tables.incident_alert, tables.firing_alert, tables.thread):
                assert connection.scalar(select(func.count()).select_from(table)) == 0
        assert IncidentMemory(runtime, runtime.principal).list_occurrences() == []
        queries = [("sql_query", {"query": f"SELECT * FROM {name}"}) for name in ("threads", "incidents")]
        shift.say("ana", "<@U0BOT> what happened?", "Nothing.", *queries)
        shift.settle()
        assert shift.model.play.results and "quokka" not in str(shift.model.play.results)


def test_a_guest_keeps_the_finding_out_of_the_channel(tmp_path):
    with open_shift(tmp_path, tmp_path / "cache") as shift:
        shift.slack.add_user("UGUEST", is_restricted=True)
        shift.slack.add_channel("COPS", "U0BOT", "UANA", "UGUEST")
        shift.model.play = Play(FINDING, CALLS)
        *_, last_finding = run_alert_trial(shift.runtime)
        assert last_finding.state == "warn" and "guest" in last_finding.hint
        assert "quokka" not in json.dumps(shift.list_messages("COPS"))


def test_a_member_who_may_not_read_an_uncited_source_keeps_the_finding_out(tmp_path):
    with open_shift(tmp_path, tmp_path / "cache", alerts={"channel": "COPS"}) as shift:
        shift.model.play = Play(FINDING, [("metrics_query", {"query": "orders_waiting"})])
        *_, last_finding = run_alert_trial(shift.runtime)
        assert last_finding.state == "warn"
        assert "quokka" not in json.dumps(shift.list_messages("COPS"))


def test_without_a_channel_the_doctor_names_the_setting(interlock):
    result = interlock("doctor", "--replay", "demo", "--test-alert")
    assert result.code == 1
    assert "fail test alert: there is no channel" in result.out and "set alerts.channel" in result.out
