"""Searches a folder of log files as a log store.

`*.jsonl` and `*.ndjson` files hold records, and `*.log` files hold plain lines.

Threat: untrusted files may be gigabytes in size, have one endless line, link out of the folder, or be pipes.
Mechanism: files are read line by line or in blocks, with size limits per line and per search. Only regular
files are opened, and links are not followed. Guarantee: memory grows only with the number of requested lines,
not with the files. Anything that was not read is reported.
"""

from __future__ import annotations

import heapq
import io
import os
import stat
from collections.abc import Iterator, Sequence
from copy import copy
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cache, partial
from itertools import islice
from pathlib import Path

from interlock.core.authorization import consult_policy
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.evidence.provenance import report_source_reads
from interlock.core.formats.text_stream import wrap_as_utf8_stream
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy
from interlock.core.policy.groups import applies_namespace_rules
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.kubernetes.private_key_lines import PrivateKeyTracker
from interlock.tools.sources.logs.access import TOOL, search_and_collect_namespaces
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.blocks import (
    MAX_LINE_BYTES,
    LogBlocks,
    build_block_index,
    iter_candidate_lines,
)
from interlock.tools.sources.logs.line_queue import BATCH_LINES, LineQueue
from interlock.tools.sources.logs.lines import parse_json_log_line, parse_log_line
from interlock.tools.sources.logs.match import MatchOutcome, MaySee, can_show_line, match_line_against_query
from interlock.tools.sources.logs.multiline import MultilineRecord, has_unparsed_time
from interlock.tools.sources.logs.redacted_search import search_local_lines
from interlock.tools.sources.logs.skipped_secrets import CopyLister, SkippedSecrets

MAX_SEARCH_BYTES = 2_000_000_000
LARGE_FILE_BYTES = 4_000_000
"""File size above which a file is read in blocks.

Smaller files are parsed completely, which takes less than a second.
"""
LOG_FILE_SUFFIXES = frozenset({".jsonl", ".ndjson", ".log"})
_BORROWED_TIME_REMARK = (
    "some lines begin with a time that cannot be parsed, and got the time of a nearby line"
)
_MAX_FIELD_LENGTH, _MAX_FIELDS = 100, 20
_HeapEntry = tuple[float, tuple[str, int], LogLine, CopyLister | None]
_Candidate = tuple[datetime | None, MatchOutcome, bool, CopyLister | None]
"""A line's time, whether it states its namespace, and whether the asker may see that."""


