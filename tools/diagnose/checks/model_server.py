"""Model servers that run and serve no model: loading failed.

Detects: messages of Triton and vLLM about a model or an engine that did not load.
Source: Triton docs, "Model Repository"; vLLM docs, "Troubleshooting".
Severity: critical
Fix: read the first error before this one: it names the file, shape or backend at fault.
Example: RuntimeError: Engine core initialization failed. See root cause above.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"Engine core initialization failed|failed to load all models|failed to load '[\w./-]{1,80}' version \d+|\bunable to load (?:the )?model '?[\w./-]{1,80}"
    r"|Unsupported model IO type|Model architectures \[.{1,80}\] (?:are not supported|failed to be inspected)",
    ignore_case=True,
)
CHECK = log_check(
    "model_server",
    "configuration_error",
    PATTERN,
    "serves no model",
    "read the error right before this one in its log",
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.INVESTIGATE,
)
