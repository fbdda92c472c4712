"""The first sentence answers what was asked, also where the asker guesses, names a host or takes something for granted."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime

import pytest
from fakes.small_cluster import HOUR, SmallCluster, crashing, pod_name

from interlock.agent.builtin.aspects.changed import window
from interlock.agent.builtin.reply import ReplySentence, fitted

Brief = Callable[..., str]
OLD = {"image": "registry.test/tide-table:1.0"}


@pytest.fixture
def harbour() -> SmallCluster:
    """One workload that is killed for memory, and one that is well since its release an hour ago."""
    cluster = SmallCluster()
    cluster.node("node-a")
    cluster.workload("crane-plan", "harbour", 2, **crashing())
    cluster.workload("tide-table", "harbour", 2, age=HOUR, before=OLD)
    return cluster.log(
        "harbour", pod_name("tide-table"), *((m, "INFO tide served") for m in range(50, 0, -5))
    )


@pytest.mark.parametrize(
    ("guess", "answer"),
    [("Out of memory?", "Yes: "), ("Is it the disk?", "No: "), ("are we out of GPUs again?", "No: ")],
)
def test_a_guessed_resource_is_confirmed_or_denied(
    guess: str, answer: str, harbour: SmallCluster, brief: Brief
) -> None:
    assert brief(harbour, f"crane-plan keeps dying. {guess}").startswith(f"{answer}crane-plan")


def test_two_alternatives_get_no_yes(harbour: SmallCluster, brief: Brief) -> None:
    assert brief(harbour, "crane-plan is broken. Is it us or the carrier?").startswith("crane-plan")


@pytest.mark.parametrize(
    ("address", "meant"),
    [
        ("port.example", "tide-table"),
        ("https://port.example/cranes/7", "crane-plan"),
        ("port.example/cranesx", "tide-table"),
    ],
)
def test_an_address_stands_for_the_workload_behind_it(
    address: str, meant: str, harbour: SmallCluster, brief: Brief
) -> None:
    paths = [
        {"path": path, "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": 80}}}}
        for path, name in (("/", "tide-table"), ("/cranes", "crane-plan"))
    ]
    spec = {"rules": [{"host": "port.example", "http": {"paths": paths}}]}
    harbour.add("Ingress", "ingresses", "port", "harbour", {"spec": spec})
    for name in ("tide-table", "crane-plan"):
        harbour.service(name, "harbour", {"app": name})
    assert meant in brief(harbour, f"is {address} ok?").partition(".")[0]


def test_a_rollout_that_looks_like_a_restart_is_named(harbour: SmallCluster, brief: Brief) -> None:
    said = brief(harbour, "why did tide-table restart")
    assert said.startswith("No container restarted: its pods were replaced at") and "revision 2" in said


def test_whether_a_deploy_finished(harbour: SmallCluster, brief: Brief) -> None:
    assert brief(harbour, "did the tide-table deploy finish?").startswith("Yes: tide-table")


def test_the_suspect_stands_before_the_verb_cause(harbour: SmallCluster, brief: Brief) -> None:
    said = brief(harbour, "did the tide-table release cause the crane-plan errors?")
    assert not said.startswith("Yes") and "tide-table" in said.partition(". ")[0]


def test_a_word_of_the_story_does_not_empty_the_log(harbour: SmallCluster, brief: Brief) -> None:
    assert "tide served" in brief(harbour, "show the logs of tide-table for the auditors")


def test_what_else_was_on_a_node(harbour: SmallCluster, brief: Brief) -> None:
    assert brief(harbour, "what else was on node-a").startswith("On node-a: ")


def test_why_a_workload_rests_is_read_from_its_change_cause(harbour: SmallCluster, brief: Brief) -> None:
    harbour.workload("fax-bridge", "harbour", 0, notes={"kubernetes.io/change-cause": "retired (OPS-9)"})
    assert "“retired (OPS-9)”" in brief(harbour, "why does fax-bridge have no pods?")


@pytest.mark.parametrize(
    ("plain", "minutes"),
    [("what changed since 7 utc", 81), ("any deploys after 07:50?", 31), ("what changed since 9pm", 681)],
)
def test_a_window_from_an_hour_of_the_day(plain: str, minutes: int) -> None:
    assert window(plain, datetime(2026, 3, 1, 8, 20, tzinfo=UTC)) == minutes


def test_a_sentence_is_not_told_again_without_its_yes() -> None:
    trouble = "crane-plan (harbour) is killed for memory; 0 of 2 pods are ready"
    first, again = ReplySentence(f"Yes, still: {trouble}."), ReplySentence(f"{trouble}, since 08:00 UTC.")
    assert fitted([first, again]) == (first,)
