"""Log lines as a person reads them: the message without time and level, and the line that tells most."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.tools.logs.message import message

_FATAL = re.compile(
    r'\b(?:error|fatal|panic|critical|exception|err)\b|Error\b|Exception\b|"level": ?[56]0\b', re.IGNORECASE
)
"""pino and bunyan write levels as numbers: 40 warns, 50 is an error, 60 is fatal."""
_BAD = re.compile(
    r"\b(?:warn\w*|fail\w*|refused|denied|unable|cannot|can't|could not|killed|timed? ?out|missing|not found|not set|abort\w*|invalid|"
    r"unauthori[sz]ed|forbidden|expired|unreachable|rejected|giving up|out of memory|no space|wrn)\b"
    r'|"level": ?40\b',
    re.IGNORECASE,
)
_FRAME = re.compile(r"^\s*(?:at |File \"|Traceback|\.\.\. \d+ more|Caused by: $|goroutine \d)")
_NO_ERROR = re.compile(
    r"\b(?:0|no|without) (?:errors?|failures?|failed|refused|rejected|denied|dropped|missing|timeouts?)\b",
    re.IGNORECASE,
)
_NONE_OF = re.compile(
    r"\b(?:errors?|fail(?:ed|ures?)|refused|rejected|denied|dropped|missing|timeouts?)\"?[=:] ?0\b(?!\.\d)",
    re.IGNORECASE,
)
"""A count of nothing, as in `pages=234 failed=0`: the rest of the line decides."""
_SUMMARY = re.compile(r"\b(?:failed|aborted|giving up|exiting|stopped|gave up)\b", re.IGNORECASE)
_NEAR, _WORDS = 4, 2
_BURST = 6
"""Lines between two errors of one failure, at most."""


def badness(line: str) -> int:
    """2 for an error, 1 for a warning or a failure told in words, 0 for the rest."""
    if _FRAME.match(line) or _NO_ERROR.search(line):
        return 0
    line = _NONE_OF.sub("", line)
    return 2 if _FATAL.search(line) else 1 if _BAD.search(line) else 0


def telling(lines: Sequence[str]) -> str:
    """The line that tells why it ended: the first of the last burst of errors; without any the last line."""
    said = [line for line in lines if any(char.isalpha() for char in line)]
    worst = max((badness(line) for line in said), default=0)
    if not worst:
        return _last(said)
    places = [place for place, line in enumerate(said) if badness(line) == worst]
    chosen = places[-1]
    for place in reversed(places[:-1]):
        if chosen - place > _BURST:
            break
        chosen = place
    return said[chosen]


def _last(lines: Sequence[str]) -> str:
    """The last line that says something: `18263 bills written`, and not the `done` behind it."""
    near = (line for line in reversed(lines[-_NEAR:]) if len(message(line).split()) >= _WORDS)
    return next(
        (line for line in near if any(c.isdigit() for c in message(line))), lines[-1] if lines else ""
    )


def telling_records(lines: Sequence[str]) -> list[str]:
    """The same for lines that begin with their place, as tools write them.

    Before a line that only says that something failed stands the one that says why: it comes first.
    """
    texts = {line.partition(" ")[2]: line for line in lines}
    chosen = telling(list(texts))
    if not chosen:
        return []
    order = list(texts)
    place = order.index(chosen)
    before = order[place - 1] if place else ""
    reason = before and _SUMMARY.search(chosen) and ":" in message(before) and not badness(before)
    return [texts[before], texts[chosen]] if reason else [texts[chosen]]
