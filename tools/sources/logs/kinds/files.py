"""Reads log files on this machine: plain text, JSON lines, logfmt, CRI, syslog and access logs, including
rotated and compressed files.

The safeguards are the same as in `jsonl`: line length and searches are bounded, only regular files are read,
and links are not followed. A file that was last written before the time window is not opened. In a large
uncompressed file, the blocks before the window are skipped.

Lines are named after their file. If no matching line has the name in a question, the source of that name is
searched as a whole.
A file may be UTF-8 or UTF-16.
"""

from __future__ import annotations

import gzip
import io
import math
import re
import time
from collections.abc import Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from interlock.core.cancellation import raise_if_stopped
from interlock.core.errors import BadInput, NotFound
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.formats.text_file import read_modification_time
from interlock.core.formats.text_stream import wrap_as_utf8_stream
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.flat_records import FlatRecordParser, LineParser
from interlock.tools.sources.logs.formats import parse_log_file_line
from interlock.tools.sources.logs.jsonl import LineCollector, open_regular_file
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.scan import MAX_TIME_DISORDER, FileScan
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import Capabilities
from interlock.tools.sources.logs.times import TimeDefaults

_ORDER_REMARK = "the files were not searched whole, so a newer line that is out of order can be missing"
MAX_FILES = 2_000
_LARGE_FILE_BYTES = 8_000_000
_SKIPPED_BLOCK_BYTES, _EDGE_BYTES = 1 << 17, 1 << 10
_CLOCK_MINUTE_PATTERN = re.compile(rb"(?s):\d\d:(?!\d\d:\d)(?<=(.{12}\d\d:\d\d:))")
"""Captures a minute with the twelve bytes before it, which hold its date."""
_EPOCH_MINUTE_PATTERN = re.compile(rb"1(?<!\d1)\d{7}(?=\d\d)")
_POD_LOG_PATH_PATTERN = compile_linear(r"/pods/([a-z0-9-]+)_([a-z0-9.-]+)_[0-9a-f-]+/([a-z0-9-]+)/[^/]+$")
"""Matches the path where a kubelet stores a container's log: /var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log.
"""
_ROTATED_NAME_PATTERN = compile_linear(r"^(.+?)(?:\.log|\.json|\.jsonl|\.txt)?(?:[.-]\d+)*(?:\.gz)?$")


