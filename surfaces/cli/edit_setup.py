"""Builds the settings and the manifests for `interlock init --edits`.

The switches of the starting policy are added only to a file that has neither `policy` nor `approvals`.
"""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

import yaml

from interlock.approvals.clusters.edits.manifests import build_edit_manifests, build_starting_section
from interlock.approvals.edit_settings import NO_EDITS, EditSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.connect import get_configured_clusters
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.settings import Settings
from interlock.surfaces.cli.discovery.opening import OpeningLimits, prepare_opening
from interlock.surfaces.cli.settings_insertion import (
    extend_list_setting,
    insert_settings,
    parse_settings_text,
)

_ACCOUNT_PATTERN = re.compile(r"([a-z0-9-]+)/([a-z0-9.-]+)")
_MANIFEST_HEADER = "# Generated from approvals.edits by `interlock init --edits`. Needs Kubernetes 1.30.\n"
_MANIFEST_STEM = "interlock-edits"
# The manifests need only these. Other keys may refer to secrets that this machine lacks.
_APPROVALS_KEYS = ("clusters", "edits", "solo", "split")


@dataclass(frozen=True)
class ManifestFile:
    """The objects for one cluster. `cluster` is empty if they are the same for all."""

    name: str
    text: str
    cluster: str = ""


@dataclass(frozen=True)
class EditSetup:
    """The texts to write. `settings_text` is empty if the settings stay as they are."""

    settings_text: str
    manifest_files: Sequence[ManifestFile]
    added_keys: Sequence[str] = ()


def build_edit_setup(
    settings_file: Path | None, account: str, open_names: Sequence[str] = (), *, is_interactive: bool = False
) -> EditSetup:
    """Add the starting set unless the file has its own, open the named places, and generate the manifests.

    Raises BadInput.
    """
    account_match = _ACCOUNT_PATTERN.fullmatch(account)
    if account_match is None:
        raise BadInput(f"{account!r} names no ServiceAccount", hint="write NAMESPACE/NAME")
    namespace, account_name = account_match.groups()
    old_text = read_text_file(settings_file, "settings file", may_be_empty=True) if settings_file else ""
    text, added_keys = _add_starting_set(old_text, namespace)
    if namespace not in _parse_approvals(text).edits.protected_namespaces:
        raise BadInput(
            f"Interlock could edit its own namespace {namespace}",
            hint="add it to approvals.edits.protected_namespaces",
        )
    if open_names:
        text, opened_keys = _open_places(text, open_names, is_interactive=is_interactive)
        added_keys += opened_keys
    manifest_files = _build_manifest_files(_parse_approvals(text), namespace, account_name)
    return EditSetup(text if added_keys else "", manifest_files, added_keys)


def list_dropped_objects(old_text: str, new_text: str) -> list[str]:
    """Return kubectl's arguments for each object that only the old manifests have. `kubectl apply` leaves those."""
    try:
        old_objects = _list_object_arguments(old_text)
    except yaml.YAMLError:
        return []
    new_objects = _list_object_arguments(new_text)
    return [arguments for arguments in old_objects if arguments not in new_objects]


def _list_object_arguments(text: str) -> list[str]:
    object_arguments = []
    for document in yaml.safe_load_all(text):
        if isinstance(document, dict):
            manifest = JsonView(document)
            arguments = f"{manifest.get_text('kind').lower()}/{manifest.get_text('metadata', 'name')}"
            if namespace := manifest.get_text("metadata", "namespace"):
                arguments += f" --namespace {namespace}"
            object_arguments.append(arguments)
    return object_arguments


