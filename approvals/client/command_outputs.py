"""Decides who sees what a command printed.

Threat: a command prints a secret that the redactor does not recognise, and everybody who reads changes sees it.
Guarantee: only those who requested or approved the command see its output, and only while they may read the
change and the pod's logs. Each reading is audited. What a requester hands to a conversation is seen like a log.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from interlock.approvals.client.change_readers import can_read_change
from interlock.approvals.contract.model import Target
from interlock.approvals.gate.rules.effective_policy import PolicyLoader
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.record.changes import Change
from interlock.approvals.record.command_output import CommandOutput, parse_stored_output
from interlock.core.authorization import AuthzRequest, authorize
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.redaction import Redactor

LogAccessCheck = Callable[[Principal, Target, str], bool]
"""Returns whether the cluster itself lets a person read the logs of a pod's container, where it decides that."""
_LOGS_TOOL = "pod_logs"


@dataclass(frozen=True)
class CommandOutputs:
    """Reads the stored output of commands for a principal."""

    change_store: ChangeStore
    get_policy: PolicyLoader
    redactor: Redactor
    is_author: Callable[[Principal, Change], bool]
    has_log_access: LogAccessCheck

    def can_read_output(self, principal: Principal, change: Change) -> bool:
        if not change.has_command_output:
            return False
        resolve_id = self.get_policy().resolve_canonical_id
        signer_ids = {resolve_id(entry.principal) for entry in change.decisions if entry.verdict == "approve"}
        if resolve_id(principal.id) not in signer_ids and not self.is_author(principal, change):
            return False
        return self.can_read_shared_output(principal, change)

    def can_read_shared_output(self, principal: Principal, change: Change) -> bool:
        """Return whether the principal may see the copy that a requester has handed to a conversation."""
        effective_policy = self.get_policy()
        row = self.change_store.read_row(change.id)
        proposal = row.load_proposal()
        pod = proposal.target
        request = AuthzRequest(_LOGS_TOOL, pod.cluster, namespace=pod.namespace)
        return (
            can_read_change(effective_policy, principal, row)
            and authorize(effective_policy.policy, principal, request).allowed
            and self.has_log_access(principal, pod, str(proposal.args.get("container", "")))
        )

    def find_output(self, principal: Principal, change: Change) -> CommandOutput | None:
        """Return None if there is no output, or the principal may not see it."""
        if not self.can_read_output(principal, change):
            return None
        output = parse_stored_output(self.change_store.read_row(change.id).outcome)
        if output is None:
            return None
        self.change_store.audit.note("output.read", {"principal": principal.id, "change": change.id})
        # A separate approvals service does not know the credentials of the chat service.
        return output.redact_again(self.redactor)

    def can_hand_over(self, principal: Principal, change: Change) -> bool:
        """Return whether the principal may give the output to a conversation. A signer only reads it."""
        return self.can_read_output(principal, change) and self.is_author(principal, change)

    def require_hand_over(self, principal: Principal, change: Change) -> None:
        if not change.has_command_output:
            raise NotFound(f"{change.id} has no output of a command")
        if not self.can_hand_over(principal, change):
            raise PolicyDenied(
                "only a requester of the command who may read the pod's logs goes on with its output",
                rule="command-output",
                hint="request the command yourself",
            )
