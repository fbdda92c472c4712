"""Finds the targets that a change can affect. All other targets keep their earlier results."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, is_dataclass, replace
from itertools import chain
from pathlib import PurePosixPath
from posixpath import basename, join

from interlock.core.formats.deployment_files import CHART_FILE_NAME, KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import Files
from interlock.core.formats.mappings import group_items
from interlock.tools.iac.drafts.preview.used_packages import build_change_setup
from interlock.tools.iac.rendering.basis.environments import find_environment_word
from interlock.tools.iac.rendering.basis.model import Certainty, FailedTarget, Target
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders
from interlock.tools.iac.rendering.deployments import Deployments
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.kubernetes.helmfile import HelmfileEnvironment
from interlock.tools.iac.rendering.terraform.named_files import (
    DOCUMENT_SUFFIXES,
    HCL_SUFFIXES,
    can_terraform_read,
)

TERRAFORM_DEPLOYERS = ("terraform", "terragrunt")
_POSITION_FIELDS = ("assignments", "override_lines", "notes", "inline_text", "certainty")


@dataclass(frozen=True)
class TargetPair:
    """A target before and after the change, or None where it does not exist. It can read `changed_paths`."""

    target: Target
    before: Target | None
    after: Target | None
    changed_paths: frozenset[str]
    certainty: Certainty = "traced"
    """Only a review rates it."""


class ChangedTree:
    """A tree before and after a change, with the `pairs` of targets whose inputs differ.

    Parents are rendered until `deadline`. The targets that are known to read a changed file come first.
    `unchanged_pairs` have the same inputs, but an ApplicationSet among their objects may generate something else.
    """

    def __init__(self, base: Evaluator, changes: Mapping[str, bytes | None], deadline: float) -> None:
        self.base = base
        self.changed_paths = frozenset(changes)
        self._can_affect_terraform = can_terraform_read(base.files, self.changed_paths)
        self._can_affect_others = _can_affect_kubernetes(base, self.changed_paths)
        self._old_targets = self._group_targets(base, deadline)
        self.head = base.apply_changes(changes)
        self.head.setup = build_change_setup(base, self.changed_paths, deadline)
        self._new_targets = self._group_targets(self.head, deadline)
        pairs = []
        self.unchanged_pairs: list[TargetPair] = []
        for pair in self._iter_pairs(self._old_targets, self._new_targets):
            if self._has_new_inputs(pair):
                pairs.append(pair)
            else:
                self.unchanged_pairs.append(pair)
        pairs = list(self._drop_stand_ins(self._drop_unlisted_targets(pairs)))
        self.pairs = sorted(self._drop_failed_guesses(pairs), key=_is_only_possible_reader)

    def rate_pairs(self) -> None:
        """Set the certainty of each pair, and drop the folders that only enter or leave the list."""
        old_deployments = Deployments(self.base, chain(*self._old_targets.values()))
        new_deployments = Deployments(self.head, chain(*self._new_targets.values()))
        relisted_targets: set[Target] = set()
        for pair in filter(self._is_only_relisted, self.pairs):
            relisted_targets.add(pair.target)
            relisted_targets.update(_iter_descendants(self.head if pair.after else self.base, pair.target))
        rated_pairs = []
        for pair in self.pairs:
            # The base decides, so that a change cannot turn its own harm into a guess.
            certainty = old_deployments.rate_target(pair.before) if pair.before else "guessed"
            if pair.after and certainty == "guessed":
                certainty = new_deployments.rate_target(pair.after)
            if pair.target not in relisted_targets or (pair.before and pair.after):
                rated_pairs.append(replace(pair, certainty=certainty))
            elif pair.changed_paths:
                rated_pairs.append(replace(pair, certainty="guessed"))
        self.pairs = rated_pairs

    def _is_only_relisted(self, pair: TargetPair) -> bool:
        """Return whether a folder exists on both sides, and only gains its first user or loses its last one."""
        target = pair.target
        if (pair.before and pair.after) or target.deployer not in ("kustomize", "manifests", "terraform"):
            return False
        if any(
            other.target.folder == target.folder and other.target.deployer != target.deployer
            for other in self.pairs
        ):
            return False  # another deployer takes it over, so the two are compared
        paths = (join(target.folder or "", name) for name in KUSTOMIZATION_FILE_NAMES)
        return not pair.changed_paths or any(
            path in self.base.files and path in self.head.files for path in paths
        )

    def iter_failed_parents(self) -> Iterator[tuple[Target, str]]:
        """Yield each target of the new tree that may deploy more than was found, with the reason."""
        for target in (target for targets in self._new_targets.values() for target in targets):
            if isinstance(target, FailedTarget):
                yield target, target.reason
            elif self.head.is_evaluated(target) and target.can_have_children(self.head.files):
                evaluation = self.head.evaluate_target(target)
                if not evaluation.is_complete:
                    yield target, "; ".join(note for note in evaluation.notes if note not in target.notes)

    def _group_targets(self, evaluator: Evaluator, deadline: float) -> dict[object, list[Target]]:
        top_targets = list(evaluator.terraform_targets) if self._can_affect_terraform else []
        if self._can_affect_others:
            top_targets += [
                target
                for target in (*evaluator.kubernetes_targets, *evaluator.ansible_targets)
                if not isinstance(target, HelmfileEnvironment) or self._select_inputs(evaluator, target)
            ]
        return group_items(
            evaluator.list_targets(deadline=deadline, top_targets=top_targets), lambda target: target.identity
        )

    def _iter_pairs(
        self, old_targets: Mapping[object, list[Target]], new_targets: Mapping[object, list[Target]]
    ) -> Iterator[TargetPair]:
        for identity in {**old_targets, **new_targets}:
            for before, after in _pair_namesakes(
                old_targets.get(identity, ()), new_targets.get(identity, ())
            ):
                paths = self._select_inputs(self.base, before)
                if paths or after is not before:
                    paths |= self._select_inputs(self.head, after)
                if target := after or before:
                    yield TargetPair(target, before, after, paths)

    def _has_new_inputs(self, pair: TargetPair) -> bool:
        if pair.changed_paths or not self.changed_paths.isdisjoint(pair.target.generator_paths):
            return True
        return not has_same_inputs(pair.before, pair.after)

    def _select_inputs(self, evaluator: Evaluator, target: Target | None) -> frozenset[str]:
        if target is None:
            return frozenset()
        paths = target.select_inputs(evaluator.files, self.changed_paths)
        return frozenset(
            path for path in paths if not _is_foreign_variable_file(evaluator.files, target, path)
        )

    def _drop_unlisted_targets(self, pairs: Sequence[TargetPair]) -> list[TargetPair]:
        """What a failed parent deploys was not removed. The parent's own pair reports the failure."""
        pairs = _pair_failed_sets(pairs)
        unlisted_targets: list[Target] = []
        for pair in pairs:
            if pair.before and pair.after and _has_failed(self.head, pair.after):
                unlisted_targets += _iter_descendants(self.base, pair.before)
                if isinstance(pair.after, FailedTarget):
                    unlisted_targets.append(pair.before)
        identities = {target.identity for target in unlisted_targets}
        sources = {target.source for target in unlisted_targets} - {None}

        def is_unlisted(pair: TargetPair) -> bool:
            if pair.after is None:
                return pair.target.identity in identities
            # Without its parent, a folder is listed by itself.
            return pair.before is None and not pair.changed_paths and pair.target.source in sources

        return [pair for pair in pairs if not is_unlisted(pair)]

    def _drop_failed_guesses(self, pairs: Sequence[TargetPair]) -> Iterator[TargetPair]:
        """Leave out an unchanged guess that never deploys, if other releases of its chart read the same edits."""
        for pair in pairs:
            always_fails = self.base.is_failed_guess(pair.before) and self.head.is_failed_guess(pair.after)
            if not always_fails or not has_same_inputs(pair.before, pair.after):
                yield pair
                continue
            releases = (other for other in pairs if other.after and other.after.folder == pair.target.folder)
            real_releases = (other for other in releases if not self.head.is_failed_guess(other.after))
            read_paths = {path for other in real_releases for path in other.changed_paths}
            if not pair.changed_paths <= read_paths:
                yield pair

    def _drop_stand_ins(self, pairs: Sequence[TargetPair]) -> Iterator[TargetPair]:
        old_targets = [pair.before for pair in pairs if pair.before]
        new_targets = [pair.after for pair in pairs if pair.after]
        generated_sources = {target.source for target in old_targets if target.application} - {None}
        for pair in pairs:
            is_newly_listed = pair.before is None and not pair.changed_paths
            is_bare_folder = pair.target.deployer in ("manifests", "kustomize")
            if is_newly_listed and is_bare_folder and pair.target.source in generated_sources:
                continue  # an unchanged folder lost its generated Application
            if pair.target.deployer == "helm" and not pair.changed_paths and not (pair.before and pair.after):
                continue  # an unchanged chart gained its first user, or lost its last one
            was_stand_in = pair.before is None or self.base.is_stand_in(pair.before, old_targets)
            if not was_stand_in or (pair.after and not self.head.is_stand_in(pair.after, new_targets)):
                yield pair


