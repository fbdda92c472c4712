"""Decodes and redacts a CSV file as people save it. The engine gives the cells their types.

Titles of one cell and footers without a number are left out, with a note. Above a table without numbers, a
title needs an empty line.
"""

from __future__ import annotations

import csv
import io
import re
from collections.abc import Iterable, Iterator
from itertools import chain, islice
from typing import TextIO

from interlock.core.errors import BadInput
from interlock.core.redaction import Redactor
from interlock.core.redaction.guards import is_password_looking, is_random_looking, is_uuid
from interlock.core.redaction.markers import has_secret_marker
from interlock.core.redaction.names import has_password_word, is_password_name
from interlock.core.redaction.rules.documents import map_secret_names
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.analysis.sql.files.packing import PackedTable, require_table_size
from interlock.tools.analysis.sql.files.row_batches import (
    BATCH_BYTES,
    Rows,
    iter_lines,
    iter_overlapping_batches,
)
from interlock.tools.analysis.sql.tables.table import number_repeated_names

_SEPARATOR_LINE_PATTERN = re.compile(r"sep=(.)\r?\n")
_NO_NAME_PATTERN = re.compile(r"[-+]?[\d., ]*")
_AMOUNT_PATTERN = re.compile(r"\W*+\d[\d.,' ]*+\W*+")
_DIGITS_PATTERN = re.compile(r"\d+")
_WORD_PATTERN = re.compile(r"[A-Z][a-z]{3,}")
_EMPTY_CELLS = frozenset({"", "NULL"})
_SAMPLE_LINES = 20
_MAX_FOOTER_ROWS = 10
_MIN_KEY_CHARS = 20
_MIN_KEY_COUNT = 3
_MIN_DIFFERING_PLACES = 6
_MAX_QUOTED_CHARS = 200


def find_separator(text: str, *, skips_titles: bool = False) -> str:
    """Return the sign that gives the first rows the same, largest number of cells, or '' if none does."""
    if declaration := _SEPARATOR_LINE_PATTERN.match(text):
        return declaration[1]
    widths = {}
    for separator in "\t;,|":
        reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator)
        try:
            rows = list(islice(filter(None, reader), _SAMPLE_LINES))
        except csv.Error:
            continue
        # Without an empty line or a number, it can be one column of texts that contain the sign.
        if skips_titles and ("\n\n" in text or any(map(_NO_NAME_PATTERN.fullmatch, chain(*rows)))):
            while len(rows) > 2 and len(rows[-1]) == 1:  # a footer
                rows.pop()
            rows = rows[_count_title_rows(rows[:-1]) :]
        lengths = set(map(len, rows))
        if len(lengths) == 1 and lengths != {1}:
            widths[separator] = lengths.pop()
    return max(widths, key=widths.__getitem__, default="")


def read_csv(stream: TextIO, sample: str, redactor: Redactor) -> PackedTable:
    first_line = sample.lstrip().partition("\n")[0]
    separator = find_separator(sample) or find_separator(sample, skips_titles=True)
    separator = separator or max(";,\t", key=first_line.count)
    if _SEPARATOR_LINE_PATTERN.match(sample):
        stream.readline()
    try:
        table = pack_sheet(csv.reader(iter_lines(stream), delimiter=separator, strict=True), redactor)
    except csv.Error as error:
        raise BadInput(f"it is not valid CSV ({error}); check that its header is the first row") from None
    table.decimal_sign = "." if separator == "," else ""
    return table


