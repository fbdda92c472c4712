"""Builds the rows of a report from compared settings, within the size of one result."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Sequence

from pydantic import JsonValue

from interlock.core.evidence.model import FileLocator
from interlock.tools.iac.rendering.basis.layers import is_same_scalar
from interlock.tools.iac.rendering.basis.model import Assignment
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders
from interlock.tools.iac.repositories.trees import Tree
from interlock.tools.iac.values.lookup.units import Comparison, Unit
from interlock.tools.iac.values.report import EffectiveValue, Presence, SettingRow, SourceLine

_MAX_NAMES = 80
_MAX_INPUTS = 4


def group_copies(comparisons: Iterable[Comparison]) -> list[list[Comparison]]:
    """Group settings that only pass one value on, such as a variable and the arguments that read it."""
    groups: dict[object, list[Comparison]] = {}
    for comparison in comparisons:
        signature: list[object] = [comparison.unit.tree]
        for environment, setting in comparison.settings.items():
            if not setting.assignments or not setting.assignments[-1].line:
                signature.append(id(comparison))
                continue
            winner = setting.assignments[-1]
            source = next(
                (
                    line
                    for line in winner.inputs
                    if setting.is_known and is_same_scalar(line.value, setting.value)
                ),
                winner,
            )
            signature.append(
                (
                    environment,
                    source.path,
                    source.line,
                    source.key,
                    setting.is_known and str(setting.value).lower(),
                )
            )
        groups.setdefault(tuple(signature), []).append(comparison)
    return list(groups.values())


def build_row(group: Sequence[Comparison]) -> SettingRow:
    comparison, *copies = group
    unit = comparison.unit
    values: dict[str, EffectiveValue] = {}
    for environment in unit.evaluations:
        value = _build_value(comparison, environment)
        values.setdefault(value.model_dump_json(), value).environments.append(environment)
    other_units = [f"in {copy.unit.name}" for copy in copies if copy.unit is not unit]
    own_copies = [f"{copy.subject} {copy.key}" for copy in copies if copy.unit is unit]
    return SettingRow(
        unit=unit.label,
        subject=format_placeholders(comparison.subject),
        key=format_placeholders(comparison.key),
        values=list(values.values()),
        copies=[format_placeholders(name) for name in dict.fromkeys(other_units + own_copies)],
    )


def iter_locators(comparison: Comparison) -> Iterator[FileLocator]:
    tree = comparison.unit.tree
    assignments = [line for setting in comparison.settings.values() for line in reversed(setting.assignments)]
    for line in dict.fromkeys(
        [*assignments, *(source for assignment in assignments for source in assignment.inputs)]
    ):
        if path := tree.source_paths.get(line.path):
            yield tree.source.build_locator(path, line.line or 1, line.line or 1)


def group_presence(entries: Iterable[tuple[str, Iterable[str], str]]) -> list[Presence]:
    """Group names by their owner and their environments."""
    groups: dict[tuple[str, tuple[str, ...]], list[str]] = {}
    for owner, environments, name in entries:
        groups.setdefault((owner, tuple(sorted(environments))), []).append(format_placeholders(name))
    return [
        Presence(owner=owner, environments=list(environments), names=_shorten_names(names, _MAX_NAMES))
        for (owner, environments), names in groups.items()
    ]


def summarize_notes(units: Sequence[Unit], shown_units: set[Unit]) -> list[str]:
    """Return the failures of all units, and the assumptions behind the shown ones."""
    places_by_note: dict[str, list[str]] = {}
    for unit in sorted(units, key=lambda unit: unit not in shown_units):
        environments_by_note: dict[str, list[str]] = {}
        for environment, evaluation in unit.evaluations.items():
            if evaluation.fetch_failure and unit.tree.evaluator.setup.has_prefixes:
                environments_by_note.setdefault(
                    f"the chart was not read: {evaluation.fetch_failure}", []
                ).append(environment)
            if unit in shown_units or not shown_units or not evaluation.is_complete:
                for note in evaluation.notes:
                    environments_by_note.setdefault(note, []).append(environment)
        for note, environments in environments_by_note.items():
            suffix = "" if len(environments) == len(unit.evaluations) else f" in {' '.join(environments)}"
            places_by_note.setdefault(note, []).append(unit.name + suffix)
    notes = [
        format_placeholders(f"{', '.join(_shorten_names(places, 3))}: {note}")
        for note, places in places_by_note.items()
    ]
    if len(notes) > 10:
        return [
            *notes[:10],
            f"{len(notes) - 10} more notes on what was not evaluated; narrow the question to see them",
        ]
    return notes


def _shorten_names(names: list[str], max_count: int) -> list[str]:
    return names if len(names) <= max_count else [*names[:max_count], f"{len(names) - max_count} more"]


def _build_value(comparison: Comparison, environment: str) -> EffectiveValue:
    setting = comparison.settings.get(environment)
    if setting is None:
        return EffectiveValue(
            environments=[], state="not set" if comparison.is_absent(environment) else "not evaluated"
        )
    value = EffectiveValue(
        environments=[], state="known" if setting.is_known else "unknown", value=_show_unknowns(setting.value)
    )
    if setting.assignments:
        tree = comparison.unit.tree
        *overridden, winner = setting.assignments
        value.place = _build_source_line(tree, winner).place
        value.inputs = [_build_source_line(tree, line) for line in winner.inputs[:_MAX_INPUTS]]
        value.overrides = [_build_source_line(tree, line) for line in reversed(overridden)]
    return value


def _build_source_line(tree: Tree, assignment: Assignment) -> SourceLine:
    if assignment.path in tree.ignored_inputs:
        return SourceLine(place="a file that Git ignores", key=assignment.key, value="(not shown)")
    place = tree.source.qualify_path(tree.source_paths.get(assignment.path, assignment.path))
    if assignment.line:
        place += f":{assignment.line}"
    return SourceLine(place=place, key=assignment.key, value=_show_unknowns(assignment.value))


def _show_unknowns(value: JsonValue) -> JsonValue:
    shown_value: JsonValue = json.loads(format_placeholders(json.dumps(value)))
    return shown_value
