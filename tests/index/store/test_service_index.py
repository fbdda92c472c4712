"""What a service embeds, and how its embedded Chroma follows other processes and recovers."""

from __future__ import annotations

import signal
import subprocess
import sys
from contextlib import closing, contextmanager

import pytest

from interlock.index.progress import ProgressReporter
from interlock.index.store.chroma import open_local_client
from interlock.tools.knowledge.background_embedding import BackgroundEmbedding
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase, KnowledgeOptions
from tests.fakes.embedders import Words

pytestmark = [pytest.mark.xdist_group("chroma"), pytest.mark.filterwarnings("ignore::DeprecationWarning")]
KILLED_INDEXER = """
import os, pathlib, signal, sys
from interlock.index.library import IndexOptions, Library, Source
from interlock.index.maintenance import build_source_index
from tests.fakes.embedders import Words

def kill_after_first_batch(stage, done, total):
    if stage == "embedding":
        os.kill(os.getpid(), signal.SIGKILL)

root = pathlib.Path(sys.argv[1])
options = IndexOptions(str, "rules", root.parent / "cache", Words())
assert Library([Source(root)], options).index.search("whelk")
assert not {"chromadb", "llama_index.core"} & sys.modules.keys()
build_source_index(Source(root), options, progress=kill_after_first_batch)
"""


@contextmanager
def open_service(*roots, model=None, **settings):
    options = KnowledgeOptions(
        str, "rules", roots[0].parent / "cache", lambda: (model or Words(), ""), **settings
    )
    library = KnowledgeBase(list(map(KnowledgeSource, roots)), means=options, use_shipped_runbooks=False)
    worker = BackgroundEmbedding(library)
    try:
        worker.embed_pending_sections()
        worker.update_chroma()
        yield library, worker
    finally:
        library.close()
        if worker.chroma:
            worker.chroma.close()


@pytest.fixture
def root(write):
    return write({"limpet.md": "# Limpet\nscrape the limpet"})


@pytest.mark.system
def test_a_service_finds_what_another_process_indexed_and_finishes_after_its_kill(root, write, pytestconfig):
    with open_service(root) as (library, worker):
        write({f"{number:02}.md": f"# Whelk\nrack{number}" for number in range(70)})
        indexer = subprocess.run(
            [sys.executable, "-c", KILLED_INDEXER, root], cwd=pytestconfig.rootpath, check=False
        )
        assert indexer.returncode == -signal.SIGKILL
        assert library.search("rack69")[0].path == "69.md"
        assert worker.embed_pending_sections() == 6
        (exact_hit,) = library.search("rack69", 1)
        assert worker.chroma.search_count == 0
        worker.update_chroma()
        assert library.search("rack69", 1) == [exact_hit]
        assert worker.chroma.search_count == 1


@pytest.mark.system
def test_search_answers_when_chroma_is_damaged_while_it_runs(root):
    with open_service(root) as (library, worker):
        hits = library.search("limpet")
        with closing(open_local_client()) as client:
            for collection in client.list_collections():
                client.delete_collection(collection.name)
        assert library.search("limpet") == hits
        assert worker.chroma.search_count == 1
        worker.update_chroma()
        assert library.search("limpet") == hits
        assert worker.chroma.search_count == 2


def test_two_services_keep_their_vectors_apart_and_write_no_index_file(root, monkeypatch):
    monkeypatch.chdir(root.parent)
    with open_service(root) as (library, worker):
        with open_service(root):
            assert not list(root.parent.rglob("*.bin"))
        assert library.search("limpet")[0].path == "limpet.md"
        assert worker.chroma.search_count == 1


def test_identical_text_is_embedded_once_and_bulk_data_never(write):
    bulk_files = {
        "a.csv": "conch,1",
        "vendor/lib/a.md": "a conch",
        "a.yaml": "# Generated. DO NOT EDIT\nconch: 1",
    }
    root = write({**bulk_files, "a.md": "# Limpet", "b.md": "# Limpet", "vendor/stripe.md": "# Stripe"})
    model = Words()
    with open_service(root, model=model, use_embedded_chroma=False) as (library, worker):
        write({"c.md": "# Limpet"})
        library.search("")
        assert worker.embed_pending_sections() == 1
        assert sorted(model.texts) == ["Limpet\n# Limpet", "Stripe\n# Stripe"]
        assert {hit.path for hit in library.search("conch")} >= bulk_files.keys()
        assert worker.chroma is None


def test_all_sources_have_words_before_the_first_is_embedded(write):
    root = write({"first/a.md": "# Limpet", "second/a.md": "# Whelk"})
    index_counts = []

    class CountingModel(Words):
        def embed(self, texts):
            index_counts.append(len(list(root.glob("cache/index/*/current"))))
            return super().embed(texts)

    with open_service(root / "first", root / "second", model=CountingModel(), use_embedded_chroma=False):
        assert index_counts == [2, 2]


def test_progress_estimates_the_time_that_is_left():
    lines = []
    reporter = ProgressReporter(lines.append, 5, iter([0, 3, 13]).__next__)
    reporter.report_progress("embedding", 100, 2000)
    reporter.report_progress("embedding", 200, 2000)
    assert lines == ["embedding 200/2000, about 3 min left"]
