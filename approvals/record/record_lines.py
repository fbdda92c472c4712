"""Words a target's record for the card. A line names no person and no value, so every reader of the card may see it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.approvals.clusters.command_reach import find_command
from interlock.approvals.contract.command_writes import EXEC_ACTION
from interlock.approvals.contract.model import Preview
from interlock.approvals.gate.targets import TASK_KIND, RecordEntry
from interlock.core.text.wording import format_count

_MAX_LINES = 4


def add_record_lines(preview: Preview, record: Sequence[RecordEntry]) -> Preview:
    """Warn of the newest objection and of equal runs. The rest follows the difference, which must stay in sight."""
    newest_objection = next((entry for entry in record if entry.objection), None)
    urgent_entries = []
    other_entries = []
    for entry in record:
        if entry is newest_objection or _may_repeat_program(preview, entry):
            urgent_entries.append(entry)
        else:
            other_entries.append(entry)
    radius = replace(preview.radius, notes=(*preview.radius.notes, *_list_lines(other_entries)))
    return replace(preview, warnings=(*_list_lines(urgent_entries), *preview.warnings), radius=radius)


def _may_repeat_program(preview: Preview, entry: RecordEntry) -> bool:
    """Different commands in one pod are the usual course of a search, and no repetition."""
    command_write = find_command(preview)
    command = command_write.command if command_write else ()
    return any(operation.starts_program and operation.command == command for operation in entry.operations)


def _list_lines(record: Sequence[RecordEntry]) -> list[str]:
    """Name the other changes of the target. Denials and unknown outcomes come first."""
    entries = sorted(record, key=lambda entry: not entry.objection and entry.state != "OUTCOME_UNKNOWN")
    lines = list(filter(None, map(_describe_entry, entries)))
    if omitted_lines := lines[_MAX_LINES:]:
        count_text = format_count(len(omitted_lines), "more recent change")
        return [*lines[:_MAX_LINES], f"the same target has {count_text}: see `interlock proposals`"]
    return lines


def _describe_entry(entry: RecordEntry) -> str:
    change_id = entry.proposal.id
    time_text = f"{entry.happened_at:%Y-%m-%d %H:%M} UTC"
    kind = entry.proposal.target.kind
    subject = f"{change_id} ({entry.proposal.action})"
    if entry.objection:
        noun = "repository" if kind == "repository" else "target"
        return f"{subject} of the same {noun} was {entry.objection.verb} at {time_text}"
    if kind == "repository":  # Most drafts of one repository have nothing to do with each other.
        return ""
    if entry.proposal.action == EXEC_ACTION and entry.state == "OUTCOME_UNKNOWN":
        return f"{subject} may have run in the same pod at {time_text}, and was not settled when this was requested"
    if kind != TASK_KIND:
        return f"{subject} ran on the same target at {time_text}" if entry.ran_at else ""
    if entry.state == "OUTCOME_UNKNOWN":
        return f"{change_id} may already have sent the same call, and was not settled when this was requested"
    if entry.state in ("SUCCEEDED", "FAILED"):
        return f"{change_id} made the same call at {time_text}; look at its outcome before you repeat it"
    return f"{change_id} asks for the same call, and was not finished when this was requested"
