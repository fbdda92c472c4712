"""Words the first sentence of a review: what changes where."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from interlock.core.drafts.preview import ChangePreview, Difference
from interlock.core.text.wording import format_count, format_name_list, join_first_names
from interlock.tools.drafts.preview.differences import is_input
from interlock.tools.rendering.basis.environments import DEFAULT_ENVIRONMENT

_VERSION_KEY_PATTERN = re.compile(r"(?:^|\.)(?:version|tag|targetRevision|image|source)$")
_CONTAINER_PREFIX_PATTERN = re.compile(r"^spec\.[\w.]{1,60}\.containers\[[^\]]{1,63}\]\.")
_INPUT_NAMES = {"local": "the locals", "var": "the variables"}
_MAX_ACTION_CHARS = 300
_MAX_VALUE_CHARS = 80


def summarize_change(preview: ChangePreview) -> str:
    effects = [effect for effect in preview.effects if effect.differences]
    if not effects:
        return _describe_missing_effect(preview)
    differences = [
        difference.drop_line_number()
        for effect in effects
        for difference in [entry for entry in effect.differences if not entry.is_side_effect]
        or effect.differences
    ]
    differences = [entry for entry in differences if not is_input(entry.subject)] or differences
    is_cut = any(effect.unlisted_count for effect in effects)
    places = _list_distinct(
        effect.unit if effect.environment == DEFAULT_ENVIRONMENT else effect.environment for effect in effects
    )
    actions = _describe_actions(differences, is_cut=is_cut)
    if len(actions) > _MAX_ACTION_CHARS:
        actions = _count_actions(differences, is_cut=is_cut)
    location = "" if places == ["."] else f"In {format_name_list(places, 5)}, "
    remainder = ""
    if not preview.is_valid:
        remainder = "; another part does not render or is not valid"
    elif preview.gaps:
        remainder = "; it may change more than could be previewed"
    return f"{location}{'this' if location else 'This'} {actions}{remainder}."


def _describe_missing_effect(preview: ChangePreview) -> str:
    paths = format_name_list([file.path for file in preview.files])
    if not preview.is_valid:
        return f"After this change of {paths}, the code does not render or is not valid."
    if preview.gaps:
        return f"What the change of {paths} does could not be previewed."
    if any(effect.terraform and effect.terraform.actions for effect in preview.effects):
        return f"The change of {paths} alters no argument, but its plan is not empty."
    return f"The change of {paths} alters nothing that is rendered." if paths else "No file changes."


def _describe_actions(differences: Sequence[Difference], *, is_cut: bool) -> str:
    removed_subjects = _list_distinct(
        entry.subject for entry in differences if not entry.key and entry.before
    )
    added_subjects = _list_distinct(entry.subject for entry in differences if not entry.key and entry.after)
    edits = [entry for entry in differences if entry.key and entry.subject not in added_subjects]
    actions = [
        removed_subjects and f"removes {format_name_list(removed_subjects)}",
        added_subjects and f"adds {format_name_list(added_subjects)}",
        edits and _describe_edits(edits, is_cut=is_cut),
    ]
    return ", and ".join(action for action in actions if isinstance(action, str))


def _count_actions(differences: Sequence[Difference], *, is_cut: bool) -> str:
    """Name one subject for each kind of action, and count the others."""
    subjects_by_verb: dict[str, list[str]] = {
        "removes": _list_distinct(entry.subject for entry in differences if not entry.key and entry.before),
        "adds": _list_distinct(entry.subject for entry in differences if not entry.key and entry.after),
    }
    edited_subjects = _list_distinct(entry.subject for entry in differences if entry.key)
    subjects_by_verb["changes"] = [name for name in edited_subjects if name not in subjects_by_verb["adds"]]
    actions = [f"{verb} {join_first_names(names, 1)}" for verb, names in subjects_by_verb.items() if names]
    return ", and ".join(actions) + (", at least" if is_cut else "")


def _describe_edits(edits: Sequence[Difference], *, is_cut: bool) -> str:
    """Spell out one edit, a new version if there is one, and count the others."""
    lead = next(
        (edit for edit in edits if edit.before and edit.after and _VERSION_KEY_PATTERN.search(edit.key)),
        edits[0],
    )
    namesakes = [edit for edit in edits if edit.key == lead.key and edit.subject == lead.subject]
    equal_edits = [edit for edit in edits if edit.field_change == lead.field_change]
    short_key = _CONTAINER_PREFIX_PATTERN.sub("", lead.key)
    field = f"{short_key} of {format_name_list(_list_distinct(edit.subject for edit in equal_edits))}"
    if lead.subject in _INPUT_NAMES:
        field = f"{lead.subject}.{lead.key}"
    has_several_values = any(edit.field_change != lead.field_change for edit in namesakes)
    action = f"changes {field}" if has_several_values else _describe_values(field, lead)
    told_fields = {(edit.subject, edit.key) for edit in equal_edits}
    other_fields = {(edit.subject, edit.key) for edit in edits} - told_fields
    if not other_fields:
        return f"{action}, among other fields" if is_cut else action
    subjects = format_name_list(sorted({_INPUT_NAMES.get(subject, subject) for subject, _ in other_fields}))
    count = format_count(len(other_fields), "more field")
    return f"{action}, and changes {'at least ' if is_cut else ''}{count} in {subjects}"


def _describe_values(field: str, edit: Difference) -> str:
    """Name the values only if they are short."""
    before, after = (
        text if text and len(text) <= _MAX_VALUE_CHARS else "" for text in (edit.before, edit.after)
    )
    if edit.before is None:
        return f"sets {field} to {after}" if after else f"sets {field}"
    if edit.after is None:
        return f"removes {field}"
    return (
        f"changes {field} from {before} to {after}"
        if before and after and before != after
        else f"changes {field}"
    )


def _list_distinct(names: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(names))
