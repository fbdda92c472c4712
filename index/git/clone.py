"""Fetches a configured Git source and writes out its files at one commit.

Threat: a server or repository sends more than data, such as other protocols, submodules, hooks, filters,
links or paths that escape the folder.

Mechanism: only the protocol of the configured URL is allowed, git reads only our configuration, and objects
are checked on arrival. Git never checks anything out. This module writes the files from the blobs that git
prints in the sandbox, and only regular files with plain paths.

Guarantee: the searched files come from exactly one commit, `Checkout.commit`. The fetch is the only git
command with network access. Its credential is passed in the environment and never written to disk.
"""

from __future__ import annotations

import base64
import hashlib
import os
import re
import tempfile
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path, PurePosixPath
from urllib.parse import urlsplit

from interlock.core.errors import BadInput, InterlockError, NotServed, Unreachable
from interlock.index.git.fetch_time import FETCH_STAMP_NAME
from interlock.index.git.repository import (
    SAFE_GIT_ENVIRONMENT,
    SAFE_GIT_OPTIONS,
    Repository,
)
from interlock.index.git.tree_entries import list_tree_entries
from interlock.index.ignored_paths import MIRROR_DIR_NAME, TREES_DIR_NAME
from interlock.index.store.folder_lease import delete_folder_unless_leased
from interlock.index.store.lock import build_file_lock

FETCH_TIMEOUT_SECONDS = 600.0
MAX_FILE_BYTES = 2_000_000
MAX_TOTAL_BYTES = 500_000_000
MAX_FILES = 100_000
_LINK_MODE = "120000"
_MAX_LINK_BYTES = 1024
_MAX_BATCH_BYTES = 32_000_000
_LOCAL_REF = "refs/interlock/source"
_INHERITED_VARIABLES = ("SSH_AUTH_SOCK", "https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY")
_SCP_URL_PATTERN = re.compile(r"[A-Za-z0-9._-]+@[A-Za-z0-9][A-Za-z0-9.-]*:[^/-].*")
_REF_NAME_PATTERN = re.compile(r"[A-Za-z0-9][A-Za-z0-9._/@+-]*")
_REGULAR_FILE_MODES = ("100644", "100755")
# Harmless defects of old commits, which even well-known repositories have.
_TOLERATED_FSCK_ERRORS = (
    "zeroPaddedFilemode",
    "missingSpaceBeforeDate",
    "badTimezone",
    "missingNameBeforeEmail",
)


@dataclass(frozen=True)
class Remote:
    """A Git repository to read. `ref` is a branch, tag or commit, or '' for the default branch.

    `token_variable` names the environment variable that holds an access token for HTTPS. `token` gives the
    token directly. `config` holds further settings of Git. With `allows_http`, the caller vouches that a URL with
    plain HTTP is on this machine.
    """

    url: str
    ref: str = ""
    token_variable: str = ""
    token: str = field(default="", repr=False)
    user: str = ""
    ca_file: str = ""
    config: tuple[tuple[str, str], ...] = field(default=(), repr=False)
    allows_http: bool = False
    seconds: float = FETCH_TIMEOUT_SECONDS


@dataclass(frozen=True)
class Checkout:
    """The files of a repository at `commit`, written to `path`.

    `is_stale` is true if the attempt to fetch updates failed. `notes` describe the omitted files and the
    failed fetch.
    """

    path: Path
    commit: str
    url: str
    notes: tuple[str, ...] = ()
    is_stale: bool = False


@dataclass(frozen=True)
class _Blob:
    sha: bytes
    size: int
    path: str


