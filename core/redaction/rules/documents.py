"""Finds secrets that a document names by its layout: another cell of its table, or a formatted label."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate, chain

from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.engine import ByteMatch, compile_re2_pattern
from interlock.core.redaction.guards import (
    is_common_word,
    is_password_looking,
    is_prose,
    is_random_looking,
    is_uuid,
)
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import (
    SECRET_NAME_STEMS,
    SURE_NAME_REGEX,
    SecretLikelihood,
    has_password_word,
    infer_secret_kind,
    is_password_label,
    is_password_name,
    may_name_secret,
    rate_secret_likelihood,
)
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import is_telling_password, should_redact_value
from interlock.core.redaction.sheets import iter_sheets
from interlock.core.redaction.values import find_line_start

_MAX_HEADER_BYTES = 2_000
_MAX_NAME_CHARS = 60
_MIN_BARE_SECRET_CHARS = 8
_FORMAT_MARKS = b"*_`~\"'"
_HEADER_RULER_PATTERN = r"\n[ \t]*[|+: ]*-[-: ]*[|+][-|+: ]*\r?\n"
_ALIGNED_TABLE_PATTERN = r"(?m)^.*\n *(?:-+(?:  -+)+|-{4,}) *\r?(?:\n *[^\s\x00].*)+"
_SINGLE_COLUMN_PATTERN = (
    rf'(?i)(?:\A|\x00\n|```\n?)"?[\w.-]*(?:{SECRET_NAME_STEMS})\w*"?(?: *\r?\n[^\s\x00]+)+'
)
_LABEL = rf"(?:\w[\w .-]*)?(?:{SECRET_NAME_STEMS})[a-z]*(?:[ _-][\w ./()'-]*[a-z0-9)])?"
_LABEL_PATTERN = (
    rf"(?i)(?:\*\*?|\b__?|<b>|<strong>|\| *[*_`]{{0,3}})({_LABEL})"
    r"(?::?[*_`]{1,3}:? *\||: *\||:[*_]{1,3}|[*_]{1,3} ?:|:</\w+>|</\w+>:) *((?:[^\s|\\]|\\\S)+)"
)
_PASSWORD_LABEL_PATTERN = (
    r"(?i)((?:[\w`'\"-]+ )*([a-z]*pass(?:w|phrase|code)[a-z]*(?:,? (?:[^\n\x00:|=]|:[\w/])*)?))"  # noqa: S105 - not a credential
    r"(:?\**\n\n?: +|:(?:[*_]{1,3}|</\w+>)? +)"
)
"""A term of a definition list, or a label of several words, which is no setting's name."""
_LINE_START_PATTERN = re.compile(rb"(?:<\w+>|\[x\]|\d{1,3}[.)]|[\W_])*+[^\W\d]")
"""The marks of a list, a quote or emphasis, and then the first letter."""
_OWNER_PATTERN = re.compile(r" (?:for|of) .*")
_LABEL_PARAGRAPH_PATTERN = rf"(?im)^[ #*]*([a-z ]*(?:{SECRET_NAME_STEMS})[a-z]*(?: [a-z ]*[a-z])?)[:* ]*\n(?:\n|\n?: ) *([^\s.]+\.?[^\s.]*)$"
"""A word with several dots is a host or a qualified name, as below the field `secret` of an API's schema."""
_CELL_PATTERN_BY_DELIMITER = {
    b"|": re.compile(rb"(?:^|\|)((?:[^|\\]|\\.?)*+)"),
    **{mark: re.compile(rb'(?:^|%b)((?:"[^"]*+")*+[^%b]*+)' % (mark, mark)) for mark in (b",", b";", b"\t")},
}
_ALIGNED_CELL_PATTERN = re.compile(rb"\S++(?: \S++)*+")
_UTF8_CONTINUATION_BYTES = bytes(range(0x80, 0xC0))
_LINE_WITHOUT_CELLS_PATTERN = re.compile(rb"\n[^|\n]*+(?:\n|\Z)")
_CODE_OR_LOG_PATTERN = re.compile(rb"\A\s*[\[{<]|\A#[ #!]|\d:\d\d")
_DOTTED_NAME_PATTERN = re.compile(r"[a-z]\w*+(?:\.[a-z]\w*+)++")
_SHORT_WORDS_PATTERN = re.compile(r"[a-z]{1,14}\d{0,4}(?:[-/][a-z]{0,14}\d{0,4})+")
_NAME_STEM_PATTERN = re.compile(SECRET_NAME_STEMS.encode())
_WORD_PATTERN = re.compile(rb"\S+")
_SINGLE_CELL_PATTERN = re.compile(rb"[^\s\x00`]\S*")
_LABELLED_TEXT_PATTERN = re.compile(rb"(?:(?!</|<br)[^\t\n\x00|\\]|\\\S){0,300}")
_WHOLE_VALUE_PATTERN = re.compile(rb"\s*+(?:`([^`]++)`.*|([^\s(][^(]*?)\s*+(?: ?\([^()]*+\)\s*+)?)")
_ID_HEADER_PATTERN = re.compile(rb'(?:(?<![A-Za-z])(?i:u{0,2}id)|Id)[\s"]{0,3}\Z')
_REMARK_PATTERN = re.compile(r"\([^()]*\)")


