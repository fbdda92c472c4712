"""Redacts a container's log. The lines keep their number and their timestamps.

Threat: the byte limit ends a log inside a secret, whose first part no rule then recognises.
Mechanism: the unfinished line is left out. If it is the only line, its end is left out.
"""

from __future__ import annotations

import re

from interlock.core.clusters.reader import RedactedLog, count_log_bytes, is_log_cut
from interlock.core.processor_turn import take_processor_turn
from interlock.core.redaction import Redactor
from interlock.core.redaction.control import strip_control_characters
from interlock.core.text.progress_bars import remove_progress_bars

_TIMESTAMP_PATTERN = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d) ?")
_UNFINISHED_SECRET_CHARS = 16_384
"""More than the start of any secret that its rule recognises only as a whole."""


def redact_log(log_text: str, redactor: Redactor) -> str:
    """Redact the lines without their timestamps, which would hide a key that spans several lines."""
    lines = log_text.split("\n")
    timestamps = [match[0] if match else "" for match in map(_TIMESTAMP_PATTERN.match, lines)]
    # Bars go first, because redaction removes the carriage returns by which they are found.
    messages = [
        remove_progress_bars(line[len(timestamp) :].rstrip("\r"))
        for timestamp, line in zip(timestamps, lines, strict=True)
    ]
    redacted_messages = redactor.clean_text("\n".join(messages)).split("\n")
    return "\n".join(
        timestamp + _restore_binary_bytes(message, redacted_message)
        for timestamp, message, redacted_message in zip(timestamps, messages, redacted_messages, strict=True)
    )


@take_processor_turn()
def redact_limited_log(log_text: str, limit_bytes: int, redactor: Redactor) -> RedactedLog:
    """Redact a log that the server may have cut at `limit_bytes`."""
    redacted_text = redact_log(log_text, redactor)
    if is_log_cut(log_text, limit_bytes):
        redacted_text = _remove_unfinished_end(redacted_text)
    redacted_log = RedactedLog(redacted_text)
    redacted_log.source_bytes = count_log_bytes(log_text)
    return redacted_log


def _remove_unfinished_end(redacted_text: str) -> str:
    finished_lines, newline, last_line = redacted_text.rpartition("\n")
    if newline:
        return finished_lines + newline
    return re.sub(r"<[^<>]{0,300}$", "", last_line[:-_UNFINISHED_SECRET_CHARS])


def _restore_binary_bytes(message: str, redacted_message: str) -> str:
    """Keep the unprintable bytes of a line that hides nothing. An escape sequence can carry text, so it goes."""
    if message == redacted_message or "\x1b" in message or "\x9b" in message:
        return redacted_message
    return message if strip_control_characters(message).text == redacted_message else redacted_message
