"""Reads a YAML stream document by document, and reuses those that were read before."""

from __future__ import annotations

import marshal
import re
from collections.abc import Iterator
from itertools import islice

import yaml

from interlock.core.formats.yaml_dialects import Dialect, YamlDocument, iter_stream_documents
from interlock.tools.iac.rendering.basis.text_results import reuse_result

_MAX_PART_CHARS = 1_000_000
_DOCUMENT_START = "\n---\n"
_OTHER_LINE_BREAKS = "\r\x85\u2028\u2029"
_POSSIBLE_ANCHOR_PATTERN = re.compile(r"&(?<![^\s\[{,:?\ufeff]&)[\w-]")


def iter_yaml_documents(text: str, dialect: Dialect) -> Iterator[YamlDocument]:
    """Yield each document with the lines of its fields and its last line. Raises yaml.YAMLError."""
    document_count = 0
    try:
        for document in _iter_part_documents(text, dialect):
            document_count += 1
            yield document
    except yaml.YAMLError:  # the whole text gives the line of an error, and the scope of a directive
        yield from islice(iter_stream_documents(text, dialect), document_count, None)


def _iter_part_documents(text: str, dialect: Dialect) -> Iterator[YamlDocument]:
    """Parse the documents one by one, because most of them recur in other environments."""
    line_offset = 0
    for part in _split_documents(text):
        if len(part) > _MAX_PART_CHARS:
            raise yaml.YAMLError("its documents must not all be held at once")
        documents: list[YamlDocument] = marshal.loads(_parse_part(part, dialect))  # noqa: S302 - our own bytes
        for document, part_lines, end_line in documents:
            field_lines = {path: line + line_offset for path, line in part_lines.items()}
            yield document, field_lines, end_line + line_offset
        line_offset += part.count("\n")


def _split_documents(text: str) -> Iterator[str]:
    """A text with anchors stays whole, because the limit on their expansion is one for all its documents."""
    start = 0
    if not any(map(text.__contains__, _OTHER_LINE_BREAKS)) and not _POSSIBLE_ANCHOR_PATTERN.search(text):
        while end := text.find(_DOCUMENT_START, start) + 1:
            yield text[start:end]
            start = end
    yield text[start:]


@reuse_result
def _parse_part(text: str, dialect: Dialect) -> bytes:
    """Return the documents as bytes, from which each caller gets its own copy."""
    return marshal.dumps(list(iter_stream_documents(text, dialect)))
