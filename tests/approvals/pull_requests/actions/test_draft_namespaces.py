"""A draft counts for all namespaces unless those of everything that it may change in a cluster are known."""

from __future__ import annotations

import json

import pytest
import yaml

from interlock.approvals.gate.rules.checks import RetryLater
from tests.fakes.forges import REPOSITORY
from tests.support.gate.drafts import EDITABLE, build_manifest, get_need, request_draft

pytestmark = pytest.mark.sandbox
OVERLAY = "apps/a/kustomization.yaml"
MAIN = "apps/prod/main.tf"
VARIABLES = "apps/prod/terraform.tfvars"
REMOTE_BASE = "'https://git.example/x/y//z?ref=v1'"
REMOTE_OVERLAY = f"resources: [{REMOTE_BASE}]\ncommonAnnotations: {{mode: slow}}\n"
CHART = "apiVersion: v2\nname: c\nversion: 1.0.0\n"
SUBCHART = "dependencies: [{name: redis, version: 1.0.0, repository: 'https://charts.example'}]\n"
WINDOW = {"since": "2000-01-01", "until": "2100-01-01", "zone": "UTC"}
FREEZE = {"name": "closing", "namespaces": ["payments"], "dated": [WINDOW]}
QUEUE = 'resource "aws_sqs_queue" "a" {\n  tags = { mode = "slow" }\n}\n'


def build_config_map(namespace, mode="slow"):
    return build_manifest("v1", "ConfigMap", {"namespace": namespace}, data={"mode": mode})


def build_application(path, namespace):
    source = {"repoURL": f"http://git.example/{REPOSITORY}.git", "path": path, "targetRevision": "HEAD"}
    spec = {"source": source, "destination": {"namespace": namespace}}
    return build_manifest("argoproj.io/v1alpha1", "Application", {"namespace": "argocd"}, spec=spec)


def build_resource(namespace, mode='"slow"'):
    metadata = f'metadata {{\n    namespace = "{namespace}"\n  }}'
    return f'resource "kubernetes_config_map" "a" {{\n  {metadata}\n  data = {{ mode = {mode} }}\n}}\n'


def build_kubectl_resource(manifest):
    return f'resource "kubectl_manifest" "a" {{\n  yaml_body = <<YAML\n{manifest}YAML\n}}\n'


def build_module(mode='"slow"'):
    return f'module "api" {{\n  source = "acme/app/kubernetes"\n  namespace = "shop"\n  mode = {mode}\n}}\n'


