"""The timeline and the answers on what real Gitea, Argo CD and Helm left behind in the lab."""

from __future__ import annotations

import json
import threading

import pytest

from evals.lab.merges import deployers
from evals.lab.merges.incidents import Culprit, load_incidents
from evals.lab.merges.recording import served
from evals.lab.merges.score import grade_answer, grade_timeline
from evals.product import brief
from evals.runner import answered
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal
from interlock.surfaces.http.pages.chat.ranked_changes import render_ranked_changes
from interlock.tools.analysis.changes.timeline import Timeline
from tests.support.database.migrated import migrated
from tests.support.stored_answers import build_stored_answer

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("changes-on-real-recordings")]

INCIDENTS = {each.name: each for each in load_incidents()}


def recording(name, tmp_path_factory):
    with served(name, tmp_path_factory.mktemp(name)) as recorded:
        migrated(recorded.state)
        yield recorded


@pytest.fixture(scope="module")
def merges(tmp_path_factory):
    yield from recording("real-merges", tmp_path_factory)


@pytest.fixture(scope="module")
def deployed(tmp_path_factory):
    yield from recording("real-deployers", tmp_path_factory)


@pytest.fixture(scope="module")
def runtime(merges):
    with merges.runtime() as opened:
        yield opened


def changes(runtime, name, namespace):
    return runtime.call_tool("recent_changes", {"name": name, "namespace": namespace, "minutes": 120})


@pytest.mark.matrix
@pytest.mark.parametrize(
    "name",
    [
        "port",
        "scale",
        "variable",
        *(pytest.param(each, marks=pytest.mark.system) for each in ("memory", "image", "config", "probe")),
    ],
)
def test_the_culprit_is_first_and_the_answer_names_it(merges, runtime, name):
    incident = INCIDENTS[name]
    culprit = Culprit(**json.loads((merges.folder / "culprits.json").read_text())[incident.name])
    listed = changes(runtime, incident.subject, incident.namespace)
    answer = answered(runtime, incident.question)
    for score in (
        grade_timeline(incident, culprit, JsonView(listed.data)),
        grade_answer(incident, culprit, brief(answer)),
    ):
        assert score.outcome == "right", score
    assert "docs" not in listed.full_text and "dashboards" not in listed.full_text, "nothing depends on these"
    assert all(claim["verified"] for claim in answer["claims"])


def test_where_the_diagnosis_finds_no_cause_the_answer_blames_no_pull_request(runtime):
    """The log that ties web to Redis went with a pod of api, so that fault seems to begin after the symptom."""
    listed = Timeline.model_validate(changes(runtime, "web", "shop-cache").data["timeline"])
    assert "redis" in [each.subject.name for each in listed.entries[:2]] and not listed.entries[0].is_cause
    assert "pull request" not in answered(runtime, INCIDENTS["cache"].question)["brief"]


def test_the_diagnosis_and_its_page_show_the_same_timeline(runtime):
    diagnosis = runtime.call_tool("diagnose", {"namespace": "shop-port", "name": "web"})
    timeline = Timeline.model_validate(diagnosis.data["what_changed"])
    listed = Timeline.model_validate(changes(runtime, "web", "shop-port").data["timeline"])
    assert timeline.entries == listed.entries[: len(timeline.entries)]
    assert "\n".join(timeline.entries[0].lines) in diagnosis.full_text
    first = str(render_ranked_changes(timeline, runtime.clock.now())).partition("</li>")[0]
    assert "Likely cause" in first and "<del>targetPort: 8000</del><ins>targetPort: 8080</ins>" in first
    assert f'href="{timeline.entries[0].origin.commits[0].url}"' in first and "merged by maintainer-" in first


def test_who_may_not_read_the_repository_sees_no_commit_and_no_answer_that_rests_on_one(merges):
    with merges.runtime(readers=["release"]) as runtime:
        merges.requests.clear()
        assert "pull request" not in changes(runtime, "api", "shop-image").full_text and not merges.requests
        reader = Principal("person:release", groups=("release",))
        evidence = runtime.calls(reader, "").call_tool("diagnose", {"namespace": "shop-image", "name": "api"})
        answer = build_stored_answer(
            {
                "evidence": [
                    {
                        "tool": "diagnose",
                        "locators": [each.model_dump(mode="json") for each in evidence.locators],
                    }
                ]
            }
        )
        assert "pull request" in evidence.full_text
        assert can_see_answer(runtime, reader, answer) and not can_see_answer(
            runtime, runtime.principal, answer
        )


def test_a_silent_platform_is_asked_once_and_the_cause_is_still_named(merges):
    over = threading.Event()
    merges.before_answer = over.wait
    try:
        with merges.runtime(seconds=0.2) as runtime:
            merges.requests.clear()
            runtime.call_tool("diagnose", {"namespace": "shop-image", "name": "docs"})
            assert not merges.requests
            first, second = (answered(runtime, INCIDENTS[name].question) for name in ("image", "probe"))
    finally:
        over.set()
    assert len(merges.requests) <= 2, "the two ends of one sync, side by side"
    assert "1.5.0" in first["brief"] and "/ready" in second["brief"]
    assert all(
        "not looked at: commits of gitea (no answer within 0.2 seconds)" in each["limits"]
        for each in (first, second)
    )


def test_a_commit_is_read_once(merges):
    with merges.runtime() as runtime:
        merges.requests.clear()
        for _ in range(2):
            changes(runtime, "api", "shop-variable")
    read = [each for each in merges.requests if each != "actions/runs"]
    assert read and len(read) == len(set(read))


@pytest.mark.matrix
@pytest.mark.parametrize("case", deployers.CASES, ids=lambda case: f"{case.name}: {case.asked}")
def test_what_argo_cd_and_helm_leave_behind(deployed, case):
    with deployed.runtime() as runtime:
        if case.asked.startswith("changes "):
            said = changes(runtime, case.asked.split()[1], f"deployers-{case.name}").full_text
        else:
            said = brief(answered(runtime, case.asked))
    score = deployers.grade(case, said)
    assert score.outcome == "right", score
