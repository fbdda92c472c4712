"""After a restore no return runs by itself, and the command says what is left to people."""

from __future__ import annotations

from contextlib import closing

import pytest

from interlock.approvals.gate.review.restored import iter_lost_pauses, restore_backup
from interlock.approvals.gate.rules.signed_return import RESTORED
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.settings import Settings
from interlock.core.store.backup import write_database_backup
from interlock.surfaces.cli.store_restore import restore_database
from tests.fakes.http_service import Reply
from tests.fakes.rolling_kube import RollingKube
from tests.support.gate.ends import PAUSE, build_scale, build_steps, open_end_gate
from tests.support.gate.machine_stores import on_sqlite
from tests.support.gate.properties.shop import DEPLOYMENTS

gate = pytest.fixture(open_end_gate)
SCALE_UP = build_scale("ranker", 4)


class SignedOutKube(RollingKube):
    def answer_request(self, request):
        return Reply.of({"kind": "Status", "code": 401}, 401)


@pytest.fixture
def empty_store(tmp_path):
    store, _, _ = on_sqlite(tmp_path / "restored")()
    with closing(store):
        yield store


def back_up(gate):
    write_database_backup(gate.store, gate.folder / "backup")


def restore(gate, empty_store):
    _, awaited_ids = restore_backup(empty_store, gate.folder / "backup", gate.clock)
    gate.use_store(empty_store)
    return awaited_ids


@pytest.mark.parametrize("stage", ["pending", "approved", "between two steps"])
def test_a_restored_return_is_offered_and_not_made(gate, empty_store, stage):
    change = gate.make_until(build_steps(SCALE_UP, build_scale("web", 30)))
    if stage != "pending":
        early_end = gate.request_other_end("end-change", change)
    if stage == "between two steps":
        gate.board.fault = "lost after"
        gate.executor.execute_change(early_end.id)
    back_up(gate)
    assert restore(gate, empty_store) == [change.id]
    gate.wait(minutes=5)
    ending = gate.reload(change).ending
    assert (ending.state, ending.reason, gate.count_replicas()) == ("skipped", RESTORED, 4)
    gate.edit_row(change, ending={"at": "2026-11-23T14:00:00Z"})
    assert "restored" in gate.request_other_end("end-change", change).note
    gate.edit_row(change, ending=ending.model_dump(mode="json"))
    assert gate.run_change(gate.request_undo(change)).state == "SUCCEEDED"
    assert (gate.count_replicas(), gate.count_replicas("web")) == (2, 24)


def test_a_return_that_ran_after_the_backup_is_not_called_skipped(gate, empty_store):
    change = gate.make_until(SCALE_UP)
    back_up(gate)
    gate.wait(hours=2)
    restore(gate, empty_store)
    gate.wait()
    assert (gate.reload(change).ending.state, len(gate.board.written)) == ("returned", 2)


def test_a_change_with_an_end_is_proposed_again_after_a_restore_and_then_goes_back(gate, empty_store):
    change = gate.request_until(SCALE_UP)
    back_up(gate)
    restore(gate, empty_store)
    assert gate.run_change(change).state == "STALE"
    assert gate.make_until(SCALE_UP).state == "SUCCEEDED"
    gate.wait(hours=2)
    assert gate.count_replicas() == 2


def test_a_return_stops_at_the_stamp_of_a_change_that_the_database_lacks(gate):
    """A snapshot of the database's volume comes back without the command, and so without its record."""
    change = gate.make_until(SCALE_UP)
    early_end = gate.request_other_end("end-change", change)
    gate.board.edit(
        DEPLOYMENTS, "shop", "ranker", {"metadata": {"annotations": {PROPOSAL_ANNOTATION: "f" * 64}}}
    )
    gate.wait(minutes=1)
    gate.wait(hours=2)
    ending = gate.reload(change).ending
    assert (gate.state(early_end), gate.count_replicas(), ending.state) == ("STALE", 4, "skipped")
    assert "this database lacks" in ending.reason and ending.has_foreign_values


def test_only_a_pause_that_the_database_lacks_is_lost(gate, empty_store):
    gate.add_application("manual")["spec"]["syncPolicy"] = {}
    back_up(gate)
    gate.make_until(PAUSE)
    assert not list(iter_lost_pauses(gate.change_store, gate.board))
    restore(gate, empty_store)
    assert [deployer.name for deployer in iter_lost_pauses(gate.change_store, gate.board)] == ["mail"]


def test_the_command_lists_the_returns_and_says_that_a_cluster_was_not_read(gate, empty_store):
    change = gate.make_until(SCALE_UP)
    back_up(gate)
    with SignedOutKube() as kube:
        approvals = {
            "steps": True,
            "edits": {"gitops_pause": True},
            "clusters": {"prod": {"write": {"url": kube.url}}},
        }
        _, *warnings = restore_database(
            Settings({"approvals": approvals}), empty_store, gate.folder / "backup"
        )
    assert warnings[0].startswith(f"warning: {change.id} will not go back by itself")
    assert warnings[1].startswith("warning: prod could not be read")


def test_a_change_that_was_approved_in_the_backup_does_not_run_again(gate, empty_store):
    change = gate.approve_change(gate.request_action(SCALE_UP))
    back_up(gate)
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    gate.run_change(gate.request_action(build_scale("ranker", 2)))
    restore(gate, empty_store)
    gate.wait(seconds=1)
    assert (gate.reload(change).state, gate.count_replicas()) == ("STALE", 2)
