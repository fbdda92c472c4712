"""Cancels work that runs in a thread.

A context variable carries a stop flag, which is checked while sleeping and while reading from a backend.

Guarantee: once the flag is set, the next read from a backend, or the next chunk of a running read, raises
`Stopped`.

`Stopped` is deliberately not an InterlockError. Code that continues when one source fails must not continue
when nobody waits for the result.
"""

from __future__ import annotations

import math
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from contextvars import ContextVar, copy_context

from interlock.core.call_order import Branch
from interlock.core.context_variables import set_for_block
from interlock.core.errors import InterlockError


class Stopped(Exception):
    """The work was cancelled because nobody waits for its result any more."""


class Stop:
    """A signal that asks running work to stop."""

    def __init__(self) -> None:
        self._event = threading.Event()
        self._lock = threading.Lock()
        self._abort_callbacks: list[Callable[[], None]] = []

    def set(self) -> None:
        """Set the signal.

        Reads that wait on a socket are aborted, and all other work stops at its next check.
        """
        with self._lock:
            self._event.set()
            abort_callbacks, self._abort_callbacks = self._abort_callbacks, []
        for abort in abort_callbacks:
            abort()

    def raise_if_set(self) -> None:
        """Raise Stopped if the signal is set."""
        if self._event.is_set():
            raise Stopped

    def wait(self, seconds: float) -> None:
        """Sleep for `seconds`. Raises Stopped as soon as the signal is set."""
        self._event.wait(seconds)
        self.raise_if_set()

    @contextmanager
    def register_abort_callback(self, abort: Callable[[], None]) -> Iterator[None]:
        """Call `abort` if the signal is set while the block runs.

        Raises Stopped, without running the block, if the signal is already set.
        """
        with self._lock:
            self._abort_callbacks.append(abort)
        try:
            self.raise_if_set()
            yield
        finally:
            with self._lock:
                if abort in self._abort_callbacks:
                    self._abort_callbacks.remove(abort)


_CURRENT_STOP: ContextVar[Stop | None] = ContextVar("stop", default=None)
_CURRENT_POLL: ContextVar[Callable[[], None] | None] = ContextVar("stop_poll", default=None)


def use_stop_signal(stop: Stop) -> AbstractContextManager[None]:
    """Make `stop` the current stop signal inside the block and in threads that inherit its context."""
    return set_for_block(_CURRENT_STOP, stop)


def get_current_stop_signal() -> Stop | None:
    """Return the stop signal of the running work, or None if it has none."""
    return _CURRENT_STOP.get()


def sleep_unless_stopped(seconds: float) -> None:
    """Sleep for `seconds`.

    Raises Stopped as soon as the running work is cancelled.
    """
    (get_current_stop_signal() or Stop()).wait(seconds)


def map_in_threads[T, R](function: Callable[[T], R], items: Iterable[T], max_workers: int) -> list[R]:
    """Call `function` on each item in parallel, and return the results in order.

    At most `max_workers` threads run at once, and they inherit the caller's context. Ctrl-C stops them all.
    Evidence that they read is numbered in the order of the items.
    """
    from concurrent.futures import ThreadPoolExecutor

    def call_in_branch(branch: Branch, argument: T) -> R:
        with branch.defer_effects():
            return function(argument)

    calls = [(Branch(), argument) for argument in items]
    stop = get_current_stop_signal() or Stop()
    try:
        with use_stop_signal(stop), ThreadPoolExecutor(max_workers=max_workers) as pool:
            try:
                futures = [
                    pool.submit(copy_context().run, call_in_branch, branch, argument)
                    for branch, argument in calls
                ]
                return [future.result() for future in futures]
            except KeyboardInterrupt:  # stop the threads first, because leaving the pool waits for them
                stop.set()
                raise
    finally:
        for branch, _ in calls:
            branch.merge()


