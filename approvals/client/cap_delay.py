"""Computes when the hourly cap lets a change start. It needs only the policy and the database, never a cluster."""

from __future__ import annotations

from datetime import datetime, timedelta

from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import HOUR
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.cap_delay import CapDelay
from interlock.core.policy.changes import over_cap, select_counted_changes
from interlock.core.text.wording import format_time_of_day


def find_cap_delay(
    change_store: ChangeStore, row: ChangeRow, proposal: Proposal, effective_policy: EffectivePolicy
) -> CapDelay | None:
    """Return the delay that the executions so far cause, or None if the change could start now."""
    if not proposal.is_capped:
        return None
    now = change_store.clock.now()
    rules = effective_policy.changes
    attributes = effective_policy.build_attributes_from_proposal(proposal)
    execution_times = change_store.list_other_execution_times(
        row.cluster, row.digest, since=now - HOUR, counted=select_counted_changes(rules, attributes)
    )
    violation = over_cap(rules, attributes, execution_times, now)
    if violation is None:
        return None
    for executed_at in sorted(set(execution_times)):
        starts_at = executed_at + HOUR
        if starts_at < proposal.expires_at and not over_cap(rules, attributes, execution_times, starts_at):
            time_text = format_time_of_day(_round_up_to_minute(starts_at), now)
            return CapDelay(starts_at=starts_at, text=f"{violation}; it can start at {time_text}")
    time_text = format_time_of_day(proposal.expires_at, now)
    return CapDelay(starts_at=None, text=f"{violation}; it expires at {time_text}, before it can start")


def predict_cap_warning(
    change_store: ChangeStore, proposal: Proposal, effective_policy: EffectivePolicy
) -> str:
    """Return a clause about the cap that would hold a change that is not requested yet, or ''."""
    if not proposal.is_capped:
        return ""
    now = change_store.clock.now()
    attributes = effective_policy.build_attributes_from_proposal(proposal)
    counted = select_counted_changes(effective_policy.changes, attributes)
    execution_times = change_store.list_other_execution_times(
        proposal.target.cluster, "", since=now - HOUR, counted=counted
    )
    violation = over_cap(effective_policy.changes, attributes, execution_times, now)
    return f"; tell the asker that even if approved, it must wait: {violation}" if violation else ""


def _round_up_to_minute(moment: datetime) -> datetime:
    minute = moment.replace(second=0, microsecond=0)
    return minute if minute == moment else minute + timedelta(minutes=1)
