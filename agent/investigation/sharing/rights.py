"""Describes a reader's rights, so that two readers' rights can be compared.

Only the policy, the settings and an impersonating cluster tell readers apart, and the first two must name an id or
a group to do so. A group that neither names, such as a mailing list, makes no difference.
"""

from __future__ import annotations

import json
from collections.abc import Hashable
from contextlib import suppress

from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.policy import Policy
from interlock.core.policy.groups import list_own_namespaces, resolve_groups
from interlock.core.settings import SECTIONS, Settings

_SECTIONS_WITHOUT_READERS = ("alerts", "identity", "policy")
"""The policy supplies its own rules, and a triage carries its audience. Access to a shared result is checked anyway."""


def describe_read_rights(settings: Settings, policy: Policy, principal: Principal) -> Hashable:
    """Return a value that is equal only for principals who may read the same."""
    # `Policy` is public, and a program's own policy need not say what it depends on.
    bundle_json: str | None = getattr(policy, "read_rules_json", None)
    clusters = settings.get_section(ClustersSettings).named.values()
    if bundle_json is not None and not any(cluster.impersonate for cluster in clusters):
        names = [name for name in SECTIONS if name not in _SECTIONS_WITHOUT_READERS]
        settings_json = json.dumps([settings.get_raw_value(name) for name in names], default=str)
        readers = filter(None, (principal, principal.audience))
        with suppress(InterlockError):  # the directory is down
            return frozenset(
                _describe_reader(policy, reader, bundle_json, settings_json) for reader in readers
            )
    return principal, resolve_groups(policy, principal)


def _describe_reader(policy: Policy, reader: Principal, bundle_json: str, settings_json: str) -> Hashable:
    def is_named(name: str) -> bool:
        json_name = json.dumps(name)[1:-1]
        return json_name in bundle_json or json_name in settings_json

    named_id = reader.id if is_named(reader.id) else ""
    named_groups = frozenset(filter(is_named, resolve_groups(policy, reader)))
    kind = reader.kind if bundle_json else ""
    surface = reader.surface if '"surface"' in bundle_json else ""
    return named_id, named_groups, kind, surface, list_own_namespaces(policy, reader)
