"""Renders one question and its answer: the short summary, the action buttons, and the collapsed details."""

from __future__ import annotations

from collections.abc import Collection

from interlock.agent.answers.draft_position import split_text_at_draft
from interlock.agent.intake.model import read_stored_question
from interlock.surfaces.http.pages.chat.answer import (
    TurnView,
    render_brief,
    render_model_text,
)
from interlock.surfaces.http.pages.chat.answer_details import render_answer_details
from interlock.surfaces.http.pages.chat.answer_plots import render_answer_plots
from interlock.surfaces.http.pages.chat.change_draft import render_change_draft
from interlock.surfaces.http.pages.chat.live_changes import render_live_changes, render_live_status
from interlock.surfaces.http.pages.chat.note_proposal import render_note_proposal
from interlock.surfaces.http.pages.chat.tables import render_result_tables
from interlock.surfaces.http.pages.chat.typed_parts import render_typed_parts
from interlock.surfaces.http.pages.html import Html, render_tag


def render_turn_article(turn_view: TurnView, *, is_first: bool = False) -> Html:
    """Render a turn: the question, the answer's short summary, its buttons and its collapsed details."""
    is_stopped = turn_view.turn.is_stopped
    return render_tag(
        "article",
        render_tag("h1" if is_first else "h2", turn_view.question),
        render_file_names(read_stored_question(turn_view.turn).file_names),
        render_live_status(turn_view),
        *_render_text_and_draft(turn_view),
        _render_incident_link(turn_view),
        render_typed_parts(turn_view),
        render_result_tables(turn_view),
        render_note_proposal(turn_view),
        render_live_changes(turn_view, turn_view.path),
        render_answer_plots(turn_view),
        None if is_stopped else _render_answer_toolbar(turn_view) + render_answer_details(turn_view),
        class_="turn stopped" if is_stopped else "turn",
        id=f"turn-{turn_view.turn.number}",
    )


def render_file_names(names: Collection[str]) -> Html | None:
    return render_tag("p", f"Attached: {', '.join(names)}", class_="files") if names else None


def _render_text_and_draft(turn_view: TurnView) -> list[Html | None]:
    if turn_view.answer.draft is None:
        return [render_brief(turn_view)]
    lead, remainder = split_text_at_draft(turn_view.answer)
    return [
        render_model_text(turn_view, lead) if lead else None,
        render_change_draft(turn_view),
        render_model_text(turn_view, remainder) if remainder else None,
    ]


def _render_incident_link(turn_view: TurnView) -> Html | None:
    cause_chain = turn_view.answer.verdict and turn_view.answer.verdict.cause_chain
    has_onset = any(mark.kind == "onset" for chart in turn_view.answer.charts for mark in chart.marks)
    if not (cause_chain or has_onset):
        return None
    return render_tag("p", render_tag("a", "See the whole incident", href=f"{turn_view.path}/incident"))


def _render_answer_toolbar(turn_view: TurnView) -> Html:
    links = (
        render_tag("a", "Copy answer", href=f"{turn_view.path}/markdown", class_="copy"),
        render_tag("a", "Good answer", href=f"{turn_view.path}/feedback?rating=up", class_="rate"),
        render_tag("a", "Bad answer", href=f"{turn_view.path}/feedback?rating=down", class_="rate"),
    )
    return render_tag("p", *links, class_="tools")
