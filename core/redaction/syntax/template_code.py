"""Reads the tokens of Go and Jinja templates. It checks no grammar, because equal tokens parse alike."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.redaction.syntax.model import Syntax, SyntaxReader, is_hidden_with_code
from interlock.core.text.linear_regex import compile_linear

_STRING_REGEX = r""""(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`"""
_COMMENT_REGEX = r"/\*(?s:.*?)\*/"
_ACTION_PATTERN = compile_linear(
    rf"""\{{\{{-? ?{_COMMENT_REGEX} ?-?\}}\}}|\{{\{{(?:{_STRING_REGEX}|[^"'`{{}}]|\{{[^{{}}]*\}})*\}}\}}"""
    rf"""|\{{%-? (?:{_STRING_REGEX}|[^"'`\n])*?%\}}"""
)
_TOKEN_PATTERN = compile_linear(
    rf"(?P<string>{_STRING_REGEX})|(?P<comment>{_COMMENT_REGEX})|(?P<word>[\w$.]+)|\S"
)


def read_template_syntax(text: str, hidden: bytearray, *, is_template: bool) -> Syntax:
    """Where the path does not say that the file is a template, braces may be a part of a password.

    An action must then be on one line and partly visible, and its hidden words stay hidden.
    """
    syntax = Syntax()
    for start, end in _iter_action_spans(text):
        if not is_template and ("\n" in text[start:end] or all(hidden[start:end])):
            continue
        for token in _TOKEN_PATTERN.finditer(text[start:end]):
            token_start = start + token.start()
            token_end = start + token.end()
            if token["comment"]:
                syntax.add_delimiters(token_start, token_end, 2)
            elif token["string"]:
                syntax.add_delimiters(token_start, token_end)
                syntax.labels.append("operand")
            elif not token["word"]:
                syntax.add_token(token_start, token_end, token[0])
            elif not any(hidden[token_start:token_end]) or (
                is_template and is_hidden_with_code(text, hidden, token_start, token_end)
            ):
                syntax.add_token(token_start, token_end, "operand")
            else:
                syntax.labels.append("operand")
                if is_template:
                    syntax.bare_values.append((token_start, token_end))
    return syntax


def read_around_actions(read: SyntaxReader, text: str, hidden: bytearray) -> Syntax | None:
    """Read what a template writes. An action that starts its line counts as blank, and any other as a word."""
    pieces = []
    position = 0
    is_line_blank = True
    for start, end in _iter_action_spans(text):
        _, newline, line_text = text[position:start].rpartition("\n")
        is_line_blank = (is_line_blank or bool(newline)) and not line_text.strip()
        filler = " " if is_line_blank or text.startswith(("{%", "{{-"), start) else "x"
        pieces += [text[position:start], filler * (end - start)]
        position = end
    return read("".join([*pieces, text[position:]]), hidden)


def _iter_action_spans(text: str) -> Iterator[tuple[int, int]]:
    return ((action.start(), action.end()) for action in _ACTION_PATTERN.finditer(text))
