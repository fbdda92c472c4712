"""Checks clauses against Kubernetes event lines.

A line has the form `LAST TYPE REASON Kind/name xCOUNT: message (first seen FIRST)`. The count belongs to the
last time, not the first.
"""

from __future__ import annotations

import re

from interlock.agent.builtin.grammar.model import Clause, Problem
from interlock.agent.builtin.grammar.record_index import RecordIndex

FIRST_SEEN_PATTERN = re.compile(r" \(first seen (?P<at>[^)]+)\)")
EVENT_COUNT_PATTERN = re.compile(r" x(?P<count>\d+):")
_START_WORDS = frozenset({"since", "first", "began", "started"})


def find_event_problems(clause: Clause, record_index: RecordIndex) -> list[Problem]:
    """Return a problem if a clause misreads a repeated Kubernetes event.

    That is the case if it pairs a time with a word such as `since` or `first`, because the line gives the
    last time, or if it takes the event's count for a restart count.
    """
    count_match = EVENT_COUNT_PATTERN.search(record_index.raw_text)
    if record_index.record.source.kind != "event" or not count_match or int(count_match["count"]) < 2:
        return []
    source_id, words = record_index.record.source.id, {token.text.lower() for token in clause.tokens}
    has_time = any(token.quantity and "time" in token.quantity.unit_families for token in clause.tokens)
    if has_time and words & _START_WORDS:
        return [Problem("mismatch", f"{source_id} says when this was seen last, not first")]
    claimed_numbers = {token.quantity.to_number() for token in clause.tokens if token.quantity}
    if (
        int(count_match["count"]) in claimed_numbers
        and any(token.key == "restart" for token in clause.tokens)
        and "back-off" not in words
    ):
        return [Problem("mismatch", f"{source_id} counts how often the event was seen, not restarts")]
    return []
