"""Lists the differences of a change within the length of a chat message.

If they do not all fit, long values are shortened first. Then every step and environment keeps its most telling
lines, so that a long one cannot hide a later one. What is left out is counted.

The lines of a file are only counted, because nothing in a line says whether a secret is made from it.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from interlock.approvals.state.card import Card
from interlock.core.drafts.preview import ChangePreview, FileDiff, UnitEffect
from interlock.core.drafts.preview import Difference as RenderedDifference
from interlock.core.text.excerpts import shorten_middle
from interlock.core.text.wording import format_count, format_name_list
from interlock.surfaces.change_differences import (
    Difference,
    drop_repeated_names,
    parse_card_differences,
    remove_pod_path,
    reveal_spaces,
)

_VALUE_LENGTHS = (1_500, 500, 160)
_MAX_HEADING_LENGTH = 200
_MAX_GROUPS = 16
_OMISSION_LENGTH = 60
_ROUTINE_KEYS = ("metadata.labels", "metadata.annotations", "metadata.name", "metadata.ownerReferences")
_ROUTINE_PATHS = ("apiVersion", "kind", "Job")
_PROGRAM_PATH_PATTERN = re.compile(r"\]\.(?:image$|command\[|args\[)")
_VARIABLE_PART_PATTERN = re.compile(r"\d+")


@dataclass(frozen=True)
class _Group:
    """The differences of a step or an environment, or the files of a draft."""

    heading: str = ""
    differences: list[Difference] = field(default_factory=list)


def format_difference_lines(card: Card, *, max_length: int, only_programs: bool = False) -> list[str]:
    """Return the headings and the bullets, in `max_length` characters.

    With `only_programs`, fields other than images, commands and their arguments are only counted.
    """
    groups = _merge_last_groups(_group_draft(card.preview) if card.preview else _group_diff(card))
    heading_length = min(_MAX_HEADING_LENGTH, max_length // max(len(groups), 1) - _OMISSION_LENGTH)
    groups = [replace(group, heading=shorten_middle(group.heading, heading_length)) for group in groups]
    harmed_names = {_get_last_name(finding.subject) for finding in card.findings if finding.is_harm}
    positions = [
        (group_index, index)
        for group_index, index in _rank_differences(groups, harmed_names)
        if not only_programs or _PROGRAM_PATH_PATTERN.search(groups[group_index].differences[index].path)
    ]
    room = max_length - sum(len(group.heading) + _OMISSION_LENGTH for group in groups)
    bullets: dict[tuple[int, int], str] = {}
    for value_length in _VALUE_LENGTHS:
        bullets = _fill_room(groups, positions, room=room, value_length=value_length)
        if len(bullets) == len(positions):
            break
    lines = []
    for group_index, group in enumerate(groups):
        if group.heading:
            lines.append(group.heading)
        group_positions = [(group_index, index) for index in range(len(group.differences))]
        shown_bullets = [bullets[position] for position in group_positions if position in bullets]
        lines += shown_bullets
        if omitted_count := len(group_positions) - len(shown_bullets):
            lines.append(f"• and {omitted_count} more, which the full preview shows")
    return lines


def list_effect_differences(preview: ChangePreview) -> list[Difference]:
    """Return each rendered difference once, after the environments that have it."""
    return [
        Difference(f"{group.heading} {difference.line}")
        for group in _group_effects(preview)
        for difference in group.differences
    ]


def format_rendered_difference(rendered: RenderedDifference) -> str:
    return reveal_spaces(rendered.model_copy(update={"key": remove_pod_path(rendered.key)}).format_line())


def is_routine_key(key: str) -> bool:
    """Return whether a field usually changes along with others, as a chart's version label does."""
    return key in _ROUTINE_PATHS or key.removeprefix("spec.template.").startswith(_ROUTINE_KEYS)


def _fill_room(
    groups: Sequence[_Group], positions: Sequence[tuple[int, int]], *, room: int, value_length: int
) -> dict[tuple[int, int], str]:
    bullets = {}
    for group_index, index in positions:
        bullet = f"• {groups[group_index].differences[index].format_exactly(value_length)}"
        room -= len(bullet) + 1
        if room < 0:
            break
        bullets[group_index, index] = bullet
    return bullets


