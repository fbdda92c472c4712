"""Decides which nodes a pod or a volume may use, by node selector, required node affinity and taints."""

from __future__ import annotations

import re
from dataclasses import dataclass

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.selectors import matches_label_value
from interlock.core.formats.json_view import JsonView

REQUIRED_NODE_AFFINITY_PATH = ("affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
_CONDITION_TAINT_PREFIX = "node.kubernetes.io/"
_INTEGER_PATTERN = re.compile(r"[+-]?[0-9]{1,19}")


@dataclass(frozen=True)
class NodeRequirement:
    """A condition on a node's label or, if `is_field`, on its name: the only field that Kubernetes matches."""

    key: str
    operator: str
    values: tuple[str, ...]
    is_field: bool = False

    def matches_node(self, node: KubeObject) -> bool:
        value = node.name if self.is_field else node.labels.get(self.key)
        if self.operator in ("Gt", "Lt"):
            return len(self.values) == 1 and _is_beyond_bound(value or "", self.operator, self.values[0])
        return matches_label_value(value, self.operator, self.values)


NodeTerms = list[list[NodeRequirement]]
"""A node must meet all requirements of one term. So `[[]]` allows every node, and `[]` allows none."""


def list_pod_node_terms(pod_spec: JsonView) -> NodeTerms:
    """Return the terms of the required node affinity. Each starts with the node selector."""
    selector = [
        NodeRequirement(key, "In", (value,)) for key, value in pod_spec.get_string_map("nodeSelector").items()
    ]
    return [selector + term for term in _parse_node_terms(pod_spec.get_child(*REQUIRED_NODE_AFFINITY_PATH))]


def list_volume_node_terms(volume: JsonView) -> NodeTerms:
    return _parse_node_terms(volume.get_child("spec", "nodeAffinity", "required"))


def is_node_selected(pod_spec: JsonView, node: KubeObject) -> bool:
    """Return whether the node selector and the required node affinity allow the node."""
    terms = list_pod_node_terms(pod_spec)
    return any(all(requirement.matches_node(node) for requirement in term) for term in terms)


def find_untolerated_taint(pod_spec: JsonView, node: JsonView, *, ignores_conditions: bool = False) -> str:
    """Return the first taint that keeps the pod off the node, as `key=value:effect`, or ''.

    `ignores_conditions` skips the taints that mirror a passing state of the node, such as a cordon.
    """
    tolerations = pod_spec.get_children("tolerations")
    for taint in node.get_children("spec", "taints"):
        if taint.get_text("effect") == "PreferNoSchedule":
            continue
        if ignores_conditions and taint.get_text("key").startswith(_CONDITION_TAINT_PREFIX):
            continue
        if not any(_tolerates_taint(toleration, taint) for toleration in tolerations):
            return format_taint(taint)
    return ""


def format_taint(taint: JsonView) -> str:
    value_suffix = f"={taint.get_text('value')}" if taint.get_text("value") else ""
    return f"{taint.get_text('key')}{value_suffix}:{taint.get_text('effect')}"


def _parse_node_terms(selector: JsonView) -> NodeTerms:
    if not selector:
        return [[]]
    terms = [_parse_node_term(term) for term in selector.get_children("nodeSelectorTerms")]
    return [term for term in terms if term]  # an empty term matches no node


def _parse_node_term(term: JsonView) -> list[NodeRequirement]:
    return [
        NodeRequirement(
            key=expression.get_text("key"),
            operator=expression.get_text("operator"),
            values=tuple(expression.get_string_list("values")),
            is_field=list_name == "matchFields",
        )
        for list_name in ("matchExpressions", "matchFields")
        for expression in term.get_children(list_name)
    ]


def _tolerates_taint(toleration: JsonView, taint: JsonView) -> bool:
    if any(toleration.get_text(field) not in ("", taint.get_text(field)) for field in ("key", "effect")):
        return False
    operator = toleration.get_text("operator")
    if operator in ("Gt", "Lt"):
        return _is_beyond_bound(taint.get_text("value"), operator, toleration.get_text("value"))
    return operator == "Exists" or toleration.get_text("value") == taint.get_text("value")


def _is_beyond_bound(value: str, operator: str, bound: str) -> bool:
    if not _INTEGER_PATTERN.fullmatch(value) or not _INTEGER_PATTERN.fullmatch(bound):
        return False
    return int(value) > int(bound) if operator == "Gt" else int(value) < int(bound)


def format_node_status(node: KubeObject) -> str:
    """Return Ready or NotReady, or Unknown if the node has no Ready condition.

    A Ready condition with the status Unknown gives NotReady. SchedulingDisabled is appended for a cordoned
    node.
    """
    status = {"True": "Ready", "False": "NotReady", "Unknown": "NotReady"}.get(
        node.get_condition("Ready").get_text("status"), "Unknown"
    )
    return f"{status},SchedulingDisabled" if node.get_bool("spec", "unschedulable") else status