def pack_sheet(rows: Iterable[list[str]], redactor: Redactor, batch_bytes: int = BATCH_BYTES) -> PackedTable:
    numbered_rows = ((number, row) for number, row in enumerate(rows, 1) if any(map(str.strip, row)))
    first_rows = list(islice(numbered_rows, _SAMPLE_LINES))
    if not first_rows:
        raise BadInput("it is empty")
    title_count = _count_title_rows([row for _, row in first_rows])
    header_number, header = first_rows[title_count]
    require_table_size(len(header), 0)
    table = PackedTable("sheet")
    if title_count:
        table.notes.append(f"Row {header_number} was taken as the header. The titles above it were left out.")
    if any(map(_NO_NAME_PATTERN.fullmatch, header)):
        table.notes.append("The first row was taken as the header, but has a number or an empty cell.")
    body = _Body(chain(first_rows[title_count + 1 :], numbered_rows), len(header))
    # A title can name a secret. The redactor takes its first row as the header.
    heading_rows = [header, *(row for _, row in first_rows[:title_count])]
    footer_words: list[str] = []
    for redacted_header, batch, footer in _iter_redacted_batches(heading_rows, body, redactor, batch_bytes):
        footer_words = " ".join(chain(*footer)).split()
        names = [*table.columns] or number_repeated_names(map(str.strip, redacted_header))
        columns = [
            [None if cell in _EMPTY_CELLS else cell for cell in map(str.strip, cells)]
            for cells in zip(*batch, strict=True)
        ]
        table.add_columns(dict(zip(names, columns, strict=True)), len(batch))
    if body.footer:
        quote = truncate_words_with_ellipsis(" ".join(footer_words), _MAX_QUOTED_CHARS)
        table.notes.append(f"From its row {min(body.footer)} on, this was left out as a footer: {quote!r}.")
    if not table.columns:
        names = number_repeated_names(map(str.strip, redactor.clean_rows(heading_rows)[0]))
        table.add_columns(dict.fromkeys(names, ()), 0)
    table.notes += _describe_hidden_names(table.columns)
    return table


def _describe_hidden_names(names: Iterable[str]) -> list[str]:
    positions = [f"#{position}" for position, name in enumerate(names, 1) if has_secret_marker(name)]
    if not positions:
        return []
    return [f"A column's name may be a secret, and is hidden. Select it by position: {', '.join(positions)}."]


def _count_title_rows(rows: Rows) -> int:
    """A title has only a first cell, and stands above a row of names. A secret's name is never left out."""
    for index, row in enumerate(rows):
        if any(row[1:]) or map_secret_names(row):
            is_header = len(row) > 1 and not any(map(_NO_NAME_PATTERN.fullmatch, row))
            return index if is_header else 0
    return 0


class _Body:
    """The rows below the header. Once all are read, `footer` has the last rows that are no data, by number."""

    def __init__(self, numbered_rows: Iterable[tuple[int, list[str]]], width: int) -> None:
        self._numbered_rows = numbered_rows
        self._width = width
        self.footer: dict[int, list[str]] = {}

    def __iter__(self) -> Iterator[list[str]]:
        last_data_number = 0
        for number, row in self._numbered_rows:
            follows_gap = number > last_data_number + len(self.footer) + 1
            if last_data_number and self._can_be_footer(row, follows_gap=follows_gap):
                self.footer[number] = row
                continue
            for held_number, held_row in self.footer.items():
                yield self._require_width(held_number, held_row)
            self.footer.clear()
            yield self._require_width(number, row)
            last_data_number = number

    def _can_be_footer(self, row: list[str], *, follows_gap: bool) -> bool:
        """A footer is one cell of text. Below an empty line, it can be padded, or split into cells without a number."""
        if (len(row) > 1 and not follows_gap) or any(map(_AMOUNT_PATTERN.fullmatch, row)):
            return False
        if self._width == 1 or len(self.footer) == _MAX_FOOTER_ROWS or not row[0]:
            return False
        return len(row) < self._width or not any(row[1:])

    def _require_width(self, number: int, row: list[str]) -> list[str]:
        if len(row) != self._width:
            raise BadInput(f"row {number} has {len(row)} cells, and its header has {self._width}")
        return row


