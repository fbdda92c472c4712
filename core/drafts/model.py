"""Defines a draft: edits that change, add or delete files of one repository.

A draft holds only the new text, so it stores no secret that it leaves untouched. Its digests fix the exact
bytes before and after. This module checks the form of a path, and not whether the path may be edited.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Literal, Self

from pydantic import Field, model_validator

from interlock.core.errors import BadInput
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.markers import MARKER_PATTERN
from interlock.core.strict_model import StrictModel

MAX_DRAFT_FILES = 40
MAX_REVERT_FILES = 200
MAX_DRAFT_CHARS = 100_000
MAX_FILE_HUNKS = 500
MAX_PATH_CHARS = 400
FileOperation = Literal["change", "add", "delete"]
FileMode = Literal["100644", "100755"]
PLAIN_MODE: FileMode = "100644"
EXECUTABLE_MODE: FileMode = "100755"
_DIGEST_PATTERN = "^([0-9a-f]{64})?$"


class Hunk(StrictModel):
    """Replaces the bytes from `start` up to `end` of the old file with `text` in UTF-8."""

    start: int = Field(ge=0)
    end: int = Field(ge=0)
    text: str = Field(max_length=MAX_DRAFT_CHARS)


class DraftFile(StrictModel):
    """One file, by its path from the root of the repository. A digest is '' where the file does not exist."""

    path: str = Field(max_length=MAX_PATH_CHARS)
    before_sha256: str = Field(default="", pattern=_DIGEST_PATTERN)
    after_sha256: str = Field(default="", pattern=_DIGEST_PATTERN)
    hunks: tuple[Hunk, ...] = Field(default=(), max_length=MAX_FILE_HUNKS)
    # Left out where it is unset, so that the digests of stored proposals stay valid.
    mode: FileMode | None = Field(
        default=None, exclude_if=lambda mode: mode is None, description="its new mode, if that changes"
    )

    @classmethod
    def from_hunks(
        cls, path: str, content: bytes | None, hunks: Sequence[Hunk], mode: FileMode | None = None
    ) -> Self:
        """Change a file, or add it if `content` is None."""
        return cls(
            path=path,
            before_sha256=compute_file_digest(content),
            after_sha256=compute_file_digest(apply_hunks(content or b"", hunks)),
            hunks=tuple(hunks),
            mode=mode,
        )

    @classmethod
    def from_deletion(cls, path: str, content: bytes) -> Self:
        return cls(path=path, before_sha256=compute_file_digest(content))

    @property
    def operation(self) -> FileOperation:
        if not self.before_sha256:
            return "add"
        return "change" if self.after_sha256 else "delete"

    @model_validator(mode="after")
    def _validate_file(self) -> Self:
        if not is_plain_path(self.path):
            raise ValueError(f"{self.path!r} is not a plain path inside the repository")
        if self.before_sha256 == self.after_sha256 and not (self.mode and self.after_sha256):
            raise ValueError(f"{self.path} does not change")
        if self.hunks and not self.after_sha256:
            raise ValueError(f"{self.path} is deleted, so it can have no hunks")
        offsets = [offset for hunk in self.hunks for offset in (hunk.start, hunk.end)]
        if any(first > second for first, second in pairwise(offsets)):
            raise ValueError(f"the hunks of {self.path} overlap or are out of order")
        return self


class RevertedRange(StrictModel):
    """The claim that a draft exactly undoes the commits `base..head`. The approvals side verifies it."""

    base: str = Field(pattern="^[0-9a-f]{40}([0-9a-f]{24})?$")
    head: str = Field(pattern="^[0-9a-f]{40}([0-9a-f]{24})?$")


class Draft(StrictModel):
    """The edits to one repository.

    `repository` is its clone address without credentials, or the folder's name if it has none. `base_commit`
    is '' for a folder outside Git.
    """

    repository: str = Field(min_length=1, max_length=500)
    base_commit: str = Field(default="", pattern="^([0-9a-f]{40}|[0-9a-f]{64})?$")
    files: tuple[DraftFile, ...] = Field(min_length=1, max_length=MAX_REVERT_FILES)
    reverts: RevertedRange | None = Field(
        default=None,
        exclude_if=lambda reverts: reverts is None,
        description=f"needed for more than {MAX_DRAFT_FILES} files",
    )

    def list_mode_refusals(self) -> list[str]:
        """Say which files keep the draft from being a pull request, whose commit sets no modes."""
        return [f"{file.path}: it needs the mode {file.mode}" for file in self.files if file.mode]

    @model_validator(mode="after")
    def _validate_files(self) -> Self:
        if len(self.files) > MAX_DRAFT_FILES and self.reverts is None:
            raise ValueError(
                f"a draft has at most {MAX_DRAFT_FILES} files, unless it is an exact revert; split the change"
            )
        if len({file.path.casefold() for file in self.files}) < len(self.files):
            raise ValueError("two files have the same path, or differ only in letter case")
        if sum(len(hunk.text) for file in self.files for hunk in file.hunks) > MAX_DRAFT_CHARS:
            raise ValueError(f"a draft writes at most {MAX_DRAFT_CHARS:,} characters; split the change")
        return self


def apply_draft(draft: Draft, files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return all files after the draft.

    Raises BadInput if the bytes before or after differ from the digests, or a redaction marker is written.
    """
    new_files = dict(files)
    for file in draft.files:
        old_content = new_files.pop(file.path, None)
        if compute_file_digest(old_content) != file.before_sha256:
            raise BadInput(f"{file.path} has changed since it was drafted", hint="ask for the draft again")
        if file.operation == "delete":
            continue
        new_content = apply_hunks(old_content or b"", file.hunks)
        if compute_file_digest(new_content) != file.after_sha256:
            raise BadInput(f"the edits do not give the drafted {file.path}", hint="ask for the draft again")
        if _count_markers(new_content) > _count_markers(old_content or b""):
            raise BadInput(f"the draft would write a redaction marker into {file.path}")
        new_files[file.path] = new_content
    return new_files


def apply_hunks(content: bytes, hunks: Sequence[Hunk]) -> bytes:
    pieces = []
    position = 0
    for hunk in hunks:
        pieces += [content[position : hunk.start], hunk.text.encode()]
        position = hunk.end
    return b"".join([*pieces, content[position:]])


def compute_file_digest(content: bytes | None) -> str:
    return "" if content is None else hashlib.sha256(content).hexdigest()


def restore_line_ends(content: bytes | None, digest: str) -> bytes | None:
    """Return an archive's file with LF line ends if that gives it the digest. `eol=crlf` converts archives too."""
    if content is None:
        return None
    stored_content = content.replace(b"\r\n", b"\n")
    return stored_content if compute_file_digest(stored_content) == digest else content


def is_plain_path(path: str) -> bool:
    """Return whether a path is relative, has one spelling, and stays out of Git's own folder."""
    if len(path) > MAX_PATH_CHARS or not path.isprintable() or "\\" in path or '"' in path:
        return False
    # Windows ignores dots and spaces at the end of a name.
    return all(part.casefold().rstrip(". ") not in ("", ".git", "git~1") for part in path.split("/"))


def _count_markers(content: bytes) -> int:
    return sum(1 for _ in compile_re2_pattern(MARKER_PATTERN).finditer(content))
