"""Shows an approver the advice on a proposal, and the whole objects around it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from interlock.agent.changes.advice.model import Advice, Concern
from interlock.agent.changes.advice.stored import load_advice, load_surroundings
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import render_section

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal


def render_change_advice(runtime: Runtime, viewer: Principal, change: Change) -> Html:
    advice = load_advice(runtime, [viewer], change)
    html = _render_advice(advice) if advice else EMPTY_HTML
    objects = [
        render_tag("details", render_tag("summary", title), render_tag("pre", text, tabindex="0"))
        for title, text in load_surroundings(runtime, viewer, change).items()
    ]
    return html + render_section("In full, before the change", *objects) if objects else html


def _render_advice(advice: Advice) -> Html:
    footnote = "Reload this page to see it." if advice.state == "pending" else advice.footnote
    return render_section(
        advice.heading,
        *map(_render_concern, advice.concerns),
        render_tag("p", footnote, class_="hint") if footnote else None,
    )


def _render_concern(concern: Concern) -> Html:
    return render_tag(
        "div",
        render_tag("p", f"Concern: {concern.consequence}"),
        render_tag("p", f"In {concern.place}: ", render_tag("code", concern.quotation)),
        render_tag("p", concern.memory_note) if concern.memory_note else None,
        class_="note warning",
    )
