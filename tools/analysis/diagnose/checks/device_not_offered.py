"""Pods that ask for GPUs or other devices that no node offers: the device plugin is missing or does not run.

Detects: a pod that cannot be scheduled, and an extended resource in its limits that no node has in `allocatable`; or
that none of the nodes it may run on has, where the DaemonSet of the device plugin does not tolerate their taint.
Source: Kubernetes docs, "Device Plugins", "Schedule GPUs".
Severity: critical
Fix: install or repair the device plugin of the nodes.
Example: Pod ml/speech-1 asks for nvidia.com/gpu, which no node offers.
Elsewhere: k8sgpt pod.go (quotes the scheduler).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.clusters.rules.placement import find_untolerated_taint, is_node_selected
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.scheduling import list_unschedulable_pods
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MAX_LISTED_NODES = 3


def find_unavailable_devices(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for unscheduled pods that request a device that no node offers to them."""
    nodes = context.list_nodes_if_complete()
    offered_resources = {
        name
        for node in nodes
        for name, count in node.get_string_map("status", "allocatable").items()
        if count != "0"
    }
    for pod in list_unschedulable_pods(context) if nodes else ():
        requested_resources = {
            name
            for container in pod.containers
            for name in container.spec.get_string_map("resources", "limits")
            if "/" in name
        }
        for name in sorted(requested_resources):
            if finding := _find_taint_blocking_device_plugin(context, pod, name, nodes):
                yield finding
                continue
            if name in offered_resources:
                continue
            problem = f"asks for {name}, which none of {len(nodes)} nodes offers"
            step = f"install or repair the device plugin for {name}, or correct the name of the resource"
            yield build_object_finding("device_not_offered", pod.ref, problem, step, category="infrastructure",
                        workload=pod.workload, since=pod.raw.created_at, key=name)  # fmt: skip


def _find_taint_blocking_device_plugin(
    context: DiagnosisContext, pod: Pod, resource: str, nodes: Sequence[KubeObject]
) -> Finding | None:
    """Return a finding if a taint keeps every device plugin off the nodes that the pod may use, and none of
    these nodes offers the device.
    """
    usable_nodes = [
        node
        for node in nodes
        if is_node_selected(pod.spec, node)
        and not find_untolerated_taint(pod.spec, node, ignores_conditions=True)
    ]
    if not usable_nodes or any(
        node.get_text("status", "allocatable", resource) not in ("", "0") for node in usable_nodes
    ):
        return None
    placements = [
        (plugin, node, find_untolerated_taint(get_pod_spec(plugin), node, ignores_conditions=True))
        for plugin in _list_device_plugin_daemonsets(context, resource)
        for node in usable_nodes
        if is_node_selected(get_pod_spec(plugin), node)
    ]
    if not placements or not all(taint for _, _, taint in placements):
        return None
    plugin, _, taint = placements[0]
    node_names = [
        node.name
        for placed_plugin, node, node_taint in placements
        if placed_plugin is plugin and node_taint == taint
    ]
    nodes_label = (
        format_name_list(node_names) if len(node_names) <= _MAX_LISTED_NODES else f"{len(node_names)} nodes"
    )
    daemonset_label = f"DaemonSet {plugin.namespace}/{plugin.name}"
    problem = (
        f"finds no {resource} on {nodes_label}: {daemonset_label} does not tolerate the taint {taint} there"
    )
    return build_object_finding("device_not_offered", pod.ref, problem, f"add a toleration for {taint} to {daemonset_label}",
                 workload=pod.workload, since=pod.raw.created_at, key=resource)  # fmt: skip


def _list_device_plugin_daemonsets(context: DiagnosisContext, resource: str) -> list[KubeObject]:
    """List the DaemonSets whose names mark them as a device plugin of the resource's vendor."""
    vendor = resource.partition(".")[0]
    daemonsets = context.list_in_all_namespaces("daemonsets")
    return [
        daemonset
        for daemonset in daemonsets
        if "device-plugin" in daemonset.name and vendor in daemonset.name
    ]


CHECK = Check(
    find_unavailable_devices,
    explains=frozenset({"pending_resources"}),
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.REPAIR_NODE,
)
