"""Mirrors the vectors of an index in Chroma.

A Chroma server answers searches; a configured folder is a copy for other programs. `embedded_chroma` holds the
service's own Chroma.

Guarantees: vectors are written by content id after the index database has committed them, so after a crash
Chroma can be behind but never ahead. `reconcile_with_index` makes Chroma match the index database exactly.
Only the writer opens the folder, while it holds the index lock, because an open client does not see
the writes of another process and may fail on them.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

from interlock.core.cancellation import Stopped
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.http.outbound import format_url_for_display, require_secure_url
from interlock.index.store.index_db import IndexDb

if TYPE_CHECKING:
    from chromadb import Collection
    from chromadb.api import ClientAPI
    from chromadb.config import Settings

_BATCH_SIZE = 1000
_COLLECTION_PREFIX = "interlock"
_COSINE_DECIMALS = 5


class ChromaMirror:
    """A Chroma collection that holds the vectors of one source for one embedding model."""

    def __init__(
        self,
        name: str,
        source_prefix: str,
        location: str,
        connect: Callable[[], ClientAPI],
        *,
        serves_searches: bool,
    ) -> None:
        self.name = name
        self._serves_searches = serves_searches
        self._source_prefix = source_prefix
        self._location = location
        self._connect = connect

    @property
    def serves_searches(self) -> bool:
        """Whether searches query this mirror. It is true for a server and false for a folder."""
        return self._serves_searches

    def add_vectors(self, rows: Sequence[tuple[bytes, bytes, str]]) -> None:
        """Write the id, vector and path of chunks that the index database has committed."""
        import numpy as np

        for batch in split_into_batches(rows):
            with translate_chroma_errors(self._location):
                self._collection.upsert(
                    ids=[content_id.hex() for content_id, _, _ in batch],
                    embeddings=[np.frombuffer(vector, "<f4") for _, vector, _ in batch],
                    metadatas=[{"path": path} for _, _, path in batch],
                )

    def remove_vectors(self, ids: Sequence[bytes]) -> None:
        """Remove the vectors of chunks that were deleted from the index database."""
        for batch in split_into_batches(ids):
            with translate_chroma_errors(self._location):
                self._collection.delete(ids=[content_id.hex() for content_id in batch])

    def reconcile_with_index(self, index_db: IndexDb, dimensions: int) -> tuple[int, int]:
        """Make the collection match the index database, and return the numbers of added and removed vectors.

        The source's collections for other embedding models are deleted.
        """
        with translate_chroma_errors(self._location):
            mirrored_ids = {bytes.fromhex(hex_id) for hex_id in iter_stored_ids(self._collection)}
            self._delete_other_model_collections()
        indexed_ids = set(index_db.filter_embedded_ids(sorted(index_db.read_chunk_ids())))
        missing_ids, extra_ids = sorted(indexed_ids - mirrored_ids), sorted(mirrored_ids - indexed_ids)
        for batch in split_into_batches(missing_ids):
            texts = index_db.read_chunk_texts(batch)
            vectors = index_db.load_vectors(batch, dimensions)
            self.add_vectors(
                [
                    (content_id, vectors[row_index].tobytes(), texts[content_id][0])
                    for row_index, content_id in enumerate(batch)
                ]
            )
        self.remove_vectors(extra_ids)
        return len(missing_ids), len(extra_ids)

    def find_nearest_neighbors(
        self, vector: Sequence[float], max_results: int, candidate_ids: Sequence[bytes] = ()
    ) -> list[tuple[bytes, float]]:
        """Return the ids nearest to a vector with their cosine similarity, best first.

        If `candidate_ids` is given, only those ids are searched.
        """
        hex_ids = [content_id.hex() for content_id in candidate_ids]
        with translate_chroma_errors(self._location):
            if hex_ids:
                # Chroma can fail on an id that it does not hold.
                hex_ids = self._collection.get(ids=list(set(hex_ids)), include=[])["ids"]
                if not hex_ids:
                    return []
            neighbors = query_collection(self._collection, vector, max_results, hex_ids or None)
        return [(bytes.fromhex(hex_id), cosine) for hex_id, cosine in neighbors]

    def close(self) -> None:
        """Close the connection. The next use opens a new one."""
        if "_client" in self.__dict__:
            client: Any = self._client
            for api_client in (client, getattr(client, "_admin_client", None)):
                session = getattr(getattr(api_client, "_server", None), "_session", None)
                if session is not None:
                    session.close()  # the client's own close leaves its HTTP connections open (1.5.9)
            client.close()
            del self.__dict__["_client"]
        self.__dict__.pop("_collection", None)

    @cached_property
    def _client(self) -> ClientAPI:
        return self._connect()

    @cached_property
    def _collection(self) -> Collection:
        return open_collection(self._client, self.name)

    def _delete_other_model_collections(self) -> None:
        for collection in self._client.list_collections():
            if collection.name.startswith(self._source_prefix) and collection.name != self.name:
                self._client.delete_collection(collection.name)


@contextmanager
def translate_chroma_errors(location: str) -> Iterator[None]:
    """Raise Unreachable for Chroma's own errors, those of its HTTP client, and panics of its Rust code."""
    try:
        yield
    except InterlockError, Stopped, KeyboardInterrupt, SystemExit:
        raise
    except BaseException as error:  # a panic is no Exception, and its class cannot be imported
        reason = str(error).splitlines()[0][:200] if str(error) else type(error).__name__
        raise Unreachable(f"Chroma at {location} could not be used: {reason}") from error


