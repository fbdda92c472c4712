"""Computes the content ids of chunks. The index database, the vectors and Chroma all identify chunks by these ids."""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import Sequence

from interlock.index.chunks import Chunk


def compute_chunk_content_ids(source: str, path: str, chunks: Sequence[Chunk]) -> list[bytes]:
    """Return one content id for each chunk.

    The id is the SHA-256 of the source, path, heading trail and text. Identical chunks in one file are
    numbered, so their ids differ.
    """
    occurrences: Counter[tuple[tuple[str, ...], str]] = Counter()
    ids = []
    for chunk in chunks:
        occurrences[chunk.heading_path, chunk.text] += 1
        occurrence_number = occurrences[chunk.heading_path, chunk.text]
        # NUL is a safe separator: the reader replaces it in text, and a path cannot contain it.
        parts = (source, path, str(occurrence_number), *chunk.heading_path, chunk.text)
        ids.append(hashlib.sha256("\0".join(parts).encode("utf-8", "surrogatepass")).digest())
    return ids
