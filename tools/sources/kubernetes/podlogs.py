"""Reads a container's log within size limits, and picks the container if none was named.

Threat: A log may be gigabytes long, binary, or one endless line.

Mechanism: The server is asked for a tail of at most 1 MB. If the tail does not fit, a shorter tail is
requested, because the server truncates the newest end.

Guarantee: The result holds the newest lines that fit. Lines are complete unless a single line exceeds the
limit, and omitted lines are counted.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NamedTuple

from interlock.core.clock import parse_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads, UnreadableLog, is_log_cut
from interlock.core.errors import BadInput, NotFound, UnknownName
from interlock.core.formats.json_view import JsonView
from interlock.core.redaction.control import strip_control_characters
from interlock.core.text.progress_bars import remove_progress_bars

MAX_LOG_BYTES = 1_000_000
SEARCH_TAIL_LINES = 10_000
"""Number of lines to request when the log is searched for a text. More lines would not fit the byte limit."""
_DEFAULT_CONTAINER_ANNOTATION = "kubectl.kubernetes.io/default-container"
# escape sequences are left to the redactor.
_UNPRINTABLE_PATTERN = re.compile("[\x00-\x08\x0b-\x1a\x1c-\x1f\x7f]")
_TIMESTAMP_PATTERN = re.compile(r"^(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)) ?")


@dataclass(frozen=True)
class PodLogQuery:
    """The container log to read and the filters for its lines."""

    namespace: str
    pod: str
    container: str
    previous: bool
    tail: int
    since: timedelta | None
    contains: str
    matches_line: Callable[[str], bool]
    """Tests whether a line has the text of `contains`."""


class PodLogLine(NamedTuple):
    """One log line.

    `number` is its position among the lines that were read. `timestamp` is its leading time, or '' if it has
    none.
    """

    number: int
    timestamp: str
    text: str

    @property
    def at(self) -> datetime | None:
        """The parsed timestamp, or None if it is missing or invalid."""
        try:
            return parse_time(self.timestamp) if self.timestamp else None
        except ValueError:
            return None


@dataclass(frozen=True)
class LogExcerpt:
    """The log lines that were read, with messages about omitted or altered content."""

    lines: tuple[PodLogLine, ...]
    limits: tuple[str, ...]


def pick_container(pod: KubeObject, requested_name: str) -> str:
    """Return the name of the container to read.

    The order of preference is the requested container, the only failing one, the only main container, and the
    pod's default.

    Raises UnknownName if the pod has no container with the requested name. Raises BadInput if there are
    several containers and no rule selects one; the hint lists them.
    """
    main_names = [container.get_text("name") for container in pod.get_children("spec", "containers")]
    auxiliary_names = [
        container.get_text("name")
        for key in ("initContainers", "ephemeralContainers")
        for container in pod.get_children("spec", key)
    ]
    if requested_name:
        if main_names and requested_name not in (*main_names, *auxiliary_names):
            raise UnknownName(f"container of {pod}:", requested_name, (*main_names, *auxiliary_names))
        return requested_name
    failing_names = [name for name in list_failing_containers(pod) if name in (*main_names, *auxiliary_names)]
    if len(failing_names) == 1:
        candidates = failing_names
    elif len(main_names) == 1:
        candidates = main_names
    else:
        candidates = [pod.annotations.get(_DEFAULT_CONTAINER_ANNOTATION, "")]
    if candidates[0]:
        return candidates[0]
    choices_text = ", ".join(
        name + (" (failing)" if name in failing_names else "") for name in (*main_names, *auxiliary_names)
    )
    raise BadInput(f"{pod} has several containers; name one", hint=f"container is one of: {choices_text}")


def is_container_running(pod: KubeObject, container: str) -> bool:
    """Return whether the container runs now, so that it must have a log."""
    statuses = pod.get_children("status", "containerStatuses")
    return any(
        status.get_text("name") == container and status.get_child("state", "running") for status in statuses
    )


def list_failing_containers(pod: KubeObject) -> list[str]:
    """Return the names of containers that wait because of a problem or whose last run failed.

    A container that is ready, or is running and has started, does not count. Init containers come first.
    """
    statuses = [
        container_status
        for key in ("initContainerStatuses", "containerStatuses")
        for container_status in pod.get_children("status", key)
    ]
    return [status.get_text("name") for status in statuses if _is_container_failing(status)]


def read_container_log(cluster: ClusterReads, log_query: PodLogQuery, now: datetime) -> LogExcerpt:
    """Return the newest log lines that match the query and fit the byte limit.

    Raises NotFound if the log does not exist yet or no longer exists. Raises NotServed, Forbidden or
    Unreachable as the cluster responded.
    """
    text, requested_line_count, limits = _fetch_log_tail_within_byte_limit(cluster, log_query)
    lines = parse_log_lines(text)
    if len(lines) >= requested_line_count:
        limits.append(f"only the last {len(lines)} lines were read; what came before was not looked at")
    return filter_log_lines(lines, log_query, now, limits)


def filter_log_lines(
    lines: list[PodLogLine], log_query: PodLogQuery, now: datetime, limits: list[str]
) -> LogExcerpt:
    """Return the lines that match the query's time and text. `limits` are the notes on how they were read."""
    if log_query.since is not None:
        lines = _filter_lines_since(lines, now - log_query.since, limits)
    if log_query.contains:
        lines = _filter_lines_containing_text(lines, log_query, limits)
    unprintable_count = sum(
        "\ufffd" in line.text or bool(_UNPRINTABLE_PATTERN.search(line.text)) for line in lines
    )
    if unprintable_count:
        limits.append(
            f"{unprintable_count} lines hold bytes that are no printable text; they are shown as \\xNN or \ufffd"
        )
    return LogExcerpt(
        tuple(
            PodLogLine(line.number, line.timestamp, escape_control_characters(line.text)) for line in lines
        ),
        tuple(limits),
    )


