"""Bodies as Alertmanager, Grafana, PagerDuty, Datadog and SNS write them (`senders/`, made after public bug reports)."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from evals.runner import opened
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.settings import AlertMapping
from interlock.agent.intake.alerts.alert import Alert, parse_alert_document
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.surfaces.alerts.payloads import parse_webhook_alerts
from tests.agent.incidents.conftest import DEMO
from tests.fakes.http_service import Reply, Request, served
from tests.support.database.migrated import migrated
from tests.support.incidents import AS_JSON, read_payload

SENDER = Principal("svc:sender", kind="service")


@pytest.fixture(scope="module")
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runtime]:
    folder = tmp_path_factory.mktemp("senders")
    migrated(folder / "state")
    with opened(folder, DEMO) as runtime:
        yield runtime


@pytest.mark.matrix
@pytest.mark.system
@pytest.mark.xdist_group("real-senders")
@pytest.mark.parametrize(
    ("name", "first"),
    [
        (
            "unrelated-cert",
            "I cannot tell: nothing that I can read explains the alert CertificateExpiresSoon",
        ),
        ("grafana-test", "The alert TestAlert is a test notification"),
        ("grafana-nodata", "The alert DatasourceNoData says that the rule “Checkout error rate” got no data"),
        ("exported-namespace", "feature-store (ml-platform) is killed for memory"),
        ("pagerduty", "checkout-api fails because feature-store"),
    ],
    ids=["unrelated-cert", "grafana-test", "grafana-nodata", "exported-namespace", "pagerduty"],
)
def test_a_triage_is_about_the_alert(demo: Runtime, name: str, first: str) -> None:
    events = demo.ask(Question("", demo.principal, alert=parse_alert_document(read_payload(name))))
    brief = next(str(event.answer.brief) for event in events if isinstance(event, AnswerEvent))
    assert first in brief.partition(". ")[0]
    if "feature-store" not in first:
        assert "The checks find problems in feature-store" in brief and "roll back" not in brief


def test_a_member_that_cannot_be_read_is_counted() -> None:
    broken = read_payload("one-without-name")
    broken["alerts"][1]["startsAt"] = "yesterday"
    group = parse_alert_document(broken)
    assert (len(group.members), group.note) == (1, "not looked at: 1 more alerts of this group")


def test_a_path_leads_into_tags_and_into_json_in_a_text() -> None:
    datadog = AlertMapping(name="title", labels={"namespace": "tags.namespace"})
    listed = {**read_payload("datadog"), "tags": ["env:prod", "namespace:checkout"]}
    assert [
        parse_webhook_alerts(each, datadog)[0].labels["namespace"]
        for each in (read_payload("datadog"), listed)
    ] == ["checkout"] * 2
    (alarm,) = parse_webhook_alerts(
        read_payload("sns"), AlertMapping(name="Message.AlarmName", starts_at="Message.StateChangeTime")
    )
    assert (alarm.name, str(alarm.starts_at)) == ("checkout-api-5xx", "2026-11-19 02:55:10+00:00")


TEXT = "Labels:\n - alertname = Errors\n - namespace = checkout\n - pod = {}\nAnnotations:\n - summary = it fails\nSource: x\n"


@pytest.mark.parametrize(
    ("firing", "key", "namespace"),
    [
        (TEXT.format("a") + TEXT.format("b"), "right", "checkout"),
        (AS_JSON, "right", "checkout"),
        (json.dumps(AS_JSON), "right", "checkout"),
        (AS_JSON, "wrong", ""),
    ],
    ids=["text", "list", "json in a text", "wrong key"],
)
def test_the_labels_of_a_pagerduty_incident_come_from_its_api(
    tmp_path: Path, firing: Any, key: str, namespace: str
) -> None:
    def api(request: Request) -> Reply:
        if request.headers.get("authorization") != "Token token=right":
            return Reply(401)
        alerts = [{"severity": "critical", "body": {"type": "alert_body", "details": {"firing": firing}}}]
        return (
            Reply.of({"alerts": alerts}) if request.path == "/incidents/Q1AB2CD3EF4GH5/alerts" else Reply(404)
        )

    with served(api) as url:
        settings = Settings({"alerts": {"pagerduty": {"url": url, "secret_variable": "KEY"}}})
        folders = {"state_dir": migrated(tmp_path / "state"), "cache_dir": tmp_path}
        with open_runtime(settings, principal=SENDER, environment={"KEY": key}, **folders) as runtime:
            alert: Alert = parse_webhook_alerts(
                read_payload("pagerduty"), None, IncidentClient(runtime).fetch_pagerduty_labels
            )[0]
    assert (alert.label("namespace"), alert.label("severity"), alert.label("pod")) == (
        namespace,
        "critical",
        "",
    )
