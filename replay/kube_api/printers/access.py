"""Table printers for role bindings and flow control.

Roles have no printer, so the server shows their name and creation time.
"""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.replay.kube_api.printers.cells import (
    NONE,
    Value,
    build_printer,
    get_count,
)


def _read_role_binding(binding: KubeObject) -> list[Value]:
    role = f"{binding.get_text('roleRef', 'kind')}/{binding.get_text('roleRef', 'name')}"
    return [role, *(_format_binding_subjects(binding, kind) for kind in ("User", "Group", "ServiceAccount"))]


def _format_binding_subjects(binding: KubeObject, kind: str) -> str:
    subjects = [subject for subject in binding.get_children("subjects") if subject.get_text("kind") == kind]
    if kind == "ServiceAccount":
        return ", ".join(
            f"{subject.get_text('namespace')}/{subject.get_text('name')}" for subject in subjects
        )
    return ", ".join(subject.get_text("name") for subject in subjects)


def _read_flow_schema(flow_schema: KubeObject) -> list[Value]:
    return [
        flow_schema.get_text("spec", "priorityLevelConfiguration", "name") or NONE,
        get_count(flow_schema, "spec", "matchingPrecedence"),
        flow_schema.get_text("spec", "distinguisherMethod", "type") or NONE,
        flow_schema.get_condition("Dangling").get_text("status") or "?",
    ]


def _read_priority_level(priority_level: KubeObject) -> list[Value]:
    limited = priority_level.get_child("spec", "limited")
    queuing = limited.get_child("limitResponse", "queuing")
    return [
        priority_level.get_text("spec", "type"),
        get_count(limited, "assuredConcurrencyShares") if limited else NONE,
        *(get_count(queuing, key) if queuing else NONE for key in ("queues", "handSize", "queueLengthLimit")),
    ]


_BINDING_PRINTER = build_printer("Role|Age||Users|Groups|ServiceAccounts", _read_role_binding)

PRINTERS = {
    ("rbac.authorization.k8s.io", "rolebindings"): _BINDING_PRINTER,
    ("rbac.authorization.k8s.io", "clusterrolebindings"): _BINDING_PRINTER,
    ("flowcontrol.apiserver.k8s.io", "flowschemas"): build_printer(
        "PriorityLevel|MatchingPrecedence|DistinguisherMethod|Age|MissingPL", _read_flow_schema
    ),
    ("flowcontrol.apiserver.k8s.io", "prioritylevelconfigurations"): build_printer(
        "Type|AssuredConcurrencyShares|Queues|HandSize|QueueLengthLimit|Age", _read_priority_level
    ),
}