class JsonLinesLogs:
    """A log backend over the log files of one folder."""

    def __init__(self, folder: Path, may_see: MaySee | None = None) -> None:
        """Set up the backend without reading any file.

        `folder` contains the log files. `may_see` checks whether a namespace's lines may be shown. If it is
        given, lines without a namespace are not shown.
        """
        if not folder.is_dir():
            raise BadInput(f"log folder {str(folder)!r} is not a folder")
        self.log_source = str(folder)
        self._folder = folder
        self._may_see = may_see
        self._redaction: ReadRedaction | None = None
        self._block_indexes: dict[tuple[str, int, int], LogBlocks | None] = {}

    def seen_by(self, policy: Policy, principal: Principal) -> JsonLinesLogs:
        """Return a view with only the lines of the namespaces that the policy lets this principal read."""
        if not applies_namespace_rules(policy, principal):
            return self

        def can_read_namespace(namespace: str) -> bool:
            request = AuthzRequest(TOOL, self._folder.name, kind="LogIndex", namespace=namespace)
            return consult_policy(policy, principal, request).allowed

        return JsonLinesLogs(self._folder, cache(can_read_namespace))

    def apply_redaction(self, redaction: ReadRedaction) -> JsonLinesLogs:
        view = copy(self)
        view._redaction = redaction
        return view

    def search(self, query: LogQuery) -> LogPage:
        """Return the newest matching lines, ordered from oldest to newest."""
        return search_local_lines(self._search_folder, query, self._redaction)

    def _search_folder(self, query: LogQuery) -> LogPage:
        page, namespaces = search_and_collect_namespaces(
            partial(self._scan_folder, query), query, self._may_see
        )
        store_name = self._folder.name
        report_source_reads(
            permits=(
                AuthzRequest(TOOL, store_name, kind="LogIndex", namespace=namespace)
                for namespace in namespaces
            )
        )
        return page

    def _scan_folder(self, query: LogQuery, may_see: MaySee | None) -> LogPage:
        collector = LineCollector(query, may_see)
        for path in sorted(self._folder.iterdir()):
            if path.suffix in LOG_FILE_SUFFIXES:
                self._scan_file(path, collector)
        return collector.build_page()

    def _scan_file(self, path: Path, collector: LineCollector) -> None:
        try:
            with wrap_as_utf8_stream(open_regular_file(path)) as file:
                collector.start_new_file()
                if block_index := self._load_block_index(path, file):
                    self._scan_file_in_blocks(path, file, block_index, collector)
                    return
                for line_number, raw_line in iter_numbered_lines(file, collector):
                    if raw_line is None or raw_line.strip():
                        collector.add_line(_parse_raw_log_line(raw_line, path.name, line_number, collector))
                        collector.note_first_time(collector.previous_time)
        except OSError as error:
            collector.notes.append(
                report_partial_read("logs", f"{path.name} was not read: {error.strerror or error}")
            )

    def _load_block_index(self, path: Path, file: io.BufferedReader) -> LogBlocks | None:
        """Return the block index of a large file, or None if it must be read line by line.

        The index is cached until the file changes.
        """
        file_stat = path.stat()
        if (
            path.suffix == ".log"
            or not LARGE_FILE_BYTES < file_stat.st_size < MAX_SEARCH_BYTES
            or not isinstance(file.raw, io.FileIO)
        ):
            return None
        cache_key = (path.name, file_stat.st_size, file_stat.st_mtime_ns)
        if cache_key not in self._block_indexes:
            start_offset = file.tell()
            self._block_indexes[cache_key] = build_block_index(
                file,
                lambda raw_line: getattr(
                    _parse_raw_log_line(raw_line, path.name, 0, LineCollector(LogQuery())), "at", None
                ),
            )
            file.seek(start_offset)
        return self._block_indexes[cache_key]

    def _scan_file_in_blocks(
        self, path: Path, file: io.BufferedReader, block_index: LogBlocks, collector: LineCollector
    ) -> None:
        scanned_before, total_before = collector.scanned, collector.total
        limit = collector.query.limit

        def has_enough_lines() -> bool:
            collector.end_record()
            collector.settle_queued_lines(is_end=True)
            collector.has_more = collector.has_more or collector.total - total_before >= limit
            return collector.total - total_before >= limit

        for line_number, raw_line in iter_candidate_lines(
            file,
            block_index,
            collector.query,
            None if collector.query.needs_total else has_enough_lines,
            collector.start_block,
        ):
            if not raw_line.strip():
                continue
            invalid_count = collector.invalid_utf8_count
            line = _parse_raw_log_line(raw_line, path.name, line_number, collector)
            is_damaged = line is None or collector.invalid_utf8_count > invalid_count
            if is_damaged and not _matches_when_redacted(raw_line, collector.query):
                collector.invalid_utf8_count = invalid_count  # else the count tells that the raw line matched
                continue
            collector.add_line(line)
        collector.settle_queued_lines(is_end=True)
        collector.scanned = scanned_before + block_index.line_count
        if collector.query.needs_total:
            collector.note_first_time(block_index.starts[0][2])


