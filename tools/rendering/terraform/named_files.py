"""Finds the files that Terraform code can read, from the paths that it spells, without evaluating it.

A computed part of a path counts as a wildcard.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from posixpath import dirname, join

from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files, skim_file
from interlock.tools.rendering.basis.model import Target

HCL_SUFFIXES = (".tf", ".tofu", ".tfvars", ".hcl")
DOCUMENT_SUFFIXES = (".md", ".markdown", ".rst", ".adoc")
_COMMENT_PATTERN = re.compile(r"(?m)(?:^|\s)(?:#|//).*")
_FILE_READ_PATTERN = re.compile(rb"file\w*\(|read_terragrunt_config|var_files|var-file")
_PATH_LITERAL_PATTERN = re.compile(r'(file\(\s*)?"([^"\s]*[./][^"\s]*)(?=")')
_OWN_FOLDER_PATTERN = re.compile(r"^\$\{(?:path\.module|get_terragrunt_dir\(\))\}/")
_ROOT_FOLDER_PATTERN = re.compile(r"^\$\{path\.(?:root|cwd)\}/")
_COMPUTED_PATTERN = re.compile(r"\$\{[^{}]*\}|%[sdv]|\*+")
_SPACED_INTERPOLATION_PATTERN = re.compile(r'\$\{[^{}\s"]*[\s"][^{}]*\}')


@dataclass(frozen=True, slots=True)
class _Literal:
    """A text that may be a path. `folder` is where it starts, or None if the code does not say."""

    pattern: str
    folder: str | None
    is_text_read: bool
    may_be_folder: bool


def can_terraform_read(files: Files, paths: Collection[str]) -> bool:
    """Return whether any Terraform code may read one of the files. It costs far less than finding the roots."""
    if any(path.removesuffix(".json").endswith(HCL_SUFFIXES) for path in paths):
        return True
    code_paths = (path for path in files if path.endswith(HCL_SUFFIXES))
    endings = frozenset[str]().union(*(skim_file(files, path, _list_path_endings) for path in code_paths))
    for path in paths:
        steps = path.split("/")
        if not endings.isdisjoint(steps) or any(
            _matches_pattern(step, ending) for ending in endings if "*" in ending for step in steps
        ):
            return True
    return False


def select_terraform_inputs(files: Files, target: Target, paths: frozenset[str]) -> frozenset[str]:
    """Return those of `paths` that are the target's own, or that its code can name."""
    other_paths = [
        path for path in paths - target.paths if not path.endswith((".tf", ".tofu", "terragrunt.hcl"))
    ]
    inputs = (paths & target.paths).union(list_named_documents(files, target, other_paths))
    data_paths = [path for path in other_paths if not path.endswith(DOCUMENT_SUFFIXES)]
    if not data_paths or not any(
        skim_file(files, path, _reads_files) for path in _list_code_paths(files, target)
    ):
        return inputs
    return inputs.union(_match_paths(files, data_paths, _iter_patterns(files, target, is_loose=True)))


def list_named_documents(
    files: Files, target: Target, paths: Collection[str], *, skips_text_reads: bool = False
) -> list[str]:
    """Return the documents among `paths` that the target's code names, or whose folder it names.

    With `skips_text_reads`, the arguments of `file()` and `templatefile()` do not count.
    """
    documents = [path for path in paths if path.endswith(DOCUMENT_SUFFIXES)]
    if not documents:
        return []
    return _match_paths(files, documents, _iter_patterns(files, target, skips_text_reads=skips_text_reads))


def _list_code_paths(files: Files, target: Target) -> list[str]:
    return [path for path in target.paths if path.endswith(HCL_SUFFIXES) and path in files]


def _iter_patterns(
    files: Files, target: Target, *, is_loose: bool = False, skips_text_reads: bool = False
) -> Iterator[str]:
    """With `is_loose`, a path without a known start can be joined to any folder of the root or the module."""
    for code_path in _list_code_paths(files, target):
        for literal in skim_file(files, code_path, _list_literals):
            if literal.is_text_read and skips_text_reads:
                continue
            folders = [(target.folder or "") if literal.folder is None else literal.folder]
            if literal.folder is None and is_loose:
                folders = [*folders, dirname(code_path)]
                folders += [join(folder, "*") for folder in folders if ".." not in literal.pattern]
                if literal.pattern.startswith("*/") and re.search(r"/[\w-]", literal.pattern):
                    yield from (literal.pattern, literal.pattern.removeprefix("*/"))
            for folder in folders:
                pattern = join_repository_path(folder, literal.pattern.lstrip("/"))
                yield pattern
                if literal.may_be_folder:
                    yield f"{pattern}/*"


def _match_paths(files: Files, paths: Collection[str], patterns: Iterable[str]) -> list[str]:
    named_paths: set[str] = set()
    for pattern in set(patterns):
        if "*" not in pattern:
            named_paths.update([pattern] if pattern in paths else [])
        elif (matches := [path for path in paths if _matches_pattern(path, pattern)]) and not _matches_code(
            files, pattern
        ):
            named_paths.update(matches)
    return sorted(named_paths)


def _matches_pattern(path: str, pattern: str) -> bool:
    """Find the fixed parts in their order. `fnmatch` would compile each of the many patterns."""
    first_part, *middle_parts, last_part = pattern.split("*")
    if not (path.startswith(first_part) and path.endswith(last_part)):
        return False
    position = len(first_part)
    for part in middle_parts:
        position = path.find(part, position)
        if position < 0:
            return False
        position += len(part)
    return position <= len(path) - len(last_part)


def _matches_code(files: Files, pattern: str) -> bool:
    """Return whether the pattern covers a module or a chart, whose other files only belong to it."""
    candidates = list_folder_files(files, dirname(pattern.partition("*")[0]))
    return any(
        path.endswith((".tf", ".tofu", "terragrunt.hcl", "Chart.yaml")) and _matches_pattern(path, pattern)
        for path in candidates
    )


def _reads_files(_path: str, content: bytes) -> bool:
    return bool(_FILE_READ_PATTERN.search(content))


def _list_literals(path: str, content: bytes) -> frozenset[_Literal]:
    code = _COMMENT_PATTERN.sub("", content.decode(errors="replace"))
    # An interpolation with quotes both holds literals and is a part of one.
    matches = {
        *_PATH_LITERAL_PATTERN.findall(code),
        *_PATH_LITERAL_PATTERN.findall(_SPACED_INTERPOLATION_PATTERN.sub("*", code)),
    }
    literals = set()
    for read_call, text in matches:
        own_text = _OWN_FOLDER_PATTERN.sub("", text)
        pattern = _COMPUTED_PATTERN.sub("*", _ROOT_FOLDER_PATTERN.sub("", own_text))
        if re.search(r"\w", pattern) and not re.search(r"[:{}\\]", pattern):
            # A single word is more often a name than a folder.
            folder = dirname(path) if own_text != text else None
            literals.add(_Literal(pattern, folder, is_text_read=bool(read_call), may_be_folder="/" in text))
    return frozenset(literals)


def _list_path_endings(path: str, content: bytes) -> frozenset[str]:
    """Return the last step of each path that has letters. A file that a literal names has that step too."""
    steps = (
        [step for step in literal.pattern.split("/") if re.search(r"\w", step)]
        for literal in _list_literals(path, content)
    )
    return frozenset(named_steps[-1] for named_steps in steps)