def find_column_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values under or beside a secret's name in the tables of Markdown, psql and mysql."""
    table_end = 0
    for ruler in compile_re2_pattern(_HEADER_RULER_PATTERN).finditer(raw):
        if ruler.start() < table_end:
            continue
        table_start = raw.rfind(b"\n", 0, ruler.start()) + 1
        line_without_cells = _LINE_WITHOUT_CELLS_PATTERN.search(raw, ruler.end() - 1)
        table_end = line_without_cells.start() if line_without_cells else len(raw)
        yield from _iter_table_secrets(raw[table_start:table_end], b"|", table_start)


def find_aligned_column_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Do the same for the tables of `az`, whose columns stand two spaces apart, and for one column of psql."""
    for table in compile_re2_pattern(_ALIGNED_TABLE_PATTERN).finditer(raw):
        rows = table.group().split(b"\n")
        column_starts = [dashes.start() for dashes in _ALIGNED_CELL_PATTERN.finditer(rows[1])]
        row_starts = accumulate((len(row) + 1 for row in rows), initial=table.start())
        cell_rows = map(partial(_split_aligned_row, column_starts), rows, row_starts, strict=False)
        yield from _iter_cell_secrets(cell_rows, _read_secret_name)


def _split_aligned_row(column_starts: Sequence[int], row: bytes, offset: int) -> Iterator[tuple[int, bytes]]:
    """Yield the cells with their offsets. Only its position shows that a cell follows an empty one."""
    column = 0
    narrow_cells = _ALIGNED_CELL_PATTERN.finditer(row.translate(None, _UTF8_CONTINUATION_BYTES))
    for cell, narrow_cell in zip(_ALIGNED_CELL_PATTERN.finditer(row), narrow_cells, strict=False):
        empty_count = max(bisect_right(column_starts, narrow_cell.start()) - 1 - column, 0)
        yield from [(offset + cell.start(), b"")] * empty_count
        yield offset + cell.start(), cell[0]
        column += empty_count + 1


def find_csv_column_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values under or beside a secret's name in CSV. At the start of a text, its rows may be uneven."""
    yield from _iter_sheet_secrets(raw)
    yield from _iter_single_column_secrets(raw)
    header_end = raw.find(b"\n", 0, _MAX_HEADER_BYTES)
    if header_end < 0:
        return
    header = raw[:header_end]
    delimiter = max((b",", b";", b"\t"), key=header.count)
    if delimiter in header and not _CODE_OR_LOG_PATTERN.search(header):
        yield from _iter_table_secrets(raw, delimiter, 0)


def find_decoded_cell_secrets(
    rows: Sequence[Sequence[str]], raw: bytes, gap_bytes: int, secret_names: Mapping[str, str]
) -> Iterator[SecretMatch]:
    """Do the same for decoded cells, which `raw` joins with `gap_bytes` between them. They can hold lines of CSV."""
    yield from _iter_sheet_secrets(raw.replace(b"\t", b" "))
    names = {cell.encode(): name for cell, name in secret_names.items()}
    if names:
        offsets = accumulate((len(cell.encode()) + gap_bytes for row in rows for cell in row), initial=0)
        yield from _iter_cell_secrets(
            ([(next(offsets), cell.encode()) for cell in row] for row in rows), names.get
        )


