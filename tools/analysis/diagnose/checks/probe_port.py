"""Probes that ask a port by a name that the container does not have: they can never succeed.

Detects: a named port in an httpGet or tcpSocket probe that no port of the same container bears.
Source: Kubernetes docs, "Liveness, Readiness, and Startup Probes", named ports.
Severity: critical
Fix: correct the name of the port in the probe or in the container.
Example: The readiness probe of container web asks port http, and its ports are called web and metrics.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_probes_with_undeclared_port(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each container with a probe that uses an undeclared port name.

    The finding is about the workload, and is made only if one of its pods is unready or has restarted.
    """
    for ref, workload in context.workloads.items():
        for container in workload.get_children("spec", "template", "spec", "containers"):
            broken_probe = _find_undeclared_probe_port(container)
            if broken_probe and any(
                not pod.ready or pod.containers[0].restart_count for pod in context.list_workload_pods(ref)
            ):
                broken_probe_type, port = broken_probe
                port_names = (
                    ", ".join(
                        container_port.get_text("name") or container_port.get_text("containerPort")
                        for container_port in container.get_children("ports")
                    )
                    or "none"
                )
                problem = f"has a {broken_probe_type} probe that asks port {port}, which container {container.get_text('name')} does not have (its ports: {port_names})"
                yield build_object_finding(
                    "probe_port", ref, problem, f"correct the port of the {broken_probe_type} probe"
                )


def _find_undeclared_probe_port(container: JsonView) -> tuple[str, str] | None:
    """Return the type and the port name of the first probe whose port the container does not declare."""
    declared_names = {port.get_text("name") for port in container.get_children("ports")}
    for probe_type in ("startup", "liveness", "readiness"):
        probe_spec = container.get_child(f"{probe_type}Probe")
        port = probe_spec.get_text("httpGet", "port") or probe_spec.get_text("tcpSocket", "port")
        if port and not port.isdigit() and port not in declared_names:
            return probe_type, port
    return None


CHECK = Check(
    find_probes_with_undeclared_port,
    explains=frozenset({"probe_failing", "pods_not_ready", "replicas_mismatch", "rollout_stuck"}),
    symptom=Symptom.NOT_READY,
    remedy=RemedyKind.FIX_CONFIG,
)
