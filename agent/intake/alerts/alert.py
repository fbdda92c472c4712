"""Parses an alert or an alert group from a webhook, an API response or a file.

Supported inputs are the webhooks of Alertmanager (version 4), Grafana, PagerDuty (V3) and Azure Monitor, the lists from
`amtool -o json`, the Alertmanager API (v1, v2) and the Prometheus API, and a single alert from any of these.
Alert text is untrusted. It is data to match and redact, never an instruction.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Literal

from pydantic import JsonValue

from interlock.agent.intake.alerts.azure_monitor import convert_azure_monitor_alert, is_azure_monitor_alert
from interlock.agent.intake.alerts.pagerduty import convert_pagerduty_event_to_alerts, is_pagerduty_event
from interlock.agent.intake.alerts.payload import extract_payload
from interlock.core.clock import parse_epoch_time, parse_time
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import format_unread
from interlock.core.formats.documents import parse_json
from interlock.core.formats.json_view import JsonView, format_scalar

AlertStatus = Literal["firing", "resolved"]
_MAX_ALERTS = 1000
_MAX_LISTED_ALERTS = 20
_FORMAT_HINT = "give the JSON of a webhook of Alertmanager, Grafana, PagerDuty or Azure Monitor, of `amtool alert -o json`, or of one alert with labels"
_FIRING_STATES = frozenset(
    {"firing", "active", "pending", "suppressed", "unprocessed", "alerting", "nodata", "error"}
)
_RESOLVED_STATES = frozenset({"resolved", "inactive", "ok", "normal"})
_NAME_LABEL, _SUMMARY_ANNOTATION, _DESCRIPTION_ANNOTATION = "alertname", "summary", "description"
_DEFAULT_ALERT_NAME = "UnnamedAlert"
RULE_LABEL = "rulename"
"""Grafana gives one alert name to all rules that get no data or an error, and puts the rule's name here."""


@dataclass(frozen=True)
class SenderGroup:
    """What a webhook says of its whole group. `unknown` means that only the listed alerts are known to have ended."""

    key: str
    status: AlertStatus | Literal["unknown"]
    unlisted_count: int
    namespace: str = ""
    """The namespace that the sender groups by. The common labels cover only the listed alerts."""


@dataclass(frozen=True)
class Alert:
    """A single alert or an alert group.

    For a group, the fields describe the whole group and `members` holds its alerts.
    """

    name: str
    status: AlertStatus
    summary: str = ""
    description: str = ""
    starts_at: datetime | None = None
    ends_at: datetime | None = None
    labels: dict[str, str] = field(default_factory=dict)
    annotations: dict[str, str] = field(default_factory=dict)
    fingerprint: str = ""
    members: tuple[Alert, ...] = ()
    left_out: int = 0
    """Number of alerts of the group that are missing from `members`.

    The sender truncated them, there were too many, or they were malformed.
    """
    payload: Mapping[str, JsonValue] = field(default_factory=dict)
    """What else the sender says. Only a language model reads it."""
    sender_group: SenderGroup | None = None

    @property
    def title(self) -> str:
        return format_alert_title(self.name, self.labels)

    def copy_as_resolved(self, ends_at: datetime) -> Alert:
        members = tuple(member.copy_as_resolved(ends_at) for member in self.members)
        return replace(self, status="resolved", ends_at=ends_at, members=members)

    def label(self, name: str) -> str:
        """Return the value of a label that describes the alert's subject.

        `exported_NAME` takes precedence, because Prometheus renames a label that way when the exporter's pod
        has the same label.
        """
        return self.labels.get(f"exported_{name}") or self.labels.get(name, "")

    @property
    def note(self) -> str:
        """A notice that says how many alerts of the group were omitted, or '' if none were."""
        return format_unread(f"{self.left_out} more alerts of this group") if self.left_out else ""


def format_alert_title(name: str, labels: Mapping[str, str]) -> str:
    """Return the name that tells one rule's alerts from another's. Settings and policies match the plain name."""
    rule_name = labels.get(RULE_LABEL)
    return f"{name} for {rule_name}" if rule_name and rule_name != name else name


def parse_alert(text: str | bytes) -> Alert:
    """Parse the single alert or group in a webhook body or alert file.

    Raises BadInput if the text is not JSON, has an unknown format, or is a list of several alerts.
    """
    return _require_single_alert(parse_alerts(text))


def parse_alerts(text: str | bytes, input_name: str = "the alert") -> tuple[Alert, ...]:
    """Parse one or more alerts from JSON text. An Alertmanager or Grafana webhook gives one group.

    JSON errors refer to the input as `input_name`. Raises BadInput if the text is not JSON, has an unknown
    format or holds no valid alert.
    """
    try:
        return extract_alerts(parse_json(text, input_name))
    except BadInput as error:
        error.hint = error.hint or _FORMAT_HINT
        raise


