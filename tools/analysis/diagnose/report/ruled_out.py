"""Lists the problems that were checked for and not found. The report contains each sentence word for word."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.text.wording import format_count
from interlock.tools.analysis.diagnose.checks.usual_errors import describe_harmless_errors
from interlock.tools.analysis.diagnose.engine import CheckedDiagnosis
from interlock.tools.analysis.diagnose.findings.phrases import list_pods_with_recorded_status
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Container

_RESTART_WINDOW = timedelta(minutes=60)
_PASSED_POD_CHECKS = {
    "image_pull": "no image pull error",
    "oom_killed": "not OOMKilled",
    "crash_loop": "no crash loop, not currently restarting",
}
_MAX_SENTENCES = 12


def list_ruled_out_causes(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> tuple[str, ...]:
    """Return sentences about the ruled-out causes, the most informative first."""
    sentences = (
        *_describe_ready_sibling_pods(context, diagnosed),
        *_describe_absence_of_restarts(context),
        *_describe_terminating_pods(diagnosed),
        *_describe_side_findings(diagnosed),
        describe_harmless_errors(context),
        *_describe_passed_pod_checks(context, diagnosed),
        *_describe_surroundings(context, diagnosed),
    )
    return tuple(dict.fromkeys(filter(None, sentences)))[:_MAX_SENTENCES]


def describe_passed_checks(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Iterator[str]:
    """Yield one sentence about all checks without a finding, unless they had nothing to read."""
    if not context.is_target_missing and (context.pods or context.lines):
        counts = {"pod": len(context.pods), "event": len(context.events), "log line": len(context.lines)}
        sources = ", ".join(format_count(count, noun) for noun, count in counts.items())
        yield f"{diagnosed.passed_check_count} checks found nothing in what was read: {sources}"


def _describe_passed_pod_checks(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Iterator[str]:
    pods, unrecorded_note = list_pods_with_recorded_status(context)
    chain_findings = [finding for chain in diagnosed.chains for finding in chain.findings]
    workloads = {pod.workload for pod in pods}
    failed_checks = {finding.check for finding in chain_findings} | {
        finding.check
        for finding in diagnosed.findings
        if finding.workload in workloads and (finding.state == "active" or finding.check == "oom_killed")
    }
    for check, text in _PASSED_POD_CHECKS.items():
        if pods and check not in failed_checks:
            yield f"{text}: {len(pods)} of {len(pods)} pods{unrecorded_note}"
    if pods and all(pod.ready for pod in context.live_target_pods):
        yield f"{len(pods)} of {len(pods)} pods are Ready"


def _describe_surroundings(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Iterator[str]:
    nodes = context.list_objects("nodes")
    if nodes and all(node.has_condition("Ready") for node in nodes):
        yield f"all {len(nodes)} nodes {'of the pods in question ' if context.has_partial_node_list else ''}are Ready"
    if context.monitors and all(monitor.state == "ok" for monitor in context.monitors):
        yield f"monitors are OK: {len(context.monitors)} of {len(context.monitors)}"
    has_rollout = any(finding.check == "recent_rollout" for finding in diagnosed.findings)
    if context.can_read_kind("replicasets") and context.replicasets and not has_rollout:
        yield f"no change of a pod template in the last 7 days: {len(context.replicasets)} ReplicaSets were read"


def _describe_ready_sibling_pods(context: DiagnosisContext, diagnosed: CheckedDiagnosis) -> Iterator[str]:
    pods = context.live_target_pods
    ready_count = sum(pod.ready for pod in pods)
    if not diagnosed.chains or not ready_count or not context.target_workloads:
        return
    if diagnosed.chains[0].root.check in (
        "quota_exceeded",
        "admission_denied",
        "pending_resources",
        "pending_placement",
    ):
        yield f"existing pods are Ready: {ready_count} of {len(pods)}"
    elif ready_count < len(pods):
        yield f"sibling replicas are Ready: {ready_count} of {len(pods)}"


def _describe_absence_of_restarts(context: DiagnosisContext) -> Iterator[str]:
    pods, unrecorded_note = list_pods_with_recorded_status(context)
    if pods and not any(
        _has_restarted_recently(context, container) for pod in pods for container in pod.containers
    ):
        yield f"no restart in the last 60 min: {len(pods)} of {len(pods)} pods{unrecorded_note}"


def _has_restarted_recently(context: DiagnosisContext, container: Container) -> bool:
    """Return whether a container restarted within the window, or at an unknown time."""
    known_times = [
        timestamp
        for timestamp in (container.running_since, container.last_termination.get_time("finishedAt"))
        if timestamp
    ]
    return container.restart_count > 0 and (
        not known_times or context.now - max(known_times) <= _RESTART_WINDOW
    )


def _describe_side_findings(diagnosed: CheckedDiagnosis) -> Iterator[str]:
    """Yield up to three findings that no rule links to the cause, if there is a cause."""
    for finding in diagnosed.side_findings[:3] if diagnosed.chains else ():
        yield f"also seen: {finding.headline.text}"


def _describe_terminating_pods(diagnosed: CheckedDiagnosis) -> Iterator[str]:
    for finding in diagnosed.inactive_findings:
        if finding.facts.get("remnant"):
            yield f"{finding.subject} is not a current failure: it is terminating"
