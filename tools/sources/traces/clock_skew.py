"""Finds the spans of a trace whose host has another clock than its caller's."""

from __future__ import annotations

from collections.abc import Mapping

from interlock.core.formats.mappings import group_items
from interlock.tools.sources.traces.span import Span

_TOLERANCE_MICROSECONDS = 2_000
"""A server may end its span a moment after its client has the reply."""


def compute_clock_shifts(spans: Mapping[str, Span]) -> dict[str, int]:
    """Return, by span id, the microseconds to add so that each synchronous call lies within its caller."""
    children_by_parent = group_items(spans.values(), lambda span: span.parent_id)
    shifts: dict[str, int] = {}
    pending_spans = [span for span in spans.values() if span.parent_id not in spans]
    while pending_spans:
        parent = pending_spans.pop()
        for child in children_by_parent.get(parent.id, ()):
            if shift := _compute_child_shift(parent, shifts.get(parent.id, 0), child):
                shifts[child.id] = shift
            pending_spans.append(child)
    return shifts


def _compute_child_shift(parent: Span, parent_shift: int, child: Span) -> int:
    if (parent.kind, child.kind) != ("client", "server"):
        return parent_shift if child.service == parent.service else 0
    request_time = child.start - (parent.start + parent_shift)
    reply_time = parent.end + parent_shift - child.end
    # A server really can start or end late if its client gave up, or if it works on after its reply.
    if parent.is_error or request_time + reply_time < 0:
        return -request_time if request_time < -_TOLERANCE_MICROSECONDS else 0
    network_time = request_time + reply_time
    if request_time < -_TOLERANCE_MICROSECONDS or -reply_time > max(network_time, _TOLERANCE_MICROSECONDS):
        return network_time // 2 - request_time
    return 0
