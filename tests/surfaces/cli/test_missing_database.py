"""A command that reads or deletes stored data never succeeds on a database that it has just created."""

import random
import socket
from contextlib import closing

import pytest

from interlock.core.errors import BadInput, NotFound
from interlock.core.settings import Settings
from interlock.core.store import open_configured_store, open_default_sqlite_store
from interlock.core.store.backup import restore_database_backup, write_database_backup
from interlock.surfaces.cli.state_folder import LOOKING_COMMANDS
from tests.support.database.migrated import migrated

COMMANDS = (
    "store backup night.backup",
    "store backup backups --keep 2",
    "store expire",
    "store redact",
    "audit verify",
    "audit export",
    "audit forget oidc:ana --yes",
    "audit hold oidc:ana --reason case",
)


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("is_named", [False, True])
def test_a_missing_database_is_named_and_not_created(interlock, tmp_path, monkeypatch, command, is_named):
    path = tmp_path / ("named.db" if is_named else "state/interlock.db")
    if is_named:
        monkeypatch.setenv("INTERLOCK_STORE__URL", f"sqlite:///{path}")
    result = interlock(*command.split())
    assert result.code != 0 and f"no database at {path}" in " ".join(result.err.split())
    assert not path.exists() and not list(tmp_path.glob("*backup*"))


@pytest.mark.parametrize("command", LOOKING_COMMANDS)
def test_a_command_that_only_looks_leaves_no_database_to_back_up(interlock, tmp_path, command):
    required_args = {"audit show": ["1"], "incidents show": ["inc_1"], "show": ["chg-1"]}.get(command, [])
    result = interlock(*command.split(), *required_args)
    assert "Usage:" not in result.err and "interlock-state-" not in result.out
    assert not (tmp_path / "state").exists()
    assert interlock("store", "backup", "night.backup").code != 0


def test_the_doctor_names_the_database_of_the_settings_and_does_not_create_it(
    interlock, tmp_path, monkeypatch
):
    path = tmp_path / "named.db"
    monkeypatch.setenv("INTERLOCK_STORE__URL", f"sqlite:///{path}")
    assert f"creates {path}" in interlock("doctor").out
    assert not path.exists()


def test_a_backup_names_its_database(interlock, tmp_path):
    migrated(tmp_path / "state")
    assert f"from {tmp_path}/state/interlock.db" in interlock("store", "backup", "night.backup").out


@pytest.mark.parametrize("days", [0, -1])
def test_a_retention_that_deletes_everything_is_refused(interlock, tmp_path, days):
    (tmp_path / "interlock.yaml").write_text(f"store: {{retention_days: {days}}}\n")
    result = interlock("config", "check")
    assert result.code == 2 and "would delete everything" in result.out + result.err


def test_a_backup_with_any_changed_byte_is_whole_or_refused(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path / "old"))) as store:
        summary = write_database_backup(store, tmp_path / "backup")
    content = (tmp_path / "backup").read_bytes()
    generator = random.Random(0)
    refusals = []
    with closing(open_default_sqlite_store(migrated(tmp_path / "new"))) as store:
        for position, byte in enumerate(content):
            changed_byte = bytes([byte ^ generator.randrange(1, 256)])
            (tmp_path / "backup").write_bytes(content[:position] + changed_byte + content[position + 1 :])
            try:
                assert restore_database_backup(store, tmp_path / "backup") == summary
            except BadInput as refusal:
                refusals.append(refusal.message)
    assert len(refusals) > len(content) / 2 and all("damaged" in message for message in refusals)


def test_an_empty_database_on_a_server_is_refused(postgres_url, tmp_path):
    with pytest.raises(NotFound, match="no database at postgresql"):
        open_configured_store(Settings({"store": {"url": postgres_url}}), tmp_path, must_exist=True)


def test_the_kernel_gives_up_on_a_silent_server_within_30_seconds(postgres_url, tmp_path):
    settings = Settings({"store": {"url": postgres_url}})
    with closing(open_configured_store(settings, tmp_path)) as store, store.read() as connection:
        descriptor = connection.connection.driver_connection.fileno()
        with socket.fromfd(descriptor, socket.AF_INET, socket.SOCK_STREAM) as server_socket:
            idle_seconds, interval_seconds, probe_count = (
                server_socket.getsockopt(socket.IPPROTO_TCP, option)
                for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT)
            )
    assert idle_seconds + interval_seconds * probe_count <= 30
