"""Opens the repositories that a person may read for evaluation.

Threat: a template copies or encodes a secret into a value that the redactor does not recognise.
Mechanism: the programs get only redacted files, so no result can depend on a secret.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from posixpath import join
from weakref import WeakKeyDictionary

from interlock.index.code.redacted_files import RedactedFiles
from interlock.index.folder import MAX_FILES
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.repositories import NamedSource
from interlock.tools.rendering.evaluator import Evaluator

_EVALUATORS: WeakKeyDictionary[RedactedFiles, dict[str, tuple[Mapping[str, str], Evaluator]]] = (
    WeakKeyDictionary()
)
"""Results live as long as the state of the files that they came from."""


@dataclass(frozen=True, eq=False)
class Tree:
    """One repository. `source_paths` has the real file in the source for each path of the evaluator."""

    name: str
    source: NamedSource
    source_paths: Mapping[str, str]
    evaluator: Evaluator


def iter_trees(library: KnowledgeBase) -> Iterator[Tree]:
    for named in library.list_named_sources():
        if not named.source.holds_runbooks:
            yield from iter_source_trees(library, named)


def iter_source_trees(library: KnowledgeBase, named: NamedSource) -> Iterator[Tree]:
    files = library.read_redacted_files(named.source)
    real_paths = {path: path for path in files.texts} | dict(
        _iter_linked_files(named.source.path.resolve(), files)
    )
    evaluators = _EVALUATORS.setdefault(files, {})
    clones = named.list_nested_clones()
    for folder in ("", *clones):
        source_paths = {
            join(named.source.inside, path.removeprefix(join(folder, ""))): real_path
            for path, real_path in real_paths.items()
            if _find_clone(path, clones) == folder
        }
        if folder not in evaluators or evaluators[folder][0] != source_paths:
            evaluators[folder] = (
                source_paths,
                Evaluator({path: files.texts[real] for path, real in source_paths.items()}),
            )
        yield Tree(named.qualify_path(folder), named, *evaluators[folder])


def _find_clone(path: str, clones: list[str]) -> str:
    top_folder = path.partition("/")[0]
    return top_folder if top_folder in clones else ""


def _iter_linked_files(root: Path, files: RedactedFiles) -> Iterator[tuple[str, str]]:
    """Yield the paths that symbolic links give to readable files. Terraform roots share files this way."""
    count = 0
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = [name for name in subfolders if not name.startswith(".") and name != "node_modules"]
        prefix = join(folder, "").removeprefix(f"{root}/")
        for name in (*subfolders, *names):
            if prefix + name in files.texts or not Path(folder, name).is_symlink() or count > MAX_FILES:
                continue
            target = os.path.realpath(Path(folder, name)).removeprefix(f"{root}/")
            for path in files.texts:
                if path == target or path.startswith(f"{target}/"):
                    count += 1
                    yield prefix + name + path.removeprefix(target), path
