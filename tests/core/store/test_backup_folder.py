"""Backups fit their volume or warn, and the last good one stays."""

import os
import random
from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest
from click.testing import CliRunner

from interlock.agent.setup.doctor.stored_results import check_last_backup
from interlock.core.errors import BadInput
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.backup import restore_database_backup
from interlock.core.store.backup_folder import BackupFolder
from interlock.core.store.key_value import write_stored_value
from interlock.surfaces.cli.commands.store import backup
from tests.support.database.migrated import migrated

AT = datetime(2026, 4, 18, tzinfo=UTC)
VOLUME_BYTES = 3_000_000


def measure_volume(path):
    used_bytes = sum(file.lstat().st_size for file in path.iterdir())
    assert used_bytes < VOLUME_BYTES
    return VOLUME_BYTES, used_bytes, VOLUME_BYTES - used_bytes


def test_growing_backups_warn_then_keep_fewer_and_never_lose_the_last(either_store, tmp_path):
    folder = BackupFolder(tmp_path / "backups", 3, measure_volume)

    def grow_database(row_numbers):
        for number in row_numbers:
            write_stored_value(either_store, f"row{number}", random.Random(number).randbytes(44_000).hex())

    outcomes = []
    for day, new_rows in enumerate([(), (), (), (), range(12), range(12, 24), ()]):
        grow_database(new_rows)
        summary, _ = folder.add_backup(either_store, AT + timedelta(days=day))
        [finding] = check_last_backup(either_store, AT)
        outcomes.append((len(list(folder.path.glob("*.backup"))), finding.state))
    assert outcomes == [(1, "ok"), (2, "ok"), (3, "ok"), (3, "ok"), (3, "warn"), (3, "warn"), (2, "warn")]

    grow_database(range(24, 40))
    with pytest.raises(BadInput, match="too full"):
        folder.add_backup(either_store, AT + timedelta(days=9))
    [finding] = check_last_backup(either_store, AT)
    assert finding.state == "warn" and "failed" in finding.detail
    assert len(list(folder.path.glob("*.backup"))) == 2
    with closing(open_default_sqlite_store(migrated(tmp_path / "new"))) as new_store:
        assert restore_database_backup(new_store, folder.path / "latest") == summary


def test_the_command_keeps_its_new_backup_and_removes_only_its_own_files(tmp_path):
    folder = tmp_path / "backups"
    folder.mkdir()
    for name in (
        "interlock-29990101T000000Z.backup",
        ".interlock-20200101T000000Z.backup.part",
        "mine.backup",
    ):
        (folder / name).touch()
        os.utime(folder / name, (0, 0))
    environment = {"INTERLOCK_STATE_DIR": str(migrated(tmp_path / "state"))}
    result = CliRunner().invoke(backup, [str(folder), "--keep", "1"], env=environment)
    assert result.exit_code == 0, result.output
    new_file = (folder / "latest").resolve()
    assert new_file.stat().st_size
    assert {file.name for file in folder.iterdir()} == {"latest", "mine.backup", new_file.name}


def test_an_old_backup_is_overdue(either_store, tmp_path):
    BackupFolder(tmp_path / "backups", 3, measure_volume).add_backup(either_store, AT)
    [recent_finding] = check_last_backup(either_store, AT + timedelta(hours=30))
    [old_finding] = check_last_backup(either_store, AT + timedelta(days=3))
    assert (recent_finding.state, old_finding.state) == ("ok", "warn")
    assert "overdue" in old_finding.detail
