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
from interlock.core.store import SQLITE_FILE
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
def open_state_dir(settings: Settings) -> Iterator[Path]:
    """Yield the state folder, or a temporary one if the running command only looks and no database exists yet."""
    state_dir = resolve_state_dir(os.environ)
    if _get_command_name() in LOOKING_COMMANDS and _would_create_database(settings, state_dir):
        with TemporaryDirectory(prefix="interlock-state-") as temporary_dir:
            yield Path(temporary_dir)
    else:
        yield state_dir


def _get_command_name() -> str:
    context = click.get_current_context(silent=True)
    return context.command_path.removeprefix(context.find_root().command_path).strip() if context else ""


def _would_create_database(settings: Settings, state_dir: Path) -> bool:
    """A folder that cannot be written stays in use, so that the command reports it."""
    if settings.get_section(StoreSettings).url or (state_dir / SQLITE_FILE).exists():
        return False
    nearest_path = next(filter(Path.exists, (state_dir, *state_dir.absolute().parents)))
    return nearest_path.is_dir() and os.access(nearest_path, os.W_OK)
