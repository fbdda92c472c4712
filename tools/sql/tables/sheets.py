"""Reads a CSV file as people save it: with any usual separator, and with either decimal sign."""

from __future__ import annotations

import csv
import io
import math
import re
from collections.abc import Mapping, Sequence

from interlock.core.errors import BadInput
from interlock.core.redaction import Redactor
from interlock.core.text.wording import parse_time_or_none
from interlock.tools.sql.messages import REAL, TEXT, TIME, WHOLE, TableSchema
from interlock.tools.sql.tables.table import (
    Table,
    build_record_table,
    number_repeated_names,
    require_few_columns,
)

_SEPARATOR_LINE_PATTERN = re.compile(r"sep=(.)\r?\n")
_NUMBER_REGEX = (
    r"[-+]?(?:0|[1-9]\d{0,14}|[1-9]\d{0,2}(?:[%s '\xa0\u202f]\d{3}){1,4})(?:[%s]\d+)?(?:[eE][-+]\d\d?)?"
)
_NUMBER_PATTERNS = {
    ".": re.compile(_NUMBER_REGEX % (",", "."), re.ASCII),
    ",": re.compile(_NUMBER_REGEX % (".", ","), re.ASCII),
}
_DOTTED_DATE_PATTERN = re.compile(r"^(\d\d)\.(\d\d)\.(\d{4})")
_NUMBER_LIKE_PATTERN = re.compile(r"\W*+\d[\d\W]*+[A-Za-z]{0,3}")
_SAMPLE_LINES = 20


def find_separator(text: str) -> str:
    """Return the sign that gives the first rows the same, largest number of cells, or '' if none does."""
    if declaration := _SEPARATOR_LINE_PATTERN.match(text):
        return declaration[1]
    widths = {}
    for separator in "\t;,|":
        try:
            rows = zip(
                range(_SAMPLE_LINES),
                filter(None, csv.reader(io.StringIO(text, newline=""), delimiter=separator)),
                strict=False,
            )
            lengths = {len(row) for _, row in rows}
        except csv.Error:
            continue
        if len(lengths) == 1 and lengths != {1}:
            widths[separator] = lengths.pop()
    return max(widths, key=widths.__getitem__, default="")


def parse_sheet(title: str, text: str, redactor: Redactor) -> Table:
    separator = find_separator(text) or max(";,\t", key=text.partition("\n")[0].count)
    if declaration := _SEPARATOR_LINE_PATTERN.match(text):
        text = text[declaration.end() :]
    try:
        rows = [
            row
            for row in csv.reader(io.StringIO(text, newline=""), delimiter=separator, strict=True)
            if "".join(row).strip()
        ]
    except csv.Error as error:
        raise BadInput(f"{title} is not valid CSV: {error}") from None
    header, *rows = rows or [[]]
    require_few_columns(title, len(header))
    for number, row in enumerate(rows, 2):
        if len(row) != len(header):
            raise BadInput(f"row {number} of {title} has {len(row)} cells, and its header has {len(header)}")
    header, *rows = redactor.clean_rows([header, *rows]) or [[]]
    names = number_repeated_names(map(str.strip, header))
    cells_by_name = {name: [row[index].strip() for row in rows] for index, name in enumerate(names)}
    usual_sign = _find_usual_decimal_sign(cells_by_name) or ("." if separator == "," else "")
    columns = {name: _convert_column(cells, usual_sign) for name, cells in cells_by_name.items()}
    records = [{name: columns[name][1][index] for name in names} for index in range(len(rows))]
    schema = TableSchema({name: columns[name][0] for name in names})
    notes = [(name, note) for name in names if (note := _describe_doubt(name, *columns[name]))]
    if any(not cell.strip() or _list_decimal_signs([cell]) for cell in header):
        notes.append(
            ("", f"The first row of {title} was taken as its header, but has a number or an empty cell.")
        )
    return build_record_table(title, records, schema, notes=notes)


def _describe_doubt(name: str, column_type: str, values: Sequence[object]) -> str:
    texts = [str(value) for value in values if value is not None]
    if (
        column_type == TEXT
        and 2 * sum(bool(_NUMBER_LIKE_PATTERN.fullmatch(text)) for text in texts) >= len(texts) > 0
    ):
        example = min(texts, key=lambda text: (bool(_list_decimal_signs([text])), text.isdigit()))
        return f"{name} is text, because {example[:30]!r} is no certain number or date. Its order and a cast can be wrong."
    if column_type == REAL and len(set(map(float, texts))) < len(set(texts)):
        return f"{name} was read as numbers, so cells such as 1.1 and 1.10 count as equal."
    if column_type in (WHOLE, REAL) and len(texts) > 2:
        *parts, last_number = map(float, texts)
        if last_number and math.isclose(sum(parts), last_number):
            return f"The last row's {name} is the sum of the others. If that row is a total, leave it out."
    return ""


def _list_decimal_signs(cells: Sequence[str]) -> list[str]:
    return [
        sign for sign, pattern in _NUMBER_PATTERNS.items() if all(map(pattern.fullmatch, filter(None, cells)))
    ]


def _find_usual_decimal_sign(cells_by_name: Mapping[str, Sequence[str]]) -> str:
    certain_signs = {
        signs[0] for signs in map(_list_decimal_signs, cells_by_name.values()) if len(signs) == 1
    }
    return certain_signs.pop() if len(certain_signs) == 1 else ""


def _convert_column(cells: Sequence[str], usual_sign: str) -> tuple[str, Sequence[object]]:
    """A column stays text if it could mean two things, as 1.200 and 03/04/2026 can."""
    signs = _list_decimal_signs(cells) if any(cells) else []
    if len(signs) == 2 and re.search("[.,]", "".join(cells)):
        signs = list(usual_sign)
    if signs:
        numbers = [re.sub(rf"[^-+\deE{signs[0]}]", "", cell).replace(",", ".") for cell in cells]
        return REAL if re.search("[.eE]", "".join(numbers)) else WHOLE, [number or None for number in numbers]
    iso_cells = [_DOTTED_DATE_PATTERN.sub(r"\3-\2-\1", cell) for cell in cells]
    if any(cells) and all(
        cell[4:8:3] == "--" and parse_time_or_none(cell) for cell in filter(None, iso_cells)
    ):
        return TIME, [parse_time_or_none(cell) for cell in iso_cells]
    return TEXT, [cell or None for cell in cells]
