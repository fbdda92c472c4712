"""Lists commits with their messages and changed files. Nothing here is redacted.

A listing needs no file content, so it also works in a clone that lacks some objects.
"""

from __future__ import annotations

import re
import secrets
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from interlock.core.errors import BadInput, NotFound, NotServed
from interlock.index.git.fetch_time import add_fetch_time
from interlock.index.git.repository import BorrowedObjects, Repository

_MAX_LISTING_BYTES = 64_000_000
_MAX_KEPT_BLOBS = 250
_MAX_KEPT_BLOB_BYTES = 16_000
_REVISION_PATTERN = re.compile(r"\w[\w./~^-]{0,199}")
_BLAME_HEADER_PATTERN = re.compile(r"(?m)^([0-9a-f]{40,64}) \d+ (\d+) (\d+)$")
_RAW_OPTIONS = ("--raw", "-z", "--no-abbrev", "--no-ext-diff", "--no-textconv", "--no-color")


@dataclass(frozen=True)
class FileChange:
    """A file before and after a commit. A blob id is '' where the file does not exist."""

    old_path: str
    path: str
    old_blob: str
    blob: str
    old_mode: str = ""
    mode: str = ""


@dataclass(frozen=True)
class Revision:
    """A commit with the files in which it differs from its first parent."""

    sha: str
    parent: str
    when: datetime
    author: str
    message: str
    changes: tuple[FileChange, ...]


def resolve_revision(repository: Repository, name: str) -> str:
    """Return the id of the commit that an id, tag or branch names.

    Raises NotFound unless it is in the history of the configured commit, which is all that a source shares.
    """
    if not _REVISION_PATTERN.fullmatch(name) or ".." in name:
        raise BadInput(f"{name!r} is not a commit id or a tag", hint="examples: 3f2a1bc, 3f2a1bc^, v1.4.0")
    pinned_name = re.sub(r"^HEAD\b", repository.commit, name)
    try:
        sha = repository.read("rev-parse", "--verify", f"{pinned_name}^{{commit}}").decode().strip()
        if sha != repository.commit:
            repository.read("merge-base", "--is-ancestor", sha, repository.commit)
    except BorrowedObjects:
        raise
    except NotServed:
        message = f"no commit {name} in the history of the configured branch"
        raise NotFound(add_fetch_time(message, repository)) from None
    return sha


def resolve_branch_tip(repository: Repository, name: str) -> str:
    """Return the commit of a name that `find_merge_base` has accepted."""
    revision = _qualify_branch_name(repository, re.sub(r"^HEAD\b", repository.commit, name))
    return repository.read("rev-parse", "--verify", f"{revision}^{{commit}}").decode().strip()


def find_merge_base(repository: Repository, name: str, commit: str) -> str:
    """Return the commit at which a branch, tag or commit parted from the history of the id `commit`."""
    if not _REVISION_PATTERN.fullmatch(name) or ".." in name:
        raise BadInput(f"{name!r} is not a branch, a tag or a commit id", hint="examples: main, HEAD~2")
    pinned_name = re.sub(r"^HEAD\b", repository.commit, name)
    if pinned_name == commit == repository.commit:
        return commit
    try:
        return (
            repository.read("merge-base", _qualify_branch_name(repository, pinned_name), commit)
            .decode()
            .strip()
        )
    except BorrowedObjects:
        raise
    except NotServed, NotFound:
        raise NotFound(
            f"the clone has no branch or commit {name}, or it shares no history with {commit[:12]}",
            hint="`git branch --all` lists the names; in CI it is origin/BRANCH; "
            "a shallow clone needs `git fetch --unshallow`",
        ) from None


def _qualify_branch_name(repository: Repository, revision: str) -> str:
    """Name a branch in full. Git would prefer a tag of the same name, which a change's author may push."""
    name = re.split(r"[~^]", revision)[0]
    if re.fullmatch(r"[0-9a-f]{40,64}", name):
        return revision
    listing = repository.read("rev-parse", "--symbolic", "--all", limit=_MAX_LISTING_BYTES)
    references = set(listing.decode(errors="replace").split())
    for prefix in ("",) if name.startswith("refs/") else ("refs/remotes/", "refs/heads/"):
        if prefix + name in references:
            return prefix + revision
    if name.startswith(("refs/", "origin/")) or f"refs/remotes/origin/{name}" in references:
        raise NotFound(f"the clone has no branch {name}")
    return revision


