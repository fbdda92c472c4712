"""Finds the commit of a checkout or of an installed `interlock` program."""

from __future__ import annotations

import json
import re
from pathlib import Path
from urllib.parse import unquote, urlsplit

from evals.places import ROOT
from interlock.core.errors import InterlockError
from interlock.core.process import run

UNKNOWN = "unknown"
DIGITS = 8


def commit_of_checkout(folder: Path) -> str:
    """The short commit, with `+` when tracked files other than the rows have changed."""
    head = _git(folder, "rev-parse", "HEAD")
    if not head:
        return UNKNOWN
    changed = _git(folder, "status", "--porcelain", "--untracked-files=no", "--", ":!evals/results")
    return head[:DIGITS] + ("+" if changed else "")


def commit_of_program(program: Path) -> str:
    """The commit that pip recorded for the program's environment (PEP 610). A wheel has none."""
    for record in program.resolve().parents[1].glob("lib/*/site-packages/interlock-*/direct_url.json"):
        origin = json.loads(record.read_text(encoding="utf-8"))
        if "vcs_info" in origin:
            return str(origin["vcs_info"]["commit_id"])[:DIGITS]
        if origin.get("dir_info", {}).get("editable"):
            return commit_of_checkout(Path(unquote(urlsplit(origin["url"]).path)))
    return UNKNOWN


def find_release(commit: str, checkout: Path = ROOT) -> str:
    """Return the first version that holds a commit, or "" if the checkout lacks the commit.

    The commit's changelog decides. If it begins with unreleased changes, they belong to the next minor version.
    """
    changelog = _git(checkout, "show", f"{commit.removesuffix('+')}:CHANGELOG.md")
    heading = re.search(r"^## (?P<version>(?P<major>\d+)\.(?P<minor>\d+)\.\d+)", changelog, re.MULTILINE)
    if not heading:
        return ""
    if "## Unreleased" not in changelog[: heading.start()]:
        return heading["version"]
    next_minor = int(heading["minor"]) + 1
    return f"{heading['major']}.{next_minor}.0"


def _git(folder: Path, *arguments: str) -> str:
    try:
        done = run(["git", "-C", str(folder), *arguments])
    except InterlockError:
        return ""
    return done.out.decode().strip() if done.code == 0 else ""
