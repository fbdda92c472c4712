"""Interrupts an approved change in each way at each commit, read and write, and compares its record with the cluster."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from itertools import count, product

from interlock.core.errors import InterlockError
from tests.approvals.tasks.gate import (
    TaskGate,
    build_apply,
    build_edit_step,
    build_scale_step,
    build_step,
    build_task_step,
    resolve_resource_type,
)

STEPS = (build_edit_step("new"), build_scale_step(0), build_task_step(), build_scale_step(3))
_APPLIED_STEPS = (
    build_edit_step("new"),
    build_step("create-object", kind="ConfigMap", name="new", fields={"data": {"mode": "new"}}),
    build_step("patch-object", kind="Deployment", name="web", fields={"spec": {"replicas": 5}}),
)
CHANGES = {"edit": STEPS[:1], "task": STEPS[2:3], "steps": STEPS, "apply": _APPLIED_STEPS}
WAYS = ("death", "death, then halt", "stall", "lost before", "lost after", "answered", "outage")


class ProcessDied(BaseException):
    """Ends an executor without letting it record anything."""


def sweep_interruptions(open_store, stride=1):
    """Return the number of changes by final state, and the violations."""
    endings = Counter()
    violations = []
    for offset, (name, way) in enumerate(product(CHANGES, WAYS)):
        for point in count(offset % stride, stride):
            store, folder, close_store = open_store()
            try:
                state = run_trial(TaskGate(store, folder), CHANGES[name], way, point)
            except AssertionError as error:
                state = "violation"
                violations.append(f"{name}, {way} at point {point}: {error}")
            finally:
                close_store()
            if state is None:
                break
            endings[state] += 1
    return endings, violations


def run_trial(gate, steps, way, point):
    """Return the final state, or None if the run ended before the point."""
    change = _request_change(gate, steps)
    gate.approve_change(change)
    sent_stamps = []
    sent_kinds = []
    passed_points = []

    def record_send(verb, key, stamp):
        sent_stamps.append(stamp)
        sent_kinds.append(key[0])

    def interrupt_at_point(name):
        if not _can_interrupt(way, name):
            return
        passed_points.append(name)
        if len(passed_points) == point + 1:
            _interrupt_run(gate, change, way)

    gate.board.left = record_send
    gate.board.reached = gate.store.hook = interrupt_at_point
    with suppress(ProcessDied, InterlockError):
        gate.executor.execute_change(change.id)
    gate.board.reached = gate.store.hook = lambda _: None
    if len(passed_points) <= point:
        return None
    gate.board.down = False
    allowed_count = len(steps)
    if way == "death, then halt":
        gate.workflow.halt_all_changes(gate.who("ana"), "stop")
        allowed_count = len(sent_stamps)
    if gate.state(change) == "APPROVED":
        gate.another().execute_change(change.id)
    change = gate.recover_change(change)
    assert len(set(sent_stamps)) == len(sent_stamps) <= allowed_count, "sent twice, or during a halt"
    assert sent_kinds == [_get_written_resource(step) for step in steps[: len(sent_kinds)]], "out of order"
    assert sent_stamps[:-1] == gate.board.written[: len(sent_stamps[:-1])], "continued after a failure"
    _check_outcome(change, len(gate.board.written), len(steps))
    return change.state


def _request_change(gate, steps):
    if steps is _APPLIED_STEPS:
        return gate.request_action(build_apply(*steps))
    return gate.request_steps(*steps) if len(steps) > 1 else gate.request_action(steps[0])


def _get_written_resource(step):
    return resolve_resource_type(step["args"].get("kind", "Job")).full_name


def _can_interrupt(way, point_name):
    if way.startswith("death"):
        return point_name in ("before commit", "committed", "arriving", "landed")
    return point_name == "committed"


def _interrupt_run(gate, change, way):
    if way.startswith("death"):
        raise ProcessDied
    if way == "stall":
        gate.recover_change(change)
    elif way == "outage":
        gate.board.down = True
    else:
        gate.board.fault = way


def _check_outcome(change, write_count, step_count):
    assert change.state in ("SUCCEEDED", "FAILED", "REVOKED"), f"left {change.state}: {change.note}"
    assert bool(change.outcome and change.outcome.changed) == bool(write_count), "`changed` is wrong"
    assert change.state != "SUCCEEDED" or write_count == step_count, "a false success"
    if step_count > 1 and write_count:
        report = change.outcome.evidence
        assert report.count(": done") + report.count(": made") == write_count, report
