"""The bench `initial-context` counts only facts that the product supplied, and prints no case unless asked."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner

from evals.lab.initial_context import (
    InitialContext,
    compute_figures,
    extract_context_text,
    main,
    remove_history,
)
from evals.lab.scenarios import DecidingFact, Scenario

FACT = DecidingFact(sentence="The standby is paused.", patterns=(("standby", "paused"), "404"))
HEALTHY = Scenario(name="a", folder=Path(), truth="t", questions=("q",), deciding_fact=FACT)
FAULT = HEALTHY.model_copy(update={"cause": ("paused",)})


def test_grouped_patterns_must_match_in_one_line():
    assert FACT.list_missing_patterns("Paused: the standby\n404") == []
    assert FACT.list_missing_patterns("the standby\nthe rollout is paused\n404") == ["standby with paused"]


def test_the_system_prompt_and_the_question_are_not_part_of_the_context():
    messages = [
        {"role": "system", "content": "rules"},
        {"role": "user", "content": [{"type": "text", "text": "is the standby paused?\n\nfacts"}]},
    ]
    assert extract_context_text({"messages": messages}, "is the standby paused?") == "facts"


def test_figures_count_facts_sizes_and_differences_in_healthy_cases():
    text = "standby paused, 404"
    contexts = [
        InitialContext(FAULT, text, (True,)),
        InitialContext(FAULT, text.ljust(12_001)),
        InitialContext(FAULT, "404"),
        InitialContext(FAULT, ""),
        InitialContext(HEALTHY, text, (False, True)),
        InitialContext(HEALTHY, text, (False,)),
    ]
    assert {figure.name: (figure.value, figure.holds) for figure in compute_figures(contexts)} == {
        "deciding fact": (50, False),
        "deciding fact within 12 kB": (25, False),
        "median size": (len(text), True),
        "largest size": (12_001, False),
        "healthy with a difference": (50, False),
    }


def test_the_history_is_taken_out_of_a_recording_once(tmp_path):
    (tmp_path / "replay.yaml").write_text("cluster: cluster\nhistory: history.json\n")
    (tmp_path / "history.json").write_text("{}")
    assert (remove_history(tmp_path), remove_history(tmp_path)) == (True, False)
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {
        "replay.yaml": "cluster: cluster\n"
    }


@pytest.mark.matrix
@pytest.mark.system
def test_a_recorded_fault_is_measured_without_printing_its_content():
    outcome = CliRunner().invoke(main, ["--part", "develop", "holly"], catch_exceptions=False)
    assert "of 1 faults" in outcome.output and "largest size" in outcome.output
    assert "holly" not in outcome.output
