"""A draft is judged by what the real Helm and Kustomize render, however its files spell it."""

from __future__ import annotations

import json

import pytest
import yaml

from tests.support.gate.drafts import (
    CONFIG_MAP,
    EDITABLE,
    build_manifest,
    get_need,
    list_harms,
    request_draft,
)
from tests.support.gate.git_world import FILE, MANIFEST
from tests.support.rendering import programs  # noqa: F401

pytestmark = pytest.mark.system
OTHER = "apps/shop/other.yaml"
KUSTOMIZATION = "apps/shop/kustomization.yaml"
HOOK_PATCH = """\
resources: [web.yaml]
patches:
- target: {kind: Deployment}
  patch: '[{"op": "add", "path": "/metadata/annotations", "value": {}},
    {"op": "add", "path": "/metadata/annotations/argocd.argoproj.io~1hook", "value": "PreSync"}]'
"""
CHART = {
    "apps/ledger/Chart.yaml": "apiVersion: v2\nname: ledger\nversion: 1.0.0\n",
    "apps/ledger/values.yaml": "persistent: true\ndirection: up\ntag: a1\n",
    "apps/ledger/templates/all.yaml": """\
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: {helm.sh/hook: pre-upgrade}
spec:
  template:
    spec:
      containers: [{name: m, image: "m:{{ .Values.tag }}", args: [{{ .Values.direction }}]}]
{{- if .Values.persistent }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ledger}
{{- end }}
""",
}


@pytest.fixture
def world(world_with):
    return world_with(editable=EDITABLE)


def test_a_hook_that_a_patch_adds_is_refused(world, forge):
    forge.push({KUSTOMIZATION: "resources: [web.yaml]\n"})
    assert "adds or changes a hook" in request_draft(world, forge, {KUSTOMIZATION: HOOK_PATCH}).note


def test_a_repository_that_a_patch_sets_is_refused(world, forge):
    source = build_manifest(
        "source.toolkit.fluxcd.io/v1", "HelmRepository", spec={"url": "https://charts.example"}
    )
    forge.push({OTHER: source, KUSTOMIZATION: "resources: [other.yaml]\n"})
    operation = {"op": "replace", "path": "/spec/url", "value": "https://other.example"}
    patch = {"target": {"kind": "HelmRepository"}, "patch": json.dumps([operation])}
    new_text = yaml.safe_dump({"resources": ["other.yaml"], "patches": [patch]})
    assert "does not use yet" in request_draft(world, forge, {KUSTOMIZATION: new_text}).note


def test_a_generated_config_map_with_a_new_hash_is_no_deletion(world, forge):
    generator = "resources: [web.yaml]\nconfigMapGenerator: [{name: web, literals: [MODE=%s]}]\n"
    forge.push(
        {
            FILE: MANIFEST + "          envFrom: [{configMapRef: {name: web}}]\n",
            KUSTOMIZATION: generator % "a",
        }
    )
    change = request_draft(world, forge, {KUSTOMIZATION: generator % "b"})
    assert (get_need(change), change.card.preview.assessment.findings) == (("medium", 1), ())


def test_a_chart_is_judged_by_what_its_values_render(world, forge):
    forge.push(CHART | {OTHER: CONFIG_MAP % "other"})

    def request_value(old, new):
        path = "apps/ledger/values.yaml"
        return request_draft(world, forge, {path: CHART[path].replace(old, new)})

    assert [harm.rule for harm in list_harms(request_value("true", "false"))] == ["data-lost"]
    assert "adds or changes a hook" in request_value("up", "down").note
    assert get_need(request_value("a1", "a2")) == ("medium", 1)
