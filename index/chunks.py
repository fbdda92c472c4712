"""Data types of the index package: a chunk of a file, a warning about a file, and the corpus of a folder.

A chunk is a range of whole lines and records their line numbers. Its text is those lines joined by newlines.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Literal

ContentKind = Literal["runbook", "iac"]
ChunkRole = Literal["text", "front", "bulk"]
"""Only `text` is embedded. Front matter and bulk data are searched by words."""
RedactText = Callable[[str], str]


@dataclass(frozen=True, slots=True)
class PageMetadata:
    """The metadata of an indexed file, such as a runbook page.

    `commit` is empty unless the folder is a Git checkout. `url` is the address where people read the page, if
    they read it elsewhere.
    """

    folder: str = ""
    alerts: tuple[str, ...] = ()
    services: tuple[str, ...] = ()
    owner: str | None = None
    last_reviewed: str | None = None
    commit: str = ""
    url: str = ""


@dataclass(frozen=True, slots=True)
class Chunk:
    """Lines `start_line` to `end_line` (1-based, inclusive) of a file.

    `path` is relative to the indexed folder.
    """

    path: str
    start_line: int
    end_line: int
    title: str
    heading_path: tuple[str, ...]
    text: str
    kind: ContentKind
    role: ChunkRole = "text"
    meta: PageMetadata = PageMetadata()


@dataclass(frozen=True, slots=True)
class FileWarning:
    """A warning for the reader of an answer that a file was refused or truncated."""

    path: str
    message: str


@dataclass(frozen=True, slots=True)
class Block:
    """A range of lines that becomes a chunk when a file is split for indexing.

    `title` is empty if the page's title applies.
    """

    start: int
    end: int
    title: str = ""
    heading_path: tuple[str, ...] = ()
    role: ChunkRole = "text"


@dataclass(frozen=True, slots=True)
class Outline:
    """The result of splitting one file into blocks of lines for indexing.

    The blocks are in order and cover every non-blank line exactly once.
    """

    blocks: tuple[Block, ...]
    title: str = ""
    meta: PageMetadata = PageMetadata()
    warnings: tuple[str, ...] = ()