def map_secret_names(cells: Iterable[str]) -> dict[str, str]:
    """Return the name in each cell that names a secret."""
    prefilter = compile_re2_pattern(
        rf"{SURE_NAME_REGEX}|\(|[^ -~]"
    )  # a remark or a hidden sign can split a word
    names = {
        cell: _read_secret_name(" ".join(strip_control_characters(cell).text.split()).encode())
        for cell in set(cells)
        if prefilter.search(cell.encode(errors="replace"))
    }
    return {cell: name for cell, name in names.items() if name}


def _iter_sheet_secrets(raw: bytes) -> Iterator[SecretMatch]:
    for sheet in iter_sheets(raw):
        rows = ([(start, raw[start:end]) for start, end in row] for row in sheet.rows)
        if _NAME_STEM_PATTERN.search(raw[sheet.rows[0][0][0] : sheet.rows[-1][-1][1]].lower()):
            yield from _iter_cell_secrets(rows, _read_secret_name)


def find_labelled_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the value after a label such as `**Password:**`, `| Password: |` or a paragraph `Password`."""
    for pattern in (_LABEL_PATTERN, _LABEL_PARAGRAPH_PATTERN):
        for match in compile_re2_pattern(pattern).finditer(raw):
            name = _REMARK_PATTERN.sub("", match.group(1).decode(errors="replace"))[-_MAX_NAME_CHARS:]
            if pattern == _LABEL_PATTERN:
                yield from _iter_password_after_label(name, raw, match.start(2))
            may_be_step = " " in name.strip()
            if not may_be_step or _looks_like_bare_secret(name, match.group(2)):
                yield from _iter_secret_words(name, match.group(2), match.start(2))
    for match in compile_re2_pattern(_PASSWORD_LABEL_PATTERN).finditer(raw):
        yield from _iter_labelled_password(raw, match)


def _iter_labelled_password(raw: bytes, label: ByteMatch) -> Iterator[SecretMatch]:
    """Inside a line, a label can be a part of a sentence. There it hides only a word that looks like a password."""
    is_list_item = raw.endswith((b". ", b") ", b"] "), 0, label.start())
    if not (is_list_item or b" " in label.group(1) or label.group(3).rstrip(b" ") != b":"):
        return  # a setting
    first_letter = _LINE_START_PATTERN.match(raw, find_line_start(raw, label.start()), label.end())
    if first_letter and first_letter.end() > label.start():
        yield from _iter_password_after_label(_read_secret_name(label.group(1)), raw, label.end())
    word = _WORD_PATTERN.match(raw, label.end(), label.end() + _MAX_HEADER_BYTES)
    value = word[0].rstrip(b".,;)") if word else b""
    if b" " in label.group(2) and is_telling_password(value.strip(_FORMAT_MARKS).decode(errors="replace")):
        yield from _iter_secret_words(
            _read_secret_name(label.group(2).replace(b",", b"")), value, label.end()
        )


def _iter_password_after_label(label: str, raw: bytes, start: int) -> Iterator[SecretMatch]:
    text = _LABELLED_TEXT_PATTERN.match(raw, start)
    return _iter_whole_password(label, text[0] if text else b"", start)


def _iter_whole_password(label: str, text: bytes, offset: int) -> Iterator[SecretMatch]:
    """Under a password's label, all of the text is the password, unless it reads as a sentence or a place."""
    whole_value = _WHOLE_VALUE_PATTERN.fullmatch(text) if len(text) < _MAX_HEADER_BYTES else None
    if not (whole_value and has_password_word(label)):
        return
    content = (whole_value[1] or whole_value[2]).strip(_FORMAT_MARKS)
    value = content.decode(errors="replace")
    words = value.removesuffix(".").split()
    if len(words) > 1:
        starts_with_verb = len(words[0]) <= 3 and len(words) <= 3  # see, ask, use
        is_value = not (starts_with_verb or is_prose(value)) and all(
            word.isalnum() and not is_common_word(word) for word in words
        )
    else:
        is_other_label = value.istitle() and value.isalpha() and len(value) < 6
        is_value = any(map(str.isalnum, value)) and not (is_other_label or is_common_word(value))
    is_step = is_prose(_OWNER_PATTERN.sub("", label.removeprefix("The "))) and not is_password_looking(value)
    if (
        is_value
        and not (is_step or _names_secret_store(label, value))
        and should_redact_value(label, value, quoted=False)
    ):
        start = offset + text.index(content)
        yield SecretMatch(start, start + len(content), infer_secret_kind(label), RANK_CONTEXT)


