"""Images built for another processor than the node has.

Detects: `exec format error` in the log of a container.
Source: execve(2), ENOEXEC; Kubernetes docs, label kubernetes.io/arch.
Severity: critical
Fix: build the image for the architecture of the node, or select nodes that match.
Example: exec /app/server: exec format error
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"exec format error",
    ignore_case=True,
)
CHECK = log_check(
    "wrong_architecture",
    "configuration_error",
    PATTERN,
    "runs an image that was built for another processor",
    "build the image for the architecture of its nodes",
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.FIX_IMAGE,
)
