"""Wraps Interlock's embedder and search as llama-index components.

The index embeds through the ingestion pipeline. It stores sections itself, first, so that search by words
needs neither the vectors nor this slow import. The retriever serves the Python API.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from llama_index.core.base.base_retriever import BaseRetriever
from llama_index.core.embeddings import BaseEmbedding
from llama_index.core.ingestion import IngestionPipeline
from llama_index.core.schema import NodeWithScore, QueryBundle, TextNode
from pydantic import PrivateAttr

from interlock.index.embedding import Embedder
from interlock.index.search import Hit

PATH_METADATA_KEY = "file_path"
_MAX_BATCH_TEXTS = 256


class EmbedderAdapter(BaseEmbedding):
    """Adapts an Interlock embedder to the embedding interface of llama-index."""

    _embedder: Embedder = PrivateAttr()

    def __init__(self, embedder: Embedder) -> None:
        super().__init__(model_name=embedder.id, embed_batch_size=_MAX_BATCH_TEXTS)
        self._embedder = embedder

    def _get_text_embedding(self, text: str) -> list[float]:
        return self._get_text_embeddings([text])[0]

    def _get_text_embeddings(self, texts: list[str]) -> list[list[float]]:
        return [vector.tolist() for vector in self._embedder.embed(texts)]

    def _get_query_embedding(self, query: str) -> list[float]:
        return self._get_text_embedding(query)

    async def _aget_query_embedding(self, query: str) -> list[float]:
        return self._get_text_embedding(query)


class Searchable(Protocol):
    """An `Index`, or an object that searches an index on behalf of a user."""

    def search(self, query: str, k: int, /) -> Sequence[Hit]:
        """Return the `k` best hits."""


class IndexRetriever(BaseRetriever):
    """Adapts Interlock's search to the retriever interface of llama-index.

    Give it only an index whose content the user may see.
    """

    def __init__(self, index: Searchable, k: int = 10) -> None:
        super().__init__()
        self._index, self._k = index, k

    def _retrieve(self, query_bundle: QueryBundle) -> list[NodeWithScore]:
        hits = self._index.search(query_bundle.query_str, self._k)
        return [NodeWithScore(node=_convert_hit_to_node(hit), score=hit.score) for hit in hits]


def run_embedding_pipeline(texts: Sequence[str], embedder: Embedder) -> list[list[float]]:
    """Return the vector of each redacted text. The index is the cache, so the pipeline keeps none."""
    pipeline = IngestionPipeline(transformations=[EmbedderAdapter(embedder)], disable_cache=True)
    return [node.get_embedding() for node in pipeline.run(nodes=[TextNode(text=text) for text in texts])]


def _convert_hit_to_node(hit: Hit) -> TextNode:
    metadata = {
        PATH_METADATA_KEY: hit.path,
        "title": hit.title,
        "start_line": hit.start_line,
        "end_line": hit.end_line,
    }
    return TextNode(text=hit.text, metadata={**metadata, "weak": hit.is_weak})
