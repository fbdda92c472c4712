"""Redacts secrets that the marks of withdrawn text would hide from the redactor.

Threat: `~~` breaks the syntax by which a secret is known, as in struck-out YAML or in `password: ~~old~~ new`.
Mechanism: the text is also redacted without its withdrawn parts, and without the marks.
"""

# ruff: noqa: RUF071 - these are lines, not paths
from __future__ import annotations

import re
from os.path import commonprefix

from interlock.index.chunks import RedactText

_MARK = "~~"
_WITHDRAWN_TEXT_PATTERN = re.compile(r"(?<!~)~~[^~\n]++~~")
_MARK_PATTERN = re.compile(r"(?<!~)~~(?!~)")


def redact_around_marks(text: str, redact: RedactText) -> str:
    """Redact a page, and keep its lines and the marks outside the secrets."""
    for pattern in (_WITHDRAWN_TEXT_PATTERN, _MARK_PATTERN):
        if _MARK not in text or not pattern.search(text):
            continue
        lines = text.split("\n")
        redacted_lines = redact(pattern.sub("", text)).split("\n")
        if len(redacted_lines) != len(lines):
            return "\n".join(redacted_lines)  # the caller refuses such a file
        line_pairs = zip(lines, redacted_lines, strict=True)
        text = "\n".join(_restore_matches(pattern, line, redacted) for line, redacted in line_pairs)
    return redact(text)


def _restore_matches(pattern: re.Pattern[str], line: str, redacted_line: str) -> str:
    """Put the matches of `line` back into `redacted_line`, which was redacted without them."""
    bare_line = pattern.sub("", line)
    if bare_line == redacted_line:
        return line
    prefix_length = len(commonprefix([bare_line, redacted_line]))
    suffix_length = len(commonprefix([bare_line[prefix_length:][::-1], redacted_line[prefix_length:][::-1]]))
    replacement = redacted_line[prefix_length : len(redacted_line) - suffix_length]
    start = prefix_length
    end = len(bare_line) - suffix_length
    for match in pattern.finditer(line):
        if match.start() <= start:
            start += len(match[0])
            end += len(match[0])
        elif match.start() < end:
            end += len(match[0])
    if _MARK in line[start:end] and pattern is _MARK_PATTERN:
        # The replacement covers live and withdrawn text. None of the latter may become live.
        opening = "" if line.count(_MARK, 0, start) % 2 else _MARK
        closing = "" if line.count(_MARK, 0, end) % 2 else _MARK
        replacement = opening + replacement + closing
    return line[:start] + replacement + line[end:]
