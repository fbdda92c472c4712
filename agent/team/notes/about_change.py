"""Finds the saved notes that name the objects of a change, for the people who decide on it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from collections.abc import Set as AbstractSet
from itertools import islice
from typing import TYPE_CHECKING

from interlock.agent.answers.notes import SEARCH_TOOL
from interlock.agent.team.notes.reader import NoteReader
from interlock.agent.team.notes.suspensions import ChangeCardServices, list_suspension_notes
from interlock.approvals.record.request_phrases import unwrap_pull_request_action
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.errors import StoreFailed

if TYPE_CHECKING:
    from interlock.agent.team.notes.model import Note
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal

_MAX_CANDIDATES = 100
_NAME_PATTERN = re.compile(r"[\w-]+(?:\.[\w-]+)*")


def list_notes_about_change(
    runtime: ChangeCardServices, readers: Sequence[Principal], change: Change
) -> list[Note]:
    """Return the notes that every reader may see, while the change awaits a decision.

    A CronJob's suspension comes first, and then the notes whose subject is one of the objects.
    There are none if the database fails.
    """
    if not readers or change.state != "PROPOSED":
        return []
    return [*list_suspension_notes(runtime, readers, change), *_list_saved_notes(runtime, readers, change)]


def _list_saved_notes(
    runtime: ChangeCardServices, readers: Sequence[Principal], change: Change
) -> list[Note]:
    names = list_change_object_names(change)
    if not names:
        return []
    first_reader = NoteReader(runtime, readers[0])
    try:
        if not first_reader.can_use_tool(SEARCH_TOOL) or not first_reader.ranking.has_notes():
            return []
        candidates = islice(first_reader.iter_notes(" ".join(sorted(names))), _MAX_CANDIDATES)
        notes = [note for note in candidates if mentions_name(f"{note.subject} {note.text}", names)]
        for principal in readers[1:] if notes else ():
            reader = NoteReader(runtime, principal)
            notes = [note for note in notes if reader.can_use_tool(SEARCH_TOOL) and reader.can_see(note)]
        if notes:
            runtime.audit.note("note.listed", {"principal": readers[0].id, "count": len(notes)})
    except StoreFailed:
        return []
    return sorted(notes, key=lambda note: not mentions_name(note.subject, names))


def list_change_object_names(change: Change) -> set[str]:
    steps = list_request_steps(change.action, change.args)
    names = {unwrap_pull_request_action(action, args)[1].get_text("name") for action, args in steps}
    if change.card and change.card.preview:
        names |= {
            difference.subject.replace("/", " ").rpartition(" ")[2]
            for effect in change.card.preview.effects
            for difference in effect.differences
            if difference.subject[:1].isupper() or "." in difference.subject
        }
    return {name.lower() for name in names if name}


def mentions_name(text: str, names: AbstractSet[str]) -> bool:
    return not names.isdisjoint(_NAME_PATTERN.findall(text.lower()))