def _add_starting_set(text: str, own_namespace: str) -> tuple[str, list[str]]:
    old_settings = JsonView(parse_settings_text(text))
    if old_settings.get_value("approvals", "edits") is not None:
        return text, []
    section = build_starting_section()
    section["protected_namespaces"] = [*dict.fromkeys([*NO_EDITS.protected_namespaces, own_namespace])]
    text = insert_settings(text, ["approvals"], {"edits": section})
    # A file with either section belongs to a team that has chosen its rules.
    if not old_settings.raw.keys().isdisjoint({"approvals", "policy"}):
        return text, ["approvals.edits"]
    text = insert_settings(text, ["approvals"], {"steps": True})
    text = insert_settings(text, ["policy"], {"changes": {**STARTING_SWITCHES}})
    return text, ["approvals.edits", "approvals.steps", "policy.changes"]


def _open_places(text: str, names: Sequence[str], *, is_interactive: bool) -> tuple[str, list[str]]:
    document = JsonView(parse_settings_text(text))
    approvals = _parse_approvals(text)
    clusters = _collect_cluster_connections(document, approvals)
    namespaces_by_cluster: dict[str, Sequence[str]] = {
        name: cluster.namespaces for name, cluster in approvals.clusters.items()
    }
    limits = OpeningLimits(
        namespaces_by_cluster or dict.fromkeys(clusters.named, ()),
        approvals.edits.protected_namespaces,
        can_open_cluster=approvals.split or approvals.solo,
    )
    additions = prepare_opening(
        limits.resolve_places(names),
        limits,
        clusters,
        old_edits=document.get_child("approvals", "edits"),
        is_interactive=is_interactive,
    )
    for key, entries in additions.items():
        text = extend_list_setting(text, ["approvals", "edits", key], entries)
    return text, [f"approvals.edits.{key}" for key in additions]


def _collect_cluster_connections(document: JsonView, approvals: ApprovalsSettings) -> ClustersSettings:
    """Return how `init` reaches each cluster: as the settings read it, or else as they change it."""
    clusters = Settings({"clusters": dict(document.get_child("clusters").raw)}).get_section(ClustersSettings)
    connections = dict(get_configured_clusters(clusters, os.environ))
    for name, cluster in approvals.clusters.items():
        credential = cluster.read or cluster.write or cluster.preview
        if name not in clusters.named and credential:
            connections[name] = ClusterSettings(
                url=credential.url, kubeconfig=credential.kubeconfig, context=credential.context
            )
    # The file may be meant for a pod, while `init` runs beside the kubectl that applies the manifests.
    if "KUBERNETES_SERVICE_HOST" not in os.environ:
        connections |= {
            name: ClusterSettings() for name, cluster in connections.items() if cluster.in_cluster
        }
    return clusters.model_copy(update={"named": connections})


def _parse_approvals(text: str) -> ApprovalsSettings:
    section = JsonView(parse_settings_text(text)).get_child("approvals").raw
    needed_section = {key: section[key] for key in _APPROVALS_KEYS if key in section}
    return Settings({"approvals": needed_section}).get_section(ApprovalsSettings)


def _build_manifest_files(approvals: ApprovalsSettings, namespace: str, account: str) -> list[ManifestFile]:
    def render_manifests(edits: EditSettings) -> str:
        manifests = build_edit_manifests(edits, namespace, account)
        return _MANIFEST_HEADER + yaml.safe_dump_all(manifests, sort_keys=False, width=140)

    edits = approvals.edits
    clusters = [*dict.fromkeys([*approvals.clusters, *(place.rpartition("/")[0] for place in edits.open)])]
    if not edits.open:
        return [ManifestFile(f"{_MANIFEST_STEM}.yaml", render_manifests(edits))]
    if len(clusters) == 1:
        return [ManifestFile(f"{_MANIFEST_STEM}.yaml", render_manifests(edits.select_cluster(clusters[0])))]
    manifest_files = []
    for cluster in clusters:
        file_name = f"{_MANIFEST_STEM}.{quote(cluster, safe='')}.yaml"
        manifest_files.append(
            ManifestFile(file_name, render_manifests(edits.select_cluster(cluster)), cluster)
        )
    return manifest_files
