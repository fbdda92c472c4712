"""Finds the files from which Kustomize makes Secrets. Nothing in such a file shows that it is secret."""

from __future__ import annotations

from collections.abc import Iterator
from posixpath import dirname, join, normpath

import yaml

from interlock.core.formats.file_tree import Files, skim_file
from interlock.core.formats.json_view import JsonView


def iter_secret_source_paths(files: Files) -> Iterator[str]:
    """Yield the paths that a `secretGenerator` reads. If it cannot be parsed, yield all that its file names."""
    for path in files:
        if path.endswith((".yaml", ".yml", "Kustomization")):
            yield from skim_file(files, path, _list_secret_sources)


def _list_secret_sources(path: str, content: bytes) -> list[str]:
    if b"secretGenerator" not in content:
        return []
    try:
        sources = list(_iter_generator_sources(content))
    except (yaml.YAMLError, ValueError, RecursionError):
        sources = [word.strip("[]{},\"'") for word in content.decode(errors="replace").split()]
    return [normpath(join(dirname(path), source.rpartition("=")[2])) for source in sources]


def _iter_generator_sources(content: bytes) -> Iterator[str]:
    for document in yaml.safe_load_all(content):
        if not isinstance(document, dict):
            continue
        for generator in JsonView(document).get_children("secretGenerator"):
            yield from generator.get_string_list("envs")
            yield from generator.get_string_list("files")
            yield generator.get_text("env")
