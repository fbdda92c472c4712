"""Keeps one refused or malformed reply from ending a call that reads several things."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import UnknownShape
from interlock.tools.sources.platforms.shapes import Found


@contextmanager
def wrap_parsing_errors() -> Iterator[None]:
    """Raise an InterlockError for a reply of an unexpected shape.

    The message has only the type of the error, because its text can quote a secret in the reply.
    """
    try:
        yield
    except (ValueError, TypeError, LookupError, AttributeError, OverflowError) as error:
        raise UnknownShape(f"Interlock could not parse the reply ({type(error).__name__})") from None


def read_or_state_limit[T](subject: str, read: Callable[[], Found[T]]) -> Found[T]:
    """Return the result of `read`. If it fails, return a limit with the subject and the reason."""
    try:
        with wrap_parsing_errors():
            return read()
    except InterlockError as error:
        reason = "; ".join(filter(None, (error.message, error.hint)))
        return Found((), (f"{subject} ({reason})",))
