"""Lists the targets of a tree of files and evaluates them.

Nothing but the files is read: no cluster, cloud, state or network. To preview an edit, evaluate the tree before it
and the one that `apply_changes` gives, and pair the results by `Target.identity`. The results hold whatever the
files hold, so the files must be redacted if people will see them.
"""

from __future__ import annotations

import copy
import math
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from posixpath import join
from typing import TypeVar

from interlock.core.errors import BadInput, InterlockError, Unreachable
from interlock.core.formats.deployment_files import CHART_FILE_NAME
from interlock.core.formats.file_tree import Files, FileTree, ReadResults, is_in_folder
from interlock.core.formats.missing_paths import MissingPath
from interlock.core.progress import report_progress
from interlock.index.code.cache_file import CacheFolder
from interlock.tools.iac.rendering.ansible.discovery import find_ansible_targets
from interlock.tools.iac.rendering.basis.environments import (
    DEFAULT_ENVIRONMENT,
    find_environment_word,
    matches_environment,
)
from interlock.tools.iac.rendering.basis.model import Evaluation, Target, Unsupported
from interlock.tools.iac.rendering.basis.programs import use_result_cache
from interlock.tools.iac.rendering.basis.setup import DEFAULT_SETUP, EvaluationSetup, use_setup
from interlock.tools.iac.rendering.basis.unknowns import prepare_redacted_file
from interlock.tools.iac.rendering.kubernetes.discovery import find_kubernetes_targets
from interlock.tools.iac.rendering.kubernetes.gitops import add_gitops_children
from interlock.tools.iac.rendering.kubernetes.helm import HelmRelease
from interlock.tools.iac.rendering.kubernetes.kustomize import Overlay
from interlock.tools.iac.rendering.kubernetes.packed_charts import is_packed_chart, prepare_packed_files
from interlock.tools.iac.rendering.missing_inputs import select_missing_inputs
from interlock.tools.iac.rendering.terraform.roots import find_terraform_targets
from interlock.tools.iac.rendering.terraform.terragrunt import find_terragrunt_targets
from interlock.tools.sources.upstream.packages import PackageUnavailable

_MAX_DEPTH = 5
KeyT = TypeVar("KeyT")
ResultT = TypeVar("ResultT")
_Results = dict[KeyT, tuple[ResultT, ReadResults]]
_Finder = Callable[[Files], Sequence[Target]]


