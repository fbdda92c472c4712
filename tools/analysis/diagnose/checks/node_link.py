"""Nodes whose network loses or delays packets, as a monitor measures it.

Detects: a firing monitor that names a node and measures retransmissions, dropped packets or network latency.
Source: node_exporter, node_netstat_Tcp_RetransSegs and node_network_receive_drop_total; the monitor's own state.
Severity: critical
Fix: look at the link of the node, or move its pods away.
Example: Node worker-1 loses packets on its network: monitor "worker-1 TCP retransmissions" fires.
Elsewhere: none.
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
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.tool import ToolCall

_PACKET_LOSS_PATTERN = compile_linear(
    r"retrans|packets?[ _-]?(?:loss|drop)|(?:receive|transmit)[ _]?(?:drop|err)", ignore_case=True
)
_NETWORK_DELAY_PATTERN = compile_linear(
    r"network[ _-]?(?:latency|delay)|round[ _-]?trip|\brtt\b", ignore_case=True
)


def find_nodes_with_degraded_network(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each node that has a firing monitor for packet loss or network delay."""
    for monitor in context.monitors or ():
        measures_packet_loss = _PACKET_LOSS_PATTERN.search(monitor.name_and_query) is not None
        if monitor.state != "firing" or not (
            measures_packet_loss or _NETWORK_DELAY_PATTERN.search(monitor.name_and_query)
        ):
            continue
        for node in (
            ref for ref in map(build_ref, context.list_objects("nodes")) if monitor.mentions_workload(ref)
        ):
            problem = "loses packets on its network" if measures_packet_loss else "has a network delay"
            monitor_statement = Statement(
                f'"{monitor.name}" is in state {monitor.raw_state}',
                (ToolCall.from_arguments("monitors_list"),),
            )
            finding = build_object_finding(
                "node_link", node, f'{problem}: monitor "{monitor.name}" fires',
                f"look at the network link of {node.name}", category="infrastructure", details=(monitor_statement,), since=monitor.since, sure=False,
            )  # fmt: skip
            yield finding.with_facts(node=node.name)


def explain_link_to_degraded_node(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Explain how the node in `cause` affects the workload in `effect`, or return ''.

    A workload is affected if it has a pod on that node, or calls a workload that has one.
    """
    related_workloads = (effect.workload, *context.get_dependencies(effect.workload))
    workload_on_node = next(
        (
            ref
            for ref in related_workloads
            if any(pod.node == cause.subject.name for pod in context.list_workload_pods(ref))
        ),
        None,
    )
    return f"a pod of {workload_on_node} is on {cause.subject}" if workload_on_node else ""


CHECK = Check(
    find_nodes_with_degraded_network,
    symptom=Symptom.SLOW,
    remedy=RemedyKind.REPAIR_NODE,
)
