"""Says whether the workspaces of a repository can be planned.

Guarantee: "ready" is said only of a workspace whose trial plan succeeded, and every other workspace is named.
A trial uses neither the state nor the cloud, because those need the policy's permission.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from interlock.agent.setup.doctor.abilities import Ability
from interlock.agent.setup.doctor.plan_trials import PLAN_TRIALS, WAIT_SECONDS, TrialOutcome
from interlock.core.errors import BadInput, InterlockError
from interlock.tools.iac.terraform.planner.client import PlannerClient
from interlock.tools.iac.terraform.planner.health import inspect_planner
from interlock.tools.iac.terraform.planner.messages import PlannerHealth
from interlock.tools.iac.terraform.workspaces import Workspaces

_MAX_EXPLAINED_FAILURES = 3
_HELM_NAMES_REMARK = "with Helm, these are planner.providers and planner.moduleSources"
_UNFINISHED_REMEDY = "reload the health page, or run `interlock review --workspace NAME`"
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
    may_grant_network: bool
    audit_login: Callable[[str], None] = lambda _name: None
    _probed_names: set[str] = field(default_factory=set)

    @cached_property
    def _health(self) -> PlannerHealth | InterlockError | None:
        if self.workspaces is None:
            return None
        settings = self.workspaces.settings
        for name in filter(self.workspaces.has_network, settings.workspaces):
            self.audit_login(name)
        try:
            if settings.planner.url:
                return PlannerClient(settings, self.workspaces.environment).check_health()
            return inspect_planner(settings, self.workspaces.environment)
        except InterlockError as error:
            return error

    @cached_property
    def _deadline(self) -> float:
        return time.monotonic() + WAIT_SECONDS.get()

    @property
    def runner_problem(self) -> InterlockError | None:
        """Why Terraform cannot start, here or in the planner."""
        if isinstance(self._health, PlannerHealth):
            return (
                InterlockError(self._health.problem, hint=_PROGRAM_REMEDY) if self._health.problem else None
            )
        return self._health

    def list_unprobed_folders(self) -> list[Path]:
        """Return the folders of the workspaces that no knowledge source holds."""
        workspaces = self.workspaces.settings.workspaces if self.workspaces else {}
        paths = {settings.path for name, settings in workspaces.items() if name not in self._probed_names}
        return sorted(Path(path) for path in paths if path)

    def probe_folder(self, folder: Path) -> Ability:
        """Try the workspaces whose code is in this folder."""
        if self.workspaces is None:
            return Ability("plans are off in a replay")
        settings_by_name = {
            name: settings
            for name, settings in self.workspaces.settings.workspaces.items()
            if settings.path and Path(settings.path).resolve().is_relative_to(folder.resolve())
        }
        self._probed_names.update(settings_by_name)
        names = [name for name, settings in settings_by_name.items() if not settings.is_planned_by_pipeline]
        if not settings_by_name:
            return Ability("plans are off: no workspace has its code here", remedy=_SETUP_REMEDY)
        if not names:
            return Ability("plans come from your pipeline, which is not tried")
        if problem := self.runner_problem:
            return Ability(f"plans fail ({problem.message})", is_problem=True, remedy=problem.hint or "")
        assert isinstance(self._health, PlannerHealth)
        pipeline_names = [name for name in settings_by_name if name not in names]
        return self._probe_workspaces(self.workspaces, self._health, names, pipeline_names)

    def _probe_workspaces(
        self, workspaces: Workspaces, health: PlannerHealth, names: list[str], pipeline_names: list[str]
    ) -> Ability:
        if health.missing_providers:
            return Ability(
                f"plans fail ({health.missing_providers[0]}) where they use that provider",
                is_problem=True,
                remedy=_PROVIDER_REMEDY,
            )
        outcomes: dict[str, TrialOutcome] = {}
        for name in names:
            try:
                self._require_workspace_settings(workspaces, health, name)
            except InterlockError as error:
                outcomes[name] = TrialOutcome(error)
        trial_names = [name for name in names if name not in outcomes]
        setup = workspaces.settings.model_dump_json() + health.model_dump_json()
        outcomes |= PLAN_TRIALS.collect_outcomes(
            workspaces, trial_names, setup=setup, deadline=self._deadline
        )
        place = "in the planner" if workspaces.settings.planner.url else "here"
        ability = _summarize_trials(names, outcomes, pipeline_names=pipeline_names, place=place)
        if network_names := ", ".join(filter(workspaces.has_network, trial_names)):
            caveat = f"to plan {network_names}, the asker also needs the right `connect`, which is not tried"
            return replace(ability, summary=f"{ability.summary}; {caveat}")
        return ability

    def _require_workspace_settings(self, workspaces: Workspaces, health: PlannerHealth, name: str) -> None:
        if name not in health.workspaces:
            raise BadInput(
                "the planner does not know it", hint="give the planner the same section `terraform`"
            )
        if problems := health.workspaces[name]:
            raise BadInput(problems[0], hint=_IDENTITY_REMEDY)
        if workspaces.has_network(name) and not self.may_grant_network:
            raise BadInput(
                "nobody may plan with a network",
                hint="name a group in policy.access.connect (Helm: access.connect), or in a bundle: see `interlock manual guides/terraform-plans`",
            )


def _summarize_trials(
    names: list[str], outcomes: Mapping[str, TrialOutcome], *, pipeline_names: list[str], place: str
) -> Ability:
    errors_by_name = {name: outcome.error for name, outcome in outcomes.items() if outcome.error}
    sentences = []
    remedies = []
    for name, error in list(errors_by_name.items())[:_MAX_EXPLAINED_FAILURES]:
        sentences.append(f"plans of {name} fail ({error.message})")
        remedies.append(error.hint or f"check the settings of the workspace {name}")
    if other_failed_names := list(errors_by_name)[_MAX_EXPLAINED_FAILURES:]:
        sentences.append(f"plans of {', '.join(other_failed_names)} fail too")
    if ready_names := [name for name, outcome in outcomes.items() if outcome.is_success]:
        trial = f"opening the code and state, then `init` and a trial plan {place}, which uses neither state nor cloud"
        sentences.append(f"plans are ready for {', '.join(ready_names)} (tried: {trial})")
    unfinished_names = [name for name in names if name not in outcomes]
    untried_names_by_reason = {
        "the trial has not ended yet": unfinished_names,
        "they come from your pipeline": pipeline_names,
    }
    for name, outcome in outcomes.items():
        if outcome.untried_reason:
            untried_names_by_reason.setdefault(outcome.untried_reason, []).append(name)
    for reason, untried_names in untried_names_by_reason.items():
        if untried_names:
            sentences.append(f"plans of {', '.join(untried_names)} are not tried ({reason})")
    if unfinished_names or any(outcome.untried_reason for outcome in outcomes.values()):
        remedies.append(_UNFINISHED_REMEDY)
    if any("terraform.providers" in remedy for remedy in remedies):
        remedies.append(_HELM_NAMES_REMARK)
    remedy = "; ".join(dict.fromkeys(remedies))
    return Ability("; ".join(sentences), is_problem=bool(errors_by_name), remedy=remedy)
