"""Questions from end to end without a language model, over a recorded cluster."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.clusters.revisions import REVISION_ANNOTATION, REVISION_HISTORY_ANNOTATION
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.messaging.events import ToolFinished, ToolStarted
from interlock.core.settings import Settings
from tests.fakes.small_cluster import SmallCluster, ago
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system

Json = dict[str, Any]
Open = Callable[..., Runtime]
Follow = Callable[..., Json]


def unverified(answer: Json) -> list[str]:
    return [claim["text"] for claim in answer["claims"] if not claim["verified"]]


def test_a_why_question_names_the_cause_the_change_the_runbook_and_the_code(
    opened: Open, answered: Follow
) -> None:
    answer = answered(opened().ask("why is cart-api in shop crash looping?"))
    assert answer["mode"] == "built-in"
    assert answer["verdict"]["category"] == "resource_exhaustion"
    assert answer["verdict"]["state"] == "active"
    text = answer["answer"]
    assert "OOMKilled" in text
    assert "256Mi -> 64Mi" in text
    assert "Mitigation" in text
    assert "cart.yaml:4" in text
    assert answer["claims"]
    assert unverified(answer) == []
    assert answer["notices"][0].startswith("No language model read your question")


def test_triage_takes_the_alert_of_the_replay_and_every_citation_opens(
    opened: Open, answered: Follow
) -> None:
    runtime = opened()
    answer = answered(runtime.triage(runtime.recorded_alert()))
    shown = {item["id"]: item for item in answer["evidence"]}
    assert answer["verdict"]["category"] == "resource_exhaustion"
    assert unverified(answer) == []
    for claim in answer["claims"]:
        assert claim["evidence"]
        assert set(claim["evidence"]) <= set(shown)
    assert all(item["locators"] and item["text"] for item in shown.values())


@pytest.mark.parametrize(
    ("question", "held"),
    [
        ("which image does deployment cart-api run?", "cart:2.0.0"),
        ("what changed in cart-api?", "256Mi -> 64Mi"),
        ("is there a runbook for OOMKilled containers?", "pod-oom-killed.md"),
        ("give me an overview of namespace shop", "2 pods"),
        ("why does cart fail?", "OOMKilled"),
    ],
)
def test_a_plain_question_is_answered_from_what_was_read(
    question: str, held: str, opened: Open, answered: Follow
) -> None:
    answer = answered(opened().ask(question))
    assert held in answer["answer"]
    assert answer["claims"]
    assert unverified(answer) == []


def test_a_typed_fix_without_approvals_names_the_command(opened: Open, answered: Follow) -> None:
    answer = answered(opened().ask("please restart deployment cart-api"))
    assert "I changed nothing and cannot" in answer["answer"]
    assert "interlock request rollout-restart" in answer["brief"]


def test_a_follow_up_speaks_of_the_same_workload(opened: Open, answered: Follow, tmp_path: Path) -> None:
    answered(opened(state=tmp_path / "kept").ask("why is cart-api in shop failing?"))
    answer = answered(opened(state=tmp_path / "kept").ask("and what changed?", continued=True))
    assert "256Mi -> 64Mi" in answer["answer"]
    assert unverified(answer) == []
    asked = [item["args"] for item in answer["evidence"] if item["tool"] == "rollout_history"]
    assert {args["name"] for args in asked} == {"cart-api"}


def test_there_has_to_be_something_to_continue(opened: Open) -> None:
    with pytest.raises(BadInput, match="no conversation"):
        opened().ask("and what changed?", continued=True)


@pytest.mark.parametrize("text", ["", "   ", "\n"])
def test_an_empty_question_is_bad_input(text: str, opened: Open) -> None:
    with pytest.raises(BadInput, match="empty"):
        opened().ask(text)


def test_a_state_that_cannot_be_written_costs_the_record_not_the_answer(
    opened: Open, answered: Follow, tmp_path: Path
) -> None:
    (tmp_path / "file").write_text("not a folder")
    runtime = opened(state=tmp_path / "file")
    answer = answered(runtime.ask("list the pods in shop"))
    assert "CrashLoopBackOff" in answer["answer"]
    assert any("not in the audit log" in limit for limit in answer["limits"])
    assert [health.state for health in runtime.doctor() if health.name == "store"] == ["fail"]


def test_a_question_has_paired_tool_events_is_on_record_and_belongs_to_its_asker(opened: Open) -> None:
    runtime = opened()
    events = list(runtime.ask("list the pods in shop"))
    started = [event.call for event in events if isinstance(event, ToolStarted)]
    finished = {event.call: event for event in events if isinstance(event, ToolFinished)}
    assert started
    assert set(started) == set(finished)
    assert any(event.evidence for event in finished.values())

    kinds = [record.kind for record in runtime.audit.tail(100)]
    assert "model.call" in kinds
    assert kinds[-1] == "question.answered"
    assert kinds.count("tool.intent") == kinds.count("tool.outcome") + kinds.count("tool.failed")
    assert runtime.audit.verify().intact
    calls = [record.body for record in runtime.audit.tail(100) if record.kind == "model.call"]
    assert {call["provider"] for call in calls} == {"built-in"}
    assert all(len(str(call["sha256_out"])) == 64 for call in calls)

    with pytest.raises(BadInput, match="no conversation"):
        runtime.ask(Question("and what changed?", Principal(id="local:eve")), continued=True)


@pytest.mark.parametrize(
    "question", ["what changed in books?", "what changed in namespace books in the last hour?"]
)
@pytest.mark.parametrize("has_unknown_rollback", [True, False])
def test_no_change_is_reported_together_with_what_was_not_read(
    tmp_path, cache, answered, question, has_unknown_rollback
):
    cluster = SmallCluster()
    cluster.add("Namespace", "namespaces", "books", "", {})
    conditions = [
        {"type": "Progressing", "reason": "NewReplicaSetAvailable", "lastUpdateTime": ago(9000)},
        {
            "type": "Available",
            "status": "True",
            "lastTransitionTime": ago(5 if has_unknown_rollback else 9000),
        },
    ]
    deployment = {"spec": {"strategy": {"type": "Recreate"}}, "status": {"conditions": conditions}}
    cluster.add("Deployment", "deployments", "ledger", "books", deployment, creationTimestamp=ago(9900))
    owners = [{"kind": "Deployment", "name": "ledger", "controller": True}]
    for number, earlier_numbers in (("2", ""), ("3", "1")):
        annotations = {REVISION_ANNOTATION: number, REVISION_HISTORY_ANNOTATION: earlier_numbers}
        metadata = {"annotations": annotations, "ownerReferences": owners, "creationTimestamp": ago(9000)}
        cluster.add("ReplicaSet", "replicasets", f"ledger-{number}", "books", {}, **metadata)
    with open_runtime(
        Settings({}),
        principal=Principal(id="local:ana"),
        replay=cluster.write(tmp_path / "books"),
        state_dir=copy_installation(tmp_path / "state"),
        cache_dir=cache,
        environment={},
    ) as runtime:
        answer = answered(runtime.ask(question))
    changes = next(part for part in answer["parts"] if part["title"].startswith("Newest changes"))
    assert ("when Deployment books/ledger went back" in changes["sentences"][-1]) == has_unknown_rollback
