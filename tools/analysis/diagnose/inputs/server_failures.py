"""Finds a high present share of 5xx statuses in log lines, or requests that all fail. It needs no earlier lines.

A high share takes over a fifth of a workload's responses, or over half of one pod's. A line is a response if it is an
access log line, or has a status field and a path. Without a path, it needs an HTTP method or a word such as
"request", and no full URL. A field named only `code` needs both a method and a path. The last
line that Rails or Phoenix log for a request is a response too, and so is a gRPC code.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import LineBlocks, compile_linear
from interlock.core.text.wording import truncate_with_ellipsis
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.inputs.probe_requests import Response, drop_probes
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.sources.logs.access_lines import (
    HTTP_METHOD_PATTERN,
    find_request_target,
    mask_ids_in_path,
    parse_access_log_line,
)

STATUS_PATTERN = compile_linear(
    r'(?:(?:status(?:[_.]?code)?|(?:response|http)[_.]?code|(?P<bare_code>\bcode))"?(?:=|: ?)"?|HTTP/[\d.]+" )'
    r'(?P<status>[1-5]\d\d)(?:[\s",;}]|$)'
    r"|\b(?:Completed|Sent) (?P<summary_status>[1-5]\d\d) (?:[a-z_' -]{2,32} )?in \d"
    r'|\bgrpc[._]code"?(?:=|: ?)"?(?P<grpc_code>[a-z_]{2,20})',
    ignore_case=True,
)
"""Matches what may be a status. `_is_own_response` decides whether a bare number is one."""
_GRPC_SERVER_FAULTS = ("unknown", "deadlineexceeded", "unimplemented", "internal", "unavailable", "dataloss")
"""The codes that google.rpc.Code maps to a 5xx status."""
_GRPC_CLIENT_PATTERN = compile_linear(r'(?:grpc\.component|span\.kind)"?(?:=|: ?)"?client')
_ARROW_STATUS_PATTERN = compile_linear(r" /\S* -> [1-5]\d\d\b")
"""Clients write `GET /x -> 404` too, so such a line does not show who answered."""
_PATH_FIELD_PATTERN = compile_linear(r'(?:path|uri|url|route)"?(?:=|: ?)"?/', ignore_case=True)
_REQUEST_WORD_PATTERN = compile_linear(r"\b(?:request|req|res|http)(?:\b|_)", ignore_case=True)
_MIN_WORKLOAD_SHARE = 0.2
_MIN_POD_SHARE = 0.5
_CHANCE_FAILURES = 3
"""The failures must exceed the share by this number, so that a few lines do not reach it by chance."""
_MIN_DURATION = timedelta(minutes=1)
_MAX_BURST_FAILURES = 100
"""More failures count without `_MIN_DURATION`, because the lines of a busy log cover only seconds."""
_MAX_MISSING_FAILURES = 5
"""The failures have ended if their share predicts more than this number since the last one."""

_MAX_PATH_CHARS = 60
_MIN_FAILED_REQUESTS = 10
"""An idle workload may get a few requests from a scanner, and refuse them all."""


@dataclass(frozen=True)
class ServerFailures:
    """The lines with a 5xx status. The counts are of recent lines, and `status` is the newest."""

    group: LogLineGroup
    status: str
    failure_count: int
    response_count: int


@dataclass(frozen=True)
class FailedRequests:
    """The recent requests of a workload, of which none succeeded. When that began is not known."""

    workload: ObjectRef
    request_count: int
    usual_status: str
    usual_path: str
    """The most frequent path among the requests with `usual_status`, or '' if the log has none."""

    def describe(self) -> str:
        """Return the failures as a sentence."""
        requests = f"the last {self.request_count} requests that {self.workload.name} logged"
        usual_failure = f"{self.usual_status} for {self.usual_path}" if self.usual_path else self.usual_status
        return f"Apart from paths that may be probes, none of {requests} succeeded; the most frequent status is {usual_failure}."


def find_server_failures(
    workload: ObjectRef, lines: Sequence[WorkloadLogLine], start: datetime
) -> ServerFailures | None:
    """Return the failures of the workload, or else of one pod, if their share since `start` is high.

    `lines` are in time order, and were not selected by their content. Probes and metric scrapes do not count.
    """
    responses = _list_responses(lines, _is_server_fault)
    responses_by_pod: dict[str, list[Response]] = defaultdict(list)
    for line, status in responses:
        responses_by_pod[line.pod].append((line, status))
    recent_lines = [line for line in lines if line.at and line.at >= start]
    candidates = [("requests", responses, len(recent_lines), _MIN_WORKLOAD_SHARE)]
    for pod_name, pod_responses in responses_by_pod.items():
        pod_line_count = sum(line.pod == pod_name for line in recent_lines)
        candidates.append((f"requests on {pod_name}", pod_responses, pod_line_count, _MIN_POD_SHARE))
    for label, candidate_responses, line_count, min_share in candidates:
        recent_responses = [
            (line, status) for line, status in candidate_responses if line.at and line.at >= start
        ]
        if _has_lasting_failures(recent_responses, line_count, min_share):
            failures = _select_failures(candidate_responses)
            group = LogLineGroup(workload, label, tuple(line for line, _ in failures))
            failure_count = len(_select_failures(recent_responses))
            return ServerFailures(group, failures[-1][1], failure_count, len(recent_responses))
    return None


def find_failed_requests(
    workload: ObjectRef, lines: Sequence[WorkloadLogLine], start: datetime
) -> FailedRequests | None:
    """Return the workload's requests since `start` if every one failed, whichever side is at fault."""
    recent_lines = [line for line in lines if line.at and line.at >= start]
    responses = [
        (line, status)
        for line, status in _list_responses(recent_lines, _is_failure)
        if not _is_preflight(line)
    ]
    own_responses = [
        (line, status) for line, status in responses if not _ARROW_STATUS_PATTERN.search(line.text)
    ]
    has_access_log = any(not line.warns for line, _ in own_responses)
    if has_access_log and len(own_responses) >= _MIN_FAILED_REQUESTS:
        responses = own_responses
    statuses = [status for _, status in responses]
    if len(statuses) < _MIN_FAILED_REQUESTS or not all(map(_is_failure, statuses)):
        return None
    # A program may state a status only when it warns or calls. Then any other line may stand for a success.
    if not has_access_log and len(responses) * 2 < len(recent_lines):
        return None
    usual_status, _ = Counter(statuses).most_common(1)[0]
    targets = [find_request_target(line.text) for line, status in responses if status == usual_status]
    usual_path, _ = Counter(mask_ids_in_path(target.partition("?")[0]) for target in targets).most_common(1)[
        0
    ]
    return FailedRequests(
        workload,
        request_count=len(statuses),
        usual_status=usual_status,
        usual_path=truncate_with_ellipsis(usual_path, _MAX_PATH_CHARS),
    )


