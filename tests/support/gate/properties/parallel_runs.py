"""Property: changes that run at the same time leave what they would leave in some serial order.

The first executor is held at one of its reads or writes. Meanwhile a second executor tries the other changes.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from functools import cache
from itertools import permutations
from random import Random

from interlock.approvals.gate.rules.checks import RetryLater
from tests.approvals.tasks.gate import build_step
from tests.support.gate.action_cases import WEB
from tests.support.gate.board import Writes
from tests.support.gate.properties.shop import (
    AMOUNTS,
    DEPLOYMENTS,
    POLICIES,
    CaseResult,
    build_edit,
    open_shop,
    wrap_in_steps,
)

_MAX_HOLD_SECONDS = 10
"""Passes only if the second executor waits for the first, which must then go on."""


def check_parallel_run(open_store, seed):
    random = Random(seed)
    requests = _draw_requests(random, seed)

    points, outcome_in_request_order = _run_and_list_points(open_store, requests)

    @cache
    def run_in_order(order):
        if list(order) == sorted(order):
            return outcome_in_request_order
        with open_shop(open_store) as shop:
            changes = _approve_requests(shop, requests)
            _execute_changes(shop, [changes[index] for index in order])
            return _read_outcome(shop, changes)

    held_indexes = {index for index, point in enumerate(points) if point == "write"}
    if not held_indexes:
        return CaseResult(is_compared=False)
    held_indexes.add(random.randrange(len(points)))
    for index in sorted(held_indexes):
        outcome = _run_in_parallel(open_store, requests, index)
        serial_outcomes = map(run_in_order, permutations(range(len(requests))))
        if outcome not in serial_outcomes:
            violation = (
                f"held at point {index}, a {points[index]}: no order gives {outcome[0]} for {requests}"
            )
            return CaseResult(is_compared=True, violation=violation)
    return CaseResult(is_compared=True)


def _draw_requests(random, seed):
    draws = (_draw_policy_requests, _draw_workload_requests, _draw_reference_requests, _draw_amount_requests)
    requests = draws[seed % len(draws)](random)
    if random.random() < 0.3:
        requests[0] = wrap_in_steps(requests[0])
    random.shuffle(requests)
    if random.random() < 0.3:
        requests.append(build_step("scale", namespace="office", **WEB, replicas=4))
    return requests


def _draw_policy_requests(random):
    """Take the pods out of each of two policies that cover each other."""
    requests = []
    for name in ("first", "second"):
        deletion = build_step("delete-object", kind=POLICIES, name=name)
        narrowing = build_edit(POLICIES, name, podSelector={"matchLabels": {"app": "api"}})
        requests.append(random.choice([deletion, narrowing]))
    return requests


def _draw_workload_requests(random):
    requests = [
        build_step("scale", **WEB, replicas=random.randint(1, 23)),
        build_step("set-image", **WEB, container="app", image="web:3"),
        build_step("set-resources", **WEB, container="app", limits={"memory": "6Gi"}),
        build_step("label", **WEB, labels={"team": "payments"}),
        build_step("rollout-pause", name="web"),
        build_edit(DEPLOYMENTS, "web", replicas=random.randint(25, 48)),
    ]
    return random.sample(requests, 2)


def _draw_reference_requests(random):
    """Delete a ConfigMap, and make a workload use it."""
    container = {"name": "app", "envFrom": [{"configMapRef": {"name": "settings"}}]}
    edit = build_edit(
        DEPLOYMENTS, random.choice(["web", "api"]), template={"spec": {"containers": [container]}}
    )
    return [edit, build_step("delete-object", kind="ConfigMap", name="settings")]


def _draw_amount_requests(random):
    amounts = random.sample(AMOUNTS, 2)
    return [random.choice(amount.build_requests(amount.draw_value(random))) for amount in amounts]


def _approve_requests(shop, requests):
    changes = [shop.request_action(request) for request in requests]
    for change in changes:
        if shop.state(change) == "PROPOSED":
            shop.approve_change(change)
    return changes


def _execute_changes(shop, changes, **executor_options):
    executor = shop.another(**executor_options)
    for change in changes:
        if shop.state(change) == "APPROVED":
            with suppress(RetryLater):
                executor.execute_change(change.id)


class _ReportingWrites:
    """Reports each write before it takes the lock of the cluster in memory."""

    def __init__(self, board):
        self._board = board

    def close(self):
        pass

    def __getattr__(self, verb):
        def send_write(*args, **options):
            self._board.reached("write")
            return getattr(Writes(self._board), verb)(*args, **options)

        return send_write


def _execute_with_callback(shop, change, on_point):
    def report_point(point):
        if point in ("read", "write"):
            on_point(point)

    shop.board.reached = report_point
    _execute_changes(shop, [change], mutator=lambda credentials: _ReportingWrites(shop.board))


def _run_and_list_points(open_store, requests):
    """Run the changes in their order. Return the points that the first one passes, and the outcome."""
    points = []
    with open_shop(open_store) as shop:
        changes = _approve_requests(shop, requests)
        _execute_with_callback(shop, changes[0], points.append)
        shop.board.reached = lambda point: None
        _execute_changes(shop, changes[1:])
        return points, _read_outcome(shop, changes)


def _run_in_parallel(open_store, requests, held_index):
    with open_shop(open_store) as shop, ThreadPoolExecutor(1) as pool:
        changes = _approve_requests(shop, requests)
        passed_points = []
        second_runs = []

        def hold_first_executor(point):
            passed_points.append(point)
            if len(passed_points) == held_index + 1:
                second_runs.append(pool.submit(_execute_changes, shop, changes[1:]))
                wait(second_runs, timeout=_MAX_HOLD_SECONDS)

        _execute_with_callback(shop, changes[0], hold_first_executor)
        second_runs[0].result()
        _execute_changes(shop, changes)  # A worker's next pass takes what had to wait.
        return _read_outcome(shop, changes)


def _read_outcome(shop, changes):
    states = [shop.state(change) for change in changes]
    return states, shop.read_contents()
