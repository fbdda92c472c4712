"""Writes a file for `interlock init`, and keeps the file that it replaces."""

from __future__ import annotations

import os
from contextlib import suppress
from itertools import count
from pathlib import Path

import click

from interlock.core.errors import BadInput


def write_settings_with_backup(path: Path, text: str, existing_file: Path | None) -> None:
    """Write the settings file atomically. An existing file is renamed to an unused backup name.

    Raises BadInput if the file cannot be written.
    """
    from interlock.core.settings_files import is_file_trusted, trust_file

    # The new text may repeat parts of the existing file.
    is_trusted = existing_file is None or is_file_trusted(existing_file, os.environ)
    temporary_file = path.with_name(f".{path.name}.new")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        temporary_file.write_text(text, encoding="utf-8")
        if existing_file:
            backup_paths = (
                existing_file.with_name(f"{existing_file.name}.{number}.bak") for number in count(1)
            )
            click.echo(
                f"kept the old file as {existing_file.rename(next(backup_path for backup_path in backup_paths if not backup_path.exists()))}"
            )
        temporary_file.replace(path)
    except OSError as error:
        raise BadInput(
            f"cannot write {path}: {error.strerror}", hint="name another file with --output"
        ) from None
    if is_trusted:
        with suppress(BadInput):  # the doctor reports a state folder that cannot be written
            trust_file(path, os.environ)
