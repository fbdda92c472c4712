"""Gives each column of a file the first type to which DuckDB can convert all of its cells.

DuckDB also converts 007 to 7, and picks one meaning of 1.200 or 03/04/2026. Such a column stays text, with a note.

A column with several currencies, or one that is named as a version, stays text too. Either decimal sign
works, as do `(10.00)` for -10 and a currency sign that all cells share. Numbers with up to `_MAX_DECIMALS`
decimals add up exactly, and longer ones are floating-point numbers. `sum(cost)::VARCHAR` shows all digits of
a sum.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

import duckdb

from interlock.core.formats.large_json import encode_compact_json
from interlock.tools.analysis.sql.engine.possible_totals import iter_total_notes
from interlock.tools.analysis.sql.files.packing import PackedTable, unpack_cells
from interlock.tools.analysis.sql.messages import FLAG, JSON, REAL, TEXT, TIME, WHOLE

CELL = "cell_text"
_NUMBER_REGEX = (
    r"[-+]?(0|[1-9]\d{0,14}|[1-9]\d{0,2}([%s \x27\xa0\x{202f}]\d{3}){1,4})([%s]\d+)?([eE][-+]?\d\d?)?"
)
_NUMBER_REGEXES = {".": _NUMBER_REGEX % (",", "."), ",": _NUMBER_REGEX % (".", ",")}
_SIGNED_CELL = rf"regexp_replace({CELL}, '^(\p{{Sc}}?)\pZ?\((.*)\)(\pZ?\p{{Sc}})?$', '-\1\2\3')"
"""Accountants write a negative amount in brackets."""
_AMOUNT = rf"regexp_replace({_SIGNED_CELL}, '^(-?)\p{{Sc}}\pZ?|\pZ?\p{{Sc}}$', '\1')"
_NUMBER_LIKE_PATTERN = re.compile(r"\W*+\d[\d\W]*+(?:[A-Za-z]{1,3}[\d\W]*+)?Z?")
_VERSION_NAME_PATTERN = re.compile(r"(?i:(?<![a-z])version)|Version")
_DATE_FORMATS = (
    "%m/%d/%Y",
    "%d/%m/%Y",
    "%Y/%m/%d",
    "%d.%m.%Y",
    "%d-%b-%y",
    "%d-%b-%Y",
    "%d %b %Y",
    "%b %d, %Y",
)
_CLOCK_FORMATS = ("", " %H:%M", " %H:%M:%S", " %I:%M %p", " %I:%M:%S %p", " @ %H:%M:%S.%g")
_YEAR_OR_CLOCK_PATTERN = re.compile(r"(?<![A-Za-z0-9_.-])(?:19|20)\d\d(?!\d)|\d:\d\d(?!\d)")
_WORD_PATTERN = re.compile(r"[^\W\d_]{2,}")
_MAX_TIME_CHARS = 60
_MAX_TIME_WORDS = 4
"""Such as a weekday, a month, `PM` and a zone."""
_WHOLE_DIGITS = 15
_MIN_DECIMALS = 6
"""A median has only the decimals of its column."""
_MAX_DECIMALS = 12
"""A product has the decimals of both factors, and 38 digits in all."""
_SAMPLE_CELLS = 200


@dataclass(frozen=True)
class Conversion:
    """`expression` makes a value of the type from `CELL`. `doubt` follows the column's name in a note."""

    type: str = TEXT
    expression: str = CELL
    doubt: str = ""


def choose_conversions(connection: duckdb.DuckDBPyConnection, table: PackedTable) -> dict[str, Conversion]:
    """A column that fits both decimal signs follows the others, with a note."""
    choices = {name: _ColumnProbe(connection).list_choices(name, table) for name in table.columns}
    certain_signs = {sign for by_sign in choices.values() for sign in by_sign if sign and len(by_sign) == 1}
    usual_sign = certain_signs.pop() if len(certain_signs) == 1 else table.decimal_sign
    connection.execute("DROP TABLE IF EXISTS probed_cells")
    conversions = {}
    for name, by_sign in choices.items():
        conversions[name] = by_sign.get(usual_sign) or next(iter(by_sign.values()))
        if len(by_sign) > 1 and usual_sign != table.decimal_sign and conversions[name].type != TEXT:
            doubt = f"was read with the decimal sign {usual_sign!r} only because another column has it. Its cells can be wrong by a factor of 1000."
            conversions[name] = replace(conversions[name], doubt=doubt)
    return conversions


