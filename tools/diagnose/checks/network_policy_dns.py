"""NetworkPolicies that keep a workload from the DNS server, so that it can resolve no name.

Detects: names that could not be asked for (no answer, as against "no such name"), and egress policies over the pods none
of whose rules admits UDP port 53 towards another namespace. A port without a protocol is a TCP port.
Source: Kubernetes docs, "Network Policies", default deny of egress.
Severity: critical
Fix: admit UDP and TCP port 53 to the DNS server in the policy.
Example: NetworkPolicy shop/only-internal admits ports 443 and 5432 only.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.diagnose.check import Check
from interlock.tools.diagnose.checks.network_policy import read_network_policy_types
from interlock.tools.diagnose.findings.object_findings import build_brief_from_facts, build_object_finding
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import Finding
from interlock.tools.diagnose.problem import RemedyKind, Symptom

_DNS_NO_ANSWER_PATTERN = compile_linear(
    r"EAI_AGAIN|Temporary failure in name resolution|\blookup \S+(?: on \S+)?: (?:.{0,80}i/o timeout|server misbehaving)"
    r"|communications error to \S+: timed out|DNS (?:query|lookup) timed out"
)


def find_network_policies_blocking_dns(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose DNS queries get no answer and whose egress policies block DNS."""
    for workload in context.lines_by_workload:
        pods = context.list_workload_pods(workload)
        if pods and any(context.search_workload_log(workload, _DNS_NO_ANSWER_PATTERN)):
            policy = _find_dns_blocking_policy(context, pods[0].raw)
            if policy:
                allows_tcp = any(
                    _is_dns_allowed_by_rule(rule, "TCP") for rule in policy.get_children("spec", "egress")
                )
                restriction = (
                    "admits port 53 over TCP only, not UDP" if allows_tcp else "does not let it reach port 53"
                )
                problem = f"cannot ask the DNS server: NetworkPolicy {policy.name} {restriction}"
                next_step = f"admit UDP and TCP port 53 in NetworkPolicy {policy.name}"
                yield build_object_finding("network_policy_dns", workload, problem, next_step, sure=False)


def _find_dns_blocking_policy(context: DiagnosisContext, pod: KubeObject) -> KubeObject | None:
    """Return the pod's first egress policy if none of its egress policies allows DNS over UDP, otherwise
    None.
    """
    policies = (context.get_objects_by_name("networkpolicies", pod.namespace) or {}).values()
    egress_policies = [
        candidate
        for candidate in policies
        if "Egress" in read_network_policy_types(candidate)
        and matches_label_selector(candidate.get_child("spec", "podSelector"), pod.labels)
    ]
    rules = [rule for policy in egress_policies for rule in policy.get_children("spec", "egress")]
    return (
        None
        if not egress_policies or any(_is_dns_allowed_by_rule(rule, "UDP") for rule in rules)
        else egress_policies[0]
    )


def _is_dns_allowed_by_rule(rule: JsonView, protocol: str) -> bool:
    ports, peers = rule.get_children("ports"), rule.get_children("to")
    can_leave_namespace = not peers or any(
        peer.get_value("ipBlock") is not None or peer.get_value("namespaceSelector") is not None
        for peer in peers
    )
    protocol_ports = [port for port in ports if (port.get_text("protocol") or "TCP") == protocol]
    return can_leave_namespace and (not ports or any(map(_is_dns_port, protocol_ports)))


def _is_dns_port(port: JsonView) -> bool:
    start_port, end_port = port.get_int("port"), port.get_int("endPort")
    matches_without_number = start_port is None and (
        not port.get_text("port") or "dns" in port.get_text("port")
    )
    return matches_without_number or (start_port is not None and start_port <= 53 <= (end_port or start_port))


CHECK = Check(
    find_network_policies_blocking_dns,
    build_brief_from_facts,
    explains=frozenset({"dns_failure", "application_errors", "connection_failure"}),
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