def list_commit_ids(repository: Repository, options: Sequence[str], paths: Sequence[str]) -> list[str]:
    """Return the commits that `git rev-list` selects, newest first."""
    return repository.read("rev-list", *options, "--", *paths, limit=_MAX_LISTING_BYTES).decode().split()


def list_parent_counts(
    repository: Repository, options: Sequence[str], paths: Sequence[str]
) -> dict[str, int]:
    """Return the number of parents of each commit that `git rev-list` selects, newest first."""
    output = repository.read("rev-list", "--parents", *options, "--", *paths, limit=_MAX_LISTING_BYTES)
    return {sha: len(parents) for sha, *parents in map(str.split, output.decode().splitlines())}


def list_merged_files(
    repository: Repository, shas: Sequence[str], paths: Sequence[str]
) -> dict[str, dict[str, list[str]]]:
    """Return, by merge and path, the parents' blobs of each file that differs from all of them."""
    if not shas:
        return {}
    request = "\n".join(shas).encode() + b"\n"
    output = repository.read(
        "diff-tree",
        "--stdin",
        "-r",
        "-c",
        *_RAW_OPTIONS,
        "--",
        *paths,
        given=request,
        limit=_MAX_LISTING_BYTES,
    )
    files_by_merge: dict[str, dict[str, list[str]]] = {}
    fields = iter(output.decode(errors="replace").split("\0"))
    sha = ""
    for header in fields:
        if parent_count := header.count(":"):
            parent_blobs = header.split()[parent_count + 1 : -2]
            merged_files = files_by_merge.setdefault(sha, {})
            merged_files[next(fields)] = list(map(_drop_null_id, parent_blobs))
        else:
            sha = header.strip()
    return files_by_merge


def list_moved_paths(repository: Repository, paths: Sequence[str]) -> list[str]:
    """Return the names outside these files and folders from which a file was moved into them."""
    options = ("--full-diff", "-M", "--diff-filter=R", "--format=", *_RAW_OPTIONS)
    output = repository.read("log", *options, repository.commit, "--", *paths, limit=_MAX_LISTING_BYTES)
    prefixes = tuple(f"{path.rstrip('/')}/" for path in paths)
    return [
        change.old_path
        for change in _parse_raw_changes(output.decode(errors="replace"))
        if f"{change.path}/".startswith(prefixes) and not f"{change.old_path}/".startswith(prefixes)
    ]


def list_former_paths(repository: Repository, path: str) -> list[str]:
    """Return the names that a file had before it was renamed."""
    output = repository.read(
        "log", "--follow", "--diff-filter=R", "--format=", *_RAW_OPTIONS, repository.commit, "--", path
    )
    return [change.old_path for change in _parse_raw_changes(output.decode(errors="replace"))]


def read_revisions(
    repository: Repository, shas: Sequence[str], paths: Sequence[str], changed_line_regex: str = ""
) -> list[Revision]:
    """Read commits. With a regular expression, keep only the files in which a changed line matches it."""
    if not shas:
        return []
    separator = secrets.token_hex(8)
    options = ["--no-walk=unsorted", "--stdin", "--diff-merges=first-parent", "--full-history", "-M100%"]
    options += _list_format_options(separator)
    if changed_line_regex:
        options.append(f"-G{changed_line_regex}")
    output = repository.read(
        "log",
        *options,
        "--",
        *paths,
        given="\n".join(shas).encode() + b"\n",
        limit=_MAX_LISTING_BYTES,
    )
    return _parse_revisions(output, separator)


def list_deletions(repository: Repository, max_commits: int, seconds: float) -> list[Revision]:
    """Return the newest commits that deleted files, each with only those files."""
    shas = list_commit_ids(repository, [f"--max-count={max_commits}", "--no-merges", repository.commit], ())
    separator = secrets.token_hex(8)
    options = ["--no-walk=unsorted", "--stdin", "-M100%", "--diff-filter=D", *_list_format_options(separator)]
    request = "\n".join(shas).encode() + b"\n"
    output = repository.read("log", *options, given=request, seconds=seconds, limit=_MAX_LISTING_BYTES)
    return _parse_revisions(output, separator)


def _list_format_options(separator: str) -> list[str]:
    return ["--encoding=UTF-8", f"--format={separator}%H%x00%P%x00%ct%x00%an%x00%B%x00", *_RAW_OPTIONS]


def _parse_revisions(output: bytes, separator: str) -> list[Revision]:
    return [_parse_revision(record) for record in output.decode(errors="replace").split(separator)[1:]]


