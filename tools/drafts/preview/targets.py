"""Finds the targets that a change can affect. All other targets keep their earlier results."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, fields, is_dataclass
from functools import cached_property
from itertools import zip_longest
from posixpath import basename, dirname, join, splitext

from interlock.core.formats.file_tree import FileTree
from interlock.tools.drafts.preview.deployed_documents import list_named_documents
from interlock.tools.drafts.preview.files import DOCUMENT_SUFFIXES, HCL_SUFFIXES, ChangedFile
from interlock.tools.rendering.basis.model import Evaluation, Target
from interlock.tools.rendering.basis.unknowns import format_placeholders
from interlock.tools.rendering.evaluator import Evaluator
from interlock.tools.rendering.kubernetes.helm import HelmRelease
from interlock.tools.rendering.kubernetes.helmfile import HelmfileEnvironment

TERRAFORM_DEPLOYERS = ("terraform", "terragrunt")
_FILE_READ_PATTERN = re.compile(rb"file\w*\(|read_terragrunt_config|var_files|var-file")
_TOP_FILE_READ_PATTERN = re.compile(rb'\.Files(?!\.\w{1,8} "[\w-]{1,100}/)')
_POSITION_FIELDS = ("assignments", "override_lines", "config", "notes", "inline_text")


@dataclass(frozen=True)
class TargetPair:
    """A target before and after the change, or None where it does not exist. It can read `changed_paths`."""

    target: Target
    before: Target | None
    after: Target | None
    changed_paths: frozenset[str]


class ChangedEvaluator(Evaluator):
    """The tree of `base` after a change."""

    def __init__(self, base: Evaluator, changes: Sequence[ChangedFile]) -> None:
        super().__init__(
            {file.path: file.redacted_after for file in changes if file.redacted_after is not None}
        )
        self.base = base
        self._changed_paths = frozenset(file.path for file in changes)
        kept_files = {
            path: content for path, content in base.files.items() if path not in self._changed_paths
        }
        self.files = FileTree(dict(sorted({**kept_files, **self.files}.items())))
        self._has_same_paths = self.files.keys() == base.files.keys()
        self._paths_by_chart = self._map_changed_charts()
        self._old_targets: dict[object, list[Target]] = {}

    def list_affected_pairs(self, deadline: float) -> list[TargetPair]:
        """Pair the targets whose inputs differ. Parents are rendered until `deadline`."""
        if self._can_affect_kubernetes():
            self._old_targets = _group_by_identity(self.base.list_targets(deadline=deadline))
            new_targets = _group_by_identity(self.list_targets(deadline=deadline))
        else:
            self._old_targets = _group_by_identity(self.base.terraform_targets)
            new_targets = _group_by_identity(self.terraform_targets)
        pairs = []
        for identity in {**self._old_targets, **new_targets}:
            for before, after in zip_longest(
                self._old_targets.get(identity, ()), new_targets.get(identity, ())
            ):
                paths = self._find_changed_inputs(before) | self._find_changed_inputs(after)
                if paths or not _has_same_inputs(before, after):
                    pairs.append(TargetPair(after or before, before, after, paths))
        return pairs

    def evaluate_target(self, target: Target) -> Evaluation:
        if not self.is_evaluated(target) and self._has_same_paths and (twin := self._find_twin(target)):
            evaluation = self.base.evaluate_target(twin)
            has_generator = any(
                manifest.kind == "ApplicationSet" for manifest in evaluation.manifests.values()
            )
            if not has_generator and not any(map(self._find_changed_inputs, evaluation.children)):
                self._evaluations[target] = evaluation
        return super().evaluate_target(target)

    def render_target(self, target: Target) -> Evaluation:
        if twin := self._find_twin(target):
            return self.base.render_target(twin)
        return super().render_target(target)

    def _find_twin(self, target: Target) -> Target | None:
        """Return the target of the old tree that must give the same result."""
        if self._find_changed_inputs(target):
            return None
        candidates = self._old_targets.get(target.identity) or self.base.top_targets
        return next(
            (old for old in candidates if old.identity == target.identity and _has_same_inputs(old, target)),
            None,
        )

    def _can_affect_kubernetes(self) -> bool:
        if not all(path.endswith(HCL_SUFFIXES + DOCUMENT_SUFFIXES) for path in self._changed_paths):
            return True
        return any(self._changed_paths & target.paths for target in self.base.kubernetes_targets)

    def _find_changed_inputs(self, target: Target | None) -> frozenset[str]:
        if target is None:
            return frozenset()
        if isinstance(target, HelmfileEnvironment):  # its templates can read any file
            return self._changed_paths
        paths = self._changed_paths & target.paths
        if target.deployer in TERRAFORM_DEPLOYERS:
            paths = paths.union(list_named_documents(self.files, target, self._changed_paths))
            return paths | {path for path in self._changed_paths - paths if self._can_load_file(target, path)}
        for chart, chart_paths in self._paths_by_chart.items():
            if target.folder == chart or any(self._refers_to_chart(path, chart) for path in target.paths):
                paths |= chart_paths
        return frozenset(path for path in paths if not self._holds_other_values(target, path))

    def _holds_other_values(self, target: Target, path: str) -> bool:
        """Return whether a file in a chart's folder has values that this release does not get."""
        if (
            not isinstance(target, HelmRelease)
            or target.deployer not in ("helm", "argocd")
            or path in target.layers
        ):
            return False
        if dirname(path) != target.folder or not basename(path).startswith("values-"):
            return False
        if any(name.endswith(".tgz") for name in target.paths):
            return False
        # A library chart's helper runs with the files of the chart that includes it.
        has_dependencies = b"dependencies:" in self.files.get(join(dirname(path), "Chart.yaml"), b"")
        return not any(
            name in target.paths or (has_dependencies and basename(name).startswith("_"))
            for name in self._templates_reading_top_files
        )

    @cached_property
    def _templates_reading_top_files(self) -> list[str]:
        """The files that use Helm's `.Files` in any other way than with a literal subfolder."""
        return [path for path, content in self.files.items() if _TOP_FILE_READ_PATTERN.search(content)]

    def _can_load_file(self, target: Target, path: str) -> bool:
        """Return whether Terraform code reads files, and names this one or builds names that end like it."""
        if path.endswith((".tf", ".tofu", "terragrunt.hcl")):
            return False
        code = b"\n".join(self.files.get(name, b"") for name in target.paths)
        suffix = splitext(path)[1]
        spellings = (
            basename(path),
            f'}}{suffix}"',
            f'*{suffix}"',
            f'%s{suffix}"',
            f"{basename(dirname(path))}/${{",
        )
        return any(text.encode() in code for text in spellings) and bool(_FILE_READ_PATTERN.search(code))

    def _refers_to_chart(self, path: str, chart: str) -> bool:
        content = self.files.get(path, b"")
        return (b"file://" in content or b"HelmRelease" in content) and basename(chart).encode() in content

    def _map_changed_charts(self) -> dict[str, frozenset[str]]:
        """Return the changed files of each chart, with those of the charts that it depends on."""
        charts = {
            dirname(path) for path in (*self.files, *self._changed_paths) if path.endswith("Chart.yaml")
        }
        pending = [
            (chart, path)
            for chart in charts
            for path in self._changed_paths
            if path.startswith(join(chart, ""))
        ]
        paths_by_chart: dict[str, frozenset[str]] = {}
        while pending:
            chart, path = pending.pop()
            if path not in paths_by_chart.setdefault(chart, frozenset()):
                paths_by_chart[chart] |= {path}
                pending += [
                    (user, path) for user in charts if self._refers_to_chart(join(user, "Chart.yaml"), chart)
                ]
        return paths_by_chart


def _group_by_identity(targets: Sequence[Target]) -> dict[object, list[Target]]:
    groups: dict[object, list[Target]] = {}
    for target in targets:
        groups.setdefault(target.identity, []).append(target)
    return groups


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