def _is_foreign_variable_file(files: Files, target: Target, path: str) -> bool:
    """Return whether only a computed name, such as `${stage}.tfvars`, leads to another environment's file."""
    if not path.endswith(".tfvars") or path in target.paths:
        return False
    own_word = find_environment_word(target.environment)
    file_word = find_environment_word(basename(path))
    if not own_word or file_word in ("", own_word):
        return False
    name = basename(path).encode()
    return not any(
        name in files.get(code_path, b"") for code_path in target.paths if code_path.endswith(HCL_SUFFIXES)
    )


def _has_failed(evaluator: Evaluator, target: Target) -> bool:
    if isinstance(target, FailedTarget):
        return True
    return evaluator.is_evaluated(target) and not evaluator.evaluate_target(target).is_complete


def _iter_descendants(evaluator: Evaluator, target: Target) -> Iterator[Target]:
    seen_fingerprints = {target.fingerprint}
    pending_targets = [target]
    while pending_targets:
        parent = pending_targets.pop()
        for child in evaluator.evaluate_target(parent).children if evaluator.is_evaluated(parent) else ():
            if child.fingerprint not in seen_fingerprints:
                seen_fingerprints.add(child.fingerprint)
                pending_targets.append(child)
                yield child


def _pair_failed_sets(pairs: Sequence[TargetPair]) -> list[TargetPair]:
    """Compare the earlier applications of an ApplicationSet that now fails with that failure."""
    failures = {
        pair.target.application_set: pair
        for pair in pairs
        if pair.before is None
        and isinstance(pair.target, FailedTarget)
        and "generators" in pair.target.definition
    }
    used_failures = set()
    new_pairs = []
    for pair in pairs:
        failure = failures.get(pair.target.application_set)
        if failure and pair.after is None:
            used_failures.add(failure)
            new_pairs.append(replace(pair, after=failure.after))
        else:
            new_pairs.append(pair)
    return [pair for pair in new_pairs if pair not in used_failures]


