"""Pods that want a node label that no node has.

Detects: a pod that cannot be scheduled, and a `nodeSelector` or required node affinity term that matches no node.
Source: Kubernetes docs, "Assigning Pods to Nodes".
Severity: critical
Fix: label a node, or correct the selector.
Example: Pod shop/cache-1 wants a node with disk=nvme, and none of 3 nodes has that label.
Elsewhere: k8sgpt pod.go (quotes the scheduler); HolmesGPT prompts/_general_instructions.jinja2 (asks the model for the label).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.placement import NodeRequirement, NodeTerms, list_pod_node_terms
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.scheduling import list_unschedulable_pods
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_SIGN_BY_OPERATOR = {"In": "=", "Exists": "", "Gt": ">", "Lt": "<"}


def find_pods_requiring_missing_node_labels(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield one finding for each unscheduled pod that requires a label that no node has."""
    nodes = context.list_nodes_if_complete()
    for pod in list_unschedulable_pods(context) if nodes else ():
        if labels := _describe_missing_labels(list_pod_node_terms(pod.spec), nodes):
            problem = f"wants a node with the label {labels}, and none of {len(nodes)} nodes has it"
            rule_kind = "selector" if pod.raw.get_string_map("spec", "nodeSelector") else "affinity"
            next_step = f"label a node with {labels} or correct the node {rule_kind}"
            yield build_object_finding(
                "node_label", pod.ref, problem, next_step, workload=pod.workload, since=pod.raw.created_at
            )


def _describe_missing_labels(terms: NodeTerms, nodes: Sequence[KubeObject]) -> str:
    """Name the fewest labels that no node has and that would complete a term, or '' if a term lacks none."""
    labels_by_term = [
        [_format_label(requirement) for requirement in term if _is_label_missing(requirement, nodes)]
        for term in terms
    ]
    fewest_count = min(map(len, labels_by_term), default=0)
    choices = [" and ".join(labels) for labels in labels_by_term if len(labels) == fewest_count]
    return " or ".join(dict.fromkeys(choices))


def _is_label_missing(requirement: NodeRequirement, nodes: Sequence[KubeObject]) -> bool:
    """A new label does not help against an exclusion or a node's name; `pending_placement` reports those."""
    asks_for_label = requirement.operator in _SIGN_BY_OPERATOR and not requirement.is_field
    return asks_for_label and not any(map(requirement.matches_node, nodes))


def _format_label(requirement: NodeRequirement) -> str:
    return f"{requirement.key}{_SIGN_BY_OPERATOR[requirement.operator]}{' or '.join(requirement.values)}"


CHECK = Check(
    find_pods_requiring_missing_node_labels,
    explains=frozenset({"pending_placement", "pending_resources"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
