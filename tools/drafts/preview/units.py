"""Works out what a change does to one target, and what stays unknown about it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from interlock.core.drafts.preview import Difference, TerraformCheck
from interlock.core.formats.file_tree import Files
from interlock.core.hcl.blocks import parse_hcl_file
from interlock.core.hcl.parser import read_node_text
from interlock.core.text.wording import format_name_list
from interlock.tools.drafts.preview.comments import changes_only_prose
from interlock.tools.drafts.preview.differences import compare_evaluations, is_input, select_unevaluated_code
from interlock.tools.drafts.preview.targets import TERRAFORM_DEPLOYERS, ChangedTree, TargetPair
from interlock.tools.drafts.preview.unrendered_branches import ReleaseInputs, describe_changed_branches
from interlock.tools.drafts.preview.unrendered_charts import (
    iter_changed_dependencies,
)
from interlock.tools.drafts.preview.unrendered_sources import (
    format_unrendered_note,
    iter_changed_deployers,
    iter_changed_modules,
    iter_changed_releases,
    iter_readers_of_changed_data,
    iter_users_of_changed_charts,
)
from interlock.tools.rendering.basis.environments import find_environment_word, matches_environment
from interlock.tools.rendering.basis.model import Evaluation, Target
from interlock.tools.rendering.kubernetes.helm import REMOTE_CHART_NOTE, HelmRelease
from interlock.tools.rendering.kubernetes.helmfile import HelmfileEnvironment
from interlock.tools.rendering.kubernetes.kustomize import Overlay
from interlock.tools.rendering.terraform.named_files import list_named_documents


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
    terraform: TerraformCheck | None = None

    @property
    def label(self) -> str:
        return f"{self.pair.target.unit} in {self.pair.target.environment}"


def compare_unit(
    tree: ChangedTree, pair: TargetPair, code_differences: Sequence[Difference]
) -> UnitComparison:
    before = tree.base.evaluate_target(pair.before) if pair.before else Evaluation()
    after = tree.head.evaluate_target(pair.after) if pair.after else Evaluation()
    unit = UnitComparison(pair, before, after)
    if after.error and pair.before and not before.error:
        unit.error = after.error
        return unit
    unit.differences = compare_evaluations(before, after)
    unit.unrendered_namespaces = {
        *_list_unrendered_namespaces(pair.before, tree.base.files, before),
        *_list_unrendered_namespaces(pair.after, tree.head.files, after),
    }
    for evaluation in (before, after):
        if not evaluation.is_complete:
            notes = [note for note in evaluation.notes if note not in pair.target.notes]
            unit.gap = "; ".join(notes) or "not all inputs are known"
    if pair.before and pair.after and before.is_complete != after.is_complete:
        # What only one side evaluated was not added or removed.
        unit.differences = [
            difference for difference in unit.differences if difference.before and difference.after
        ]
    _drop_one_sided_releases(unit)
    if pair.target.deployer in TERRAFORM_DEPLOYERS:
        unit.moves = list(_iter_moves(pair.after, tree.head.files))
        _select_terraform_differences(unit, code_differences)
        unit.gap = unit.gap or format_unrendered_note(iter_changed_modules(unit.differences, pair.target))
        unit.gap = unit.gap or _describe_loaded_files(tree.head.files, unit)
        return unit
    if isinstance(pair.target, HelmfileEnvironment):
        unit.differences = [difference for difference in unit.differences if not is_input(difference.subject)]
        unit.gap = unit.gap or format_unrendered_note(iter_changed_releases(unit.differences))
    else:
        if isinstance(pair.target, HelmRelease):
            _select_helm_differences(unit, tree.head.files)
        unit.gap = unit.gap or _describe_unrendered_inputs(tree, unit)
    unit.gap = unit.gap or "; ".join(filter(None, _iter_branch_gaps(tree, unit)))
    if unit.gap and _has_only_prose_edits(tree, pair):
        unit.gap = ""
    return unit


def _drop_one_sided_releases(unit: UnitComparison) -> None:
    """The objects of a HelmRelease that only one side could render were not added or removed."""
    for side, other in ((unit.before, unit.after), (unit.after, unit.before)):
        other_names = {
            f"{entry.namespace}/{entry.name}"
            for entry in other.manifests.values()
            if entry.kind == "HelmRelease"
        }
        for name, (_, release) in side.releases.items():
            other_target, other_release = other.releases.get(name, (None, Evaluation()))
            is_rendered_there = other_target and other_target.folder is not None and other_release.is_complete
            if name in other_names and release.manifests and not is_rendered_there:
                unit.differences = [
                    entry for entry in unit.differences if entry.subject not in release.manifests
                ]
                unit.gap = unit.gap or format_unrendered_note([f"HelmRelease {name}"])


def _iter_branch_gaps(tree: ChangedTree, unit: UnitComparison) -> Iterator[str]:
    """Look at the unit if it is a release, and at the releases that its Flux objects render."""
    old_releases = {**unit.before.releases, "": (unit.pair.before, unit.before)}
    new_releases = {**unit.after.releases, "": (unit.pair.after, unit.after)}
    for name, (target, evaluation) in new_releases.items():
        if isinstance(target, HelmRelease) and (evaluation.manifests or not name):
            old_target, old_evaluation = old_releases.get(name, (None, Evaluation()))
            old_inputs = ReleaseInputs(
                tree.base.files, old_target if old_evaluation.is_complete else None, old_evaluation
            )
            yield describe_changed_branches(old_inputs, ReleaseInputs(tree.head.files, target, evaluation))


def _list_unrendered_namespaces(target: Target | None, files: Files, evaluation: Evaluation) -> set[str]:
    if not isinstance(target, Overlay) or evaluation.is_complete:
        return set()
    return target.list_named_namespaces(files)


def _iter_moves(target: Target | None, files: Files) -> Iterator[tuple[str, str]]:
    for path in sorted(target.paths) if target else ():
        if not path.endswith((".tf", ".tofu")) or b"moved" not in files.get(path, b""):
            continue
        file = parse_hcl_file(files[path], path)
        for block in file.find_nested_blocks("moved") if file else ():
            addresses = {name: read_node_text(entry.expression) for name, entry in block.attributes.items()}
            if "from" in addresses and "to" in addresses:
                yield addresses["from"], addresses["to"]


def _describe_unrendered_inputs(tree: ChangedTree, unit: UnitComparison) -> str:
    """Return the gap that changed files and objects leave where they feed something unrendered, or ''."""
    paths = frozenset(path for path in unit.pair.changed_paths if not _is_prose_edit(tree, path))
    subjects = [
        *iter_changed_dependencies(tree.base.files, tree.head.files, paths),
        *iter_changed_deployers(unit.differences, unit.before, unit.after),
        *iter_users_of_changed_charts(unit.after, paths),
    ]
    if not subjects:
        subjects += iter_readers_of_changed_data(tree.head, unit.pair.target, unit.before, unit.after)
    return format_unrendered_note(subjects) or "; ".join(unit.after.gaps)


def _describe_loaded_files(files: Files, unit: UnitComparison) -> str:
    """Return the gap of the changed files whose text Terraform may use and no argument shows, or ''."""
    paths = list_named_documents(
        files, unit.pair.target, unit.pair.changed_paths, skips_text_reads=bool(unit.differences)
    )
    if paths:
        return f"the effect of {format_name_list(paths)}, which the code refers to"
    if not unit.differences and _can_hide_loaded_file(unit):
        return "a changed file may be read into a value that is unknown before a plan"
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
    code_fields = {(difference.subject, difference.key) for difference in code}
    values = [
        difference
        for difference in unit.differences
        if (difference.subject, difference.key) not in code_fields
    ]
    arguments = [difference for difference in values if not is_input(difference.subject)]
    shared_names = _list_input_names(unit.before) & _list_input_names(unit.after)
    inputs = [
        difference
        for difference in values
        if is_input(difference.subject)
        and (unit.pair.target.folder is None or get_top_key(difference.key) in shared_names)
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


def _list_input_names(evaluation: Evaluation) -> set[str]:
    return {get_top_key(setting.key) for setting in evaluation.settings if is_input(setting.subject)}


def _select_helm_differences(unit: UnitComparison, files: Files) -> None:
    """Show objects where the chart was rendered, and otherwise values."""
    target = unit.pair.target
    is_added_or_removed = not (unit.pair.before and unit.pair.after)
    if target.folder is None and (unit.differences or is_added_or_removed):
        unit.gap = REMOTE_CHART_NOTE
    if unit.gap:
        return
    keys = [
        difference.key.partition(" ")[0]
        for difference in unit.differences
        if is_input(difference.subject) and difference.after
    ]
    unit.differences = [difference for difference in unit.differences if not is_input(difference.subject)]
    if not keys or not unit.pair.before:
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
