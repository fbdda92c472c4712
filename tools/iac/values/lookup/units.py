"""Selects the units that a question concerns, evaluates them, and lines up their settings by environment."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import count
from posixpath import join

from pydantic import JsonValue

from interlock.core.cancellation import map_in_threads
from interlock.core.formats.deployment_files import CHART_FILE_NAME
from interlock.core.formats.mappings import group_items
from interlock.core.progress import report_progress
from interlock.core.redaction.terraform_code import is_secret_argument
from interlock.tools.iac.rendering.basis.environments import remove_environment
from interlock.tools.iac.rendering.basis.layers import get_leaf_name
from interlock.tools.iac.rendering.basis.model import Evaluation, FailedTarget, Setting, Target
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED, build_placeholder
from interlock.tools.iac.rendering.deployments import Deployments
from interlock.tools.iac.rendering.kubernetes.helm import HelmRelease
from interlock.tools.iac.rendering.kubernetes.remote_files import RemotePath
from interlock.tools.iac.rendering.kubernetes.remote_folders import RemoteFolder
from interlock.tools.iac.repositories.trees import Tree
from interlock.tools.iac.values.lookup.terraform_pruning import prune_roots
from interlock.tools.iac.values.lookup.words import Words

_Rows = dict[tuple[str, str], dict[str, Setting]]
"""The setting in each environment, by subject and key."""
_NAME_KEY_PATTERN = re.compile(r"name|identifier|bucket|(?!resource_group)\w+_name|name_prefix")
_ARGUMENT_PATTERN = re.compile(r"(?<![^.])(?P<type>\w++)\.[\w-]++(?:\[[^\]]*+\])? (?P<name>\w++)")
_WORKERS = 3
_WHOLLY_UNKNOWN = (COMPUTED, build_placeholder("input"))
"""Such a value can be a map whose entries other environments have under longer keys."""


@dataclass(eq=False)
class Unit:
    """One unit of a repository with its target in each environment.

    `is_deployed` is false if all its targets are guessed.
    """

    tree: Tree
    deployer: str
    name: str
    is_deployed: bool
    targets: dict[str, Target] = field(default_factory=dict)
    evaluations: dict[str, Evaluation] = field(default_factory=dict)
    subject_environments: dict[str, set[str]] = field(default_factory=dict)

    @property
    def deployer_label(self) -> str:
        return self.deployer if self.is_deployed else f"{self.deployer}, if this is deployed"

    @property
    def label(self) -> str:
        return f"{self.tree.name} {self.name} ({self.deployer_label})"


@dataclass(frozen=True)
class Comparison:
    """One setting of a unit in each environment that has it."""

    unit: Unit
    subject: str
    key: str
    settings: dict[str, Setting]

    def is_absent(self, environment: str) -> bool:
        """Return whether the setting is known not to be set."""
        if environment in self.settings or any(
            setting.value in _WHOLLY_UNKNOWN for setting in self.settings.values()
        ):
            return False
        return not self.unit.evaluations[environment].can_hide_setting(self.subject, self.key)


def list_units(tree: Tree, environments: Sequence[str], deadline: float) -> list[Unit]:
    evaluator = tree.evaluator
    targets = evaluator.list_targets(environments, deadline)
    deployments = Deployments(evaluator, targets)
    # Today's files of such a folder would pass for the values of the environment that deploys another version.
    remote_folders = {target.remote_folder for target in targets} - {""}
    targets = [
        target
        for target in targets
        if target.folder not in remote_folders or deployments.rate_target(target) != "guessed"
    ]
    units: dict[tuple[str, str], Unit] = {}
    namesakes = group_items(targets, lambda target: target.identity)
    for target in targets:
        unit = units.setdefault(
            (target.deployer, target.unit), Unit(tree, target.deployer, target.unit, is_deployed=False)
        )
        unit.is_deployed |= deployments.rate_target(target) != "guessed"
        environment = _name_place(target, namesakes[target.identity])
        if environment in unit.targets:
            environment += f" ({len(unit.targets) + 1})"
        unit.targets[environment] = target
    return list(units.values())


def _name_place(target: Target, namesakes: Sequence[Target]) -> str:
    """Return the environment, with the first name of a cluster, folder or file that tells it from its namesakes."""

    def list_names(candidate: Target) -> list[str]:
        places = (*candidate.places, candidate.folder or "", *sorted(candidate.paths), candidate.namespace)
        return [name for place in places for name in place.split("/") if name]

    if len(namesakes) == 1:
        return target.environment
    own_names = list_names(target)
    other_names = [set(list_names(other)) for other in namesakes if other is not target]
    names = []
    while other_names and (name := _find_unshared_name(own_names, other_names)):
        names.append(name)
        other_names = [others for others in other_names if name in others]
    return "/".join([target.environment, *names])


def _find_unshared_name(own_names: Sequence[str], other_names: Sequence[set[str]]) -> str:
    return next((name for name in own_names if any(name not in others for others in other_names)), "")


def drop_stand_ins(units: Sequence[Unit]) -> list[Unit]:
    """Leave out the charts with assumed values that another of the units renders with its real ones."""
    for unit in units:
        if unit.deployer == "helm":
            neighbours = [
                target for other in units if other.tree is unit.tree for target in other.targets.values()
            ]
            is_stand_in = unit.tree.evaluator.is_stand_in
            unit.targets = {
                name: target for name, target in unit.targets.items() if not is_stand_in(target, neighbours)
            }
    return [unit for unit in units if unit.targets]


def can_unit_match(unit: Unit, setting: Words, where: Words) -> bool:
    """Return whether the words occur in a unit's inputs. It saves the evaluation of most units."""
    evaluator = unit.tree.evaluator
    targets = unit.targets.values()
    if any(target.can_have_children(evaluator.files) for target in targets):  # it is evaluated already
        return True
    paths = {path for target in targets for path in target.paths}
    contents = [evaluator.files.get(path, b"") for path in paths]
    contents += [f"{unit.label} {target.folder} {target.inline_text}".encode() for target in targets]
    has_unread_inputs = any(map(_has_unread_inputs, targets))
    has_unread_inputs |= any(can_fetch_defaults(unit.tree, target) for target in targets)
    return where.matches_files(contents) and (has_unread_inputs or setting.matches_files(contents))


