"""Searches pod logs from the cluster as if they were a log store.

It reads the newest lines of a limited number of containers and merges all replicas in time order. Failing
pods are read first. For a restarted container, the previous run is read too. Anything omitted is reported.
Of older runs and deleted pods, the last lines are read from the history if the cluster has one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from itertools import product

from interlock.core.cancellation import map_in_threads
from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject, get_owning_workload_name
from interlock.core.clusters.reader import ClusterReads, UnreadableLog, is_log_cut
from interlock.core.content_cache import ContentCache, compute_content_key
from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed
from interlock.core.formats.json_view import JsonView
from interlock.core.history.retained_logs import RetainedLog
from interlock.core.processor_turn import take_processor_turn
from interlock.core.redaction.control import strip_control_characters
from interlock.core.text.wording import format_name_list
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.kubernetes.lookup import WORKLOAD_RESOURCES
from interlock.tools.sources.kubernetes.names import build_object_not_found_error
from interlock.tools.sources.kubernetes.podlogs import (
    MAX_LOG_BYTES,
    is_container_running,
    list_failing_containers,
    parse_log_lines,
)
from interlock.tools.sources.kubernetes.retained_logs import MAX_RETAINED_LOGS, list_retained_logs
from interlock.tools.sources.kubernetes.workload_pods import find_workload_pods, sort_pods_failing_first
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.lines import parse_log_line
from interlock.tools.sources.logs.match import match_line_against_query
from interlock.tools.sources.logs.multiline import is_mostly_without_levels, join_records
from interlock.tools.sources.logs.older_pod_lines import select_lines_before_tail
from interlock.tools.sources.logs.redacted_search import search_local_lines
from interlock.tools.sources.logs.sample import describe_unknown_levels

_MAX_PODS = 40
_MAX_LISTED_NAMES = 12
_TAIL_LINES = 1_000
_MAX_CONCURRENT_READS = 12
_CLOCK_MARGIN_SECONDS = 5
_EXCERPT_BYTES, _MAX_EXCERPT_RUNS = 20_000, 3
_LEVEL_CACHE: ContentCache[str] = ContentCache(max_bytes=16 << 20)
"""The levels of recent lines that have no tags. The lines are not redacted yet, so nothing else is kept."""
_SHORT_WINDOW = timedelta(minutes=5)
"""For a window up to this length, only the window's lines are requested from the server.

Following a log works this way.
"""


@dataclass(frozen=True)
class _ContainerRun:
    """One run of a container."""

    pod: KubeObject
    container: str
    previous: bool = False

    @property
    def path(self) -> str:
        """The path used to cite the lines of this run."""
        return f"{self.pod.name}/{self.container}{'/previous' if self.previous else ''}"

    @property
    def number(self) -> int:
        """The container's restart count during this run."""
        statuses = (
            *self.pod.get_children("status", "containerStatuses"),
            *self.pod.get_children("status", "initContainerStatuses"),
        )
        status = next(
            (status for status in statuses if status.get_text("name") == self.container), JsonView({})
        )
        restart_count = status.get_int("restartCount") or 0
        return (
            restart_count - 1 if self.previous and not status.get_child("state", "waiting") else restart_count
        )


