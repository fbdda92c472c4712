"""Finds the targets that a change can affect. All other targets keep their earlier results."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, is_dataclass
from itertools import zip_longest
from pathlib import PurePosixPath

from interlock.core.formats.deployment_files import CHART_FILE_NAME
from interlock.tools.rendering.basis.model import Target
from interlock.tools.rendering.basis.unknowns import format_placeholders
from interlock.tools.rendering.evaluator import Evaluator
from interlock.tools.rendering.kubernetes.helmfile import HelmfileEnvironment
from interlock.tools.rendering.terraform.named_files import (
    DOCUMENT_SUFFIXES,
    HCL_SUFFIXES,
    can_terraform_read,
)

TERRAFORM_DEPLOYERS = ("terraform", "terragrunt")
_POSITION_FIELDS = ("assignments", "override_lines", "notes", "inline_text")


@dataclass(frozen=True)
class TargetPair:
    """A target before and after the change, or None where it does not exist. It can read `changed_paths`."""

    target: Target
    before: Target | None
    after: Target | None
    changed_paths: frozenset[str]


class ChangedTree:
    """A tree before and after a change, with the `pairs` of targets whose inputs differ.

    Parents are rendered until `deadline`. The targets that are known to read a changed file come first.
    """

    def __init__(self, base: Evaluator, changes: Mapping[str, bytes | None], deadline: float) -> None:
        self.base = base
        self.changed_paths = frozenset(changes)
        self._can_affect_terraform = can_terraform_read(base.files, self.changed_paths)
        self._can_affect_others = _can_affect_kubernetes(base, self.changed_paths)
        old_targets = self._group_targets(base, deadline)
        self.head = base.apply_changes(changes)
        pairs = list(self._iter_pairs(old_targets, self._group_targets(self.head, deadline)))
        self.pairs = sorted(self._drop_stand_ins(pairs), key=_is_only_possible_reader)

    def _group_targets(self, evaluator: Evaluator, deadline: float) -> dict[object, list[Target]]:
        top_targets = list(evaluator.terraform_targets) if self._can_affect_terraform else []
        if self._can_affect_others:
            top_targets += [
                target
                for target in (*evaluator.kubernetes_targets, *evaluator.ansible_targets)
                if not isinstance(target, HelmfileEnvironment) or self._select_inputs(evaluator, target)
            ]
        groups: dict[object, list[Target]] = {}
        for target in evaluator.list_targets(deadline=deadline, top_targets=top_targets):
            groups.setdefault(target.identity, []).append(target)
        return groups

    def _iter_pairs(
        self, old_targets: Mapping[object, list[Target]], new_targets: Mapping[object, list[Target]]
    ) -> Iterator[TargetPair]:
        for identity in {**old_targets, **new_targets}:
            for before, after in zip_longest(old_targets.get(identity, ()), new_targets.get(identity, ())):
                paths = self._select_inputs(self.base, before)
                if paths or after is not before:
                    paths |= self._select_inputs(self.head, after)
                if paths or not _has_same_inputs(before, after):
                    yield TargetPair(after or before, before, after, paths)

    def _select_inputs(self, evaluator: Evaluator, target: Target | None) -> frozenset[str]:
        return target.select_inputs(evaluator.files, self.changed_paths) if target else frozenset()

    def _drop_stand_ins(self, pairs: Sequence[TargetPair]) -> Iterator[TargetPair]:
        old_targets = [pair.before for pair in pairs if pair.before]
        new_targets = [pair.after for pair in pairs if pair.after]
        for pair in pairs:
            if pair.target.deployer == "helm" and not pair.changed_paths and not (pair.before and pair.after):
                continue  # an unchanged chart gained its first user, or lost its last one
            was_stand_in = pair.before is None or self.base.is_stand_in(pair.before, old_targets)
            if not was_stand_in or (pair.after and not self.head.is_stand_in(pair.after, new_targets)):
                yield pair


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


def _has_same_inputs(first: object, second: object) -> bool:
    """Compare two targets or their parts, without the line numbers that an edit moves."""
    if first is second:
        return True
    if is_dataclass(first) and type(first) is type(second):
        names = (field.name for field in fields(first) if field.name not in _POSITION_FIELDS)
        return all(_has_same_inputs(getattr(first, name), getattr(second, name)) for name in names)
    if isinstance(first, tuple) and isinstance(second, tuple):
        return len(first) == len(second) and all(map(_has_same_inputs, first, second))
    if isinstance(first, Mapping):
        return format_placeholders(repr(first)) == format_placeholders(repr(second))
    return first == second
