"""Builds the `terraform` section for `interlock init --terraform` and adds it to a settings file that may
have other sections.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Sequence
from pathlib import Path

import click
import yaml
from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.text_file import read_text_file
from interlock.core.policy.unredacted_search import WITHHOLDING_LINE
from interlock.core.settings import OWN_FOLDER_KEY, SETTINGS_FORMAT, Settings
from interlock.core.settings.load import read_settings_file
from interlock.surfaces.cli.settings_insertion import parse_settings_text
from interlock.tools.terraform.settings import locate_default_mirror
from interlock.tools.terraform.setup.mirror import Mirror
from interlock.tools.terraform.setup.section import build_terraform_settings, parse_module_login
from interlock.tools.terraform.setup.survey import scan_terraform_repository

_TERRAFORM_KEY_PATTERN = re.compile(r"[\"']?terraform[\"']? *:")
_SECTION_HEADER = (
    "# Terraform workspaces, written by `interlock init --terraform` (docs/guides/terraform-plans.md).\n"
)


def render_settings_with_terraform(
    existing_file: Path | None,
    logins: Sequence[str],
    mirror: Path | None,
    registry: str,
    *,
    force: bool,
    output: Path,
) -> tuple[str, list[str]]:
    """Return the settings text with the workspaces below the current folder added, and the names of these
    workspaces.

    It also prints what it found. Raises BadInput if the file already has the section and `force` is not set,
    or if there is nothing to plan.
    """
    existing_settings = read_settings_file(existing_file, SETTINGS_FORMAT) if existing_file else {}
    is_in_current_folder = output.parent.resolve() == Path.cwd()
    other_sections = ""
    if existing_file:
        other_sections = _remove_terraform_section(
            read_text_file(existing_file, "settings file", may_be_empty=True)
        )
    elif is_in_current_folder:
        existing_settings[OWN_FOLDER_KEY] = True
        other_sections = f"{OWN_FOLDER_KEY}: true\n\n"
    if not existing_file:
        existing_settings["redaction"] = {"unredacted_search": {}}
        other_sections += f"{WITHHOLDING_LINE}\n\n"
    if "terraform" in existing_settings and not force:
        raise BadInput(
            f"{existing_file} has a section `terraform`", hint="replace it with --force; the old file is kept"
        )
    sources = [parse_module_login(login) for login in logins]
    mirror_dir = (mirror or locate_default_mirror(os.environ)).resolve()
    warnings: list[str] = []
    section = build_terraform_settings(
        scan_terraform_repository(Path.cwd()),
        Mirror(mirror_dir, registry, os.environ),
        sources,
        warnings.append,
    )
    if mirror:
        section["mirror"] = str(mirror_dir)
    if is_in_current_folder and existing_settings.get(OWN_FOLDER_KEY):
        section["workspaces"] = _make_paths_relative(JsonView(section).get_child("workspaces"))
        if mirror and not mirror.is_absolute():
            section["mirror"] = os.path.relpath(mirror_dir)
    view = JsonView(section)
    if not view.get_child("workspaces"):
        raise BadInput(
            "there are only modules here, and no root module or unit",
            hint="; ".join(warnings[:5]) or "run it where they are called",
        )
    Settings({"terraform": section}).validate_all_sections()
    # Copy through JSON, so that YAML writes out the backend for each workspace instead of an alias.
    section_yaml = yaml.safe_dump(
        {"terraform": json.loads(json.dumps(section))}, sort_keys=False, allow_unicode=True
    )
    text = f"{other_sections}{_SECTION_HEADER}{section_yaml}"
    if parse_settings_text(text) != {**existing_settings, "terraform": section}:
        raise BadInput(
            f"cannot add a section to {existing_file} as it is written",
            hint="name another file with --output",
        )
    _print_terraform_summary(view, warnings)
    return text, list(view.get_child("workspaces").raw)


def _make_paths_relative(workspaces: JsonView) -> dict[str, JsonValue]:
    relative_workspaces: dict[str, JsonValue] = {}
    for name in workspaces.raw:
        workspace = dict(workspaces.get_child(name).raw)
        for key in workspace.keys() & {"path", "root", "state"}:
            workspace[key] = os.path.relpath(str(workspace[key]))
        relative_workspaces[name] = workspace
    return relative_workspaces


def _remove_terraform_section(text: str) -> str:
    lines: list[str] = []
    is_in_section = False
    for line in text.replace("\r\n", "\n").replace(_SECTION_HEADER, "").splitlines():
        if line[:1] not in ("", " ", "#"):
            is_in_section = _TERRAFORM_KEY_PATTERN.match(line) is not None
        if not is_in_section or line.startswith("#"):
            lines.append(line)
    remaining_text = "\n".join(lines).strip("\n")
    return f"{remaining_text}\n\n" if remaining_text else ""


def _print_terraform_summary(section: JsonView, warnings: Sequence[str]) -> None:
    for name in section.get_child("workspaces").raw:
        workspace = section.get_child("workspaces", name)
        backend = workspace.get_child("backend")
        state_location = " at ".join(
            filter(None, (backend.get_text("type"), backend.get_text("url") or backend.get_text("hostname")))
        )
        if state_location:
            state_text = f"state in {state_location}"
        elif workspace.get_text("state"):
            state_text = "local state"
        else:
            state_text = "no state"
        parts = [
            os.path.relpath(workspace.get_text("path")),
            state_text,
            *workspace.get_string_list("var_files"),
        ]
        click.echo(f"workspace {name}: {', '.join(parts)}")
    for source in section.get_children("module_sources"):
        token_variable = source.get_text("secret_variable")
        click.echo(
            f"modules from {source.get_text('url')}, {f'with the token in {token_variable}' if token_variable else 'without a token'}"
        )
    for address in section.get_child("providers").raw:
        click.echo(f"provider {address}")
    for warning in dict.fromkeys(warnings):
        click.echo(f"to do: {warning}")
