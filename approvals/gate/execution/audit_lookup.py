"""Looks up the history of a change in the audit log.

Anyone with database access can reset a change's row, but cannot alter the audit chain without detection.
"""

from __future__ import annotations

from interlock.core.audit import AuditLog
from interlock.core.formats.json_view import JsonView

_CLAIM_EVENT = "change.claim"
_INTENT_EVENT = "change.intend"
_FINAL_EVENTS = tuple(f"change.{event}" for event in ("succeed", "fail", "deny", "expire", "revoke", "stale"))


def has_claim_record(audit: AuditLog, digest: str, after: int) -> bool:
    """Return whether the audit log shows, after record number `after`, that an executor claimed this digest."""
    return _has_audit_record(audit, _CLAIM_EVENT, digest, after)


def has_write_intent_record(audit: AuditLog, digest: str) -> bool:
    """Return whether the audit log shows that a write was about to be sent for this digest."""
    return _has_audit_record(audit, _INTENT_EVENT, digest, 0)


def has_final_event_record(audit: AuditLog, digest: str, after: int) -> bool:
    """Return whether the audit log shows, after record number `after`, that the change with this digest
    ended.
    """
    return any(_has_audit_record(audit, kind, digest, after) for kind in _FINAL_EVENTS)


def count_sent_steps(audit: AuditLog, digest: str, after: int) -> int:
    """Return the number of the last step that, by the audit log, was about to be sent for this digest."""
    records = [
        JsonView(record.body) for record in audit.of_kind(_INTENT_EVENT, after=after, mentioning=digest)
    ]
    return max(
        (record.get_int("step") or 0 for record in records if record.get_text("digest") == digest), default=0
    )


def _has_audit_record(audit: AuditLog, kind: str, digest: str, after: int) -> bool:
    records = audit.of_kind(kind, after=after, mentioning=digest)
    return any(record.body.get("digest") == digest for record in records)
