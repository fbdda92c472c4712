"""Shows an approver the harm and the cause behind a change, as far as they may read its evidence."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from interlock.agent.answers.citations.sentences import strip_citations
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.answers import rewind_incident
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.next_step import remove_next_step
from interlock.agent.incidents.record import describe_remaining_work, load_incident_record
from interlock.core.errors import NotFound, PolicyDenied
from interlock.surfaces.git_warning import load_git_warning, store_git_warning
from interlock.surfaces.http.pages.chat.plot import render_plots
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.surfaces.http.pages.layout import render_section

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal


def render_change_finding(runtime: Runtime, viewer: Principal, change: Change) -> Html:
    finding, turn = load_incident_record(runtime, viewer, change.conversation).find_change_finding(change)
    texts = [finding.symptom, *finding.causes[:3]]
    paragraphs = [render_tag("p", strip_citations(text)) for text in texts if text]
    if turn:
        paragraphs += _render_evidence(turn, change)
    client = IncidentClient(runtime)
    if change.conversation and (incident_id := client.incidents.find_id_by_conversation(change.conversation)):
        with suppress(NotFound, PolicyDenied):
            incident = client.get(viewer, incident_id)
            incident = rewind_incident(runtime, incident, change.requested_at, client.settings.principal)
            revision_times = [event.at for event in incident.present_events if event.kind == "revised"]
            if revision_times:
                is_outdated = revision_times[-1] > change.requested_at
                paragraphs = (
                    [render_tag("p", "The cause was revised after this request.")] if is_outdated else []
                )
            if incident.brief and (revision_times or not finding.causes):
                paragraphs.append(render_tag("p", remove_next_step(incident.brief)))
            link = render_tag("a", "Open the incident and its evidence", href=f"/incidents/{incident.id}")
            paragraphs.append(render_tag("p", link))
    store_git_warning(runtime, change)
    if git_warning := describe_remaining_work(finding, change) or load_git_warning(runtime, [viewer], change):
        paragraphs.append(render_tag("p", git_warning, class_="note warning"))
    return render_section("What was found", *paragraphs) if paragraphs else EMPTY_HTML


def _render_evidence(turn: Turn, change: Change) -> list[Html]:
    """Render the answer's chart. Its conversation may be private, so the button reads with the viewer's rights."""
    question = f"What is wrong in {change.namespace or 'the cluster'}?"
    form = render_tag(
        "form",
        render_tag("input", type="hidden", name="question", value=question),
        render_tag("input", type="hidden", name="cluster", value=change.cluster),
        render_tag("button", "Look into it myself", type="submit"),
        method="post",
        action="/ask",
    )
    return [render_plots(turn.answer.charts[:1]), form]
