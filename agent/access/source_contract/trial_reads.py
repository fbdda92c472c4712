"""Lets a health check make the reads of a source's tools, because a status page needs fewer rights than they do."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace

from interlock.agent.health import Health
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import (
    capture_gaps,
    classify_read_error,
    dismiss_failed_read,
    format_unread,
    report_gap,
)

_FAILURE_REASONS = ("unreachable", "denied", "timeout", "failed", "unknown_shape")
_MAX_NAMED_FAILURES = 3
_HINT = "compare the login's rights with the source's page in the manual"


def check_with_reads(check: Callable[[], Health]) -> Health:
    """Run a check. Its finding is at best a warning if a read failed, even one that a reader has caught."""
    with capture_gaps() as gap_log:
        finding = check()
    failures = [gap for gap in gap_log.list_gaps() if gap.is_needed and gap.reason in _FAILURE_REASONS]
    if not failures or finding.state == "fail":
        return finding
    subjects = "; ".join(gap.subject for gap in failures[:_MAX_NAMED_FAILURES])
    return replace(
        finding,
        state="warn",
        detail=f"{finding.detail}; {format_unread(subjects)}",
        hint=finding.hint or _HINT,
        cause=failures[0].reason,
    )


@contextmanager
def try_read(subject: str) -> Iterator[None]:
    """Turn an error of the block into a failure for `check_with_reads`, and go on."""
    try:
        yield
    except InterlockError as error:
        dismiss_failed_read(error)
        reason = classify_read_error(error)
        report_gap(
            "doctor", reason if reason in _FAILURE_REASONS else "failed", f"{subject} ({error.message})"
        )
