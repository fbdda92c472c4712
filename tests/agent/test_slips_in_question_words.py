"""A letter that is missing in a word that people ask with does not change the answer."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from fakes.small_cluster import SmallCluster

from interlock.agent.builtin.question.inquiry import words_of

Brief = Callable[..., str]


@pytest.mark.parametrize(
    ("question", "held"),
    [
        ("what chnged in tide-table?", "from 0.9 to 1.0"),
        ("which verson does tide-table run?", "runs 1.0"),
        ("can i restrt tide-table?", "Yes"),
        ("how many replcas has tide-table?", "has 2 pods"),
    ],
)
def test_a_missing_letter(question: str, held: str, brief: Brief) -> None:
    cluster = SmallCluster()
    cluster.node("node-a")
    old = {"image": "registry.test/tide-table:0.9"}
    cluster.workload("tide-table", "harbour", 2, before=old)
    assert held in brief(cluster, question)


@pytest.mark.parametrize(
    "word", ["broker", "wheat", "cash", "sale", "case", "exit", "spend", "paste", "filing"]
)
def test_a_word_of_its_own_is_no_slip(word: str) -> None:
    assert words_of(f"the {word} list") == (word, "list")
