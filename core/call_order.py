"""Applies the side effects of parallel calls in call order, whichever call ends first.

Each parallel call runs in a `Branch`. An effect whose order matters, such as numbering evidence, waits in its
branch until the branch is merged. The outcome is then the same as if the calls had run one after another.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar

from interlock.core.context_variables import set_for_block

_CURRENT_BRANCH: ContextVar[Branch | None] = ContextVar("branch", default=None)


class Branch:
    """The deferred effects of one parallel call. With `previous`, it merges only after that branch."""

    def __init__(self, previous: Branch | None = None) -> None:
        self._parent = get_current_branch()
        self._previous = previous
        self._effects: list[tuple[Callable[[], None], Branch | None]] = []
        self._merged = threading.Event()

    def defer_effects(self) -> AbstractContextManager[None]:
        """Run the block in this branch. Whoever takes its result calls `merge`."""
        return set_for_block(_CURRENT_BRANCH, self)

    @contextmanager
    def run_and_merge(self) -> Iterator[None]:
        """Run the block in this branch, then merge it, also after an error."""
        try:
            with self.defer_effects():
                yield
        finally:
            self.merge()

    def wait_for_previous(self) -> None:
        if self._previous:
            self._previous._merged.wait()

    def merge(self) -> None:
        """Wait for the previous branch, then pass the effects to the caller's branch, or apply them."""
        self.wait_for_previous()
        caller = get_current_branch()
        target = self._parent if caller is self else caller
        try:
            for effect, owner in self._effects:
                _apply_or_defer(effect, owner, target)
        finally:
            self._effects.clear()
            self._merged.set()


def create_ordered_branches(count: int) -> list[Branch]:
    """Return branches for calls whose threads a library starts, in this order.

    Every branch must be merged, because the later ones wait for it.
    """
    branches: list[Branch] = []
    previous = None
    for _ in range(count):
        previous = Branch(previous)
        branches.append(previous)
    return branches


def get_current_branch() -> Branch | None:
    """Return the branch of the running code, or None outside parallel calls."""
    return _CURRENT_BRANCH.get()


def apply_in_call_order(effect: Callable[[], None], owner: Branch | None) -> None:
    """Apply an effect once the running branch is merged into `owner`, the branch that created its target."""
    _apply_or_defer(effect, owner, get_current_branch())


def _apply_or_defer(effect: Callable[[], None], owner: Branch | None, branch: Branch | None) -> None:
    if branch is None or branch is owner:
        effect()
    elif branch._merged.is_set():
        _apply_or_defer(effect, owner, branch._parent)
    else:
        branch._effects.append((effect, owner))
