"""Our parts plugged into llama-index."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from evals.corpus import Corpus, build_keyword_index

Load = Callable[[dict[str, str | bytes]], Corpus]
pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")
PAGE = "# Limpet\nhunter2 is here\n\n## Fix\nrestart the limpet\n"


def test_the_retriever_gives_our_hits(load: Load) -> None:
    from interlock.index.llama import IndexRetriever

    corpus: Corpus = load({"a.md": PAGE, "b.md": "# Whelk\nfeed the whelk"})
    found = IndexRetriever(build_keyword_index([corpus]), k=1).retrieve("restart limpet")
    assert [(hit.node.metadata["file_path"], hit.node.metadata["start_line"]) for hit in found] == [
        ("a.md", 4)
    ]
    assert (found[0].score or 0) > 0