def _rank_differences(groups: Sequence[_Group], harmed_names: set[str]) -> list[tuple[int, int]]:
    """Order the positions of all differences, most telling first. The groups take turns."""
    ranks = []
    for group_index, group in enumerate(groups):
        count_by_pattern: Counter[str] = Counter()
        sort_keys = []
        for index, difference in enumerate(group.differences):
            pattern = _get_pattern(difference)
            is_harmed = not difference.path and _get_last_name(_get_subject(difference)) in harmed_names
            sort_keys.append((_is_routine(difference), count_by_pattern[pattern], not is_harmed, index))
            count_by_pattern[pattern] += 1
        ranks += [(turn, group_index, sort_key[-1]) for turn, sort_key in enumerate(sorted(sort_keys))]
    return [(group_index, index) for _, group_index, index in sorted(ranks)]


def _get_pattern(difference: Difference) -> str:
    """Return what a difference has in common with its repetitions in other objects or list entries."""
    return _VARIABLE_PART_PATTERN.sub("", difference.path or difference.name or difference.line)


def _get_subject(difference: Difference) -> str:
    return difference.line.partition(f" {difference.name}:")[0] if difference.name else ""


def _get_last_name(subject: str) -> str:
    return subject.replace("/", " ").rpartition(" ")[2] or "?"


def _is_routine(difference: Difference) -> bool:
    return is_routine_key(difference.path or difference.name)


def _group_diff(card: Card) -> list[_Group]:
    groups = [_Group()]
    for difference in parse_card_differences(card):
        if difference.line in card.steps:
            groups.append(_Group(difference.line))
        else:
            groups[-1].differences.append(difference)
    return [
        _Group(group.heading, drop_repeated_names(group.differences))
        for group in groups
        if group.heading or group.differences
    ]


def _group_draft(preview: ChangePreview) -> list[_Group]:
    files = [Difference(_describe_file(file)) for file in preview.files]
    return [*_group_effects(preview), _Group("Files, whose lines the page shows:", files)]


def _group_effects(preview: ChangePreview) -> list[_Group]:
    environments_by_difference: dict[Difference, dict[str, None]] = {}
    for effect in preview.effects:
        for difference in _list_unit_differences(effect):
            environments_by_difference.setdefault(difference, {})[effect.environment] = None
    groups: dict[tuple[str, ...], _Group] = {}
    for difference, environments in environments_by_difference.items():
        heading = f"{format_name_list([*environments], 8)}:"
        groups.setdefault(tuple(environments), _Group(heading)).differences.append(difference)
    return list(groups.values())


def _list_unit_differences(effect: UnitEffect) -> list[Difference]:
    differences = []
    for rendered in effect.differences:
        differences.append(
            Difference(format_rendered_difference(rendered), name=remove_pod_path(rendered.key))
        )
    other_lines = effect.model_copy(update={"differences": ()}).iter_lines()
    return [*(Difference(reveal_spaces(line)) for line in other_lines), *differences]


def _describe_file(file: FileDiff) -> str:
    count_by_sign = Counter(line[:1] for line in file.diff.split("\n"))
    counts = [
        f"{format_count(count_by_sign[sign], 'line')} {verb}"
        for sign, verb in (("-", "removed"), ("+", "added"))
        if count_by_sign[sign]
    ]
    description = f"{file.operation} {file.path}"
    return f"{description}: {', '.join(counts)}" if counts else description


def _merge_last_groups(groups: list[_Group]) -> list[_Group]:
    """Put the groups beyond the limit under one heading, because headings alone could fill the message."""
    if len(groups) <= _MAX_GROUPS:
        return groups
    last_groups = groups[_MAX_GROUPS - 1 :]
    differences = [
        Difference(f"{group.heading} {difference.line}", name=difference.name)
        for group in last_groups
        for difference in group.differences or [Difference("")]
    ]
    heading = f"{len(last_groups)} more environments and files:"
    return [*groups[: _MAX_GROUPS - 1], _Group(heading, differences)]
