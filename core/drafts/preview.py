"""Defines what a change to a repository does. Code computes it from redacted files; no model writes it."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Literal

from pydantic import Field

from interlock.core.assessment.model import ChangeAssessment, ChangeFinding
from interlock.core.assessment.terraform import iter_verdict_findings
from interlock.core.drafts.effect_groups import EffectGroup, merge_effect_groups
from interlock.core.drafts.model import FileOperation
from interlock.core.strict_model import StrictModel
from interlock.core.text.wording import format_count

NOT_A_PLAN = "not a plan: replacements unknown"
_VERSION_LABEL_PATTERN = re.compile(
    r"metadata\.labels\.(?:helm\.sh/|app\.kubernetes\.io/)?(?:chart|version)$"
)
_MIN_FOLDED_OBJECTS = 2
_LINE_NUMBER_PATTERN = re.compile(r" \(line \d{1,9}(?: of (.{1,500}))?\)$")
WarningKind = Literal[
    "invalid", "unnamed-environment", "unchanged-environment", "no-effect", "replacement", "addresses"
]


class FileDiff(StrictModel):
    """A file's unified diff, from its first `@@` line."""

    path: str
    operation: FileOperation
    diff: str


class AddressChange(StrictModel):
    """Who is added to or removed from a file. Only people who may read the repository see it, and no model."""

    summary: str
    file: FileDiff


class Difference(StrictModel):
    """A field of a rendered object, or a Terraform argument. None means that it is absent.

    An empty `key` stands for the whole subject, which is added or removed.
    """

    subject: str
    key: str
    before: str | None = None
    after: str | None = None

    def drop_line_number(self) -> Difference:
        """Return the difference without its line in a long text, which moves from one environment to the next."""
        key = _LINE_NUMBER_PATTERN.sub(lambda match: f" (in {match[1] or 'part'})", self.key)
        return self if key == self.key else self.model_copy(update={"key": key})

    @property
    def field_change(self) -> tuple[str, str | None, str | None]:
        """What equal differences of several subjects have in common."""
        return self.key, self.before, self.after

    @property
    def is_version_label(self) -> bool:
        """Whether it changes a label that a chart's upgrade changes on all of its objects."""
        return bool(self.before and self.after and _VERSION_LABEL_PATTERN.search(self.key))

    @property
    def is_side_effect(self) -> bool:
        """Whether it only follows from another difference, as a checksum or a version label does."""
        return self.is_version_label or "metadata.annotations.checksum/" in self.key

    def format_line(self) -> str:
        if not self.key:
            return f"{self.subject}: {'added' if self.before is None else 'removed'}"
        return f"{self.subject} {self.key}: {self.before or '(not set)'} → {self.after or '(not set)'}"


class LabelChange(StrictModel):
    """A version label that changes in the same way on several objects."""

    key: str
    before: str | None
    after: str | None
    object_count: int

    @classmethod
    def from_differences(cls, differences: Iterable[Difference]) -> tuple[LabelChange, ...]:
        counts = Counter(difference.field_change for difference in differences if difference.is_version_label)
        return tuple(
            cls(key=key, before=before, after=after, object_count=count)
            for (key, before, after), count in counts.items()
            if count >= _MIN_FOLDED_OBJECTS
        )

    def format_line(self) -> str:
        return f"{self.key} of {format_count(self.object_count, 'object')}: {self.before} → {self.after}"


class TerraformCheck(StrictModel):
    """The outcome of `terraform validate` and of the reviewed plan. It holds no value from the state."""

    is_valid: bool | None = None
    """None if `validate` could not run."""
    verdict: str = ""
    """The verdict of the plan's review, or '' if there is no plan."""
    actions: dict[str, str] = Field(default_factory=dict)
    """The planned action by resource address."""
    notes: tuple[str, ...] = ()
    findings: tuple[ChangeFinding, ...] = Field(default=(), exclude=True)
    """The harms of the plan. They are stored and shown as a part of the assessment."""
    origins: tuple[str, ...] = Field(default=(), exclude_if=lambda origins: not origins)
    """Who made each of the team's own plans, and when."""
    team_problems: tuple[str, ...] = Field(default=(), exclude_if=lambda problems: not problems)
    """Why the team's plan of a state is missing, unread or refused."""
    states: dict[str, bool] = Field(default_factory=dict, exclude_if=lambda states: not states)
    """Whether each workspace was planned. It is empty where `verdict` says that of the only one."""

    @property
    def is_planned(self) -> bool:
        return bool(self.verdict) and all(self.states.values())

    def iter_lines(self) -> Iterator[str]:
        if self.is_valid is not None:
            yield f"terraform validate: {'valid' if self.is_valid else 'not valid'}"
        remark = "" if self.origins else ", not refreshed"
        yield f"review of the plan{remark}: {self._describe_verdict()}" if self.verdict else NOT_A_PLAN
        yield from self.origins
        yield from (f"plan: {action} {address}" for address, action in self.actions.items())
        yield from self.notes

    def _describe_verdict(self) -> str:
        """The plan's rules can pass a replacement that the review of the change does not."""
        verbs = {verb for action in self.actions.values() for verb in action.split(", ")}
        if self.verdict == "pass" and verbs & {"replace", "delete"}:
            return "it replaces or deletes resources; its rules found nothing else"
        return self.verdict


