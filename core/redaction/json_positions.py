"""Reads JSON that is embedded in text: a whole document, a log line, a truncated dump, or a string inside
other JSON.

Guarantees: every scalar records its position in the text. Broken or truncated input yields the part that
could be read. Reading takes linear time and does not recurse. This is not a validator, so tokens that do not
fit are skipped.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from interlock.core.redaction.listings import skip_line_number

_TOKEN_PATTERN = re.compile(r'\x00|"(?:[^"\\\n]|\\.)*+"|[{}\[\]:]|,|[^\s"{}\[\],:\x00]++|"[^\n]*')
_ESCAPE_PATTERN = re.compile(r'\\(?:u[0-9a-fA-F]{4}|["\\/bfnrt])')
_CHARS_BY_ESCAPE = {"b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t"}
_BEFORE_CLOSER_PATTERN = re.compile(r'(?<=\n)[^\n\x00"{}\[\]]{1,500}+(?=[\]}\n])')
_MAX_DEPTH = 400


class PositionedScalar(str):
    """A JSON scalar with the span of its content in the source text.

    If the content contains escapes, `at` maps each content offset to a text offset.
    """

    start: int
    end: int
    at: list[int] | None

    def to_source_span(self, start: int, end: int) -> tuple[int, int]:
        """Convert a span of the content to the corresponding span of the source text."""
        if self.at is None:
            return self.start + start, self.start + end
        return self.at[start], self.at[end]


type Node = PositionedScalar | list[Node] | dict[str, Node]


def parse_embedded_json(text: str) -> list[Node]:
    """Return every outermost JSON object or array in the text."""
    reader = _JsonTreeBuilder()
    for match in _TOKEN_PATTERN.finditer(_BEFORE_CLOSER_PATTERN.sub(_blank_line_number, text)):
        token = match.group()
        handler = _TOKEN_HANDLERS.get(token)
        if handler is not None:
            handler(reader, token)
        elif reader.stack:
            reader.pending_scalar = _parse_scalar_token(token, match.start())
    reader.attach_pending_scalar()
    return reader.roots


def _blank_line_number(line: re.Match[str]) -> str:
    """A line number with nothing after it, or only a closing bracket, would pass for the last value."""
    content = line.string[skip_line_number(line.string, line.start()) : line.end()]
    return line[0] if content.strip() else " " * len(line[0])


class _JsonTreeBuilder:
    """Parser state: the open containers, each with the key that is waiting for its value."""

    def __init__(self) -> None:
        self.roots: list[Node] = []
        self.stack: list[list[Node] | dict[str, Node]] = []
        self.pending_keys: list[str | None] = []
        self.pending_scalar: PositionedScalar | None = None

    def open_container(self, token: str) -> None:
        node: list[Node] | dict[str, Node] = {} if token == "{" else []  # noqa: S105 - not a credential
        if len(self.stack) < _MAX_DEPTH:
            self._attach_to_parent(node)
            self.stack.append(node)
            self.pending_keys.append(None)
        self.pending_scalar = None

    def close_container(self, token: str) -> None:
        self.attach_pending_scalar()
        if self.stack and isinstance(self.stack[-1], dict) is (token == "}"):  # noqa: S105 - not a credential
            self.stack.pop()
            self.pending_keys.pop()

    def use_pending_scalar_as_key(self, _: str = "") -> None:
        if self.pending_scalar is not None and self.stack and isinstance(self.stack[-1], dict):
            self.pending_keys[-1], self.pending_scalar = str(self.pending_scalar), None

    def attach_pending_scalar(self, _: str = "") -> None:
        if self.pending_scalar is not None:
            self._attach_to_parent(self.pending_scalar)
        self.pending_scalar = None

    def reset_parser_state(self, _: str = "") -> None:
        """Drop the open containers at a separator between texts that the redactor joined, so that one text
        cannot affect the next.
        """
        self.stack.clear()
        self.pending_keys.clear()
        self.pending_scalar = None

    def _attach_to_parent(self, node: Node) -> None:
        if not self.stack:
            self.roots.append(node)
            return
        parent = self.stack[-1]
        if isinstance(parent, list):
            parent.append(node)
        elif (key := self.pending_keys[-1]) is not None:
            parent[key] = node
            self.pending_keys[-1] = None


_TOKEN_HANDLERS: dict[str, Callable[[_JsonTreeBuilder, str], None]] = {
    "{": _JsonTreeBuilder.open_container,
    "[": _JsonTreeBuilder.open_container,
    "}": _JsonTreeBuilder.close_container,
    "]": _JsonTreeBuilder.close_container,
    ":": _JsonTreeBuilder.use_pending_scalar_as_key,
    ",": _JsonTreeBuilder.attach_pending_scalar,
    "\x00": _JsonTreeBuilder.reset_parser_state,
}


def _parse_scalar_token(token: str, start: int) -> PositionedScalar:
    quoted = token.startswith('"')
    body = token[1:-1] if quoted and token.endswith('"') and len(token) > 1 else token.lstrip('"')
    content_start = start + (1 if quoted else 0)
    offset_map: list[int] | None = None
    content = body
    if quoted and "\\" in body:
        content, offset_map = _unescape_with_offset_map(body, content_start)
    scalar = PositionedScalar(content)
    scalar.start, scalar.end, scalar.at = content_start, content_start + len(body), offset_map
    return scalar


def _unescape_with_offset_map(body: str, content_start: int) -> tuple[str, list[int]]:
    pieces: list[str] = []
    offset_map: list[int] = []
    previous_end = 0
    for match in _ESCAPE_PATTERN.finditer(body):
        pieces.append(body[previous_end : match.start()])
        offset_map.extend(range(content_start + previous_end, content_start + match.start()))
        escape_code = match.group()[1:]
        pieces.append(
            chr(int(escape_code[1:], 16))
            if escape_code[0] == "u"
            else _CHARS_BY_ESCAPE.get(escape_code, escape_code)
        )
        offset_map.append(content_start + match.start())
        previous_end = match.end()
    pieces.append(body[previous_end:])
    offset_map.extend(range(content_start + previous_end, content_start + len(body) + 1))
    return "".join(pieces), offset_map
