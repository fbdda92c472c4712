"""Finds the scalars of a YAML or JSON file with their exact positions, and builds the splice (a replacement
of a byte range) that changes one of them.

Guarantee: a splice covers only the characters of one value, so comments, anchors, line endings and the
encoding are preserved.

YAML inside a block of text, such as a patch in a kustomization, is parsed too. Values with escapes or line
breaks are omitted.
"""

from __future__ import annotations

import codecs
import json
from collections.abc import Iterator
from dataclasses import dataclass, field

import yaml

from interlock.approvals.pull_requests.repositories import Splice
from interlock.core.formats.documents import MAX_NESTING_DEPTH
from interlock.core.text.linear_regex import compile_linear

MAX_FILE_BYTES = 1_000_000
"""Maximum size of a file. GitHub's API does not return larger files."""
_MAX_CONTEXT_LENGTH = 200
_UTF16_ENCODINGS = ((codecs.BOM_UTF16_LE, "utf-16-le"), (codecs.BOM_UTF16_BE, "utf-16-be"))
_UNQUOTED_VALUE_PATTERN = compile_linear(r"[A-Za-z0-9_](?:[A-Za-z0-9_./@+:=-]*[A-Za-z0-9_./@+=-])?")
_KEY_VALUE_LINE_PATTERN = compile_linear(r"""[ -]*(\w+): +(["']?)([\w./@+:=-]+)(["']?)(?:\s+#.*|\s*)""")
_INTEGER_PATTERN = compile_linear("0|[1-9][0-9]{0,5}")
"""Matches integers of up to six digits. Helm writes larger numbers with an exponent."""
_DECIMAL_PATTERN = compile_linear(r"(?:0|[1-9][0-9]{0,5})\.[0-9]{1,3}")
# Covers the numbers and booleans of both YAML 1.1 and 1.2, because Go's parsers read both.
_NON_STRING_PATTERN = compile_linear(
    r"[0-9_.:]+(?:e[+-]?[0-9]+)?|0[xob][0-9a-f_]+|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}.*|y|n|yes|no|on|off|true|false|null",
    ignore_case=True,
)


@dataclass(frozen=True)
class Literal:
    """One scalar, from character `start` to `end`, without its quotes.

    `document_names` holds the values of all `name` keys in its document.
    """

    keys: tuple[str, ...]
    text: str
    start: int
    end: int
    quote: str
    document_names: set[str] = field(compare=False, repr=False)


@dataclass(frozen=True)
class TextFile:
    """The decoded text of a file. A byte-order mark is kept as the first character."""

    text: str
    encoding: str

    def build_splice(self, start: int, end: int, new_text: str) -> Splice:
        """Build the splice that replaces the characters from `start` to `end` with `new_text`."""
        line_start = self.text.rfind("\n", 0, start) + 1
        head, tail = self.text[line_start:start], self.text[end:].partition("\n")[0]
        # Show each side completely or not at all. Truncation could separate a secret from the text by which
        # the redactor recognizes it.
        head, tail = (
            side if len(side) <= _MAX_CONTEXT_LENGTH else "..."
            for side in (head.lstrip("\ufeff \t"), tail.rstrip())
        )
        return Splice(
            len(self.text[:start].encode(self.encoding)),
            len(self.text[:end].encode(self.encoding)),
            new_text.encode(self.encoding).hex(),
            self.text.count("\n", 0, start) + 1,
            f"{head}{self.text[start:end]}{tail}",
            f"{head}{new_text}{tail}",
        )


def decode_text_file(content: bytes) -> TextFile | None:
    """Decode a file. Return None if it is too large, or is neither UTF-8 nor UTF-16 with a byte-order mark."""
    encoding = next((name for mark, name in _UTF16_ENCODINGS if content.startswith(mark)), "utf-8")
    try:
        return TextFile(content.decode(encoding), encoding) if len(content) <= MAX_FILE_BYTES else None
    except UnicodeDecodeError:
        return None


def parse_yaml_literals(text: str) -> list[Literal]:
    """Return the scalar values of a YAML text in order, without the keys.

    The result is empty if the text is not YAML.
    """
    try:
        return list(_iter_yaml_scalars(text, 0, (), None))
    except yaml.YAMLError:
        return []


