"""Decides whether a change to an object must go through Git, using only the information on the chat side.

The preview of the change makes this decision again.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.agent.access.interfaces import HasRepositories, HasSettings
from interlock.approvals.clusters.edits.arguments import EditArgs
from interlock.approvals.clusters.field_checks import require_former_image
from interlock.approvals.clusters.ownership import (
    find_gitops_owner_in_metadata,
    reject_gitops_managed_object,
)
from interlock.approvals.clusters.workloads import build_container_fields, list_revision_objects
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.pod_replacement import add_pod_replacements
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, Forbidden, NotFound, NotServed, Unreachable
from interlock.tools.analysis.relations import ClusterRelations
from interlock.tools.analysis.relations.code_owners import build_code_owner_lookup
from interlock.tools.iac.edits.fields import require_scalar_replacements
from interlock.tools.registry import ToolRunner

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.prediction import Prediction
    from interlock.core.clusters.objects import KubeObject
    from interlock.core.identity import Principal


class OwnershipServices(HasSettings, HasRepositories, Protocol):
    """What finding the code of an object needs."""


def require_editable_in_git(args: Mapping[str, JsonValue], context: ActionContext) -> None:
    """Raise EditRefused if the `pull-request` action with `args` would have to add or remove a field."""
    from interlock.approvals.pull_requests.actions.pull_request import predict_diff_in_git

    diff = predict_diff_in_git(args, context)
    require_scalar_replacements(diff.changes, "the code in Git")


@dataclass(frozen=True)
class GitOwnershipChecker:
    """Detects whether Git manages an object, from the object's ownership markers and the Terraform code that
    describes it.
    """

    runtime: OwnershipServices
    client: ChangeClient

    def should_use_pull_request(
        self, action: str, args: Mapping[str, JsonValue], subject: KubeObject
    ) -> bool:
        """Return whether this request must be made as a pull request.

        Raises PolicyDenied if GitOps would undo the change and no pull request can make it. With ownership
        by field, `prepare_direct_change` decides that.
        """
        from interlock.approvals.pull_requests.actions.pull_request import GIT_CAPABLE_ACTIONS

        runtime, cluster, owner = self.runtime, str(args["cluster"]), find_gitops_owner_in_metadata(subject)
        settings = runtime.settings.get_section(ApprovalsSettings)
        if owner is None:
            if action not in GIT_CAPABLE_ACTIONS or not any(
                cluster in forge.terraform for forge in settings.forges.values()
            ):
                return False
            code_manager = build_code_owner_lookup(
                runtime.knowledge.code.read_current_snapshot, runtime.knowledge.list_unsearched_sources
            )(subject, ())
            return code_manager is not None and code_manager.system == "terraform"
        allows_direct_change = self.client.can_bypass_gitops(cluster)
        # In split mode, only the approvals process knows the forges.
        if action in GIT_CAPABLE_ACTIONS and (
            settings.forges or (settings.split and not allows_direct_change)
        ):
            return True
        if not settings.edits.ownership_by_field:
            reject_gitops_managed_object(owner, allow=allows_direct_change)
        return False

    def check_pull_request(self, args: Mapping[str, JsonValue], tool_runner: ToolRunner) -> None:
        """Raise the error with which a pull request would be refused whatever the repository holds."""
        require_editable_in_git(args, self.build_action_context(args, tool_runner))

    def prepare_direct_change(
        self, action: str, args: Mapping[str, JsonValue], subject: KubeObject, tool_runner: ToolRunner
    ) -> tuple[str, dict[str, JsonValue]]:
        """Return the request, with the steps that its rollout needs. Raise the error that would refuse it.

        A named action stays on offer if a read fails, because the approvals service may read more.
        """
        context = self.build_action_context(args, tool_runner)
        if action == "set-image":
            action, args = _route_new_image(args, subject, context)
        depends_on_fields = context.edits.ownership_by_field and find_gitops_owner_in_metadata(subject)
        needs_reads = depends_on_fields or issubclass(find_action(action).args, EditArgs)
        action, request_args = add_pod_replacements(action, args, context)
        try:
            self.predict_change(tool_runner.principal, action, request_args, context)
        except Forbidden, NotFound, NotServed, Unreachable:
            if needs_reads:
                raise
        return action, request_args

    def predict_change(
        self, principal: Principal, action: str, args: Mapping[str, JsonValue], context: ActionContext
    ) -> Prediction:
        """Predict a request, within the namespaces to which this service's settings limit writes."""
        cluster_settings = self.runtime.settings.get_section(ApprovalsSettings).clusters.get(
            str(args["cluster"])
        )
        namespaces = cluster_settings.namespaces if cluster_settings else ()
        return self.client.predict_change(principal, action, args, context, writable_namespaces=namespaces)

    def build_action_context(self, args: Mapping[str, JsonValue], tool_runner: ToolRunner) -> ActionContext:
        reader = tool_runner.get_cluster_reader(str(args["cluster"]))
        context = ActionContext(SystemClock(), ClusterRelations(tool_runner.get_cluster_reader), reader)
        return context.with_grants(self.runtime.settings.get_section(ApprovalsSettings))


def _route_new_image(
    args: Mapping[str, JsonValue], workload: KubeObject, context: ActionContext
) -> tuple[str, Mapping[str, JsonValue]]:
    """Return an edit for an image that only `image_prefixes` allows, because `set-image` takes former images."""
    container, image = str(args["container"]), str(args["image"])
    if not image.startswith(tuple(context.edits.image_prefixes)):
        return "set-image", args
    with suppress(BadInput):
        require_former_image(workload, list_revision_objects(context, workload), container, image)
        return "set-image", args
    target_args = {name: args[name] for name in ("cluster", "kind", "namespace", "name")}
    return "patch-object", {**target_args, "fields": build_container_fields(container, {"image": image})}
