"""Chooses when the approvers of a waiting change get their one reminder."""

from __future__ import annotations

from calendar import SATURDAY
from datetime import datetime, timedelta

from interlock.approvals.record.changes import Change

_SHORT_LEAD_TIME = timedelta(minutes=10)
_LAST_DAY_LEAD_TIME = timedelta(hours=2)


def compute_reminder_time(change: Change) -> datetime:
    """Return the time of the reminder.

    For a change that waits for days, it is the last weekday before the day of the expiry, at the hour of the
    request. The approvers' time zones are not known, but somebody worked at that hour.
    """
    if change.lifetime_days < 1:
        lifetime = change.expires_at - change.requested_at
        return change.expires_at - min(_SHORT_LEAD_TIME, lifetime / 3)
    for days_left in range(1, change.lifetime_days):
        reminder_time = change.expires_at - timedelta(days=days_left)
        if reminder_time.weekday() < SATURDAY:
            return reminder_time
    return change.expires_at - _LAST_DAY_LEAD_TIME
