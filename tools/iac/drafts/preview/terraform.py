"""Finds the states of each changed root module, and gets their plans from the team and from our own runs.

Guarantee: a root counts as planned only if every configured state of it is.
That holds also if only its lock file changes, and for a state whose `folder` names no root. If no unit is known to
read a changed file, every plan of the commit adds its findings. With `pipeline` or `{commit}`, a missing plan is a
gap even if we could make our own. So is a workspace whose repository matches no source that the asker may read.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from posixpath import basename, dirname
from typing import TYPE_CHECKING

from interlock.core.assessment.model import ChangeFinding
from interlock.core.drafts.preview import PreviewWarning, TerraformCheck, UnitEffect
from interlock.core.errors import InterlockError
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files
from interlock.core.hcl.module_files import list_variable_files
from interlock.index.chunks import RedactText
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.preview.differences import get_block_address
from interlock.tools.iac.drafts.preview.inert_files import TERRAFORM_LOCK_NAME
from interlock.tools.iac.drafts.preview.targets import TERRAFORM_DEPLOYERS, ChangedTree
from interlock.tools.iac.drafts.preview.terraform_agreement import RenderedChange
from interlock.tools.iac.drafts.preview.terraform_pruning import is_pruned, widen_pair, widen_unit
from interlock.tools.iac.drafts.preview.terraform_runs import ChangedWorkspace, ChangeRunner, get_run_folder
from interlock.tools.iac.drafts.preview.terraform_states import (
    StateOutcome,
    merge_state_outcomes,
)
from interlock.tools.iac.drafts.preview.units import UnitComparison, build_late_unit, compare_unit
from interlock.tools.iac.rendering.basis.environments import DEFAULT_ENVIRONMENT, SHARED_NAMES
from interlock.tools.iac.rendering.basis.model import Evaluation, Target
from interlock.tools.iac.rendering.terraform.module import ModuleEvaluation
from interlock.tools.iac.rendering.terraform.named_files import DOCUMENT_SUFFIXES
from interlock.tools.iac.rendering.terraform.roots import TerraformRoot
from interlock.tools.iac.rendering.terraform.terragrunt import TerragruntUnit
from interlock.tools.iac.terraform.loaded_workspace import Permit
from interlock.tools.iac.terraform.state_places import StatePlace
from interlock.tools.iac.terraform.workspaces import Workspaces

if TYPE_CHECKING:
    from interlock.tools.iac.terraform.team_plans import TeamPlans

_ROOT_SUFFIXES = (".tf", ".tf.json", ".tofu", ".tofu.json", "terragrunt.hcl")
_UNKNOWN_ROOT = "a root that no `pipeline.folder` names"


@dataclass
class TerraformChecker:
    """Checks the roots of one change. `other_findings` are those of `check_other_states`."""

    tree: ChangedTree
    changes: Sequence[ChangedFile]
    workspaces: Workspaces
    permit: Permit
    redact: RedactText
    is_code_only: bool = False
    team_plans: TeamPlans | None = None
    has_time: Callable[[], bool] = lambda: True
    other_findings: list[ChangeFinding] = field(default_factory=list)
    _outcomes: dict[str, StateOutcome] = field(default_factory=dict)
    _harmless_names: set[str] = field(default_factory=set)
    """The states that were only searched for harms, and have no effect in the preview."""
    _code_problems: dict[tuple[str, Target], str] = field(default_factory=dict)

    @property
    def warnings(self) -> list[PreviewWarning]:
        replacements = (warning for outcome in self._outcomes.values() for warning in outcome.iter_warnings())
        return [*self._runner.iter_warnings(), *replacements]

    def check_unit(self, unit: UnitComparison) -> TerraformCheck:
        """Check the states that have the unit's variable files, and close the gaps that their plans answer."""
        if self.is_code_only and unit.pair.after and self._needs_downloads(unit):
            return TerraformCheck(notes=("not validated: it needs providers or modules",))
        target = unit.pair.before or unit.pair.target
        places = self._list_root_states(unit)
        names = [place.name for place in places if self._matches_target(place, target)]
        needs_names = len(names) > 1 or target.environment == DEFAULT_ENVIRONMENT
        shows_names = needs_names and self.team_plans is not None  # a card groups by the unit's environment
        outcomes = [
            StateOutcome(name, name if shows_names else unit.pair.target.environment) for name in names
        ]
        check = self._check_states(unit, outcomes, unit)
        if places and not names:
            key = "environment" if isinstance(target, TerragruntUnit) else "var_files"
            notes = (f"no plan: no workspace has the `{key}` of this environment", *check.notes)
            return check.model_copy(update={"notes": notes})
        if check.is_planned and all(outcome.has_team_plan for outcome in outcomes):
            unit.gap = ""
        elif check.is_planned and unit.gap_with_plan is not None:
            unit.gap = unit.gap_with_plan
        return check

    def check_other_states(self, all_units: Sequence[UnitComparison]) -> Iterator[UnitEffect]:
        """Check the states that no changed unit stands for. Call it after `check_unit`."""
        units = [unit for unit in all_units if unit.pair.target.deployer in TERRAFORM_DEPLOYERS]
        for unit in sorted(units, key=lambda unit: unit.terraform is None):
            for place in self._list_root_states(unit) if unit.terraform or self.team_plans else ():
                if place.name in self._outcomes or not self._can_read_change(place, unit):
                    continue
                pairs = (*self.tree.pairs, *self.tree.unchanged_pairs)
                roots = (pair.target for pair in pairs if pair.target.deployer in TERRAFORM_DEPLOYERS)
                is_rendered = any(self._matches_target(place, root) for root in roots)
                if unit.terraform and not is_rendered:
                    outcome = StateOutcome(place.name, place.name)
                    check = self._check_states(unit, [outcome], self._render_state(place, unit))
                    yield self._build_state_effect(place, unit.pair.target.unit, check)
                else:
                    yield from self._iter_unexpected_harms(place, unit.pair.target.unit)
        yield from self._check_untraced_states(all_units, changes_roots=bool(units))
        gaps: dict[tuple[str, str], UnitEffect] = {}
        for unit in units:
            target = unit.pair.target
            for name, problem in self._iter_unseen_states(unit, units):
                check = TerraformCheck(notes=(self.redact(f"no plan: {problem}"),))
                effect = UnitEffect(
                    environment=self.redact(name), unit=target.unit, deployer="terraform", terraform=check
                )
                gaps.setdefault((get_run_folder(target), name), effect)
        yield from gaps.values()

    def _iter_unseen_states(
        self, unit: UnitComparison, units: Sequence[UnitComparison]
    ) -> Iterator[tuple[str, str]]:
        """Yield the name and the fix of each state of a reviewed root that the settings misplace or omit."""
        if not self.team_plans or not unit.terraform:
            return
        from interlock.tools.iac.terraform.setup.survey import Survey
        from interlock.tools.iac.terraform.setup.workspaces import WorkspaceFinder

        target = unit.pair.target
        folder = get_run_folder(target)
        places = self._list_root_states(unit)
        for place in self._places:
            is_candidate = (
                place not in places and place.matches_folder(folder) and self._can_read_change(place, unit)
            )
            if is_candidate and (problem := self.team_plans.describe_unknown_repository(place)):
                yield place.name, problem
        if not places or not isinstance(target, TerraformRoot):
            return
        if unit.pair.changed_paths <= set(target.variable_files) - self._list_automatic_files(target):
            return
        unplanned_targets = (
            other.pair.target for other in units if other.terraform and not other.terraform.verdict
        )
        counted_names = {other.environment for other in unplanned_targets if get_run_folder(other) == folder}
        side = self.tree.head if unit.pair.after else self.tree.base
        finder = WorkspaceFinder(Survey(Path(), side.files), environment={}, warn=lambda _: None)
        workspaces = {place.name: self.workspaces.settings.workspaces[place.name] for place in places}
        for name, path in finder.iter_omitted_states(folder, workspaces):
            is_shared = name in SHARED_NAMES and path in target.variable_files
            if name not in counted_names and not is_shared:
                fix = f"add it to terraform.workspaces as `{name}`, or with its `backend` or `var_files`"
                yield name, f"{path} suggests a state that the settings omit: {fix}"

    def _check_untraced_states(
        self, units: Sequence[UnitComparison], *, changes_roots: bool
    ) -> Iterator[UnitEffect]:
        """Read the team's plans where our rendering cannot say whether the change reaches a state."""
        if not self.team_plans:
            return
        paths = {file.path for file in self.changes if not file.path.endswith(DOCUMENT_SUFFIXES)}
        lock_paths = {path for path in paths if basename(path) == TERRAFORM_LOCK_NAME}
        untraced_paths = paths.difference(lock_paths, *(unit.pair.changed_paths for unit in units))
        changes_terraform = changes_roots or bool(lock_paths)
        for place in self._places:
            is_own = place.matches_repository(self.team_plans.wanted.repository)
            has_new_lock = is_own and any(place.matches_folder(dirname(path)) for path in lock_paths)
            is_open = place.name not in self._outcomes or (
                has_new_lock and place.name in self._harmless_names
            )
            if not is_open or (place.repository and not is_own):
                continue
            if has_new_lock:
                yield self._require_team_plan(place, "a new lock file needs your pipeline's plan")
            elif changes_terraform and self._lacks_root(place, units):
                setting = f"`path` or `pipeline.folder` of the workspace {place.name}"
                yield self._require_team_plan(place, f"{setting} names no root: correct it")
            elif untraced_paths or (changes_terraform and not is_own):
                yield from self._iter_unexpected_harms(place, _name_root(place))

    def _lacks_root(self, place: StatePlace, units: Sequence[UnitComparison]) -> bool:
        """Return whether the folder of a pipeline's workspace is unset, misspelled or only a child module."""
        settings = self.workspaces.settings.workspaces[place.name]
        if not self.team_plans or not (settings.has_commit_plans or (settings.posted_by and settings.path)):
            return False
        if place.folder is None:
            return True

        def is_code_of_folder(path: str) -> bool:
            return dirname(path) == place.folder and path.endswith(_ROOT_SUFFIXES)

        sides = (self.tree.base, self.tree.head)
        paths = [path for side in sides for path in list_folder_files(side.files, place.folder)]
        if not any(map(is_code_of_folder, paths)):
            return bool(paths) or not self.team_plans.has_target_folder(place.folder)
        roots = [unit.pair.target for unit in units if isinstance(unit.pair.target, TerraformRoot)]
        callers = {root.folder for root in roots if any(map(is_code_of_folder, root.paths))}
        return bool(callers) and place.folder not in callers

    def _require_team_plan(self, place: StatePlace, problem: str) -> UnitEffect:
        outcome = StateOutcome(place.name, place.name)
        self._read_team_plans(outcome)
        check = self._merge_outcomes(TerraformCheck(notes=(problem,)), [outcome])
        return self._build_state_effect(place, _name_root(place), check)

    def _iter_unexpected_harms(self, place: StatePlace, unit_name: str) -> Iterator[UnitEffect]:
        """Use the team's plan of a state that needs none, if it has findings or cannot be read."""
        settings = self.workspaces.settings.workspaces[place.name] if self.team_plans else None
        if not settings or not (settings.has_commit_plans or settings.posted_by):
            return
        outcome = StateOutcome(place.name, place.name)
        self._read_team_plans(outcome)
        if outcome.findings or outcome.has_failed_route:
            check = self._merge_outcomes(TerraformCheck(), [outcome])
            yield self._build_state_effect(place, unit_name, check)
        else:
            self._harmless_names.add(place.name)

    def _build_state_effect(self, place: StatePlace, unit_name: str, check: TerraformCheck) -> UnitEffect:
        self.other_findings += check.findings
        return UnitEffect(environment=place.name, unit=unit_name, deployer="terraform", terraform=check)

    def _render_state(self, place: StatePlace, unit: UnitComparison) -> UnitComparison:
        """Render a root again with the variable files of a state that has no unit, to compare the team's plan."""

        def replace_variable_files(target: Target | None, files: Files) -> Target | None:
            if not isinstance(target, TerraformRoot):
                return target
            folder = get_run_folder(target)
            own_paths = (join_repository_path(folder, path) for path in place.var_files)
            paths = (*list_variable_files(files, folder), *(path for path in own_paths if path in files))
            return replace(target, variable_files=paths, paths=target.paths.union(paths))

        if not self.team_plans:
            return unit
        before = replace_variable_files(unit.pair.before, self.tree.base.files)
        after = replace_variable_files(unit.pair.after, self.tree.head.files)
        return compare_unit(self.tree, widen_pair(replace(unit.pair, before=before, after=after)), ())

    def _needs_downloads(self, unit: UnitComparison) -> bool:
        return _has_downloads(unit.after) or _has_downloads(self._widen_unit(unit).after)

    def _widen_unit(self, unit: UnitComparison) -> UnitComparison:
        return (
            build_late_unit(unit.pair) if is_pruned(unit.pair) and not self.has_time() else widen_unit(unit)
        )

    def _check_states(
        self, unit: UnitComparison, outcomes: Sequence[StateOutcome], rendering: UnitComparison
    ) -> TerraformCheck:
        """Plan beside the team too, because the author of a change can shape the team's plan.

        `rendering` is the unit with the variable files of these states.
        """
        validation = None
        target = unit.pair.after
        if outcomes:  # a plan has every module
            unit = self._widen_unit(unit)
            rendering = self._widen_unit(rendering)
        for outcome in outcomes:
            change = RenderedChange(
                rendering.before,
                rendering.after,
                moves=rendering.moves,
                can_override_defaults=len(outcomes) > 1 or self._has_unrendered_variables(outcome.name),
            )
            is_permitted = self._read_team_plans(outcome, change)
            if is_permitted and target and (changed := self._open_workspace(unit, outcome)):
                validation = validation or self._runner.validate_root(target, changed)
                if validation.is_valid:
                    self._runner.plan_state(changed.workspace, unit, outcome)
        if validation is None and target and self.has_time():
            validation = self._runner.validate_root(target, None)
        return self._merge_outcomes(validation or TerraformCheck(), outcomes)

    def _has_unrendered_variables(self, name: str) -> bool:
        settings = self.workspaces.settings.workspaces[name]
        has_hcp_variables = bool(settings.pipeline and settings.pipeline.hcp_runs)
        return has_hcp_variables or any(key.startswith("TF_VAR_") for key in settings.environment)

    def _merge_outcomes(self, validation: TerraformCheck, outcomes: Sequence[StateOutcome]) -> TerraformCheck:
        check = merge_state_outcomes(validation, outcomes)
        notes = tuple(map(self.redact, check.notes))
        team_problems = tuple(map(self.redact, check.team_problems))
        return check.model_copy(update={"notes": notes, "team_problems": team_problems})

    def _read_team_plans(self, outcome: StateOutcome, change: RenderedChange | None = None) -> bool:
        """Return whether the asker may read the workspace."""
        self._outcomes[outcome.name] = outcome
        try:
            self.permit(outcome.name)
        except InterlockError as error:
            outcome.own_problem = error.message
            return False
        if self.team_plans and self.team_plans.wanted.commit:
            outcome.add_team_plans(self.team_plans, change or RenderedChange())
        return True

    def _open_workspace(self, unit: UnitComparison, outcome: StateOutcome) -> ChangedWorkspace | None:
        outcome.own_problem = self._find_code_problem(outcome.name, unit)
        if not self.has_time():
            outcome.own_problem = f"the time limit was reached before {outcome.name}"
        if outcome.own_problem:
            return None
        try:
            changed = self._runner.open_workspace(outcome.name, unit)
        except InterlockError as error:
            outcome.own_problem = error.message
            return None
        is_stateless = not changed.workspace.job.state_digest
        return None if outcome.has_team_plan and is_stateless else changed

    def _list_root_states(self, unit: UnitComparison) -> list[StatePlace]:
        """A clone is one of this repository if it has its address or its code."""
        folder = get_run_folder(unit.pair.target)
        places = [place for place in self._places if place.matches_folder(folder)]
        repositories = [self.team_plans.wanted.repository] if self.team_plans else []
        for place in places:
            is_known = any(map(place.matches_repository, repositories))
            if not is_known and not self._find_code_problem(place.name, unit):
                repositories.append(place.repository)
        return [
            place
            for place in places
            if any(map(place.matches_repository, repositories)) or self._may_be_copy(place, folder)
        ]

    def _may_be_copy(self, place: StatePlace, folder: str) -> bool:
        """Without an address, other code may only be older code. Then the longest matching folder decides."""
        if not place.repository.startswith("/"):
            return False
        if place.folder == folder:
            return True
        folders = filter(place.matches_folder, set(map(dirname, self.tree.base.files)))
        return bool(folder) and folder == max(folders, key=len, default="")

    def _find_code_problem(self, name: str, unit: UnitComparison) -> str:
        settings = self.workspaces.settings.workspaces.get(name)
        if not settings or not settings.path:
            return f"only your pipeline plans {name}"
        key = (name, unit.pair.target)
        if key not in self._code_problems:
            try:
                is_same = self._runner.has_same_code(name, unit)
                self._code_problems[key] = (
                    "" if is_same else f"the clone of {name} has other code: update it or the branch"
                )
            except InterlockError as error:
                self._code_problems[key] = error.message
        return self._code_problems[key]

    def _matches_target(self, place: StatePlace, target: Target) -> bool:
        if not place.matches_folder(get_run_folder(target)):
            return False
        if isinstance(target, TerragruntUnit) and target.choosing_variables:
            own_variables = self.workspaces.settings.workspaces[place.name].environment
            variables = dict(target.variables)
            is_chosen = all(
                own_variables.get(name) == variables.get(name) for name in target.choosing_variables
            )
            return is_chosen or target.environment in place.environment_names
        if not isinstance(target, TerraformRoot) or target.environment in place.environment_names:
            return True
        automatic_paths = self._list_automatic_files(target)
        return (
            _resolve_variable_files(place, target) - automatic_paths
            == set(target.variable_files) - automatic_paths
        )

    def _can_read_change(self, place: StatePlace, unit: UnitComparison) -> bool:
        """Return False if only the variable files of another state change."""
        target = unit.pair.target
        if not isinstance(target, TerraformRoot) or place.environment_names:
            return True
        own_paths = _resolve_variable_files(place, target) | self._list_automatic_files(target)
        foreign_paths = set(target.variable_files) - own_paths
        return bool(unit.pair.changed_paths - foreign_paths)

    def _list_automatic_files(self, target: Target) -> set[str]:
        sides = (self.tree.base, self.tree.head)
        return {path for side in sides for path in list_variable_files(side.files, get_run_folder(target))}

    @cached_property
    def _places(self) -> list[StatePlace]:
        return self.workspaces.list_state_places()

    @cached_property
    def _runner(self) -> ChangeRunner:
        return ChangeRunner(
            self.tree,
            self.changes,
            self.workspaces,
            self.permit,
            self.redact,
            is_review=self.team_plans is not None,
            is_committed=bool(self.team_plans and self.team_plans.wanted.commit),
        )


def _name_root(place: StatePlace) -> str:
    return _UNKNOWN_ROOT if place.folder is None else place.folder or "."


def _resolve_variable_files(place: StatePlace, target: Target) -> set[str]:
    return {join_repository_path(get_run_folder(target), path) for path in place.var_files}


def _has_downloads(evaluation: Evaluation) -> bool:
    """Return whether the code has a remote module, or a resource that is not built into Terraform."""
    if isinstance(evaluation, ModuleEvaluation) and evaluation.remote_calls:
        return True
    addresses = map(get_block_address, {setting.subject for setting in evaluation.settings})
    kinds = {address.removeprefix("data.").partition(".")[0] for address in addresses}
    return not kinds <= {"var", "local", "module", "output", "terraform_data", "terraform_remote_state"}
