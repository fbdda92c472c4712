"""Database replicas that no longer follow their primary: they answer, and their data grows old.

Detects: errors that end replication, in the log of the replica or else of the primary, unless replication went on later.
Source: PostgreSQL, "requested WAL segment has already been removed"; MySQL error 1236, "Got fatal error 1236 from source".
Severity: critical
Fix: make the replica anew from the primary, and read from the primary until then.
Example: FATAL:  could not receive data from WAL stream: ERROR:  requested WAL segment 00000001000000A30000007C has already been removed
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.workload_state import RECENT_WINDOW, is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"requested WAL segment \w+ has already been removed|can no longer (?:get changes from|access) replication slot"
    r"|Got fatal error 1236 from (?:master|source)|Error running query, (?:slave|replica) SQL thread aborted"
    r"|too stale to catch up"
)
_PRIMARY_ERROR_PATTERN = compile_linear(r"requested WAL segment|replication slot")
_RELAYED_ERROR_PATTERN = compile_linear(r"could not (?:receive data from WAL stream|start WAL streaming)")
"""Matches the prefix after which a PostgreSQL replica repeats an error from its primary."""
_REPLICATION_RESUMED_PATTERN = compile_whole_word_pattern(
    r"started streaming WAL|restored log file|replication (?:started|resumed)|starting replication in log|transition to SECONDARY"
)


def find_broken_database_replicas(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for database replicas that log a fatal replication error.

    The primary's log is used if no replica in its namespace logs the error, for example because the replica's
    log was not read.
    """
    error_groups = group_matching_log_lines(
        context,
        PATTERN,
        lambda line, _: None if line.is_informational else _infer_database_role_from_error(line.text),
    )
    replica_namespaces = {group.workload.namespace for group in error_groups if group.key == "replica"}
    for group in error_groups:
        if group.key == "replica" or group.workload.namespace not in replica_namespaces:
            yield _build_broken_replica_finding(context, group)


def _infer_database_role_from_error(text: str) -> str:
    return (
        "primary"
        if _PRIMARY_ERROR_PATTERN.search(text) and not _RELAYED_ERROR_PATTERN.search(text)
        else "replica"
    )


def _build_broken_replica_finding(context: DiagnosisContext, group: LogLineGroup) -> Finding:
    match = PATTERN.search(group.sample.text)
    summary = (
        "no longer follows its primary" if group.key == "replica" else "has a replica that cannot follow it"
    )
    problem = f"{summary}: {quote_excerpt(match[0] if match else group.sample.body, 110)}"
    next_step = "make the replica anew from the primary, and read from the primary until then"
    finding = build_log_finding(
        context, "replica_broken", "dependency_failure", group, f"{group.subject} {problem}", PATTERN,
        facts={"what": problem, "next": next_step, "only": ""},
    )  # fmt: skip
    if group.key == "primary" or finding.state == "expected":
        return finding
    if _has_replication_resumed(context, group):
        # PostgreSQL logs that it started streaming before each failure, so a recent failure still counts.
        return (
            finding
            if is_recent(context, group.last_seen, RECENT_WINDOW)
            else replace(finding, state="recovered", until=group.last_seen)
        )
    # MySQL logs the error only once and then stays broken.
    return replace(finding, state="active", until=None).with_facts(lasts="yes", fresh="yes")


def _has_replication_resumed(context: DiagnosisContext, group: LogLineGroup) -> bool:
    error_line = group.sample
    pod = context.pod_by_ref.get(group.subject)
    resume_lines = (
        resume_line
        for _, resume_line, _ in context.search_application_logs(_REPLICATION_RESUMED_PATTERN)
        if resume_line.at and error_line.at and resume_line.at > error_line.at
    )
    return pod is None or error_line.previous or any(line.pod == error_line.pod for line in resume_lines)


CHECK = Check(
    find_broken_database_replicas,
    pattern=PATTERN,
    symptom=Symptom.STALE_DATA,
    remedy=RemedyKind.FIX_DATA,
)
