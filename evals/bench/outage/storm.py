"""500 alerts from five rules and one cause, beside 20 alerts of another cause, which share a rule with them."""

from __future__ import annotations

import random
import time
from typing import Any

from evals.bench.changing_cluster import OTHER_WORKLOAD
from evals.prove.alerting import asked

RULES = ("HighErrorRate", "HighLatency", "ErrorBudgetBurn", "UpstreamDown", "KubePodNotReady")
ALERTS_PER_RULE, STORM_SECONDS = 100, 60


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
