"""Loads an application of `apps/` and its scenarios. A scenario is one folder and runs in the namespace of that name."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Annotated

import yaml
from pydantic import AfterValidator, Field, JsonValue, model_validator

from interlock.core.strict_model import StrictModel

HERE = Path(__file__).parent
APPS, RECORDINGS = HERE / "apps", HERE / "recordings"


class LabError(Exception):
    """The lab cannot go on. The message names the fix."""


def _compilable(pattern: str) -> str:
    try:
        re.compile(pattern)
    except re.error as error:
        raise ValueError(f"{pattern!r} is no regular expression: {error}") from None
    return pattern


Pattern = Annotated[str, AfterValidator(_compilable)]


class Command(StrictModel):
    """A step of a fault: kubectl's arguments, run in the scenario's folder and namespace. `patch` becomes `--patch`."""

    kubectl: str
    patch: JsonValue = None


class HelmCommand(StrictModel):
    """A step of a fix: Helm's arguments, run in the scenario's namespace."""

    helm: str


class Edit(StrictModel):
    """A step of a fault: replace text in an object, as `kubectl edit` would."""

    edit: str
    old: str
    new: str


class Condition(StrictModel):
    """Holds when the output of a kubectl command matches `shows`."""

    kubectl: str
    shows: Pattern

    def holds(self, output: str) -> bool:
        """Whether the command's output meets the condition."""
        return re.search(self.shows, output) is not None


class SourceEdit(StrictModel):
    """How a release differs from `src/`, or a scenario's manifest from `manifests/`."""

    file: str
    old: str
    new: str


class Commit(StrictModel):
    """A change to the manifests of a scenario that Argo CD deploys."""

    message: str
    edits: tuple[SourceEdit, ...] = Field(min_length=1)


class Upgrade(StrictModel):
    """A `helm upgrade`: values that override the chart's, and edits that make a new version of the chart."""

    values: Mapping[str, JsonValue] = Field(default_factory=dict)
    edits: tuple[SourceEdit, ...] = ()


class DecidingFact(StrictModel):
    """The observation that separates the cause from its look-alikes. A text that states it matches all patterns.

    The patterns of a nested list must match in the same line. `examples` state the fact in other words, and
    `counterexamples` resemble it without stating it; the tests hold the patterns against both.
    """

    sentence: str
    patterns: tuple[Pattern | tuple[Pattern, ...], ...] = Field(min_length=1)
    examples: tuple[str, ...] = ()
    counterexamples: tuple[str, ...] = ()

    def list_missing_patterns(self, text: str) -> list[str]:
        """Return the patterns that no line of the text matches."""
        groups = [(pattern,) if isinstance(pattern, str) else pattern for pattern in self.patterns]
        lines = text.splitlines()
        return [
            " with ".join(group)
            for group in groups
            if not any(all(re.search(pattern, line, re.IGNORECASE) for pattern in group) for line in lines)
        ]


Step = Command | HelmCommand | Edit | Condition