class UnitEffect(StrictModel):
    """What differs for one release, overlay or root module in one environment."""

    environment: str
    unit: str
    deployer: str
    folder: str = ""
    differences: tuple[Difference, ...] = ()
    omitted_count: int = 0
    terraform: TerraformCheck | None = None
    label_changes: tuple[LabelChange, ...] = Field(default=(), exclude_if=lambda changes: not changes)
    """They sum up some of the differences, listed or omitted."""

    @property
    def unlisted_count(self) -> int:
        """The number of omitted differences that `label_changes` do not cover."""
        shown_count = len(self._list_unfolded_differences())
        shown_count += sum(change.object_count for change in self.label_changes)
        return len(self.differences) + self.omitted_count - shown_count

    def drop_line_numbers(self) -> UnitEffect:
        """Keep the numbers if two changed places would read the same without them."""
        differences = tuple(difference.drop_line_number() for difference in self.differences)
        return (
            self.model_copy(update={"differences": differences})
            if len(set(differences)) == len(differences)
            else self
        )

    def _list_unfolded_differences(self) -> list[Difference]:
        folded_changes = {(change.key, change.before, change.after) for change in self.label_changes}
        return [entry for entry in self.differences if entry.field_change not in folded_changes]

    def iter_lines(self) -> Iterator[str]:
        yield from (difference.format_line() for difference in self._list_unfolded_differences())
        yield from (change.format_line() for change in self.label_changes)
        if self.unlisted_count:
            yield f"{self.unlisted_count} more differences"
        if self.terraform:
            yield from self.terraform.iter_lines()


class PreviewWarning(StrictModel):
    """A likely mistake. `invalid` means that the change breaks a file, a rendering or the validation."""

    kind: WarningKind
    text: str
    environment: str = ""


class UsedPackage(StrictModel):
    """A chart, module or Git base from outside the repository, with which a preview was rendered."""

    address: str
    version: str
    digest: str

    def format_line(self) -> str:
        return " ".join(filter(None, (self.address, self.version, f"({self.digest})")))


class ChangePreview(StrictModel):
    """The file diffs and their effects. `gaps` say what was not previewed."""

    files: tuple[FileDiff, ...] = ()
    effects: tuple[UnitEffect, ...] = ()
    warnings: tuple[PreviewWarning, ...] = ()
    gaps: tuple[str, ...] = ()
    assessment: ChangeAssessment | None = Field(
        default=None, exclude_if=lambda assessment: assessment is None
    )
    """What the files alone show about the change. Only the approvals side sets it."""
    related: tuple[str, ...] = Field(default=(), exclude_if=lambda lines: not lines)
    """Unchanged fields that bear on the change. Only the approvals side sets them."""
    packages: tuple[UsedPackage, ...] = Field(default=(), exclude_if=lambda packages: not packages)

    @property
    def environments(self) -> list[str]:
        return sorted({effect.environment for effect in self.effects})

    @property
    def warning_texts(self) -> list[str]:
        """Each text once, because the warnings of several environments can share one."""
        return list(dict.fromkeys(warning.text for warning in self.warnings))

    @property
    def is_valid(self) -> bool:
        return all(warning.kind != "invalid" for warning in self.warnings)

    @property
    def is_complete(self) -> bool:
        """Whether everything was rendered, and every Terraform change was planned."""
        checks = [effect.terraform for effect in self.effects if effect.terraform]
        return not self.gaps and all(check.is_planned for check in checks)

    def complete_assessment(self) -> ChangeAssessment:
        """Return the assessment, with a harm for each plan whose verdict no finding explains."""
        assessment = self.assessment or ChangeAssessment()
        levels = {(finding.environment, finding.level) for finding in assessment.findings}
        levels |= {(environment, "review") for environment, level in levels if level == "stop"}
        for effect in self.effects:
            check = effect.terraform
            if check and (effect.environment, check.verdict) not in levels:
                findings = iter_verdict_findings(check.verdict, check.actions, effect.environment)
                assessment += ChangeAssessment.from_findings(findings)
        return assessment

    def is_secret_file(self, path: str) -> bool:
        return describe_secret_file(path) in self.gaps

    def group_effects(self) -> list[tuple[str, tuple[str, ...]]]:
        """Return a heading and the lines of each effect. Places with equal lines share an entry."""
        effect_counts = Counter(effect.unit for effect in self.effects)
        effects = (
            effect.drop_line_numbers() if effect_counts[effect.unit] > 1 else effect
            for effect in self.effects
        )
        groups = (
            EffectGroup((effect.environment,), (effect.unit,), effect.deployer, tuple(effect.iter_lines()))
            for effect in effects
        )
        named_groups = map(self._name_single_folders, merge_effect_groups(groups))
        return [(group.heading, group.lines) for group in named_groups]

    def _name_single_folders(self, group: EffectGroup) -> EffectGroup:
        """Replace each unit such as `overlays/*` with its folder, if the group has only one for it."""
        names = []
        for unit in group.units:
            folders = {
                effect.folder
                for effect in self.effects
                if effect.unit == unit and effect.environment in group.environments
            }
            folder = folders.pop() if len(folders) == 1 else ""
            names.append(folder if folder and fnmatchcase(folder, unit) else unit)
        return replace(group, units=tuple(names))

    def iter_remarks(self, invalid_label: str = "warning") -> Iterator[str]:
        invalid_texts = {warning.text for warning in self.warnings if warning.kind == "invalid"}
        for text in self.warning_texts:
            label = invalid_label if text in invalid_texts else "warning"
            yield f"{label}: {text}"
        yield from (f"not previewed: {gap}" for gap in self.gaps)

    def iter_effect_lines(self, invalid_label: str = "warning") -> Iterator[str]:
        """Yield everything but the file diffs as plain text."""
        yield from self.iter_remarks(invalid_label)
        for heading, lines in self.group_effects():
            yield heading
            yield from (f"  {line}" for line in lines)


def describe_secret_file(path: str) -> str:
    """Return the gap that each changed file of a `secretGenerator` has."""
    return f"{path}: it changes a file that a Secret is made from, whose stored values are left out"
