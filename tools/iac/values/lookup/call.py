"""Answers one call of `iac_values`: the environments, a setting's values, or the differences."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Iterator, Sequence

from interlock.core.errors import UnknownName
from interlock.core.evidence.model import FileLocator
from interlock.core.text.wording import join_first_names
from interlock.tools.iac.rendering.basis.environments import find_environment_word, matches_environment
from interlock.tools.iac.rendering.basis.layers import get_leaf_name
from interlock.tools.iac.rendering.outside_inputs import describe_outside_inputs
from interlock.tools.iac.repositories.trees import Tree, iter_trees
from interlock.tools.iac.values.arguments import IacValuesArgs
from interlock.tools.iac.values.lookup.live import LiveReader
from interlock.tools.iac.values.lookup.rows import (
    build_row,
    group_copies,
    group_presence,
    iter_locators,
    summarize_notes,
)
from interlock.tools.iac.values.lookup.units import (
    Comparison,
    Unit,
    can_unit_match,
    drop_stand_ins,
    evaluate_units,
    iter_comparisons,
    list_units,
)
from interlock.tools.iac.values.lookup.words import Words, fold_text, split_compound_names
from interlock.tools.iac.values.report import ValuesReport, iter_report_lines, iter_row_lines
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.repositories import add_source_locators
from interlock.tools.tool import Context
from interlock.tools.typed_tool import TypedResult

_MAX_CHARS = 12_000
_MAX_NAMED_ENVIRONMENTS = 8


def look_up_values(args: IacValuesArgs, context: Context) -> TypedResult[ValuesReport]:
    library = require_knowledge_base(context)
    trees = list(iter_trees(library))
    lookup = _Lookup(args, trees)
    if args.setting or args.where or args.differences:
        lookup.compare_settings(LiveReader(context, args.live_cluster))
    else:
        lookup.list_environments()
    for tree in trees:
        if not (tree.source.source.path / ".git").exists():
            gaps = describe_outside_inputs(tree.evaluator.files, tree.source.source.inside)
            lookup.limits += [f"{tree.name}: {gap}" for gap in gaps]
    if not lookup.report.total:
        lookup.limits += _describe_unsearched_paths(trees)
    return TypedResult(
        kind="report",
        subject="",
        data=lookup.report,
        locators=add_source_locators(lookup.locators, (tree.source for tree in trees)),
        limits=(*dict.fromkeys(lookup.limits), *library.unread()),
        summary=f"{lookup.report.total} settings",
        says_none_found=not lookup.report.total,
    )


def _describe_unsearched_paths(trees: Sequence[Tree]) -> list[str]:
    """A unit or a setting that was not found may be in a submodule."""
    descriptions = [f"{tree.name}/{missing}" for tree in trees for missing in tree.evaluator.missing_paths]
    return [f"not searched: {join_first_names(descriptions)}"] if descriptions else []


def _list_contents(tree: Tree) -> list[bytes]:
    files = tree.evaluator.files
    return [f"{tree.name} {' '.join(files)}".encode(), *files.values()]


def _quote_words(words: Sequence[str]) -> str:
    return " or ".join(f"`{word}`" for word in words)


def _describe_environments(trees: Sequence[Tree]) -> str:
    """Name the usual and the shared ones first, because each of a chart's values files counts as one."""
    counts = Counter(target.environment for tree in trees for target in tree.evaluator.top_targets)
    ranked_names = sorted(counts, key=lambda name: (not find_environment_word(name), -counts[name]))
    names = ranked_names[:_MAX_NAMED_ENVIRONMENTS]
    rest = (
        f" and {len(counts) - len(names)} more; leave it out to see all" if len(counts) > len(names) else ""
    )
    return f"there are {', '.join(sorted(names)) or 'none'}{rest}"


