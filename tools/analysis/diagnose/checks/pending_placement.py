"""Pods that no node may take: selector, affinity, taint, topology spread, host port.

Detects: FailedScheduling and Unschedulable messages whose reasons are rules, not room. The pod is compared with each node:
its labels, its taints, and whether it is cordoned. A control plane is never advised to be uncordoned.
Source: Kubernetes docs, "Assigning Pods to Nodes" and "Taints and Tolerations"; scheduler messages.
Severity: critical
Fix: correct selector, affinity or tolerations.
Example: 0/3 nodes are available: 3 node(s) had untolerated taint {dedicated: gpu}.
Elsewhere: k8sgpt pod.go; Popeye node.go (700).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.rules.placement import find_untolerated_taint, is_node_selected
from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_name_list, truncate_words_with_ellipsis
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt, read_note_annotation
from interlock.tools.analysis.diagnose.findings.scheduling import (
    is_control_plane_node,
    iter_unschedulable_pod_findings,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\b(?:node affinity|node selector|MatchNodeSelector|taints?|pod (anti-?)?affinity|topology spread|free ports)\b|\bunschedulable(?:[^\w:]|$)",
    ignore_case=True,
)
_INSUFFICIENT_CAPACITY_PATTERN = compile_linear(r"Insufficient |Too many pods", ignore_case=True)
_PLACEMENT_RULE_PATTERN = compile_linear(
    r"node affinity/selector|node affinity|node selector|pod (?:anti-)?affinity|topology spread|free ports|\btaints?\b"
)


def find_pods_blocked_by_placement_rules(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for pods that cannot be scheduled because their placement rules match no node."""
    for finding, scheduler_message in iter_unschedulable_pod_findings(
        context, "pending_placement", "configuration_error", PATTERN
    ):
        if _INSUFFICIENT_CAPACITY_PATTERN.search(scheduler_message):
            continue
        placement_finding = finding.with_facts(rule="taint" if "taint" in scheduler_message else "rule")
        pod = context.pod_by_ref.get(finding.subject)
        yield (
            _add_placement_blockers_to_finding(context, pod, placement_finding, scheduler_message)
            if finding.state == "active"
            else placement_finding
        )


def _add_placement_blockers_to_finding(
    context: DiagnosisContext, pod: Pod | None, finding: Finding, scheduler_message: str
) -> Finding:
    """Return the finding with the reason why no node takes the pod, if the nodes show one.

    The reason is cordoned nodes, taints, a selector and affinity that allow no worker, or else the rules that
    the scheduler names.
    """
    nodes = context.list_objects("nodes")
    allowed_nodes = [node for node in nodes if pod is None or is_node_selected(pod.spec, node)]
    workers = [node for node in allowed_nodes if not is_control_plane_node(node)]
    cordoned_nodes = [node for node in workers if node.get_bool("spec", "unschedulable")]
    if cordoned_nodes and "unschedulable" in scheduler_message:
        if "volume node affinity" in scheduler_message:
            constraint_kind = "volume"
        elif _PLACEMENT_RULE_PATTERN.search(scheduler_message):
            constraint_kind = "rules"
        else:
            constraint_kind = "all"
        return _add_cordoned_nodes_to_finding(finding, cordoned_nodes).with_facts(bound=constraint_kind)
    if pod is None or not context.list_nodes_if_complete():
        return finding
    taints = [find_untolerated_taint(pod.spec, node) for node in workers]
    if taints and all(taints):
        node_names = format_name_list([node.name for node in workers])
        problem = f"cannot be scheduled: it does not tolerate the taint {format_name_list(list(dict.fromkeys(taints)), 2)} of {node_names}"
        return replace(finding, brief=Brief(problem, "give it a toleration, or take the taint away"))
    # A DaemonSet pins each pod to one node, which may well be in the control plane.
    if allowed_nodes and not workers and pod.workload.kind != "DaemonSet":
        problem = f"cannot be scheduled: its node selector and affinity allow only the control plane ({allowed_nodes[0].name})"
        return replace(finding, brief=Brief(problem, "correct its node selector or its affinity"))
    if not allowed_nodes:
        problem = (
            "cannot be scheduled: no node has all the labels that its node selector and affinity ask for"
        )
        return replace(finding, brief=Brief(problem, "correct its node selector or its affinity"))
    return finding.with_facts(
        rules=format_name_list(
            list(dict.fromkeys(match[0] for match in _PLACEMENT_RULE_PATTERN.finditer(scheduler_message)))
        )
    )


def _add_cordoned_nodes_to_finding(finding: Finding, nodes: Sequence[KubeObject]) -> Finding:
    """Return the finding with the cordoned nodes on which its pod could otherwise run."""
    refs = tuple(ObjectRef("Node", "", node.name) for node in nodes)
    node_note = read_note_annotation(nodes[0]) if len(nodes) == 1 else ""
    if len(nodes) == 1:
        text = f"{finding.subject} can run only on {nodes[0]}, which is cordoned{f': {quote_excerpt(node_note)}' if node_note else ''}"
        cordon_statements = [Statement(text, (build_get_object_call(refs[0]),))]
    else:
        cordon_statements = [Statement(f"{ref} is cordoned") for ref in refs[:3]]
    finding = replace(finding, details=(*cordon_statements, *finding.details), related=refs)
    return finding.with_facts(cordoned=format_name_list([ref.name for ref in refs]), note=node_note)


def build_pod_placement_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a pod that cordoned nodes, taints or placement rules block."""
    cordoned_names = finding.facts.get("cordoned")
    if cordoned_names:
        is_single_node = len(finding.related) == 1
        phrase_by_constraint = {
            "volume": "its volume is on",
            "rules": "its placement rules leave it only",
            "all": "it could run only on",
        }
        note = (
            f" (its note says “{truncate_words_with_ellipsis(finding.facts['note'], 70)}”)"
            if finding.facts["note"]
            else ""
        )
        return Brief(
            f"cannot be scheduled: {phrase_by_constraint[finding.facts['bound']]} {cordoned_names}, which {'is' if is_single_node else 'are'} cordoned{note}",
            f"uncordon {cordoned_names} when {'its' if is_single_node else 'their'} maintenance is over",
            remedy=RemedyKind.UNCORDON,
        )
    if rules := finding.facts.get("rules"):
        return Brief(
            f"cannot be scheduled: every node is ruled out by {rules}",
            "correct its tolerations, its node selector or its affinity",
        )
    blocker = "taints" if finding.facts["rule"] == "taint" else "placement rules"
    return Brief(
        f"cannot be scheduled: {blocker} keep its pods from every node",
        "correct its tolerations or its node selector",
    )


CHECK = Check(
    find_pods_blocked_by_placement_rules,
    build_pod_placement_brief,
    symptom=Symptom.UNSCHEDULABLE,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)
