"""Finds the files from which Kustomize makes Secrets. Nothing in such a file shows that it is secret."""

from __future__ import annotations

import re
from collections.abc import Iterator
from posixpath import basename, dirname, join, normpath

import yaml

from interlock.core.formats.deployment_files import KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import Files, skim_file
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.unknowns import build_placeholder

_KEY_PATTERN = re.compile(rb"(?m)^[ \t]*([A-Za-z_][\w.-]{0,100}=)(?![=\s]*$)")
"""A line that ends in `=` may be base64."""


def iter_secret_source_paths(files: Files) -> Iterator[str]:
    """Yield the paths that a `secretGenerator` reads. If it cannot be parsed, yield all that its file names."""
    for path in files:
        if path.endswith((".yaml", ".yml", "Kustomization")):
            yield from skim_file(files, path, _list_secret_sources)


def hide_secret_sources(files: Files) -> dict[str, bytes]:
    """Replace the content of those files by placeholders, because Kustomize can copy it out of the Secret."""
    placeholder = build_placeholder("redacted").encode()
    hidden_files = dict(files)
    for path in set(iter_secret_source_paths(files)) & files.keys():
        if basename(path) not in KUSTOMIZATION_FILE_NAMES:
            keys = _KEY_PATTERN.findall(files[path])  # an env file names the Secret's keys
            hidden_files[path] = b"".join(key + placeholder + b"\n" for key in keys) or b"# " + placeholder
    return hidden_files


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
