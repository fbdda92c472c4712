"""Creates the incident worker, with the message formats and the chat connection that it posts through."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.answers.stored import StoredAnswer, parse_stored_answer
from interlock.agent.incidents.announcer import IncidentAnnouncer
from interlock.agent.incidents.answers import list_standing_findings, load_triage_answer
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.correlation import AlertCorrelator
from interlock.agent.incidents.fix import has_run_before_recurrence, list_incident_changes
from interlock.agent.incidents.fix_readers import FixFilter
from interlock.agent.incidents.incident import Incident, IncidentEvent
from interlock.agent.incidents.thread import IncidentThread
from interlock.agent.incidents.triage import IncidentTriage
from interlock.agent.incidents.view import list_incident_calls
from interlock.agent.incidents.worker import IncidentWorker
from interlock.core.clock import parse_time
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.evidence.provenance import CallRecord
from interlock.surfaces.incidents import (
    format_incident_footer,
    format_incident_merge_notice,
    format_incident_opening_message,
    format_incident_status_reply,
)
from interlock.surfaces.serve_settings import ServeSettings

if TYPE_CHECKING:
    from interlock.agent.answers.turns import Turn
    from interlock.agent.runtime import Runtime
    from interlock.core.messaging.chat_threads import ThreadPoster

AudienceCheck = Callable[[str, StoredAnswer], bool]


def create_incident_worker(
    runtime: Runtime,
    client: IncidentClient,
    poster: ThreadPoster | None = None,
    *,
    can_channel_see: AudienceCheck = lambda _channel, _answer: True,
    explain_hidden_triage: Callable[[str, StoredAnswer], str] = lambda _channel, _answer: "",
) -> IncidentWorker:
    """Create the incident worker without starting it.

    Without a `poster`, its results can be read with `interlock incidents`. `can_channel_see` returns whether
    everyone in a channel may see an answer.
    """
    triage = IncidentTriage(runtime, client.incidents, client.settings)

    def is_triage_visible_to_channel(incident: Incident) -> bool:
        if not incident.conversation:
            return True  # There is no finding yet. A fix has readers of its own.
        answer = load_triage_answer(runtime, incident, client.settings.principal)
        return bool(answer.brief or answer.answer) and can_channel_see(incident.channel, answer)

    def explain_hidden_answer(incident: Incident) -> str:
        answer = load_triage_answer(runtime, incident, client.settings.principal)
        return explain_hidden_triage(incident.channel, answer)

    def load_first_finding(incident: Incident) -> Turn | None:
        return next(iter(list_standing_findings(runtime, incident, client.settings.principal)), None)

    def find_added_turn(incident: Incident, event: IncidentEvent) -> int:
        added_findings = list_standing_findings(runtime, incident, client.settings.principal)[1:]
        return max((turn.number for turn in added_findings if parse_time(turn.at) <= event.at), default=0)

    def find_turn_with_offers(incident: Incident) -> int:
        turn = load_first_finding(incident)
        return turn.number if turn and turn.answer.offers else 0

    def list_made_offers(incident: Incident) -> tuple[int, ...]:
        turn = load_first_finding(incident)
        offers = turn.answer.offers if turn else []
        changes = list_incident_changes(runtime, incident, triage.principal)
        made_changes = [
            change
            for change in changes
            if change.outcome and change.outcome.changed and not has_run_before_recurrence(incident, change)
        ]
        return tuple(
            index
            for index, offer in enumerate(offers)
            if any(change.matches_request(offer.action, offer.args) for change in made_changes)
        )

    def find_triage_turn(incident: Incident) -> int:
        turn = load_first_finding(incident)
        return turn.number if turn else 0

    public_url = runtime.settings.get_section(ServeSettings).public_url.rstrip("/")

    def build_page_url(incident: Incident) -> str:
        return f"{public_url}/incidents/{incident.id}" if public_url else ""

    thread = (
        IncidentThread(
            client.incidents,
            poster,
            partial(format_incident_opening_message, has_page_link=bool(public_url)),
            format_incident_status_reply,
            format_incident_merge_notice,
            is_triage_visible_to_channel,
            find_offer_turn=find_turn_with_offers,
            find_triage_turn=find_triage_turn,
            render_footer=partial(format_incident_footer, has_page_link=bool(public_url)),
            build_page_url=build_page_url,
            list_made_offers=list_made_offers,
            explain_hidden_answer=explain_hidden_answer,
            find_added_turn=find_added_turn,
            restrict_fixes=partial(_restrict_fixes_to_channel, runtime, can_channel_see),
        )
        if poster
        else None
    )
    correlator = AlertCorrelator(runtime, client.incidents, client.settings, triage.principal)
    announcer = IncidentAnnouncer(client.incidents, thread, client.settings) if thread else None
    return IncidentWorker(
        client.incidents, triage, announcer, correlator=correlator, end_silent_group=client.end_silent_group
    )


def _restrict_fixes_to_channel(
    runtime: Runtime, can_channel_see: AudienceCheck, incident: Incident
) -> Incident:
    def can_see(calls: Sequence[CallRecord]) -> bool:
        record = add_call_records({}, (), calls, ObjectNames(), runtime.sources)
        return can_channel_see(incident.channel, parse_stored_answer(record))

    if not (incident.fix or any(event.kind == "recalled" for event in incident.events)):
        return incident  # No post shows another fix, and the first post must not wait for a check.
    is_whole = can_see(list_incident_calls(incident.cluster, incident.namespaces))
    return FixFilter(runtime, can_see, is_whole).restrict_incident(incident)
