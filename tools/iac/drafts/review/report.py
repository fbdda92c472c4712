"""The arguments and the result of `iac_review`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Literal

from pydantic import Field

from interlock.core.drafts.preview import ChangePreview, FileDiff, UnitEffect
from interlock.core.settings_files import describe_settings_edits
from interlock.core.strict_model import StrictModel
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.iac.drafts.findings import ChangeChecks
from interlock.tools.iac.rendering.basis.model import Certainty
from interlock.tools.iac.terraform.review.model import NO_OBJECTION_NOTE
from interlock.tools.sources.upstream.packages import LATE_HINT, UNREACHABLE_HINT
from interlock.tools.tool import Args
from interlock.tools.typed_tool import ToolData

ChangeVerdict = Literal["stop", "review", "incomplete", "pass"]


class IacReviewArgs(Args):
    """The change to review."""

    pull_request: int = Field(0, ge=0, le=10**9, description="its number")
    revisions: str = Field(
        "", max_length=400, description="A..B, one commit, or A.. for the work tree; empty: uncommitted edits"
    )
    repository: str = Field("", description="if there are several")
    cluster: str = Field("", description="empty: the one named like each environment, or the default")
    code_only: bool = Field(False, description="judge without a cluster or a plan")
    change: str = Field(default="", max_length=600, description="a pull request's link")


class ReviewCoverage(StrictModel):
    """How far the affected units were examined. A unit is a release, an overlay or a root in one environment."""

    is_code_only: bool = False
    unit_count: int = 0
    guessed_count: int = 0
    rendered_count: int = 0
    gap_count: int = 0
    terraform_count: int = 0
    """The states whose Terraform code changes. A unit without a workspace counts as one."""
    planned_count: int = 0
    kubernetes_count: int = 0
    """The units whose Kubernetes objects change."""
    checked_count: int = 0
    clusters: tuple[str, ...] = ()
    lacks_packages: bool = False
    """Whether a unit with a gap uses a chart or module that was not fetched."""
    package_gaps: tuple[str, ...] = ()
    """The gaps of those units."""

    def format_line(self) -> str:
        units = format_count(self.unit_count, "affected unit")
        has_file_gaps = self.gap_count and self.rendered_count == self.unit_count
        remainder = f", with {format_count(self.gap_count, 'gap')}" if has_file_gaps else ""
        sentences = [f"Rendered: {self.rendered_count} of {units}{remainder}."]
        if self.guessed_count:
            sentences.append(f"Only guessed to be deployed: {self.guessed_count}.")
        if self.terraform_count:
            remark = "" if self.planned_count == self.terraform_count else "; only a plan shows replacements"
            sentences.append(f"Planned: {self.planned_count} of {self.terraform_count}{remark}.")
        if self.kubernetes_count:
            place = f"cluster {format_name_list(self.clusters)}" if self.clusters else "a cluster"
            sentences.append(f"Checked against {place}: {self.checked_count} of {self.kubernetes_count}.")
        return " ".join(sentences)


class ReviewedUnit(StrictModel):
    """An affected unit, and how sure it is that it is deployed in that environment."""

    deployer: str
    unit: str
    environment: str
    certainty: Certainty


def is_guessed(effect: UnitEffect, units: Sequence[ReviewedUnit]) -> bool:
    identity = (effect.deployer, effect.unit, effect.environment)
    return any(
        unit.certainty == "guessed" and (unit.deployer, unit.unit, unit.environment) == identity
        for unit in units
    )


class UnjudgedChanges(StrictModel):
    """The changed values and files that are not inert, and that no plan and no check against a cluster covers."""

    value_count: int = 0
    paths: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.value_count or self.paths)


class ChangeReview(ToolData):
    """A reviewed change. `head` is '' for a work tree. With gaps or unjudged changes, the verdict is never `pass`."""

    title: str = ""
    repository: str = ""
    base: str = ""
    head: str = ""
    verdict: ChangeVerdict = "incomplete"
    checks: ChangeChecks = ChangeChecks()
    preview: ChangePreview = ChangePreview()
    unjudged: UnjudgedChanges = UnjudgedChanges()
    lacks_reads: bool = False
    """Whether it would be `incomplete` even if every value were judged."""
    quoted_diffs: tuple[FileDiff, ...] = ()
    """The edits whose old and new text no rendered value shows."""
    render_failures: tuple[str, ...] = ()
    """The gaps that fail `--fail-on danger`: a missing program, a unit that no longer renders, or the time limit."""
    is_late: bool = False
    """Whether it reached its time limit."""
    edited_settings: tuple[str, ...] = ()
    summary: str = ""
    coverage: ReviewCoverage = ReviewCoverage()
    units: tuple[ReviewedUnit, ...] = ()
    change: str = ""
    """The argument of `iac_read` and `iac_grep` that names the reviewed commits."""
    author_claim: str = ""
    """The start of the title and description, or of the commit messages. Nothing proves it."""
    is_fork: bool | None = None
    """None if no forge said where the change comes from."""

    @property
    def team_plan_problems(self) -> list[str]:
        checks = (effect.terraform for effect in self.preview.effects if effect.terraform)
        return list(dict.fromkeys(problem for check in checks for problem in check.team_problems))

    @property
    def heading(self) -> str:
        file_count = format_count(len(self.preview.files), "changed file")
        scope = " on the code alone" if self.coverage.is_code_only else ""
        condition = f"; stop {self.checks.stop_condition}" if self.checks.stop_condition else ""
        return f"Review of {self.title} in {self.repository} ({file_count}){scope}: {self.verdict}{condition}"

    @property
    def shown_preview(self) -> ChangePreview:
        """On the code alone, the coverage says for all roots that none was planned."""
        effects = map(self._reword_effect, self.preview.effects)
        shown_effects = tuple(effect for effect in effects if effect.differences or effect.terraform)
        return self.preview.model_copy(update={"effects": shown_effects})

    def _reword_effect(self, effect: UnitEffect) -> UnitEffect:
        if self.coverage.is_code_only and effect.terraform and effect.terraform.is_valid is None:
            effect = effect.model_copy(update={"terraform": None})
        if is_guessed(effect, self.units):
            return effect.model_copy(update={"environment": f"{effect.environment} (if this is deployed)"})
        return effect

    @property
    def has_gaps(self) -> bool:
        lacks_plan = not (self.coverage.is_code_only or self.preview.is_complete)
        return bool(self.checks.gaps or self.preview.gaps or lacks_plan or self.lacks_reads)

    def describe_reading(self) -> str:
        """Say what is left to a person if no rule objects. The text holds nothing from the repository."""
        if self.verdict == "pass":
            return NO_OBJECTION_NOTE
        if self.verdict != "incomplete":
            return ""
        opening = "No rule objects to what could be computed." if self.has_gaps else "No rule objects."
        count = self.unjudged.value_count
        if not count:
            return f"{opening} Read what changes." if self.unjudged else opening
        values = "this value" if count == 1 else f"these {count} values"
        return f"{opening} Read {values}{' and the changed lines' if self.quoted_diffs else ''}."

    def suggest_next_step(self) -> str:
        """Name the command that checks more. The text holds nothing from the repository."""
        if self.is_late:
            return (
                "raise the time limit with `rendering.max_seconds` in the target branch's settings, "
                "or with INTERLOCK_RENDERING__MAX_SECONDS"
            )
        if self.render_failures:
            return "install the missing program, or mend the unit that no longer renders"
        if self.team_plan_problems:
            return (
                "have your pipeline plan this commit in each state; see `interlock manual guides/terraform`"
            )
        for hint in (UNREACHABLE_HINT, LATE_HINT):
            if any(hint in gap for gap in self.preview.gaps):
                return f"the server of a chart or module did not answer: {hint}"
        if self.coverage.lacks_packages:
            return "run `interlock init` and merge its settings, to fetch charts and modules"
        if self.preview.gaps:
            return "check the gaps by hand, or declare what is deployed: `interlock manual guides/code`"
        if self.coverage.is_code_only:
            return "check the gaps by hand; `interlock manual guides/reviews` explains them"
        return "connect the missing cluster or plan, or judge the code alone with `--code-only`"

    def iter_lines(self) -> Iterator[str]:
        yield self.summary
        yield self.heading
        yield self.coverage.format_line()
        if reading := self.describe_reading():
            yield reading
        if (self.verdict == "incomplete" and self.has_gaps) or self.preview.gaps:
            yield f"next: {self.suggest_next_step()}"
        if self.edited_settings:
            yield f"note: {describe_settings_edits(self.edited_settings)}"
        yield from self.checks.iter_lines()
        yield from self.shown_preview.iter_effect_lines(invalid_label="stop")
        for file in self.quoted_diffs:
            yield f"{file.operation} {file.path}"
            yield from (f"  {line}" for line in file.diff.splitlines())
