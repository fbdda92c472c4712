"""Reads the runs and endpoints that are objects in a cluster.

A table lists the supported resource kinds, each with the function that parses its status.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from interlock.core.clusters.gitops import (
    ARGO_APPLICATIONS,
    HELM_RELEASES,
    KUSTOMIZATIONS,
    list_sync_revisions,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError, NotServed
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.evidence.model import ObjectLocator
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.platforms import helm
from interlock.tools.sources.platforms.platform import format_traffic_shares
from interlock.tools.sources.platforms.shapes import Endpoint, EndpointState, Found, Run, RunState
from interlock.tools.sources.platforms.sources import merge_platform_results
from interlock.tools.sources.platforms.unread_notes import UnreadNote
from interlock.tools.tool import Context

_RUN_STATE_BY_PHASE: Mapping[str, RunState] = {
    "": "queued", "pending": "queued", "running": "running", "succeeded": "succeeded", "failed": "failed", "error": "failed",
    "stopped": "cancelled",
}  # fmt: skip
_RUN_STATE_BY_CONDITION: Mapping[str, RunState] = {
    "Failed": "failed", "Succeeded": "succeeded", "Complete": "succeeded", "Suspended": "queued", "Running": "running",
}  # fmt: skip
_WORKFLOW_TEMPLATE_LABELS = ("workflows.argoproj.io/cron-workflow", "workflows.argoproj.io/workflow-template")


def _build_phase_run_parser(
    phase_field: str, start_field: str, end_field: str
) -> Callable[[KubeObject], Run]:
    def parse_run_from_phase(resource: KubeObject) -> Run:
        status = resource.get_child("status")
        phase_text = status.get_text(phase_field) or (
            "Failed" if status.get_text("jobDeploymentStatus") == "Failed" else ""
        )
        steps = (JsonView(step) for step in status.get_child("nodes").raw.values() if isinstance(step, dict))
        pod_steps = (step for step in steps if step.get_text("type") == "Pod")
        failed_step = next(
            (step for step in pod_steps if step.get_text("phase") in ("Failed", "Error")), None
        )
        state = _RUN_STATE_BY_PHASE.get(phase_text.lower(), "unknown")
        return Run(
            name=next((resource.labels[key] for key in _WORKFLOW_TEMPLATE_LABELS if key in resource.labels), resource.name),
            id=f"{resource.namespace}/{resource.name}", state=state, status=phase_text, started=status.get_time(start_field), ended=status.get_time(end_field),
            step=failed_step.get_text("displayName") if failed_step and state == "failed" else "",
            why=((failed_step or status).get_text("message") or status.get_text("message")) if state == "failed" else "",
        )  # fmt: skip

    return parse_run_from_phase


def _parse_run_from_conditions(resource: KubeObject) -> Run:
    condition_type = next((kind for kind in _RUN_STATE_BY_CONDITION if resource.has_condition(kind)), "")
    state, condition = (
        _RUN_STATE_BY_CONDITION.get(condition_type, "unknown"),
        resource.get_condition(condition_type),
    )
    return Run(
        name=resource.name, id=f"{resource.namespace}/{resource.name}", state=state, status=condition_type,
        started=resource.get_time("status", "startTime") or resource.created_at,
        ended=condition.get_time("lastTransitionTime") if state in ("failed", "succeeded") else None,
        why=condition.get_text("message") if state in ("failed", "queued") else "",
    )  # fmt: skip


def _parse_kueue_workload(workload: KubeObject) -> Run:
    """Convert a Kueue Workload to a run.

    The `Finished` condition is also true after a failure, and its reason gives the outcome.
    """
    finished, reserved = workload.get_condition("Finished"), workload.get_condition("QuotaReserved")
    state: RunState = "running" if workload.has_condition("Admitted") else "queued"
    if workload.has_condition("Finished"):
        state = _RUN_STATE_BY_PHASE.get(finished.get_text("reason").lower(), "unknown")
    return Run(
        name=workload.controller[1] if workload.controller else workload.name, id=f"{workload.namespace}/{workload.name}", state=state,
        started=workload.created_at, ended=finished.get_time("lastTransitionTime"), note=f"in queue {workload.get_text('spec', 'queueName')}",
        why={"queued": reserved, "failed": finished}.get(state, JsonView({})).get_text("message"),
    )  # fmt: skip


def _parse_argo_application_endpoint(application: KubeObject) -> Endpoint:
    """Convert an Argo CD Application to an endpoint.

    Errors take priority over health, because Argo CD reports an application as Healthy when it cannot render
    it.
    """
    status = application.get_child("status")
    health, sync, operation = (
        status.get_text("health", "status"),
        status.get_text("sync", "status"),
        status.get_child("operationState"),
    )
    errors = [
        condition
        for condition in status.get_children("conditions")
        if condition.get_text("type").endswith("Error")
    ]
    errors += [operation] if operation.get_text("phase") in ("Failed", "Error") else []
    state: EndpointState = "ready" if (health, sync) == ("Healthy", "Synced") else "unknown"
    if errors or health in ("Degraded", "Missing"):
        state = "failed"
    elif health == "Suspended":
        state = "stopped"
    elif health == "Progressing" or sync == "OutOfSync":
        state = "updating"
    last_sync = next(reversed(status.get_children("history")), JsonView({}))
    deployed_revisions, target_revisions = (
        list_sync_revisions(last_sync),
        list_sync_revisions(status.get_child("sync")),
    )
    return Endpoint(
        name=application.name, namespace=application.namespace, state=state, status=f"sync {sync or 'Unknown'}, health {health or 'Unknown'}",
        why=errors[0].get_text("message") if errors else status.get_text("health", "message"), updated=last_sync.get_time("deployedAt"),
        # Argo CD does not sync a commit that changes nothing in the application, but the application is still
        # in sync with that commit.
        serving=tuple(revision[:10] for revision in (target_revisions if sync == "Synced" else deployed_revisions)),
        wanted=tuple(revision[:10] for revision in target_revisions) if sync == "OutOfSync" and target_revisions != deployed_revisions else (),
    )  # fmt: skip


def _build_endpoint_from_ready_condition(
    resource: KubeObject, serving_versions: tuple[str, ...], target_versions: tuple[str, ...] = ()
) -> Endpoint:
    ready_condition = resource.get_condition("Ready")
    states: Mapping[str, EndpointState] = {"True": "ready", "False": "failed", "Unknown": "updating"}
    state = (
        "stopped"
        if resource.get_bool("spec", "suspend")
        else states.get(ready_condition.get_text("status"), "unknown")
    )
    return Endpoint(
        name=resource.name, namespace=resource.namespace, state=state, status="suspended" if state == "stopped" else ready_condition.get_text("reason"),
        why="" if state == "ready" else ready_condition.get_text("message"), serving=tuple(filter(None, serving_versions)),
        wanted=tuple(version for version in target_versions if version and version not in serving_versions), updated=ready_condition.get_time("lastTransitionTime"),
    )  # fmt: skip


def _parse_flux_endpoint(resource: KubeObject) -> Endpoint:
    deployed_versions = (
        release.get_text("chartVersion")
        for release in resource.get_children("status", "history")
        if release.get_text("status") == "deployed"
    )
    applied_revision = resource.get_text("status", "lastAppliedRevision") or next(deployed_versions, "")
    endpoint = _build_endpoint_from_ready_condition(
        resource, (applied_revision,), (resource.get_text("status", "lastAttemptedRevision"),)
    )
    if endpoint.state == "stopped":
        return endpoint
    # `Ready` does not change until the controller has seen a new spec. `Stalled` means that the controller
    # has given up.
    has_unobserved_spec = (resource.get_int("status", "observedGeneration") or 0) < (
        resource.get_int("metadata", "generation") or 0
    )
    if resource.has_condition("Stalled"):
        return endpoint.model_copy(
            update={
                "state": "failed",
                "why": endpoint.why or resource.get_condition("Stalled").get_text("message"),
            }
        )
    is_waiting = endpoint.status == "DependencyNotReady" or (
        has_unobserved_spec and endpoint.state == "ready"
    )
    return endpoint.model_copy(update={"state": "updating"}) if is_waiting else endpoint


def _parse_kserve_inference_service(service: KubeObject) -> Endpoint:
    """Convert a KServe InferenceService to an endpoint.

    The model in the spec counts as serving only if KServe reports that it is loaded.
    """
    traffic = service.get_children("status", "components", "predictor", "traffic")
    revisions = format_traffic_shares(
        [
            (traffic_target.get_text("revisionName"), traffic_target.get_int("percent") or 0)
            for traffic_target in traffic
        ]
    )
    model_uri, model_status = (
        service.get_text("spec", "predictor", "model", "storageUri"),
        service.get_child("status", "modelStatus"),
    )
    is_loaded = model_status.get_text("transitionStatus") == "UpToDate" and len(revisions) < 2
    endpoint = _build_endpoint_from_ready_condition(
        service, (model_uri,) if is_loaded and model_uri else revisions, (model_uri,)
    )
    failure = "" if is_loaded else model_status.get_text("lastFailureInfo", "message")
    return endpoint.model_copy(update={"why": failure or endpoint.why})


RUN_KINDS: Mapping[str, tuple[str, Callable[[KubeObject], Run]]] = {
    "workflows.argoproj.io": ("Argo Workflows", _build_phase_run_parser("phase", "startedAt", "finishedAt")),
    "rayjobs.ray.io": ("Ray", _build_phase_run_parser("jobStatus", "startTime", "endTime")),
    "pytorchjobs.kubeflow.org": ("Kubeflow", _parse_run_from_conditions),
    "trainjobs.trainer.kubeflow.org": ("Kubeflow", _parse_run_from_conditions),
    "workloads.kueue.x-k8s.io": ("Kueue", _parse_kueue_workload),
}
ENDPOINT_KINDS: Mapping[str, tuple[str, Callable[[KubeObject], Endpoint]]] = {
    ARGO_APPLICATIONS: ("Argo CD", _parse_argo_application_endpoint),
    KUSTOMIZATIONS: ("Flux", _parse_flux_endpoint),
    HELM_RELEASES: ("Flux", _parse_flux_endpoint),
    "inferenceservices.serving.kserve.io": ("KServe", _parse_kserve_inference_service),
    "rayservices.ray.io": ("Ray", lambda resource: _build_endpoint_from_ready_condition(resource, ())),
}


@dataclass(frozen=True)
class ClusterReadResult[T: (Run, Endpoint)]:
    """The runs or endpoints that were read from a cluster.

    `locators` names one object for each kind and namespace. They are used to decide who may see the answer.
    """

    listing: Found[T]
    locators: tuple[ObjectLocator, ...]


def find_installed_kinds(
    cluster: ClusterReads, kind_table: Mapping[str, tuple[str, object]]
) -> dict[str, str]:
    """Return the kinds in the table that the cluster serves, each with the title of its platform."""
    kinds = {}
    for kind, (title, _) in kind_table.items():
        try:
            cluster.discovery.resolve_resource_type(kind)
        except NotServed:
            continue
        kinds[kind] = title
    return kinds


def read_cluster_runs(context: Context, cluster: str) -> ClusterReadResult[Run] | None:
    """Return the runs in a cluster, or None if there is no cluster or it has no supported kind of run.

    A failed read is reported in the listing's `limits`.
    """
    return _read_custom_resources(context, cluster, RUN_KINDS)


def read_cluster_endpoints(context: Context, cluster: str) -> ClusterReadResult[Endpoint] | None:
    """Return the model endpoints, GitOps applications and Helm releases in a cluster.

    Return None if there is no cluster, or if it has neither a supported resource kind nor workloads that Helm
    installed.
    """
    custom_endpoints = _read_custom_resources(context, cluster, ENDPOINT_KINDS)
    is_reachable = bool(context.resolve_cluster_name(cluster)) and not (
        custom_endpoints and custom_endpoints.listing.limits and not custom_endpoints.locators
    )
    if not is_reachable or not helm.has_helm_workloads(context.get_cluster_reader(cluster)):
        return custom_endpoints
    releases = _read_standalone_helm_releases(context.get_cluster_reader(cluster))
    if custom_endpoints is None:
        return releases
    return ClusterReadResult(
        merge_platform_results([custom_endpoints.listing, releases.listing]),
        (*custom_endpoints.locators, *releases.locators),
    )


def _read_standalone_helm_releases(cluster: ClusterReads) -> ClusterReadResult[Endpoint]:
    """Return the Helm releases that Flux does not manage.

    For the others, Flux's HelmRelease has more information.
    """
    try:
        releases = helm.read_release_revisions(cluster, None)
        flux_releases = (
            cluster.list_objects(HELM_RELEASES).objects
            if HELM_RELEASES in find_installed_kinds(cluster, ENDPOINT_KINDS)
            else ()
        )
    except InterlockError as error:
        return ClusterReadResult(Found((), (report_error_gap("cluster", error, "releases of Helm"),)), ())
    flux_release_names = {
        (history_entry.get_text("namespace"), history_entry.get_text("name"))
        for flux_release in flux_releases
        for history_entry in flux_release.get_children("status", "history")
    }
    standalone_releases = {
        ref: records
        for ref, records in releases.items()
        if (ref.namespace, ref.name) not in flux_release_names
    }
    secret_by_namespace = {ref.namespace: records[-1].name for ref, records in standalone_releases.items()}
    return ClusterReadResult(
        Found(tuple(helm.build_release_endpoint(*release) for release in standalone_releases.items())),
        tuple(
            ObjectLocator(cluster=cluster.name, resource="secrets", namespace=namespace, name=name)
            for namespace, name in secret_by_namespace.items()
        ),
    )


def _read_custom_resources[T: (Run, Endpoint)](
    context: Context, cluster_name: str, kind_table: Mapping[str, tuple[str, Callable[[KubeObject], T]]]
) -> ClusterReadResult[T] | None:
    if not context.resolve_cluster_name(cluster_name):
        return None
    try:
        cluster = context.get_cluster_reader(cluster_name)
        kinds = find_installed_kinds(cluster, kind_table)
    except InterlockError as error:
        return ClusterReadResult(Found((), (UnreadNote.from_error("the cluster", error),)), ())
    parsed_objects: list[T] = []
    limits: list[str] = []
    sample_names: dict[tuple[str, str], str] = {}
    for kind, title in kinds.items():
        try:
            objects = cluster.list_objects(kind).objects
        except InterlockError as error:
            limits.append(UnreadNote.from_error(title, error))
            continue
        parsed_objects += [
            kind_table[kind][1](kube_object).model_copy(update={"source": title}) for kube_object in objects
        ]
        sample_names |= {(kind, kube_object.namespace): kube_object.name for kube_object in objects}
    locators = (
        ObjectLocator(cluster=cluster.name, resource=kind, namespace=namespace, name=object_name)
        for (kind, namespace), object_name in sample_names.items()
    )
    return ClusterReadResult(Found(tuple(parsed_objects), tuple(limits)), tuple(locators)) if kinds else None
