"""Wraps Interlock's splitter, embedder and search as llama-index components.

The index embeds through the ingestion pipeline. It stores sections itself, first, so that search by words
needs neither the vectors nor this slow import. The splitter and the retriever serve the Python API.

Text is redacted here too, before it is split.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Protocol

from llama_index.core.base.base_retriever import BaseRetriever
from llama_index.core.embeddings import BaseEmbedding
from llama_index.core.ingestion import IngestionPipeline
from llama_index.core.schema import BaseNode, NodeWithScore, QueryBundle, TextNode, TransformComponent
from pydantic import PrivateAttr

from interlock.index import sources
from interlock.index.chunks import Chunk, FileWarning, RedactText
from interlock.index.content_ids import compute_chunk_content_ids
from interlock.index.embedding import Embedder
from interlock.index.search import Hit

PATH_METADATA_KEY = "file_path"
_MAX_BATCH_TEXTS = 256


class SectionSplitter(TransformComponent):
    """Redacts documents and splits them into heading sections and code blocks.

    Each node's ID is its content ID. The `file_path` metadata decides the document's format.
    """

    _redact: RedactText = PrivateAttr()
    _source: str = PrivateAttr()

    def __init__(self, redact: RedactText, source: str = "") -> None:
        super().__init__()
        self._redact, self._source = redact, source

    def __call__(self, nodes: Sequence[BaseNode], **kwargs: Any) -> list[BaseNode]:  # noqa: ANN401 - its own form
        """Split documents into redacted sections, leaving out front matter and unreadable documents."""
        return [section for node in nodes for section in self._split_document(node)]

    def _split_document(self, node: BaseNode) -> list[BaseNode]:
        path = str(node.metadata.get(PATH_METADATA_KEY) or node.node_id)
        # A document already holds text, whatever its file type was. So read it as plain text, and let the
        # file name choose the splitter.
        redacted = sources.extract_redacted_lines("page.md", node.get_content().encode(), self._redact)
        if isinstance(redacted, FileWarning):
            return []
        chunks, _ = sources.split_lines_into_chunks(path, redacted.lines, None)
        chunk_ids = compute_chunk_content_ids(self._source, path, chunks)
        return [
            _convert_chunk_to_node(chunk, content_id)
            for chunk, content_id in zip(chunks, chunk_ids, strict=True)
            if chunk.role != "front"
        ]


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


def build_ingestion_pipeline(
    redact: RedactText,
    embedder: Embedder,
    source: str = "",
    **pipeline_options: Any,  # noqa: ANN401 - its own options
) -> IngestionPipeline:
    """Build a llama-index ingestion pipeline that uses Interlock's splitter and embedder.

    Pass the docstore and the vector store in `pipeline_options`.
    """
    return IngestionPipeline(
        transformations=[SectionSplitter(redact, source), EmbedderAdapter(embedder)], **pipeline_options
    )


def run_embedding_pipeline(texts: Sequence[str], embedder: Embedder) -> list[list[float]]:
    """Return the vector of each redacted text. The index is the cache, so the pipeline keeps none."""
    pipeline = IngestionPipeline(transformations=[EmbedderAdapter(embedder)], disable_cache=True)
    return [node.get_embedding() for node in pipeline.run(nodes=[TextNode(text=text) for text in texts])]


def _convert_chunk_to_node(chunk: Chunk, content_id: bytes) -> TextNode:
    line_range = {"start_line": chunk.start_line, "end_line": chunk.end_line}
    metadata = {
        PATH_METADATA_KEY: chunk.path,
        "title": chunk.title,
        "trail": " > ".join(chunk.heading_path),
        **line_range,
    }
    return TextNode(id_=content_id.hex(), text=chunk.text, metadata=metadata)


def _convert_hit_to_node(hit: Hit) -> TextNode:
    metadata = {
        PATH_METADATA_KEY: hit.path,
        "title": hit.title,
        "start_line": hit.start_line,
        "end_line": hit.end_line,
    }
    return TextNode(text=hit.text, metadata={**metadata, "weak": hit.is_weak})
