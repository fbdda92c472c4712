"""The card counts the pods that a rollout may take down as Kubernetes' controllers do."""

import pytest

from tests.approvals.tasks.gate import build_step

NONE_UNAVAILABLE = "a ready pod ends only after its replacement is ready"


@pytest.mark.parametrize(
    ("kind", "replicas", "rolling_update", "expected_note"),
    [
        ("Deployment", 1, {}, NONE_UNAVAILABLE),
        ("Deployment", 7, {"maxUnavailable": "25%"}, "at most 1 pod unavailable"),
        ("Deployment", 1, {"maxUnavailable": "25%", "maxSurge": 0}, "at most 1 pod unavailable"),
        ("Deployment", 3, {"maxUnavailable": 0, "maxSurge": "1%"}, NONE_UNAVAILABLE),
        ("StatefulSet", 7, {"maxUnavailable": "25%"}, "at most 1 pod unavailable"),
        ("StatefulSet", 2, {"maxUnavailable": "25%"}, "at most 1 pod unavailable"),
        ("DaemonSet", 7, {"maxUnavailable": "25%"}, "at most 2 pods unavailable"),
    ],
)
def test_a_percentage_is_rounded_by_the_kind(gate, kind, replicas, rolling_update, expected_note):
    spec = gate.board.workload("cart", replicas=replicas)["spec"]
    strategy_key = "strategy" if kind == "Deployment" else "updateStrategy"
    spec[strategy_key] = {"type": "RollingUpdate", "rollingUpdate": rolling_update}
    gate.board.put(f"{kind.lower()}s.apps", "shop", "cart", kind=kind, spec=spec)
    change = gate.request_action(build_step("rollout-restart", kind=kind, name="cart"))
    assert any(line.startswith(expected_note) for line in change.card.radius), change.card.radius
