"""Renders the draft of an answer: its warnings, its effect on each environment, and its files."""

from __future__ import annotations

from interlock.surfaces.http.pages.change_preview import render_change_preview
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag

_MAX_OPEN_SECTIONS = 3


def render_change_draft(turn_view: TurnView) -> Html:
    draft = turn_view.answer.draft
    if draft is None:
        return EMPTY_HTML
    preview = draft.preview
    return render_tag(
        "figure",
        render_tag("figcaption", draft.heading),
        *(_render_remark("Warning", text, "pill warn") for text in preview.warning_texts),
        *(_render_remark("Finding", finding.format_line(), "pill warn") for finding in draft.checks.findings),
        *(_render_remark("Query run", outcome, "pill") for outcome in draft.checks.query_runs),
        *(_render_remark("Not checked", gap, "pill") for gap in draft.checks.gaps),
        *(_render_remark("Not previewed", gap, "pill") for gap in preview.gaps),
        *(render_tag("p", note, class_="soft") for note in draft.notes),
        render_change_preview(preview, open_count=_MAX_OPEN_SECTIONS),
        render_tag("p", draft.patch_refusal, class_="soft")
        if draft.patch_refusal
        else render_tag(
            "p",
            render_tag("a", "Download the patch", href=f"{turn_view.path}/patch"),
            " for ",
            render_tag("code", "git apply"),
        ),
        class_="part change-draft",
    )


def _render_remark(label: str, text: str, label_class: str) -> Html:
    return render_tag("p", render_tag("span", label, class_=label_class), " ", text)
