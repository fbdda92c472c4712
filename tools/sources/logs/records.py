"""Turns JSON, logfmt and access log lines into redacted records with named fields.

Lines are redacted before they are filtered or grouped, so that a count cannot confirm a guessed secret.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.fields import flatten_record_to_strings, stringify_json_value
from interlock.tools.sources.logs.lines import parse_json_object, parse_log_line
from interlock.tools.sources.logs.match import list_line_namespaces, list_tag_values
from interlock.tools.sources.logs.patterns.origins import count_lines_by_origin
from interlock.tools.sources.logs.status_fields import read_http_status
from interlock.tools.tool import Context

LOGFMT_PAIR_PATTERN = compile_linear(r'(?:^|\s)([A-Za-z_][\w.-]{0,60})=("[^"]*"|\S*)')
_ASCII_PAIR_PATTERN = re.compile(r'(?:^|[\t\n\f\r ])([A-Za-z_][\w.-]{0,60}+)=("[^"]*+"|[^\t\n\f\r ]*)')
"""Finds the same pairs in one call. RE2 needs a call for each pair, and each call makes the threads switch."""
HTTP_REQUEST_PATTERN = compile_linear(
    r'\b(GET|POST|PUT|PATCH|DELETE|HEAD|OPTIONS) (/[^\s"?]*)[^\s"]*(?: HTTP/[\d.]+)?"? (?:-> )?([1-5]\d\d)\b'
)
_BOILERPLATE_PATTERN = compile_linear(r"(?:^|\s)(?:ts|time|timestamp|level|trace_?id|span_?id)=\S+")
_OUTCOME_FIELDS = ("status", "status_code", "statusCode", "code")
"""Without an HTTP status, one of these can hold another outcome, such as `failed` or a gRPC code."""


@dataclass(frozen=True)
class LogRecord:
    """A redacted log line with its parsed fields.

    `text` is the message with its fields, without the leading time.
    """

    line: LogLine
    text: str
    message: str
    fields: Mapping[str, str]

    def get_field(self, name: str) -> str:
        """Return a field of the line, or '' if it is missing.

        `name` may also be `pod`, `workload`, `namespace`, `node`, `level` or `minute`.
        """
        line = self.line
        match name:
            case "pod" | "node":
                return next(iter(count_lines_by_origin({(line.host, line.tags): 1})[name]), "")
            case "workload":
                return next(iter(list_tag_values(line, ("workload",))), line.service)
            case "namespace":
                return next(iter(list_line_namespaces(line)), "")
            case "level":
                return line.level
            case "minute":
                return f"{line.at:%Y-%m-%dT%H:%M}Z" if line.at else ""
            case "status":
                outcomes = (self.fields[key] for key in _OUTCOME_FIELDS if key in self.fields)
                return str(read_http_status(self.fields) or next(outcomes, ""))
        return self.fields.get(name) or next(iter(list_tag_values(line, (name,))), "")


def format_compact_record(record: LogRecord) -> str:
    """Format a record on one row, without its time and trace ids. A level is shown only for a problem."""
    text = " ".join(_BOILERPLATE_PATTERN.sub("", record.text).split())
    is_problem = record.line.level in ("warn", "error", "critical")
    level = record.line.level.upper()
    return f"{level} {text}" if is_problem and level[:4] not in text.upper()[:80] else text


def redact_log_lines(lines: Sequence[LogLine], context: Context) -> list[LogLine]:
    """Return the lines with their message and fields combined into one redacted message.

    All lines are redacted together, because a private key that was logged line by line can be recognised only
    from the surrounding lines.
    """
    texts = [line.text.replace("\r\n", "\n") for line in lines]
    rows = iter(str(context.redact_value("\n".join(texts))).split("\n"))
    redacted_lines = []
    for line, text in zip(lines, texts, strict=True):
        message = "\n".join(islice(rows, text.count("\n") + 1))
        if message == line.message and not line.fields:
            redacted_lines.append(line)
        else:
            redacted_lines.append(replace(line, message=message, fields={}))
    return redacted_lines


def parse_log_records(redacted_lines: Sequence[LogLine]) -> Iterator[LogRecord]:
    """Parse each redacted line into a record with named fields."""
    return map(parse_log_record, redacted_lines)


def parse_log_record(redacted_line: LogLine) -> LogRecord:
    parsed_line = parse_log_line(redacted_line.message)
    text = parsed_line.to_log_line("", 0).text
    fields = parse_logfmt_pairs(parsed_line.message)
    if " /" in parsed_line.message and (request := HTTP_REQUEST_PATTERN.search(parsed_line.message)):
        fields = {"method": request[1], "path": request[2], "status": request[3], **fields}
    fields.update((name, stringify_json_value(value)) for name, value in parsed_line.fields.items())
    # A JSON line without a message is its own message.
    if parsed_line.message.startswith("{") and (record := parse_json_object(parsed_line.message)):
        fields = flatten_record_to_strings(record) | fields
    return LogRecord(redacted_line, text, parsed_line.message, fields)


def parse_logfmt_pairs(message: str) -> dict[str, str]:
    if "=" not in message:
        return {}
    if message.isascii():
        return {name: value.strip('"') for name, value in _ASCII_PAIR_PATTERN.findall(message)}
    return {match[1]: match[2].strip('"') for match in LOGFMT_PAIR_PATTERN.finditer(message)}
