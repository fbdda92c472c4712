"""The background worker for changes.

It previews requests, executes approved changes, recovers interrupted runs and closes expired and outdated ones.

Several processes can safely run a pass at the same time, and a pass can safely be interrupted. Every step is
a conditional state transition in the change store.

Guarantee: a cluster that does not answer delays no other. A pass itself reads only the database. Whatever asks a
cluster is a task, and each cluster has its own threads and writer slots.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial

from interlock.approvals.clusters.actions.end_change import END_ACTION
from interlock.approvals.gate.execution.executor import Executor
from interlock.approvals.gate.review.workflow import ApprovalWorkflow
from interlock.approvals.gate.rules.checks import NoAnswer, RetryLater
from interlock.approvals.gate.rules.signed_return import MAX_LATENESS, compute_retry_delay
from interlock.approvals.gate.states import State, TransitionNotAllowed
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.slots import SlotPool

MAX_PARALLEL_CHANGES = 4
"""How many changes one process checks and writes at once in a cluster. A change that waits gives up its slot."""
_MAX_THREADS_PER_CLUSTER = 256

log = logging.getLogger(__name__)


Step = Callable[[], object]
TaskStarter = Callable[[str, str, Step], None]
"""Starts a step for a cluster, under a name."""


@dataclass
class _Lane:
    """The running tasks of one cluster."""

    threads: dict[str, threading.Thread] = field(default_factory=dict)
    writer_slots: SlotPool = field(default_factory=lambda: SlotPool(MAX_PARALLEL_CHANGES))


@dataclass(frozen=True)
class _Retry:
    failure_count: int
    at: datetime


class Worker:
    """A background thread that processes pending changes in repeated passes."""

    def __init__(
        self,
        change_store: ChangeStore,
        workflow: ApprovalWorkflow,
        executor: Executor,
        *,
        poll_seconds: float,
        stop_event: threading.Event,
        wake_event: threading.Event,
    ) -> None:
        """Create the worker without starting it.

        `change_store` holds the changes. `workflow` previews requests and expires old changes. `executor`
        executes approved changes.

        `poll_seconds` is the time between two passes. `stop_event` is set when the process ends. `wake_event`
        is set when there is work to do before the next pass.
        """
        self._change_store = change_store
        self._workflow = workflow
        self._executor = executor
        self._poll_seconds = poll_seconds
        self._stop_event = stop_event
        self._wake_event = wake_event
        self._thread: threading.Thread | None = None
        self._lanes: dict[str, _Lane] = {}
        self._retries: dict[str, _Retry] = {}
        """The returns whose cluster did not answer, by id."""
        self._problems: list[str] = []

    @property
    def problem(self) -> str:
        """The errors of the last pass, or an empty string if there were none."""
        return "; ".join(self._problems)

    def start(self) -> None:
        """Start the background thread."""
        self._thread = threading.Thread(target=self._run_passes_until_stopped, name="approvals", daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Stop the worker between two steps. Unfinished work is left in a state from which it can be resumed."""
        self._stop_event.set()
        self._wake_event.set()
        if self._thread:
            self._thread.join()

    def run_single_pass(self) -> None:
        """Run one pass in this thread, with its tasks one after another."""
        self._run_pass(lambda _cluster, _name, step: self._run_step(step))

    def _run_passes_until_stopped(self) -> None:
        while not self._stop_event.is_set():
            self._run_pass(self._start_task_unless_running)
            self._wake_event.wait(self._poll_seconds)
            self._wake_event.clear()
        for lane in self._lanes.values():
            for thread in lane.threads.values():
                thread.join()

    def _run_pass(self, start_task: TaskStarter) -> None:
        self._problems = []
        self._run_step(self._workflow.close_invalid_changes)
        self._run_step(self._workflow.report_overdue_reviews)
        self._run_step(partial(self._start_tasks, start_task))

    def _start_tasks(self, start_task: TaskStarter) -> None:
        self._forget_finished_work()
        due_ends = self._change_store.list_ending_changes(due_by=self._change_store.clock.now())
        for cluster in sorted({row.cluster for row in due_ends} | self._collect_clusters("REQUESTED")):
            start_task(cluster, "prepare", partial(self._prepare_changes, cluster))
        # A drain can take hours, so each change is a task of its own.
        for row in reversed(self._change_store.list_changes_in_states({"APPROVED"})):
            if not self._stop_event.is_set():
                writer_slots = self._lanes.setdefault(row.cluster, _Lane()).writer_slots
                start_task(row.cluster, row.id, partial(self._execute_change, row, writer_slots))
        for cluster in sorted(self._collect_clusters("CLAIMED", "OUTCOME_UNKNOWN")):
            start_task(cluster, "recover", partial(self._executor.recover_abandoned_changes, cluster))
        for cluster in sorted(self._collect_clusters("PROPOSED")):
            start_task(
                cluster, "outdated", partial(self._executor.outdated_proposals.close_outdated, cluster)
            )

    def _collect_clusters(self, *states: State) -> set[str]:
        return {row.cluster for row in self._change_store.list_changes_in_states(states)}

    def _prepare_changes(self, cluster: str) -> None:
        """Request the returns that are due, and preview all requests."""
        self._run_step(partial(self._workflow.end_schedule.advance_due_ends, cluster))
        for row in reversed(self._change_store.list_changes_in_states({"REQUESTED"})):
            if row.cluster == cluster and not self._stop_event.is_set():
                self._run_step(partial(self._try_with_back_off, self._workflow.create_proposal, row))

    def _execute_change(self, row: ChangeRow, writer_slots: SlotPool) -> None:
        with writer_slots.hold_slot():
            self._try_with_back_off(self._executor.execute_change, row)
        self._wake_event.set()  # Another change may wait for its turn.

    def _try_with_back_off(self, advance_change: Callable[[str], object], row: ChangeRow) -> None:
        """Nobody watches a return, so it must not press a busy server for an hour. Other changes go on at once."""
        clock = self._change_store.clock
        retry = self._retries.get(row.id)
        if retry and clock.now() < retry.at:
            raise RetryLater("its cluster did not answer")
        try:
            advance_change(row.id)
        except Unreachable, NoAnswer:
            if row.request_fields.get_text("action") == END_ACTION:
                failure_count = retry.failure_count + 1 if retry else 1
                self._retries[row.id] = _Retry(
                    failure_count, clock.now() + compute_retry_delay(failure_count)
                )
            raise

    def _start_task_unless_running(self, cluster: str, name: str, step: Step) -> None:
        threads = self._lanes.setdefault(cluster, _Lane()).threads
        if name not in threads and len(threads) < _MAX_THREADS_PER_CLUSTER:
            thread = threading.Thread(
                target=self._run_step, args=(step,), name="approvals-task", daemon=False
            )
            thread.start()
            threads[name] = thread

    def _forget_finished_work(self) -> None:
        for lane in self._lanes.values():
            lane.threads = {name: thread for name, thread in lane.threads.items() if thread.is_alive()}
        self._lanes = {cluster: lane for cluster, lane in self._lanes.items() if lane.threads}
        for change_id, retry in self._retries.copy().items():
            if retry.at + MAX_LATENESS < self._change_store.clock.now():
                del self._retries[change_id]

    def _run_step(self, step: Step) -> None:
        try:
            step()
        except TransitionNotAllowed, RetryLater:
            pass  # Another worker did this step first, or the step may not run yet.
        except InterlockError as error:
            self._problems.append(error.message)
            log.error("a step of the approvals failed", extra={"error": error.message})
        except Exception as error:  # A bug must not stop the thread that expires and recovers changes.
            log.exception("a step of the approvals failed")
            function = step.func if isinstance(step, partial) else step
            self._problems.append(f"{type(error).__name__} in {function.__name__}")
