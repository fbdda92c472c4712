"""Reduces each record of several lines to its first line and the last reason in its stack trace.

A hundred rows of `at com.shop...` tell nothing about a pattern.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.message import extract_error_reason, extract_log_message
from interlock.tools.sources.logs.multiline import (
    EXCEPTION_LINE_PATTERN,
    TRACEBACK_START,
    cut_record_head,
    join_records,
)


def merge_multiline_events(lines: Iterable[LogLine]) -> Iterator[LogLine]:
    """Yield one line per record. `lines` must be in time order."""
    for line in join_records(lines):
        text = extract_log_message(line.message) if line.message.startswith("{") else line.message
        summary = extract_log_message(cut_record_head(text))
        exceptions = list(filter(EXCEPTION_LINE_PATTERN.match, text.split("\n")[1:]))
        reason = exceptions[-1] if exceptions else extract_error_reason(line.message)
        reason = reason.strip().partition("\n")[0].removeprefix("Caused by: ")
        if reason and summary.startswith(TRACEBACK_START):
            summary = reason
        elif reason not in summary:
            summary = f"{summary}: {reason}"
        yield line if summary == line.message else replace(line, message=summary, trace_row_count=0)
