"""A small chart and overlay, with the Argo CD and Flux objects that deploy them, for tests with fixed inputs."""

from __future__ import annotations

import json

from tests.support.deployments.charts import APPLICATION_FILE, REPOSITORY_URL, format_application

DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: %s
  template:
    spec:
      containers:
        - name: web
          image: "web:%s"
"""
CHART = {
    "charts/web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    "charts/web/values.yaml": "replicas: 1\ntag: v1\n",
    "charts/web/templates/web.yaml": DEPLOYMENT % ("{{ .Values.replicas }}", "{{ .Values.tag }}"),
}
BASE = {
    "apps/base/kustomization.yaml": "resources: [web.yaml]\n",
    "apps/base/web.yaml": DEPLOYMENT % (1, "v1"),
}
VALUES_FILE = "values/prod/web.yaml"
RELEASE_FILE = "releases/prod/web.yaml"


def build_application(path, **options):
    source = {"repoURL": REPOSITORY_URL, "path": path, **options}
    return {APPLICATION_FILE: format_application(f"source: {json.dumps(source)}\n")}


def build_chart_application(values_text, **helm_options):
    application = build_application(
        "charts/web", helm={"valueFiles": [f"../../{VALUES_FILE}"], **helm_options}
    )
    return {**CHART, **application, VALUES_FILE: values_text}


def build_flux_kustomization(path, **options):
    specification = {"path": path, "sourceRef": {"kind": "GitRepository", "name": "flux-system"}, **options}
    header = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: web, namespace: flux-system}\n"
    return {"clusters/prod/web.yaml": f"{header}spec: {json.dumps(specification)}\n"}


def build_flux_release(values_text):
    release = (
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web, namespace: shop}\nspec:\n"
        "  chart:\n    spec:\n      chart: ./charts/web\n      sourceRef: {kind: GitRepository, name: flux-system}\n"
        f"  values: {values_text}\n"
    )
    return {**CHART, RELEASE_FILE: release}


def build_live_deployment(replicas, tag="v1"):
    pod = {"spec": {"containers": [{"name": "web", "image": f"web:{tag}"}]}}
    metadata = {"name": "web", "namespace": "shop"}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": metadata,
        "spec": {"replicas": replicas, "template": pod},
    }
