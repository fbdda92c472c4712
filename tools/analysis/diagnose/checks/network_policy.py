"""NetworkPolicies that keep a workload from a peer it cannot reach.

Detects: a time-out towards pods whose ingress policies admit neither the caller's labels nor its namespace, or a caller
whose egress policies do not admit the peer, or admit pods alone where the peer is outside of the cluster. Ports and address blocks are not judged: a rule with either may admit.
Source: Kubernetes docs, "Network Policies": pods that any policy selects admit only what one of their policies allows.
Severity: critical
Fix: admit the caller's labels in the policy.
Example: NetworkPolicy shop/pricing-ingress admits role=storefront; the pods of Deployment shop/checkout have role=checkout.
Elsewhere: k8sgpt netpol.go (policies that match no pod, or all); Popeye np.go (1200-1208, selectors).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.rules.network_policies import (
    NAMESPACE_NAME_LABEL,
    Access,
    Peer,
    isolates_pod,
    judge_traffic,
    list_container_ports,
    list_rule_peers,
)
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks import connection_failure
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


@dataclass(frozen=True)
class BlockedConnection:
    """A NetworkPolicy that does not allow the other side of a connection."""

    policy: KubeObject
    wanted: str
    """A description of the pod labels or namespaces that the policy's rules allow."""
    wants_pod_labels: bool = False

    @property
    def ref(self) -> ObjectRef:
        """The object reference of the policy."""
        return ObjectRef("NetworkPolicy", self.policy.namespace, self.policy.name)


