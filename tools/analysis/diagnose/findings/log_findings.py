"""Builds findings from workload logs.

Matching lines are grouped by workload and by a key, such as the host that they name.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from datetime import timedelta
from itertools import pairwise

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, Pattern, compile_linear
from interlock.core.text.wording import truncate_to_whole_words
from interlock.tools.analysis.diagnose.findings.phrases import (
    excerpt_text_around_match,
    extract_search_text,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.stopped_errors import has_stopped_logging_errors
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.findings.usual_errors import (
    is_stray_not_found_request,
    is_usual_error_line,
)
from interlock.tools.analysis.diagnose.findings.workload_state import (
    RECENT_WINDOW,
    classify_pod_state,
    is_pod_superseded,
    is_recent,
    read_last_job_success_time,
    read_ready_and_desired_counts,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import resolve_host_to_peer
from interlock.tools.analysis.diagnose.inputs.log_history import PERSISTENT_ERROR_PATTERN
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.inputs.probe_requests import may_be_probe
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Category, Finding, State, Statement

_SENTENCE_BREAK_PATTERN = compile_linear(r"\. [A-Z]")
_SEE_ABOVE_PATTERN = compile_linear(r"\bsee\b.{0,40} above\b", ignore_case=True)
_EXCEPTION_PATTERN = compile_linear(r"\w(?:Error|Exception): ")
_MIN_ERROR_FREE_TIME = timedelta(minutes=10)
_STARTUP_PERIOD = timedelta(minutes=5)
_MIN_SAMPLE_SIZE = 3
_MAX_UPSTREAM_LINES = 20
_MAX_QUOTE_LENGTH = 400


def group_matching_log_lines(
    context: DiagnosisContext,
    pattern: Pattern,
    key: Callable[[WorkloadLogLine, Match], str | None] = lambda *_: "",
) -> list[LogLineGroup]:
    """Return the log lines that match the pattern, grouped by workload and key.

    These are omitted: lines whose key is None, errors that the workload logs all the time, stray requests
    from browsers or scanners, and lines that only point to an exception above. So are lines of earlier
    container runs if the pod has recovered and its current run has matching lines.
    """
    if (pattern, key) not in context.groups:
        keyed_lines = (
            (workload, line, key(line, match))
            for workload, line, match in context.search_application_logs(pattern)
        )
        context.groups[pattern, key] = _build_log_line_groups(context, keyed_lines)
    return context.groups[pattern, key]


def group_error_lines(
    context: DiagnosisContext, should_include: Callable[[WorkloadLogLine], bool]
) -> list[LogLineGroup]:
    """Return the error lines that `should_include` accepts, grouped by workload regardless of their text.

    The same lines are omitted as in `group_matching_log_lines`, such as errors that are logged all the time.
    """
    return _build_log_line_groups(
        context,
        ((workload, line, "") for workload, line in context.spoken if line.bad and should_include(line)),
    )


def _build_log_line_groups(
    context: DiagnosisContext, keyed_lines: Iterable[tuple[ObjectRef, WorkloadLogLine, str | None]]
) -> list[LogLineGroup]:
    lines_by_key: dict[tuple[ObjectRef, str], list[WorkloadLogLine]] = {}
    for workload, line, key in keyed_lines:
        if (
            key is None
            or is_usual_error_line(context, workload, line)
            or is_stray_not_found_request(line.text)
        ):
            continue
        if not _is_pointer_to_exception(context, workload, line):
            lines_by_key.setdefault((workload, key), []).append(line)
    return [
        LogLineGroup(workload, key, _drop_previous_run_lines(context, lines))
        for (workload, key), lines in lines_by_key.items()
    ]


def _is_pointer_to_exception(context: DiagnosisContext, workload: ObjectRef, line: WorkloadLogLine) -> bool:
    """Return whether the line says "see ... above" and the workload's log has an exception elsewhere."""
    if " above" not in line.text or not _SEE_ABOVE_PATTERN.search(line.text):
        return False
    return any(
        not _SEE_ABOVE_PATTERN.search(other.text)
        for other, _ in context.search_workload_log(workload, _EXCEPTION_PATTERN)
    )


