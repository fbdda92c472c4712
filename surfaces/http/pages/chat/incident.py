"""Renders the incident page: one time axis, then panels for the services, the changes, the cause and the fix."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from fastapi.responses import Response

from interlock.agent.answers.charts.model import ChartMark
from interlock.agent.incidents.quoted_files import CODE_TITLE, RUNBOOK_TITLE
from interlock.core.clock import format_time
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import parse_time_or_none
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.http.pages.chat.answer import (
    TurnView,
    list_citable_statements,
    render_brief,
)
from interlock.surfaces.http.pages.chat.answer_details import render_section_content
from interlock.surfaces.http.pages.chat.answer_plots import render_answer_plots
from interlock.surfaces.http.pages.chat.cause_chain import (
    build_chain_station,
    render_cause_chain_svg,
    shorten_field_paths,
)
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.chat.differences import render_differences
from interlock.surfaces.http.pages.chat.incident_data import IncidentData
from interlock.surfaces.http.pages.chat.live_changes import render_live_changes, render_live_status
from interlock.surfaces.http.pages.chat.ranked_changes import render_activities, render_ranked_changes
from interlock.surfaces.http.pages.chat.service_map import render_service_map
from interlock.surfaces.http.pages.chat.tables import render_result_tables
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import render_backticks_as_code, render_section
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element
from interlock.tools.analysis.diagnose.report.stored_problems import StoredProblem, describe_field_change

_MAX_OPEN_ROWS = 3


def build_incident_page(context: ChatContext, caller: Caller, turn_view: TurnView) -> Response:
    """Render the page of the incident that an answer describes."""
    # Each read of a shared conversation goes into the audit log, so only its owner's page follows.
    is_own_turn = turn_view.turn.principal == caller.principal.id
    return context.build_page_response(
        caller,
        "Incident",
        render_tag(
            "p",
            render_tag("a", "Back to the conversation", href=turn_view.conversation_url),
            f" · {turn_view.question}",
            class_="crumbs",
        ),
        render_live_status(turn_view),
        *render_diagnosis_sections(turn_view, render_live_changes(turn_view, turn_view.path)),
        follow_url=f"{turn_view.path}/incident" if is_own_turn else "",
        heading=render_tag("h1", "Incident", class_="skip"),
        main_class="wide",
    )


def render_diagnosis_sections(
    turn_view: TurnView, actions: Html, alert_marks: Sequence[ChartMark] = (), *, is_resolved: bool = False
) -> Iterator[Html]:
    """Yield the short summary, the buttons and requested changes, the time axis, and two columns of panels."""
    incident, verdict = IncidentData(turn_view), turn_view.answer.verdict
    finding = render_brief(turn_view) + render_result_tables(turn_view)
    plots = render_answer_plots(turn_view, alert_marks)
    if is_resolved:
        yield from (actions, fold_triage_finding(finding), plots)
    else:
        yield from (finding, actions, plots)
    ruled_out = _render_bullet_list(
        turn_view, [*map(shorten_field_paths, verdict.ruled_out if verdict else [])]
    )
    left_panels = (
        render_panel("Services", render_service_map(incident.build_service_map())),
        *_render_cause_chains(turn_view, incident.diagnosis),
        render_panel("Ruled out", ruled_out),
        render_panel(
            "Not looked at, or not in full", _render_bullet_list(turn_view, turn_view.answer.limits)
        ),
    )
    right_panels = (
        render_panel("What changed", _render_recent_changes(incident)),
        render_panel("What differs", render_differences(incident.comparison, turn_view.now)),
        *(
            render_panel(section.title, render_section_content(incident, section))
            for title in (CODE_TITLE, RUNBOOK_TITLE)
            for section in turn_view.answer.sections
            if section.title == title
        ),
        render_panel("Timeline", _render_incident_timeline(turn_view)),
    )
    columns = (join_html(panels) for panels in (left_panels, right_panels))
    yield render_tag(
        "div", *(render_tag("div", column) for column in columns if column.markup), class_="panels"
    )


def fold_triage_finding(finding: Html) -> Html:
    """Fold the finding of a resolved incident, because its next step is outdated."""
    return render_tag("details", render_tag("summary", "What the triage said while it fired"), finding)


def render_panel(title: str, content: Html) -> Html:
    """Render content as a titled card, or nothing if there is no content."""
    return (
        render_tag("section", render_section(title, content), class_="panel")
        if content.markup
        else EMPTY_HTML
    )


def _render_cause_chains(turn_view: TurnView, diagnosis: JsonView) -> Iterator[Html]:
    chains = diagnosis.get_value("chains")
    workloads = {
        statement: finding.get_text("workload")
        for finding in diagnosis.get_children("findings")
        for statement in finding.get_string_list("statements")
    }
    statement_indexes = {text: index for index, text in enumerate(list_citable_statements(turn_view.answer))}
    evidence_by_claim = {claim.text: claim.evidence for claim in turn_view.answer.claims}
    for chain_index, chain in enumerate(chains if isinstance(chains, list) else []):
        steps = [str(step) for step in chain] if isinstance(chain, list) else []
        stations = [
            build_chain_station(
                step,
                workloads.get(step, ""),
                _build_first_evidence_url(
                    turn_view, evidence_by_claim.get(step, []), statement_indexes.get(step)
                ),
            )
            for step in steps
        ]
        if stations:
            yield render_panel(
                "How it came about" if not chain_index else "Another problem",
                render_cause_chain_svg(stations),
            )


def _build_first_evidence_url(
    turn_view: TurnView, evidence_ids: Sequence[str], statement_index: int | None
) -> str:
    return (
        turn_view.build_text_renderer(statement_index).evidence_url(evidence_ids[0]) if evidence_ids else ""
    )


def _render_incident_timeline(turn_view: TurnView) -> Html:
    statement_indexes = {text: index for index, text in enumerate(list_citable_statements(turn_view.answer))}
    rows = []
    for entry in turn_view.answer.verdict.timeline if turn_view.answer.verdict else ():
        at, text = parse_time_or_none(entry.at), entry.text
        citation = f" [{', '.join(entry.evidence)}]" if entry.evidence else ""
        time_element = render_time_element(at, format_utc_time(at, turn_view.now, "%H:%M:%S")) if at else None
        rows.append(
            render_tag(
                "li",
                time_element,
                render_tag(
                    "p",
                    turn_view.build_text_renderer(statement_indexes.get(f"{entry.at} {text}")).render_text(
                        f"{text}{citation}"
                    ),
                ),
            )
        )
    return render_tag("ol", *rows, class_="timeline") if rows else EMPTY_HTML


def _render_recent_changes(incident: IncidentData) -> Html:
    """Render the ranked changes around the first problem, or else the activities near the comparison's onset.

    Then list the rollout that started each other problem, and any other observations.
    """
    turn_view, diagnosis, timeline = incident.turn_view, incident.diagnosis, incident.timeline
    if (incident.problem is None or incident.suspect) and (activities := incident.list_activities()):
        return render_activities(activities, incident.suspect, turn_view.now)
    entries = timeline.entries if timeline else ()
    listed_keys = {(timeline_entry.subject.name, timeline_entry.at) for timeline_entry in entries}
    rollout_lines = []
    for trouble in map(StoredProblem.from_json, diagnosis.get_children("verdict", "brief_facts")):
        if (
            trouble.change
            and trouble.changed_at
            and (trouble.subject.name, trouble.changed_at) not in listed_keys
        ):
            author_suffix = f" (“{trouble.who}”)" if trouble.who else ""
            change_description = describe_field_change(trouble.change)
            rollout_lines.append(
                f"{format_time(trouble.changed_at)} {trouble.subject.name}: a rollout {change_description}{author_suffix}"
            )
    ranked_html = (
        render_ranked_changes(timeline, turn_view.now, turn_view.links)
        if timeline and entries
        else EMPTY_HTML
    )
    return ranked_html + _render_bullet_list(
        turn_view, [*rollout_lines, *map(shorten_field_paths, diagnosis.get_string_list("also_seen"))]
    )


def _render_bullet_list(turn_view: TurnView, lines: Sequence[str]) -> Html:
    """Render the first lines as a list, and fold the others."""
    rows = [
        render_tag("li", render_backticks_as_code(line, turn_view.build_text_renderer().render_text))
        for line in lines
    ]
    if len(rows) <= _MAX_OPEN_ROWS + 1:
        return render_tag("ul", *rows) if rows else EMPTY_HTML
    summary = render_tag("summary", f"{len(rows) - _MAX_OPEN_ROWS} more")
    return render_tag("ul", *rows[:_MAX_OPEN_ROWS]) + render_tag(
        "details", summary, render_tag("ul", *rows[_MAX_OPEN_ROWS:])
    )
