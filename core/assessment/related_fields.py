"""Finds the unchanged fields that a reader needs beside a diff.

A diff shows that a variable is removed, but not the command that uses it. So the names and values that a change
touches are looked up in the object and its neighbours. Nothing is judged here. All input must be redacted,
and `related_text` decides how much of a field is quoted.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import filterfalse
from os.path import commonprefix

from pydantic import JsonValue

from interlock.core.assessment.documents import list_all_containers, place_list_entries
from interlock.core.assessment.related_text import has_mention, join_quotes, outline_line, quote_mentions
from interlock.core.assessment.size_settings import describe_size_settings, is_quantity
from interlock.core.clusters.object_diff import FieldChange, Object, diff_objects
from interlock.core.clusters.objects import KubeObject
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.core.text.excerpts import shorten_middle

MAX_LINES = 6
_MAX_LINE_LENGTH = 420
_MAX_TERMS = 60
_MAX_MENTIONS = 4
"""A term that stands in more places than this says nothing about any of them."""
_SURROUNDING_LINES = 4
_TERM_LENGTHS = range(3, 100)
_SIZE_FIELD_PATTERN = re.compile(r"[rR]eplica|^resources$|Probe$")
"""Whether such a value is right depends on how the program is configured."""
_UNTELLING_FIELDS = frozenset(
    (
        *("apiVersion", "kind", "status", "image", "imagePullPolicy", "protocol", "selector", "matchLabels"),
        *(
            "terminationMessagePath",
            "terminationMessagePolicy",
            "annotations",
            "type",
            "pathType",
            "namespace",
        ),
    )
)
_NAMING_FIELDS = ("name", "metadata.name", "mountPath", "subPath")
"""Beside a match, only these and quantities are shown, because other text may be an unrecognised secret."""
_POD_PLACE_PATTERN = re.compile(r"^spec\.(?:jobTemplate\.spec\.)?(?:template\.spec\.)?")
_VARIABLE_PATH_PATTERN = re.compile(r"\.env\[(\w{1,100})\]\.value$")
Documents = Mapping[str, Object]
"""Kubernetes objects or Terraform resources, by the name that people see."""


@dataclass(frozen=True)
class _Block:
    """The plain fields of one mapping."""

    subject: str
    place: str
    fields: tuple[str, ...]

    def format_line(self, term: str) -> str:
        text = "; ".join(filter(None, (self._quote_field(field, term) for field in self.fields)))
        return f"{self.subject} {_POD_PLACE_PATTERN.sub('', self.place)}".rstrip() + f": {text}"

    def mentions_term(self, term: str) -> bool:
        if self.place.endswith(f"env[{term}]"):
            return False  # the definition of a variable is no use of it
        return any(has_mention(field.partition(": ")[2], term) for field in self.fields)

    def _quote_field(self, field: str, term: str) -> str:
        key, _, text = field.partition(": ")
        if is_quantity(text) or (key in _NAMING_FIELDS and self.place != "data"):
            return field
        return f"{key}: {quote_mentions(text, term)}" if has_mention(text, term) else ""


def collect_terms(before: Object, after: Object) -> list[str]:
    """Return the names and values whose other uses bear on the change of one object."""
    name = KubeObject(before or after).name
    if not after:
        return [name] if name else []
    terms: list[JsonValue] = []
    for change in diff_objects(before, after).changes:
        if _is_size(change) or not _UNTELLING_FIELDS.isdisjoint(change.path):
            continue
        terms += [change.before, change.after]
        if change.path[0] == "data" and change.after is None:
            terms.append(change.path[-1])
        if variable := _VARIABLE_PATH_PATTERN.search(change.dotted_path):
            terms.append(variable[1])
    texts = (str(term) for term in terms if isinstance(term, str | int) and not isinstance(term, bool))
    telling_texts = (
        text for text in texts if len(text) in _TERM_LENGTHS and text not in (name, "true", "false")
    )
    return list(dict.fromkeys(telling_texts))[:_MAX_TERMS]


def list_related_lines(before: Documents, after: Documents) -> list[str]:
    """Return a few lines for the documents that differ. Both sides also hold the unchanged neighbours."""
    versions = {
        subject: (before.get(subject, {}), after.get(subject, {}))
        for subject in {**before, **after}
        if before.get(subject) != after.get(subject)
    }
    lines = [line for subject, pair in versions.items() for line in _iter_surrounding_text(subject, *pair)]
    terms = list(dict.fromkeys(term for pair in versions.values() for term in collect_terms(*pair)))
    lines += _iter_mentions(terms[:_MAX_TERMS], before, after)
    for old_document, new_document in versions.values():
        if (
            old_document
            and new_document
            and any(map(_is_size, diff_objects(old_document, new_document).changes))
        ):
            lines += _iter_settings(KubeObject(new_document), after)
    return [shorten_middle(line, _MAX_LINE_LENGTH) for line in dict.fromkeys(lines)]


def limit_related_lines(lines: Sequence[str]) -> tuple[str, ...]:
    unique_lines = list(dict.fromkeys(lines))
    if omitted_count := len(unique_lines[MAX_LINES:]):
        return (*unique_lines[:MAX_LINES], f"and {omitted_count} more")
    return tuple(unique_lines)


def _is_size(change: FieldChange) -> bool:
    return any(map(_SIZE_FIELD_PATTERN.search, change.path))


def _iter_surrounding_text(subject: str, before: Object, after: Object) -> Iterator[str]:
    """Yield the new lines of a long text, in the outline of the lines around them."""
    for change in diff_objects(before, after).changes:
        if (
            not isinstance(change.before, str)
            or not isinstance(change.after, str)
            or "\n" not in change.before.strip()
        ):
            continue
        old_lines = change.before.splitlines()
        new_lines = change.after.splitlines()
        start = len(commonprefix([old_lines, new_lines]))  # noqa: RUF071 - lists of lines
        end = len(new_lines) - len(commonprefix([old_lines[start:][::-1], new_lines[start:][::-1]]))  # noqa: RUF071
        first_index = max(0, start - _SURROUNDING_LINES)
        unchanged_lines = {line.strip() for line in old_lines}
        nearby_lines = [line.strip() for line in new_lines[first_index : end + _SURROUNDING_LINES]]
        quotes = (outline_line(line) if line in unchanged_lines else line for line in nearby_lines)
        text = join_quotes(quotes, separator=" ⏎ ")
        yield f"{subject} {change.dotted_path} will read, from line {first_index + 1}: {text}"


def _iter_mentions(terms: Sequence[str], before: Documents, after: Documents) -> Iterator[str]:
    if not terms:
        return
    blocks: list[_Block] = []
    for subject in before.keys() & after.keys():
        new_blocks = _list_blocks(subject, after[subject])
        if before[subject] != after[subject]:
            old_fields = {
                (block.place, field)
                for block in _list_blocks(subject, before[subject])
                for field in block.fields
            }
            new_blocks = [
                _Block(
                    subject,
                    block.place,
                    tuple(field for field in block.fields if (block.place, field) in old_fields),
                )
                for block in new_blocks
            ]
        blocks += new_blocks
    blocks.sort(key=lambda block: (before[block.subject] == after[block.subject], block.subject, block.place))
    mentions = {term: [block for block in blocks if block.mentions_term(term)] for term in terms}
    shown_blocks: set[_Block] = set()
    for term in sorted(terms, key=lambda term: len(mentions[term])):
        if len(mentions[term]) <= _MAX_MENTIONS:
            yield from (block.format_line(term) for block in mentions[term] if block not in shown_blocks)
            shown_blocks.update(mentions[term])


def _list_blocks(subject: str, document: Object) -> list[_Block]:
    blocks = []
    pending: list[tuple[str, JsonValue]] = [
        ("", {key: value for key, value in document.items() if key != "metadata"})
    ]
    while pending:
        place, value = pending.pop()
        if isinstance(value, list):
            pending += place_list_entries(place, value)
        elif isinstance(value, dict):
            entries = {key: value[key] for key in sorted(value) if key not in _UNTELLING_FIELDS}
            pending += [(f"{place}.{key}".removeprefix("."), child) for key, child in entries.items()]
            fields = (
                f"{key}: {text}" for key, child in entries.items() if (text := _format_plain_value(child))
            )
            blocks.append(_Block(subject, place, tuple(filterfalse(_is_redacted, fields))))
    return blocks


def _is_redacted(field: str) -> bool:
    """A field in which one secret was found may hold another. Rendered objects have placeholders for markers."""
    return bool(MARKER_TEXT_PATTERN.search(field)) or "UNKNOWN__redacted" in field


def _format_plain_value(value: JsonValue) -> str:
    if isinstance(value, list):
        return " ".join(filter(None, map(_format_plain_value, value)))
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None or isinstance(value, dict) else str(value)


def _iter_settings(resized: KubeObject, documents: Documents) -> Iterator[str]:
    """Yield how the containers of a resized workload are configured. An autoscaler stands for its workload."""
    objects = {(entry.kind, entry.name): entry for entry in map(KubeObject, documents.values())}
    target = resized.get_child("spec", "scaleTargetRef")
    workload = objects.get((target.get_text("kind"), target.get_text("name")), resized)
    for container in list_all_containers(workload).values():
        if settings := describe_size_settings(container, objects):
            yield f"{workload.kind} {workload.name} runs {container.name} with: {settings}"
