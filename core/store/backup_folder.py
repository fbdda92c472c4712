"""Keeps the newest backups in a folder, and leaves room on its volume for the service that shares it.

When space runs out, the oldest backups are deleted early, if the new one then fits. The newest is deleted only
after its successor is complete. The outcome is stored for the health page.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from pydantic import AwareDatetime, BaseModel, ValidationError

from interlock.core.errors import BadInput, InterlockError, StoreFailed
from interlock.core.store import Store
from interlock.core.store.backup import BackupSummary, measure_backup_bytes, write_database_backup
from interlock.core.store.key_value import read_stored_value, write_stored_value

_STORED_NAME = "backup.status"
_FILE_PATTERN = "interlock-????????T??????Z.backup"
_RESERVED_SHARE = 0.05
_MAX_RESERVED_BYTES = 256 * 2**20
_WARNING_SHARE = 0.75
_GROWTH_FACTOR = 1.01
"""The database may grow between measuring a backup and writing it."""
_ABANDONED_AFTER = timedelta(hours=1)
_SPACE_HINT = (
    "use a larger volume (the chart's backup.claim), keep fewer backups, or lower store.retention_days"
)


class _VolumeFullError(Exception):
    """The backup does not fit beside all the older ones."""


class BackupStatus(BaseModel):
    """The outcome of the last backup. `problem` is a failure, or a warning about space."""

    at: AwareDatetime
    problem: str = ""
    hint: str = ""


@dataclass(frozen=True)
class BackupFolder:
    """`measure_volume` returns the total, used and free bytes of the folder's volume."""

    path: Path
    keep_count: int
    measure_volume: Callable[[Path], tuple[int, int, int]] = shutil.disk_usage

    def add_backup(self, store: Store, now: datetime) -> tuple[BackupSummary, BackupStatus]:
        """Write a backup, and point the link `latest` at it. Raises BadInput if it cannot be written."""
        new_file = self.path / f"interlock-{now:%Y%m%dT%H%M%SZ}.backup"
        try:
            summary = self._write_and_rotate(store, new_file, now)
        except InterlockError as error:
            _save_status(
                store, BackupStatus(at=now, problem=f"it failed: {error.message}", hint=error.hint or "")
            )
            raise
        status = self._assess_space(new_file, now)
        _save_status(store, status)
        return summary, status

    def _write_and_rotate(self, store: Store, new_file: Path, now: datetime) -> BackupSummary:
        try:
            self.path.mkdir(parents=True, exist_ok=True)
            for partial_file in self.path.glob(f".{_FILE_PATTERN}.part"):
                if partial_file.stat().st_mtime < (now - _ABANDONED_AFTER).timestamp():
                    partial_file.unlink()
            summary = self._write_backup(store, new_file)
            new_link = self.path / ".latest"
            new_link.unlink(missing_ok=True)
            new_link.symlink_to(new_file.name)
            new_link.replace(self.path / "latest")
            for old_file in self._list_backups()[self.keep_count :]:
                old_file.unlink()
        except OSError as error:
            raise BadInput(f"cannot keep backups in {self.path}: {error.strerror}") from None
        return summary

    def _write_backup(self, store: Store, new_file: Path) -> BackupSummary:
        with suppress(_VolumeFullError):
            return write_database_backup(store, new_file, make_room=self._require_room)
        backup_bytes = measure_backup_bytes(store)
        self._make_room(int(backup_bytes * _GROWTH_FACTOR))
        return write_database_backup(store, new_file, make_room=self._make_room)

    def _require_room(self) -> None:
        if self._measure_spare_bytes() < 0:
            raise _VolumeFullError

    def _list_backups(self) -> list[Path]:
        """Return the newest first. The link decides, because a wrong clock may have named another file."""
        latest_name = (self.path / "latest").resolve().name
        files = self.path.glob(_FILE_PATTERN)
        return sorted(files, key=lambda file: (file.name == latest_name, file.name), reverse=True)

    def _measure_spare_bytes(self) -> int:
        total_bytes, _, free_bytes = self.measure_volume(self.path)
        return free_bytes - min(int(total_bytes * _RESERVED_SHARE), _MAX_RESERVED_BYTES)

    def _make_room(self, needed_bytes: int = 0) -> None:
        missing_bytes = needed_bytes - self._measure_spare_bytes()
        if missing_bytes <= 0:
            return
        older_files = self._list_backups()[1:]
        if _sum_file_sizes(older_files) < missing_bytes:
            raise BadInput(f"the volume of {self.path} is too full for another backup", hint=_SPACE_HINT)
        while missing_bytes > 0:
            oldest_file = older_files.pop()
            missing_bytes -= oldest_file.stat().st_size
            oldest_file.unlink()

    def _assess_space(self, new_file: Path, now: datetime) -> BackupStatus:
        needed_bytes = (self.keep_count + 1) * new_file.stat().st_size
        room_bytes = self._measure_spare_bytes() + _sum_file_sizes(self._list_backups())
        if needed_bytes <= room_bytes * _WARNING_SHARE:
            return BackupStatus(at=now)
        problem = (
            f"keeping {self.keep_count} and writing one more needs {needed_bytes / 1e6:,.0f} MB, and the volume has "
            f"{room_bytes / 1e6:,.0f} MB for them; when it is full, fewer are kept"
        )
        return BackupStatus(at=now, problem=problem, hint=_SPACE_HINT)


def read_backup_status(store: Store) -> BackupStatus | None:
    try:
        return BackupStatus.model_validate(read_stored_value(store, _STORED_NAME))
    except ValidationError:
        return None


def _save_status(store: Store, status: BackupStatus) -> None:
    with suppress(StoreFailed):  # a backup needs only the right to read
        write_stored_value(store, _STORED_NAME, status.model_dump(mode="json"))


def _sum_file_sizes(files: list[Path]) -> int:
    return sum(file.stat().st_size for file in files)
