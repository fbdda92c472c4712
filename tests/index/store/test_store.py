"""The index as a store: once, whole, by one writer, and seen by every reader."""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest

from interlock.index import maintenance
from interlock.index.library import IndexOptions, Source, open_library
from interlock.index.store import lock, writer
from interlock.index.store.index_location import IndexDirectory
from interlock.index.store.lock import Busy, hold_file_lock
from interlock.index.store.schema import hash_indexing_code
from tests.fakes.embedders import Words

Write = Callable[[dict[str, str | bytes]], Path]
PAGE = "# {0}\nthe {0} page\n\n## Fix\nturn {0} off and on\n"


@pytest.fixture
def ways(tmp_path: Path) -> IndexOptions:
    return IndexOptions(str, "r1", tmp_path / "cache", Words())


def embedded(ways: IndexOptions) -> list[str]:
    assert isinstance(ways.embedder, Words)
    return ways.embedder.texts


def place_of(ways: IndexOptions, source: Source) -> IndexDirectory:
    place = ways.resolve_index_location(source)
    assert place is not None
    return place


def rows(ways: IndexOptions, source: Source, sql: str) -> list[tuple[object, ...]]:
    place = place_of(ways, source)
    with sqlite3.connect(place.locate_index(place.serving_index_name)) as db:
        return db.execute(sql).fetchall()


