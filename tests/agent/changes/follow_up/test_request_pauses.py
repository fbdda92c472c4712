"""A pause or a thinning of the requests is no end of their failures. Times are seconds after the write."""

from __future__ import annotations

import random
import re
from dataclasses import dataclass, replace
from datetime import timedelta
from math import floor, inf

import pytest

from interlock.agent.changes.follow_up.outcome import SymptomTimeouts
from interlock.agent.changes.follow_up.recovery import observe_samples
from interlock.agent.changes.follow_up.symptom import SymptomObservation
from interlock.agent.changes.follow_up.symptom_reader import SymptomReader
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.identity import Principal
from tests.fakes.changing import ANA
from tests.support.fix_threads import RESTART, build_cluster, open_thread
from tests.support.follow_ups import list_stages
from tests.support.measured_fixes import Shop, build_series_reply
from tests.support.verdict_courses import convert_to_time, judge_restart

pytestmark = pytest.mark.system

__all__ = ["open_thread"]

SEEDS = range(12)
BUCKET_COUNT = 12
FAILURES = 'sum(rate(calls_total{{namespace="shop",code="500"}}[{}s]))'
CALLS = 'sum(rate(calls_total{{namespace="shop"}}[{}s]))'


@dataclass(frozen=True)
class CallCourse:
    """Scrapes a counter of one call a second. Few or none arrive in the pause, and some fail until the fix.

    The calls of another provider never pause, and one in a hundred fails. `query` replaces the count or the ratio.
    """

    scrape_interval: int = 15
    scrape_phase: int = 0
    query_range: int = 60
    is_ratio: bool = False
    traffic: str = ""
    bound: float = 0.05
    pause_start: int = 0
    pause_end: int = 0
    pause_rate: float = 0
    failing_share: float = 0.8
    fixed_at: float = inf
    needs_requests: bool | None = None
    other_provider_rate: float = 0
    query: str = ""

    def count_calls(self, second):
        return second - max(0, min(second, self.pause_end) - self.pause_start) * (1 - self.pause_rate)

    def count_failures(self, second):
        """Failures come whole, so a thin stream of calls has long stretches without one."""
        failures = self.failing_share * self.count_calls(min(second, self.fixed_at))
        return floor(failures) if self.pause_rate else failures

    def compute_rate(self, second, duration, count):
        """Return the slope between the first and the last scrape of the range, which holds at least two."""
        last = second - (second - self.scrape_phase) % self.scrape_interval
        first = last - max(duration // self.scrape_interval - 1, 1) * self.scrape_interval
        return (count(last) - count(first)) / (last - first)

    def evaluate_query(self, query, timestamp):
        if "up{" in query:
            return None
        second = timestamp - convert_to_time(0).timestamp()
        duration = int(match[1]) if (match := re.search(r"\[(\d+)s]", query)) else self.query_range
        other_rate = 0 if "adyen" in query else self.other_provider_rate
        call_rate = self.compute_rate(second, duration, self.count_calls)
        failure_rate = self.compute_rate(second, duration, self.count_failures)
        if match := re.search(r"histogram_quantile\(([\d.]+)", query):
            return 2 if failure_rate > call_rate * (1 - float(match[1])) else 0.01
        if "_bucket" in query:
            return call_rate * (1 if "+Inf" in query else BUCKET_COUNT)
        if "500" not in query and query != self.query:
            return call_rate + other_rate
        if "/" in query or query == self.query:
            return failure_rate / max(call_rate, 0.001)
        return failure_rate + other_rate / 100

    def build_symptom(self):
        query = FAILURES.format(self.query_range)
        if self.is_ratio:
            query += f" / clamp_min({CALLS.format(self.query_range)}, 0.001)"
        if self.other_provider_rate:
            query = query.replace('"shop"', '"shop",provider="adyen"')
        probe = SymptomProbe(
            title="failed calls",
            query=self.query or query,
            traffic=self.traffic,
            needs_requests=self.needs_requests,
            at_most=self.bound,
        )
        baseline = SymptomSample(at=convert_to_time(-120), value=self.failing_share)
        measured = MeasuredSymptom(probe=probe, cluster="toy", window_seconds=60, baseline=baseline)
        return SymptomToEnd(measured=measured)


@dataclass
class PausingShop(Shop):
    course: CallCourse = CallCourse()

    def answer_query(self, request):
        fields = request.query | request.form
        query = fields.get("query")
        series = [({}, lambda at: self.course.evaluate_query(query, at))] if query else []
        now = min(float(fields.get("time", "inf")), self.clock.now.timestamp())
        return build_series_reply(request, series, now)


def draw_course(seed):
    rng = random.Random(seed)
    query_range = (60, 300)[seed % 2]
    pause_start = rng.randrange(-90, 90)
    return CallCourse(
        scrape_interval=rng.choice([15, 30, 60]),
        scrape_phase=rng.randrange(60),
        query_range=query_range,
        is_ratio=seed % 3 == 2,
        traffic=rng.choice(["", "", CALLS.format(60), CALLS.format(300)]),
        bound=rng.choice([0.05, 0.2, 0.5]),
        pause_start=pause_start,
        pause_end=pause_start + rng.randrange(20, query_range + 140),
        other_provider_rate=rng.choice([0, 3]),
    )


def draw_thinning_course(seed):
    rng = random.Random(seed)
    failing_share = rng.choice([0.04, 0.08])
    return replace(
        draw_course(seed),
        scrape_interval=15,
        query_range=60,
        is_ratio=seed % 2 == 0,
        failing_share=failing_share,
        bound=failing_share / 4,
        pause_start=rng.randrange(60),
        pause_end=9000,
        pause_rate=rng.uniform(0.11, 0.15),
    )


@pytest.fixture
def thread(open_thread):
    thread = open_thread(build_cluster(), shop=PausingShop())
    thread.shop.clock = thread.clock
    return thread


@pytest.fixture
def build_reader(thread):
    change = thread.read(thread.request(RESTART))

    def build_course_reader(course, second):
        thread.shop.course = course
        thread.clock.now = convert_to_time(second)
        return SymptomReader(
            thread.runtime.calls(Principal(ANA), ""),
            change,
            Progress(),
            course.build_symptom(),
            timeouts=SymptomTimeouts(grace_period=timedelta(minutes=20), watch_period=timedelta(minutes=10)),
            written_at=convert_to_time(0),
            deadline=convert_to_time(1200),
            now=convert_to_time(second),
        )

    return build_course_reader


def test_requests_that_fail_whenever_they_arrive_show_no_recovery(build_reader):
    for course in map(draw_course, SEEDS):
        # Every verdict `gone` needs a recovery, and a later check finds each one that an earlier check found.
        reader = build_reader(course, course.pause_end + 400)
        assert reader.series.recovery is None, course


@pytest.mark.parametrize("is_ratio", [False, True])
@pytest.mark.parametrize("traffic", ["", CALLS.format(60)])
def test_the_requests_of_another_provider_show_no_end(build_reader, is_ratio, traffic):
    course = CallCourse(is_ratio=is_ratio, traffic=traffic, other_provider_rate=3)
    reader = build_reader(replace(course, pause_start=10, pause_end=9000), 300)
    assert reader.confirm_by_series(SymptomObservation("gone")).state == "unread"
    reader = build_reader(replace(course, fixed_at=10), 300)
    assert reader.confirm_by_series(SymptomObservation("gone")).state == "gone"


@pytest.mark.parametrize(
    ("query", "needs_requests", "state"),
    [
        ("job:errors:ratio2m", None, "unread"),
        ("job:errors:ratio2m", False, "gone"),
        ("error_share", True, "unread"),
        ("error_share", None, "gone"),
    ],
)
def test_a_number_without_a_counter_ends_only_if_it_needs_no_requests(
    build_reader, query, needs_requests, state
):
    course = CallCourse(query=query, pause_start=10, pause_end=9000, needs_requests=needs_requests)
    assert build_reader(course, 300).confirm_by_series(SymptomObservation("gone")).state == state


@pytest.mark.parametrize(
    ("slow_share", "second", "state"), [(0.06, 300, "unread"), (0.06, 700, "gone"), (0.8, 300, "gone")]
)
def test_the_99th_percentile_needs_500_requests_unless_many_were_slow(
    build_reader, slow_share, second, state
):
    query = 'histogram_quantile(0.99, sum by (le) (rate(seconds_bucket{namespace="shop"}[60s])))'
    reader = build_reader(CallCourse(query=query, fixed_at=10, failing_share=slow_share), second)
    assert reader.confirm_by_series(SymptomObservation("gone")).state == state


def test_the_requests_behind_the_first_healthy_value_do_not_count(build_reader):
    # Among many ranges of a rare failure, one is healthy by chance.
    course = CallCourse(is_ratio=True, query_range=120, failing_share=0.03, bound=0.001, fixed_at=0)
    assert build_reader(course, 200).series.recovery is None
    assert build_reader(course, 320).series.recovery


def test_a_check_without_a_value_names_the_last_failures_since_the_write():
    measured = CallCourse().build_symptom().measured
    progress = Progress(samples=(SymptomSample(at=convert_to_time(600), value=0.8),))
    progress = progress.copy_with_milestone("applied", convert_to_time(0), "Applied.")
    observation = observe_samples(progress, measured, convert_to_time(720))
    assert observation.state == "unread"
    assert f"outside the healthy range at {convert_to_time(600):%H:%M}" in observation.description


def test_requests_that_thin_out_and_fail_as_often_show_no_end(build_reader):
    for course in map(draw_thinning_course, SEEDS[:6]):
        reader = build_reader(course, 900)
        assert reader.series.recovery is None, course
        assert not reader.describe_earlier_ends(reader.now), course


def test_a_fix_under_thin_traffic_shows_once_five_requests_would_have_failed(build_reader):
    for course in map(draw_thinning_course, SEEDS[:4]):
        telling_seconds = 5 / (course.failing_share * course.pause_rate)
        # A range holds so few failures that the measured share can be half the true one.
        reader = build_reader(replace(course, fixed_at=20), 200 + round(2 * telling_seconds))
        assert reader.confirm_by_series(SymptomObservation("gone")).state == "gone", course


def test_a_pause_is_no_earlier_end_if_the_traffic_has_a_longer_range(build_reader):
    course = CallCourse(query_range=120, traffic=CALLS.format(300), pause_start=10, pause_end=300)
    reader = build_reader(course, 700)
    assert not reader.describe_earlier_ends(reader.now)


@pytest.mark.parametrize(("needs_requests", "state"), [(None, "unread"), (True, "unread"), (False, "gone")])
def test_a_count_without_countable_requests_ends_only_if_it_needs_none(build_reader, needs_requests, state):
    course = CallCourse(failing_share=1, pause_start=10, pause_end=9000, needs_requests=needs_requests)
    observation = build_reader(course, 300).confirm_by_series(SymptomObservation("gone"))
    assert observation.state == state
    assert ("could not be counted" in observation.description) is (state == "unread")


def test_a_counter_of_a_total_outage_counts_requests_once_they_succeed(build_reader):
    reader = build_reader(CallCourse(failing_share=1, fixed_at=10), 150)
    assert reader.confirm_by_series(SymptomObservation("gone")).state == "gone"


def test_no_end_is_dated_before_the_last_failed_request(build_reader):
    for seed in SEEDS:
        course = draw_course(seed)
        course = replace(course, fixed_at=course.pause_end + random.Random(seed).randrange(5, 40))
        reader = build_reader(course, max(course.fixed_at, 0) + course.query_range + 150)
        assert reader.series.recovery, course
        assert reader.end.at >= convert_to_time(course.fixed_at), course


def test_a_short_pause_delays_the_end_of_a_real_fix_by_no_more_than_its_length(build_reader):
    for seed in SEEDS:
        rng = random.Random(seed)
        course = draw_course(seed)
        pause_start = rng.randrange(course.query_range + 60)
        pause_length = rng.choice([0, 20, 50])
        course = replace(course, fixed_at=20, pause_start=pause_start, pause_end=pause_start + pause_length)
        healthy_second = course.fixed_at + max(course.query_range, 2 * course.scrape_interval)
        reader = build_reader(course, healthy_second + 65 + pause_length)
        assert reader.confirm_by_series(SymptomObservation("gone")).state == "gone", course


@pytest.mark.parametrize(("fixed_at", "stage"), [(inf, "not_helped"), (100, "gone")])
def test_the_requests_after_a_pause_decide_the_verdict(thread, fixed_at, stage):
    thread.shop.course = CallCourse(query_range=300, bound=0.3, pause_end=240, fixed_at=fixed_at)
    thread.clock.now = convert_to_time(-120)
    thread.symptom = thread.shop.course.build_symptom()
    change = judge_restart(thread, (0, 270, 320, 370, 700))
    assert list_stages(change) == ["applied", stage]


def test_the_report_counts_requests_by_the_named_traffic(build_reader):
    traffic = CALLS.replace("calls_total", "requests_total").format(60)
    reader = build_reader(CallCourse(traffic=traffic, fixed_at=10), 300)
    count_text = reader.traffic.describe_request_count(since=convert_to_time(100), now=convert_to_time(300))
    assert count_text.endswith("about 200, by requests_total.")