class FileStore:
    """A log store that reads the files that match the configured path patterns."""

    capabilities = Capabilities(supports_regex=True, holds_machine_logs=True, is_local=True)

    def __init__(self, name: str, settings: LogSourceSettings) -> None:
        if not settings.paths:
            raise BadInput(f"logs.sources.{name} names no files", hint="paths: [/var/log/nginx/*.log*]")
        self._name = name
        self._paths = settings.paths
        self._labels = tuple(settings.labels.items())
        self._timeout_seconds = settings.seconds

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest log lines that match the query.

        Hidden text decides which blocks are skipped. So beyond `max_counted`, the page counts only its own lines.
        """
        page = self._search_files(query, may_see)
        if not 0 < query.max_counted < page.total:
            return page
        page = replace(page, remarks=(*page.remarks, _ORDER_REMARK))
        page = replace(page, total=len(page.lines), has_more=True, withheld_count=int(may_see is not None))
        return replace(page, outside_window_count=0, newest_outside_window=None, no_namespace_count=0)

    def _search_files(self, query: LogQuery, may_see: MaySee | None) -> LogPage:
        collector = LineCollector(replace(query, labels=(*self._labels, *query.labels)), may_see)
        # Whoever takes every line has a time limit of their own.
        deadline = math.inf if query.take_line else time.monotonic() + self._timeout_seconds
        files = [*self._iter_log_files()]
        for path in files:
            if time.monotonic() > deadline:
                collector.notes.append(
                    report_partial_read(
                        "logs",
                        f"{self._name} was read for {self._timeout_seconds:g} seconds: {path} and older files were not",
                    )
                )
                break
            self._scan_log_file(path, collector, query.start, deadline)
        page = collector.build_page()
        if any(position > collector.newest_lines[0][:2] for position in collector.skipped_positions):
            return self._search_files(replace(query, max_counted=0), may_see)  # too few newer hits matched
        is_stale = query.start is not None and read_modification_time(files[0]) < query.start.timestamp()
        remarks = (f"no file of {self._name} was written to within the window",) if is_stale else ()
        return replace(page, searched_stores=(self._name,), remarks=(*page.remarks, *remarks))

    def check(self) -> str:
        """Return a status text with the number of matching files."""
        return f"has {sum(1 for _ in self._iter_log_files())} files"

    def close(self) -> None:
        """Do nothing, because no file stays open."""

    def _iter_log_files(self) -> Iterator[Path]:
        """Iterate over the matching files, most recently written first.

        Raises NotFound if no file matches. Raises BadInput if too many files match.
        """
        log_files = sorted(
            {file for pattern in self._paths for file in _iter_matching_files(Path(pattern).expanduser())}
        )
        if not log_files:
            raise NotFound(
                f"{self._name}: no file matches {', '.join(self._paths)}",
                hint=f"see logs.sources.{self._name}.paths",
            )
        if len(log_files) > MAX_FILES:
            raise BadInput(
                f"{self._name} has more than {MAX_FILES} files",
                hint="name fewer under paths, or a second source",
            )
        return iter(sorted(log_files, key=read_modification_time, reverse=True))

    def _scan_log_file(
        self, path: Path, collector: LineCollector, start: datetime | None, deadline: float
    ) -> None:
        try:
            file_stat = path.stat()
            modified_at = datetime.fromtimestamp(file_stat.st_mtime, UTC)
            if start and modified_at < start:
                return
            with open_regular_file(path) as raw_file:
                file = wrap_as_utf8_stream(
                    gzip.GzipFile(fileobj=raw_file) if path.suffix == ".gz" else raw_file  # type: ignore[arg-type]
                )
                collector.start_new_file()
                skipped_lines = 0
                if start and file_stat.st_size > _LARGE_FILE_BYTES and file is raw_file:
                    skipped_lines = _seek_to_window_start(raw_file, start - MAX_TIME_DISORDER, modified_at)

                def should_keep_reading(line_number: int) -> bool:
                    raise_if_stopped()
                    if time.monotonic() <= deadline:
                        return True
                    collector.notes.append(
                        report_partial_read(
                            "logs",
                            f"{path} was read to line {line_number} in {self._timeout_seconds:g} seconds",
                        )
                    )
                    return False

                FileScan(collector, str(path), self._build_line_parser(path, modified_at)).run(
                    file, skipped_lines, should_keep_reading
                )
        except (OSError, EOFError) as error:
            collector.notes.append(
                report_partial_read(
                    "logs", f"{path} was not read: {getattr(error, 'strerror', None) or error}"
                )
            )

    def _build_line_parser(self, path: Path, modified_at: datetime) -> LineParser:
        """Build the function that parses the lines of one file.

        The path is analysed only once, because a search may read a million lines.
        """
        name, stem_match, pod_match = (
            str(path),
            _ROTATED_NAME_PATTERN.match(path.name),
            _POD_LOG_PATH_PATTERN.search(str(path)),
        )
        if pod_match:
            service = pod_match[3]
        elif stem_match:
            service = stem_match[1]
        else:
            service = path.stem
        pod_tags = (
            (f"namespace:{pod_match[1]}", f"pod:{pod_match[2]}", f"container:{pod_match[3]}")
            if pod_match
            else ()
        )
        dating = TimeDefaults(modified_at, is_local=True)

        def parse_file_line(line_number: int, raw_line: bytes | None) -> LogLine | None:
            if raw_line is None:
                return None
            parsed_line = parse_log_line(raw_line.decode(errors="replace").rstrip("\r\n"), dating)
            if pod_match:  # the kubelet's path overrides the origin that a line claims
                parsed_line.host, parsed_line.service, parsed_line.origin, parsed_line.tags = (
                    pod_match[2],
                    "",
                    {},
                    parsed_line.tags + pod_tags,
                )
            return parsed_line.to_log_line(name, line_number, service, self._name)

        return FlatRecordParser(parse_file_line, dating).parse_line


def open_store(name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> FileStore:
    """Create the file store without reading any file."""
    return FileStore(name, settings)


def _iter_matching_files(pattern: Path) -> Iterator[Path]:
    """Yield the files that match a glob pattern. For a directory, yield its files recursively."""
    if not any(wildcard in str(pattern) for wildcard in "*?["):
        yield from (
            (file for file in pattern.rglob("*") if file.is_file())
            if pattern.is_dir()
            else [pattern][: pattern.exists()]
        )
        return
    root = Path(pattern.anchor or ".")
    yield from (file for file in root.glob(str(pattern.relative_to(pattern.anchor))) if file.is_file())


def _seek_to_window_start(file: io.BufferedReader, start: datetime, modified_at: datetime) -> int:
    """Skip the first blocks of the file while they hold only older lines. Return the number of skipped lines."""
    offset = skipped_lines = 0
    while block := file.read(_SKIPPED_BLOCK_BYTES) + file.readline():
        raise_if_stopped()
        lines = (
            parse_log_file_line(row.decode(errors="replace"), "", 0, service="", modified_at=modified_at)
            for row in _select_rows_by_minute(block)
        )
        if max((line.at for line in lines if line.at), default=start) >= start:
            break
        offset, skipped_lines = file.tell(), skipped_lines + block.count(b"\n")
    file.seek(offset)
    return skipped_lines


def _select_rows_by_minute(block: bytes) -> set[bytes]:
    """Return the first and the last row of each minute that the block names, in whatever order they stand."""
    minutes = _find_clock_minutes(block[:_EDGE_BYTES] + block[-_EDGE_BYTES:])
    # In a busy log, the minutes at a block's ends account for every row, and counting them is ten times faster.
    if sum(map(block.count, minutes)) != block.count(b"\n"):
        minutes = {*_find_clock_minutes(block), *_EPOCH_MINUTE_PATTERN.findall(block)}
    positions = {find(minute) + len(minute) - 1 for minute in minutes for find in (block.find, block.rfind)}
    return {block[block.rfind(b"\n", 0, at) + 1 : block.find(b"\n", at) + 1 or None] for at in positions}


def _find_clock_minutes(text: bytes) -> set[bytes]:
    return {minute.rpartition(b"\n")[2] for minute in set(_CLOCK_MINUTE_PATTERN.findall(b"\n" * 12 + text))}
