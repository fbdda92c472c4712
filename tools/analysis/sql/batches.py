"""Packs the rows of a table for the engine, in compressed batches of JSON."""

from __future__ import annotations

import re
import time
import zlib
from collections.abc import Callable, Iterable, Sequence
from itertools import islice
from string import ascii_letters, digits

from interlock.core.cancellation import raise_if_stopped
from interlock.core.errors import BadInput
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.progress import report_progress

MAX_TABLE_ROWS = 2_000_000
MAX_READ_SECONDS = 300
_MAX_PACKED_BYTES = 100_000_000
_BATCH_BYTES = 500_000
_PROGRESS_ROWS = 100_000
_TO_WIDE = {ord(sign): ord(sign) + 0xFEE0 for sign in ascii_letters + digits}
_TO_PLAIN = {wide: plain for plain, wide in _TO_WIDE.items()}
_MARKER_WORDS_PATTERN = re.compile(
    r"<(?:secret:connection-string#[0-9]{1,12} [a-z0-9]++|secret:[a-z0-9-]*+|card:[a-z]*+"
    r"|(?:secret|card|email|iban)(?=[#>%']))"
)
"""Also matches the start of a marker in a query. A card's last digits and a connection's target stay."""
_MARKER_NUMBER_PATTERN = re.compile(r"#(?:\d{12}(?=[> ])|\d{7,11}(?=>))")
"""The shorter numbers are those of an attached file."""
_MASKED_MARKER_PATTERN = re.compile(
    rf"<[\uff21-\uff5a][\uff10-\uff5a0-9:# -]*+|{_MARKER_NUMBER_PATTERN.pattern}"
)


def mask_markers(text: str) -> str:
    """Write the markers' words and numbers in other signs, so that `LIKE '%email%'` or `'%500%'` cannot match one."""
    for pattern in (_MARKER_WORDS_PATTERN, _MARKER_NUMBER_PATTERN):
        text = pattern.sub(lambda part: part[0].translate(_TO_WIDE), text)
    return text


def restore_markers(text: str) -> str:
    return _MASKED_MARKER_PATTERN.sub(lambda marker: marker[0].translate(_TO_PLAIN), text)


class ReadBudget:
    """What all tables of a query may take. Beyond it, the query is refused, because a cut table gives false totals."""

    def __init__(self) -> None:
        self._deadline = time.monotonic() + MAX_READ_SECONDS
        self._packed_bytes = 0

    def charge_batch(self, byte_count: int, table_rows: int) -> None:
        raise_if_stopped()
        self._packed_bytes += byte_count
        hint = "limit namespace, workload or ts in the WHERE of that table, or read fewer columns"
        if table_rows > MAX_TABLE_ROWS:
            raise BadInput(f"a table has more than {MAX_TABLE_ROWS:,} rows", hint=hint)
        if self._packed_bytes > _MAX_PACKED_BYTES:
            raise BadInput("the rows do not fit into a query's memory", hint=hint)
        if time.monotonic() > self._deadline:
            raise BadInput(f"the rows were not read within {MAX_READ_SECONDS} seconds", hint=hint)


class RowWriter:
    """Takes the rows of one table, each with the cells of the scan's columns."""

    def __init__(self, budget: ReadBudget) -> None:
        self.row_count = 0
        self.batches: list[bytes] = []
        self._budget = budget
        self._rows: list[Sequence[object]] = []
        self._batch_rows = 50

    def add_rows(self, rows: Iterable[Sequence[object]]) -> None:
        remaining_rows = iter(rows)
        while new_rows := list(islice(remaining_rows, self._batch_rows - len(self._rows))):
            self._rows += new_rows
            self.row_count += len(new_rows)
            if len(self._rows) >= self._batch_rows:
                self.pack_rows()

    def pack_rows(self) -> None:
        if not self._rows:
            return
        text = mask_markers(encode_compact_json(self._rows).decode())
        self.batches.append(zlib.compress(text.encode(), 1))
        if self.row_count % _PROGRESS_ROWS < len(self._rows) < self.row_count:
            report_progress(f"read {self.row_count:,} rows")
        self._batch_rows = min(max(len(self._rows) * _BATCH_BYTES // len(text), 1), 20_000)
        self._rows = []
        self._budget.charge_batch(len(self.batches[-1]), self.row_count)

    def rewrite_batches(self, rewrite_json: Callable[[bytes], bytes]) -> None:
        for index, batch in enumerate(self.batches):
            content = zlib.decompress(batch)
            if (new_content := rewrite_json(content)) != content:
                self.batches[index] = zlib.compress(mask_markers(new_content.decode()).encode(), 1)
