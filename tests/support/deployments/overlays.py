"""Generates plain manifests, and a Kustomize base and overlay that Argo CD or Flux deploys."""

from __future__ import annotations

from tests.support.deployments.charts import APPLICATION_FILE, NAMESPACE, REPOSITORY_URL, format_application
from tests.support.deployments.layers import (
    Chooser,
    format_section,
    generate_entries,
    generate_merged_limits,
    indent_text,
    quote_numeric_keys,
)

OVERLAY_FOLDER = "apps/web/overlays/prod"
FLUX_FILE = "clusters/prod/web.yaml"
MANIFEST_FILE = "manifests/prod/web.yaml"
_IMAGE = "registry.example.com/web"
_MIRRORED_IMAGE = "mirror.example.com/web"
_TAGS = ("1.4", "1.7", "1.10", "20261214", "4821e37")


def generate_manifests(chooser: Chooser) -> dict[str, str]:
    return {MANIFEST_FILE: _generate_objects(chooser, f"  namespace: {NAMESPACE}\n")}


def generate_argocd_overlay(chooser: Chooser) -> dict[str, str]:
    image_name = chooser.choice([_IMAGE, _MIRRORED_IMAGE, f"{_IMAGE}=other.example.com/web"])
    options = [
        f"images:\n  - {image_name}:{chooser.choose_value(_TAGS)}\n",
        "namePrefix: argo-\n",
        "nameSuffix: -blue\n",
        "namespace: retail\n",
        f"replicas:\n  - name: web\n    count: {chooser.choose_replicas()}\n",
        f"commonLabels:\n  team: {chooser.choose_value(['retail', 'search'])}\n",
        f"commonAnnotations:\n  build: '{chooser.choose_value(_TAGS)}'\n",
        _generate_patches(chooser),
    ]
    kustomize_options = format_section("kustomize", "".join(chooser.choose_subset(options, 5)))
    source = f"repoURL: {REPOSITORY_URL}\ntargetRevision: HEAD\npath: {OVERLAY_FOLDER}\n{kustomize_options}"
    return _generate_overlay(chooser) | {
        APPLICATION_FILE: format_application(format_section("source", source))
    }


def generate_flux_overlay(chooser: Chooser) -> dict[str, str]:
    image = f"  - name: {chooser.choice([_IMAGE, _MIRRORED_IMAGE])}\n    newTag: '{chooser.choose_value(_TAGS)}'\n"
    image += chooser.choice(["", "    newName: other.example.com/web\n"])
    options = [
        f"images:\n{image}",
        "namePrefix: flux-\n",
        "nameSuffix: -blue\n",
        "targetNamespace: retail\n",
        _generate_patches(chooser),
    ]
    specification = f"interval: 5m\nprune: true\npath: ./{OVERLAY_FOLDER}\n"
    specification += "sourceRef: {kind: GitRepository, name: flux-system}\n"
    specification += "".join(chooser.choose_subset(options, 4))
    header = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n"
    header += "metadata:\n  name: web\n  namespace: flux-system\n"
    return _generate_overlay(chooser) | {FLUX_FILE: header + format_section("spec", specification)}


def _generate_overlay(chooser: Chooser) -> dict[str, str]:
    image = f"  - name: {_IMAGE}\n    newTag: '{chooser.choose_value(_TAGS)}'\n"
    image += chooser.choice(["", f"    newName: {_MIRRORED_IMAGE}\n"])
    options = [
        f"images:\n{image}",
        "namePrefix: prod-\n",
        f"replicas:\n  - name: web\n    count: {chooser.choose_replicas()}\n",
        "patches:\n  - path: options.yaml\n",
        "commonAnnotations:\n  stage: prod\n",
        f"configMapGenerator:\n  - name: flags\n    literals:\n      - BUILD={chooser.choose_value(_TAGS)}\n",
    ]
    kustomization = f"namespace: {NAMESPACE}\nresources:\n  - ../../base\n"
    kustomization += "".join(chooser.choose_subset(options, 6))
    files = {
        "apps/web/base/kustomization.yaml": "resources:\n  - web.yaml\n",
        "apps/web/base/web.yaml": quote_numeric_keys(_generate_objects(chooser, "")),
        f"{OVERLAY_FOLDER}/kustomization.yaml": kustomization,
    }
    if "options.yaml" in kustomization:
        files[f"{OVERLAY_FOLDER}/options.yaml"] = quote_numeric_keys(_generate_config_map(chooser, ""))
    return files


def _generate_patches(chooser: Chooser) -> str:
    replicas = chooser.choose_replicas()
    patch = chooser.choice(
        [
            f"- op: replace\n  path: /spec/replicas\n  value: {replicas}\n",
            f"apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: web\nspec:\n  replicas: {replicas}\n",
        ]
    )
    return f"patches:\n  - target: {{kind: Deployment, name: web}}\n    patch: |\n{indent_text(patch, 6)}"


def _generate_config_map(chooser: Chooser, namespace_line: str) -> str:
    header = f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: options\n{namespace_line}"
    return header + format_section("data", generate_entries(chooser))


def _generate_objects(chooser: Chooser, namespace_line: str) -> str:
    deployment = f"""\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
{namespace_line}spec:
  replicas: {chooser.choose_value(["1", "2", "010", "0x3", "1_0"])}
  selector:
    matchLabels: &labels
      app: web
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: {chooser.choose_value(["true", "false", "no", "Y"])}
      containers:
        - name: web
          image: {_IMAGE}:{chooser.choose_value(_TAGS)}
          resources:
{indent_text(generate_merged_limits(chooser, "size"), 12)}"""
    documents = [deployment, _generate_config_map(chooser, namespace_line)]
    if chooser.draw_chance(0.3):
        documents.append("# nothing here\n")
    chooser.shuffle(documents)
    return "---\n".join(documents)
