"""Canary Ingresses that send a share of the requests to a workload that fails them, while the main workload does not.

Detects: the ingress-nginx annotations canary and canary-weight, and 404 or 5xx for a quarter of the canary's requests in
the last hour, at least five times the share of the main workload. The logs of both are read once such an Ingress is found.
Source: ingress-nginx docs, "Annotations", Canary.
Severity: critical
Fix: set canary-weight to 0, or delete the canary Ingress.
Example: Ingress learn/quiz-canary sends 20 % of the requests for quiz to quiz-canary, which answers 9 of 12 with 404.
Elsewhere: none.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.rules.ingresses import list_rule_routes
from interlock.core.text.linear_regex import LineBlocks, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.usual_errors import is_stray_not_found_request
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.container_logs import read_container_log
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.probe_requests import drop_probes
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_CANARY_ANNOTATION = "nginx.ingress.kubernetes.io/canary"
_STATUS_CODE_PATTERN = compile_linear(
    r"(?:\bstatus(?:_?code)?\"?[=:]\s?\"?|\b(?:GET|HEAD|POST|PUT|PATCH|DELETE) /\S*(?: HTTP/[\d.]+\"?)? )([1-5]\d\d)\b"
)
_RESPONSE_WINDOW, _MAX_FAILURE_AGE = timedelta(hours=1), timedelta(minutes=30)
_MIN_RESPONSES, _MIN_FAILURE_RATE, _MIN_RATE_FACTOR = 3, 0.25, 5
_MAX_CANARIES = 5
"""The maximum number of canaries that one diagnosis examines. Each may require reading the logs of two pods.
"""


@dataclass(frozen=True)
class _TrafficSplit:
    ingress: ObjectRef
    percent: int
    canary: ObjectRef
    main: ObjectRef


@dataclass(frozen=True)
class _ResponseStats:
    count: int
    failed: list[tuple[WorkloadLogLine, str]]

    @property
    def failure_rate(self) -> float:
        return len(self.failed) / max(self.count, 1)


def find_failing_canaries(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for canaries that fail requests far more often than their main workload.

    At most `_MAX_CANARIES` canaries are examined.
    """
    relevant_workloads = context.target_workloads | context.dependencies
    splits = [
        candidate_split
        for candidate_split in dict.fromkeys(_iter_canary_traffic_splits(context))
        if not context.targets or relevant_workloads & {candidate_split.canary, candidate_split.main}
    ]
    for split in splits[:_MAX_CANARIES]:
        canary_stats = _count_logged_responses(context, split.canary)
        if len(canary_stats.failed) < _MIN_RESPONSES or canary_stats.failure_rate < _MIN_FAILURE_RATE:
            continue
        main_stats = _count_logged_responses(context, split.main)
        is_still_failing = is_recent(context, canary_stats.failed[-1][0].at, _MAX_FAILURE_AGE)
        if (
            is_still_failing
            and main_stats.count >= _MIN_RESPONSES
            and canary_stats.failure_rate >= _MIN_RATE_FACTOR * main_stats.failure_rate
        ):
            yield _build_failing_canary_finding(context, split, canary_stats)


def _iter_canary_traffic_splits(context: DiagnosisContext) -> Iterator[_TrafficSplit]:
    ingresses = context.list_optional_objects("ingresses")
    for ingress in ingresses:
        percent = _read_canary_weight_percent(ingress)
        if not percent:
            continue
        main_ingresses = [other for other in ingresses if other.annotations.get(_CANARY_ANNOTATION) != "true"]
        for route, canary in _map_routes_to_workloads(context, ingress).items():
            main_workloads = (_map_routes_to_workloads(context, other).get(route) for other in main_ingresses)
            main = next(filter(None, main_workloads), None)
            if main and main != canary:
                yield _TrafficSplit(build_ref(ingress), percent, canary, main)


def _read_canary_weight_percent(ingress: KubeObject) -> int:
    weight = ingress.annotations.get(f"{_CANARY_ANNOTATION}-weight", "")
    total = ingress.annotations.get(f"{_CANARY_ANNOTATION}-weight-total", "100")
    are_valid_numbers = all(text.isdecimal() and len(text) < 10 and int(text) for text in (weight, total))
    if ingress.annotations.get(_CANARY_ANNOTATION) != "true" or not are_valid_numbers:
        return 0
    return min(100, max(1, round(100 * int(weight) / int(total))))


def _map_routes_to_workloads(
    context: DiagnosisContext, ingress: KubeObject
) -> dict[tuple[str, str], ObjectRef]:
    """Map each host and path of an Ingress to the workload behind it."""
    return {
        (route.host, route.path): workload
        for route in list_rule_routes(ingress)
        for workload in context.list_service_workloads(ObjectRef("Service", ingress.namespace, route.service))
    }


def _count_logged_responses(context: DiagnosisContext, workload: ObjectRef) -> _ResponseStats:
    pods = [pod for pod in context.list_workload_pods(workload) if pod.ready][:1] if context.cluster else []
    lines = context.lines_by_workload.get(workload) or [
        line
        for pod in pods
        for container in pod.containers
        for line in read_container_log(context, pod, container).lines
    ]
    recent_lines = [line for line in lines if is_recent(context, line.at, _RESPONSE_WINDOW)]
    responses = [
        (recent_lines[index], match[1])
        for index, match in LineBlocks([line.text for line in recent_lines]).iter_matching_lines(
            _STATUS_CODE_PATTERN
        )
        if not is_stray_not_found_request(recent_lines[index].text)
    ]
    user_responses = drop_probes(responses, _is_canary_failure)
    failures = [(line, status) for line, status in user_responses if _is_canary_failure(status)]
    return _ResponseStats(len(user_responses), failures)


def _is_canary_failure(status: str) -> bool:
    return status == "404" or status.startswith("5")


def _build_failing_canary_finding(
    context: DiagnosisContext, split: _TrafficSplit, canary_stats: _ResponseStats
) -> Finding:
    ((status, count),) = Counter(code for _, code in canary_stats.failed).most_common(1)
    line = [line for line, code in canary_stats.failed if code == status][-1]
    problem = (
        f"sends {split.percent} % of the requests for {split.main.name} to the canary {split.canary.name}, "
        f"which answers {count} of {canary_stats.count} with {status}"
    )
    is_only_canary_targeted = (
        split.canary in context.target_workloads and split.main not in context.target_workloads
    )
    log_statement = Statement(
        f"{line.emitter} logged {quote_excerpt(line.body, 120)}", (line.build_evidence_call(line.body[:40]),)
    )
    finding = build_object_finding(
        "canary_failing", split.ingress, problem, f"set canary-weight of Ingress {split.ingress.name} to 0, or delete it",
        workload=split.canary if is_only_canary_targeted else split.main, details=[log_statement], key=split.canary.name,
    )  # fmt: skip
    # The diagnosis computed these counts itself, so its own report is the evidence for the headline.
    return replace(finding, headline=Statement(finding.headline.text))


CHECK = Check(
    find_failing_canaries,
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.FIX_CONFIG,
)
