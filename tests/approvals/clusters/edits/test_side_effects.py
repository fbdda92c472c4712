"""A preview shows what new pod labels open, and which files end with a pod."""

import pytest

from interlock.approvals.gate.rules.night_gate import judge_night_effect
from interlock.core.errors import BadInput
from tests.approvals.clusters.edits.shop import Shop, build_args

ACCESS_LABELS = {"db-access": "true"}
PEER = {"podSelector": {"matchLabels": ACCESS_LABELS}}


def add_policy(shop, namespace, **rules):
    spec = {"podSelector": {"matchLabels": {"app": "db"}}, **rules}
    shop.cluster.put(
        "networkpolicies.networking.k8s.io",
        namespace,
        "db",
        apiVersion="networking.k8s.io/v1",
        kind="NetworkPolicy",
        spec=spec,
    )


def judge_rollback_to_access_labels(shop):
    old_revision = shop.cluster.objects["replicasets.apps", "shop", "web-1"]
    old_revision["spec"]["template"]["metadata"]["labels"] = {"app": "web", **ACCESS_LABELS}
    return judge_night_effect(shop.preview_action("rollout-undo", build_args("Deployment", revision=1)))


@pytest.mark.parametrize("rules", [{"ingress": [{"from": [PEER]}]}, {"egress": [{"to": [PEER]}]}])
def test_a_pod_label_that_a_policys_rule_selects_is_refused(rules):
    shop = Shop()
    add_policy(shop, "shop", **rules)
    with pytest.raises(BadInput, match="selects pods by db-access"):
        shop.preview_action("label", build_args("Pod", labels=ACCESS_LABELS))


def test_the_night_rule_covers_no_label_of_a_pod():
    preview = Shop().preview_action("label", build_args("Pod", labels=ACCESS_LABELS))
    assert judge_night_effect(preview) == "has-gaps"


@pytest.mark.parametrize(
    ("namespace", "peer", "effect"),
    [
        ("shop", PEER, "grants-right"),
        ("bank", {**PEER, "namespaceSelector": {}}, "grants-right"),
        ("bank", PEER, "harmless"),
        ("shop", {"podSelector": {"matchLabels": {"app": "web"}}}, "harmless"),
    ],
)
def test_a_rollback_grants_a_right_if_a_policy_allows_only_its_new_labels(namespace, peer, effect):
    shop = Shop()
    add_policy(shop, namespace, ingress=[{"from": [peer]}])
    assert judge_rollback_to_access_labels(shop) == effect


def test_a_rollback_grants_a_right_if_a_load_balancer_selects_its_new_labels():
    shop = Shop()
    shop.get_object("Service")["spec"] |= {"type": "LoadBalancer", "selector": ACCESS_LABELS}
    assert judge_rollback_to_access_labels(shop) == "grants-right"


def test_a_restart_names_the_empty_dirs_on_disk_and_stays_harmless():
    shop = Shop()
    volumes = [{"name": "data", "emptyDir": {}}, {"name": "shm", "emptyDir": {"medium": "Memory"}}]
    shop.get_object("Pod")["spec"] = {"volumes": volumes}
    preview = shop.preview_action("rollout-restart", build_args("Deployment"))
    assert "a pod that ends loses the files in its emptyDir: data" in preview.radius.notes
    assert judge_night_effect(preview) == "harmless"