def is_secret_cell(header: str, cell: str) -> bool:
    name = _read_secret_name(header.encode(errors="replace"))
    text = cell.encode(errors="replace")
    return bool(name) and any(chain(_iter_secret_words(name, text, 0), _iter_whole_password(name, text, 0)))


def _iter_single_column_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """One column may also be a list of names, so each value must look like nothing but a secret."""
    for column in compile_re2_pattern(_SINGLE_COLUMN_PATTERN).finditer(raw):
        header, *cells = _SINGLE_CELL_PATTERN.finditer(raw, column.start(), column.end())
        name = _read_secret_name(header[0])
        for cell in cells:
            if name and (_looks_like_bare_secret(name, cell[0]) or _is_uuid_cell(cell[0])):
                yield from _iter_secret_words(name, cell[0], cell.start())


def _iter_table_secrets(table: bytes, delimiter: bytes, offset: int) -> Iterator[SecretMatch]:
    def iter_rows(row_start: int) -> Iterator[Iterable[tuple[int, bytes]]]:
        has_name = False
        for row_number, row in enumerate(table.split(b"\n")):
            has_name = has_name or bool(_NAME_STEM_PATTERN.search(row.lower()))
            cells = _CELL_PATTERN_BY_DELIMITER[delimiter].finditer(row) if has_name or not row_number else ()
            yield [(row_start + cell.start(1), cell[1]) for cell in cells]
            row_start += len(row) + 1

    return _iter_cell_secrets(iter_rows(offset), _read_secret_name, is_padded=delimiter == b"|")


def _iter_cell_secrets(
    rows: Iterable[Iterable[tuple[int, bytes]]],
    read_name: Callable[[bytes], str | None],
    *,
    is_padded: bool = False,
) -> Iterator[SecretMatch]:
    """A sheet has no fixed header, so any cell may name the rest of its row and of its column.

    Such a cell may also be a step, as `Rotate password` is. It hides only cells that look like nothing but a secret,
    unless its row has just one other cell.
    """
    header_names: dict[int, str] = {}
    possible_names: dict[int, str] = {}
    header_width = 0
    id_columns: set[int] = set()
    for row_number, row in enumerate(rows):
        cells = list(row)
        is_sentence = not is_padded and any(cell.startswith(b" ") for _, cell in cells)  # a comma and a space
        width = 0 if is_sentence else len(cells)
        is_pair = row_number > 0 and width > 0 and sum(bool(cell.strip()) for _, cell in cells) == 2
        row_name = ""
        previous_name = ""
        for column, (offset, cell) in enumerate(cells):
            header_name = header_names.get(column, "")
            for name in filter(None, dict.fromkeys((header_name, possible_names.get(column), row_name))):
                if (name == header_name and 0 < width == header_width) or (is_pair and name == row_name):
                    yield from _iter_whole_password(name, cell, offset)
                is_named_uuid = name == previous_name and column not in id_columns and _is_uuid_cell(cell)
                if name == header_name or is_named_uuid or _looks_like_bare_secret(name, cell):
                    yield from _iter_secret_words(name, cell, offset)
            cell_name = read_name(cell) or ""
            # A row may have a value for each environment.
            if cell.strip() and not (previous_name and _is_uuid_cell(cell)):
                previous_name = cell_name
            if rate_secret_likelihood(cell_name) is SecretLikelihood.SURE:
                row_name = possible_names[column] = cell_name
            elif cell_name:  # a name with further words displaces no surer one
                row_name = row_name or cell_name
                possible_names.setdefault(column, cell_name)
        if row_number == 0:
            header_names = dict(possible_names)
            header_width = width
            id_columns = {column for column, (_, cell) in enumerate(cells) if _ID_HEADER_PATTERN.search(cell)}


