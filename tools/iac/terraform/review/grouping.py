"""Groups similar findings and changes of one block, so that a review with a thousand changes stays readable."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass

from interlock.core.formats.mappings import group_items
from interlock.tools.iac.terraform.plan.changes import strip_instance_keys
from interlock.tools.iac.terraform.review.model import ReviewedChange, ReviewFinding

_PLURAL_VERBS = {"is": "are", "was": "were", "has": "have", "loses": "lose", "runs": "run", "would": "would"}
LEADING_VERBS = tuple(f"{verb} " for pair in _PLURAL_VERBS.items() for verb in pair)
"""A finding text that starts with one of these verbs continues a sentence whose subject is the address."""


@dataclass(frozen=True)
class FindingGroup:
    """Findings that have the same text and concern resources of one block."""

    findings: tuple[ReviewFinding, ...]

    @property
    def first_finding(self) -> ReviewFinding:
        """The finding that represents the group."""
        return self.findings[0]

    def format_subject(self) -> str:
        """Format the first address and the number of further resources."""
        return format_address_with_count(self.first_finding.address, len(self.findings))

    def format_finding_text(self) -> str:
        """Return the finding text, with a plural verb if the group has several findings."""
        verb, _, rest = self.first_finding.text.partition(" ")
        return (
            f"{_PLURAL_VERBS[verb]} {rest}"
            if len(self.findings) > 1 and verb in _PLURAL_VERBS
            else self.first_finding.text
        )

    def format_sentence(self) -> str:
        """Join the subject and the finding text into one sentence."""
        text = self.format_finding_text()
        colon = "" if not self.first_finding.address or text.startswith(LEADING_VERBS) else ":"
        return f"{self.format_subject()}{colon} {text}".strip()


def group_findings(findings: Iterable[ReviewFinding]) -> list[FindingGroup]:
    """Group findings by level, rule, block and text, in their original order."""
    groups = _group_by_key(
        findings,
        lambda finding: (finding.level, finding.rule, strip_instance_keys(finding.address), finding.text),
    )
    return [FindingGroup(tuple(group)) for group in groups]


def group_similar_changes(changes: Iterable[ReviewedChange]) -> list[list[ReviewedChange]]:
    """Group the changes of one block that have the same action, reason and attributes."""
    return _group_by_key(
        changes,
        lambda change: (
            strip_instance_keys(change.address),
            change.action,
            change.order,
            change.reason,
            bool(change.moved_from),
            change.imported,
            bool(change.deposed),
            tuple(attribute.path for attribute in (*change.forced_by, *change.attributes)),
        ),
    )


def format_address_with_count(address: str, count: int) -> str:
    """Format an address and a count, such as `aws_instance.web[0] and 9 more`."""
    return address if count == 1 else f"{address} and {count - 1} more"


def _group_by_key[T](elements: Iterable[T], key: Callable[[T], Hashable]) -> list[list[T]]:
    return list(group_items(elements, key).values())
