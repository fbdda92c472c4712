"""A call that worked with a release works today: the same arguments, in the same order, and no new one that is needed."""

from __future__ import annotations

import warnings
from collections.abc import Iterator
from dataclasses import replace
from importlib import import_module
from pathlib import Path
from typing import get_origin

import pytest

from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.compat.release import RELEASES, listed
from tests.compat.signatures import breaks, signatures

TWO_CALLS = {("35b23e1", "interlock.agent.runtime:Runtime")}
"""The releases differ in its first argument, so no signature fits both. A test below makes this call."""


def broken(release: str) -> Iterator[str]:
    today: dict[str, list[str]] = {}
    for key, released in listed(release, "signatures").items():
        module, _, path = key.partition(":")
        name = path.partition(".")[0]
        if f"{module}:{name}" not in today:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", DeprecationWarning)
                value = getattr(import_module(module), name)
                if get_origin(value):
                    continue  # Whether a type alias has a signature depends on the version of Python.
                today.update(signatures(f"{module}:{name}", value))
        if key not in today:
            yield f"{key} is gone"
        elif (release, key) not in TWO_CALLS:
            yield from (f"{key} {why}" for why in breaks(released, today[key]))


@pytest.mark.parametrize("release", RELEASES)
def test_public_names_keep_their_arguments(release: str) -> None:
    assert not list(broken(release))


@pytest.mark.parametrize(
    ("today", "why"),
    [
        (["a", "b=", "d=", "*", "c=", "e="], []),
        (["a", "b="], ["no longer takes c="]),
        (["a", "b", "*", "c="], ["now needs b"]),
        (["a", "*", "b=", "c="], ["took ['a', 'b'] in this order"]),
        (["a", "d=", "b=", "*", "c="], ["took ['a', 'b'] in this order"]),
    ],
)
def test_each_way_to_break_a_call_is_noticed(today: list[str], why: list[str]) -> None:
    assert list(breaks(["a", "b=", "*", "c="], today)) == why


def test_a_runtime_is_made_from_the_parts_of_another(repo_root: Path, tmp_path: Path) -> None:
    with open_runtime(
        Settings({}),
        principal=Principal("local:ana"),
        replay=repo_root / "replay" / "incidents" / "demo",
        state_dir=tmp_path,
        cache_dir=tmp_path,
        environment={},
    ) as opened:
        parts = replace(opened.parts, principal=Principal("local:bo"))
        for runtime in (Runtime(parts), Runtime(parts=parts)):
            evidence = runtime.call_tool("kubernetes_list", {"kind": "pods", "namespace": "ml-platform"})
            assert "feature-store" in evidence.text
            assert runtime.parts.principal.id == "local:bo"
