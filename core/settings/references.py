"""Resolves setting values that are references: `{from_file: PATH}`, `{from_env: NAME}` and
`NAME_API_KEY_FILE`.

References keep secrets out of the settings file. No error message repeats the value.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file

if TYPE_CHECKING:
    from pydantic import JsonValue

MAX_SECRET_FILE_BYTES = 65_536
_API_KEY_FILE_SUFFIX = "_API_KEY_FILE"


def resolve_setting_references(
    value: JsonValue, environment: Mapping[str, str], setting_path: str
) -> JsonValue:
    """Return the value with each `{from_file: PATH}` or `{from_env: NAME}` replaced by the text it names.

    Raises BadInput, naming the setting, if a file cannot be read or a variable is unset or empty.
    """
    if isinstance(value, list):
        return [
            resolve_setting_references(child, environment, f"{setting_path}.{index}")
            for index, child in enumerate(value)
        ]
    if not isinstance(value, dict):
        return value
    if list(value) == ["from_file"]:
        return read_secret_file(Path(str(value["from_file"])).expanduser(), setting_path)
    if list(value) == ["from_env"]:
        variable_name = str(value["from_env"])
        if not environment.get(variable_name):
            raise BadInput(f"setting {setting_path}: the variable {variable_name} is not set")
        return environment[variable_name]
    return {
        key: resolve_setting_references(child, environment, f"{setting_path}.{key}")
        for key, child in value.items()
    }


def read_secret_file(path: Path, setting_name: str) -> str:
    """Read the file that the setting or variable `setting_name` points to, without the trailing newline that
    editors add.
    """
    return read_text_file(path, f"the file for {setting_name}:", max_bytes=MAX_SECRET_FILE_BYTES).rstrip(
        "\r\n"
    )


def read_api_keys_from_files(environment: Mapping[str, str]) -> dict[str, str]:
    """Return a `NAME_API_KEY` entry for each `NAME_API_KEY_FILE` variable that names a readable file.

    A key that is set directly takes precedence.
    """
    paths = {
        name: Path(path)
        for name, path in environment.items()
        if name.endswith(_API_KEY_FILE_SUFFIX) and not environment.get(name.removesuffix("_FILE"))
    }
    # Unreadable files are skipped, because the variable may belong to another program. A model reports its
    # own missing key.
    readable_paths = {
        name: path for name, path in paths.items() if os.access(path, os.R_OK) and path.is_file()
    }
    return {name.removesuffix("_FILE"): read_secret_file(path, name) for name, path in readable_paths.items()}
