"""Finds the system that manages a Kubernetes object: GitOps, an operator, Helm or code.

Argo CD: an Application lists the objects that it tracks in `status.resources`, with any tracking method.
Flux: its controllers put labels on everything that they apply.
Operators: `ownerReferences` point to a kind that is not built into Kubernetes.
Helm: an annotation holds the name of the release.

GitOps and operators revert changes to the objects that they manage. A change to a pod is not reverted,
because no code defines the pod.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.core.clusters.gitops import (
    ARGO_APPLICATIONS,
    is_listed_by_application,
    matches_argo_tracking_name,
)
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import InterlockError, NotFound, NotServed, UnknownName, Unreachable
from interlock.core.formats.json_view import JsonView

CodeOwner = Callable[[KubeObject, Sequence[KubeObject]], ManagedBy | None]
"""A function that finds the code that defines an object, given the object and its owners, nearest first.

It returns None if no location clearly matches.
"""
MAX_OWNER_DEPTH = 5
"""Maximum number of owner references to follow.

A Pod, ReplicaSet, Deployment and operator's object make four levels.
"""
_BUILT_IN_GROUPS = frozenset({"", "apps", "batch"})
_RELEASE_NAME_ANNOTATION = "meta.helm.sh/release-name"
_RELEASE_NAMESPACE_ANNOTATION = "meta.helm.sh/release-namespace"


@dataclass(frozen=True)
class Ancestor:
    """An owner named in `ownerReferences`.

    `kube_object` is the owner itself, or None if it could not be read.
    """

    kind: str
    group: str
    namespace: str
    name: str
    kube_object: KubeObject | None

    @property
    def is_built_in(self) -> bool:
        """Whether the owner is a built-in Kubernetes kind.

        Such owners manage pods but do not revert settings.
        """
        return self.group in _BUILT_IN_GROUPS

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


def find_object_manager(
    reads: ClusterReads, subject: KubeObject, find_code_owner: CodeOwner | None
) -> ManagedBy | None:
    """Return the most important manager of an object, or None.

    A manager that would revert a change (GitOps, an operator) comes before one that would overwrite it later
    (Helm, code).
    """
    ancestors = list(_iter_owner_chain(reads, subject))
    owner_chain = [subject, *(ancestor.kube_object for ancestor in ancestors if ancestor.kube_object)]
    gitops_match = _find_gitops_manager(reads, owner_chain)
    operator = next((ancestor for ancestor in ancestors if not ancestor.is_built_in), None)
    if operator and not (gitops_match and gitops_match[0] is subject):
        owner: ManagedBy | None = _build_operator_manager(
            subject, operator, gitops_match[1] if gitops_match else None
        )
    elif gitops_match:
        owner = _derive_inherited_manager(subject, *gitops_match)
    else:
        owner = _find_helm_manager(owner_chain) or (
            find_code_owner(subject, owner_chain[1:]) if find_code_owner else None
        )
    return owner


def list_custom_owners(reads: ClusterReads, subject: KubeObject) -> list[KubeObject]:
    """Return the readable custom resources that own an object, directly or not, nearest first."""
    return [
        ancestor.kube_object
        for ancestor in _iter_owner_chain(reads, subject)
        if ancestor.kube_object and not ancestor.is_built_in
    ]


def _find_gitops_manager(
    reads: ClusterReads, owner_chain: Sequence[KubeObject]
) -> tuple[KubeObject, ManagedBy] | None:
    """Return an object of the owner chain that GitOps manages, with its manager, or None.

    The metadata of all objects is checked first, and then the resource lists of the Argo CD Applications.
    """
    for kube_object in owner_chain:
        owner = find_gitops_owner_in_metadata(kube_object)
        if owner:
            return kube_object, owner
    return _find_tracking_argocd_application(reads, owner_chain)


def _find_tracking_argocd_application(
    reads: ClusterReads, owner_chain: Sequence[KubeObject]
) -> tuple[KubeObject, ManagedBy] | None:
    """Return an object of the owner chain that an Argo CD Application lists, with that manager, or None.

    Labels are not enough: by default, older Argo CD versions mark objects with a label that Helm also sets.
    The list is not enough either: on a hub, it may name an object of another cluster.
    """
    applications, site = _list_argocd_applications(reads), GitOpsSite(reads, frozenset({reads.name}))
    for kube_object in owner_chain:
        listing_applications = [
            application for application in applications if is_listed_by_application(kube_object, application)
        ]
        # Argo CD can track by any label. One with the Application's name is enough to refuse a direct change.
        labelled_applications = (
            application
            for application in listing_applications
            if any(matches_argo_tracking_name(application, value) for value in kube_object.labels.values())
        )
        for application in (
            *site.select_managing_applications(kube_object, listing_applications, reads),
            *labelled_applications,
        ):
            evidence = f"{application} lists {kube_object} in status.resources"
            return kube_object, ManagedBy("argocd", application.name, evidence, reverts=True)
    return None


def _list_argocd_applications(reads: ClusterReads) -> Sequence[KubeObject]:
    try:
        return reads.list_objects(ARGO_APPLICATIONS).objects
    except NotServed, UnknownName:
        # An API group whose backing service is broken looks as if it did not exist.
        if any(problem.startswith("argoproj.io:") for problem in reads.discovery.problems):
            raise Unreachable(
                "it is not known whether Argo CD manages the object: its API does not answer"
            ) from None
        return ()


def _derive_inherited_manager(subject: KubeObject, managed_object: KubeObject, owner: ManagedBy) -> ManagedBy:
    """Return the subject's manager, given the manager of `managed_object`.

    If `managed_object` is only an owner of the subject, `reverts` is False. Built-in controllers do not
    revert settings, and GitOps does not manage the objects that they create.
    """
    if managed_object is subject:
        return owner
    return replace(
        owner, evidence=f"{subject} belongs to {managed_object}, and {owner.evidence}", reverts=False
    )


def _build_operator_manager(
    subject: KubeObject, operator: Ancestor, managed_by: ManagedBy | None
) -> ManagedBy:
    is_direct_owner = (operator.kind, operator.name) in {
        (ref.get_text("kind"), ref.get_text("name"))
        for ref in subject.get_children("metadata", "ownerReferences")
    }
    evidence = (
        f"{subject} is owned by {operator}"
        if is_direct_owner
        else f"{subject} belongs to what {operator} owns"
    )
    gitops_suffix = f", which {managed_by.system} ({managed_by.name}) keeps" if managed_by else ""
    return ManagedBy(
        "operator", str(operator), evidence + gitops_suffix, reverts=is_direct_owner and subject.kind != "Pod"
    )


def _find_helm_manager(owner_chain: Sequence[KubeObject]) -> ManagedBy | None:
    for kube_object in owner_chain:
        release = kube_object.annotations.get(_RELEASE_NAME_ANNOTATION)
        if release:
            namespace = kube_object.annotations.get(_RELEASE_NAMESPACE_ANNOTATION) or kube_object.namespace
            return ManagedBy(
                "helm",
                f"{namespace}/{release}",
                f"{kube_object} has {_RELEASE_NAME_ANNOTATION}",
                reverts=False,
            )
    return None


def _iter_owner_chain(reads: ClusterReads, subject: KubeObject) -> Iterator[Ancestor]:
    current: KubeObject | None = subject
    for _ in range(MAX_OWNER_DEPTH):
        ref = _find_controller_reference(current) if current else None
        if current is None or ref is None:
            return
        group, kind = ref.get_text("apiVersion").rpartition("/")[0], ref.get_text("kind")
        owner_object = (
            _fetch_built_in_owner(reads, ref, current)
            if group in _BUILT_IN_GROUPS
            else _fetch_custom_resource_owner(reads, group, ref, current)
        )
        # An object with a different uid only shares its name with the deleted owner.
        verified_owner = owner_object if owner_object and owner_object.uid == ref.get_text("uid") else None
        yield Ancestor(
            kind,
            group,
            owner_object.namespace if owner_object else current.namespace,
            ref.get_text("name"),
            verified_owner,
        )
        current = verified_owner


def _find_controller_reference(subject: KubeObject) -> JsonView | None:
    """Return the first owner reference that is marked as controller or names a custom kind, or None.

    A custom kind counts without the mark, because some operators do not set it.
    """
    refs = subject.get_children("metadata", "ownerReferences")
    custom_refs = [
        ref for ref in refs if ref.get_text("apiVersion").rpartition("/")[0] not in _BUILT_IN_GROUPS
    ]
    controller_refs = [ref for ref in refs if ref.get_bool("controller")]
    return next(iter(controller_refs or custom_refs), None)


def _fetch_built_in_owner(reads: ClusterReads, ref: JsonView, child: KubeObject) -> KubeObject | None:
    try:
        return reads.get(ref.get_text("kind").lower(), ref.get_text("name"), child.namespace or None)
    except NotFound, NotServed:
        return None


def _fetch_custom_resource_owner(
    reads: ClusterReads, group: str, ref: JsonView, child: KubeObject
) -> KubeObject | None:
    """Fetch the operator's object that owns `child`.

    Return None if it cannot be read. The owner reference alone already proves the ownership.
    """
    try:
        kinds = [
            kind
            for kind in reads.discovery.list_resource_types()
            if kind.group == group and kind.kind == ref.get_text("kind")
        ]
        return reads.get(kinds[0].full_name, ref.get_text("name"), child.namespace or None) if kinds else None
    except InterlockError:
        return None
