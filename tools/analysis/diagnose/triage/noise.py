"""Separates harmless log errors (noise) from faults.

Log lines are a fault if they are new, surge, or coincide with failing requests, failing probes or restarts.
Lines that were already there while everything worked are noise. Noise becomes context, and the answer lists
it separately.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import pairwise

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Trait
from interlock.tools.analysis.diagnose.checks.registry import select_check_ids
from interlock.tools.analysis.diagnose.findings.usual_errors import find_last_release_time
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import PERSISTENT_ERROR_PATTERN
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.triage.call_success import find_called_url, has_call_succeeded
from interlock.tools.sources.logs.telemetry import is_telemetry_backend, is_telemetry_export_line

_SQL_STATEMENT_ERROR_PATTERN = compile_linear(r"(?:^|\[\d+\](?::? \S+){0,3}? ?)ERROR:  ")
"""Matches PostgreSQL's ERROR level, which ends only one client statement.

Server faults are logged as FATAL or PANIC.
"""
_MIN_SUCCESSES_PER_ERROR, _BASELINE_LINE_COUNT, _SURGE_FACTOR = 3, 10, 3
_COINCIDENCE_WINDOW, _MAX_BURST_DURATION = timedelta(seconds=2), timedelta(seconds=5)
_STARTUP_PERIOD, _MIN_QUIET_AFTER_STARTUP = timedelta(minutes=3), timedelta(minutes=2)
_INSTALLATION_PERIOD, _SETTLING_PERIOD = timedelta(minutes=15), timedelta(minutes=30)
_MIN_OBSERVATION_TIME = timedelta(minutes=10)
_POST_RELEASE_WINDOW = timedelta(minutes=30)
_STEADY_RATE_REASON = "it does so at a steady rate while its requests succeed"


def demote_if_log_noise(context: DiagnosisContext, finding: Finding) -> Finding:
    """Return the finding as context, with the reason, if its log lines are noise.

    Otherwise return it unchanged.
    """
    if (
        not finding.lines
        or PERSISTENT_ERROR_PATTERN.search(finding.lines[-1].text)
        or not _is_from_healthy_pods(context, finding)
    ):
        return finding
    if not is_telemetry_backend(finding.workload) and all(
        is_telemetry_export_line(line.text) for line in finding.lines
    ):
        return _mark_finding_as_noise(finding, "it only fails to export telemetry")
    if noise_reason := _explain_cluster_setup_noise(context, finding):
        return _mark_finding_as_noise(finding, noise_reason)
    if _is_sporadic_call_failure(context, finding):
        return _mark_finding_as_noise(finding, _STEADY_RATE_REASON)
    if not _can_be_noise(finding):
        return finding
    noise_reason = _explain_why_errors_are_harmless(context, finding)
    return _mark_finding_as_noise(finding, noise_reason) if noise_reason else finding


def _mark_finding_as_noise(finding: Finding, noise_reason: str) -> Finding:
    return replace(finding, part="context", severity="info").with_facts(noise=noise_reason, note_only="yes")


def _can_be_noise(finding: Finding) -> bool:
    has_unknown_peer = finding.check == "connection_failure" and not finding.facts["peers"]
    return finding.check in select_check_ids(Trait.UNSPECIFIC) or has_unknown_peer


def _is_sporadic_call_failure(context: DiagnosisContext, finding: Finding) -> bool:
    """Return whether calls to a peer failed now and then all along, so that their span is no past outage."""
    error_times = sorted(line.at for line in finding.lines if line.at)
    return (
        finding.check == "connection_failure"
        and finding.state != "active"
        and not context.has_firing_alert_or_monitor(finding.workload)
        and _has_steady_error_rate(context, finding, error_times)
        and has_call_succeeded(finding.lines, context.lines_by_workload.get(finding.workload, ()))
    )


def _is_call_still_failing(context: DiagnosisContext, finding: Finding) -> bool:
    """Return whether calls to a URL fail with errors up to now, and nothing shows that they also succeed."""
    return (
        finding.check == "connection_failure"
        and finding.state == "active"
        and all(line.bad and find_called_url(line) for line in finding.lines)
        and not has_call_succeeded(finding.lines, context.lines_by_workload.get(finding.workload, ()))
    )


def _explain_cluster_setup_noise(context: DiagnosisContext, finding: Finding) -> str:
    """Return why errors that began in the cluster's first half hour are noise, or '' if they are not.

    The errors may have stopped or may have continued ever since. They are still reported if the user asks
    about a namespace or an object, or if an alert or monitor is firing.
    """
    error_times = sorted(line.at for line in finding.lines if line.at)
    if (
        context.scope.namespaces
        or context.targets
        or context.has_firing_alert_or_monitor(finding.workload)
        or not error_times
    ):
        return ""
    cluster_created_at = min(
        (at for node in context.list_objects("nodes") if (at := node.created_at)), default=None
    )
    if cluster_created_at is None or error_times[0] - cluster_created_at > _SETTLING_PERIOD:
        return ""
    if (
        error_times[-1] - cluster_created_at <= _SETTLING_PERIOD
        and context.now - error_times[-1] >= _MIN_OBSERVATION_TIME
    ):
        return "it did so only while the cluster was set up"
    standalone_pod = context.pod_by_ref.get(finding.workload)
    workload_object = (
        standalone_pod.raw
        if standalone_pod and standalone_pod.raw.controller
        else context.workloads.get(finding.workload)
    )
    if (
        workload_object is None
        or workload_object.created_at is None
        or len(context.list_workload_replicasets(finding.workload)) > 1
    ):
        return ""
    if standalone_pod:  # only the cluster installer puts a static pod on a node
        has_logged_since_setup = (
            error_times[0] - workload_object.created_at <= _STARTUP_PERIOD
            and context.now - error_times[0] >= _MIN_OBSERVATION_TIME
        )
    else:
        is_installed_with_cluster = (
            abs(workload_object.created_at - cluster_created_at) <= _INSTALLATION_PERIOD
            and error_times[0] - workload_object.created_at <= _INSTALLATION_PERIOD
        )
        has_logged_since_setup = (
            is_installed_with_cluster and context.now - error_times[0] >= _SETTLING_PERIOD
        )
    return (
        "it has done so ever since the cluster was set up, and its pods are Ready"
        if has_logged_since_setup
        else ""
    )


def _is_from_healthy_pods(context: DiagnosisContext, finding: Finding) -> bool:
    """Return whether the pods that wrote the lines are Ready and the last line is from a current run.

    If one of these pods is unknown, return whether all pods of the workload are Ready.
    """
    pods = [
        context.pod_by_ref.get(ObjectRef("Pod", line.namespace, line.pod)) for line in finding.lines[-20:]
    ]
    if not all(pods):
        return has_all_pods_ready(context, finding.workload)
    return all(pod and pod.ready for pod in pods) and not finding.lines[-1].previous


def _explain_why_errors_are_harmless(context: DiagnosisContext, finding: Finding) -> str:
    if all(_SQL_STATEMENT_ERROR_PATTERN.search(line.text) for line in finding.lines):
        return "these are statements of its clients, and the server works"
    error_times = sorted(line.at for line in finding.lines if line.at)
    if not error_times or context.has_firing_alert_or_monitor(finding.workload):
        return ""
    if _is_logged_only_at_startup(context, finding, error_times):
        return "it did so only while it started"
    if finding.check in select_check_ids(Trait.UNSPECIFIC) and _is_single_error_burst(
        context, finding, error_times
    ):
        return "it did so at one moment only"
    if _has_steady_error_rate(context, finding, error_times) and not _is_call_still_failing(context, finding):
        return _STEADY_RATE_REASON
    return ""


def _is_logged_only_at_startup(
    context: DiagnosisContext, finding: Finding, error_times: Sequence[datetime]
) -> bool:
    pod = context.pod_by_ref.get(finding.subject)
    if pod is None:
        return False
    container_name = finding.lines[-1].container
    started_at = next((entry.running_since for entry in pod.containers if entry.name == container_name), None)
    if started_at is None or not timedelta() <= error_times[0] - started_at <= _STARTUP_PERIOD:
        return False
    ready_at = pod.get_condition("Ready").get_time("lastTransitionTime")
    continued_normally = any(
        at and at >= error_times[-1]
        for at in (ready_at, *context.get_normal_log_activity(finding.workload).normal_line_times)
    )
    return (
        continued_normally
        and error_times[-1] - started_at <= _STARTUP_PERIOD
        and context.now - error_times[-1] >= _MIN_QUIET_AFTER_STARTUP
    )


def _is_single_error_burst(
    context: DiagnosisContext, finding: Finding, error_times: Sequence[datetime]
) -> bool:
    """Return whether all errors came within five seconds, in a log that shows much normal work.

    Such a burst is taken to be one request and its retries.
    """
    normal_work_times = context.get_normal_log_activity(finding.workload).normal_line_times
    continued_normally = bool(normal_work_times) and (
        normal_work_times[-1] >= error_times[-1] or context.now - error_times[-1] >= _SETTLING_PERIOD
    )
    return (
        error_times[-1] - error_times[0] <= _MAX_BURST_DURATION
        and len(normal_work_times) >= _BASELINE_LINE_COUNT * len(error_times)
        and continued_normally
    )


def _has_steady_error_rate(
    context: DiagnosisContext, finding: Finding, error_times: Sequence[datetime]
) -> bool:
    """Return whether the errors came at a steady rate since the work began, while far more requests
    succeeded.
    """
    if len(error_times) < 2 or _has_errors_since_release(context, finding, error_times[0]):
        return False
    work = context.get_normal_log_activity(finding.workload)
    failed_request_count = sum(
        _count_times_between(work.failure_times, at - _COINCIDENCE_WINDOW, at + _COINCIDENCE_WINDOW) > 0
        for at in error_times
    )
    if 2 * failed_request_count >= len(error_times) or _count_times_between(
        work.success_times, error_times[0], error_times[-1]
    ) < _MIN_SUCCESSES_PER_ERROR * len(error_times):
        return False
    longest_gap = max(next_at - previous_at for previous_at, next_at in pairwise(error_times))
    earlier_success_count = bisect_left(work.success_times, error_times[0] - 2 * longest_gap)
    return earlier_success_count < _BASELINE_LINE_COUNT and not _is_error_rate_surging(error_times)


def _is_error_rate_surging(error_times: Sequence[datetime]) -> bool:
    midpoint = error_times[0] + (error_times[-1] - error_times[0]) / 2
    first_half_count = bisect_right(error_times, midpoint)
    return len(error_times) - first_half_count > _SURGE_FACTOR * first_half_count


def _has_errors_since_release(context: DiagnosisContext, finding: Finding, first_error_at: datetime) -> bool:
    """Return whether the errors began soon after a new release and the last line is an error.

    The log of the previous version is gone, so such errors may be new.
    """
    released_at = find_last_release_time(context, finding.workload)
    if released_at is None:
        return False
    return timedelta() <= first_error_at - released_at <= _POST_RELEASE_WINDOW and finding.lines[-1].bad


def _count_times_between(sorted_times: Sequence[datetime], start: datetime, end: datetime) -> int:
    return bisect_right(sorted_times, end) - bisect_left(sorted_times, start)
