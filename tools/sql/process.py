"""Starts the engine of a query in a sandbox.

Guarantee: the engine has no network and no file but code, and never runs unconfined. One query at a time reads and
computes, so ten people who ask at once need the memory of one.
"""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import cache, wraps

from interlock.core.cancellation import raise_if_stopped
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
from interlock.tools.sql.messages import MAX_CPU_SECONDS, EngineAnswer

MAX_PROCESS_BYTES = 480_000_000
MAX_QUEUE_SECONDS = 600
_ENGINE_FUNCTION = "interlock.tools.sql.engine.run:run_query"
_MEMORY_BUDGET = threading.Lock()


@cache
def can_run_engine() -> bool:
    """The answer holds for the life of the process, because a model's list of tools must not change."""
    return not find_confinement_problem()


def run_engine(handlers: Sequence[Handler], **arguments: object) -> EngineAnswer:
    if problem := find_confinement_problem():
        raise NotServed(f"SQL runs only in a sandbox: {problem}", hint="`interlock doctor` names the remedy")
    hint = "check the conditions of the query's joins, or read fewer columns, namespaces or minutes"
    caller = ConfinedCaller(_run_confined_process, failure_hint=hint)
    read_errors: list[InterlockError] = []
    handlers = [_record_errors(handler, read_errors) for handler in handlers]
    with _hold_memory_budget():
        try:
            return caller.call_function(_ENGINE_FUNCTION, EngineAnswer, handlers, **arguments)
        except InterlockError as error:
            raise next(iter(read_errors), error) from None


def _record_errors(handler: Handler, errors: list[InterlockError]) -> Handler:
    """The engine sends back only an error's text, so a refusal of the policy would lose its type."""

    @wraps(handler)
    def call_handler(**arguments: object) -> object:
        try:
            return handler(**arguments)
        except InterlockError as error:
            errors.append(error)
            raise

    return call_handler


@contextmanager
def _hold_memory_budget() -> Iterator[None]:
    deadline = time.monotonic() + MAX_QUEUE_SECONDS
    if _MEMORY_BUDGET.locked():
        report_progress("waiting for another query")
    while not _MEMORY_BUDGET.acquire(timeout=0.5):
        raise_if_stopped()
        if time.monotonic() > deadline:
            raise NotServed(f"other queries ran for {MAX_QUEUE_SECONDS} seconds", hint="ask again later")
    try:
        yield
    finally:
        _MEMORY_BUDGET.release()


def _run_confined_process(descriptor: int) -> None:
    sandbox = replace(build_python_sandbox(), used_memory=MAX_PROCESS_BYTES)
    finished = run_python(ANSWER_SCRIPT.format(descriptor=descriptor), sandbox, (descriptor,))
    if abs(finished.code) % 128 in (signal.SIGPROF, signal.SIGALRM):
        raise InterlockError(f"a query may compute for {MAX_CPU_SECONDS} seconds")
    raise_if_failed(finished)
