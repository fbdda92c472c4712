"""Rates the severity of a log line by its words."""

from __future__ import annotations

import re

_ERROR_PATTERN = re.compile(
    r'\b(?:error|fatal|panic|critical|exception|err)\b|Error\b|Exception\b|"level": ?[56]0\b', re.IGNORECASE
)
"""Matches an error line. pino and bunyan write levels as numbers: 40 is a warning, 50 is an error, 60 is
fatal.
"""
_WARNING_PATTERN = re.compile(
    r"\b(?:warn\w*|fail\w*|refused|denied|unable|cannot|can't|could not|killed|timed? ?out|missing|not found|not set|abort\w*|invalid|"
    r"unauthori[sz]ed|forbidden|expired|unreachable|rejected|giving up|out of memory|no space|wrn)\b"
    r'|"level": ?40\b',
    re.IGNORECASE,
)
_STACK_FRAME_PATTERN = re.compile(r"^\s*(?:at |File \"|Traceback|\.\.\. \d+ more|Caused by: $|goroutine \d)")
_NO_ERROR_PATTERN = re.compile(
    r"\b(?:0|no|without) (?:errors?|failures?|failed|refused|rejected|denied|dropped|missing|timeouts?)\b",
    re.IGNORECASE,
)
_ZERO_COUNT_PATTERN = re.compile(
    r"\b(?:errors?|fail(?:ed|ures?)|refused|rejected|denied|dropped|missing|timeouts?)\"?[=:] ?0\b(?!\.\d)",
    re.IGNORECASE,
)
"""Matches a failure count of zero, as in `pages=234 failed=0`. The rest of the line decides the severity."""


def rate_log_line_severity(line: str) -> int:
    """Rate a log line: 2 for an error, 1 for a warning or a word such as `failed`, and 0 for any other line."""
    if _STACK_FRAME_PATTERN.match(line) or _NO_ERROR_PATTERN.search(line):
        return 0
    line = _ZERO_COUNT_PATTERN.sub("", line)
    if _ERROR_PATTERN.search(line):
        return 2
    return 1 if _WARNING_PATTERN.search(line) else 0
