"""What a row of looks at a symptom comes to."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from interlock.agent.changes.follow_up.outcome import SymptomTimeouts, evaluate_change_outcome
from interlock.agent.changes.follow_up.pull_request import is_action_applied
from interlock.agent.changes.follow_up.symptom import (
    SymptomObservation,
    check_symptom,
    classify_symptom_state,
)
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.problem import Problem, Symptom
from tests.fakes.small_cluster import SmallCluster, pod_name
from tests.support.demo_runtime import opened

START, MINUTE = datetime(2026, 3, 2, 12, tzinfo=UTC), timedelta(minutes=1)
LOOKS = {
    "x": (SymptomObservation("there", "crashes in web"), ""),
    ".": (SymptomObservation("gone"), ""),
    "?": (SymptomObservation("unread", "web could not be diagnosed"), ""),
    "!": (SymptomObservation("gone"), "the alert WebDown still fires"),
}
"""A problem, none, a look that failed, and no problem while the alert fires."""


@pytest.mark.parametrize(
    ("looks", "stages", "words"),
    [
        ("xx.....", "gone held", "stayed gone for 3 minutes"),
        ("x.x.", "", "check again"),
        ("x.x.xx", "not_helped", "The symptom still shows: the diagnosis finds crashes in web"),
        ("...x", "gone not_helped", "The symptom came back: the diagnosis finds crashes in web"),
        ("??????", "unknown", "could not measure the symptom: web could not be diagnosed"),
        (".?.?", "", "could not be diagnosed"),
        ("..???", "gone", "look again"),
        ("..????????", "gone unknown", "could not measure whether it stayed gone"),
        ("!!!!!!", "not_helped", "the alert WebDown still fires"),
        ("!!..", "gone", "I watch until 12:06 UTC"),
    ],
)
def test_a_symptom_is_gone_only_by_clean_looks_in_a_row(looks: str, stages: str, words: str) -> None:
    progress = Progress().copy_with_milestone("applied", START, "Made.")
    for minute, sign in enumerate(looks):
        progress = evaluate_change_outcome(
            progress,
            *LOOKS[sign],
            "crashes in web",
            SymptomTimeouts(5 * MINUTE, 3 * MINUTE),
            START + minute * MINUTE,
        )
    assert [each.stage for each in progress.milestones[1:]] == stages.split()
    assert words in progress.format_lines(START)[-1]


@pytest.mark.parametrize(
    ("last", "overdue", "state"),
    [(1, 2, "gone"), (9, 11, "there"), (1, 50, "unread"), (-1, None, "unread"), (None, None, "there")],
)
def test_errors_in_a_log_have_stopped_when_the_next_is_long_overdue(
    last: int | None, overdue: int | None, state: str
) -> None:
    """Minutes after the change; it is minute 10."""
    problem = Problem(
        check="unreachable", symptom=Symptom.UNREACHABLE, subject=ObjectRef("Deployment", "shop", "web"), state="active",
        summary="fails", last_logged=last and START + last * MINUTE, overdue_at=overdue and START + overdue * MINUTE,
    )  # fmt: skip
    assert classify_symptom_state([problem], "web", START, START + 10 * MINUTE).state == state


@pytest.mark.parametrize(("last", "state"), [(2, "gone"), (0.1, "there")])
def test_one_stray_error_before_an_outage_does_not_delay_the_relief(
    tmp_path: Path, cache: Path, last: float, state: str
) -> None:
    error = "ERROR order failed: GET http://prices:8000/: [Errno 111] Connection refused"
    minutes_ago = [50, *(last + step / 30 for step in range(30, -1, -1))]
    cluster = SmallCluster().node("node-a").workload("web", "shop", 1)
    cluster.log("shop", pod_name("web"), *((each, error) for each in minutes_ago))
    with opened(tmp_path, cache, {}, cluster.write(tmp_path / "replay")) as runtime:
        calls, symptom = runtime.calls(runtime.principal, ""), SymptomToEnd(subjects=("Deployment shop/web",))
        assert calls.call_tool("diagnose", {"namespace": "shop"}).data["verdict"]["state"] == "active"
        assert check_symptom(calls, symptom, "shop", runtime.clock.now() - 3 * MINUTE).state == state


@pytest.mark.parametrize(
    ("action", "args", "holds"),
    [
        ("set-resources", {"container": "web", "limits": {"memory": "1024Mi", "cpu": None}}, True),
        ("set-resources", {"container": "web", "limits": {"memory": "2Gi"}}, False),
        ("set-resources", {"container": "proxy", "limits": {"memory": "1Gi"}}, False),
        ("set-image", {"container": "web", "image": "web:1"}, True),
        ("set-image", {"container": "web", "image": "web:2"}, False),
        ("scale", {"replicas": 2}, True),
        ("scale", {"replicas": 0}, False),
    ],
)
def test_a_merge_is_synced_when_the_live_object_has_the_value(action: str, args: dict, holds: bool) -> None:
    container = {"name": "web", "image": "web:1", "resources": {"limits": {"memory": "1Gi"}}}
    live = {"spec": {"replicas": 2, "template": {"spec": {"containers": [container]}}}}
    assert is_action_applied(action, JsonView(args), JsonView(live)) is holds
