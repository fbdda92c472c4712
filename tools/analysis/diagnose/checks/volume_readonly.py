"""Writes that fail because a filesystem is read-only.

Detects: EROFS and "Read-only file system" in logs.
Source: POSIX write(2), EROFS; Kubernetes API, securityContext.readOnlyRootFilesystem and volumeMounts.readOnly.
Severity: critical
Fix: repair the filesystem, or mount the volume for writing.
Example: OSError: [Errno 30] Read-only file system: '/data/cache'.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(r"Read-only file ?system|EROFS")


def find_readonly_filesystem_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that logs failed writes to a read-only file system."""
    for group in group_matching_log_lines(context, PATTERN):
        headline = f"{group.subject} cannot write: Read-only file system"
        yield build_log_finding(context, "volume_readonly", "configuration_error", group, headline, PATTERN)


CHECK = Check(
    find_readonly_filesystem_errors,
    Brief("cannot write: its file system is read-only", "mount a volume that it may write to"),
    symptom=Symptom.VOLUME,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.LOGGED,
)
