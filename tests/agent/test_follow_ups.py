"""A question that only makes sense after the one before speaks of the same workload, until another one is named."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from fakes.small_cluster import SmallCluster, crashing

from evals.runner import ASKER, answered, opened
from interlock.agent.question import Question
from interlock.core.store.conversations import new_conversation_id

Brief = Callable[..., str]


@pytest.fixture
def ferry() -> SmallCluster:
    """A workload that is well and two that are killed for memory, since 13:10 and since 10:40 UTC."""
    cluster = SmallCluster()
    cluster.node("node-a")
    cluster.workload("ticket-shop", "ferry", 3)
    cluster.workload("wharf-lights", "ferry", 2, restarts=[9, 9], **crashing(minutes=200))
    return cluster.workload("seat-finder", "ferry", 2, restarts=[7, 7], **crashing(minutes=50))


@pytest.mark.parametrize(
    ("question", "held"),
    [
        ("since when?", "Since 13:10 UTC"),
        ("und seit wann?", "Since 13:10 UTC"),
        ("can I restart it?", "does not help to restart: seat-finder"),
        ("which image does it run?", "seat-finder runs 1.0"),
    ],
)
def test_a_follow_up_speaks_of_what_was_asked_about(
    question: str, held: str, ferry: SmallCluster, brief: Brief
) -> None:
    assert held in brief(ferry, "why does seat-finder fail?", question)


def test_a_follow_up_that_names_another_workload_speaks_of_that(ferry: SmallCluster, brief: Brief) -> None:
    said = brief(ferry, "why does seat-finder fail?", "and ticket-shop?")
    assert "ticket-shop" in said
    assert "3 of 3 pods ready" in said
    assert "seat-finder" not in said


def test_the_newest_of_several_workloads_is_meant(ferry: SmallCluster, brief: Brief) -> None:
    said = brief(ferry, "how is wharf-lights?", "and seat-finder?", "since when?")
    assert said.startswith("Since 13:10 UTC")


def test_what_changed_is_what_brought_the_trouble_about(repo_root: Path, tmp_path: Path) -> None:
    folder = repo_root / "replay" / "incidents" / "demo"
    conversation = new_conversation_id()
    with opened(tmp_path, folder, cache=tmp_path / "cache") as runtime:
        answered(runtime, Question("why does checkout-api fail?", ASKER, conversation=conversation))
        said = answered(runtime, Question("and what changed?", ASKER, conversation=conversation))["brief"]
    assert said.startswith("Revision 2 of feature-store (ml-platform) changed the memory limit")