def test_a_second_build_reads_and_embeds_nothing(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet"), "b.md": PAGE.format("whelk")}))
    first, second = maintenance.build_source_index(source, ways), maintenance.build_source_index(source, ways)
    assert first and second
    assert (first.sync_counts.read, first.embedded_count) == (2, 4)
    assert (second.sync_counts.read, second.sync_counts.unchanged, second.embedded_count) == (0, 2, 0)
    assert len(embedded(ways)) == 4


def test_only_the_changed_section_of_a_page_is_embedded_again(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    write({"a.md": PAGE.format("limpet").replace("off and on", "round")})
    maintenance.build_source_index(source, ways)
    assert [text for text in embedded(ways)[2:] if "round" in text] == embedded(ways)[2:]
    assert maintenance.verify_source_index(source, ways) == []


def test_a_touched_page_is_neither_split_nor_embedded_again(write: Write, ways: IndexOptions) -> None:
    root = write({"a.md": PAGE.format("limpet")})
    maintenance.build_source_index(Source(root), ways)
    os.utime(root / "a.md", ns=(1, 1))
    done = maintenance.build_source_index(Source(root), ways)
    assert done and (done.sync_counts.touched, done.sync_counts.read, done.embedded_count) == (1, 0, 0)
    again = maintenance.build_source_index(Source(root), ways)
    assert again and again.sync_counts.unchanged == 1


def test_a_page_that_is_gone_leaves_nothing_behind(write: Write, ways: IndexOptions) -> None:
    root = write({"a.md": PAGE.format("limpet"), "b.md": PAGE.format("whelk")})
    maintenance.build_source_index(Source(root), ways)
    (root / "a.md").unlink()
    maintenance.build_source_index(Source(root), ways)
    assert rows(ways, Source(root), "SELECT DISTINCT path FROM files JOIN chunks ON file = number") == [
        ("b.md",)
    ]
    assert rows(ways, Source(root), "SELECT count(*) FROM vectors") == [(2,)]


def test_two_sections_of_the_same_words_are_two_chunks(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": "# A\n## Fix\nrestart\n## Fix\nrestart\n"}))
    maintenance.build_source_index(source, ways)
    assert rows(ways, source, "SELECT count(*), count(DISTINCT id) FROM chunks") == [(3, 3)]


def test_a_second_indexer_is_told_who_is_at_it(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": "# A"}))
    place = place_of(ways, source)
    place.prepare_storage()
    with place.hold_writer_lock():
        assert place.current_writer
        with pytest.raises(Busy, match="another process is indexing"):
            maintenance.build_source_index(source, ways)
    assert place.current_writer == ""
    maintenance.build_source_index(source, ways)


def test_who_waits_for_the_lock_is_told_so_once(tmp_path: Path) -> None:
    said: list[str] = []
    with ExitStack() as first:
        first.enter_context(lock.hold_file_lock(tmp_path / "lock"))

        def waiting(holder: str) -> None:
            said.append(holder)
            first.close()

        with lock.hold_file_lock(tmp_path / "lock", wait_seconds=60, on_wait=waiting):
            assert said == ["a process that shares the cache"]


def test_a_search_while_somebody_indexes_shows_what_there_is_and_says_so(
    write: Write, ways: IndexOptions
) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    write({"b.md": PAGE.format("whelk")})
    with place_of(ways, source).hold_writer_lock():
        library = open_library([source], redact=str, rules_id="r1", cache_dir=ways.cache_dir)
    assert library.index.search("limpet")
    assert not library.index.search("whelk")
    assert "another process is indexing" in library.limits[0]


def test_the_old_index_serves_until_the_new_one_is_whole(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    place = place_of(ways, source)
    before = place.serving_index_name
    reader = open_library([source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, read_only=True)
    seen: list[str] = []

    def look(_stage: str, _done: int, _total: int) -> None:
        reader.refresh_index(scan_folders=False)
        seen.append(place.serving_index_name)
        assert reader.index.search("limpet")

    maintenance.build_source_index(source, ways, from_scratch=True, progress=look)
    assert set(seen) == {before}
    assert place.serving_index_name != before
    assert reader.refresh_index(scan_folders=False)
    assert [hit.path for hit in reader.index.search("limpet")] == ["a.md"]
    assert len(list(place.directory.glob("*.db"))) == 1


def test_a_rebuild_that_died_leaves_the_old_index_and_is_swept_away(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    place = place_of(ways, source)
    before = place.serving_index_name

    def die(_stage: str, _done: int, _total: int) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        maintenance.build_source_index(source, ways, from_scratch=True, progress=die)
    assert place.serving_index_name == before
    maintenance.build_source_index(source, ways)
    assert [file.name for file in place.directory.glob("*.db")] == [before]


def test_a_rebuild_takes_over_the_vectors_of_unchanged_sections(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    done = maintenance.build_source_index(source, ways, from_scratch=True)
    assert done and done.switched and done.embedded_count == 0
    assert maintenance.verify_source_index(source, ways) == []


def test_another_model_makes_the_index_again_and_mixes_no_vectors(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    maintenance.build_source_index(source, ways)
    other = replace(ways, embedder=Words("words-2", 32))
    passing = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=other.embedder
    )
    assert "the vectors are of words-1" in passing.limits[0]
    assert passing.index.search("limpet")
    done = maintenance.build_source_index(source, other)
    assert done and done.switched and done.embedded_count == 2
    assert {len(blob) for (blob,) in rows(ways, source, "SELECT vector FROM vectors")} == {32 * 4}  # type: ignore[arg-type]


def test_text_let_through_by_other_rules_never_serves_again(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": "# A\nhunter2"}))
    maintenance.build_source_index(source, ways)
    clean = lambda text: text.replace("hunter2", "[gone]")  # noqa: E731
    with place_of(ways, source).hold_writer_lock():
        follower = open_library(
            [source], redact=clean, rules_id="r2", cache_dir=ways.cache_dir, read_only=True
        )
    assert "hunter2" not in repr(follower.index.search("hunter2 gone"))
    maintenance.build_source_index(source, replace(ways, redact=clean, rules_id="r2"))
    assert b"hunter2" not in b"".join(f.read_bytes() for f in place_of(ways, source).directory.iterdir())


def test_a_reader_sees_a_new_page_a_changed_one_and_a_gone_one(write: Write, ways: IndexOptions) -> None:
    root = write({"a.md": PAGE.format("limpet"), "b.md": PAGE.format("whelk")})
    source = Source(root)
    maintenance.build_source_index(source, ways)
    reader = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=Words(), read_only=True
    )
    write({"b.md": PAGE.format("conch"), "c.md": PAGE.format("cockle")})
    (root / "a.md").unlink()
    maintenance.build_source_index(source, ways)
    assert reader.refresh_index(scan_folders=False)
    assert not reader.refresh_index(scan_folders=False)
    found = {
        word: [h.path for h in reader.index.search(word) if word in h.text]
        for word in ("limpet", "whelk", "conch", "cockle")
    }
    assert found == {"limpet": [], "whelk": [], "conch": ["b.md"], "cockle": ["c.md"]}


def test_a_reader_that_came_before_the_first_index_follows_it_later(write: Write, ways: IndexOptions) -> None:
    root = write({"a.md": PAGE.format("limpet")})
    reader = open_library([Source(root)], redact=str, rules_id="r1", cache_dir=ways.cache_dir, read_only=True)
    other = open_library([Source(root)], redact=str, rules_id="r2", cache_dir=ways.cache_dir, read_only=True)
    write({"b.md": PAGE.format("whelk")})
    maintenance.build_source_index(Source(root), ways)
    assert reader.refresh_index(scan_folders=False)
    assert [hit.path for hit in reader.index.search("whelk") if "whelk" in hit.text] == ["b.md"]
    assert not other.refresh_index(scan_folders=False)


def test_vectors_that_come_later_are_seen_too(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet"), "b.md": PAGE.format("whelk")}))
    maintenance.build_source_index(source, replace(ways, embedder=None))
    asked = Words()
    reader = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=asked, read_only=True
    )
    reader.index.search("limpet")
    assert asked.texts == []
    maintenance.build_source_index(source, ways)
    assert reader.refresh_index(scan_folders=False)
    reader.index.search("limpet")
    assert asked.texts == ["limpet"]


def test_an_edited_page_is_seen_by_the_process_that_searches(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    library = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=ways.embedder
    )
    write({"a.md": PAGE.format("conch")})
    assert library.refresh_index(scan_folders=True)
    assert "conch" in library.index.search("conch")[0].text


def test_a_search_embeds_no_page_and_says_so(write: Write, ways: IndexOptions) -> None:
    many = {f"{n}.md": f"# p{n}\nword{n}" for n in range(2)}
    source = Source(write(many))  # type: ignore[arg-type]
    library = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=ways.embedder
    )
    assert embedded(ways) == []
    assert library.limits == (
        f"{len(many)} of {len(many)} sections were searched by words alone: {writer.BUILD_HINT}",
    )
    maintenance.build_source_index(source, ways)
    again = open_library(
        [source], redact=str, rules_id="r1", cache_dir=ways.cache_dir, embedder=ways.embedder
    )
    assert again.limits == ()


def test_globs_choose_what_is_read(write: Write, ways: IndexOptions) -> None:
    root = write(dict.fromkeys(["a.md", "docs/b.md", "docs/old/c.md", "d.tf", "docs/e.txt"], "# X\nlimpet"))
    source = Source(root, include=("*.md", "d.tf"), exclude=("docs/old/",))
    maintenance.build_source_index(source, ways)
    assert rows(ways, source, "SELECT path FROM files ORDER BY path") == [
        ("a.md",),
        ("d.tf",),
        ("docs/b.md",),
    ]


def test_verify_finds_a_changed_byte_and_a_vector_of_nobody(write: Write, ways: IndexOptions) -> None:
    source = Source(write({"a.md": PAGE.format("limpet")}))
    assert maintenance.verify_source_index(source, ways) == ["not indexed yet"]
    maintenance.build_source_index(source, ways)
    rows(ways, source, "INSERT INTO vectors VALUES (x'00', x'00')")
    assert maintenance.verify_source_index(source, ways) == ["1 vectors belong to no chunk"]
    rows(ways, source, "UPDATE chunks SET text = 'else'")
    assert "is not what was written" in maintenance.verify_source_index(source, ways)[0]


@pytest.mark.parametrize(
    ("folder", "is_another_index"),
    [("index/readers", True), ("core/hcl", True), ("core/formats", True), ("index/store", False)],
)
def test_a_change_of_any_splitter_or_parser_is_another_index(
    tmp_path: Path, folder: str, is_another_index: bool
) -> None:
    module = tmp_path / folder / "module.py"
    module.parent.mkdir(parents=True)
    module.write_text("a = 1")
    first_digest = hash_indexing_code.__wrapped__(tmp_path)
    module.write_text("a = 2")
    second_digest = hash_indexing_code.__wrapped__(tmp_path)
    assert (first_digest != second_digest) == is_another_index


def test_the_lock_is_free_again_when_its_holder_fails(tmp_path: Path) -> None:
    with pytest.raises(ZeroDivisionError), hold_file_lock(tmp_path / "lock"):
        raise ZeroDivisionError
    with hold_file_lock(tmp_path / "lock"):
        pass
