"""Models that cannot be downloaded: no access, a wrong name, no way to the hub.

Detects: errors of huggingface_hub, of vLLM and of KServe's storage initializer in logs.
Source: huggingface_hub docs, `GatedRepoError`, `RepositoryNotFoundError`, `LocalEntryNotFoundError`.
Severity: critical
Fix: accept the model's terms with the account of the token, correct the name, or open the way to the hub.
Example: OSError: You are trying to access a gated repo.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"(?:access(?: to)?(?: a)?|access) gated repo|GatedRepoError|RepositoryNotFoundError|LocalEntryNotFoundError|is not a valid model identifier"
    r"|(?:failed|unable|cannot|couldn't) to? ?(?:download|fetch) (?:the )?model\b.{0,60}|couldn't connect to .?https://huggingface\.co",
    ignore_case=True,
)
CHECK = log_check(
    "model_download",
    "dependency_failure",
    PATTERN,
    "cannot download its model",
    "check the token, the name of the model and the way to its hub",
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.FIX_CONFIG,
)
