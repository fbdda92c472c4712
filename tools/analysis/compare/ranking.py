"""Runs the tests on all streams, finds the onset, and ranks the differences."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.tools.analysis.compare.episodes import TopicEpisodes
from interlock.tools.analysis.compare.field_shifts import MIN_LASTING_SECONDS, TopicShifts
from interlock.tools.analysis.compare.model import Difference
from interlock.tools.analysis.compare.samples import MIN_CLOSE_WEIGHT, MIN_SUBJECT_WEIGHT, Stream
from interlock.tools.analysis.compare.topic_shifts import iter_topic_shift

_ONSET_SPREAD = timedelta(minutes=2)
_ONSET_STRENGTH_SHARE, _IDLE_RATE_SHARE = 0.3, 0.3
_MIN_LINES = 30


def has_enough_lines(times: Sequence[float]) -> bool:
    """Return whether lines with these times could show a lasting change."""
    return len(times) >= _MIN_LINES and max(times) - min(times) >= 2 * MIN_LASTING_SECONDS


def drop_idle_start(streams: Sequence[Stream]) -> list[Stream]:
    """Drop the time before the subject's first request if it was almost idle until then.

    Otherwise the start of ordinary traffic would look like a change in every log.
    """
    subject_samples = [
        sample
        for stream in streams
        if stream.weight >= MIN_SUBJECT_WEIGHT
        for sample in stream.samples
        if not sample.is_start_up
    ]
    first_request = min((sample.time for sample in subject_samples if sample.is_request), default=None)
    if first_request is None:
        return list(streams)
    first_time = min(sample.time for sample in subject_samples)
    idle_count = sum(sample.time < first_request for sample in subject_samples)
    busy_rate = (len(subject_samples) - idle_count) / max(streams[0].end - first_request, 1)
    if idle_count > busy_rate * _IDLE_RATE_SHARE * max(first_request - first_time, 60):
        return list(streams)
    trimmed_streams = (
        replace(
            stream,
            samples=[
                replace(sample, is_start_up=True) if sample.time < first_request else sample
                for sample in stream.samples
            ],
            continuous_from=max(stream.continuous_from, first_request),
        )
        for stream in streams
    )
    return list(trimmed_streams)


def list_log_differences(
    streams: Sequence[Stream], fixed_time: datetime | None = None, *, stated_time: datetime | None = None
) -> list[Difference]:
    """Return the differences of all streams. With `fixed_time`, test only for a change at that time.

    Of a fault that returned, the newest start counts, or the one nearest to `stated_time`.
    """
    return [
        difference.model_copy(
            update={
                "closeness": stream.weight,
                "qualifier": stream.qualifier,
                "follows_excerpts": _follows_excerpts(stream, difference),
                "is_significant": difference.is_significant and stream.weight >= MIN_SUBJECT_WEIGHT,
            }
        )
        for stream in streams
        for difference in _iter_stream_differences(
            stream, fixed_time.timestamp() if fixed_time else None, stated_time
        )
    ]


def demote_earlier_episodes(differences: Sequence[Difference]) -> list[Difference]:
    """If the strongest current harm is a fault that returned, take the significance from earlier changes.

    They belong to the earlier fault or to its recovery. Harm that still lasts stays significant.
    """
    harms = [difference for difference in differences if difference.is_current_harm]
    strongest = max(harms, key=lambda harm: harm.strength, default=None)
    if strongest is None or strongest.at is None or not strongest.has_returned:
        return list(differences)
    episode_start = strongest.at - _ONSET_SPREAD / 2

    def demote_if_earlier(difference: Difference) -> Difference:
        if difference.at is None or difference.at >= episode_start or difference.is_current_harm:
            return difference
        return difference.model_copy(update={"is_significant": False})

    return list(map(demote_if_earlier, differences))


def find_onset(differences: Sequence[Difference], stated_time: datetime | None) -> datetime | None:
    """Return when the behaviour changed: the earliest strong difference around the strongest one.

    A difference near `stated_time` is preferred. Without a significant difference, return `stated_time`.
    """
    timed = [
        (
            difference.at,
            difference.strength * _rate_nearness(difference.at, stated_time, timedelta(minutes=15)),
        )
        for difference in differences
        if difference.at and difference.is_significant
    ]
    if not timed:
        return stated_time
    # Several workloads that change together outweigh one that changes alone.
    strongest = sorted(timed, key=lambda entry: -entry[1])[:30]
    centre, _ = max(
        strongest,
        key=lambda entry: sum(
            strength for at, strength in strongest if abs(at - entry[0]) <= _ONSET_SPREAD / 2
        ),
    )
    nearby = [(at, strength) for at, strength in strongest if abs(at - centre) <= _ONSET_SPREAD]
    min_strength = max(strength for _, strength in nearby) * _ONSET_STRENGTH_SHARE
    return min(at for at, strength in nearby if strength >= min_strength).replace(microsecond=0)


def rank_differences(
    differences: Sequence[Difference], differences_at_onset: Sequence[Difference], onset: datetime | None
) -> list[Difference]:
    """Merge both lists and sort them. A difference far from the onset ranks lower."""
    differences_by_key = {
        (difference.workload, difference.topic, difference.qualifier, difference.feature): difference
        for difference in (*differences_at_onset, *differences)
    }
    weighted = (
        difference.model_copy(
            update={
                "strength": round(
                    difference.strength * _rate_nearness(difference.at, onset, _ONSET_SPREAD), 1
                )
            }
        )
        for difference in differences_by_key.values()
        if difference.closeness >= MIN_CLOSE_WEIGHT or _is_near_onset(difference, onset)
    )
    return sorted(
        weighted,
        key=lambda difference: (
            -difference.strength,
            difference.workload,
            difference.topic,
            difference.feature,
        ),
    )


def _follows_excerpts(stream: Stream, difference: Difference) -> bool:
    samples = stream.regular_samples
    if difference.at is None or not samples or samples[0].time >= stream.continuous_from:
        return False
    return difference.at.timestamp() - stream.continuous_from < MIN_LASTING_SECONDS


def _is_near_onset(difference: Difference, onset: datetime | None) -> bool:
    return bool(onset and difference.at and abs(difference.at - onset) <= _ONSET_SPREAD / 2)


def _rate_nearness(at: datetime | None, reference: datetime | None, half_distance: timedelta) -> float:
    if at is None or reference is None:
        return 1.0
    return max(0.3, 1 / (1 + (abs(at - reference) / half_distance) ** 2))


def _iter_stream_differences(
    stream: Stream, fixed_time: float | None, stated_time: datetime | None
) -> Iterator[Difference]:
    for topic, samples in stream.group_by_topic().items():
        differences = list(iter_topic_shift(stream, topic, samples, fixed_time))
        differences += TopicShifts(stream, topic, samples, fixed_time).iter_differences()
        if fixed_time is None:
            episodes = TopicEpisodes(stream, samples)
            differences = [episodes.select_worsening(difference, stated_time) for difference in differences]
        yield from differences
