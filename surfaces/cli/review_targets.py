"""Expands the short forms of `interlock review`: no argument, a revision or a source file.

A plan that is empty, broken or missing stays an error. A branch's own settings never apply to its review.
The name of an unmerged branch stands for all its commits. An uncommitted settings file that is not trusted is left
out, and no cluster is read; with `--fail-on`, `--markdown`, `--advice` or `--cluster`, that is an error.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from interlock.core.errors import BadInput, NotFound, NotServed
from interlock.index.git import Repository, repository_of
from interlock.index.git.base_files import ReviewBase, find_clone_root
from interlock.index.git.revisions import find_merge_base
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.terraform.plan.document import read_plan_file

_SOURCE_SUFFIXES = (".tf", ".tofu", ".tfvars", ".hcl", ".tf.json", ".tfvars.json", ".yaml", ".yml", ".tpl")
_PLAN_SUFFIXES = (".json", ".txt", ".log", ".out", ".bin", "plan")


@dataclass(frozen=True)
class ReviewTarget:
    """A change as the long form names it. `revisions` is '' for the work tree."""

    description: str
    revisions: str
    base_name: str = ""
    """The default branch, if this is only a part of the work since then."""


@dataclass(frozen=True)
class ShortForm:
    """The changes that the user may mean. The first that has an edit, of `file` if that is set, is reviewed."""

    root: Path
    targets: tuple[ReviewTarget, ...]
    file: str = ""


def expand_short_form(argument: str | None, folder: Path, base_name: str) -> ShortForm | None:
    """Return None if the argument names a plan or a folder."""
    base = ReviewBase.from_target_branch(os.environ, base_name)
    if argument is None:
        git = _require_clone(folder)
        return ShortForm(git.root, _list_latest_changes(git, base))
    path = Path(argument)
    is_source = argument.endswith(_SOURCE_SUFFIXES)
    if argument == "-" or os.path.isdir(path) or (argument.endswith(_PLAN_SUFFIXES) and not is_source):  # noqa: PTH112
        return None
    if is_source or os.path.lexists(path):
        return _expand_file(path, base, is_source=is_source)
    clone = repository_of(folder)
    return _expand_revision(clone, argument, base) if clone else None


def _expand_file(path: Path, base: ReviewBase, *, is_source: bool) -> ShortForm | None:
    # A pipe can be read only once.
    if not (is_source or (path.is_file() and find_clone_root(path.parent))):
        return None
    with suppress(BadInput):
        read_plan_file(path)
        return None
    git = _require_clone(path.parent)
    file = git.inside(path)
    if not (is_source or git.read("ls-tree", git.commit, "--", file)):
        return None
    if path.exists() and IgnoredPaths(git.root).has_path(file):
        raise BadInput(
            f"Git ignores {file}, so it is part of no change and has no earlier version to compare with",
            hint="to judge the code as it is with this file, name the code's folder: interlock review DIR\n"
            "`interlock values` shows the values that result; `git add --force` makes the file part of the change",
        )
    return ShortForm(git.root, _list_latest_changes(git, base), file)


def _expand_revision(git: Repository, name: str, base: ReviewBase) -> ShortForm:
    commits = [_find_commit(git, end or "HEAD") for end in re.split(r"\.{2,3}", name, maxsplit=1)]
    if not all(commits):
        raise BadInput(
            f"{name} is no file, folder or revision", hint="`interlock review --help` has examples"
        )
    commit = commits[-1]
    if len(commits) == 2:
        end = "" if name.endswith("..") else commit
        return ShortForm(git.root, (ReviewTarget(name, f"{commits[0]}..{end}"),))
    parent_branch = _find_parent_branch(git, base, commit)
    is_plain_name = re.fullmatch(r"\w[\w./-]*", name)
    revision = name if is_plain_name else commit[:12]
    if parent_branch and is_plain_name and _find_commit(git, f"refs/heads/{name}"):
        target = ReviewTarget(f"the branch {name} with {parent_branch}", f"{parent_branch}..{name}")
    elif _find_commit(git, f"{commit}^"):
        target = ReviewTarget(f"the commit {name} with its parent", f"{revision}^..{revision}", parent_branch)
    else:
        return ShortForm(git.root, ())
    return ShortForm(git.root, (target,))


def _list_latest_changes(git: Repository, base: ReviewBase) -> tuple[ReviewTarget, ...]:
    parent_branch = _find_parent_branch(git, base, git.commit)
    if parent_branch:
        # Together, because a stray file must not hide the commits.
        description = f"this branch and any uncommitted edits with {parent_branch}"
        return (ReviewTarget(description, f"{parent_branch}.."),)
    targets = [ReviewTarget("your uncommitted edits with the last commit", "")]
    if _find_commit(git, "HEAD^"):
        targets.append(ReviewTarget("the last commit with its parent", "HEAD^..HEAD"))
    return tuple(targets)


def _find_parent_branch(git: Repository, base: ReviewBase, commit: str) -> str:
    """Return the default or target branch, or '' if it already has the commit."""
    for name in base.names:
        with suppress(NotFound):
            if find_merge_base(git, name, commit) == commit:
                return ""
            full_name = git.read("rev-parse", "--symbolic-full-name", name).decode().strip()
            return re.sub(r"^refs/(heads|remotes)/", "", full_name or name)
    has_one_tip = len(set(git.read("rev-parse", "--branches").split())) <= 1
    if base == ReviewBase.from_target_branch({}) and has_one_tip and not git.read("rev-parse", "--remotes"):
        return ""  # a repository without a remote may call its only branch anything
    raise BadInput(
        "found no default branch in this clone that shares history with this one",
        hint="name it with --base BRANCH; a shallow clone needs that branch and `git fetch --unshallow`",
    )


def _find_commit(git: Repository, name: str) -> str:
    try:
        return git.read("rev-parse", "--verify", "--end-of-options", f"{name}^{{commit}}").decode().strip()
    except NotServed, BadInput, NotFound:
        return ""


def _require_clone(folder: Path) -> Repository:
    git = repository_of(folder)
    if git is None:
        raise BadInput(
            f"{folder.resolve()} is in no Git clone, so it has no change to review",
            hint="name a folder of Terraform code or a plan, or pipe `terraform show -json` into this command",
        )
    return git