def _has_unread_inputs(target: Target) -> bool:
    """Return whether the team's own settings may lie in files that only an evaluation reads, or names as missing."""
    if isinstance(target, HelmRelease):
        return bool(target.remote_folder) or any(isinstance(entry, RemotePath) for entry in target.inputs)
    return isinstance(target, FailedTarget | RemoteFolder)


def can_fetch_defaults(tree: Tree, target: Target) -> bool:
    """Return whether a package may give the target settings that no file of the repository names."""
    chart = tree.evaluator.files.get(join(target.folder or "", CHART_FILE_NAME), b"")
    return tree.evaluator.setup.has_prefixes and (target.is_remote or b"repository:" in chart)


def evaluate_units(units: Sequence[Unit], deadline: float, setting: Words | None = None) -> None:
    """Fill in the evaluations, at least of the names that match `setting`. No program starts after the deadline."""

    @cache
    def select_targets(unit: Unit) -> Mapping[str, Target]:
        return prune_roots(unit.tree.evaluator.files, unit.targets, setting) if setting else unit.targets

    jobs = [(unit, environment) for unit in units for environment in unit.targets]
    job_numbers = count(1)

    def evaluate_in_time(job: tuple[Unit, str]) -> Evaluation:
        report_progress(f"evaluating unit {next(job_numbers)} of {len(jobs)}")
        unit, environment = job
        target = select_targets(unit)[environment]
        if time.monotonic() < deadline or unit.tree.evaluator.is_evaluated(target):
            return unit.tree.evaluator.evaluate_target(target)
        return Evaluation(
            notes=("not evaluated in time; ask again to go on, or narrow the question",), is_complete=False
        )

    for (unit, environment), evaluation in zip(
        jobs, map_in_threads(evaluate_in_time, jobs, _WORKERS), strict=True
    ):
        settings = tuple(map(_hide_stored_secret, evaluation.settings))
        unit.evaluations[environment] = replace(evaluation, settings=settings)


