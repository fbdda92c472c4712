"""Recognises the objects that belong to Interlock itself."""

from __future__ import annotations

from interlock.core.clusters.pod_template import get_pod_template
from interlock.core.formats.json_view import JsonView


def has_own_labels(document: JsonView) -> bool:
    """Return whether an object or its pods are labelled as Interlock's own."""
    for part in (document, document.get_child("spec", "jobTemplate"), get_pod_template(document)):
        labels = part.get_string_map("metadata", "labels")
        if labels.get("app.kubernetes.io/name") == "interlock" or any(
            key.startswith("interlock.io/") for key in labels
        ):
            return True
    return False
