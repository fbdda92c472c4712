"""Requests and messages that are refused for their size.

Detects: refusals of HTTP servers, gRPC and Kafka in logs.
Source: RFC 9110, status 413; gRPC RESOURCE_EXHAUSTED; Kafka RecordTooLargeException.
Severity: warning
Fix: raise the limit on both sides, or send less at a time.
Example: grpc: received message larger than max (5242880 vs. 4194304)
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"received message larger than max \(\d+ vs\. \d+\)|RecordTooLargeException|MessageSizeTooLarge|client intended to send too large body: \d+ bytes|\b413 (?:Request Entity|Content|Payload) Too Large",
    ignore_case=True,
)
CHECK = log_check(
    "message_too_large",
    "configuration_error",
    PATTERN,
    "has messages refused for their size",
    "raise the size limit on both sides or send less at a time",
    symptom=Symptom.REQUEST_ERRORS,
    remedy=RemedyKind.FIX_CONFIG,
)
