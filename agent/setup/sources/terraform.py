"""The data source for Terraform workspaces.

The policy allows or denies each workspace by name. The `readers` and `exclude` of the knowledge sources that hold
a workspace's code apply too.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial

from pydantic import BaseModel, JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck, QuestionScope
from interlock.agent.access.source_contract.source import Source
from interlock.agent.access.source_contract.trial_reads import check_with_reads
from interlock.agent.health import Health
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings
from interlock.tools.iac.terraform.code_limits import READ_PREFIX, CodeLimits
from interlock.tools.iac.terraform.pipeline.model import Pipelines
from interlock.tools.iac.terraform.settings import (
    TerraformSettings,
    WorkspaceSettings,
    collect_terraform_secrets,
)
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.registry import ToolRunner

_ORIGIN_LABEL_TEMPLATE = "terraform:{}"


class TerraformSource(Source):
    """The source for the workspaces in `terraform.workspaces`. It has no workspaces during a replay."""

    name = "terraform"
    systems = frozenset({"terraform"})
    prefix = READ_PREFIX

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the credentials of the plans that run with network access."""
        return collect_terraform_secrets(settings.get_section(TerraformSettings), environment)

    def open_backends(self) -> Iterable[object]:
        """Return one backend that holds all workspaces, or none during a replay."""
        from interlock.agent.access.backends.wiring import open_terraform_workspaces

        runtime = self.runtime
        if runtime.replay:
            return []
        workspaces = open_terraform_workspaces(runtime.settings, runtime.environment, runtime.store)
        return [
            replace(workspaces, map_code_limits=self._map_code_limits, find_pipelines=self._find_pipelines)
        ]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        workspaces = self.runtime.settings.get_section(TerraformSettings).workspaces
        has_pipelines = any(workspace.pipeline for workspace in workspaces.values())
        checks: dict[str, HealthCheck] = {"pipelines": self._check_pipelines} if has_pipelines else {}
        saved_plan_checks = [
            partial(self._check_saved_plan, name) for name, workspace in workspaces.items() if workspace.plan
        ]
        if saved_plan_checks and not self.runtime.replay:
            checks["saved plans"] = lambda: map(check_with_reads, saved_plan_checks)
        return checks

    def _check_saved_plan(self, name: str) -> Health:
        try:
            self.runtime.calls(self.runtime.principal, "").call_tool("terraform_review", {"workspace": name})
        except InterlockError as error:
            hint = error.hint or f"see terraform.workspaces.{name}.plan"
            return Health("saved plans", "warn", f"{name}: {error.message}", hint, cause=type(error).__name__)
        return Health("saved plans", "ok", f"{name}: its plan was read")

    def _check_pipelines(self) -> Iterator[Health]:
        workspaces = self.find_backend(Workspaces)
        if workspaces is None:
            return
        from interlock.agent.setup.doctor.pipelines import check_pipelines
        from interlock.tools.iac.repositories.plan_artifacts import ForgePipelines

        if platforms := self.runtime.platforms:
            workspaces = replace(
                workspaces, open_pipelines=partial(ForgePipelines.from_repository, platforms)
            )
        yield from check_pipelines(workspaces, self.runtime.knowledge)

    def _find_pipelines(self, policy: Policy, principal: Principal, repository: str) -> Pipelines | None:
        from interlock.tools.iac.repositories.plan_artifacts import ForgePipelines

        platforms = self.runtime.platforms
        return (
            ForgePipelines.from_repository(platforms.seen_by(policy, principal), repository)
            if platforms
            else None
        )

    def _map_code_limits(
        self, policy: Policy, principal: Principal, workspaces: Mapping[str, WorkspaceSettings]
    ) -> Mapping[str, CodeLimits]:
        from interlock.tools.iac.repositories.workspace_access import map_workspace_limits

        return map_workspace_limits(self.runtime.knowledge.configured_sources, policy, principal, workspaces)

    def bind_backends_to_question(self, question_scope: QuestionScope) -> Iterable[object]:
        """Return the workspaces, set up to report the progress of a plan to this question."""
        workspaces = self.find_backend(Workspaces)
        return (
            [workspaces.attach_progress_listener(question_scope.report_progress)]
            if workspaces and question_scope.report_progress
            else self.backends
        )

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the Terraform tools if no workspace is configured."""
        workspaces = tool_runner.get_backend(Workspaces)
        return () if workspaces and workspaces.map_workspaces_to_tools() else self.list_registry_tools()

    def list_origins(self) -> Origins:
        """Return `terraform:NAME` for each workspace."""
        names = self.runtime.settings.get_section(TerraformSettings).workspaces
        return Origins(sources=frozenset(map(_ORIGIN_LABEL_TEMPLATE.format, names)))

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the workspace that the arguments name, or else all workspaces."""
        labels = self.list_origins().sources
        return Origins(sources=labels & {_ORIGIN_LABEL_TEMPLATE.format(args.get("workspace"))} or labels)

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the workspaces whose outputs a plan read, or whose state a draft was planned on."""
        permits = evidence.provenance.permits if evidence.provenance else ()
        return Origins(
            sources=frozenset(
                _ORIGIN_LABEL_TEMPLATE.format(permit.resource)
                for permit in permits
                if permit.kind == "Workspace"
            )
        )

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Build the authorization request for the workspace that the call names, or else the default request."""
        if workspace := call.args.get("workspace"):
            return AuthzRequest(call.tool, workspace, kind="Workspace")
        return super().build_authorization_request(call)

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may read the code of each workspace, and every file that a result can quote.

        The tool's authorization request and its recorded grants cover the policy for the workspaces.
        """
        workspace_calls = [call for call in calls if self.list_read_entries(call)]
        workspaces = self.find_backend(Workspaces) if workspace_calls else None
        if workspaces is None:
            return True
        view = workspaces.seen_by(self.runtime.policy, reader)
        return all(self._keeps_code_limits(call, view) for call in workspace_calls)

    def _keeps_code_limits(self, call: CallRecord, view: Workspaces) -> bool:
        if not all(view.get_code_limits(name).can_read for name in self.list_read_entries(call)):
            return False
        if not self.has_tool(call.tool):  # other tools show no value of a plan
            return True
        kept_digests = {read.detail for read in call.find_source_reads(self.prefix)}
        return view.get_code_limits(call.args.get("workspace", "")).digests <= kept_digests

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return self.runtime.settings.get_section(TerraformSettings).workspaces

    def list_read_entries(self, call: CallRecord) -> set[str]:
        names = {permit.resource for permit in call.permits if permit.kind == "Workspace"}
        if call.args.get("workspace") and self.has_tool(call.tool):
            names.add(call.args["workspace"])
        return names


SOURCE = TerraformSource
