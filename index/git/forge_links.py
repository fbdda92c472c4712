"""Builds the address at which a forge shows lines of a file at one commit. It never holds credentials."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from urllib.parse import quote

from interlock.core.errors import InterlockError
from interlock.core.formats.git_address import GitAddress
from interlock.index.git.repository import read_metadata, repository_of, resolve_git_directories
from interlock.index.git.tree_entries import has_blob_id, list_tree_entries

_ORIGIN_PATTERN = re.compile(r'\[remote "origin"\][^\[]*?\burl\s*=\s*(\S+)')


def build_forge_url(remote_url: str, commit: str, path: str, start_line: int, end_line: int) -> str:
    """Return the address of the lines, or '' if the remote is not on a server."""
    address = GitAddress.from_text(remote_url)
    if not address.is_on_server:
        return ""
    host = address.host
    base_url = address.web_url
    file = quote(path)
    if "/_git/" in base_url:
        selection = f"line={start_line}&lineEnd={end_line + 1}&lineStartColumn=1&lineEndColumn=1"
        return f"{base_url}?path=/{file}&version=GC{commit}&{selection}"
    if host == "bitbucket.org":
        return f"{base_url}/src/{commit}/{file}#lines-{start_line}:{end_line}"
    anchor = f"#L{start_line}" if start_line == end_line else f"#L{start_line}-L{end_line}"
    if any(name in host for name in ("gitea", "forgejo", "codeberg")):
        return f"{base_url}/src/commit/{commit}/{file}{anchor}"
    if path.endswith(".md"):  # a rendered page has no line anchors
        file += "?plain=1"
    if "gitlab" in host:
        return f"{base_url}/-/blob/{commit}/{file}{anchor.replace('-L', '-')}"
    return f"{base_url}/blob/{commit}/{file}{anchor}"


def replace_line_anchor(url: str, start_line: int, end_line: int) -> str:
    """Make an address from `build_forge_url` select other lines. Any other address stays as it is."""
    anchor = f"#L{start_line}"
    if end_line != start_line:
        anchor += f"-{end_line}" if "/-/blob/" in url else f"-L{end_line}"
    url = re.sub(r"#L\d+(?:-L?\d+)?$", anchor, url)
    url = re.sub(r"#lines-\d+:\d+$", f"#lines-{start_line}:{end_line}", url)
    return re.sub(r"&line=\d+&lineEnd=\d+", f"&line={start_line}&lineEnd={end_line + 1}", url)


@dataclass(frozen=True)
class LocalClone:
    """A work tree whose origin is a forge. `blob_ids` has the files of its commit."""

    root: Path
    remote_url: str
    commit: str
    blob_ids: Mapping[str, str]

    def is_file_committed(self, path: str) -> bool:
        """Return whether the file on disk is the file of the commit, so that its line numbers hold there."""
        try:
            content = (self.root / path).read_bytes()
        except OSError:
            return False
        return has_blob_id(content, self.blob_ids.get(path, ""))


def find_local_clone(folder: Path) -> LocalClone | None:
    """Return the clone that contains a folder, or None if it has no forge or cannot be read."""
    root = next((parent for parent in (folder, *folder.parents) if (parent / ".git").exists()), None)
    if root is None or not (git_dirs := resolve_git_directories(root / ".git")):
        return None
    try:
        # Git creates lock files in its folder for each commit, checkout and change of settings.
        return _read_local_clone(root, git_dirs[1] / "config", git_dirs[0].stat().st_mtime_ns)
    except OSError, InterlockError:
        return None


@lru_cache(maxsize=64)
def _read_local_clone(root: Path, config_file: Path, _change_stamp: int) -> LocalClone | None:
    origin = _ORIGIN_PATTERN.search(read_metadata(config_file))
    if (
        not origin
        or not GitAddress.from_text(origin[1]).is_on_server
        or not (repository := repository_of(root))
    ):
        return None
    entries = list_tree_entries(repository, repository.commit)
    return LocalClone(root, origin[1], repository.commit, {path: entries[path].blob for path in entries})