def _drop_previous_run_lines(
    context: DiagnosisContext, lines: list[WorkloadLogLine]
) -> tuple[WorkloadLogLine, ...]:
    """Drop the lines of earlier container runs if the pod is healthy now and its current run has matching
    lines too.
    """
    pod = context.pod_by_ref.get(ObjectRef("Pod", lines[-1].namespace, lines[-1].pod))
    has_recovered = (
        pod is not None and not lines[-1].previous and classify_pod_state(context, pod) == "recovered"
    )
    return tuple(line for line in lines if not (has_recovered and line.previous))


def build_log_finding(
    context: DiagnosisContext,
    check_id: str,
    category: Category,
    group: LogLineGroup,
    headline: str,
    pattern: Pattern,
    *,
    facts: dict[str, str] | None = None,
) -> Finding:
    """Build a finding for a group of log lines, with the given headline and a quote from the sample line."""
    line = group.sample
    excerpt = _truncate_after_matching_sentence(excerpt_text_around_match(line.body, pattern, 110), pattern)
    evidence_call = line.build_evidence_call(extract_search_text(line.body, pattern))
    state = classify_log_error_state(context, group)
    pod = context.pod_by_ref.get(group.subject)
    return Finding(
        check_id, category, group.subject, group.workload, Statement(headline, (evidence_call,)), state,
        since=group.first_seen, until=group.last_seen if state == "recovered" else None,
        details=(Statement(f"{line.pod or line.service or group.workload.name} logged {quote_excerpt(excerpt)}", (evidence_call,)),),
        facts={"key": group.key, "fresh": "yes" if group.last_seen is None or is_recent(context, group.last_seen, RECENT_WINDOW) else "no", "lines": str(len(group.lines)), "hash": pod.template_hash if pod else "",
               "container": line.container, "line": truncate_to_whole_words(line.body, _MAX_QUOTE_LENGTH),
               "node": pod.node if pod else "", "only": _find_only_affected_pod(context, group), "upstreams": _format_upstream_services(context, group),
               **(facts or {})}, is_certain=False, moments=build_first_log_timeline_entry(group.lines), lines=group.lines,
    )  # fmt: skip


def _format_upstream_services(context: DiagnosisContext, group: LogLineGroup) -> str:
    """Return the Services that an ingress controller's newest lines refer to, separated by spaces.

    Returns '' if any of these lines does not refer to a Service.
    """
    services = {
        context.routes.find_service_in_log_line(group.workload, line.text)
        for line in group.lines[-_MAX_UPSTREAM_LINES:]
    }
    return (
        "" if None in services else " ".join(sorted(f"{ref.namespace}/{ref.name}" for ref in services if ref))
    )


def list_upstream_services(finding: Finding) -> list[ObjectRef]:
    """Return the Services that a finding from an ingress controller's log refers to."""
    name_parts = (
        qualified_name.partition("/") for qualified_name in finding.facts.get("upstreams", "").split()
    )
    return [ObjectRef("Service", namespace, name) for namespace, _, name in name_parts]


def _find_only_affected_pod(context: DiagnosisContext, group: LogLineGroup) -> str:
    """Return the name of the only pod among several that logs these lines, or ''.

    There must be at least three lines, and the logs of at least three pods must have been read.
    """
    history = context.histories.get(group.workload)
    pods = {line.pod for line in group.lines}
    has_enough_samples = (
        history is not None and len(history.pods) >= _MIN_SAMPLE_SIZE and len(group.lines) >= _MIN_SAMPLE_SIZE
    )
    return next(iter(pods)) if has_enough_samples and len(pods) == 1 else ""


def _truncate_after_matching_sentence(text: str, pattern: Pattern) -> str:
    """Return the text up to the end of the sentence that matches, because one claim quotes only one sentence."""
    match = pattern.search(text)
    sentence_break = _SENTENCE_BREAK_PATTERN.search(text[match.end() :]) if match else None
    return text[: match.end() + sentence_break.start()] if match and sentence_break else text


_SUCCESS_STATUS_PATTERN = compile_linear(r"(?:\s|status(?:_?code)?[\"']?[=:]\s?)[23]\d\d\b")
_MIN_SUCCESSES_PER_ERROR = 20


