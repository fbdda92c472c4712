"""Creates the demo's Git repository from the folder `company` and the commits in `history.yaml`."""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from datetime import datetime, timedelta
from pathlib import Path

from pydantic import BaseModel, TypeAdapter

from interlock.core.errors import InterlockError
from interlock.core.formats.documents import parse_yaml
from interlock.core.process import run

_COMPANY_DIR = Path(__file__).parent / "company"
_HISTORY_FILE = Path(__file__).parent / "history.yaml"


class _Edit(BaseModel):
    file: str
    old: str
    new: str


class _Commit(BaseModel):
    """`adds` are the files of the folder `company` that do not exist before this commit."""

    author: str
    age: timedelta
    message: str
    edits: tuple[_Edit, ...] = ()
    adds: tuple[str, ...] = ()


def create_demo_repository(folder: Path, now: datetime) -> None:
    """Create the repository in a new folder. Its commits are dated back from `now`.

    Raises InterlockError if Git is missing or fails.
    """
    history = parse_yaml(_HISTORY_FILE.read_text(encoding="utf-8"), str(_HISTORY_FILE))
    commits = TypeAdapter(list[_Commit]).validate_python(history)
    source_files = (path for path in _COMPANY_DIR.rglob("*") if path.is_file())
    first_files = {str(path.relative_to(_COMPANY_DIR)) for path in source_files}
    first_files -= {name for commit in commits for name in commit.adds}
    for name in first_files:
        _copy_company_file(name, folder)
    _run_git(folder, "init", "--quiet", "--template=")
    _run_git(folder, "symbolic-ref", "HEAD", "refs/heads/main")
    for commit in commits:
        _make_commit(folder, commit, now - commit.age)


def _copy_company_file(name: str, folder: Path) -> None:
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(_COMPANY_DIR / name, folder / name)


def _make_commit(folder: Path, commit: _Commit, committed_at: datetime) -> None:
    for name in commit.adds:
        _copy_company_file(name, folder)
    for edit in commit.edits:
        path = folder / edit.file
        path.write_text(path.read_text(encoding="utf-8").replace(edit.old, edit.new), encoding="utf-8")
    identity = {
        "NAME": commit.author,
        "EMAIL": f"{commit.author}@example.com",
        "DATE": committed_at.isoformat(),
    }
    variables = {
        f"GIT_{role}_{name}": value for role in ("AUTHOR", "COMMITTER") for name, value in identity.items()
    }
    _run_git(folder, "add", "--all", "--force")
    _run_git(folder, "commit", "--quiet", "--message", commit.message, variables=variables)


def _run_git(folder: Path, *arguments: str, variables: Mapping[str, str] | None = None) -> None:
    # The user's own configuration could sign the commits or run hooks.
    isolation = {"HOME": str(folder), "GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1"}
    try:
        finished = run(["git", *arguments], cwd=folder, environment={**isolation, **(variables or {})})
    except InterlockError as error:
        error.hint = "the demo needs Git for its repository: install it"
        raise
    if finished.code:
        raise InterlockError(
            f"git cannot create the demo's repository: {finished.err.decode(errors='replace')}"
        )
