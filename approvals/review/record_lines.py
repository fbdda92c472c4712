"""Words a target's record for the card. A line names no person and no value, so every reader of the card may see it."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.approvals.state.targets import TASK_KIND, RecordEntry
from interlock.core.text.wording import format_count

_MAX_LINES = 4


def list_record_lines(record: Sequence[RecordEntry]) -> list[str]:
    """Name the other changes of the target. Denials and unknown outcomes come first."""
    entries = sorted(record, key=lambda entry: entry.state not in ("DENIED", "OUTCOME_UNKNOWN"))
    lines = list(filter(None, map(_describe_entry, entries)))
    if omitted_lines := lines[_MAX_LINES:]:
        count_text = format_count(len(omitted_lines), "more recent change")
        return [*lines[:_MAX_LINES], f"the same target has {count_text}: see `interlock proposals`"]
    return lines


def _describe_entry(entry: RecordEntry) -> str:
    change_id = entry.proposal.id
    time_text = f"{entry.happened_at:%Y-%m-%d %H:%M} UTC"
    if entry.denial:
        return f"{change_id} ({entry.proposal.action}) of the same target was denied at {time_text}"
    if entry.proposal.target.kind != TASK_KIND:
        return (
            f"{change_id} ({entry.proposal.action}) ran on the same target at {time_text}"
            if entry.ran_at
            else ""
        )
    if entry.state == "OUTCOME_UNKNOWN":
        return f"{change_id} may already have sent the same call, and was not settled when this was requested"
    if entry.state in ("SUCCEEDED", "FAILED"):
        return f"{change_id} made the same call at {time_text}; look at its outcome before you repeat it"
    return f"{change_id} asks for the same call, and was not finished when this was requested"
