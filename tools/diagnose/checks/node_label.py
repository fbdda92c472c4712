"""Pods that want a node label that no node has.

Detects: a pod that cannot be scheduled, and a `nodeSelector` or required node affinity term that matches no node.
Source: Kubernetes docs, "Assigning Pods to Nodes".
Severity: critical
Fix: label a node, or correct the selector.
Example: Pod shop/cache-1 wants a node with disk=nvme, and none of 3 nodes has that label.
Elsewhere: k8sgpt pod.go (quotes the scheduler); HolmesGPT prompts/_general_instructions.jinja2 (asks the model for the label).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.tools.diagnose.check import Check
from interlock.tools.diagnose.findings.object_findings import build_brief_from_facts, build_object_finding
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.scheduling import list_unschedulable_pods
from interlock.tools.diagnose.model import Finding
from interlock.tools.diagnose.problem import RemedyKind, Symptom


def find_pods_requiring_missing_node_labels(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield one finding for each unscheduled pod that requires a label that no node has."""
    nodes = context.list_nodes_if_complete()
    for pod in list_unschedulable_pods(context) if nodes else ():
        missing_labels = [
            label_text
            for key, values, label_text in _iter_required_node_labels(pod.raw)
            if not any(_has_node_label(node, key, values) for node in nodes)
        ]
        if missing_labels:
            labels = " and ".join(missing_labels)
            problem = f"wants a node with the label {labels}, and none of {len(nodes)} nodes has it"
            rule_kind = "selector" if pod.raw.get_string_map("spec", "nodeSelector") else "affinity"
            next_step = f"label a node with {labels} or correct the node {rule_kind}"
            yield build_object_finding(
                "node_label", pod.ref, problem, next_step, workload=pod.workload, since=pod.raw.created_at
            )


def matches_required_node_labels(pod: JsonView, node: KubeObject) -> bool:
    """Return whether the node has all labels that a pod or pod template requires.

    Node affinity counts only if it has a single term, and only with the operators In and Exists.
    """
    return all(_has_node_label(node, key, values) for key, values, _ in _iter_required_node_labels(pod))


def _iter_required_node_labels(pod: JsonView) -> Iterator[tuple[str, list[str], str]]:
    """Yield the key, the accepted values and the display text of each node label that the pod requires.

    Node affinity with several terms is ignored, because a node has to match only one of them. Operators other
    than In and Exists are ignored too. No accepted values means that any value is accepted.
    """
    for key, value in pod.get_string_map("spec", "nodeSelector").items():
        yield key, [value], f"{key}={value}"
    affinity = pod.get_child(
        "spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"
    )
    terms = affinity.get_children("nodeSelectorTerms")
    for expression in terms[0].get_children("matchExpressions") if len(terms) == 1 else ():
        yield from _parse_node_match_expression(expression)


def _parse_node_match_expression(expression: JsonView) -> Iterator[tuple[str, list[str], str]]:
    key, values = expression.get_text("key"), expression.get_string_list("values")
    if expression.get_text("operator") == "In":
        yield key, values, f"{key}={' or '.join(values)}"
    elif expression.get_text("operator") == "Exists":
        yield key, [], key


def _has_node_label(node: KubeObject, key: str, accepted_values: list[str]) -> bool:
    return key in node.labels and (not accepted_values or node.labels[key] in accepted_values)


CHECK = Check(
    find_pods_requiring_missing_node_labels,
    build_brief_from_facts,
    explains=frozenset({"pending_placement", "pending_resources"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
