"""Finds the documents that Terraform code names by their path, such as the source of an uploaded object."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from fnmatch import fnmatchcase
from posixpath import dirname, join, normpath

from interlock.core.formats.file_tree import Files
from interlock.tools.drafts.preview.files import DOCUMENT_SUFFIXES, HCL_SUFFIXES
from interlock.tools.rendering.basis.model import Target

_COMMENT_PATTERN = re.compile(r"(?m)(?:^|\s)(?:#|//).*")
_PATH_LITERAL_PATTERN = re.compile(r'(\b(?:template)?file\(\s*)?"([^"\s]+)(?=")')
_OWN_FOLDER_PATTERN = re.compile(r"^\$\{(?:path\.module|get_terragrunt_dir\(\))\}/")
_ROOT_FOLDER_PATTERN = re.compile(r"^\$\{path\.(?:root|cwd)\}/")
_INTERPOLATION_PATTERN = re.compile(r"\$\{[^{}]*\}")


def list_named_documents(
    files: Files, target: Target, paths: Collection[str], *, skips_text_reads: bool = False
) -> list[str]:
    """Return the documents among `paths` that the target's code names, or whose folder it names.

    With `skips_text_reads`, the arguments of `file()` and `templatefile()` do not count.
    """
    documents = [path for path in paths if path.endswith(DOCUMENT_SUFFIXES)]
    if not documents:
        return []
    named_documents: set[str] = set()
    for pattern in set(_iter_path_patterns(files, target, skips_text_reads)):
        matching_documents = [path for path in documents if fnmatchcase(path, pattern)]
        if matching_documents and not _matches_code(files, pattern):
            named_documents.update(matching_documents)
    return sorted(named_documents)


def _iter_path_patterns(files: Files, target: Target, skips_text_reads: bool) -> Iterator[str]:
    for code_path in target.paths:
        if not code_path.endswith(HCL_SUFFIXES):
            continue
        code = _COMMENT_PATTERN.sub("", files.get(code_path, b"").decode(errors="replace"))
        for read_call, literal in _PATH_LITERAL_PATTERN.findall(code):
            if read_call and skips_text_reads:
                continue
            folder = dirname(code_path) if _OWN_FOLDER_PATTERN.match(literal) else target.folder or ""
            relative_path = _OWN_FOLDER_PATTERN.sub("", _ROOT_FOLDER_PATTERN.sub("", literal))
            relative_pattern = _INTERPOLATION_PATTERN.sub("*", relative_path)
            if not re.search(r"\w", relative_pattern):
                continue
            pattern = normpath(join(folder, relative_pattern))
            yield pattern
            if "/" in literal:  # a single word is more often a name than a folder
                yield f"{pattern}/*"


def _matches_code(files: Files, pattern: str) -> bool:
    """Return whether the pattern covers a module or a chart, whose documents only describe it."""
    return any(path.endswith((*HCL_SUFFIXES, "Chart.yaml")) and fnmatchcase(path, pattern) for path in files)