def opened(source: Remote, cache_dir: Path, *, fetch: bool = True) -> Checkout:
    """Fetch a Git source and return its files at the newest commit of its ref.

    If the fetch fails, the cached commit is used. Repositories and files are stored in `cache_dir` between
    runs. `fetch` says whether to check for updates when a commit is already cached.

    Raises BadInput if the URL, the ref or the token cannot be used. Raises Unreachable or NotServed if the
    fetch fails and nothing is cached.
    """
    protocol = _validate_remote_and_get_protocol(source)
    source_dir = build_source_dir_path(source, cache_dir)
    source_dir.mkdir(parents=True, exist_ok=True)
    with build_file_lock(source_dir / "lock"):
        cached_commit = _read_cached_commit(source_dir)
        notes = (
            _fetch_into_mirror(source, protocol, source_dir, cached_commit)
            if fetch or not cached_commit
            else ()
        )
        commit = _read_cached_commit(source_dir)
        if not commit:
            raise NotServed(
                f"{_strip_url_credentials(source.url)} has no commit at {source.ref or 'its default branch'}"
            )
        tree_dir = source_dir / TREES_DIR_NAME / commit
        omitted_paths = _write_commit_files(
            Repository(source_dir / MIRROR_DIR_NAME, source_dir / MIRROR_DIR_NAME, tree_dir, commit),
            source_dir,
        )
        omission_notes = (f"{path}: not read: {reason}" for path, reason in omitted_paths.items())
        return Checkout(
            tree_dir,
            commit,
            _strip_url_credentials(source.url),
            (*notes, *omission_notes),
            bool(notes),
        )


def build_source_dir_path(source: Remote, cache_dir: Path) -> Path:
    """Return the folder of a source's mirror and checkouts."""
    return cache_dir / "git" / hashlib.sha256(f"{source.url} {source.ref}".encode()).hexdigest()[:16]


def fetch_extra_refs(source: Remote, mirror: Repository, refs: Sequence[str]) -> None:
    """Fetch the commits of other refs into a source's mirror. The source stays at its commit."""
    protocol = _validate_remote_and_get_protocol(source)
    for ref in refs:
        _validate_remote_and_get_protocol(replace(source, ref=ref))
    refspecs = [f"+{ref}:{_LOCAL_REF}-extra-{index}" for index, ref in enumerate(refs)]
    source_dir = mirror.git_dir.parent
    with build_file_lock(source_dir / "lock"):
        _fetch_refspecs(source, protocol, source_dir, refspecs)


def list_remote_refs(source: Remote) -> dict[str, str]:
    """Return the commits of the refs that end in `source.ref`, or of all branches and tags, by full name."""
    protocol = _validate_remote_and_get_protocol(source)
    patterns = [source.ref, f"{source.ref}^{{}}"] if source.ref else []
    options = [] if source.ref.startswith(("HEAD", "refs/")) else ["--heads", "--tags"]
    output = _run_git_with_network(
        source,
        protocol,
        "--git-dir=/dev/null",
        "ls-remote",
        *options,
        "--end-of-options",
        source.url,
        *patterns,
    )
    lines = (line.partition("\t") for line in output.decode(errors="replace").splitlines())
    # The commit of an annotated tag follows the tag, and replaces it.
    return {name.removesuffix("^{}"): commit for commit, _, name in lines}


def fetch_commit_files(
    source: Remote, empty_dir: Path, *, is_wanted: Callable[[str, int], bool], max_files: int, max_bytes: int
) -> tuple[str, dict[str, bytes], list[str], dict[str, str]]:
    """Fetch one commit without its history. Return it, its files, the omitted paths and the links among those.

    `is_wanted` gets each file's path and size. Raises BadInput if the wanted files exceed a limit.
    """
    protocol = _validate_remote_and_get_protocol(source)
    _create_mirror(source, protocol, empty_dir)
    refspecs = [f"+{source.ref or 'HEAD'}:{_LOCAL_REF}"]
    try:
        _fetch_refspecs(source, protocol, empty_dir, refspecs, "--depth=1")
    except Unreachable as error:
        if "does not support shallow" not in error.message:  # a server of static files does not
            raise
        _fetch_refspecs(source, protocol, empty_dir, refspecs)
    repository = Repository(empty_dir / MIRROR_DIR_NAME, empty_dir / MIRROR_DIR_NAME, empty_dir, "")
    commit = repository.read("rev-parse", "--verify", f"{_LOCAL_REF}^{{commit}}").decode().strip()
    files, omitted_paths = read_commit_files(
        repository, commit, is_wanted=is_wanted, max_files=max_files, max_bytes=max_bytes
    )
    links = _read_commit_links(repository, commit, max_files) if omitted_paths else {}
    return commit, files, omitted_paths, links