class Evaluator:
    """One tree of files, with the results computed so far. Creating it runs no program.

    A result is kept with what was read for it, which tells whether it holds after a change. `redact` is applied to a file when a target first reads it. Pass a `cache` only if the files are redacted,
    before or by `redact`. A target that can read one of `missing_paths` is incomplete.
    """

    def __init__(
        self,
        files: Files,
        *,
        redact: Callable[[str, bytes], bytes] | None = None,
        cache: CacheFolder | None = None,
        is_hidden: Callable[[str], bool] = lambda _path: False,
        missing_paths: Sequence[MissingPath] = (),
        setup: EvaluationSetup = DEFAULT_SETUP,
    ) -> None:
        def prepare_file(path: str, content: bytes) -> bytes:
            redacted = redact(path, content) if redact else content
            if is_packed_chart(path):
                return prepare_packed_files(path, redacted, content)
            return prepare_redacted_file(path, redacted, content)

        def is_left_out(path: str) -> bool:
            return is_hidden(path) or any(is_in_folder(path, missing.path) for missing in missing_paths)

        self.files = FileTree(files, prepare_file, is_left_out)
        self.missing_paths = missing_paths
        self.setup = setup
        self.is_excluded = is_hidden
        self._redact = redact
        self._submodule_folders: Sequence[str] = ()
        self._cache = cache
        self._discoveries: _Results[_Finder, Sequence[Target]] = {}
        self._renderings: _Results[str, Evaluation] = {}
        self._evaluations: _Results[str, Evaluation] = {}

    def apply_changes(self, changes: Mapping[str, bytes | None]) -> Evaluator:
        """Return the evaluator of the changed tree, with every result that the change cannot affect."""
        has_same_paths = self.files.has_same_paths_after(changes)
        other = copy.copy(self)
        other.files = self.files.replace_files(changes)

        def keep_valid_results[KeyT, ResultT](results: _Results[KeyT, ResultT]) -> _Results[KeyT, ResultT]:
            entries = list(results.items()) if has_same_paths else []
            return {key: entry for key, entry in entries if other.files.confirms_results(entry[1], changes)}

        other._discoveries = keep_valid_results(self._discoveries)
        other._renderings = keep_valid_results(self._renderings)
        evaluations = keep_valid_results(self._evaluations)
        other._evaluations = {key: evaluations[key] for key in evaluations.keys() & other._renderings.keys()}
        return other

    def copy_for_judging(self) -> Evaluator:
        """Return an evaluator that computes Terraform's sensitive values. Its results must not be shown."""
        other = copy.copy(self)
        other.setup = replace(self.setup, reveals_sensitive=True)
        other._renderings = {}
        other._evaluations = {}
        return other

    def add_submodules(
        self,
        texts: Files,
        *,
        folders: Sequence[str],
        missing_paths: Sequence[MissingPath],
        redact: Callable[[str, bytes], bytes],
    ) -> Evaluator:
        """Return the evaluator of the tree with the unredacted `texts` of the submodules in `folders`.

        A submodule is a library, so its own charts and roots are no targets.
        """
        if not folders:
            other = copy.copy(self)
            other.missing_paths = missing_paths
            other._evaluations = {}
            return other

        def is_in_submodule(path: str) -> bool:
            return any(is_in_folder(path, folder) for folder in folders)

        def redact_submodule_file(path: str, content: bytes) -> bytes:
            return redact(path, content) if is_in_submodule(path) else content

        other = Evaluator(
            dict(sorted({**texts, **self.files.unprepared_contents}.items())),
            redact=self._redact or redact_submodule_file,
            cache=self._cache,
            is_hidden=lambda path: self.is_excluded(path) or is_in_submodule(path),
            missing_paths=missing_paths,
            setup=self.setup,
        )
        other._submodule_folders = folders
        return other

    @property
    def terraform_targets(self) -> Sequence[Target]:
        return self._discover_targets(_find_roots_and_units)

    @property
    def kubernetes_targets(self) -> Sequence[Target]:
        return self._discover_targets(find_kubernetes_targets)

    @property
    def ansible_targets(self) -> Sequence[Target]:
        return self._discover_targets(find_ansible_targets)

    @property
    def top_targets(self) -> list[Target]:
        return [*self.terraform_targets, *self.kubernetes_targets, *self.ansible_targets]

    def list_targets(
        self,
        environments: Sequence[str] = (),
        deadline: float = math.inf,
        top_targets: Iterable[Target] | None = None,
    ) -> list[Target]:
        """Return the targets of some or all environments, with those that Argo CD, Flux or Helmfile deploy.

        Parents are rendered to find their children, until `deadline` on the monotonic clock. A folder that a
        parent deploys is listed only with that parent's settings. `top_targets` narrows where the search starts.
        """
        families: dict[Target, list[Target]] = {}
        users: dict[str | None, list[tuple[Target, Target]]] = {}

        def is_source_deployed(target: Target, source: str | None) -> bool:
            pairs = users.get(source, ()) if source is not None else ()
            other_users = [user for parent, user in pairs if parent.source != target.source]
            if isinstance(target, HelmRelease) and target.inputs:
                other_users = [user for user in other_users if not self.is_failed_guess(user)]
            return _is_covered_by(target, other_users)

        def is_deployed(target: Target) -> bool:
            if is_source_deployed(target, target.source):
                return True
            return target.deployer == "manifests" and all(
                is_source_deployed(target, path) for path in target.paths
            )

        for top_target in self.top_targets if top_targets is None else top_targets:
            if not is_deployed(top_target):
                families[top_target] = list(self._iter_family(top_target, environments, deadline, ()))
                for descendant in families[top_target][1:]:
                    for source in descendant.deployed_sources:
                        users.setdefault(source, []).append((top_target, descendant))
        targets = {
            (target.identity, target.paths, target.inline_text): target
            for top_target, family in families.items()
            if not is_deployed(top_target)
            for target in family
            if not environments or matches_environment(target.environment, environments)
        }
        return list(targets.values())

    def is_stand_in(self, target: Target, neighbours: Sequence[Target]) -> bool:
        """Return whether a chart with assumed values is one that a neighbour renders, or has as a subchart."""
        if target.deployer != "helm":
            return False
        chart_file = join(target.folder or "", CHART_FILE_NAME)
        overlays = (other for other in neighbours if isinstance(other, Overlay) and chart_file in other.paths)
        users = [
            overlay
            for overlay in overlays
            if chart_file not in overlay.chart_paths
            or any(
                manifest.path == chart_file for manifest in self.evaluate_target(overlay).manifests.values()
            )
        ]
        parent_charts = [
            other
            for other in neighbours
            if isinstance(other, HelmRelease) and other.folder != target.folder and chart_file in other.paths
        ]
        has_own_values = isinstance(target, HelmRelease) and bool(target.inputs)
        return _is_covered_by(target, users) or (bool(parent_charts) and not has_own_values)

    def is_failed_guess(self, target: Target | None) -> bool:
        return isinstance(target, HelmRelease) and target.is_failed_guess(self.files)

    def is_evaluated(self, target: Target) -> bool:
        return target.fingerprint in self._evaluations

    def get_rendering(self, target: Target) -> Evaluation | None:
        """Return the result of an evaluated target without regard to the missing paths."""
        entry = self._renderings.get(target.fingerprint)
        return entry[0] if entry else None

    def evaluate_target(self, target: Target) -> Evaluation:
        """Return the settings and objects of a target. A failure is a note of an incomplete result."""
        if target.fingerprint in self._evaluations:
            return self._evaluations[target.fingerprint][0]
        view = self.files.open_view()
        try:
            with use_result_cache(self._cache):
                if target.fingerprint not in self._renderings:
                    own_view = self.files.open_view()
                    with use_setup(self.setup) as packages:
                        rendering = replace(target.evaluate(own_view), packages=tuple(packages))
                    self._renderings[target.fingerprint] = (rendering, own_view.results)
                rendering = self._renderings[target.fingerprint][0]
                with use_setup(self.setup) as packages:
                    evaluation = (
                        add_gitops_children(view, target, rendering) if rendering.manifests else rendering
                    )
                evaluation = replace(evaluation, packages=(*rendering.packages, *packages))
        except Unreachable as error:  # a busy machine may succeed next time
            return Evaluation(
                notes=(f"not evaluated: {error.message}",), is_complete=False, failure=type(error)
            )
        except InterlockError as error:
            evaluation = Evaluation(
                notes=(f"not evaluated: {error.message}",),
                is_complete=False,
                error=error.message if isinstance(error, BadInput) else "",
                is_unsupported=isinstance(error, (Unsupported, PackageUnavailable)),
                failure=type(error),
            )
        except RecursionError:
            evaluation = Evaluation(notes=("not evaluated: it is nested too deeply",), is_complete=False)
        if missing_inputs := select_missing_inputs(view, target, self.missing_paths):
            missing_notes = (f"not read: {missing}" for missing in missing_inputs)
            evaluation = replace(evaluation, notes=(*evaluation.notes, *missing_notes), is_complete=False)
        notes = tuple(dict.fromkeys((*target.notes, *evaluation.notes)))
        entry = (replace(evaluation, notes=notes), view.results)
        return self._evaluations.setdefault(target.fingerprint, entry)[0]

    def _discover_targets(self, find_targets: _Finder) -> Sequence[Target]:
        if find_targets not in self._discoveries:
            view = self.files.open_view()
            with use_result_cache(self._cache), use_setup(self.setup):
                targets = [target for target in find_targets(view) if not self._is_in_submodule(target)]
                self._discoveries[find_targets] = (targets, view.results)
        return self._discoveries[find_targets][0]

    def _is_in_submodule(self, target: Target) -> bool:
        return any(
            target.paths and all(is_in_folder(path, folder) for path in target.paths)
            for folder in self._submodule_folders
        )

    def _iter_family(
        self, target: Target, environments: Sequence[str], deadline: float, ancestors: tuple[object, ...]
    ) -> Iterator[Target]:
        if target.identity in ancestors:
            return
        yield target
        if environments and not matches_environment(target.environment, [*environments, DEFAULT_ENVIRONMENT]):
            return
        if not target.can_have_children(self.files) or len(ancestors) >= _MAX_DEPTH:
            return
        if not self.is_evaluated(target):
            if time.monotonic() >= deadline:
                return
            report_progress(f"finding what is deployed: {len(self._evaluations)} units rendered")
        for child in self.evaluate_target(target).children:
            yield from self._iter_family(child, environments, deadline, (*ancestors, target.identity))


def _find_roots_and_units(files: Files) -> list[Target]:
    units = find_terragrunt_targets(files)
    folders = {folder for unit in units for folder in (unit.folder, unit.unit_folder, *unit.other_folders)}
    return [*units, *find_terraform_targets(files, folders)]


def _is_covered_by(target: Target, users: Sequence[Target]) -> bool:
    """Return whether the targets that deploy a target's source stand for it.

    A chart's values file for a usual environment stays a target until a user covers that environment.
    """
    if target.deployer in ("terraform", "terragrunt"):
        return False
    has_values_files = isinstance(target, HelmRelease) and bool(target.inputs)
    if target.deployer == "helm" and has_values_files and find_environment_word(target.environment):
        return any(matches_environment(user.environment, [target.environment]) for user in users)
    return bool(users)
