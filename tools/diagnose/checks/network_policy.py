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
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_name_list
from interlock.tools.diagnose.check import Check
from interlock.tools.diagnose.checks import connection_failure
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.views import Pod
from interlock.tools.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.diagnose.problem import RemedyKind, Symptom
from interlock.tools.diagnose.report.phrases import format_target_names_suffix

_NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name"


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
            _find_policy_blocking_external_egress(context, caller_pods[0])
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
    ingress_block = find_policy_blocking_connection(context, peer_pod, caller_pod, "Ingress")
    if ingress_block:
        yield _build_blocked_connection_finding(
            ingress_block, caller, peer, f"admits only {ingress_block.wanted} to {peer}", caller_pod
        )
    egress_block = find_policy_blocking_connection(context, caller_pod, peer_pod, "Egress")
    if egress_block:
        yield _build_blocked_connection_finding(
            egress_block, caller, peer, f"lets {caller} reach only {egress_block.wanted}", peer_pod
        )


def _find_policy_blocking_external_egress(context: DiagnosisContext, pod: Pod) -> KubeObject | None:
    """Return the policy that blocks the pod from calling outside the cluster, or None.

    The pod is blocked if its egress rules allow only pods and no IP block.
    """
    policies = _list_policies_selecting_pod(context, pod, "Egress")
    rule_destinations = [
        (rule, rule.get_children("to"))
        for policy in policies
        for rule in policy.get_children("spec", "egress")
    ]
    allows_external = any(
        not destinations or any(destination.get_value("ipBlock") is not None for destination in destinations)
        for _, destinations in rule_destinations
    )
    return policies[0] if policies and not allows_external else None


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
    policies = _list_policies_selecting_pod(context, pod, direction)
    rules_field, peers_field = ("ingress", "from") if direction == "Ingress" else ("egress", "to")
    rules = [rule for policy in policies for rule in policy.get_children("spec", rules_field)]
    called_pod = pod if direction == "Ingress" else other_pod
    port_matching_rules = (
        rule for rule in rules if _is_pod_port_allowed(rule.get_children("ports"), called_pod)
    )
    if not policies or any(
        _is_pod_allowed_by_peers(context, rule.get_children(peers_field), pod, other_pod)
        for rule in port_matching_rules
    ):
        return None
    allowed_selectors = [
        selector
        for rule in rules
        for peer in rule.get_children(peers_field)
        for selector in _format_label_selector(peer.get_child("podSelector"))
    ]
    if allowed_selectors:
        return BlockedConnection(
            policies[0], f"pods with {' or '.join(dict.fromkeys(allowed_selectors))}", wants_pod_labels=True
        )
    namespaces = dict.fromkeys(
        namespace
        for rule in rules
        for peer in rule.get_children(peers_field)
        for namespace in _describe_peer_namespaces(peer)
    )
    return BlockedConnection(policies[0], format_name_list(list(namespaces), 6) if namespaces else "nothing")


def _list_policies_selecting_pod(context: DiagnosisContext, pod: Pod, direction: str) -> list[KubeObject]:
    """Return the NetworkPolicies that select the pod and apply to this direction."""
    policies = (context.get_objects_by_name("networkpolicies", pod.raw.namespace) or {}).values()
    return [
        policy
        for policy in policies
        if direction in read_network_policy_types(policy)
        and matches_label_selector(policy.get_child("spec", "podSelector"), pod.raw.labels)
    ]


def _is_pod_port_allowed(rule_ports: Sequence[JsonView], called_pod: Pod) -> bool:
    """Return whether a rule's ports include a port of the called pod.

    A rule that allows only DNS does not open a service port. The result is also True if the rule or the pod
    lists no ports.
    """
    container_ports = [
        port for container in called_pod.containers for port in container.spec.get_children("ports")
    ]
    pod_ports = {
        port_id
        for port in container_ports
        for port_id in (port.get_text("containerPort"), port.get_text("name"))
        if port_id
    }
    return (
        not rule_ports or not pod_ports or any(_matches_any_pod_port(port, pod_ports) for port in rule_ports)
    )


def _matches_any_pod_port(rule_port: JsonView, pod_ports: set[str]) -> bool:
    start_port, end_port = rule_port.get_int("port"), rule_port.get_int("endPort")
    if start_port is None:
        return rule_port.get_text("port") in pod_ports or not rule_port.get_text("port")
    return any(
        pod_port.isdecimal() and start_port <= int(pod_port) <= (end_port or start_port)
        for pod_port in pod_ports
    )


def read_network_policy_types(policy: KubeObject) -> Sequence[str]:
    """Return the directions that the policy applies to (Ingress, Egress).

    The API server fills in `policyTypes`, but a saved object may lack the field. The default is then derived
    from the rules.
    """
    return policy.get_string_list("spec", "policyTypes") or [
        "Ingress",
        *(["Egress"] if policy.get_value("spec", "egress") else []),
    ]


def _is_pod_allowed_by_peers(
    context: DiagnosisContext, peers: Sequence[JsonView], pod: Pod, other_pod: Pod
) -> bool:
    return not peers or any(_matches_policy_peer(context, peer, pod, other_pod) for peer in peers)


def _matches_policy_peer(context: DiagnosisContext, peer: JsonView, pod: Pod, other_pod: Pod) -> bool:
    if peer.get_value("ipBlock") is not None:
        return True
    if peer.get_value("namespaceSelector") is None:
        namespace_matches = pod.raw.namespace == other_pod.raw.namespace
    else:
        namespace = (context.get_objects_by_name("namespaces", "") or {}).get(other_pod.raw.namespace)
        namespace_matches = namespace is None or matches_label_selector(
            peer.get_child("namespaceSelector"), namespace.labels
        )
    return namespace_matches and matches_label_selector(peer.get_child("podSelector"), other_pod.raw.labels)


def _describe_peer_namespaces(peer: JsonView) -> list[str]:
    """Describe the namespaces that a rule's peer selects, by name if the selector gives names."""
    selector = peer.get_child("namespaceSelector")
    if peer.get_value("namespaceSelector") is None:
        return ["its own namespace"] if peer.get_value("podSelector") is not None else []
    namespace_names = [selector.get_string_map("matchLabels").get(_NAMESPACE_NAME_LABEL, "")]
    namespace_names += [
        name
        for expression in selector.get_children("matchExpressions")
        if expression.get_text("key") == _NAMESPACE_NAME_LABEL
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


def describe_passed_network_policy_check(context: DiagnosisContext) -> str:
    """Return the all-clear message with the number of peers that were checked, or '' if there are none."""
    peer_count = sum(len(failure.peers) for failure in connection_failure.find_call_timeouts(context))
    return (
        f"no NetworkPolicy blocks a peer{format_target_names_suffix(context)}: {peer_count} peers were looked at"
        if peer_count
        else ""
    )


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
    describe_healthy=describe_passed_network_policy_check,
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
