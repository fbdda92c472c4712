"""Steps an executed change through its follow-up."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from interlock.agent.changes.follow_up.worker import FollowUpWorker
from interlock.agent.runtime import Runtime
from interlock.approvals.contract.model import Target, UndoRequest, WriteIntent
from interlock.approvals.gate.store import ChangeStore, serialize_write_intent
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.formats.canonical_json import Digest
from tests.fakes.changing import BO

PULL = {
    "forge": "git", "repository": "acme/gitops", "number": 7, "url": "https://git.example.com/7", "branch": "interlock/1",
    "base": "main", "state": "open",
}  # fmt: skip


@dataclass
class FollowUpClock:
    """Takes each step with a new worker, as after a restart."""

    runtime: Runtime
    now: datetime = field(default_factory=lambda: datetime.now(UTC))
    calls: list[str] = field(default_factory=list)

    def passes(self, minutes: float, id: str) -> Change:
        assert self.runtime.approvals
        self.now += timedelta(minutes=minutes)
        client = self.runtime.approvals.change_client
        while FollowUpWorker(self.runtime, client, FixedClock(self.now), self).run_next_due_job():
            pass
        return client.get_redacted_change(id)

    def watch_change(self, minutes: int, id: str) -> Change:
        """Let time pass in steps that leave no gap in the watch."""
        for elapsed_minutes in range(0, minutes, 3):
            change = self.passes(min(3, minutes - elapsed_minutes), id)
        return change

    def request_approval(self, change: Change) -> None:
        self.calls.append("ask")

    def send_expiry_reminder(self, change: Change) -> None:
        self.calls.append("remind")

    def close_approval_request(self, change: Change) -> None:
        self.calls.append("release")

    def announce_night_approval(self, change: Change) -> None:
        self.calls.append("announce")


def build_intent() -> Any:
    """A change without a stored intent counts as never written."""
    target = Target("toy", "deployments.apps", "", "")
    return serialize_write_intent(
        WriteIntent(target, Digest("0"), "patch", "1", {}, UndoRequest("scale", {}))
    )


def record_execution(runtime: Runtime, id: str, clock: FixedClock | None = None, **outcome: Any) -> None:
    with ChangeStore(runtime.store, runtime.audit, clock or SystemClock()).open_transaction(
        id
    ) as transaction:
        transaction.apply_transition("approve", actor=BO)
        transaction.apply_transition("claim", actor="executor")
        transaction.apply_transition(
            "succeed",
            actor="executor",
            outcome={"changed": True, "verified": True, "evidence": "", **outcome},
            intent=build_intent(),
        )


def build_seen_symptom(kind: str = "crash") -> SymptomToEnd:
    """Return a symptom that a diagnosis has just found in a workload that the demo shows as healthy."""
    return SymptomToEnd(kind=kind, subjects=("Deployment checkout/ledger-api",), seen_at=datetime.now(UTC))


def list_stages(change: Change) -> list[str]:
    return [each.stage for each in change.follow_up.milestones] if change.follow_up else []
