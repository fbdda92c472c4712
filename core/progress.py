"""Lets long work say how far it is, to whichever surface started it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

_LISTENER: ContextVar[Callable[[str], None] | None] = ContextVar("progress", default=None)


@contextmanager
def listen_to_progress(listener: Callable[[str], None]) -> Iterator[None]:
    token = _LISTENER.set(listener)
    try:
        yield
    finally:
        _LISTENER.reset(token)


def report_progress(text: str) -> None:
    """Pass a few words on. They are not redacted, so they must quote nothing from outside."""
    if listener := _LISTENER.get():
        listener(text)
