"""Reads a folder into chunks and indexes them in memory, without the store."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from interlock.index import folder as folders
from interlock.index.chunks import Chunk, ContentKind, FileWarning, RedactText
from interlock.index.ranking.analysis import count_chunk_terms
from interlock.index.search import Index
from interlock.index.sources import (
    exclude_files_with_secret_names,
    read_supported_file,
    redact_and_chunk_file,
)


@dataclass(frozen=True, slots=True)
class Corpus:
    """The chunks of one folder, and the warnings from reading it."""

    folder: str
    chunks: tuple[Chunk, ...]
    warnings: tuple[FileWarning, ...] = ()


def load_folder_corpus(path: Path | str, kind: ContentKind | None = None, *, redact: RedactText) -> Corpus:
    """Split every readable file under `path` into chunks, whose paths are relative to `path`.

    `kind` applies to all files; by default each file's name decides its kind. `redact` must preserve the
    number of lines.
    """
    root = folders.resolve_knowledge_folder(path)
    all_warnings: list[FileWarning] = []
    chunks: list[Chunk] = []
    readable_files, name_warnings = exclude_files_with_secret_names(
        list(folders.walk_source_files(root, all_warnings)), redact
    )
    all_warnings += name_warnings
    for file in readable_files:
        content = read_supported_file(root, file)
        file_chunks, file_warnings = (
            ((), (content,))
            if isinstance(content, FileWarning)
            else redact_and_chunk_file(file.path, content, kind, redact)
        )
        chunks += (replace(chunk, meta=replace(chunk.meta, folder=str(path))) for chunk in file_chunks)
        all_warnings += file_warnings
    return Corpus(str(path), tuple(chunks), tuple(all_warnings))


def build_keyword_index(corpora: Iterable[Corpus]) -> Index:
    """Build a keyword-only index from corpora, each of which holds the chunks of one folder."""
    return Index.from_counted_chunks(
        (chunk, count_chunk_terms(chunk)) for corpus in corpora for chunk in corpus.chunks
    )
