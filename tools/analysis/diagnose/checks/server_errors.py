"""Requests that a program itself answers with 5xx most of the time, by its access log.

Detects: lines of access logs (common log format, HAProxy, Gin, logfmt, JSON), counted by method and path over the
last 15 minutes. Half of the answers must be errors. Before an all-clear, a fifth of all the statuses that a workload logs
is enough, also without a path (Rails, Phoenix, gRPC). Words behind the status are told as the reason.
Source: the Common Log Format of the W3C; RFC 9110, Server Error 5xx.
Severity: critical
Fix: read the errors of the program beside these requests.
Example: "GET /api/basket HTTP/1.1" 500 21.
Elsewhere: none.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from itertools import pairwise, takewhile
from statistics import median

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import build_log_finding
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.findings.workload_state import RECENT_WINDOW, is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.inputs.probe_requests import may_be_probe
from interlock.tools.analysis.diagnose.inputs.routes import is_ingress_controller, parse_upstream_name
from interlock.tools.analysis.diagnose.inputs.server_failures import STATUS_PATTERN, ServerFailures
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.access_lines import (
    COMMON_LOG_PATTERN,
    HTTP_METHOD_PATTERN,
    Request,
    mask_ids_in_path,
    parse_access_log_line,
)

PATTERN = COMMON_LOG_PATTERN
_REASON_PATTERN = compile_linear(r"^(?::| -) (?P<reason>[A-Za-z]\S* \S+ \S.*)")
"""Matches three or more words after the status code. A plain access log has sizes and times in that position.
"""
_STATUS_TEXT_PATTERN = compile_linear(
    r"(?:Internal Server Error|Service (?:Temporarily )?Unavailable)\W*(?:\d.*)?", ignore_case=True
)
_MIN_FAILURES = 3
_MIN_STRAY_SECONDS, _STRAY_PAUSE_FACTOR = 120, 8
_WINDOW_MINUTES = int(RECENT_WINDOW.total_seconds() // 60)


def find_endpoints_returning_5xx(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload, method and path whose recent requests often got a 5xx status.

    At least three requests, and at least half of all, must have failed. A workload without such an endpoint
    gets a finding if a high share of all its statuses are failures.
    """
    reported_workloads = set()
    for (workload, endpoint), responses in _group_recent_responses_by_endpoint(context).items():
        failed_responses = [(line, status) for line, status in responses if status.startswith("5")]
        if len(failed_responses) >= _MIN_FAILURES and 2 * len(failed_responses) >= len(responses):
            reported_workloads.add(workload)
            group = LogLineGroup(workload, endpoint, tuple(line for line, _ in failed_responses))
            failures = ServerFailures(group, failed_responses[-1][1], len(failed_responses), len(responses))
            yield _build_server_error_finding(context, failures)
    for failures in context.behaviour.server_failures if context.behaviour else ():
        if failures.group.workload not in reported_workloads:
            yield _build_server_error_finding(context, failures).with_facts(last_resort="yes")


def _group_recent_responses_by_endpoint(
    context: DiagnosisContext,
) -> dict[tuple[ObjectRef, str], list[tuple[WorkloadLogLine, str]]]:
    """Leave out the workloads without a failed request."""
    requests = list(_iter_recent_requests(context))
    failing_workloads = {workload for workload, _, request in requests if request.status.startswith("5")}
    responses_by_endpoint: dict[tuple[ObjectRef, str], list[tuple[WorkloadLogLine, str]]] = defaultdict(list)
    for workload, line, request in requests:
        if workload not in failing_workloads:
            continue
        endpoint = _format_endpoint_key(context, line, request)
        responses_by_endpoint[workload, endpoint].append((line, request.status))
    return responses_by_endpoint


def _iter_recent_requests(context: DiagnosisContext) -> Iterator[tuple[ObjectRef, WorkloadLogLine, Request]]:
    parse_line = cache(parse_access_log_line)
    for workload, line, _ in context.search_application_logs(HTTP_METHOD_PATTERN):
        request = parse_line(line.text) if is_recent(context, line.at) else None
        if request and not _is_failed_warm_up_probe(context, line, request):
            yield workload, line, request


def _is_failed_warm_up_probe(context: DiagnosisContext, line: WorkloadLogLine, request: Request) -> bool:
    """Return whether a pod that is ready now refused a probe before it became ready."""
    if not (request.status.startswith("5") and may_be_probe(line.text, line.probe_paths)):
        return False
    pod = context.pod_by_ref.get(ObjectRef("Pod", line.namespace, line.pod))
    ready_at = pod.get_condition("Ready").get_time("lastTransitionTime") if pod and pod.ready else None
    return bool(ready_at and line.at and line.at <= ready_at)


