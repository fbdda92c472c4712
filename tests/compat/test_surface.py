"""Every name of the latest release's surface.yaml still exists: commands, routes, tools, settings, fields and tables."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.compat.release import LATEST_RELEASE, load_promises
from tests.compat.surface import Surface, surface


@pytest.fixture(scope="module")
def today() -> Surface:
    return surface()


def iter_breaks(kind: str, today: dict[str, Any]) -> Iterator[str]:
    """What is listed and gone, and what has to be given that could be left out."""
    for name, released in load_promises("surface")[kind].items():
        if name not in today:
            yield f"{kind} {name}"
            continue
        yield from (f"{kind} {name}: {each}" for each in released["has"] if each not in today[name]["has"])
        # What a new, optional block needs is asked of nobody who wrote for the release.
        added = [
            each
            for each in today[name]["needs"]
            if each not in released["needs"]
            and (
                kind not in ("settings", "actions", "routes")
                or each.rpartition(".")[0].removesuffix("[]").removesuffix(".NAME") in ("", *released["has"])
            )
        ]
        yield from (f"{kind} {name}: {each} has to be given now" for each in added)


@pytest.mark.parametrize("kind", load_promises("surface"))
def test_what_was_there_is_there_still(kind: str, today: Surface) -> None:
    breaks = list(iter_breaks(kind, today[kind]))
    assert not breaks, f"gone since {LATEST_RELEASE}:\n" + "\n".join(breaks)
