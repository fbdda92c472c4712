"""Renders the team note that an answer proposes, with the button that confirms it or what became of it."""

from __future__ import annotations

from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.navigation import NOTES_NAV

_TEXT_BY_STATE = {
    "": "Only the person who asked can confirm this.",
    "saved": "Saved.",
    "changed": "This note was changed since.",
    "expired": "This note has expired.",
    "deleted": "This note was deleted.",
}


def render_note_proposal(turn_view: TurnView) -> Html | None:
    proposal = turn_view.answer.note
    if proposal is None:
        return None
    if state_text := _TEXT_BY_STATE.get(turn_view.note_state):
        notes_link = render_tag("a", "All notes", href=NOTES_NAV.path)
        state_line = render_tag("p", render_tag("strong", state_text), " ", notes_link)
        return render_tag("div", render_tag("blockquote", proposal.text), state_line, class_="note")
    return render_tag(
        "form",
        render_tag("p", render_tag("strong", proposal.heading)),
        render_tag("blockquote", proposal.text),
        render_tag("p", proposal.consequence, class_="soft"),
        render_tag("input", type="hidden", name="digest", value=proposal.digest),
        render_tag("button", proposal.button_label, type="submit"),
        method="post",
        action=f"{turn_view.path}/note",
        class_="note",
    )
