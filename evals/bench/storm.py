"""500 alerts from five rules and one cause, beside 20 alerts of another cause, on a cluster of 1,000 pods.

    python -m evals run bench-storm

The API server, Slack and the model are stand-ins. The 20 alerts share their rule with 100 of the others.
"""

from __future__ import annotations

import json
import random
import sqlite3
import time
from collections import Counter
from contextlib import closing
from typing import Any

import click

from evals.bench.changing_cluster import OTHER_WORKLOAD
from evals.bench.large_service import MEMORY_LIMIT_MB, run_large_service, run_stand_in
from evals.bench.report import Figure, report
from evals.prove.alerting import asked, until
from interlock.surfaces.slack.manifest import build_app_manifest
from tests.fakes.slack_server import running_slack

RULES = ("HighErrorRate", "HighLatency", "ErrorBudgetBurn", "UpstreamDown", "KubePodNotReady")
ALERTS_PER_RULE, STORM_SECONDS = 100, 60
CHANNEL = "COPS"
_OPEN_JOBS_QUERY = (
    "SELECT 1 FROM job WHERE name LIKE 'incident:%' OR name LIKE 'post:%' OR name LIKE 'split:%'"
)


@click.command()
def main() -> None:
    """Deliver the storm within a minute, and count incidents, threads, triages and model calls."""
    with running_slack() as slack:
        slack.create_app(build_app_manifest())
        slack.add_user("UONCALL", name="oncall", email="oncall@example.com")
        slack.add_channel(CHANNEL, "UONCALL", "U0BOT")
        tokens = {
            "bot_token": slack.app.bot_token,
            "app_token": slack.app.app_token,
            "api_url": slack.api_url,
        }
        settings = {"slack": tokens, "alerts": {"channel": CHANNEL}}
        with run_stand_in(1000, "storm") as url, run_large_service(url, settings) as (service, folder):
            deliveries = build_deliveries(url)
            cpu_before = service.read_cpu_seconds()
            for alerts in deliveries:
                status, reply = service.send_request(
                    "/api/v1/alerts", {"version": "4", "status": "firing", "alerts": alerts}, "alerts"
                )
                if status != 202:
                    raise click.ClickException(f"a delivery got {status}: {reply}")
                time.sleep(STORM_SECONDS / len(deliveries))
            with closing(sqlite3.connect(next(folder.rglob("interlock.db")), timeout=60)) as database:
                until(
                    lambda: not database.execute(_OPEN_JOBS_QUERY).fetchall(),
                    900,
                )
                sizes = Counter(row[0] for row in database.execute("SELECT incident FROM incident_alert"))
                (triage_count,) = database.execute("SELECT sum(triages) FROM incident").fetchone()
            model_calls, cpu_seconds, peak = (
                len(asked(f"{url}/_stats")["model"]),
                service.read_cpu_seconds() - cpu_before,
                service.peak_mb,
            )
        thread_count = sum(
            message["channel"] == CHANNEL and message.get("thread_ts") in (None, message["ts"])
            for message in slack.messages
            if not message["text"].startswith("Merged: ")
        )
    click.echo(f"alerts in each incident: {json.dumps(sorted(sizes.values()))}")
    report([
        Figure("incidents", len(sizes), "", "2", "", sorted(sizes.values()) == [20, len(RULES) * ALERTS_PER_RULE]),
        Figure("threads", thread_count, "", "2", "", thread_count == 2),
        Figure("triages", triage_count, "", "2", "", triage_count == 2),
        Figure("model calls", model_calls, "", "", "", holds=True),
        Figure("CPU", cpu_seconds, "s", "", "", holds=True),
        Figure("peak memory", peak, "MB", f"<= {MEMORY_LIMIT_MB}", "", peak <= MEMORY_LIMIT_MB),
    ])  # fmt: skip


def build_deliveries(url: str) -> list[list[dict[str, Any]]]:
    """Return the alerts as Alertmanager groups them, by rule and namespace, in a seeded order.

    Each rule fires in namespaces of its own, so that no label ties the rules together.
    """
    pods = [
        (pod["metadata"]["namespace"], pod["metadata"]["name"])
        for pod in asked(f"{url}/api/v1/pods")["items"]
    ]
    affected_pods = [pod for pod in pods if "-api-" in pod[1] or pod[0] == "storefront"]
    namespaces = sorted({namespace for namespace, _ in affected_pods})
    alerted_pods = [(RULES[-1], pod) for pod in pods if pod[1].startswith(OTHER_WORKLOAD[1])]
    for index, rule in enumerate(RULES):
        rule_pods = [pod for pod in affected_pods if pod[0] in namespaces[index :: len(RULES)]]
        alerted_pods += [(rule, rule_pods[number % len(rule_pods)]) for number in range(ALERTS_PER_RULE)]
    groups: dict[tuple[str, str], list[dict[str, Any]]] = {}
    starts_at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 120))
    for number, (rule, (namespace, pod)) in enumerate(alerted_pods):
        labels = {"alertname": rule, "severity": "critical", "namespace": namespace, "pod": pod}
        alert = {"status": "firing", "labels": labels, "startsAt": starts_at, "fingerprint": f"{number:016x}"}
        groups.setdefault((rule, namespace), []).append(alert)
    deliveries = list(groups.values())
    random.Random(1).shuffle(deliveries)
    return deliveries
