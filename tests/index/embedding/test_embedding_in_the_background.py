"""A new folder is searched by its words at once; its meaning follows without anybody asking for it."""

from __future__ import annotations

import threading
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from interlock.core.cancellation import Stopped
from interlock.tools.knowledge.background_embedding import BackgroundEmbedding
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, KnowledgeOptions
from tests.fakes.embedders import Words

if TYPE_CHECKING:
    from interlock.index.embedding import Vectors

PAGES = 200


class Gated(Words):
    """Says when it was asked first, and then waits to be let on."""

    def __init__(self) -> None:
        super().__init__()
        self.asked, self.go_on = threading.Event(), threading.Event()

    def embed(self, texts: Sequence[str]) -> Vectors:
        self.asked.set()
        assert self.go_on.wait(30)
        return super().embed(texts)


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    root = tmp_path / "pages"
    root.mkdir()
    for n in range(PAGES):
        (root / f"page-{n}.md").write_text(f"# Page {n}\n\nThe limpet of rack {n}.\n", "utf-8")
    return root


def library(folder: Path, model: Words, provider: str = "") -> KnowledgeBase:
    means = KnowledgeOptions(str, "t", folder.parent / "cache", lambda: (model, ""), provider=provider)
    return KnowledgeBase([KnowledgeSource(folder)], means=means, use_shipped_runbooks=False)


def test_words_are_found_at_once_and_meaning_follows(folder: Path) -> None:
    opened = library(folder, Words())
    hits, limits = opened.find("limpet of rack 7")
    assert hits[0].path == "page-7.md"
    assert any(f"{PAGES} of {PAGES} sections were searched by words alone" in limit for limit in limits)
    assert BackgroundEmbedding(opened).embed_pending_sections() == PAGES
    assert library(folder, Words()).find("limpet of rack 7")[1] == ()
    assert BackgroundEmbedding(opened).embed_pending_sections() == 0


def test_questions_are_answered_meanwhile_and_an_end_keeps_what_was_done(folder: Path) -> None:
    model = Gated()
    opened = library(folder, model)
    embedding = BackgroundEmbedding(opened)
    embedding.start()
    assert model.asked.wait(30)
    assert library(folder, Words()).find("limpet of rack 7")[0][0].path == "page-7.md"
    stopping = threading.Thread(target=embedding.stop)
    stopping.start()
    with pytest.raises(Stopped):
        embedding._stop.wait(30)
    model.go_on.set()
    stopping.join(30)
    done = len(model.texts)
    assert 0 < done < PAGES
    assert BackgroundEmbedding(opened).embed_pending_sections() == PAGES - done


def test_a_model_that_failed_is_asked_again(folder: Path) -> None:
    class Failing(Words):
        """Has no memory at first."""

        def __init__(self) -> None:
            super().__init__()
            self.failed, self.works = threading.Event(), threading.Event()

        def embed(self, texts: Sequence[str]) -> Vectors:
            if not self.failed.is_set():
                self.failed.set()
                raise MemoryError
            self.works.set()
            return super().embed(texts)

    model = Failing()
    embedding = BackgroundEmbedding(library(folder, model), interval_seconds=0.01)
    embedding.start()
    try:
        assert model.works.wait(30)
    finally:
        embedding.stop()


def test_a_hosted_model_is_not_paid_for_without_being_asked(folder: Path) -> None:
    model = Words()
    opened = library(folder, model, provider="openai")
    assert BackgroundEmbedding(opened).embed_pending_sections() == 0
    assert model.texts == []
