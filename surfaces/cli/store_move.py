"""Moves a single process's SQLite database to PostgreSQL, for `interlock store move`.

Threat: the process held the signing key beside the model, so nothing that this key signed may run afterwards.
Mechanism: open changes are revoked before the copy, and the approvals service starts with another key.
Guarantee: the copy is one transaction, and the SQLite file is renamed only after it, so a failure loses nothing.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

from sqlalchemy import select

from interlock.approvals.bootstrap import resolve_signing_key_path
from interlock.approvals.review.closing import revoke_open_changes
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.state.store import ChangeStore
from interlock.core.audit import AuditLog
from interlock.core.audit.keys import format_public_key_pem, load_or_create_signing_key
from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput
from interlock.core.settings import Settings
from interlock.core.store import SQLITE_FILE, Store, open_default_sqlite_store
from interlock.core.store.backup import copy_database
from interlock.core.store.tables import audit

MOVE_RECORD_KIND = "store.moved"
_REVOCATION_NOTE = "Interlock moved to a new database and signing key; request the change again"


def move_sqlite_database(settings: Settings, state_dir: Path, target: Store) -> Iterator[str]:
    """Move the database, and yield a line about each step. Raises BadInput unless `target` is an empty server."""
    if not target.is_shared:
        raise BadInput("the move needs PostgreSQL", hint="set store.url to the new database, as its owner")
    sqlite_file = state_dir / SQLITE_FILE
    if not sqlite_file.exists():
        yield f"nothing to move: there is no {sqlite_file}"
        return
    key_file = resolve_signing_key_path(settings.get_section(ApprovalsSettings), state_dir)
    with closing(open_default_sqlite_store(state_dir)) as source:
        if not _is_copied(source, target):
            if AuditLog(target, SystemClock()).size():
                raise BadInput("the new database is in use: it has audit records", hint="name an empty one")
            yield from _retire_signing_key(source, key_file)
            yield f"moved {copy_database(source, target)} rows"
    # Under its old name, the file would exempt its checkpoints from the verification of the new log.
    old_file = sqlite_file.rename(sqlite_file.with_suffix(".moved"))
    yield f"kept the old database as {old_file}; delete it when the new installation works"
    yield _describe_audit_log(settings, state_dir, target)


def _is_copied(source: Store, target: Store) -> bool:
    """Return whether an earlier run committed its copy. The newest record's hash covers the whole chain."""
    with source.read() as connection:
        newest_hash = connection.execute(select(audit.c.hash).order_by(audit.c.seq.desc()).limit(1)).scalar()
    query = select(audit.c.kind).where(audit.c.hash == newest_hash)
    with target.read() as connection:
        return connection.execute(query).scalar() == MOVE_RECORD_KIND


def _retire_signing_key(store: Store, key_file: Path) -> Iterator[str]:
    """Revoke what the key could still start, and record the public key with which old decisions verify."""
    audit_log = AuditLog(store, SystemClock())
    change_store = ChangeStore(store, audit_log, SystemClock())
    yield f"revoked {revoke_open_changes(change_store, _REVOCATION_NOTE)} open changes"
    for row in change_store.list_changes_in_states({"CLAIMED", "OUTCOME_UNKNOWN"}, limit=None):
        yield f"warning: {row.id} was interrupted and will not go on; check its target, and settle it on its page"
    public_key = ""
    if key_file.exists():
        public_key = format_public_key_pem(load_or_create_signing_key(key_file).public_key())
    audit_log.append(MOVE_RECORD_KIND, {"retired_approvals_key": public_key})


def _describe_audit_log(settings: Settings, state_dir: Path, store: Store) -> str:
    """A log that was broken before is moved as it is. The doctor keeps reporting it."""
    audit_log = AuditLog(store, SystemClock())
    verification, _ = verify_audit_log(audit_log, settings.get_section(AuditSettings), state_dir)
    if verification.intact:
        return f"{verification.records} audit records verify"
    return f"warning: the audit log fails verification: {verification.problem}"
