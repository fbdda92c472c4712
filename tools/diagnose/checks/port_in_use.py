"""Programs that cannot open their port, because another one has it.

Detects: EADDRINUSE in logs.
Source: POSIX bind(2), EADDRINUSE; Kubernetes docs, hostNetwork.
Severity: critical
Fix: give the containers of the pod, or the pods on host network, different ports.
Example: Error: listen EADDRINUSE: address already in use :::8080
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"EADDRINUSE\b.{0,60}|address already in use\b.{0,30}|port \d{2,5} (?:is|was) already in use",
    ignore_case=True,
)
CHECK = log_check(
    "port_in_use",
    "configuration_error",
    PATTERN,
    "cannot open its port",
    "give the containers that share this network different ports",
    symptom=Symptom.CRASH,
    remedy=RemedyKind.FIX_CONFIG,
)
