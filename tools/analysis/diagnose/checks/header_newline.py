"""Requests that are never sent, because a header holds a line break: most often a credential with a trailing newline.

Detects: what HTTP clients of Python, Go, Node.js and Java say about a forbidden character in a header value, in logs.
Source: RFC 9110, Field Values; `echo` without `-n` adds a newline to the value of a Secret.
Severity: critical
Fix: store the value again without the newline, and restart the pods.
Example: net/http: invalid header field value for "Authorization".
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.findings.log_check import build_log_pattern_check
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

# A match ends before the value, which may be a credential.
PATTERN = compile_linear(
    r"(?:ValueError|InvalidHeader): Invalid header value|LocalProtocolError: Illegal header value|Invalid header value b\b"
    r"|net/http: invalid header field value|\bERR_INVALID_CHAR\b|Invalid character in header content"
    r"|return character(?:\(s\))? (?:or leading space )?in header|Unexpected char 0x0[ad] at \d+ in [\w-]+ value"
)


CHECK = build_log_pattern_check(
    "header_newline",
    "configuration_error",
    PATTERN,
    "cannot send a header whose value holds a forbidden character",
    "remove the newline or other control character from the value of the header",
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.FIX_CONFIG,
)
