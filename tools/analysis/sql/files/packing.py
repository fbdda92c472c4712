"""Keeps the redacted cells of a table compressed, column by column, so that a query unpacks only what it reads."""

from __future__ import annotations

import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Any, Literal

from interlock.core.errors import BadInput
from interlock.core.formats.large_json import encode_compact_json, parse_large_json
from interlock.tools.analysis.sql.batches import MAX_TABLE_ROWS

MAX_COLUMNS = 300
_MAX_CELLS = 30_000_000


@dataclass
class PackedTable:
    """Each column has one compressed JSON list for each of `batch_sizes`. The database stores this form."""

    kind: Literal["sheet", "records", "json_lines", "log"]
    columns: dict[str, list[bytes]] = field(default_factory=dict)
    batch_sizes: list[int] = field(default_factory=list)
    decimal_sign: str = "."
    """The sign to assume if no cell decides it, or ''."""
    notes: list[str] = field(default_factory=list)

    def add_columns(self, cells_by_name: Mapping[str, Sequence[object]], row_count: int) -> None:
        names = dict.fromkeys([*self.columns, *cells_by_name])
        require_table_size(len(names), sum(self.batch_sizes) + row_count)
        for name in names:
            if name not in self.columns:
                self.columns[name] = [_pack_cells([None] * size) for size in self.batch_sizes]
            self.columns[name].append(_pack_cells(cells_by_name.get(name) or [None] * row_count))
        self.batch_sizes.append(row_count)

    def add_records(self, records: Sequence[Mapping[str, object]]) -> None:
        names = dict.fromkeys(name for record in records for name in record)
        require_table_size(len(names), len(records))
        self.add_columns({name: [record.get(name) for record in records] for name in names}, len(records))

    def iter_rows(self, names: Sequence[str], batches: slice = slice(None)) -> Iterator[tuple[Any, ...]]:
        for index in range(len(self.batch_sizes))[batches]:
            columns = [unpack_cells(self.columns[name][index]) for name in names]
            yield from zip(*columns, strict=True) if names else [()] * self.batch_sizes[index]

    def iter_cells_with_word(self, word: bytes) -> Iterator[tuple[int, object]]:
        """Yield the cells of each batch that has this lower-case word, with the indexes of their rows."""
        for batches in self.columns.values():
            for start, batch in zip(accumulate(self.batch_sizes, initial=0), batches, strict=False):
                if word in zlib.decompress(batch).lower():
                    yield from enumerate(unpack_cells(batch), start)

    def rewrite_cells(self, rewrite_json: Callable[[bytes], bytes]) -> None:
        for batches in self.columns.values():
            batches[:] = [zlib.compress(rewrite_json(zlib.decompress(batch)), 1) for batch in batches]


@dataclass(frozen=True)
class DecodedFile:
    """All of it is redacted. Without `tables`, the text is the whole file. `problem` says why it is no table."""

    text: str
    tables: dict[str, PackedTable] = field(default_factory=dict)
    unread_reason: str = ""
    problem: str = ""
    json_text: str = ""
    """A short JSON document for SQL, because redaction can leave `text` invalid as JSON."""


def unpack_cells(batch: bytes) -> list[Any]:
    cells: list[Any] = parse_large_json(zlib.decompress(batch))
    return cells


def _pack_cells(cells: Iterable[object]) -> bytes:
    return zlib.compress(encode_compact_json(cells), 1)


def require_table_size(column_count: int, row_count: int) -> None:
    if not 0 < column_count <= MAX_COLUMNS:
        raise BadInput(f"it has {column_count} columns, and a table has 1 to {MAX_COLUMNS}")
    if row_count > MAX_TABLE_ROWS or row_count * column_count > _MAX_CELLS:
        raise BadInput(f"it has more than {MAX_TABLE_ROWS:,} rows or {_MAX_CELLS:,} cells; split it")
