"""Our own incidents: category, state, words, chain roots, and every claim held by what it cites."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from interlock.tools.analysis.diagnose.report.problems import convert_clause_to_past_tense
from tests.tools.analysis.diagnose.scenarios import SCENARIOS

pytestmark = pytest.mark.system

FIELDS = {
    "subject",
    "what",
    "ready",
    "wanted",
    "since",
    "until",
    "change",
    "affects",
    "may_affect",
    "check",
    "next",
    "cause",
    "serving",
    "state",
}
TIME = re.compile(r"\d{4}-\d\d-\d\dT|\d\d:\d\d:\d\d")


@pytest.mark.matrix
@pytest.mark.parametrize("name", SCENARIOS)
def test_the_diagnosis_of(name: str, diagnose: Any, tmp_path: Path) -> None:
    build, expected = SCENARIOS[name]
    told = diagnose(build().write(tmp_path / "incident"))
    wrong = []
    if (told.verdict["category"], told.verdict["state"]) != (expected.category, expected.state):
        wrong.append(f"is {told.verdict['category']}, {told.verdict['state']}")
    wrong += [f"no {w!r}" for w in expected.words if w.lower() not in told.scored.lower()]
    wrong += [f"has {w!r}" for w in expected.absent if w.lower() in told.scored.lower()]
    wrong += [
        f"no chain starts with {r!r}"
        for r in expected.roots
        if not any(r.lower() in x.lower() for x in told.roots)
    ]
    wrong += [f"unverified: {u}" for u in told.unverified()]
    assert not wrong, "\n".join([*wrong, told.scored, *map(str, told.roots)])
    briefs = told.verdict["brief_facts"]
    if expected.state in ("active", "recovered"):
        assert len(briefs) == max(1, len(told.data["chains"]))
    for brief in briefs:
        _is_a_plain_clause(brief)


def _is_a_plain_clause(brief: dict[str, Any]) -> None:
    """It begins with a verb and holds no pod, namespace or time."""
    clause = f"{brief['what']} {brief['next']}"
    assert brief.keys() == FIELDS
    assert convert_clause_to_past_tense(brief["what"]) != brief["what"] or brief["state"] == "recovered", (
        brief["what"]
    )
    assert not TIME.search(clause) and "store/" not in clause and "-6d5f7c9b8" not in clause, clause
