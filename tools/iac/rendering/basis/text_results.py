"""Computes each function of a text once in a comparison, whose environments and sides share most of their texts.

The texts can hold secrets, so they are kept only in memory, and only until the comparison ends.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import wraps
from typing import Concatenate, cast

from interlock.core.context_variables import set_for_block

_MAX_BYTES = 50_000_000
_ENTRY_BYTES = 300


class _TextResults:
    """Starts anew when it is full. Two threads may compute the same result."""

    def __init__(self) -> None:
        self._results_by_text: dict[str | bytes, dict[object, object]] = {}
        self._byte_count = 0

    def find_or_compute[ResultT](
        self, text: str | bytes, call: object, compute: Callable[[], ResultT]
    ) -> ResultT:
        if self._byte_count > _MAX_BYTES:
            self._results_by_text = {}
            self._byte_count = 0
        results = self._results_by_text.setdefault(text, {})
        if call in results:
            return cast(ResultT, results[call])
        result = compute()
        self._byte_count += _ENTRY_BYTES
        if not results:
            self._byte_count += len(text)
        if isinstance(result, str | bytes) and result is not text:
            self._byte_count += len(result)
        results[call] = result
        return result


_RESULTS: ContextVar[_TextResults | None] = ContextVar("text_results", default=None)


@contextmanager
def share_text_results() -> Iterator[None]:
    """Keep the results of the functions with `reuse_result` until the block ends."""
    with set_for_block(_RESULTS, _TextResults()):
        yield


def reuse_result[TextT: str | bytes, **Parameters, ResultT](
    function: Callable[Concatenate[TextT, Parameters], ResultT],
) -> Callable[Concatenate[TextT, Parameters], ResultT]:
    """Mark a pure function of a text. Its result must be immutable, and either small or a text."""

    @wraps(function)
    def find_result(text: TextT, /, *args: Parameters.args, **kwargs: Parameters.kwargs) -> ResultT:
        results = _RESULTS.get()
        if results is None:
            return function(text, *args, **kwargs)
        call = (function, args, *kwargs.items())
        return results.find_or_compute(text, call, lambda: function(text, *args, **kwargs))

    return find_result
