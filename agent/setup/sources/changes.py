"""The data source for Interlock's own changes: the requests of a conversation, and the signed changes in a
timeline.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from typing import TYPE_CHECKING

from interlock.agent.access.source_contract.source import Source
from interlock.agent.access.visibility.requests import (
    COMMAND_OUTPUT_TOOL,
    REQUEST_LIST_TOOL,
    can_see_request_entry,
)
from interlock.approvals.settings import ApprovalsSettings, list_forge_secrets
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings
from interlock.tools.analysis.changes.signed_changes import PROPOSALS, SignedChanges

if TYPE_CHECKING:
    from interlock.tools.analysis.changes.timeline import SignedChange


class ChangeSource(Source):
    """The source for changes in the approval workflow.

    Each forge (Git hosting service) is the origin `forge:NAME`, because an approval card can quote a line of
    a file.
    """

    name = "changes"
    tool_names = frozenset(
        {
            "request_change",
            "withdraw_change",
            "list_changes",
            "offer_fix",
            REQUEST_LIST_TOOL,
            COMMAND_OUTPUT_TOOL,
        }
    )

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the tokens of the forges."""
        return list_forge_secrets(settings.get_section(ApprovalsSettings), environment)

    def open_backends(self) -> Iterable[object]:
        """Return the backend for signed changes, if changes are enabled and this is not a replay."""
        is_enabled = self.runtime.settings.get_section(ApprovalsSettings).enabled and not self.runtime.replay
        return [SignedChanges(self._read_signed_changes)] if is_enabled else []

    def list_origins(self) -> Origins:
        """Return `forge:NAME` for each forge."""
        forges = self.runtime.settings.get_section(ApprovalsSettings).forges
        return Origins(sources=frozenset(f"forge:{name}" for name in forges))

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """The output of a command is no tool of the policy. Its readers need the right to read the pod's logs."""
        return None if call.tool == COMMAND_OUTPUT_TOOL else super().build_authorization_request(call)

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may read the changes of each namespace and open each requested change.

        If the reader cannot open a change, the error of `ChangeClient.require_reader` is raised.
        """
        runtime = self.runtime
        for call in calls:
            cluster = call.args.get("cluster") or runtime.clusters.default
            for namespace in call.find_queries(PROPOSALS):
                if not authorize(
                    runtime.policy, reader, AuthzRequest(PROPOSALS, cluster, namespace=namespace)
                ).allowed:
                    return False
            entry_keys = call.find_queries(REQUEST_LIST_TOOL)
            if not all(can_see_request_entry(runtime, reader, key) for key in entry_keys):
                return False
            for change_id in call.find_queries(self.name):
                if runtime.approvals is None:
                    return False
                runtime.approvals.change_client.require_reader(reader, change_id)
            if not all(self._can_read_output(reader, id) for id in call.find_queries(COMMAND_OUTPUT_TOOL)):
                return False
        return True

    def _can_read_output(self, reader: Principal, change_id: str) -> bool:
        if self.runtime.approvals is None:
            return False
        client = self.runtime.approvals.change_client
        return client.command_outputs.can_read_shared_output(reader, client.get_redacted_change(change_id))

    def _read_signed_changes(self, cluster: str, since: datetime) -> Iterable[SignedChange]:
        from interlock.agent.access.backends.executed_changes import iter_executed_changes
        from interlock.core.identity.display_names import load_display_names

        names = load_display_names(self.runtime.store, self.runtime.people)
        for change in iter_executed_changes(self.runtime, cluster, since):
            name_by_id = names.select_names([*change.requesters, *change.approvers])
            yield change.model_copy(update={"name_by_id": name_by_id})


SOURCE = ChangeSource
