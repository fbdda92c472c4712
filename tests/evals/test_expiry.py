"""Results expire after three minor versions, and a row gets its version from its commit."""

from __future__ import annotations

import subprocess

import pytest

from evals.commits import find_release
from evals.entries import ENTRIES
from evals.expiry import NEED_BY_POSTPONED_ENTRY, POSTPONED_IN_VERSION, SAFETY_PROOFS, list_expired_entries
from evals.places import RESULTS
from evals.rows import Row, read_rows
from interlock import __version__


def test_no_entry_has_expired():
    expired_names = list_expired_entries(read_rows(RESULTS), __version__)
    assert not expired_names, "run `python -m evals run NAME --write`, or delete the entry with its code"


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
    row = Row(suite="team", commit="a", release=release, date="2026-01-01", machine="m")
    assert ("team" in list_expired_entries([row], version)) == is_expired


def test_a_postponement_ends_with_the_next_version_and_safety_proofs_stay():
    major, minor = POSTPONED_IN_VERSION
    expired_now = set(list_expired_entries([], f"{major}.{minor}.1"))
    expired_next = set(list_expired_entries([], f"{major}.{minor + 1}.0"))
    assert expired_next - expired_now == set(NEED_BY_POSTPONED_ENTRY) & set(ENTRIES)
    assert not expired_next & SAFETY_PROOFS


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
