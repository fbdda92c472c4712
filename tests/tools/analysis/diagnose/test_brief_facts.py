"""`verdict.brief_facts`: one typed object for each independent chain, in words that fit a first sentence."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from interlock.replay.replay_input import unpack_archive
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom, parse_problems

pytestmark = pytest.mark.system


def test_the_demo_says_who_fails_after_which_change_and_whom_it_hurts(diagnose: Any, repo_root: Path) -> None:
    (brief,) = diagnose(repo_root / "replay" / "incidents" / "demo").verdict["brief_facts"]
    assert brief == {
        "subject": {"kind": "Deployment", "namespace": "ml-platform", "name": "feature-store"},
        "what": "is killed for memory at its limit of 128Mi",
        "ready": 0,
        "wanted": 2,
        "since": "2026-11-19T02:49:30Z",
        "until": None,
        "change": {
            "what": "memory limit 512Mi -> 128Mi",
            "revision": 2,
            "at": "2026-11-19T02:49:30Z",
            "who": "terraform apply: right-size ml-platform memory (PLAT-2291)",
        },
        "affects": ["checkout-api"],
        "may_affect": [],
        "check": "oom_killed",
        "next": "roll back to revision 1 or raise the memory limit",
        "cause": "It began when revision 2 changed the memory limit from 512Mi to 128Mi "
        "(“terraform apply: right-size ml-platform memory (PLAT-2291)”).",
        "serving": True,
        "state": "active",
    }


def test_a_trouble_that_is_over_is_told_once_and_in_the_past(diagnose: Any, repo_root: Path) -> None:
    (brief,) = diagnose(repo_root / "replay" / "incidents" / "session_lookups").verdict["brief_facts"]
    assert (brief["subject"]["name"], brief["state"]) == ("session-cache", "recovered")
    assert brief["what"] == "was killed for memory at its limit of 1Gi from 14:13 to 14:15 UTC (1 minute)"


def test_a_workload_in_good_health_is_told_with_its_pods(diagnose: Any, repo_root: Path) -> None:
    (brief,) = diagnose(repo_root / "replay" / "incidents" / "embedding_throughput").verdict["brief_facts"]
    assert (brief["state"], brief["what"], brief["ready"], brief["wanted"]) == (
        "healthy",
        "has all its pods Ready",
        3,
        3,
    )


def test_the_demo_is_a_typed_problem_with_its_cause_and_an_action(diagnose: Any, repo_root: Path) -> None:
    told = diagnose(repo_root / "replay" / "incidents" / "demo")
    (problem,) = parse_problems(told.data)
    assert (problem.symptom, problem.subject.name) == (Symptom.OOM_KILLED, "feature-store")
    assert problem.cause and problem.cause.change and problem.cause.certainty == "proven"
    field = problem.cause.change.fields[0]
    assert (field.name, field.old, field.new) == ("memory limit", "512Mi", "128Mi")
    assert [remedy.kind for remedy in problem.remedies] == [RemedyKind.ROLLBACK, RemedyKind.SET_RESOURCES]
    assert (problem.remedies[0].action, problem.remedies[0].arguments["revision"]) == ("rollout-undo", 1)
    assert [ref.name for ref in problem.affects] == ["checkout-api"]
    assert problem.support and set(problem.evidence) <= {"self", *told.evidence}


def test_the_release_of_who_only_passes_errors_on_is_not_what_the_trouble_began_with(
    diagnose: Any, repo_root: Path, tmp_path: Path
) -> None:
    """shop-web was released twelve minutes before basket-api, which it calls, began to fail for a full cache."""
    unpack_archive(repo_root / "evals" / "asked" / "clusters" / "zerbulona.tar.xz", tmp_path)
    diagnosis = diagnose(tmp_path / "zerbulona", namespace="shop")
    brief = diagnosis.verdict["brief_facts"][0]
    assert (brief["subject"]["name"], brief["change"]) == ("basket-api", None)
    assert "roll back" not in brief["next"]
    assert any("basket-cache" in line and "128mb" in line for line in diagnosis.verdict["ruled_out"])
