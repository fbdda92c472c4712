"""Reads the steps of a request from its raw arguments, for display."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.approvals.sequences.manifests import ObjectName, extract_fields
from interlock.core.formats.json_view import JsonView


def list_request_steps(
    action: str, args: Mapping[str, JsonValue]
) -> list[tuple[str, Mapping[str, JsonValue]]]:
    """Return the action and the arguments of each step. Most requests have one step.

    Each object of an `apply` counts as an edit. Only its proposal knows which of them are created or unchanged.
    """
    if action == "apply" and "objects" in args:
        return [("patch-object", _build_edit_args(entry)) for entry in JsonView(args).get_children("objects")]
    if action not in ("steps", "apply"):
        return [(action, args)]
    return [
        (step.get_text("action"), step.get_child("args").raw) for step in JsonView(args).get_children("steps")
    ]


def _build_edit_args(document: JsonView) -> dict[str, JsonValue]:
    name = ObjectName.from_object(document.raw)
    return {
        "kind": name.kind,
        "namespace": name.namespace,
        "name": name.name,
        "fields": extract_fields(document.raw),
    }