def compare_commits(
    repository: Repository, base: str, sha: str, paths: Sequence[str]
) -> tuple[FileChange, ...]:
    output = repository.read("diff-tree", "-r", "-M100%", *_RAW_OPTIONS, base, sha, "--", *paths)
    return tuple(_parse_raw_changes(output.decode(errors="replace")))


def blame_lines(repository: Repository, path: str, start_line: int, end_line: int) -> dict[int, str]:
    """Return the commit that last changed each line."""
    output = repository.read(
        "blame", "--incremental", "--no-textconv", f"-L{start_line},{end_line}", repository.commit, "--", path
    )
    return {
        number: sha
        for sha, first_line, count in _BLAME_HEADER_PATTERN.findall(output.decode(errors="replace"))
        for number in range(int(first_line), int(first_line) + int(count))
    }


def read_blob_sizes(repository: Repository, names: Sequence[str]) -> dict[str, int]:
    """Return the size of each blob that exists. A name is a blob id or `COMMIT:PATH`."""
    names = [name for name in dict.fromkeys(names) if name and name.isprintable()]
    if not names:
        return {}
    request = "\n".join(names).encode() + b"\n"
    output = repository.read("cat-file", "--batch-check=%(objecttype) %(objectsize)", given=request)
    replies = zip(names, output.splitlines(), strict=True)
    return {name: int(reply.split()[1]) for name, reply in replies if reply.startswith(b"blob ")}


def list_later_changes(repository: Repository, commit: str, tips: Sequence[str]) -> list[FileChange]:
    """List the file changes of every commit that leads from `commit` to one of `tips`."""
    options = ("--format=", "--raw", "-z", "--no-abbrev", "--no-renames", "--root")
    listing = repository.read("log", *options, *tips, f"^{commit}", "--", limit=100_000_000)
    return list(_parse_raw_changes(listing.decode(errors="replace")))


def read_blobs(repository: Repository, names: Sequence[str], max_bytes: int) -> dict[str, bytes]:
    """Return the content of each blob that exists and has at most `max_bytes`."""
    known_blobs = repository.small_blobs
    sizes = {name: len(known_blobs[name]) for name in names if name in known_blobs}
    sizes |= read_blob_sizes(repository, [name for name in names if name not in sizes])
    return read_listed_blobs(
        repository, {name: sizes[name] for name in names if name in sizes and sizes[name] <= max_bytes}
    )


def read_listed_blobs(repository: Repository, sizes: Mapping[str, int]) -> dict[str, bytes]:
    """Return the content of blobs whose sizes Git has listed."""
    known_blobs = repository.small_blobs
    new_blobs = _fetch_blobs(repository, {name: sizes[name] for name in sizes if name not in known_blobs})
    for name, content in new_blobs.items():
        if len(content) <= _MAX_KEPT_BLOB_BYTES and len(known_blobs) < _MAX_KEPT_BLOBS:
            known_blobs[name] = content
    return {name: new_blobs[name] if name in new_blobs else known_blobs[name] for name in sizes}


def _fetch_blobs(repository: Repository, sizes: Mapping[str, int]) -> dict[str, bytes]:
    if not sizes:
        return {}
    request = "\n".join(sizes).encode() + b"\n"
    output = repository.read(
        "cat-file", "--batch", given=request, limit=sum(sizes.values()) + 100 * len(sizes)
    )
    contents: dict[str, bytes] = {}
    position = 0
    for name, size in sizes.items():
        position = output.index(b"\n", position) + 1
        contents[name] = output[position : position + size]
        position += size + 1
    return contents


def _parse_revision(record: str) -> Revision:
    sha, parents, timestamp, author, message, raw_changes = record.split("\0", 5)
    return Revision(
        sha=sha,
        parent=parents.partition(" ")[0],
        when=datetime.fromtimestamp(int(timestamp), UTC),
        author=author,
        message=message.strip(),
        changes=tuple(_parse_raw_changes(raw_changes)),
    )


def _parse_raw_changes(text: str) -> Iterator[FileChange]:
    fields = iter(text.split("\0"))
    for header in fields:
        if not header.lstrip().startswith(":"):
            continue
        old_mode, mode, old_blob, blob, status = header.lstrip().removeprefix(":").split()
        old_path = next(fields)
        path = next(fields) if status[0] in "RC" else old_path
        yield FileChange(old_path, path, _drop_null_id(old_blob), _drop_null_id(blob), old_mode, mode)


def _drop_null_id(blob: str) -> str:
    return blob if blob.strip("0") else ""
