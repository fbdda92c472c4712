"""Alerts come as Alertmanager posts them or one by one; anything else is refused in words."""

from __future__ import annotations

import json
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.agent.intake.alerts.alert import (
    format_alert_choices,
    parse_alert,
    parse_alert_document,
    parse_alerts,
)
from interlock.core.clock import parse_time
from interlock.core.errors import BadInput

Json = dict[str, Any]


def one(name: str = "Down", status: str = "firing", **more: object) -> Json:
    return {"status": status, "labels": {"alertname": name, "namespace": "shop"}, "annotations": {}, **more}


def test_a_webhook_of_one_alert_is_read() -> None:
    sent = {
        "version": "4",
        "alerts": [one(startsAt="2026-01-01T00:00:00Z", endsAt="0001-01-01T00:00:00Z", fingerprint="f1")],
    }
    alert = parse_alert(json.dumps(sent))
    assert (alert.name, alert.status, alert.fingerprint) == ("Down", "firing", "f1")
    assert alert.starts_at == parse_time("2026-01-01T00:00:00Z")
    assert alert.ends_at is None
    assert alert.labels["namespace"] == "shop"


def test_a_group_speaks_for_its_firing_alerts() -> None:
    resolved = one("Old", "resolved", startsAt="2026-01-01T00:00:00Z", endsAt="2026-01-01T01:00:00Z")
    firing = one("New", startsAt="2026-01-02T00:00:00Z")
    alert = parse_alert_document({"alerts": [resolved, firing]})
    assert alert.name == "New"
    assert alert.status == "firing"
    assert alert.starts_at == parse_time("2026-01-02T00:00:00Z")
    assert [member.name for member in alert.members] == ["Old", "New"]
    assert alert.labels == {"namespace": "shop"}


def test_a_group_of_resolved_alerts_is_resolved() -> None:
    alert = parse_alert_document({"alerts": [one(status="resolved", endsAt="2026-01-01T01:00:00Z")]})
    assert alert.status == "resolved"
    assert alert.ends_at == parse_time("2026-01-01T01:00:00Z")


def test_common_labels_and_annotations_win() -> None:
    sent = {
        "alerts": [one()],
        "commonLabels": {"alertname": "Common"},
        "commonAnnotations": {"summary": "all of it"},
    }
    alert = parse_alert_document(sent)
    assert (alert.name, alert.summary) == ("Common", "all of it")


@pytest.mark.parametrize(
    "sent",
    [
        {
            "labels": {"alertname": "A"},
            "annotations": {},
            "state": "firing",
            "activeAt": "2026-01-01T00:00:00.5Z",
        },
        {"labels": {"alertname": "A"}, "status": {"state": "active"}, "startsAt": "2026-01-01T00:00:00.5Z"},
    ],
)
def test_an_alert_of_the_prometheus_or_alertmanager_api_is_read(sent: Json) -> None:
    alert = parse_alert_document(sent)
    assert (alert.name, alert.status) == ("A", "firing")
    assert alert.starts_at is not None


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("{", "not JSON"),
        ("[]", "the list holds no alerts: none fires"),
        ("{}", "neither"),
        ("3", "neither"),
        ('{"alerts": []}', "no alerts"),
        ('{"alerts": {}}', "no alerts"),
        ('{"alerts": [3]}', r"alerts\[0\] of the webhook is not an alert"),
        ('{"alerts": [{"labels": {}}]}', "no label alertname"),
        ('{"labels": {"alertname": "A"}, "status": "maybe"}', "unknown status 'maybe'"),
        ('{"labels": {"alertname": "A"}, "startsAt": "yesterday"}', "not a timestamp"),
        ("", "the alert is empty"),
    ],
)
def test_anything_else_is_bad_input_that_says_why(text: str, said: str) -> None:
    with pytest.raises(BadInput, match=said) as raised:
        parse_alert(text)
    assert raised.value.exit_code == 2


def test_an_alert_nested_too_deeply_is_refused() -> None:
    with pytest.raises(BadInput, match="the alert is nested deeper than 200 levels"):
        parse_alert("[" * 10_000 + "]" * 10_000)


@pytest.mark.parametrize("started", [1767225600, 1767225600.0, 1767225600000, "2026-01-01T00:00:00Z"])
def test_a_start_is_read_as_text_or_as_epoch_time(started: object) -> None:
    assert parse_alert_document(one(startsAt=started)).starts_at == parse_time("2026-01-01T00:00:00Z")


