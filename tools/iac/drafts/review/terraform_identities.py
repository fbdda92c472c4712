"""Finds the resources of one type that a change gives the same identity, so that only one of them can exist."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.assessment.model import ChangeFinding
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.drafts.preview.terraform_identities import group_by_identity
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.rendering.basis.unknowns import format_placeholders


def iter_identity_findings(unit: UnitComparison) -> Iterator[ChangeFinding]:
    if not unit.before.is_complete:
        return
    old_groups = group_by_identity(unit.before)
    for identity, addresses in group_by_identity(unit.after).items():
        was_shared = len(old_groups.get(identity, ())) >= len(addresses) or addresses in old_groups.values()
        if len(addresses) > 1 and not was_shared:
            name = identity[0]
            yield ChangeFinding(
                rule="duplicate",
                level="review",
                subject=format_placeholders(addresses[-1]),
                text=format_placeholders(
                    f"has the same {name} as {format_name_list(addresses[:-1])}, and only one of them can exist"
                ),
                environment=unit.pair.target.environment,
                key=name,
            )