def parse_helm_template_literals(text: str) -> list[Literal]:
    """Return the values of the plain `key: value` lines of a chart template.

    A template is not valid YAML until it is rendered.
    """
    names: set[str] = set()
    values, offset = [], 0
    for line in text.split("\n"):
        match = _KEY_VALUE_LINE_PATTERN.fullmatch(line)
        if match and match[2] == match[4]:
            names.update([match[3]] if match[1] == "name" else [])
            values.append(
                Literal(
                    (match[1],), match[3], offset + match.start(3), offset + match.end(3), match[2], names
                )
            )
        offset += len(line) + 1
    return values


def build_literal_splice(file: TextFile, literal: Literal, value: str, *, is_numeric: bool) -> Splice | None:
    """Build the splice that gives a literal a new value and keeps its quotes.

    Return None if the value cannot be written on one line.

    An unquoted literal gets quotes if YAML would read the value as another type. `is_numeric` says that the
    value is meant as a number.
    """
    if not value.isprintable():
        return None
    escaped = json.dumps(value, ensure_ascii=False)
    if literal.quote:
        new_text = escaped[1:-1] if literal.quote == '"' else value.replace("'", "''")
    else:
        is_number = is_numeric and (_INTEGER_PATTERN.fullmatch(value) or _DECIMAL_PATTERN.fullmatch(value))
        new_text = (
            value
            if is_number
            or (_UNQUOTED_VALUE_PATTERN.fullmatch(value) and not _NON_STRING_PATTERN.fullmatch(value))
            else escaped
        )
    return file.build_splice(literal.start, literal.end, new_text)


@dataclass
class _Collection:
    """A mapping or list that is being parsed. `key` is None while the next node of a mapping is a key."""

    is_mapping: bool
    key: str | None = None


def _iter_yaml_scalars(
    text: str, offset: int, parent_keys: tuple[str, ...], outer_names: set[str] | None
) -> Iterator[Literal]:
    open_collections: list[_Collection] = []
    names: set[str] = set()
    # Use the pure Python parser, because libyaml's marks count bytes in some versions and characters in
    # others.
    for event in yaml.parse(text, yaml.SafeLoader):
        if isinstance(event, yaml.DocumentStartEvent):
            names = set() if outer_names is None else outer_names
        elif isinstance(event, yaml.CollectionStartEvent):
            open_collections.append(_Collection(isinstance(event, yaml.MappingStartEvent)))
            if len(open_collections) > MAX_NESTING_DEPTH:
                return
        elif isinstance(event, yaml.CollectionEndEvent | yaml.AliasEvent):
            if isinstance(event, yaml.CollectionEndEvent):
                open_collections.pop()
            _advance_mapping_key(open_collections, "")
        elif isinstance(event, yaml.ScalarEvent):
            if open_collections and not (
                open_collections[-1].is_mapping and open_collections[-1].key is None
            ):
                keys = (
                    *parent_keys,
                    *(collection.key for collection in open_collections if collection.key is not None),
                )
                if keys[-1:] == ("name",):
                    names.add(event.value)
                yield from _iter_scalar_event_literals(
                    text, event, offset, keys, names, is_nested=outer_names is not None
                )
            _advance_mapping_key(open_collections, event.value)


def _advance_mapping_key(open_collections: list[_Collection], text: str) -> None:
    if open_collections and open_collections[-1].is_mapping:
        open_collections[-1].key = text if open_collections[-1].key is None else None


def _iter_scalar_event_literals(
    text: str,
    event: yaml.ScalarEvent,
    offset: int,
    keys: tuple[str, ...],
    names: set[str],
    *,
    is_nested: bool,
) -> Iterator[Literal]:
    assert event.start_mark is not None
    assert event.end_mark is not None
    if event.style == "|" and not is_nested:
        block_start = text.find("\n", event.start_mark.index) + 1
        try:
            yield from list(
                _iter_yaml_scalars(
                    text[block_start : event.end_mark.index], offset + block_start, keys, names
                )
            )
        except yaml.YAMLError:
            return
    elif event.style in (None, "", '"', "'") and event.value:
        # Count back from the end, because the start mark includes any anchor or tag.
        quote = event.style or ""
        end = event.end_mark.index - len(quote)
        start = end - len(event.value)
        if text[start - len(quote) : end] == quote + event.value and not {"\\", quote} & set(event.value):
            yield Literal(keys, event.value, offset + start, offset + end, quote, names)
