"""Says for each repository which of values, history, previews and plans work.

Guarantee: "work" is said only of what was just done with the repository's own files, and the finding names that sample.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from interlock.agent.health import Health, State
from interlock.agent.setup.doctor.abilities import Ability
from interlock.agent.setup.doctor.plans import PlanProbe
from interlock.core.errors import InterlockError, NotServed
from interlock.core.formats.mappings import group_items
from interlock.core.process import sandbox_problem
from interlock.core.text.wording import join_first_names
from interlock.index.git import repository_of
from interlock.index.git.forge_links import find_local_clone
from interlock.tools.iac.drafts.preview.targets import TERRAFORM_DEPLOYERS, ChangedTree
from interlock.tools.iac.drafts.preview.terraform_runs import get_run_folder
from interlock.tools.iac.rendering.basis.model import Evaluation, Target
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.missing_inputs import select_missing_inputs
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.rendering.terraform.terragrunt import TerragruntUnit
from interlock.tools.iac.repositories.trees import Tree, iter_source_trees
from interlock.tools.knowledge.library import KnowledgeBase

_MAX_SAMPLES = 3
"""How many units of one deployer are tried, because a single unit can be broken by itself."""
_PREVIEW_SECONDS = 5
_SANDBOX_REMEDY = "see the check `sandbox`"


def check_repositories(library: KnowledgeBase, plan_probe: PlanProbe) -> Iterator[Health]:
    """Yield one finding for each repository. A plain folder of runbooks gets none."""
    for named in library.list_named_sources():
        source = named.source
        if source.remote:
            continue
        if source.holds_runbooks:
            if source.git or (source.path / ".git").exists():
                yield _summarize_abilities(named.name, [_probe_history(source.path)])
            continue
        try:
            trees = list(iter_source_trees(library, named))
        except NotServed as error:
            summary = f"values, history and previews fail ({error.message})"
            failure = Ability(summary, is_problem=True, remedy=error.hint or "")
            yield _summarize_abilities(named.name, [failure])
            continue
        for tree in trees:
            folder = source.path / tree.name.removeprefix(named.name).lstrip("/")
            if tree.source_paths or not named.list_nested_clones():
                abilities = [
                    *_probe_repository(tree, folder, plan_probe),
                    *_probe_upstream(library, tree, folder),
                ]
                yield _summarize_abilities(tree.name, abilities)
    for folder in plan_probe.list_unprobed_folders():
        yield _summarize_abilities(str(folder), [plan_probe.probe_folder(folder)])


def _summarize_abilities(name: str, abilities: Sequence[Ability]) -> Health:
    state: State = "warn" if any(ability.is_problem for ability in abilities) else "ok"
    detail = "; ".join(ability.summary for ability in abilities)
    remedies = dict.fromkeys(ability.remedy for ability in abilities if ability.remedy)
    return Health("repository", state, f"{name}: {detail}", "; ".join(remedies))


def _probe_repository(tree: Tree, folder: Path, plan_probe: PlanProbe) -> Iterator[Ability]:
    evaluator = tree.evaluator
    if evaluator.missing_paths:
        yield _describe_missing_paths(evaluator)
    samples = _choose_samples(evaluator)
    if not samples:
        yield Ability("values and previews are not tried: it has no chart, overlay, manifest or root module")
        yield _probe_history(folder)
        return
    yield _probe_values(evaluator, samples)
    yield _probe_history(folder)
    yield _probe_previews(evaluator, samples, plan_probe)
    if evaluator.terraform_targets:
        yield plan_probe.probe_folder(folder)


def _probe_upstream(library: KnowledgeBase, tree: Tree, folder: Path) -> Iterator[Ability]:
    setups = library.means.setups
    if setups is None or not setups.can_fetch:
        return
    clone = find_local_clone(folder)
    own_urls = [tree.source.source.label, clone.remote_url if clone else ""]
    if prefixes := setups.list_missing_prefixes(tree.evaluator.files, own_urls):
        yield Ability(
            f"packages from {join_first_names(prefixes)} are not fetched",
            remedy=f"add to upstream.prefixes: {', '.join(prefixes)}",
        )


def _describe_missing_paths(evaluator: Evaluator) -> Ability:
    """Name the submodules and links that the clone lacks. They are a problem only if a unit can read them."""
    names = join_first_names([f"{missing.path}: {missing.kind}" for missing in evaluator.missing_paths])
    readers = dict.fromkeys(
        _describe_target(target)
        for target in evaluator.top_targets
        if select_missing_inputs(evaluator.files, target, evaluator.missing_paths)
    )
    if not readers:
        return Ability(f"some paths are not read, and no unit names them ({names})")
    return Ability(
        f"results are incomplete for {join_first_names(list(readers))} ({names})",
        is_problem=True,
        remedy="share an excluded variable file; for a submodule, run `git submodule update --init`; with Helm, commit the files in place of the submodule or link",
    )


def _choose_samples(evaluator: Evaluator) -> list[Target]:
    """Return one unit of each deployer: one that can be evaluated, if there is one among the first few."""
    targets_by_deployer = group_items(evaluator.top_targets, lambda target: target.deployer)
    samples = []
    for targets in targets_by_deployer.values():
        candidates = sorted(targets, key=_rate_unit)[:_MAX_SAMPLES]
        working_targets = (
            target
            for target in candidates
            if _has_open_source(target) or _has_result(evaluator.evaluate_target(target))
        )
        samples.append(next(working_targets, targets[0]))
    return samples


def _has_open_source(target: Target) -> bool:
    return isinstance(target, TerragruntUnit) and bool(target.source_gap)


def _rate_unit(target: Target) -> tuple[bool, bool]:
    """Put first the Terragrunt units whose source or variables are open."""
    if not isinstance(target, TerragruntUnit):
        return True, True
    return not target.source_gap, not target.open_variables


def _has_result(evaluation: Evaluation) -> bool:
    return evaluation.is_complete or bool(evaluation.settings or evaluation.manifests or evaluation.children)


def _describe_target(target: Target) -> str:
    return f"{target.deployer} in {get_run_folder(target) or '.'}"


def _explain_failure(ability: str, target: Target, evaluation: Evaluation) -> Ability:
    reason = evaluation.notes[-1] if evaluation.notes else "it gave no result"
    if evaluation.is_unsupported:
        return Ability(f"{ability} are not supported for {_describe_target(target)} ({reason})")
    if evaluation.error:
        remedy = "correct that code, or add the files that it reads to the source"
    elif sandbox_problem():
        remedy = _SANDBOX_REMEDY
    else:
        remedy = "install the program that is named, or raise the limit"
    return Ability(
        f"{ability} fail for {_describe_target(target)} ({reason})", is_problem=True, remedy=remedy
    )


def _probe_values(evaluator: Evaluator, samples: Sequence[Target]) -> Ability:
    for target in samples:
        evaluation = evaluator.evaluate_target(target)
        if not _has_result(evaluation) and not _has_open_source(target):
            return _explain_failure("values", target, evaluation)
        has_unread_inputs = isinstance(evaluation, ModuleEvaluation) and evaluation.has_unread_inputs
        if has_unread_inputs or evaluation.gaps or not evaluation.is_complete:
            reason = next(iter(evaluation.gaps or evaluation.notes[-1:]), "a part was not computed")
            summary = f"values are incomplete for {_describe_target(target)} ({reason})"
            return Ability(summary, is_problem=isinstance(target, TerragruntUnit))
    tried = f"(tried: {', '.join(map(_describe_target, samples))})"
    units = (target for target in evaluator.terraform_targets if isinstance(target, TerragruntUnit))
    if names := sorted({f"${name}" for unit in units for name in unit.open_variables}):
        return Ability(
            f"values work unless they depend on {join_first_names(names)} {tried}",
            remedy="declare the variables that are no secrets in rendering.variables",
        )
    return Ability(f"values work {tried}")


def _probe_history(folder: Path) -> Ability:
    try:
        repository = repository_of(folder)
        if repository is None:
            return Ability("history is off: it is no Git clone", remedy="name a clone as the source")
        repository.read("log", "-1", "--format=%H", repository.commit)
    except InterlockError as error:
        remedy = _SANDBOX_REMEDY if sandbox_problem() else error.hint or "fetch the repository again"
        return Ability(f"history fails ({error.message})", is_problem=True, remedy=remedy)
    if (repository.common_dir / "shallow").exists():
        remedy = "run `git fetch --unshallow`; with Helm, raise historyMb of this entry in knowledge.git"
        return Ability("history is cut short: the clone is shallow", remedy=remedy)
    return Ability("history works")


def _probe_previews(evaluator: Evaluator, samples: Sequence[Target], plan_probe: PlanProbe) -> Ability:
    """Add an empty line to a file of each sample, and evaluate what that change affects."""
    paths = [min(target.paths) for target in samples if target.paths]
    changes = {path: evaluator.files[path] + b"\n" for path in paths if path in evaluator.files}
    changed_tree = ChangedTree(evaluator, changes, deadline=time.monotonic() + _PREVIEW_SECONDS)
    identities = {target.identity for target in samples}
    targets = [pair.after for pair in changed_tree.pairs if pair.after and pair.after.identity in identities]
    if not targets:
        return Ability("previews are not tried: a trial change affected no unit")
    for target in targets:
        evaluation = changed_tree.head.evaluate_target(target)
        if not _has_result(evaluation):
            return _explain_failure("previews", target, evaluation)
    if any(target.deployer in TERRAFORM_DEPLOYERS for target in targets) and plan_probe.runner_problem:
        return Ability(
            f"previews lack `terraform validate` ({plan_probe.runner_problem.message})",
            is_problem=True,
            remedy=plan_probe.runner_problem.hint or "",
        )
    return Ability("previews work (tried: a change of one line)")
