"""Replicas of a service share one index: text in PostgreSQL, vectors with a Chroma server."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from sqlalchemy import Engine

from interlock.core.errors import NotFound
from interlock.core.identity import Principal
from interlock.core.policy import LocalReadPolicy
from interlock.core.store import open_store
from interlock.index.documents.model import RemoteSourceConfig
from interlock.index.store.chroma import create_chroma_mirror
from interlock.index.store.lock import Busy
from interlock.index.store.shared_location import SharedIndexes
from interlock.tools.knowledge.background_embedding import BackgroundEmbedding
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, KnowledgeOptions
from tests.fakes import confluence
from tests.fakes.embedders import Words
from tests.fakes.wiki import serving

pytestmark = [pytest.mark.xdist_group("chroma"), pytest.mark.filterwarnings("ignore::DeprecationWarning")]
PAGE = "# Shelf {0}\n\nThe limpet of shelf {0}.\n\n## Fix\nTurn animal{0} round.\n"
QUESTIONS = ("limpet of shelf 7", "turn animal13 round", "how do I fix shelf 3")


@pytest.fixture
def engine(postgres_url: str) -> Iterator[Engine]:
    engine = open_store(postgres_url).engine
    yield engine
    engine.dispose()


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    root = tmp_path / "pages"
    root.mkdir()
    for n in range(20):
        (root / f"{n}.md").write_text(PAGE.format(n))
    return root


Replica = Callable[..., KnowledgeBase]


@pytest.fixture
def replica(folder: Path, engine: Engine, chroma_server: str) -> Iterator[Replica]:
    """A library as one replica has it, with a cache of its own."""
    libraries: list[KnowledgeBase] = []

    def opened(name: str, model: Words, *others: KnowledgeSource) -> KnowledgeBase:
        means = KnowledgeOptions(
            str,
            "t",
            folder.parent / name,
            lambda: (model, ""),
            lambda source, model: create_chroma_mirror(source, model, url=chroma_server),
            team=SharedIndexes(engine),
        )
        sources = [KnowledgeSource(folder, shared=True), *others]
        libraries.append(KnowledgeBase(sources, means=means, use_shipped_runbooks=False))
        return libraries[-1]

    yield opened
    for library in libraries:
        library.close()


def found(library: KnowledgeBase, question: str) -> tuple[str, list[float]]:
    """The best page, and what the first five are worth: pages of one worth may stand in any order."""
    hits, limits = library.find(question, 5)
    assert limits == ()
    return hits[0].path, [round(hit.score, 2) for hit in hits]


def test_replicas_answer_as_one_alone_and_one_of_them_indexes(replica: Replica, folder: Path) -> None:
    models = Words(), Words()
    one, other = (replica(name, model) for name, model in zip("ab", models, strict=True))
    indexing = BackgroundEmbedding(one), BackgroundEmbedding(other)
    assert [each.embed_pending_sections() for each in indexing] == [40, 0]
    assert models[1].texts == []
    alone = KnowledgeBase(
        [KnowledgeSource(folder)],
        means=KnowledgeOptions(str, "t", folder.parent / "alone", lambda: (Words(), "")),
        use_shipped_runbooks=False,
    )
    BackgroundEmbedding(alone).embed_pending_sections()
    for question in QUESTIONS:
        assert found(one, question) == found(other, question) == found(alone, question)
    assert not list((folder.parent / "b").rglob("*.db"))


def test_another_replica_goes_on_where_the_first_one_ended(replica: Replica, folder: Path) -> None:
    one, other = replica("a", Words()), replica("b", Words())
    first, second = BackgroundEmbedding(one), BackgroundEmbedding(other)
    assert (first.embed_pending_sections(), second.embed_pending_sections()) == (40, 0)
    (folder / "new.md").write_text("# Nautilus\nThe nautilus sleeps.\n")
    assert one.means.team is not None
    one.means.team.close()
    assert second.embed_pending_sections() == 1
    assert found(other, "nautilus")[0] == "new.md"


def test_one_writes_at_a_time(engine: Engine) -> None:
    place = SharedIndexes(engine).get_index_location("s")
    with place.hold_writer_lock():
        assert "process" in place.current_writer
        with pytest.raises(Busy, match="process"), place.hold_writer_lock():
            pass
    assert place.current_writer == ""
    with place.hold_writer_lock():
        pass


def test_a_page_that_one_replica_found_restricted_is_closed_on_all(
    replica: Replica, monkeypatch: pytest.MonkeyPatch
) -> None:
    with serving(confluence.Confluence()) as wiki:
        assert isinstance(wiki, confluence.Confluence)
        wiki.pages = {"11": confluence.Page("Vault", "<p>The periwinkle vault.</p>")}
        monkeypatch.setenv("WIKI_TOKEN", wiki.token)
        settings = {"base_url": f"{wiki.url}/wiki", "space_key": "OPS"}
        remote = RemoteSourceConfig("confluence", settings, {"api_token": "WIKI_TOKEN"}, "wiki")
        source = KnowledgeSource(Path("wiki"), remote=remote, shared=True)
        one, other = replica("a", Words(), source), replica("b", Words(), source)
        indexing = BackgroundEmbedding(one), BackgroundEmbedding(other)
        for each in indexing:
            each.embed_pending_sections()
        ben = other.seen_by(LocalReadPolicy(), Principal("local:ben"))
        assert "periwinkle" in "".join(ben.page("11/Vault.md").lines)
        wiki.pages["11"].groups = ["dba"]
        one.fetch()
        for each in indexing:
            each.embed_pending_sections()
        ben = other.seen_by(LocalReadPolicy(), Principal("local:ben"))
        with pytest.raises(NotFound):
            ben.page("11/Vault.md")
        assert "periwinkle" not in "".join(hit.text for hit in ben.find("periwinkle vault")[0])
