"""Finds the invented sets of questions. The project holds the newest five; the others are restored from git history."""

from __future__ import annotations

import tempfile
from pathlib import Path

from evals.places import ROOT, cache
from interlock.core.errors import BadInput
from interlock.core.process import run
from interlock.replay.replay_input import unpack_archive

ASKED = ROOT / "evals" / "asked"
COMPLETE_AT = "10d21f2b"
"""The last commit that holds all 85 sets."""


def restored() -> Path:
    """The folder in the cache with all 85 sets, their clusters and verdicts; the first call fills it.

    Raises:
        BadInput: when the checkout lacks the history.
    """
    folder = cache() / f"asked-{COMPLETE_AT}"
    if folder.is_dir():
        return folder
    command = ["git", "-C", str(ROOT), "archive", COMPLETE_AT, "evals/asked"]
    done = run(command, seconds=600, limit=2**27)
    if done.code:
        raise BadInput(
            f"the older sets are in commit {COMPLETE_AT}, which this checkout lacks",
            hint="use a full clone, or run `git fetch --unshallow`",
        )
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
        archive = Path(scratch, "sets.tar")
        archive.write_bytes(done.out)
        unpack_archive(archive, Path(scratch))
        if not folder.is_dir():
            Path(scratch, "evals", "asked").rename(folder)
    return folder


def file_of_set(name: str) -> Path:
    """The questions of one set, restored if the project does not hold them."""
    path = ASKED / f"{name}.jsonl"
    if not path.exists():
        path = restored() / path.name
    if not path.exists():
        raise BadInput(f"there is no set {name}", hint=f"the sets are the .jsonl files in {path.parent}")
    return path


def all_sets() -> list[Path]:
    """The questions of every set by name, the restored ones included."""
    files = {path.name: path for folder in (restored(), ASKED) for path in folder.glob("*.jsonl")}
    return [files[name] for name in sorted(files)]
