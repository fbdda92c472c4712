"""What a wish means, when a watch is due, and that each run is handed out once."""

from __future__ import annotations

import random
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from interlock.agent.intake.watches import Schedule, Subscriber, Watch
from interlock.agent.report.watch_request import WatchRequest, parse_watch_request
from interlock.agent.watches.finding_digests import hash_finding_text
from interlock.agent.watches.schedule import compute_next_run_time, parse_cron_schedule
from interlock.agent.watches.store import WATCH_RUN_KIND, WatchStore
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.messaging.inbox import Inbox
from interlock.core.store import Store
from interlock.core.store.retention import Retention
from tests.support.inbox import lease_next_delivery

BERLIN = "Europe/Berlin"
SPRING, AUTUMN = datetime(2027, 3, 27, tzinfo=UTC), datetime(2027, 10, 30, tzinfo=UTC)
"""The days before the clocks change there."""


@dataclass
class Calendar:
    at: datetime

    def now(self) -> datetime:
        return self.at


def check(cron: str, id: str = "w1", owner: str = "person:ana") -> Watch:
    return Watch(
        id=id,
        owner=owner,
        subscriber=Subscriber(user="UANA", channel="COPS", most=3),
        created=SPRING,
        schedule=Schedule(cron=cron, zone=BERLIN),
        questions=("what broke?",),
    )


@pytest.mark.parametrize(
    ("text", "cron", "zone"),
    [
        ("every weekday at 8: what broke?", "0 8 * * 1-5", ""),
        ("Every day at 7:30pm UTC, tell me what broke", "30 19 * * *", "UTC"),
        ("daily at 12am: what broke?", "0 0 * * *", ""),
        ("every wednesday at 9 Europe/Berlin: what broke?", "0 9 * * 3", BERLIN),
        ("each monday and thursday at 09.15: what broke?", "15 9 * * 1,4", ""),
        ("every morning check what broke", "0 8 * * *", ""),
        ("every 30 minutes: what broke?", "*/30 * * * *", ""),
        ("hourly: what broke?", "0 * * * *", ""),
        ("every 6 hours: what broke?", "0 */6 * * *", ""),
        ("every 7 hours: what broke?", "", ""),
    ],
)
def test_a_schedule_is_read(text: str, cron: str, zone: str) -> None:
    assert parse_watch_request(text) == WatchRequest(
        "schedule", cron=cron, zone=zone, questions=("what broke?",)
    )


def test_each_question_of_a_check_is_asked_alone() -> None:
    wish = parse_watch_request(
        "every weekday at 8: what broke overnight, what drifts, which certificates expire?"
    )
    assert wish.questions == ("what broke overnight?", "what drifts?", "which certificates expire?")


@pytest.mark.parametrize(
    "text",
    [
        "tell me when web last restarted",
        "tell me when the rollout finished",
        "tell me if web is healthy",
        "tell me when the certificate expires",
        "every day at 8 the import fails, why?",
        "every hour: the import fails",
        "stop web",
        "who watches the queue?",
    ],
)
def test_a_question_about_the_present_or_the_past_is_no_wish(text: str) -> None:
    assert parse_watch_request(text) is None


def test_any_words_give_no_wish_a_schedule_or_a_refusal() -> None:
    chance = random.Random(7)
    numbers = [*map(str, (0, 1, 5, 12, 13, 24, 60, 99, 999)), "8:00", "23:99"]
    schedules = 0
    for _ in range(600):
        when = chance.choice(["{} minutes", "{} h", "day at {}", "weekday at {}pm", "friday at {} a/b", "{}"])
        wish = parse_watch_request(f"every {when.format(chance.choice(numbers))}: what broke?")
        try:
            schedule = parse_cron_schedule(wish.cron, wish.zone or BERLIN, SPRING) if wish else None
        except BadInput:
            continue
        if schedule:
            schedules += 1
            assert SPRING < compute_next_run_time(check(schedule.cron), SPRING) <= SPRING + timedelta(days=8)
    assert schedules > 100


@pytest.mark.parametrize(
    ("cron", "zone", "why"),
    [
        ("*/5 * * * *", "UTC", "at most every 15 minutes"),
        ("0,5 8 * * *", "UTC", "at most every 15 minutes"),
        ("0 0 8 * * *", "UTC", "is no schedule"),
        ("0 8 30 2 *", "UTC", "is no schedule"),
        ("0 8 * * *", "../etc/passwd", "no time zone"),
        ("0 8 * * *", "Europe", "no time zone"),
    ],
)
def test_a_schedule_that_cannot_be_kept_is_refused(cron: str, zone: str, why: str) -> None:
    with pytest.raises(BadInput, match=why):
        parse_cron_schedule(cron, zone, SPRING)


@pytest.mark.parametrize("start", [SPRING, AUTUMN])
@pytest.mark.parametrize("late", [0, 40])
def test_a_time_of_day_comes_once_a_day_when_the_clocks_change(start: datetime, late: int) -> None:
    """Forty minutes after the first 2:30 of the autumn night it is 2:10 again."""
    at, days = start - timedelta(hours=1), []
    for _ in range(3):
        at = compute_next_run_time(check("30 2 * * *"), at)
        days.append(at.astimezone(ZoneInfo(BERLIN)).day)
        at += timedelta(minutes=late)
    assert days == [(start + timedelta(days=n)).day for n in range(3)]


def test_two_replicas_hand_out_each_run_once(either_store: Store) -> None:
    calendar = Calendar(AUTUMN - timedelta(hours=1))
    replicas = [WatchStore(either_store, calendar) for _ in range(2)]
    inbox, runs = Inbox(either_store, SystemClock(), "worker"), Counter[str]()
    for n in range(10):
        replicas[0].add(check(f"30 {1 + n % 3} * * *", f"w{n}", f"person:{n}"))
    with ThreadPoolExecutor(2) as pool:
        for _ in range(2 * 24):
            calendar.at += timedelta(hours=1)
            list(pool.map(WatchStore.enqueue_due_runs, replicas))
            while run := lease_next_delivery(inbox, [WATCH_RUN_KIND]):
                runs[run.body["watch"]] += 1
                inbox.finish_delivery(run)
    assert runs == {f"w{n}": 2 for n in range(10)}


def test_runs_that_were_missed_become_one(either_store: Store) -> None:
    calendar = Calendar(SPRING)
    watches = WatchStore(either_store, calendar)
    watches.add(check("0 * * * *"))
    calendar.at += timedelta(days=3)
    assert [watches.enqueue_due_runs(), watches.enqueue_due_runs()] == [1, 0]
    calendar.at += timedelta(days=1)
    assert watches.enqueue_due_runs() == 0  # its run is not finished


def test_a_person_has_few_watches_and_they_are_erased_with_them(either_store: Store) -> None:
    watches = WatchStore(either_store, Calendar(SPRING))
    for id in ("w1", "w2", "w3", "w3"):
        watches.add(check("0 8 * * *", id))
    with pytest.raises(PolicyDenied, match="you may have 3 watches"):
        watches.add(check("0 8 * * *", "w4"))
    watches.add(check("0 8 * * *", "w5", "person:bo"))
    Retention(either_store, SystemClock()).erase_person_data("person:ana")
    assert [each.watch.id for each in watches.list_watches_by_owner(None)] == ["w5"]


def test_the_time_alone_is_no_news() -> None:
    assert hash_finding_text("web expires in 12 days, since 08:10 [E1] 3d4h") == hash_finding_text(
        "web expires in 11 days, since 09:00 [E4] 4d"
    )
    assert hash_finding_text("web has limit 500m") != hash_finding_text("web has limit 250m")
