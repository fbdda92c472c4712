"""Reads the systemd journal through `journalctl`, either this machine's journal or journal files copied from
another machine.

Every option is passed as a separate argument, never as part of a command string. A service means a systemd
unit. The journal has no Kubernetes namespaces.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path

from interlock.core.clock import parse_epoch_time
from interlock.core.errors import BadInput, InterlockError, NotFound
from interlock.core.formats.json_view import JsonView
from interlock.core.process import run
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.levels import SYSLOG_LEVELS
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    MAX_SCANNED_LINES,
    Capabilities,
    StoreRecord,
    add_notes_to_page,
    collect_newest_matches,
    convert_record_to_log_line,
)

_MAX_OUTPUT_BYTES = 64_000_000
_FIELD_NAME_PATTERN = compile_linear(r"^[A-Z0-9_]{1,64}$")
_UNIT_NAME_PATTERN = compile_linear(r"^[A-Za-z0-9@:_.\\-]{1,255}$")
_PRIORITY_BY_LEVEL = {"critical": "crit", "error": "err", "warn": "warning"}
"""The journal's priority names for Interlock's log levels. The journal has no trace level."""
_LABEL_FIELDS = (
    "_SYSTEMD_UNIT",
    "SYSLOG_IDENTIFIER",
    "_HOSTNAME",
    "_PID",
    "_TRANSPORT",
    "_BOOT_ID",
    "CONTAINER_NAME",
)


class JournalStore:
    """A log store that reads one systemd journal."""

    capabilities = Capabilities(holds_machine_logs=True, is_local=True)

    def __init__(self, name: str, settings: LogSourceSettings) -> None:
        self._name = name
        self._settings = settings

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query."""
        if query.namespace or not self._has_compatible_filters(query):
            return LogPage((), 0, 0, searched_stores=(self._name,))
        is_filtered_locally = bool(query.has_content_filter or may_see)
        output, is_truncated = self._run_journalctl(
            self._build_journalctl_arguments(query, MAX_SCANNED_LINES if is_filtered_locally else query.limit)
        )
        page = collect_newest_matches(self._name, [[*self._parse_journal_output(output)]], query, may_see)
        return add_notes_to_page(
            page,
            [f"only the newest {_MAX_OUTPUT_BYTES} bytes of {self._name} were read"] if is_truncated else [],
        )

    def check(self) -> str:
        """Return a status text with the time of the journal's newest line, or "is empty"."""
        output, _ = self._run_journalctl([*self._build_location_arguments(), "--lines=1"])
        line = next(self._parse_journal_output(output), None)
        return (
            f"answers, its newest line is of {line.at:%Y-%m-%d %H:%M:%S}" if line and line.at else "is empty"
        )

    def close(self) -> None:
        """Do nothing, because no file or process stays open."""

    def _has_compatible_filters(self, query: LogQuery) -> bool:
        """Return whether the configured and requested filters name at most one unit and one value per field.

        No line can satisfy two values for the same field. journalctl treats them as alternatives, so it
        cannot detect the conflict itself.
        """
        fields = {*self._settings.labels.items(), *query.labels}
        units = {query.service, query.workload} - {""}
        return len(units) < 2 and len(fields) == len(dict(fields))

    def _build_journalctl_arguments(self, query: LogQuery, max_lines: int) -> list[str]:
        arguments = [*self._build_location_arguments(), f"--lines={max_lines}"]
        arguments += [f"--since=@{query.start.timestamp():.6f}"] if query.start else []
        arguments += [f"--until=@{query.end.timestamp():.6f}"] if query.end else []
        arguments += (
            [f"--priority={_PRIORITY_BY_LEVEL.get(query.level, query.level)}"]
            if query.level not in ("", "trace")
            else []
        )
        for unit in {query.service, query.workload} - {""}:
            if not _UNIT_NAME_PATTERN.match(unit):
                raise BadInput(f"{unit!r} is no name of a unit")
            arguments.append(f"--unit={unit}")
        for field, value in (*self._settings.labels.items(), *query.labels):
            if not _FIELD_NAME_PATTERN.match(field):
                raise BadInput(
                    f"{field!r} is no field of the journal", hint="such as _SYSTEMD_UNIT or SYSLOG_IDENTIFIER"
                )
            arguments.append(f"{field}={value}")
        return arguments

    def _build_location_arguments(self) -> list[str]:
        """Build the journalctl arguments for the configured directories and files.

        No arguments means this machine's journal.
        """
        locations = [Path(path).expanduser() for path in self._settings.paths]
        return [f"--{'directory' if location.is_dir() else 'file'}={location}" for location in locations]

    def _run_journalctl(self, arguments: Sequence[str]) -> tuple[bytes, bool]:
        argv = ["journalctl", "--output=json", "--all", "--no-pager", "--quiet", "--reverse", *arguments]
        completed = run(argv, seconds=self._settings.seconds, limit=_MAX_OUTPUT_BYTES)
        if completed.code and not completed.out:
            error_line = completed.err.decode(errors="replace").strip().partition("\n")[0]
            if "No such file" in error_line or "Failed to open" in error_line:
                raise NotFound(f"{self._name}: {error_line}", hint=f"see logs.sources.{self._name}.paths")
            if error_line:
                raise InterlockError(f"{self._name}: journalctl says: {error_line}")
        return completed.out, completed.cut

    def _parse_journal_output(self, output: bytes) -> Iterator[LogLine]:
        for raw_line in output.split(b"\n"):
            try:
                entry = JsonView(json.loads(raw_line) if raw_line else {})
            except ValueError, RecursionError:  # the last line of truncated output
                continue
            if entry.raw:
                yield convert_record_to_log_line(self._name, _parse_journal_entry(entry))


def open_store(name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> JournalStore:
    """Create the journal store without reading the journal."""
    return JournalStore(name, settings)


def _parse_journal_entry(entry: JsonView) -> StoreRecord:
    priority = entry.get_text("PRIORITY")
    return StoreRecord(
        at=_parse_epoch_microseconds(entry.get_text("__REALTIME_TIMESTAMP")),
        text=_decode_entry_message(entry),
        labels={name: text for name in _LABEL_FIELDS if (text := entry.get_text(name))},
        native_id=entry.get_text("__CURSOR").partition(";x=")[0],  # `x` is a plain hash of the entry
        service=entry.get_text("_SYSTEMD_UNIT").removesuffix(".service")
        or entry.get_text("SYSLOG_IDENTIFIER"),
        level=SYSLOG_LEVELS[int(priority)] if priority.isdecimal() and int(priority) < 8 else "",
        host=entry.get_text("_HOSTNAME"),
        is_level_authoritative=True,
    )


def _decode_entry_message(entry: JsonView) -> str:
    """Return the message text of a journal entry. journalctl outputs a message that is not UTF-8 as a list of
    bytes.
    """
    message = entry.get_value("MESSAGE")
    if isinstance(message, list):
        return bytes(byte for byte in message if isinstance(byte, int) and 0 <= byte < 256).decode(
            errors="replace"
        )
    return str(message or "")


def _parse_epoch_microseconds(microseconds: str) -> datetime | None:
    return parse_epoch_time(int(microseconds) / 10**6) if microseconds.isdecimal() else None
