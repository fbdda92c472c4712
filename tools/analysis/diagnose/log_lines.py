"""Represents log lines from pods and from the log store in one form.

Each line can build the tool call that shows it again.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from interlock.core.clock import parse_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.processor_turn import take_processor_turn
from interlock.core.redaction.control import strip_control_characters
from interlock.core.text.linear_regex import LineBlocks, compile_linear
from interlock.tools.analysis.diagnose.stack_traces import iter_informative_line_indexes
from interlock.tools.sources.kubernetes.podlogs import parse_log_lines
from interlock.tools.sources.logs.levels import build_level_marker_regex, normalise_level_name
from interlock.tools.tool import ToolCall

MAX_LINE_LENGTH = 4_000
"""Maximum number of characters examined in a line.

Patterns run on every line, and a line can be megabytes long.
"""
_TIMESTAMP_PATTERN = compile_linear(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?")
_ERROR_LEVELS, _INFO_LEVELS = ("error", "critical"), ("trace", "debug", "info", "notice")
_NUMERIC_LEVEL_TEMPLATE = r'"(?:level|severity)":\s?[{}]0\b'
"""A regex template for the numeric log levels of Bunyan and pino."""
# A diagnosis also counts crash output, and lines that mention an error anywhere in their text.
_ERROR_PATTERN = compile_linear(
    rf"{build_level_marker_regex(_ERROR_LEVELS)}|{_NUMERIC_LEVEL_TEMPLATE.format('56')}|\b(ERROR|FATAL|CRITICAL|SEVERE|PANIC)\b"
    r"|\b[A-Z]\w*(Error|Exception)\b|^[a-z]\w*\.(?:errors|exceptions)\.[A-Z]\w+: |^panic:|Traceback \(most recent|\bError: |\berror:",
)
_WARNING_PATTERN = compile_linear(
    rf"{build_level_marker_regex(['warn'])}|{_NUMERIC_LEVEL_TEMPLATE.format('4')}|(?i:\bwarn(?:ing)?\b)"
)
_INFO_PATTERN = compile_linear(
    rf"{build_level_marker_regex(_INFO_LEVELS)}|{_NUMERIC_LEVEL_TEMPLATE.format('123')}"
)


@dataclass(frozen=True)
class WorkloadLogLine:
    """One log line.

    `workload` is the workload that wrote it, if known. `build_evidence_call` returns a tool call that shows
    it again.
    """

    at: datetime | None
    text: str
    workload: ObjectRef | None
    pod: str
    namespace: str
    level: str
    source: str
    container: str = ""
    service: str = ""
    previous: bool = False
    where: str = ""
    minutes: int = 0
    dated: bool = True
    """Whether `at` is the line's own time and not the time of the previous line."""
    store: str = ""
    """The name of the log store that the line came from, unless that store is file-based."""
    probe_paths: frozenset[str] = frozenset()
    """The paths whose reads are probes or metric scrapes, by the declarations of the line's pod."""

    @cached_property
    def bad(self) -> bool:
        """Whether the line reports an error, by its level or by its text."""
        return normalise_level_name(self.level) in _ERROR_LEVELS or bool(_ERROR_PATTERN.search(self.text))

    @cached_property
    def warns(self) -> bool:
        """Whether the line is an error or a warning."""
        return self.bad or self.level.startswith("warn") or bool(_WARNING_PATTERN.search(self.text))

    @cached_property
    def is_informational(self) -> bool:
        """Whether the line is explicitly marked with a level below warning.

        A line without a level does not count.
        """
        return not self.warns and (
            normalise_level_name(self.level) in _INFO_LEVELS or bool(_INFO_PATTERN.search(self.text))
        )

    def build_evidence_call(self, contains: str) -> ToolCall:
        """Return the tool call that finds this line again by searching for the substring `contains`."""
        if self.source == "pod":
            return ToolCall.from_arguments(
                "pod_logs",
                namespace=self.namespace,
                pod=self.pod,
                container=self.container,
                previous=self.previous,
                contains=contains,
            )
        if self.store:
            return ToolCall.from_arguments(
                "log_search", text=contains, source=self.store, since_minutes=self.minutes
            )
        return ToolCall.from_arguments(
            "log_search", text=contains, service=self.service, since_minutes=self.minutes
        )

    @property
    def body(self) -> str:
        """The text without its leading timestamp, which not every log reader shows."""
        return strip_leading_timestamp(self.text)

    @property
    def emitter(self) -> str:
        """The pod, service or host that wrote the line."""
        return self.pod or self.service or self.where


