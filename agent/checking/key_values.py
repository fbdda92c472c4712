"""Finds the settings that a statement speaks of: the keys in evidence that share its words, and their values."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import lru_cache

from interlock.agent.citations.file_lines import strip_line_place
from interlock.agent.citations.lookup import build_text_index
from interlock.agent.citations.tokenizer import split_identifier_into_words
from interlock.agent.citations.values import extract_checkable_values, extract_word_stems
from interlock.core.evidence.model import Evidence

_SETTING_PATTERN = re.compile(
    r"(?<![\w-])([A-Za-z_][\w-]*+)(?:\]\.(?:value|status))?[\"']? *+[:=] *+"
    r"(\"[^\"]{0,200}+\"|\{\}|[^\s,;{}]{1,200}+)"
)
_CELL_SEPARATOR_PATTERN = re.compile(r" {2,}|[\t|]")
_OFF_VALUES = frozenset(
    {"false", "off", "no", "disabled", "none", "<none>", "null", "0", "[]", "{}", "-", ""}
)
_MAX_LINES_PER_NAME = 3
"""A name that more lines contain does not point to one row."""

IndexesByValue = dict[str, list[int]]
"""The values of one key, each with its places among the non-blank lines of the evidence."""


def has_unstated_setting(statement: str, evidence: Evidence) -> bool:
    """Return whether a key that the statement speaks of has a value that the statement does not give.

    To name a key says that it is `true`. In a log, any other value may switch it off. A row is about one
    thing, so only a value that switches the key off counts there.
    """
    settings = _find_mentioned_settings(statement, evidence)
    if evidence.kind != "table":
        has_several_values = any(len(indexes_by_value) > 1 for indexes_by_value in settings)
        values = {value for indexes_by_value in settings for value in indexes_by_value} - {"true"}
        return has_several_values or not all(_is_value_stated(value, statement) for value in values)
    named_rows = set(_find_name_indexes(statement, evidence))
    for indexes_by_value in settings:
        values = {
            value
            for value, indexes in indexes_by_value.items()
            if not named_rows or named_rows.intersection(indexes)
        }
        if values & _OFF_VALUES and not any(_is_value_stated(value, statement) for value in values):
            return True
    return False


def _is_value_stated(value: str, statement: str) -> bool:
    whole_value_pattern = rf"(?<![\w-]){re.escape(value)}(?![\w-])"
    return bool(value and re.search(whole_value_pattern, statement.lower()))


def _find_name_indexes(statement: str, evidence: Evidence) -> list[int]:
    lines = build_text_index(evidence.full_text).lines
    names = [value for value in extract_checkable_values(statement) if value.kind in ("code", "name")]
    index_groups = [[index for index, line in enumerate(lines) if line.has_value(name)] for name in names]
    return [index for group in index_groups if len(group) <= _MAX_LINES_PER_NAME for index in group]


def _find_mentioned_settings(statement: str, evidence: Evidence) -> list[IndexesByValue]:
    """Return the values of each matching key. A partial match is dropped if another key has its words and more."""
    settings = _index_settings(evidence.full_text, is_table=evidence.kind == "table")
    statement_stems = _extract_identifier_stems(statement)
    stems_by_key = {key: _extract_identifier_stems(key) for key in settings}
    matches = {key: shared for key, stems in stems_by_key.items() if (shared := stems & statement_stems)}
    distinct_matches = set(matches.values())
    keys = [
        key
        for key, shared in matches.items()
        if shared == stems_by_key[key] or not any(shared < other for other in distinct_matches)
    ]
    return [settings[key] for key in keys]


@lru_cache(maxsize=4096)
def _extract_identifier_stems(text: str) -> frozenset[str]:
    words = [part for word in re.findall(r"\w+", text) for part in split_identifier_into_words(word)]
    return extract_word_stems(" ".join([text, *words]))


@lru_cache(maxsize=16)
def _index_settings(text: str, *, is_table: bool) -> dict[str, IndexesByValue]:
    lines = [line for line in text.split("\n") if line.strip()]
    settings: dict[str, IndexesByValue] = defaultdict(dict)
    for index, key, value in _iter_cells(lines) if is_table else _iter_assignments(lines):
        plain_value = value.strip("\"'").lower()
        settings[key].setdefault(plain_value, []).append(index)
    return settings


def _iter_assignments(lines: Sequence[str]) -> Iterator[tuple[int, str, str]]:
    for index, line in enumerate(lines):
        for key, value in _SETTING_PATTERN.findall(strip_line_place(line)):
            yield index, key, value


def _iter_cells(lines: Sequence[str]) -> Iterator[tuple[int, str, str]]:
    columns: list[str] = []
    for index, line in enumerate(lines):
        cells = [cell.strip() for cell in _CELL_SEPARATOR_PATTERN.split(line) if cell.strip()]
        if len(columns) <= 1:
            columns = cells
        elif len(cells) == len(columns):
            yield from ((index, column, cell) for column, cell in zip(columns, cells, strict=True))
