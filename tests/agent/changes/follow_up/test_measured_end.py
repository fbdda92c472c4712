"""A verdict dates the symptom's end, lists the changes near it, and needs traffic.

Times are seconds after the write. Each check runs in a new worker, as after a restart.
"""

from __future__ import annotations

import random
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

import pytest

from interlock.agent.changes.follow_up.follower import ChangeFollower
from interlock.approvals.gate.endings import Ending
from interlock.approvals.record.follow_ups import FollowUpStore, SymptomToEnd
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.clock import FixedClock, format_time
from tests.fakes.http_service import Reply
from tests.fakes.small_cluster import edited, pod_name
from tests.support.fix_threads import (
    EDIT_SETTINGS,
    RESTART,
    build_cluster,
    build_diagnosed_symptom,
    choose_start_time,
    compute_age,
    get_last_text,
    open_thread,
)
from tests.support.measured_fixes import Shop, build_series_reply
from tests.support.verdict_courses import convert_to_time, read_report

pytestmark = pytest.mark.system

__all__ = ["open_thread"]

NOBODY_READS = """@id("unread") forbid(principal, action, resource)
when {{ context has tool && context.tool == "{}" }};"""
ERRORS = 'sum(rate(calls_total{job="front",code=~"5.."}[1m]))'


def build_shop():
    """Web calls the Service db, and reads `settings`. Mail has nothing to do with it."""
    cluster = build_cluster().workload(
        "db", "shop", container={"envFrom": [{"configMapRef": {"name": "tuning"}}]}
    )
    cluster.objects["shop", "configmaps"][0]["data"]["DB_URL"] = "http://db:80"
    cluster.workload("mail", "shop").settings("tuning", "shop", {"A": "b"}).settings(
        "letters", "shop", {"A": "b"}
    )
    for name in ("db", "mail"):
        cluster.service(name, "shop", {"app": name})
        spec = {"spec": {"podSelector": {"matchLabels": {"app": name}}}}
        cluster.add("NetworkPolicy", "networkpolicies", name, "shop", spec)
    return cluster


def change_object(cluster, plural, name, second):
    (document,) = [entry for entry in cluster.objects["shop", plural] if entry["metadata"]["name"] == name]
    entry = edited(compute_age(second / 60), "kubectl-edit", ["A"])
    if plural == "deployments":
        entry |= {"subresource": "scale", "manager": "kubectl"}
    document["metadata"]["managedFields"] = [entry]
    return cluster


def make_pods_ready(cluster, *seconds):
    for pod, second in zip(cluster.objects["shop", "pods"], seconds, strict=False):
        pod["status"]["conditions"][0]["lastTransitionTime"] = format_time(convert_to_time(second))
    return cluster


def write_log(cluster, *, bad_until, first=-200, last=600, pause=()):
    lines = [
        (compute_age(second / 60), f"order {'failed' if second < bad_until and second % 4 else 'paid'}")
        for second in range(first, last, 2)
        if second not in pause
    ]
    present_age = compute_age((datetime.now(UTC) - choose_start_time()) / timedelta(minutes=1))
    lines += [(present_age - second / 60, "order paid") for second in range(-50, 300, 10)]
    cluster.recorded_at = format_time(datetime.now(UTC) + timedelta(minutes=5))
    return cluster.log("shop", pod_name("web"), *lines)


def build_log_symptom():
    probe = SymptomProbe(
        title="failed orders", namespace="shop", workload="web", lines="failed", among="order", at_most=0.02
    )
    baseline = SymptomSample(at=convert_to_time(-10), value=0.5)
    measured = MeasuredSymptom(
        probe=probe, cluster="toy", window_seconds=60, baseline=baseline, attempts_per_minute=30
    )
    return SymptomToEnd(measured=measured)


def judge_fix(thread, checks, request=RESTART):
    change_id = thread.request(request)
    thread.move(change_id, "propose", "approve", "claim", "succeed")
    for second in checks:
        thread.clock.now = convert_to_time(second)
        thread.clock.passes(0, change_id)
    return thread.read(change_id)


def judge_by_source(open_thread, source, cluster, checks, policy=""):
    """Each source shows that the symptom ended at second 20."""
    shop = Shop(history=[(0, 900), (convert_to_time(20).timestamp(), 1)])
    if source == "logs":
        write_log(cluster, bad_until=20)
    if source == "pods":
        make_pods_ready(cluster, 20, 20)
    thread = open_thread(cluster, policy, has_metrics=source == "series", shop=shop)
    shop.clock = thread.clock
    thread.symptom = {"logs": build_log_symptom(), "pods": build_diagnosed_symptom("web")}.get(source)
    return judge_fix(thread, checks)


