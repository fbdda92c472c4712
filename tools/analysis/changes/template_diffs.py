"""Compares two pod templates field by field.

List entries are matched by name, so a moved entry is not a change.

Threat: a diff shows a secret from an environment variable or annotation as an old or new value, in a form
that the redactor cannot recognize.

Mechanism: if the name suggests a secret, the diff shows that the value changed but not the value. Existing
redaction markers are kept. Values that only look like secrets are left to the redactor.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.clusters.object_diff import TextChange, diff_flattened_fields
from interlock.core.formats.document_fields import (
    format_field_value,
    iter_document_fields,
    list_entry_indexes,
)
from interlock.core.redaction.names import SecretLikelihood, rate_secret_likelihood
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.text.linear_regex import compile_linear

# Controllers write these fields to distinguish revisions, or leave them in patches. They are never a user's
# change.
_IGNORED_PATHS = frozenset(
    {
        "metadata.labels.pod-template-hash",
        "metadata.labels.controller-revision-hash",
        "metadata.creationTimestamp",
        "$patch",
    }
)
_VARIABLE_OR_ANNOTATION_PATTERN = compile_linear(
    r"(?:\benv\[(?P<variable>[^\]]*)\]\.value|^metadata\.annotations\.(?P<annotation>.*))$"
)
_REDACTION_MARKER_PATTERN = re.compile(r"^<secret:[a-z0-9-]+(?:#\d+)?>$")
_MIN_POSSIBLE_SECRET_LENGTH = 16
"""Minimum length at which a value is treated as a secret when its name only indicates a possible secret."""
_LIST_KEY_FIELDS = ("name", "type", "mountPath", "key", "containerPort", "topologyKey")


def diff_pod_templates(old: Mapping[str, JsonValue], new: Mapping[str, JsonValue]) -> list[TextChange]:
    """Return the differences between two pod templates.

    They follow the order of the newer template. Fields that only the older one has come last. The value of a
    variable or annotation is hidden if its name suggests a secret.
    """
    old_values, new_values = (
        _map_field_texts(old),
        _map_field_texts(new),
    )
    changes = diff_flattened_fields(old_values, new_values)
    paths = [change.path for change in changes]
    return [
        _mask_secret_change(change)
        for change in changes
        if not _is_redundant_empty_mapping_change(change, paths)
    ]


def _is_redundant_empty_mapping_change(change: TextChange, paths: list[str]) -> bool:
    """Return whether the change only says that an empty mapping got fields or lost its last ones.

    Those fields are reported instead.
    """
    return "{}" in (change.old, change.new) and any(path.startswith(f"{change.path}.") for path in paths)


def _mask_secret_change(change: TextChange) -> TextChange:
    """Return the change with its values hidden if the name of the variable or annotation suggests a secret."""
    name_match = _VARIABLE_OR_ANNOTATION_PATTERN.search(change.path)
    if name_match is None:
        return change
    name = name_match["variable"] or name_match["annotation"] or ""
    return TextChange(change.path, *mask_secret_values(name, change.old, change.new))


def mask_secret_values(name: str, old: str | None, new: str | None) -> tuple[str | None, str | None]:
    """Return the old and the new value, replaced by markers if the name suggests a secret.

    If the name indicates only a possible secret, values shorter than `_MIN_POSSIBLE_SECRET_LENGTH` are kept.
    Existing redaction markers are kept too.
    """
    likelihood = rate_secret_likelihood(name)
    if likelihood is SecretLikelihood.NO and not any(
        should_redact_value(name, value or "") for value in (old, new)
    ):
        return old, new
    old, new = (
        f"<secret:{marker_label}>" if value and _should_mask_value(value, likelihood) else value
        for value, marker_label in ((old, "before"), (new, "after"))
    )
    return old, new


def _should_mask_value(value: str, likelihood: SecretLikelihood) -> bool:
    return not _REDACTION_MARKER_PATTERN.match(value) and (
        likelihood is not SecretLikelihood.MAYBE or len(value) >= _MIN_POSSIBLE_SECRET_LENGTH
    )


def _map_field_texts(template: Mapping[str, JsonValue]) -> dict[str, str]:
    fields = iter_document_fields(
        dict(template), list_entry_keys=_list_entry_keys, skipped_paths=_IGNORED_PATHS
    )
    # Empty mappings stay, because `emptyDir: {}` has a meaning.
    return {path: format_field_value(value) for path, value in fields if path and value not in (None, [])}


def _list_entry_keys(items: list[JsonValue]) -> list[str]:
    """Return each entry's value of the first key field that is unique across the list, or else its index."""
    entries = [item for item in items if isinstance(item, dict)]
    for key in _LIST_KEY_FIELDS:
        names = [str(entry.get(key, "")) for entry in entries]
        if all(names) and len(set(names)) == len(items):
            return names
    return list_entry_indexes(items)
