"""Tells who owns what a change touches. That decides who is asked first, and never who may approve.

A draft's owners are the teams in CODEOWNERS on its base branch, where `@acme/ml-platform` means that group. The usual
approvers are asked too if the owners are too few, and with the reminder.
"""

from __future__ import annotations

from collections.abc import Iterable

from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.core.identity import Principal


def is_owner(effective_policy: EffectivePolicy, person: Principal, owner_groups: Iterable[str]) -> bool:
    """Return whether the person is in one of the groups. CODEOWNERS writes the group `ml` as `@acme/ml`."""
    group_names = {name.rpartition("/")[2] if name.startswith("@") else name for name in owner_groups}
    if not group_names:
        return False
    person_id = effective_policy.resolve_canonical_id(person.id)
    return not group_names.isdisjoint({*person.groups, *effective_policy.get_groups(person_id)})
