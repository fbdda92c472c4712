"""The limits of the history, on both databases."""

import random
from datetime import UTC, datetime, timedelta

from interlock.core.clock import FixedClock
from interlock.core.clusters.history_records import EVENTS, JOBS, HistoryPage, HistoryRecord, Period
from interlock.core.history.settings import HistorySettings
from interlock.core.history.store import MAX_VERSIONS_PER_OBJECT, HistoryStore
from interlock.core.store.retention import Retention

NOW = datetime(2026, 6, 1, tzinfo=UTC)
DAY = timedelta(days=1)


def open_history(store):
    """Return a history that has been recorded for 100 days."""
    history = HistoryStore(store, "prod")
    with store.write() as connection:
        ids = [
            history.start_period(connection, resource, "", NOW - 100 * DAY)
            for resource in ("configmaps", EVENTS)
        ]
        history.extend_periods(connection, ids, NOW)
    return history


def save_versions(store, history, name, times):
    with store.write() as connection:
        for number, at in enumerate(times):
            record = HistoryRecord(f"{name}{number}", "configmaps", "shop", name, "", at, b"x")
            history.save_version(connection, record, f"{name}{number - 1}", is_deletion=False)


def flood_with_events(store, history):
    body = random.Random(1).randbytes(4000)
    with store.write() as connection:
        history.save_records(
            connection,
            [
                HistoryRecord(f"e{age}", EVENTS, "shop", "api", "", NOW - timedelta(minutes=age), body)
                for age in range(300)
            ],
        )


def list_ids(history, resource):
    return {record.id for record in history.list_records(resource, None, "", None, 1000)}


def test_a_version_ages_from_when_it_was_replaced(either_store):
    history = open_history(either_store)
    save_versions(either_store, history, "edited", [NOW - 90 * DAY, NOW - 60 * DAY, NOW - DAY])
    save_versions(either_store, history, "untouched", [NOW - 90 * DAY])
    assert history.enforce_limits(NOW, HistorySettings())
    assert list_ids(history, "configmaps") == {"edited1", "edited2", "untouched0"}
    assert history.list_periods("configmaps")[0].period == Period(NOW - 14 * DAY, NOW)
    history.enforce_limits(NOW + 15 * DAY, HistorySettings())
    assert history.measure_usage().records == 0


def test_a_flood_stays_within_the_size_evicts_no_version_and_shortens_its_period(either_store):
    history = open_history(either_store)
    save_versions(
        either_store, history, "busy", [NOW - DAY + timedelta(seconds=second) for second in range(110)]
    )
    flood_with_events(either_store, history)
    assert history.enforce_limits(NOW, HistorySettings(max_megabytes=1))
    event_count = len(list_ids(history, EVENTS))
    assert history.measure_usage().size_bytes <= 1_000_000
    assert list_ids(history, EVENTS) == {f"e{age}" for age in range(event_count)} != set()
    assert len(list_ids(history, "configmaps")) == MAX_VERSIONS_PER_OBJECT
    page = HistoryPage(recorded_periods=tuple(history.list_periods(EVENTS)))
    assert page.find_gaps(NOW - DAY, NOW) == [Period(NOW - DAY, NOW - timedelta(minutes=event_count))]


def test_a_legal_hold_prevents_deletion_and_reports_a_full_history(either_store):
    history = open_history(either_store)
    flood_with_events(either_store, history)
    Retention(either_store, FixedClock(NOW)).place_legal_hold("*", "case 7", "local:ana")
    assert not history.enforce_limits(NOW, HistorySettings(max_megabytes=1))
    assert len(list_ids(history, EVENTS)) == 300


def test_busy_cron_jobs_push_out_no_other_version(either_store):
    history = open_history(either_store)
    save_versions(either_store, history, "settings", [NOW - 3 * DAY, NOW - 2 * DAY])

    def save_deletions(resource, owner, count, age):
        with either_store.write() as connection:
            for number in range(count):
                name = f"{owner or resource}-{number}"
                at = NOW - age + timedelta(seconds=number)
                record = HistoryRecord(name, resource, "shop", name, owner, at, b"x" * 2000)
                history.save_version(connection, record, "", is_deletion=True)

    save_deletions("widgets.example.com", "", 1, 2 * DAY)
    save_deletions("gadgets.example.com", "", 1, 20 * DAY)
    save_deletions(JOBS, "", 1, 2 * DAY)
    save_deletions(JOBS, "minutely", 140, DAY)
    history.enforce_limits(NOW, HistorySettings(max_megabytes=1))
    assert list_ids(history, JOBS) == {f"{JOBS}-0", *(f"minutely-{number}" for number in range(40, 140))}
    save_deletions(JOBS, "hourly", 50, DAY)
    history.enforce_limits(NOW, HistorySettings(max_megabytes=1))
    assert history.measure_usage().size_bytes <= 300_000
    assert list_ids(history, "configmaps") == {"settings0", "settings1"}
    assert list_ids(history, "widgets.example.com")
    assert not list_ids(history, "gadgets.example.com")
