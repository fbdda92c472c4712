"""A release has its proofs, and a row gets its version from its commit."""

from __future__ import annotations

import subprocess

import pytest

from evals.commits import find_release
from evals.entries import ENTRIES
from evals.places import RESULTS
from evals.release import RELEASE_PROOFS, list_missing_proofs
from evals.rows import Row, read_rows
from interlock import __version__


def test_this_release_has_its_proofs_or_is_called_a_candidate(repo_root):
    is_candidate = f"## {__version__} (release candidate)\n" in (repo_root / "CHANGELOG.md").read_text()
    missing_proofs = list_missing_proofs(read_rows(RESULTS), __version__)
    assert is_candidate or not missing_proofs, "run `python -m evals run NAME --write`"


@pytest.mark.parametrize(
    "flaw", [{"passed": False}, {"arguments": ("--cache", "lab", "--steps", "5")}, {"release": "0.5.0"}]
)
def test_only_a_whole_passed_run_of_that_release_counts(flaw):
    row = Row(suite="safety", commit="a", release="0.6.0", date="2026-01-01", machine="m", passed=True)
    assert "safety" not in list_missing_proofs([row], "0.6.0")
    assert "safety" in list_missing_proofs([row.model_copy(update=flaw)], "0.6.0")


def test_rows_and_release_proofs_name_existing_entries():
    suite_names = {row.suite for row in read_rows(RESULTS)}
    assert suite_names | RELEASE_PROOFS <= set(ENTRIES)


@pytest.mark.parametrize(
    ("changelog", "release"),
    [("## 0.9.1\n## 0.9.0\n", "0.9.1"), ("## Unreleased\n## 0.9.1\n", "0.10.0"), ("# Changes\n", "")],
)
def test_the_changelog_of_a_commit_gives_its_release(tmp_path, changelog, release):
    (tmp_path / "CHANGELOG.md").write_text(changelog)
    git_command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com"]
    for arguments in (["init", "-q"], ["add", "."], ["commit", "-qm", "Start"]):
        subprocess.run([*git_command, *arguments], cwd=tmp_path, check=True)
    assert find_release("HEAD+", tmp_path) == release
    assert find_release("unknown", tmp_path) == ""
