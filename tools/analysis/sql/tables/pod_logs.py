"""Reads every line that a cluster keeps of the containers that a query means."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from functools import partial

from interlock.core.cancellation import map_in_threads
from interlock.core.clock import format_time
from interlock.core.clusters.reader import is_log_cut
from interlock.core.errors import BadInput, InterlockError, NotServed, UnknownName
from interlock.core.evidence.gaps import report_gap
from interlock.core.text.wording import format_count, format_name_list, parse_time_or_none
from interlock.tools.analysis.sql.advice import mark_as_advice
from interlock.tools.analysis.sql.batches import RowWriter
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.analysis.sql.tables.cluster import ClusterScope, read_clusters
from interlock.tools.analysis.sql.tables.cluster_columns import Container, get_workload_name, iter_containers
from interlock.tools.analysis.sql.tables.log_criteria import choose_texts
from interlock.tools.analysis.sql.tables.pod_rows import PodRowBuilder
from interlock.tools.analysis.sql.tables.table import Coverage
from interlock.tools.tool import HIDDEN_TEXT_NOTE, Context, UnredactedLogs

MAX_CONTAINERS = 2_000
FIRST_PAGE_BYTES, _PAGE_BYTES = 2_000_000, 16_000_000
_PARALLEL_READS = 8
_CLOCK_MARGIN_SECONDS = 5
_USUAL_SILENCE = timedelta(minutes=10)
_Run = tuple[Container, bool]
"""A container, and whether its previous run is meant."""


def read_pod_logs(context: Context, scan: Scan, writer: RowWriter) -> Coverage:
    all_containers: list[Container] = []
    first_times: list[tuple[_Run, datetime]] = []

    def read_cluster(scope: ClusterScope) -> None:
        containers = _select_containers(scope)
        all_containers.extend(containers)
        runs = [run for container in containers for run in _list_runs(container, scan)]
        first_times.extend(_read_runs(scope, runs, writer))

    place = read_clusters(context, scan, read_cluster)
    pod_count = len({id(container.pod) for container in all_containers})
    origin = f"what the cluster still keeps of {format_count(pod_count, 'pod')}"
    reach = f"oldest line read: {format_time(min(at for _, at in first_times))}" if first_times else ""
    has_text = scan.patterns.get("message") or scan.patterns.get("full_text")
    caution = HIDDEN_TEXT_NOTE if has_text else ""
    notes = [*_describe_limits(all_containers, scan), *_describe_late_starts(first_times, scan)]
    scope = "; ".join(filter(None, (origin, place, reach, caution)))
    writer.pack_rows()
    return Coverage(scope, notes, writer.batches if has_text else ())


def _describe_late_starts(first_times: Sequence[tuple[_Run, datetime]], scan: Scan) -> Iterator[str]:
    """The API does not say whether a log was rotated. One that starts long after its container may have been."""
    late_logs = []
    for (container, is_previous), first_time in first_times:
        state = container.status.get_child("lastState", "terminated") if is_previous else container.state
        started_at = state.get_time("startedAt") or first_time
        if scan.start and first_time - max(started_at, scan.start) > _USUAL_SILENCE:
            late_logs.append(f"{container.pod.name}/{container.name} at {format_time(first_time)}")
    if late_logs:
        yield f"This may be partial: some logs start late, as they were silent or rotated: {format_name_list(late_logs, 3)}."


def _name_container(container: Container) -> dict[str, str]:
    pod = container.pod
    return {
        "namespace": pod.namespace,
        "workload": get_workload_name(pod),
        "pod": pod.name,
        "container": container.name,
    }


def _select_containers(scope: ClusterScope) -> list[Container]:
    pods = scope.list_objects("pods", "log_search", "pod_logs")
    containers = [container for pod in pods for container in iter_containers(pod)]
    for column in ("workload", "pod", "container"):
        names = [_name_container(container)[column] for container in containers]
        for name in set(scope.scan.values.get(column, ())).difference(names):
            choices = format_name_list(sorted(set(names)), 30) if names else "none"
            raise UnknownName(
                column, name, set(names), fallback_hint=f"the pods that were read have {choices}"
            )
        pairs = zip(containers, names, strict=True)
        containers = [container for container, name in pairs if scope.scan.allows_value(column, name)]
    if len(containers) > MAX_CONTAINERS:
        raise BadInput(
            f"the query would read the logs of {len(containers)} containers, and the limit is {MAX_CONTAINERS}",
            hint="name namespaces or workloads in WHERE, with = or IN",
        )
    return containers


def _list_runs(container: Container, scan: Scan) -> list[_Run]:
    """List the runs that reach into the window. Of a waiting container, only the previous run has a log."""
    states = {True: container.status.get_child("lastState", "terminated")}
    if container.state_name != "waiting":
        states[False] = container.state
    return [
        (container, is_previous)
        for is_previous, state in states.items()
        if state or (not is_previous and container.state_name)
        if not (
            scan.start and (state.get_time("finishedAt") or scan.start) < scan.start.replace(microsecond=0)
        )
    ]


def _describe_limits(containers: Sequence[Container], scan: Scan) -> list[str]:
    notes = []
    namespaces = sorted({container.pod.namespace for container in containers})
    if len(namespaces) > 1 and scan.values and "namespace" not in scan.columns:
        notes.append(f"These lines are from several namespaces: {format_name_list(namespaces, 8)}.")
    start = scan.start
    if start and any((container.pod.created_at or start) > start for container in containers):
        notes.append(
            mark_as_advice(
                "Some pods are younger than the window. The lines of pods that they replaced are gone."
            )
        )
    for container in containers:
        previous_start = container.status.get_time("lastState", "terminated", "startedAt")
        has_lost_runs = (container.status.get_int("restartCount") or 0) > (container.state_name != "waiting")
        if has_lost_runs and (start is None or (previous_start or start) > start):
            report_gap("pod logs", "absent", "the older runs of containers that restarted several times")
    return notes


def _read_runs(scope: ClusterScope, runs: Sequence[_Run], writer: RowWriter) -> list[tuple[_Run, datetime]]:
    """Write the rows, and return the time of each log's first line."""
    scan = scope.scan
    first_times = []
    redaction = scope.context.redaction
    text, _ = choose_texts(scan, "full_text", redaction.hidden_values.redactor)
    is_personal_value = redaction.hidden_values.mark_personal_values(text) != text
    row_builder = PodRowBuilder(scan, redaction.redactor, "" if is_personal_value else text)
    failures: dict[str, InterlockError] = {}
    fetch_first_page = partial(_fetch_page, scope, start_seconds=scan.start_seconds, size=FIRST_PAGE_BYTES)
    for offset in range(0, len(runs), _PARALLEL_READS):
        group = runs[offset : offset + _PARALLEL_READS]
        for run, page in zip(group, map_in_threads(fetch_first_page, group, _PARALLEL_READS), strict=True):
            container, is_previous = run
            cells = {"cluster": scope.cluster, **_name_container(container)}
            if isinstance(page, str) and (first_time := parse_time_or_none(page[:40].partition(" ")[0])):
                first_times.append((run, first_time))
            errors: list[InterlockError] = []
            lines = _iter_lines(scope, run, page, errors)
            writer.add_rows(row_builder.iter_rows(lines, cells))
            for error in errors:
                failures[f"{container.pod.name}/{container.name}{'/previous' * is_previous}"] = error
    if failures:
        reason = next(iter(failures.values())).message
        report_gap("pod logs", "cut", f"the logs of {format_name_list(list(failures))} ({reason})")
    return first_times


