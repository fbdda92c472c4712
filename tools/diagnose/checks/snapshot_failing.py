"""A Redis that takes no writes, because it cannot save its snapshot.

Detects: the MISCONF answer in logs.
Source: Redis setting `stop-writes-on-bgsave-error`.
Severity: critical
Fix: read in the log of Redis why saving fails: a full disk, missing rights, or no memory to fork.
Example: MISCONF Redis is configured to save RDB snapshots, but it is currently not able to persist on disk.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\bMISCONF (?:(?:Redis|Valkey) is configured to save RDB snapshots|Errors writing to the AOF file)",
    ignore_case=True,
)
CHECK = log_check(
    "snapshot_failing",
    "dependency_failure",
    PATTERN,
    "cannot write to a Redis that fails to save",
    "read in the log of Redis why it cannot save to its disk",
    symptom=Symptom.REFUSED,
    remedy=RemedyKind.INVESTIGATE,
)
