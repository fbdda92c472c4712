"""Reports what the periodic verification of the audit log and the last backup found."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

from sqlalchemy import select

from interlock.agent.health import Health
from interlock.core.audit import AuditLog
from interlock.core.audit.last_verification import VERIFY_INTERVAL, VERIFY_JOB_NAME, read_last_verification
from interlock.core.store import Store
from interlock.core.store.backup_folder import read_backup_status
from interlock.core.store.tables import job

BROKEN_CHAIN_HINT = "save an unchanged copy of the database; see `interlock audit verify`"
CHECKPOINT_HINT = "see audit.checkpoints in the settings"
_VERIFY_HINT = "run `interlock audit verify`, and look for the job `verify` in the service's log"
_MAX_VERIFICATION_AGE = VERIFY_INTERVAL + timedelta(hours=2)
_MAX_BACKUP_AGE = timedelta(days=2)
_OVERDUE_BACKUP_HINT = "check that the backup job runs daily, and that it is not killed"


def check_last_verification(audit: AuditLog, now: datetime) -> Iterator[Health]:
    with audit.store.read() as connection:
        job_error = connection.execute(select(job.c.error).where(job.c.name == VERIFY_JOB_NAME)).scalar()
    if job_error:
        yield Health("record", "warn", f"the last verification did not finish: {job_error}", _VERIFY_HINT)
    verification = read_last_verification(audit.store)
    if verification is None:
        yield Health("record", "warn", "the service has not verified the audit log yet", _VERIFY_HINT)
        return
    time_text = f"{verification.at:%Y-%m-%d %H:%M} UTC"
    newer_count = audit.size() - verification.records
    if verification.problem:
        yield Health("record", "fail", f"{verification.problem} (found at {time_text})", BROKEN_CHAIN_HINT)
    elif newer_count < 0:
        yield Health("record", "fail", f"the audit log is shorter than at {time_text}", BROKEN_CHAIN_HINT)
    elif now - verification.at > _MAX_VERIFICATION_AGE:
        yield Health(
            "record", "warn", f"the daily verification is overdue; the last was at {time_text}", _VERIFY_HINT
        )
    else:
        summary = (
            f"{verification.records} records were intact at {time_text}, {describe_seal(verification.sealed)}"
        )
        yield Health("record", "ok", f"{summary}; newer and not verified yet: {newer_count}")
    for warning in verification.warnings:
        yield Health("record", "warn", f"{warning} (at {time_text})", CHECKPOINT_HINT)


def describe_seal(sealed_count: int | None) -> str:
    return f"signed up to record {sealed_count}" if sealed_count else "not signed yet"


def check_last_backup(store: Store, now: datetime) -> Iterator[Health]:
    status = read_backup_status(store)
    if status is None:
        return
    subject = f"the backup of {status.at:%Y-%m-%d %H:%M} UTC"
    is_overdue = now - status.at > _MAX_BACKUP_AGE
    if is_overdue:
        yield Health(
            "backup", "warn", f"a backup is overdue; none has followed {subject}", _OVERDUE_BACKUP_HINT
        )
    if status.problem:
        yield Health("backup", "warn", f"{subject}: {status.problem}", status.hint)
    elif not is_overdue:
        yield Health("backup", "ok", f"{subject} is the newest")
