"""Search over our own runbooks: by alert, and by the words of somebody at 3 am."""

from __future__ import annotations

from pathlib import Path, PurePath
from typing import Any

import pytest
import yaml

from evals.bench import unrelated
from evals.corpus import build_keyword_index, load_folder_corpus
from evals.places import ROOT
from interlock.index.search import Index

Pages = Any

ASKED: dict[str, str] = yaml.safe_load((ROOT / "evals/bench/own_questions.yaml").read_text("utf-8"))


@pytest.fixture(scope="module")
def index(repo_root: Path) -> Index:
    return build_keyword_index([load_folder_corpus(repo_root / "runbooks", redact=str)])


def stems(index: Index, query: str, k: int) -> list[str]:
    return [PurePath(hit.path).stem for hit in index.search(query, k=k, kind="runbook")]


def test_an_alert_finds_a_runbook_that_names_it(index: Index, pages: Pages) -> None:
    for page in pages:
        for alert in page.outline.meta.alerts:
            (hit, *_) = index.search(alert)
            assert alert in hit.meta.alerts, f"{alert} found {hit.path}"


@pytest.mark.parametrize("question", ASKED)
def test_a_question_finds_its_runbook(index: Index, question: str) -> None:
    assert ASKED[question] in stems(index, question, 3)


def test_nearly_all_questions_find_it_first_and_none_is_called_weak(index: Index) -> None:
    first = sum(stems(index, question, 1) == [page] for question, page in ASKED.items())
    assert first / len(ASKED) >= 0.9
    assert [q for q in ASKED if index.search(q, k=1)[0].is_weak] == []


def test_unrelated_questions_are_called_weak(index: Index) -> None:
    hits = [index.search(question, k=1) for question in unrelated.SETTING + unrelated.MEASURING]
    assert sum(bool(hit) and not hit[0].is_weak for hit in hits) / len(hits) <= 0.06
