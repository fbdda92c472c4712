"""Starts the engine of a query in a sandbox.

Guarantee: the engine has no network and no file but code, and never runs unconfined. One engine runs at a time, so ten
people who ask at once need the memory of one. If a query reads for long while another waits, its engine ends. The
read goes on, and a new engine gets its result.

One query of `logs` and two other queries can read at once. Without a sandbox, a model gets the simpler
counting tools instead.
"""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import cache, partial, wraps

from interlock.core.cancellation import BackgroundCall, raise_if_stopped
from interlock.core.errors import InterlockError, NotServed
from interlock.core.process.confined_calls import ConfinedCaller, Handler
from interlock.core.process.confined_python import (
    ANSWER_SCRIPT,
    build_python_sandbox,
    find_confinement_problem,
    raise_if_failed,
    run_python,
)
from interlock.core.progress import report_progress
from interlock.tools.analysis.sql.messages import MAX_CPU_SECONDS, EngineAnswer

MAX_PROCESS_BYTES = 480_000_000
MAX_QUEUE_SECONDS = 600
_ENGINE_FUNCTION = "interlock.tools.analysis.sql.engine.run:run_query"
_SLOW_READ_SECONDS = 2.0


class QueryLimit:
    """Limits how many queries of this process do one thing at once."""

    def __init__(self, capacity: int) -> None:
        self._semaphore = threading.Semaphore(capacity)
        self.waiting_threads: set[int] = set()

    @contextmanager
    def hold_place(self) -> Iterator[None]:
        if not self._semaphore.acquire(blocking=False):
            self._wait_for_place()
        try:
            yield
        finally:
            self._semaphore.release()

    def _wait_for_place(self) -> None:
        deadline = time.monotonic() + MAX_QUEUE_SECONDS
        report_progress("waiting for another query")
        self.waiting_threads.add(threading.get_ident())
        try:
            while not self._semaphore.acquire(timeout=0.5):
                raise_if_stopped()
                if time.monotonic() > deadline:
                    raise NotServed(
                        f"other queries ran for {MAX_QUEUE_SECONDS} seconds", hint="ask again later"
                    )
        finally:
            self.waiting_threads.remove(threading.get_ident())


_ENGINES = QueryLimit(1)


class _EngineNeeded(Exception):
    """Another query needs the engine while this one reads."""


@cache
def can_run_engine() -> bool:
    """The answer holds for the life of the process, because a model's list of tools must not change."""
    return not find_confinement_problem()


def run_engine(
    open_table: Handler, read_tables: Handler, max_cpu_seconds: float = MAX_CPU_SECONDS, **arguments: object
) -> EngineAnswer:
    """Run a query. Each table is opened and read once, even if the engine starts again."""
    if problem := find_confinement_problem():
        raise NotServed(f"SQL runs only in a sandbox: {problem}", hint="`interlock doctor` names the remedy")
    hint = "check the conditions of the query's joins, or read fewer columns, namespaces or minutes"
    caller = ConfinedCaller(
        partial(_run_confined_process, max_cpu_seconds=max_cpu_seconds), failure_hint=hint
    )
    reads = _QueryReads()
    handlers = [reads.wrap_handler(open_table, is_last=False), reads.wrap_handler(read_tables, is_last=True)]
    try:
        while True:
            with suppress(_EngineNeeded), _ENGINES.hold_place():
                return caller.call_function(
                    _ENGINE_FUNCTION, EngineAnswer, handlers, max_cpu_seconds=max_cpu_seconds, **arguments
                )
            reads.finish_calls()
    except InterlockError as error:
        raise reads.error or error from None
    finally:
        reads.cancel_calls()


class _QueryReads:
    """Runs the handlers of one query in the background, so that they outlive its engine."""

    def __init__(self) -> None:
        self._calls: dict[tuple[Handler, object], BackgroundCall[object]] = {}
        self.error: InterlockError | None = None
        """The engine sends back only an error's text, so a refusal of the policy would lose its type."""

    def wrap_handler(self, handler: Handler, *, is_last: bool) -> Handler:
        @wraps(handler)
        def call_handler(**arguments: object) -> object:
            key = (handler, arguments.get("name"))
            if key not in self._calls:
                self._calls[key] = BackgroundCall(lambda: handler(**arguments))
            call = self._calls[key]
            while not call.wait(_SLOW_READ_SECONDS):
                if _ENGINES.waiting_threads:
                    raise _EngineNeeded
            if is_last:
                del self._calls[key]  # the rows must not take memory here while the engine computes
            return self._take_result(call)

        return call_handler

    def finish_calls(self) -> None:
        for call in self._calls.values():
            self._take_result(call)

    def cancel_calls(self) -> None:
        for call in self._calls.values():
            call.cancel()
            call.wait()

    def _take_result(self, call: BackgroundCall[object]) -> object:
        try:
            return call.take_result()
        except InterlockError as error:
            self.error = self.error or error
            raise


def _run_confined_process(descriptor: int, max_cpu_seconds: float) -> None:
    sandbox = replace(build_python_sandbox(), used_memory=MAX_PROCESS_BYTES)
    finished = run_python(ANSWER_SCRIPT.format(descriptor=descriptor), sandbox, (descriptor,))
    if abs(finished.code) % 128 in (signal.SIGPROF, signal.SIGALRM):
        raise InterlockError(f"a query may compute for {max_cpu_seconds:g} seconds")
    raise_if_failed(finished)
