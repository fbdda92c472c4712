"""Writes a service's log to standard error.

Each event is one line of JSON or text, and its free text is redacted.
"""

from __future__ import annotations

import json
import logging
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime

from interlock.core.audit import Record
from interlock.surfaces.serve_settings import ServeSettings

EXTRA_FIELDS = (
    "method",
    "route",
    "status",
    "seconds",
    "request_id",
    "error",
    "hint",
    "job",
    "checkpoint",
    "platform",
)
"""The fields that a caller may add to a log line with `extra`."""
_FREE_TEXT_FIELDS = ("message", "error", "hint", "traceback")


class RedactingFormatter(logging.Formatter):
    """Formats a log record as one redacted line.

    Line breaks are escaped, so a message cannot pose as a second line.
    """

    def __init__(self, redact: Callable[[str], str], *, as_json: bool) -> None:
        super().__init__()
        self._redact = redact
        self._as_json = as_json

    def format(self, record: logging.LogRecord) -> str:
        """Format a log record as one redacted line of JSON or text."""
        fields: dict[str, object] = {
            "time": datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds"),
            "level": record.levelname.lower(),
            "logger": record.name,
            "message": record.getMessage().strip(),
            **{name: value for name in EXTRA_FIELDS if (value := getattr(record, name, None)) is not None},
        }
        if record.exc_info:
            fields["traceback"] = self.formatException(record.exc_info)
        fields |= {name: self._redact(str(fields[name])) for name in _FREE_TEXT_FIELDS if name in fields}
        if self._as_json:
            return json.dumps(fields)
        prefix = f"{fields.pop('time')} {fields.pop('level')} {fields.pop('logger')}"
        return " ".join([prefix, *(f"{name}={json.dumps(value)}" for name, value in fields.items())])


@contextmanager
def configure_service_logging(
    settings: ServeSettings, redact: Callable[[str], str]
) -> Iterator[Callable[[str], None]]:
    """Send the process's log to standard error.

    Yield a function that reports the start and end of the service.

    From libraries, only warnings and errors are logged, because their lower levels print addresses and
    payloads.
    """
    as_json = settings.log_format == "json"
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(RedactingFormatter(redact, as_json=as_json))
    handler.addFilter(lambda record: record.name.startswith("interlock") or record.levelno >= logging.WARNING)
    root_logger, interlock_logger, lifecycle_logger = (
        logging.getLogger(),
        logging.getLogger("interlock"),
        logging.getLogger("interlock.service"),
    )
    previous_handlers, previous_level = root_logger.handlers, interlock_logger.level
    root_logger.handlers = [handler]
    interlock_logger.setLevel((settings.log_level or ("info" if as_json else "warning")).upper())
    lifecycle_logger.setLevel(logging.INFO)
    logging.captureWarnings(as_json)

    def log_status(text: str) -> None:
        if as_json:
            lifecycle_logger.info(text)
        else:
            sys.stderr.write(f"{text}\n")
            sys.stderr.flush()

    try:
        yield log_status
    finally:
        logging.captureWarnings(False)
        root_logger.handlers = previous_handlers
        interlock_logger.setLevel(previous_level)


def log_failed_call(record: Record) -> None:
    """Log a failed call of a model or a tool from its audit record. Ignore other records.

    The question may still be answered, so the request's own log line shows no failure.
    """
    body, log = record.body, logging.getLogger("interlock.calls")
    if record.kind == "model.call" and body.get("outcome") != "answered":
        log.warning(
            "the model %s:%s did not answer",
            body.get("provider"),
            body.get("model"),
            extra={"error": body.get("outcome")},
        )
    elif record.kind == "tool.failed":
        # The error may name the refused user or the data that was read, so it is only in the audit log.
        log.info("the tool %s failed; see audit record %d", body.get("tool"), record.seq)
