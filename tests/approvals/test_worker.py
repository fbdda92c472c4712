"""What follows from requests and decisions without anybody waiting for it, and what conversations are told."""

from __future__ import annotations

import threading
from dataclasses import replace
from datetime import timedelta

from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.record.changes import Change
from interlock.approvals.worker import MAX_PARALLEL_CHANGES, Worker
from interlock.core.errors import Unreachable
from interlock.core.messaging.outbox import Outbox
from tests.support.gate.board import Board, DryRuns
from tests.support.gate.world import World


def test_one_pass_previews_runs_and_ends_what_there_is(world: World) -> None:
    world.waits = True
    asked = world.scale("ana", replicas=1)
    world.waits = False
    approved = world.approved("ana", "ben")
    worker = world.worker()
    worker.run_single_pass()
    assert (world.state(asked), world.state(approved)) == ("PROPOSED", "SUCCEEDED")
    world.clock.pass_by(hours=2)
    worker.run_single_pass()
    assert world.state(asked) == "EXPIRED"
    assert worker.problem == ""


def test_what_goes_wrong_with_one_change_is_told_and_keeps_no_other_waiting(world: World) -> None:
    world.waits = True
    world.scale("ana", replicas=1)
    world.board.down = True
    worker = world.worker()
    worker.run_single_pass()
    assert "does not answer" in worker.problem
    world.board.down = False
    worker.run_single_pass()
    assert worker.problem == ""
    assert world.workflow.list_pending_request_ids() == []


def test_a_fault_of_ours_ends_no_pass(world: World) -> None:
    def broken() -> None:
        raise ZeroDivisionError("a secret")

    world.board.at_write = broken
    change = world.approved("ana")
    worker = world.worker()
    worker.run_single_pass()
    assert "ZeroDivisionError" in worker.problem
    assert "secret" not in worker.problem
    assert world.state(change) == "CLAIMED"


def test_a_running_worker_carries_out_what_is_approved_and_stops_when_told(world: World) -> None:
    done = threading.Event()
    world.board.at_write = done.set
    wake = threading.Event()
    worker = Worker(
        world.change_store,
        world.workflow,
        world.executor,
        poll_seconds=60,
        stop_event=threading.Event(),
        wake_event=wake,
    )
    worker.start()
    change = world.approved("ana")
    wake.set()
    assert done.wait(30)
    worker.stop()
    assert world.state(change) == "SUCCEEDED"


def test_a_change_outside_a_conversation_tells_nobody(world: World) -> None:
    world.approved("ana")
    assert Outbox(world.store).list_undelivered_events() == []


def test_changes_that_wait_for_pods_occupy_no_writer(world: World) -> None:
    namespaces = [f"team{number}" for number in range(MAX_PARALLEL_CHANGES + 1)]
    for namespace in namespaces:
        world.board.workload("web", namespace)
        args = {"cluster": "prod", "namespace": namespace, "kind": "Deployment", "name": "web", "replicas": 4}
        world.say("ben", world.change_client.request_change(world.who("ana"), "scale", args, reason="load"))
    writes = threading.Semaphore(0)
    world.board.slow = True
    world.board.at_write = writes.release
    stop = threading.Event()
    executor = world.another(verify_within=timedelta(minutes=5), stop=stop)
    worker = Worker(
        world.change_store,
        world.workflow,
        executor,
        poll_seconds=60,
        stop_event=stop,
        wake_event=threading.Event(),
    )
    worker.start()
    try:
        assert all(writes.acquire(timeout=30) for _ in namespaces)
        assert len(world.change_store.list_changes_in_states({"CLAIMED"})) == len(namespaces)
    finally:
        worker.stop()


def test_a_silent_cluster_delays_no_preview_and_no_write_in_another(world: World) -> None:
    released, is_written = threading.Event(), threading.Event()
    open_healthy_connection = world.open_connection
    edge = Board(name="edge")

    def open_connection(cluster: str) -> ClusterConnection:
        connection = open_healthy_connection("prod")
        if cluster == "prod":
            return connection
        context = replace(connection.context, cluster_reader=edge)
        return replace(connection, context=context, previewer=DryRuns(edge))

    def request_scale(cluster: str, namespace: str) -> Change:
        args = {
            "cluster": cluster,
            "namespace": namespace,
            "kind": "Deployment",
            "name": "web",
            "replicas": 4,
        }
        return world.change_client.request_change(world.who("ana"), "scale", args, reason="load")

    def answer_late(_point: str) -> None:
        released.wait(60)
        raise Unreachable("the cluster does not answer")

    world.open_connection = open_connection
    for number in range(MAX_PARALLEL_CHANGES + 2):
        edge.workload("web", f"team{number}")
        change = request_scale("edge", f"team{number}")
        if number:  # The first stays proposed, and is checked for being outdated.
            world.say("ben", change)
    world.approved("ana")
    world.board.workload("web", "office")
    world.waits = True
    request_scale("edge", "shop")
    healthy_request = request_scale("prod", "office")
    is_previewed = threading.Event()
    world.audit.observe(lambda record: is_previewed.set() if record.kind == "change.propose" else None)
    world.clock.pass_by(minutes=1)
    edge.reached = answer_late
    world.board.at_write = is_written.set
    worker = world.worker()
    worker.start()
    try:
        assert is_written.wait(30) and is_previewed.wait(30)
        assert world.state(healthy_request) == "PROPOSED"
    finally:
        released.set()
        worker.stop()
