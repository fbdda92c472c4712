"""A pool of slots that limits how many questions are answered at once.

Threads and coroutines wait in the same queue, in order of arrival. A question gives its slots up while it
waits for a model, and then goes to the front of the queue.
"""

from __future__ import annotations

import asyncio
import threading
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from contextvars import ContextVar

from interlock.core.cancellation import Stopped, raise_if_stopped
from interlock.core.context_variables import set_for_block

_POLL_SECONDS = 0.25
_HELD_SLOTS: ContextVar[tuple[_HeldSlot, ...]] = ContextVar("slots", default=())


class SlotPool:
    """A fixed number of slots. Thread-safe."""

    def __init__(self, capacity: int) -> None:
        self.capacity = capacity
        self.on_free: Callable[[], None] = lambda: None
        self._free_count = capacity
        self._waiters: deque[Future[None]] = deque()
        self._lock = threading.Lock()

    @property
    def free_count(self) -> int:
        """The number of free slots."""
        return self._free_count

    @property
    def waiting_count(self) -> int:
        """The number of callers that are waiting for a slot."""
        return len(self._waiters)

    def acquire_slot(self, timeout_seconds: float) -> bool:
        """Block this thread until a slot is acquired. Return False on timeout."""
        waiter = self._enqueue_slot_request()
        try:
            waiter.result(timeout_seconds)
        except TimeoutError:
            return not self._cancel_slot_request(waiter)
        return True

    async def acquire_slot_async(self, timeout_seconds: float) -> bool:
        """Wait for a slot without blocking a thread. Return False on timeout."""
        waiter = self._enqueue_slot_request()
        try:
            # `wait` does not touch the future when it ends early; `wait_for` would cancel it.
            await asyncio.wait([asyncio.wrap_future(waiter)], timeout=timeout_seconds)
        except asyncio.CancelledError:
            if not self._cancel_slot_request(waiter):
                self.release_slot()
            raise
        return not self._cancel_slot_request(waiter)

    def wait_for_slot(self, *, is_resuming: bool = False) -> None:
        """Block this thread until a slot is acquired. Raises Stopped if the work is cancelled first."""
        waiter = self._enqueue_slot_request(at_front=is_resuming)
        try:
            while not waiter.done():
                raise_if_stopped()
                with suppress(TimeoutError):
                    waiter.result(_POLL_SECONDS)
        except Stopped:
            if not self._cancel_slot_request(waiter):
                self.release_slot()
            raise

    @contextmanager
    def hold_slot(self) -> Iterator[None]:
        """Run the block with a slot, which `release_slots_while_waiting` may give up for a time."""
        with closing(_HeldSlot(self)) as slot, slot.use_in_context():
            yield

    def iter_with_slot[StepT](self, steps: Iterator[StepT]) -> Iterator[StepT]:
        """Do the same as `hold_slot` for an iterator whose steps may run in different threads."""
        with closing(_HeldSlot(self)) as slot:
            while True:
                try:
                    with slot.use_in_context():
                        step = next(steps)
                except StopIteration:
                    return
                yield step

    def release_slot(self) -> None:
        """Release a slot. The first waiter gets it, if there is one."""
        with self._lock:
            if self._waiters:
                self._waiters.popleft().set_result(None)
            else:
                self._free_count += 1
                self.on_free()

    def _enqueue_slot_request(self, *, at_front: bool = False) -> Future[None]:
        waiter: Future[None] = Future()
        with self._lock:
            if self._free_count:
                self._free_count -= 1
                waiter.set_result(None)
            elif at_front:
                self._waiters.appendleft(waiter)
            else:
                self._waiters.append(waiter)
        return waiter

    def _cancel_slot_request(self, waiter: Future[None]) -> bool:
        """Remove the waiter from the queue. Return False if the waiter has already been given a slot."""
        with self._lock:
            if waiter not in self._waiters:
                return False
            self._waiters.remove(waiter)
            return True


class WorkSlots:
    """The limits of one kind of work: `at_once` may compute, and `max_waiting` more may wait for a model.

    The work also counts against the limits of `within`.
    """

    def __init__(self, at_once: int, max_waiting: int = 0, *, within: WorkSlots | None = None) -> None:
        self.pool = SlotPool(at_once)
        self._threads = SlotPool(at_once + max_waiting)
        self._levels: list[WorkSlots] = [self, *within._levels] if within else [self]
        self.outermost = self._levels[-1]
        self._pools: list[SlotPool] = [
            pool for level in self._levels for pool in (level._threads, level.pool)
        ]

    @property
    def free_count(self) -> int:
        return min(pool.free_count for pool in self._pools)

    def reserve_slot(self) -> bool:
        """Take a slot without waiting."""
        if not self.free_count:
            return False
        with ExitStack() as rollback:
            for pool in self._pools:
                if not pool.acquire_slot(0):
                    return False
                rollback.callback(pool.release_slot)
            rollback.pop_all()
        return True

    def cancel_reservation(self) -> None:
        for pool in self._pools:
            pool.release_slot()

    @contextmanager
    def hold_reserved_slot(self) -> Iterator[None]:
        """Do the same as `SlotPool.hold_slot`, with the slot that `reserve_slot` took."""
        with ExitStack() as stack:
            for level in self._levels:
                stack.callback(level._threads.release_slot)
                slot = stack.enter_context(closing(_HeldSlot(level.pool, is_acquired=True)))
                stack.enter_context(slot.use_in_context())
            yield


class _HeldSlot:
    """A question's claim on a slot. One thread may close it while another still waits for the model."""

    def __init__(self, pool: SlotPool, *, is_acquired: bool = False) -> None:
        if not is_acquired:
            pool.wait_for_slot()
        self._pool = pool
        self._lock = threading.Lock()
        self._is_held = True
        self._is_closed = False

    def use_in_context(self) -> AbstractContextManager[None]:
        return set_for_block(_HELD_SLOTS, (*_HELD_SLOTS.get(), self))

    def release(self) -> None:
        with self._lock:
            if self._is_held:
                self._is_held = False
                self._pool.release_slot()

    def resume(self) -> None:
        with self._lock:
            if not self._is_held and not self._is_closed:
                self._pool.wait_for_slot(is_resuming=True)
                self._is_held = True

    def close(self) -> None:
        self._is_closed = True
        self.release()


@contextmanager
def release_slots_while_waiting() -> Iterator[None]:
    """Let other questions use the slots of the running one until the block ends."""
    for slot in _HELD_SLOTS.get():
        slot.release()
    try:
        yield
    finally:
        for slot in _HELD_SLOTS.get():
            slot.resume()


def give_up_slots() -> None:
    """Release the slots of the running work for good."""
    for slot in _HELD_SLOTS.get():
        slot.close()
