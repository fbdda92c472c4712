"""Restores a backup so that no return from before it runs by itself, and finds the pauses that the backup lacks.

Threat: the backup lacks a return that ran, or a later change, so a restored return runs twice or overwrites it.
Mechanism: the restore's own transaction adds a record to the audit log, which the gate asks before each return.
Left to the schedule: skipping each return, and offering its undo.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from sqlalchemy import Connection

from interlock.approvals.clusters.ownership import is_paused
from interlock.approvals.gate.own_writes import StoredOwnWrites
from interlock.approvals.gate.review.closing import SYSTEM_ACTOR
from interlock.approvals.gate.rules.signed_return import RESTORE_RECORD_KIND, RESTORED
from interlock.approvals.gate.store import ChangeStore
from interlock.core.audit import AuditLog
from interlock.core.clock import Clock
from interlock.core.clusters.gitops import ARGO_APPLICATIONS, HELM_RELEASES, KUSTOMIZATIONS
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import Forbidden, NotServed
from interlock.core.store import Store
from interlock.core.store.backup import BackupSummary, restore_database_backup


def restore_backup(store: Store, path: Path, clock: Clock) -> tuple[BackupSummary, list[str]]:
    """Restore the backup. Also return the ids of the changes that will no longer go back by themselves."""
    audit = AuditLog(store, clock)

    def record_restore(connection: Connection, summary: BackupSummary) -> None:
        audit.append_in(connection, RESTORE_RECORD_KIND, {"rows": summary.rows, "sha256": summary.sha256})

    summary = restore_database_backup(store, path, before_commit=record_restore)
    change_store = ChangeStore(store, audit, clock)
    _close_approved_changes(change_store)
    return summary, make_awaited_ends_due(change_store)


def _close_approved_changes(change_store: ChangeStore) -> None:
    """A change that was approved in the backup may have run after it, so it needs new signatures."""
    for row in change_store.list_changes_in_states({"APPROVED"}):
        with change_store.open_transaction(row.id) as transaction:
            transaction.apply_transition("stale", actor=SYSTEM_ACTOR, note=RESTORED)


def make_awaited_ends_due(change_store: ChangeStore) -> list[str]:
    """Have the schedule look at each awaited end at once, so that people need not wait for it to hear."""
    awaited_ids = []
    for row in change_store.list_ending_changes():
        with change_store.open_transaction(row.id) as transaction:
            ending = transaction.row.ending
            if ending and ending.is_awaited:
                transaction.store_ending(ending, due_at=change_store.clock.now())
                awaited_ids.append(row.id)
    return awaited_ids


def iter_lost_pauses(change_store: ChangeStore, cluster: ClusterReads) -> Iterator[KubeObject]:
    """Yield what is paused, and was last written by a change that the database lacks.

    Raises what a read raises, and at the end Forbidden if some objects were withheld.
    """
    own_writes = StoredOwnWrites(change_store)
    gaps: list[str] = []
    for resource in (ARGO_APPLICATIONS, KUSTOMIZATIONS, HELM_RELEASES):
        try:
            listing = cluster.list_objects(resource)
        except NotServed:
            continue
        except Forbidden as error:
            gaps.append(error.message)
            continue
        gaps += listing.warnings
        for deployer in filter(is_paused, listing.objects):
            stamp = deployer.annotations.get(PROPOSAL_ANNOTATION)
            if stamp and not own_writes.is_known_stamp(cluster.name, stamp):
                yield deployer
    if gaps:
        raise Forbidden("; ".join(gaps))
