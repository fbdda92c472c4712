"""Reports the typing mistakes of a file: a start warns of them, and a check refuses them.

A repeated key is refused wherever its file is read.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache

from interlock.core.errors import BadInput

_collected_mistakes: ContextVar[list[str] | None] = ContextVar("collected_mistakes", default=None)


class RepeatedKey(BadInput):
    """A file has a key twice in one mapping. The message names the file, the lines and the key."""

    def __init__(self, message: str) -> None:
        super().__init__(message, hint="join the values under one key, so that no restriction is lost")


def report_mistakes(mistakes: Iterable[str]) -> None:
    """Warn of each mistake once in this process, unless `collect_mistakes` takes it."""
    if _collected_mistakes.get() is not None:
        add_to_collected_mistakes(mistakes)
        return
    for mistake in mistakes:
        _warn_once(mistake)


def add_to_collected_mistakes(mistakes: Iterable[str]) -> None:
    """Pass the mistakes to `collect_mistakes`, so that a check sees those of a file that its caller skips."""
    collected_mistakes = _collected_mistakes.get()
    for mistake in mistakes:
        if collected_mistakes is not None and mistake not in collected_mistakes:
            collected_mistakes.append(mistake)


@contextmanager
def collect_mistakes() -> Iterator[list[str]]:
    """Yield a list that takes the mistakes of every file that the block reads."""
    mistakes: list[str] = []
    token = _collected_mistakes.set(mistakes)
    try:
        yield mistakes
    finally:
        _collected_mistakes.reset(token)


@contextmanager
def refuse_mistakes() -> Iterator[None]:
    """Raise BadInput after the block if a file that it reads has a mistake."""
    try:
        with collect_mistakes() as mistakes:
            yield
    except RepeatedKey:
        raise
    except BadInput:
        report_mistakes(mistakes)  # One of them may be the cause of this error.
        raise
    if mistakes:
        raise BadInput("\n".join(mistakes))


@lru_cache(maxsize=1024)
def _warn_once(mistake: str) -> None:
    import logging

    logger = logging.getLogger("interlock.files")
    if logger.hasHandlers():
        logger.warning("%s", mistake)
    else:
        sys.stderr.write(f"warning: {mistake}\n")
