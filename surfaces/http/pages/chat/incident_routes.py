"""Serves the pages under `/incidents`, which show incidents from alerts and their triage.

The triage of an incident belongs to the service. A user who may read its sources can read the triage text here.
To open evidence, the user needs their own conversation with their own permissions. The
page has a button that starts one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from operator import attrgetter
from urllib.parse import quote

from fastapi import APIRouter, Request
from fastapi.responses import Response
from starlette.concurrency import run_in_threadpool

from interlock.agent.access.visibility.audience import can_open_turn
from interlock.agent.answers.charts.model import ChartMark
from interlock.agent.changes.offers.runbook_update import (
    RUNBOOK_UPDATE_LABEL,
    can_offer_runbook_update,
    format_runbook_update_question,
)
from interlock.agent.incidents.answers import join_briefs, list_standing_findings, load_triage_turn
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import Incident
from interlock.agent.incidents.triage import combine_incident_alerts
from interlock.agent.intake.alerts.alert import AlertStatus
from interlock.agent.intake.model import Question
from interlock.core.identity import Principal
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.text.wording import format_count, shorten_with_ellipsis
from interlock.surfaces.answers import split_sentences
from interlock.surfaces.auth.authn import Caller
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.context import ChatContext
from interlock.surfaces.http.pages.chat.incident import (
    fold_triage_finding,
    render_diagnosis_sections,
    render_panel,
)
from interlock.surfaces.http.pages.chat.live_changes import render_live_changes
from interlock.surfaces.http.pages.chat.postmortem_page import render_postmortem
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_section
from interlock.surfaces.http.pages.navigation import INCIDENTS_NAV
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element
from interlock.surfaces.postmortem import describe_incident_outcome, render_postmortem_markdown

_STATES: tuple[AlertStatus, ...] = ("firing", "resolved")
_TONE_BY_SEVERITY = {"critical": "bad", "error": "bad", "high": "bad", "page": "bad", "warning": "warn"}
_MAX_MARKED_ALERTS = 4
_MAX_SUMMARY_LENGTH = 200
_NO_ALERTS_MESSAGE = (
    "No alert has come in for you. Alertmanager, Grafana and PagerDuty bring them by webhook:"
)
_ALERT_DEMO_COMMAND = "interlock serve --demo --open"
_CREATE_TOKEN_COMMAND = "interlock token create svc:alertmanager --scope alerts --days 365 > interlock.token"  # noqa: S105 - not a credential


class IncidentPages:
    """The route handlers for incident pages."""

    def __init__(self, context: ChatContext, incidents: IncidentClient) -> None:
        self._context = context
        self._incidents = incidents
        self._build_page_response = partial(context.build_page_response, nav_item=INCIDENTS_NAV)

    def build_router(self) -> APIRouter:
        router = APIRouter(include_in_schema=False)
        router.add_api_route("/incidents", self.show_incident_list, methods=["GET"])
        router.add_api_route("/incidents/{id}", self.show_incident, methods=["GET"])
        router.add_api_route("/incidents/{id}/postmortem", self.show_postmortem, methods=["GET"])
        router.add_api_route("/incidents/{id}/postmortem.md", self.download_postmortem, methods=["GET"])
        router.add_api_route("/incidents/{id}/ask", self.investigate_incident, methods=["POST"])
        return router

    def show_incident_list(self, request: Request) -> Response:
        """Show the incidents that the reader may see, with the firing ones first."""
        caller = self._context.authenticate_reader(request)
        list_filter = ListFilter(request.query_params)
        sections = self._render_incident_search(caller.principal, list_filter)
        follow_url = list_filter.build_follow_url(INCIDENTS_NAV.path)
        return self._build_page_response(caller, "Incidents", *sections, follow_url=follow_url)

    def show_incident(self, request: Request, id: str) -> Response:
        caller = self._context.authenticate_reader(request)
        incident = self._incidents.get(caller.principal, id)
        return self._build_page_response(
            caller,
            incident.title,
            *self._render_incident_sections(caller, incident),
            main_class="wide",
            follow_url=f"/incidents/{quote(incident.id)}",  # A resolved incident can fire again.
        )

    def show_postmortem(self, request: Request, id: str) -> Response:
        caller = self._context.authenticate_reader(request)
        postmortem = self._incidents.build_postmortem(caller.principal, id)
        sections = render_postmortem(postmortem, f"/incidents/{quote(postmortem.incident.id)}")
        return self._build_page_response(caller, f"Postmortem: {postmortem.incident.title}", *sections)

    def download_postmortem(self, request: Request, id: str) -> Response:
        caller = self._context.authenticate_reader(request)
        postmortem = self._incidents.build_postmortem(caller.principal, id)
        incident_id = postmortem.incident.id
        self._context.runtime.audit.note(
            "postmortem.read", {"principal": caller.principal.id, "incident": incident_id}
        )
        return Response(
            render_postmortem_markdown(postmortem, self._context.questions.link_hosts),
            media_type="text/markdown",
            headers={"content-disposition": f'attachment; filename="postmortem-{incident_id}.md"'},
        )

    async def investigate_incident(self, request: Request, id: str) -> Response:
        """Investigate an incident as the reader, in a new conversation that the reader owns."""
        caller = await run_in_threadpool(self._context.authenticate_reader, request)
        incident = await run_in_threadpool(self._incidents.get, caller.principal, id)
        conversation_id, alert = generate_conversation_id(), combine_incident_alerts(incident)
        question = Question(
            "", caller.principal, conversation_id, alert=alert, fed_by=(caller.identity.alias,)
        )
        return await self._context.stream_answer_page(caller, question, incident.title)

    def _render_incident_search(self, reader: Principal, list_filter: ListFilter) -> Sequence[Html]:
        """Each state has its own pages, so that newer resolved incidents never hide one that fires."""
        sections = []
        severities = {list_filter.criteria.get("severity", "")}
        for state in _STATES:
            if list_filter.criteria.get("state", state) != state:
                continue
            state_filter = ListFilter({**list_filter.parameters, "state": state})
            views = self._incidents.iter_views(
                reader, states=[state], before=list_filter.before, words=list_filter.words
            )
            matches = (view for view in views if _matches_filter(view, list_filter))
            incidents, page_links = state_filter.take_page(INCIDENTS_NAV.path, matches, attrgetter("id"))
            incidents.sort(key=attrgetter("joined_at"), reverse=True)
            severities.update(incident.severity.lower() for incident in incidents)
            if incidents:
                sections.append(
                    render_section(state.capitalize(), self._render_incident_list(incidents), page_links)
                )
            elif state == "firing" and not list_filter.is_active:
                sections.append(render_section("Firing", render_tag("p", "None.", class_="soft")))
        if not list_filter.is_active and not self._incidents.list(reader, limit=1):
            return _render_alert_setup_help(is_recording=self._context.runtime.recording is not None)
        form = list_filter.render_form(
            INCIDENTS_NAV.path, "incidents", state=_STATES, severity=sorted(severities - {""})
        )
        return [form, *(sections or [list_filter.render_no_match_note(INCIDENTS_NAV.path, "incidents")])]

    def _render_incident_list(self, incidents: Sequence[Incident]) -> Html:
        rows = (
            render_tag(
                "li",
                _render_severity_pill(incident),
                render_tag("a", incident.title, href=f"/incidents/{quote(incident.id)}"),
                render_time_element(
                    incident.opened_at, format_utc_time(incident.opened_at, self._context.now())
                ),
                render_tag(
                    "p",
                    _mark_as_triage_finding(incident, split_sentences(incident.brief)[0])
                    if incident.brief
                    else incident.problem or "Looking into it.",
                ),
                data_key=incident.id,
            )
            for incident in incidents
        )
        return render_tag("ul", *rows, class_="earlier")

    def _render_incident_sections(self, caller: Caller, incident: Incident) -> Iterator[Html]:
        ask_url = f"/incidents/{quote(incident.id)}/ask"
        state = "Firing" if incident.state == "firing" else "Resolved"
        css_class = "active" if incident.state == "firing" else "recovered"
        postmortem_label = "Postmortem so far" if incident.state == "firing" else "Postmortem"
        alerts = render_tag("span", format_count(incident.alert_count, "alert"))
        yield render_tag(
            "p",
            render_tag("b", state, class_=css_class),
            _render_severity_pill(incident),
            alerts,
            render_tag("a", postmortem_label, href=f"/incidents/{quote(incident.id)}/postmortem"),
            class_="state",
        )
        if incident.alerts and (summary := incident.alerts[0].annotations.get("summary")):
            yield render_tag(
                "p", f"Alert: {shorten_with_ellipsis(summary, _MAX_SUMMARY_LENGTH)}", class_="soft"
            )
        investigate_form = render_tag(
            "form",
            render_tag("button", "Look into it myself", type="submit"),
            method="post",
            action=ask_url,
            class_="investigate",
        )
        yield from self._render_triage_result(caller, incident, investigate_form)
        if incident.state == "resolved" and can_offer_runbook_update(self._context.runtime):
            yield _render_runbook_update_form(incident)
        names = self._context.auth.load_names()
        events = (
            render_tag(
                "li",
                render_time_element(event.at, format_utc_time(event.at, self._context.now(), "%H:%M:%S")),
                render_tag("p", names.replace_ids(event.text)),
            )
            for event in incident.events
        )
        yield render_panel("Its alerts and what was done", render_tag("ol", *events, class_="timeline"))

    def _load_triage_view(self, reader: Principal, incident: Incident) -> TurnView | None:
        """Load the newest triage or revision if the reader may see it. Later turns are other people's, with their rights."""
        runtime = self._context.runtime
        turn = load_triage_turn(runtime, incident, self._incidents.settings.principal)
        if turn is None or not can_open_turn(runtime, reader, turn):
            return None
        return self._context.build_turn_view(turn)

    def _render_triage_result(
        self, caller: Caller, incident: Incident, action_buttons: Html
    ) -> Iterator[Html]:
        triage_view = self._load_triage_view(caller.principal, incident)
        is_resolved = incident.state == "resolved"
        if is_resolved:
            outcome = [*describe_incident_outcome(incident)]
            if incident.brief:
                outcome.append(_mark_as_triage_finding(incident, split_sentences(incident.brief)[0]))
            yield render_tag("div", *(render_tag("p", line) for line in outcome), class_="brief")
        if triage_view:
            findings = list_standing_findings(
                self._context.runtime, incident, self._incidents.settings.principal
            )
            if earlier_brief := join_briefs(findings[:-1]):
                yield render_tag("p", f"Found earlier: {earlier_brief}")
            (turn_view,) = self._context.attach_changes([triage_view], caller)
            turn_view = replace(turn_view, belongs_to_other_user=True)
            path = f"/incidents/{quote(incident.id)}"
            offers_path = f"{path}/{turn_view.turn.number}" if incident.state == "firing" else ""
            alert_marks = [
                ChartMark(kind="alert", at=alert.starts_at, label=alert.name)
                for alert in incident.present_alerts[:_MAX_MARKED_ALERTS]
            ]
            yield from render_diagnosis_sections(
                turn_view,
                render_live_changes(turn_view, offers_path) + action_buttons,
                alert_marks,
                is_resolved=is_resolved,
            )
            return
        awaits_triage = incident.care == "triage" and not is_resolved
        no_finding = incident.problem or (
            "Looking into it." if awaits_triage else "Nobody has looked into it."
        )
        lines = split_sentences(incident.brief) if incident.brief else [no_finding]
        finding = render_tag("div", *(render_tag("p", line) for line in lines), class_="brief")
        if not is_resolved:
            yield finding
        elif incident.brief:
            yield fold_triage_finding(finding)
        yield action_buttons