def _heads_column_of_secrets(header: list[str], rows: Rows, redacted_rows: Rows) -> bool:
    """Tell a row of names from the first row of a list of settings, where a secret stands beside its name."""
    secret_names = map_secret_names(header)
    for column, name in enumerate(header):
        if name not in secret_names:
            continue
        cells = [row[column] for row in rows]
        redacted_cells = [row[column] for row in redacted_rows]
        hidden_cells = [
            cell for cell, redacted_cell in zip(cells, redacted_cells, strict=True) if cell != redacted_cell
        ]
        secret_count = _count_sure_secrets(name, hidden_cells)
        filled_count = sum(cell.strip() not in _EMPTY_CELLS for cell in cells)
        if 2 * secret_count > filled_count:
            return True
    return False


def _count_sure_secrets(column_name: str, hidden_cells: list[str]) -> int:
    """Count the cells that cannot be names of settings. A password can be a plain word, so ids prove nothing there."""
    if has_password_word(column_name) or is_password_name(column_name):
        return sum(not (_may_name_setting(cell) or is_uuid(cell)) for cell in hidden_cells)
    if _are_keys_of_one_kind(set(hidden_cells)):
        return len(hidden_cells)
    return sum(not _may_name_setting(cell) for cell in hidden_cells)


def _are_keys_of_one_kind(cells: set[str]) -> bool:
    """Generated keys have one length, and mix letters with digits in many places, unlike names and addresses."""
    if len(cells) < _MIN_KEY_COUNT or len(set(map(len, cells))) > 1:
        return False
    differing_places = [set(chars) for chars in zip(*cells, strict=True) if len(set(chars)) > 1]
    random_places = [
        chars for chars in differing_places if any(map(str.isdigit, chars)) and any(map(str.isalpha, chars))
    ]
    return len(differing_places) >= _MIN_DIFFERING_PLACES and 3 * len(random_places) >= len(differing_places)


def _may_name_setting(cell: str) -> bool:
    """The names of further settings, such as `user` or `S3BucketName`, are hidden below a secret's name too."""
    if len(cell) < _MIN_KEY_CHARS or len(_DIGITS_PATTERN.findall(cell)) < 2:
        return True
    word_char_count = sum(map(len, _WORD_PATTERN.findall(cell)))
    if 2 * word_char_count > len(cell):
        return True
    return not (is_random_looking(cell) or is_uuid(cell))


def _redact_column_names(header: list[str], redacted_header: list[str], redactor: Redactor) -> list[str]:
    """Redact each name alone, so that none is taken for the value of the name before it."""
    return [
        redacted_name if is_password_looking(name) else redactor.clean_text(name)
        for name, redacted_name in zip(header, redacted_header, strict=True)
    ]


def _iter_redacted_batches(
    heading_rows: Rows, body: _Body, redactor: Redactor, batch_bytes: int
) -> Iterator[tuple[list[str], Rows, Rows]]:
    """Yield the header, a batch and the footer so far.

    Any cell can name a secret for the rest of its column, so each batch starts with the latest such names.
    """
    latest_names = [""] * len(heading_rows[0])
    for earlier_rows, batch, later_rows in iter_overlapping_batches(body, batch_bytes):
        leading_rows = [*heading_rows, latest_names, *earlier_rows] if earlier_rows else heading_rows
        # A footer can name a secret that has a copy in the rows.
        rows = [*leading_rows, *batch, *later_rows, *body.footer.values()]
        names = map_secret_names(chain.from_iterable(rows))
        redacted_rows = redactor.clean_rows(rows, names)
        body_rows = redacted_rows[len(leading_rows) :]
        redacted_batch = body_rows[: len(batch)]
        header = redacted_rows[0]
        if header != heading_rows[0] and _heads_column_of_secrets(heading_rows[0], batch, redacted_batch):
            header = _redact_column_names(heading_rows[0], header, redactor)
        yield header, redacted_batch, body_rows[len(batch) + len(later_rows) :]
        if later_rows and names:
            for row in batch:
                latest_names = list(map(names.get, row, latest_names, strict=False))
