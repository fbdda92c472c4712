"""On the recording of a real cluster: padding and the name of a namespace change no answer."""

from __future__ import annotations

import json
import random
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from evals.runner import answered, opened
from interlock.agent.intake.words import COMMON_QUESTION_WORDS
from interlock.agent.runtime import Runtime
from interlock.replay.replay_input import unpack_archive
from tests.support.database.migrated import migrated

pytestmark = pytest.mark.system
NAMESPACES = ("invoices", "giftcards", "catalog", "uploads", "staging")
QUESTIONS = (
    "what is wrong in {}?",
    "why does the api in {} fail?",
    "is everything ok in {}?",
    "what changed in {} today?",
    "how many pods are in {}?",
    "is it safe to restart the worker in {}?",
)
BEFORE = (
    "Hi team, sorry to bother you. ",
    "good morning! could you please tell me ",
    "I am new here and my manager sent me to you before the standup. ",
    "Quick question, ",
)
AFTER = ("", " Thanks a lot in advance!", " No rush, cheers.", " We have a customer demo at four.")
BENCHMARK = (
    "The Kubernetes environment in namespace `{}` has a fault. A high-level symptom was reported: "
    "'Partial Service Unreachability'. Diagnose the root cause of this incident."
)


@pytest.fixture(scope="module")
def recording(tmp_path_factory: pytest.TempPathFactory, repo_root: Path) -> Path:
    folder = tmp_path_factory.mktemp("lab")
    unpack_archive(repo_root / "evals" / "lab" / "recordings" / "real-shop.tar.xz", folder)
    return folder / "real-shop"


@pytest.fixture(scope="module")
def runtime(recording: Path) -> Iterator[Runtime]:
    migrated(recording.parent / "state")
    with opened(recording.parent, recording) as each:
        yield each


def brief(runtime: Runtime, question: str) -> str:
    return str(answered(runtime, question)["brief"])


def rewritten(source: Path, target: Path, old: str, new: str) -> None:
    """Copy the folder of a namespace under another name."""
    shutil.copytree(source, target)
    for file in (each for each in target.rglob("*") if each.is_file()):
        file.write_text(re.sub(rf"\b{old}\b", new, file.read_text()))


def edit_json(file: Path, old: str, names: list[str]) -> None:
    """Replace the Namespace `old` by namespaces of these names."""
    listing = json.loads(file.read_text())
    own = json.dumps(next(item for item in listing["items"] if item["metadata"]["name"] == old))
    others = [item for item in listing["items"] if item["metadata"]["name"] != old]
    listing["items"] = [*others, *(json.loads(own.replace(f'"{old}"', f'"{name}"')) for name in names)]
    file.write_text(json.dumps(listing))


def variant(recording: Path, folder: Path, old: str, names: list[str]) -> Path:
    """The recording with one namespace under each of other names."""
    copy = Path(shutil.copytree(recording, folder / "replay", ignore=shutil.ignore_patterns(old)))
    for name in names:
        rewritten(recording / "cluster" / old, copy / "cluster" / name, old, name)
    edit_json(copy / "cluster" / "namespaces.json", old, names)
    migrated(folder / "state")
    return copy


@pytest.mark.matrix(keep=1)
@pytest.mark.parametrize("seed", range(len(QUESTIONS)))
def test_padding_changes_no_answer(seed: int, runtime: Runtime) -> None:
    chance = random.Random(seed)
    question = QUESTIONS[seed].format(chance.choice(NAMESPACES))
    padded = f"{chance.choice(BEFORE)}{question}{chance.choice(AFTER)}"
    assert brief(runtime, padded) == brief(runtime, question), padded


def test_a_long_request_for_the_root_cause_gets_the_diagnosis(runtime: Runtime) -> None:
    assert brief(runtime, BENCHMARK.format("invoices")) == brief(runtime, "what is wrong in invoices?")


@pytest.mark.matrix
@pytest.mark.parametrize("seed", range(2))
def test_a_namespace_may_be_called_by_any_common_word(
    seed: int, recording: Path, runtime: Runtime, tmp_path: Path
) -> None:
    chance = random.Random(seed)
    old = NAMESPACES[seed]
    new = chance.choice(
        sorted(word for word in COMMON_QUESTION_WORDS - {"data", "returns", "default"} if len(word) > 3)
    )
    with opened(
        tmp_path, variant(recording, tmp_path, old, [new]), cache=recording.parent / "cache"
    ) as renamed:
        for question in QUESTIONS:
            assert brief(renamed, question.format(new)) == brief(runtime, question.format(old)).replace(
                old, new
            ), (new, question)
