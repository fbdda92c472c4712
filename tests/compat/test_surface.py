"""Every name of a release's surface.yaml still exists: commands, routes, tools, settings, fields, tables, Python names."""

from __future__ import annotations

import warnings
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

from interlock.former import GONE, TABLE, rows
from tests.compat.release import RELEASES, listed
from tests.compat.surface import Surface, surface

KINDS = [(release, kind) for release in RELEASES for kind in listed(release, "surface") if kind != "python"]
UNLISTED_NEEDS = {"tool iac_draft": ("edits[].path", "edits[].old", "edits[].new")}
"""The releases refused a call without these, but their MCP schema did not show them."""


@pytest.fixture(scope="module")
def today() -> Surface:
    return surface()


def broken(release: str, kind: str, today: dict[str, Any]) -> Iterator[str]:
    """What is listed and gone, and what has to be given that could be left out."""
    for name, released in listed(release, "surface")[kind].items():
        if name not in today:
            yield f"{kind} {name}"
            continue
        yield from (f"{kind} {name}: {each}" for each in released["has"] if each not in today[name]["has"])
        # What a new, optional block needs is asked of nobody who wrote for the release.
        added = [
            each
            for each in today[name]["needs"]
            if each not in (*released["needs"], *UNLISTED_NEEDS.get(name, ()))
            and (
                kind not in ("settings", "actions", "routes")
                or each.rpartition(".")[0].removesuffix("[]").removesuffix(".NAME") in ("", *released["has"])
            )
        ]
        yield from (f"{kind} {name}: {each} has to be given now" for each in added)


@pytest.mark.parametrize(("release", "kind"), KINDS)
def test_what_was_there_is_there_still(release: str, kind: str, today: Surface) -> None:
    gone = list(broken(release, kind, today[kind]))
    assert not gone, f"gone since {release}:\n" + "\n".join(gone)


def is_there(module: str, name: str) -> bool:
    """Whether `from module import name` works."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        try:
            return hasattr(import_module(module), name)
        except ImportError:
            return False


@pytest.mark.parametrize("release", RELEASES)
def test_python_names_are_imported_from_where_they_were(release: str) -> None:
    explained = {
        name for name, place in rows(Path(TABLE).read_text().splitlines()).items() if place.startswith(GONE)
    }
    wanted = [
        (module, name)
        for module, released in listed(release, "surface")["python"].items()
        for name in released["has"]
    ]
    gone = {f"{module}:{name}" for module, name in wanted if not is_there(module, name)} - explained
    assert not gone, "give each a line in src/interlock/former.txt:\n" + "\n".join(sorted(gone))
