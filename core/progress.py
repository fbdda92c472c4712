"""Lets long work say how far it is, to whichever surface started it."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import AbstractContextManager
from contextvars import ContextVar

from interlock.core.context_variables import set_for_block

_LISTENER: ContextVar[Callable[[str], None] | None] = ContextVar("progress", default=None)


def listen_to_progress(listener: Callable[[str], None]) -> AbstractContextManager[None]:
    return set_for_block(_LISTENER, listener)


def report_progress(text: str) -> None:
    """Pass a few words on. They are not redacted, so they must quote nothing from outside."""
    if listener := _LISTENER.get():
        listener(text)
