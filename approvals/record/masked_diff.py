"""Masks the values in a diff that can be recognized as secrets only by their position in the object.

A single line such as `env[DB_PASSWORD].value: "a" -> "b"`, or the argument after `--password`, gives the
redactor too little context. The redactor therefore reads both complete objects. Every changed field stays in
the diff, and the digest is computed from the real values.

A deletion lists the fields of the deleted object, except those of a pod.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import groupby

from pydantic import JsonValue

from interlock.core.clusters.object_diff import Diff, FieldChange, Object, diff_objects
from interlock.core.redaction import Redactor
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.markers import MARKER_PATTERN
from interlock.core.text.excerpts import shorten_middle

_SECRET_PLACEHOLDER = "<secret:value>"  # noqa: S105 - not a credential
_MAX_CHANGES = 200
_MAX_DELETED_FIELDS = 60
_MAX_DELETED_LINE_LENGTH = 400
_IDENTITY_PATHS = (("apiVersion",), ("kind",), ("metadata", "name"), ("metadata", "namespace"))


def mask_secrets_in_diff(diff: Diff, redactor: Redactor) -> Diff:
    """Return the diff with markers in place of secret values. The caller must still redact its rendered text."""
    masked_changes: dict[int, dict[tuple[str, ...], FieldChange]] = {}

    def mask_field_change(change: FieldChange) -> FieldChange:
        if change.objects is None:
            return change
        if id(change.objects) not in masked_changes:
            before, after = (_mask_secrets_in_object(document, redactor) for document in change.objects)
            masked_changes[id(change.objects)] = {
                masked_change.path: masked_change for masked_change in diff_objects(before, after).changes
            }
        return masked_changes[id(change.objects)].get(
            change.path, replace(change, before=_SECRET_PLACEHOLDER, after=_SECRET_PLACEHOLDER)
        )

    return Diff(
        tuple(
            replace(mask_field_change(change), heading=change.heading, shapes=change.shapes)
            for change in diff.changes
        )
    )


def render_diff_lines(diff: Diff, redactor: Redactor) -> tuple[str, ...]:
    """Return the redacted lines of a diff, as many as a card shows. A deletion is followed by what it deletes."""
    masked_changes = mask_secrets_in_diff(Diff(diff.changes[:_MAX_CHANGES]), redactor).changes
    lines: list[str] = []
    for _, step_changes in groupby(masked_changes, key=lambda change: change.heading):
        step_diff = Diff(tuple(step_changes))
        lines += _redact_lines(step_diff, redactor)
        for change in step_diff.changes:
            if change.deleted_object:
                lines += _render_deleted_content(change.deleted_object, redactor)
    if omitted_changes := diff.changes[_MAX_CHANGES:]:
        lines.append(f"({len(omitted_changes)} more lines: the proposal's digest covers them)")
    return tuple(lines)


def _redact_lines(diff: Diff, redactor: Redactor) -> list[str]:
    return redactor.clean(diff.render_text()).text.splitlines()


def _render_deleted_content(deleted_object: Object, redactor: Redactor) -> list[str]:
    """List what people wrote of an object, with its metadata last."""
    from interlock.approvals.clusters.edits.content import redact_object

    # The whole object is redacted first, because its kind and a value's neighbours can mark a secret.
    removals = diff_objects(redact_object(deleted_object), None).changes
    fields = [replace(change, shapes=()) for change in removals if change.path not in _IDENTITY_PATHS]
    fields.sort(key=lambda change: change.path[0] == "metadata")
    lines = _redact_lines(Diff(tuple(fields[:_MAX_DELETED_FIELDS])), redactor)
    lines = [shorten_middle(line, _MAX_DELETED_LINE_LENGTH) for line in lines]
    if omitted_fields := fields[_MAX_DELETED_FIELDS:]:
        lines.append(f"({len(omitted_fields)} more fields are deleted with it)")
    return lines


def _mask_secrets_in_object(document: Object, redactor: Redactor) -> Object:
    redacted = redactor.clean_value(dict(document))[0]
    return {
        key: _copy_secret_markers(value, _get_redacted_field(redacted, key))
        for key, value in document.items()
    }


def _copy_secret_markers(value: JsonValue, redacted: JsonValue) -> JsonValue:
    """Replace each part of `value` with its marker if the redactor replaced that part completely.

    Partly redacted values stay unchanged, because redaction also removes invisible characters, which an
    approver must see.
    """
    if isinstance(redacted, str) and compile_re2_pattern(MARKER_PATTERN).fullmatch(
        redacted.encode(errors="replace")
    ):
        return redacted
    if isinstance(value, dict):
        return {
            key: _copy_secret_markers(child, _get_redacted_field(redacted, key))
            for key, child in value.items()
        }
    if isinstance(value, list) and isinstance(redacted, list) and len(value) == len(redacted):
        return [*map(_copy_secret_markers, value, redacted, strict=False)]
    return value


def _get_redacted_field(redacted: JsonValue, key: str) -> JsonValue:
    return redacted.get(key) if isinstance(redacted, dict) else None
