"""Reads which files a kustomization turns into Secrets. Nothing in such a file shows that it is secret."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from posixpath import dirname, join, normpath

import yaml

from interlock.core.formats.documents import BoundedLoader
from interlock.core.formats.json_view import JsonView, iter_json_strings

GENERATOR_FILE_SUFFIXES = (".yaml", ".yml", "Kustomization")
_SECTION_START_PATTERN = re.compile(r"(?m)^(?=\w+:)")
_GENERATOR_FIELD_PATTERN = re.compile(r"secretGenerator|\b(?:files|envs?)\b:")
_COMMENT_PATTERN = re.compile(r"(?m)(?:^|\s)#.*")


class _KustomizationLoader(BoundedLoader):
    """Reads the `=` of `delimiter: =` as text, as Kustomize does. PyYAML refuses it."""


_KustomizationLoader.add_constructor("tag:yaml.org,2002:value", lambda _, node: node.value)


@dataclass(frozen=True)
class GeneratorSources:
    """A Secret takes each of `file_paths` whole, and the values of `env_paths`.

    `other_paths` are what the kustomization may name outside its `secretGenerator`, such as resources and patches.
    """

    file_paths: frozenset[str] = frozenset()
    env_paths: frozenset[str] = frozenset()
    other_paths: frozenset[str] = frozenset()


def read_generator_sources(path: str, content: bytes) -> GeneratorSources:
    """If a file with a `secretGenerator` cannot be parsed, each of its words counts as the name of a secret file."""
    if b"secretGenerator" not in content or not path.endswith(GENERATOR_FILE_SUFFIXES):
        return GeneratorSources()
    file_names: list[str] = []
    env_names: list[str] = []
    other_names: list[str] = []
    try:
        for document in yaml.load_all(content, _KustomizationLoader):
            if not isinstance(document, dict):
                continue
            for generator in JsonView(document).get_children("secretGenerator"):
                file_names += generator.get_string_list("files")
                env_names += [*generator.get_string_list("envs"), generator.get_text("env")]
            other_names += iter_json_strings({**document, "secretGenerator": None})
    except yaml.YAMLError, ValueError, RecursionError:
        return _guess_generator_sources(path, content.decode(errors="replace"))
    return GeneratorSources(
        file_paths=_resolve_names(path, file_names),
        env_paths=_resolve_names(path, env_names),
        other_paths=_resolve_names(path, other_names),
    )


def _guess_generator_sources(path: str, text: str) -> GeneratorSources:
    """One typing error must not turn the `resources` into secrets."""
    other_sections = [
        section
        for section in _SECTION_START_PATTERN.split(text)
        if not _GENERATOR_FIELD_PATTERN.search(section)
    ]
    return GeneratorSources(
        file_paths=_resolve_names(path, _split_words(text)),
        other_paths=_resolve_names(path, _split_words("\n".join(other_sections))),
    )


def _split_words(text: str) -> list[str]:
    return [word.strip("[]{},\"'") for word in _COMMENT_PATTERN.sub("", text).split()]


def _resolve_names(kustomization_path: str, names: Iterable[str]) -> frozenset[str]:
    """A generator may put the Secret's key before a name, as in `key=name`."""
    folder = dirname(kustomization_path)
    return frozenset(normpath(join(folder, name.rpartition("=")[2])) for name in names if name)
