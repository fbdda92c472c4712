"""A repository's archive is read in memory, within limits."""

from __future__ import annotations

import gzip
import io
import tarfile

import pytest

from interlock.approvals.pull_requests.forges.archive import MAX_UNPACKED_BYTES, unpack_repository_archive
from interlock.approvals.pull_requests.repositories import Snapshot
from interlock.core.errors import BadInput, Unreachable


def test_names_that_lead_outside_are_dropped_and_links_are_noted() -> None:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name in ("top/prod/web.yaml", "top/../outside.yaml", "top//etc/outside.yaml"):
            archive.addfile(tarfile.TarInfo(name), io.BytesIO())
        link, folder = tarfile.TarInfo("top/staging/web.yaml"), tarfile.TarInfo("top/staging")
        link.type, link.linkname, folder.type = tarfile.SYMTYPE, "../prod/web.yaml", tarfile.DIRTYPE
        archive.addfile(folder)
        archive.addfile(link)
    assert unpack_repository_archive(packed.getvalue(), "a/b") == Snapshot(
        {"prod/web.yaml": b""}, {"staging/web.yaml": "prod/web.yaml"}
    )


def test_too_much_is_refused_before_it_is_unpacked() -> None:
    entry = tarfile.TarInfo("top/large.bin")
    entry.size = MAX_UNPACKED_BYTES + 1
    with pytest.raises(BadInput, match="a/b is too large"):
        unpack_repository_archive(gzip.compress(entry.tobuf()), "a/b")


def test_a_page_in_place_of_the_archive_is_no_empty_repository() -> None:
    with pytest.raises(Unreachable, match="cannot be read"):
        unpack_repository_archive(b"<html>Sign in</html>", "a/b")