class Scenario(StrictModel):
    """One namespace: what runs in it, what is done to it, and what a right answer says. Without `cause` it is healthy.

    `parts` names its manifests; `part` is the share of the data set that it belongs to. A condition among the steps
    is waited for. `routine` holds innocent changes that precede the fault.
    """

    name: str
    folder: Path
    truth: str
    parts: tuple[str, ...] = ()
    part: str = ""
    source: str = ""
    service: str = ""
    neighbours: tuple[str, ...] = ()
    manifest_edits: tuple[SourceEdit, ...] = ()
    releases: Mapping[str, tuple[SourceEdit, ...]] = Field(default_factory=dict)
    routine: tuple[Step, ...] = ()
    fault: tuple[Step, ...] = ()
    deciding_fact: DecidingFact | None = None
    set_in: tuple[Condition, ...] = ()
    questions: tuple[str, ...] = Field(min_length=1)
    cause: tuple[Pattern, ...] = ()
    symptom: Pattern = ""
    marks: tuple[Pattern, ...] = ()
    recording: str = ""
    gitops: bool = False
    routine_commit: Commit | None = None
    fault_commit: Commit | None = None
    helm: bool = False
    helm_values: Mapping[str, JsonValue] = Field(default_factory=dict)
    fault_upgrade: Upgrade | None = None
    alert: bool = False
    undoable: bool = False
    recovered: tuple[Condition, ...] = ()
    reference_fix: tuple[Step, ...] = ()
    reference_commit: Commit | None = None
    useless_change: str = ""

    @property
    def git_parts(self) -> list[str]:
        """The manifests that Argo CD deploys. `access` holds a Secret, and stays out of Git."""
        return [part for part in self.parts if self.gitops and part != "access"]

    @property
    def chart_parts(self) -> list[str]:
        """The manifests that Helm installs. `access` holds a Secret, and stays out of the chart."""
        return [part for part in self.parts if self.helm and part != "access"]

    @model_validator(mode="after")
    def _complete(self) -> Scenario:
        has_fault = bool(self.fault or self.fault_commit or self.fault_upgrade)
        if self.helm and self.gitops:
            raise ValueError("choose helm or gitops")
        if not self.helm and (self.helm_values or self.fault_upgrade):
            raise ValueError("helm_values and fault_upgrade need helm: true")
        if self.alert and (self.helm or self.gitops):
            raise ValueError("an alert's fault must be repeatable: leave out helm and gitops")
        if not self.gitops and (self.routine_commit or self.fault_commit or self.reference_commit):
            raise ValueError("a commit needs gitops: true")
        if self.recovered and not (self.reference_fix or self.reference_commit):
            raise ValueError("recovered needs reference_fix or reference_commit")
        if has_fault and not self.set_in:
            raise ValueError("a fault needs set_in")
        if self.cause and not (has_fault and self.symptom):
            raise ValueError("a cause needs a fault and a symptom")
        return self


class Releases(StrictModel):
    """The application's own images: `src/` as /app on top of the image `base`, once for each tag."""

    name: str
    base: str
    tags: Mapping[str, tuple[SourceEdit, ...]]


class Visitors(StrictModel):
    """The Job that sends requests to each namespace that has `part`. Faults wait until `served` holds there."""

    part: str
    image: str
    command: tuple[str, ...]
    served: Condition
    namespace: str = "visitors"


class LivePart(StrictModel):
    """How a part that is never recorded differs from its application.

    `shared_edits` and `shared_routine` are added to those of the shared scenario.
    """

    shared: str
    visitors: Visitors
    healthy_seconds: int
    faulty_seconds: int
    shared_edits: tuple[SourceEdit, ...] = ()
    shared_routine: tuple[Step, ...] = ()


class AppSpec(StrictModel):
    """The content of `app.yaml`."""

    recording: str
    images: tuple[str, ...]
    releases: Releases
    shared: str
    addresses: Mapping[str, str]
    stages: tuple[tuple[str, ...], ...]
    unready_parts: tuple[str, ...] = ()
    visitors: Visitors
    healthy_seconds: int = 0
    faulty_seconds: int = 300
    false_statements: tuple[Pattern, ...] = ()
    live_parts: Mapping[str, LivePart] = Field(default_factory=dict)