@dataclass
class PodLogStore:
    """A `LogBackend` over the pods of one cluster."""

    cluster: ClusterReads
    now: datetime
    log_source: str = "the pods' own logs"
    tail_lines: int = _TAIL_LINES
    max_total_tail_lines: int | None = None
    """The tails of all logs together. Each log gets an equal share."""
    max_older_bytes: int = 0
    """How much a search may read, of all logs together, between the start of its window and their tails."""
    redaction: ReadRedaction | None = None
    _cut_runs: dict[str, tuple[_ContainerRun, datetime]] = field(default_factory=dict)
    """The runs of the last search whose older lines were not read, with the time of the oldest line read."""
    _cut_history_times: list[datetime] = field(default_factory=list)
    _notes: list[str] = field(default_factory=list)
    _missing_logs: list[str] = field(default_factory=list)

    def search(self, query: LogQuery) -> LogPage:
        """Return the newest matching lines from the pods of the workload, service or namespace.

        The workload or service may also be the name of a pod. Raises NotFound if no workload or pod has the
        name. The hint says where a Deployment with that name exists.
        """
        return search_local_lines(self._search_pods, query, self.redaction)

    def _search_pods(self, query: LogQuery) -> LogPage:
        name = query.workload or query.service
        retained_logs, has_older_logs = list_retained_logs(self.cluster, query.namespace, name, query.start)
        try:
            pods = sort_pods_failing_first(self._find_pods(name, query.namespace))
        except NotFound:
            if not retained_logs:
                raise
            pods = []
        runs = [run for pod in pods[:_MAX_PODS] for run in _iter_container_runs(pod)]
        self._notes, self._missing_logs, self._cut_runs = [], [], {}
        run_logs = list(
            map_in_threads(
                lambda run: self._read_container_log(run, name, query, len(runs)), runs, _MAX_CONCURRENT_READS
            )
        )
        logs = [log for log in run_logs if log is not None]
        pods_read = tuple(
            dict.fromkeys(run.pod.name for run, log in zip(runs, run_logs, strict=True) if log is not None)
        )
        # A response without timestamps may be an error of the kubelet that the reader does not know.
        read_runs = [run for run, log in zip(runs, run_logs, strict=True) if log and log[0].native_id]
        retained_logs = _select_unread_logs(retained_logs, pods, read_runs)
        retained_lines = [_parse_retained_log(log, name) for log in retained_logs]
        self._cut_history_times = [
            lines[0].at
            for log, lines in zip(retained_logs, retained_lines, strict=True)
            if lines and lines[0].at and not log.has_first_line
        ]
        logs += retained_lines
        pods_read = tuple(dict.fromkeys((*pods_read, *(log.pod for log in retained_logs))))
        if has_older_logs:
            self._notes.append(
                f"only the newest {MAX_RETAINED_LOGS} logs of ended containers were read from the history"
            )
        deletion_notes = list(_describe_deleted_logs(pods, query, retained_logs))
        # A container that has not started has no log. The search still counts as complete, unless no other
        # log was read.
        missing_log_notes = (
            [
                f"not read, as the cluster holds no log of it: {format_name_list(sorted(self._missing_logs), _MAX_LISTED_NAMES)}"
            ]
            if self._missing_logs
            else []
        )
        is_harmless = bool(logs) and len(pods) <= _MAX_PODS
        self._notes += [
            *([] if is_harmless else missing_log_notes),
            *_describe_unread_pods(pods, retained_logs),
        ]
        lines = [line for log in logs for line in (join_records(log) if query.level else log)]
        content_query = replace(query, workload="", service="", namespace="")
        matching_lines = _select_matching_lines(lines, content_query)
        lines_in_window = [line for line in matching_lines if _is_in_time_window(line, query)]
        if not any(_is_in_time_window(line, query) for line in lines):
            # The window may lie before all pods that still exist. Then nothing of it was read.
            self._notes += deletion_notes
        if query.level and query.needs_total and not lines_in_window:
            self._notes += describe_unknown_levels(line for line in lines if _is_in_time_window(line, query))
        newest_lines = sorted(lines_in_window, key=_build_line_sort_key)[-query.limit :]
        times_outside_window = [
            line.at for line in matching_lines if line.at and not _is_in_time_window(line, query)
        ]
        return LogPage(
            tuple(newest_lines), len(lines_in_window), sum(map(len, logs)), complete=not self._notes, outside_window_count=len(times_outside_window),
            newest_outside_window=max(times_outside_window, default=None), notes=tuple(self._notes),
            has_more=bool(self._cut_runs), pods_read=pods_read, remarks=(*(missing_log_notes if is_harmless else ()), *deletion_notes, *_describe_retained_logs(retained_logs)),
            oldest_read=min((log[0].at for log in logs if log and log[0].at), default=None),
            logs_without_levels=tuple(log[0].path for log in logs if query.level and is_mostly_without_levels(log)),
        )  # fmt: skip

    def find_complete_start(self) -> datetime | None:
        """Return the time from which the last search read every line, or None if no log was too long."""
        cut_times = [oldest_time for _, oldest_time in self._cut_runs.values()]
        return max([*cut_times, *self._cut_history_times], default=None)

    def read_excerpts(self, starts: Sequence[datetime], end: datetime) -> list[LogLine]:
        """Return some lines from each of the `starts` on, for the logs that were too long for the last search.

        The lines are older than `end`. An excerpt that cannot be read is left out.
        """

        def read_excerpt(request: tuple[_ContainerRun, datetime]) -> list[LogLine]:
            run, start = request
            try:
                raw_log = self.cluster.logs(
                    run.pod.namespace, run.pod.name, run.container, previous=run.previous,
                    since_seconds=int((self.now - start).total_seconds()) + 1, limit_bytes=_EXCERPT_BYTES,
                )  # fmt: skip
            except InterlockError:
                return []
            # The byte limit may have cut the last line.
            return _parse_run_log(run, "", raw_log.rpartition("\n")[0])

        runs = [run for _, (run, _) in sorted(self._cut_runs.items())][:_MAX_EXCERPT_RUNS]
        excerpts = map_in_threads(read_excerpt, list(product(runs, starts)), _MAX_CONCURRENT_READS)
        lines = {(line.path, line.native_id, line.message): line for excerpt in excerpts for line in excerpt}
        return [line for line in lines.values() if line.at and line.at < end]

    def read_first_lines(self, pod: KubeObject) -> list[LogLine]:
        """Return the oldest lines that the cluster has of a pod's first container."""
        run = _ContainerRun(pod, pod.get_children("spec", "containers")[0].get_text("name"))
        raw_log = self.cluster.logs(pod.namespace, pod.name, run.container, limit_bytes=_EXCERPT_BYTES)
        return _parse_run_log(run, "", raw_log.rpartition("\n")[0])

    def _find_pods(self, name: str, namespace: str) -> Sequence[KubeObject]:
        if not name:
            return self.cluster.list_objects("pods", namespace or None).objects
        if (pods := find_workload_pods(self.cluster, name, namespace)) is not None:
            return pods
        pods_with_name = self.cluster.list_objects(
            "pods", namespace or None, field_selector=f"metadata.name={name}"
        ).objects
        if pods_with_name:
            return pods_with_name
        raise build_object_not_found_error(
            self.cluster, self.cluster.discovery.resolve_resource_type(WORKLOAD_RESOURCES[0]), name, namespace
        )

    def _read_container_log(
        self, run: _ContainerRun, service: str, query: LogQuery, run_count: int
    ) -> list[LogLine] | None:
        """Read and parse the log of one container run. Return None if there is no log or it cannot be read."""
        window = self.now - query.start if query.start else None
        since_seconds = int(window.total_seconds()) + 1 if window and window <= _SHORT_WINDOW else None
        try:
            raw_log, tail_lines = self._fetch_newest_lines(run, since_seconds, run_count)
        except InterlockError as error:
            if _is_log_absent(run, error):
                self._missing_logs.append(run.path)
            else:
                self._notes.append(f"the log of {run.path} was not read: {error.message}")
            return None
        lines = _parse_run_log(run, service, raw_log)
        oldest_time = lines[0].at if len(lines) >= tail_lines else None
        if oldest_time and (query.start is None or oldest_time > query.start):
            self._cut_runs[run.path] = run, oldest_time
            if self.max_older_bytes:
                older_log = self._fetch_older_lines(run, query, raw_log, self.max_older_bytes // run_count)
                return _parse_run_log(run, service, older_log + raw_log)
        return lines

    def _fetch_older_lines(self, run: _ContainerRun, query: LogQuery, raw_tail: str, max_bytes: int) -> str:
        since_seconds = None
        if query.start:
            since_seconds = int((self.now - query.start).total_seconds()) + _CLOCK_MARGIN_SECONDS
        try:
            raw_log = self.cluster.logs(
                run.pod.namespace,
                run.pod.name,
                run.container,
                previous=run.previous,
                since_seconds=since_seconds,
                limit_bytes=max_bytes,
            )
        except InterlockError as error:
            self._notes.append(f"the older lines of {run.path} were not read: {error.message}")
            return ""
        older_lines = select_lines_before_tail(raw_log, raw_tail, query.end)
        if older_lines.unread_from:
            period = f"{format_time(older_lines.unread_from)} to {format_time(self._cut_runs[run.path][1])}"
            self._notes.append(f"the log of {run.path} was not read from {period}; set a later `start`")
        elif "\n" in raw_log:
            del self._cut_runs[run.path]
        return older_lines.text

    def _fetch_newest_lines(
        self, run: _ContainerRun, since_seconds: int | None, run_count: int
    ) -> tuple[str, int]:
        """Return the end of a log and the number of lines that was requested.

        The server applies the byte limit by dropping the newest lines, so a log that reaches it is requested
        again with fewer lines.
        """
        tail_lines = self.tail_lines
        if self.max_total_tail_lines:
            tail_lines = min(tail_lines, self.max_total_tail_lines // run_count)
        while True:
            raw_log = self.cluster.logs(
                run.pod.namespace, run.pod.name, run.container,
                previous=run.previous, tail=tail_lines, since_seconds=since_seconds, limit_bytes=MAX_LOG_BYTES,
            )  # fmt: skip
            if tail_lines <= 1 or not is_log_cut(raw_log, MAX_LOG_BYTES):
                return raw_log, tail_lines
            tail_lines = max(1, min(raw_log.count("\n"), tail_lines) * 3 // 4)


def _is_log_absent(run: _ContainerRun, error: InterlockError) -> bool:
    """Return whether the container has not started or has ended, or the recording has no log for it."""
    if isinstance(error, UnreadableLog):
        return run.previous or not is_container_running(run.pod, run.container)
    return isinstance(error, BadInput | NotFound | NotServed)


def _parse_run_log(run: _ContainerRun, service: str, raw_log: str) -> list[LogLine]:
    workload = get_owning_workload_name(run.pod) or run.pod.name
    tags = _build_tags(run.pod.namespace, run.pod.get_text("spec", "nodeName"), workload)
    return _parse_container_log(raw_log, service, run.pod.name, run.path, tags)


def _build_tags(namespace: str, node: str, workload: str) -> tuple[str, ...]:
    return (f"namespace:{namespace}", *([f"node:{node}"] if node else []), f"workload:{workload}")


@take_processor_turn()
def _parse_container_log(
    raw_log: str, service: str, pod: str, path: str, tags: tuple[str, ...]
) -> list[LogLine]:
    lines = []
    for line in parse_log_lines(strip_control_characters(raw_log).text):
        line_time = line.at
        if line_time and service:
            level, line_tags = _parse_level_and_tags(line.text)
            line_service = service
        else:
            parsed_line = parse_log_line(line.text)
            level, line_tags = parsed_line.level, parsed_line.tags
            line_time = line_time or parsed_line.at
            line_service = service or parsed_line.service
        lines.append(LogLine(
            line_time, level, line_service, pod, line.text, tags + line_tags, path, line.number,
            native_id=line.timestamp,
        ))  # fmt: skip
    return lines


def _parse_level_and_tags(text: str) -> tuple[str, tuple[str, ...]]:
    cache_key = compute_content_key(text)
    level = _LEVEL_CACHE.get_value(cache_key)
    if level is not None:
        return level, ()
    parsed_line = parse_log_line(text)
    if not parsed_line.tags:
        _LEVEL_CACHE.store_value(cache_key, parsed_line.level, estimated_bytes=0)
    return parsed_line.level, parsed_line.tags


def _parse_retained_log(log: RetainedLog, service: str) -> list[LogLine]:
    tags = _build_tags(log.namespace, log.node, log.workload or log.pod)
    return _parse_container_log(
        log.text, service, log.pod, f"{log.pod}/{log.container}/history-{log.run}", tags
    )


def _select_unread_logs(
    retained_logs: Sequence[RetainedLog], pods: Sequence[KubeObject], read_runs: Sequence[_ContainerRun]
) -> list[RetainedLog]:
    """Return the retained logs that were not read from the cluster too."""
    creation_times = {(pod.namespace, pod.name): pod.created_at for pod in pods}
    read_keys = {(run.pod.namespace, run.pod.name, run.container, run.number) for run in read_runs}
    return [
        log
        for log in retained_logs
        if (log.namespace, log.pod, log.container, log.run) not in read_keys
        # A StatefulSet's new pod has the name of the deleted one.
        or log.at < (creation_times.get((log.namespace, log.pod)) or log.at)
    ]


def _describe_retained_logs(logs: Sequence[RetainedLog]) -> Iterator[str]:
    if len(logs) == 1:
        yield logs[0].describe_origin()
    elif logs:
        pod_names = format_name_list(list(dict.fromkeys(log.pod for log in logs)), _MAX_LISTED_NAMES)
        yield f"the lines of ended containers of {pod_names} are from Interlock's history, which stores only the last lines of each"


def _select_matching_lines(lines: Sequence[LogLine], query: LogQuery) -> list[LogLine]:
    matching_indexes = [
        index for index, line in enumerate(lines) if match_line_against_query(line, query) == "yes"
    ]
    line_filter = query.line_filter
    if line_filter is None or not line_filter.has_criteria:
        return [lines[index] for index in matching_indexes]
    candidate_indexes = [index for index in matching_indexes if line_filter.may_match(lines[index])]
    return list(line_filter.select_lines(lines, candidate_indexes).values())


def _describe_unread_pods(pods: Sequence[KubeObject], retained_logs: Sequence[RetainedLog]) -> Iterator[str]:
    if not pods and not retained_logs:
        yield "there is no pod whose log could be read"
    if unread_names := [pod.name for pod in pods[_MAX_PODS:]]:
        yield f"only the logs of {_MAX_PODS} of {len(pods)} pods were read, not those of {format_name_list(unread_names, _MAX_LISTED_NAMES)}"


def _describe_deleted_logs(
    pods: Sequence[KubeObject], query: LogQuery, retained_logs: Sequence[RetainedLog]
) -> Iterator[str]:
    """Yield a note on the workloads whose oldest pod was created after the window starts.

    The logs of earlier pods were deleted with them, unless the history has them.
    """
    oldest_pod_times: dict[str, datetime] = {}
    for pod in pods:
        if (workload := get_owning_workload_name(pod)) and (
            created := pod.get_time("metadata", "creationTimestamp")
        ):
            oldest_pod_times[workload] = min(created, oldest_pod_times.get(workload, created))
    retained_workloads = {log.workload for log in retained_logs}
    missing_periods = [
        f"{workload} before {format_time(created)}"
        for workload, created in sorted(oldest_pod_times.items())
        if query.start and created > query.start and workload not in retained_workloads
    ]
    if missing_periods:
        yield f"the cluster keeps no logs of deleted pods, so there are none of {format_name_list(missing_periods, _MAX_LISTED_NAMES)}"


def _iter_container_runs(pod: KubeObject) -> Iterator[_ContainerRun]:
    """Yield the runs to read of a pod's main containers and failing init containers.

    A restarted main container also gives its previous run.
    """
    restarted_names = {
        status.get_text("name")
        for status in pod.get_children("status", "containerStatuses")
        if status.get_int("restartCount")
    }
    failing_names = list_failing_containers(pod)
    failing_init_containers = [
        init_container
        for init_container in pod.get_children("spec", "initContainers")
        if init_container.get_text("name") in failing_names
    ]
    for container in (*failing_init_containers, *pod.get_children("spec", "containers")):
        name = container.get_text("name")
        if name in restarted_names:
            yield _ContainerRun(pod, name, previous=True)
        yield _ContainerRun(pod, name)


def _build_line_sort_key(line: LogLine) -> tuple[int, str, int]:
    """Return a key that sorts by second and then by pod, so that a burst such as a stack trace stays
    together.
    """
    return int(line.at.timestamp()) if line.at else 0, line.path, line.line_no


def _is_in_time_window(line: LogLine, query: LogQuery) -> bool:
    if line.at is None:
        return True
    return (query.start is None or line.at >= query.start) and (query.end is None or line.at <= query.end)
