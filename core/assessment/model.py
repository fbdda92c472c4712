"""Defines the findings of a change, and the assessment that sums them up."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from pydantic import Field

from interlock.core.assessment.dangers import DANGER_BY_RULE, Danger
from interlock.core.strict_model import StrictModel

FindingLevel = Literal["stop", "review", "note"]
"""`stop` and `review` are harms, and make a change high risk. A `note` only says what the change does."""
ChangeRule = Literal[
    "invalid", "no-effect", "replacement", "missing-reference", "selects-nothing", "wrong-port", "broken-call",
    "blocked-call", "route-conflict", "limit-below-use", "quota", "limit-range", "unschedulable", "capacity",
    "drain-blocked", "immutable", "data-lost", "public", "privileged", "removed", "new-access", "new-image",
    "weakened", "redirected", "volume-grown", "unread-value", "missing-image", "duplicate", "major-version",
    "reinstalled",
]  # fmt: skip
FINAL_SENTENCE = "This cannot be undone."
_LEVELS_WORST_FIRST = ("stop", "review", "note")


class ChangeFinding(StrictModel):
    """One effect of a change. `rule` names a check of Kubernetes objects or a rule of the Terraform review.

    A `text` that ends in a full stop is a whole sentence, such as "Lets every pod reach api." Any other text
    continues its subject. `key` tells the findings of one rule and subject apart, and holds no live figure.
    """

    rule: str
    level: FindingLevel
    subject: str
    text: str
    environment: str = ""
    cluster: str = ""
    key: str = ""
    is_final: bool = False
    """Whether the effect cannot be undone."""
    is_measured: bool = False
    """Whether it follows from live figures, such as the number of running pods, which move by themselves."""
    affected_names: tuple[str, ...] = Field(default=(), exclude=True, repr=False)
    """The neighbours that one sentence names together. A proposal signs the harm to each of them."""
    is_stop_if_deployed: bool = Field(default=False, exclude_if=lambda is_stop: not is_stop)
    """Whether a review lowered it from `stop`, because its unit is only guessed to be deployed."""

    @property
    def danger(self) -> Danger | None:
        """It follows from the rule, so that stored and signed findings have it too."""
        return DANGER_BY_RULE.get(self.rule) if self.is_harm else None

    @property
    def is_harm(self) -> bool:
        return self.level != "note"

    @property
    def identity(self) -> str:
        """What a signature covers of the finding. Its text is left out, because it may hold live figures."""
        return "|".join((self.rule, self.environment, self.subject, self.key))

    def format_sentence(self) -> str:
        """Word the finding for an approver."""
        sentence = self.text if self.text.endswith(".") else f"{self.subject}: {self.text}."
        return f"{sentence} {FINAL_SENTENCE}" if self.is_final else sentence

    def format_line(self) -> str:
        """Word the finding for a review."""
        places = [self.rule, self.environment, self.cluster and f"cluster {self.cluster}"]
        return f"{self.level}: {self.subject}: {self.format_text()} [{', '.join(filter(None, places))}]"

    def format_text(self) -> str:
        return f"{self.text.removesuffix('.')}. {FINAL_SENTENCE}" if self.is_final else self.text


class ChangeAssessment(StrictModel):
    """The findings, worst first, and the namespaces that the change touches. '' stands for the whole cluster."""

    findings: tuple[ChangeFinding, ...] = ()
    namespaces: tuple[str, ...] = ()

    @classmethod
    def from_findings(
        cls, findings: Iterable[ChangeFinding], namespaces: Iterable[str] = ()
    ) -> ChangeAssessment:
        return cls(findings=sort_findings(findings), namespaces=tuple(sorted(set(namespaces))))

    @property
    def is_harmful(self) -> bool:
        """Whether the change is high risk."""
        return any(finding.is_harm for finding in self.findings)

    def __add__(self, other: ChangeAssessment) -> ChangeAssessment:
        return self.from_findings((*self.findings, *other.findings), (*self.namespaces, *other.namespaces))


def sort_findings(findings: Iterable[ChangeFinding]) -> tuple[ChangeFinding, ...]:
    """Return the findings without repetitions, worst first. Equally bad ones keep their order."""
    return tuple(
        sorted(
            dict.fromkeys(findings),
            key=lambda finding: (_LEVELS_WORST_FIRST.index(finding.level), not finding.is_final),
        )
    )
