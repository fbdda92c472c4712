"""Reads the manifests that a team's own deployer rendered. Only the terminal names them, and never a model."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files
from interlock.core.formats.text_file import read_text_file
from interlock.tools.drafts.review.trees import require_small_tree
from interlock.tools.rendering.kubernetes.objects import is_manifest_file

_MAX_FILE_BYTES = 20_000_000


@dataclass(frozen=True, repr=False)
class RenderedManifests:
    """The unredacted output before and after a change. Each folder is one declared unit."""

    name: str
    before: Files
    after: Files

    @classmethod
    def from_paths(cls, before: Path, after: Path) -> RenderedManifests:
        if before.is_dir() != after.is_dir():
            raise BadInput("--rendered takes two files or two folders")
        sides = (_read_output(before), _read_output(after))
        if not any(is_manifest_file(files, path) for files in sides for path in files):
            raise BadInput(
                f"neither {before} nor {after} holds a Kubernetes object",
                hint="check that your deployer wrote YAML documents, a JSON object or a `kind: List`",
            )
        return cls(str(after), *sides)


def _read_output(root: Path) -> Files:
    """A link is refused, because the change may have made it, and a review quotes what it reads."""
    paths = {"manifests.yaml": root}
    if root.is_dir():
        paths = {
            path.relative_to(root).as_posix(): path
            for path in root.rglob("*")
            if path.is_symlink() or not path.is_dir()
        }
    for path in paths.values():
        if path.is_symlink() or not path.is_file():
            raise BadInput(f"{path} is not a regular file", hint="render into a new file or folder")
    require_small_tree(len(paths), sum(path.stat().st_size for path in paths.values()))
    texts = {
        name: read_text_file(path, max_bytes=_MAX_FILE_BYTES, may_be_empty=True)
        for name, path in paths.items()
    }
    # JSON is YAML, and only files that are named as YAML make a folder a unit.
    return {re.sub(r"(\.json.*)", r"\1.yaml", name): text.encode() for name, text in texts.items()}
