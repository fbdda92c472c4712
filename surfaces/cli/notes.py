"""Asks the person at a terminal to confirm a proposed team note. Piped input confirms nothing."""

from __future__ import annotations

from typing import TYPE_CHECKING

from interlock.agent.team.notes.confirmation import confirm_note
from interlock.core.errors import NotFound
from interlock.surfaces.cli.offers import is_foreground_terminal, prompt_for_key
from interlock.surfaces.cli.terminal_text import print_wrapped

if TYPE_CHECKING:
    from interlock.agent.answers.notes import NoteProposal
    from interlock.agent.answers.turns import Turn
    from interlock.agent.runtime import Runtime

_MAX_TURNS = 50


def find_latest_proposal(runtime: Runtime, conversation: str = "") -> tuple[Turn, NoteProposal]:
    """Return the newest proposal of one of the user's conversations, by default the last."""
    if conversation:
        turns = runtime.conversations.list_recent_turns(conversation, runtime.principal, max_turns=_MAX_TURNS)
    else:
        turns = runtime.continue_last()
    for turn in reversed(turns):
        if proposal := turn.answer.note:
            return turn, proposal
    raise NotFound("the conversation proposes no note", hint="interlock ask 'remember that ...'")


def prompt_for_note(runtime: Runtime, shown_proposal: NoteProposal, conversation: str = "") -> bool:
    """Ask about the proposal that was just printed, and return whether the person confirmed it."""
    turn, _ = find_latest_proposal(runtime, conversation)
    prompt = f"[y] {shown_proposal.button_label}. Any other key changes nothing."
    if not is_foreground_terminal() or prompt_for_key([prompt]).strip().lower() != "y":
        print_wrapped(f"Not confirmed. In a terminal, run: interlock notes confirm {turn.conversation}")
        return False
    print_wrapped(confirm_note(runtime, runtime.principal, turn.number, shown_proposal.digest).receipt)
    return True