def _has_low_error_rate(context: DiagnosisContext, group: LogLineGroup) -> bool:
    """Return whether the errors are rare compared with the workload's successful work.

    Every busy program logs occasional errors. Returns False if an alert or monitor is firing, because the
    errors then have an impact however few they are.
    """
    if context.has_firing_alert_or_monitor(group.workload):
        return False
    error_count = sum(is_recent(context, line.at, RECENT_WINDOW) for line in group.lines)
    success_count = sum(
        (line.is_informational or bool(_SUCCESS_STATUS_PATTERN.search(line.text)))
        and not may_be_probe(line.text, line.probe_paths)
        for line in context.lines_by_workload.get(group.workload, ())
        if not line.warns and is_recent(context, line.at, RECENT_WINDOW)
    )
    return success_count >= _MIN_SUCCESSES_PER_ERROR * max(error_count, 1)


def _is_called_workload_down(context: DiagnosisContext, group: LogLineGroup) -> bool:
    """Return whether a workload that the lines name has no ready pod.

    Every call to it then fails, however few calls there are.
    """
    host, _, port = group.key.partition(":")
    called_workloads = (
        resolve_host_to_peer(context, host, port, group.workload.namespace).workloads if host else ()
    )
    return any((read_ready_and_desired_counts(context, ref) or (None, 0))[0] == 0 for ref in called_workloads)


def _is_from_earlier_run_or_startup(context: DiagnosisContext, pod: Pod, group: LogLineGroup) -> bool:
    """Return whether the pod is healthy now and the lines come from a finished run or from its startup long
    ago.
    """
    last_seen = group.last_seen
    if (
        last_seen is None
        or classify_pod_state(context, pod) != "recovered"
        or pod.has_succeeded
        or PERSISTENT_ERROR_PATTERN.search(group.sample.text)
    ):
        return False
    start_times = [
        at
        for container in pod.containers
        if container.name == group.sample.container and (at := container.running_since)
    ]
    if group.sample.previous or (start_times and last_seen < start_times[0]):
        return True
    return (
        bool(start_times)
        and last_seen - start_times[0] <= _STARTUP_PERIOD
        and not is_recent(context, last_seen, 2 * RECENT_WINDOW)
    )


def classify_log_error_state(context: DiagnosisContext, group: LogLineGroup) -> State:
    """Return whether the logged errors are "active", "recovered" or "expected".

    Recent errors are active, unless they have stopped, come from a finished run, or are rare beside
    successful work. Older errors are recovered if the workload continued without them, all its monitors are
    OK, or they are outside the examined period. Errors of a failed CronJob run stay active until a later run
    succeeds. Errors of a pod that a rollout has replaced are expected.
    """
    pod = context.pod_by_ref.get(group.subject)
    if pod and is_pod_superseded(context, pod):
        return "expected"
    last_seen = group.last_seen
    if pod and pod.phase == "Failed" and group.workload.kind == "CronJob" and last_seen:
        # The errors of a failed run stay active until a later run succeeds.
        last_success_at = read_last_job_success_time(context, group.workload)
        return "recovered" if last_success_at and last_success_at > last_seen else "active"
    if last_seen is None:
        return "active" if pod is None or not pod.ready else "recovered"
    if pod and _is_from_earlier_run_or_startup(context, pod, group):
        return "recovered"
    if has_stopped_logging_errors(context, group.workload, group.lines) and not _is_called_workload_down(
        context, group
    ):
        return "recovered"
    if is_recent(context, last_seen, RECENT_WINDOW):
        return (
            "recovered"
            if _has_low_error_rate(context, group) and not _is_called_workload_down(context, group)
            else "active"
        )
    workload_lines = context.lines_by_workload.get(group.workload, ())
    later_normal_times = [
        line.at for line in workload_lines if line.at and line.at > last_seen and not line.warns
    ]
    error_times = sorted(line.at for line in group.lines if line.at)
    overdue_after = 2 * max(
        (RECENT_WINDOW, *(next_at - previous_at for previous_at, next_at in pairwise(error_times)))
    )
    continued_without_errors = bool(later_normal_times) and (
        max(later_normal_times) - last_seen >= _MIN_ERROR_FREE_TIME
        or not is_recent(context, last_seen, overdue_after)
    )
    if (
        continued_without_errors
        or context.has_only_ok_monitors(group.workload)
        or not is_recent(context, last_seen, context.window)
    ):
        return "recovered"
    return "active"
