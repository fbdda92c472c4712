"""Renders the result of a query as aligned text or as CSV, with the same cells for every surface.

Threat: a cell is outside text, and a spreadsheet runs it as a formula. Mechanism: such text gets an apostrophe
(https://owasp.org/www-community/attacks/CSV_Injection). The surface that shows aligned text escapes it.

A formula starts with `=`, `+`, `-` or `@`, also after a semicolon. Numbers stay numbers.
"""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Iterable
from urllib.parse import quote

from rich.cells import cell_len

from interlock.agent.answers.tables import ResultTable
from interlock.agent.answers.turns import Turn
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import format_count
from interlock.tools.analysis.sql.result import Cell, format_cell

MAX_SHOWN_ROWS = 20
MAX_CELL_LENGTH = 100
CSV_FILE_ENCODING = "utf-8-sig"
"""Excel reads a file as UTF-8 only if it has a byte order mark."""
_BAR_WIDTH = 16
_FORMULA_START_PATTERN = re.compile(r'(?:^|(?<=;))(?=[\s"]*[-=+@\uff0d\uff1d\uff0b\uff20])')
"""Where the decimal mark is a comma, a spreadsheet also starts a cell after a semicolon."""


def format_table_heading(table: ResultTable, max_rows: int) -> str:
    count = format_count(table.row_count, "row")
    return f"The first {max_rows} of {count}" if len(table.rows) > max_rows else count


def is_table_cut(table: ResultTable, max_rows: int) -> bool:
    cells = (cell for row in (table.columns, *table.rows) for cell in row)
    return len(table.rows) > max_rows or any(len(format_cell(cell)) > MAX_CELL_LENGTH for cell in cells)


def list_bar_shares(table: ResultTable) -> list[float]:
    """Return the length of each row's bar, from 0 to 1, or nothing for a table without bars."""
    if table.bar_column is None:
        return []
    values = [float(row[table.bar_column] or 0) for row in table.rows]
    largest_value = max(values, default=0) or 1
    return [value / largest_value for value in values]


def render_aligned_rows(table: ResultTable, max_rows: int | None = None) -> list[str]:
    """Render the header and the rows, with numbers on the right. With `max_rows`, long cells are cut too."""
    padded_columns = []
    for cells in zip(table.columns, *table.rows[:max_rows], strict=True):
        texts = [format_cell(cell) if max_rows is None else _shorten_cell(cell) for cell in cells]
        width = min(max(map(cell_len, texts)), MAX_CELL_LENGTH)
        pad = str.rjust if any(type(cell) in (int, float) for cell in cells) else str.ljust
        padded_columns.append([pad(text, width + len(text) - cell_len(text)) for text in texts])
    if table.bar_column is not None:
        bars = ["█" * round(share * _BAR_WIDTH) for share in list_bar_shares(table)[:max_rows]]
        padded_columns.insert(table.bar_column + 1, [bar.ljust(_BAR_WIDTH) for bar in ("", *bars)])
    return ["  ".join(row).rstrip() for row in zip(*padded_columns, strict=True)]


def render_table_lines(table: ResultTable) -> list[str]:
    """Render the first rows with their count, cautions, input and query."""
    heading = f"{format_table_heading(table, MAX_SHOWN_ROWS)} [{table.display_id}]"
    rows = render_aligned_rows(table, MAX_SHOWN_ROWS)
    return [heading, *table.cautions, *rows, *list_source_lines(table)]


def list_source_lines(table: ResultTable) -> list[str]:
    return [table.reads, *f"Query: {table.query.strip()}".splitlines()]


def list_csv_hints(table: ResultTable) -> list[str]:
    """Return the command that saves the table, if the reader of a terminal needs it."""
    is_needed = table.wants_csv or is_table_cut(table, MAX_SHOWN_ROWS)
    return [f"To save it: interlock ask --csv {table.display_id} > result.csv"] if is_needed else []


def render_csv(table: ResultTable) -> str:
    """Each caution is the title of an empty column, so it stays on top and the file stays a plain table."""
    padding = [""] * len(table.cautions)
    rows = [(*table.columns, *table.cautions), *((*row, *padding) for row in table.rows)]
    return "".join(map(format_csv_row, rows))


def format_csv_row(cells: Iterable[Cell]) -> str:
    output = io.StringIO()
    csv.writer(output, quoting=csv.QUOTE_NONNUMERIC).writerow(map(_convert_csv_cell, cells))
    return output.getvalue()


def _shorten_cell(cell: Cell) -> str:
    text = format_cell(cell)
    return text if len(text) <= MAX_CELL_LENGTH else f"{text[: MAX_CELL_LENGTH - 1]}…"


def _convert_csv_cell(cell: Cell) -> Cell:
    if not isinstance(cell, str | bool):
        return cell
    return _FORMULA_START_PATTERN.sub("'", escape_invisible_chars(format_cell(cell), multiline=False))


def format_csv_path(turn: Turn, evidence_ref: str) -> str:
    """Return the URL path of a table's file. It has the global id of the evidence, which cannot be guessed."""
    return f"/conversations/{quote(turn.conversation)}/{turn.number}/csv/{evidence_ref}"


def format_csv_name(turn: Turn, table: ResultTable) -> str:
    return f"result-{turn.number}-{table.display_id}.csv"
