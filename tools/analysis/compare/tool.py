"""The `compare` tool, which finds when a workload's behaviour changed and ranks what differs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from pydantic import Field

from interlock.core.clock import format_time
from interlock.core.clusters.addresses import IP_PATTERN
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import BadInput
from interlock.core.evidence.model import Locator, QueryLocator
from interlock.core.text.wording import format_count
from interlock.tools.analysis.compare import observations
from interlock.tools.analysis.compare.error_periods import (
    MAX_ERROR_LINES,
    describe_usual_failure,
    iter_error_periods,
)
from interlock.tools.analysis.compare.log_reading import LogReader
from interlock.tools.analysis.compare.metric_shifts import MetricComparison
from interlock.tools.analysis.compare.model import (
    ComparisonReport,
    Difference,
    LogVolume,
    Observation,
    Verdict,
)
from interlock.tools.analysis.compare.ranking import (
    demote_earlier_episodes,
    drop_idle_start,
    find_onset,
    has_enough_lines,
    list_log_differences,
    rank_differences,
)
from interlock.tools.analysis.compare.replicas import (
    ReplicaGroup,
    iter_outcome_differences,
    iter_setting_differences,
)
from interlock.tools.analysis.compare.samples import MIN_SUBJECT_WEIGHT, Sample, Stream
from interlock.tools.analysis.compare.series import build_curve, choose_curve_step, reduce_to_count
from interlock.tools.analysis.compare.start_up_values import select_start_up_values
from interlock.tools.analysis.compare.subjects import (
    iter_replica_groups,
    select_workloads,
    split_shared_stream,
)
from interlock.tools.analysis.dependencies.graph import DependencyGraph, resolve_subject_namespace
from interlock.tools.analysis.dependencies.inventory import Inventory
from interlock.tools.sources.logs.provenance import build_log_locators
from interlock.tools.sources.logs.search import parse_time_argument
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import TypedResult, TypedTool

SECTION_TITLES = {
    "differences": "before and after, strongest first",
    "replicas": "between replicas",
    "errors": "errors that are over, or without a clear start",
    "rare": "rare log lines",
    "unchanged": "other lines",
}
_MAX_DIFFERENCES, _MIN_STRENGTH = 40, 8
_MAX_CURVES = 6
_TIME_AFTER_STATED_ONSET = timedelta(hours=2)


class CompareArgs(Args):
    """The subject and the time window of a comparison."""

    name: str = Field("", max_length=253, description="a workload or Service; empty: the whole namespace")
    namespace: str = Field("", description="empty: the only one that has the name")
    at: str = Field("", description="roughly when it began, such as 2026-03-02T10:00:00Z; empty: find it")
    minutes: int = Field(60, ge=5, le=10_080, description="how far back to read, from `at` or from now")
    cluster: str = Field("", description="empty: the default cluster")


class Compare(TypedTool[CompareArgs, ComparisonReport]):
    """The tool that compares periods and replicas."""

    name = "compare"
    title = "Compare before and after, and replicas"
    description = (
        "Finds when a workload's behaviour changed, and ranks what differs in it and in what it calls: log lines that "
        "are new, gone or repeating, shares of status codes and fields, durations, metrics. Also compares its replicas."
    )
    systems = ("kubernetes",)
    cost = "expensive"
    runs_fixed_checks = True
    args = CompareArgs
    data = ComparisonReport

    def read_data(self, args: CompareArgs, context: Context) -> TypedResult[ComparisonReport]:
        """Read the logs and metrics of the subject and its neighbours, and compare them."""
        now, stated_time = context.clock.now(), parse_time_argument(args.at)
        if stated_time and stated_time > now:
            raise BadInput(
                f"{args.at} is in the future",
                hint=f"it is {format_time(now)}; leave `at` out to find the time",
            )
        start = (stated_time or now) - timedelta(minutes=args.minutes)
        end = min(now, stated_time + _TIME_AFTER_STATED_ONSET) if stated_time else now
        inventory = Inventory(context.get_cluster_reader(args.cluster))
        namespace = resolve_subject_namespace(inventory, args.namespace, args.name)
        graph = DependencyGraph(inventory)
        graph.add_pod_edges(namespace)
        subjects = graph.find_subject_workloads(namespace, args.name)
        weights = select_workloads(graph, subjects, namespace)
        log_reader = LogReader(inventory.cluster, context, start, end, inventory.limits)
        streams = drop_idle_start(list(_iter_streams(log_reader, graph, weights, namespace)))
        metrics = MetricComparison(context, args.cluster, inventory.limits)

        differences = list_log_differences(streams, stated_time=stated_time)
        differences += metrics.list_differences(subjects, start, end)
        differences = demote_earlier_episodes(differences)
        onset = find_onset(differences, stated_time)
        for group in iter_replica_groups(graph, weights, streams):
            differences += _list_replica_differences(group, onset or start, end, log_reader)
        ranked = rank_differences(differences, list_log_differences(streams, onset) if onset else (), onset)
        ranked = [
            difference
            for difference in ranked
            if difference.strength >= _MIN_STRENGTH or difference.is_significant
        ]

        verdict = _decide_verdict(ranked, streams, metrics.series_count)
        title = f"{namespace}/{args.name}" if args.name else f"namespace {namespace}"
        unread = [*dict.fromkeys(inventory.limits)]
        lines = _select_observations(ranked, streams, onset, namespace, inventory.limits)
        graph.addresses.look_up_ips(ip for line in lines for ip in IP_PATTERN.findall(line.text))
        query = f"comparison of {title}"
        locators: list[Locator] = [
            QueryLocator(system="kubernetes", query=query, start=start, end=end),
            *metrics.locators,
        ]
        if log_reader.store and log_reader.store_pages:
            locators += build_log_locators(log_reader.store, (), log_reader.store_pages, query, (start, end))
        return TypedResult(
            kind="report",
            subject="",
            data=ComparisonReport(
                verdict=verdict,
                is_significant=verdict == "significant",
                onset=onset,
                headline=_format_headline(
                    verdict,
                    title,
                    onset if any(entry.at for entry in ranked if entry.is_significant) else None,
                    streams,
                    end,
                    has_errors=any(line.section == "errors" for line in lines),
                ),
                unread=unread,
                observations=[
                    line.model_copy(update={"text": graph.addresses.annotate_ips(line.text, line.workload)})
                    for line in lines
                ],
                differences=list(_drop_weak_curves(ranked[:_MAX_DIFFERENCES])),
                log_volume=_count_log_volume(streams, title),
            ),
            locators=tuple(locators),
            limits=tuple(dict.fromkeys(inventory.limits)),
            summary=format_count(sum(line.is_significant for line in lines), "significant difference"),
        )

    def render_data(self, report: ComparisonReport) -> str:
        """Render the verdict, then one line for each observation under the title of its section."""
        lines = [report.headline]
        for section, title in SECTION_TITLES.items():
            section_lines = [
                _render_observation(observation)
                for observation in report.observations
                if observation.section == section
            ]
            lines += [f"{title}:", *section_lines] if section_lines else []
        return "\n".join(lines)


def _drop_weak_curves(differences: Sequence[Difference]) -> Iterator[Difference]:
    """Yield the differences. Only the strongest significant ones keep their curve."""
    for rank, difference in enumerate(differences):
        series = difference.series
        if series and not (difference.is_significant and rank < _MAX_CURVES):
            series = series.model_copy(update={"curve": None})
        yield difference.model_copy(update={"series": series})


def _count_log_volume(streams: Sequence[Stream], subject: str) -> LogVolume | None:
    """Count the subject's failures and other lines over the time in which no log was cut."""
    subject_streams = [stream for stream in streams if stream.weight == 1]
    if not subject_streams:
        return None
    cut_times = [
        stream.continuous_from
        for stream in subject_streams
        if stream.samples[0].time < stream.continuous_from
    ]
    start = max(cut_times, default=min(stream.continuous_from for stream in subject_streams))
    samples, end = [sample for stream in subject_streams for sample in stream.samples], subject_streams[0].end
    step = choose_curve_step(end - start, len(samples) // 4)
    failure_points = ((sample.time, 1) for sample in samples if _is_error(sample))
    other_points = ((sample.time, 1) for sample in samples if not _is_error(sample))
    failures = build_curve(failure_points, start, end, step, reduce_to_count)
    other = build_curve(other_points, start, end, step, reduce_to_count)
    return LogVolume(subject=subject, failures=failures, other=other) if failures and other else None


def _is_error(sample: Sample) -> bool:
    return sample.is_problem or (sample.is_request and sample.labels["status"] >= "500")


def _render_observation(observation: Observation) -> str:
    """Render an observation as one line, with its example and series indented below it."""
    return "\n  ".join(filter(None, (observation.text, observation.detail)))


def _iter_streams(
    log_reader: LogReader, graph: DependencyGraph, weights: dict[ObjectRef, float], namespace: str
) -> Iterator[Stream]:
    subjects = {workload for workload, weight in weights.items() if weight >= MIN_SUBJECT_WEIGHT}
    for stream in log_reader.read_streams(list(weights), subjects):
        weighted_stream = replace(stream, weight=weights[stream.workload])
        if stream.workload.namespace == namespace:
            yield weighted_stream
        else:
            yield from split_shared_stream(weighted_stream, graph, namespace)


def _list_replica_differences(
    group: ReplicaGroup, since: datetime, end: datetime, log_reader: LogReader
) -> list[Difference]:
    differences = list(iter_outcome_differences(group, since.timestamp(), end.timestamp()))
    if group.weight < MIN_SUBJECT_WEIGHT:
        differences = [difference.model_copy(update={"is_significant": False}) for difference in differences]
    # All pods are redacted in one call, so that equal secrets get equal placeholders.
    specs = log_reader.context.redact_value({pod.name: pod.get_value("spec") for pod in group.pods})
    has_outcome_difference = any(difference.is_significant for difference in differences)
    if has_outcome_difference:
        group = replace(
            group, start_up_values=select_start_up_values(log_reader.read_start_up_samples(group.pods))
        )
    return [
        *differences,
        *iter_setting_differences(group, specs if isinstance(specs, dict) else {}, has_outcome_difference),
    ]


def _decide_verdict(
    differences: Sequence[Difference], streams: Sequence[Stream], metric_series_count: int
) -> Verdict:
    if any(difference.is_significant for difference in differences):
        return "significant"
    times = [sample.time for stream in streams if stream.weight == 1 for sample in stream.regular_samples]
    return "none" if has_enough_lines(times) or metric_series_count else "too_little"


def _select_observations(
    differences: Sequence[Difference],
    streams: Sequence[Stream],
    onset: datetime | None,
    namespace: str,
    limits: list[str],
) -> list[Observation]:
    changed_topics = {
        (difference.workload, difference.topic + difference.qualifier) for difference in differences
    }
    error_lines = list(iter_error_periods(streams, differences, namespace))
    changed_topics |= {(line.workload, line.topic) for line in error_lines[:MAX_ERROR_LINES]}
    rare_lines = observations.list_rare_lines(streams, onset, changed_topics, namespace)
    rare_topics = {(line.workload, line.topic) for line in rare_lines[: observations.MAX_RARE_LINES]}
    sections = (
        (observations.describe_differences(differences, namespace), observations.MAX_DIFFERENCE_LINES),
        (error_lines, MAX_ERROR_LINES),
        (rare_lines, observations.MAX_RARE_LINES),
        (
            observations.list_unchanged_lines(streams, changed_topics | rare_topics, namespace),
            observations.MAX_UNCHANGED_LINES,
        ),
    )
    if omitted_count := sum(len(lines[limit:]) for lines, limit in sections):
        limits.append(
            f"{omitted_count} weaker differences and other kinds of line are left out; log_search has them"
        )
    return [line for lines, limit in sections for line in lines[:limit]]


def _format_headline(
    verdict: Verdict,
    title: str,
    onset: datetime | None,
    streams: Sequence[Stream],
    end: datetime,
    *,
    has_errors: bool,
) -> str:
    line_count = sum(len(stream.samples) for stream in streams)
    workload_count = format_count(len({stream.workload for stream in streams}), "workload")
    subject_times = [stream.samples[0].time for stream in streams if stream.weight == 1]
    first_time = datetime.fromtimestamp(min(subject_times), UTC) if subject_times else end
    coverage = f"{format_count(line_count, 'log line')} of {workload_count}, {format_time(first_time)} to {format_time(end)}"
    if verdict == "significant":
        change = f"{title} changed at about {format_time(onset)}" if onset else f"replicas of {title} differ"
        return f"Significant differences: {change} ({coverage})"
    if verdict == "none" and (failure := describe_usual_failure(streams)):
        return f"{failure}, and no start of that was found in {title} ({coverage})"
    if verdict == "none" and has_errors:
        return f"No lasting change in {title}, but it logged errors ({coverage})"
    if verdict == "none":
        return f"No significant difference in {title} ({coverage}); a fault that is older would not show"
    return f"Too little data to compare {title} ({coverage})"


TOOL = Compare()
