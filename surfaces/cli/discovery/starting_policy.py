"""Chooses what a team may change after `init --team`. Values that are written again keep what they had."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.surfaces.cli.settings_insertion import parse_settings_text

_FIRST_VERSION_WITH_ADMISSION_POLICIES = (1, 30)
_KEPT_APPROVALS_KEYS = ("edits", "tasks", "taskImage")


@dataclass(frozen=True)
class StartingPolicy:
    """The chart's `changes`, the grants in its `approvals`, and a line that tells the user about edits."""

    switches: dict[str, JsonValue]
    approvals: dict[str, JsonValue]
    edits_note: str


def choose_starting_policy(replaced_file: Path | None, cluster_version: str) -> StartingPolicy:
    """Return the policy of a new team, or that of the file that is replaced."""
    if replaced_file is not None:
        return _read_existing_policy(replaced_file)
    approvals: dict[str, JsonValue] = {"steps": True}
    if obstacle := find_admission_obstacle(cluster_version):
        edits_note = f"edits: off, because {obstacle} (docs/guides/edits.md)"
    else:
        approvals["edits"] = {"startingSet": True}
        edits_note = "edits: on, so people can approve edits of ConfigMaps, Services, quotas and more (docs/guides/edits.md)"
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


def _read_existing_policy(values_file: Path) -> StartingPolicy:
    old_values = JsonView({})
    with suppress(BadInput):
        old_values = JsonView(parse_settings_text(read_text_file(values_file, "values file")))
    switches: dict[str, JsonValue] = {
        name: bool(old_values.get_bool("changes", name)) for name in STARTING_SWITCHES
    }
    approvals: dict[str, JsonValue] = {"steps": bool(old_values.get_bool("approvals", "steps"))}
    for key in _KEPT_APPROVALS_KEYS:
        if old_value := old_values.get_value("approvals", key):
            approvals[key] = old_value
    edits_note = f"edits: as in the old {values_file}"
    if "edits" not in approvals:
        edits_note = (
            f"edits: off, as in the old {values_file}; to allow them, set approvals.edits.startingSet: true"
        )
    return StartingPolicy(switches, approvals, edits_note)
