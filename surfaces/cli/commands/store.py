"""The `interlock store` commands, which migrate, back up, restore and move Interlock's database, and delete
expired data.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.surfaces.cli.options import add_config_option, load_cli_settings

if TYPE_CHECKING:
    from interlock.core.settings import Settings
    from interlock.core.store import Store

_ADMIN_PASSWORD_VARIABLE = "POSTGRES_ADMIN_PASSWORD"  # noqa: S105


@click.group()
def store() -> None:
    """Migrate, back up, restore, move and clear Interlock's own database."""


@store.command(
    epilog="\b\nExamples:\n"
    "  interlock store migrate\n"
    "  INTERLOCK_STORE_URL=postgresql://owner@db/interlock interlock store migrate --roles --wait 120\n"
    "  interlock store migrate --roles --admin postgres"
)
@click.option("--roles", is_flag=True, help="Also create the roles and grants for split mode (PostgreSQL).")
@click.option(
    "--wait",
    type=click.IntRange(0, 3600),
    default=0,
    metavar="SECONDS",
    help="Wait for the database server to respond.",
)
@click.option(
    "--admin",
    default="",
    metavar="USER",
    help="First create the database and its owner, if they are missing, as this PostgreSQL administrator. "
    f"The password comes from {_ADMIN_PASSWORD_VARIABLE} or a prompt; without one, nothing is created.",
)
@add_config_option
def migrate(roles: bool, wait: int, admin: str, config: Path | None) -> None:
    """Migrate the database to this version's schema, connecting as its owner.

    It is safe to repeat, and to run while replicas are serving. Role names and passwords come from
    store.chat_url and store.approvals_url.
    """
    from interlock.core.store.roles import create_database_roles
    from interlock.core.store.settings import StoreSettings
    from interlock.core.store.tables import HEAD_REVISION

    if admin:
        _create_missing_database(load_cli_settings(config), admin, wait)
    with _open_settings_and_store(config, wait) as (settings, database):
        click.echo(f"the schema is {HEAD_REVISION}")
        if roles:
            role_names = create_database_roles(database, settings.get_section(StoreSettings))
            click.echo(f"the roles {' and '.join(role_names)} have their grants")


@store.command(epilog="\b\nExample:\n  interlock store backup interlock-2026-11-23.backup")
@click.argument("file", type=click.Path(path_type=Path))
@click.option(
    "--keep",
    type=click.IntRange(1),
    metavar="N",
    help="Treat FILE as a folder: add a dated backup, and keep the newest N that fit its volume.",
)
@add_config_option
def backup(file: Path, keep: int | None, config: Path | None) -> None:
    """Back up the database to a new file, and print which database that was.

    A database that does not exist is refused. The file contains names and redacted text, so protect it.
    """
    from interlock.core.clock import SystemClock
    from interlock.core.store import format_database_name
    from interlock.core.store.backup import write_database_backup
    from interlock.core.store.backup_folder import BackupFolder

    with _open_settings_and_store(config, must_exist=True) as (_, database):
        if keep is None:
            summary = write_database_backup(database, file)
        else:
            summary, status = BackupFolder(file, keep).add_backup(database, SystemClock().now())
            if status.problem:
                click.echo(f"warning: {status.problem}; {status.hint}", err=True)
    click.echo(
        f"{summary.rows} rows, sha256 {summary.sha256[:16]}, from {format_database_name(database.engine.url)}"
    )


@store.command(
    epilog="\b\nExample:\n  INTERLOCK_STORE_URL=postgresql+psycopg://... interlock store restore FILE"
)
@click.argument("file", type=click.Path(path_type=Path, exists=True, dir_okay=False))
@add_config_option
def restore(file: Path, config: Path | None) -> None:
    """Restore a backup into an empty database, and verify its audit log.

    No change from before the restore goes back by itself. The output lists them, and the pauses of Argo CD or
    Flux that the backup lacks.
    """
    from interlock.surfaces.cli.store_restore import restore_database

    with _open_settings_and_store(config) as (settings, database):
        for line in restore_database(settings, database, file):
            click.echo(line)


@store.command(
    epilog="\b\nExample:\n  INTERLOCK_STORE__URL=postgresql://owner@db/interlock interlock store move"
)
@add_config_option
def move(config: Path | None) -> None:
    """Move the state folder's SQLite database into the empty PostgreSQL database of store.url.

    Stop the service first. Open changes are revoked, and the audit log records the public half of the old
    approvals key, so that the approvals service can start with a new one. It is safe to repeat.
    """
    from interlock.core.settings.load import resolve_state_dir
    from interlock.surfaces.cli.store_move import move_sqlite_database

    with _open_settings_and_store(config) as (settings, database):
        for line in move_sqlite_database(settings, resolve_state_dir(os.environ), database):
            click.echo(line)


@store.command(epilog="\b\nExample:\n  interlock store expire --days 90")
@click.option("--days", type=click.IntRange(min=1), help="Older than this (default: store.retention_days).")
@add_config_option
def expire(days: int | None, config: Path | None) -> None:
    """Delete expired evidence and conversations. Data on legal hold and the audit log are never deleted."""
    from interlock.core.clock import SystemClock
    from interlock.core.store.retention import Retention
    from interlock.core.store.settings import StoreSettings

    with _open_settings_and_store(config, must_exist=True) as (settings, database):
        retention_days = days or settings.get_section(StoreSettings).retention_days
        removed_counts = Retention(database, SystemClock()).delete_expired_rows(retention_days)
    click.echo(
        f"removed {removed_counts.turns} turns, {removed_counts.evidence} evidence, {removed_counts.events} events over {retention_days} days old"
    )


@store.command(epilog="\b\nExample:\n  interlock store redact")
@add_config_option
def redact(config: Path | None) -> None:
    """Mask the secrets of server configuration files that an earlier version stored.

    An upgrade does this once. Run it again if replicas of the earlier version kept writing after that.
    """
    from interlock.core.store.stored_secrets import mask_stored_secrets

    with _open_settings_and_store(config, must_exist=True) as (_, database), database.write() as connection:
        changed_counts = mask_stored_secrets(connection)
    click.echo(f"masked secrets in {sum(changed_counts.values())} rows")


def _create_missing_database(settings: Settings, admin_name: str, wait_seconds: int) -> None:
    from interlock.core.store import build_database_url
    from interlock.core.store.creation import create_database
    from interlock.core.store.roles import Role
    from interlock.core.store.settings import StoreSettings

    owner_url = build_database_url(settings.get_section(StoreSettings))
    password = os.environ.get(_ADMIN_PASSWORD_VARIABLE, "")
    if not password and sys.stdin.isatty():
        password = click.prompt(f"PostgreSQL password of {admin_name}", hide_input=True, err=True)
    if not password:  # the chart's Job on an upgrade: the administrator's Secret has been deleted
        click.echo(f"{_ADMIN_PASSWORD_VARIABLE} is not set, so the database must exist")
        return
    created_objects = create_database(owner_url, Role(admin_name, password), wait_seconds=wait_seconds)
    click.echo(f"created {' and '.join(created_objects)}" if created_objects else "the database exists")


@contextmanager
def _open_settings_and_store(
    config: Path | None, wait_seconds: int = 0, *, must_exist: bool = False
) -> Iterator[tuple[Settings, Store]]:
    from interlock.core.settings.load import resolve_state_dir
    from interlock.core.store import open_configured_store

    settings = load_cli_settings(config)
    database = open_configured_store(
        settings, resolve_state_dir(os.environ), wait_seconds=wait_seconds, must_exist=must_exist
    )
    try:
        yield settings, database
    finally:
        database.close()
