"""Database sequences that have reached their highest value, so that no row can be added.

Detects: the message of PostgreSQL in logs.
Source: PostgreSQL error 2200H, `sequence_generator_limit_exceeded`.
Severity: critical
Fix: change the column and its sequence to bigint.
Example: nextval: reached maximum value of sequence "signups_id_seq" (32767)
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\breached maximum value of sequence \S{1,100}(?: \(\d+\))?",
    ignore_case=True,
)
CHECK = log_check(
    "sequence_exhausted",
    "resource_exhaustion",
    PATTERN,
    "cannot add rows to a table",
    "change the column and its sequence to bigint",
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.FIX_DATA,
)
