"""Groups the lines of a preview, so that a reader sees each change once."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from interlock.core.formats.mappings import group_items

_NAME_PLACEHOLDER = "<name>"
_MIN_ALIKE_UNITS = 3
_MIN_SAVED_LINES = 3
"""Fewer repeated lines are easier to read in each environment than in a group of their own."""


@dataclass(frozen=True)
class EffectGroup:
    """Lines that hold for each of the units in each of the environments."""

    environments: tuple[str, ...]
    units: tuple[str, ...]
    deployer: str
    lines: tuple[str, ...]
    is_part: bool = False
    """Whether an earlier group has further lines for the same unit and environments."""

    @property
    def heading(self) -> str:
        places = f"{', '.join(self.environments)}: {', '.join(self.units)} ({self.deployer})"
        return f"{places}, in addition" if self.is_part else places


def merge_effect_groups(groups: Iterable[EffectGroup]) -> list[EffectGroup]:
    """Merge groups that each have one unit and one environment. Every line and every place stays."""
    groups_by_unit = group_items(groups, lambda group: (group.units, group.deployer))
    unit_groups = [
        group
        for own_groups in groups_by_unit.values()
        for group in _extract_shared_lines(_merge_environments(own_groups))
    ]
    return _merge_units(unit_groups)


def _merge_environments(groups: Sequence[EffectGroup]) -> list[EffectGroup]:
    environments: dict[tuple[str, ...], list[str]] = {}
    for group in groups:
        environments.setdefault(group.lines, []).extend(group.environments)
    return [
        replace(groups[0], environments=tuple(names), lines=lines) for lines, names in environments.items()
    ]


def _extract_shared_lines(groups: Sequence[EffectGroup]) -> Iterator[EffectGroup]:
    """Yield each line of one unit once, with the environments that have it. The widest groups come first."""
    environments_by_line: dict[str, tuple[str, ...]] = {}
    for group in groups:
        for line in dict.fromkeys(group.lines):
            environments_by_line[line] = (*environments_by_line.get(line, ()), *group.environments)
    saved_count = sum(len(set(group.lines)) for group in groups) - len(environments_by_line)
    names = [name for group in groups for name in group.environments]
    if saved_count < _MIN_SAVED_LINES or len(set(names)) < len(names):
        yield from groups
        return
    lines_by_environments: dict[tuple[str, ...], list[str]] = {}
    for line, environments in environments_by_line.items():
        lines_by_environments.setdefault(environments, []).append(line)
    told_names: set[str] = set()
    for environments in sorted(lines_by_environments, key=len, reverse=True):
        lines = tuple(lines_by_environments[environments])
        yield replace(
            groups[0], environments=environments, lines=lines, is_part=told_names.issuperset(environments)
        )
        told_names.update(environments)


def _merge_units(groups: Sequence[EffectGroup]) -> list[EffectGroup]:
    """Merge the units whose lines are equal, or differ only in the unit's own name."""
    alike_groups: dict[EffectGroup, list[EffectGroup]] = {}
    for group in groups:
        pattern = replace(group, units=(), lines=_hide_own_name(group))
        alike_groups.setdefault(pattern, []).append(group)
    merged_groups = []
    for pattern, members in alike_groups.items():
        units = tuple(unit for member in members for unit in member.units)
        if len({member.lines for member in members}) == 1:
            merged_groups.append(replace(members[0], units=units))
        elif len(members) >= _MIN_ALIKE_UNITS:
            merged_groups.append(replace(pattern, units=units))
        else:
            merged_groups += members
    return sorted(merged_groups, key=lambda group: group.is_part)


def _hide_own_name(group: EffectGroup) -> tuple[str, ...]:
    name = group.units[0].rpartition("/")[2]
    if not name[:1].isalnum() or any(_NAME_PLACEHOLDER in line for line in group.lines):
        return group.lines
    name_pattern = re.compile(rf"(?<![A-Za-z0-9]){re.escape(name)}(?![A-Za-z0-9])")
    return tuple(name_pattern.sub(_NAME_PLACEHOLDER, line) for line in group.lines)
