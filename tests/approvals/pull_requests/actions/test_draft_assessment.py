"""A draft's risk, approvers and text follow from what it does to the rendered objects."""

from __future__ import annotations

import json

import pytest
import yaml

from interlock.approvals.gate.rules.checks import RetryLater
from tests.fakes.forges import KINDS
from tests.support.gate.drafts import (
    EDITABLE,
    build_manifest,
    get_need,
    list_harms,
    request_draft,
)
from tests.support.gate.git_world import FILE, MANIFEST, WEB

pytestmark = pytest.mark.system

OTHER = "apps/shop/other.yaml"
SCALED = MANIFEST.replace("replicas: 3", "replicas: 5")
PRIVILEGED = MANIFEST + "          securityContext: {privileged: true}\n"


@pytest.fixture
def world(world_with):
    return world_with(editable=EDITABLE)


@pytest.fixture
def shop_world(world_with):
    return world_with(editable=[EDITABLE[0] | {"namespace": "shop"}])


def build_application(version):
    source = {"repoURL": "https://charts.example", "chart": "postgresql", "targetRevision": version}
    spec = {"source": source, "destination": {"namespace": "payments"}}
    return build_manifest("argoproj.io/v1alpha1", "Application", {"namespace": "delivery"}, spec=spec)


def move_to_namespace(manifest, namespace):
    return manifest.replace("  name: web\n", f"  name: web\n  namespace: {namespace}\n")


