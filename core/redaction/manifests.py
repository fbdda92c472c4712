"""Finds the values of Kubernetes Secrets in YAML text by indentation.

It needs no parser, so it works inside logs, Markdown and truncated output. Hostile YAML cannot exhaust it,
because it resolves no anchors, does not recurse, and reads each line a fixed number of times.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

from interlock.core.redaction.references import is_grafana_reference, is_reference_span
from interlock.core.redaction.scan import decode_base64_text
from interlock.core.redaction.templates import (
    find_template_actions,
    iter_spans_without_code,
    mask_template_actions,
)

_KEY_LINE_PATTERN = re.compile(
    r"^([ ]*(?:-[ ]+)*)[\"']?(kind|data|stringData|secureJsonData)[\"']?:[ \t]*+(?:[&!]\S*+[ \t]*+)?"
    r"(?:(\{)[^\n]*+|([^\s#]\S*+)?[ \t]*+(?:#[^\n]*+)?)\r?$",
    re.MULTILINE,
)
_FLOW_SCALAR = r"""(?:"(?:[^"\\]|\\.)*+"?|'(?:[^']|'')*+'?|[^,}\n]*+)"""
_FLOW_ENTRY_PATTERN = re.compile(rf"[\s,]*+(?:#[^\n]*+\s*+)*+[^:,}}]++:[ \t]*+({_FLOW_SCALAR})")
_FLOW_DATA_PATTERN = re.compile(r"[{,] ?(?:data|stringData): ?\{")
_FLOW_KIND_PATTERN = re.compile(r"[{,] ?kind: ?Secret ?[,}]")
_ENTRY_KEY_PATTERN = re.compile(r"[ ]*[\"']?[^\s\"':#][^\"':\n]*[\"']?:[ \t]*")
_QUOTED_VALUE_PATTERN = re.compile(r"\"(?:[^\"\\]|\\.?)*+|'(?:[^']|'')*+")
_SECRET_KINDS = ("Secret", "SecretList")
_GRAFANA_KEY = "secureJsonData"
"""Grafana encrypts every value below this key, in whatever object it stands."""
_MAX_OBJECT_LINES = 20_000  # enough for any object: API servers refuse objects larger than 1.5 MB


def find_yaml_secret_values(text: str) -> Iterator[tuple[int, int, str]]:
    """Yield (start, end, marker kind) for each value under a Secret's `data` and `stringData`.

    The `kind: Secret` line may come before or after the data. Near the end of the text, where truncation may
    have removed that line, `stringData` and base64-only `data` count without it. References and template code
    are left out.
    """
    if "data:" not in text and "Data:" not in text:
        return
    actions = find_template_actions(text)
    for start, end, kind in _iter_secret_value_spans(mask_template_actions(text, actions)):
        if not is_reference_span(text, start, end):
            for literal_start, literal_end in iter_spans_without_code(text, actions, start, end):
                yield literal_start, literal_end, kind


def _iter_secret_value_spans(text: str) -> Iterator[tuple[int, int, str]]:
    yield from _iter_one_line_secret_spans(text)
    key_lines = [
        (
            match.start(),
            len(match.group(1)),
            match.group(2),
            (match.group(3) or match.group(4) or "").strip("\"'"),
        )
        for match in _KEY_LINE_PATTERN.finditer(text)
    ]
    has_secret = any(
        name == _GRAFANA_KEY or (name == "kind" and value in _SECRET_KINDS) for _, _, name, value in key_lines
    )
    if not has_secret and not _has_data_key_near_end(key_lines):
        return
    for index, (start, column, name, value) in enumerate(key_lines):
        if (
            name == "kind"
            or value not in ("", "{")
            or not _is_secret_data_key(text, key_lines, index, column)
        ):
            continue
        if value:
            next_start = key_lines[index + 1][0] if index + 1 < len(key_lines) else len(text)
            spans = _iter_flow_value_spans(text, text.index("{", start) + 1, next_start)
        else:
            spans = _iter_data_value_spans(text, start, column)
        for value_start, value_end, kind in spans:
            if name != _GRAFANA_KEY or not is_grafana_reference(text[value_start:value_end]):
                yield value_start, value_end, kind


def _iter_one_line_secret_spans(text: str) -> Iterator[tuple[int, int, str]]:
    """Yield the values of Secrets that are written as `{kind: Secret, data: {key: value}}`."""
    line_end = 0
    while kind_match := _FLOW_KIND_PATTERN.search(text, line_end):
        line_start = text.rfind("\n", 0, kind_match.start()) + 1
        line_end = text.find("\n", kind_match.end())
        if line_end < 0:
            line_end = len(text)
        starts = [match.end() for match in _FLOW_DATA_PATTERN.finditer(text, line_start, line_end)]
        for start, end in pairwise([*starts, line_end]):
            yield from _iter_flow_value_spans(text, start, end)


def _iter_flow_value_spans(text: str, position: int, end: int) -> Iterator[tuple[int, int, str]]:
    """Yield the span of each value of the mapping whose opening brace is before `position`."""
    while entry := _FLOW_ENTRY_PATTERN.match(text, position, end):
        position = entry.end()
        value = entry[1].rstrip()
        quote_length = 1 if len(value) > 1 and value[0] == value[-1] and value[0] in "\"'" else 0
        if len(value) > 2 * quote_length:
            yield entry.start(1) + quote_length, entry.start(1) + len(value) - quote_length, "secret-data"