def _hide_stored_secret(setting: Setting) -> Setting:
    """The redactor hides the literals of a stored secret, but not what the code computes."""
    argument = _ARGUMENT_PATTERN.search(f"{setting.subject} {setting.key}")
    is_secret = argument and is_secret_argument(argument["type"], argument["name"])
    return (
        replace(setting, value=build_placeholder("sensitive")) if is_secret and setting.is_known else setting
    )


def iter_comparisons(unit: Unit, setting: Words, where: Words) -> Iterator[Comparison]:
    """Yield the settings that have the words in their key, or in the name of a value that they are made from."""
    rows: _Rows = {}
    for environment, evaluation in unit.evaluations.items():
        subjects = _map_neutral_subjects(evaluation, environment)
        for subject in subjects.values():
            unit.subject_environments.setdefault(subject, set()).add(environment)
        for value in evaluation.settings:
            rows.setdefault((subjects[value.subject], value.key), {})[environment] = value
    resource_names = _map_resource_names(rows)
    place = " ".join([unit.label, *(target.folder or "" for target in unit.targets.values())])
    for (subject, key), settings in rows.items():
        winners = [value.assignments[-1] for value in settings.values() if value.assignments]
        names = {key, *(line.key for winner in winners for line in (winner, *winner.inputs))}
        if subject in ("var", "local") or subject.startswith("output."):
            names.add(f"{subject}.{key}")
        is_entry_name = (
            key.endswith("].name") and not get_leaf_name(key[: -len(".name")]).rstrip("]").isdigit()
        )
        if (
            not is_entry_name
            and any(map(setting.matches_text, names))
            and where.matches_text(f"{place} {subject} {key} {_join_resource_names(resource_names, subject)}")
        ):
            yield Comparison(
                unit, subject, key, settings | _collect_nested_settings(unit, rows, subject, key)
            )


def _map_resource_names(rows: _Rows) -> dict[str, str]:
    """Return the names that each Terraform resource or module call is given, in all environments."""
    names: dict[str, str] = {}
    for (subject, key), settings in rows.items():
        if "." in subject and " " not in subject and _NAME_KEY_PATTERN.fullmatch(key):
            values = (str(setting.value) for setting in settings.values() if setting.is_known)
            names[subject] = " ".join([names.get(subject, ""), *values])
    return names


def _join_resource_names(names: Mapping[str, str], subject: str) -> str:
    """What is inside a module also goes by the name that the module's call passes."""
    ends = [index for index, character in enumerate(f"{subject}.") if character == "."]
    return " ".join(names.get(subject[:end], "") for end in ends)


def _collect_nested_settings(unit: Unit, rows: _Rows, subject: str, key: str) -> dict[str, Setting]:
    """Return the entries below a key, for the environments in which it is no single value."""
    settings = rows[subject, key]
    if len(settings) == len(unit.evaluations) or not any(
        setting.value is None or isinstance(setting.value, list | dict) for setting in settings.values()
    ):
        return {}
    entries: dict[str, dict[str, JsonValue]] = {}
    for (other_subject, other_key), other_settings in rows.items():
        if other_subject == subject and other_key.startswith((f"{key}[", f"{key}.")):
            for environment in other_settings.keys() - settings.keys():
                entry_key = other_key.removeprefix(key).removeprefix(".")
                entries.setdefault(environment, {})[entry_key] = other_settings[environment].value
    return {environment: Setting(subject, key, value) for environment, value in entries.items()}


def _map_neutral_subjects(evaluation: Evaluation, environment: str) -> dict[str, str]:
    """Remove the environment from the names of objects, unless that makes two of them equal."""
    subjects = {value.subject: value.subject for value in evaluation.settings}
    taken_names = set(subjects)
    for subject in evaluation.manifests:
        name = remove_environment(subject, environment)
        if name not in taken_names:
            taken_names.add(name)
            subjects[subject] = name
    return subjects
