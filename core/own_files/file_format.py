"""Describes one kind of file."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pydantic import BaseModel

KeyPath = tuple[object, ...]
"""The keys and list positions that lead to a value."""


@dataclass(frozen=True)
class FileFormat:
    """One kind of file. Places in it are patterns for dotted paths, such as `changes.rules.*.quorum`.

    `load_model` takes the top-level keys of a document and returns its model. Without it, no value is ambiguous.
    `optional_limits` restrict nothing when they are null, so one without a value is a mistake.
    `required_values` and `refused_values` are compared with outside facts to admit a change. An ambiguous one keeps
    YAML's meaning, so that it admits nothing new. A refused one counts as text too.
    """

    load_model: Callable[[Collection[object]], type[BaseModel]] | None = None
    optional_limits: tuple[str, ...] = ()
    required_values: tuple[str, ...] = ()
    refused_values: tuple[str, ...] = ()
    is_all_text: bool = False


def format_key_path(path: KeyPath) -> str:
    return ".".join(map(str, path))


def matches_path(path: KeyPath, *patterns: str) -> bool:
    dotted_path = format_key_path(path)
    return any(fnmatchcase(dotted_path, pattern) for pattern in patterns)