@pytest.mark.parametrize("started", [True, {"at": 1}, 1e300])
def test_a_start_that_is_no_time_is_refused(started: object) -> None:
    with pytest.raises(BadInput, match=r"the alert: startsAt .* is not a timestamp"):
        parse_alert_document(one(startsAt=started))


def test_a_label_that_is_a_number_is_read() -> None:
    sent = {"labels": {"alertname": "A", "port": 8080, "paged": True}}
    assert parse_alert_document(sent).labels == {"alertname": "A", "port": "8080", "paged": "true"}


V2 = one("Slow", startsAt="2026-01-01T00:00:00.1Z", receivers=[{"name": "x"}]) | {
    "status": {"state": "active"}
}
PROMETHEUS = {
    "labels": {"alertname": "Slow"},
    "annotations": {},
    "state": "firing",
    "activeAt": "2026-01-01T00:00:00.1Z",
}


@pytest.mark.parametrize(
    "sent",
    [
        [V2],  # amtool alert -o json, and GET /api/v2/alerts of Alertmanager
        {"status": "success", "data": [V2]},  # GET /api/v1/alerts of Alertmanager before 0.27
        {"status": "success", "data": {"alerts": [PROMETHEUS]}},  # GET /api/v1/alerts of Prometheus
    ],
)
def test_a_list_of_one_alert_is_that_alert(sent: Any) -> None:
    alert = parse_alert_document(sent)
    assert (alert.name, alert.status, alert.starts_at) == (
        "Slow",
        "firing",
        parse_time("2026-01-01T00:00:00.1Z"),
    )


def test_a_list_of_several_alerts_offers_a_choice() -> None:
    sent = [
        one("Slow", pod="a"),
        one("Down") | {"labels": {"alertname": "Down", "namespace": "shop", "pod": "api-0"}},
    ]
    assert format_alert_choices(parse_alerts(json.dumps(sent))) == [
        "1 Slow firing",
        "2 Down firing pod=api-0",
    ]
    with pytest.raises(BadInput, match="the list holds 2 alerts: 1 Slow firing; 2 Down firing pod=api-0"):
        parse_alert_document(sent)


def test_a_webhook_of_grafana_is_read() -> None:
    sent = {
        "receiver": "hook",
        "status": "firing",
        "state": "alerting",
        "orgId": 1,
        "version": "1",
        "title": "[FIRING:1] PodsRestarting",
        "commonLabels": {"alertname": "PodsRestarting", "grafana_folder": "ops"},
        "commonAnnotations": {},
        "alerts": [
            one("PodsRestarting", startsAt="2026-01-01T02:00:00+02:00", values={"B": 6})
            | {"annotations": {"summary": "api-0 restarts"}}
        ],
    }
    alert = parse_alert_document(sent)
    assert (alert.name, alert.summary, alert.status) == ("PodsRestarting", "api-0 restarts", "firing")
    assert alert.starts_at == parse_time("2026-01-01T00:00:00Z")
    assert alert.members[0].labels["namespace"] == "shop"


def test_a_huge_group_is_read_and_what_was_left_out_is_said() -> None:
    resolved = [one(f"Old{number}", "resolved") for number in range(1500)]
    alert = parse_alert_document({"alerts": [*resolved, one("New")], "truncatedAlerts": 7})
    assert (alert.name, alert.status, len(alert.members)) == ("New", "firing", 1000)
    assert alert.note == "not looked at: 508 more alerts of this group"


def test_a_group_that_alertmanager_cut_says_so() -> None:
    assert (
        parse_alert_document({"alerts": [one()], "truncatedAlerts": 3}).note
        == "not looked at: 3 more alerts of this group"
    )
    assert parse_alert_document({"alerts": [one()], "truncatedAlerts": 0}).note == ""


values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=20),
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(
            st.sampled_from(["alerts", "labels", "alertname", "status", "startsAt", "x"]), inner, max_size=4
        )
    ),
    max_leaves=12,
)


@given(values)
@settings(deadline=None)
def test_no_document_brings_more_than_bad_input(document: Any) -> None:
    with suppress(BadInput):
        assert parse_alert_document(document).name


@pytest.mark.shared
def test_the_public_alerts_are_read(shared_dir: Path) -> None:
    files = sorted((shared_dir / "data" / "incidents-dev").glob("*/alert.json"))
    alerts = [parse_alert(file.read_bytes()) for file in files]
    assert len(alerts) == 7
    assert all(alert.name and alert.summary and alert.starts_at and alert.labels for alert in alerts)
