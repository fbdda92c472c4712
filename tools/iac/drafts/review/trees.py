"""Reads the shared files of a repository before and after a change. Git checks nothing out and runs no filter."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from posixpath import dirname, join, normpath

from interlock.core.errors import BadInput, InterlockError
from interlock.core.formats.file_tree import Files, is_in_folder, join_repository_path
from interlock.core.formats.missing_paths import (
    UNRESTORED_LINK,
    MissingPath,
    add_linked_paths,
    list_excluded_variable_files,
    move_missing_paths,
)
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.text.wording import format_count
from interlock.index.folder import walk_source_files
from interlock.index.git import Repository
from interlock.index.git.clean_files import collect_clean_paths
from interlock.index.git.clone import MAX_FILE_BYTES, MAX_FILES
from interlock.index.git.forge_links import find_local_clone
from interlock.index.git.revisions import read_listed_blobs
from interlock.index.git.submodules import SUBMODULE_MODE, list_submodules, open_submodule
from interlock.index.git.tree_entries import TreeEntry, list_tree_entries
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.drafts.editing.repository import DraftRepository
from interlock.tools.iac.drafts.review.connected_repositories import ConnectedRepositories
from interlock.tools.iac.drafts.review.ranges import CommitRange
from interlock.tools.iac.rendering.outside_inputs import describe_outside_inputs

MAX_CHANGED_FILES = 1_000
_MAX_TREE_BYTES = 200_000_000
_LINK_MODE = "120000"
_SPARSE_TAG = "S"
_IDENT_PATTERN = re.compile(rb"\$Id(?:: ?[^$\s]{0,64} ?)?\$")


@dataclass(frozen=True, repr=False)
class ChangedTrees:
    """Unredacted files by their path from the root of the repository."""

    before: Files
    after: Files
    gaps: tuple[str, ...]
    missing_paths: tuple[MissingPath, ...] = ()
    old_submodules: tuple[MissingPath, ...] = ()
    oversized_paths: frozenset[str] = frozenset()
    """Shared files that one side could not read. `after` has their earlier content, if any."""


@dataclass(repr=False)
class _Tree:
    files: dict[str, bytes]
    links: dict[str, str]
    unread: dict[str, TreeEntry | None]
    submodules: tuple[MissingPath, ...]
    blobs: dict[str, str] = field(default_factory=dict)

    def map_pins(self) -> dict[str, str]:
        """Return the commit of each submodule by its path."""
        entries = self.unread.items()
        return {path: entry.blob for path, entry in entries if entry and entry.mode == SUBMODULE_MODE}

    def has_content_of(self, other: _Tree) -> bool:
        return other.files.items() <= self.files.items() and other.links.items() <= self.links.items()

    def move_pin(self, path: str, commit: str) -> None:
        self.unread[path] = TreeEntry(SUBMODULE_MODE, commit, size=None)
        self.submodules = tuple(
            replace(pin, commit=commit) if pin.path == path else pin for pin in self.submodules
        )

    def remove_pin(self, path: str) -> None:
        del self.unread[path]
        self.submodules = tuple(pin for pin in self.submodules if pin.path != path)

    def replace_pin(self, path: str, submodule_tree: _Tree) -> None:
        self.remove_pin(path)
        self.submodules += submodule_tree.submodules
        self.files |= submodule_tree.files
        self.links |= submodule_tree.links
        self.unread |= submodule_tree.unread
        self.blobs |= submodule_tree.blobs


def read_changed_trees(
    repository: DraftRepository,
    git: Repository,
    commits: CommitRange,
    connected_repositories: ConnectedRepositories,
) -> ChangedTrees:
    contents: dict[str, bytes] = {}
    before = _read_commit(repository, git, commits.base, contents)
    after = _read_commit(repository, git, commits.head or git.commit, contents)
    if not commits.head and not repository.named.source.git:
        submodules = _read_submodules(repository, git, after, contents)
        clean_paths = collect_clean_paths(git)
        for folder, submodule in submodules.items():
            clean_paths.update(join(folder, path) for path in collect_clean_paths(submodule))
        after = _read_work_tree(repository, git, after, clean_paths)
        for folder, submodule in submodules.items():
            old_tree = _read_old_pin(repository, submodule, before, folder, contents)
            if old_tree is None:
                continue
            # The history of another source is for its own readers. The pin that stays gives a gap.
            addresses = _collect_addresses(submodule, before, folder)
            has_connected_address = any(map(connected_repositories.has_address, addresses))
            is_connected = has_connected_address or connected_repositories.has_commit(
                before.map_pins()[folder]
            )
            if after.has_content_of(old_tree) or not is_connected:
                before.replace_pin(folder, old_tree)
        require_small_tree(len(before.files), sum(map(len, before.files.values())))
    changed_count = len({path for path, _ in before.files.items() ^ after.files.items()})
    if changed_count > MAX_CHANGED_FILES:
        raise BadInput(
            f"the change has {changed_count:,} files; a review takes {MAX_CHANGED_FILES:,}",
            hint="review a shorter range",
        )
    unread_paths = {path for path, _ in before.unread.items() ^ after.unread.items()}
    pinned_paths = {submodule.path for submodule in (*before.submodules, *after.submodules)}
    unread_paths -= {path for path in pinned_paths if _is_only_submodule(path, before, after)}
    after.files |= {path: before.files[path] for path in after.unread if path in before.files}
    gaps = []
    if unread_paths:
        gaps.append(
            f"{format_count(len(unread_paths), 'changed path')}: not shared, too large or a submodule"
        )
    if repository.prefix and (unread_paths or not commits.head):  # edits outside the source cannot be seen
        gaps += describe_outside_inputs(after.files, repository.prefix)
    missing_paths = _list_missing_paths(repository, after)
    skipped_paths = {*before.unread, *after.unread} - pinned_paths
    return ChangedTrees(
        _follow_links(before),
        _follow_links(after),
        tuple(gaps),
        missing_paths,
        old_submodules=before.submodules,
        oversized_paths=frozenset(path for path in skipped_paths if not repository.is_hidden(path)),
    )


def _is_only_submodule(path: str, *trees: _Tree) -> bool:
    entries = (tree.unread[path] for tree in trees if path in tree.unread)
    return all(entry and entry.mode == SUBMODULE_MODE for entry in entries)


def _list_missing_paths(repository: DraftRepository, tree: _Tree) -> tuple[MissingPath, ...]:
    """Return the submodules, the excluded variable files, and the links that leave the repository."""
    missing_paths = list(tree.submodules)
    missing_paths += list_excluded_variable_files(filter(repository.is_hidden, tree.unread))
    inner_links = {}
    for path, target in tree.links.items():
        target_path = join_repository_path(dirname(path), target)
        if target.startswith("/") or is_in_folder(target_path, ".."):
            missing_paths.append(MissingPath(path, UNRESTORED_LINK))
        else:
            inner_links[path] = target_path
    return tuple(add_linked_paths(missing_paths, inner_links))


def _read_commit(
    repository: DraftRepository, git: Repository, commit: str, contents: dict[str, bytes], folder: str = ""
) -> _Tree:
    """`contents` has the blobs that were read already, and gets the others. A submodule has a `folder`."""
    own_entries = list_tree_entries(git, "--long", commit)
    entries = {join(folder, path): entry for path, entry in own_entries.items()}
    prefix = join(repository.prefix, "")
    shared_entries = {
        path: entry
        for path, entry in entries.items()
        if path.startswith(prefix)
        and repository.is_shared(path.removeprefix(prefix))
        and entry.size is not None
        and entry.size <= MAX_FILE_BYTES
    }
    require_small_tree(len(shared_entries), sum(entry.size or 0 for entry in shared_entries.values()))
    sizes = {entry.blob: entry.size or 0 for entry in shared_entries.values() if entry.blob not in contents}
    contents |= read_listed_blobs(git, sizes)
    all_submodules = move_missing_paths(list_submodules(git, own_entries), new_folder=folder)
    submodules = tuple(entry for entry in all_submodules if not repository.is_hidden(entry.path))
    tree = _Tree({}, {}, {}, submodules)
    for path, entry in entries.items():
        if path not in shared_entries or entry.blob not in contents:
            tree.unread[path] = entry
        elif entry.mode == _LINK_MODE:
            tree.links[path] = os.fsdecode(contents[entry.blob])
        else:
            tree.files[path] = contents[entry.blob]
            tree.blobs[path] = entry.blob
    return tree


def _read_submodules(
    repository: DraftRepository, git: Repository, after: _Tree, contents: dict[str, bytes]
) -> dict[str, Repository]:
    """Replace the pins of the checked-out submodules by their files, because the work tree has those.

    Return those submodules by their folder, parents first.
    """
    submodules: dict[str, Repository] = {}
    prefix = join(repository.prefix, "")
    pending_submodules = [(git, path) for path in after.map_pins()]
    for parent, path in pending_submodules:
        submodule = open_submodule(parent, git.root / path)
        if submodule is None:
            if staged_commit := _find_staged_pin(parent, git.root / path):
                after.move_pin(path, staged_commit)
            else:
                after.remove_pin(path)
            continue
        if not repository.named.source.holds(repository.to_source_path(path.removeprefix(prefix))):
            after.move_pin(path, submodule.commit)  # an excluded one does not tell how many files change
            continue
        new_tree = _read_commit(repository, submodule, submodule.commit, contents, folder=path)
        after.replace_pin(path, new_tree)
        pending_submodules += [(submodule, nested_path) for nested_path in new_tree.map_pins()]
        submodules[path] = submodule
    require_small_tree(len(after.files), sum(map(len, after.files.values())))
    return submodules


def _find_staged_pin(parent: Repository, folder: Path) -> str | None:
    """Without a checkout, only Git's index can move the pin. Return None if the submodule is removed."""
    path = folder.relative_to(parent.root).as_posix()
    entry = parent.read("ls-files", "-t", "--stage", "--", path).decode(errors="replace")
    match entry.split():
        case [tag, mode, commit, "0", *_] if mode == SUBMODULE_MODE:
            return commit if tag == _SPARSE_TAG or folder.is_dir() else None
    return None


