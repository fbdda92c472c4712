"""Builds the settings and the manifests for `interlock init --edits`.

The switches of the starting policy are added only to a file that has neither `policy` nor `approvals`.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

import yaml

from interlock.approvals.clusters.edits.manifests import build_edit_manifests, build_starting_section
from interlock.approvals.edit_settings import NO_EDITS
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.core.settings import Settings
from interlock.surfaces.cli.settings_insertion import insert_settings, parse_settings_text

_ACCOUNT_PATTERN = re.compile(r"([a-z0-9-]+)/([a-z0-9.-]+)")
_MANIFEST_HEADER = "# Generated from approvals.edits by `interlock init --edits`. Needs Kubernetes 1.30.\n"


@dataclass(frozen=True)
class EditSetup:
    """The texts to write. `settings_text` is empty if the settings already have `approvals.edits`."""

    settings_text: str
    manifest_text: str
    added_keys: tuple[str, ...] = ()


def build_edit_setup(settings_file: Path | None, account: str) -> EditSetup:
    """Add the starting set unless the file has its own, and generate the manifests. Raises BadInput."""
    account_match = _ACCOUNT_PATTERN.fullmatch(account)
    if account_match is None:
        raise BadInput(f"{account!r} names no ServiceAccount", hint="write NAMESPACE/NAME")
    namespace, account_name = account_match.groups()
    old_text = read_text_file(settings_file, "settings file", may_be_empty=True) if settings_file else ""
    old_settings = JsonView(parse_settings_text(old_text))
    section = old_settings.get_value("approvals", "edits")
    settings_text = ""
    added_keys: tuple[str, ...] = ()
    if section is None:
        section = build_starting_section()
        section["protected_namespaces"] = [*dict.fromkeys([*NO_EDITS.protected_namespaces, namespace])]
        settings_text = insert_settings(old_text, ["approvals"], {"edits": section})
        added_keys = ("approvals.edits",)
        # A file with either section belongs to a team that has chosen its rules.
        if old_settings.raw.keys().isdisjoint({"approvals", "policy"}):
            settings_text = insert_settings(settings_text, ["approvals"], {"steps": True})
            settings_text = insert_settings(settings_text, ["policy"], {"changes": {**STARTING_SWITCHES}})
            added_keys += ("approvals.steps", "policy.changes")
    edits = Settings({"approvals": {"edits": section}}).get_section(ApprovalsSettings).edits
    if namespace not in edits.protected_namespaces:
        raise BadInput(
            f"Interlock could edit its own namespace {namespace}",
            hint="add it to approvals.edits.protected_namespaces",
        )
    manifests = build_edit_manifests(edits, namespace, account_name)
    manifest_text = _MANIFEST_HEADER + yaml.safe_dump_all(manifests, sort_keys=False, width=140)
    return EditSetup(settings_text, manifest_text, added_keys)
