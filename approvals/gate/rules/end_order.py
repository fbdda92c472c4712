"""Keeps ends nested: a later change of a field goes back no later than an earlier one, or than the pause that it needs.

A change that prolongs another takes that change's place in the order.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime

from interlock.approvals.clusters.ownership import is_pause
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Target
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.proposal import End, Proposal
from interlock.approvals.gate.returned_fields import is_within_path
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.missed_returns import list_rows_owing_returns
from interlock.core.errors import BadInput, PolicyDenied

Fields = set[tuple[Target, str]]


@dataclass(frozen=True)
class AwaitedEnd:
    """A change whose return is still to come."""

    id: str
    at: datetime
    end: End
    fields: Fields
    deployers: tuple[Target, ...]
    """What it pauses."""
    is_skipped: bool = False
    """Whether the return was skipped instead, and is owed by hand. Only `list_owed_ends` returns these."""

    def is_inside(self, end: End | None) -> bool:
        """Return whether it was made after the change with this end. A change that is only planned has no origin."""
        return end is not None and bool(end.origin) and self.end.origin_record > end.origin_record

    def describe_return(self, end: End | None) -> str:
        is_needed_pause = end is not None and not set(end.deployers).isdisjoint(self.deployers)
        effect = "ends its pause" if is_needed_pause else "sets the same field back"
        if self.is_inside(end):
            effect = "was made on top of it, and goes back"
        return f"{self.id} {effect} at {self.at:%Y-%m-%d %H:%M:%S} UTC"


def iter_awaited_ends(change_store: ChangeStore, cluster: str) -> Iterator[AwaitedEnd]:
    rows = (row for row in change_store.list_ending_changes() if row.ending and row.ending.is_awaited)
    return _iter_ends(rows, cluster)


def list_owed_ends(change_store: ChangeStore, cluster: str) -> list[AwaitedEnd]:
    """Return the awaited ends, and the skipped ones that no approver has settled."""
    skipped_rows = (
        row
        for row in list_rows_owing_returns(change_store)
        if row.ending and row.ending.state == "skipped" and not row.ending.settlement
    )
    return [*iter_awaited_ends(change_store, cluster), *_iter_ends(skipped_rows, cluster)]


def _iter_ends(rows: Iterable[ChangeRow], cluster: str) -> Iterator[AwaitedEnd]:
    for row in rows:
        if row.cluster != cluster or row.ending is None:
            continue
        with suppress(PolicyDenied):  # Anyone who can insert rows can store any content.
            proposal = row.load_proposal()
            if proposal.end and proposal.id == row.id:
                fields = list_end_fields(cluster, proposal.end)
                deployers = list_paused_deployers(cluster, proposal.end)
                is_skipped = row.ending.state == "skipped"
                yield AwaitedEnd(
                    row.id, row.ending.at, proposal.end, fields, deployers, is_skipped=is_skipped
                )


def iter_related_ends(change_store: ChangeStore, cluster: str, end: End) -> Iterator[AwaitedEnd]:
    """Yield the other ends that share a pause with this end, or a field that both are still to set back."""
    fields = list_end_fields(cluster, end)
    paused_deployers = set(list_paused_deployers(cluster, end))

    def list_remaining_fields(any_end: End) -> Fields:
        if not any_end.origin:
            return list_end_fields(cluster, any_end)
        reversals = read_cancellations(change_store.audit, any_end).narrow_reversals(any_end.reversals)
        return list_end_fields(cluster, replace(any_end, reversals=tuple(reversals)))

    for other in iter_awaited_ends(change_store, cluster):
        if other.end.origin == end.origin:
            continue
        shares_pause = {*end.deployers} & {*other.deployers} or {*other.end.deployers} & paused_deployers
        # The signed fields come first, because that spares most ends a read of the audit log.
        shares_field = _has_overlap(fields, other.fields) and _has_overlap(
            list_remaining_fields(end), list_remaining_fields(other.end)
        )
        if shares_pause or shares_field:
            yield other


def require_nested_end(change_store: ChangeStore, cluster: str, end: End) -> None:
    """Raise BadInput if a return at `end.at` would come in the wrong order."""
    for other in iter_related_ends(change_store, cluster, end):
        if other.is_inside(end):
            if end.at < other.at:
                raise BadInput(other.describe_return(end), hint="name a later end, or first end that change")
        elif end.at > other.at:
            is_pause_needed = not set(end.deployers).isdisjoint(other.deployers)
            rule = "; a change during it is allowed if it ends no later than the pause" * is_pause_needed
            raise BadInput(
                other.describe_return(end) + rule,
                hint=f"name an end up to {other.at:%Y-%m-%dT%H:%M:%SZ}, or first prolong that change",
            )


def require_end_within_pause(pauses: Sequence[AwaitedEnd], until: str) -> None:
    if pauses and not until:
        pause = min(pauses, key=lambda pause: pause.at)
        raise PolicyDenied(
            f"{pause.id} has paused what deploys it; a change is allowed if it ends no later than the pause",
            rule="gitops-owned",
            hint=f"add until={pause.at:%Y-%m-%dT%H:%M:%SZ} or an earlier end, or make a lasting change in Git; "
            "to take a temporary change back, request end-change, or gitops-resume if its return was skipped",
        )


def find_nested_end(change_store: ChangeStore, cluster: str, end: End) -> AwaitedEnd | None:
    """Return a change that must go back before this one."""
    return next(
        (other for other in iter_related_ends(change_store, cluster, end) if other.is_inside(end)), None
    )


def list_live_pauses(
    change_store: ChangeStore, cluster: str, is_wanted: Callable[[Target], bool] = lambda _: True
) -> list[AwaitedEnd]:
    return [
        replace(other, deployers=deployers)
        for other in iter_awaited_ends(change_store, cluster)
        if (deployers := tuple(filter(is_wanted, other.deployers)))
    ]


def open_paused_deployers(context: ActionContext, deployers: Sequence[Target]) -> ActionContext:
    """Return the context in which what these objects deploy may be changed, for as long as they are paused."""
    names = tuple((deployer.kind, deployer.namespace, deployer.name) for deployer in deployers)
    return replace(context, paused_deployers=names)


def list_paused_deployers(cluster: str, end: End) -> tuple[Target, ...]:
    return tuple(reversal.build_target(cluster) for reversal in end.reversals if is_pause(reversal.write))


def list_end_fields(cluster: str, end: End) -> Fields:
    return {(reversal.build_target(cluster), path) for reversal in end.reversals for path in reversal.paths}


def list_end_targets(proposal: Proposal) -> tuple[Target, ...]:
    reversals = proposal.end.reversals if proposal.end else ()
    targets = {reversal.build_target(proposal.target.cluster) for reversal in reversals}
    return tuple(sorted(targets, key=str))


def _has_overlap(fields: Fields, other_fields: Fields) -> bool:
    return any(is_overlap(field, other_field) for field in fields for other_field in other_fields)


def is_overlap(field: tuple[Target, str], other_field: tuple[Target, str]) -> bool:
    (target, path), (other_target, other_path) = field, other_field
    return target == other_target and (is_within_path(path, other_path) or is_within_path(other_path, path))