def iter_column_notes(
    connection: duckdb.DuckDBPyConnection,
    table: str,
    conversions: Mapping[str, Conversion],
    *,
    has_known_totals: bool = False,
) -> Iterator[str]:
    for name, conversion in conversions.items():
        if conversion.doubt:
            yield f"{name} {conversion.doubt}"
    other_types = (TEXT, TIME, FLAG, JSON)
    number_columns = [name for name, conversion in conversions.items() if conversion.type not in other_types]
    if not has_known_totals:
        yield from iter_total_notes(connection, table, number_columns)


class _ColumnProbe:
    """Tries conversions on the distinct cells of one column."""

    def __init__(self, connection: duckdb.DuckDBPyConnection) -> None:
        self._connection = connection

    def list_choices(self, name: str, table: PackedTable) -> dict[str, Conversion]:
        """Return the conversion for each decimal sign, or for '' if the sign is unknown or does not matter."""
        sample = self._load_cells(table.columns[name])
        if not sample:
            return {"": Conversion()}
        if table.kind != "sheet" and not self._holds_for_all("kind = 'VARCHAR'"):
            return {"": self._convert_json_values()}
        if table.kind == "sheet" and self._holds_for_all(f"lower({CELL}) IN ('true', 'false')"):
            return {"": Conversion(FLAG)}
        choices = self._list_number_choices(name, sample) if table.kind == "sheet" else {}
        return choices or {"": self._convert_times() or self._keep_text(sample)}

    def _load_cells(self, batches: list[bytes]) -> list[str]:
        """Return some of the cells, or none if the column is empty or plainly text."""
        sample: list[str] = []
        for batch in batches:
            cells = [cell for cell in unpack_cells(batch) if cell is not None]
            is_text = set(map(type, cells)) == {str}
            if cells and not sample:
                sample = [str(cell) for cell in cells[:_SAMPLE_CELLS]]
                if is_text and sample[0].lower() not in ("true", "false") and not _count_number_like(sample):
                    return []
                self._connection.execute(
                    f"CREATE OR REPLACE TABLE probed_cells({CELL} VARCHAR, kind VARCHAR)"
                )
            if cells:
                self._connection.execute(
                    "INSERT INTO probed_cells SELECT v->>'$', json_type(v) FROM (SELECT unnest(?::JSON::JSON[]) AS v)",
                    [encode_compact_json([*dict.fromkeys(cells)] if is_text else cells).decode()],
                )
        return sample

    def _convert_json_values(self) -> Conversion:
        if self._holds_for_all("kind IN ('BIGINT', 'UBIGINT', 'DOUBLE')"):
            return Conversion(self._choose_number_type(CELL))
        if self._holds_for_all("kind IN ('OBJECT', 'ARRAY')"):
            return Conversion(JSON)
        if self._holds_for_all("kind = 'BOOLEAN'"):
            return Conversion(FLAG)
        return Conversion(doubt="is text, because its values have several types. Its order can be wrong.")

    def _list_number_choices(self, name: str, sample: list[str]) -> dict[str, Conversion]:
        is_bare = self._holds_for_all(rf"NOT regexp_matches({CELL}, '\p{{Sc}}')")
        # Whole numbers that all have brackets are more often years or footnotes.
        has_negatives = self._compute_value(
            rf"bool_or(contains({CELL}, '(')) AND NOT bool_and(regexp_full_match({CELL}, '\(\d+\)'))"
        )
        amount = CELL if is_bare and not has_negatives else _AMOUNT
        signs = [
            sign
            for sign, regex in _NUMBER_REGEXES.items()
            if self._holds_for_all(f"regexp_full_match({amount}, '{regex}')")
        ]
        if not signs or not self._holds_for_all(
            rf"NOT regexp_full_match({CELL}, '\d+[eE]\d+')"
        ):  # such as the commit 1234e56
            return {}
        if not is_bare and self._compute_value(rf"count(DISTINCT regexp_extract({CELL}, '\p{{Sc}}'))") > 1:
            return {"": Conversion(doubt="is text, because its cells do not all have the same currency.")}
        if self._holds_for_all(f"NOT regexp_matches({CELL}, '[.,]')"):
            return {"": self._convert_numbers(".")}
        if _VERSION_NAME_PATTERN.search(name):
            return {"": Conversion(doubt="is text, because it holds versions. Its order can be wrong.")}
        choices = {sign: self._convert_numbers(sign) for sign in signs}
        if len(signs) > 1 and not is_bare and self._holds_for_all(f"{CELL} NOT LIKE '%,%'"):
            choices["."] = self._keep_text(sample)  # money seldom has three decimals
        return choices if len(signs) == 1 else {**choices, "": self._keep_text(sample)}

    def _convert_numbers(self, sign: str) -> Conversion:
        number = rf"replace(regexp_replace(replace({CELL}, '(', '-'), '[^-+\deE{sign}]', '', 'g'), ',', '.')"
        if self._holds_for_all(f"{CELL} = {number}"):
            number = CELL
        may_be_versions = self._holds_for_all(rf"regexp_full_match({CELL}, '\d\d?\.(0|[1-9]\d?)')")
        doubt = ""
        has_short_version = f"bool_or({CELL} LIKE '_._0') AND bool_and({CELL} LIKE '_.%')"
        has_equal_numbers = f"count(DISTINCT {CELL}) > count(DISTINCT {CELL}::DOUBLE)"
        if may_be_versions and self._compute_value(f"{has_short_version} OR {has_equal_numbers}"):
            doubt = "was read as numbers, so cells such as 1.1 and 1.10 count as equal. For versions, name it in file's option `text :=`."
        return Conversion(self._choose_number_type(number), number, doubt)

    def _choose_number_type(self, number: str) -> str:
        if self._holds_for_all(
            rf"regexp_full_match({number}, '[-+]?\d+') AND try_cast({number} AS {WHOLE}) NOTNULL"
        ):
            return WHOLE
        fraction = rf"length(rtrim(split_part(split_part(lower({number}), 'e', 1), '.', 2), '0'))"
        exponent = f"coalesce(try_cast(split_part(lower({number}), 'e', 2) AS INT), 0)"
        decimal_count = max(self._compute_value(f"max({fraction} - {exponent})"), _MIN_DECIMALS)
        is_exact = decimal_count <= _MAX_DECIMALS and self._holds_for_all(
            f"abs({number}::DOUBLE) < 1e{_WHOLE_DIGITS}"
        )
        return f"DECIMAL({_WHOLE_DIGITS + decimal_count},{decimal_count})" if is_exact else REAL

    def _convert_times(self) -> Conversion | None:
        if self._holds_for_all(
            rf"regexp_full_match({CELL}, '\d{{4}}-\d\d-\d\d.*') AND try_cast({CELL} AS {TIME}) NOTNULL"
        ):
            return Conversion(TIME)
        if not self._holds_for_all(
            rf"regexp_full_match({CELL}, '(\d\d\.\d\d\.|\d+[-/ ]\w+[-/ ]|\w+ \d+, ).*')"
        ):
            return None
        readings = [
            f"try_strptime({CELL}, {[day + clock for clock in _CLOCK_FORMATS]})" for day in _DATE_FORMATS
        ]
        readings = [reading for reading in readings if self._holds_for_all(f"year({reading}) >= 1000")]
        if readings and self._holds_for_all(f"{readings[0]} = {readings[-1]}"):
            return Conversion(TIME, readings[0])
        return None

    def _keep_text(self, sample: list[str]) -> Conversion:
        if 2 * _count_number_like(sample) < len(sample):
            return Conversion()
        number_regex = "|".join(_NUMBER_REGEXES.values())
        example = self._compute_value(
            rf"arg_min({CELL}, (regexp_full_match({CELL}, '{number_regex}'), regexp_full_match({_AMOUNT}, '\d+')))"
        )
        return Conversion(
            doubt=f"is text, because {example[:30]!r} is no certain number or date. Its order and a cast can be wrong."
        )

    def _holds_for_all(self, condition: str) -> bool:
        query = f"SELECT 1 FROM probed_cells WHERE ({condition}) IS NOT TRUE LIMIT 1"
        return not self._connection.execute(query).fetchall()

    def _compute_value(self, aggregate: str) -> Any:  # noqa: ANN401 - the aggregate decides
        return self._connection.execute(f"SELECT {aggregate} FROM probed_cells").fetchall()[0][0]


def _count_number_like(cells: list[str]) -> int:
    return sum(bool(_NUMBER_LIKE_PATTERN.fullmatch(cell)) or _may_be_time(cell) for cell in cells)


def _may_be_time(cell: str) -> bool:
    """Judge by the shape alone, so that it holds for every language: a year or a clock, and a few words."""
    if len(cell) > _MAX_TIME_CHARS or not _YEAR_OR_CLOCK_PATTERN.search(cell):
        return False
    return len(_WORD_PATTERN.findall(cell)) <= _MAX_TIME_WORDS
