"""Builds the exact text that a person is asked to confirm."""

from __future__ import annotations

import secrets

from interlock.agent.access.visibility.audience import VisibilityServices
from interlock.agent.answers.notes import NoteProposal
from interlock.agent.intake.note_request import NoteRequest
from interlock.agent.team.notes.model import MAX_SUBJECT_LENGTH, MAX_TEXT_LENGTH
from interlock.agent.team.settings import MAX_NOTE_DAYS, TeamSettings
from interlock.core.errors import BadInput
from interlock.core.text.invisible_chars import escape_invisible_chars


def build_note_proposal(runtime: VisibilityServices, request: NoteRequest) -> NoteProposal:
    """Return the redacted proposal. Raises BadInput if the request is past a limit."""
    days = request.days
    if days is None:
        days = runtime.settings.get_section(TeamSettings).note_days
    if not 1 <= days <= MAX_NOTE_DAYS:
        raise BadInput(f"a note is kept for 1 to {MAX_NOTE_DAYS} days")
    return NoteProposal(
        action="save" if request.verb == "list" else request.verb,
        id=request.note_id or f"note_{secrets.token_hex(6)}",
        subject=_clean_line(runtime, request.subject or "the team", "subject", MAX_SUBJECT_LENGTH),
        text=_clean_line(runtime, request.text, "text", MAX_TEXT_LENGTH),
        days=days,
        is_fix=request.is_fix,
    )


def _clean_line(runtime: VisibilityServices, text: str, field_name: str, max_length: int) -> str:
    """Return one line without hidden characters, so that a note can neither pose as two nor hide a part."""
    if len(text) <= max_length:
        words = runtime.redactor.clean_text(text).split()
        # Some rules need the line breaks, and others need a name and its value on one line.
        line = runtime.redactor.clean_text(" ".join(words))
        text = escape_invisible_chars(line, multiline=False)
    if not 0 < len(text) <= max_length:
        raise BadInput(
            f"a note's {field_name} has 1 to {max_length} characters",
            hint="state one fact; a procedure belongs in a runbook",
        )
    return text
