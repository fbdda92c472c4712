"""Results expire after three minor versions, and a row gets its version from its commit."""

from __future__ import annotations

import re
import subprocess

import pytest

from evals.commits import find_release
from evals.entries import ENTRIES
from evals.expiry import SAFETY_PROOFS, list_expired_entries, list_unproven_releases
from evals.places import RESULTS
from evals.rows import Row, read_rows
from interlock import __version__


def test_no_entry_has_expired():
    expired_names = list_expired_entries(read_rows(RESULTS), __version__)
    assert not expired_names, "run `python -m evals run NAME --write`, or delete the entry with its code"


@pytest.mark.parametrize("proof", ["prove-matrices", "install-latest"])
def test_each_release_has_a_row_of_the_whole_proof(repo_root, proof):
    versions = re.findall(r"^## (\d+\.\d+\.\d+)", (repo_root / "CHANGELOG.md").read_text(), re.MULTILINE)
    unproven_versions = list_unproven_releases(read_rows(RESULTS), [*versions, __version__], proof)
    assert not unproven_versions, f"run `python -m evals run {proof} --write`"


@pytest.mark.parametrize("flaw", [{"passed": False}, {"arguments": ("-k", "a")}, {"release": "0.5.0"}])
def test_only_a_whole_passed_run_of_that_release_counts(flaw):
    row = Row(
        suite="prove-matrices", commit="a", release="0.6.0", date="2026-01-01", machine="m", passed=True
    )
    assert list_unproven_releases([row], ["0.5.0", "0.6.0"], "prove-matrices") == []
    assert list_unproven_releases([row.model_copy(update=flaw)], ["0.6.0"], "prove-matrices") == ["0.6.0"]


def test_rows_and_safety_proofs_name_existing_entries():
    suite_names = {row.suite for row in read_rows(RESULTS)}
    assert suite_names | SAFETY_PROOFS <= set(ENTRIES)


@pytest.mark.parametrize(
    ("release", "version", "is_expired"),
    [
        ("0.7.0", "0.10.2", False),
        ("0.7.0", "0.11.0", True),
        ("0.8.0", "0.7.0", False),
        ("0.7.0", "1.0.0", True),
        ("9d8add9e", "0.6.0", False),
        ("9d8add9e", "0.7.0", True),
        ("", "0.7.0", True),
    ],
)
def test_a_row_lasts_for_three_minor_versions(release, version, is_expired):
    row = Row(suite="incidents", commit="a", release=release, date="2026-01-01", machine="m")
    assert ("incidents" in list_expired_entries([row], version)) == is_expired


def test_safety_proofs_stay_without_a_row():
    expired_names = list_expired_entries([], __version__)
    assert SAFETY_PROOFS.isdisjoint(expired_names)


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
