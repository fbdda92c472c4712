"""Masks the values in a diff that can be recognized as secrets only by their position in the object.

A single line such as `env[DB_PASSWORD].value: "a" -> "b"`, or the argument after `--password`, gives the
redactor too little context. The redactor therefore reads both complete objects. Every changed field stays in
the diff, and the digest is computed from the real values.

A deletion lists the fields of the deleted object, except those of a pod.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby

from pydantic import JsonValue

from interlock.approvals.record.differences import CardDifference
from interlock.core.clusters.object_diff import (
    DIFF_ARROW,
    Diff,
    FieldChange,
    Object,
    diff_objects,
    escape_invisible_chars,
)
from interlock.core.clusters.shape_changes import NOTHING
from interlock.core.redaction import Redactor
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.markers import MARKER_PATTERN
from interlock.core.text.excerpts import shorten_middle

_SECRET_PLACEHOLDER = "<secret:value>"  # noqa: S105 - not a credential
_MAX_CHANGES = 200
_MAX_DELETED_FIELDS = 60
_MAX_DELETED_LINE_LENGTH = 400
_MIN_DELETED_VALUE_LENGTH = 100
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
        masked_change = masked_changes[id(change.objects)].get(change.path)
        if masked_change is None:
            return replace(change, before=_SECRET_PLACEHOLDER, after=_SECRET_PLACEHOLDER)
        return replace(change, before=masked_change.before, after=masked_change.after, objects=None)

    return Diff(tuple(map(mask_field_change, diff.changes)))


def list_card_differences(
    diff: Diff, redactor: Redactor, *, is_complete: bool = False
) -> tuple[CardDifference, ...]:
    """Return the redacted differences, as many as a card shows. A deletion is followed by what it deletes."""
    limit = len(diff.changes) if is_complete else _MAX_CHANGES
    masked_changes = mask_secrets_in_diff(Diff(diff.changes[:limit]), redactor).changes
    differences: list[CardDifference] = []
    for step, step_changes in groupby(masked_changes, key=lambda change: change.step):
        step_diff = Diff(tuple(step_changes))
        differences += _redact_differences(step_diff, step, redactor)
        for change in step_diff.changes:
            if change.deleted_object:
                differences += _list_deleted_content(change.deleted_object, step, redactor)
    if omitted_changes := diff.changes[limit:]:
        remark = f"({len(omitted_changes)} more lines: the proposal's digest covers them)"
        differences.append(CardDifference(kind="remark", text=remark))
    return tuple(differences)


def _redact_differences(diff: Diff, step: int, redactor: Redactor) -> list[CardDifference]:
    """Redact the whole text of a step, because a path or a neighbouring line can mark a secret.

    Each result renders as exactly one line of the redacted text, so no field holds what that text hides.
    """
    originals = [
        CardDifference(
            kind=change.kind,
            step=step,
            path=escape_invisible_chars(text.path),
            old=text.old and escape_invisible_chars(text.old),
            new=text.new and escape_invisible_chars(text.new),
        )
        for change in diff.changes
        for text in change.list_text_changes()
    ]
    original_by_line = {original.line: original for original in originals}
    lines = redactor.clean(diff.render_text()).text.splitlines()
    differences = []
    if lines and diff.changes[0].heading:
        differences.append(CardDifference(kind="heading", step=step, text=lines.pop(0)))
    for line in lines:
        difference = original_by_line.get(line) or _find_redacted_field(line, originals)
        differences.append(difference or CardDifference(kind="remark", step=step, text=line))
    return differences


def _find_redacted_field(line: str, originals: Sequence[CardDifference]) -> CardDifference | None:
    """Return the field of a line in which redaction changed a value, or None if its parts cannot be told apart."""
    for original in originals:
        if not line.startswith(f"{original.path}: "):
            continue
        values = line.removeprefix(f"{original.path}: ")
        old_prefix = f"{original.old or NOTHING}{DIFF_ARROW}"
        new_suffix = f"{DIFF_ARROW}{original.new or NOTHING}"
        if values.startswith(old_prefix):
            return original.model_copy(update={"new": values.removeprefix(old_prefix)})
        if values.endswith(new_suffix):
            return original.model_copy(update={"old": values.removesuffix(new_suffix)})
        if values.count(DIFF_ARROW) == 1:
            old, _, new = values.partition(DIFF_ARROW)
            return original.model_copy(update={"old": old, "new": new})
    return None


def _list_deleted_content(deleted_object: Object, step: int, redactor: Redactor) -> list[CardDifference]:
    """List what people wrote of an object, with its metadata last."""
    from interlock.approvals.clusters.edits.content import redact_object

    # The whole object is redacted first, because its kind and a value's neighbours can mark a secret.
    removals = diff_objects(redact_object(deleted_object), None).changes
    fields = [replace(change, shapes=()) for change in removals if change.path not in _IDENTITY_PATHS]
    fields.sort(key=lambda change: change.path[0] == "metadata")
    shown_fields = Diff(tuple(fields[:_MAX_DELETED_FIELDS]))
    differences = list(map(_shorten_deleted_field, _redact_differences(shown_fields, step, redactor)))
    if omitted_fields := fields[_MAX_DELETED_FIELDS:]:
        remark = f"({len(omitted_fields)} more fields are deleted with it)"
        differences.append(CardDifference(kind="remark", step=step, text=remark))
    return differences


def _shorten_deleted_field(difference: CardDifference) -> CardDifference:
    excess = len(difference.line) - _MAX_DELETED_LINE_LENGTH
    if excess <= 0:
        return difference
    if difference.old and len(difference.old) - excess >= _MIN_DELETED_VALUE_LENGTH:
        old = shorten_middle(difference.old, len(difference.old) - excess)
        return difference.model_copy(update={"old": old})
    line = shorten_middle(difference.line, _MAX_DELETED_LINE_LENGTH)
    return CardDifference(kind="remark", step=difference.step, text=line)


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
