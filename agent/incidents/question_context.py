"""Adds an incident's alerts to a question in its thread, unless the triage has shown all of them."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.incidents.answers import IncidentServices
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.incident import Incident, IncidentAlert
from interlock.agent.incidents.triage import MAX_TRIAGED_ALERTS, sort_distinct_alerts_first
from interlock.agent.intake.model import Question
from interlock.agent.intake.quotes import Quote
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.store.conversations import INCIDENT_CONVERSATION_PREFIX


def add_incident_context(
    runtime: IncidentServices, question: Question, *, has_model: bool = False
) -> Question:
    """Quote the alerts if the asker may see the incident. The answer inherits the readers of its namespaces.

    `Question.alert` is not used, because it would mark the person's words as an alert's.
    """
    incident = _find_incident_to_quote(runtime, question, has_model=has_model)
    if incident is None:
        return question
    cluster = runtime.clusters.resolve_alias(incident.cluster)
    if cluster and incident.conversation != question.conversation:
        question = replace(question, cluster=cluster, is_cluster_default=False)
    alerts = sort_distinct_alerts_first(incident.alerts)[:MAX_TRIAGED_ALERTS]
    source = f"{len(alerts)} of {incident.alert_count} alerts of incident {incident.id}"
    quote = Quote("app", source, "\n\n".join(map(_format_alert, alerts)))
    calls = [build_namespace_call(cluster or incident.cluster, name) for name in incident.namespaces]
    return replace(question, quotes=(quote, *question.quotes), source_calls=(*question.source_calls, *calls))


def _find_incident_to_quote(
    runtime: IncidentServices, question: Question, *, has_model: bool
) -> Incident | None:
    if not question.conversation.startswith(INCIDENT_CONVERSATION_PREFIX):
        return None
    incident_id = question.conversation.removeprefix(INCIDENT_CONVERSATION_PREFIX)
    client = IncidentClient(runtime)
    try:
        summary = client.incidents.get_summary(incident_id)
        has_later_alerts = summary.triaged_at is not None and summary.joined_at > summary.triaged_at
        if summary.conversation and not (has_model and has_later_alerts):
            return None
        return client.get(question.principal, incident_id)
    except NotFound, PolicyDenied:
        return None


def _format_alert(alert: IncidentAlert) -> str:
    headline = f"[{alert.status.upper()}] {alert.name}, started {alert.starts_at.isoformat()}"
    fields = {**alert.annotations, **alert.labels}
    lines = [f"{name} = {value}" for name, value in fields.items()]
    return "\n".join([headline, *lines])