def _looks_like_bare_secret(name: str, text: bytes) -> bool:
    """Return whether a text is one word that is random, or has capitals, small letters and digits.

    Hosts, tickets, versions and commands are neither.
    """
    value = text.strip().strip(_FORMAT_MARKS).decode(errors="replace")
    if len(value) < _MIN_BARE_SECRET_CHARS or " " in value or _DOTTED_NAME_PATTERN.fullmatch(value):
        return False
    has_every_class = all(any(map(is_class, value)) for is_class in (str.isupper, str.islower, str.isdigit))
    is_telling = is_password_looking if has_password_word(name) else is_random_looking
    return has_every_class or (value.isalnum() and is_telling(value))


def _is_uuid_cell(text: bytes) -> bool:
    return is_uuid(text.strip().strip(_FORMAT_MARKS).decode(errors="replace"))


def _read_secret_name(cell: bytes) -> str:
    """Return a cell's text if it names a secret, and otherwise ''."""
    text = cell.decode(errors="replace")
    name = _REMARK_PATTERN.sub("", text).strip(_FORMAT_MARKS.decode() + " \r:\ufeff")
    if has_password_word(name) and is_password_label(
        _OWNER_PATTERN.sub("", name)[:_MAX_NAME_CHARS]
    ):  # its owner can be spelled in any way
        name = _OWNER_PATTERN.sub(" for it", name).replace("`", "")
    if len(name) > _MAX_NAME_CHARS or not re.fullmatch(r"[\w ./-]+", name):
        return ""
    return (
        name if may_name_secret(name) and rate_secret_likelihood(name) is not SecretLikelihood.MAYBE else ""
    )


def _iter_secret_words(name: str, text: bytes, offset: int) -> Iterator[SecretMatch]:
    """A cell may hold advice such as `see the vault`, so each word must look like a secret."""
    for word in _WORD_PATTERN.finditer(text):
        bare_word = word[0].strip(_FORMAT_MARKS)
        value = bare_word.decode(errors="replace")
        if _names_secret_store(name, value):
            continue
        is_typed_password = is_password_name(name) and any(map(str.isdigit, value))
        # A sentence may mention any id, but a cell that holds nothing else gives the name its value.
        is_setting = word[0] == text.strip() and (is_typed_password or is_uuid(value))
        if should_redact_value(name, value, quoted=is_setting, prose=not is_setting):
            start = offset + word.start() + word[0].index(bare_word)
            yield SecretMatch(start, start + len(bare_word), infer_secret_kind(name), RANK_CONTEXT)


def _names_secret_store(name: str, value: str) -> bool:
    """Return whether a value is a path in a vault, or the name of a Kubernetes Secret."""
    if not _SHORT_WORDS_PATTERN.fullmatch(value):
        return False
    return "/" in value or name.lower() == "secret"


RULES: tuple[Rule, ...] = (
    Rule("column", "Markdown tables", (b"|",), find_column_secrets,
         ("| host | pass", "word |\n|---|---|\n| db | ", FakeSecret(14), " |"),
         "| host | password |\n|---|---|\n| db-01 | see the vault |"),
    Rule("aligned-column", "Azure CLI: table output", (b"-  -", b"----"), find_aligned_column_secrets,
         ("host  pass", "word\n----  --------\ndb    ", FakeSecret(14)), "host  password\n----  --------\ndb    see the vault"),
    Rule("csv-column", "RFC 4180", (b"\n",), find_csv_column_secrets,
         ("pass", "word,host\n", FakeSecret(14), ",db"), "password,host\nrequired,db-01"),
    Rule("label", "emphasis and cells in Markdown", (b"*", b"_", b"|", b"\n\n", b": ", b"</"), find_labelled_secrets,
         ("**Pass", "word:** ", FakeSecret(14)), "**Password:** ask the team"),
)  # fmt: skip
