"""Splits HCL into top-level blocks by brace depth, for files with syntax errors or when no parser is
installed.

The scanner skips strings (with their `${...}` and `%{...}`), comments and heredocs, so braces inside them do
not count. An unclosed block ends where the next block begins at the left margin. The scan is one pass, takes
linear time and does not check the grammar.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from interlock.index.chunks import Block

_BLOCK_HEADER_PATTERN = re.compile(r'([A-Za-z][\w-]*)((?:[ \t]+(?:"[^"\n]*"|[\w-]+))*)[ \t]*\{')
_LABEL_PATTERN = re.compile(r'"([^"\n]*)"|([\w-]+)')
_TOP_LEVEL_KEYWORD_PATTERN = re.compile(
    r"(?:resource|data|module|variable|output|provider|locals|terraform|moved|import|removed|check)\s"
)
_CODE_TOKEN_PATTERN = re.compile(r'"|\#|//|/\*|<<-?[ \t]*([A-Za-z_][\w-]*)|[{}\[\]()]')
_STRING_TOKEN_PATTERN = re.compile(r'\\.|"|\$\$\{|%%\{|[$%]\{')


@dataclass(slots=True)
class _ScanState:
    """The state of the scanner. `stack` holds the open brackets, and `"` for a string around a template."""

    stack: list[str] = field(default_factory=list)
    heredoc_delimiter: str = ""
    in_block_comment: bool = False


def scan_hcl_blocks(lines: Sequence[str]) -> Iterator[Block]:
    """Yield the top-level HCL blocks, each with the comment lines directly above it.

    The lines between blocks are yielded as untitled blocks.
    """
    first_unassigned_line = 1  # the first line that does not belong to a block yet
    block_start = 0
    title = ""
    state = _ScanState()
    for line_number, line in enumerate(lines, start=1):
        is_top_level = not state.stack and not state.heredoc_delimiter and not state.in_block_comment
        header = (
            _parse_block_header(line)
            if is_top_level or _is_new_block_after_missing_brace(state, line)
            else ""
        )
        if header:
            if block_start:
                yield Block(block_start, line_number - 1, title, (title,))
                first_unassigned_line = line_number
                state = _ScanState()
            block_start, title = find_leading_comment_start(lines, first_unassigned_line, line_number), header
            yield from _iter_gap_block(first_unassigned_line, block_start)
        _advance_scanner_over_line(state, line)
        if block_start and not state.stack and not state.heredoc_delimiter and not state.in_block_comment:
            yield Block(block_start, line_number, title, (title,))
            first_unassigned_line, block_start = line_number + 1, 0
    yield (
        Block(block_start, len(lines), title, (title,))
        if block_start
        else Block(first_unassigned_line, len(lines))
    )


def _iter_gap_block(first: int, stop: int) -> Iterator[Block]:
    if first < stop:
        yield Block(first, stop - 1)


def _is_new_block_after_missing_brace(state: _ScanState, line: str) -> bool:
    """Return whether the line starts with a known block keyword at the left margin.

    Inside an unclosed block, such a line means that a closing brace is missing. Lines in a heredoc or a block
    comment never count.
    """
    return (
        not state.heredoc_delimiter
        and not state.in_block_comment
        and _TOP_LEVEL_KEYWORD_PATTERN.match(line) is not None
    )


def _parse_block_header(line: str) -> str:
    match = _BLOCK_HEADER_PATTERN.match(line.lstrip()[:400])
    if not match:
        return ""
    labels = [quoted or bare for quoted, bare in _LABEL_PATTERN.findall(match[2])]
    return " ".join([match[1], ".".join(labels)]).strip()


def find_leading_comment_start(lines: Sequence[str], min_line: int, start: int) -> int:
    """Return the first line of the comment directly above line `start`, or `start` if there is none.

    The result is never before `min_line`.
    """
    while start > min_line and lines[start - 2].lstrip().startswith(("#", "//")):
        start -= 1
    return start


def _advance_scanner_over_line(state: _ScanState, line: str) -> None:
    if state.heredoc_delimiter:
        if line.strip() == state.heredoc_delimiter:
            state.heredoc_delimiter = ""
        return
    position = 0
    while position < len(line):
        if state.in_block_comment:
            position = _skip_block_comment(state, line, position)
        elif state.stack and state.stack[-1] == '"':
            position = _consume_string_token(state, line, position)
        else:
            position = _consume_code_token(state, line, position)
    while state.stack and state.stack[-1] == '"':
        state.stack.pop()  # a quoted string ends with its line at the latest


def _skip_block_comment(state: _ScanState, line: str, position: int) -> int:
    end = line.find("*/", position)
    if end < 0:
        return len(line)
    state.in_block_comment = False
    return end + 2


def _consume_string_token(state: _ScanState, line: str, position: int) -> int:
    match = _STRING_TOKEN_PATTERN.search(line, position)
    if not match:
        return len(line)
    if match[0] == '"':
        state.stack.pop()
    elif match[0] in ("${", "%{"):
        state.stack.append("{")
    return match.end()


def _consume_code_token(state: _ScanState, line: str, position: int) -> int:
    match = _CODE_TOKEN_PATTERN.search(line, position)
    if not match or match[0] in ("#", "//"):
        return len(line)
    token = match[0]
    if token == "/*":  # noqa: S105 - not a credential
        state.in_block_comment = True
    elif match[1]:
        state.heredoc_delimiter = match[1]
        return len(line)
    elif token in '"{[(':  # noqa: S105 - not a credential
        state.stack.append(token)
    elif state.stack:
        state.stack.pop()
    return match.end()
