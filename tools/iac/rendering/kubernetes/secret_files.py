"""Finds the files from which Kustomize makes Secrets. Nothing in such a file shows that it is secret.

A draft therefore shows none of its lines, and the file counts as not previewed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from posixpath import basename, dirname

from interlock.core.errors import BadInput
from interlock.core.formats.deployment_files import KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import Files, skim_file
from interlock.core.formats.secret_generators import GENERATOR_FILE_SUFFIXES, read_generator_sources
from interlock.tools.iac.rendering.basis.layers import read_yaml_layer
from interlock.tools.iac.rendering.basis.unknowns import build_placeholder
from interlock.tools.iac.rendering.kubernetes.kustomizations import iter_named_locations

_OBJECT_PATTERN = re.compile(rb"""\b(?:metadata|op)["']?:""")
_KEY_PATTERN = re.compile(rb"(?m)^[ \t]*([A-Za-z_][\w.-]{0,100}=)(?![=\s]*$)")
"""A line that ends in `=` may be base64."""


def iter_secret_source_paths(files: Files) -> Iterator[str]:
    """Yield the paths that a `secretGenerator` reads. If it cannot be parsed, yield all that its file names."""
    for path in files:
        if path.endswith(GENERATOR_FILE_SUFFIXES):
            sources = skim_file(files, path, read_generator_sources)
            yield from sorted(sources.file_paths | sources.env_paths)


def hide_secret_sources(files: Files) -> dict[str, bytes]:
    """Replace the content of those files by placeholders, because Kustomize can copy it out of the Secret.

    A file that may also be a resource or a patch stays, or else naming it in a generator would hide its effect.
    """
    placeholder = build_placeholder("redacted").encode()
    hidden_files = dict(files)
    for path in set(iter_secret_source_paths(files)) & files.keys():
        if not _OBJECT_PATTERN.search(files[path]) and not _has_other_reader(files, path):
            keys = _KEY_PATTERN.findall(files[path])  # an env file names the Secret's keys
            hidden_files[path] = b"".join(key + placeholder + b"\n" for key in keys) or b"# " + placeholder
    return hidden_files


def _has_other_reader(files: Files, path: str) -> bool:
    if basename(path) in KUSTOMIZATION_FILE_NAMES:
        return True
    for kustomization in (name for name in files if basename(name) in KUSTOMIZATION_FILE_NAMES):
        with suppress(BadInput):  # Kustomize will report the error itself
            fields = {**read_yaml_layer(files, kustomization).values, "secretGenerator": None}
            if path in iter_named_locations(dirname(kustomization), fields):
                return True
    return False
