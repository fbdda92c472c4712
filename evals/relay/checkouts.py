"""Checks a repository out at a commit or its parent, without any later history."""

from __future__ import annotations

import fcntl
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path

from interlock.core.errors import InterlockError
from interlock.core.process import run

HISTORY_DEPTH = 30


def run_git(folder: Path, *args: str, stdin: bytes = b"") -> bytes:
    process = run(["git", "-C", str(folder), *args], given=stdin, seconds=600, limit=2**28)
    if process.code:
        raise InterlockError(f"git {args[0]} failed in {folder}: {process.err.decode(errors='replace')}")
    return process.out


def check_out_parent(repository: Path, commit: str, folder: Path, depth: int = HISTORY_DEPTH) -> None:
    check_out_commit(repository, f"{commit}^", folder, depth)


def check_out_commit(repository: Path, commit: str, folder: Path, depth: int) -> None:
    """Give the folder a new `.git`. Files that are already right keep their times, so their index stays valid."""
    head = run_git(repository, "rev-parse", commit).decode().strip()
    folder.mkdir(parents=True, exist_ok=True)
    shutil.rmtree(folder / ".git", ignore_errors=True)
    run_git(folder, "init", "-q", "-b", "main")
    missing_ids = _copy_history(repository, head, folder, depth)
    run_git(folder, "reset", "-q", "--refresh", head)
    entries = filter(None, run_git(folder, "ls-files", "-sz").split(b"\0"))
    missing_paths = [
        entry.partition(b"\t")[2] + b"\0" for entry in entries if entry.split()[1] in missing_ids
    ]
    run_git(folder, "update-index", "--skip-worktree", "-z", "--stdin", stdin=b"".join(missing_paths))
    run_git(folder, "reset", "-q", "--hard")
    run_git(folder, "clean", "-qfdx")


def _copy_history(repository: Path, head: str, folder: Path, depth: int) -> set[bytes]:
    """Copy the newest commits, and return the objects that the clone lacks. `git fetch` would fail on those."""
    options = (f"--max-count={depth}", head)
    lines = run_git(repository, "rev-list", "--objects", "--missing=print", *options).splitlines()
    listing = b"".join(line + b"\n" for line in lines if not line.startswith(b"?"))
    pack = run_git(repository, "pack-objects", "-q", "--stdout", "--window=0", stdin=listing)
    run_git(folder, "index-pack", "--stdin", stdin=pack)
    families = [line.split() for line in run_git(repository, "rev-list", "--parents", *options).splitlines()]
    commits = {family[0] for family in families}
    oldest_commits = (
        family[0] + b"\n" for family in families if len(family) == 1 or not commits.issuperset(family)
    )
    (folder / ".git" / "shallow").write_bytes(b"".join(oldest_commits))
    return {line[1:] for line in lines if line.startswith(b"?")}


@contextmanager
def borrow_checkout(pool: Path, repository: Path, commit: str) -> Iterator[Path]:
    """Yield the repository's first free folder. Jobs that do not overlap share that folder and its index."""
    for number in count(1):
        folder = pool.resolve() / str(number) / repository.name
        folder.mkdir(parents=True, exist_ok=True)
        with folder.with_name(f"{folder.name}.lock").open("w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            check_out_parent(repository, commit, folder)
            yield folder
            return


def read_work_tree(folder: Path) -> dict[str, bytes]:
    """Return the files, with links inside the folder followed."""
    files = {path.relative_to(folder).as_posix(): path for path in folder.rglob("*")}
    return {
        name: path.read_bytes()
        for name, path in files.items()
        if not name.startswith(".git/") and path.is_file() and path.resolve().is_relative_to(folder.resolve())
    }
