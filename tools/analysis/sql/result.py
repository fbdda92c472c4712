"""The result of a query: a table, with what it was computed from."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Literal

from interlock.core.text.wording import format_count
from interlock.tools.typed_tool import ToolData

TOOL_NAME = "sql_query"
type Cell = bool | int | float | str | None


class ResultColumn(ToolData):
    """`constants` are the values of the query's own text that can reach the cells. Such cells prove nothing."""

    name: str
    type: Literal["number", "time", "boolean", "text"] = "text"
    constants: tuple[str, ...] = ()

    def is_assumed(self, cell: Cell) -> bool:
        """A typed word, such as the fallback of `coalesce`, reaches only the cells that show it."""
        if self.type != "text" or any(re.search(r"\d", constant) for constant in self.constants):
            return bool(self.constants)
        return any(constant.casefold() in str(cell).casefold() for constant in self.constants)


class TableRead(ToolData):
    """How many rows of a table the query got."""

    table: str
    rows: int
    scope: str = ""

    def __str__(self) -> str:
        count = f"{format_count(self.rows, 'row')} of {self.table}"
        return f"{count} ({self.scope})" if self.scope else count


class SqlResult(ToolData):
    """`rows` are the first of `row_count` rows. If any input is `missing`, no number in them is a total."""

    columns: tuple[ResultColumn, ...] = ()
    rows: tuple[tuple[Cell, ...], ...] = ()
    row_count: int = 0
    reads: tuple[TableRead, ...] = ()
    missing: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    absent_values: tuple[str, ...] = ()
    error: str = ""
    advice: tuple[str, ...] = ()
    """The ends of notes and scopes that only help the query's author."""

    def split_note(self, note: str) -> tuple[str, str]:
        """Return the fact and the advice of a note or a scope. Either can be ''."""
        advice = max(filter(note.endswith, self.advice), key=len, default="")
        return note.removesuffix(advice).rstrip(), advice

    def remove_advice(self) -> SqlResult:
        """Return the result for the readers of an answer, who did not write its query."""
        facts = (self.split_note(note)[0] for note in self.notes)
        reads = (read.model_copy(update={"scope": self.split_note(read.scope)[0]}) for read in self.reads)
        return self.model_copy(update={"notes": tuple(filter(None, facts)), "reads": tuple(reads)})

    def list_cautions(self) -> list[str]:
        """Return the lines that must stand with the rows, wherever these are shown."""
        cautions = [f"Partial, not the total. Not read: {'; '.join(self.missing)}"] if self.missing else []
        if self.row_count > len(self.rows):
            cautions.append(f"Only the first {len(self.rows)} of {self.row_count} rows are kept.")
        if typed_names := list(dict.fromkeys(column.name for column, _ in self.iter_assumed_cells())):
            cautions.append(f"The query's own constants are assumed in: {', '.join(typed_names)}")
        return [*cautions, *self.notes]

    def iter_assumed_cells(self, max_rows: int | None = None) -> Iterator[tuple[ResultColumn, Cell]]:
        for index, column in enumerate(self.columns):
            if column.constants:
                cells = (row[index] for row in self.rows[:max_rows])
                yield from ((column, cell) for cell in cells if not self.reads or column.is_assumed(cell))

    def describe_reads(self) -> str:
        return f"Read {'; '.join(map(str, self.reads)) or 'no table'}."


def format_cell(cell: Cell) -> str:
    if cell is None:
        return "NULL"
    if isinstance(cell, bool):
        return str(cell).lower()
    return "\\n".join(str(cell).splitlines())
