"""Merges the reviews of several plans, such as those that `terragrunt run --all` prints, into one review.

The addresses of findings, changes and drift are prefixed with the name of their plan.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping

from interlock.tools.iac.terraform.review.model import LEVELS, Drift, Review, ReviewedChange, ReviewFinding
from interlock.tools.iac.terraform.review.verdict import decide_verdict, format_review_summary


def merge_reviews(reviews: Mapping[str, Review], digest: str) -> Review:
    """Merge the reviews of several plans. The merged verdict is the worst of their verdicts."""
    findings = [
        _prefix_address_with_plan_name(name, finding)
        for name, review in reviews.items()
        for finding in review.findings
    ]
    findings.sort(key=lambda finding: LEVELS.index(finding.level))
    counts = sum((Counter(review.counts) for review in reviews.values()), Counter[str]())
    understood_count = sum(review.understood or 0 for review in reviews.values())
    changes = tuple(
        _prefix_address_with_plan_name(name, change)
        for name, review in reviews.items()
        for change in review.changes
    )
    outputs = tuple(output for review in reviews.values() for output in review.outputs)
    limits = (limit for review in reviews.values() for limit in review.limits)
    return next(iter(reviews.values())).model_copy(
        update={
            "verdict": decide_verdict(findings),
            "summary": format_review_summary(findings, counts, understood_count, output_count=len(outputs)),
            "counts": dict(counts),
            "understood": understood_count,
            "findings": tuple(findings),
            "moved_blocks": tuple(block for review in reviews.values() for block in review.moved_blocks),
            "changes": changes,
            "drift": tuple(
                _prefix_address_with_plan_name(name, drifted_resource)
                for name, review in reviews.items()
                for drifted_resource in review.drift
            ),
            "outputs": outputs,
            "limits": (
                f"{len(reviews)} plans were reviewed together, so no finding names its line",
                *dict.fromkeys(limits),
            ),
            "digest": digest,
        }
    )


def _prefix_address_with_plan_name[Addressed: (ReviewFinding, ReviewedChange, Drift)](
    plan_name: str, review_entry: Addressed
) -> Addressed:
    return review_entry.model_copy(
        update={"address": f"{plan_name}/{review_entry.address}" if review_entry.address else ""}
    )