def _build_server_error_finding(context: DiagnosisContext, failures: ServerFailures) -> Finding:
    group = replace(failures.group, lines=_drop_stray_failures(failures.group.lines))
    counts_text = f"{failures.failure_count} of {failures.response_count}"
    failure_share_text = f"{failures.status}: {counts_text} requests failed in the last {_WINDOW_MINUTES} min"
    text = f"{group.workload} answers {group.key} with {failure_share_text}"
    patterns = (COMMON_LOG_PATTERN, HTTP_METHOD_PATTERN)
    pattern = next((pattern for pattern in patterns if pattern.search(group.sample.text)), STATUS_PATTERN)
    log_finding = build_log_finding(
        context, "server_errors", "unknown", group, text, pattern, facts={"share": failure_share_text}
    )
    finding = replace(log_finding, state="active", subject=group.workload)
    if (request := parse_access_log_line(group.sample.text)) and request.failure_reason:
        return finding.with_facts(proxy=request.failure_reason)
    if reason := _extract_logged_error_reason(group.sample):
        failure_streak = _list_failures_since_last_success(context, group)
        failure_lines = failure_streak if len(failure_streak) > len(group.lines) else group.lines
        return replace(
            finding, since=failure_lines[0].at, moments=build_first_log_timeline_entry(failure_lines)
        ).with_facts(reason=reason)
    return finding


def _drop_stray_failures(lines: tuple[WorkloadLogLine, ...]) -> tuple[WorkloadLogLine, ...]:
    """Drop the first few failures if an unusually long pause follows them, so that they do not date the rest."""
    pauses = [
        (later.at - earlier.at).total_seconds()
        for earlier, later in pairwise(lines)
        if earlier.at and later.at
    ]
    if len(pauses) < max(len(lines) - 1, _MIN_FAILURES):
        return lines
    long_pause = max(_MIN_STRAY_SECONDS, _STRAY_PAUSE_FACTOR * median(pauses))
    starts = (index for index, pause in enumerate(pauses[:_MIN_FAILURES], 1) if pause > long_pause)
    return lines[max(starts, default=0) :]


def _extract_logged_error_reason(line: WorkloadLogLine) -> str:
    request_match = PATTERN.search(line.body)
    match = _REASON_PATTERN.search(line.body[request_match.end() :]) if request_match and line.warns else None
    return match["reason"] if match and not _STATUS_TEXT_PATTERN.fullmatch(match["reason"]) else ""


def _list_failures_since_last_success(
    context: DiagnosisContext, group: LogLineGroup
) -> tuple[WorkloadLogLine, ...]:
    """Return the log lines of an endpoint's 5xx responses since it last succeeded, oldest first."""
    responses = [
        (line, request.status)
        for workload, line, _ in context.search_application_logs(HTTP_METHOD_PATTERN)
        if workload == group.workload and line.at and (request := parse_access_log_line(line.text))
        if _format_endpoint_key(context, line, request) == group.key
    ]
    newest_first = sorted(responses, key=lambda response: response[0].at or context.now, reverse=True)
    return tuple(line for line, _ in takewhile(lambda response: response[1].startswith("5"), newest_first))[
        ::-1
    ]


def _format_endpoint_key(context: DiagnosisContext, line: WorkloadLogLine, request: Request) -> str:
    """Return the request's method and path, with IDs masked.

    For the log of an ingress controller, the Service is added, because many Services have the same paths.
    """
    endpoint = f"{request.method} {mask_ids_in_path(request.path)}"
    if line.workload is None or not is_ingress_controller(line.workload):
        return endpoint
    service = context.routes.find_service_in_log_line(line.workload, line.text)
    upstream_name = service.name if service else parse_upstream_name(line.text)
    return f"{endpoint} for {upstream_name}" if upstream_name else endpoint


def build_server_error_brief(finding: Finding) -> Brief:
    """Return the summary and next step for an endpoint that returns 5xx.

    If the program logs its own reason, the summary quotes it and there is no next step.
    """
    problem = f"answers {finding.facts['key']} with {finding.facts['share']}"
    if reason := finding.facts.get("reason"):
        return Brief(f"{problem}; it logs {quote_excerpt(reason, 160)}")
    if proxy_reason := finding.facts.get("proxy"):
        return Brief(
            f"{problem}: {proxy_reason}", "look at that setting of the proxy, and at the server behind it"
        )
    if upstream_name := finding.facts["key"].partition(" for ")[2]:
        return Brief(problem, f"look at {upstream_name}, to which it sends these requests")
    return Brief(problem, "look at what it calls: its own log gives no reason")


CHECK = Check(
    find_endpoints_returning_5xx,
    build_server_error_brief,
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.INVESTIGATE,
)
