"""How the gate proposes and runs an apply: who is asked what, and what is checked again. The cluster is in memory."""

from dataclasses import replace
from datetime import timedelta
from threading import Event

import pytest

from interlock.approvals.contract.errors import ApiStatusError
from interlock.approvals.edit_settings import EditSettings
from tests.approvals.tasks.gate import MutatingDryRuns, TaskGate, build_apply, build_edit_step, build_step
from tests.support.gate.machine_stores import on_sqlite

NAMESPACE = build_step("create-object", "", kind="Namespace", name="office", fields={"metadata": {}})
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


class LateDryRuns(MutatingDryRuns):
    """Refuses an object whose namespace does not exist, and later adds `late_fields` or raises `late_error`."""

    def create(self, kind, namespace, body):
        board = self._board
        if namespace == "office":
            if ("namespaces", "", namespace) not in board.objects:
                raise ApiStatusError(f'namespaces "{namespace}" not found', status=404)
            board.late_names.append(body["metadata"]["name"])
            if board.late_error and body["metadata"]["name"] == "b":
                raise board.late_error
            return {**body, **board.late_fields}
        return super().create(kind, namespace, body)


class ApplyGate(TaskGate):
    def __init__(self, store, folder):
        super().__init__(store, folder)
        self.settings = self.settings.model_copy(
            update={"edits": EditSettings(open=["prod/*"]), "steps": False}
        )
        self.board.late_fields = {}
        self.board.late_error = None
        self.board.late_names = []

    def open_connection(self, cluster):
        return replace(super().open_connection(cluster), previewer=LateDryRuns(self.board))

    def request_apply(self, *steps):
        return self.request_action(build_apply(*steps))


@pytest.fixture
def gate(tmp_path):
    store, folder, close_store = on_sqlite(tmp_path / "runs")()
    yield ApplyGate(store, folder)
    close_store()


def build_creation(name, kind="ConfigMap", namespace="office", **fields):
    return build_step("create-object", namespace, kind=kind, name=name, fields=fields or {"data": {"a": "b"}})


def test_each_right_of_the_requester_is_reviewed_once(gate):
    change = gate.request_apply(build_edit_step("new"))
    assert change.state == "PROPOSED"
    rights = [(requester, access.verb) for requester, accesses in gate.rights.asked for access in accesses]
    assert rights == [("oidc:ana", "patch")]
    assert gate.rights.asked[0][1], "the right is reviewed before the first dry run"


def test_the_proposal_uses_the_dry_run_to_find_what_is_unchanged(gate):
    gate.board.injected_fields = {"data": {"mode": "old"}}
    assert gate.request_apply(build_edit_step("OLD")).note == "ConfigMap shop/settings is already as asked"


def test_only_the_objects_that_had_no_dry_run_are_assessed_again_and_only_once(gate):
    change = gate.run_change(gate.request_apply(NAMESPACE, build_creation("a"), build_creation("b")))
    assert (change.state, gate.board.verbs) == ("SUCCEEDED", ["create"] * 3)
    assert gate.board.late_names == ["a", "b", "a", "b"]


def test_a_later_object_that_the_server_refuses_stops_the_run_before_the_earlier_one(gate):
    gate.board.late_error = ApiStatusError("admission says no", status=422)
    change = gate.run_change(gate.request_apply(NAMESPACE, build_creation("a"), build_creation("b")))
    assert (change.state, gate.board.verbs) == ("FAILED", ["create"])
    assert "ConfigMap office/b: " in change.note


def test_a_harm_that_only_the_late_dry_run_shows_stops_the_run(gate):
    spec = {"ports": [{"port": 80}]}
    gate.board.late_fields = {"spec": spec | {"type": "LoadBalancer"}}
    change = gate.run_change(gate.request_apply(NAMESPACE, build_creation("a", "Service", spec=spec)))
    assert (change.state, gate.board.verbs) == ("FAILED", ["create"])
    assert "harm" in change.note


def test_a_write_that_never_arrived_stops_the_later_ones(gate):
    gate.board.fault = "lost before"
    change = gate.run_change(
        gate.request_apply(build_edit_step("new"), build_creation("a", namespace="shop"))
    )
    change = gate.recover_change(change)
    assert (change.state, gate.board.verbs) == ("FAILED", [])


def test_a_resumed_run_assesses_the_objects_that_are_left_and_sends_none_twice(gate):
    gate.board.fault = "lost after"
    change = gate.run_change(gate.request_apply(NAMESPACE, build_creation("a"), build_creation("b")))
    assert change.state == "OUTCOME_UNKNOWN"
    assert (gate.recover_change(change).state, gate.board.verbs) == ("SUCCEEDED", ["create"] * 3)
    assert gate.board.late_names == ["a", "b", "a", "b"]


def test_every_object_is_written_before_one_is_called_failed(gate):
    gate.board.job_condition = "Failed"
    job = build_creation("a", "Job", "shop", spec={"template": {"spec": {"containers": [{"name": "app"}]}}})
    change = gate.run_change(gate.request_apply(job, build_edit_step("new")))
    assert (change.state, change.note) == ("FAILED", "every object was written, but Job shop/a failed")


def test_the_wait_lasts_its_whole_window_under_a_lease_that_is_renewed(gate):
    leases = []

    class PassingTime(Event):
        def wait(self, timeout=None):
            leases.append(gate.change_store.read_row(change.id).lease_until)
            gate.clock.pass_by(seconds=10)
            return False

    change = gate.approve_change(
        gate.request_apply(build_creation("a", "Pod", "shop", spec={"nodeName": "a"}))
    )
    gate.board.landed = lambda key: gate.board.objects[key].update(status=READY)
    window = timedelta(seconds=30)
    executor = gate.another(stable_for=window, verify_within=window, stop=PassingTime())
    assert executor.execute_change(change.id) == "SUCCEEDED"
    assert len(set(leases)) == 3


def test_a_process_that_ends_leaves_the_wait_to_the_next(gate):
    stop = Event()
    gate.board.at_write = stop.set
    change = gate.approve_change(
        gate.request_apply(build_creation("a", "Pod", "shop", spec={"nodeName": "a"}))
    )
    assert gate.another(verify_within=timedelta(hours=1), stop=stop).execute_change(change.id) == "CLAIMED"


def test_a_resumed_run_does_not_verify_again_what_was_done(gate):
    stop = Event()
    pod = build_creation("a", "Pod", "shop", spec={"nodeName": "a"})
    change = gate.approve_change(gate.request_apply(build_edit_step("new"), pod))
    gate.board.landed = lambda key: key[0] == "pods" and stop.set()
    gate.another(verify_within=timedelta(hours=1), stop=stop).execute_change(change.id)
    gate.board.edit("configmaps", "shop", "settings", {"data": {"mode": "newer"}})
    gate.board.edit("pods", "shop", "a", {"status": READY})
    assert gate.recover_change(change).state == "SUCCEEDED"