def _read_old_pin(
    repository: DraftRepository, submodule: Repository, before: _Tree, folder: str, contents: dict[str, bytes]
) -> _Tree | None:
    if old_commit := before.map_pins().get(folder):
        with suppress(InterlockError):  # a shallow clone lacks the commit, and the pin gives a gap
            return _read_commit(repository, submodule, old_commit, contents, folder=folder)
    return None


def _collect_addresses(submodule: Repository, before: _Tree, folder: str) -> set[str]:
    """A commit can write any address into `.gitmodules`, so ask the checkout too."""
    addresses = {pin.url for pin in before.submodules if pin.path == folder}
    if clone := find_local_clone(submodule.root):
        addresses.add(clone.remote_url)
    return addresses - {""}


def _read_work_tree(
    repository: DraftRepository, git: Repository, committed: _Tree, clean_paths: set[str]
) -> _Tree:
    paths = {join(repository.prefix, path) for path in repository.list_working_paths()}
    ignored_paths = IgnoredPaths(git.root)
    paths.update(list(_iter_hidden_files(repository, ignored_paths, committed, paths)))
    tree = _Tree({}, {}, committed.unread, committed.submodules)
    for path in paths.union(committed.files, committed.links) - committed.unread.keys():
        if ignored_paths.has_path(path):  # after `git rm --cached`, or in a source that is ignored as a whole
            continue
        file = git.root / path
        try:
            if file.parent.resolve() != file.parent:
                continue
            if file.is_symlink():
                tree.links[path] = str(file.readlink())
            elif path in clean_paths and path in committed.files:
                tree.files[path] = committed.files[path]
            elif file.is_file() and file.stat().st_size > MAX_FILE_BYTES:
                tree.unread[path] = None
            elif file.is_file():
                tree.files[path] = _undo_checkout_conversion(
                    file.read_bytes(), committed.files.get(path, b""), committed.blobs.get(path, "")
                )
        except OSError, RuntimeError:
            tree.unread[path] = None
    return tree


