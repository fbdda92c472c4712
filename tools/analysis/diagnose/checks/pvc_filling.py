"""Volumes and disks that are full.

Detects: ENOSPC, "No space left on device" and what storage servers write themselves when they refuse writes. A client
that is told so has no full disk itself: the one behind it has.
Source: POSIX write(2), ENOSPC; MinIO `XMinioStorageFull`; Elasticsearch flood-stage watermark; VictoriaMetrics -storage.minFreeDiskSpaceBytes; HTTP 507 (RFC 4918).
Severity: critical
Fix: free room or enlarge the volume.
Example: could not extend file "base/1": No space left on device.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.pod_template import list_claim_names
from interlock.core.text.linear_regex import Match, compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks import shared_memory
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"No space left on device|ENOSPC|disk (is )?full|disk quota exceeded|out of disk|(not enough|insufficient) (disk |storage )?space"
    r"|below minimum free space|flood[- ]stage( disk)? watermark|(9[5-9]|100)(\.\d+)?% (used|full)|\w*StorageFull|Insufficient Storage"
    r"|read-only mode, since it has less than -storage\.minFreeDiskSpaceBytes|storage is in read-only mode; check free disk space",
)
_PERCENT_FULL_PATTERN = compile_linear(r"\d% (?:used|full)", ignore_case=True)
_DISK_WORD_PATTERN = compile_linear(
    r"\b(?:disks?|volumes?|file ?systems?|storage|partition|pvc|mount|space|inodes?)\b|(?:^|\s)/\w",
    ignore_case=True,
)
_DISK_OWNER_PATTERN = compile_linear(
    r"\b(?P<who>[a-z][\w-]{2,60}): (?:[\w ]{1,40}: )?No space left on device"
)
"""Matches a line that names another workload as the one that has no space left."""
_STORAGE_FULL_RESPONSE_PATTERN = compile_whole_word_pattern(
    r"\w*StorageFull|Insufficient Storage|cluster_block_exception|index read-only"
)
"""Matches the errors that a full storage server returns to a client."""

_DATABASE_FULL_PATTERN = compile_whole_word_pattern(
    r"could not (extend|write to|write block .{1,40} of) file|The table '[^']{1,100}' is full"
)
"""Matches the disk-full errors that a database returns to its clients and also logs itself."""


def _has_persistent_volume_claim(context: DiagnosisContext, group: LogLineGroup) -> bool:
    """Return whether a pod of the workload has a PersistentVolumeClaim, so that the full disk may be its own."""
    return any(list_claim_names(pod.spec) for pod in context.list_workload_pods(group.workload))


def _extract_full_disk_owner(context: DiagnosisContext, line: WorkloadLogLine, match: Match) -> str | None:
    """Return the other workload whose disk the line reports as full, or '' if the line names none.

    Return None if the line is not about a disk: it is about shared memory, or says "95% full" without a word
    for a disk.
    """
    if shared_memory.PATTERN.search(line.text):
        return None
    if _PERCENT_FULL_PATTERN.search(match[0]) and not _DISK_WORD_PATTERN.search(line.text):
        return None
    owner_match = _DISK_OWNER_PATTERN.search(line.text)
    other_workload_names = (ref.name for ref in context.workloads if line.workload and ref != line.workload)
    return owner_match["who"] if owner_match and owner_match["who"] in other_workload_names else ""


def find_full_disks(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for workloads that log a full disk, either their own or that of storage that they use."""
    for group in group_matching_log_lines(
        context, PATTERN, lambda line, match: _extract_full_disk_owner(context, line, match)
    ):
        if group.key:
            text = f"{group.subject} is told that the disk of {group.key} is full"
            finding = build_log_finding(context, "pvc_filling", "resource_exhaustion", group, text, PATTERN)
            yield finding.with_facts(whose=group.key)
            continue
        disk_full_match = PATTERN.search(group.sample.text)
        error_text = disk_full_match[0] if disk_full_match else ""
        is_remote_storage = bool(_STORAGE_FULL_RESPONSE_PATTERN.search(group.sample.text)) or (
            bool(_DATABASE_FULL_PATTERN.search(group.sample.text))
            and not _has_persistent_volume_claim(context, group)
        )
        text = f"{group.subject} {'is told that its storage is full' if is_remote_storage else 'has a full disk'}: {error_text}"
        finding = build_log_finding(context, "pvc_filling", "resource_exhaustion", group, text, PATTERN)
        yield finding.with_facts(told="yes") if is_remote_storage else finding


def build_full_disk_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a full disk."""
    if disk_owner := finding.facts.get("whose"):
        return Brief(
            f"cannot store anything: the disk of {disk_owner} is full",
            f"free space on the volume of {disk_owner}, or grow it",
        )
    if finding.facts.get("told"):
        return Brief(
            "cannot store anything: its storage is full", "free space on the storage that it writes to"
        )
    return Brief("has a full disk", "free space or grow the volume")


CHECK = Check(
    find_full_disks,
    build_full_disk_brief,
    symptom=Symptom.DISK_FULL,
    remedy=RemedyKind.FREE_SPACE,
    traits=Trait.LOGGED,
)
