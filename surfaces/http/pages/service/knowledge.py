"""Renders the knowledge page: the indexed sources, the stale pages, and the reader's questions that no page
answered.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from interlock.agent.setup.sources.knowledge import NO_FOLDER_HINT
from interlock.core.text.wording import format_count
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_backticks_as_code, render_section

if TYPE_CHECKING:
    from interlock.index.maintenance import IndexStatus
    from interlock.tools.knowledge.runbook_lint.gaps import Gap
    from interlock.tools.knowledge.runbook_lint.model import LintReport


def render_indexed_sources(
    states: Sequence[IndexStatus], names: Mapping[str, str], limits: Sequence[str]
) -> Html:
    """Render each source with its number of indexed files and sections.

    `names` maps the source id of each configured folder to its label.
    """
    rows = [
        render_tag(
            "li",
            render_tag("strong", names.get(state.source.id, "Runbooks that come with Interlock")),
            render_tag("p", f"{format_count(state.files, 'file')}, {format_count(state.chunks, 'section')}"),
            render_tag("p", state.problem, class_="refused") if state.problem else None,
        )
        for state in states
    ]
    no_folder_note = (
        None
        if names
        else render_tag(
            "p", render_backticks_as_code(f"No folder of your own: {NO_FOLDER_HINT}."), class_="note"
        )
    )
    return render_section(
        "Indexed",
        no_folder_note,
        render_tag("ul", *rows, class_="earlier"),
        render_tag("p", render_tag("a", "Team notes", href="/notes")),
        *(render_tag("p", render_backticks_as_code(limit)) for limit in limits),
    )


def render_stale_pages(report: LintReport, unread_reasons: Sequence[str]) -> Html:
    """Render the findings about out-of-date pages, each with its location."""
    rows = [
        render_tag(
            "li",
            render_tag("code", f"{finding.page}:{finding.line}" if finding.line else finding.page),
            render_tag("p", finding.message, f" ({finding.hint})" if finding.hint else None),
        )
        for finding in report.findings
    ]
    checked_summary = ", ".join(f"{count} {noun}" for noun, count in report.checked_counts.items())
    content = (
        render_tag("ul", *rows, class_="earlier")
        if rows
        else render_tag("p", f"None is out of date, of {checked_summary}.")
    )
    not_checked = (
        render_tag("p", render_backticks_as_code(f"Not checked: {reason}"), class_="soft")
        for reason in (*unread_reasons, *report.unchecked)
    )
    return render_section("Pages that are out of date", content, *not_checked)


def render_unanswered_questions(gaps: Sequence[Gap], question_count: int) -> Html:
    """Render the reader's own questions that no page answered. Similar questions are grouped."""
    rows = [
        render_tag("li", gap.questions[-1], render_tag("small", f"asked {format_count(gap.count, 'time')}"))
        for gap in gaps
    ]
    empty_message = (
        f"None, of {format_count(question_count, 'question')} that you asked."
        if question_count
        else "You asked nothing yet. What no page answers will appear here: it is the next page to write."
    )
    content = render_tag("ul", *rows, class_="earlier") if rows else render_tag("p", empty_message)
    return render_section("Your questions that no page answered", content)
