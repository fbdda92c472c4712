"""Records the demo in one run: the incident `wisteria`, its alert, and what follows the rollback.

Usage: python -m evals.lab.demo_recording --cache /var/tmp/lab NEW_FOLDER
Copy the folders `incident` and `recovery` and the file `fix.json` to `replay/demo/recording/`.
"""

from __future__ import annotations

import json
import time
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import click

from evals.lab.cluster import Cluster, ClusterOptions, open_cluster, report
from evals.lab.deploy import deployed, inject_faults
from evals.lab.recording import record_cluster
from evals.lab.scenarios import App, Command, LabError, SourceEdit, load_app

_NAMESPACE = "wisteria"
_HEALTHY_SECONDS = 270
_FAULTY_SECONDS = 200
_RECOVERY_SECONDS = 330
_IMAGE = "registry.example.com/payments/services"
_ALERT_RULE = """\
data:
  rules.yml: |
    groups:
      - name: payments
        rules:
          - alert: PaymentsDeclined
            expr: |
              sum by (namespace, app) (rate(outcomes_total{operation="payment", outcome="declined_issuer"}[1m]))
                / sum by (namespace, app) (rate(outcomes_total{operation="payment"}[1m])) > 0.5
            for: 1m
            labels: {severity: critical, deployment: "{{ $labels.app }}"}
            annotations:
              summary: "Most payments in {{ $labels.namespace }} are declined"
              description: "{{ $labels.app }} declined {{ $value | humanizePercentage }} of payments in the last minute."
"""
_PROMETHEUS_EDITS = (
    SourceEdit(file="prometheus.yaml", old="data:\n", new=_ALERT_RULE),
    SourceEdit(
        file="prometheus.yaml",
        old="global: {scrape_interval: 30s}",
        new="global: {scrape_interval: 15s, evaluation_interval: 15s}\n    rule_files: [rules.yml]",
    ),
)
_READ_ALERTS = "import urllib.request as http; print(http.urlopen('http://prometheus:9090/api/v1/alerts').read().decode())"


@click.command()
@click.argument("folder", type=click.Path(path_type=Path))
@click.option(
    "--cache", type=click.Path(file_okay=False, path_type=Path), help="Keep programs and images here."
)
def main(folder: Path, cache: Path | None) -> None:
    """Break the payments of wisteria, record them, roll the acquirer back, and record the recovery."""
    folder.mkdir(parents=True)
    app = _build_demo_app()
    scenarios = app.select([_NAMESPACE])
    with open_cluster(app, ClusterOptions(cache=cache)) as cluster, deployed(cluster, app, scenarios):
        inject_faults(cluster, scenarios)
        time.sleep(_FAULTY_SECONDS)
        _record_incident(cluster, folder / "incident")
        _record_recovery(cluster, folder)


def _build_demo_app() -> App:
    """Return the payments application with only the parts that this incident needs, and an alert rule."""
    app = load_app("payments")
    platform_parts = (
        "access",
        "postgres",
        "pgbouncer",
        "redis",
        "rabbitmq",
        "jaeger",
        "prometheus",
        "webhooks",
    )
    platform = app.scenarios["platform"].model_copy(
        update={"parts": platform_parts, "manifest_edits": _PROMETHEUS_EDITS}
    )
    releases = {
        "routine": (_build_release_step("arcades-scoring", "scoring", "3.4.1"),),
        "fault": (_build_release_step("acquirer", "acquirer", "3.6.0"),),
    }
    wisteria = app.scenarios[_NAMESPACE].model_copy(update=releases)
    # Prometheus starts last, so that it never logs a refusal while its RoleBindings are new.
    stages = [tuple(part for part in stage if part != "prometheus") for stage in app.spec.stages]
    spec = app.spec.model_copy(
        update={"stages": (*stages, ("prometheus",)), "healthy_seconds": _HEALTHY_SECONDS}
    )
    return replace(app, spec=spec, scenarios={"platform": platform, _NAMESPACE: wisteria})


def _build_release_step(deployment: str, container: str, tag: str) -> Command:
    return Command(
        kubectl=f"set image deployment/{deployment} {container}={_IMAGE}:{tag} --field-manager=deploy-pipeline"
    )


def _record_incident(cluster: Cluster, folder: Path) -> None:
    alerts = _list_firing_alerts(cluster)
    _record_namespaces(cluster, folder)
    if not alerts:
        raise LabError("the alert does not fire: read the log of Prometheus in the recording")
    webhook_alerts = [
        {
            "status": "firing",
            "labels": alert["labels"],
            "annotations": alert["annotations"],
            "startsAt": alert["activeAt"],
        }
        for alert in alerts
    ]
    _write_json(folder / "alert.json", {"version": "4", "status": "firing", "alerts": webhook_alerts})
    with (folder / "replay.yaml").open("a", encoding="utf-8") as manifest:
        manifest.write(f"alert: alert.json\nquestion: why are all payments in {_NAMESPACE} declined?\n")


def _record_recovery(cluster: Cluster, folder: Path) -> None:
    report("rolling the acquirer back")
    fixed_at = datetime.now(UTC)
    cluster.kubectl("-n", _NAMESPACE, "rollout", "undo", "deployment/acquirer")
    deadline = time.monotonic() + _RECOVERY_SECONDS
    while _list_firing_alerts(cluster):
        if time.monotonic() > deadline:
            raise LabError("the alert still fires after the rollback")
        time.sleep(10)
    resolved_at = datetime.now(UTC)
    time.sleep(max(0, deadline - time.monotonic()))
    _record_namespaces(cluster, folder / "recovery")
    fix = {
        "namespace": _NAMESPACE,
        "deployment": "acquirer",
        "fixed_at": f"{fixed_at:%Y-%m-%dT%H:%M:%SZ}",
        "alert_resolved_at": f"{resolved_at:%Y-%m-%dT%H:%M:%SZ}",
    }
    _write_json(folder / "fix.json", fix)


def _record_namespaces(cluster: Cluster, folder: Path) -> None:
    record_cluster(cluster, folder, [f"--namespace={_NAMESPACE}", "--namespace=platform"])


def _list_firing_alerts(cluster: Cluster) -> list[dict[str, Any]]:
    command = ["exec", "deployment/webhook-relay", "--", "python3", "-c", _READ_ALERTS]
    response = json.loads(cluster.kubectl("-n", "platform", *command))
    return [alert for alert in response["data"]["alerts"] if alert["state"] == "firing"]


def _write_json(path: Path, document: object) -> None:
    path.write_text(json.dumps(document, indent=2) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
