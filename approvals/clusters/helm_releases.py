"""What Interlock can tell about a Helm release without its Secrets: its workloads, and what an upgrade does to an edit."""

from __future__ import annotations

from interlock.approvals.clusters.ownership import find_managing_system, reject_gitops_managed_object
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.writes import Delete, Patch, Write
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput

_WORKLOAD_RESOURCES = ("deployments.apps", "statefulsets.apps", "daemonsets.apps", "cronjobs.batch")
_HELM_SELECTOR = "app.kubernetes.io/managed-by=Helm"
_RELEASE_NAME_ANNOTATION = "meta.helm.sh/release-name"
_RELEASE_NAMESPACE_ANNOTATION = "meta.helm.sh/release-namespace"


def list_rollback_workloads(context: ActionContext, namespace: str, release: str) -> list[KubeObject]:
    """Return the workloads of a release that may be rolled back.

    Raises ManagedByGitOps if Flux, Argo CD or an operator would undo that, and BadInput if there is no workload.
    """
    if namespace in context.edits.protected_namespaces:
        raise BadInput(f"no release is rolled back in {namespace}, which is a protected namespace")
    helm_workloads = [
        workload
        for resource in _WORKLOAD_RESOURCES
        for workload in context.cluster.list_objects(
            resource, namespace, label_selector=_HELM_SELECTOR
        ).objects
        if workload.annotations.get(_RELEASE_NAMESPACE_ANNOTATION) == namespace
    ]
    workloads = [workload for workload in helm_workloads if _get_release_name(workload) == release]
    if not workloads:
        releases = ", ".join(sorted(set(map(_get_release_name, helm_workloads)))) or "none"
        raise BadInput(
            f"no workload in {namespace} belongs to a Helm release {release}",
            hint=f"releases with workloads there: {releases}. A chart that Argo CD deploys has no release",
        )
    for workload in workloads:
        reject_gitops_managed_object(find_managing_system(context, workload), allow=False)
    return workloads


def list_upgrade_warnings(
    subject: KubeObject, owner: ManagedBy | None, write: Write, diff: Diff, context: ActionContext
) -> tuple[str, ...]:
    """Say what the next `helm upgrade` does to a direct change, and name the task that rolls the release back."""
    release = _get_release_name(subject)
    # A ReplicaSet copies the annotations of its Deployment, but Helm does not write it.
    if owner is None or owner.system != "helm" or not release or subject.controller:
        return ()
    upgrade_effect = _describe_upgrade_effect(subject, write, diff)
    if not upgrade_effect:
        return ()
    warning = f"the next `helm upgrade` of {release} {upgrade_effect}"
    release_namespace = subject.annotations.get(_RELEASE_NAMESPACE_ANNOTATION, "")
    task = context.tasks.find_helm_rollback(context.cluster.name, release_namespace)
    if task is None:
        return (warning,)
    return (
        warning,
        f"to undo a bad `helm upgrade`, request the task {task.name} with release {release} instead",
    )


def _describe_upgrade_effect(subject: KubeObject, write: Write, diff: Diff) -> str:
    if isinstance(write, Delete):
        return "creates this object again, unless the chart drops it"
    changes = [change for change in diff.changes if RESTARTED_AT_ANNOTATION not in change.path]
    if not isinstance(write, Patch) or not changes:
        return ""  # An upgrade leaves a restart in place.
    writes_by_helm = {
        entry.get_text("operation")
        for entry in subject.get_children("metadata", "managedFields")
        if entry.get_text("manager") == "helm"
    }
    only_removes_fields = all(change.after is None for change in changes)
    if only_removes_fields or writes_by_helm == {"Update"}:
        return "can undo this change, unless you also make it in the chart or its values"
    conflict = "fails with a conflict if the chart sets a changed field differently; --force-conflicts then undoes this change"
    if "Apply" in writes_by_helm:
        return conflict
    return f"can undo this change; with Helm 4 it {conflict}"


def _get_release_name(workload: KubeObject) -> str:
    return workload.annotations.get(_RELEASE_NAME_ANNOTATION, "")
