"""The files of cases are read whole by the models of their suites."""

from __future__ import annotations

from pathlib import Path

import pytest

from evals.code.score import QuestionAboutCode
from evals.runner import read_cases
from evals.team.grading import TeamQuestion
from interlock.core.strict_model import StrictModel


@pytest.mark.parametrize(
    ("files", "model", "under", "counts"),
    [
        ("team/team.jsonl", TeamQuestion, "", {16}),
        ("team/repositories.jsonl", TeamQuestion, "", {13}),
        ("code/questions.yaml", QuestionAboutCode, "questions", {40}),
        ("code/heldout.yaml", QuestionAboutCode, "questions", {20}),
    ],
)
def test_every_case_is_read(
    files: str, model: type[StrictModel], under: str, counts: set[int], repo_root: Path
) -> None:
    found = {
        path.name: len(read_cases(path, model, under=under)) for path in (repo_root / "evals").glob(files)
    }
    assert found and set(found.values()) == counts, found