def parse_alert_document(document: JsonValue) -> Alert:
    """Parse the single alert or group in a decoded JSON document.

    Raises BadInput if the document has an unknown format or is a list of several alerts.
    """
    return _require_single_alert(extract_alerts(document))


def extract_alerts(document: JsonValue) -> tuple[Alert, ...]:
    """Return the alerts in a decoded JSON document, at least one.

    An Alertmanager or Grafana webhook gives one group. Raises BadInput if the document has an unknown format,
    holds no valid alert, or is a PagerDuty event that neither begins nor ends an incident.
    """
    if isinstance(document, dict) and is_azure_monitor_alert(document):
        return extract_alerts(convert_azure_monitor_alert(JsonView(document)))
    # The Prometheus API, and the Alertmanager API before v2.
    if isinstance(document, dict) and document.get("data"):
        payload = document["data"]
        return extract_alerts(payload.get("alerts") if isinstance(payload, dict) else payload)
    if isinstance(document, dict) and is_pagerduty_event(document):
        if alerts := convert_pagerduty_event_to_alerts(JsonView(document).get_child("event")):
            return extract_alerts(alerts)
        raise BadInput("this event of PagerDuty neither begins nor ends an incident", hint=_FORMAT_HINT)
    if isinstance(document, dict) and "alerts" in document:
        return (_parse_webhook_group(document),)
    if isinstance(document, dict) and isinstance(document.get("labels"), dict):
        return (_parse_alert_fields(document, "the alert"),)
    if isinstance(document, list):
        if not document:
            raise BadInput("the list holds no alerts: none fires", hint=_FORMAT_HINT)
        return tuple(
            _parse_alert_list_entry(raw_alert, f"alert {number} of the list")
            for number, raw_alert in enumerate(document, start=1)
        )
    raise BadInput("this is neither a webhook, a list of alerts nor an alert", hint=_FORMAT_HINT)


def build_alert_group(
    alerts: Sequence[Alert],
    *,
    labels: Mapping[str, str] | None = None,
    annotations: Mapping[str, str] | None = None,
    omitted_count: int = 0,
) -> Alert:
    """Combine several alerts into one group.

    `labels` and `annotations` are the common ones that the sender reports.
    """
    members = tuple(alerts)
    firing_members = [member for member in members if member.status == "firing"]
    lead_alert = firing_members[0] if firing_members else members[0]
    # Some senders omit a label from the common labels although every alert of the group has it.
    common_labels = {**_find_common_pairs([member.labels for member in members]), **(labels or {})}
    common_annotations = {
        **_find_common_pairs([member.annotations for member in members]),
        **(annotations or {}),
    }
    return Alert(
        name=common_labels.get(_NAME_LABEL) or lead_alert.name,
        status="firing" if firing_members else "resolved",
        summary=common_annotations.get(_SUMMARY_ANNOTATION) or lead_alert.summary,
        description=common_annotations.get(_DESCRIPTION_ANNOTATION) or lead_alert.description,
        starts_at=min(
            (member.starts_at for member in firing_members or members if member.starts_at), default=None
        ),
        ends_at=None
        if firing_members
        else max((member.ends_at for member in members if member.ends_at), default=None),
        labels=common_labels,
        annotations=common_annotations,
        fingerprint=lead_alert.fingerprint,
        members=members,
        left_out=omitted_count,
    )


def format_alert_choices(alerts: Sequence[Alert]) -> list[str]:
    """Format one line per alert with its number, name, status and the labels that distinguish it from the
    others.
    """
    common_labels = _find_common_pairs([alert.labels for alert in alerts])
    lines = []
    for number, alert in enumerate(alerts, start=1):
        distinct_labels = [
            f"{key}={value}"
            for key, value in alert.labels.items()
            if key not in common_labels and key != _NAME_LABEL
        ]
        lines.append(" ".join([str(number), alert.name, alert.status, *distinct_labels]))
    return lines


def _require_single_alert(alerts: Sequence[Alert]) -> Alert:
    if len(alerts) > 1:
        choices_text = "; ".join(format_alert_choices(alerts[:_MAX_LISTED_ALERTS]))
        raise BadInput(f"the list holds {len(alerts)} alerts: {choices_text}", hint="give one of them")
    return alerts[0]


