"""Interprets Argo CD and Flux objects and their tracking marks in the same way as their controllers.

These are pure functions without cluster access. The signed precondition of `argocd-sync` is built from their
results, so changing a result invalidates pending approvals.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.file_tree import join_repository_path
from interlock.core.formats.json_view import JsonView

ARGO_APPLICATIONS = "applications.argoproj.io"
ARGO_APPLICATION_SETS = "applicationsets.argoproj.io"
KUSTOMIZATIONS = "kustomizations.kustomize.toolkit.fluxcd.io"
HELM_RELEASES = "helmreleases.helm.toolkit.fluxcd.io"
GIT_REPOSITORIES = "gitrepositories.source.toolkit.fluxcd.io"
FLUX_LABEL_PREFIXES = {KUSTOMIZATIONS: "kustomize.toolkit.fluxcd.io", HELM_RELEASES: "helm.toolkit.fluxcd.io"}
"""The label prefix for each Flux resource.

Flux sets `PREFIX/name` and `PREFIX/namespace` on the objects that it applies.
"""
FLUX_NAME_LABELS = tuple(f"{prefix}/name" for prefix in FLUX_LABEL_PREFIXES.values())
_ARGO_TRACKING_ANNOTATION = "argocd.argoproj.io/tracking-id"
_ARGO_TRACKING_LABEL = "argocd.argoproj.io/instance"
ARGO_TRACKING_KEYS = (_ARGO_TRACKING_ANNOTATION, _ARGO_TRACKING_LABEL)
"""The annotation and the label by which Argo CD tracks an object."""
_LOCAL_DESTINATIONS = frozenset({"", "in-cluster", "https://kubernetes.default.svc"})
_SOURCE_LOCATION_FIELDS = ("repoURL", "path", "chart")


def is_multi_source_application(application: KubeObject) -> bool:
    """Return whether Argo CD reads the Application's `sources` list.

    This is also true for a list with one source. It is false if a hydrator writes the source.
    """
    return bool(application.get_children("spec", "sources")) and not application.get_value(
        "spec", "sourceHydrator"
    )


def list_application_sources(application: KubeObject) -> list[JsonView]:
    """Return the sources of an Argo CD Application, in the same order as their revisions."""
    return (
        application.get_children("spec", "sources")
        if is_multi_source_application(application)
        else [application.get_child("spec", "source")]
    )


def get_sync_options_and_retry(application: KubeObject) -> dict[str, JsonValue]:
    """Return the sync options and retry settings that the Application's sync policy sets for every sync.

    Empty ones are omitted. So is the retry setting `refresh`, which would let a retry sync a newer revision
    than the approved one.
    """
    sync_options, retry = (
        application.get_value("spec", "syncPolicy", "syncOptions"),
        application.get_child("spec", "syncPolicy", "retry"),
    )
    # `refresh` would let a retry sync a newer revision than the one that was approved.
    retry_settings: JsonValue = {key: value for key, value in retry.raw.items() if key != "refresh"}
    policy_fields = {"syncOptions": sync_options, "retry": retry_settings}
    return {key: value for key, value in policy_fields.items() if value}


def is_auto_sync_enabled(application: KubeObject) -> bool:
    """Return whether automated sync is enabled for an Argo CD Application."""
    automated = application.get_value("spec", "syncPolicy", "automated")
    return (
        automated is not None
        and application.get_bool("spec", "syncPolicy", "automated", "enabled") is not False
    )


def get_last_successful_sync(application: KubeObject) -> JsonView:
    """Return the last successful sync of an Argo CD Application, or an empty view if there is none.

    `status.sync` is used only as a last resort. It describes the comparison target, which may never have been
    deployed.
    """
    history, operation_state = (
        application.get_children("status", "history"),
        application.get_child("status", "operationState"),
    )
    if history:
        return history[-1]
    if operation_state.get_text("phase") == "Succeeded":
        return operation_state.get_child("syncResult")
    return (
        application.get_child("status", "sync")
        if application.get_text("status", "sync", "status") == "Synced"
        else JsonView({})
    )


def list_sync_revisions(sync_record: JsonView) -> list[str]:
    """Return the revisions in a sync operation, its result or its history entry, one for each source."""
    return sync_record.get_string_list("revisions") or [
        revision for revision in [sync_record.get_text("revision")] if revision
    ]


def list_source_locations(sync_record: JsonView) -> list[tuple[str, ...]]:
    """Return the repository URL, path and chart of each source, without its revision."""
    sources = sync_record.get_children("sources") or [
        source for source in [sync_record.get_child("source")] if source
    ]
    return [tuple(source.get_text(key) for key in _SOURCE_LOCATION_FIELDS) for source in sources]


def deploys_to_own_cluster(gitops_object: JsonView) -> bool:
    """Return whether an Argo CD or Flux object deploys to the cluster that it is in."""
    destination = gitops_object.get_child("spec", "destination")
    return {
        destination.get_text("server"),
        destination.get_text("name"),
    } <= _LOCAL_DESTINATIONS and not gitops_object.get_child("spec", "kubeConfig")


def is_tracked_by_application(kube_object: KubeObject, application: KubeObject) -> bool:
    """Return whether an object has the tracking annotation of an Argo CD Application.

    The annotation is needed because an Application that cannot be rendered lists no objects.
    """
    return matches_argo_tracking_name(application, _parse_own_tracking_annotation(kube_object))


def get_argo_tracking_name(kube_object: KubeObject) -> str:
    """Return the name of the Application in an object's tracking annotation or label, or '' if it has none.

    A mark that a controller copied from the object's owner does not count.
    """
    if name := _parse_own_tracking_annotation(kube_object):
        return name
    if any(owner.get_bool("controller") for owner in kube_object.get_children("metadata", "ownerReferences")):
        return ""
    return kube_object.labels.get(_ARGO_TRACKING_LABEL, "")


def is_listed_by_application(kube_object: KubeObject, application: KubeObject) -> bool:
    """Return whether an Application lists an object of this kind and name, in whichever cluster."""
    group = kube_object.get_text("apiVersion").rpartition("/")[0]
    return any(
        resource.get_text("name") == kube_object.name
        and tuple(map(resource.get_text, ("namespace", "kind", "group")))
        == (kube_object.namespace, kube_object.kind, group)
        for resource in application.get_children("status", "resources")
    )


def _parse_own_tracking_annotation(kube_object: KubeObject) -> str:
    application_name, _, tracked_id = kube_object.annotations.get(_ARGO_TRACKING_ANNOTATION, "").partition(
        ":"
    )
    # A ReplicaSet copies its Deployment's annotation.
    refers_to_object = tracked_id.endswith(f"/{kube_object.kind}:{kube_object.namespace}/{kube_object.name}")
    return application_name if refers_to_object else ""


def get_flux_owner(labels: Mapping[str, str], resource: str) -> tuple[str, str]:
    """Return the namespace and name of the Flux object that applied an object with these labels.

    Both are empty if there is none.
    """
    prefix = FLUX_LABEL_PREFIXES[resource]
    return labels.get(f"{prefix}/namespace", ""), labels.get(f"{prefix}/name", "")


def list_waiting_kustomizations(suspended: KubeObject, others: Sequence[KubeObject]) -> list[KubeObject]:
    """Return the Kustomizations that stop at the next commit while this one is suspended.

    One waits until each dependency of the same source has applied that commit. It is not ready meanwhile, so its
    own dependants wait too, whatever their source.
    """
    waiting = [
        other
        for other in others
        if _depends_on(other, suspended) and _get_source_key(other) == _get_source_key(suspended)
    ]
    for dependency in waiting:  # The list grows as it is read.
        waiting += [
            other for other in others if _depends_on(other, dependency) and other not in (suspended, *waiting)
        ]
    return waiting


def _depends_on(kustomization: KubeObject, dependency: KubeObject) -> bool:
    return any(
        entry.get_text("name") == dependency.name
        and (entry.get_text("namespace") or kustomization.namespace) == dependency.namespace
        for entry in kustomization.get_children("spec", "dependsOn")
    )


def _get_source_key(kustomization: KubeObject) -> tuple[str, str, str]:
    source = kustomization.get_child("spec", "sourceRef")
    return (
        source.get_text("kind"),
        source.get_text("namespace") or kustomization.namespace,
        source.get_text("name"),
    )


def matches_argo_tracking_name(application: KubeObject, tracking_name: str) -> bool:
    """Return whether the name in an Argo CD tracking annotation or label refers to this Application.

    An Application outside Argo CD's own namespace is named NAMESPACE_NAME.
    """
    return tracking_name in (application.name, f"{application.namespace}_{application.name}")


def list_value_files(source: JsonView) -> list[tuple[str, str]]:
    """Return the values files of an Argo CD source, each as a `ref` and a path from that repository's root.

    The `ref` names another source of the Application, and is '' for the source itself. A URL stays as it is.
    """
    value_files = []
    for name in source.get_string_list("helm", "valueFiles"):
        if "://" in name:
            value_files.append(("", name))
        elif name.startswith("$"):
            reference, _, path = name[1:].partition("/")
            value_files.append((reference, join_repository_path("", path)))
        else:
            value_files.append(("", join_repository_path(source.get_text("path"), name)))
    return value_files
