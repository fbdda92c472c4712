"""Splits a PromQL query into tokens, each with its position.

Guarantee: the `text` of a token means the same to every server. Comments are removed, and strings are written
in one canonical form.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal

from interlock.core.errors import BadInput

MAX_QUERY_LENGTH = 10_000
TokenKind = Literal["name", "number", "duration", "string", "sign", "end"]
_SPACE_OR_COMMENT_PATTERN = re.compile(r"(?:\s+|#[^\n]*)+")
_DURATION_PATTERN = re.compile(r"(?:\d+(?:ms|[smhdwy]))+(?![\w.])")
_NUMBER_PATTERN = re.compile(r"0[xX][0-9a-fA-F]+(?![\w.])|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?(?![\w.])")
_NAME_PATTERN = re.compile(r"[A-Za-z_:][A-Za-z0-9_:]*", re.ASCII)
_LABEL_PATTERN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*", re.ASCII)
_SIGN_PATTERN = re.compile(r"=~|!~|==|!=|>=|<=|[-+*/%^=<>(){}\[\],:@]")
_ESCAPE_PATTERN = re.compile(
    r"\\(?:x([0-7][0-9a-fA-F])|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([01][0-7]{2})|(.))"
)
_SIMPLE_ESCAPES = {
    "a": "\a",
    "b": "\b",
    "f": "\f",
    "n": "\n",
    "r": "\r",
    "t": "\t",
    "v": "\v",
    "\\": "\\",
    "'": "'",
    '"': '"',
}


@dataclass(frozen=True)
class Token:
    """A PromQL token with its kind, text and start position.

    `has_leading_space` is true if whitespace or a comment comes before it.
    """

    kind: TokenKind
    text: str
    at: int
    has_leading_space: bool = False
    value: str = ""


def quote_promql_string(value: str) -> str:
    """Quote a value as a PromQL string that every server reads the same way."""
    escaped = value.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
    return '"' + re.sub(r"[\x00-\x1f\x7f]", lambda match: f"\\x{ord(match[0]):02x}", escaped) + '"'


def format_label_name(name: str) -> str:
    """Return a label's name as a query spells it: in quotes only if it has other than the classic characters."""
    return name if _LABEL_PATTERN.fullmatch(name) else quote_promql_string(name)


def build_syntax_error(query: str, position: int, message: str) -> BadInput:
    """Build the error that rejects a query, with the position of the problem."""
    excerpt = " ".join(query[position : position + 20].split())
    location = f"at character {position + 1} (`{excerpt}`)" if excerpt else "at its end"
    return BadInput(f"the PromQL query has a fault {location}: {message}", hint="nothing was sent")


def tokenize_promql(query: str) -> list[Token]:
    """Split a query into tokens. The last token marks the end of the query.

    Raises BadInput with the position of any text that is not PromQL.
    """
    tokens: list[Token] = []
    position, open_bracket = 0, ""
    while True:
        space_match = _SPACE_OR_COMMENT_PATTERN.match(query, position)
        position = space_match.end() if space_match else position
        if position >= len(query):
            return [*tokens, Token("end", "", len(query), has_leading_space=True)]
        token, end = _scan_next_token(
            query, position, open_bracket, has_leading_space=space_match is not None
        )
        tokens.append(token)
        if token.text in ("{", "["):
            open_bracket = token.text
        elif token.text in ("}", "]"):
            open_bracket = ""
        position = end


def _scan_next_token(
    query: str, position: int, open_bracket: str, *, has_leading_space: bool
) -> tuple[Token, int]:
    if query[position] in "\"'`":
        value, end = _scan_string_literal(query, position)
        return Token("string", quote_promql_string(value), position, has_leading_space, value), end
    rules: tuple[tuple[TokenKind, re.Pattern[str]], ...] = (
        ("duration", _DURATION_PATTERN),
        ("number", _NUMBER_PATTERN),
        ("name", _LABEL_PATTERN if open_bracket else _NAME_PATTERN),
        ("sign", _SIGN_PATTERN),
    )
    for kind, pattern in rules:
        if match := pattern.match(query, position):
            return Token(kind, match[0], position, has_leading_space), match.end()
    raise build_syntax_error(query, position, "this is no word of PromQL")


def _scan_string_literal(query: str, position: int) -> tuple[str, int]:
    quote_mark = query[position]
    end = position + 1
    while end < len(query) and query[end] != quote_mark and (quote_mark == "`" or query[end] != "\n"):
        end += 2 if query[end] == "\\" and quote_mark != "`" else 1
    if end >= len(query) or query[end] != quote_mark:
        raise build_syntax_error(query, position, "this string has no end")
    literal_body = query[position + 1 : end]
    value = literal_body if quote_mark == "`" else _unescape_string_literal(query, position, literal_body)
    if any("\ud800" <= char <= "\udfff" for char in value):
        raise build_syntax_error(query, position, "this string is no valid text")
    return value, end + 1


def _unescape_string_literal(query: str, position: int, literal_body: str) -> str:
    def decode_escape_sequence(match: re.Match[str]) -> str:
        hex_digits = match[1] or match[2] or match[3]
        if hex_digits or match[4]:
            code_point = int(hex_digits, 16) if hex_digits else int(match[4], 8)
            if code_point <= 0x10FFFF:
                return chr(code_point)
        elif match[5] in _SIMPLE_ESCAPES:
            return _SIMPLE_ESCAPES[match[5]]
        raise build_syntax_error(
            query, position, f"this string holds {match[0]}, which is no escape; write \\\\ for a backslash"
        )

    return _ESCAPE_PATTERN.sub(decode_escape_sequence, literal_body)
