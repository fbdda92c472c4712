"""Words the first sentence of a review: what changes where."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from interlock.core.drafts.preview import ChangePreview, Difference, UnitEffect
from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import format_count, format_name_list, join_first_names
from interlock.tools.iac.drafts.preview.differences import is_input, remove_indexes
from interlock.tools.iac.drafts.preview.terraform_unknowns import CHANGED_INPUTS
from interlock.tools.iac.drafts.review.report import ReviewedUnit, is_guessed
from interlock.tools.iac.rendering.basis.environments import DEFAULT_ENVIRONMENT

_VERSION_KEY_PATTERN = re.compile(r"(?:^|\.)(?:version|tag|targetRevision|image|source)$")
_CONTAINER_PREFIX_PATTERN = re.compile(r"^spec\.[\w.]{1,60}\.containers\[[^\]]{1,63}\]\.")
_INPUT_NAMES = {"local": "the locals", "var": "the variables"}
_NEW_EMPTY_BLOCKS = (("count", None, "0"), ("for_each", None, "[]"))
_MAX_CLAUSES = 2
_MAX_ACTION_CHARS = 300
_MAX_VALUE_CHARS = 80


def summarize_change(
    preview: ChangePreview, units: Sequence[ReviewedUnit] = (), *, is_unjudged: bool = False
) -> str:
    """Each clause holds for every place that it names. A guessed unit is named only as a condition."""
    effects = [effect for effect in preview.effects if effect.differences]
    if not effects:
        return _describe_missing_effect(preview, is_unjudged=is_unjudged)
    effects = [effect for effect in effects if _select_main_differences(effect)] or effects
    known_effects = [effect for effect in effects if not is_guessed(effect, units)]
    groups = _group_alike_places(known_effects or effects)
    clauses = [_describe_group(group, is_known=bool(known_effects)) for group in groups[:_MAX_CLAUSES]]
    if other_effects := [effect for group in groups[_MAX_CLAUSES:] for effect in group]:
        clauses.append(f"it also changes {format_count(len(other_effects), 'other unit')}")
    if known_effects and len(known_effects) < len(effects):
        clauses.append("it also changes code that may not be deployed")
    sentence = "; ".join(clauses)
    remainder = ""
    if not preview.is_valid:
        remainder = "; another part does not render or is not valid"
    elif preview.gaps:
        remainder = "; it may change more than could be previewed"
    return f"{sentence[0].upper()}{sentence[1:]}{remainder}."


def _select_main_differences(effect: UnitEffect) -> list[Difference]:
    """Leave out what deploys nothing by itself, such as a new block without instances or an empty map that is filled."""
    differences = [entry for entry in effect.differences if not entry.is_side_effect]

    def is_empty(difference: Difference) -> bool:
        prefixes = (f"{difference.key}.", f"{difference.key}[")
        siblings = (other for other in differences if other.subject == difference.subject)
        if difference.after is None and difference.before in ("null", "{}", "[]"):
            return any(other.key.startswith(prefixes) for other in siblings)
        return difference.field_change in _NEW_EMPTY_BLOCKS and all(
            other.before is None for other in siblings
        )

    # The code of a new block repeats what its added instances say.
    added_blocks = {remove_indexes(entry.subject) for entry in differences if not entry.key and entry.after}
    new_blocks = {
        entry.subject
        for entry in differences
        if entry.key in ("count", "for_each")
        and entry.before is None
        and remove_indexes(entry.subject) in added_blocks
    }
    return [
        entry
        for entry in differences
        if not (is_input(entry.subject) or is_empty(entry))
        and not (entry.subject in new_blocks and entry.key and entry.before is None)
    ]


def _group_alike_places(effects: Sequence[UnitEffect]) -> list[list[UnitEffect]]:
    """Join the places in which the same fields change. Those that lose something come first."""
    effects_by_place = group_items(effects, _name_place)
    groups: dict[frozenset[tuple[str, str, bool]], list[UnitEffect]] = {}
    for own_effects in effects_by_place.values():
        differences = _collect_differences(own_effects)
        whole_subjects = {entry.subject for entry in differences if not entry.key}
        fields = frozenset(
            (entry.subject, entry.key, not entry.key and not entry.after)
            for entry in differences
            if not entry.key or entry.subject not in whole_subjects
        )
        groups.setdefault(fields, []).extend(own_effects)
    return [
        groups[fields]
        for fields in sorted(groups, key=lambda fields: not any(is_removed for *_, is_removed in fields))
    ]


def _collect_differences(effects: Sequence[UnitEffect]) -> list[Difference]:
    return [
        entry.drop_line_number()
        for effect in effects
        for entry in _select_main_differences(effect) or effect.differences
    ]


def _name_place(effect: UnitEffect) -> str:
    return effect.unit if effect.environment == DEFAULT_ENVIRONMENT else effect.environment


def _describe_group(effects: Sequence[UnitEffect], *, is_known: bool) -> str:
    all_differences = _collect_differences(effects)
    differences = [entry for entry in all_differences if entry.after != CHANGED_INPUTS]
    is_cut = any(effect.unlisted_count for effect in effects)
    actions = _describe_actions(differences, is_cut=is_cut)
    if len(actions) > _MAX_ACTION_CHARS:
        actions = _count_actions(differences, is_cut=is_cut)
    changed_subjects = {remove_indexes(entry.subject) for entry in differences}
    reached_subjects = (entry.subject for entry in all_differences if entry.after == CHANGED_INPUTS)
    if subjects := _list_distinct(subject for subject in reached_subjects if subject not in changed_subjects):
        actions = ", and ".join(filter(None, [actions, f"may change {format_name_list(subjects)}"]))
    if not is_known:
        folders = _list_distinct(effect.folder or effect.unit for effect in effects)
        return f"if {format_name_list(folders)} {'are' if folders[1:] else 'is'} deployed, this {actions}"
    places = _list_distinct(map(_name_place, effects))
    return f"this {actions}" if places == ["."] else f"in {format_name_list(places, 5)}, this {actions}"


def _describe_missing_effect(preview: ChangePreview, *, is_unjudged: bool) -> str:
    paths = format_name_list([file.path for file in preview.files])
    if not preview.is_valid:
        return f"After this change of {paths}, the code does not render or is not valid."
    if preview.gaps:
        change = f"the change of {paths}" if paths else "the change"
        return f"What {change} does could not be previewed."
    if any(effect.terraform and effect.terraform.actions for effect in preview.effects):
        return f"The change of {paths} alters no argument, but its plan is not empty."
    if is_unjudged:
        return f"The effect of the change of {paths} is unknown, because no rendered value shows it."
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
    if lead.key in ("count", "for_each") and not is_input(lead.subject) and _may_be_zero(lead):
        action += f", which may {'remove' if lead.after else 'add'} it"
    told_fields = {(edit.subject, edit.key) for edit in equal_edits}
    other_fields = {(edit.subject, edit.key) for edit in edits} - told_fields
    if not other_fields:
        return f"{action}, among other fields" if is_cut else action
    subjects = format_name_list(sorted({_INPUT_NAMES.get(subject, subject) for subject, _ in other_fields}))
    count = format_count(len(other_fields), "more field")
    return f"{action}, and changes {'at least ' if is_cut else ''}{count} in {subjects}"


def _may_be_zero(count: Difference) -> bool:
    """Return whether a resource gains or loses a `count` whose value is unknown."""
    return not (count.before and count.after) and not (count.before or count.after or "").isdecimal()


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
