"""Containers that request neither cpu nor memory: they are the first to go when a node runs short.

Detects: containers of the workload asked about without any request or limit.
Source: Kubernetes docs, "Pod Quality of Service Classes", BestEffort.
Severity: info
Fix: set requests that match the use.
Example: Container web of Deployment shop/web requests neither cpu nor memory.
Elsewhere: Popeye container.go (106, 107).
"""

from __future__ import annotations

from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.findings.object_findings import build_container_note_check
from interlock.tools.analysis.diagnose.problem import RemedyKind


def _has_no_requests_or_limits(container: JsonView) -> bool:
    return not container.get_string_map("resources", "requests") and not container.get_string_map(
        "resources", "limits"
    )


CHECK = build_container_note_check(
    "requests_missing",
    _has_no_requests_or_limits,
    problem="that requests neither cpu nor memory",
    next_step="set requests that match its use",
    remedy=RemedyKind.SET_RESOURCES,
    applies_to_pod=_has_no_requests_or_limits,
)
