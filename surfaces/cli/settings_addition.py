"""Adds settings to the file in use, for `interlock config add`. It never changes a value or trusts another's file."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Sequence
from pathlib import Path

from interlock.core.errors import BadInput
from interlock.core.formats.mappings import merge_mappings
from interlock.core.formats.text_file import read_text_file
from interlock.core.settings import OWN_FOLDER_KEY, SECTIONS, Settings, import_section_model
from interlock.core.settings.load import parse_setting_value, read_settings_from_environment
from interlock.core.settings.references import resolve_setting_references
from interlock.core.settings_files import is_file_trusted, locate_settings, trust_file
from interlock.surfaces.cli.settings_insertion import Document, insert_settings, parse_settings_text

_NEW_FILE_TEXT = (
    f"{OWN_FOLDER_KEY}: true\n"
    "mcp:\n  workspace: true  # coding agents search their open folders, as without this file\n"
)


def add_settings(named_file: Path | None, setting: str, assignments: Sequence[str]) -> Path:
    """Add the `KEY=VALUE` pairs below the dotted setting, and return the file. Raises BadInput before writing."""
    location = locate_settings(named_file, os.environ)
    file = location.untrusted_path or location.path or Path("interlock.yaml")
    path = setting.split(".")
    keys = _parse_assignments(assignments)
    try:
        is_new = not file.exists()
        is_trusted = is_new or is_file_trusted(file, os.environ)
        old_text = _NEW_FILE_TEXT if is_new else read_text_file(file, "settings file", may_be_empty=True)
        _require_unset_keys(old_text, path, keys)
        text = insert_settings(old_text, path, keys)
        _validate_section(text, path[0])
        _replace_file(file.resolve(), text)
    except OSError as error:
        raise BadInput(
            f"cannot write {file}: {error.strerror}", hint="name another file with --config"
        ) from None
    if is_trusted:
        trust_file(file, os.environ)
    return file


def _parse_assignments(assignments: Sequence[str]) -> Document:
    keys: Document = {}
    for assignment in assignments:
        key, separator, value = assignment.partition("=")
        if not (key and separator):
            raise BadInput("write each value as KEY=VALUE", hint="such as region=eu-west-1")
        keys[key] = parse_setting_value(key, value)
    return keys


def _require_unset_keys(text: str, path: Sequence[str], keys: Document) -> None:
    settings = Settings({path[0]: parse_settings_text(text).get(path[0])})
    existing_keys = settings.get_raw_value(*path)
    for key in keys:
        if isinstance(existing_keys, dict) and key in existing_keys:
            raise BadInput(
                f"{'.'.join(path)}.{key} is already set", hint="choose another name, or edit the file"
            )


def _validate_section(text: str, name: str) -> None:
    document = parse_settings_text(text)
    document = merge_mappings(document, read_settings_from_environment(os.environ, SECTIONS, document))
    sections = {section: document[section] for section in document.keys() & SECTIONS.keys()}
    sections[name] = resolve_setting_references(sections[name], os.environ, name)
    Settings(sections).get_section(import_section_model(name))


def _replace_file(file: Path, text: str) -> None:
    """Write the file atomically, and keep its permissions."""
    with tempfile.TemporaryDirectory(dir=file.parent) as folder:
        temporary_file = Path(folder, file.name)
        temporary_file.write_text(text, encoding="utf-8")
        if file.exists():
            shutil.copymode(file, temporary_file)
        temporary_file.replace(file)
