"""Converts PagerDuty V3 events to alerts, and fetches an incident's labels, which only the REST API provides.

Sources: PagerDuty's "Webhooks overview" and "List alerts for an incident"; Alertmanager's default templates.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from contextlib import closing
from dataclasses import replace
from urllib.parse import quote

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.core.services.settings import ServiceAccess

PAGERDUTY_API_URL = "https://api.pagerduty.com"
_STATUS_BY_EVENT_TYPE = {
    "incident.triggered": "firing",
    "incident.reopened": "firing",
    "incident.resolved": "resolved",
}
_TITLE_PREFIX_PATTERN = re.compile(r"\[(?:FIRING|RESOLVED)(?::\d+)?\] (\S+)")
"""Matches the start of a title written by Alertmanager or Grafana: the state, then the alert's name."""
_LABEL_LINE_PATTERN = re.compile(r"^ - ([\w.]{1,100}) = (.*)$", re.MULTILINE)
_SEVERITIES = ("critical", "error", "warning", "info")
_TIMEOUT_SECONDS = 1.0
"""Timeout of an API read, which is abandoned after three times this value.

PagerDuty waits only five seconds for the response to a webhook.
"""


def is_pagerduty_event(document: JsonValue) -> bool:
    """Return whether a document is a PagerDuty V3 webhook."""
    return isinstance(document, dict) and isinstance(document.get("event"), dict)


def convert_pagerduty_event_to_alerts(
    event: JsonView, labels: Mapping[str, str] | None = None
) -> list[JsonValue]:
    """Convert a PagerDuty event to a list with one alert in Alertmanager's format.

    The list is empty unless the event triggers, reopens or resolves an incident. `labels` are added to those
    derived from the event, and override them.
    """
    event_type, incident = event.get_text("event_type"), event.get_child("data")
    if event_type not in _STATUS_BY_EVENT_TYPE:
        return []
    title = incident.get_text("title")
    title_match = _TITLE_PREFIX_PATTERN.match(title)
    title_words = re.split(r"[\s()]+", title) if title_match else []
    title_severity = next((word for word in _SEVERITIES if word in title_words), "")
    event_labels = {
        "alertname": title_match[1] if title_match else title,
        "service": incident.get_text("service", "summary"),
        "severity": title_severity
        or incident.get_text("priority", "summary")
        or incident.get_text("urgency"),
    }
    # A reopened incident keeps its original creation time, so use the time of the event.
    started_at = (
        event.get_text("occurred_at")
        if event_type == "incident.reopened"
        else incident.get_text("created_at")
    )
    time_fields = (
        {"endsAt": event.get_text("occurred_at")}
        if _STATUS_BY_EVENT_TYPE[event_type] == "resolved"
        else {"startsAt": started_at}
    )
    return [
        {
            "status": _STATUS_BY_EVENT_TYPE[event_type],
            "labels": {key: value for key, value in {**event_labels, **(labels or {})}.items() if value},
            "annotations": {"summary": title, "link": incident.get_text("html_url")},
            "fingerprint": incident.get_text("id"),
            "incident": dict(incident.raw),
            **time_fields,
        }
    ]


def fetch_incident_labels(
    access: ServiceAccess, environment: Mapping[str, str], incident: str
) -> dict[str, str]:
    """Fetch the labels that all alerts of an incident have in common.

    Errors from `ServiceReader` are passed on.
    """
    from interlock.core.http.service_reader import ServiceReader

    def build_auth_headers() -> dict[str, str]:
        return {"authorization": f"Token token={access.read_secret(environment)}"}

    service = access.build_service(
        "PagerDuty", environment, build_auth_headers, default_url=PAGERDUTY_API_URL
    )
    with closing(
        ServiceReader(replace(service, timeout_seconds=_TIMEOUT_SECONDS, retry_statuses=frozenset()))
    ) as reader:
        alerts = JsonView(reader.get_json(f"/incidents/{quote(incident, safe='')}/alerts")).get_children(
            "alerts"
        )
    label_sets = [labels for alert in alerts for labels in _extract_alert_label_sets(alert)]
    return (
        {
            key: value
            for key, value in label_sets[0].items()
            if all(label_set.get(key) == value for label_set in label_sets)
        }
        if label_sets
        else {}
    )


def _extract_alert_label_sets(alert: JsonView) -> list[dict[str, str]]:
    """Return the label sets in the details of a PagerDuty alert.

    Alertmanager puts its alerts under `firing`, as text or as JSON. Other senders provide flat details.
    """
    details = alert.get_child("body", "details")
    firing = details.get_value("firing")
    if isinstance(firing, str) and firing.lstrip().startswith("["):
        try:
            firing = json.loads(firing)
        except ValueError, RecursionError:
            firing = ""
    if isinstance(firing, list):
        label_sets = [
            JsonView(firing_alert).get_string_map("labels")
            for firing_alert in firing
            if isinstance(firing_alert, dict)
        ]
    elif isinstance(firing, str):
        label_sets = [
            dict(_LABEL_LINE_PATTERN.findall(part.partition("Annotations:")[0]))
            for part in firing.split("Labels:")[1:]
        ]
    else:
        label_sets = [
            {
                key: value
                for key in ("namespace", "cluster", "pod", "deployment")
                if (value := details.get_text(key))
            }
        ]
    severity = {"severity": alert.get_text("severity")} if alert.get_text("severity") else {}
    return [{**severity, **labels} for labels in label_sets]
