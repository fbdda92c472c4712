"""Loads an application of `apps/` and its scenarios. A scenario is one folder and runs in the namespace of that name."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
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


class Scenario(StrictModel):
    """One namespace: what runs in it, what is done to it, and what a right answer says. Without `cause` it is healthy."""

    name: str
    folder: Path
    truth: str
    parts: tuple[str, ...] = ()
    fault: tuple[Command | Edit, ...] = ()
    set_in: tuple[Condition, ...] = ()
    questions: tuple[str, ...] = Field(min_length=1)
    cause: tuple[Pattern, ...] = ()
    symptom: Pattern = ""
    marks: tuple[Pattern, ...] = ()
    recording: str = ""

    @model_validator(mode="after")
    def _complete(self) -> Scenario:
        if self.fault and not self.set_in:
            raise ValueError("a fault needs set_in")
        if self.cause and not (self.fault and self.symptom):
            raise ValueError("a cause needs a fault and a symptom")
        return self


class SourceEdit(StrictModel):
    """How a release differs from `src/`."""

    file: str
    old: str
    new: str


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


class AppSpec(StrictModel):
    """The content of `app.yaml`."""

    recording: str
    images: tuple[str, ...]
    releases: Releases
    shared: str
    addresses: Mapping[str, str]
    stages: tuple[tuple[str, ...], ...]
    visitors: Visitors
    false_statements: tuple[Pattern, ...] = ()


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

    def manifest(self, scenario: Scenario, part: str) -> str:
        """Return a part's YAML, from the scenario's folder if it has one, with each `@ADDRESS@` filled in."""
        own = scenario.folder / f"{part}.yaml"
        text = (own if own.exists() else self.folder / "manifests" / own.name).read_text(encoding="utf-8")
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
        for path in sorted(folder.glob("scenarios/*/scenario.yaml"))
    ]
    for scenario in scenarios:
        if unstaged := set(scenario.parts).difference(*spec.stages):
            raise LabError(f"{scenario.name}: add {', '.join(sorted(unstaged))} to the stages of app.yaml")
    return App(folder, spec, {scenario.name: scenario for scenario in scenarios})


def _read(path: Path) -> dict[str, JsonValue]:
    return dict(yaml.safe_load(path.read_text(encoding="utf-8")))