# Each draft replaces `slow` by `fast`.
REACHING_TREES = {
    "remote overlay that Argo CD deploys": {
        OVERLAY: f"namespace: payments\n{REMOTE_OVERLAY}",
        "argo/a.yaml": build_application("apps/a", "shop"),
    },
    "remote base beside a local one": {
        OVERLAY: REMOTE_OVERLAY.replace("[", "[../base, "),
        "apps/base/kustomization.yaml": "namespace: shop\nresources: [map.yaml]\n",
        "apps/base/map.yaml": build_config_map("shop", "even"),
    },
    "missing subchart": {
        "apps/c/Chart.yaml": CHART + SUBCHART,
        "apps/c/values.yaml": "mode: slow\n",
        "apps/c/templates/map.yaml": build_config_map("payments", "{{ .Values.mode }}"),
    },
    "unset required value": {
        "apps/c/Chart.yaml": CHART,
        "apps/c/values.yaml": "mode: slow\n",
        "apps/c/templates/map.yaml": build_config_map("payments", '{{ required "tag" .Values.tag }}'),
    },
    "Jsonnet": {
        "apps/j/main.jsonnet": "{kind: 'ConfigMap', data: {mode: 'slow'}}\n",
        "argo/a.yaml": build_application("apps/j", "payments"),
    },
    "unknown format": {"apps/j/main.cue": 'mode: "slow"\n'},
    "kubectl manifest": {MAIN: build_kubectl_resource(build_config_map("payments"))},
    "kubectl manifest that deploys": {MAIN: build_kubectl_resource(build_application("slow", "payments"))},
    "namespace resource": {
        MAIN: 'resource "kubernetes_namespace" "a" {\n  metadata {\n    labels = { mode = "slow" }\n  }\n}\n'
    },
    "cluster role": {
        MAIN: 'resource "kubernetes_cluster_role" "a" {\n  rule {\n    resources = ["slow"]\n  }\n}\n'
    },
    "remote module": {MAIN: build_module()},
    "Helm release": {MAIN: 'resource "helm_release" "a" {\n  namespace = "shop"\n  values = ["slow"]\n}\n'},
    "provider": {
        MAIN: 'provider "kubernetes" {\n  config_context = "slow"\n}\n' + build_resource("shop", "1")
    },
    "variable inside an unknown value": {
        MAIN: 'variable "mode" {}\nlocals {\n  text = jsonencode([var.mode, aws_sqs_queue.a.id])\n}\n'
        + QUEUE.replace("slow", "even")
        + build_resource("payments", "sha1(local.text)"),
        VARIABLES: 'mode = "slow"\n',
    },
    "root that cannot be evaluated": {MAIN: build_resource("payments"), "apps/prod/more.tf.json": "{}\n"},
    "Terragrunt with a remote module": {
        "apps/prod/terragrunt.hcl": 'terraform {\n  source = "git::https://git.example/x.git"\n}\n'
        'inputs = {\n  mode = "slow"\n}\n'
    },
}
CONFINED_TREES = {
    "README": {"apps/README.md": "It is slow.\n"},
    "README of a chart that cannot be rendered": {
        "apps/c/Chart.yaml": CHART + SUBCHART,
        "apps/c/README.md": "It is slow.\n",
        "apps/shop/map.yaml": build_config_map("shop"),
    },
    "comment in a remote overlay": {OVERLAY: f"# slow\nresources: [{REMOTE_BASE}]\n"},
    "rendered overlay": {
        OVERLAY: "namespace: shop\nresources: [map.yaml]\n",
        "apps/a/map.yaml": build_config_map("payments"),
    },
    "manifest that nothing renders": {
        "apps/a/map.json": json.dumps(yaml.safe_load(build_config_map("shop")))
    },
    "AWS resource beside cluster resources": {
        MAIN: QUEUE + build_resource("payments", "aws_sqs_queue.a.id") + build_module("aws_sqs_queue.a.id")
    },
    "AWS root that cannot be evaluated": {
        MAIN: QUEUE + 'module "a" {\n  source = "../queue"\n}\n',
        "apps/prod/more.tf.json": "{}\n",
        "apps/queue/main.tf": QUEUE.replace("slow", "even"),
    },
    "AWS resource in a local module": {
        MAIN: 'module "a" {\n  source = "../queue"\n  mode = "slow"\n}\n',
        "apps/queue/main.tf": 'variable "mode" {}\n' + QUEUE.replace('"slow"', "var.mode"),
    },
    "Kubernetes resource": {MAIN: build_resource("shop")},
    "kubectl manifest": {MAIN: build_kubectl_resource(build_config_map("shop"))},
}


@pytest.fixture
def world(world_with):
    world = world_with(editable=[EDITABLE[0] | {"namespace": "shop"}])
    world.changes(freezes=[FREEZE], rules=[{"name": "three", "namespaces": ["payments"], "quorum": 3}])
    return world


def request_faster_mode(world, forge, files):
    forge.push(files)
    new_texts = {path: text.replace("slow", "fast") for path, text in files.items() if "slow" in text}
    return request_draft(world, forge, new_texts, namespace="shop")


@pytest.mark.parametrize("files", REACHING_TREES.values(), ids=REACHING_TREES)
def test_a_draft_that_may_reach_another_namespace_meets_its_quorum(world, forge, files):
    assert get_need(request_faster_mode(world, forge, files)) == ("high", 3)


def test_a_draft_that_may_reach_another_namespace_waits_for_its_freeze(world, forge):
    world.changes(freezes=[FREEZE], rules=[])
    change = request_faster_mode(world, forge, REACHING_TREES["Jsonnet"])
    with pytest.raises(RetryLater, match="closing freezes"):
        world.carry_out(change)


@pytest.mark.parametrize("files", CONFINED_TREES.values(), ids=CONFINED_TREES)
def test_a_confined_draft_meets_no_rule_of_another_namespace(world, forge, files):
    change = request_faster_mode(world, forge, files)
    _, quorum = get_need(change)
    assert quorum < 3
    assert world.carry_out(change).state == "SUCCEEDED"
