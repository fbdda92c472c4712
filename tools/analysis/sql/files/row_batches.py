"""Redacts rows in batches, so that memory does not grow with a file.

A batch is redacted with the rows around it, because a secret such as a private key can span rows.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from itertools import chain, pairwise
from typing import TextIO

from interlock.core.cancellation import raise_if_stopped
from interlock.core.errors import BadInput
from interlock.tools.analysis.sql.inputs import MAX_TEXT_BYTES

Rows = list[list[str]]
BATCH_BYTES = 2_000_000
_BYTES_PER_CELL = 20
_NEIGHBOUR_BYTES = 64_000


def iter_lines(stream: TextIO) -> Iterator[str]:
    while line := stream.readline(MAX_TEXT_BYTES + 1):
        if len(line) > MAX_TEXT_BYTES:
            raise BadInput(f"one of its lines has more than {MAX_TEXT_BYTES:,} characters")
        yield line


def iter_batches[RowT](
    rows: Iterable[RowT], measure_row: Callable[[RowT], int], max_bytes: int
) -> Iterator[list[RowT]]:
    batch = []
    byte_count = 0
    for row in rows:
        batch.append(row)
        byte_count += measure_row(row)
        if byte_count >= max_bytes:
            raise_if_stopped()
            yield batch
            batch = []
            byte_count = 0
    if batch:
        yield batch


def iter_overlapping_batches(rows: Iterable[list[str]], max_bytes: int) -> Iterator[tuple[Rows, Rows, Rows]]:
    """Yield the rows just before each batch, the batch, and the rows just after it."""
    earlier_rows: Rows = []
    for batch, next_batch in pairwise(chain(iter_batches(rows, _measure_row, max_bytes), [Rows()])):
        yield earlier_rows, batch, _take_neighbours(next_batch)
        earlier_rows = _take_neighbours(reversed(batch))[::-1]


def _take_neighbours(rows: Iterable[list[str]]) -> Rows:
    return next(iter_batches(rows, _measure_row, _NEIGHBOUR_BYTES), [])


def _measure_row(row: list[str]) -> int:
    return len("".join(row)) + _BYTES_PER_CELL * (len(row) + 1)