@dataclass
class LineCollector:
    """Accumulates the matching lines and the counts of one search. It holds at most `query.limit` lines."""

    query: LogQuery
    may_see: MaySee | None = None
    newest_lines: list[_HeapEntry] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    bytes_read: int = 0
    total: int = 0
    scanned: int = 0
    unparsed_count: int = 0
    outside_window_count: int = 0
    unplaced: int = 0
    withheld_count: int = 0
    invalid_utf8_count: int = 0
    newest_outside_window: datetime | None = None
    oldest_read: datetime | None = None
    has_more: bool = False
    undated_count: int = 0
    has_borrowed_times: bool = False
    logs_without_levels: list[str] = field(default_factory=list)
    record: MultilineRecord | None = None
    """The latest record, while more of its rows may follow."""
    _record_at: datetime | None = None
    _list_record_copies: CopyLister | None = None
    # A line without a time gets the time of the previous line, as the rows of a stack trace do.
    previous_time: datetime | None = None
    private_key_frame: PrivateKeyTracker = field(default_factory=PrivateKeyTracker)
    skipped_positions: list[tuple[float, tuple[str, int]]] = field(default_factory=list)
    """The time and place of the last line of each block whose hits were not read."""
    _queue: LineQueue[_Candidate] | None = field(init=False)
    skipped_secrets: SkippedSecrets | None = None

    def __post_init__(self) -> None:
        self._queue = LineQueue(self.query.line_filter) if self.query.line_filter else None
        if self.query.line_filter and self.query.line_filter.learns_from_skipped_lines:
            self.skipped_secrets = SkippedSecrets(self.query.line_filter, self.query)

    def start_new_file(self) -> None:
        """Reset the state for a new file, so that its first line does not continue the previous file."""
        self.end_record()
        self.settle_queued_lines(is_end=True)
        self.previous_time, self.private_key_frame = None, PrivateKeyTracker()
        if self.skipped_secrets:
            self.skipped_secrets.end_file()

    def start_block(self, contents: Sequence[bytes], lines_before: int) -> None:
        """Announce a block whose lines a prefilter chooses. `contents` are the bytes before, of and after it."""
        if self.skipped_secrets:
            self.skipped_secrets.start_block(contents, lines_before)

    def add_line(self, line: LogLine | None) -> None:
        """Count a line, and store it if it matches the query.

        None stands for a line that could not be parsed.
        """
        self.scanned += 1
        if line is None:
            self.unparsed_count += 1
            return
        list_copies = None
        if self.skipped_secrets and self._queue:
            copies, list_copies = self.skipped_secrets.examine_line(line)
            self._queue.add_secrets(copies)
        timestamp = self.previous_time = line.at or self.previous_time
        if self.private_key_frame.is_key_body_line(line.message) or (
            self.record and self.record.try_append_row(line)
        ):
            return
        self.end_record()
        if self.query.merges_traces:
            self.record, self._record_at = MultilineRecord(line), timestamp
            self._list_record_copies = list_copies
        else:
            self._collect_line_if_matching(line, timestamp, list_copies)

    def count_missing_lines(self) -> int:
        return self._queue.count_missing_lines() if self._queue else BATCH_LINES

    def try_take_plain_lines(self, lines: Sequence[LogLine]) -> bool:
        """Hand the next batch of lines to `take_plain_lines`, if all are wanted and hide only addresses."""
        if not (self.query.take_plain_lines and self._queue and self._are_all_wanted(lines)):
            return False
        spellings = set()
        if self.skipped_secrets:
            spellings = self.skipped_secrets.learn_around_lines([lines[0].line_no, lines[-1].line_no])
        if not self._queue.try_pass_batch(lines, spellings):
            return False
        self.scanned += len(lines)
        self.total += len(lines)
        self.previous_time = lines[-1].at
        self.query.take_plain_lines(lines)
        return True

    def _are_all_wanted(self, lines: Sequence[LogLine]) -> bool:
        times = [line.at for line in lines if line.at]
        if len(times) < len(lines) or not all(map(self._is_in_time_window, (min(times), max(times)))):
            return False
        lines_by_origin = {(line.service, line.host, line.tags): line for line in lines}
        return all(
            match_line_against_query(line, self.query) == "yes" and can_show_line(line, self.may_see)
            for line in lines_by_origin.values()
        )

    def note_first_time(self, timestamp: datetime | None) -> None:
        """Note where the read of a file starts. A later line must not decide this, because a prefilter chose it."""
        self.oldest_read = min(filter(None, (self.oldest_read, timestamp)), default=None)

    def add_neighbour(self, line: LogLine) -> None:
        """Add a line that cannot match, but that can mark a later one as secret."""
        if self._queue is not None:
            self._queue.add_line(line, None)

    def settle_queued_lines(self, *, is_end: bool = False) -> None:
        """Count the lines that wait for their redaction."""
        if self._queue is not None:
            for line, candidate in self._queue.take_matches(is_end=is_end):
                self._count_match(line, *candidate)

    def end_record(self) -> None:
        if self.record:
            record, self.record = self.record, None
            self._collect_line_if_matching(record.joined_line, self._record_at, self._list_record_copies)

    def _collect_line_if_matching(
        self, line: LogLine, timestamp: datetime | None, list_copies: CopyLister | None = None
    ) -> None:
        match_outcome = match_line_against_query(line, self.query)
        line_filter = self.query.line_filter
        if self._queue is None or line_filter is None:
            if match_outcome != "no":
                self._count_match(line, timestamp, match_outcome, can_show_line(line, self.may_see))
            return
        is_candidate = match_outcome != "no" and line_filter.may_match(line)
        candidate = (
            (timestamp, match_outcome, can_show_line(line, self.may_see), list_copies)
            if is_candidate
            else None
        )
        self._queue.add_line(line, candidate)
        if self._queue.is_due:
            self.settle_queued_lines()

    def _count_match(
        self,
        line: LogLine,
        timestamp: datetime | None,
        match_outcome: MatchOutcome,
        can_show: bool,
        list_copies: CopyLister | None = None,
    ) -> None:
        if not can_show:
            self.withheld_count += 1
            return
        if timestamp and has_unparsed_time(line):
            self.has_borrowed_times = True
        if not self._is_in_time_window(timestamp):
            self.outside_window_count += 1
            self.newest_outside_window = max(
                filter(None, (self.newest_outside_window, timestamp)), default=None
            )
        elif match_outcome == "unplaced":
            self.unplaced += 1
        else:
            self.total += 1
            self.undated_count += timestamp is None and self.query.start is not None
            if self.query.take_line:
                self.query.take_line(line if line.at else replace(line, at=timestamp))
            else:
                self._retain_line_if_among_newest(timestamp, line, list_copies)

    def build_page(self) -> LogPage:
        """Build the result page from the collected lines and counts."""
        self.end_record()
        self.settle_queued_lines(is_end=True)
        return LogPage(
            lines=tuple(self._iter_shown_lines()),
            total=self.total,
            scanned=self.scanned,
            complete=not self.notes,
            unparsed_count=self.unparsed_count,
            outside_window_count=self.outside_window_count,
            no_namespace_count=self.unplaced,
            withheld_count=self.withheld_count,
            newest_outside_window=self.newest_outside_window,
            notes=tuple(self.notes),
            invalid_utf8_count=self.invalid_utf8_count,
            has_more=self.has_more,
            oldest_read=self.oldest_read,
            undated_count=self.undated_count,
            remarks=(_BORROWED_TIME_REMARK,) if self.has_borrowed_times else (),
            logs_without_levels=tuple(self.logs_without_levels),
        )

    def _iter_shown_lines(self) -> Iterator[LogLine]:
        for _, _, line, list_copies in sorted(self.newest_lines):
            if self.query.line_filter and list_copies and (copies := list_copies(line)):
                yield from self.query.line_filter.select_lines([line], [0], secrets=copies).values()
            else:
                yield line

    def _is_in_time_window(self, timestamp: datetime | None) -> bool:
        if timestamp is None:
            return True
        start, end = self.query.start, self.query.end
        return (start is None or timestamp >= start) and (end is None or timestamp <= end)

    def _retain_line_if_among_newest(
        self, timestamp: datetime | None, line: LogLine, list_copies: CopyLister | None
    ) -> None:
        if self.query.max_message_length and (
            line.fields or len(line.message) > self.query.max_message_length
        ):
            line_filter = self.query.line_filter
            if (
                line_filter
                and not line_filter.has_criteria
                and len(line.text) > self.query.max_message_length
            ):
                line = line_filter.select_lines([line], [0])[0]  # the cut could split a secret
            fields = {
                name: value for name, value in line.fields.items() if len(str(value)) <= _MAX_FIELD_LENGTH
            }
            line = replace(
                line,
                message=line.message_with_reason[: self.query.max_message_length],
                fields=dict(islice(fields.items(), _MAX_FIELDS)),
            )
        # The path and line number keep lines with the same time in order, and prevent comparing the LogLine
        # objects.
        heap_entry = (
            timestamp.timestamp() if timestamp else float("-inf"),
            (line.path, line.line_no),
            line,
            list_copies,
        )
        push = heapq.heappush if len(self.newest_lines) < self.query.limit else heapq.heappushpop
        push(self.newest_lines, heap_entry)


