"""Writes what a model sees of a table: its columns, and its first and last rows."""

from __future__ import annotations

import csv
import io
import json
from collections import deque
from collections.abc import Iterable, Sequence
from itertools import islice

from interlock.core.text.wording import format_count, truncate_with_ellipsis
from interlock.tools.sql.files.packing import PackedTable

MAX_WHOLE_CHARS = 8_000
_EDGE_ROWS = 3
_EDGE_CHARS = 3_000
_ROW_SUMMARY_CHARS = 80
_CELL_CHAR_LIMITS = (1_000, 200, 60, 20)


def format_preview(table: PackedTable, key: str) -> str:
    """A short table is shown whole."""
    names = [*table.columns]
    row_count = sum(table.batch_sizes)
    option = f", with key := {key!r}" if key else ""
    heading = f"{format_count(row_count, 'row')}. sql_query reads all of them as file(){option}."
    lines = [heading, *table.notes, _format_rows([names], _CELL_CHAR_LIMITS[1])]
    if len(table.batch_sizes) == 1 and row_count * len(names) <= MAX_WHOLE_CHARS:
        whole_text = _format_rows(table.iter_rows(names), MAX_WHOLE_CHARS)
        if len(whole_text) < MAX_WHOLE_CHARS:
            return "\n".join([*lines, whole_text])
    first_rows = list(islice(table.iter_rows(names), _EDGE_ROWS))
    last_count = min(_EDGE_ROWS, row_count - len(first_rows))
    last_rows = deque(table.iter_rows(names, slice(-2, None)), maxlen=last_count)
    omitted_rows = format_count(row_count - len(first_rows) - len(last_rows), "row")
    return "\n".join(
        [*lines, _format_edge(first_rows), f"({omitted_rows} not shown)", _format_edge(last_rows)]
    )


def describe_edge_rows(table: PackedTable) -> str:
    """Show the rows where a total usually stands. No arithmetic finds every total, so the reader judges."""
    row_count = sum(table.batch_sizes)
    if row_count < 2:
        return ""
    names = [*table.columns]
    first_row = _summarize_row(next(table.iter_rows(names)))
    last_rows = deque(table.iter_rows(names, slice(-2, None)), maxlen=min(2, row_count - 1))
    ending = " ".join(map(_summarize_row, last_rows))
    return f"including any row of totals: it starts with {first_row} and ends with {ending}"


def _summarize_row(row: Sequence[object]) -> str:
    text = " | ".join(filter(None, map(_format_cell, row)))
    line = " ".join(text.split())
    return f"[{truncate_with_ellipsis(line, _ROW_SUMMARY_CHARS)}]"


def _format_edge(rows: Sequence[Sequence[object]]) -> str:
    for max_cell_chars in _CELL_CHAR_LIMITS:
        text = _format_rows(rows, max_cell_chars)
        if len(text) <= _EDGE_CHARS:
            break
    cut_count = sum(len(_format_cell(cell)) > max_cell_chars for row in rows for cell in row)
    return f"{text}\n({format_count(cut_count, 'cell')} cut short)" if cut_count else text


def _format_rows(rows: Iterable[Sequence[object]], max_cell_chars: int) -> str:
    output = io.StringIO()
    writer = csv.writer(output, lineterminator="\n")
    for row in rows:
        writer.writerow(truncate_with_ellipsis(_format_cell(cell), max_cell_chars) for cell in row)
    return output.getvalue().removesuffix("\n")


def _format_cell(cell: object) -> str:
    if cell is None:
        return ""
    return cell if isinstance(cell, str) else json.dumps(cell, ensure_ascii=False)
