"""Commits files to a repository, and applies patches with the real Git."""

from __future__ import annotations

import subprocess

NO_MAINTENANCE = ("-c", "maintenance.auto=false")
"""Git would otherwise start another program after each commit."""


def run_git(folder, *args, stdin=""):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.com")
    subprocess.run(["git", "-C", folder, *identity, *NO_MAINTENANCE, *args], input=stdin.encode(), check=True)


def commit_files(folder, files, message="Change files"):
    """Write and commit files. None deletes a file."""
    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        if content is None:
            (folder / path).unlink()
        else:
            (folder / path).write_bytes(content if isinstance(content, bytes) else content.encode())
    if not (folder / ".git/HEAD").exists():
        run_git(folder, "init", "-q", "-b", "main")
    run_git(folder, "add", "-A")
    run_git(folder, "commit", "-q", "-m", message)


def commit_unfetched_submodule(folder, path):
    """Add a submodule as a clone without `--recurse-submodules` has it: as an empty folder."""
    (folder / path).mkdir(parents=True)
    run_git(folder, "update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},{path}")
    run_git(folder, "commit", "-q", "-m", "Add a submodule")
