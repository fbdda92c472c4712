"""Keeps the trees and the rendering of the latest changes in memory, so that a review and its reads share them.

Callers resolve the repository and the commits for each call, so a kept change skips no check of access.
"""

from __future__ import annotations

import threading
import time
from dataclasses import replace
from functools import cache, partial
from typing import cast

from interlock.core.drafts.preview import ChangePreview, FileDiff
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.drafts.editing.files import ChangedFile, redact_file
from interlock.tools.iac.drafts.editing.repository import DraftRepository
from interlock.tools.iac.drafts.preview import TreeComparison
from interlock.tools.iac.drafts.review.connected_repositories import ConnectedRepositories
from interlock.tools.iac.drafts.review.declared_copies import hide_declared_copies
from interlock.tools.iac.drafts.review.ranges import CommitRange, require_git
from interlock.tools.iac.drafts.review.sensitive_values import SensitiveValues, hide_later_marked_values
from interlock.tools.iac.drafts.review.trees import ChangedTrees, read_changed_trees
from interlock.tools.iac.repositories.change_views import View
from interlock.tools.iac.repositories.ignored_inputs import (
    find_ignored_inputs,
    list_declared_patterns,
    read_input_files,
)
from interlock.tools.knowledge.library import KnowledgeBase

_MAX_CHANGES = 3
_MAX_AGE_SECONDS = 900
_TABLE_LOCK = threading.Lock()


class LoadedChange:
    """The two trees of a change. Hold `lock` to add to `views`."""

    def __init__(self, library: KnowledgeBase, repository: DraftRepository, commits: CommitRange) -> None:
        self.library = library
        self.repository = repository
        self.connected_repositories = ConnectedRepositories(library, repository)
        self._real_trees = read_changed_trees(
            repository, require_git(repository), commits, self.connected_repositories
        )
        marked_trees = hide_later_marked_values(self._real_trees, repository, commits)
        self.trees = hide_declared_copies(marked_trees, repository, commits)
        checkout = repository.named.read_checkout(repository.name)
        self._checkout = checkout.settle_branch(self.trees.before, commits.base_name)
        self.ignored_inputs = {} if commits.head else self._read_ignored_inputs()
        """Both sides are computed with them, so they are no change. No view shows them."""
        self.views: dict[str, View] = {}
        self.lock = threading.RLock()
        self.redact_file = cache(partial(redact_file, redact=repository.redact))
        self.expires_at = time.monotonic() + _MAX_AGE_SECONDS
        self.sensitive_values = SensitiveValues(self.trees.before, self.trees.after, repository.redact_source)
        self._comparison: TreeComparison | None = None

    def has_same_files(self, other: LoadedChange) -> bool:
        return self.trees == other.trees and self.ignored_inputs == other.ignored_inputs

    def compare_trees(self) -> TreeComparison:
        """Render both sides at the first call."""
        with self.lock:
            if self._comparison is None:
                self._comparison = self._build_comparison(self.trees)
            return self._comparison

    def compare_real_trees(self) -> TreeComparison | None:
        """Return None if `trees` hide nothing. The result is for judging, and must not be shown."""
        return None if self._real_trees == self.trees else self._build_comparison(self._real_trees)

    def _read_ignored_inputs(self) -> dict[str, bytes]:
        if self.repository.named.source.git:
            return {}
        ignored_paths = IgnoredPaths(require_git(self.repository).root)
        inputs = find_ignored_inputs(
            ignored_paths,
            {**self.trees.before, **self.trees.after},
            lambda path: path not in self.trees.before and not self.repository.is_hidden(path),
            declared_patterns=list_declared_patterns(self.library.open_evaluation_setup().settings, [""]),
        )
        return read_input_files(ignored_paths.root, inputs)

    def _build_comparison(self, trees: ChangedTrees) -> TreeComparison:
        return TreeComparison.from_trees(
            {**self.ignored_inputs, **trees.before},
            {**self.ignored_inputs, **trees.after},
            self.repository.redact,
            self.library.open_result_cache(self.repository.named.source),
            self.repository.is_hidden,
            missing_paths=trees.missing_paths,
            old_submodules=trees.old_submodules,
            setup=replace(self.library.open_evaluation_setup(), checkout=self._checkout),
            is_review=True,
        )

    def hide_sensitive_values(self, preview: ChangePreview) -> ChangePreview:
        """Return the preview without what Terraform marks as sensitive."""
        files = tuple(map(self._hide_in_diff, preview.files))
        effects = []
        for effect in preview.effects:
            differences = tuple(map(self.sensitive_values.hide_difference, effect.differences))
            effects.append(effect.model_copy(update={"differences": differences}))
        return preview.model_copy(update={"files": files, "effects": tuple(effects)})

    def _hide_in_diff(self, file: FileDiff) -> FileDiff:
        """The diff is empty if a side cannot be shown."""
        contents = [tree.get(file.path, b"") for tree in (self.trees.before, self.trees.after)]
        before, after = (self.sensitive_values.hide_values(file.path, content) for content in contents)
        if not file.diff or [before, after] == contents:
            return file
        if before is None or after is None:
            return file.model_copy(update={"diff": ""})
        shown_file = ChangedFile.from_contents(file.path, before, after, self.repository.redact)
        return file.model_copy(update={"diff": shown_file.build_diff().diff})


def load_change(
    library: KnowledgeBase, repository: DraftRepository, commits: CommitRange, *, is_review: bool = False
) -> LoadedChange:
    """A review always starts anew, because a package may have changed. A work tree is read for each call."""
    changes = cast(dict[object, LoadedChange], library.loaded_changes)
    key = (repository.named.source, repository.name, commits.base, commits.head)

    def get_reusable_change() -> LoadedChange | None:
        change = None if is_review else changes.get(key)
        return change if change and time.monotonic() < change.expires_at else None

    if commits.head and (earlier_change := get_reusable_change()):
        return earlier_change
    new_change = LoadedChange(library, repository, commits)
    with _TABLE_LOCK:
        earlier_change = get_reusable_change()
        if earlier_change and earlier_change.has_same_files(new_change):
            return earlier_change
        changes.pop(key, None)
        changes[key] = new_change
        if len(changes) > _MAX_CHANGES:
            del changes[next(iter(changes))]
    return new_change
