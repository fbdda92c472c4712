"""Real alerts for the scenarios that begin with one: rules in the lab's Prometheus, and an Alertmanager with the chart's token."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterator
from contextlib import contextmanager

import yaml

from evals.install.lab import NODE_IP, Lab, free_port
from evals.lab.repairs.faults import RepairLab
from evals.lab.scenarios import Scenario
from evals.prove.alerting import alertmanager

_REQUEST_RATE = 'sum by (namespace, app) (rate(http_request_duration_seconds_count{{app="gateway", {}}}[2m]))'


def name_alert(scenario: Scenario) -> str:
    """Return the name of a scenario's alert. Each line of business has a rule of its own."""
    return f"{scenario.name.title()}GatewayErrors"


@contextmanager
def run_alertmanager(laptop: Lab) -> Iterator[str]:
    """Yield the address of an Alertmanager that sends its alerts to the chat's Service."""
    token = base64.b64decode(laptop.get("secret/interlock-keys").get_text("data", "alertmanager-token"))
    chat_port = free_port()
    laptop.kit("forward.sh", "interlock/interlock-chat:8080", str(chat_port))
    with alertmanager(laptop.home, chat_port, token.decode()) as url:
        yield url


@contextmanager
def send_alerts(lab: RepairLab, laptop: Lab) -> Iterator[None]:
    """Alert Interlock for the length of the block."""
    with run_alertmanager(laptop) as url:
        port = url.rpartition(":")[2]
        laptop.kit("expose.sh", port)
        _add_rules(lab, f"{NODE_IP}:{port}")
        yield


def _add_rules(lab: RepairLab, alertmanager_address: str) -> None:
    shared = ("-n", lab.app.spec.shared)
    config_map = json.loads(lab.cluster.kubectl(*shared, "get", "configmap/prometheus", "-o=json"))
    settings = yaml.safe_load(config_map["data"]["prometheus.yml"])
    settings["rule_files"] = ["rules.yml"]
    settings["alerting"] = {"alertmanagers": [{"static_configs": [{"targets": [alertmanager_address]}]}]}
    rules = [_build_rule(scenario) for scenario in lab.scenarios if scenario.alert]
    files = {"prometheus.yml": settings, "rules.yml": {"groups": [{"name": "gateways", "rules": rules}]}}
    patch = {"data": {name: yaml.safe_dump(content) for name, content in files.items()}}
    lab.cluster.kubectl(*shared, "patch", "configmap/prometheus", "--patch", json.dumps(patch))
    lab.cluster.kubectl(*shared, "delete", "pod", "--selector=app=prometheus")
    lab.cluster.kubectl(*shared, "rollout", "status", "deployment/prometheus", "--timeout=300s")


def _build_rule(scenario: Scenario) -> dict[str, object]:
    selector = f'namespace="{scenario.name}"'
    failures = _REQUEST_RATE.format(f'{selector}, status=~"5.."')
    return {
        "alert": name_alert(scenario),
        "expr": f"{failures} / {_REQUEST_RATE.format(selector)} > 0.15",
        "for": "1m",
        "labels": {"severity": "critical"},
        "annotations": {"summary": f"more than 15 % of the requests to {scenario.service} fail"},
    }
