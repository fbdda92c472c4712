"""Schema migrations that failed half way or wait for a lock that nobody releases.

Detects: messages of Liquibase, Flyway, golang-migrate and Alembic in logs.
Source: golang-migrate docs, dirty state; Flyway docs, `repair`; Liquibase docs, DATABASECHANGELOGLOCK.
Severity: critical
Fix: repair the schema by hand, then clear the mark or lock that the tool left.
Example: error: Dirty database version 42. Fix and force version.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"Dirty database version \d+|Could not acquire change ?log lock|Waiting for changelog lock|Detected failed migration to version [\w.]+|Can't locate revision identified by '\w+'|Schema-validation: missing (?:table|column) \[\w+\]",
    ignore_case=True,
)
CHECK = log_check(
    "migration_stuck",
    "configuration_error",
    PATTERN,
    "cannot bring its database schema up to date",
    "repair the schema, then clear the mark that the migration left",
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.FIX_DATA,
)