UNRELATED = [
    ("services", "mail"),
    ("configmaps", "letters"),
    ("deployments", "mail"),
    ("networkpolicies", "mail"),
]
RELATED = [
    ("configmaps", "settings"),
    ("deployments", "web"),
    ("services", "db"),
    ("deployments", "db"),
    ("configmaps", "tuning"),
    ("networkpolicies", "db"),
]
SOURCES = ["series", "logs", "pods"]


@pytest.mark.parametrize("source", SOURCES)
def test_other_changes_and_a_restart_leave_the_stage_and_the_end_the_same(open_thread, source):
    rng = random.Random(source)
    busy_cluster = build_shop()
    for plural, name in UNRELATED:
        change_object(busy_cluster, plural, name, rng.randrange(-15, 20))
    for plural, name in RELATED:
        change_object(busy_cluster, plural, name, rng.randrange(-15, 20))
    quiet = judge_by_source(open_thread, source, build_shop(), (30, 130, 150, 200))
    assert quiet.follow_up.stage == "gone"
    assert quiet.follow_up.symptom_ended_at == convert_to_time(20)
    assert f"It ended at {convert_to_time(20):%H:%M:%S} UTC" in get_last_text(quiet)
    for checks in ((30, 130, 150, 200), (400, 470, 500, 530)):
        busy = judge_by_source(open_thread, source, busy_cluster, checks)
        report, _, changes = get_last_text(busy).partition("Changes that I found")
        assert get_last_text(quiet).startswith(report)
        assert all(f" {name} at " in changes for _, name in UNRELATED + RELATED)


@pytest.mark.parametrize(
    ("source", "tool"),
    [("series", "dependencies"), ("logs", "recent_changes"), ("pods", "kubernetes_query")],
)
def test_a_failing_source_of_changes_is_named(open_thread, source, tool):
    cluster = change_object(build_shop(), "services", "db", 10)
    change = judge_by_source(open_thread, source, cluster, (30, 130, 150), NOBODY_READS.format(tool))
    assert "I could not read" in get_last_text(change)


def test_a_report_counts_the_requests_in_the_log_since_the_end(open_thread):
    thread = open_thread(write_log(build_shop(), bad_until=20), has_metrics=False)
    thread.symptom = build_log_symptom()
    change = judge_fix(thread, (30, 130, 149))
    period = f"from {convert_to_time(20):%H:%M:%S} to {convert_to_time(149):%H:%M:%S} UTC"
    assert read_report(thread, change).endswith(f"Requests in the log {period}: 65.")


def test_a_report_counts_the_requests_of_a_counter_since_the_end(open_thread):
    probe = SymptomProbe(title="failed calls", query=ERRORS, at_most=10)
    baseline = SymptomSample(at=convert_to_time(-10), value=900)
    thread = open_thread(build_cluster(), shop=Front(calls_after=800))
    thread.shop.clock = thread.clock
    measured = MeasuredSymptom(probe=probe, cluster="toy", window_seconds=60, baseline=baseline)
    thread.symptom = SymptomToEnd(measured=measured)
    change = judge_fix(thread, (0, 130, 150))
    assert read_report(thread, change).endswith(f"about {800 * 130:,}, by calls_total.")


def test_the_first_line_of_new_pods_dates_the_end_if_the_old_logs_are_gone(open_thread):
    cluster = write_log(change_object(build_shop(), "deployments", "web", 120), bad_until=0, first=8)
    thread = open_thread(cluster, has_metrics=False)
    thread.symptom = build_log_symptom()
    change = judge_fix(thread, (30, 130, 150))
    assert (change.follow_up.stage, change.follow_up.symptom_ended_at) == ("gone", convert_to_time(8))


@pytest.mark.parametrize("source", ["logs", "pods"])
def test_a_symptom_that_ended_between_its_last_check_and_the_write_is_dated_so(open_thread, source):
    cluster = write_log(build_shop(), bad_until=-70)
    symptom = build_log_symptom()
    symptom = symptom.model_copy(
        update={
            "measured": symptom.measured.model_copy(
                update={"baseline": SymptomSample(at=convert_to_time(-25), value=0.5)}
            )
        }
    )
    if source == "pods":
        cluster = make_pods_ready(build_shop(), -15, -15)
        symptom = build_diagnosed_symptom("web", seen_minute=-0.4)
    thread = open_thread(cluster, has_metrics=False)
    thread.symptom = symptom
    change = judge_fix(thread, (0, 70, 100, 130), EDIT_SETTINGS)
    assert change.follow_up.stage == "gone"
    assert "before this change was made" in get_last_text(change)


@pytest.mark.parametrize("pause_end", [50, 200])
def test_a_pause_in_the_log_dates_no_end_if_failures_follow_it(open_thread, pause_end):
    cluster = write_log(build_shop(), bad_until=pause_end + 10, pause=range(10, pause_end))
    thread = open_thread(cluster, has_metrics=False)
    thread.symptom = build_log_symptom()
    change = judge_fix(thread, (pause_end + 20, pause_end + 100, pause_end + 150))
    assert change.follow_up.stage == "gone"
    assert change.follow_up.symptom_ended_at >= convert_to_time(pause_end + 8)


