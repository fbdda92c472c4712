"""Lets changes that can affect each other run in turn, across replicas.

Threat: two changes are each checked while the other has not written, and do harm together.
Mechanism: a change locks its namespace and its targets. It notes how often each lock was used before its last
check, and gets the locks only if those counts are still the same. A lock ends with its holder's claim.
Guarantee: no other change writes in the namespace between a check and its write.

A change that waits gives up the namespace. It keeps only its running tasks and the targets that it has yet to write.
A rollout therefore holds up nothing, and a drain only its node. A namespace's NetworkPolicies count as one target. If
an executor dies during a write, the namespace waits for up to six minutes, because the write may still arrive.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from datetime import datetime
from typing import Any

from sqlalchemy import Row, bindparam, select, text, update

from interlock.approvals.contract.model import Target
from interlock.approvals.gate.execution.journal import MAX_IN_FLIGHT_TIME, SqlStepJournal
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.store import ChangeStore, ChangeTransaction
from interlock.approvals.gate.targets import TASK_KIND
from interlock.core.clock import parse_time
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.store.tables import change, change_lock

UseCounts = Mapping[str, int]
"""How often each lock has been taken, by its name."""
_NETWORK_POLICIES = "networkpolicies.networking.k8s.io"
_SELECT_HOLDERS = (
    select(change_lock, change.c.state, change.c.lease_until)
    .outerjoin(change, change.c.id == change_lock.c.change)
    .where(change_lock.c.name.in_(bindparam("names", expanding=True)))
)
_TAKE_LOCK = text(
    "INSERT INTO change_lock (name, change, use_count) VALUES (:name, :change, :use_count + 1) "
    "ON CONFLICT (name) DO UPDATE SET change = excluded.change, use_count = excluded.use_count "
    "WHERE change_lock.use_count = :use_count RETURNING name"
)


class Overtaken(RetryLater):
    """Another change took a lock while this one was checked."""


def read_free_locks(change_store: ChangeStore, change_id: str, targets: Collection[Target]) -> UseCounts:
    """Return the use counts of the locks that these targets need. Raises RetryLater if another change holds one."""
    names = _name_target_locks(targets) | _name_namespace_locks(targets)
    with change_store.store.read() as connection:
        rows = connection.execute(_SELECT_HOLDERS, {"names": list(names)}).all()
    for row in rows:
        if row.change != change_id and _may_still_write(row, change_store.clock.now()):
            raise RetryLater(f"{row.change} can affect this change, and runs first")
    return dict.fromkeys(names, 0) | {row.name: row.use_count for row in rows}


def take_locks(transaction: ChangeTransaction, use_counts: UseCounts) -> None:
    """Take all the locks. Raises Overtaken, which rolls the transaction back, if one was used since it was read."""
    for name, use_count in sorted(use_counts.items()):
        values = {"name": name, "change": transaction.row.id, "use_count": use_count}
        if transaction.connection.execute(_TAKE_LOCK, values).first() is None:
            raise Overtaken("another change that can affect this one started first, so it is checked again")


def release_locks(journal: SqlStepJournal, *, kept_targets: Iterable[Target]) -> None:
    """Renew the claim, and give up all other locks. Raises PolicyDenied if the claim has lapsed."""
    is_released = change_lock.c.name.not_in(_name_target_locks(kept_targets))

    def clear_holder(transaction: ChangeTransaction) -> None:
        is_own = change_lock.c.change == transaction.row.id
        transaction.connection.execute(update(change_lock).where(is_own, is_released).values(change=""))

    journal.write_under_claim(clear_holder, stoppable=False)


def _may_still_write(holder: Row[Any], now: datetime) -> bool:
    if not holder.lease_until:
        return False
    if holder.state == "CLAIMED":
        return now < parse_time(holder.lease_until) + MAX_IN_FLIGHT_TIME
    return holder.state == "OUTCOME_UNKNOWN" and now < parse_time(holder.lease_until)


def _name_target_locks(targets: Iterable[Target]) -> set[str]:
    names: set[str] = set()
    for target in targets:
        # The NetworkPolicies of a namespace act only together.
        object_name = "" if target.kind == _NETWORK_POLICIES else target.name
        names.add(compute_json_digest([target.cluster, target.namespace, target.kind, object_name]))
    return names


def _name_namespace_locks(targets: Iterable[Target]) -> set[str]:
    """A task's namespace is only where its Job runs."""
    return {
        compute_json_digest([target.cluster, target.namespace])
        for target in targets
        if target.namespace and target.kind != TASK_KIND
    }
