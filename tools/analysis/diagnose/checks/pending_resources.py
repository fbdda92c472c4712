"""Pods that no node has room for.

Detects: `PodScheduled: False, Unschedulable` and FailedScheduling messages that speak of insufficient resources or too
many pods, and reads the counts per reason.
Source: Kubernetes scheduler, message "0/2 nodes are available: 2 Insufficient cpu."; PodCondition PodScheduled.
Severity: critical
Fix: add a node, or lower the request.
Example: 0/2 nodes are available: 2 Insufficient cpu.
Elsewhere: k8sgpt pod.go.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_status import has_pod_ended
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.rules.placement import is_node_selected
from interlock.core.clusters.rules.pod_resources import sum_pod_amount
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_gap
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.scheduling import (
    is_control_plane_node,
    iter_unschedulable_pod_findings,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.names import infer_pod_workload
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(r"Insufficient (?P<what>[\w./-]*\w)|(?P<pods>Too many pods)", ignore_case=True)
_MAX_NODES = 12


def find_pods_pending_for_resources(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for pods that cannot be scheduled for lack of CPU, memory, pod slots or another
    resource.
    """
    holders_by_resource: dict[str, ResourceHolders | None] = {}
    for scheduling_finding, scheduler_message in iter_unschedulable_pod_findings(
        context, "pending_resources", "resource_exhaustion", PATTERN
    ):
        resources = sorted(
            {(match["what"] or "pods").lower() for match in PATTERN.finditer(scheduler_message)}
        )
        extended_resource = next(filter(is_extended_resource, resources), "")
        if (
            extended_resource
            and scheduling_finding.state == "active"
            and extended_resource not in holders_by_resource
        ):
            holders_by_resource[extended_resource] = fetch_resource_holders(context, extended_resource)
        resource_finding = scheduling_finding.with_facts(
            resource=" and ".join(resources), key=",".join(resources)
        )
        pod = context.pod_by_ref.get(scheduling_finding.subject)
        eligible_nodes = (
            node
            for node in context.list_nodes_if_complete()
            if pod is None or is_node_selected(pod.spec, node)
        )
        cordoned_names = (
            [] if extended_resource else [node.name for node in eligible_nodes if _is_cordoned_worker(node)]
        )
        if cordoned_names and scheduling_finding.state == "active":
            cordon_statements = [Statement(f"Node {name} is cordoned") for name in cordoned_names]
            resource_finding = replace(
                resource_finding, details=(*cordon_statements, *resource_finding.details)
            ).with_facts(closed=format_name_list(cordoned_names))
            resource_finding = replace(
                resource_finding, related=tuple(ObjectRef("Node", "", name) for name in cordoned_names)
            )
        yield _add_resource_holders_to_finding(resource_finding, holders_by_resource.get(extended_resource))


def _is_cordoned_worker(node: KubeObject) -> bool:
    """Return whether the node is a cordoned worker.

    Control plane nodes do not count, because they never accept new pods.
    """
    return bool(node.get_bool("spec", "unschedulable")) and not is_control_plane_node(node)


def _add_resource_holders_to_finding(finding: Finding, usage: ResourceHolders | None) -> Finding:
    """Return the finding with the workloads that hold an extended resource, such as GPUs.

    This shows the user what can be freed.
    """
    if usage is None or not usage.holders or finding.state != "active":
        return finding
    held_total = sum(amount for _, amount in usage.holders)
    holders_statement = Statement(
        f"{held_total} of {usage.total} {usage.resource} are held: {usage.holders_text}"
    )
    cordon_statements = [
        Statement(f"Node {name} has {usage.resource} and is cordoned") for name in usage.closed
    ]
    detailed_finding = replace(finding, details=(holders_statement, *cordon_statements, *finding.details))
    detailed_finding = replace(
        detailed_finding, related=tuple(ObjectRef("Node", "", name) for name in usage.closed)
    )
    return detailed_finding.with_facts(holders=usage.holders_text, closed=format_name_list(usage.closed))


def build_pending_resources_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a pod for which no node has enough resources."""
    resource = finding.facts["resource"]
    if cordoned_names := finding.facts.get("closed"):
        verb, pronoun = ("are", "they") if " and " in cordoned_names else ("is", "it")
        return Brief(
            f"cannot be scheduled: no node has enough {resource} while {cordoned_names} {verb} cordoned",
            f"uncordon {cordoned_names} once {pronoun} may take pods again, or free what others hold",
            remedy=RemedyKind.UNCORDON,
        )
    if holders := finding.facts.get("holders"):
        return Brief(
            f"cannot be scheduled: no node has enough {resource}, which is held {holders}",
            f"add a node with {resource} or free what others hold",
        )
    return Brief(
        f"cannot be scheduled: no node has enough {resource}", f"add a node or lower the {resource} request"
    )


CHECK = Check(
    find_pods_pending_for_resources,
    build_pending_resources_brief,
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.ADD_CAPACITY,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)


@dataclass(frozen=True)
class ResourceHolders:
    """The total amount of a resource on the nodes, and the amount that each workload holds, largest first."""

    resource: str
    total: int
    holders: tuple[tuple[ObjectRef, int], ...]
    closed: tuple[str, ...] = ()
    """The names of the cordoned nodes that have the resource."""

    @property
    def holders_text(self) -> str:
        """The holders as text, for example `6 by trainer (ml) and 2 by sweep (research)`."""
        return format_name_list([f"{count} by {ref.name} ({ref.namespace})" for ref, count in self.holders])


def is_extended_resource(resource: str) -> bool:
    """Return whether the resource comes from a device plugin.

    The name of such a resource has a domain prefix.
    """
    return "/" in resource


def fetch_resource_holders(context: DiagnosisContext, resource: str) -> ResourceHolders | None:
    """Read from the cluster which workloads hold the resource, on at most `_MAX_NODES` nodes.

    Return None if no node has the resource, or if the nodes and their pods cannot be read.
    """
    if context.cluster is None:
        return None
    try:
        nodes_with_resource = [
            node
            for node in context.cluster.list_objects("nodes").objects
            if _read_allocatable_amount(node, resource)
        ]
        pods = [
            pod
            for node in nodes_with_resource[:_MAX_NODES]
            for pod in context.cluster.list_objects(
                "pods", field_selector=f"spec.nodeName={node.name}"
            ).objects
        ]
    except InterlockError:
        return None
    if not nodes_with_resource:
        return None
    if len(nodes_with_resource) > _MAX_NODES:
        context.record_limitation(
            report_gap(
                "cluster",
                "budget",
                f"who holds {resource} on {len(nodes_with_resource) - _MAX_NODES} more nodes",
            )
        )
    amount_by_workload: Counter[ObjectRef] = Counter()
    for pod in pods:
        requested_amount = int(sum_pod_amount(pod.get_child("spec"), f"requests.{resource}"))
        if requested_amount and not has_pod_ended(pod):
            amount_by_workload[infer_pod_workload(pod)] += requested_amount
    total = sum(_read_allocatable_amount(node, resource) for node in nodes_with_resource)
    cordoned_names = tuple(
        node.name for node in nodes_with_resource if node.get_bool("spec", "unschedulable")
    )
    return ResourceHolders(resource, total, tuple(amount_by_workload.most_common()), cordoned_names)


def _read_allocatable_amount(node: KubeObject, resource: str) -> int:
    return int(parse_quantity(node.get_value("status", "allocatable", resource)) or 0)