def _iter_hidden_files(
    repository: DraftRepository, ignored_paths: IgnoredPaths, committed: _Tree, indexed_paths: set[str]
) -> Iterator[str]:
    """Yield the files of committed folders that the index skips. A change can mark a folder as a cache."""
    root = ignored_paths.root
    for folder in set(map(dirname, committed.files)) - set(map(dirname, indexed_paths)):
        if os.path.realpath(root / folder) != str(root / folder):
            continue
        for file in walk_source_files(root, [], folder=folder, is_ignored=ignored_paths.has_path):
            path = file.path
            if not find_file_refusal_reason(path) and repository.is_shared(
                path.removeprefix(join(repository.prefix, ""))
            ):
                yield path


def _undo_checkout_conversion(content: bytes, committed_content: bytes, blob: str) -> bytes:
    """Git can check a file out with CRLF, and with the id of its blob in `$Id$`. Neither is a change."""
    marked_content = _IDENT_PATTERN.sub(f"$Id: {blob} $".encode(), committed_content)
    forms = (committed_content, marked_content)
    return committed_content if content in forms or content.replace(b"\r\n", b"\n") in forms else content


def _follow_links(tree: _Tree) -> Files:
    """Give shared files the paths of the links to them. A link leads to no other file."""
    files = dict(tree.files)
    byte_count = 0
    for link, destination in tree.links.items():
        target = normpath(join(dirname(link), destination))
        paths = [target]
        if target not in tree.files:
            paths = [path for path in tree.files if path.startswith(f"{target}/")]
        files |= {link + path.removeprefix(target): tree.files[path] for path in paths}
        byte_count += sum(len(tree.files[path]) for path in paths)
        require_small_tree(len(files), byte_count)
    return files


def require_small_tree(file_count: int, byte_count: int) -> None:
    if file_count > MAX_FILES or byte_count > _MAX_TREE_BYTES:
        raise BadInput(
            f"a review reads at most {MAX_FILES:,} files and {_MAX_TREE_BYTES // 10**6} MB",
            hint="connect only the folder of the infrastructure code",
        )