class _Lookup:
    def __init__(self, args: IacValuesArgs, trees: Sequence[Tree]) -> None:
        self._args = args
        self._setting = Words(args.setting)
        self._where = Words(args.where)
        self._where_parts = Words(split_compound_names(args.where))
        self._trees = trees
        self._deadline = time.monotonic() + args.seconds
        matching_trees = [tree for tree in trees if self._can_tree_match(tree)]
        self._units = [
            unit for tree in matching_trees for unit in list_units(tree, args.environments, self._deadline)
        ]
        self.report = ValuesReport(mode="environments")
        self.locators: list[FileLocator] = []
        self.limits: list[str] = []
        names = {name for unit in self._units for name in unit.targets}
        names |= {target.environment for tree in trees for target in tree.evaluator.top_targets}
        for request in args.environments if matching_trees else ():
            if not any(matches_environment(name, [request]) for name in names):
                raise UnknownName("environment", request, names, fallback_hint=_describe_environments(trees))

    def list_environments(self) -> None:
        units = drop_stand_ins(self._units)
        self.report.unit_count = len(units)
        self.report.presence = group_presence(
            (f"{unit.tree.name} ({unit.deployer_label})", unit.targets, unit.name) for unit in units
        )
        parents = [
            unit
            for unit in units
            if any(target.can_have_children(unit.tree.evaluator.files) for target in unit.targets.values())
        ]
        evaluate_units(parents, self._deadline)
        self.limits += summarize_notes(parents, set())

    def compare_settings(self, live_reader: LiveReader) -> None:
        units = list(filter(self._can_unit_match, self._units))
        units = drop_stand_ins(units)
        units.sort(key=lambda unit: (not unit.is_deployed, not self._where.matches_text(unit.name)))
        self.report.mode = "values"
        if self._args.differences:
            self.report.mode = "differences"
            if not self._args.setting:
                self.report.presence = group_presence(self._iter_one_sided_units(units))
            units = [unit for unit in units if len(unit.targets) > 1]
        evaluate_units(units, self._deadline, self._setting)
        comparisons = [row for unit in units for row in iter_comparisons(unit, self._setting, self._where)]
        if not comparisons and self._args.where:  # the explanation looks for these words in every module
            evaluate_units(units, self._deadline)
        matched_count = len(comparisons)
        if self._args.differences:
            comparisons = self._select_differences(comparisons)
        groups = group_copies(sorted(comparisons, key=self._rank_comparison))
        self.report.unit_count = len(units)
        self.report.incomplete_count = sum(
            not all(evaluation.is_complete for evaluation in unit.evaluations.values()) for unit in units
        )
        self.report.total = len(groups)
        self._add_rows(groups[self._args.offset :], live_reader)
        self.limits += (
            summarize_notes(units, {comparison.unit for comparison in comparisons}) + live_reader.notes
        )
        if not matched_count:
            self.limits.append(self._explain_empty_result(units))
        if not groups and not self._args.differences:
            self.limits.append(
                "only the names of deployed settings were searched; iac_grep searches all text"
            )

    def _explain_empty_result(self, units: Sequence[Unit]) -> str:
        """Name the first step of the search that left nothing."""
        if not units:
            return f"no unit was evaluated: {self._explain_missing_units()}"
        settings = [
            setting for unit in units for result in unit.evaluations.values() for setting in result.settings
        ]
        names = list({f"{setting.subject}.{setting.key}" for setting in settings})
        if words := self._setting.list_unmatched_words(names):
            return f"no setting of the evaluated units has {_quote_words(words)} in its name"
        places = [f"{unit.label} {target.folder}" for unit in units for target in unit.targets.values()]
        values = list({str(setting.value) for setting in settings})
        if words := self._where.list_unmatched_words([*places, *names, *values]):
            return f"no evaluated unit, object or resource has {_quote_words(words)} in its name"
        return "no single setting matches all words of `setting` and `where`; use fewer words"

    def _explain_missing_units(self) -> str:
        texts = [content.decode(errors="replace") for tree in self._trees for content in _list_contents(tree)]
        words = self._setting.list_unmatched_words(texts) + self._where_parts.list_unmatched_words(texts)
        if words:
            return f"no file has {_quote_words(words)}"
        if not any(map(self._can_tree_match, self._trees)):
            return "no single repository has all the words; use fewer words"
        if not self._units:
            return "no chart, overlay, root or inventory was found; rendering.releases and rendering.roots can declare them"
        if self._args.differences and any(map(self._can_unit_match, self._units)):
            return "no unit with these words is deployed in two of the environments"
        scope = f" in {', '.join(self._args.environments)}" if self._args.environments else ""
        return f"no unit{scope} has all the words in its own files"

    def _can_unit_match(self, unit: Unit) -> bool:
        return any(can_unit_match(unit, self._setting, where) for where in (self._where, self._where_parts))

    def _can_tree_match(self, tree: Tree) -> bool:
        contents = _list_contents(tree)
        has_place = self._where.matches_files(contents) or self._where_parts.matches_files(contents)
        return has_place and (tree.evaluator.setup.has_prefixes or self._setting.matches_files(contents))

    def _rank_comparison(self, comparison: Comparison) -> tuple[bool, ...]:
        """Put exact names first, and what people wrote before what follows from it."""
        is_exact = any(
            words[-1] == fold_text(get_leaf_name(comparison.key)) for words in self._setting.alternatives
        )
        return (
            not comparison.unit.is_deployed,
            not any(setting.assignments for setting in comparison.settings.values()),
            not self._where.matches_text(f"{comparison.unit.name} {comparison.subject}"),
            not is_exact,
            self._args.differences and len(comparison.settings) < len(comparison.unit.targets),
            not self._setting.matches_text(comparison.key),
            comparison.subject not in ("var", "state values"),
            comparison.subject != "values",
        )

    def _iter_one_sided_units(self, units: Sequence[Unit]) -> Iterator[tuple[str, list[str], str]]:
        for unit in units:
            is_everywhere = all(
                any(matches_environment(name, [request]) for name in unit.targets)
                for request in self._args.environments
            )
            if unit.is_deployed and not is_everywhere and self._where.matches_text(unit.label):
                yield unit.tree.name, list(unit.targets), unit.name

    def _select_differences(self, comparisons: Sequence[Comparison]) -> list[Comparison]:
        differences = []
        one_sided_subjects: dict[tuple[str, tuple[str, ...], str], None] = {}
        unknown_count = 0
        for comparison in comparisons:
            unit = comparison.unit
            known_values = [
                json.dumps(setting.value) for setting in comparison.settings.values() if setting.is_known
            ]
            absences = {name for name in unit.targets if comparison.is_absent(name)}
            owners = unit.subject_environments[comparison.subject]
            if absences - owners:
                one_sided_subjects[unit.label, tuple(sorted(owners)), comparison.subject] = None
            if len(set(known_values)) > 1 or absences & owners:
                differences.append(comparison)
            elif len(known_values) + len(absences) < len(unit.targets):
                unknown_count += 1
        self.report.presence += group_presence(one_sided_subjects)
        if unknown_count:
            self.limits.append(f"{unknown_count} settings are unknown in an environment and may differ too")
        return differences

    def _add_rows(self, groups: Sequence[Sequence[Comparison]], live_reader: LiveReader) -> None:
        if self._args.offset:
            self.report.presence = []
        size = min(sum(map(len, iter_report_lines(self.report))), _MAX_CHARS // 2)
        for index, group in enumerate(groups):
            row = build_row(group)
            size += len(row.unit) + sum(map(len, iter_row_lines(row)))
            if size > _MAX_CHARS and index:
                self.limits.append(
                    f"{len(groups) - index} more settings: narrow the question, or use offset {self._args.offset + index}"
                )
                break
            if self._args.setting:
                row.live = live_reader.read_values(group)
            self.report.rows.append(row)
            self.locators += iter_locators(group[0])