def _read_commit_links(repository: Repository, commit: str, max_links: int) -> dict[str, str]:
    """Return the destination of each link whose own path stays in the repository."""
    blobs = []
    for path, (mode, sha, size) in list_tree_entries(repository, "--long", commit).items():
        is_link = mode == _LINK_MODE and (size or 0) <= _MAX_LINK_BYTES
        if is_link and not _leads_out_of_repository(path):
            blobs.append(_Blob(sha.encode(), size or 0, path))
    links = {}
    for batch in _batch_blobs_by_size(blobs[:max_links]):
        for path, content in _iter_blob_contents(repository, batch):
            links[path] = content.decode(errors="replace")
    return links


def read_commit_files(
    repository: Repository,
    commit: str,
    *,
    is_wanted: Callable[[str, int], bool],
    max_files: int = MAX_FILES,
    max_bytes: int = MAX_TOTAL_BYTES,
) -> tuple[dict[str, bytes], list[str]]:
    """Return a commit's regular files and the omitted paths. See `fetch_commit_files`."""
    blobs = []
    omitted_paths = []
    for path, (mode, sha, size) in list_tree_entries(repository, "--long", commit).items():
        if _find_reason_to_omit_file(mode, path, 0, 0, 0) or not is_wanted(path, size or 0):
            omitted_paths.append(path)
        else:
            blobs.append(_Blob(sha.encode(), size or 0, path))
    if len(blobs) > max_files or sum(blob.size for blob in blobs) > max_bytes:
        raise BadInput(
            f"commit {commit[:12]} is too large: it has more than {max_files:,} files or {max_bytes:,} bytes",
            hint="copy what you need into the repository",
        )
    files: dict[str, bytes] = {}
    for batch in _batch_blobs_by_size(blobs):
        files.update(_iter_blob_contents(repository, batch))
    return files, omitted_paths


def _create_mirror(source: Remote, protocol: str, source_dir: Path) -> None:
    options = ["--quiet", "--bare", "--template=", "--shared=0644"]
    _run_git_with_network(source, protocol, "init", *options, str(source_dir / MIRROR_DIR_NAME))


def _fetch_refspecs(
    source: Remote, protocol: str, source_dir: Path, refspecs: Sequence[str], *options: str
) -> None:
    command = [
        f"--git-dir={source_dir / MIRROR_DIR_NAME}",
        "fetch",
        "--quiet",
        "--force",
        "--no-tags",
        *options,
    ]
    command += ["--no-recurse-submodules", "--no-auto-maintenance", "--no-write-fetch-head"]
    _run_git_with_network(source, protocol, *command, "--end-of-options", source.url, *refspecs)


def _validate_remote_and_get_protocol(source: Remote) -> str:
    if source.ref and (not _REF_NAME_PATTERN.fullmatch(source.ref) or ".." in source.ref):
        raise BadInput(f"{source.ref!r} is no branch, tag or commit")
    if _SCP_URL_PATTERN.fullmatch(source.url):
        return "ssh"
    scheme = urlsplit(source.url).scheme
    is_allowed = scheme in ("https", "ssh", "file") or (scheme == "http" and source.allows_http)
    if not is_allowed or any(char.isspace() for char in source.url):
        # The advice is in the message, because the record of a failed fetch keeps no hint.
        raise BadInput(
            f"{_strip_url_credentials(source.url)!r} is not allowed as a Git URL: use https://, ssh://,"
            " USER@HOST:PATH or file:// without spaces, or name a local clone with `path:`"
        )
    if urlsplit(source.url).password:
        raise BadInput(
            f"{_strip_url_credentials(source.url)} holds a password",
            hint="put a token in a variable and name it as token_variable",
        )
    return scheme


def _strip_url_credentials(url: str) -> str:
    return re.sub(r"//[^/@]*@", "//", url)


def _read_cached_commit(source_dir: Path) -> str:
    mirror_dir = source_dir / MIRROR_DIR_NAME
    if not (mirror_dir / "HEAD").is_file():
        return ""
    try:
        return (
            Repository(mirror_dir, mirror_dir, source_dir, "")
            .read("rev-parse", "--verify", "--quiet", _LOCAL_REF)
            .decode()
            .strip()
        )
    except NotServed:
        return ""


