"""Lists the environments of a tree of files and evaluates them.

Nothing but the files is read: no cluster, cloud, state or network. To preview an edit, evaluate the tree
before and after it, and pair the results by `Target.identity`. The results hold whatever the files hold, so
pass redacted files if people will see them.
"""

from __future__ import annotations

import math
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from interlock.core.errors import BadInput, InterlockError, Unreachable
from interlock.core.formats.file_tree import Files, FileTree
from interlock.tools.rendering.ansible.discovery import find_ansible_targets
from interlock.tools.rendering.basis.environments import (
    DEFAULT_ENVIRONMENT,
    find_environment_word,
    matches_environment,
)
from interlock.tools.rendering.basis.model import Evaluation, Target
from interlock.tools.rendering.basis.unknowns import prepare_redacted_file
from interlock.tools.rendering.kubernetes.discovery import find_kubernetes_targets
from interlock.tools.rendering.kubernetes.gitops import add_gitops_children
from interlock.tools.rendering.terraform.roots import find_terraform_targets
from interlock.tools.rendering.terraform.terragrunt import find_terragrunt_targets

_MAX_DEPTH = 5


class Evaluator:
    """One tree of files, with the results computed so far. Creating it runs no program."""

    def __init__(self, files: Files) -> None:
        self.files: Files = FileTree(files, prepare_redacted_file)
        self._evaluations: dict[Target, Evaluation] = {}
        self._renderings: dict[Target, Evaluation] = {}

    @cached_property
    def terraform_targets(self) -> list[Target]:
        units = find_terragrunt_targets(self.files)
        return [*units, *find_terraform_targets(self.files, {unit.folder for unit in units})]

    @cached_property
    def kubernetes_targets(self) -> list[Target]:
        return find_kubernetes_targets(self.files)

    @cached_property
    def ansible_targets(self) -> list[Target]:
        return find_ansible_targets(self.files)

    @property
    def top_targets(self) -> list[Target]:
        return [*self.terraform_targets, *self.kubernetes_targets, *self.ansible_targets]

    def list_targets(self, environments: Sequence[str] = (), deadline: float = math.inf) -> list[Target]:
        """Return the targets of some or all environments, with those that Argo CD, Flux or Helmfile deploy.

        Parents are rendered to find their children, until `deadline` on the monotonic clock. A folder that a
        parent deploys is listed only with that parent's settings.
        """
        families: dict[Target, list[Target]] = {}
        for top_target in self.top_targets:
            if not any(
                _is_deployed_by(top_target, family) for family in families.values() if len(family) > 1
            ):
                family = list(self._iter_family(top_target, environments, deadline, ()))
                if len(family) > 1:
                    families = {
                        top: members for top, members in families.items() if not _is_deployed_by(top, family)
                    }
                families[top_target] = family
        targets = {
            (target.identity, target.paths, target.inline_text): target
            for family in families.values()
            for target in family
            if not environments or matches_environment(target.environment, environments)
        }
        return list(targets.values())

    def is_evaluated(self, target: Target) -> bool:
        return target in self._evaluations

    def evaluate_target(self, target: Target) -> Evaluation:
        """Return the settings and objects of a target. A failure is a note of an incomplete result."""
        if target in self._evaluations:
            return self._evaluations[target]
        try:
            evaluation = add_gitops_children(self.files, target, self.render_target(target))
        except Unreachable as error:  # a busy machine may succeed next time
            return Evaluation(notes=(f"not evaluated: {error.message}",), is_complete=False)
        except InterlockError as error:
            evaluation = Evaluation(
                notes=(f"not evaluated: {error.message}",),
                is_complete=False,
                error=error.message if isinstance(error, BadInput) else "",
            )
        except RecursionError:
            evaluation = Evaluation(notes=("not evaluated: it is nested too deeply",), is_complete=False)
        notes = tuple(dict.fromkeys((*target.notes, *evaluation.notes)))
        return self._evaluations.setdefault(target, replace(evaluation, notes=notes))

    def render_target(self, target: Target) -> Evaluation:
        """Return a target's own result, without what its objects deploy. Raises InterlockError."""
        if target not in self._renderings:
            self._renderings[target] = target.evaluate(self.files)
        return self._renderings[target]

    def _iter_family(
        self, target: Target, environments: Sequence[str], deadline: float, ancestors: tuple[object, ...]
    ) -> Iterator[Target]:
        if target.identity in ancestors:
            return
        yield target
        if environments and not matches_environment(target.environment, [*environments, DEFAULT_ENVIRONMENT]):
            return
        if self.is_evaluated(target) or (
            time.monotonic() < deadline and target.can_have_children(self.files)
        ):
            for child in self.evaluate_target(target).children if len(ancestors) < _MAX_DEPTH else ():
                yield from self._iter_family(child, environments, deadline, (*ancestors, target.identity))


def _is_deployed_by(target: Target, family: Sequence[Target]) -> bool:
    """Return whether a parent's descendants stand for a target.

    A chart's values file for a usual environment stays a target until a descendant covers that environment.
    """
    parent, *descendants = family
    if target.folder in (None, parent.folder) or target.deployer in ("terraform", "terragrunt"):
        return False
    users = [descendant for descendant in descendants if descendant.folder == target.folder]
    if target.deployer == "helm" and find_environment_word(target.environment):
        return any(matches_environment(user.environment, [target.environment]) for user in users)
    return bool(users)


def list_environments(files: Files) -> list[str]:
    return sorted({target.environment for target in Evaluator(files).list_targets()})


def evaluate_environment(files: Files, environment: str) -> dict[Target, Evaluation]:
    """Evaluate every target of one environment."""
    evaluator = Evaluator(files)
    targets = (
        target for target in evaluator.list_targets([environment]) if target.environment == environment
    )
    return {target: evaluator.evaluate_target(target) for target in targets}
