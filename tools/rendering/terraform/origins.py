"""Defines what an unknown Terraform value is computed from."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from dataclasses import dataclass, field

ANY_PATH = "**"


@dataclass(frozen=True)
class FileRead:
    """`digest` is that of the part that is used."""

    path: str
    digest: str
    content: bytes = field(compare=False)


@dataclass(frozen=True)
class Origin:
    """Two values with the same `digest` are computed in the same way from the same inputs.

    `code` is the value's own expression. `files` are those that it reads. `patterns`
    are the paths that it asks for, whether they exist or not; `ANY_PATH` stands for a computed one.
    """

    digest: str = ""
    code: str = field(default="", compare=False)
    files: frozenset[FileRead] = field(default=frozenset(), compare=False, repr=False)
    patterns: frozenset[str] = field(default=frozenset(), compare=False, repr=False)

    @classmethod
    def from_parts(cls, text: str, parts: Iterable[Origin] = ()) -> Origin:
        origins = list(parts)
        content = " ".join([text, *(origin.digest for origin in origins)])
        return cls(
            hashlib.sha256(content.encode(errors="replace")).hexdigest(),
            files=frozenset[FileRead]().union(*(origin.files for origin in origins)),
            patterns=frozenset[str]().union(*(origin.patterns for origin in origins)),
        )
