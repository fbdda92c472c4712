"""Shows a proposed team note as plain text, and handles the button that confirms it."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.agent.answers.notes import NoteProposal
from interlock.agent.answers.turns import Turn
from interlock.agent.runtime import Runtime
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.identity import Principal
from interlock.surfaces.slack.blocks import (
    PART_ACTION_PREFIX,
    Button,
    build_footnote_block,
    build_preformatted_block,
    build_text_block,
    build_text_message,
    insert_before_buttons,
)
from interlock.surfaces.slack.rich_text import Block

NOTE_ACTION_PREFIX = "note:"
"""The action id ends with the proposal's digest. The button's value is the turn's number."""
NOTE_PART = "note"


def build_note_blocks(proposal: NoteProposal) -> list[Block]:
    return [
        build_text_block(proposal.heading, bold=True),
        build_preformatted_block(proposal.text),
        build_footnote_block(proposal.consequence),
    ]


def build_note_button(proposal: NoteProposal, turn_number: int) -> Button:
    return Button(proposal.button_label, NOTE_ACTION_PREFIX + proposal.digest, str(turn_number))


def build_note_preview_button(turn: Turn) -> Button:
    return Button("Remember this", PART_ACTION_PREFIX + NOTE_PART, turn.reference)


def build_note_message(question: str, proposal: NoteProposal, turn_number: int) -> dict[str, JsonValue]:
    content = build_text_message(question, [build_note_button(proposal, turn_number)])
    return insert_before_buttons(content, build_note_blocks(proposal))


def handle_note_press(runtime: Runtime, person: Principal, action: str, turn_number: int) -> str:
    """Confirm the proposal, and return what to tell the person."""
    try:
        return confirm_note(runtime, person, turn_number, action.removeprefix(NOTE_ACTION_PREFIX)).receipt
    except (NotFound, PolicyDenied) as refusal:
        return "\n".join(filter(None, [f"Sorry, {refusal.message}.", refusal.hint]))
