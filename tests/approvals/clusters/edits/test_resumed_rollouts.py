"""Resuming a rollout replaces pods, so they count toward the pod cap."""

import pytest

from interlock.approvals.contract.context import ObservedState
from interlock.approvals.registry import find_action
from tests.approvals.clusters.edits.shop import Shop, build_args


@pytest.mark.parametrize(
    ("action_name", "raw_args"),
    [
        ("rollout-resume", build_args("")),
        ("patch-object", build_args("Deployment", fields={"spec": {"paused": False}})),
    ],
)
def test_a_resumed_rollout_touches_its_pods(action_name, raw_args):
    shop = Shop()
    shop.cluster.objects["deployments.apps", "shop", "web"]["spec"]["paused"] = True
    action = find_action(action_name)
    observed = ObservedState(shop.cluster.get("deployments.apps", "web", "shop"), {})
    radius = action.compute_blast_radius(action.parse_args(raw_args), observed, shop.context)
    assert len(radius.pods) == 1
