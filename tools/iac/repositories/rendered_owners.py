"""Finds the code of an object by rendering, where a deployer or a template gives it its name or namespace."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator

from interlock.core.text.wording import format_name_list
from interlock.index.code.live_object import LiveObject, OwnerCandidate
from interlock.index.code.model import LineRange
from interlock.tools.iac.rendering.basis.model import Evaluation, Target
from interlock.tools.iac.repositories.trees import Tree, iter_trees
from interlock.tools.knowledge.library import KnowledgeBase

_MAX_SECONDS = 5
_SCORE = 95


def find_rendered_owners(library: KnowledgeBase, live: LiveObject) -> tuple[list[OwnerCandidate], list[str]]:
    """Return the places that render the object, and a limit if some that might were not rendered."""
    deadline = time.monotonic() + _MAX_SECONDS
    kind_pattern = re.compile(rb"(?i)kind\W{1,9}%s\b" % re.escape(live.kind.encode()))
    candidates: list[OwnerCandidate] = []
    unrendered_units = []
    for tree in iter_trees(library):
        evaluator = tree.evaluator
        for target in evaluator.list_targets(deadline=deadline, top_targets=evaluator.kubernetes_targets):
            paths = sorted(
                path for path in target.paths if kind_pattern.search(evaluator.files.get(path, b""))
            )
            has_time = time.monotonic() < deadline or evaluator.is_evaluated(target)
            if paths and has_time and (evaluation := evaluator.evaluate_target(target)).manifests:
                candidates += _iter_candidates(tree, target, evaluation, live, paths)
            elif paths or (not has_time and target.can_have_children(evaluator.files)):
                unrendered_units.append(target.unit)
            if evaluator.is_evaluated(target):
                unrendered_units += _list_unrendered_releases(evaluator.evaluate_target(target), live)
    if candidates or not unrendered_units:
        return candidates, []
    return [], [f"what {format_name_list(list(dict.fromkeys(unrendered_units)))} would render is unknown"]


def _list_unrendered_releases(evaluation: Evaluation, live: LiveObject) -> list[str]:
    """Return the HelmReleases that deploy to the object's namespace and whose chart was not rendered."""
    return [
        subject
        for subject, manifest in evaluation.manifests.items()
        if manifest.kind == "HelmRelease"
        and subject not in evaluation.followed_subjects
        and (manifest.get_string("spec", "targetNamespace") or manifest.namespace) in ("", live.namespace)
    ]


def _iter_candidates(
    tree: Tree, target: Target, evaluation: Evaluation, live: LiveObject, paths: list[str]
) -> Iterator[OwnerCandidate]:
    """`paths` are the target's files that declare an object of this kind."""
    for subject, manifest in evaluation.manifests.items():
        namespace = manifest.namespace or target.namespace
        is_elsewhere = namespace and live.namespace and namespace != live.namespace
        if (manifest.kind.lower(), manifest.name) != (live.kind.lower(), live.name) or is_elsewhere:
            continue
        settings = (setting for setting in evaluation.settings if setting.subject == subject)
        places = [
            (line.path, line.line)
            for setting in settings
            for line in setting.assignments
            if line.path in paths
        ]
        path, line = (
            places[0] if places else (paths[0] if len(paths) == 1 or target.is_remote else manifest.path, 1)
        )
        if path in tree.ignored_inputs:
            continue
        location = LineRange(tree.source_paths.get(path, path), line or 1, line or 1)
        reason = f"{target.unit} renders it in {target.environment}"
        yield OwnerCandidate(location, live.title, _SCORE, (reason,))
