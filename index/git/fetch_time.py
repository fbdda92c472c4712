"""Tells when a copy of a repository was last brought up to date, for errors about a commit that it lacks."""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime

from interlock.core.clock import format_time
from interlock.index.git.repository import Repository

FETCH_STAMP_NAME = "interlock-fetched"
"""A file in the Git directory. A fetch of ours touches it after each success, as does the chart's `pull.sh`."""


def add_fetch_time(message: str, repository: Repository) -> str:
    """Return the message with the time of the last fetch, or unchanged if no fetch is recorded."""
    fetch_time = _read_fetch_time(repository)
    if fetch_time is None:
        return message
    return f"{message}; the copy may be behind: it was fetched at {format_time(fetch_time)}"


def _read_fetch_time(repository: Repository) -> datetime | None:
    with suppress(OSError):
        stamp_status = (repository.common_dir / FETCH_STAMP_NAME).lstat()
        return datetime.fromtimestamp(stamp_status.st_mtime, UTC)
    with suppress(OSError):
        fetch_head_status = (repository.git_dir / "FETCH_HEAD").lstat()
        if fetch_head_status.st_size:  # a failed fetch leaves it empty
            return datetime.fromtimestamp(fetch_head_status.st_mtime, UTC)
    return None
