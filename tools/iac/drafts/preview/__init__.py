"""Computes what a change to a repository does to each environment.

Renderers get only redacted files, in a sandbox without network or credentials. What could not be evaluated is
a gap, and never counts as unchanged.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from itertools import takewhile
from typing import TYPE_CHECKING

from interlock.core.assessment.model import ChangeFinding
from interlock.core.cancellation import map_in_threads
from interlock.core.drafts.preview import (
    ChangePreview,
    FileDiff,
    LabelChange,
    UnitEffect,
    UsedPackage,
    describe_secret_file,
)
from interlock.core.formats.file_tree import Files
from interlock.core.formats.missing_paths import MissingPath
from interlock.core.progress import report_progress
from interlock.index.chunks import RedactText
from interlock.index.code.cache_file import CacheFolder
from interlock.tools.iac.drafts.editing.files import ChangedFile, extract_file_text
from interlock.tools.iac.drafts.preview.deployed_pairs import DeployedPairFinder
from interlock.tools.iac.drafts.preview.differences import compare_expressions
from interlock.tools.iac.drafts.preview.generated_applications import iter_application_set_units
from interlock.tools.iac.drafts.preview.inert_files import iter_provider_effects
from interlock.tools.iac.drafts.preview.loose_manifests import list_loose_units
from interlock.tools.iac.drafts.preview.secret_fields import find_secret_fields
from interlock.tools.iac.drafts.preview.submodules import FetchedSubmodules
from interlock.tools.iac.drafts.preview.targets import TERRAFORM_DEPLOYERS, ChangedTree, TargetPair
from interlock.tools.iac.drafts.preview.terraform import TerraformChecker
from interlock.tools.iac.drafts.preview.terraform_pruning import complete_unit, is_pruned, prune_pairs
from interlock.tools.iac.drafts.preview.terraform_releases import list_release_pairs
from interlock.tools.iac.drafts.preview.units import (
    LATE_NOTE,
    UnitComparison,
    build_late_unit,
    compare_unit,
    drop_self_deployed_twins,
)
from interlock.tools.iac.drafts.preview.warnings import (
    iter_address_warnings,
    iter_environment_warnings,
    iter_error_warnings,
    iter_gaps,
    iter_no_effect_warnings,
    iter_possible_syntax_faults,
    needs_no_rendering,
)
from interlock.tools.iac.rendering.basis.model import Certainty, Target
from interlock.tools.iac.rendering.basis.setup import DEFAULT_SETUP, EvaluationSetup, use_setup
from interlock.tools.iac.rendering.basis.text_results import share_text_results
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.kubernetes.helm import HelmRelease
from interlock.tools.iac.rendering.kubernetes.helmfile_templates import collect_template_reads
from interlock.tools.iac.rendering.kubernetes.kustomize import Overlay
from interlock.tools.iac.rendering.kubernetes.secret_files import iter_secret_source_paths
from interlock.tools.iac.rendering.terraform.named_files import is_path_spelled
from interlock.tools.iac.terraform.loaded_workspace import Permit
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces

if TYPE_CHECKING:
    from interlock.tools.iac.terraform.team_plans import TeamPlans

_MAX_DRAFT_DIFFERENCES = 40
_MAX_REVIEW_DIFFERENCES = 200
"""Those of one unit. A draft's must fit on a card."""
_BATCH_PAIRS = 12
RENDERING_THREADS = 3
"""Two programs run at a time, while the third thread prepares or reads."""