def _matches_when_redacted(raw_line: bytes, query: LogQuery) -> bool:
    if query.line_filter is None:
        return True
    line = parse_log_line(raw_line.decode(errors="replace")).to_log_line("", 0)
    return bool(query.line_filter.select_lines([line], [0]))


def open_regular_file(path: Path) -> io.BufferedReader:
    """Open a regular file without following a link and without blocking, as a pipe would.

    Raises OSError for any other kind of file.
    """
    descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    if not stat.S_ISREG(os.fstat(descriptor).st_mode):
        os.close(descriptor)
        raise OSError(0, "not a regular file")
    return os.fdopen(descriptor, "rb")


def iter_numbered_lines(
    file: io.BufferedReader, collector: LineCollector
) -> Iterator[tuple[int, bytes | None]]:
    """Yield each line with its number. A line that exceeds the length limit is yielded as None.

    Stop, and add a note to `collector`, once the search has read more than `MAX_SEARCH_BYTES`.
    """
    line_number = 0
    while raw_line := file.readline(MAX_LINE_BYTES):
        line_number += 1
        is_complete = raw_line.endswith(b"\n") or len(raw_line) < MAX_LINE_BYTES
        collector.bytes_read += len(raw_line)
        while not is_complete and (remainder := file.readline(MAX_LINE_BYTES)):
            collector.bytes_read += len(remainder)
            is_complete, raw_line = remainder.endswith(b"\n"), b""
        yield line_number, raw_line or None
        if collector.bytes_read > MAX_SEARCH_BYTES:
            collector.notes.append(f"the search stopped after {MAX_SEARCH_BYTES} bytes")
            return


def _parse_raw_log_line(
    raw_line: bytes | None, file_name: str, line_number: int, collector: LineCollector
) -> LogLine | None:
    if raw_line is None:
        return None
    try:
        text = raw_line.decode().rstrip("\r\n")
    except UnicodeDecodeError:
        text = raw_line.decode(errors="replace").rstrip("\r\n")
        collector.invalid_utf8_count += 1
    if file_name.endswith(".log"):
        return parse_log_line(text).to_log_line(file_name, line_number, file_name.removesuffix(".log"))
    return parse_json_log_line(text, file_name, line_number)
