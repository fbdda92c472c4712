"""Completes the sentence of a new verdict: when the symptom ended, whether it had before, and what changed near it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from interlock.agent.changes.follow_up.near_changes import CLOCK_TOLERANCE

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.near_changes import NearChanges
    from interlock.agent.changes.follow_up.symptom_reader import SymptomReader
    from interlock.approvals.record.follow_ups import Progress

_MAX_STORED_CHANGES = 20


def add_end_report(
    progress: Progress, reader: SymptomReader, near_changes: NearChanges, *caveats: str
) -> Progress:
    """Complete the newest milestone, which says that the symptom has ended."""
    end = reader.end
    end_sentence = f"It ended {'at' if end.is_exact else 'by'} {end.at:%H:%M:%S} UTC"
    # The time at which a merge was deployed is only an estimate.
    if end.at < reader.written_at - CLOCK_TOLERANCE and not progress.find_stage_time("synced"):
        end_sentence += ", before this change was made"
    earlier_ends = reader.describe_earlier_ends(end.at)
    # An incident names only what changed while its symptom showed, and so not the release that brought it.
    # Only a metric tells when that began.
    onset = None
    if reader.series and reader.history and reader.measured and not reader.history.is_unread:
        onset = reader.history.find_onset(reader.measured.baseline.at)
    foreign_changes = [
        entry.text
        for entry in near_changes.changes
        if entry.change is None and (onset or entry.at) <= entry.at <= end.at
    ]
    progress = progress.model_copy(
        update={
            "symptom_ended_at": end.at,
            "foreign_changes": tuple(foreign_changes[-_MAX_STORED_CHANGES:]),
            "has_unread_changes": bool(near_changes.gap),
        }
    )
    return _add_sentences(
        progress, f"{end_sentence}.", earlier_ends, *caveats, near_changes.format_sentences()
    )


def add_earlier_ends(progress: Progress, reader: SymptomReader) -> Progress:
    """Complete the newest milestone, whatever it says. A symptom that comes and goes matters for every verdict."""
    return _add_sentences(progress, reader.describe_earlier_ends(progress.symptom_ended_at or reader.now))


def add_relapse_report(progress: Progress, near_changes: NearChanges) -> Progress:
    """Complete the newest milestone, which says that the symptom came back."""
    return _add_sentences(progress, near_changes.format_sentences())


def _add_sentences(progress: Progress, *sentences: str) -> Progress:
    *earlier_milestones, milestone = progress.milestones
    text = " ".join(filter(None, [milestone.text, *sentences]))
    milestone = milestone.model_copy(update={"text": text})
    return progress.model_copy(update={"milestones": (*earlier_milestones, milestone)})
