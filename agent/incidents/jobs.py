"""The background jobs of an incident. Each has its own lease, so none waits for a slower one."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.agent.incidents.rules import rank_severity

POST_JOB_KIND = "post"
"""Writes to the chat. Only the holder of this lease may."""
SPLIT_JOB_KIND = "split"
"""Moves the alerts of another cause out of an incident, even while its triage runs."""
INCIDENT_JOB_KIND = "incident"
"""Merges the incident into one of the same cause, or triages it."""
GROUP_END_JOB_KIND = "group_end"
"""Ends a cut group of alerts whose sender stays silent; see `cut_groups`."""
LEASE_DURATION = timedelta(seconds=30)
THREAD_UPDATE_DELAY = timedelta(seconds=5)
"""How long an existing incident waits for more alerts before its thread is updated."""
_HEAD_START_PER_RANK = timedelta(minutes=10)


def compute_triage_due_time(severity: str, now: datetime) -> datetime:
    """Date a severe incident's job back, because the job that has been due the longest runs first."""
    ranks_above_warning = max(rank_severity("warning") - rank_severity(severity), 0)
    return now - ranks_above_warning * _HEAD_START_PER_RANK
