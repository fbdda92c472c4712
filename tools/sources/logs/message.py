"""Extracts the message from a plain or JSON log line, without its time and level."""

from __future__ import annotations

import json
import re

from interlock.core.formats.json_view import parse_json_or_none

_TIME_OR_LEVEL_PATTERN = re.compile(
    r"^(?:\[(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d[^\]]{0,50}\]|UTC \[\d{1,9}\]|\d{1,7}:[MCSX] \d\d \w{3} \d{4} [\d:.]{8,12} [*#.-]|"
    r"[IWEF]\d{4} [\d:.]{8,15} {1,7}\d{1,7} \S{1,80}\]|"
    r"[A-Z], \[[^\]]*\]\s+[A-Z]+ -- [^:]*:|\[?\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?\]?|\[?\d\d:\d\d:\d\d(?:[.,]\d+)?\]?|"
    r"\[?(?:DEBUG|INFO|NOTICE|WARN(?:ING)?|ERROR|FATAL|CRITICAL|TRACE)\b\]?:?|(?:ts|time|level|lvl|severity|timestamp)=\S+|\d+ ---|\[[\w .-]*\]|[|:-])\s*",
    re.IGNORECASE,
)
"""Matches a leading time or level, including the formats of Serilog, Celery, gunicorn, PostgreSQL, Redis,
klog and Ruby.
"""
_TRUNCATED_MESSAGE_PATTERN = re.compile(r'"(?:msg|message)": ?"((?:[^"\\]|\\.)+)')
"""Matches the message in a truncated JSON line."""
_LOGFMT_MESSAGE_PATTERN = re.compile(r'(?:^|\s)(?:msg|message)="((?:[^"\\]|\\.)+)"')
_LOGGER_PREFIX_PATTERN = re.compile(
    r"^(?:\[[^\]]{1,60}\]\s+)?[\w$/-]*[\w$/\[\]]\.[\w$./\[\]-]+\s*(?: : | - |\] )"
)
"""Matches a leading logger name, such as `c.shop.orders.PdfWriter : `, `importer.run - ` or `upload.cc:91] `.
"""
_MESSAGE_KEYS = ("msg", "message", "event", "text", "log")
_REASON_KEYS = ("error", "err", "reason", "exception", "cause", "detail")


def extract_log_message(line: str) -> str:
    """Return a line's text without its leading time and level.

    For a JSON line, return its message, or its error reason if it has no message.
    """
    text = line.strip()
    while not text.startswith("{") and (match := _TIME_OR_LEVEL_PATTERN.match(text)) and match.end():
        text = text[match.end() :]
    return _extract_json_message(text) if text.startswith("{") else text or line.strip()


def extract_bare_message(line: str) -> str:
    """Return only the message, without the logger name and without the other fields of a logfmt line."""
    full_message = extract_log_message(line)
    message_match = _LOGFMT_MESSAGE_PATTERN.search(full_message)
    return message_match[1] if message_match else _LOGGER_PREFIX_PATTERN.sub("", full_message, 1)


def parse_json_log_fields(line: str) -> dict[str, object]:
    """Return the fields of a JSON log line, or an empty dict if the line is not a complete JSON object."""
    parsed = parse_json_or_none(line) if line.lstrip().startswith("{") else None
    return dict(parsed) if isinstance(parsed, dict) else {}


def extract_error_reason(line: str) -> str:
    """Return the error reason that a JSON line has in addition to its message, or '' if it has none."""
    fields = parse_json_log_fields(line)
    if not any(isinstance(fields.get(key), str) for key in _MESSAGE_KEYS):
        return ""
    return next((str(fields[key]) for key in _REASON_KEYS if isinstance(fields.get(key), str)), "")


def escape_line_breaks(text: str) -> str:
    """Replace line breaks with their escape sequences, so that the text is a single line."""
    return text.replace("\r\n", "\\n").replace("\n", "\\n").replace("\r", "\\r")


def _extract_json_message(text: str) -> str:
    try:
        document = json.loads(text)
    except ValueError, RecursionError:
        truncated_match = _TRUNCATED_MESSAGE_PATTERN.search(text)
        return truncated_match[1] if truncated_match else text
    if not isinstance(document, dict):
        return text
    message_text = next(
        (str(document[key]) for key in _MESSAGE_KEYS if isinstance(document.get(key), str)), ""
    )
    reason_text = next(
        (str(document[key]) for key in _REASON_KEYS if isinstance(document.get(key), str) and document[key]),
        "",
    )
    return message_text or reason_text or text
