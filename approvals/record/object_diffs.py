"""Shows each object of an `apply` as a YAML diff.

Threat: a value holds a secret, or passes for another line of the card.
Mechanism: both whole objects are redacted before they are compared. Code sets the first character of every line,
and YAML indents or escapes each line break in a value.
Guarantee: every changed line is shown whole. A gap after a shown line is marked.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from typing import Literal

import yaml
from pydantic import JsonValue

from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.contract.model import Preview
from interlock.approvals.contract.writes import Create
from interlock.approvals.record.differences import ObjectDiff
from interlock.approvals.sequences.arguments import SequenceStep
from interlock.core.clusters.object_diff import Object, escape_invisible_chars
from interlock.core.redaction import Redactor
from interlock.core.text.excerpts import shorten_middle

_CONTEXT_LINES = 2
_MAX_CONTEXT_LENGTH = 200
_GAP_LINE = "  ..."
_MASKED_LINE = "  # Only masked values or invisible characters change."
_SAME_LINE = "  # Its values stay, and no longer go back."
_FIRST_KEYS = ("apiVersion", "kind", "metadata", "name", "namespace")


def build_object_diffs(
    steps: Sequence[SequenceStep], previews: Sequence[Preview], redactor: Redactor
) -> tuple[ObjectDiff, ...]:
    """Return the redacted diff of each step."""
    diffs = []
    for step, preview in zip(steps, previews, strict=True):
        before, after = preview.versions[0] if preview.versions else ({}, {})
        operation: Literal["create", "change", "delete"] = "delete" if before and not after else "change"
        if isinstance(write := preview.writes[0], Create):
            operation = "create"
            after = write.body  # The server's defaults would bury what was asked for.
        lines = diff_yaml_lines(_dump_redacted(before, redactor), _dump_redacted(after, redactor))
        diffs.append(
            ObjectDiff(
                subject=redactor.clean_text(step.label),
                operation=operation,
                lines=lines or (_MASKED_LINE if preview.diff else _SAME_LINE,),
                is_previewed=not preview.lacks_dry_run,
            )
        )
    return tuple(diffs)


def diff_yaml_lines(old_lines: Sequence[str], new_lines: Sequence[str]) -> tuple[str, ...]:
    """Return the changed lines with their neighbours, and with the keys beneath which they lie."""
    marked_lines = list(_iter_marked_lines(old_lines, new_lines))
    shown_indexes: set[int] = set()
    parent_indexes: list[int] = []
    for index, (mark, line) in enumerate(marked_lines):
        while (
            line
            and parent_indexes
            and _measure_depth(marked_lines[parent_indexes[-1]][1]) >= _measure_depth(line)
        ):
            parent_indexes.pop()
        if mark != " ":
            # The tail of an earlier top-level block would stand there without its keys.
            first_index = max(index - _CONTEXT_LINES, parent_indexes[0] if parent_indexes else index)
            shown_indexes.update(parent_indexes, range(first_index, index + _CONTEXT_LINES + 1))
        if line:
            parent_indexes.append(index)
    shown_lines = []
    for index, (mark, line) in enumerate(marked_lines):
        if index in shown_indexes:
            shown_lines.append(f"{mark} {shorten_middle(line, _MAX_CONTEXT_LENGTH) if mark == ' ' else line}")
        elif index - 1 in shown_indexes:
            shown_lines.append(_GAP_LINE)
    return tuple(shown_lines)


def dump_yaml_lines(document: Object) -> list[str]:
    """Return an object as YAML, with each name before its siblings. No line holds an invisible character."""
    text = yaml.dump(
        _order_keys(dict(document)), Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=2**30
    )
    return [escape_invisible_chars(line) for line in text.removesuffix("\n").split("\n")]


def _dump_redacted(document: Object, redactor: Redactor) -> list[str]:
    if not document:
        return []
    redacted, _ = redactor.clean_value(read_content(document))
    assert isinstance(redacted, dict)
    return dump_yaml_lines(redacted)


def _iter_marked_lines(old_lines: Sequence[str], new_lines: Sequence[str]) -> Iterator[tuple[str, str]]:
    opcodes = SequenceMatcher(None, old_lines, new_lines).get_opcodes()
    for tag, old_start, old_end, new_start, new_end in opcodes:
        old_block = old_lines[old_start:old_end]
        new_block = new_lines[new_start:new_end]
        if tag == "equal":
            yield from ((" ", line) for line in old_block)
        elif _list_keys(old_block) == _list_keys(new_block):  # Each new value follows its old one.
            for old_line, new_line in zip(old_block, new_block, strict=True):
                yield from (("-", old_line), ("+", new_line))
        else:
            yield from (("-", line) for line in old_block)
            yield from (("+", line) for line in new_block)


def _list_keys(lines: Sequence[str]) -> list[str]:
    return [line.partition(":")[0] for line in lines]


def _measure_depth(line: str) -> int:
    """The dash of a list entry stands in the column of the list's own key, but lies beneath that key."""
    text = line.lstrip(" ")
    return len(line) - len(text) + text.startswith("- ")


def _order_keys(value: JsonValue) -> JsonValue:
    if isinstance(value, list):
        return list(map(_order_keys, value))
    if not isinstance(value, dict):
        return value
    keys = [*(key for key in _FIRST_KEYS if key in value), *sorted(value.keys() - _FIRST_KEYS)]
    return {key: _order_keys(value[key]) for key in keys}


class _Dumper(getattr(yaml, "CSafeDumper", yaml.SafeDumper)):  # type: ignore[misc]
    """Writes a text of several lines as a block, so that a diff shows only its changed lines."""


def _represent_text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    style = "|" if "\n" in text else None
    if not text.replace("\n", "").isprintable():
        style = '"'  # Only double quotes can escape a character.
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style)


_Dumper.add_representer(str, _represent_text)
