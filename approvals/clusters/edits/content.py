"""Computes an edit's result, and keeps the object's secrets out of it.

Threat: an edit overwrites a secret, guesses it piece by piece, or renames its key so that it is no longer masked.

Mechanism: the edit is first made on the redacted object. That must give the redacted form of the real result.

Guarantee: an edit changes only text that its approvers can read.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace
from difflib import SequenceMatcher
from os.path import commonprefix

from interlock.approvals.clusters.edits.addresses import changes_addresses
from interlock.approvals.clusters.edits.arguments import MAX_EDIT_CHARACTERS, PatchObjectArgs, TextReplacement
from interlock.approvals.clusters.edits.text import replace_texts
from interlock.approvals.clusters.field_merge import Document, merge_fields
from interlock.core.clusters.object_diff import Diff, FieldChange, Object, diff_objects
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView

MAX_DIFF_LINES = 100
_CONTEXT_CHARACTERS = 200


def apply_edit(args: PatchObjectArgs, document: Object) -> Document:
    """Return the object as the edit leaves it."""
    edited = merge_fields(replace_texts(dict(document), args.replace_text), args.fields)
    data = edited.get("data")
    if args.resource == "configmaps" and isinstance(data, dict):
        numbers = {key: json.dumps(value) for key, value in data.items() if isinstance(value, int | float)}
        edited["data"] = {**data, **numbers}
    return edited


def read_content(document: Object) -> Document:
    """Return what people write of an object."""
    from interlock.core.history.versions import extract_content

    return extract_content(JsonView(document))


def redact_object(document: Object, *, shows_addresses: bool = False) -> Document:
    """Return the object's content with unnumbered markers in place of its secrets."""
    from interlock.core.redaction import Redactor
    from interlock.core.redaction.marker_numbers import remove_marker_numbers

    redactor = Redactor(pii=["iban"]) if shows_addresses else Redactor()
    redacted, _ = redactor.clean_value(read_content(document))
    content: Document = json.loads(remove_marker_numbers(json.dumps(redacted)))
    return content


def require_visible_edit(args: PatchObjectArgs, document: Object, *, shows_addresses: bool = False) -> None:
    """Raise BadInput if the edit does not apply, or writes, removes or uncovers something that is masked."""
    if shows_addresses and args.replace_text:
        # `old` matches only whole addresses. Otherwise a model could guess one piece by piece.
        replace_texts(redact_object(document), [*map(_mask_replacement, args.replace_text)])
    visible_before = redact_object(document, shows_addresses=shows_addresses)
    visible_after = apply_edit(args, visible_before)
    keeps_markers = _count_markers(visible_before) == _count_markers(visible_after)
    redacted_after = redact_object(apply_edit(args, document), shows_addresses=shows_addresses)
    if not keeps_markers or diff_objects(visible_after, redacted_after):
        raise BadInput(
            "this edit changes a value that is masked or invisible, so nobody could review it",
            hint="use replace_text on the text beside it, or rollout-undo; a person has to change a secret",
        )


def build_readable_diff(diff: Diff) -> Diff:
    """Reduce each changed text to its changed, redacted lines. Raises BadInput if the result is too long."""
    visible_changes: dict[tuple[str, ...], FieldChange] = {}
    address_changes: dict[tuple[str, ...], FieldChange] = {}
    if objects := diff.changes[0].objects:
        visible_changes = _index_redacted_changes(objects, shows_addresses=False)
        if changes_addresses(*map(read_content, objects)):
            address_changes = _index_redacted_changes(objects, shows_addresses=True)
    changes: list[FieldChange] = []
    for change in diff.changes:
        visible_change = visible_changes.get(change.path)
        line_changes = list(_iter_line_changes(visible_change)) if visible_change else []
        if change.path in address_changes and changes_addresses(change.before, change.after):
            # The card masks these addresses for most viewers, and would not recognise one that is cut.
            line_changes = list(_iter_line_changes(address_changes[change.path], trims_lines=False))
        first_change, *other_changes = line_changes or [change]
        changes += [replace(first_change, shapes=change.shapes), *other_changes]
    size = len(json.dumps([[change.before, change.after] for change in changes], ensure_ascii=False))
    if len(changes) > MAX_DIFF_LINES or size > MAX_EDIT_CHARACTERS:
        raise BadInput(
            f"this edit is too long to review: more than {MAX_DIFF_LINES} fields or {MAX_EDIT_CHARACTERS} characters",
            hint="split it, or make it in a pull request",
        )
    return Diff(tuple(changes))


def _index_redacted_changes(
    objects: Iterable[Object], *, shows_addresses: bool
) -> dict[tuple[str, ...], FieldChange]:
    before, after = (redact_object(document, shows_addresses=shows_addresses) for document in objects)
    return {change.path: change for change in diff_objects(before, after).changes}


def _mask_replacement(replacement: TextReplacement) -> TextReplacement:
    texts = redact_object({"data": {"old": replacement.old, "new": replacement.new}})
    return replacement.model_copy(update=JsonView(texts).get_string_map("data"))


def _count_markers(content: Document) -> Counter[bytes]:
    from interlock.core.redaction.engine import compile_re2_pattern
    from interlock.core.redaction.markers import MARKER_PATTERN

    matches = compile_re2_pattern(MARKER_PATTERN).finditer(json.dumps(content).encode())
    return Counter(match.group() for match in matches)


def _iter_line_changes(change: FieldChange, *, trims_lines: bool = True) -> Iterator[FieldChange]:
    def trim_texts(old_text: str, new_text: str) -> tuple[str, str]:
        return _trim_equal_ends(old_text, new_text) if trims_lines else (old_text, new_text)

    if not isinstance(change.before, str) or not isinstance(change.after, str):
        return
    if "\n" not in change.before:
        yield FieldChange(change.path, *trim_texts(change.before, change.after))
        return
    old_lines = change.before.splitlines(keepends=True)
    new_lines = change.after.splitlines(keepends=True)
    for tag, old_start, old_end, new_start, new_end in SequenceMatcher(
        None, old_lines, new_lines
    ).get_opcodes():
        if tag != "equal":
            old_text = "".join(old_lines[old_start:old_end])
            new_text = "".join(new_lines[new_start:new_end])
            old_text, new_text = trim_texts(old_text, new_text)
            yield FieldChange((*change.path, f"[line {old_start + 1}]"), old_text or None, new_text or None)


def _trim_equal_ends(old_text: str, new_text: str) -> tuple[str, str]:
    """Shorten what two long lines have in common at their start and at their end."""
    start_length = _count_common_start(old_text, new_text)
    end_length = _count_common_start(old_text[start_length:][::-1], new_text[start_length:][::-1])

    def trim_text(text: str) -> str:
        if end_length > _CONTEXT_CHARACTERS:
            text = text[: _CONTEXT_CHARACTERS - end_length] + "..."
        if start_length > _CONTEXT_CHARACTERS:
            text = "..." + text[start_length - _CONTEXT_CHARACTERS :]
        return text

    return trim_text(old_text), trim_text(new_text)


def _count_common_start(first_text: str, second_text: str) -> int:
    return len(commonprefix([first_text, second_text]))  # noqa: RUF071 - these are no paths