def _is_preflight(line: WorkloadLogLine) -> bool:
    """A browser's preflight succeeds while the request after it fails."""
    method_match = HTTP_METHOD_PATTERN.search(line.text)
    return method_match is not None and method_match["method"] == "OPTIONS"


def _is_failure(status: str) -> bool:
    """A gRPC code is a word, and all but `OK` are failures."""
    return status >= "400" if status.isdigit() else status.lower() != "ok"


def _list_responses(lines: Sequence[WorkloadLogLine], is_failure: Callable[[str], bool]) -> list[Response]:
    """Return the responses that the workload gave, or none if no line can be a failure."""
    blocks = LineBlocks([line.text for line in lines])
    status_by_index = {
        index: match["status"] or match["summary_status"] or match["grpc_code"]
        for index, match in blocks.iter_matching_lines(STATUS_PATTERN)
        if not match["status"] or _is_own_response(lines[index].text, is_bare_code=bool(match["bare_code"]))
    }
    parse_line = cache(parse_access_log_line)
    for index, _ in blocks.iter_matching_lines(HTTP_METHOD_PATTERN):
        if request := parse_line(lines[index].text):
            status_by_index[index] = request.status
    if not any(map(is_failure, status_by_index.values())):
        return []
    responses = [
        (lines[index], status)
        for index, status in sorted(status_by_index.items())
        if not _GRPC_CLIENT_PATTERN.search(lines[index].text)
    ]
    return drop_probes(responses, _is_failure)


def _is_server_fault(status: str) -> bool:
    return status.startswith("5") or status.lower().replace("_", "") in _GRPC_SERVER_FAULTS


def _is_own_response(text: str, *, is_bare_code: bool) -> bool:
    """Return whether a line with a status shows that its writer answered a request."""
    has_method = bool(HTTP_METHOD_PATTERN.search(text))
    has_path = bool(_PATH_FIELD_PATTERN.search(text))
    if is_bare_code:  # stores, countries and mail servers have codes too
        return has_method and has_path
    if has_path:
        return True
    # A server logs the path of a request, and a client the whole URL.
    return "://" not in text and (has_method or bool(_REQUEST_WORD_PATTERN.search(text)))


def _select_failures(responses: Sequence[Response]) -> list[Response]:
    return [(line, status) for line, status in responses if _is_server_fault(status)]


def _has_lasting_failures(responses: Sequence[Response], line_count: int, min_share: float) -> bool:
    failed_lines = [line for line, _ in _select_failures(responses)]
    # A program may state a status only when it warns. Then any other line may stand for a success.
    attempt_count = line_count if all(line.warns for line, _ in responses) else len(responses)
    if len(failed_lines) < _CHANCE_FAILURES + min_share * attempt_count:
        return False
    times = [line.at for line in failed_lines if line.at]
    if times[-1] - times[0] < _MIN_DURATION and len(failed_lines) <= _MAX_BURST_FAILURES:
        return False
    newest_count = _MAX_MISSING_FAILURES * len(responses) // len(failed_lines)
    return bool(_select_failures(responses[-newest_count:]))
