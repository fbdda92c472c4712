"""The background worker for changes.

It previews requests, executes approved changes, recovers interrupted runs and closes expired and outdated ones.

Several processes can safely run a pass at the same time, and a pass can safely be interrupted. Every step is
a conditional state transition in the change store.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from concurrent.futures import Executor as Executing
from concurrent.futures import Future, ThreadPoolExecutor

from interlock.approvals.gate.execution.executor import Executor
from interlock.approvals.gate.review.workflow import ApprovalWorkflow
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.gate.store import ChangeStore
from interlock.core.errors import InterlockError
from interlock.core.slots import SlotPool

MAX_PARALLEL_CHANGES = 4
"""How many changes one process checks and writes at once. A change gives up its slot when it starts to wait."""
_MAX_RUNNING_CHANGES = 256

log = logging.getLogger(__name__)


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
        self._running_tasks: dict[str, Future[None]] = {}
        self._writer_slots = SlotPool(MAX_PARALLEL_CHANGES)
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
        """Run one pass, with its tasks executed one after another."""
        with ThreadPoolExecutor(1) as pool:
            self._process_pending_changes(pool)

    def _run_passes_until_stopped(self) -> None:
        # A drain can take hours, and it must not block other changes from being previewed, executed or
        # expired.
        with ThreadPoolExecutor(_MAX_RUNNING_CHANGES, thread_name_prefix="approvals") as pool:
            while not self._stop_event.is_set():
                self._process_pending_changes(pool)
                self._wake_event.wait(self._poll_seconds)
                self._wake_event.clear()

    def _process_pending_changes(self, pool: Executing) -> None:
        self._problems = []
        self._run_step_and_log_errors(self._workflow.close_invalid_changes)
        self._run_step_and_log_errors(self._workflow.report_overdue_reviews)
        self._run_step_and_log_errors(self._workflow.end_schedule.advance_due_ends)
        self._run_step_and_log_errors(self._preview_waiting_requests)
        self._run_step_and_log_errors(self._start_approved_changes, pool)
        self._submit_task_unless_running(pool, "recover", self._executor.recover_abandoned_changes)
        self._submit_task_unless_running(pool, "outdated", self._executor.outdated_proposals.close_outdated)

    def _preview_waiting_requests(self) -> None:
        for change_id in self._workflow.list_pending_request_ids():
            self._run_step_and_log_errors(self._workflow.create_proposal, change_id)

    def _start_approved_changes(self, pool: Executing) -> None:
        for row in reversed(self._change_store.list_changes_in_states({"APPROVED"})):
            if not self._stop_event.is_set():
                self._submit_task_unless_running(pool, row.id, self._execute_change, row.id)

    def _execute_change(self, change_id: str) -> None:
        with self._writer_slots.hold_slot():
            self._executor.execute_change(change_id)
        self._wake_event.set()  # Another change may wait for its turn.

    def _submit_task_unless_running(
        self, pool: Executing, task_name: str, step: Callable[..., object], *args: object
    ) -> None:
        self._running_tasks = {
            key: future for key, future in self._running_tasks.items() if not future.done()
        }
        if task_name not in self._running_tasks:
            self._running_tasks[task_name] = pool.submit(self._run_step_and_log_errors, step, *args)

    def _run_step_and_log_errors(self, step: Callable[..., object], *args: object) -> None:
        try:
            step(*args)
        except TransitionNotAllowed, RetryLater:
            pass  # Another worker did this step first, or the step may not run yet.
        except InterlockError as error:
            self._problems.append(error.message)
            log.error("a step of the approvals failed", extra={"error": error.message})
        except Exception as error:  # A bug must not stop the thread that expires and recovers changes.
            log.exception("a step of the approvals failed")
            self._problems.append(f"{type(error).__name__} in {getattr(step, '__name__', 'a step')}")
