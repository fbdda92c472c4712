"""Finds the conditions that the Gateway API keeps below `status`: those of each listener and each parent."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.formats.json_view import JsonView

GATEWAY_API_GROUP = "gateway.networking.k8s.io"
NEGATIVE_CONDITION_TYPES = ("Conflicted", "PartiallyInvalid", "OverlappingTLSConfig")
"""The conditions of the Gateway API that report a problem if they are true."""


def iter_placed_conditions(resource: JsonView) -> Iterator[tuple[str, JsonView]]:
    """Yield every condition with its place, such as `listener https`. The object's own have the place ''."""
    status = resource.get_child("status")
    holders = [("", status)]
    holders += [(f"listener {entry.get_text('name')}", entry) for entry in status.get_children("listeners")]
    for entry in status.get_children("parents"):
        kind = entry.get_text("parentRef", "kind") or "Gateway"
        holders.append((f"{kind} {entry.get_text('parentRef', 'name')}", entry))
    for place, holder in holders:
        yield from ((place, condition) for condition in holder.get_children("conditions"))