def _has_data_key_near_end(key_lines: list[tuple[int, int, str, str]]) -> bool:
    return bool(key_lines) and any(name != "kind" for _, _, name, _ in key_lines[-2:])


def _is_secret_data_key(
    text: str, key_lines: list[tuple[int, int, str, str]], index: int, column: int
) -> bool:
    """Return whether the `data` or `stringData` key at `index` belongs to a Secret.

    The `kind` of the same object decides. If there is no `kind`, `stringData` always counts, and `data`
    counts if it is one of the last two `key_lines` and its values are base64.
    """
    if key_lines[index][2] == _GRAFANA_KEY:
        return True
    for step in (1, -1):
        neighbor_index = index + step
        while 0 <= neighbor_index < len(key_lines) and abs(neighbor_index - index) < 64:
            start, neighbor_column, name, value = key_lines[neighbor_index]
            text_between = (
                text[min(start, key_lines[index][0]) : max(start, key_lines[index][0])]
                if abs(neighbor_index - index) < 8
                else ""
            )
            if neighbor_column < column or "\n---" in text_between:
                break
            if neighbor_column == column and name == "kind":
                if _is_same_yaml_object(
                    text, min(start, key_lines[index][0]), max(start, key_lines[index][0]), column
                ):
                    return value in _SECRET_KINDS
                break
            neighbor_index += step
    return key_lines[index][2] == "stringData" or (
        index >= len(key_lines) - 2 and _has_only_base64_values(text, key_lines[index][0])
    )


def _is_same_yaml_object(text: str, first_offset: int, last_offset: int, column: int) -> bool:
    """Return whether no line between the two offsets starts another list item or leaves the object."""
    for line_index, line in enumerate(text[first_offset:last_offset].splitlines()[1:]):
        if _is_outside_layout(line):
            continue
        stripped_line = line.lstrip(" ")
        indent = len(line) - len(stripped_line)
        if (
            stripped_line and (indent < column or (indent == column - 2 and stripped_line.startswith("- ")))
        ) or line_index > _MAX_OBJECT_LINES:
            return False
    last_line = text[last_offset : last_offset + column + 2]
    return "-" not in last_line[:column]


def _is_outside_layout(line: str) -> bool:
    """Return whether a line is a comment or template code, masked or not. Its indentation ends no block."""
    return line.lstrip().startswith(("#", "{{", "{%", "~~~~"))


def _has_only_base64_values(text: str, start: int) -> bool:
    """Return whether the values below the key at `start` decode as base64 text, as a Secret's values do.

    This is used at the end of truncated text, where the `kind` is missing. The last of several values is not
    checked.
    """
    lines = text[start : start + 65_536].splitlines()[1:]
    values = [line.split(": ", 1)[1].strip() for line in lines if ": " in line and line.startswith(" ")]
    return bool(values) and all(
        len(value) % 4 == 0 and decode_base64_text(value.encode()) is not None
        for value in values[:-1] or values
    )


def _iter_data_value_spans(text: str, start: int, column: int) -> Iterator[tuple[int, int, str]]:
    """Yield the span of each value below the line at `start`.

    A line that is not a `key: value` entry is redacted whole.
    """
    pos = text.find("\n", start) + 1
    value_end = pos
    while 0 < pos < len(text):
        line_end = text.find("\n", pos)
        line_end = len(text) if line_end < 0 else line_end
        line = text[pos:line_end]
        stripped_line = line.strip()
        indent = len(line) - len(line.lstrip(" "))
        if indent <= column and _is_outside_layout(line):
            pos = line_end + 1
            continue
        if stripped_line and (indent <= column or line.startswith("---")):
            return
        if stripped_line and pos >= value_end:
            key_match = _ENTRY_KEY_PATTERN.match(line)
            value_start, value_end = _find_entry_value_span(text, pos, line_end, indent, key_match)
            if value_start < value_end and text[value_start:value_end].strip():
                yield value_start, value_end, "secret-data"
        pos = line_end + 1


def _find_entry_value_span(
    text: str, pos: int, line_end: int, indent: int, key_match: re.Match[str] | None
) -> tuple[int, int]:
    if key_match is None:
        return pos + indent, line_end
    value_start = pos + key_match.end()
    if text[value_start : value_start + 1] in ("|", ">"):
        return _find_block_scalar_span(text, line_end + 1, indent)
    if quoted_value := _QUOTED_VALUE_PATTERN.match(text, value_start, line_end):
        return value_start + 1, quoted_value.end()
    return value_start, value_start + len(text[value_start:line_end].split(" #", maxsplit=1)[0].rstrip())


def _find_block_scalar_span(text: str, pos: int, indent: int) -> tuple[int, int]:
    """Return one span that covers all lines of a YAML block scalar."""
    begin, end = -1, pos
    while pos < len(text):
        line_end = text.find("\n", pos)
        line_end = len(text) if line_end < 0 else line_end
        line = text[pos:line_end]
        line_indent = len(line) - len(line.lstrip(" "))
        if line.strip() and line_indent <= indent:
            break
        if line.strip():
            begin = pos + line_indent if begin < 0 else begin
            end = line_end
        pos = line_end + 1
    return (begin, end) if begin >= 0 else (0, 0)
