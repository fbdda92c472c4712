"""Finds the repository of a draft, and opens its files.

Only files that the person can read with `iac_read` are opened, and no path leads through a symbolic link.
"""

from __future__ import annotations

import re
import stat
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from posixpath import join

from interlock.core.drafts.model import EXECUTABLE_MODE, is_plain_path
from interlock.core.errors import BadInput, NotServed, UnknownName
from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.index.declared_secrets import SENSITIVE_MARKER
from interlock.index.folder import walk_source_files
from interlock.index.git import repository_of
from interlock.index.git.forge_links import find_local_clone
from interlock.index.git.revisions import read_blobs
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.drafts.editing.files import redact_file
from interlock.tools.iac.drafts.editing.view import FileView
from interlock.tools.iac.repositories.trees import (
    Tree,
    iter_source_trees,
    map_linked_paths,
    split_into_repositories,
)
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.repositories import NamedSource

MAX_FILE_BYTES = 2_000_000


class DraftRepository:
    """A source, or one clone in a folder of clones. Methods take paths from that folder."""

    def __init__(self, library: KnowledgeBase, named: NamedSource, clone: str) -> None:
        self.named = named
        self.name = named.qualify_path(clone)
        self.redact = library.means.clean
        self.redact_source = named.source.build_redactor(self.redact)
        self._library = library
        self._clone = clone
        self._folder = named.source.path.resolve() / clone
        self.git_hint: str | None = None
        self.git_error = ""
        try:
            self.git = repository_of(self._folder)
        except NotServed as error:  # it has no commit yet, borrows it, or Git cannot start
            self.git = None
            self.git_hint = error.hint
            self.git_error = error.format_with_hint()
        self.prefix = self.git.inside(self._folder) if self.git else ""

    @cached_property
    def tree(self) -> Tree:
        return next(tree for tree in iter_source_trees(self._library, self.named) if tree.name == self.name)

    @property
    def texts(self) -> Mapping[str, bytes]:
        """The redacted files of the whole source."""
        return self.tree.source_texts

    def reveal_sensitive_values(self) -> dict[str, bytes | None]:
        """Return the tree's files that hide such a value, with only other secrets hidden. They must not be shown."""
        root = self.named.source.path.resolve()
        marker = SENSITIVE_MARKER.removesuffix(">").encode()
        return {
            path: redact_file(real_path, (root / real_path).read_bytes(), self.redact)
            for path, real_path in self.tree.source_paths.items()
            if marker in self.texts[real_path]
        }

    def list_working_paths(self) -> list[str]:
        """Return the paths of the shared files on the disk, without reading or redacting them."""
        root = self.named.source.path.resolve()
        is_ignored = IgnoredPaths(root).has_path
        files = walk_source_files(root, [], self.named.source.wanted, is_ignored=is_ignored)
        paths = [file.path for file in files if not find_file_refusal_reason(file.path)]
        inside = join(self.named.source.inside, "")
        source_paths = split_into_repositories(self.named, map_linked_paths(root, paths, is_ignored))[
            self.name
        ]
        return [path.removeprefix(inside) for path in source_paths]

    def find_address(self) -> str:
        """Return the clone address without credentials, or the name if there is none."""
        address = self.name
        if self.named.source.git:
            address = self.named.source.git.url
        elif local_clone := find_local_clone(self._folder):
            address = local_clone.remote_url
        return re.sub(r"(?<=://)[^/]*@", "", address)

    def to_source_path(self, path: str) -> str:
        return join(self._clone, path)

    def is_shared(self, path: str) -> bool:
        return is_plain_path(path) and self.named.source.wanted(self.to_source_path(path))

    def is_hidden(self, repository_path: str) -> bool:
        """Take a path from the root of the Git repository."""
        prefix = join(self.prefix, "")
        return not repository_path.startswith(prefix) or not self.is_shared(
            repository_path.removeprefix(prefix)
        )

    def resolve_path(self, request: str) -> str:
        """Remove the repository's name, unless it is also the name of the folder that is meant."""
        path = request.removeprefix(f"{self.name}/")
        if self.to_source_path(request) in self.texts and self.to_source_path(path) not in self.texts:
            return request
        return path

    def open_file(self, path: str) -> FileView:
        file = self._locate_file(path)
        if self.is_empty_file(path):
            return FileView(path, b"", b"")
        if self.to_source_path(path) not in self.texts:
            raise UnknownName(
                "file",
                join(self.name, path),
                map(self.named.qualify_path, self.texts),
                fallback_hint="a new file goes into `add`",
            )
        try:
            content = file.read_bytes()
        except OSError as error:
            raise BadInput(f"{path} cannot be read: {error.strerror}") from None
        shown_content = self._hide_marked_values(
            join(self.prefix, path), self.texts[self.to_source_path(path)]
        )
        return FileView(path, self._restore_line_ends(path, content), shown_content)

    def hide_past_values(self) -> dict[str, bytes | None]:
        """Return the tree's files that change by the marks which a revert has found in the history."""
        texts = {path: self.texts[real_path] for path, real_path in self.tree.source_paths.items()}
        hidden_texts = {path: self._hide_marked_values(path, text) for path, text in texts.items()}
        return {path: text for path, text in hidden_texts.items() if text != texts[path]}

    def _hide_marked_values(self, path: str, text: bytes) -> bytes:
        return self.redact_source.hide_values(path, text.decode()).encode()

    def _restore_line_ends(self, path: str, content: bytes) -> bytes:
        """Undo the conversion of `core.autocrlf` and `eol=crlf`, because patches and commits apply to Git's form.

        The committed file decides, since the settings of the person's Git are out of reach.
        """
        if self.git is None or b"\r\n" not in content:
            return content
        name = f"{self.git.commit}:{join(self.prefix, path)}"
        committed_content = read_blobs(self.git, [name], MAX_FILE_BYTES).get(name)
        if committed_content is None or b"\r\n" in committed_content:
            return content
        return content.replace(b"\r\n", b"\n")

    def is_executable(self, path: str) -> bool:
        """Ask Git first, because its checkouts and some file systems have no modes."""
        if self.git and (entry := self.git.read("ls-tree", self.git.commit, "--", join(self.prefix, path))):
            return entry.startswith(EXECUTABLE_MODE.encode())
        return bool(self._locate_file(path).stat().st_mode & stat.S_IXUSR)

    def is_empty_file(self, path: str) -> bool:
        file = self._locate_file(path)
        is_empty = file.is_file() and file.stat().st_size == 0
        return is_empty and not IgnoredPaths(self.named.source.path).has_path(self.to_source_path(path))

    def require_new_path(self, path: str) -> None:
        file = self._locate_file(path)
        folded_path = self.to_source_path(path).casefold()
        if file.exists() or any(f"{folded_path}/".startswith(f"{name.casefold()}/") for name in self.texts):
            raise BadInput(
                f"{path} exists already, or collides with another file", hint="change it with `edits`"
            )

    def _locate_file(self, path: str) -> Path:
        if not self.is_shared(path):
            raise BadInput(f"{path} is not among the files of {self.name} that you can read")
        file = self._folder / path
        try:
            real_file = file.resolve()
            real_file.exists()
        except OSError, RuntimeError:
            raise BadInput(f"no file can have the path {path}") from None
        if real_file != file:
            real_path = self.tree.source_paths.get(join(self.named.source.inside, path))
            raise BadInput(
                f"{path} leads through a symbolic link", hint=f"edit {real_path or 'the real file'}"
            )
        return file


