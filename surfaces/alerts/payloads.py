"""Parses the alerts in a webhook body from any supported sender.

Alertmanager and Grafana bodies are parsed as `interlock triage` parses them. Bodies from PagerDuty (V3
webhooks) and from senders with a mapping in the settings are first converted to the same format.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace

from pydantic import JsonValue

from interlock.agent.incidents.settings import AlertMapping
from interlock.agent.intake.alerts.alert import Alert, SenderGroup, extract_alerts
from interlock.agent.intake.alerts.pagerduty import convert_pagerduty_event_to_alerts, is_pagerduty_event
from interlock.core.clusters.namespace_labels import read_namespace_label
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView, parse_json_or_none, view_json

MAX_ALERTS_PER_BODY = 1_000
_MAX_UNLISTED_COUNT = 10**9


def parse_webhook_alerts(
    body: JsonValue,
    mapping: AlertMapping | None = None,
    get_pagerduty_labels: Callable[[str], Mapping[str, str]] = lambda _: {},
) -> list[Alert]:
    """Return every alert in a webhook body.

    A body about something else, such as a note on a PagerDuty incident, has no alerts. `get_pagerduty_labels`
    returns the labels of a PagerDuty incident by its id. Raises BadInput if the body is in no known format or
    does not match the mapping.
    """
    if mapping is not None:
        return _flatten_alert_groups(
            extract_alerts(alert_document) for alert_document in _convert_body_with_mapping(body, mapping)
        )
    # PagerDuty disables a subscription for a day after three refusals in a row, so none of its events is refused.
    if isinstance(body, dict) and is_pagerduty_event(body):
        event = JsonView(body).get_child("event")
        labels = (
            get_pagerduty_labels(event.get_text("data", "id"))
            if convert_pagerduty_event_to_alerts(event)
            else {}
        )
        return _flatten_alert_groups(
            extract_alerts(alert_document)
            for alert_document in convert_pagerduty_event_to_alerts(event, labels)
        )
    if isinstance(body, dict) and body.get("alerts") == []:
        return []
    alerts = _flatten_alert_groups([extract_alerts(body)])
    group = _parse_sender_group(view_json(body), alerts)
    return [replace(alert, sender_group=group) for alert in alerts]


def _parse_sender_group(webhook: JsonView, alerts: list[Alert]) -> SenderGroup | None:
    """Alertmanager computes `status` after it has cut the list. Only `notification_reason` covers the whole group."""
    if not webhook.get_text("groupKey"):
        _refuse_long_list(len(webhook.get_children("alerts")))  # only a group can count its unlisted alerts
        return None
    key = " ".join(webhook.get_text(name) for name in ("orgId", "receiver", "groupKey"))
    truncated_count = max(webhook.get_int("truncatedAlerts") or 0, 0)
    excess_count = max(len(webhook.get_children("alerts")) - MAX_ALERTS_PER_BODY, 0)
    unlisted_count = min(truncated_count + excess_count, _MAX_UNLISTED_COUNT)
    reason = webhook.get_text("notification_reason")
    namespace = read_namespace_label(webhook.get_string_map("groupLabels"))
    if any(read_namespace_label(alert.labels) != namespace for alert in alerts):
        namespace = ""  # It is that of an exporter.
    group = SenderGroup(key, "firing", unlisted_count, namespace)
    if "firing" in {webhook.get_text("status"), *(alert.status for alert in alerts)}:
        return group
    if not truncated_count or reason == "all alerts resolved":
        return replace(group, status="resolved")
    return replace(group, status="unknown") if reason in ("", "unknown") else group


def _refuse_long_list(alert_count: int) -> None:
    if alert_count > MAX_ALERTS_PER_BODY:
        raise BadInput(f"the body holds {alert_count} alerts; {MAX_ALERTS_PER_BODY} are taken at once")


def _flatten_alert_groups(groups: Iterable[Iterable[Alert]]) -> list[Alert]:
    return [member for group in groups for alert in group for member in alert.members or (alert,)]


def _convert_body_with_mapping(body: JsonValue, mapping: AlertMapping) -> list[JsonValue]:
    raw_alerts = _get_value_at_dotted_path(body, mapping.alerts) if mapping.alerts else [body]
    if not isinstance(raw_alerts, list):
        raise BadInput(f"there is no list at {mapping.alerts!r}", hint="see alerts.mappings in the settings")
    _refuse_long_list(len(raw_alerts))
    return [_convert_alert_with_mapping(raw_alert, mapping) for raw_alert in raw_alerts]


def _convert_alert_with_mapping(raw_alert: JsonValue, mapping: AlertMapping) -> JsonValue:
    name = _convert_scalar_to_text(_get_value_at_dotted_path(raw_alert, mapping.name))
    if not name:
        raise BadInput(f"there is no name at {mapping.name!r}", hint="see alerts.mappings in the settings")
    status = (
        _convert_scalar_to_text(_get_value_at_dotted_path(raw_alert, mapping.status))
        if mapping.status
        else "firing"
    )
    is_resolved = status.lower() in {value.lower() for value in mapping.resolved}
    return {
        "status": "resolved" if is_resolved else "firing",
        "labels": {"alertname": name, **_extract_text_fields(raw_alert, mapping.labels)},
        "annotations": {**_extract_text_fields(raw_alert, mapping.annotations)},
        "fingerprint": _convert_scalar_to_text(_get_value_at_dotted_path(raw_alert, mapping.fingerprint))
        if mapping.fingerprint
        else "",
        "startsAt": _get_value_at_dotted_path(raw_alert, mapping.starts_at)
        if mapping.starts_at and not is_resolved
        else None,
    }


def _extract_text_fields(raw_alert: JsonValue, paths: Mapping[str, str]) -> dict[str, str]:
    return {
        key: text
        for key, path in paths.items()
        if (text := _convert_scalar_to_text(_get_value_at_dotted_path(raw_alert, path)))
    }


def _get_value_at_dotted_path(value: JsonValue, path: str) -> JsonValue:
    """Return the value at a dotted path, or None if there is none. A numeric step is an index into a list."""
    for step in path.split("."):
        value = _parse_embedded_json_or_tags(value, step)
        if isinstance(value, dict):
            value = value.get(step)
        elif isinstance(value, list) and step.isdecimal() and int(step) < len(value):
            value = value[int(step)]
        else:
            return None
    return value


def _parse_embedded_json_or_tags(value: JsonValue, step: str) -> JsonValue:
    """Parse a value that hides a structure: the JSON text of an SNS message, or Datadog's `key:value` tags.

    Tags are a comma-separated text, or a list unless `step`, the next step of the path, is an index. Return
    None for invalid JSON, and any other value unchanged.
    """
    if isinstance(value, str) and value.lstrip().startswith(("{", "[")):
        return _parse_embedded_json_or_tags(parse_json_or_none(value), step)
    if isinstance(value, str) or (isinstance(value, list) and not step.isdecimal()):
        tags = (
            value.split(",")
            if isinstance(value, str)
            else [element for element in value if isinstance(element, str)]
        )
        return {key.strip(): tag_value.strip() for key, _, tag_value in (tag.partition(":") for tag in tags)}
    return value


def _convert_scalar_to_text(value: JsonValue) -> str:
    return str(value) if isinstance(value, str | int | float) and not isinstance(value, bool) else ""
