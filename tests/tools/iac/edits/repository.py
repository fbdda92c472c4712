"""A repository in memory, and the edit that the product finds in it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from interlock.approvals.pull_requests.repositories import Snapshot, apply_splices
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.tools.iac.edits.manifests import build_manifest_edit
from interlock.tools.iac.edits.model import CheckedEdit
from interlock.tools.iac.rendering.kubernetes.deliveries import Delivery, parse_argocd_deliveries

Files = Mapping[str, str | bytes]
ADDRESS = "https://git.example/release/gitops.git"
APP = ("spec", "template", "spec", "containers", "[app]")
LIMIT = FieldChange((*APP, "resources", "limits", "memory"), "128Mi", "256Mi")
REQUEST = FieldChange((*APP, "resources", "requests", "memory"), "128Mi", "256Mi")
IMAGE = FieldChange((*APP, "image"), "registry.example/web:1.5", "registry.example/web:1.20")
REPLICAS = FieldChange(("spec", "replicas"), 3, 5)


def workload(name: str = "web", containers: Sequence[str] = ("app",), **metadata: Any) -> KubeObject:
    """The live Deployment."""
    template = {"spec": {"containers": [{"name": each} for each in containers]}}
    identity = {"name": name, "namespace": "shop", **metadata}
    return KubeObject({"kind": "Deployment", "metadata": identity, "spec": {"template": template}})


def snapshot(files: Files, links: Mapping[str, str] | None = None) -> Snapshot:
    return Snapshot(
        {path: text.encode() if isinstance(text, str) else text for path, text in files.items()}, links or {}
    )


def delivery(**source: Any) -> Delivery:
    """Of the Application `web`, with this source or these `sources`."""
    spec = source if "sources" in source else {"source": {"repoURL": ADDRESS, **source}}
    app = {
        "kind": "Application",
        "metadata": {"name": "web"},
        "spec": {**spec, "destination": {"namespace": "shop"}},
    }
    (only,) = parse_argocd_deliveries(KubeObject(app))
    return only


def applied(files: Files, result: CheckedEdit) -> tuple[str, bytes]:
    """The edited file's path and content."""
    edit = result.edit
    return edit.path, apply_splices(snapshot(files).files[edit.path], edit.splices)


def edited(
    files: Files, source: Delivery, *changes: FieldChange, subject: KubeObject | None = None
) -> tuple[str, bytes]:
    return applied(
        files, build_manifest_edit(snapshot(files), "release/gitops", source, subject or workload(), changes)
    )
