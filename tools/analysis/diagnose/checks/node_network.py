"""Nodes whose network is not set up.

Detects: condition NetworkUnavailable, and a NotReady message about the network plugin.
Source: Kubernetes docs, "Node Status"; kubelet message `cni plugin not initialized`.
Severity: critical
Fix: restart the pod of the network plugin on that node.
Example: container runtime network not ready: cni plugin not initialized.
Elsewhere: k8sgpt node.go; Popeye node.go (707).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import build_ref
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_PLUGIN_NOT_READY_PATTERN = compile_linear(
    r"cni (?:plugin|config) (?:not initialized|uninitialized)|network plugin is not ready"
)


def find_nodes_without_network(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each node whose network is unavailable or whose network plugin is not ready."""
    for node in context.list_objects("nodes"):
        ready_condition = node.get_condition("Ready")
        plugin_not_ready = ready_condition.get_text("status") != "True" and _PLUGIN_NOT_READY_PATTERN.search(
            ready_condition.get_text("message")
        )
        if plugin_not_ready or node.has_condition("NetworkUnavailable"):
            changed_at = (
                ready_condition if plugin_not_ready else node.get_condition("NetworkUnavailable")
            ).get_time("lastTransitionTime")
            finding = build_object_finding("node_network", build_ref(node), "has no network for its pods: its network plugin does not run",
                            f"restart the network plugin on {node.name}", category="infrastructure", since=changed_at)  # fmt: skip
            yield finding.with_facts(node=node.name)


CHECK = Check(
    find_nodes_without_network,
    explains=frozenset({"node_not_ready"}),
    symptom=Symptom.NODE_DOWN,
    remedy=RemedyKind.REPAIR_NODE,
)
