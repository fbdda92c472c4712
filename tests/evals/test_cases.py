"""The files of cases are read whole by the models of their suites."""

from evals.runner import read_cases
from evals.team.grading import TeamQuestion


def test_every_case_is_read(repo_root):
    assert len(read_cases(repo_root / "evals/team/repositories.jsonl", TeamQuestion)) == 13
