"""Statements that wait for each other in a database until they are cancelled.

Detects: deadlocks and lock time-outs in logs.
Source: PostgreSQL errors 40P01 and 55P03; MySQL errors 1205 and 1213; SQLite SQLITE_BUSY.
Severity: warning
Fix: find the transaction that holds the lock, and lock in the same order everywhere.
Example: ERROR: deadlock detected
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\bdeadlock (?:detected|found)\b|Lock wait timeout exceeded|canceling statement due to lock timeout|\bProcess(?:es)? holding the lock: \d+|\bdatabase is locked\b|could not obtain lock on (?:row|relation)\b.{0,60}",
    ignore_case=True,
)
CHECK = log_check(
    "database_locks",
    "dependency_failure",
    PATTERN,
    "waits for locks in its database",
    "find the transaction that holds the lock and end it",
    symptom=Symptom.SLOW,
    remedy=RemedyKind.INVESTIGATE,
)
