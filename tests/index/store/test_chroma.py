"""Vectors mirrored to a real Chroma server on loopback, and to a folder."""

from __future__ import annotations

import socket
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from interlock.core.errors import Unreachable
from interlock.index import maintenance
from interlock.index.library import IndexOptions, Source, open_library
from interlock.index.store.chroma import ChromaMirror, create_chroma_mirror
from interlock.index.store.vectors import format_embedding_model_id
from tests.fakes.embedders import Words

Write = Callable[[dict[str, str | bytes]], Path]
Mirror = Callable[[IndexOptions, Source], ChromaMirror]
PAGE = "# {0}\nthe {0} page\n\n## Fix\nturn {0} off and on\n"
pytestmark = [pytest.mark.xdist_group("chroma"), pytest.mark.filterwarnings("ignore::DeprecationWarning")]


@pytest.fixture
def ways(tmp_path: Path, chroma_server: str) -> IndexOptions:
    return IndexOptions(
        str,
        "r1",
        tmp_path / "cache",
        Words(),
        lambda source, model: create_chroma_mirror(source, model, url=chroma_server),
    )


@pytest.fixture
def mirror(request: pytest.FixtureRequest) -> Callable[[IndexOptions, Source], ChromaMirror]:
    """The mirror of a source, closed with the test."""

    def of(ways: IndexOptions, source: Source) -> ChromaMirror:
        found = ways.open_remote_vector_store(source)
        assert isinstance(found, ChromaMirror)
        request.addfinalizer(found.close)
        return found

    return of


def test_the_server_holds_what_the_ledger_holds(write: Write, ways: IndexOptions, mirror: Mirror) -> None:
    root = write({"a.md": PAGE.format("limpet"), "b.md": PAGE.format("whelk")})
    maintenance.build_source_index(Source(root), ways)
    assert mirror(ways, Source(root))._collection.count() == 4
    (root / "a.md").unlink()
    write({"c.md": PAGE.format("conch")})
    maintenance.build_source_index(Source(root), ways)
    assert mirror(ways, Source(root))._collection.count() == 4
    maintenance.build_source_index(Source(root), ways)
    assert mirror(ways, Source(root))._collection.count() == 4


def test_strays_are_removed_and_what_is_missing_is_added(
    write: Write, ways: IndexOptions, mirror: Mirror
) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, replace(ways, vector_store_factory=lambda _s, _m: None))
    assert mirror(ways, source)._collection.count() == 0
    mirror(ways, source).add_vectors([(b"stray", b"\0\0\x80?" * 64, "gone.md")])
    maintenance.build_source_index(source, ways)
    found = mirror(ways, source).find_nearest_neighbors([1.0] * 64, 10)
    assert len(found) == 2
    assert b"stray" not in dict(found)


def test_another_model_gets_a_collection_of_its_own_and_the_old_one_goes(
    write: Write, ways: IndexOptions, mirror: Mirror
) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    other = replace(ways, embedder=Words("words-2", 16))
    maintenance.build_source_index(source, other)
    assert mirror(other, source)._collection.count() == 2
    assert mirror(ways, source)._collection.count() == 0


def test_a_search_asks_the_server_for_what_is_near(write: Write, ways: IndexOptions, mirror: Mirror) -> None:
    source = Source(write({f"{n}.md": PAGE.format(f"animal{n}") for n in range(20)}))
    maintenance.build_source_index(source, ways)
    exact = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=ways.embedder
    )
    asked = open_library(
        [source],
        redact=str,
        rules_id="r1",
        cache_dir=ways.cache_dir,
        embedder=ways.embedder,
        vector_store_factory=ways.vector_store_factory,
    )
    for query in ("animal7", "animal13 page"):
        assert [h.path for h in asked.index.search(query, 1)] == [
            h.path for h in exact.index.search(query, 1)
        ]
    write({"new.md": PAGE.format("nautilus")})
    assert asked.refresh_index(scan_folders=True)
    assert asked.index.search("nautilus")[0].path == "new.md"
    maintenance.build_source_index(source, ways)
    asked.refresh_index(scan_folders=True)
    assert asked.limits == ()
    asked.close()
    assert mirror(ways, source)._collection.count() == 42


def test_a_server_that_is_away_costs_meaning_and_not_the_search(
    write: Write, ways: IndexOptions, mirror: Mirror
) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        gone = f"http://127.0.0.1:{free.getsockname()[1]}"
    away = replace(
        ways, vector_store_factory=lambda source, model: create_chroma_mirror(source, model, url=gone)
    )
    library = open_library(
        [source],
        redact=str,
        rules_id="r1",
        cache_dir=ways.cache_dir,
        embedder=ways.embedder,
        vector_store_factory=away.vector_store_factory,
    )
    assert library.index.search("limpet")[0].path == "a.md"
    write({"a.md": PAGE.format("whelk")})
    library.refresh_index(scan_folders=True)
    assert any("the vector store is behind" in limit for limit in library.limits)
    assert any("words alone: Chroma at http://127.0.0.1" in limit for limit in library.limits)
    with pytest.raises(Unreachable, match="Chroma at"):
        maintenance.build_source_index(source, away)
    maintenance.build_source_index(source, ways)
    assert mirror(ways, source)._collection.count() == 2


def test_a_folder_of_chroma_is_a_copy_that_the_writer_keeps(
    write: Write, ways: IndexOptions, mirror: Mirror, tmp_path: Path
) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    place = str(tmp_path / "chroma")
    kept = replace(
        ways, vector_store_factory=lambda source, model: create_chroma_mirror(source, model, path=place)
    )
    maintenance.build_source_index(source, kept)
    assert ways.embedder is not None
    copy = create_chroma_mirror(source.id, format_embedding_model_id(ways.embedder), path=place)
    assert (copy._collection.count(), copy.serves_searches) == (2, False)
    copy.close()
