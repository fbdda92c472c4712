"""Pods that ask for more cpu or memory than the largest node has: no free room would help.

Detects: a pod that cannot be scheduled, and requests above the allocatable amount of every node.
Source: Kubernetes docs, "Resource Management for Pods and Containers"; NodeStatus.allocatable.
Severity: critical
Fix: lower the request or add a larger node.
Example: Pod data/graph-1 asks for 96Gi of memory, and the largest node has 32Gi.
Elsewhere: k8sgpt pod.go (quotes the scheduler).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.quantities import format_byte_quantity, parse_quantity
from interlock.core.clusters.rules.placement import is_node_selected
from interlock.core.clusters.rules.pod_resources import list_pod_amounts, sum_pod_amount
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.scheduling import list_unschedulable_pods
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_pods_larger_than_any_node(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for unscheduled pods that request more CPU or memory than the largest eligible node has."""
    all_nodes = context.list_nodes_if_complete()
    for pod in list_unschedulable_pods(context) if all_nodes else ():
        eligible_nodes = [node for node in all_nodes if is_node_selected(pod.spec, node)] or all_nodes
        node_label = "node" if len(eligible_nodes) == len(all_nodes) else "node that it may run on"
        for resource in ("memory", "cpu"):
            requested_amount = sum_pod_amount(pod.spec, f"requests.{resource}")
            node_sizes = [
                (size, node)
                for node in eligible_nodes
                if (size := parse_quantity(node.get_value("status", "allocatable", resource))) is not None
            ]
            if len(node_sizes) == len(eligible_nodes) and requested_amount > max(
                size for size, _ in node_sizes
            ):
                largest_size = max(node_sizes, key=lambda size_and_node: size_and_node[0])[1].get_text(
                    "status", "allocatable", resource
                )
                request_text = " + ".join(list_pod_amounts(pod.spec, f"requests.{resource}"))
                problem = f"asks for {request_text} of {resource}, and the largest {node_label} has {format_byte_quantity(largest_size)}"
                next_step = f"lower the {resource} request or add a larger node"
                yield build_object_finding("request_too_large", pod.ref, problem, next_step, category="resource_exhaustion",
                            workload=pod.workload, since=pod.raw.created_at, key=resource)  # fmt: skip


CHECK = Check(
    find_pods_larger_than_any_node,
    explains=frozenset({"pending_resources"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.SET_RESOURCES,
)
