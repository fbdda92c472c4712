"""Moves a single process's SQLite database to PostgreSQL, for `interlock store move`.

Threat: the process held the signing key beside the model, so nothing that this key signed may run afterwards.
Mechanism: open changes are revoked before the copy, and the approvals service starts with another key.
Guarantee: the copy is one transaction, and the SQLite file is renamed only after it, so a failure loses nothing.
A pilot moves once: a later run copies nothing, and overwrites no file.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path

from sqlalchemy import select

from interlock.approvals.bootstrap import resolve_signing_key_path
from interlock.approvals.gate.review.closing import revoke_open_changes
from interlock.approvals.gate.review.restored import make_awaited_ends_due
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.audit import AuditLog
from interlock.core.audit.keys import format_public_key_pem, load_or_create_signing_key
from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput
from interlock.core.settings import Settings
from interlock.core.store import SQLITE_FILE, Store, open_default_sqlite_store, open_store
from interlock.core.store.backup import copy_database
from interlock.core.store.tables import audit

MOVE_RECORD_KIND = "store.moved"
_RETIRED_KEY_FIELD = "retired_approvals_key"
_REVOCATION_NOTE = "Interlock moved to a new database and signing key; request the change again"


def move_sqlite_database(settings: Settings, state_dir: Path, target: Store) -> Iterator[str]:
    """Move the database, and yield a line about each step.

    Raises BadInput unless `target` is an empty server, or the one to which this pilot has moved.
    """
    if not target.is_shared:
        raise BadInput("the move needs PostgreSQL", hint="set store.url to the new database, as its owner")
    sqlite_file = state_dir / SQLITE_FILE
    old_file = sqlite_file.with_suffix(".moved")
    public_key = _read_public_key(settings, state_dir)
    if _has_moved(target, public_key, [sqlite_file, old_file]):
        yield "already moved: the new database has the pilot's data, so nothing is copied"
    elif old_file.exists():
        raise BadInput(
            f"this pilot has moved to another database, as {old_file} shows",
            hint="name that database again; if it is lost, restore its backup (`interlock manual operate/upgrade`)",
        )
    elif not sqlite_file.exists():
        yield f"nothing to move: there is no {sqlite_file}"
        return
    else:
        yield from _copy_rows(state_dir, target, public_key)
    if sqlite_file.exists():
        yield _set_aside_sqlite_file(sqlite_file, old_file, target)
    yield _describe_audit_log(settings, state_dir, target)


def _read_public_key(settings: Settings, state_dir: Path) -> str:
    key_file = resolve_signing_key_path(settings.get_section(ApprovalsSettings), state_dir)
    if not key_file.exists():
        return ""
    return format_public_key_pem(load_or_create_signing_key(key_file).public_key())


def _has_moved(target: Store, public_key: str, sqlite_files: Sequence[Path]) -> bool:
    """Return whether this pilot has moved to `target`. Its key identifies it, or else its records do."""
    if not public_key:
        return any(_is_copied(path, target) for path in sqlite_files if path.exists())
    records = AuditLog(target, SystemClock()).of_kind(MOVE_RECORD_KIND, after=0)
    return any(record.body.get(_RETIRED_KEY_FIELD) == public_key for record in records)


def _copy_rows(state_dir: Path, target: Store, public_key: str) -> Iterator[str]:
    if AuditLog(target, SystemClock()).size():
        raise BadInput(
            "the new database is in use: it has audit records, but not this pilot's",
            hint="the pilot's data is unchanged; name an empty database, and keep this one if you need its records",
        )
    with closing(open_default_sqlite_store(state_dir)) as source:
        yield from _retire_signing_key(source, public_key)
        yield f"moved {copy_database(source, target)} rows"


def _set_aside_sqlite_file(sqlite_file: Path, old_file: Path, target: Store) -> str:
    """Rename a copied file. Under its old name, it would exempt its checkpoints from the verification of the
    new log. A file with other records keeps its name, because the new log does not hold what it sealed.
    """
    if old_file.exists() or not _is_copied(sqlite_file, target):
        return f"warning: {sqlite_file} was written after the move; it stays there, and its later rows are not moved"
    sqlite_file.rename(old_file)
    return f"kept the old database as {old_file}; delete it when the new installation works"


def _is_copied(sqlite_file: Path, target: Store) -> bool:
    """Return whether an earlier run committed its copy. The newest record's hash covers the whole chain."""
    with closing(open_store(f"sqlite:///{sqlite_file}")) as source, source.read() as connection:
        newest_hash = connection.execute(select(audit.c.hash).order_by(audit.c.seq.desc()).limit(1)).scalar()
    query = select(audit.c.kind).where(audit.c.hash == newest_hash)
    with target.read() as connection:
        return connection.execute(query).scalar() == MOVE_RECORD_KIND


def _retire_signing_key(store: Store, public_key: str) -> Iterator[str]:
    """Revoke what the key could still start, and record the public key with which old decisions verify."""
    audit_log = AuditLog(store, SystemClock())
    change_store = ChangeStore(store, audit_log, SystemClock())
    yield f"revoked {revoke_open_changes(change_store, _REVOCATION_NOTE)} open changes"
    for row in change_store.list_changes_in_states({"CLAIMED", "OUTCOME_UNKNOWN"}, limit=None):
        yield f"warning: {row.id} was interrupted and will not go on; check its target, and settle it on its page"
    for change_id in make_awaited_ends_due(change_store):  # The new key does not verify their signatures.
        yield f"warning: {change_id} will not go back by itself; once the service runs, its page offers the undo"
    audit_log.append(MOVE_RECORD_KIND, {_RETIRED_KEY_FIELD: public_key})


def _describe_audit_log(settings: Settings, state_dir: Path, store: Store) -> str:
    """A log that was broken before is moved as it is. The doctor keeps reporting it."""
    audit_log = AuditLog(store, SystemClock())
    verification, _ = verify_audit_log(audit_log, settings.get_section(AuditSettings), state_dir)
    if verification.intact:
        return f"{verification.records} audit records verify"
    return f"warning: the audit log fails verification: {verification.problem}"