def _fetch_into_mirror(
    source: Remote, protocol: str, source_dir: Path, cached_commit: str
) -> tuple[str, ...]:
    try:
        if not (source_dir / MIRROR_DIR_NAME / "HEAD").is_file():
            _create_mirror(source, protocol, source_dir)
        # A fetch that was killed leaves this file, and Git then refuses every later one. We hold the lock.
        (source_dir / MIRROR_DIR_NAME / f"{_LOCAL_REF}.lock").unlink(missing_ok=True)
        _fetch_refspecs(source, protocol, source_dir, [f"+{source.ref or 'HEAD'}:{_LOCAL_REF}"])
        (source_dir / MIRROR_DIR_NAME / FETCH_STAMP_NAME).touch()
    except (Unreachable, NotServed, BadInput) as error:
        if not cached_commit:
            raise
        return (
            f"{_strip_url_credentials(source.url)}: shown as of commit {cached_commit[:12]}, not fetched anew: {error.message}",
        )
    return ()


def _run_git_with_network(source: Remote, protocol: str, *args: str) -> bytes:
    from interlock.core.process import run

    fsck_options = [part for name in _TOLERATED_FSCK_ERRORS for part in ("-c", f"fetch.fsck.{name}=warn")]
    config_options = [
        "-c",
        "fetch.fsckObjects=true",
        "-c",
        "credential.helper=",
        "-c",
        "gc.auto=0",
        *fsck_options,
    ]
    finished_process = run(
        ["git", *SAFE_GIT_OPTIONS, *config_options, *args],
        environment={
            **SAFE_GIT_ENVIRONMENT,
            **_build_network_environment(),
            **({"GIT_SSL_CAINFO": source.ca_file} if source.ca_file else {}),
            **_build_config_environment([*source.config, *_list_auth_config(source)]),
            "GIT_ALLOW_PROTOCOL": protocol,
        },
        seconds=source.seconds,
    )
    if finished_process.code != 0:
        error_lines = finished_process.err.decode("utf-8", "replace").strip().splitlines()
        raise Unreachable(
            f"git cannot fetch {_strip_url_credentials(source.url)}: {_describe_git_error(error_lines, source)}"
        )
    if finished_process.cut:
        raise NotServed(f"{_strip_url_credentials(source.url)} sent more text than is read")
    return finished_process.out


def _build_network_environment() -> dict[str, str]:
    certificates = {"GIT_SSL_CAINFO": os.environ["SSL_CERT_FILE"]} if "SSL_CERT_FILE" in os.environ else {}
    return {
        **{name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ},
        **certificates,
        # This must be a constant, because git passes it to a shell.
        "GIT_SSH_COMMAND": "ssh -o BatchMode=yes -o StrictHostKeyChecking=yes -o ConnectTimeout=15",
    }


def _build_config_environment(config: Sequence[tuple[str, str]]) -> dict[str, str]:
    environment = {"GIT_CONFIG_COUNT": str(len(config))}
    for index, (name, value) in enumerate(config):
        environment |= {f"GIT_CONFIG_KEY_{index}": name, f"GIT_CONFIG_VALUE_{index}": value}
    return environment


def _list_auth_config(source: Remote) -> list[tuple[str, str]]:
    """Return the settings that make git send the token to the URL's server and to no other.

    The result is empty if no token is configured. Raises BadInput if the token's variable is empty or the URL
    is not HTTPS.
    """
    if not (source.token_variable or source.token):
        return []
    token = source.token or os.environ.get(source.token_variable, "")
    url_parts = urlsplit(source.url)
    if not token or url_parts.scheme not in ("https", "http"):
        raise BadInput(
            f"{_strip_url_credentials(source.url)}: the variable {source.token_variable} holds no token for an https URL",
            hint="set the variable, or leave token_variable out",
        )
    basic_credentials = base64.b64encode(f"{source.user or 'x-access-token'}:{token}".encode()).decode()
    origin = f"{url_parts.scheme}://{url_parts.netloc.rpartition('@')[2]}"
    return [(f"http.{origin}/.extraHeader", f"Authorization: Basic {basic_credentials}")]


def _write_commit_files(repository: Repository, source_dir: Path) -> dict[str, str]:
    """Write the commit's files atomically if they are not there yet, and delete old checkouts.

    Return the omitted paths, such as links and oversized files, each with its reason.
    """
    blobs, omitted_paths = _list_commit_blobs(repository)
    if not repository.root.is_dir():
        with tempfile.TemporaryDirectory(prefix="tree-", dir=source_dir) as temp_dir:
            for batch in _batch_blobs_by_size(blobs):
                _write_blobs_to_folder(repository, batch, Path(temp_dir) / "files")
            (Path(temp_dir) / "files").mkdir(exist_ok=True)
            repository.root.parent.mkdir(exist_ok=True)
            (Path(temp_dir) / "files").rename(repository.root)
    os.utime(repository.root)
    _delete_unused_checkouts(repository.root.parent)
    return omitted_paths


