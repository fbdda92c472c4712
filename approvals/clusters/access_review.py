"""Checks with a SubjectAccessReview that the cluster allows the requester to make a change.

The check runs at request time and again at execution.

Threat: Interlock's credential does something for a user that the cluster would never allow that user to do.
Mechanism: each permission that the change needs is reviewed for the requester's own user and groups.
Guarantee: a requester who cannot be reviewed is refused.

Source: authorization.k8s.io/v1.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol, assert_never

from pydantic import JsonValue

from interlock.approvals.contract.action import Action
from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.model import ArgsT
from interlock.approvals.contract.steps import StepsAction
from interlock.approvals.contract.writes import (
    Create,
    CreateSilence,
    Delete,
    Evict,
    ExpireSilence,
    Patch,
    PullRequestWrite,
)
from interlock.approvals.sequences.preview import ObservedSequence
from interlock.core.authorization import NO_NAMESPACE
from interlock.core.clusters.auth.impersonate import resolve_impersonated_user
from interlock.core.clusters.namespace_labels import list_silence_namespaces
from interlock.core.errors import PolicyDenied
from interlock.core.formats.json_view import JsonView
from interlock.core.identity import Principal

ACCESS_REVIEW_PATH = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
CLUSTER_RIGHTS_RULE = "cluster-rights"
SILENCES = "Alertmanager silences"
"""The kind of a permission that the cluster does not know. Only the limit on namespaces applies to it."""


@dataclass(frozen=True)
class Access:
    """One RBAC permission: a verb on a resource."""

    verb: str
    kind: str
    namespace: str = ""
    name: str = ""
    subresource: str = ""

    def __str__(self) -> str:
        resource = f"{self.kind}/{self.subresource}" if self.subresource else self.kind
        return (
            f"{self.verb} {resource} {self.name}{f' in {self.namespace}' if self.namespace else ''}".strip()
        )

    def to_resource_attributes(self) -> dict[str, JsonValue]:
        """Return the permission as the `resourceAttributes` of a SubjectAccessReview."""
        resource, _, group = self.kind.partition(".")
        base_attributes = {
            "verb": self.verb,
            "resource": resource,
            "group": group,
            "namespace": self.namespace,
        }
        return {
            key: value
            for key, value in {**base_attributes, "name": self.name, "subresource": self.subresource}.items()
            if value
        }


class AccessReviewer(Protocol):
    """Checks a user's permissions in a cluster."""

    def require_access(self, requester: str, groups: Sequence[str], permissions: Sequence[Access]) -> None:
        """Require that the cluster grants the requester all of `permissions`.

        Raises PolicyDenied, naming the missing permission. Raises Unreachable if the cluster does not answer.
        """


class NoOpAccessReviewer:
    """An access reviewer that never asks the cluster.

    It is used for replays, and when the operator relies on the policy alone.
    """

    def require_access(self, requester: str, groups: Sequence[str], permissions: Sequence[Access]) -> None:
        """Allow everything without asking the cluster."""


@dataclass(frozen=True)
class NamespaceAccessReviewer:
    """Refuses a change that needs a permission outside `namespaces`, and asks `reviewer` about the others."""

    namespaces: Sequence[str]
    reviewer: AccessReviewer

    def require_access(self, requester: str, groups: Sequence[str], permissions: Sequence[Access]) -> None:
        for access in permissions:
            if access.namespace in self.namespaces:
                continue
            consequence = f"it may not {access}"
            if access.kind == SILENCES:
                consequence = f'a silence needs an exact matcher such as namespace="{self.namespaces[0]}"'
            raise PolicyDenied(
                f"Interlock changes only {', '.join(self.namespaces)}, so {consequence}",
                rule="namespaces",
                hint="an administrator lists them in pilot.namespaces or approvals.namespaces of the "
                "Helm values, or in the setting approvals.clusters.NAME.namespaces",
            )
        self.reviewer.require_access(requester, groups, permissions)


