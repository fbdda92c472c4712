"""Chooses what a team may change after `init --team`. Values that are written again keep what they had."""

from __future__ import annotations

import re
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.core.policy.change_rules import REQUESTER_SWITCHES, STARTING_SWITCHES

_FIRST_VERSION_WITH_ADMISSION_POLICIES = (1, 30)


@dataclass(frozen=True)
class StartingPolicy:
    """The chart's `changes`, the grants in its `approvals`, and a line that tells the user about edits."""

    switches: dict[str, JsonValue]
    approvals: dict[str, JsonValue]
    edits_note: str


def choose_starting_policy(old_values: JsonView | None, cluster_version: str) -> StartingPolicy:
    """Return the policy of a new team, or that of the values that are replaced."""
    if old_values is not None:
        return _describe_existing_policy(old_values)
    approvals: dict[str, JsonValue] = {"steps": True}
    if obstacle := find_admission_obstacle(cluster_version):
        edits_note = f"edits: off, because {obstacle} (`interlock manual guides/edits`)"
    else:
        approvals["edits"] = {"startingSet": True}
        edits_note = "edits: on, so people can approve edits of ConfigMaps, Services, quotas and more (`interlock manual guides/edits`)"
    return StartingPolicy({**STARTING_SWITCHES}, approvals, edits_note)


def find_admission_obstacle(cluster_version: str) -> str:
    """Say why the cluster may not serve the admission policies of edits and tasks, or return ''."""
    match = re.match(r"v?(\d{1,4})\.(\d{1,4})", cluster_version)
    if not match:
        return "the admission policy needs Kubernetes 1.30, and this cluster's version was not read"
    major, minor = map(int, match.groups())
    if (major, minor) < _FIRST_VERSION_WITH_ADMISSION_POLICIES:
        return f"the admission policy needs Kubernetes 1.30, and this cluster has {major}.{minor}"
    return ""


def _describe_existing_policy(old_values: JsonView) -> StartingPolicy:
    switches: dict[str, JsonValue] = {
        name: bool(old_values.get_bool("changes", name)) for name in STARTING_SWITCHES
    }
    old_switches = old_values.get_child("changes").raw
    switches |= {name: old_switches[name] for name in REQUESTER_SWITCHES if name in old_switches}
    approvals: dict[str, JsonValue] = {"steps": bool(old_values.get_bool("approvals", "steps"))}
    edits_note = "edits: as in the old values"
    if not old_values.get_value("approvals", "edits"):
        edits_note = "edits: off, as in the old values; to allow them, set approvals.edits.startingSet: true"
    return StartingPolicy(switches, approvals, edits_note)
