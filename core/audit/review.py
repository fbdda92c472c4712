"""Lets people review the audit log: it lists the newest records with real names, and verifies the whole
chain.
"""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from interlock.core.audit.chain import Record, Verification
from interlock.core.audit.factory import read_verified_checkpoints
from interlock.core.audit.log import AuditLog
from interlock.core.audit.pseudonyms import replace_pseudonyms_with_names
from interlock.core.audit.search import AuditSelection, find_audit_records
from interlock.core.audit.settings import AuditSettings


def read_latest_audit_records(audit_log: AuditLog, limit: int, *, reader: str) -> list[Record]:
    """Return the newest records, oldest first, with pseudonyms replaced by the names that are still known.

    The read by `reader` is itself written to the audit log.
    """
    names = audit_log.names()
    records = find_audit_records(audit_log, AuditSelection(), limit) if limit > 0 else []
    audit_log.note("audit.read", {"principal": reader, "what": "tail", "records": len(records)})
    return [replace(record, body=replace_pseudonyms_with_names(record.body, names)) for record in records]


def verify_audit_log(
    audit_log: AuditLog, audit_settings: AuditSettings, state_dir: Path, *, public_key: Path | None = None
) -> tuple[Verification, list[str]]:
    """Verify the audit chain against the signed checkpoints.

    Return the result and a message for each checkpoint store that could not be read. Raises InterlockError if
    a checkpoint is invalid.
    """
    checkpoints, problems = read_verified_checkpoints(
        audit_settings, state_dir, public_key=public_key, store=audit_log.store
    )
    return audit_log.verify(checkpoints), problems
