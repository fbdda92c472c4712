"""The parts of a repository that a copy of it lacks, and whether code can read them.

Code often finds nothing in a missing folder and reports no error, so each reader needs a gap. A pattern is a path
in which `*` stands for any part of one name, and the name `**` for everything below.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from posixpath import basename, dirname, join

from interlock.core.formats.file_tree import is_in_folder, iter_parent_folders, join_repository_path

AUTO_LOADED_NAMES = ("terraform.tfvars", "terraform.tfvars.json", "*.auto.tfvars", "*.auto.tfvars.json")
UNFETCHED_SUBMODULE = "a Git submodule that is not fetched"
UNRESTORED_LINK = "a symbolic link that this clone lacks or does not follow"
EXCLUDED_VARIABLE_FILE = "a variable file that the source excludes"
_COMMENT_PATTERN = re.compile(r"(?:#(?<!\S#)|//(?<!\S//)).*")
_KNOWN_FOLDER_PATTERN = re.compile(r"\$\{(?:path\.\w+|get_terragrunt_dir\(\))\}|file://(?=\.)")
_COMPUTED_PATTERN = re.compile(r"\{\{[^{}]*+\}\}|\$\{[^{}]*+\}|%[sdv]")
_PARENT_SEARCH_PATTERN = re.compile(r'find_in_parent_folders\(\s*+"([^"\n]*+)"')
_WORD_PATTERN = re.compile(r"[\w.*/@+-]+")
_EXTENSION_PATTERN = re.compile(r"\.\w++$")
_ALTERNATIVES_PATTERN = re.compile(r"\{[^{}]*+\}")


@dataclass(frozen=True)
class MissingPath:
    """A file or folder without its content. `kind` says what it is, as a noun phrase.

    A submodule has its pinned `commit`, and the `url` from which it can be fetched.
    """

    path: str
    kind: str
    url: str = field(default="", repr=False)
    commit: str = ""

    def __str__(self) -> str:
        return f"{self.path} is {self.kind}"


def list_excluded_variable_files(excluded_paths: Iterable[str]) -> list[MissingPath]:
    """Return those that Terraform loads by itself. No code names them, so a chosen name stays hidden."""
    patterns = [
        join(dirname(path), name)
        for path in excluded_paths
        for name in AUTO_LOADED_NAMES
        if fnmatchcase(basename(path), name)
    ]
    return [MissingPath(pattern, EXCLUDED_VARIABLE_FILE) for pattern in sorted(set(patterns))]


def add_linked_paths(missing_paths: Sequence[MissingPath], links: Mapping[str, str]) -> list[MissingPath]:
    """Add the names that links give to missing paths. `links` has each target as a path from the root."""
    all_paths = list(missing_paths)
    for link, target in links.items():
        for missing in missing_paths:
            kind = f"a link to {missing.path}, {missing.kind}"
            if is_in_folder(target, missing.path):
                all_paths.append(MissingPath(link, kind))
            elif is_in_folder(missing.path, target):
                rest = missing.path.removeprefix(join(target, ""))
                all_paths.append(MissingPath(join(link, rest), kind))
    return all_paths


def move_missing_paths(
    missing_paths: Iterable[MissingPath], *, old_folder: str = "", new_folder: str = ""
) -> tuple[MissingPath, ...]:
    """Return the paths below `old_folder` as paths below `new_folder`."""
    prefix = join(old_folder, "")
    return tuple(
        replace(missing, path=join(new_folder, missing.path.removeprefix(prefix)))
        for missing in missing_paths
        if missing.path.startswith(prefix)
    )


def select_reachable_paths(
    missing_paths: Iterable[MissingPath], patterns: Iterable[str]
) -> list[MissingPath]:
    """Return the missing paths that a pattern matches, or below which it leads."""
    split_patterns = [_ALTERNATIVES_PATTERN.sub("*", pattern).split("/") for pattern in set(patterns)]
    return [
        missing
        for missing in missing_paths
        if any(_can_reach_path(steps, missing.path.split("/")) for steps in split_patterns)
    ]


def _can_reach_path(pattern_steps: Sequence[str], path_steps: Sequence[str]) -> bool:
    for pattern_step, path_step in zip(pattern_steps, path_steps, strict=False):
        if pattern_step == "**":
            return True
        if pattern_step != path_step and not fnmatchcase(path_step, pattern_step):
            return False
    return len(pattern_steps) >= len(path_steps)


def iter_spelled_patterns(
    path: str, content: bytes, other_folders: Sequence[str] = (), *, has_bare_names: bool = False
) -> Iterator[str]:
    """Yield the words of a file that look like paths, from its own folder and from `other_folders`.

    A path with a computed start is tried from each folder above. `has_bare_names` says that any word may be a path.
    """
    text = _COMMENT_PATTERN.sub("", content.decode(errors="replace"))
    text = _KNOWN_FOLDER_PATTERN.sub("./", text)
    text = _COMPUTED_PATTERN.sub("*", text)
    searched_names = _PARENT_SEARCH_PATTERN.findall(text)
    words = {*_WORD_PATTERN.findall(text), *(f"*/{name}" for name in searched_names)}
    folders = {dirname(path), *other_folders}
    parents = {parent for folder in folders for parent in iter_parent_folders(f"{folder}/")}
    for word in words:
        rest = word.removeprefix("*/")
        is_path = has_bare_names or "/" in word or "." in word
        first_name = rest.lstrip("./").partition("/")[0]
        # Without a fixed start or extension of its first name, a word would match every submodule.
        is_specific = not first_name.startswith("*") or _EXTENSION_PATTERN.search(first_name)
        if is_path and is_specific and not word.startswith("/"):
            yield from (join_repository_path(start, rest) for start in (folders if rest == word else parents))
