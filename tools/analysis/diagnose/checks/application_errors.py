"""Errors of the program itself: tracebacks, panics, exceptions, error lines that no other check explains.

Detects: a language's own crash output in logs, with the exception; repeated error lines are a symptom.
Source: Python traceback format, Go `panic:`, Java `Exception in thread`, Node.js `TypeError`.
Severity: critical for a crash, warning for error lines
Fix: none is advised: an exception does not show whether code, settings or platform are at fault.
Example: panic: runtime error: invalid memory address or nil pointer dereference.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from interlock.core.text.linear_regex import Match, compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks import (
    api_forbidden,
    cache_full,
    certificate_expired,
    connection_failure,
    credential_refused,
    data_errors,
    database_refuses,
    dns_failure,
    file_permission,
    missing_setting,
    pool_exhausted,
    pvc_filling,
    queue_full,
    volume_readonly,
)
from interlock.tools.analysis.diagnose.checks.registry import list_check_log_patterns
from interlock.tools.analysis.diagnose.findings.error_reasons import (
    describe_logged_exception,
    find_continuation_line,
    format_message_with_reason,
)
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_error_lines,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import (
    excerpt_text_around_match,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_CRASH_PATTERN = compile_linear(
    r"\bpanic: .+|\b(?:[a-z_]+\.)*[A-Z]\w*(?:Error|Exception)\b(?::? .*)?|\bpanicked at .+|\bSIGSEGV\b|segmentation fault|stack overflow|assertion failed"
    r"|Unhandled(PromiseRejection| exception)|fatal error: .+|core dumped|nil pointer dereference|undefined is not a function",
)
KNOWN_ERROR_PATTERNS = tuple(
    check_module.PATTERN
    for check_module in (
        api_forbidden,
        cache_full,
        certificate_expired,
        connection_failure,
        credential_refused,
        data_errors,
        database_refuses,
        dns_failure,
        file_permission,
        missing_setting,
        pool_exhausted,
        pvc_filling,
        queue_full,
        volume_readonly,
    )
)
_NOISE_PATTERN = compile_whole_word_pattern(
    r"probe (failed|errored)|Traceback \(most recent|OOMKilled|exit[ _]code|Error from server|exceeded quota",
)
_PEER_ERROR_PATTERN = compile_linear(
    r"HttpServerError|FeignException|WebClientResponseException\$(?:Internal|BadGateway|Service|Gateway)|\b5\d\d Server Error"
    r"|HTTP Error 5\d\d|Server error '5\d\d|[Rr]equest failed with status code 5\d\d|does not indicate success: 5\d\d"
    r"|Status(?:Runtime)?Exception: (?:UNAVAILABLE|INTERNAL|DEADLINE_EXCEEDED)|\b_InactiveRpcError|QueryCanceled"
)
"""Matches the exceptions that HTTP, gRPC and SQL clients raise when the other side fails or gives up."""
_BUG_PATTERN = compile_linear(
    r"\b(?:Type|Key|Index|Attribute|Name|Reference|Syntax|ZeroDivision|UnboundLocal|Assertion|NoMethod)Error\b|\bpanic"
    r"|\b(?:NullPointer|NullReference|ClassCast|Arithmetic|\w*IndexOutOf\w+)Exception\b|SIGSEGV|segmentation fault|nil pointer"
)
"""Matches errors of the programming language itself.

Any other exception may also come from a setting or the platform.
"""
_ID_PATTERN = compile_linear(r"\b(?:[0-9a-f]{8,}|[\w-]*\d[\w.:-]*)\b")
_MIN_ERROR_LINES = 2


def is_matched_by_other_check(line_text: str) -> bool:
    """Return whether the log pattern of another check matches the line."""
    return any(pattern.search(line_text) for pattern in (*KNOWN_ERROR_PATTERNS, *list_check_log_patterns()))


def _build_exception_group_key(line: WorkloadLogLine, match: Match) -> str | None:
    if _NOISE_PATTERN.search(line.text) or is_matched_by_other_check(line.text):
        return None
    return _ID_PATTERN.sub("#", match[0])[:80]


def _is_unexplained_error_line(line: WorkloadLogLine) -> bool:
    return not (
        _CRASH_PATTERN.search(line.text)
        or _NOISE_PATTERN.search(line.text)
        or is_matched_by_other_check(line.text)
    )


def find_application_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for logged exceptions that no other check matches.

    Also yield unexplained error lines as symptoms. A single such line counts only for a workload that was
    asked about.
    """
    for group in group_matching_log_lines(context, _CRASH_PATTERN, _build_exception_group_key):
        body = group.sample.body
        is_peer_error = _PEER_ERROR_PATTERN.search(body) is not None
        verb = "gets errors from a peer" if is_peer_error else "logs an exception"
        headline = (
            f"{group.subject} {verb}: {quote_excerpt(excerpt_text_around_match(body, _CRASH_PATTERN, 20))}"
        )
        exception_match = _CRASH_PATTERN.search(body)
        facts = {"said": describe_logged_exception(body, exception_match) if exception_match else ""}
        if _BUG_PATTERN.search(body):
            facts["bug"] = "yes"
        finding = build_log_finding(
            context, "application_errors", "code_defect", group, headline, _CRASH_PATTERN, facts=facts
        )
        if is_peer_error:
            finding = replace(finding, category="unknown", part="effect", severity="warning").with_facts(
                peer_failed="yes"
            )
        yield _add_reason_from_next_line(context, group, finding)
    for group in group_error_lines(context, _is_unexplained_error_line):
        if len(group.lines) >= _MIN_ERROR_LINES or group.workload in context.target_workloads:
            line = group.sample
            headline = f"{group.subject} logged {quote_excerpt(line.body, 160)}"
            finding = build_log_finding(
                context,
                "application_errors",
                "unknown",
                group,
                headline,
                compile_linear(re.escape(line.body[:40])),
            )
            finding = replace(finding, part="effect", severity="warning", details=()).with_facts(
                said=line.body
            )
            yield _add_reason_from_next_line(context, group, finding)


def _add_reason_from_next_line(context: DiagnosisContext, group: LogLineGroup, finding: Finding) -> Finding:
    """Add the next log line to the finding if that line gives the reason for the error."""
    following_line = find_continuation_line(context, group.sample)
    if following_line is None:
        return finding
    reason = following_line.body.strip()
    log_statement = Statement(
        f"{following_line.emitter} logged {quote_excerpt(reason, 160)}",
        (following_line.build_evidence_call(reason[:40]),),
    )
    return finding.with_details(log_statement).with_facts(
        said=f"{finding.facts['said'].rstrip(': ')}: {reason}"
    )


def build_application_error_brief(finding: Finding) -> Brief:
    error_text = finding.facts.get("said", "")
    if finding.facts.get("peer_failed"):
        problem = f"gets errors from a peer: {quote_excerpt(error_text, 130)}"
        return Brief(problem, "look at what it calls", Symptom.REQUEST_ERRORS, RemedyKind.REPAIR_DEPENDENCY)
    if finding.part == "effect":
        return Brief(f"logs {quote_excerpt(format_message_with_reason(error_text), 130)}", "read its log")
    return Brief(f"logs an exception: {quote_excerpt(error_text, 130)}")


CHECK = Check(
    find_application_errors,
    build_application_error_brief,
    symptom=Symptom.LOG_ERROR,
    remedy=RemedyKind.INVESTIGATE,
    traits=Trait.LOGGED | Trait.UNSPECIFIC,
)
