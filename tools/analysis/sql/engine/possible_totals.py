"""Finds the rows of a file that may be subtotals or totals, by arithmetic alone.

Its label does not say so, and a sum can match by chance. So such a row stays in the table, and a note names it.

The named rows must cover two thirds of the table. Beyond `MAX_SEARCHED_NUMBERS`, only the first and the last
row are checked.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice

import duckdb

from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.sql.advice import add_advice
from interlock.tools.analysis.sql.engine.syntax import quote_name

MAX_SEARCHED_NUMBERS = 20_000
"""With more numbers in the columns of a query, only the first and the last row can be totals."""
_MAX_NAMED_ROWS = 8
_MAX_OPEN_READINGS = 4
_MAX_NESTED_TOTALS = 30
_ROUNDING_SHARE = 0.001
_MIN_COVERED_SHARE = 2 / 3
"""Totals that add up less of a table are more often chance."""


@dataclass(frozen=True)
class _Reading:
    """One way to tell totals from parts in the first `length` numbers. The last of them is a total."""

    length: int = 0
    parts_sum: float = 0
    numbers_sum: float = 0
    total_count: int = 0
    copy_count: int = 0
    """How many totals only repeat one part, as the subtotal of a group of one does."""
    previous: _Reading | None = None

    def iter_chain(self) -> Iterator[_Reading]:
        reading = self
        while reading.previous:
            yield reading
            reading = reading.previous

    def add_total(self, index: int, number: float, preceding_sum: float) -> _Reading | None:
        """Return a longer reading if the number adds up all parts, or those since an earlier total."""
        parts_sum = self.parts_sum + preceding_sum - self.numbers_sum
        start_sums = [0, self.parts_sum]
        if index == self.length:
            start_sums += (reading.parts_sum for reading in islice(self.iter_chain(), _MAX_NESTED_TOTALS))
        for start_sum in start_sums:
            if abs(parts_sum - start_sum - number) <= abs(number) * _ROUNDING_SHARE:
                is_copy = index - self.length <= 1 and start_sum == self.parts_sum
                is_copy = is_copy or index - self.total_count == 1
                return _Reading(
                    length=index + 1,
                    parts_sum=parts_sum,
                    numbers_sum=preceding_sum + number,
                    total_count=self.total_count + 1,
                    copy_count=self.copy_count + is_copy,
                    previous=self,
                )
        return None


def iter_total_notes(
    connection: duckdb.DuckDBPyConnection, table: str, number_columns: Sequence[str]
) -> Iterator[str]:
    for name in number_columns:
        if totals := _fetch_totals(connection, table, name, MAX_SEARCHED_NUMBERS // len(number_columns)):
            rows = format_name_list([f"row {row} ({number:.15g})" for row, number in totals], _MAX_NAMED_ROWS)
            yield add_advice(
                f"{name} may have subtotals or totals, which a sum counts again: {rows} below the header. "
                "Each is the sum of other rows.",
                "Leave out each row that is a subtotal or a total.",
            )


def _fetch_totals(
    connection: duckdb.DuckDBPyConnection, table: str, name: str, max_count: int
) -> list[tuple[int, float]]:
    """Return each total with its row. The first and the last number are checked in a column of any length."""
    cells = f"SELECT row_number() OVER () AS place, {quote_name(name)}::DOUBLE AS n FROM {quote_name(table)}"
    numbers = f"FROM ({cells}) WHERE n NOTNULL"
    summary = f"SELECT count(*), sum(n), min(place), first(n), max(place), last(n) {numbers}"
    ((count, total, first_row, first_number, last_row, last_number),) = connection.execute(summary).fetchall()
    totals = set()
    for row, number in ((last_row, last_number), (first_row, first_number)):
        if count > 2 and number and abs(total - 2 * number) <= abs(number) * _ROUNDING_SHARE:
            totals.add((row, number))
            break
    if count <= max_count:
        rows = connection.execute(f"SELECT place, n {numbers} AND n <> 0").fetchall()
        totals.update(rows[index] for index in find_totals([number for _, number in rows]))
    return sorted(totals)


def find_totals(numbers: Sequence[float]) -> list[int]:
    """Return the indexes of the totals. Subtotals, and the grand total, can stand below or above their parts."""
    downward = list(range(len(numbers)))
    upward = downward[::-1]
    candidates = []
    for order in (downward, upward, downward[1:] + downward[:1], upward[1:] + upward[:1]):
        places = _find_totals_below_parts([numbers[index] for index in order])
        candidates.append(sorted(order[place] for place in places))
    return max(candidates, key=len)


def _find_totals_below_parts(numbers: Sequence[float]) -> list[int]:
    """A part can equal a sum by chance, so several readings stay open."""
    empty_reading = _Reading()
    readings: list[_Reading] = []
    preceding_sum = 0.0
    for index, number in enumerate(numbers):
        for reading in (*readings[: -_MAX_OPEN_READINGS - 1 : -1], empty_reading):
            if longer_reading := reading.add_total(index, number, preceding_sum):
                readings.append(longer_reading)
                break
        preceding_sum += number
    for reading in reversed(readings):
        is_covering = reading.length >= _MIN_COVERED_SHARE * len(numbers)
        if is_covering and 2 * reading.copy_count <= reading.total_count:
            return [link.length - 1 for link in reading.iter_chain()]
    return []
