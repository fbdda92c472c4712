"""Nodes or subnets without a free address for a pod.

Detects: the network plugin's refusal when a pod's sandbox is made.
Source: CNI specification, plugin errors; Amazon VPC CNI and host-local messages.
Severity: critical
Fix: enlarge the subnet or the range of the node, or run fewer pods there.
Example: failed to allocate for range 0: no IP addresses available in range set: 10.1.0.1-10.1.0.254.
Elsewhere: k8sgpt pod.go (quotes the event).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_ADDRESSES_EXHAUSTED_PATTERN = compile_linear(
    r"no IP addresses available in (?:range set|network)|failed to assign an IP address to container|no available IPs?\b|IP pool exhausted"
)


def find_pods_without_ip_address(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for pods that get no IP address because the address range is used up."""
    for group in group_matching_signals(context, _ADDRESSES_EXHAUSTED_PATTERN):
        text = f"{group.subject} gets no address: {group.match[0]}"
        yield build_signal_finding(context, "pod_addresses", "resource_exhaustion", group, text)


CHECK = Check(
    find_pods_without_ip_address,
    Brief(
        "gets no address for its pods: the range is used up",
        "enlarge the address range of the node or the subnet",
    ),
    explains=frozenset({"container_cannot_start", "pods_not_ready", "replicas_mismatch"}),
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.ADD_CAPACITY,
)
