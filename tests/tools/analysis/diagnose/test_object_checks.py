"""Checks of objects: each finds what is wrong, and is silent about what looks alike and about what is well.

Every example lies in a namespace of its own, and all of them are served by one replay server.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from interlock.core.clusters.objects import build_ref
from interlock.core.clusters.reader import ClusterReader, ClusterReads
from interlock.replay.manifest import Replay
from interlock.tools.analysis.diagnose.checks.registry import load_all_checks
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.scope import build_diagnosis_scope
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding
from tests.tools.analysis.diagnose.diagnosing import open_replay_transport
from tests.tools.analysis.diagnose.dump import NOW, Dump
from tests.tools.analysis.diagnose.object_examples import (
    EXAMPLES,
    NOTES,
    SPOKEN,
    every_example,
    space_of,
    versions,
    zoned,
)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ClusterReads]:
    """Every example in one recording."""
    folder = every_example().write(tmp_path_factory.mktemp("examples"))
    with closing(ClusterReader("replay", open_replay_transport(Replay.load(folder)))) as reader:
        yield reader


def _found(cluster: ClusterReads, check: str, side: str, line: str = "") -> list[Finding]:
    """The active findings of one check that are more than a note."""
    scene = DiagnosisContext(
        cluster, build_diagnosis_scope(space_of(check, side), "", "", None), NOW, timedelta(hours=3)
    )
    scene.select_namespaces()
    (owner, *_) = [build_ref(item) for item in scene.list_objects("deployments")] or [None]
    if line:
        lines = [WorkloadLogLine(NOW, line, owner, "", space_of(check, side), "", "pod")]
        scene.set_log_lines(lines)
    (registered,) = [each for each in load_all_checks() if each.id == check]
    found = [f for f in registered.check.find(scene) if f.state == "active" and f.severity != "info"]
    return [f for f in found if f.subject.kind != "Node" or f.subject.name == space_of(check, side)]


@pytest.mark.parametrize("check", EXAMPLES)
def test_a_check_finds_what_is_wrong_and_nothing_else(cluster: ClusterReads, check: str) -> None:
    (finding, *others) = _found(cluster, check, "wrong")
    assert not others
    assert EXAMPLES[check][3] in finding.headline.text
    assert not _found(cluster, check, "near")
    assert not _found(cluster, check, "well")


def _answer(diagnose: Any, d: Dump, tmp_path: Path) -> str:
    told = diagnose(d.write(tmp_path / "x"), namespace="shop")
    assert not told.unverified()
    return str(told.roots[0])


def test_a_volume_in_another_zone_than_the_node_selector_wants_is_the_cause(
    diagnose: Any, tmp_path: Path
) -> None:
    d = Dump()
    d.add("Node", "nodes", "node-a", "", {}, labels={"topology.kubernetes.io/zone": "eu-1a"})
    d.add("Node", "nodes", "node-b", "", {}, labels={"topology.kubernetes.io/zone": "eu-1b"})
    zoned(d, "shop", "eu-1a", nodeSelector={"topology.kubernetes.io/zone": "eu-1b"})
    assert "volume pv-shop of zone eu-1a, and its node selector wants zone eu-1b" in _answer(
        diagnose, d, tmp_path
    )


@pytest.mark.parametrize("check", SPOKEN)
def test_a_check_finds_what_the_log_speaks_of(cluster: ClusterReads, check: str) -> None:
    *_, line, words = SPOKEN[check]
    (finding,) = _found(cluster, check, "wrong", line)
    assert words in finding.headline.text
    assert not _found(cluster, check, "wrong", "ready"), "nobody feels it"
    assert not _found(cluster, check, "near", line)
    assert not _found(cluster, check, "well", line)


@pytest.mark.parametrize("check", [*EXAMPLES, *SPOKEN])
def test_a_finding_is_a_clause_and_a_next_step(cluster: ClusterReads, check: str) -> None:
    line = SPOKEN[check][3] if check in SPOKEN else ""
    (finding, *_) = _found(cluster, check, "wrong", line)
    (registered,) = [each for each in load_all_checks() if each.id == check]
    brief = registered.check.build_brief(finding)
    assert brief.problem.split()[0].isalpha() and not brief.problem.endswith(".")
    assert brief.next_step and brief.next_step[0].islower()


@pytest.mark.parametrize("check", NOTES)
def test_a_note_is_made_of_what_was_asked_about_and_is_no_trouble(cluster: ClusterReads, check: str) -> None:
    (registered,) = [each for each in load_all_checks() if each.id == check]

    def noted(name: str) -> list[Finding]:
        scene = DiagnosisContext(
            cluster,
            build_diagnosis_scope("notes", "Deployment" if name else "", name, None),
            NOW,
            timedelta(hours=3),
        )
        scene.select_namespaces()
        return list(registered.check.find(scene))

    (note,) = noted("web")
    assert (note.severity, note.part) == ("info", "context")
    assert not noted("tidy")
    assert not noted("")


def test_two_versions_behind_one_service_are_told_unless_they_are_meant(
    diagnose: Any, tmp_path: Path
) -> None:
    for other, name, found in (
        ("1", "web-trial", True),
        ("2", "web-trial", False),
        ("1", "web-canary", False),
    ):
        d = Dump()
        versions(d, "shop", other, name)
        told = diagnose(d.write(tmp_path / f"{other}{name}"), namespace="shop")
        said = " ".join(str(f["statements"][0]) for f in told.data["findings"])
        assert ("which runs 1 and not 2" in said) is found