CLAIM = build_manifest("v1", "PersistentVolumeClaim", spec={"resources": {"requests": {"storage": "1Gi"}}})
HARMFUL_EDITS = {
    "deleted claim": (CLAIM, None),
    "deleted namespace": (build_manifest("v1", "Namespace"), None),
    "deleted network policy": (
        build_manifest(
            "networking.k8s.io/v1", "NetworkPolicy", spec={"podSelector": {}, "policyTypes": ["Ingress"]}
        ),
        None,
    ),
    "deleted database": (build_manifest("postgresql.cnpg.io/v1", "Cluster", spec={"instances": 3}), None),
    "deleted definition": (build_manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition"), None),
    "deleted rollout": (build_manifest("argoproj.io/v1alpha1", "Rollout", spec={"replicas": 3}), None),
    "emptied selector": (
        build_manifest("v1", "Service", spec={"selector": {"app": "web"}}),
        build_manifest("v1", "Service", spec={"selector": {}}),
    ),
    "privileged container": (MANIFEST.replace("web", "api"), PRIVILEGED.replace("web", "api")),
    "cluster-admin": (
        None,
        build_manifest(
            "rbac.authorization.k8s.io/v1",
            "ClusterRoleBinding",
            roleRef={"kind": "ClusterRole", "name": "cluster-admin"},
            subjects=[{"kind": "ServiceAccount", "name": "default", "namespace": "shop"}],
        ),
    ),
    "protected namespace": (
        None,
        build_manifest("v1", "ConfigMap", {"namespace": "kube-system"}, data={"a": "b"}),
    ),
    "own object": (
        None,
        build_manifest(
            "v1", "ConfigMap", {"labels": {"app.kubernetes.io/name": "interlock"}}, data={"a": "b"}
        ),
    ),
}


@pytest.mark.parametrize(("old_text", "new_text"), HARMFUL_EDITS.values(), ids=HARMFUL_EDITS)
def test_a_harm_needs_two_people_whatever_the_policy_says(world, forge, old_text, new_text):
    world.changes(defaults={"high": {"quorum": 1}})
    if old_text:
        forge.push({OTHER: old_text})
    change = request_draft(world, forge, {OTHER: new_text})
    assert list_harms(change)
    assert get_need(change) == ("high", 2)


def build_database(labels=None, **spec):
    return build_manifest("postgresql.cnpg.io/v1", "Cluster", {"labels": labels or {}}, spec=spec)


def build_ingress(class_name, annotated_class=""):
    return build_manifest(
        "networking.k8s.io/v1",
        "Ingress",
        {"annotations": {"kubernetes.io/ingress.class": annotated_class} if annotated_class else {}},
        spec={"ingressClassName": class_name, "rules": [{"host": "shop.test"}]},
    )


@pytest.mark.parametrize(
    ("old_text", "new_text", "rules"),
    [
        (build_database(backup={"retentionPolicy": "30d"}), build_database(), ["not-judged"]),
        (None, build_database(), ["not-judged"]),
        (build_ingress("nginx"), build_ingress("edge"), ["not-judged"]),
        (build_ingress("nginx"), build_ingress("nginx", annotated_class="edge"), ["not-judged"]),
        (build_ingress("nginx", "edge"), build_ingress("edge", "nginx"), ["not-judged"]),
        (build_database({"chart": "1"}), build_database({"chart": "2"}), []),
    ],
    ids=["changed", "new", "class", "annotated class", "swapped classes", "labels"],
)
def test_what_no_rule_can_rate_needs_two_people(world, forge, old_text, new_text, rules):
    if old_text:
        forge.push({OTHER: old_text})
    change = request_draft(world, forge, {OTHER: new_text})
    assert [harm.rule for harm in list_harms(change)] == rules
    assert get_need(change) == (("high", 2) if rules else ("medium", 1))


def test_a_harmless_draft_needs_one_person_and_its_text_says_so(world, forge):
    change = request_draft(world, forge, {FILE: SCALED})
    assert get_need(change) == ("medium", 1)
    world.carry_out(change)
    assert "no rule objects" in forge.pulls[0].text.splitlines()[0]


@pytest.mark.parametrize("kind", KINDS)
def test_the_worst_finding_leads_the_pull_request_however_long_the_draft_is(world, forge):
    forge.push({OTHER: CLAIM})
    settings = {f"SETTING_{number}": "a few words " * 15 for number in range(60)}
    new_texts = {
        "apps/shop/a.yaml": build_manifest("v1", "ConfigMap", data=settings),
        FILE: PRIVILEGED,
        OTHER: None,
    }
    change = request_draft(world, forge, new_texts)
    assert [harm.rule for harm in list_harms(change)] == ["data-lost", "privileged"]
    assert world.carry_out(change).state == "SUCCEEDED"
    heading, _, first_line = forge.pulls[0].text.splitlines()[:3]
    assert (heading, first_line) == (
        "Findings (verdict: stop):",
        f"- {list_harms(change)[0].format_sentence()}",
    )


def test_the_pull_request_of_one_value_leads_with_its_harm(world, forge):
    assert world.carry_out(world.ask("scale", WEB | {"replicas": 0})).state == "SUCCEEDED"
    assert forge.pulls[0].text.startswith("Findings (verdict: ")


@pytest.mark.parametrize("action", ["pull-request", "pull-request-draft"])
def test_a_draft_meets_the_quorum_of_the_namespace_that_it_changes(shop_world, forge, action):
    shop_world.changes(
        rules=[{"name": "three", "actions": [action], "namespaces": ["payments"], "quorum": 3}]
    )
    assert get_need(request_draft(shop_world, forge, {FILE: SCALED}, namespace="shop")) == ("medium", 1)
    forge.push({FILE: move_to_namespace(MANIFEST, "payments")})
    change = request_draft(shop_world, forge, {FILE: move_to_namespace(SCALED, "payments")}, namespace="shop")
    assert get_need(change) == ("medium", 3)


@pytest.mark.parametrize(
    ("old_text", "new_text"),
    [
        (None, build_manifest("v1", "ConfigMap", {"namespace": "payments"})),
        (None, build_manifest("scheduling.k8s.io/v1", "PriorityClass", value=1)),
        (build_application("11.0.0"), build_application("16.0.0")),
    ],
    ids=["object", "cluster-scoped object", "destination"],
)
def test_the_freeze_of_another_namespace_stops_a_draft_that_reaches_it(shop_world, forge, old_text, new_text):
    window = {"since": "2000-01-01", "until": "2100-01-01", "zone": "UTC"}
    shop_world.changes(freezes=[{"name": "closing", "namespaces": ["payments"], "dated": [window]}])
    if old_text:
        forge.push({OTHER: old_text})
    own_change = request_draft(shop_world, forge, {FILE: SCALED}, namespace="shop")
    assert shop_world.carry_out(own_change).state == "SUCCEEDED"
    change = request_draft(shop_world, forge, {OTHER: new_text}, namespace="shop")
    with pytest.raises(RetryLater, match="closing freezes"):
        shop_world.carry_out(change)


@pytest.mark.parametrize("new_text", [build_application("16.0.0"), None], ids=["upgraded", "deleted"])
def test_a_chart_that_is_not_rendered_needs_two_people(world, forge, new_text):
    forge.push({OTHER: build_application("11.0.0")})
    assert get_need(request_draft(world, forge, {OTHER: new_text})) == ("high", 2)


def test_a_manifest_that_nothing_renders_is_assessed_as_it_is_written(world, forge):
    forge.push({"apps/by-hand/claim.json": json.dumps(yaml.safe_load(CLAIM))})
    change = request_draft(world, forge, {"apps/by-hand/claim.json": None})
    assert [harm.rule for harm in list_harms(change)] == ["data-lost"]


def test_an_object_that_moves_to_another_folder_is_not_deleted(world, forge):
    forge.push({OTHER: CLAIM})
    change = request_draft(world, forge, {OTHER: None, "apps/storage/claim.yaml": CLAIM})
    assert get_need(change) == ("medium", 1)


def test_a_hidden_value_in_a_judged_field_is_a_gap(world, forge):
    hidden_text = MANIFEST.replace("registry.example/web:1.5", "ENC[AES256_GCM,data:a]")
    change = request_draft(world, forge, {FILE: hidden_text})
    assert any("image of Deployment web: a value is unknown" in gap for gap in change.card.preview.gaps)


def test_markup_that_the_diff_would_leave_out_is_refused(world, forge):
    forge.push({"apps/shop/index.html": "<p>Back soon</p>\n"})
    new_texts = {"apps/shop/index.html": '<p>Back at noon<script src="a.js"></script></p>\n'}
    assert "every changed byte" in request_draft(world, forge, new_texts).note


@pytest.mark.parametrize(
    ("annotations", "need"),
    [
        ({"helm.sh/resource-policy": "keep"}, ("high", 2)),
        ({"kustomize.toolkit.fluxcd.io/prune": "disabled"}, ("medium", 1)),
    ],
)
def test_flux_keeps_only_a_claim_with_its_own_annotation(world, forge, annotations, need):
    spec = {
        "path": "./apps/shop",
        "prune": True,
        "sourceRef": {"kind": "GitRepository", "name": "flux-system"},
    }
    forge.push(
        {
            "clusters/prod/shop.yaml": build_manifest(
                "kustomize.toolkit.fluxcd.io/v1", "Kustomization", spec=spec
            ),
            OTHER: build_manifest("v1", "PersistentVolumeClaim", {"annotations": annotations}),
        }
    )
    assert get_need(request_draft(world, forge, {OTHER: None})) == need


def test_a_second_declaration_of_an_object_is_assessed_and_is_a_gap(world, forge):
    change = request_draft(world, forge, {FILE: f"{PRIVILEGED}---\n{MANIFEST}"})
    assert [harm.rule for harm in list_harms(change)] == ["privileged"]
    assert "declares it 2 times" in " ".join(change.card.preview.gaps)


def test_an_unchanged_duplicate_is_no_gap(world, forge):
    forge.push({OTHER: f"{CLAIM}---\n{CLAIM}"})
    assert get_need(request_draft(world, forge, {FILE: SCALED})) == ("medium", 1)


def test_a_removed_route_is_named(world, forge):
    def build_ingress(*paths):
        entries = [
            {"path": path, "backend": {"service": {"name": "web", "port": {"number": 80}}}} for path in paths
        ]
        return build_manifest(
            "networking.k8s.io/v1", "Ingress", spec={"rules": [{"http": {"paths": entries}}]}
        )

    forge.push({OTHER: build_ingress("/", "/old")})
    change = request_draft(world, forge, {OTHER: build_ingress("/")})
    assert get_need(change) == ("medium", 1)
    assert change.card.findings[0].text == "Removes the route */old to the Service web:80."


def test_a_grant_to_a_masked_address_leads_and_states_no_guessed_namespace(world, forge):
    binding = build_manifest(
        "rbac.authorization.k8s.io/v1",
        "RoleBinding",
        roleRef={"kind": "ClusterRole", "name": "view"},
        subjects=[{"kind": "User", "name": "jane.doe@acme.io"}],
    )
    forge.push({OTHER: binding})
    change = request_draft(world, forge, {OTHER: binding.replace("view", "admin").replace("ledger", "other")})
    assert list_harms(change)[0].text.startswith(
        "Grants the role admin in the namespace where it is deployed to the User <email"
    )


def test_naming_an_unknown_namespace_is_a_doubt_and_no_deletion(world, forge):
    change = request_draft(world, forge, {FILE: move_to_namespace(MANIFEST, "shop")})
    assert list_harms(change) == []
    assert "whether Deployment web moves to another namespace" in " ".join(change.card.preview.gaps)


@pytest.mark.parametrize("line", ["namespace: payments\n", "", "namespace: shop\n"])
@pytest.mark.parametrize("resource", ["https://git.example/x/y//z?ref=v1", "missing.yaml"])
def test_an_overlay_that_cannot_be_rendered_meets_the_rules_of_all_namespaces(
    shop_world, forge, line, resource
):
    path = "apps/remote/kustomization.yaml"
    overlay = f"{line}resources: ['{resource}']\nreplicas: [{{name: api, count: 3}}]\n"
    shop_world.changes(rules=[{"name": "three", "namespaces": ["payments"], "quorum": 3}])
    forge.push({path: overlay})
    change = request_draft(
        shop_world, forge, {path: overlay.replace("count: 3", "count: 0")}, namespace="shop"
    )
    assert get_need(change) == ("high", 3)
