"""Starts the follow-up of a change. Its row and its background job are created in one transaction."""

from __future__ import annotations

from interlock.approvals.record.follow_ups import FollowUpStore, SymptomToEnd
from interlock.core.clock import Clock, SystemClock
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.store import Store

FOLLOW_UP_JOB_KIND = "follow"


def start_change_follow_up(
    store: Store, change_id: str, symptom: SymptomToEnd | None = None, clock: Clock | None = None
) -> None:
    """Schedule the follow-up of a change. It is safe to call this twice.

    If `symptom` is not given, the worker diagnoses the target of the change to find it.
    """
    clock = clock or SystemClock()
    follow_ups = FollowUpStore(store, clock)
    with store.write() as connection:
        follow_ups.create_follow_up(connection, change_id)
        if symptom is not None:
            follow_ups.save_symptom(connection, change_id, symptom, replace=True)
        JobQueue(store, clock, "").schedule_job(connection, f"{FOLLOW_UP_JOB_KIND}:{change_id}", clock.now())
