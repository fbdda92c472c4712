"""A pod's label may not change if an object of its namespace selects pods by that key."""

import pytest

from interlock.approvals.clusters.field_checks import require_labels_unused_by_selectors
from interlock.approvals.contract.context import ActionContext
from interlock.core.clock import SystemClock
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput, NotServed
from tests.support.gate.board import Board
from tests.support.gate.world import FixedSurroundings

POD = KubeObject({"metadata": {"namespace": "shop"}})
SELECTOR = {"matchLabels": {"app": "web"}}
POLICIES = "networkpolicies.networking.k8s.io"
CONTROLLERS = (
    "replicasets.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "jobs.batch",
    "poddisruptionbudgets.policy",
)


class OlderCluster(Board):
    def list_objects(self, resource, *args, **options):
        if resource == "daemonsets.apps" and not any(key[0] == resource for key in self.objects):
            raise NotServed(resource)
        return super().list_objects(resource, *args, **options)


@pytest.mark.parametrize(
    ("resource", "kind", "spec"),
    [
        ("services", "Service", {"selector": {"app": "web"}}),
        *((resource, "Controller", {"selector": SELECTOR}) for resource in CONTROLLERS),
        (POLICIES, "NetworkPolicy", {"podSelector": SELECTOR}),
        (POLICIES, "NetworkPolicy", {"ingress": [{"from": [{"podSelector": SELECTOR}]}]}),
    ],
)
def test_each_kind_of_selector_holds_its_own_keys(resource, kind, spec):
    context = ActionContext(SystemClock(), FixedSurroundings(), OlderCluster())
    context.cluster.put(resource, "shop", "web", kind=kind, spec=spec)
    require_labels_unused_by_selectors(POD, {"team", "matchLabels"}, context)
    with pytest.raises(BadInput, match="shop/web selects pods by app"):
        require_labels_unused_by_selectors(POD, {"team", "app"}, context)
