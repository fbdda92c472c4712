"""Writes what a model sees of a table: its columns, and its first and last rows."""

from __future__ import annotations

import csv
import io
import json
import re
from collections import deque
from collections.abc import Iterable, Sequence
from itertools import islice

from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.core.text.wording import format_count, truncate_with_ellipsis
from interlock.tools.analysis.sql.files.packing import PackedTable

MAX_WHOLE_CHARS = 8_000
_EDGE_ROWS = 3
_EDGE_CHARS = 3_000
_SUMMARY_CELLS = 6
_MAX_FOOTER_ROWS = 20
_NUMBER_PATTERN = re.compile(r"\W*+\d[\d\W]*+")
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


def describe_edge_rows(table: PackedTable, used_names: Sequence[str]) -> str:
    """Show the rows where a total usually stands. No arithmetic finds every total, so the reader judges."""
    row_count = sum(table.batch_sizes)
    if row_count < 2:
        return ""
    names = [*table.columns]
    used_indexes = [index for index, name in enumerate(names) if name in used_names]
    first_row = next(table.iter_rows(names))
    last_rows = deque(table.iter_rows(names, slice(-2, None)), maxlen=min(_MAX_FOOTER_ROWS, row_count - 1))
    number_rows = [row for row in last_rows if _has_number([row[index] for index in used_indexes] or row)]
    shown_rows = (number_rows or [*last_rows])[-_EDGE_ROWS:]
    if shown_rows[-1] is not last_rows[-1]:
        shown_rows.append(last_rows[-1])
    start = _summarize_row(first_row, shown_rows[0], used_indexes)
    ending = " ".join(_summarize_row(row, first_row, used_indexes) for row in shown_rows)
    return f"look for totals that no note names: it starts with {start} and ends with {ending}"


def _has_number(cells: Sequence[object]) -> bool:
    return any(_NUMBER_PATTERN.fullmatch(_format_cell(cell)) for cell in cells)


def _summarize_row(row: Sequence[object], other_row: Sequence[object], used_indexes: Sequence[int]) -> str:
    """A wide row keeps the query's cells, then those that can be a label: texts that the other row lacks."""
    # With its number, a marker would be cut, and the rest taken for a secret.
    texts = [" ".join(remove_marker_numbers(_format_cell(cell)).split()) for cell in row]
    indexes = [index for index, text in enumerate(texts) if text]
    indexes.sort(key=lambda index: (row[index] == other_row[index], _has_number([row[index]])))
    indexes.sort(key=lambda index: index not in used_indexes[: _SUMMARY_CELLS - 2])
    cells = [truncate_with_ellipsis(texts[index], 24) for index in sorted(indexes[:_SUMMARY_CELLS])]
    return f"[{' | '.join(cells)}{' …' if len(cells) < len(indexes) else ''}]"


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