def open_collection(client: ClientAPI, name: str) -> Collection:
    return client.get_or_create_collection(
        name, embedding_function=None, configuration={"hnsw": {"space": "cosine"}}
    )


def iter_stored_ids(collection: Collection) -> Iterator[str]:
    for start in range(0, collection.count(), _BATCH_SIZE):
        yield from collection.get(limit=_BATCH_SIZE, offset=start, include=[])["ids"]


def query_collection(
    collection: Collection, vector: Sequence[float], max_results: int, ids: list[str] | None = None
) -> list[tuple[str, float]]:
    """Return the nearest ids with their cosine similarity, rounded so that equal sections stay equal."""
    result = collection.query(
        query_embeddings=[vector], ids=ids, n_results=max_results, include=["distances"]
    )
    assert result["distances"] is not None
    cosines = [round(1.0 - distance, _COSINE_DECIMALS) for distance in result["distances"][0]]
    return list(zip(result["ids"][0], cosines, strict=True))


def create_chroma_mirror(
    source_id: str, model: str, *, url: str = "", path: str = "", token: str = ""
) -> ChromaMirror:
    """Create the Chroma mirror for the vectors of a source. No connection is opened yet.

    `model` identifies the embedding model. `url` is the address of a server, and `token` is sent to it if
    given. Without `url`, the folder `path` is used.
    """
    source_prefix = (
        f"{_COLLECTION_PREFIX}-{hashlib.sha256(source_id.encode('utf-8', 'surrogatepass')).hexdigest()[:20]}"
    )
    collection_name = f"{source_prefix}-{hashlib.sha256(model.encode()).hexdigest()[:12]}"
    if url:
        require_secure_url(url)
        return ChromaMirror(
            collection_name,
            source_prefix,
            format_url_for_display(url),
            lambda: _connect_to_chroma_server(url, token),
            serves_searches=True,
        )
    return ChromaMirror(
        collection_name, source_prefix, path, lambda: open_local_client(path), serves_searches=False
    )


def _connect_to_chroma_server(url: str, token: str) -> ClientAPI:
    import chromadb

    url_parts = urlsplit(url)
    uses_tls = url_parts.scheme == "https"
    return chromadb.HttpClient(
        host=url_parts.hostname or "127.0.0.1",
        port=url_parts.port or (443 if uses_tls else 8000),
        ssl=uses_tls,
        headers={"Authorization": f"Bearer {token}"} if token else {},
        settings=_build_client_settings(),
    )


def open_local_client(path: str | None = None) -> ClientAPI:
    """Open Chroma in a folder, or without one in memory."""
    import chromadb

    settings = _build_client_settings()
    if path is None:
        return chromadb.EphemeralClient(settings=settings)
    return chromadb.PersistentClient(path=path, settings=settings)


def _build_client_settings() -> Settings:
    """Ignore `.env`, and override the CHROMA_* variables that could send vectors or traces to another server."""
    from chromadb.config import Settings

    return Settings(
        _env_file=None,  # type: ignore[call-arg]  # an option of pydantic-settings, not a field
        anonymized_telemetry=False,
        chroma_api_impl="chromadb.api.rust.RustBindingsAPI",  # HttpClient replaces it
        chroma_otel_granularity=None,
    )


def split_into_batches(rows: Sequence[Any]) -> Iterator[list[Any]]:
    for start in range(0, len(rows), _BATCH_SIZE):
        yield list(rows[start : start + _BATCH_SIZE])
