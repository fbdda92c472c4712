"""Words the lines of a comparison's report: differences, rare lines near the onset, and what did not change."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.variants import describe_changed_words, find_changed_words
from interlock.core.text.wording import format_count, truncate_words_with_ellipsis
from interlock.tools.analysis.compare.change_points import get_quantile
from interlock.tools.analysis.compare.effects import index_label_positions, is_outcome_field
from interlock.tools.analysis.compare.model import Difference, Observation
from interlock.tools.analysis.compare.samples import MIN_CLOSE_WEIGHT, Sample, Stream, is_duration_field
from interlock.tools.analysis.compare.series import format_clock, format_number, format_series
from interlock.tools.sources.logs.telemetry import is_telemetry_export_line

MAX_DIFFERENCE_LINES, MAX_RARE_LINES, MAX_UNCHANGED_LINES = 14, 10, 20
_MAX_FEATURES, _MAX_RARE_COUNT, _MAX_RARE_PER_WORKLOAD = 4, 6, 6
_REPEAT_PENALTY, _MIN_RARE_RANK, _REMOTE_INFO_WEIGHT = 0.6, 0.25, 0.75
_LEVEL_WEIGHTS = {"warn": 1.2, "error": 2, "critical": 2}
_LAST_START_UP_LINES, _MAX_TOPIC_LENGTH = 4, 48
_SAME_TIME_SECONDS, _RARE_HALF_SECONDS = 60, 90
_MAX_UNTESTED_LINES = 30
_TOKEN_PATTERN = compile_linear(r'"?[\w.-]+"?[:=] ?(?:"[^"]*"|\[[^\]]*\]|[^\s,{}]+)')


def format_workload(workload: ObjectRef, namespace: str) -> str:
    name = workload.name if workload.namespace == namespace else f"{workload.namespace}/{workload.name}"
    return f"Service {name}" if workload.kind == "Service" else name


def describe_differences(differences: Sequence[Difference], namespace: str) -> list[Observation]:
    """Join the differences of each workload and topic into one line, and return the strongest lines first.

    Each further line of a workload ranks lower, so that one loud log does not hide the others.
    """
    groups: dict[tuple[ObjectRef, str, float], list[Difference]] = defaultdict(list)
    for difference in differences:
        # A workload that falls silent loses several kinds of line at once.
        topic = "" if difference.kind == "gone" else difference.topic
        groups[difference.workload, topic + difference.qualifier, difference.closeness].append(difference)
    line_counts, ranked = Counter[ObjectRef](), []
    for (workload, _, closeness), group in groups.items():
        rank = group[0].strength * _REPEAT_PENALTY ** line_counts[workload]
        line_counts[workload] += 1
        ranked.append(
            (closeness < MIN_CLOSE_WEIGHT, -rank, _describe_group(group[:_MAX_FEATURES], namespace))
        )
    return [observation for *_, observation in sorted(ranked, key=lambda entry: entry[:2])]


def _describe_group(group: Sequence[Difference], namespace: str) -> Observation:
    first, name = group[0], format_workload(group[0].workload, namespace)
    details = [format_series(first.series)] if first.series else []
    if first.kind == "gone":
        silences = (f"`{difference.example}` ({difference.text})" for difference in group[:2])
        text = f"{name}{first.qualifier} no longer logs lines like {' or '.join(silences)}"
    else:
        parts = "; ".join(_describe_with_own_time(difference, first.at) for difference in group)
        time = f" from {first.at:%H:%M:%S}" if first.at else ""
        if first.kind in ("new", "rate"):
            text = f"{name}{first.qualifier}{time}: {parts}; the last one: {first.example}"
        else:
            text = f"{name} {_format_topic(first)}{first.qualifier}{time}: {parts}"
            details[:0] = [f"e.g. {first.example}"] if first.example else []
    return Observation(
        section="replicas" if first.kind in ("replica", "settings") else "differences",
        workload=first.workload,
        text=text,
        detail="; ".join(details),
        is_significant=any(difference.is_significant for difference in group),
        is_close=first.closeness >= MIN_CLOSE_WEIGHT,
    )


def _describe_with_own_time(difference: Difference, group_time: datetime | None) -> str:
    if difference.at and group_time and abs(difference.at - group_time).total_seconds() > _SAME_TIME_SECONDS:
        return f"from {difference.at:%H:%M:%S} {difference.text}"
    return difference.text


def _format_topic(difference: Difference) -> str:
    if difference.kind in ("metric", "settings"):
        return difference.topic
    return f"`{truncate_words_with_ellipsis(difference.topic, _MAX_TOPIC_LENGTH)}`"


def list_rare_lines(
    streams: Sequence[Stream],
    onset: datetime | None,
    shown_topics: set[tuple[ObjectRef, str]],
    namespace: str,
) -> list[Observation]:
    """Return the lines that were logged only a few times after the start, such as a reload, nearest to the onset first."""
    ranked = []
    for stream in streams:
        candidates = sorted(
            _iter_rare_lines(stream, onset, shown_topics, namespace), key=lambda entry: -entry[0]
        )
        ranked += [
            (rank * 0.9**index, line)
            for index, (rank, line) in enumerate(candidates[:_MAX_RARE_PER_WORKLOAD])
        ]
    return [line for rank, line in sorted(ranked, key=lambda entry: -entry[0]) if rank >= _MIN_RARE_RANK]


def _iter_rare_lines(
    stream: Stream, onset: datetime | None, shown_topics: set[tuple[ObjectRef, str]], namespace: str
) -> Iterator[tuple[float, Observation]]:
    reference_time = onset.timestamp() if onset else stream.end
    start_up_samples = {sample.topic: sample for sample in stream.samples if sample.is_start_up}
    samples_by_topic = stream.group_by_topic()
    for topic, sample in start_up_samples.items():
        # What a container complains about at its start matters if it started with the symptom.
        if sample.is_problem and onset and sample.time > reference_time - 2 * _RARE_HALF_SECONDS:
            samples_by_topic.setdefault(topic, [sample])
    for topic, samples in samples_by_topic.items():
        is_burst = samples[-1].time - samples[0].time < _SAME_TIME_SECONDS
        sample = min(samples, key=lambda candidate: abs(candidate.time - reference_time))
        if (
            (len(samples) > _MAX_RARE_COUNT and not is_burst)
            or sample.is_request
            or (stream.workload, topic + stream.qualifier) in shown_topics
            or is_telemetry_export_line(sample.record.text)
        ):
            continue
        half_seconds = _RARE_HALF_SECONDS if onset else 10 * _RARE_HALF_SECONDS
        # A cause may come well before its symptom.
        distance = (sample.time - reference_time) / half_seconds
        rank = stream.weight / (1 + max(distance, -distance / 2))
        rank *= _LEVEL_WEIGHTS.get(sample.record.line.level, 1) / len(samples) ** (0.25 if is_burst else 1)
        if stream.workload.namespace != namespace and not sample.is_problem:
            rank *= _REMOTE_INFO_WEIGHT
        line = sample.format_line(260)
        is_reload = len(samples) <= 2 and not stream.qualifier
        changed_fields = _describe_changed_fields(sample, start_up_samples.get(topic)) if is_reload else ""
        if changed_fields:
            line, rank = f"{sample.format_line(160)}; new: {changed_fields}", rank * 1.5
        count = f" ({len(samples)} times)" if len(samples) > 1 else ""
        text = f"{format_clock(sample.time)} {format_workload(stream.workload, namespace)}{count}: {line}{_describe_variants(samples)}"
        yield (
            rank,
            Observation(
                section="rare",
                workload=stream.workload,
                topic=topic + stream.qualifier,
                text=text,
                has_changed_value=bool(changed_fields) or _has_switched_value(samples),
                is_close=stream.weight >= MIN_CLOSE_WEIGHT,
            ),
        )


def _describe_variants(samples: Sequence[Sample]) -> str:
    """Name the values that changed among lines which are too few for a statistical test."""
    if not 1 < len(samples) <= _MAX_UNTESTED_LINES:
        return ""
    return describe_changed_words([sample.format_line(1_000) for sample in samples])


def _has_switched_value(samples: Sequence[Sample]) -> bool:
    """Return whether a word was the same in at least two lines, and is another one in all later lines."""
    if not 2 < len(samples) <= _MAX_UNTESTED_LINES or samples[-1].is_request:
        return False
    lines = [sample.format_line(1_000) for sample in samples]
    for first_indexes in find_changed_words(lines):
        *_, (new_word, start) = first_indexes.items()
        if len(first_indexes) == 2 and start >= 2 and all(new_word in line for line in lines[start:]):
            return True
    return False


def _describe_changed_fields(sample: Sample, start_up_sample: Sample | None) -> str:
    """Describe how a line differs from the same line at the start, as after a reload of settings."""
    if start_up_sample is None or sample.is_problem:
        return ""
    lines = [entry.format_line(4_000) for entry in (sample, start_up_sample)]
    new_pairs, old_pairs = ([match[0] for match in _TOKEN_PATTERN.finditer(line)] for line in lines)
    if not new_pairs:
        new_pairs, old_pairs = (line.split() for line in lines)
    added = [pair for pair in new_pairs if pair not in old_pairs]
    removed = [pair for pair in old_pairs if pair not in new_pairs]
    if not added or len(added) == len(new_pairs):
        return ""
    return f"{truncate_words_with_ellipsis(' '.join(added), 220)} (at the start {truncate_words_with_ellipsis(' '.join(removed), 220) or 'not set'})"


def list_unchanged_lines(
    streams: Sequence[Stream], shown_topics: set[tuple[ObjectRef, str]], namespace: str
) -> list[Observation]:
    """Return the other kinds of line: problems first, then the most frequent."""
    ranked = []
    for stream in streams:
        samples_by_topic = stream.group_by_topic()
        for sample in _select_telling_start_up_lines(stream):
            samples_by_topic.setdefault(sample.topic, []).append(sample)
        groups = [
            (topic, samples)
            for topic, samples in samples_by_topic.items()
            if (stream.workload, topic + stream.qualifier) not in shown_topics
        ]
        groups.sort(key=lambda group: (-_rate_topic(group[1]), group[0]))
        for index, (topic, samples) in enumerate(groups):
            rank = stream.weight**2 * _rate_topic(samples) * 0.7**index
            ranked.append((rank, stream, topic, samples))
    ranked.sort(key=lambda entry: -entry[0])
    return [
        Observation(
            section="unchanged",
            workload=stream.workload,
            text=_describe_topic(stream, topic, samples, namespace),
            has_changed_value=_has_switched_value(samples),
            is_close=stream.weight >= MIN_CLOSE_WEIGHT,
        )
        for _, stream, topic, samples in ranked
    ]


def _select_telling_start_up_lines(stream: Stream) -> list[Sample]:
    """Return the errors at the start, and the last lines of a container that never got past its start."""
    samples = [sample for sample in stream.samples if sample.is_start_up]
    last_samples = [] if stream.regular_samples else samples[-_LAST_START_UP_LINES:]
    earlier_samples = samples[: len(samples) - len(last_samples)]
    return [
        *(sample for sample in earlier_samples if sample.record.line.level in ("error", "critical")),
        *last_samples,
    ]


def _rate_topic(samples: Sequence[Sample]) -> float:
    newest = samples[-1]
    frequency = 1 - 1 / (1 + len(samples) / 20)
    if newest.is_request:
        return 1 + frequency
    if newest.is_problem and not is_telemetry_export_line(newest.record.text):
        return (1 if newest.record.line.level == "warn" else 2) + frequency
    return 0.3 + frequency


def _describe_topic(stream: Stream, topic: str, samples: Sequence[Sample], namespace: str) -> str:
    name = format_workload(stream.workload, namespace)
    times = sorted(sample.time for sample in samples)
    period = format_clock(times[0]) + (f" to {format_clock(times[-1])}" if len(samples) > 1 else "")
    count = f"{format_count(len(samples), 'line')}{stream.qualifier}, {period}"
    if not samples[-1].is_request:
        last_line = samples[-1].format_line(240 if samples[-1].is_problem else 160)
        return f"{name}: {count}; the last one: {last_line}{_describe_variants(samples)}"
    parts = [count]
    for field_name, positions_by_value in index_label_positions(samples).items():
        if is_outcome_field(field_name) or (field_name == "path" and topic.startswith("other")):
            counts = sorted(positions_by_value.items(), key=lambda entry: -len(entry[1]))[:4]
            parts.append(
                f"{field_name} " + ", ".join(f"{value} ({len(positions)})" for value, positions in counts)
            )
    if duration_name := next(filter(is_duration_field, samples[-1].numbers), ""):
        durations = sorted(
            sample.numbers[duration_name] for sample in samples if duration_name in sample.numbers
        )
        parts.append(
            f"{duration_name} median {format_number(get_quantile(durations, 0.5))}, highest {format_number(durations[-1])}"
        )
    return f"{name} `{topic}`: {'; '.join(parts)}"
