"""Sets a context variable for one block."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TypeVar

_ValueT = TypeVar("_ValueT")


@contextmanager
def set_for_block[ValueT](variable: ContextVar[_ValueT], value: _ValueT) -> Iterator[None]:
    token = variable.set(value)
    try:
        yield
    finally:
        variable.reset(token)