def iter_draft_repositories(library: KnowledgeBase | None) -> Iterator[DraftRepository]:
    for named in library.list_named_sources() if library else ():
        if library and not named.source.remote:
            yield from (DraftRepository(library, named, clone) for clone in ("", *named.list_nested_clones()))


def open_draft_repository(library: KnowledgeBase, paths: Sequence[str], name: str) -> DraftRepository:
    """Return the one repository that `name` or the paths mean. Raises BadInput if there is not exactly one."""
    places = {
        named.qualify_path(clone): (named, clone)
        for named in library.list_named_sources()
        if not named.source.remote
        for clone in ("", *named.list_nested_clones())
    }
    for path in paths:
        if not is_plain_path(path):
            raise BadInput(
                f"{path[:200]!r} is not a plain path inside a repository", hint="write REPOSITORY/folder/file"
            )
    names = {
        max(prefixes, key=len)
        for path in (*paths, name)
        if (prefixes := [place for place in places if f"{path}/".startswith(f"{place}/")])
    }
    if name and not names:
        raise UnknownName("repository", name, places, fallback_hint=f"there are: {', '.join(places)}")
    if not names and len(places) > 1 and paths:
        names = {
            place
            for place, (named, clone) in places.items()
            if join(clone, paths[0]) in library.read_redacted_files(named.source).texts
        }
    names = names or set(places)
    if len(names) != 1:
        raise BadInput(
            "a draft or review covers exactly one repository",
            hint=f"start every path with the same name, or set `repository`; there are: {', '.join(places) or 'none'}",
        )
    return DraftRepository(library, *places[names.pop()])
