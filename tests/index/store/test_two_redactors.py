"""Processes with different credentials or marker keys share a cache folder, or the index in PostgreSQL."""

from __future__ import annotations

from contextlib import ExitStack, closing

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import open_store
from interlock.index.maintenance import build_source_index
from interlock.index.store.shared_location import SharedIndexes
from interlock.tools.knowledge.background_embedding import BackgroundEmbedding
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, KnowledgeOptions, shipped_folder
from tests.fakes.embedders import Words
from tests.support.database.migrated import migrated

CREDENTIAL = "correcthorsebattery"


@pytest.fixture
def pages(tmp_path):
    folder = tmp_path / "pages"
    folder.mkdir()
    (folder / "ledger.md").write_text("# Ledger\nRestart the ledger.\n")
    (folder / "main.tf").write_text(f'variable "ledger" {{\n  default = "{CREDENTIAL}"\n}}\n')
    return folder


@pytest.fixture
def cache_dir(tmp_path):
    return tmp_path / "cache"


@pytest.fixture
def redacted_texts():
    return []


@pytest.fixture
def open_knowledge(pages, cache_dir, redacted_texts):
    with ExitStack() as stack:

        def open_with_secrets(*own_secrets, use_shipped_runbooks=False, **fields):
            redactor = Redactor(own_secrets=own_secrets, marker_key=b"key")

            def redact_text(text):
                redacted_texts.append(text)
                return redactor.clean_text(text)

            options = KnowledgeOptions(
                redact_text, redactor.cache_key, cache_dir, lambda: (Words(), ""), **fields
            )
            sources = [KnowledgeSource(pages, shared=True)]
            knowledge = KnowledgeBase(sources, means=options, use_shipped_runbooks=use_shipped_runbooks)
            return stack.enter_context(closing(knowledge))

        yield open_with_secrets


def search_current_pages(knowledge):
    knowledge.fetch()  # makes the search scan the folder at once
    return " ".join(hit.text for hit in knowledge.search("ledger"))


def update_indexes(knowledge):
    return BackgroundEmbedding(knowledge).embed_pending_sections()


def run_index_build(knowledge):
    options, _ = knowledge.ways()
    build_source_index(knowledge.sources()[0], options)


def list_files_with_credential(cache_dir):
    return [
        path for path in cache_dir.rglob("*") if path.is_file() and CREDENTIAL.encode() in path.read_bytes()
    ]


@pytest.mark.parametrize("read_only", [False, True])
def test_both_follow_the_source_and_neither_rebuilds(open_knowledge, pages, redacted_texts, read_only):
    service = open_knowledge()
    update_indexes(service)
    newcomer = open_knowledge(CREDENTIAL, read_only=read_only)
    _, limits = newcomer.find("ledger")
    assert "1 of 2 sections were searched by words alone" in limits[0]
    redacted_texts.clear()
    for version in ("second", "third"):
        (pages / "ledger.md").write_text(f"# Ledger\nThe {version} ledger.\n")
        for knowledge in (newcomer, service):
            update_indexes(knowledge)
            text = search_current_pages(knowledge)
            assert version in text
            assert (CREDENTIAL in text) == (knowledge is service)
    assert CREDENTIAL not in "".join(redacted_texts)


def test_a_new_credential_leaves_the_cache_when_the_old_process_ends(open_knowledge, cache_dir):
    old_process = open_knowledge()
    new_process = open_knowledge(CREDENTIAL)
    for knowledge in (old_process, new_process):
        search_current_pages(knowledge)
        knowledge.read_redacted_files(knowledge.folders[0])
        knowledge.code.read_current_snapshot()
    (cache_dir / f"code-{'0' * 32}.json").write_text(CREDENTIAL)
    assert len(list_files_with_credential(cache_dir)) >= 4
    old_process.close()
    search_current_pages(new_process)
    assert list_files_with_credential(cache_dir) == []
    assert len(list(cache_dir.glob("redacted/*"))) == 1


def test_a_service_keeps_the_vectors_of_a_build_with_other_credentials(open_knowledge):
    service = open_knowledge(CREDENTIAL)
    search_current_pages(service)
    with closing(open_knowledge()) as command:
        run_index_build(command)
        assert CREDENTIAL not in search_current_pages(service)
    assert [update_indexes(service), update_indexes(service)] == [1, 0]


def test_a_replica_stays_current_while_the_shared_index_changes_hands(postgres_url, open_knowledge, pages):
    engine = open_store(postgres_url).engine
    replica = open_knowledge(CREDENTIAL, team=SharedIndexes(engine))
    command = open_knowledge(team=SharedIndexes(engine))
    run_index_build(replica)
    search_current_pages(replica)
    for number, builders in enumerate([(command, replica), (command,), (), (replica,)]):
        (pages / "ledger.md").write_text(f"# Ledger\nThe ledger version{number}.\n")
        for builder in builders:
            run_index_build(builder)
        assert replica.notes == ()
        text = search_current_pages(replica)
        assert f"version{number}" in text
        assert CREDENTIAL not in text
    engine.dispose()


def test_only_a_process_with_its_database_replaces_the_cache(pages, cache_dir, tmp_path):
    def list_cache_after_reads(state_dir):
        knowledge = {"folders": [str(pages)], "use_shipped_runbooks": False, "embedder": {"provider": "none"}}
        with open_runtime(
            Settings({"knowledge": knowledge}),
            principal=Principal("local:asker"),
            state_dir=state_dir,
            cache_dir=cache_dir,
            environment={},
        ) as runtime:
            assert runtime.search("ledger")
            assert "main.tf" in runtime.call_tool("iac_grep", {"pattern": "ledger"}).text
        return {*cache_dir.rglob("*.db"), *cache_dir.rglob("text-*")}

    migrated(tmp_path / "first")
    migrated(tmp_path / "second")
    (tmp_path / "unusable").touch()
    cache_files = list_cache_after_reads(tmp_path / "first")
    assert list_cache_after_reads(tmp_path / "unusable") == cache_files
    assert list_cache_after_reads(tmp_path / "second").isdisjoint(cache_files)


def test_the_shipped_runbooks_are_indexed_and_parsed_once(open_knowledge, cache_dir):
    listings = []
    for credential in (CREDENTIAL, CREDENTIAL.upper()):
        with closing(open_knowledge(credential, use_shipped_runbooks=True)) as knowledge:
            assert knowledge.search("CrashLoopBackOff")
            knowledge.code.read_current_snapshot()
        listings.append({*cache_dir.rglob("*.db"), *cache_dir.rglob("code-*")})
    assert sorted(path.suffix for path in listings[0] & listings[1]) == [".db", ".json"]


def test_the_shipped_runbooks_need_no_redaction():
    for page in shipped_folder().rglob("*.md"):
        assert Redactor().clean_text(page.read_text()) == page.read_text()