def parse_log_lines(text: str) -> list[PodLogLine]:
    """Split a log into numbered lines with separate timestamps. Only a newline character ends a line."""
    lines = text.split("\n")
    if lines[-1] == "":
        lines.pop()
    return [_parse_log_line(number, line.rstrip("\r")) for number, line in enumerate(lines, start=1)]


def escape_control_characters(line: str) -> str:
    """Replace the control characters in `line` with hex escapes.

    Tabs and terminal escape sequences are not changed.
    """
    return _UNPRINTABLE_PATTERN.sub(lambda match: f"\\x{ord(match.group()):02x}", line)


def _is_container_failing(status: JsonView) -> bool:
    if status.get_bool("ready") or (status.get_child("state", "running") and status.get_bool("started")):
        return False
    waiting_reason = status.get_text("state", "waiting", "reason")
    if waiting_reason not in ("", "ContainerCreating", "PodInitializing"):
        return True
    termination = status.get_child("state", "terminated") or status.get_child("lastState", "terminated")
    return bool(termination.get_int("exitCode"))


def _fetch_log_tail_within_byte_limit(
    cluster: ClusterReads, log_query: PodLogQuery
) -> tuple[str, int, list[str]]:
    tail = max(SEARCH_TAIL_LINES, log_query.tail) if log_query.contains else log_query.tail
    while True:
        text = _fetch_log_tail(cluster, log_query, tail)
        if not is_log_cut(text, MAX_LOG_BYTES):
            return text, tail, []
        if tail <= 1:
            return text, tail, [f"the last line is longer than {MAX_LOG_BYTES} bytes; its end was not read"]
        # Estimate how many lines fit if all have this average length. Each retry asks for at least a quarter
        # fewer lines.
        estimated_line_count = text.count("\n") * 9 // 10
        tail = max(1, min(estimated_line_count, tail * 3 // 4))


def _fetch_log_tail(cluster: ClusterReads, log_query: PodLogQuery, tail: int) -> str:
    try:
        return cluster.logs(
            log_query.namespace,
            log_query.pod,
            log_query.container,
            previous=log_query.previous,
            tail=tail,
            since_seconds=int(log_query.since.total_seconds()) if log_query.since else None,
            limit_bytes=MAX_LOG_BYTES,
        )
    except UnreadableLog as error:
        raise NotFound(f"no log: {error.message}", hint="log_search may find it in a log store") from None
    except BadInput as error:
        # The kubelet responds with 400 if there is no previous run or the container has not started. The
        # request itself was valid.
        hint = "kubernetes_events on the pod says why it has not started"
        raise NotFound(
            f"no log: {error.message}", hint="try previous=false" if log_query.previous else hint
        ) from None


def _parse_log_line(number: int, line: str) -> PodLogLine:
    match = _TIMESTAMP_PATTERN.match(line)
    timestamp, text = (match[1], line[match.end() :]) if match else ("", line)
    return PodLogLine(number, timestamp, remove_progress_bars(text))


def _filter_lines_since(lines: list[PodLogLine], start: datetime, limits: list[str]) -> list[PodLogLine]:
    """Return the lines from `start` onward, judged by the timestamps written in them.

    If no line has a timestamp, return all lines and add a note to `limits`. The server already filters by
    time if it knows the times of the lines. This filter is for recordings that lack those times.
    """
    times = [line.at for line in lines]
    if lines and not any(times):
        limits.append("the lines carry no time, so the time window could not be applied")
        return lines
    first_index = next(
        (index for index, timestamp in enumerate(times) if timestamp and timestamp >= start), len(lines)
    )
    return lines[first_index:]


def _filter_lines_containing_text(
    lines: list[PodLogLine], log_query: PodLogQuery, limits: list[str]
) -> list[PodLogLine]:
    # Hidden characters are removed first, because a reader does not see them and the search text may span one.
    matching_lines = [
        line for line in lines if log_query.matches_line(strip_control_characters(line.text).text)
    ]
    if omitted_count := len(lines) - len(matching_lines):
        limits.append(f"the search left out {omitted_count} of {len(lines)} log lines that do not match")
    if len(matching_lines) > log_query.tail:
        limits.append(
            f"{len(matching_lines) - log_query.tail} older lines that contain it were left out by tail"
        )
    return matching_lines[-log_query.tail :]
