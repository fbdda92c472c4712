"""Opens the repositories that a person may read for evaluation.

Threat: a template copies or encodes a secret into a value that the redactor does not recognise.
Mechanism: the programs get only redacted files, so no result can depend on a secret.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from posixpath import dirname, join
from weakref import WeakKeyDictionary

from interlock.core.errors import NotServed
from interlock.core.formats.file_tree import Files, FileTree, list_folder_files
from interlock.core.formats.missing_paths import MissingPath, list_excluded_variable_files, move_missing_paths
from interlock.index.chunks import FileWarning
from interlock.index.code.redacted_files import RedactedFileCache
from interlock.index.folder import MAX_FILES
from interlock.index.git.checkout import Checkout
from interlock.index.git.missing_paths import find_missing_paths
from interlock.index.ignored_paths import IgnoredPaths
from interlock.index.sources import extract_redacted_lines
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.repositories.ignored_inputs import (
    find_ignored_inputs,
    list_declared_patterns,
    read_input_files,
)
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.repositories import NamedSource
from interlock.tools.sources.upstream.session import UpstreamSession

_LATEST_TREES: WeakKeyDictionary[RedactedFileCache, dict[str, tuple[Files, Evaluator]]] = WeakKeyDictionary()
"""The files and results of each repository, for as long as its source is followed."""


@dataclass(frozen=True, eq=False)
class Tree:
    """One repository. `source_paths` has the real file in the source for each path of the evaluator.

    `source_texts` are the redacted files of the whole source. Only the evaluator has the `ignored_inputs`.
    """

    name: str
    source: NamedSource
    source_paths: Mapping[str, str]
    source_texts: Files
    evaluator: Evaluator
    ignored_inputs: frozenset[str] = frozenset()


def iter_trees(library: KnowledgeBase) -> Iterator[Tree]:
    for named in library.list_named_sources():
        if not named.source.holds_runbooks:
            yield from iter_source_trees(library, named)


def iter_source_trees(library: KnowledgeBase, named: NamedSource) -> Iterator[Tree]:
    """Yield the repositories of a source. Raises NotServed if Git cannot list its files."""
    files = library.read_redacted_files(named.source)
    earlier_trees = _LATEST_TREES.setdefault(library.open_file_cache(named.source), {})
    ignored_paths = IgnoredPaths(named.source.path)
    ignored_paths.require_answer()
    input_texts = _read_ignored_inputs(library, named, ignored_paths, files.texts)
    all_texts = {**files.texts, **input_texts}
    real_paths = map_linked_paths(ignored_paths.root, sorted(all_texts), ignored_paths.has_path)
    for name, source_paths in split_into_repositories(named, real_paths).items():
        excluded_paths = _iter_excluded_neighbours(named, name, source_paths)
        missing_paths = (
            *_find_shared_missing_paths(named, name),
            *list_excluded_variable_files(excluded_paths),
        )
        for missing in missing_paths:
            source_paths.pop(missing.path, None)  # Git can write a link as a file that holds its target
        texts = {path: all_texts[real_path] for path, real_path in source_paths.items()}
        checkout = named.read_checkout(name).settle_branch(texts)
        if name not in earlier_trees or not _is_reusable(earlier_trees[name][1], missing_paths, checkout):
            is_hidden = partial(is_path_hidden, named, name)
            cache = library.open_result_cache(named.source)
            setup = replace(library.open_evaluation_setup(), checkout=checkout)
            evaluator = Evaluator(
                texts, cache=cache, is_hidden=is_hidden, missing_paths=missing_paths, setup=setup
            )
        else:
            old_texts, evaluator = earlier_trees[name]
            if old_texts != texts:
                changed_paths = {path for path, _ in old_texts.items() ^ texts.items()}
                evaluator = evaluator.apply_changes({path: texts.get(path) for path in changed_paths})
        earlier_trees[name] = (texts, evaluator)
        input_paths = frozenset(path for path, real_path in source_paths.items() if real_path in input_texts)
        shown_paths = {path: real_path for path, real_path in source_paths.items() if path not in input_paths}
        yield Tree(name, named, shown_paths, files.texts, evaluator, ignored_inputs=input_paths)


def _read_ignored_inputs(
    library: KnowledgeBase, named: NamedSource, ignored_paths: IgnoredPaths, texts: Files
) -> dict[str, bytes]:
    """Return their redacted texts."""
    settings = library.open_evaluation_setup().settings
    patterns = list_declared_patterns(settings, ("", *named.list_nested_clones()))
    inputs = find_ignored_inputs(ignored_paths, texts, named.source.wanted, declared_patterns=patterns)
    redactor = named.source.build_redactor(library.means.clean)
    input_texts = {}
    for path, content in read_input_files(ignored_paths.root, inputs).items():
        redacted = extract_redacted_lines(path, content, redactor)
        if not isinstance(redacted, FileWarning):
            input_texts[path] = "\n".join(redacted.lines).encode()
    return input_texts


def _is_reusable(evaluator: Evaluator, missing_paths: tuple[MissingPath, ...], checkout: Checkout) -> bool:
    """A range can resolve to a newer version, and a server that did not answer can be back."""
    upstream = evaluator.setup.upstream
    has_expired = isinstance(upstream, UpstreamSession) and upstream.has_expired()
    return (evaluator.missing_paths, evaluator.setup.checkout) == (
        missing_paths,
        checkout,
    ) and not has_expired


def _find_shared_missing_paths(named: NamedSource, repository_name: str) -> tuple[MissingPath, ...]:
    """Return the missing submodules and links of a repository, without those that the source excludes."""
    clone = repository_name.removeprefix(named.name).lstrip("/")
    missing_paths = find_missing_paths(named.source.path / clone)
    shared_paths = (missing for missing in missing_paths if named.source.holds(join(clone, missing.path)))
    return move_missing_paths(shared_paths, new_folder=named.source.inside)


def _iter_excluded_neighbours(
    named: NamedSource, repository_name: str, source_paths: Mapping[str, str]
) -> Iterator[str]:
    """Yield the variable files beside Terraform code that the source leaves out."""
    if not (named.source.include or named.source.exclude):
        return
    clone = repository_name.removeprefix(named.name).lstrip("/")
    folders = {dirname(path) for path in source_paths if path.endswith((".tf", ".tofu", ".tf.json", ".hcl"))}
    for folder in folders:
        source_folder = join(folder, "").removeprefix(join(named.source.inside, ""))
        for file in (named.source.path / clone / source_folder).glob("*.tfvars*"):
            if is_path_hidden(named, repository_name, join(folder, file.name)):
                yield join(folder, file.name)


def is_path_hidden(named: NamedSource, repository_name: str, path: str) -> bool:
    """Return whether the source would leave out this path of one of its repositories."""
    clone = repository_name.removeprefix(named.name).lstrip("/")
    prefix = join(named.source.inside, "")
    return not path.startswith(prefix) or not named.source.wanted(join(clone, path.removeprefix(prefix)))


def split_into_repositories(named: NamedSource, real_paths: Mapping[str, str]) -> dict[str, dict[str, str]]:
    """Return the `source_paths` of the source itself and of each clone in it, by their names."""
    clones = set(named.list_nested_clones())
    repositories: dict[str, dict[str, str]] = {clone: {} for clone in ("", *sorted(clones))}
    prefix = join(named.source.inside, "")
    for path, real_path in real_paths.items():
        top_folder, _, rest = path.partition("/")
        if top_folder in clones:
            repositories[top_folder][prefix + rest] = real_path
        else:
            repositories[""][prefix + path] = real_path
    return {named.qualify_path(clone): source_paths for clone, source_paths in repositories.items()}


def map_linked_paths(
    root: Path,
    paths: Collection[str],
    is_ignored: Callable[[str], bool],
    outside_links: list[str] | None = None,
) -> dict[str, str]:
    """Return each path with itself, and the paths that symbolic links give them. Terraform roots share files so.

    `outside_links` gets the links to folders that lie outside the root.
    """
    real_paths = {path: path for path in paths}
    tree = FileTree(dict.fromkeys(paths, b""))
    pending_prefixes = [""]
    while pending_prefixes and len(real_paths) <= len(paths) + MAX_FILES:
        prefix = pending_prefixes.pop()
        # The walk that listed the paths has reported the folders that cannot be read.
        with suppress(OSError, NotServed), os.scandir(f"{root}/{prefix}") as entries:
            for entry in entries:
                if is_ignored(prefix + entry.name):
                    continue
                if entry.is_symlink() and prefix + entry.name not in tree:
                    target = os.path.realpath(entry.path).removeprefix(f"{root}/")
                    if outside_links is not None and target.startswith("/") and entry.is_dir():
                        outside_links.append(prefix + entry.name)
                    for path in [target] if target in tree else list_folder_files(tree, target):
                        real_paths[prefix + entry.name + path.removeprefix(target)] = path
                elif (
                    entry.is_dir(follow_symlinks=False)
                    and not entry.name.startswith(".")
                    and entry.name != "node_modules"
                ):
                    pending_prefixes.append(f"{prefix}{entry.name}/")
    return real_paths