def _parse_webhook_group(document: Mapping[str, JsonValue]) -> Alert:
    raw_alerts = document["alerts"]
    if not isinstance(raw_alerts, list) or not raw_alerts:
        raise BadInput("the webhook holds no alerts", hint=_FORMAT_HINT)
    members = _parse_valid_members(raw_alerts)
    truncated_count = document.get("truncatedAlerts")
    omitted_count = (
        len(raw_alerts)
        - min(len(members), _MAX_ALERTS)
        + (truncated_count if isinstance(truncated_count, int) else 0)
    )
    # Sort firing alerts first, so that a long list of resolved alerts does not push them out.
    if len(members) > _MAX_ALERTS:
        members = tuple(sorted(members, key=lambda member: member.status != "firing")[:_MAX_ALERTS])
    return build_alert_group(
        members,
        labels=_read_string_map_field(document, "commonLabels"),
        annotations=_read_string_map_field(document, "commonAnnotations"),
        omitted_count=omitted_count,
    )


def _parse_valid_members(raw_alerts: Sequence[JsonValue]) -> tuple[Alert, ...]:
    """Parse the alerts of a group and skip the malformed ones.

    A sender does not resend a rejected group, so one malformed alert must not reject the rest. Raises
    BadInput if no alert is valid.
    """
    members, errors = [], []
    for index, raw_alert in enumerate(raw_alerts):
        try:
            members.append(_parse_alert_list_entry(raw_alert, f"alerts[{index}] of the webhook"))
        except BadInput as error:
            errors.append(error)
    if not members:
        raise errors[0]
    return tuple(members)


def _parse_alert_list_entry(raw_alert: JsonValue, location: str) -> Alert:
    if not isinstance(raw_alert, dict):
        raise BadInput(f"{location} is not an alert", hint=_FORMAT_HINT)
    return _parse_alert_fields(raw_alert, location)


def _parse_alert_fields(raw_alert: Mapping[str, JsonValue], location: str) -> Alert:
    labels, annotations = (
        _read_string_map_field(raw_alert, "labels"),
        _read_string_map_field(raw_alert, "annotations"),
    )
    # Alertmanager accepts any set of labels.
    if labels and not labels.get(_NAME_LABEL) and JsonView(raw_alert).get_string("fingerprint"):
        labels[_NAME_LABEL] = _DEFAULT_ALERT_NAME
    if not labels.get(_NAME_LABEL):
        raise BadInput(f"{location} has no label {_NAME_LABEL}", hint=_FORMAT_HINT)
    ends_at = _parse_timestamp_field(raw_alert, "endsAt", location)
    return Alert(
        name=labels[_NAME_LABEL],
        status=_parse_alert_status(raw_alert, location),
        summary=annotations.get(_SUMMARY_ANNOTATION, ""),
        description=annotations.get(_DESCRIPTION_ANNOTATION, ""),
        starts_at=_parse_timestamp_field(raw_alert, "startsAt", location)
        or _parse_timestamp_field(raw_alert, "activeAt", location),
        # Alertmanager writes the year 1 for "not ended".
        ends_at=ends_at if ends_at and ends_at.year > 1 else None,
        labels=labels,
        annotations=annotations,
        fingerprint=JsonView(raw_alert).get_string("fingerprint"),
        payload=extract_payload(raw_alert),
    )


def _parse_alert_status(raw_alert: Mapping[str, JsonValue], location: str) -> AlertStatus:
    raw_status = raw_alert.get("status", raw_alert.get("state", "firing"))
    # The Alertmanager API writes {"state": "active"}.
    raw_status = raw_status.get("state", "firing") if isinstance(raw_status, dict) else raw_status
    state = str(raw_status).lower()
    if state in _FIRING_STATES:
        return "firing"
    if state in _RESOLVED_STATES:
        return "resolved"
    raise BadInput(f"{location} has an unknown status {raw_status!r}", hint="it is 'firing' or 'resolved'")


def _parse_timestamp_field(raw_alert: Mapping[str, JsonValue], key: str, location: str) -> datetime | None:
    raw_time = raw_alert.get(key)
    if raw_time is None or raw_time == "":
        return None
    try:
        return parse_time(raw_time) if isinstance(raw_time, str) else parse_epoch_time(raw_time)
    except ValueError, OverflowError:
        raise BadInput(f"{location}: {key} {raw_time!r} is not a timestamp") from None


def _read_string_map_field(document: Mapping[str, JsonValue], key: str) -> dict[str, str]:
    mapping = document.get(key)
    if not isinstance(mapping, dict):
        return {}
    return {
        name: format_scalar(value) for name, value in mapping.items() if isinstance(value, str | int | float)
    }


def _find_common_pairs(mappings: list[dict[str, str]]) -> dict[str, str]:
    return {
        key: value
        for key, value in mappings[0].items()
        if all(mapping.get(key) == value for mapping in mappings)
    }