def _matches_filter(incident: Incident, list_filter: ListFilter) -> bool:
    texts = (incident.id, incident.title, incident.brief, incident.cluster, *incident.namespaces)
    return list_filter.matches(*texts, severity=incident.severity.lower())


def _mark_as_triage_finding(incident: Incident, sentence: str) -> str:
    """Keep a sentence in the present tense from reading as the state of an incident that is resolved."""
    return f"At triage: {sentence}" if incident.state == "resolved" else sentence


def _render_runbook_update_form(incident: Incident) -> Html:
    return render_tag(
        "form",
        render_tag(
            "input", type="hidden", name="question", value=format_runbook_update_question(incident.id)
        ),
        render_tag("input", type="hidden", name="cluster", value=incident.cluster),
        render_tag("button", RUNBOOK_UPDATE_LABEL, type="submit"),
        method="post",
        action="/ask",
    )


def _render_severity_pill(incident: Incident) -> Html:
    tone = _TONE_BY_SEVERITY.get(incident.severity.lower(), "")
    return render_tag("span", incident.severity or "no severity", class_=f"pill {tone}".strip())


def _render_alert_setup_help(*, is_recording: bool) -> tuple[Html, ...]:
    """Render the setup instructions that are shown when no alert has arrived yet."""
    steps = render_tag(
        "p",
        "Put the token into a receiver that posts to /api/v1/alerts; `interlock manual guides/alerts` has one to copy.",
    )
    setup_help = (
        render_tag("p", _NO_ALERTS_MESSAGE),
        render_tag("pre", _CREATE_TOKEN_COMMAND, tabindex="0"),
        steps,
    )
    if not is_recording:
        return setup_help
    return (
        render_tag("p", "To see a triaged alert, serve a recording that has one:"),
        render_tag("pre", _ALERT_DEMO_COMMAND, tabindex="0"),
        *setup_help,
    )