class BackgroundCall[R]:
    """Runs a function in a thread that inherits the caller's context and stops when the caller is stopped.

    Evidence that the function reads is numbered when the result is taken.
    """

    _result: R

    def __init__(self, function: Callable[[], R]) -> None:
        self._stop = Stop()
        self._branch = Branch()
        self._finished = threading.Event()
        self._error: BaseException | None = None
        threading.Thread(target=copy_context().run, args=(self._run_function, function), daemon=True).start()

    def wait(self, seconds: float | None = None) -> bool:
        """Wait for the function to end, and return whether it has."""
        return self._finished.wait(seconds)

    def take_result(self) -> R:
        """Wait for the function, and return its result or raise its error."""
        try:
            self.wait()
        except KeyboardInterrupt:
            self.cancel()
            raise
        self._branch.merge()
        return self.peek_result()

    def peek_result(self) -> R:
        """Like `take_result`, but leave the numbering of the evidence to whoever takes the result."""
        self.wait()
        if self._error:
            raise self._error
        return self._result

    def cancel(self) -> None:
        """Ask the function to stop, without waiting for it."""
        self._stop.set()

    def _run_function(self, function: Callable[[], R]) -> None:
        caller_stop = get_current_stop_signal() or Stop()
        try:
            with (
                caller_stop.register_abort_callback(self.cancel),
                use_stop_signal(self._stop),
                self._branch.defer_effects(),
            ):
                self._result = function()
        except BaseException as error:
            self._error = error
        finally:
            self._finished.set()


def call_with_timeout[R](seconds: float, read: Callable[[], R]) -> R:
    """Call `read` and cancel it after `seconds`, which may be infinite.

    Raises TimeoutError if the time runs out, and Stopped if the running work is cancelled first.
    """
    if seconds <= 0:
        raise TimeoutError
    if math.isinf(seconds):
        return read()
    outer_stop, read_stop = get_current_stop_signal() or Stop(), Stop()
    timer = threading.Timer(seconds, read_stop.set)
    timer.daemon = True
    timer.start()
    try:
        with outer_stop.register_abort_callback(read_stop.set), use_stop_signal(read_stop):
            return read()
    except Stopped:
        outer_stop.raise_if_set()
        raise TimeoutError from None
    finally:
        timer.cancel()


def iter_until_stopped[T](steps: Iterable[T]) -> Iterator[T]:
    """Yield the steps of a long computation. Raises Stopped before the first step after a cancellation."""
    for step in steps:
        raise_if_stopped()
        yield step


def raise_if_stopped() -> None:
    """Raise Stopped if the running work has been cancelled."""
    stop = _CURRENT_STOP.get()
    if stop is not None:
        stop.raise_if_set()


@contextmanager
def stop_when(
    should_stop: Callable[[], bool], *, poll_seconds: float, is_poll_needed: Callable[[], bool] = lambda: True
) -> Iterator[None]:
    """Cancel the block's work once `should_stop` holds.

    It is asked by `poll_for_stop`, and at intervals while the cheaper `is_poll_needed` holds.
    """
    outer_stop = get_current_stop_signal() or Stop()
    stop = Stop()
    block_ended = threading.Event()

    def poll_once() -> None:
        stop.raise_if_set()
        if should_stop():
            stop.set()
            raise Stopped

    def poll_periodically() -> None:
        while not block_ended.wait(poll_seconds):
            with suppress(Stopped, InterlockError):
                if is_poll_needed():
                    poll_once()

    poller = threading.Thread(target=poll_periodically, name="stop poll", daemon=True)
    poller.start()
    try:
        with (
            outer_stop.register_abort_callback(stop.set),
            use_stop_signal(stop),
            set_for_block(_CURRENT_POLL, poll_once),
        ):
            yield
    finally:
        block_ended.set()
        poller.join()


def poll_for_stop() -> None:
    """Like `raise_if_stopped`, but ask the condition of `stop_when` now. Call it before a step with an effect."""
    if poll := _CURRENT_POLL.get():
        poll()
    raise_if_stopped()
