"""Finds what the changed objects of a unit deploy, where the listing of targets does not show it.

A Flux HelmRelease becomes a unit here, once a change reaches it, its source or its values. So the charts of the
other releases are never fetched.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from posixpath import commonpath

from interlock.core.errors import BadInput
from interlock.tools.iac.drafts.preview.targets import ChangedTree, TargetPair, has_same_inputs
from interlock.tools.iac.drafts.preview.unrendered_sources import may_share_cluster
from interlock.tools.iac.rendering.basis.environments import DEFAULT_ENVIRONMENT
from interlock.tools.iac.rendering.basis.manifests import Manifest
from interlock.tools.iac.rendering.basis.model import Evaluation, Target
from interlock.tools.iac.rendering.basis.setup import use_setup
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.kubernetes.deployment import DeployingObject
from interlock.tools.iac.rendering.kubernetes.flux import build_helm_release
from interlock.tools.iac.rendering.kubernetes.flux_sources import (
    RELEASE_GROUP,
    SOURCE_GROUP,
    Reference,
    find_neighbour,
    map_naming_files,
)
from interlock.tools.iac.rendering.kubernetes.gitops import map_deploying_objects
from interlock.tools.iac.rendering.kubernetes.helm import HelmRelease
from interlock.tools.iac.rendering.kubernetes.remote_folders import RemoteFolder


@dataclass
class DeployedPairs:
    """Further pairs to compare. They show what the objects named in `subjects` deploy."""

    pairs: list[TargetPair] = field(default_factory=list)
    subjects: set[str] = field(default_factory=set)


class _Side:
    """The tree before or after the change."""

    def __init__(self, evaluator: Evaluator) -> None:
        self.evaluator = evaluator
        self._objects: dict[str, dict[str, DeployingObject]] = {}

    @cached_property
    def targets(self) -> list[Target]:
        return self.evaluator.list_targets(deadline=0, top_targets=self.evaluator.kubernetes_targets)

    @cached_property
    def _naming_files(self) -> dict[tuple[str, str], set[str]]:
        return map_naming_files(self.evaluator.files)

    def evaluate_target(self, target: Target | None) -> Evaluation:
        return self.evaluator.evaluate_target(target) if target else Evaluation()

    def map_objects(self, target: Target | None) -> dict[str, DeployingObject]:
        if target is None:
            return {}
        if target.fingerprint not in self._objects:
            self._objects[target.fingerprint] = map_deploying_objects(target, self.evaluate_target(target))
        return self._objects[target.fingerprint]

    def list_naming_targets(self, kind: str, name: str, origin: Target) -> list[Target]:
        """Return the targets that may hold such an object in the cluster of `origin`, the nearest first."""

        def measure_closeness(target: Target) -> tuple[bool, int]:
            common_folder = commonpath([target.folder or "", origin.folder or ""])
            return target.environment == origin.environment, len(common_folder)

        paths = self._naming_files.get((kind, name))
        if not paths:
            return []
        targets = (target for target in self.targets if target.paths & paths)
        targets = (target for target in targets if may_share_cluster(origin, target))
        return sorted(targets, key=measure_closeness, reverse=True)

    def build_release(
        self, parent: Target | None, subject: str, origin: Target | None
    ) -> tuple[HelmRelease | None, list[Manifest]]:
        """Return a release of `parent` and the objects that it uses. Those of `origin` come before any others."""
        owner = self.map_objects(parent).get(subject)
        used_objects: list[Manifest] = []
        if parent is None or owner is None:
            return None, []

        def iter_holders(reference: Reference) -> Iterator[Target | None]:
            yield from (parent, origin)
            yield from self.list_naming_targets(reference.kind, reference.name, parent)

        def find_object(reference: Reference) -> DeployingObject | None:
            for holder in iter_holders(reference):
                if neighbour := find_neighbour(self.map_objects(holder).values(), reference):
                    used_objects.append(neighbour.manifest)
                    return neighbour
            return None

        with use_setup(self.evaluator.setup):
            release = build_helm_release(self.evaluator.files, owner, find_object)
        environment = parent.environment
        if origin and environment == DEFAULT_ENVIRONMENT:
            environment = origin.environment
        return replace(release, unit=f"release {owner.manifest.name}", environment=environment), used_objects


class DeployedPairFinder:
    """Returns each pair once. Nothing more is evaluated after `deadline`, and the sources then stay gaps."""

    def __init__(self, tree: ChangedTree, deadline: float) -> None:
        self._tree = tree
        self._deadline = deadline
        self.is_late = False
        self._base = _Side(tree.base)
        self._head = _Side(tree.head)
        self._known_pairs = {_identify_pair(pair.before, pair.after) for pair in tree.pairs}

    def follow_pair(self, pair: TargetPair) -> DeployedPairs:
        before = self._base.evaluate_target(pair.before)
        after = self._head.evaluate_target(pair.after)
        deployed = DeployedPairs()
        if not (before.manifests or before.is_complete) or not (after.manifests or after.is_complete):
            return deployed
        if not pair.target.can_have_children(self._tree.head.files if pair.after else self._tree.base.files):
            self._add_children(pair, before, after, deployed)
        for subject, manifest in {**before.manifests, **after.manifests}.items():
            is_one_sided = subject not in before.manifests or subject not in after.manifests
            if is_one_sided and not (before.is_complete and after.is_complete):
                continue
            if manifest.api_group == RELEASE_GROUP:
                self._add_release(pair, pair, subject, deployed)
            is_changed = is_one_sided or before.manifests[subject].document != manifest.document
            if is_changed and (manifest.api_group == SOURCE_GROUP or manifest.kind == "ConfigMap"):
                self._add_users(pair, subject, manifest, deployed)
        return deployed

    def _add_children(
        self, pair: TargetPair, before: Evaluation, after: Evaluation, deployed: DeployedPairs
    ) -> None:
        """A fetched chart or base can hold Applications, which no file of the repository shows."""
        old_children = {child.identity: child for child in before.children}
        new_children = {child.identity: child for child in after.children}
        for identity in {**old_children, **new_children}:
            old_child = old_children.get(identity)
            new_child = new_children.get(identity)
            if not has_same_inputs(old_child, new_child):
                self._add_pair(old_child, new_child, pair, deployed)

    def _add_users(
        self, origin: TargetPair, subject: str, manifest: Manifest, deployed: DeployedPairs
    ) -> None:
        """Add the releases of any target that use a changed source or ConfigMap."""
        reference = Reference(manifest.kind, manifest.name, manifest.namespace)
        releases: list[HelmRelease] = []
        for parent in self._iter_possible_users(origin, manifest):
            if time.monotonic() >= self._deadline:
                self.is_late = True
                return
            objects = self._base.map_objects(parent.before) | self._head.map_objects(parent.after)
            for name, owner in objects.items():
                if owner.manifest.api_group == RELEASE_GROUP:
                    releases += self._add_release(parent, origin, name, deployed, reference)
        targets = (target for pair in self._tree.pairs for target in (pair.before, pair.after))
        folders = [
            target
            for target in targets
            if isinstance(target, RemoteFolder) and target.source_name == str(reference)
        ]
        users = [*releases, *folders]
        # A list of charts deploys nothing by itself. Any other source may have a user that is not known here.
        if (users or manifest.kind == "HelmRepository") and all(user.is_remote for user in users):
            deployed.subjects.add(subject)

    def _iter_possible_users(self, origin: TargetPair, manifest: Manifest) -> Iterator[TargetPair]:
        yield origin
        names = {manifest.name}
        for holder in self._head.list_naming_targets("HelmChart", manifest.name, origin.target):
            charts = self._head.evaluate_target(holder).manifests.values()
            names.update(chart.name for chart in charts if chart.kind == "HelmChart")
        new_targets = dict.fromkeys(
            target
            for name in sorted(names)
            for target in self._head.list_naming_targets("HelmRelease", name, origin.target)
        )
        for target in new_targets:
            old_targets = (other for other in self._base.targets if other.identity == target.identity)
            counterparts = (other for other in old_targets if other.folder == target.folder)
            if (old_target := next(counterparts, None)) and target.fingerprint != origin.target.fingerprint:
                yield TargetPair(target, old_target, target, origin.changed_paths)

    def _add_release(
        self,
        parent: TargetPair,
        origin: TargetPair,
        subject: str,
        deployed: DeployedPairs,
        used_object: Reference | None = None,
    ) -> Sequence[HelmRelease]:
        """Add a release of `parent` if its inputs differ. Return its versions if it uses `used_object`."""
        evaluations = (self._base.evaluate_target(parent.before), self._head.evaluate_target(parent.after))
        holders = [evaluation for evaluation in evaluations if subject in evaluation.manifests]
        if all(subject in evaluation.followed_subjects for evaluation in holders):
            return ()  # its parent has rendered it
        if used_object is None and not self._may_differ(subject, holders):
            return ()
        try:
            before, old_objects = self._base.build_release(parent.before, subject, origin.before)
            after, new_objects = self._head.build_release(parent.after, subject, origin.after)
        except BadInput:  # the gap of its parent stays
            return ()
        if used_object and not any(map(used_object.matches_object, (*old_objects, *new_objects))):
            return ()
        versions = [release for release in (before, after) if release]
        if all(release.folder is None and release.chart is None for release in versions):
            return versions
        has_changed_files = any(release.paths & self._tree.changed_paths for release in versions)
        is_changed = has_changed_files or not has_same_inputs(before, after)
        if is_changed:
            self._add_pair(before, after, origin, deployed)
        if is_changed or not any(release.unknown_inputs for release in versions):
            deployed.subjects.add(subject)
        return versions

    def _may_differ(self, subject: str, holders: Sequence[Evaluation]) -> bool:
        documents = [evaluation.manifests[subject].document for evaluation in holders]
        if len(documents) == 1 or documents[0] != documents[1]:
            return True
        chart_kind = holders[0].manifests[subject].get_string("spec", "chart", "spec", "sourceRef", "kind")
        return chart_kind == "GitRepository"

    def _add_pair(
        self, before: Target | None, after: Target | None, origin: TargetPair, deployed: DeployedPairs
    ) -> None:
        target = after or before
        if target and _identify_pair(before, after) not in self._known_pairs:
            self._known_pairs.add(_identify_pair(before, after))
            deployed.pairs.append(TargetPair(target, before, after, origin.changed_paths))


def _identify_pair(before: Target | None, after: Target | None) -> tuple[str, str]:
    return before.fingerprint if before else "", after.fingerprint if after else ""
