"""An alert is triaged on the cluster that it names, by name or alias, and never on another."""

from __future__ import annotations

from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

import pytest

import interlock
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.incidents.jobs import INCIDENT_JOB_KIND
from interlock.agent.incidents.triage import IncidentTriage
from interlock.agent.incidents.worker import IncidentWorker
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import open_runtime
from interlock.core.clock import SystemClock
from interlock.core.errors import UnknownName
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.support.installation import copy_installation

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"


@pytest.fixture
def open_clusters(tmp_path, cache):
    with ExitStack() as stack:
        url = stack.enter_context(create_replay_server(Replay.load(DEMO))).url

        def open_named(named):
            clusters = {"named": {name: {"url": url, **cluster} for name, cluster in named.items()}}
            runtime = open_runtime(
                Settings({"clusters": clusters}),
                principal=Principal("local:ana"),
                state_dir=copy_installation(tmp_path / "state"),
                cache_dir=cache,
                environment={},
            )
            return stack.enter_context(runtime)

        yield open_named


def build_alert(**labels):
    labels |= {"alertname": "CheckoutDown", "namespace": "checkout", "severity": "critical"}
    return Alert("CheckoutDown", "firing", labels=labels)


def receive_alert(runtime, alert):
    client = IncidentClient(runtime)
    (incident_id,) = client.receive_alerts([alert], runtime.principal).incidents
    return client.incidents.get(incident_id)


def triage_incident(runtime, incident):
    client = IncidentClient(runtime)
    with runtime.store.write() as connection:
        JobQueue(runtime.store, SystemClock(), "test").schedule_job(
            connection, f"{INCIDENT_JOB_KIND}:{incident.id}", datetime(2020, 1, 1, tzinfo=UTC)
        )
    triage = IncidentTriage(runtime, client.incidents, client.settings)
    assert IncidentWorker(client.incidents, triage, None).run_next_due_job()
    return client.incidents.get(incident.id)


@pytest.mark.parametrize("names", [["prod-eu"], ["prod-eu", "prod-us"]])
def test_an_alert_of_an_unknown_cluster_is_not_triaged(open_clusters, names):
    runtime = open_clusters({name: {} for name in names})
    alert = build_alert(cluster="aks-prod-us-01")
    with pytest.raises(UnknownName, match="aks-prod-us-01"):
        list(runtime.triage(alert))
    incident = triage_incident(runtime, receive_alert(runtime, alert))
    assert incident.cluster == "aks-prod-us-01"
    assert "aliases" in incident.problem


def test_an_incident_of_a_cluster_that_was_removed_is_not_triaged_on_the_default(open_clusters):
    incident = receive_alert(open_clusters({"staging": {}}), build_alert())
    assert "staging" in triage_incident(open_clusters({"prod-eu": {}}), incident).problem


@pytest.mark.parametrize(
    ("labels", "cluster"),
    [
        ({}, "prod-eu"),
        ({"cluster": "prod-us"}, "prod-us"),
        ({"cluster": "aks-prod-us-01"}, "prod-us"),
        ({"cluster": "aks-prod-us-99"}, "prod-eu"),
        ({"cluster": "redis-main", "kube_cluster": "prod-us"}, "prod-us"),
        ({"cluster": "aks-prod-us-blue"}, "aks-prod-us-blue"),
    ],
)
def test_a_name_goes_before_an_alias_and_an_ambiguous_alias_names_nothing(open_clusters, labels, cluster):
    named = {"prod-eu": {"aliases": ["aks-prod-us-99", "*-blue"]}, "prod-us": {"aliases": ["aks-prod-us-*"]}}
    assert receive_alert(open_clusters(named), build_alert(**labels)).cluster == cluster
