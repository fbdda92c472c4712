"""Finds the checked-out files that Git calls unchanged, although attributes or filters may have rewritten them.

No filter runs. As for `git status`, a file is clean if the index has the commit's blob, and the file's times and size.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress

from interlock.core.errors import InterlockError
from interlock.index.git.repository import Repository
from interlock.index.git.tree_entries import list_tree_entries

_MAX_BYTES = 200_000_000
_ENTRY_PATTERN = re.compile(
    rb"\d{6} (\w+) 0\t([^\0]+)\0  ctime: (\d+:\d+)\n  mtime: (\d+:\d+)\n.*\n.*\n  size: (\d+)\t"
)


def collect_clean_paths(git: Repository) -> set[str]:
    """Leave out a file that is not older than the index, because it may have changed within the same tick."""
    try:
        indexed_at = (git.git_dir / "index").stat().st_mtime_ns
        listing = git.read("ls-files", "--stage", "--debug", "-z", limit=_MAX_BYTES)
    except OSError, InterlockError:  # the caller then compares the content
        return set()
    entries = list_tree_entries(git, git.commit)
    paths = set()
    for blob, name, *indexed_status in _ENTRY_PATTERN.findall(listing):
        path = os.fsdecode(name)
        with suppress(OSError):
            status = (git.root / path).lstat()
            times = [b"%d:%d" % divmod(time, 10**9) for time in (status.st_ctime_ns, status.st_mtime_ns)]
            is_untouched = (
                indexed_status == [*times, b"%d" % status.st_size] and status.st_mtime_ns < indexed_at
            )
            if is_untouched and path in entries and entries[path].blob == blob.decode():
                paths.add(path)
    return paths
