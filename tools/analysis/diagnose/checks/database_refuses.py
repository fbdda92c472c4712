"""Statements that a database refuses: a table, column or database is missing, or the server only reads.

Detects: messages of PostgreSQL, MySQL, SQLite, MongoDB and Redis about missing relations and read-only servers in logs.
Source: PostgreSQL error codes 42P01, 42703, 3D000 and 25006; MySQL errors 1049, 1054, 1146 and 1290; Redis READONLY.
Severity: critical
Fix: run the missing migration, or write to the primary.
Example: relation "orders" does not exist.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\bcolumn [\"'`\\]{0,2}[\w.$-]{1,100}[\"'`\\]{0,2} of relation [\"'`\\]{0,2}[\w.$-]{1,100}[\"'`\\]{0,2} does not exist"
    r"|\b(?:relation|database|table|column|schema|role|function) [\"'`\\]{0,2}[\w.$-]{1,100}[\"'`\\]{0,2} does ?n[o']t exist"
    r"|\bno such (?:table|column): [\w.]{1,100}|\bUnknown (?:database|column|table) '[^']{1,100}'"
    r"|\bcannot execute [A-Z ]{3,20} in a read-only transaction|\bcan't write against a read only replica"
    r"|\b(?:running with|because of) the .{0,20}read-only option|\bnot (?:master|primary) and (?:slaveOk|secondaryOk)|\bNotWritablePrimary\b",
    ignore_case=True,
)


_READ_ONLY_PATTERN = compile_linear(
    r"read[- ]only (?:transaction|replica|option)|^not (?:master|primary) |^NotWritablePrimary",
    ignore_case=True,
)
_DATABASE_IMAGE_PATTERN = compile_linear(
    r"(?:^|/)(?:postgres(?:ql)?|postgis|timescaledb[\w-]*|spilo[\w-]*|mysql|mariadb)(?:[:@]|$)"
)
_DATABASE_PORTS = frozenset({5432, 3306})
_SERVER_LOG_PATTERN = compile_linear(r"\bat character \d")


def _extract_database_error(line: WorkloadLogLine, match: Match) -> str | None:
    # A line with a position in the statement comes from the server's own log and reports a mistake of a
    # client.
    return (
        None if line.is_informational or _SERVER_LOG_PATTERN.search(line.text) else match[0].replace("\\", "")
    )


def find_refused_database_statements(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and reason for which a database refuses its statements."""
    for group in group_matching_log_lines(context, PATTERN, _extract_database_error):
        if _is_database_workload(context, group.workload) and has_all_pods_ready(context, group.workload):
            continue  # the server logs what it refused to one of its clients
        headline = f"The database refuses statements of {group.subject}: {group.key}"
        yield build_log_finding(context, "database_refuses", "configuration_error", group, headline, PATTERN)


def _is_database_workload(context: DiagnosisContext, ref: ObjectRef) -> bool:
    """Return whether the workload runs a PostgreSQL or MySQL server."""
    workload = context.workloads.get(ref)
    # Check only the first container, because an application may have a database proxy as a sidecar.
    containers = workload.get_children("spec", "template", "spec", "containers")[:1] if workload else []
    return ref.kind in ("Deployment", "StatefulSet") and any(
        _DATABASE_IMAGE_PATTERN.search(container.get_text("image"))
        or any(port.get_int("containerPort") in _DATABASE_PORTS for port in container.get_children("ports"))
        for container in containers
    )


def _is_read_only_error(refusal: str) -> bool:
    return _READ_ONLY_PATTERN.search(refusal) is not None


def build_refused_statement_brief(finding: Finding) -> Brief:
    refusal = finding.facts["key"]
    if not _is_read_only_error(refusal):
        return Brief(f"is refused by its database: {refusal}", "run the migration, or correct the name")
    step = "connect it to the primary, or make the database writable again"
    return Brief(f"is refused by its database: {refusal}", step, remedy=RemedyKind.REPAIR_DEPENDENCY)


CHECK = Check(
    find_refused_database_statements,
    build_refused_statement_brief,
    symptom=Symptom.REFUSED,
    remedy=RemedyKind.FIX_DATA,
    traits=Trait.LOGGED,
)
