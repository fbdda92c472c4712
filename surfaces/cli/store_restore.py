"""Restores a backup for `interlock store restore`, and says what people must now take back themselves."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from interlock.approvals.gate.connector import ConfiguredConnector
from interlock.approvals.gate.review.restored import iter_lost_pauses, restore_backup
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.clusters.object_diff import escape_invisible_chars
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import InterlockError
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import Store
from interlock.tools.analysis.relations import ClusterRelations


def restore_database(settings: Settings, store: Store, path: Path) -> Iterator[str]:
    """Restore the backup, and yield the lines of the report. Raises InterlockError if its audit log is broken."""
    clock = SystemClock()
    summary, awaited_ids = restore_backup(store, path, clock)
    audit_log = AuditLog(store, clock)
    verification = audit_log.verify()
    if not verification.intact:
        raise InterlockError(
            f"restored {summary.rows} rows, but the audit log failed verification: {verification.problem}"
        )
    yield f"restored {summary.rows} rows; {verification.records} records verify"
    for change_id in awaited_ids:
        yield f"warning: {change_id} will not go back by itself; once the service runs, its page offers the undo"
    redactor = Redactor()
    for line in _describe_lost_pauses(settings, ChangeStore(store, audit_log, clock)):
        yield redactor.clean_text(escape_invisible_chars(line))


def _describe_lost_pauses(settings: Settings, change_store: ChangeStore) -> Iterator[str]:
    approvals_settings = settings.get_section(ApprovalsSettings)
    if not approvals_settings.edits.gitops_pause:
        return
    clusters_settings = settings.get_section(ClustersSettings)
    connector = ConfiguredConnector(
        approvals_settings, clusters_settings, os.environ, change_store.clock, ClusterRelations
    )
    with closing(connector):
        for cluster in approvals_settings.clusters:
            try:
                reader = connector.open_connection(cluster).context.cluster
                for deployer in iter_lost_pauses(change_store, reader):
                    yield (
                        f"warning: {deployer} in {cluster} is paused, and Interlock last wrote it after the backup; "
                        "nothing will end that pause, so request gitops-resume"
                    )
            except InterlockError as error:
                yield f"warning: {cluster} could not be read, so look there for paused Argo CD or Flux objects: {error.message}"
