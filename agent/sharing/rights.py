"""Describes a person's rights to read, so that two people's rights can be compared.

Only the policy, the settings and an impersonating cluster tell people apart, and the first two must name an id or
a group to do so. A group that neither names, such as a mailing list, makes no difference.
"""

from __future__ import annotations

import json
from collections.abc import Hashable

from interlock.core.clusters.settings import ClustersSettings
from interlock.core.identity import Principal
from interlock.core.policy import Policy
from interlock.core.policy.groups import resolve_groups
from interlock.core.settings import SECTIONS, Settings

_SECTIONS_WITHOUT_READERS = ("identity", "policy")
"""The policy supplies its own rules, and a reader's access to a shared result is checked anyway."""


def describe_read_rights(settings: Settings, policy: Policy, principal: Principal) -> Hashable:
    """Return a value that is equal only for people whose equal tool calls give equal results."""
    groups = resolve_groups(policy, principal)
    # `Policy` is public, and a program's own policy need not say what it depends on.
    policy_json: str | None = getattr(policy, "read_rules_json", None)
    clusters = settings.get_section(ClustersSettings).named.values()
    if policy_json is None or principal.audience or any(cluster.impersonate for cluster in clusters):
        return principal, groups
    sections = [settings.get_raw_value(name) for name in SECTIONS if name not in _SECTIONS_WITHOUT_READERS]
    rules_json = policy_json + json.dumps(sections, default=str)

    def is_named(name: str) -> bool:
        return json.dumps(name)[1:-1] in rules_json

    named_id = principal.id if is_named(principal.id) else ""
    surface = principal.surface if '"surface"' in policy_json else ""
    return principal.kind, named_id, surface, frozenset(filter(is_named, groups))
