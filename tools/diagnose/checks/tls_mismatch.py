"""One side speaks TLS and the other does not.

Detects: the words of clients and servers about a first message of the wrong kind.
Source: Go net/http and crypto/tls messages; OpenSSL `wrong version number`; nginx status 497.
Severity: critical
Fix: use https where the peer wants TLS and http where it does not; check the port.
Example: http: server gave HTTP response to HTTPS client
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"server gave HTTP response to HTTPS client|client sent an HTTP request to an HTTPS server|first record does not look like a TLS handshake|SSL routines:.{0,40}wrong version number|\bplain HTTP request was sent to HTTPS port",
    ignore_case=True,
)
CHECK = log_check(
    "tls_mismatch",
    "configuration_error",
    PATTERN,
    "speaks TLS with a peer that does not, or the other way round",
    "use the scheme and the port that the peer expects",
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
)
