"""Answers about the recording of the lab's second application that were once wrong."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evals.lab.scenarios import RECORDINGS
from evals.runner import answered, opened
from interlock.agent.runtime import Runtime
from interlock.replay.replay_input import unpack_archive
from tests.support.database.migrated import migrated

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("real-fleet")]


@pytest.fixture(scope="module")
def runtime(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runtime]:
    folder: Path = tmp_path_factory.mktemp("fleet")
    unpack_archive(RECORDINGS / "real-fleet.tar.xz", folder)
    migrated(folder / "state")
    with opened(folder, folder / "real-fleet") as each:
        yield each


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("question", "present", "absent"),
    [
        ("504s on statements in leeds, backend logs say 200", "timeout server", "is healthy"),
        ("what is wrong in nantes?", "cannot resolve the DNS name mariadb-primary", "unverified"),
        ("what is wrong in riga?", "a peer refuses: Connection Refused: not authorised", "cannot reach"),
        (
            "I rolled back seville, is it ok now?",
            "No check finds a fault in namespace seville",
            "cannot tell",
        ),
        ("is 2.3.1 live in split yet?", "split", "geneva"),
    ],
)
def test_the_brief_is_right(runtime: Runtime, question: str, present: str, absent: str) -> None:
    brief = str(answered(runtime, question)["brief"])
    assert present in brief
    assert absent not in brief


def test_the_field_that_names_a_missing_object_is_the_cause(runtime: Runtime) -> None:
    answer = str(answered(runtime, "what is wrong in namespace tallinn?")["answer"])
    assert "It began when revision 2 set volumes[rules].configMap.name to door-rules" in answer