def find_blocking_network_policies(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for NetworkPolicies that block calls which time out.

    The called peer is a workload or a host outside the cluster.
    """
    for failure in connection_failure.find_call_timeouts(context):
        caller_pods = context.list_workload_pods(failure.workload)
        for peer in failure.peers:
            peer_pods = context.list_workload_pods(peer)
            if caller_pods and peer_pods:
                yield from _find_policy_blocks_between_pods(
                    context, failure.workload, caller_pods[0], peer, peer_pods[0]
                )
        cluster_only_policy = (
            _find_policy_blocking_external_egress(context, caller_pods[0], failure.external_host)
            if caller_pods and failure.external_host
            else None
        )
        if cluster_only_policy:
            yield _build_blocked_external_egress_finding(
                cluster_only_policy, failure.workload, failure.external_host
            )


def _find_policy_blocks_between_pods(
    context: DiagnosisContext, caller: ObjectRef, caller_pod: Pod, peer: ObjectRef, peer_pod: Pod
) -> Iterator[Finding]:
    ingress_block = find_policy_blocking_connection(context, peer_pod, caller_pod, "ingress")
    if ingress_block:
        yield _build_blocked_connection_finding(
            ingress_block, caller, peer, f"admits only {ingress_block.wanted} to {peer}", caller_pod
        )
    egress_block = find_policy_blocking_connection(context, caller_pod, peer_pod, "egress")
    if egress_block:
        yield _build_blocked_connection_finding(
            egress_block, caller, peer, f"lets {caller} reach only {egress_block.wanted}", peer_pod
        )


def _find_policy_blocking_external_egress(
    context: DiagnosisContext, pod: Pod, host: str
) -> KubeObject | None:
    """Return the policy that blocks the pod from calling a host outside the cluster, or None."""
    policies = list_isolating_policies(context, pod, "egress")
    access = judge_traffic(
        policies, "egress", namespace=pod.raw.namespace, peer=Peer(external_host=host), ports=()
    )
    return policies[0] if access is Access.BLOCKED else None


def _build_blocked_external_egress_finding(policy: KubeObject, caller: ObjectRef, host: str) -> Finding:
    ref = ObjectRef("NetworkPolicy", policy.namespace, policy.name)
    text = f"{ref} lets {caller} reach only pods of the cluster, and {host} is none"
    return Finding(
        "network_policy", "configuration_error", ref, caller, Statement(text, (build_get_object_call(ref),)),
        facts={"key": f"{caller} {host}", "peer": host, "policy": ref.name, "wanted": "pods of the cluster", "lacks": ""}, is_certain=False,
    )  # fmt: skip


def _build_blocked_connection_finding(
    blocked: BlockedConnection, caller: ObjectRef, peer: ObjectRef, restriction: str, rejected_pod: Pod
) -> Finding:
    """Build the finding for a blocked connection.

    The problem is assigned to the caller, because other workloads that have the allowed labels can reach the
    same peer.
    """
    labels = ", ".join(
        f"{key}={value}" for key, value in rejected_pod.raw.labels.items() if not key.endswith("-hash")
    )
    policy_call = build_get_object_call(blocked.ref)
    rejected_workload = rejected_pod.workload
    return Finding(
        "network_policy", "configuration_error", blocked.ref, caller, Statement(f"{blocked.ref} {restriction}", (policy_call,)),
        details=(Statement(f"The pods of {rejected_workload} have the labels {labels}", (build_get_object_call(rejected_pod.ref),)),),
        facts={"key": f"{caller} {peer}", "peer": str(peer), "policy": blocked.ref.name, "wanted": blocked.wanted,
               "wants_pod_labels": "yes" if blocked.wants_pod_labels else "",
               "lacks": "yes" if rejected_workload == caller else ""}, is_certain=False,
    )  # fmt: skip


def find_policy_blocking_connection(
    context: DiagnosisContext, pod: Pod, other_pod: Pod, direction: str
) -> BlockedConnection | None:
    """Return the first policy that applies to `pod` in this direction if no such policy allows `other_pod`,
    otherwise None.
    """
    policies = list_isolating_policies(context, pod, direction)
    rules = [rule for policy in policies for rule in policy.get_children("spec", direction)]
    entries = [entry for rule in rules for entry in list_rule_peers(rule)]
    called_pod = pod if direction == "ingress" else other_pod
    ports = list_container_ports(container.spec for container in called_pod.containers)
    peer = _build_peer(context, other_pod, entries)
    if (
        judge_traffic(policies, direction, namespace=pod.raw.namespace, peer=peer, ports=ports)
        is not Access.BLOCKED
    ):
        return None
    allowed_selectors = [
        selector for entry in entries for selector in _format_label_selector(entry.get_child("podSelector"))
    ]
    if allowed_selectors:
        return BlockedConnection(
            policies[0], f"pods with {' or '.join(dict.fromkeys(allowed_selectors))}", wants_pod_labels=True
        )
    namespaces = dict.fromkeys(
        namespace for entry in entries for namespace in _describe_peer_namespaces(entry)
    )
    return BlockedConnection(policies[0], format_name_list(list(namespaces), 6) if namespaces else "nothing")


def list_isolating_policies(context: DiagnosisContext, pod: Pod, direction: str) -> list[KubeObject]:
    """Return the NetworkPolicies that select the pod and apply to `ingress` or `egress`."""
    policies = (context.get_objects_by_name("networkpolicies", pod.raw.namespace) or {}).values()
    return [policy for policy in policies if isolates_pod(policy, pod.raw.labels, direction)]


def _build_peer(context: DiagnosisContext, pod: Pod, entries: Sequence[JsonView]) -> Peer:
    """Describe a pod as a peer. Namespaces are read only if one of the rules' entries selects by them."""
    namespace = None
    if any(entry.get_child("namespaceSelector") for entry in entries):
        namespace = (context.get_objects_by_name("namespaces", "") or {}).get(pod.raw.namespace)
    return Peer(pod.raw.namespace, pod.raw.labels, namespace_labels=namespace.labels if namespace else None)


def _describe_peer_namespaces(peer: JsonView) -> list[str]:
    """Describe the namespaces that a rule's peer selects, by name if the selector gives names."""
    selector = peer.get_child("namespaceSelector")
    if peer.get_value("namespaceSelector") is None:
        return ["its own namespace"] if peer.get_value("podSelector") is not None else []
    namespace_names = [selector.get_string_map("matchLabels").get(NAMESPACE_NAME_LABEL, "")]
    namespace_names += [
        name
        for expression in selector.get_children("matchExpressions")
        if expression.get_text("key") == NAMESPACE_NAME_LABEL
        for name in expression.get_string_list("values")
    ]
    return [f"namespace {name}" for name in namespace_names if name] or [
        f"namespaces with {label_text}" for label_text in _format_label_selector(selector)
    ]


def _format_label_selector(selector: JsonView) -> list[str]:
    terms = [f"{key}={value}" for key, value in selector.get_string_map("matchLabels").items()]
    terms += [
        f"{expression.get_text('key')} {expression.get_text('operator')} {', '.join(expression.get_string_list('values'))}"
        for expression in selector.get_children("matchExpressions")
    ]
    return [" and ".join(terms)] if terms else []


_IDENTITY_LABEL_PATTERN = compile_linear(r"\b(?:app|name|component|instance|k8s-app|service)(?:=| In )")


def build_network_policy_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a connection that a NetworkPolicy blocks."""
    policy, allowed_peers = finding.facts["policy"], finding.facts["wanted"]
    peer = finding.facts["peer"].rpartition("/")[2]
    if finding.facts["lacks"]:
        problem = f"cannot reach {peer}: NetworkPolicy {policy} admits only {allowed_peers}"
        if not finding.facts.get("wants_pod_labels"):
            return Brief(problem, f"admit its namespace in {policy}")
        # Services and Deployments identify their pods by such a label, so do not suggest adding it to other
        # pods.
        label_alternative = (
            "" if _IDENTITY_LABEL_PATTERN.search(allowed_peers) else ", or give its pods such a label"
        )
        return Brief(problem, f"admit its pods in {policy}{label_alternative}")
    return Brief(
        f"cannot reach {peer}: its NetworkPolicy {policy} lets it reach only {allowed_peers}",
        f"admit {peer} in {policy}",
    )


CHECK = Check(
    find_blocking_network_policies,
    build_network_policy_brief,
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
