"""The scrape interval and small noise do not change whether a symptom counts as gone. Times are seconds after the write."""

from __future__ import annotations

import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.changes.follow_up.outcome import SymptomTimeouts
from interlock.agent.changes.follow_up.series import SymptomSeries
from interlock.approvals.record.symptoms import SymptomProbe, SymptomSample

WRITTEN_AT = datetime(2026, 1, 1, tzinfo=UTC)
PROBE = SymptomProbe(title="waiting orders", query="orders_waiting", at_most=10)
TIMEOUTS = SymptomTimeouts(grace_period=timedelta(minutes=10), watch_period=timedelta(minutes=10))


def scrape_course(course, interval, noise, rng):
    scrape_seconds = range(-300 - rng.randrange(interval), 601, interval)
    values = [course(second) * rng.uniform(1 - noise, 1 + noise) for second in scrape_seconds]
    samples = [
        SymptomSample(
            at=WRITTEN_AT + timedelta(seconds=second),
            value=values[(second - scrape_seconds.start) // interval],
        )
        for second in range(-300, 601, 5)
    ]
    return SymptomSeries(PROBE, samples, WRITTEN_AT, SymptomSample(at=WRITTEN_AT, value=670), evidence=None)


def list_samplings(build_course, seed):
    rng = random.Random(seed)
    course = build_course(rng)
    return [
        scrape_course(course, interval, noise, rng) for interval in (5, 15, 30, 60) for noise in (0, 0.03)
    ]


def build_fix_after_spike(rng):
    spike_end = rng.randrange(-240, -125)
    return lambda second: 9000 if second < spike_end else 600 if second < 20 else 1


def build_fix_with_blips(rng):
    period = rng.randrange(200, 300)
    return lambda second: 40 if second < 20 else 15 if second % period >= period - 30 else 1


def build_slow_fix(rng):
    pace = rng.uniform(4, 40)
    return lambda second: max(1, 900 - pace * max(second, 0))


@pytest.mark.parametrize("build_course", [build_fix_after_spike, build_fix_with_blips, build_slow_fix])
def test_no_sampling_hides_a_recovery(build_course):
    now = WRITTEN_AT + TIMEOUTS.watch_period
    for seed in range(20):
        for series in list_samplings(build_course, seed):
            assert series.confirm_recovery(now, TIMEOUTS, now).state == "gone", seed


def test_a_gap_is_no_healthy_time():
    series = scrape_course(lambda second: 670 if second < -70 else 1, 5, 0, random.Random(0))
    assert series.is_healthy_at(WRITTEN_AT)
    samples = [
        sample for sample in series.samples if not -60 < (sample.at - WRITTEN_AT).total_seconds() < -10
    ]
    assert not replace(series, samples=samples).is_healthy_at(WRITTEN_AT)


def test_dips_between_gaps_do_not_add_up():
    series = scrape_course(lambda second: 670 if second < -200 else 1, 5, 0, random.Random(0))
    samples = [sample for sample in series.samples if sample.at.second < 25]
    patchy_series = replace(series, samples=samples)
    assert not patchy_series.is_healthy_at(WRITTEN_AT)
    assert patchy_series.recovery is None


def build_relapse(rng):
    start = rng.randrange(110, 300)
    return lambda second: 670 if second < 20 or start <= second < start + 120 else 1


def test_no_gap_of_up_to_a_minute_hides_a_relapse():
    now = WRITTEN_AT + TIMEOUTS.watch_period
    rng = random.Random(0)
    for _ in range(150):
        series = scrape_course(build_relapse(rng), 5, 0, rng)
        gap_start = WRITTEN_AT + timedelta(seconds=rng.randrange(90, 300, 5))
        gap_end = gap_start + timedelta(seconds=rng.randrange(10, 60))
        series = replace(
            series, samples=[sample for sample in series.samples if not gap_start <= sample.at <= gap_end]
        )
        assert series.confirm_recovery(now, TIMEOUTS, now).state != "gone"


@pytest.mark.parametrize("gap", [(215, 255), (230, 240)])
def test_a_gap_does_not_shorten_a_partial_relapse(gap):
    def read_value(second):
        if second < 15:
            return 670
        return 250 if 200 <= second < 270 else 1

    series = scrape_course(read_value, 5, 0, random.Random(0))
    samples = [
        sample
        for sample in series.samples
        if not gap[0] <= (sample.at - WRITTEN_AT).total_seconds() <= gap[1]
    ]
    now = WRITTEN_AT + TIMEOUTS.watch_period
    assert replace(series, samples=samples).confirm_recovery(now, TIMEOUTS, now).state == "there"
