"""The application of the proof, with its runbook and its alert. Its state is read without Interlock."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

from evals.install.lab import Lab, free_port
from evals.lab.repairs.alerting import run_alertmanager

SHOP = "store"
ALERT = "CheckoutErrors"
ERRORS_QUERY = "increase(checkout_errors_total[20s])"
RUNBOOK_MEMORY = "224Mi"
"""No revision had this limit, so only the runbook can be its source."""
RUNBOOK = f"""\
# {ALERT}: orders fail at the checkout

1. Count the failed orders in the log of checkout.
2. If prices is killed for memory, set its memory limit to {RUNBOOK_MEMORY}.
"""
PRICES_MANIFEST = Path(__file__).with_name("prices.yaml")


def deploy_shop(lab: Lab) -> None:
    lab.kubectl("create", "namespace", SHOP)
    lab.kubectl("-n", SHOP, "apply", "-f", str(PRICES_MANIFEST.parent))
    lab.kubectl("-n", SHOP, "rollout", "status", "deployment", "--timeout=300s")


def break_shop(lab: Lab) -> None:
    lab.kubectl("-n", SHOP, "set", "resources", "deployment/prices", "--limits=memory=48Mi")


def read_memory_limit(lab: Lab) -> str:
    deployment = lab.get("-n", SHOP, "deployment/prices")
    [container] = deployment.get_children("spec", "template", "spec", "containers")
    return container.get_text("resources", "limits", "memory")


def count_failed_orders(lab: Lab, end: datetime) -> int:
    log = lab.kubectl("-n", SHOP, "logs", "deployment/checkout", "--timestamps")
    timestamps = [line.split()[0] for line in log.splitlines() if "order failed" in line]
    return sum(datetime.fromisoformat(timestamp) < end for timestamp in timestamps)


def is_shop_healthy(lab: Lab) -> bool:
    log = lab.kubectl("-n", SHOP, "logs", "deployment/checkout", "--since=60s")
    return "order placed" in log and "order failed" not in log


@contextmanager
def send_alerts(lab: Lab, prometheus_port: int) -> Iterator[None]:
    """Run Prometheus and Alertmanager, which alert while the checkout's errors grow."""
    checkout_port = free_port()
    lab.kit("forward.sh", f"{SHOP}/checkout:8000", str(checkout_port))
    rule = {
        "alert": ALERT,
        "expr": f"{ERRORS_QUERY} > 0",
        "for": "15s",
        "labels": {"severity": "critical", "namespace": SHOP, "deployment": "checkout"},
        "annotations": {"summary": "orders fail at the checkout"},
    }
    rules = {"groups": [{"name": SHOP, "rules": [rule]}]}
    (lab.home / "rules.yml").write_text(json.dumps(rules), encoding="utf-8")
    with run_alertmanager(lab) as url:
        settings = {
            "global": {"scrape_interval": "3s", "evaluation_interval": "3s"},
            "rule_files": ["rules.yml"],
            "scrape_configs": [
                {"job_name": "checkout", "static_configs": [{"targets": [f"127.0.0.1:{checkout_port}"]}]}
            ],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [url.removeprefix("http://")]}]}]},
        }
        with run_prometheus(lab, prometheus_port, settings):
            yield


@contextmanager
def run_prometheus(lab: Lab, port: int, settings: Mapping[str, object]) -> Iterator[None]:
    (lab.home / "prometheus.yml").write_text(json.dumps(settings), encoding="utf-8")
    options = [
        "--config.file=prometheus.yml",
        "--storage.tsdb.path=metrics",
        f"--web.listen-address=127.0.0.1:{port}",
    ]
    with lab.background(["prometheus", *options], lab.home / "prometheus.log"):
        yield
