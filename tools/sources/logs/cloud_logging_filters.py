"""Builds filters in the query language of Google Cloud Logging.

Threat: a user's text or filter removes a condition of the settings, such as the source's `labels`.
Mechanism: values are quoted, and only the words of a search text are sent. A user's own filter must close its
quotes and parentheses and have no comment, so that it stays one operand of AND.

Grammar: https://cloud.google.com/logging/docs/view/logging-query-language
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from interlock.core.errors import BadInput
from interlock.tools.sources.logs.json_search import remove_json_syntax
from interlock.tools.sources.logs.levels import (
    LEVEL_FIELDS,
    build_level_prefilter_regex,
    list_level_letters,
    list_level_numbers,
    list_level_words,
)
from interlock.tools.sources.logs.multiline import TRACE_ROW_FILTER_REGEX

MAX_FILTER_LENGTH = 20_000
_MAX_WORDS, _MAX_LISTED_NUMBERS = 8, 50
_ENTRY_FIELDS = frozenset({
    "httpRequest", "insertId", "jsonPayload", "labels", "logName", "operation", "protoPayload", "resource",
    "severity", "sourceLocation", "spanId", "textPayload", "trace",
})  # fmt: skip
_LABEL_MAPS = ("resource.labels.", "labels.")
"""The keys of these maps can have dots, as in `labels.compute.googleapis.com/resource_name`."""
_IDENTIFIER_PATTERN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_WORD_PATTERN = re.compile(r"(?:\w|\.(?=\w)){1,200}")
_LOGFMT_NAME_PATTERN = re.compile(r"[\w./-]{1,200}+=")
_USER_TOKEN_PATTERN = re.compile(r'"(?:[^"\\\n]|\\[^\\\n])*"|-(?!-)|[\w \t\n.,:=!<>~*+()]')
_REGEX_SYMBOL_PATTERN = re.compile(r"\\.|.")
_POSIX_CLASSES = {r"\d": "[:digit:]", r"\s": "[:space:]", r"\S": "[:^space:]", r"\w": "[:word:]"}


def resolve_field_path(name: str) -> str:
    """Return the path of a field in an entry. A name that is no such path is a label of the resource."""
    return name if name.partition(".")[0] in _ENTRY_FIELDS else f"resource.labels.{name}"


def build_comparison(path: str, value: str, operator: str = "=") -> str:
    """Compare a field with a value. Raises BadInput if the path or the value cannot be quoted."""
    label_map = next((prefix for prefix in _LABEL_MAPS if path.startswith(prefix)), "")
    keys = [path.removeprefix(label_map)] if label_map else path.split(".")
    quoted_keys = (key if _IDENTIFIER_PATTERN.fullmatch(key) else _quote_value(key) for key in keys)
    return f"{label_map}{'.'.join(quoted_keys)}{operator}{_quote_value(value)}"


def join_alternatives(conditions: Iterable[str]) -> str:
    return f"({' OR '.join(conditions)})"


def list_text_conditions(text: str) -> list[str]:
    """Return a condition for each of the longest words. Google searches values, so the names of fields are left out."""
    value_text = _LOGFMT_NAME_PATTERN.sub(" ", remove_json_syntax(text))
    words = list(dict.fromkeys(_WORD_PATTERN.findall(value_text)))
    words.sort(key=len, reverse=True)
    return [_quote_value(word) for word in words[:_MAX_WORDS]]


def list_level_conditions(level: str, message_paths: Sequence[str], level_path: str) -> list[str]:
    """Return a condition that every entry at `level` or worse meets, or none if no entry can be ruled out.

    The severity is not enough, because GKE gives INFO to everything on standard output. `level_path` is the
    configured field of the level, or ''. Without one, a level's word is searched in all fields, whatever their spelling.
    """
    marker_regex = build_level_prefilter_regex(level)
    if not marker_regex:
        return []
    regex = remove_regex_escapes(f"(?i){marker_regex}|{TRACE_ROW_FILTER_REGEX}")
    alternatives = [f"severity>={'WARNING' if level == 'warn' else level.upper()}"]
    alternatives += [build_comparison(path, regex, "=~") for path in message_paths]
    if level_path:
        values = [*list_level_words(level), *list_level_numbers("level", level), *list_level_letters(level)]
        alternatives += [build_comparison(level_path, value) for value in values]
    else:
        alternatives += map(_quote_value, list_level_words(level))
        for field in LEVEL_FIELDS:
            alternatives += _list_level_code_conditions(field, level)
    return [join_alternatives(alternatives)]


def _list_level_code_conditions(field: str, level: str) -> list[str]:
    """Match the numbers and letters that stand for a level in a field of the payload."""
    path = f"jsonPayload.{field}"
    numbers = list_level_numbers(field, level)
    if len(numbers) > _MAX_LISTED_NUMBERS:  # HTTP statuses
        return [build_comparison(path, min(numbers), ">=")]
    codes = numbers or list_level_letters(level)
    return [build_comparison(path, code) for code in codes]


def remove_regex_escapes(regex: str) -> str:
    """Rewrite one of our own patterns without backslashes and quotes. It then matches the same lines, or more.

    Google's documentation does not say whether a backslash in a quoted pattern must be doubled.
    """
    parts = []
    is_in_class = False
    for symbol in _REGEX_SYMBOL_PATTERN.findall(regex):
        if symbol in (r"\\", '"'):
            members = "[:punct:]"
        elif symbol.startswith("\\") and symbol != r"\b":
            members = _POSIX_CLASSES.get(symbol, symbol[1])
        else:
            is_in_class = symbol == "[" or (is_in_class and symbol != "]")
            parts.append(symbol.replace(r"\b", ""))
            continue
        parts.append(members if is_in_class else f"[{members}]")
    return "".join(parts)


def enclose_user_filter(text: str) -> str:
    """Return a user's filter in parentheses. Raises BadInput if it could reach outside them."""
    depth = position = 0
    while depth >= 0 and (token := _USER_TOKEN_PATTERN.match(text, position)):
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        position = token.end()
    if depth or position < len(text):
        raise BadInput(
            f"the query is no whole filter of Cloud Logging, near character {position}",
            hint="close quotes and parentheses, put values in double quotes, and use no comment or double backslash",
        )
    return f"({text})"


def _quote_value(value: str) -> str:
    if "\\" in value or not value.isprintable():
        raise BadInput(f"{value!r} cannot be asked of Cloud Logging", hint="search for it as text")
    return '"' + value.replace('"', '\\"') + '"'