class SubjectAccessReviewer:
    """Sends a SubjectAccessReview for each permission.

    `users` maps canonical ids to the cluster's user names.
    """

    def __init__(
        self,
        send_review: Callable[[str, Mapping[str, JsonValue]], Mapping[str, JsonValue]],
        users: Mapping[str, str],
    ) -> None:
        self._send_review = send_review
        self._users = users

    def require_access(self, requester: str, groups: Sequence[str], permissions: Sequence[Access]) -> None:
        if not self._users.get(requester):
            raise PolicyDenied(
                f"{requester} is not mapped to a user of this cluster, so their rights there cannot be checked",
                rule="impersonation",
                hint="add the person under clusters.named.NAME.users, or set approvals.clusters.NAME.rights to policy",
            )
        user, cluster_groups = resolve_impersonated_user(
            Principal(requester, groups=tuple(groups)), self._users
        )
        for access in permissions:
            if access.kind == SILENCES:
                continue
            spec: dict[str, JsonValue] = {
                "user": user,
                "groups": [*cluster_groups],
                "resourceAttributes": access.to_resource_attributes(),
            }
            body: dict[str, JsonValue] = {
                "apiVersion": "authorization.k8s.io/v1",
                "kind": "SubjectAccessReview",
                "spec": spec,
            }
            status = JsonView(self._send_review(ACCESS_REVIEW_PATH, body)).get_child("status")
            if not status.get_bool("allowed") or status.get_bool("denied"):
                raise PolicyDenied(
                    f"the cluster does not let {requester} ({user}) {access}", rule=CLUSTER_RIGHTS_RULE
                )


def build_silence_access(verb: str, silence: JsonView) -> Access:
    *_, namespace = NO_NAMESPACE, *list_silence_namespaces(silence.get_children("matchers"))
    return Access(verb, SILENCES, namespace)


def list_required_permissions(
    action: Action[ArgsT], args: ArgsT, observed: ObservedState
) -> tuple[Access, ...]:
    """Return the cluster permissions that the requester needs for a change."""
    if isinstance(observed, ObservedSequence):
        return tuple(
            access
            for step, step_state in observed.steps
            for access in list_required_permissions(step.action, step.args, step_state)
        )
    return _list_write_permissions(action, args, observed) if action.has_writes else ()


def _list_command_permissions(write: RunCommand | AddDebugContainer) -> list[Access]:
    permissions = [Access("create", "pods", write.namespace, write.name, "exec")]
    if isinstance(write, AddDebugContainer):
        permissions.append(Access("patch", "pods", write.namespace, write.name, "ephemeralcontainers"))
    return permissions


def _list_write_permissions(
    action: Action[ArgsT], args: ArgsT, observed: ObservedState
) -> tuple[Access, ...]:
    write = action.write(args, observed)
    eviction_namespaces: set[str] = set()
    if isinstance(action, StepsAction):
        eviction_namespaces = {step.namespace for step in action.plan_steps(args, observed) if step.namespace}
    match write:
        case Patch():
            write_permissions = [Access("patch", write.kind, write.namespace, write.name)]
        case Create():
            write_permissions = [Access("create", write.kind, write.namespace)]
        case Delete():
            write_permissions = [Access("delete", write.kind, write.namespace, write.name)]
        case Evict():
            write_permissions = [Access("create", "pods", write.namespace, write.name, "eviction")]
        case RunCommand() | AddDebugContainer():
            write_permissions = _list_command_permissions(write)
        case CreateSilence():
            write_permissions = [build_silence_access("create", JsonView(write.body))]
        case ExpireSilence():
            write_permissions = [build_silence_access("delete", observed.object)]
        case PullRequestWrite():
            # Few people may patch an object that is managed in Git. The person who merges makes the change.
            write_permissions = [Access("get", write.kind, write.namespace, write.name)] if write.kind else []
        case _:
            assert_never(write)
    return (
        *write_permissions,
        *(Access("create", "pods", namespace, "", "eviction") for namespace in sorted(eviction_namespaces)),
    )
