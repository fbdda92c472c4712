"""Finds the clones in folders, and opens the product on one of them."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import click

add_folders_argument = click.argument(
    "folders",
    nargs=-1,
    required=True,
    type=click.Path(exists=True, file_okay=False, resolve_path=True, path_type=Path),
)


def find_clones(folders: Sequence[Path]) -> list[Path]:
    clones = [
        path.parent
        for folder in folders
        for glob in (".git", "*/.git", "*/*/.git")
        for path in sorted(folder.glob(glob))
    ]
    if not clones:
        raise click.UsageError("the folders hold no Git clones")
    return clones
