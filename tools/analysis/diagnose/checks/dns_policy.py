"""Pods that do not ask the cluster's DNS, and so cannot resolve the names of Services.

Detects: a pod with dnsPolicy None or Default, or on the host network with ClusterFirst, whose log tells of a name of the
cluster that it cannot resolve; with None, of any name.
Source: Kubernetes docs, "DNS for Services and Pods", Pod's DNS Policy.
Severity: critical
Fix: set dnsPolicy to ClusterFirst, or ClusterFirstWithHostNet on the host network.
Example: Deployment shop/web cannot resolve orders: its dnsConfig sends DNS queries to 10.255.0.9.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks import dns_failure
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import is_cluster_internal_host
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_wrong_dns_policies(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose own DNS settings explain why it cannot resolve a name."""
    for failure in dns_failure.find_dns_failures(context):
        pod, host = context.pod_by_ref.get(failure.subject), failure.facts["host"]
        if pod is None or failure.state != "active":
            continue
        internal = (
            bool(host)
            and not failure.facts.get("absent")
            and is_cluster_internal_host(host, context, pod.ref.namespace)
        )
        if explanation := _explain_wrong_dns_policy(context, pod, internal=internal):
            reason, step = explanation
            problem = f"cannot resolve {host or 'names'}: {reason}"
            yield build_object_finding(
                "dns_policy",
                pod.ref,
                problem,
                step,
                workload=pod.workload,
                since=failure.since,
                details=failure.details[:1],
            )


def _explain_wrong_dns_policy(
    context: DiagnosisContext, pod: Pod, *, internal: bool
) -> tuple[str, str] | None:
    """Return the reason why the DNS queries of the pod bypass the cluster DNS, and the step that fixes it.

    Return None if its DNS settings do not explain the failure.
    """
    policy = pod.raw.get_text("spec", "dnsPolicy") or "ClusterFirst"
    servers = pod.raw.get_string_list("spec", "dnsConfig", "nameservers")
    if policy == "None" and servers and not any(server in context.service_by_ip for server in servers):
        reason = f"its dnsPolicy is None, and its dnsConfig sends DNS queries to {format_name_list(servers)}"
        return reason, "set dnsPolicy to ClusterFirst, or correct the name server in dnsConfig"
    if internal and policy == "Default":
        return (
            "its dnsPolicy is Default, so it asks the DNS server of its node",
            "set dnsPolicy to ClusterFirst",
        )
    if internal and policy == "ClusterFirst" and pod.raw.get_bool("spec", "hostNetwork"):
        return (
            "on the host network it asks the DNS server of its node",
            "set dnsPolicy to ClusterFirstWithHostNet",
        )
    return None


CHECK = Check(
    find_wrong_dns_policies,
    explains=frozenset({"dns_failure", "connection_failure", "crash_loop", "probe_failing"}),
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
