"""Files that a program may not read or write, with the volume they are on and the user it runs as.

Detects: EACCES with an absolute path in logs. A path of a URL, and a user of the program who lacks a right, do not count.
Source: POSIX open(2), EACCES; Kubernetes docs, "Configure a Security Context for a Pod", fsGroup.
Severity: critical
Fix: set fsGroup or runAsUser so that the user owns the volume.
Example: open /data/spool/17.part: permission denied.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from posixpath import dirname

from interlock.core.text.linear_regex import Match, compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"permission denied|EACCES|AccessDeniedException|access to the path .{1,300} is denied",
)
_FILE_PATH_PATTERN = compile_linear(r"(?:^|[^\w/.:@-])(/[\w@%+~-][\w.@%+~-]*(?:/[\w.@%+~-]+)*)")
_HTTP_REQUEST_PATTERN = compile_linear(r"\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) /\S*")
_PATH_SEARCH_RADIUS = 200
"""The number of characters before and after the permission error that are searched for the path."""


def _extract_denied_folder(line: WorkloadLogLine, match: Match) -> str | None:
    path = "" if line.is_informational else _extract_denied_path(line.text, match)
    return dirname(path) or "/" if path else None


def _extract_denied_path(text: str, match: Match) -> str:
    """Return the file path that the line names near the permission error, or an empty string."""
    nearby_text = text[max(0, match.start() - _PATH_SEARCH_RADIUS) : match.end() + _PATH_SEARCH_RADIUS]
    path_match = _FILE_PATH_PATTERN.search(_HTTP_REQUEST_PATTERN.sub("", nearby_text))
    return path_match[1] if path_match else ""


def find_file_permission_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and folder with a file permission error."""
    for group in group_matching_log_lines(context, PATTERN, _extract_denied_folder):
        paths = {
            _extract_denied_path(line.text, match)
            for line in group.lines
            if (match := PATTERN.search(line.text))
        }
        denied_path = paths.pop() if len(paths) == 1 else group.key
        headline = f"{group.subject} has no access to {denied_path}: permission denied"
        finding = build_log_finding(
            context,
            "file_permission",
            "configuration_error",
            group,
            headline,
            PATTERN,
            facts={"path": denied_path},
        )
        yield finding.with_details(*_iter_volume_mount_statements(context, group))


def _iter_volume_mount_statements(context: DiagnosisContext, group: LogLineGroup) -> Iterator[Statement]:
    """Yield statements that name the volume that holds the folder, and the user and group that the container
    runs as.
    """
    pod = context.pod_by_ref.get(group.subject)
    for container in pod.containers if pod else ():
        for mount in container.spec.get_children("volumeMounts"):
            mount_path = mount.get_text("mountPath").rstrip("/")
            if pod and mount_path and f"{group.key}/".startswith(f"{mount_path}/"):
                text = f"Container {container.name} mounts volume {mount.get_text('name')} at {mount_path}"
                yield Statement(
                    f"{text} and runs {_describe_container_user(pod, container)}",
                    (build_get_object_call(pod.ref),),
                )


def _describe_container_user(pod: Pod, container: Container) -> str:
    user = container.spec.get_text("securityContext", "runAsUser") or pod.raw.get_text(
        "spec", "securityContext", "runAsUser"
    )
    fs_group = pod.raw.get_text("spec", "securityContext", "fsGroup")
    return f"{f'as user {user}' if user else 'as the user of its image'}, {f'fsGroup {fs_group}' if fs_group else 'without an fsGroup'}"


CHECK = Check(
    find_file_permission_errors,
    Brief(
        "has no access to {path}: permission denied", "give its user the right to {key}, such as by fsGroup"
    ),
    symptom=Symptom.REFUSED,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.LOGGED,
)
