"""A proposal that was open in a release runs or ends as stale, and what the release executed is undone safely."""

from __future__ import annotations

import gzip
import json
import tempfile
from functools import cache
from pathlib import Path

import pytest

from interlock.core.store import open_default_sqlite_store
from tests.compat.open_proposals import DATABASE_NAME, IDS_NAME, open_gates
from tests.compat.release import LATEST_RELEASE, RELEASES, WITHOUT_SIGNED_WRITES, fixtures

pytestmark = pytest.mark.parametrize("release", RELEASES[RELEASES.index("9d8add9e") :])


def list_allowed_endings(release):
    """Return each state in which an approved proposal may end, and whether something was written."""
    if release in WITHOUT_SIGNED_WRITES:
        return [("STALE", False)]
    if release == LATEST_RELEASE:
        return [("SUCCEEDED", True)]
    return [("SUCCEEDED", True), ("STALE", False)]


@pytest.fixture
def change_ids(release):
    return json.loads((fixtures(release) / IDS_NAME).read_text())


@cache
def upgrade_database(release):
    """Return the release's database file after today's migrations."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "interlock.db"
        path.write_bytes(gzip.decompress((fixtures(release) / DATABASE_NAME).read_bytes()))
        open_default_sqlite_store(path.parent).close()
        return path.read_bytes()


@pytest.fixture
def gates(release, tmp_path):
    (tmp_path / "interlock.db").write_bytes(upgrade_database(release))
    with open_gates(tmp_path) as opened_gates:
        yield opened_gates


@pytest.mark.parametrize("name", ["named action", "edit", "steps", "task"])
def test_an_approved_change_of_a_cluster_runs_or_is_stale(gates, change_ids, name, release):
    gate, _, _ = gates
    state = gate.executor.execute_change(change_ids[name])
    assert (state, bool(gate.board.written)) in list_allowed_endings(release)


def test_an_approved_pull_request_runs_or_is_stale(gates, change_ids, release):
    _, git_gate, forge = gates
    state = git_gate.executor.execute_change(change_ids["pull request"])
    assert (state, bool(forge.writes)) in list_allowed_endings(release)


def test_an_approved_draft_is_stale_because_its_signed_text_gave_an_all_clear(gates, change_ids, release):
    _, git_gate, forge = gates
    state = git_gate.executor.execute_change(change_ids["draft"])
    assert (state, bool(forge.writes)) == ("STALE", False)


def test_an_undecided_proposal_can_be_approved(gates, change_ids, release):
    gate, _, _ = gates
    change = gate.run_change(gate.change_client.get_redacted_change(change_ids["undecided"]))
    assert change.state == ("STALE" if release in WITHOUT_SIGNED_WRITES else "SUCCEEDED")


@pytest.mark.parametrize("name", ["executed patch", "executed creation"])
def test_a_stored_undo_refuses_another_object_of_the_name(gates, change_ids, name):
    gate, _, _ = gates
    gate.board.counter += 1000  # The fake would otherwise repeat a UID that it gave to the release.
    gate.board.workload(replicas=2)
    gate.board.put("configmaps", "shop", "new", kind="ConfigMap", data={"mode": "new"})
    undo = gate.request_undo(gate.change_client.get_redacted_change(change_ids[name]))
    assert "is another object" in undo.note