@dataclass(frozen=True)
class App:
    """An application and all its scenarios, by name."""

    folder: Path
    spec: AppSpec
    scenarios: Mapping[str, Scenario]

    def select(self, names: Sequence[str]) -> list[Scenario]:
        """Return the named scenarios, or all when none is named."""
        if unknown := [name for name in names if name not in self.scenarios]:
            raise LabError(f"no scenario is called {unknown[0]}: choose from {', '.join(self.scenarios)}")
        return [self.scenarios[name] for name in dict.fromkeys(names or self.scenarios)]

    def list_parts(self) -> list[str]:
        """Return the parts that the scenarios are split into; most applications have none."""
        return sorted({scenario.part for scenario in self.scenarios.values() if scenario.part})

    def select_part(self, part: str) -> list[Scenario]:
        """Return the scenarios of one part of the data set."""
        if part not in self.list_parts():
            choice = (
                f"choose from {', '.join(self.list_parts())}" if self.list_parts() else "leave out --part"
            )
            raise LabError(f"{self.folder.name} has no part called {part}: {choice}")
        return [scenario for scenario in self.scenarios.values() if scenario.part == part]

    def configure_for(self, scenarios: Sequence[Scenario]) -> App:
        """Return the application with the shared namespace, visitors and times that the scenarios need."""
        parts = {scenario.part for scenario in scenarios}
        if not parts & self.spec.live_parts.keys():
            return self
        if len(parts) > 1:
            raise LabError("a live part has a shared namespace of its own: run it without other parts")
        live_part = self.spec.live_parts[parts.pop()]
        overrides = {name: value for name, value in live_part if name in AppSpec.model_fields}
        shared = self.scenarios[live_part.shared]
        additions = {
            "manifest_edits": shared.manifest_edits + live_part.shared_edits,
            "routine": shared.routine + live_part.shared_routine,
        }
        all_scenarios = {**self.scenarios, shared.name: shared.model_copy(update=additions)}
        return replace(self, spec=self.spec.model_copy(update=overrides), scenarios=all_scenarios)

    def collect_releases(self) -> dict[str, tuple[SourceEdit, ...]]:
        """Return the source edits of every image tag, those of single scenarios included."""
        releases = dict(self.spec.releases.tags)
        for scenario in self.scenarios.values():
            if duplicates := releases.keys() & scenario.releases.keys():
                raise LabError(
                    f"{scenario.name}: release {min(duplicates)} exists already: choose another tag"
                )
            releases.update(scenario.releases)
        return releases

    def manifest(self, scenario: Scenario, part: str, namespaces: Sequence[str] = ()) -> str:
        """Return a part's YAML, from the scenario's folder if it has one, with its edits and placeholders applied.

        `@TENANTS@` is the scenario's name; in the shared namespace it is all of `namespaces`. The edits of
        the shared scenario apply to every scenario.
        """
        own = scenario.folder / f"{part}.yaml"
        text = (own if own.exists() else self.folder / "manifests" / own.name).read_text(encoding="utf-8")
        is_shared = scenario.name == self.spec.shared
        shared_edits = () if is_shared else self.scenarios[self.spec.shared].manifest_edits
        for edit in (*shared_edits, *scenario.manifest_edits):
            if edit.file != own.name:
                continue
            if edit.old not in text:
                raise LabError(f"{edit.file} does not hold {edit.old!r}: correct the edit in {scenario.name}")
            text = text.replace(edit.old, edit.new, 1)
        tenants = namespaces if is_shared else [scenario.name]
        text = text.replace("@TENANTS@", ",".join(tenants)).replace("@SERVICE@", scenario.service)
        for key, service in self.spec.addresses.items():
            address = service if service in scenario.parts else f"{service}.{self.spec.shared}"
            text = text.replace(f"@{key}@", address)
        return text

    def false_statements(self, scenario: Scenario) -> list[str]:
        """Return the patterns that are false of a scenario: the application's, other faults' marks, foreign objects."""
        others = {mark for other in self.scenarios.values() for mark in other.marks} - set(scenario.marks)
        foreign = "|".join(name for name in self.scenarios if name not in (scenario.name, self.spec.shared))
        foreign_object = rf"\(({foreign})\)|(?<![\w/-])({foreign})/\w"  # api (orders), or Pod orders/api-1
        return [*self.spec.false_statements, *sorted(others), foreign_object]

    def recording(self, scenario: Scenario) -> Path:
        """Return the recording that holds a scenario."""
        if scenario.part:
            return RECORDINGS / f"real-{self.folder.name}-{scenario.part}.tar.xz"
        return RECORDINGS / (scenario.recording or self.spec.recording)


def app_names() -> list[str]:
    """Return the names of the applications."""
    return sorted(path.parent.name for path in APPS.glob("*/app.yaml"))


def load_app(name: str) -> App:
    """Load an application and check that each part of its scenarios is in a stage."""
    if name not in app_names():
        raise LabError(f"no application is called {name}: choose from {', '.join(app_names())}")
    folder = APPS / name
    spec = AppSpec.model_validate(_read(folder / "app.yaml"))
    scenarios = [
        Scenario.model_validate({"name": path.parent.name, "folder": path.parent, **_read(path)})
        for path in sorted(folder.glob("scenarios/**/scenario.yaml"))
    ]
    for scenario in scenarios:
        if unstaged := set(scenario.parts).difference(*spec.stages):
            raise LabError(f"{scenario.name}: add {', '.join(sorted(unstaged))} to the stages of app.yaml")
    return App(folder, spec, {scenario.name: scenario for scenario in scenarios})


def _read(path: Path) -> dict[str, JsonValue]:
    return dict(yaml.load(path.read_text(encoding="utf-8"), yaml.CSafeLoader))
