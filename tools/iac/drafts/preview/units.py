"""Works out what a change does to one target, and what stays unknown about it."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace

from interlock.core.assessment.model import ChangeFinding
from interlock.core.drafts.preview import Difference, TerraformCheck
from interlock.core.errors import NotFound
from interlock.core.formats.file_tree import Files
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.drafts.preview.comments import changes_only_prose
from interlock.tools.iac.drafts.preview.differences import (
    compare_evaluations,
    is_input,
    remove_indexes,
    select_unevaluated_code,
)
from interlock.tools.iac.drafts.preview.release_branches import compare_branches
from interlock.tools.iac.drafts.preview.release_moves import add_changed_namespaces
from interlock.tools.iac.drafts.preview.targets import (
    TERRAFORM_DEPLOYERS,
    ChangedTree,
    TargetPair,
    has_same_inputs,
)
from interlock.tools.iac.drafts.preview.terraform_counts import compare_resources
from interlock.tools.iac.drafts.preview.terraform_modules import ModuleComparison, select_instance_differences
from interlock.tools.iac.drafts.preview.terraform_providers import (
    describe_major_upgrades,
    describe_unplanned_providers,
)
from interlock.tools.iac.drafts.preview.terraform_unknowns import UnknownChanges, drop_repeated_inputs
from interlock.tools.iac.drafts.preview.unread_values import ProbedRelease, UnreadValue, iter_unread_values
from interlock.tools.iac.drafts.preview.unrendered_charts import (
    iter_changed_dependencies,
)
from interlock.tools.iac.drafts.preview.unrendered_sources import (
    describe_unread_variables,
    format_unrendered_note,
    iter_changed_deployers,
    iter_changed_modules,
    iter_changed_releases,
    iter_readers_of_changed_data,
    iter_users_of_changed_charts,
)
from interlock.tools.iac.rendering.basis.environments import find_environment_word, matches_environment
from interlock.tools.iac.rendering.basis.model import Certainty, Evaluation, Target
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.kubernetes.helm import REMOTE_CHART_NOTE, HelmRelease
from interlock.tools.iac.rendering.kubernetes.helm_schemas import has_wrong_value, is_schema_error
from interlock.tools.iac.rendering.kubernetes.helmfile import HelmfileEnvironment
from interlock.tools.iac.rendering.kubernetes.kustomize import Overlay
from interlock.tools.iac.rendering.kubernetes.kustomize_plugins import PLUGIN_SUBJECT_PREFIX
from interlock.tools.iac.rendering.kubernetes.remote_folders import RemoteFolder
from interlock.tools.iac.rendering.missing_inputs import select_missing_inputs
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.rendering.terraform.module_code import iter_moves
from interlock.tools.iac.rendering.terraform.named_files import is_path_spelled, list_named_documents
from interlock.tools.iac.rendering.terraform.roots import TerraformRoot
from interlock.tools.sources.upstream.packages import GitRequest

LATE_NOTE = "the time limit was reached"
_NO_MODULE_NOTE = "could not be computed: its Terragrunt source names no module in this repository"
_HIDDEN_FILE_GAP = "a changed file may be read into a value that is unknown before a plan"


@dataclass
class UnitComparison:
    """One target's evaluations. `key_uses` says for each changed Helm value whether the chart uses it.

    `terraform` is set when the preview is built.
    """

    pair: TargetPair
    before: Evaluation
    after: Evaluation
    differences: list[Difference] = field(default_factory=list)
    key_uses: dict[str, bool] = field(default_factory=dict)
    gap: str = ""
    error: str = ""
    unrendered_namespaces: set[str] = field(default_factory=set)
    """The namespaces that an overlay names which could not be rendered. It may reach others too."""
    moves: list[tuple[str, str]] = field(default_factory=list)
    """The source and the target of each `moved` block of the new Terraform code."""
    unread_values: list[UnreadValue] = field(default_factory=list)
    terraform: TerraformCheck | None = None
    gap_with_plan: str | None = None
    """The gap if a plan is made, which loads the modules and providers of the unchanged code."""
    tree: ChangedTree | None = field(default=None, repr=False)
    """The tree in which its target was evaluated."""

    @property
    def certainty(self) -> Certainty:
        """A plan needs a state, and the settings declare each state."""
        return "declared" if self.terraform and self.terraform.is_planned else self.pair.certainty

    @property
    def is_affected(self) -> bool:
        """Whether the change reaches it. A unit that only may read a changed file keeps its gap, but does not count."""
        if self.differences or self.error or (self.terraform and self.terraform.actions):
            return True
        return bool(self.gap) and not (self.gap == _HIDDEN_FILE_GAP and self._lacks_named_input())

    def _lacks_named_input(self) -> bool:
        if self.tree is None:
            return False
        files = self.tree.head.files
        return not any(is_path_spelled(files, self.pair.target, path) for path in self.pair.changed_paths)

    @property
    def label(self) -> str:
        return f"{self.pair.target.unit} in {self.pair.target.environment}"


def build_late_unit(pair: TargetPair) -> UnitComparison:
    return UnitComparison(pair, Evaluation(), Evaluation(), gap=LATE_NOTE)


def compare_unit(
    tree: ChangedTree,
    pair: TargetPair,
    code_differences: Sequence[Difference],
    followed_subjects: Collection[str] = (),
) -> UnitComparison:
    """`followed_subjects` are the objects of the unit for which other units show what they deploy."""
    before = evaluate_side(tree.base, pair.before)
    after = evaluate_side(tree.head, pair.after)
    if before.manifests and _lacks_chart(pair.after, after):
        after = _mark_missing_chart(after)
    if after.manifests and _lacks_chart(pair.before, before):
        before = _mark_missing_chart(before)
    if _loses_module(pair, after):
        after = replace(after, notes=(_NO_MODULE_NOTE,), is_complete=False, failure=NotFound)
    unit = UnitComparison(pair, before, after, tree=tree)
    unit.error = _find_new_error(pair, before, after)
    if unit.error:
        return unit
    branches = compare_branches(tree, pair, before, after)
    unit.before, unit.after = add_changed_namespaces(pair, branches.before, branches.after)
    is_terraform = pair.target.deployer in TERRAFORM_DEPLOYERS
    compare_sides = compare_resources if is_terraform else compare_evaluations
    unit.differences = compare_sides(unit.before, unit.after)
    unit.unrendered_namespaces = {
        *_list_unrendered_namespaces(pair.before, tree.base.files, before),
        *_list_unrendered_namespaces(pair.after, tree.head.files, after),
    }
    _report_incomplete_sides(unit)
    _drop_one_sided_releases(unit, followed_subjects)
    if is_terraform:
        _compare_terraform(tree, unit, code_differences)
        return unit
    if isinstance(pair.target, HelmfileEnvironment):
        unit.differences = [difference for difference in unit.differences if not is_input(difference.subject)]
        unit.gap = unit.gap or format_unrendered_note(iter_changed_releases(unit.differences, after))
    else:
        if isinstance(pair.target, HelmRelease | RemoteFolder):
            _select_helm_differences(unit, tree.head.files)
            unit.unread_values = _list_unread_values(tree, unit)
        unit.gap = unit.gap or _describe_unrendered_inputs(tree, unit, followed_subjects)
    unit.gap = unit.gap or branches.gap
    if unit.gap and _has_only_prose_edits(tree, pair):
        unit.gap = ""
    return unit


def drop_self_deployed_twins(units: Sequence[UnitComparison]) -> list[UnitComparison]:
    """A folder that holds its own Application is also listed by itself. Keep one unit if both show the same."""
    argo_units = [unit for unit in units if unit.pair.target.deployer == "argocd"]
    return [
        unit
        for unit in units
        if unit.pair.target.deployer not in ("kustomize", "manifests")
        or not any(_has_same_result(unit, argo_unit) for argo_unit in argo_units)
    ]


def _has_same_result(first: UnitComparison, second: UnitComparison) -> bool:
    return (
        first.pair.target.folder == second.pair.target.folder
        and first.pair.target.environment == second.pair.target.environment
        and first.pair.changed_paths == second.pair.changed_paths
        and first.after.manifests.keys() == second.after.manifests.keys()
        and (first.differences, first.gap, first.error) == (second.differences, second.gap, second.error)
    )


def iter_value_findings(units: Sequence[UnitComparison]) -> Iterator[ChangeFinding]:
    """Yield the unread values. A new key in a file that several releases get needs only one reader."""
    for unit in units:
        for value in unit.unread_values:
            readers = (
                other
                for other in units
                if isinstance(other.pair.after, HelmRelease)
                and value.path in other.pair.after.paths
                and other.pair.target.unit != unit.pair.target.unit
            )
            is_unread_by_all = all(
                value.key in {entry.key for entry in other.unread_values} for other in readers
            )
            if is_unread_by_all or not value.is_new:
                yield value.finding


def evaluate_side(evaluator: Evaluator, target: Target | None) -> Evaluation:
    """What a Terraform root reads from a missing submodule is unknown, and the rest of it can be compared."""
    if target is None:
        return Evaluation()
    evaluation = evaluator.evaluate_target(target)
    if evaluation.is_complete or not isinstance(target, TerraformRoot):
        return evaluation
    missing_paths = select_missing_inputs(evaluator.files, target, evaluator.missing_paths)
    if missing_paths and all(missing.commit for missing in missing_paths):
        return evaluator.get_rendering(target) or evaluation
    return evaluation


def _report_incomplete_sides(unit: UnitComparison) -> None:
    pair = unit.pair
    before = unit.before
    after = unit.after
    for evaluation in (before, after):
        if not evaluation.is_complete:
            notes = [note for note in evaluation.notes if note not in pair.target.notes]
            unit.gap = "; ".join(notes) or "not all inputs are known"
    if pair.before and pair.after and before.is_complete != after.is_complete:
        if before.error and not pair.before.is_remote:
            unit.gap += " (before the change)"
        # What only one side evaluated was not added or removed.
        unit.differences = [
            difference for difference in unit.differences if difference.before and difference.after
        ]
        if pair.before.is_remote or pair.after.is_remote:
            unit.gap = f"only the {'new' if after.is_complete else 'old'} version was rendered: {unit.gap}"


def _loses_module(pair: TargetPair, after: Evaluation) -> bool:
    had_module = pair.before is not None and pair.before.folder is not None
    is_local = isinstance(after, ModuleEvaluation) and after.is_complete and not after.remote_calls
    return had_module and is_local and pair.target.folder is None


def _lacks_chart(target: Target | None, evaluation: Evaluation) -> bool:
    is_release = isinstance(target, HelmRelease) and target.folder is None
    return is_release and evaluation.is_complete and not evaluation.chart_files


def _mark_missing_chart(evaluation: Evaluation) -> Evaluation:
    return replace(evaluation, notes=(evaluation.fetch_failure or REMOTE_CHART_NOTE,), is_complete=False)


def _find_new_error(pair: TargetPair, before: Evaluation, after: Evaluation) -> str:
    """Return the error that the change introduces, or ''."""
    if pair.before and _is_folder_gone(pair.before, pair.after):
        return f"{pair.before.folder} holds no manifests in this repository"
    if after.fault == "missing_package" and after.error != before.error:
        return after.error
    if before.error:  # Helm checks the schema first, so the old values have passed it
        return after.error if has_wrong_value(after.error) and not is_schema_error(before.error) else ""
    if after.fault:
        return after.error
    lacks_old_result = not (before.is_complete or before.settings)
    if pair.before is None or lacks_old_result or (pair.before.is_remote and not before.manifests):
        return ""  # nothing shows that it could be rendered here before
    return after.error


def _is_folder_gone(before: Target, after: Target | None) -> bool:
    """Without its folder, an unchanged source looks like another repository."""
    old_names = {name for name, _ in before.local_sources}
    if isinstance(after, RemoteFolder):
        return after.source_name in old_names and after.location.path == before.folder
    if isinstance(after, HelmRelease) and after.chart and isinstance(after.chart.request, GitRequest):
        return after.chart.request.url in old_names and after.chart.path == before.folder
    return False


def _list_unread_values(tree: ChangedTree, unit: UnitComparison) -> list[UnreadValue]:
    old_target = unit.pair.before
    new_target = unit.pair.after
    if (
        not isinstance(new_target, HelmRelease)
        or not unit.after.has_fetched_chart
        or new_target.unknown_inputs
    ):
        return []
    if old_target is None:
        return list(iter_unread_values(None, ProbedRelease(tree.head, new_target)))
    if not isinstance(old_target, HelmRelease) or not unit.before.chart_files:
        return []
    return list(
        iter_unread_values(ProbedRelease(tree.base, old_target), ProbedRelease(tree.head, new_target))
    )


def _drop_one_sided_releases(unit: UnitComparison, followed_subjects: Collection[str]) -> None:
    """The objects of a HelmRelease that only one side could render were not added or removed."""
    for side, other in ((unit.before, unit.after), (unit.after, unit.before)):
        other_names = {
            f"{entry.namespace}/{entry.name}": subject
            for subject, entry in other.manifests.items()
            if entry.kind == "HelmRelease"
        }
        for name, (_, release) in side.releases.items():
            other_target, other_release = other.releases.get(name, (None, Evaluation()))
            is_rendered_there = other_target and other_target.folder is not None and other_release.is_complete
            if name in other_names and release.manifests and not is_rendered_there:
                unit.differences = [
                    entry for entry in unit.differences if entry.subject not in release.manifests
                ]
                if other_names[name] not in followed_subjects:
                    unit.gap = unit.gap or format_unrendered_note([f"HelmRelease {name}"])


def _list_unrendered_namespaces(target: Target | None, files: Files, evaluation: Evaluation) -> set[str]:
    if not isinstance(target, Overlay) or evaluation.is_complete:
        return set()
    return target.list_named_namespaces(files)


def _compare_terraform(
    tree: ChangedTree, unit: UnitComparison, code_differences: Sequence[Difference]
) -> None:
    modules = ModuleComparison.from_evaluations(tree, unit.before, unit.after, unit.pair)
    if modules.before is not unit.before or modules.after is not unit.after:
        unit.before = modules.before
        unit.after = modules.after
        unit.differences = compare_resources(unit.before, unit.after)
        _report_incomplete_sides(unit)
    unit.moves = list(iter_moves(tree.head.files, unit.pair.after.paths if unit.pair.after else ()))
    if isinstance(unit.after, ModuleEvaluation):
        unit.moves += unit.after.moves
    unit.differences = select_instance_differences(unit.differences, unit.before, unit.after)
    _select_terraform_differences(unit, code_differences)
    subjects = modules.drop_known_calls(iter_changed_modules(unit.differences, unit.pair.target))
    unit.gap = unit.gap or format_unrendered_note(subjects) or _describe_loaded_files(tree.head.files, unit)
    unknown_changes = UnknownChanges(unit.before, unit.after)
    module_gap = modules.describe_gap()
    submodule_gap = "" if module_gap else _describe_reached_submodules(tree, unit, unknown_changes)
    source_gaps = dict.fromkeys((*unit.before.gaps, *unit.after.gaps))
    planned_gaps = (
        *source_gaps,
        unit.gap,
        submodule_gap,
        module_gap if modules.has_new_code else "",
        describe_unplanned_providers(unit.differences),
    )
    unit.gap_with_plan = "; ".join(filter(None, planned_gaps))
    _add_unknown_changes(unit, unknown_changes)
    gaps = (*source_gaps, unit.gap, submodule_gap, module_gap, describe_major_upgrades(unit.differences))
    unit.gap = "; ".join(filter(None, gaps))


def _add_unknown_changes(unit: UnitComparison, changes: UnknownChanges) -> None:
    """Add the edits that no value shows. With a plan, the gap of a file that only they show stays."""
    arguments = [difference for difference in unit.differences if not is_input(difference.subject)]
    inputs = [difference for difference in unit.differences if is_input(difference.subject)]
    edits = [*changes.list_file_differences(unit.differences), *changes.list_upgrade_differences()]
    if edits and not unit.differences:
        unit.gap_with_plan = unit.gap_with_plan or _HIDDEN_FILE_GAP
        unit.gap = "" if unit.gap == _HIDDEN_FILE_GAP else unit.gap
    if edits or unit.differences:
        readers = changes.list_input_differences([*arguments, *edits])
        # The fields of added resources can be too many to list, so they come after the edits.
        added_subjects = {entry.subject for entry in arguments if not entry.key and entry.after}
        leading_edits = sorted(
            [*arguments, *edits], key=lambda entry: bool(entry.key) and entry.subject in added_subjects
        )
        differences = [*leading_edits, *drop_repeated_inputs(inputs, arguments), *readers]
        unit.differences = changes.reword_hidden_entries(differences)


def _describe_reached_submodules(tree: ChangedTree, unit: UnitComparison, changes: UnknownChanges) -> str:
    submodules = [missing for missing in tree.head.missing_paths if missing.commit]
    if not submodules or unit.gap:
        return ""
    read_submodules = select_missing_inputs(tree.head.files, unit.pair.target, submodules)
    reached_submodules = changes.select_reached_paths(read_submodules, unit.differences)
    return "; ".join(f"not read: {missing}" for missing in reached_submodules)


def _describe_unrendered_inputs(
    tree: ChangedTree, unit: UnitComparison, followed_subjects: Collection[str]
) -> str:
    """Return the gap that changed files and objects leave where they feed something unrendered, or ''."""
    paths = frozenset(path for path in unit.pair.changed_paths if not _is_prose_edit(tree, path))
    subjects = [
        *iter_changed_dependencies(tree.base.files, tree.head.files, paths),
        *iter_changed_deployers(unit.differences, unit.before, unit.after, followed_subjects),
        *{
            entry.subject: None
            for entry in unit.differences
            if entry.subject.startswith(PLUGIN_SUBJECT_PREFIX)
        },
        *(name for name in iter_users_of_changed_charts(unit.after, paths) if name not in followed_subjects),
    ]
    if not subjects:
        readers = iter_readers_of_changed_data(tree.head, unit.pair.target, unit.before, unit.after)
        subjects += [name for name in readers if name not in followed_subjects]
    notes = (format_unrendered_note(subjects), describe_unread_variables(unit.after, subjects))
    return "; ".join(filter(None, notes)) or "; ".join(unit.after.gaps)


def _describe_loaded_files(files: Files, unit: UnitComparison) -> str:
    """Return the gap of the changed files whose text Terraform may use and no argument shows, or ''."""
    paths = list_named_documents(
        files, unit.pair.target, unit.pair.changed_paths, skips_text_reads=bool(unit.differences)
    )
    if paths:
        return f"the effect of {format_name_list(paths)}, which the code refers to"
    if not unit.differences and _can_hide_loaded_file(unit):
        return _HIDDEN_FILE_GAP
    return ""


def _has_only_prose_edits(tree: ChangedTree, pair: TargetPair) -> bool:
    """Look at the whole tree, because a parent can pass changed values to the target."""
    if not (pair.before and pair.after):
        return False
    edited_paths = (
        path for path in tree.changed_paths if tree.base.files.get(path) != tree.head.files.get(path)
    )
    return all(_is_prose_edit(tree, path) for path in (*pair.changed_paths, *edited_paths))


def _is_prose_edit(tree: ChangedTree, path: str) -> bool:
    return changes_only_prose(path, tree.base.files.get(path), tree.head.files.get(path))


def _select_terraform_differences(unit: UnitComparison, code_differences: Sequence[Difference]) -> None:
    """Put arguments first. A new variable that changes no argument is no effect."""
    code = select_unevaluated_code(code_differences, (*unit.before.settings, *unit.after.settings))
    removed_subjects = {
        difference.subject for difference in unit.differences if not difference.key and difference.before
    }
    code = [difference for difference in code if difference.subject not in removed_subjects]
    code_fields = {(difference.subject, difference.key.partition(" ")[0]) for difference in code}
    values = [
        difference
        for difference in unit.differences
        if (difference.subject, difference.key) not in code_fields
    ]
    arguments = [difference for difference in values if not is_input(difference.subject)]
    shared_inputs = _collect_inputs(unit.before) & _collect_inputs(unit.after)
    # A new local shows nowhere else if an unknown expression uses it, unless its own code is shown.
    used_names = {name for entry in code for name in re.findall(r"\blocal\.([\w-]+)", entry.after or "")}
    used_names -= {key for subject, key in code_fields if subject == "local"}
    inputs = [
        difference
        for difference in values
        if is_input(difference.subject)
        and (
            unit.pair.target.folder is None
            or get_top_key(difference.key) in used_names
            or _name_input(difference.subject, difference.key) in shared_inputs
        )
    ]
    unit.differences = arguments + code + inputs


def _can_hide_loaded_file(unit: UnitComparison) -> bool:
    """Return whether `file()` or the like may read a changed file. One named after another environment does not count."""
    target = unit.pair.target
    words = map(find_environment_word, unit.pair.changed_paths - target.paths)
    has_usual_name = find_environment_word(target.environment)
    is_candidate = any(
        not word or not has_usual_name or matches_environment(target.environment, [word]) for word in words
    )
    return is_candidate and not all(setting.is_known for setting in unit.after.settings)


def get_top_key(key: str) -> str:
    return re.split(r"[.\[ ]", key)[0]


def _collect_inputs(evaluation: Evaluation) -> set[tuple[str, str]]:
    return {_name_input(entry.subject, entry.key) for entry in evaluation.settings if is_input(entry.subject)}


def _name_input(subject: str, key: str) -> tuple[str, str]:
    """Return the module and the name of a variable or local."""
    return remove_indexes(subject).rpartition(".")[0], get_top_key(key)


def _select_helm_differences(unit: UnitComparison, files: Files) -> None:
    """Show objects where the chart was rendered, and otherwise values."""
    target = unit.pair.target
    sides = ((unit.pair.before, unit.before), (unit.pair.after, unit.after))
    is_changed = unit.differences or not has_same_inputs(unit.pair.before, unit.pair.after)
    for side, evaluation in sides:
        if is_changed and _lacks_chart(side, evaluation):
            unit.gap = ": ".join(filter(None, (REMOTE_CHART_NOTE, evaluation.fetch_failure)))
    if unit.gap and target.deployer != "flux":  # the values of a HelmRelease show in its own fields
        return
    keys = [
        difference.key.partition(" ")[0]
        for difference in unit.differences
        if is_input(difference.subject) and difference.after
    ]
    unit.differences = [difference for difference in unit.differences if not is_input(difference.subject)]
    if not keys or not unit.pair.before or unit.gap:
        return
    if unit.after.has_fetched_chart:  # `unread_values` judges these
        unit.key_uses = dict.fromkeys(keys, True)
        return
    templates = b" ".join(files.get(path, b"") for path in target.paths if "templates/" in path)
    documents = [manifest.document for manifest in unit.after.manifests.values()]
    old_keys = [setting.key for setting in unit.before.settings]
    known_text = f"{templates.decode(errors='replace')} {documents} {old_keys}"
    for key in keys:
        names = re.findall(r"[A-Za-z]\w*", re.sub(r"\[[^\]]*\]", "", key))
        unit.key_uses[key] = bool(unit.differences) and all(
            re.search(rf"{name}\b", known_text) for name in names
        )