def drop_duplicate_store_lines(lines: Collection[WorkloadLogLine]) -> Iterator[WorkloadLogLine]:
    """Yield the lines, except those from a named log store that the pod's own log also covers.

    Such a store adds only lines older than the pod's own log, and lines of pods whose log was not read, such
    as deleted ones.
    """
    first_time_by_container: dict[tuple[str, str, str], datetime] = {}
    for line in lines:
        if line.source == "pod" and line.at:
            for container in (line.container, ""):
                key = (line.namespace, line.pod, container)
                first_time_by_container[key] = min(first_time_by_container.get(key, line.at), line.at)
    for line in lines:
        pod_log_start = (
            first_time_by_container.get((line.namespace, line.pod, line.container)) if line.store else None
        )
        if pod_log_start is None or (line.at is not None and line.at < pod_log_start):
            yield line


def strip_leading_timestamp(text: str) -> str:
    match = _TIMESTAMP_PATTERN.match(text)
    return text[match.end() :].strip() if match else text


def parse_first_timestamp(text: str) -> datetime | None:
    """Return the first timestamp in the text, or None if there is none or it is invalid."""
    match = _TIMESTAMP_PATTERN.search(text)
    if not match:
        return None
    try:
        return parse_time(match[0].replace(",", "."))
    except ValueError:
        return None


@take_processor_turn()
def parse_pod_log(
    log_text: str,
    *,
    workload: ObjectRef | None,
    namespace: str,
    pod: str,
    container: str,
    previous: bool,
    probe_paths: frozenset[str] = frozenset(),
) -> list[WorkloadLogLine]:
    """Parse a container's log into timestamped lines, without colour codes and stack frames.

    The kubelet's timestamp is preferred. A log saved without it has only the times that the program wrote,
    which may refer to anything. A line without a time gets the time of the previous line.
    """
    lines: list[WorkloadLogLine] = []
    at: datetime | None = None
    for line in parse_log_lines(strip_control_characters(log_text).text):
        line_time = line.at or parse_first_timestamp(line.text)
        at = line_time or at
        if line.text.strip():
            text = line.text[:MAX_LINE_LENGTH]
            lines.append(
                WorkloadLogLine(
                    at,
                    text,
                    workload,
                    pod,
                    namespace,
                    "",
                    "pod",
                    container=container,
                    previous=previous,
                    dated=line_time is not None,
                    probe_paths=probe_paths,
                )
            )
    return _precompute_line_severities(
        [lines[index] for index in iter_informative_line_indexes([line.text for line in lines])]
    )


def _precompute_line_severities(lines: list[WorkloadLogLine]) -> list[WorkloadLogLine]:
    """Fill the caches of `bad` and `warns` for lines without a level, and return the lines.

    Searching whole blocks is cheaper than two searches per line.
    """
    blocks = LineBlocks([line.text for line in lines])
    error_indexes = {index for index, _ in blocks.iter_matching_lines(_ERROR_PATTERN)}
    warning_indexes = {index for index, _ in blocks.iter_matching_lines(_WARNING_PATTERN)} | error_indexes
    for index, line in enumerate(lines):
        vars(line).update(bad=index in error_indexes, warns=index in warning_indexes)
    return lines
