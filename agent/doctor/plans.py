"""Tries what a Terraform plan needs: the planner, the program, the providers, the code and the state.

It makes no plan, because a plan can take minutes and may need the policy's permission. So it says "ready", not "works".
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from interlock.agent.doctor.abilities import Ability
from interlock.core.errors import BadInput, InterlockError
from interlock.core.text.wording import format_count
from interlock.tools.terraform.code.requirements import find_missing_requirements
from interlock.tools.terraform.code.tree import build_module_tree
from interlock.tools.terraform.planner.client import PlannerClient
from interlock.tools.terraform.planner.health import inspect_planner
from interlock.tools.terraform.planner.messages import PlannerHealth
from interlock.tools.terraform.run.protected_code import require_code_matches_protected_ref
from interlock.tools.terraform.workspaces import Workspaces

_MAX_TRIED_WORKSPACES = 3
"""Each try downloads a whole state."""
_SETUP_REMEDY = "run `interlock init --terraform`; with Helm, set planner.enabled and planner.workspaces"
_PROGRAM_REMEDY = (
    "install the program of terraform.binary, and see the check `sandbox`; with Helm, set planner.binary"
)
_PROVIDER_REMEDY = (
    "list it in terraform.providers and run `interlock providers`; with Helm, in planner.providers"
)
_IDENTITY_REMEDY = (
    "give it the credentials or the file; with Helm, in planner.serviceAccountAnnotations or planner.extra"
)


@dataclass(frozen=True)
class PlanProbe:
    """The probes of one health check. The planner is asked once. `workspaces` is None in a replay."""

    workspaces: Workspaces | None
    has_policy_bundle: bool

    @cached_property
    def _health(self) -> PlannerHealth | InterlockError | None:
        if self.workspaces is None:
            return None
        settings = self.workspaces.settings
        try:
            if settings.planner.url:
                return PlannerClient(settings, self.workspaces.environment).check_health()
            return inspect_planner(settings, self.workspaces.environment)
        except InterlockError as error:
            return error

    @property
    def runner_problem(self) -> InterlockError | None:
        """Why Terraform cannot start, here or in the planner."""
        if isinstance(self._health, PlannerHealth):
            return (
                InterlockError(self._health.problem, hint=_PROGRAM_REMEDY) if self._health.problem else None
            )
        return self._health

    def probe_folder(self, folder: Path) -> Ability:
        """Try the first few workspaces whose code is in this folder."""
        if self.workspaces is None:
            return Ability("plans are off in a replay")
        settings_by_name = {
            name: settings
            for name, settings in self.workspaces.settings.workspaces.items()
            if settings.path and Path(settings.path).resolve().is_relative_to(folder.resolve())
        }
        names = [name for name, settings in settings_by_name.items() if not settings.is_planned_by_pipeline]
        if not settings_by_name:
            return Ability("plans are off: no workspace has its code here", remedy=_SETUP_REMEDY)
        if not names:
            return Ability("plans come from your pipeline, which is not tried")
        if problem := self.runner_problem:
            return Ability(f"plans fail ({problem.message})", is_problem=True, remedy=problem.hint or "")
        assert isinstance(self._health, PlannerHealth)
        return self._probe_workspaces(self.workspaces, self._health, names)

    def _probe_workspaces(self, workspaces: Workspaces, health: PlannerHealth, names: list[str]) -> Ability:
        if health.missing_providers:
            return Ability(
                f"plans fail ({health.missing_providers[0]})", is_problem=True, remedy=_PROVIDER_REMEDY
            )
        tried_names = names[:_MAX_TRIED_WORKSPACES]
        for name in names:
            try:
                self._require_workspace_settings(workspaces, health, name)
                if name in tried_names:
                    _require_workspace_inputs(workspaces, name)
            except InterlockError as error:
                remedy = error.hint or f"check the settings of the workspace {name}"
                return Ability(f"plans of {name} fail ({error.message})", is_problem=True, remedy=remedy)
        place = "in the planner" if workspaces.settings.planner.url else "here"
        inputs = f"the code and state of {', '.join(tried_names)} were read"
        if untried_count := len(names) - len(tried_names):
            inputs += f", but not those of {format_count(untried_count, 'other workspace')}"
        program = f"{health.program} {health.version} starts {place}"
        return Ability(f"plans are ready ({program}, and {inputs}; no plan was made)")

    def _require_workspace_settings(self, workspaces: Workspaces, health: PlannerHealth, name: str) -> None:
        if name not in health.workspaces:
            raise BadInput(
                "the planner does not know it", hint="give the planner the same section `terraform`"
            )
        if problems := health.workspaces[name]:
            raise BadInput(problems[0], hint=_IDENTITY_REMEDY)
        if workspaces.has_network(name) and not self.has_policy_bundle:
            raise BadInput(
                "nobody may plan with a network",
                hint="grant `connect` in a policy bundle: see docs/guides/terraform-plans.md",
            )


def _require_workspace_inputs(workspaces: Workspaces, name: str) -> None:
    if network := workspaces.settings.workspaces[name].network:
        local_copy = workspaces.load_local_files(name, with_modules=False)
        require_code_matches_protected_ref(local_copy.root, local_copy.job.inputs, network.refs)
    workspace = workspaces.open_workspace(name)
    if workspace.missing_state_reason:
        raise BadInput(workspace.missing_state_reason, hint="name its state in the workspace's `backend`")
    job = workspace.job
    module_tree = build_module_tree(job.inputs.files, job.code, job.inputs.links, job.variables)
    # A missing module is a gap of the plan, which the review reports.
    provider_tree = replace(module_tree, missing_modules=())
    if missing_providers := find_missing_requirements(provider_tree, workspaces.settings.providers):
        raise BadInput(str(missing_providers[0]), hint=_PROVIDER_REMEDY)
