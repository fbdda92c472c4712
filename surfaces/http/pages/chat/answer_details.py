"""Renders the details of an answer as collapsed sections below its short summary.

The sections that help the reader act come first. If there are many others, they share one section.
"""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import quote

from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.agent.answers.parts import Sentences
from interlock.agent.incidents.quoted_files import CODE_TITLE, RUNBOOK_TITLE
from interlock.surfaces.evidence_sources import describe_evidence_source
from interlock.surfaces.http.pages.chat.answer import TurnView, list_citable_statements, strip_citations
from interlock.surfaces.http.pages.chat.diffs import render_change_heading, render_field_diff
from interlock.surfaces.http.pages.chat.incident_data import IncidentData
from interlock.surfaces.http.pages.chat.runbook import render_code_excerpt, render_runbook_excerpt
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import render_backticks_as_code

CHANGES_TITLE = "What changed"
_ACTION_TITLES = (CHANGES_TITLE, CODE_TITLE, RUNBOOK_TITLE)
_MAX_SEPARATE_SECTIONS = 2


def render_answer_details(turn_view: TurnView) -> Html:
    """Render the sections, evidence and limits that follow the answer's short summary."""
    limits = turn_view.answer.limits
    return render_tag(
        "div",
        *_render_answer_sections(turn_view),
        _render_evidence_section(turn_view),
        _render_collapsed_section(
            "Not looked at, or not in full", len(limits), _render_limits_list(turn_view)
        )
        if limits
        else None,
        class_="parts",
    )


def render_section_content(incident: IncidentData, section: Sentences) -> Html:
    """Render a section as diffs, code or runbook steps if it is one of those, and otherwise as a list."""
    turn_view, lines = incident.turn_view, section.sentences
    statement_indexes = {text: index for index, text in enumerate(list_citable_statements(turn_view.answer))}
    renderer = turn_view.build_text_renderer(
        statement_indexes.get(strip_citations(lines[0])) if lines else None
    )
    content = None
    quoted_lines = incident.quoted_lines.get(section.title)
    if quoted_lines and section.title == RUNBOOK_TITLE:
        content = render_runbook_excerpt(quoted_lines, renderer, incident.build_runbook_variables(), lines[0])
    elif quoted_lines:
        content = render_code_excerpt(quoted_lines, renderer, incident.list_changed_values(), turn_view.links)
    elif section.title == CHANGES_TITLE and turn_view.answer.verdict:
        content = _render_rollout_diffs(incident, section)
    rows = (
        render_tag(
            "li",
            turn_view.build_text_renderer(statement_indexes.get(strip_citations(line))).render_text(line),
        )
        for line in lines
    )
    return content or render_tag("ul", *rows)


def _render_limits_list(turn_view: TurnView) -> Html:
    rows = [render_tag("li", render_backticks_as_code(limit)) for limit in turn_view.answer.limits]
    return render_tag("ul", *rows) if rows else EMPTY_HTML


def _render_answer_sections(turn_view: TurnView) -> Iterator[Html]:
    incident, sections = IncidentData(turn_view), turn_view.answer.sections
    for title in _ACTION_TITLES:
        for section in sections:
            if section.title == title:
                yield _render_collapsed_section(title, 0, render_section_content(incident, section))
    other_sections = [section for section in sections if section.title not in _ACTION_TITLES]
    if len(other_sections) <= _MAX_SEPARATE_SECTIONS:
        for section in other_sections:
            content = render_section_content(incident, section)
            yield _render_collapsed_section(section.title, len(section.sentences), content)
        return
    groups = (
        render_tag("p", render_tag("b", section.title)) + render_section_content(incident, section)
        for section in other_sections
    )
    finding_count = sum(len(section.sentences) for section in other_sections)
    yield _render_collapsed_section("Findings", finding_count, render_tag("div", *groups))


def _render_rollout_diffs(incident: IncidentData, section: Sentences) -> Html | None:
    """Render the rollouts that a section cites, or None if it also cites other evidence or they have expired."""
    turn_view = incident.turn_view
    evidence_ids = list(dict.fromkeys(extract_cited_ids(" ".join(section.sentences))))
    cited_tools = {evidence.tool for evidence in turn_view.answer.evidence if evidence.id in evidence_ids}
    changes = incident.list_cited_rollouts(set(evidence_ids))
    if not changes or cited_tools != {"rollout_history"}:
        return None
    rows = (
        render_tag("li", render_change_heading(change, turn_view.now), render_field_diff(change))
        for change in changes
    )
    citations = turn_view.build_text_renderer().render_text(
        f"From the rollout history [{', '.join(evidence_ids)}]"
    )
    return render_tag(
        "div", render_tag("ol", *rows, class_="edits"), render_tag("p", citations, class_="soft")
    )


def _render_evidence_section(turn_view: TurnView) -> Html:
    all_evidence = turn_view.answer.evidence
    rows = (
        render_tag(
            "li",
            render_tag(
                "a",
                f"{evidence.id}  {describe_evidence_source(evidence)}",
                href=f"{turn_view.path}/evidence/{quote(evidence.id)}",
                class_="open",
            ),
        )
        for evidence in all_evidence
    )
    return (
        _render_collapsed_section("Evidence", len(all_evidence), render_tag("ul", *rows))
        if all_evidence
        else EMPTY_HTML
    )


def _render_collapsed_section(title: str, count: int, content: Html) -> Html:
    return render_tag(
        "details", render_tag("summary", title, render_tag("small", str(count)) if count else None), content
    )
