"""Chooses the folder of a command's own state, so that a command that only looks creates no database.

Run in the wrong folder, such a command finds no settings. A new database that it left in the default place would
later pass for the real one, for example in a backup.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_state_dir
from interlock.core.store import SQLITE_FILE, build_database_url
from interlock.core.store.settings import StoreSettings

LOOKING_COMMANDS = (
    "audit holds",
    "audit push",
    "audit show",
    "audit tail",
    "doctor",
    "feedback list",
    "history",
    "incidents",
    "incidents show",
    "notes list",
    "proposals",
    "show",
    "token list",
    "watch list",
)
"""They check or show Interlock's own state. A command that reads data for a person must keep its audit records."""


@contextmanager
def open_state(settings: Settings) -> Iterator[tuple[Settings, Path]]:
    """Yield the settings and the state folder to use.

    If the running command only looks and no database exists yet, they lead to a temporary one.
    """
    if _only_looks(settings) and _would_create_database(settings):
        with TemporaryDirectory(prefix="interlock-state-") as temporary_dir:
            yield settings.replace_raw_value(("store", "url"), None), Path(temporary_dir)
    else:
        yield settings, resolve_state_dir(os.environ)


def find_database_file(settings: Settings) -> Path | None:
    """Return where the SQLite database is or will be. Return None for a database on a server or in memory."""
    store_settings = settings.get_section(StoreSettings)
    if not store_settings.url:
        return resolve_state_dir(os.environ) / SQLITE_FILE
    url = build_database_url(store_settings)
    if url.get_backend_name() != "sqlite" or not url.database or url.database == ":memory:":
        return None
    return Path(url.database).absolute()


def _only_looks(settings: Settings) -> bool:
    """The doctor calls each model of the settings, and such a call must stay in the audit log."""
    command_name = _get_command_name()
    if command_name == "doctor" and settings.get_raw_value("agent"):
        return False
    return command_name in LOOKING_COMMANDS


def _get_command_name() -> str:
    context = click.get_current_context(silent=True)
    return context.command_path.removeprefix(context.find_root().command_path).strip() if context else ""


def _would_create_database(settings: Settings) -> bool:
    """A place where no database can be created stays in use, so that the command reports it."""
    database_file = find_database_file(settings)
    if database_file is None or database_file.exists():
        return False
    nearest_path = next(filter(Path.exists, database_file.absolute().parents))
    if settings.get_section(StoreSettings).url and nearest_path != database_file.parent:
        return False  # Only the state folder is created on demand.
    return nearest_path.is_dir() and os.access(nearest_path, os.W_OK)