def test_a_good_line_before_a_silence_dates_no_end(open_thread):
    cluster = write_log(build_shop(), bad_until=8, pause=range(10, 200))
    thread = open_thread(cluster, has_metrics=False)
    thread.symptom = build_log_symptom()
    change = judge_fix(thread, (70, 260, 290))
    assert f"It ended by {convert_to_time(200):%H:%M:%S} UTC" in get_last_text(change)


@pytest.mark.parametrize("seed", range(2))
def test_a_thinned_log_needs_so_many_lines_that_five_would_have_failed(open_thread, seed):
    line_gap = random.Random(seed).choice([14, 16, 18])
    silent_seconds = [second for second in range(20, 600) if (second - 20) % line_gap]
    thread = open_thread(write_log(build_shop(), bad_until=20, pause=silent_seconds), has_metrics=False)
    thread.symptom = build_log_symptom()
    change = judge_fix(thread, (30, 100, 130, 370, 490))
    assert change.follow_up.gone_at == convert_to_time(490)


def test_a_share_of_log_lines_gets_no_verdict_from_a_trickle(open_thread):
    thread = open_thread(write_log(build_shop(), bad_until=20, last=24), has_metrics=False)
    thread.symptom = build_log_symptom()
    change = judge_fix(thread, (30, 130, 150, 700))
    assert change.follow_up.stage == "unknown"
    assert "requests" in get_last_text(change)


@dataclass
class Front(Shop):
    """Answers for one counter. Its errors end at second 20, and another job always has calls."""

    calls_after: float = 0
    can_count_calls: bool = True

    def answer_query(self, request):
        fields = request.query | request.form
        query = fields.get("query", "")
        is_error_query = "5.." in query and "up{" not in query
        if not self.can_count_calls and not is_error_query:
            return Reply(403)

        def find_value(timestamp):
            is_before = timestamp < convert_to_time(20).timestamp()
            if "up{" in query:
                return 1 if "front" in query else None
            if is_error_query:
                return 900 if is_before else 0
            return 1000 if is_before or "front" not in query else self.calls_after

        now = min(float(fields.get("time", "inf")), self.clock.now.timestamp())
        return build_series_reply(request, [({}, find_value)], now)


@pytest.mark.parametrize(
    ("query", "traffic"),
    [
        (ERRORS, ""),
        (f'{ERRORS} / sum(rate(calls_total{{job="front"}}[1m])) or vector(0)', ""),
        ('slow_calls{code="5.."}', 'open_calls{job="front"}'),
    ],
)
def test_a_symptom_cannot_be_measured_if_clients_stopped_calling(open_thread, query, traffic):
    probe = SymptomProbe(title="failed calls", query=query, traffic=traffic, at_most=10)
    baseline = SymptomSample(at=convert_to_time(-10), value=900)
    measured = MeasuredSymptom(probe=probe, cluster="toy", window_seconds=60, baseline=baseline)
    stages = []
    for front in (
        Front(calls_after=800),
        Front(calls_after=5),
        Front(calls_after=800, can_count_calls=False),
    ):
        thread = open_thread(build_cluster(), shop=front)
        front.clock = thread.clock
        thread.symptom = SymptomToEnd(measured=measured)
        follow_up = judge_fix(thread, (0, 130, 150, 800)).follow_up
        stages.append(follow_up.milestones[1].stage)
        assert follow_up.is_symptom_gone is (stages[-1] == "gone")
    assert stages == ["gone", "unknown", "unknown"]


@pytest.mark.parametrize(("checks", "stage"), [((30,), "unknown"), ((30, 130, 150), "gone")])
def test_a_symptom_that_comes_back_with_the_return_is_no_verdict_on_the_change(open_thread, checks, stage):
    history = [(0, 900), (convert_to_time(20).timestamp(), 1)]
    thread = open_thread(build_cluster(), shop=Shop(history=history))
    thread.shop.clock = thread.clock
    change = judge_fix(thread, checks)
    history.append((convert_to_time(160).timestamp(), 900))
    thread.clock.now = convert_to_time(900)
    clock = FixedClock(thread.clock.now)
    follower = ChangeFollower(thread.runtime, thread.runtime.approvals.change_client, clock)
    progress, symptom = FollowUpStore(thread.runtime.store, clock).get(change.id)
    assert follower.advance_follow_up(change, progress, symptom).progress.stage == "not_helped"
    returned_change = replace(change, ending=Ending(at=convert_to_time(155), state="returned"))
    step = follower.advance_follow_up(returned_change, progress, symptom)
    assert (step.progress.stage, step.pause) == (stage, None)
