"""Replaces pieces of text inside an object's values, and reverses such replacements."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from copy import deepcopy
from difflib import get_close_matches

from pydantic import JsonValue

from interlock.approvals.clusters.edits.arguments import TextReplacement
from interlock.approvals.clusters.field_merge import Document
from interlock.core.errors import BadInput

_MAX_CONTEXT_LINES = 5


def replace_texts(document: Document, replacements: Sequence[TextReplacement]) -> Document:
    """Return the document with each replacement made. Raises BadInput unless its text occurs exactly once."""
    edited = deepcopy(document)
    for replacement in replacements:
        parent, key = _find_text_field(edited, replacement.field)
        parent[key] = _replace_once(str(parent[key]), replacement)
    return edited


def read_text_field(document: Document, field: str) -> str:
    """Return the text at a path. Raises BadInput, with similar paths, if there is none."""
    parent, key = _find_text_field(document, field)
    return str(parent[key])


def reverse_replacements(document: Document, replacements: Sequence[TextReplacement]) -> list[JsonValue]:
    """Return the replacements that undo these, with as many surrounding lines as make each one unique."""
    reversals: list[JsonValue] = []
    for replacement in replacements:
        prefix, _, suffix = read_text_field(document, replacement.field).partition(replacement.old)
        new_text = prefix + replacement.new + suffix
        for lead, tail in _iter_surroundings(prefix, suffix):
            anchor = lead + replacement.new + tail
            if anchor and new_text.find(anchor) == new_text.rfind(anchor):
                break
        reversals.insert(0, {"field": replacement.field, "old": anchor, "new": lead + replacement.old + tail})
        document = replace_texts(document, [replacement])
    return reversals


def _iter_surroundings(prefix: str, suffix: str) -> Iterator[tuple[str, str]]:
    from interlock.core.history.versions import has_placeholder

    yield "", ""
    for line_count in range(1, _MAX_CONTEXT_LINES + 1):
        lead = "".join(prefix.splitlines(keepends=True)[-line_count:])
        tail = "".join(suffix.splitlines(keepends=True)[:line_count])
        for surroundings in ((lead, ""), ("", tail), (lead, tail)):
            if not has_placeholder("".join(surroundings)):
                yield surroundings


def _replace_once(text: str, replacement: TextReplacement) -> str:
    old_text = replacement.old
    new_text = replacement.new
    if "\r\n" in text and "\r" not in old_text + new_text:
        old_text = old_text.replace("\n", "\r\n")
        new_text = new_text.replace("\n", "\r\n")
    if old_text not in text:
        raise BadInput(
            f"{replacement.field} does not contain {replacement.old[:80]!r}",
            hint="read the object again, and copy `old` exactly, with its spaces",
        )
    if text.find(old_text) != text.rfind(old_text):
        raise BadInput(
            f"{replacement.field} contains {replacement.old[:80]!r} more than once",
            hint="add the text before or after it to `old` and `new`",
        )
    return text.replace(old_text, new_text)


def _find_text_field(document: Document, field: str) -> tuple[Document, str]:
    locations = dict(_iter_text_fields(document, ""))
    path = field.translate(str.maketrans("[", ".", "]\"'\\"))
    location = locations.get(path) or locations.get(f"data.{path}")
    if location is None:
        similar_paths = get_close_matches(path, locations, cutoff=0.3)
        raise BadInput(
            f"the object has no text at {field}", hint=f"similar fields: {', '.join(similar_paths) or 'none'}"
        )
    return location


def _iter_text_fields(document: Document, prefix: str) -> Iterator[tuple[str, tuple[Document, str]]]:
    for key, value in document.items():
        if isinstance(value, str):
            yield prefix + key, (document, key)
        elif isinstance(value, dict):
            yield from _iter_text_fields(value, f"{prefix}{key}.")
        elif isinstance(value, list):
            for index, entry in enumerate(value):
                if isinstance(entry, dict):
                    yield from _iter_text_fields(entry, f"{prefix}{key}.{entry.get('name', index)}.")
