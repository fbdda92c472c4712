"""Closes the proposals whose effect changed while they wait for approval.

A proposal costs one look at its target every `CHECK_INTERVAL`, and a dry run only if that look shows news.
A failed read closes nothing. Pull requests are left to the executor, because a forge limits its reads.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.contract.errors import Stale
from interlock.approvals.gate.effect_fields import read_effect_fields
from interlock.approvals.gate.execution.locks import read_free_locks
from interlock.approvals.gate.execution.preflight import (
    PreflightValidator,
    ValidatedProposal,
    describe_other_effect,
    describe_outgrown_quorum,
)
from interlock.approvals.gate.store import ChangeRow
from interlock.approvals.pull_requests.action import PullRequestAction
from interlock.approvals.sequences.preview import ObservedSequence
from interlock.core.errors import BadInput, InterlockError, NotFound
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.redaction import Redactor

CHECK_INTERVAL = timedelta(seconds=30)


@dataclass
class _LastCheck:
    at: datetime
    state_digest: str = ""
    """The state of the targets at the last dry run that found the signed effect."""


@dataclass
class OutdatedProposals:
    """Remembers when this process last looked at each waiting proposal."""

    preflight: PreflightValidator
    redactor: Redactor
    _checks_by_cluster: dict[str | None, dict[str, _LastCheck]] = field(default_factory=dict)

    def close_outdated(self, cluster: str | None = None) -> int:
        """Check the proposals that are due, in one cluster or in all. Return how many were closed."""
        change_store = self.preflight.change_store
        rows = change_store.list_changes_in_states({"PROPOSED"}, limit=None)
        rows = [row for row in rows if cluster in (None, row.cluster)]
        earlier_checks = self._checks_by_cluster.get(cluster, {})
        checks = {row.id: earlier_checks.get(row.id) or _LastCheck(row.requested_at) for row in rows}
        self._checks_by_cluster[cluster] = checks
        closed_count = 0
        for row in rows:
            last_check = checks[row.id]
            if change_store.clock.now() - last_check.at < CHECK_INTERVAL:
                continue
            last_check.at = change_store.clock.now()
            reason = ""
            with suppress(InterlockError):
                reason = self._find_reason(row, last_check)
            if not reason:
                continue
            with change_store.open_transaction(row.id) as transaction:
                if transaction.row.state == "PROPOSED":
                    transaction.apply_transition(
                        "stale", actor="interlock", note=self.redactor.clean_text(reason)
                    )
                    closed_count += 1
        return closed_count

    def _find_reason(self, row: ChangeRow, last_check: _LastCheck) -> str:
        validated = self.preflight.load_proposal_for_reading(row)
        if kept_id := validated.proposal.keeps:
            ending = self.preflight.change_store.read_row(kept_id).ending
            return "" if ending and ending.state == "pending" else f"{kept_id} no longer waits for its end"
        if isinstance(validated.action, PullRequestAction) or not validated.action.has_writes:
            return ""
        # A change that runs on the target may leave it as it was.
        read_free_locks(self.preflight.change_store, row.id, validated.locked_targets)
        try:
            state_digest = _compute_state_digest(validated)
            if state_digest == last_check.state_digest:
                return ""
            preview = validated.action.preview_with_dry_run(
                validated.args,
                validated.connection.context,
                validated.previewer,
                allow_owned=validated.allow_owned,
            )
        except (BadInput, NotFound, Stale) as error:
            return f"it cannot be made any more: {error.message}"
        reason = describe_other_effect(validated.proposal, preview) or describe_outgrown_quorum(
            validated, preview
        )
        if not reason:
            last_check.state_digest = state_digest
        return reason


def _compute_state_digest(validated: ValidatedProposal) -> str:
    context = validated.connection.context
    observed = validated.action.read_current_state(validated.args, context)
    if isinstance(observed, ObservedSequence):
        writes = [(step.action.write(step.args, state), state) for step, state in observed.steps]
    else:
        writes = [(validated.action.write(validated.args, observed), observed)]
    states: list[JsonValue] = []
    for write, state in writes:
        effect_fields = read_effect_fields(write, state.object, context)
        states.append([state.object.uid, read_content(state.object.raw), state.fields, effect_fields])
    return compute_json_digest(states)