def _pair_namesakes(
    old_targets: Sequence[Target], new_targets: Sequence[Target]
) -> Iterator[tuple[Target | None, Target | None]]:
    """Pair targets with one identity by what they deploy. A single pair that remains has moved."""
    key_functions: list[Callable[[Target], object]] = [
        lambda target: (target.folder, target.namespace, target.paths, target.inline_text),
        lambda target: (target.folder, target.namespace, target.paths),
        lambda target: (target.folder, target.namespace),
        lambda target: target.folder,
        lambda _target: None,
    ]
    for build_key in key_functions:
        old_groups = group_items(old_targets, build_key)
        new_groups = group_items(new_targets, build_key)
        pairs = [
            (group[0], new_groups[key][0])
            for key, group in old_groups.items()
            if len(group) == 1 and len(new_groups.get(key, ())) == 1
        ]
        yield from pairs
        paired_targets = {target for pair in pairs for target in pair}
        old_targets = [target for target in old_targets if target not in paired_targets]
        new_targets = [target for target in new_targets if target not in paired_targets]
    yield from ((target, None) for target in old_targets)
    yield from ((None, target) for target in new_targets)


def _can_affect_kubernetes(base: Evaluator, paths: frozenset[str]) -> bool:
    """Terraform code and documents count only if a chart or an overlay holds them, or a chart gains them."""
    if not all(path.endswith(HCL_SUFFIXES + DOCUMENT_SUFFIXES) for path in paths):
        return True
    folders = (folder for path in paths for folder in PurePosixPath(path).parents)
    if any(str(folder / CHART_FILE_NAME) in base.files for folder in folders):
        return True
    return any(paths & target.paths for target in base.kubernetes_targets)


def _is_only_possible_reader(pair: TargetPair) -> bool:
    """Return whether a target was selected only because a path that it computes may name a changed file."""
    if pair.before is None or pair.after is None or not pair.changed_paths:
        return False
    return pair.changed_paths.isdisjoint(pair.before.paths | pair.after.paths)


def has_same_inputs(first: object, second: object) -> bool:
    """Compare two targets or their parts, without the line numbers that an edit moves."""
    if first is second:
        return True
    if is_dataclass(first) and type(first) is type(second):
        names = (field.name for field in fields(first) if field.name not in _POSITION_FIELDS)
        return all(has_same_inputs(getattr(first, name), getattr(second, name)) for name in names)
    if isinstance(first, tuple) and isinstance(second, tuple):
        return len(first) == len(second) and all(map(has_same_inputs, first, second, strict=False))
    if isinstance(first, Mapping):
        return format_placeholders(repr(first)) == format_placeholders(repr(second))
    return first == second
