"""Finds secrets that a document names by its layout: a table's column, or a formatted label."""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import (
    SECRET_NAME_STEMS,
    SecretLikelihood,
    infer_secret_kind,
    is_password_name,
    rate_secret_likelihood,
)
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import should_redact_value

_MAX_HEADER_BYTES = 2_000
_MAX_NAME_CHARS = 60
_FORMAT_MARKS = b"*_`~\"'"
_HEADER_RULER_PATTERN = r"\n[ \t]*[|: ]*-[-: ]*\|[-|: ]*\r?\n"
_LABEL_PATTERN = (
    rf"(?i)(?:\*\*?|__|\| *[*_`]{{0,3}})((?:\w[\w .-]*)?(?:{SECRET_NAME_STEMS})[a-z]*)"
    r"(?::?[*_`]{1,3}:? *\||: *\||:[*_]{1,3}|[*_]{1,3} ?:) *((?:[^\s|\\]|\\\S)+)"
)
_CELL_PATTERN_BY_DELIMITER = {
    b"|": re.compile(rb"(?:^|\|)((?:[^|\\]|\\.?)*+)"),
    **{mark: re.compile(rb'(?:^|%b)((?:"[^"]*+")*+[^%b]*+)' % (mark, mark)) for mark in (b",", b";", b"\t")},
}
_WORD_PATTERN = re.compile(rb"\S+")
_REMARK_PATTERN = re.compile(r"\([^()]*\)")


def find_column_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values under a secret's name in Markdown tables."""
    rulers = [ruler.span() for ruler in compile_re2_pattern(_HEADER_RULER_PATTERN).finditer(raw)]
    table_limits = [*(start for start, _ in rulers[1:]), len(raw)]
    for (ruler_start, ruler_end), limit in zip(rulers, table_limits, strict=False):
        header = raw[raw.rfind(b"\n", 0, ruler_start) + 1 : ruler_start]
        yield from _iter_table_secrets(raw, header, b"|", range(ruler_end, limit))


def find_csv_column_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values under a secret's name in a text that begins with a CSV header."""
    header_end = raw.find(b"\n", 0, _MAX_HEADER_BYTES)
    if header_end < 0:
        return
    header = raw[:header_end]
    delimiter = max((b",", b";", b"\t"), key=header.count)
    if delimiter in header:
        yield from _iter_table_secrets(raw, header, delimiter, range(header_end + 1, len(raw)))


def find_labelled_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the value after a label such as `**Password:**` or `| Password: |`."""
    for match in compile_re2_pattern(_LABEL_PATTERN).finditer(raw):
        name = match.group(1).decode(errors="replace")[-_MAX_NAME_CHARS:]
        yield from _iter_secret_words(name, match.group(2), match.start(2))


def _iter_table_secrets(raw: bytes, header: bytes, delimiter: bytes, body: range) -> Iterator[SecretMatch]:
    cell_pattern = _CELL_PATTERN_BY_DELIMITER[delimiter]
    names = [_read_secret_name(cell) for cell in cell_pattern.findall(header)]
    if not any(names):
        return
    row_start = body.start
    for row in raw[body.start : body.stop].split(b"\n"):
        if delimiter == b"|" and delimiter not in row:
            return
        for name, cell in zip(names, cell_pattern.finditer(row), strict=False):
            if name:
                yield from _iter_secret_words(name, cell[1], row_start + cell.start(1))
        row_start += len(row) + 1


def _read_secret_name(header_cell: bytes) -> str:
    """Return a column's name if it names a secret, and otherwise ''."""
    text = header_cell.decode(errors="replace")
    name = _REMARK_PATTERN.sub("", text).strip(_FORMAT_MARKS.decode() + " \r:\ufeff")
    if len(name) > _MAX_NAME_CHARS or not re.fullmatch(r"[\w ./-]+", name):
        return ""
    return name if rate_secret_likelihood(name) is SecretLikelihood.SURE else ""


def _iter_secret_words(name: str, text: bytes, offset: int) -> Iterator[SecretMatch]:
    """A cell may hold advice such as `see the vault`, so each word must look like a secret."""
    for word in _WORD_PATTERN.finditer(text):
        bare_word = word[0].strip(_FORMAT_MARKS)
        value = bare_word.decode(errors="replace")
        is_typed_password = (
            is_password_name(name) and word[0] == text.strip() and any(map(str.isdigit, value))
        )
        if should_redact_value(name, value, quoted=is_typed_password, prose=not is_typed_password):
            start = offset + word.start() + word[0].index(bare_word)
            yield SecretMatch(start, start + len(bare_word), infer_secret_kind(name), RANK_CONTEXT)


RULES: tuple[Rule, ...] = (
    Rule("column", "Markdown tables", (b"|",), find_column_secrets,
         ("| host | pass", "word |\n|---|---|\n| db | ", FakeSecret(14), " |"),
         "| host | password |\n|---|---|\n| db-01 | see the vault |"),
    Rule("csv-column", "RFC 4180", (b"\n",), find_csv_column_secrets,
         ("pass", "word,host\n", FakeSecret(14), ",db"), "password,host\nrequired,db-01"),
    Rule("label", "emphasis and cells in Markdown", (b"*", b"__", b"|"), find_labelled_secrets,
         ("**Pass", "word:** ", FakeSecret(14)), "**Password:** ask the team"),
)  # fmt: skip