class TreeComparison:
    """A tree before and after a change.

    `units` has the evaluations of the targets that it can affect, and the changed manifests that none renders.
    """

    @share_text_results()
    def __init__(
        self,
        base: Evaluator,
        changes: Sequence[ChangedFile],
        redact: RedactText,
        seconds: float | None = None,
        new_texts: Mapping[str, bytes | None] | None = None,
        old_submodules: Sequence[MissingPath] | None = None,
        *,
        is_review: bool = False,
    ) -> None:
        """`new_texts` are the changed files for an evaluator that redacts them itself. `seconds` replaces
        the time limit of the settings.

        `old_submodules` have the pins before the change, if it can move them. Only a review tells guesses apart,
        and skips the Terraform modules that the change cannot reach.
        """
        self._submodules = FetchedSubmodules(base, old_submodules, redact)
        base = self._submodules.base
        self._redact = redact
        self.other_findings: Sequence[ChangeFinding] = ()
        self.max_seconds = base.setup.settings.max_seconds if seconds is None else seconds
        self._deadline = time.monotonic() + self.max_seconds
        self.is_late = False
        """Whether the time limit has ended some of the work."""
        texts = new_texts or {file.path: file.redacted_after for file in changes}
        self._tree = ChangedTree(base, {**self._submodules.new_texts, **texts}, self._deadline)
        if is_review:
            self._tree.rate_pairs()
        read_paths = {path for pair in self._tree.pairs for path in pair.changed_paths} - texts.keys()
        changes = [*changes, *self._submodules.list_changes(read_paths)]
        self.changes: Sequence[ChangedFile] = changes
        self.is_listing_complete = self._has_time()
        code_differences = {
            file.path: compare_expressions(file.path, base.files, self._tree.head.files)
            for file in changes
            if file.path.endswith((".tf", ".tofu", ".hcl"))
        }
        self._target_units: list[UnitComparison] = []
        pruned_pairs = prune_pairs(self._tree, self._tree.pairs if is_review else ())
        pairs = list(takewhile(lambda _: self._has_time(), pruned_pairs))
        pairs += self._tree.pairs[len(pairs) :]
        finder = DeployedPairFinder(self._tree, self._deadline)
        batch_end = 1  # the first pair redacts and fetches what the others share
        for number, pair in enumerate(pairs, 1):
            report_progress(f"comparing unit {number} of {len(pairs)}")
            if number > batch_end:
                batch = pairs[batch_end : batch_end + _BATCH_PAIRS]
                batch_end += len(batch)
                self._render_pairs(batch)
            is_evaluated = (
                pair.before
                and pair.after
                and base.is_evaluated(pair.before)
                and self._tree.head.is_evaluated(pair.after)
            )
            if not is_evaluated and not self._has_time():
                self._target_units.append(build_late_unit(pair))
                continue
            own_paths = pair.changed_paths & pair.target.paths.union(pair.before.paths if pair.before else ())
            code = [difference for path in sorted(own_paths) for difference in code_differences.get(path, ())]
            deployed = finder.follow_pair(pair)
            unit = compare_unit(self._tree, pair, code, deployed.subjects)
            if is_pruned(pair):
                unit = complete_unit(self._tree, unit, code) if self._has_time() else build_late_unit(pair)
            self._target_units.append(unit)
            child_pairs = (*deployed.pairs, *list_release_pairs(self._tree, unit))
            pairs += [replace(child, certainty=pair.certainty) for child in child_pairs]
        self._target_units = drop_self_deployed_twins(self._target_units)
        with use_setup(self._tree.head.setup):
            self._loose_units = list_loose_units(self._tree, changes, self._target_units)
        self._target_units += iter_application_set_units(self._tree, [*pairs, *self._tree.unchanged_pairs])
        self.units = [*self._target_units, *self._loose_units]
        self.is_late |= finder.is_late

    @property
    def tree(self) -> ChangedTree:
        return self._tree

    @property
    def old_files(self) -> Files:
        """The redacted tree before the change."""
        return self._tree.base.files

    @property
    def new_files(self) -> Files:
        """The redacted tree after the change."""
        return self._tree.head.files

    @classmethod
    def from_trees(
        cls,
        before: Files,
        after: Files,
        redact: RedactText,
        cache: CacheFolder | None = None,
        is_hidden: Callable[[str], bool] = lambda _path: False,
        missing_paths: Sequence[MissingPath] = (),
        setup: EvaluationSetup = DEFAULT_SETUP,
        old_submodules: Sequence[MissingPath] | None = None,
        *,
        is_review: bool = False,
    ) -> TreeComparison:
        """Compare two trees of unredacted files. Only the files that an affected target reads are redacted.

        The `cache` must be that of this redactor.
        """

        def redact_text(_path: str, text: bytes) -> bytes:
            def compute_text() -> bytes:
                return redact(text.decode()).encode()

            return cache.read_or_compute((b"redacted", text), compute_text) if cache else compute_text()

        changes = [
            ChangedFile.from_contents(path, before.get(path), after.get(path), redact)
            for path in sorted({*before, *after})
            if before.get(path) != after.get(path)
        ]
        texts = {path: extract_file_text(path, before[path]) for path in sorted(before)}
        readable_texts = {path: text for path, text in texts.items() if text is not None}
        new_texts = {file.path: extract_file_text(file.path, file.after) for file in changes}
        unreadable_paths = texts.keys() - readable_texts
        unreadable_paths.update(path for path, text in new_texts.items() if text is None and path in after)
        return cls(
            Evaluator(
                readable_texts,
                redact=redact_text,
                cache=cache,
                is_hidden=lambda path: path in unreadable_paths or is_hidden(path),
                missing_paths=missing_paths,
                setup=setup,
            ),
            changes,
            redact,
            new_texts=new_texts,
            old_submodules=old_submodules,
            is_review=is_review,
        )

    def build_preview(
        self,
        environments: Sequence[str] | None = None,
        workspaces: Workspaces | None = None,
        permit: Permit = lambda _name: None,
        *,
        accepts_inert_edits: bool = False,
        is_code_only: bool = False,
        team_plans: TeamPlans | None = None,
    ) -> ChangePreview:
        """Check Terraform's roots and return the preview.

        `environments` are those that the person named; with None, no environment causes a warning. `permit`
        is asked before the state of a workspace is read. With `accepts_inert_edits`, an edit that deploys
        nothing is no gap, and new code that cannot be evaluated here is a gap instead of an error. Drafts keep
        both, because the first raises their number of approvers and the second refuses them. With `is_code_only`,
        code that needs providers or modules is not validated. Only a review passes `team_plans`.
        """
        for unit in self._target_units if accepts_inert_edits else ():
            if unit.error and unit.after.is_unsupported:
                unit.gap = f"not evaluated: {unit.error}"
                unit.error = ""
        checker = TerraformChecker(
            self._tree,
            self.changes,
            workspaces or Workspaces(TerraformSettings.model_validate({})),
            permit,
            self._redact,
            is_code_only=is_code_only,
            team_plans=team_plans,
            has_time=self._has_time,
        )
        limit = _MAX_REVIEW_DIFFERENCES if accepts_inert_edits else _MAX_DRAFT_DIFFERENCES
        changed_units = [unit for unit in self._target_units if unit.differences or unit.gap]
        effects = [self._build_effect(unit, checker, limit) for unit in changed_units]
        effects += checker.check_other_states(self._target_units)
        unread_files = self._list_unread_data_files() if accepts_inert_edits else []
        self.other_findings = [*checker.other_findings, *iter_possible_syntax_faults(unread_files)]
        unread_paths = {file.path for file in unread_files}
        read_files = [file for file in self.changes if file.path not in unread_paths]
        known_units = [unit for unit in self._target_units if unit.certainty != "guessed"]
        warnings = [*iter_error_warnings(read_files, known_units), *checker.warnings]
        if environments is not None:
            warnings += iter_environment_warnings(self.changes, self._target_units, environments)
        secret_paths = {*iter_secret_source_paths(self.old_files), *iter_secret_source_paths(self.new_files)}
        open_files = [file for file in self.changes if file.path not in secret_paths]
        warnings += iter_no_effect_warnings(open_files, self._target_units)
        warnings += iter_address_warnings(open_files)
        files = open_files
        if accepts_inert_edits:
            files = [file for file in files if not needs_no_rendering(file, self._target_units)]
            with use_setup(self._tree.head.setup):
                effects += iter_provider_effects(self.changes)
        failed_parents = list(self._tree.iter_failed_parents())
        gaps = list(iter_gaps(files, self._target_units, failed_parents, is_review=accepts_inert_edits))
        if not self.is_listing_complete:
            gaps.insert(0, f"other environments may change too: {LATE_NOTE}")
        gaps += [describe_secret_file(file.path) for file in self.changes if file.path in secret_paths]
        read_paths = collect_template_reads(self.new_files, self._tree.changed_paths)
        gaps += [f"{path}: a Helmfile template reads it with readFile" for path in sorted(read_paths)]
        gaps += self._submodules.iter_gaps(self._tree.head)
        diffs = [
            FileDiff(path=file.path, operation=file.operation, diff="")
            if file.path in secret_paths
            else file.build_diff()
            for file in self.changes
        ]
        return ChangePreview(
            files=(*self._submodules.iter_pin_diffs(), *diffs),
            effects=tuple(effect for effect in effects if effect.differences or effect.terraform),
            warnings=tuple(
                warning.model_copy(update={"text": self._redact(warning.text)})
                for warning in dict.fromkeys(warnings)
            ),
            gaps=tuple(map(self._redact, gaps)),
            packages=self._list_used_packages(),
        )

    def rate_read(self, unit: UnitComparison, path: str) -> Certainty:
        """Trace a file that Terraform may open by a computed name: evaluate the unit again without its change."""
        target = unit.pair.after
        if (
            target is None
            or target.deployer not in TERRAFORM_DEPLOYERS
            or is_path_spelled(self.new_files, target, path)
        ):
            return "traced"
        if unit.pair.before and is_path_spelled(self.old_files, unit.pair.before, path):
            return "traced"
        if not self._has_time():
            return "guessed"
        old_text = self._tree.base.files.unprepared_contents.get(path)
        trial = self._tree.head.apply_changes({path: old_text}).evaluate_target(target)
        has_result = trial.is_complete or trial.error
        return "traced" if has_result and trial != self._tree.head.evaluate_target(target) else "guessed"

    def _list_unread_data_files(self) -> list[ChangedFile]:
        read_paths = {path for unit in self.units for path in unit.pair.changed_paths}
        data_files = (file for file in self.changes if file.path.endswith((".yaml", ".yml", ".json")))
        return [file for file in data_files if file.path not in read_paths]

    def _list_used_packages(self) -> tuple[UsedPackage, ...]:
        packages = {
            (package.address, package.version, package.digest)
            for unit in self._target_units
            for package in (*unit.before.packages, *unit.after.packages)
        }
        packages.update(
            (package.address, package.version, package.digest) for package in self._submodules.packages
        )
        return tuple(
            UsedPackage(address=self._redact(address), version=self._redact(version), digest=digest)
            for address, version, digest in sorted(packages)
        )

    def _render_pairs(self, pairs: Sequence[TargetPair]) -> None:
        """Evaluate charts, overlays and roots side by side, because most of their time passes in other programs."""

        def render_side(side: tuple[Evaluator, Target | None]) -> None:
            evaluator, target = side
            if target and self._has_time():
                evaluator.evaluate_target(target)

        slow_pairs = [
            pair
            for pair in pairs
            if isinstance(pair.target, HelmRelease | Overlay) or pair.target.deployer in TERRAFORM_DEPLOYERS
        ]
        if len(slow_pairs) > 1:
            # The old sides come first, so that the new ones find what they share in the cache.
            sides = [(self._tree.base, pair.before) for pair in slow_pairs]
            sides += [(self._tree.head, pair.after) for pair in slow_pairs]
            map_in_threads(render_side, sides, RENDERING_THREADS)

    def _has_time(self) -> bool:
        """Ask only before work that is then left out."""
        if time.monotonic() >= self._deadline:
            self.is_late = True
        return not self.is_late

    def _build_effect(self, unit: UnitComparison, checker: TerraformChecker, limit: int) -> UnitEffect:
        pair = unit.pair
        check = checker.check_unit(unit) if pair.target.deployer in TERRAFORM_DEPLOYERS else None
        unit.terraform = check
        differences = list(map(find_secret_fields(unit).hide_values, unit.differences))
        differences.sort(key=lambda difference: difference.is_side_effect)
        return UnitEffect(
            environment=pair.target.environment,
            unit=pair.target.unit,
            deployer=pair.target.deployer,
            folder=pair.target.folder or "",
            differences=tuple(differences[:limit]),
            omitted_count=len(differences[limit:]),
            terraform=check,
            label_changes=LabelChange.from_differences(differences),
        )
