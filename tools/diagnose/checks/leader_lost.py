"""Controllers that lose their leadership and restart: the API server answers too late, or the lease is taken.

Detects: messages of client-go's leader election in logs.
Source: client-go, package leaderelection; Kubernetes docs, "Leases".
Severity: warning
Fix: look for a slow API server or etcd, and for a starved controller.
Example: E0506 leaderelection lost
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"leader ?election lost|leader election lost|lost leader election|failed to renew lease [\w./-]{1,120}",
    ignore_case=True,
)
CHECK = log_check(
    "leader_lost",
    "infrastructure",
    PATTERN,
    "loses its leader election",
    "check how fast the API server answers, and whether the pod has enough cpu",
    symptom=Symptom.CRASH,
    remedy=RemedyKind.INVESTIGATE,
)
