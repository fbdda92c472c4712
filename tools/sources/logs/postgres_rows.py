"""Recognises the rows that PostgreSQL writes below a message, such as the statement that failed.

Each of them repeats the line prefix with its time, so it looks like the start of a record.

Source: `send_message_to_server_log` in PostgreSQL's elog.c.
"""

from __future__ import annotations

import re

DETAIL_LABEL_REGEX = r"(?:DETAIL|HINT|QUERY|CONTEXT|LOCATION|BACKTRACE|STATEMENT):\s\s"
_DETAIL_LABEL_PATTERN = re.compile(DETAIL_LABEL_REGEX)
_PROBLEM_LABELS = ("WARNING", "ERROR", "FATAL", "PANIC")
_LABEL_END = ":  "
_MAX_PREFIX_CHARS = 300
_PROCESS_PATTERN = re.compile(r"\[\d+\]")


def is_detail_row(text: str) -> bool:
    """Only the first label counts, because a message can quote another."""
    label_end = text.find(_LABEL_END, 0, _MAX_PREFIX_CHARS)
    return label_end > 0 and bool(_DETAIL_LABEL_PATTERN.search(text, 0, label_end + len(_LABEL_END)))


def may_lack_details(record_text: str) -> bool:
    """Return whether the text is a problem that PostgreSQL reported, without the statement that would end it."""
    prefix, label_end, _ = record_text[:_MAX_PREFIX_CHARS].partition(_LABEL_END)
    is_problem = bool(label_end) and prefix.endswith(_PROBLEM_LABELS)
    return is_problem and f"STATEMENT{_LABEL_END}" not in record_text


def is_detail_of_message(detail_row: str, first_row: str) -> bool:
    """Compare the process ids, because a filter can drop the message that stood between the two rows."""
    first_prefix, label_end, _ = first_row.partition(_LABEL_END)
    detail_prefix = detail_row.partition(_LABEL_END)[0]
    if not label_end:
        return False
    return _PROCESS_PATTERN.findall(first_prefix) == _PROCESS_PATTERN.findall(detail_prefix)