def _fetch_page(
    scope: ClusterScope, run: _Run, start_seconds: float | None, size: int
) -> str | InterlockError:
    context = scope.context
    assert isinstance(context, UnredactedLogs)
    container, is_previous = run
    since_seconds = None
    if start_seconds is not None:
        since_seconds = max(int(context.clock.now().timestamp() - start_seconds), 0) + _CLOCK_MARGIN_SECONDS
    read_log = context.get_unredacted_log_reader(scope.cluster)
    pod = container.pod
    try:
        return read_log(
            pod.namespace,
            pod.name,
            container.name,
            previous=is_previous,
            since_seconds=since_seconds,
            limit_bytes=size,
        )
    except InterlockError as error:
        return error


def _iter_lines(
    scope: ClusterScope, run: _Run, page: str | InterlockError, errors: list[InterlockError]
) -> Iterator[str]:
    """Yield a log's lines. The API has no cursor, so each page starts a little before the last one ended."""
    size = FIRST_PAGE_BYTES
    offset = 0
    while isinstance(page, str):
        if not is_log_cut(page, size):
            yield from filter(None, page[offset:].split("\n"))
            return
        last_line_start = page.rfind("\n", 0, page.rfind("\n")) + 1
        timestamp = page[last_line_start : page.find(" ", last_line_start)]
        last_time = parse_time_or_none(timestamp)
        stop = _find_first_line(page, timestamp)
        if last_time is None or (stop <= offset and size == _PAGE_BYTES):
            break
        yield from filter(None, page[offset:stop].split("\n"))
        if scope.scan.end and last_time > scope.scan.end:
            return
        size = _PAGE_BYTES
        page = _fetch_page(scope, run, last_time.timestamp(), size)
        if isinstance(page, str) and (offset := _find_first_line(page, timestamp)) < 0:
            break
    errors.append(NotServed("the log could not be followed to its end") if isinstance(page, str) else page)


def _find_first_line(page: str, timestamp: str) -> int:
    if page.startswith(f"{timestamp} "):
        return 0
    return page.find(f"\n{timestamp} ") + 1 or -1
