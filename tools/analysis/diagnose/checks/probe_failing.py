"""Probes that fail: readiness takes a pod out of its Service, liveness and startup restart its container.

Detects: Unhealthy and Killing events and the same words elsewhere; a container killed by its liveness probe ends with
exit code 137 or 143 without OOMKilled. The probe is compared with the port, protocol and path that the container serves.
Source: Kubernetes docs, "Liveness, Readiness, and Startup Probes"; kubelet events Unhealthy and Killing.
Severity: critical
Fix: correct port, path or timing of the probe, or what it asks.
Example: Liveness probe failed: HTTP probe failed with statuscode: 503.
Elsewhere: k8sgpt pod.go; Popeye container.go (102-104, absent probes).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.probes import (
    compute_tight_startup_deadline,
    find_probe_mismatch,
)
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    SignalGroup,
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_WAITING_PATTERN = compile_linear(r"\bwaiting (?:for|on)\b|\bretrying\b", ignore_case=True)
_LOG_TAIL_LINES = 5
_MAX_EARLY_KILL_UPTIME = timedelta(minutes=5)
PATTERN = compile_linear(
    r"\b(?P<probe>Liveness|Readiness|Startup)[- ]probe\b[^.]{0,60}?\b(failed|failing|errored|failure|timeout|timed out)"
    r"|failed (?P<killed>liveness|startup|readiness)[- ]probe",
    ignore_case=True,
)


def _extract_probe_type(match: Match) -> str:
    return (match["probe"] or match["killed"]).lower()


def find_failing_probes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each pod and type of probe that fails."""
    for group in group_matching_signals(context, PATTERN, _extract_probe_type):
        if group.subject.kind == "Pod" or group.primary_signal.channel != "log":
            yield _build_failing_probe_finding(context, group)


def _build_failing_probe_finding(context: DiagnosisContext, group: SignalGroup) -> Finding:
    probe_type = group.key
    pod = context.pod_by_ref.get(group.subject)
    last_failure_at = max((signal.last_seen for signal, _ in group.signals if signal.last_seen), default=None)
    is_still_failing = (
        pod is not None
        and pod.ready
        and is_recent(context, last_failure_at)
        and any(signal.count > 2 for signal, _ in group.signals)
    )
    probe_finding = build_signal_finding(
        context, "probe_failing", "configuration_error", group,
        f"The {probe_type} probe of {group.subject} failed", quote=PATTERN, facts={"probe": probe_type},
        state="active" if is_still_failing and probe_type == "liveness" else None,
    )  # fmt: skip
    if pod and probe_type == "liveness" and _is_repeatedly_killed_during_startup(pod):
        probe_finding = probe_finding.with_facts(
            early="yes", starting="yes" if _is_pod_still_starting(context, pod, group) else ""
        )
    if pod and probe_finding.state == "active":
        probe_finding = _add_probe_mismatch_to_finding(context, pod, group, probe_finding)
    restart_statements = [Statement(f"{group.subject} was restarted: {signal.text.split(',')[0]}", (signal.evidence_call,))
               for signal, _ in group.signals if signal.reason == "Killing"][:1]  # fmt: skip
    probe_settings = tuple(_describe_http_probe_settings(context, group, probe_type))
    return replace(probe_finding, details=(*probe_finding.details, *restart_statements, *probe_settings))


def _add_probe_mismatch_to_finding(
    context: DiagnosisContext, pod: Pod, group: SignalGroup, probe_finding: Finding
) -> Finding:
    """Return the finding with the difference between what the probe requests and what its container serves.

    If there is no difference and the container is killed early, add the start-up time that the probe allows.
    """
    container_names = {signal.container for signal, _ in group.signals} - {""}
    probed_containers = (
        candidate
        for candidate in pod.containers
        if candidate.spec.get_child(f"{group.key}Probe")
        and (not container_names or candidate.name in container_names)
    )
    for container in probed_containers:
        for signal, _ in reversed(group.signals):
            if probe_mismatch := find_probe_mismatch(context, pod, container, group.key, signal.text):
                return probe_finding.with_facts(why=probe_mismatch.reason, next=probe_mismatch.next_step)
        if (
            probe_finding.facts.get("early")
            and (seconds := compute_tight_startup_deadline(container)) is not None
        ):
            return probe_finding.with_facts(allowed=str(seconds))
    return probe_finding


def _is_repeatedly_killed_during_startup(pod: Pod) -> bool:
    """Return whether an unready container has restarted repeatedly and its last run ended within minutes of
    its start.
    """
    terminations = [
        container.last_termination
        for container in pod.containers
        if not container.ready and container.restart_count > 1
    ]
    run_times = [
        (termination.get_time("startedAt"), termination.get_time("finishedAt"))
        for termination in terminations
    ]
    return any(
        started_at and finished_at and finished_at - started_at <= _MAX_EARLY_KILL_UPTIME
        for started_at, finished_at in run_times
    )


def _is_pod_still_starting(context: DiagnosisContext, pod: Pod, failures: SignalGroup) -> bool:
    """Return whether more start-up time may help.

    This is the case if the program does not answer yet, and its last log lines show no error and no wait for
    another program.
    """
    has_http_response = any("statuscode" in signal.text for signal, _ in failures.signals)
    return not has_http_response and not any(
        line.bad or _WAITING_PATTERN.search(line.text)
        for line in context.list_pod_log_lines(pod.ref)[-_LOG_TAIL_LINES:]
    )


def _describe_http_probe_settings(
    context: DiagnosisContext, group: SignalGroup, probe_type: str
) -> Iterator[Statement]:
    pod = context.pod_by_ref.get(group.subject)
    for container in pod.containers if pod else ():
        probe_spec = container.spec.get_child(f"{probe_type}Probe")
        port, path = probe_spec.get_text("httpGet", "port"), probe_spec.get_text("httpGet", "path")
        if pod and (port or path):
            probe_target = " ".join(
                part for part in (f"port {port}" if port else "", f"path {path}" if path else "") if part
            )
            declared_ports = ", ".join(
                container_port.get_text("containerPort")
                for container_port in container.spec.get_children("ports")
            )
            port_differs = port.isdigit() and declared_ports and port not in declared_ports.split(", ")
            declared_ports_note = f"; the container declares port {declared_ports}" if port_differs else ""
            yield Statement(
                f"The {probe_type}Probe of container {container.name} of {pod.ref} asks {probe_target}{declared_ports_note}",
                (build_get_object_call(pod.ref),),
            )


def build_failing_probe_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a failing probe."""
    probe_type = finding.facts["probe"]
    if mismatch_reason := finding.facts.get("why"):
        return Brief(f"fails its {probe_type} probe: {mismatch_reason}", finding.facts["next"])
    if seconds := finding.facts.get("allowed"):
        problem = f"fails its liveness probe before it is up: the probe allows it {seconds} s"
        return Brief(problem, "give it more time to start, by initialDelaySeconds or a startup probe")
    problem = f"fails its {probe_type} probe{' before it is up' if finding.facts.get('early') else ''}"
    if finding.facts.get("starting"):
        return Brief(
            problem, f"give it more time to start, or check the port and path of the {probe_type} probe"
        )
    return Brief(
        problem,
        f"check the port and path of the {probe_type} probe, and what it depends on",
        remedy=RemedyKind.INVESTIGATE,
    )


CHECK = Check(
    find_failing_probes,
    build_failing_probe_brief,
    symptom=Symptom.NOT_READY,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)
