"""Finds the rows of a file that a sum would count twice.

A row is a total if its label says so and its numbers add up the rows above or below it. Such a row is left out,
whatever the query reads. If only one of the two holds, the row stays. A note names it either way.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence

import duckdb

from interlock.core.formats.large_json import encode_compact_json
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.sql.advice import add_advice
from interlock.tools.analysis.sql.engine.column_types import CELL, Conversion
from interlock.tools.analysis.sql.files.packing import PackedTable
from interlock.tools.analysis.sql.messages import FLAG, JSON, TEXT, TIME

_LABEL_PATTERN = re.compile(r"(?i)\b(?:(?:sub|grand)[ -]?)?totals?\b")
_MAX_LABEL_CHARS, _MAX_NAMED_ROWS, _MAX_EARLIER_TOTALS = 80, 8, 100
_ROUNDING_SHARE = 0.001
_MIN_PARTS = 3
_Numbers = Sequence[float]


def find_total_rows(
    connection: duckdb.DuckDBPyConnection, table: PackedTable, conversions: Mapping[str, Conversion]
) -> tuple[set[int], list[str]]:
    """Return the indexes of the totals, and the notes."""
    names = [
        name for name, conversion in conversions.items() if conversion.type not in (TEXT, TIME, FLAG, JSON)
    ]
    if not names or table.kind == "json_lines":
        return set(), []
    labels = {
        index: cell
        for index, cell in table.iter_cells_with_word(b"total")
        if isinstance(cell, str) and len(cell) <= _MAX_LABEL_CHARS and _LABEL_PATTERN.search(cell)
    }
    columns = (_fetch_numbers(connection, table, name, conversions[name]) for name in names)
    rows = list(zip(*columns, strict=True)) if labels else []
    totals = _select_totals(rows, labels)

    def name_rows(indexes: Collection[int]) -> str:
        amounts = {index: ", ".join(f"{number:.15g}" for number in rows[index][:3]) for index in indexes}
        titles = [f"row {index + 1} ({labels[index]}: {amounts[index]})" for index in sorted(indexes)]
        return format_name_list(titles, _MAX_NAMED_ROWS)

    notes = []
    if totals:
        fact = f"Totals of other rows were left out: {name_rows(totals)}."
        notes.append(add_advice(fact, "To keep them, name the number columns in file's option `text :=`."))
    if other_indexes := labels.keys() - totals:
        notes.append(
            f"These rows count despite their label, as they do not clearly add up others: {name_rows(other_indexes)}."
        )
    return totals, notes


def _fetch_numbers(
    connection: duckdb.DuckDBPyConnection, table: PackedTable, name: str, conversion: Conversion
) -> list[float]:
    cells = encode_compact_json([cell for (cell,) in table.iter_rows([name])]).decode()
    query = f"""SELECT coalesce(({conversion.expression})::DOUBLE, 0) FROM (SELECT unnest(from_json(?, '["VARCHAR"]')) AS {CELL})"""
    return [number for (number,) in connection.execute(query, [cells]).fetchall()]


def _select_totals(rows: Sequence[_Numbers], labels: Mapping[int, str]) -> set[int]:
    """Subtotals, and the grand total, can stand below or above their parts."""
    downward = list(range(len(rows)))
    upward = downward[::-1]
    orders = (downward, upward, downward[1:] + downward[:1], upward[1:] + upward[:1])
    part_counts = max(
        (_count_parts_of_totals(rows, order, labels) for order in orders if rows), key=len, default={}
    )
    if len(part_counts) > 1 and max(part_counts.values()) > 1:
        return set(part_counts)
    # One sum can match by chance. So its label says nothing else, or it adds up a whole table of some length.
    return {
        index
        for index, count in part_counts.items()
        if _LABEL_PATTERN.fullmatch(labels[index].partition("(")[0].strip(" :"))
        or _MIN_PARTS <= count == len(rows) - 1
    }


def _count_parts_of_totals(
    rows: Sequence[_Numbers], order: Sequence[int], labelled: Collection[int]
) -> dict[int, int]:
    """Find the labelled rows that add up all parts before them, or those since an earlier total."""
    sums = [0.0] * len(rows[0])
    part_count = 0
    starts = [(part_count, sums)]
    part_counts = {}
    parts = [row for index, row in enumerate(rows) if index not in labelled] or rows
    ranges = [(min(column), max(column)) for column in zip(*parts, strict=True)]
    for index in order:
        for start_count, start_sums in (
            (*starts[:-_MAX_EARLIER_TOTALS:-1], starts[0]) if index in labelled else ()
        ):
            cells = [
                (
                    abs(total - start - number) <= abs(number) * _ROUNDING_SHARE,
                    least <= number <= max(most, total - start),
                )
                for total, start, number, (least, most) in zip(
                    sums, start_sums, rows[index], ranges, strict=True
                )
                if number and not least == number == most < total - start
            ]
            matches = [is_sum for is_sum, _ in cells] if all(map(any, cells)) else []
            # Some columns of a total hold an average, a year or a distinct count, none above the sum.
            # The total of one part repeats all its numbers.
            min_matches = len(matches) if part_count == start_count + 1 else len(matches) / 2
            if part_count > start_count and any(matches) and sum(matches) >= min_matches:
                part_counts[index] = part_count - start_count
                starts.append((part_count, sums))
                break
        else:
            sums = [total + number for total, number in zip(sums, rows[index], strict=True)]
            part_count += 1
    return part_counts
