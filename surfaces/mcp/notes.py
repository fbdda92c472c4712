"""Tells an agent how its user confirms a proposed team note. No MCP call can confirm one."""

from __future__ import annotations

from interlock.agent.answers.answer import Answer


def format_note_proposal(answer: Answer, conversation: str) -> str:
    """Return the text to append to an answer, or '' if it proposes no note."""
    if not answer.note:
        return ""
    instruction = (
        f"You cannot confirm this. Ask your user to open /conversations/{conversation} on Interlock's page, "
        f"or with a local server to run in their own terminal: interlock notes confirm {conversation}"
    )
    return "\n".join(["\n", *answer.note.list_lines(), instruction])
