"""Every field that the latest release's JSON had keeps its type, and each command its exit code. Texts may change."""

from __future__ import annotations

import io
import json
import shlex
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from interlock.core.store import open_default_sqlite_store
from tests.compat.conftest import Upgraded, read_release_database
from tests.compat.release import COMMANDS, LATEST_RELEASE, TEMPORARY_FIELDS, TEXT, replies

pytestmark = pytest.mark.system

FREE = {"args", "body", "redactions"}
"""Hold whatever names there are."""
FIRST = {"index-verify": "index-build"}
"""What has to be done before."""
NULL = "NoneType"


@cache
def migrate_release_database(release: str) -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        database_file = Path(folder) / "interlock.db"
        database_file.write_bytes(read_release_database(release))
        open_default_sqlite_store(Path(folder)).close()
        return database_file.read_bytes()


@pytest.fixture
def release() -> str:
    return LATEST_RELEASE


@pytest.fixture
def release_database(release: str) -> bytes:
    """Migrated once for all commands. In `test_stored.py`, each test's first command migrates it."""
    return migrate_release_database(release)


def fields(said: Any) -> dict[str, set[str]]:
    """The types of each field, by its path."""
    found: dict[str, set[str]] = {}
    for path, kind in _fields(said, ""):
        found.setdefault(path, set()).add(kind)
    return found


def _fields(said: Any, path: str) -> Iterator[tuple[str, str]]:
    yield path, "number" if type(said) in (int, float) else type(said).__name__
    if path.rpartition(".")[2] in FREE:
        return
    if isinstance(said, dict):
        for name, each in said.items():
            yield from _fields(each, f"{path}.{name}")
    elif isinstance(said, list):
        for each in said:
            yield from _fields(each, f"{path}.[]")


def lost(then: dict[str, set[str]], now: dict[str, set[str]]) -> Iterator[str]:
    """Fields that are gone or of another type. A list that is empty now, and what is null, may hold what it held."""
    for path, kinds in then.items():
        above, _, name = path.rpartition(".")
        if path in now:
            if not (kinds | {NULL}) >= now[path] - {NULL} and kinds != {NULL}:
                yield f"{path} was {kinds} and is {now[path]}"
        elif above in now and name not in {"[]", *TEMPORARY_FIELDS} and now[above] != {NULL}:
            yield f"{path} is gone"


@pytest.mark.parametrize("name", COMMANDS)
def test_the_fields_of_an_answer_keep_their_names_and_types(
    name: str, upgraded: Upgraded, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(TEXT.encode())))
    if name in FIRST:
        assert upgraded.run(*shlex.split(COMMANDS[FIRST[name]])).code == 0
    done = upgraded.run(*shlex.split(COMMANDS[name].format_map(upgraded.ids)))
    then = upgraded.released(name)
    assert done.code == then["code"] or name == "doctor", done.err  # the doctor's tells of this machine
    now = [json.loads(line) for line in done.out.splitlines()]
    assert now
    assert not [*lost(fields(then["out"]), fields(now))]


def test_the_service_answers_with_the_same_codes_fields_and_types(upgraded: Upgraded) -> None:
    then = json.loads((upgraded.fixtures / "replies.json").read_text())
    with upgraded.served() as client:
        now = replies(client, upgraded.ids)
    assert {name: each["code"] for name, each in now.items()} == {
        name: each["code"] for name, each in then.items()
    }
    assert not [
        f"{name}{gone}" for name, each in then.items() for gone in lost(fields(each), fields(now[name]))
    ]
