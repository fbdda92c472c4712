"""Pods that no node may take: selector, affinity, taint, topology spread, host port.

Detects: FailedScheduling and Unschedulable messages whose reasons are rules, not room.
Source: Kubernetes docs, "Assigning Pods to Nodes" and "Taints and Tolerations"; scheduler messages.
Severity: critical
Fix: correct selector, affinity or tolerations.
Example: 0/3 nodes are available: 3 node(s) had untolerated taint {dedicated: gpu}.
Elsewhere: k8sgpt pod.go; Popeye node.go (700).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.patterns import linear
from interlock.core.wording import cut_at_word
from interlock.tools.diagnose.check import Check
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.inputs.scheduling import nodes_clear, unscheduled
from interlock.tools.diagnose.model import Brief, Finding, Statement, the_object
from interlock.tools.diagnose.problem import RemedyKind, Symptom
from interlock.tools.diagnose.report.phrases import noted, quoted

PATTERN = linear(
    r"\b(?:node affinity|node selector|MatchNodeSelector|taints?|pod (anti-?)?affinity|topology spread|free ports)\b|\bunschedulable(?:[^\w:]|$)",
    ignore_case=True,
)
_ROOM = linear(r"Insufficient |Too many pods", ignore_case=True)
_NODE_TROUBLE = linear(r"node\.kubernetes\.io/(not-ready|unreachable|disk-pressure|memory-pressure)")


def find(scene: DiagnosisContext) -> Iterator[Finding]:
    """Pods whose rules match no node."""
    for finding, text in unscheduled(scene, "pending_placement", "configuration_error", PATTERN):
        if _ROOM.search(text):
            continue
        taint = _NODE_TROUBLE.search(text)
        unplaced = finding.with_facts(
            rule="taint" if "taint" in text else "rule", taint=taint[0] if taint else ""
        )
        closed = [node for node in scene.all("nodes") if node.flag("spec", "unschedulable")]
        if "unschedulable" in text and len(closed) == 1:
            bound = "volume" if "volume node affinity" in text else "rules"
            unplaced = _waiting_for(unplaced, closed[0]).with_facts(bound=bound)
        yield unplaced


def _waiting_for(finding: Finding, node: KubeObject) -> Finding:
    """The finding with the cordoned node that its pod could run on."""
    wrote = noted(node)
    said = f": {quoted(wrote)}" if wrote else ""
    text = f"{finding.subject} can run only on {node}, which is cordoned{said}"
    details = (Statement(text, (the_object(ObjectRef("Node", "", node.name)),)), *finding.details)
    return replace(finding, details=details).with_facts(cordoned=node.name, note=wrote)


def clear(scene: DiagnosisContext) -> str:
    """Pods that were placed."""
    return nodes_clear(scene, "no pod waits for a selector, an affinity or a taint")


def brief(finding: Finding) -> Brief:
    """The finding in a clause, and the next step."""
    node = finding.facts.get("cordoned")
    if node:
        why = (
            "its volume is on" if finding.facts["bound"] == "volume" else "its placement rules leave it only"
        )
        note = f" (its note says “{cut_at_word(finding.facts['note'], 70)}”)" if finding.facts["note"] else ""
        return Brief(
            f"cannot be scheduled: {why} {node}, which is cordoned{note}",
            f"uncordon {node} when its maintenance is over",
        )
    what = "taints" if finding.facts["rule"] == "taint" else "placement rules"
    return Brief(
        f"cannot be scheduled: {what} keep its pods from every node",
        "correct its tolerations or its node selector",
    )


CHECK = Check(find, clear, brief, symptom=Symptom.UNSCHEDULABLE, remedy=RemedyKind.FIX_CONFIG)
