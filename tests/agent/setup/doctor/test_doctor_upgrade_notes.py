"""After an upgrade, the doctor shows the notes that apply, and no others."""

from __future__ import annotations

import gzip
import json

import pytest

from interlock import __version__
from interlock.agent.setup.doctor.upgrade_notes import load_releases, select_upgrade_notes
from interlock.core.settings import Settings
from interlock.core.store.tables import HEAD_REVISION

pytestmark = pytest.mark.system
VERSION_BY_RELEASE = {
    "3209f4960": "0.7.0",
    "83c85b85e": "0.6.0",
    "e134f64b": "0.4.0",
    "9d8add9e": "0.3.0",
    "140b97ea": "0.2.0",
    "82ca05ea": "0.1.0",
}


def list_notes(interlock, *options):
    rows = [json.loads(line) for line in interlock("doctor", "--json", *options).out.splitlines()]
    assert rows
    return [row["detail"] for row in rows if (row["name"], row["state"]) == ("upgrade", "warn")]


def test_the_newest_notes_are_of_this_version_and_schema():
    versions = [release.version for release in load_releases() if release.version != "unreleased"]
    assert (versions[-1], load_releases()[-1].revision) == (__version__, HEAD_REVISION)


def test_a_new_installation_has_no_notes(interlock):
    newest_version = load_releases()[-1].version
    assert list_notes(interlock) == list_notes(interlock, "--since", newest_version) == []
    assert "name one of 0.1.0" in interlock("doctor", "--since", "4").err


@pytest.mark.matrix
@pytest.mark.parametrize("release", VERSION_BY_RELEASE)
def test_a_database_its_backup_and_its_version_give_the_same_notes(
    interlock, tmp_path, repo_root, monkeypatch, release
):
    fixtures = repo_root / "tests/compat/releases" / release
    (tmp_path / "state").mkdir()
    (tmp_path / "state/interlock.db").write_bytes(
        gzip.decompress((fixtures / "interlock.db.gz").read_bytes())
    )
    notes = list_notes(interlock, "--since", VERSION_BY_RELEASE[release])
    assert min(notes)[:5] > VERSION_BY_RELEASE[release]
    assert list_notes(interlock, "--dismiss-notes") == notes
    assert list_notes(interlock) == []

    monkeypatch.setenv("INTERLOCK_STATE_DIR", str(tmp_path / "restored"))
    interlock("store", "restore", str(fixtures / "interlock.backup"))
    assert list_notes(interlock) == notes


def test_only_a_setting_in_use_adds_its_note():
    def select_notes(**sections):
        return set(select_upgrade_notes(load_releases(), Settings(sections)))

    assert select_notes(history={"enabled": True}, approvals={"enabled": False}) == select_notes()
    (note,) = select_notes(agent={"max_tokens": 50_000}) - select_notes()
    assert "token budgets" in note.hint


def test_a_backup_is_restored_after_the_doctor_tried_the_new_database(interlock, repo_root):
    assert list_notes(interlock) == []
    backup = repo_root / "tests/compat/releases/83c85b85e/interlock.backup"
    assert "restored" in interlock("store", "restore", str(backup)).out
    assert any("A review without a plan" in note for note in list_notes(interlock))
