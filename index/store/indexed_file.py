"""Defines the result of indexing one file."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.index.chunks import FileWarning
from interlock.index.ranking.analysis import CountedChunk

FileStamp = tuple[int, int, int]


@dataclass(frozen=True, slots=True)
class IndexedFile:
    """A file as it was indexed. `sha256` is the hash of its bytes, and is empty if the file was refused."""

    path: str
    stamp: FileStamp
    sha256: str
    counted_chunks: tuple[CountedChunk, ...]
    notes: tuple[FileWarning, ...] = ()
