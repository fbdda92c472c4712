"""Reads the log lines of a comparison.

The pods' own logs come first, because they cost nothing. A log that is too long is read as its newest lines and
a few earlier excerpts. A log store fills in the time before the oldest line of the pods.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from copy import copy
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Protocol

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.formats.mappings import group_items
from interlock.core.policy import AuthzRequest
from interlock.tools.analysis.compare.samples import Sample, Stream, build_samples
from interlock.tools.sources.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.budget import ScanBudget
from interlock.tools.sources.logs.pods import PodLogStore
from interlock.tools.sources.logs.records import redact_log_lines
from interlock.tools.tool import Context

SUBJECT_TAIL_LINES, DEPENDENCY_TAIL_LINES = 1_500, 600
_MAX_WORKLOAD_LINES, _MAX_STORE_LINES = 6_000, 1_000
_MAX_FETCHED_LINES = 2 * _MAX_WORKLOAD_LINES
"""More than is kept, because some logs of a workload are quiet."""
_EXCERPT_POSITIONS = (0.0, 0.4, 0.7, 0.85, 0.95)
"""Where the excerpts start, as fractions of the unread time. Recent times are likelier to hold the onset."""
_START_UP_SECONDS = 20
_MAX_PARALLEL_WORKLOADS = 4
_MIN_UNREAD_TIME = timedelta(minutes=2)


class _HasText(Protocol):
    @property
    def text(self) -> str: ...


def measure_line_bytes(line: _HasText) -> int:
    return len(line.text.encode(errors="replace"))


def select_newest_lines[Line: _HasText](lines: Sequence[Line], max_bytes: int) -> Sequence[Line]:
    """Return the last lines that fit. No line is cut, because the redactor may miss a part of a secret."""
    byte_count = 0
    for index in reversed(range(len(lines))):
        byte_count += measure_line_bytes(lines[index])
        if byte_count > max_bytes:
            return lines[index + 1 :]
    return lines


@dataclass
class LogReader:
    """Reads the streams of one comparison. `limits` collects what was not read."""

    cluster: ClusterReads
    context: Context
    start: datetime
    end: datetime
    limits: list[str]
    max_tail_bytes: int | None = None
    """The size limit for the newest lines of a workload. The excerpts have their own."""

    def __post_init__(self) -> None:
        self.store_pages: list[LogPage] = []
        self.store = self.context.get_backend(LogBackend)  # type: ignore[type-abstract]
        self._budget = ScanBudget(shortens_window=True)

    def read_streams(self, workloads: Sequence[ObjectRef], subjects: Collection[ObjectRef]) -> list[Stream]:
        """Read the workloads in parallel. The streams, limits and pages keep their order."""

        def read_with_own_notes(workload: ObjectRef) -> tuple[LogReader, Stream | None]:
            reader = copy(self)
            reader.limits = []
            reader.store_pages = []
            return reader, reader.read_stream(workload, is_subject=workload in subjects)

        streams = []
        for reader, stream in map_in_threads(read_with_own_notes, workloads, _MAX_PARALLEL_WORKLOADS):
            self.limits += reader.limits
            self.store_pages += reader.store_pages
            if stream:
                streams.append(stream)
        return streams

    def read_stream(self, workload: ObjectRef, *, is_subject: bool) -> Stream | None:
        """Return the samples of a workload, or None if it has no lines that can be read."""
        query = LogQuery(
            namespace=workload.namespace,
            workload=workload.name,
            start=self.start,
            end=self.end,
            limit=_MAX_WORKLOAD_LINES,
        )
        lines, continuous_from = self._read_pod_lines(
            query, SUBJECT_TAIL_LINES if is_subject else DEPENDENCY_TAIL_LINES
        )
        oldest_time = min((line.at for line in lines if line.at), default=self.end)
        if is_subject and oldest_time - self.start >= _MIN_UNREAD_TIME:
            store_lines, is_complete = self._read_store_lines(
                replace(query, end=oldest_time - timedelta(milliseconds=1))
            )
            if store_lines and (is_complete or not lines):
                continuous_from = min((line.at for line in store_lines if line.at), default=continuous_from)
            lines = [*store_lines, *lines]
        samples = build_samples(redact_log_lines(lines, self.context))
        if not samples:
            return None
        mark_start_up_lines(samples, self.start.timestamp())
        first_time = continuous_from.timestamp() if continuous_from else samples[0].time
        return Stream(workload, samples, first_time, self.end.timestamp())

    def read_start_up_samples(self, pods: Sequence[KubeObject]) -> dict[str, list[Sample]]:
        """Return the first seconds of each pod's log, which may lie long before the window."""
        store = PodLogStore(self.cluster, self.context.clock.now())
        try:
            self.context.require_permission(
                AuthzRequest("pod_logs", self.cluster.name, namespace=pods[0].namespace)
            )
            logs = map_in_threads(store.read_first_lines, pods, len(pods))
        except InterlockError as error:
            self.limits.append(report_error_gap("logs", error, "what the replicas logged at their start"))
            return {}
        samples_by_pod: dict[str, list[Sample]] = {pod.name: [] for pod in pods}
        for sample in build_samples(redact_log_lines([line for log in logs for line in log], self.context)):
            samples = samples_by_pod[sample.pod]
            if not samples or sample.time - samples[0].time <= _START_UP_SECONDS:
                samples.append(sample)
        return samples_by_pod

    def _read_pod_lines(self, query: LogQuery, tail_lines: int) -> tuple[list[LogLine], datetime | None]:
        """Return the pods' lines, and the time from which they are complete if that is not the first line."""
        store = PodLogStore(
            self.cluster,
            self.context.clock.now(),
            tail_lines=tail_lines,
            max_total_tail_lines=_MAX_FETCHED_LINES,
        )
        try:
            self.context.require_permission(
                AuthzRequest("pod_logs", self.cluster.name, namespace=query.namespace)
            )
            page = store.search(query)
        except InterlockError as error:
            self.limits.append(report_error_gap("logs", error, f"logs of {query.workload}"))
            return [], None
        self.limits += (f"{query.workload}: {note}" for note in page.notes if page.pods_read)
        complete_from = store.find_complete_start()
        newest_lines: Sequence[LogLine] = page.lines
        if self.max_tail_bytes is not None:
            newest_lines = select_newest_lines(page.lines, self.max_tail_bytes)
        if len(newest_lines) < len(page.lines):
            first_time = next((line.at for line in newest_lines if line.at), self.end)
            complete_from = max(first_time, complete_from or first_time)
        if complete_from is None or complete_from - self.start < _MIN_UNREAD_TIME:
            return list(newest_lines), complete_from
        starts = [self.start + (complete_from - self.start) * position for position in _EXCERPT_POSITIONS]
        excerpt_lines = store.read_excerpts(starts, complete_from)
        if excerpt_lines:
            self.limits.append(f"of {query.workload} before {complete_from:%H:%M:%S} only excerpts were read")
        excerpt_paths = {line.path for line in excerpt_lines}
        other_lines = [
            line
            for line in newest_lines
            if line.path not in excerpt_paths or (line.at and line.at >= complete_from)
        ]
        return [*excerpt_lines, *other_lines], complete_from

    def _read_store_lines(self, query: LogQuery) -> tuple[Sequence[LogLine], bool]:
        """Return the newest lines of the log stores in the window, and whether they are all of its lines."""
        if self.store is None:
            return (), False
        try:
            self.context.require_permission(AuthzRequest("log_search", "*", namespace=query.namespace))
            page = self.store.search(
                replace(query, limit=_MAX_STORE_LINES, needs_total=False, budget=self._budget)
            )
        except InterlockError as error:
            self.limits.append(report_error_gap("logs", error, f"older logs of {query.workload}"))
            return (), False
        self.store_pages.append(page)
        self.limits += page.notes
        return page.lines, page.complete and not page.has_more and page.total <= len(page.lines)


def mark_start_up_lines(samples: Sequence[Sample], window_start: float) -> None:
    """Mark the lines that a container logs once at its start. They are not part of its normal behaviour."""
    samples_by_log = group_items(samples, lambda sample: f"{sample.pod} {sample.record.line.path}")
    for log_samples in samples_by_log.values():
        first = log_samples[0]
        if first.time - window_start < _START_UP_SECONDS or first.record.line.line_no > 1:
            continue
        later_topic_counts: dict[str, int] = defaultdict(int)
        for sample in log_samples:
            later_topic_counts[sample.topic] += sample.time - first.time > _START_UP_SECONDS
        for sample in log_samples:
            if sample.time - first.time > _START_UP_SECONDS:
                break
            sample.is_start_up = not sample.is_request and later_topic_counts[sample.topic] < 4
