"""The rights that an open namespace gives, and the API groups that they can cover.

Threat: `resources: ["*"]` includes subresources, and an aggregated API may skip admission policies.
Mechanism: core and RBAC resources are named one by one. Only built-in groups and those of custom resources get `*`.
Guarantee: no rule reads a Secret, creates a token, proxies, forwards, attaches, escalates, binds or impersonates.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.approvals.edit_settings import NAMESPACES, is_closed_kind, is_forbidden_group
from interlock.core.clusters.reader import ClusterReads

RBAC_GROUP = "rbac.authorization.k8s.io"
ROLE_LABELS = {"interlock.io/role": "open"}
"""By these, the doctor finds the role."""
BUILT_IN_GROUPS = (
    *("apps", "autoscaling", "batch", "coordination.k8s.io", "discovery.k8s.io", "events.k8s.io"),
    *("extensions", "networking.k8s.io", "policy", "resource.k8s.io", "storage.k8s.io"),
)
READ_VERBS = ("get", "list", "watch")
# Kubernetes lets an account grant only the rights that it holds, so it holds the verbs that ordinary Roles name.
WRITE_VERBS = ("create", "patch", "update", "delete", "deletecollection")
NAMESPACE_RULE: JsonValue = {
    "apiGroups": [""],
    "resources": [NAMESPACES],
    "verbs": ["create", "patch", "delete"],
}
_CORE_RESOURCES = (
    *("configmaps", "endpoints", "events", "limitranges", "persistentvolumeclaims", "pods", "podtemplates"),
    *("replicationcontrollers", "resourcequotas", "serviceaccounts", "services"),
)
# Without these, nobody could be bound to the built-in role `view`.
_VIEWED_RESOURCES = (
    *(
        "bindings",
        NAMESPACES,
        "namespaces/status",
        "persistentvolumeclaims/status",
        "pods/log",
        "pods/status",
    ),
    *(
        "replicationcontrollers/scale",
        "replicationcontrollers/status",
        "resourcequotas/status",
        "services/status",
    ),
)
FURTHER_RULES: tuple[JsonValue, ...] = (
    {"apiGroups": [""], "resources": [*_VIEWED_RESOURCES], "verbs": [*READ_VERBS]},
    {"apiGroups": ["metrics.k8s.io"], "resources": ["nodes", "pods"], "verbs": [*READ_VERBS]},
    # A WebSocket starts with GET.
    {"apiGroups": [""], "resources": ["pods/exec"], "verbs": ["get", "create"]},
    {"apiGroups": [""], "resources": ["pods/ephemeralcontainers"], "verbs": ["patch"]},
)
_MAX_DEFINITIONS = 20_000


@dataclass(frozen=True)
class ServedGroups:
    """A cluster's further API groups that have kinds which an open namespace would cover."""

    custom: tuple[str, ...]
    """The groups of custom resources, which the role can name."""
    aggregated: tuple[str, ...]
    """The groups that no CustomResourceDefinition defines. The role leaves them out."""
    unread: tuple[str, ...]


def build_kind_rules(api_groups: Sequence[str], verbs: Sequence[str]) -> list[JsonValue]:
    """Return the rules that give these verbs on the open kinds. The last one has the groups."""
    return [
        {"apiGroups": [""], "resources": [*_CORE_RESOURCES], "verbs": [*verbs]},
        {"apiGroups": [RBAC_GROUP], "resources": ["rolebindings", "roles"], "verbs": [*verbs]},
        {"apiGroups": [*BUILT_IN_GROUPS, *api_groups], "resources": ["*"], "verbs": [*verbs]},
    ]


def find_served_groups(cluster: ClusterReads) -> ServedGroups:
    """Ask the cluster for its groups. Raises InterlockError if it does not answer."""
    groups = {
        resource_type.group
        for resource_type in cluster.discovery.list_resource_types()
        if resource_type.namespaced
        and "delete" in resource_type.verbs
        and not is_closed_kind(resource_type.full_name)
        and not is_forbidden_group(resource_type.group)
    } - {"", *BUILT_IN_GROUPS}
    definitions = cluster.list_metadata(
        "customresourcedefinitions.apiextensions.k8s.io", limit=_MAX_DEFINITIONS
    )
    defined_groups = {definition.name.partition(".")[2] for definition in definitions.objects}
    return ServedGroups(
        custom=tuple(sorted(groups & defined_groups)),
        aggregated=tuple(sorted(groups - defined_groups)),
        unread=tuple(cluster.discovery.unread_groups),
    )
