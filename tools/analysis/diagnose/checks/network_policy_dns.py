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

from collections.abc import Iterator, Sequence

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.network_policies import (
    Access,
    Peer,
    format_port,
    judge_traffic,
    list_rule_ports,
)
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks.network_policy import list_isolating_policies
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_DNS_NO_ANSWER_PATTERN = compile_linear(
    r"EAI_AGAIN|Temporary failure in name resolution|\blookup \S+(?: on \S+)?: (?:.{0,80}i/o timeout|server misbehaving)"
    r"|communications error to \S+: timed out|DNS (?:query|lookup) timed out"
)


def find_network_policies_blocking_dns(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose DNS queries get no answer and whose egress policies block DNS."""
    for workload in context.lines_by_workload:
        pods = context.list_workload_pods(workload)
        if pods and any(context.search_workload_log(workload, _DNS_NO_ANSWER_PATTERN)):
            policies = list_isolating_policies(context, pods[0], "egress")
            if _blocks_dns(policies, workload.namespace, "UDP"):
                policy = policies[0]
                allows_tcp = not _blocks_dns([policy], workload.namespace, "TCP")
                restriction = (
                    "admits port 53 over TCP only, not UDP" if allows_tcp else "does not let it reach port 53"
                )
                problem = f"cannot ask the DNS server: NetworkPolicy {policy.name} {restriction}"
                next_step = f"admit UDP and TCP port 53 in NetworkPolicy {policy.name}"
                yield build_object_finding("network_policy_dns", workload, problem, next_step, sure=False)


def _blocks_dns(policies: Sequence[KubeObject], namespace: str, protocol: str) -> bool:
    """The DNS server is an unknown pod in another namespace. Any port name with `dns` may be its port 53."""
    rules = [rule for policy in policies for rule in policy.get_children("spec", "egress")]
    names = [port.partition("/")[0] for rule in rules for port in list_rule_ports(rule) if "dns" in port]
    ports = [format_port(port_id, protocol) for port_id in ("53", *names)]
    return judge_traffic(policies, "egress", namespace=namespace, peer=Peer(), ports=ports) is Access.BLOCKED


CHECK = Check(
    find_network_policies_blocking_dns,
    explains=frozenset({"dns_failure", "application_errors", "connection_failure"}),
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