def _list_commit_blobs(repository: Repository) -> tuple[list[_Blob], dict[str, str]]:
    blobs: list[_Blob] = []
    omitted_paths: dict[str, str] = {}
    total_bytes = 0
    for path, (mode, sha, size) in list_tree_entries(repository, "--long", repository.commit).items():
        size_bytes = size or 0
        reason = _find_reason_to_omit_file(mode, path, size_bytes, total_bytes, len(blobs))
        if reason:
            omitted_paths[path] = reason
        else:
            total_bytes += size_bytes
            blobs.append(_Blob(sha.encode(), size_bytes, path))
    return blobs, omitted_paths


def _leads_out_of_repository(path: str) -> bool:
    parts = PurePosixPath(path).parts
    return path.startswith("/") or not parts or any(part.lower() in (".", "..", ".git") for part in parts)


def _find_reason_to_omit_file(mode: str, path: str, size: int, total_bytes: int, file_count: int) -> str:
    if mode not in _REGULAR_FILE_MODES:
        return "a submodule" if mode == "160000" else "a link"
    if _leads_out_of_repository(path):
        return "its path leads out of the repository"
    if size > MAX_FILE_BYTES:
        return f"larger than {MAX_FILE_BYTES} bytes"
    return (
        "the repository is too large"
        if total_bytes + size > MAX_TOTAL_BYTES or file_count >= MAX_FILES
        else ""
    )


def _batch_blobs_by_size(blobs: Sequence[_Blob]) -> Iterator[list[_Blob]]:
    batch: list[_Blob] = []
    batch_bytes = 0
    for blob in blobs:
        if batch and batch_bytes + blob.size > _MAX_BATCH_BYTES:
            yield batch
            batch, batch_bytes = [], 0
        batch.append(blob)
        batch_bytes += blob.size
    if batch:
        yield batch


def _write_blobs_to_folder(repository: Repository, blobs: Sequence[_Blob], target_dir: Path) -> None:
    for path, content in _iter_blob_contents(repository, blobs):
        target = target_dir / path
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content)


def _iter_blob_contents(repository: Repository, blobs: Sequence[_Blob]) -> Iterator[tuple[str, bytes]]:
    requested_shas = b"".join(blob.sha + b"\n" for blob in blobs)
    output = repository.read(
        "cat-file", "--batch", given=requested_shas, seconds=120, limit=2 * _MAX_BATCH_BYTES
    )
    offset = 0
    for blob in blobs:
        blob_header, offset = output[offset : output.index(b"\n", offset)], output.index(b"\n", offset) + 1
        if blob_header != b"%s blob %d" % (blob.sha, blob.size):
            raise InterlockError(
                f"{blob.path}: git printed {blob_header.decode('ascii', 'replace')!r} instead of the file"
            )
        yield blob.path, output[offset : offset + blob.size]
        offset += blob.size + 1


def _delete_unused_checkouts(trees_dir: Path) -> None:
    """Delete the checkouts that have no lease, except the newest two."""
    checkout_dirs = sorted(trees_dir.iterdir(), key=lambda path: path.stat().st_mtime, reverse=True)
    for checkout_dir in checkout_dirs[2:]:
        delete_folder_unless_leased(checkout_dir)


def _describe_git_error(lines: list[str], source: Remote) -> str:
    """Return Git's redacted reason, with what SSH or the server said before it. General advice may follow it."""
    from interlock.core.redaction import Redactor

    token = source.token or os.environ.get(source.token_variable, "")
    lines = Redactor(own_secrets=filter(None, [token]), pii=()).clean_text("\n".join(lines)).split("\n")
    end = next((number for number, line in enumerate(lines, 1) if line.startswith("fatal:")), len(lines))
    reason_lines = [line.strip()[:300] for line in lines[:end] if line.strip()]
    return " ".join(reason_lines[-4:]) or "it failed"
