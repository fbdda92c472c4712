"""Defines what a change to a repository does. Code computes it from redacted files; no model writes it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal

from pydantic import Field

from interlock.core.assessment.model import ChangeAssessment, ChangeFinding
from interlock.core.assessment.terraform import iter_verdict_findings
from interlock.core.drafts.model import FileOperation
from interlock.core.strict_model import StrictModel

NOT_A_PLAN = "not a plan: replacements unknown"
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

    def format_line(self) -> str:
        if not self.key:
            return f"{self.subject}: {'added' if self.before is None else 'removed'}"
        return f"{self.subject} {self.key}: {self.before or '(not set)'} → {self.after or '(not set)'}"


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

    def iter_lines(self) -> Iterator[str]:
        if self.is_valid is not None:
            yield f"terraform validate: {'valid' if self.is_valid else 'not valid'}"
        yield f"review of the plan, not refreshed: {self.verdict}" if self.verdict else NOT_A_PLAN
        yield from (f"plan: {action} {address}" for address, action in self.actions.items())
        yield from self.notes


class UnitEffect(StrictModel):
    """What differs for one release, overlay or root module in one environment."""

    environment: str
    unit: str
    deployer: str
    folder: str = ""
    differences: tuple[Difference, ...] = ()
    omitted_count: int = 0
    terraform: TerraformCheck | None = None

    def iter_lines(self) -> Iterator[str]:
        yield from (difference.format_line() for difference in self.differences)
        if self.omitted_count:
            yield f"{self.omitted_count} more differences"
        if self.terraform:
            yield from self.terraform.iter_lines()


class PreviewWarning(StrictModel):
    """A likely mistake. `invalid` means that the change breaks a file, a rendering or the validation."""

    kind: WarningKind
    text: str
    environment: str = ""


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

    @property
    def environments(self) -> list[str]:
        return sorted({effect.environment for effect in self.effects})

    @property
    def is_valid(self) -> bool:
        return all(warning.kind != "invalid" for warning in self.warnings)

    @property
    def is_complete(self) -> bool:
        """Whether everything was rendered, and every Terraform change was planned."""
        checks = [effect.terraform for effect in self.effects if effect.terraform]
        return not self.gaps and all(check.verdict for check in checks)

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

    def group_effects(self) -> list[tuple[str, tuple[str, ...]]]:
        """Return a heading and the lines of each effect. Environments with equal lines share an entry."""
        environments: dict[tuple[str, tuple[str, ...]], list[str]] = {}
        for effect in self.effects:
            key = (f"{effect.unit} ({effect.deployer})", tuple(effect.iter_lines()))
            environments.setdefault(key, []).append(effect.environment)
        return [(f"{', '.join(names)}: {unit}", lines) for (unit, lines), names in environments.items()]

    def iter_remarks(self) -> Iterator[str]:
        yield from (f"warning: {warning.text}" for warning in self.warnings)
        yield from (f"not previewed: {gap}" for gap in self.gaps)

    def iter_effect_lines(self) -> Iterator[str]:
        """Yield everything but the file diffs as plain text."""
        yield from self.iter_remarks()
        for heading, lines in self.group_effects():
            yield heading
            yield from (f"  {line}" for line in lines)
