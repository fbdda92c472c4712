"""Reads and merges raw settings from the YAML file and the environment. It does not interpret any section."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, cast

from interlock.core.errors import BadInput, UnknownName
from interlock.core.formats.documents import parse_yaml
from interlock.core.formats.mappings import merge_mappings
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.settings.references import read_secret_file
from interlock.core.settings_files import SETTINGS_FILE_NAMES
from interlock.core.settings_files import resolve_cache_dir as resolve_cache_dir  # noqa: PLC0414
from interlock.core.settings_files import resolve_state_dir as resolve_state_dir  # noqa: PLC0414

if TYPE_CHECKING:
    from pydantic import JsonValue

ENV_PREFIX = "INTERLOCK_"
FILE_SUFFIX = "__FILE"
ENV_ALIASES = {"INTERLOCK_MODEL": ("agent", "model"), "INTERLOCK_STORE_URL": ("store", "url")}
RESERVED_ENV_NAMES = {
    "INTERLOCK_CONFIG",
    "INTERLOCK_STATE_DIR",
    "INTERLOCK_CACHE_DIR",
    "INTERLOCK_CA_FILE",
    "INTERLOCK_SHARED",
    "INTERLOCK_KUBE_BIN",
    "INTERLOCK_LANDLOCK_MAX_VERSION",
    "INTERLOCK_RENDER_MEMORY_MB",
    "INTERLOCK_TOKEN",  # MCP clients read a service token from this variable (docs/guides/coding-agents.md); Interlock does not
}
_SECRET_KEY_SUFFIXES = ("token", "secret", "password")
_SERVICE_LINK_NAME_PATTERN = re.compile(
    r"_SERVICE_(HOST|PORT(_.*)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_(ADDR|PORT|PROTO))?$"
)
_SERVICE_LINK_URL_PATTERN = re.compile(r"(tcp|udp|sctp)://\S+")


def describe_ignored_settings_files(loaded_path: Path, environment: Mapping[str, str]) -> Iterator[str]:
    """Yield one message for each settings file that a user may expect to be read, but that is ignored in
    favour of `loaded_path`.
    """
    configured_path = environment.get("INTERLOCK_CONFIG")
    if configured_path and loaded_path != Path(configured_path):
        yield f"INTERLOCK_CONFIG names {configured_path}, which is no file; {loaded_path} is read instead"
    for sibling_path in (
        loaded_path.with_name(name) for name in SETTINGS_FILE_NAMES if loaded_path.name in SETTINGS_FILE_NAMES
    ):
        if sibling_path != loaded_path and sibling_path.is_file():
            yield f"{loaded_path} is read; {sibling_path} beside it is not"


def read_settings_file(path: Path, file_format: FileFormat) -> dict[str, JsonValue]:
    """Read the mapping of sections from a YAML settings file.

    Raises BadInput if the file cannot be read or is not a mapping of sections.
    """
    text = read_text_file(path, "settings file", may_be_empty=True)
    document = parse_own_yaml(text, f"settings file {path}", file_format).value
    if document is None:
        return {}
    if not isinstance(document, dict):
        raise BadInput(f"settings file {path} must be a mapping of sections, not a {type(document).__name__}")
    return {str(key): value for key, value in document.items()}


def read_settings_from_environment(
    environment: Mapping[str, str],
    sections: Collection[str],
    file_settings: Mapping[str, JsonValue] | None = None,
) -> dict[str, JsonValue]:
    """Read settings from `INTERLOCK_SECTION__KEY__INNER=value` variables, at any depth, and from aliases.

    The aliases are in `ENV_ALIASES`. Values are parsed as YAML, except those of aliases and plain values of
    keys that end in `token`, `secret` or `password`. A variable whose name ends in `__FILE` gives the path of
    a file that holds the value. A key in `file_settings` is matched regardless of case, and `_` matches its
    dots and dashes. `RESERVED_ENV_NAMES` and the variables that Kubernetes creates for Services are skipped.

    Raises UnknownName for an `INTERLOCK_` variable that names no section and is not an alias. Raises BadInput
    for a variable that names no key, or that names a file that cannot be read.
    """
    env_settings: dict[str, JsonValue] = {}
    # Sorted, so that a variable for one key wins over a variable for the whole mapping.
    for name, value in sorted(environment.items()):
        if (
            not name.startswith(ENV_PREFIX)
            or name in RESERVED_ENV_NAMES
            or _is_kubernetes_service_variable(name, value)
        ):
            continue
        base_name = name.removesuffix(FILE_SUFFIX)
        key_path = ENV_ALIASES.get(base_name) or tuple(base_name.removeprefix(ENV_PREFIX).lower().split("__"))
        if key_path[0] not in sections:
            raise UnknownName(
                "environment variable",
                name,
                [f"{ENV_PREFIX}{section.upper()}__" for section in sections] + [*ENV_ALIASES],
            )
        if len(key_path) < 2 or not all(key_path):
            raise BadInput(
                f"environment variable {name} names no key", hint=f"write {ENV_PREFIX}SECTION__KEY"
            )
        setting_value: JsonValue = (
            value if base_name in ENV_ALIASES else parse_setting_value(key_path[-1], value)
        )
        if base_name != name:
            setting_value = read_secret_file(Path(value), name)
        env_settings = merge_mappings(
            env_settings,
            _nest_value_under_path(
                key_path, setting_value, merge_mappings(file_settings or {}, env_settings)
            ),
        )
    return env_settings


def get_nested_setting(value: JsonValue, path: Sequence[str]) -> JsonValue:
    """Return the value under a path of keys, or None if it is not set."""
    for key in path:
        if not isinstance(value, dict):
            return None
        value = value.get(key)
    return value


def _is_kubernetes_service_variable(name: str, value: str) -> bool:
    """Return whether Kubernetes created this environment variable for a Service.

    The name of a setting contains two underscores in a row. A name that only ends in `_PORT` may be a
    mistyped setting, so its value is checked too.
    """
    if "__" in name:
        return False
    return bool(
        _SERVICE_LINK_NAME_PATTERN.search(name)
        or (name.endswith("_PORT") and _SERVICE_LINK_URL_PATTERN.fullmatch(value))
    )


def _nest_value_under_path(
    path: Sequence[str], value: JsonValue, existing_settings: JsonValue
) -> dict[str, JsonValue]:
    """Return nested mappings that hold the value under a path of keys.

    A key that is in `existing_settings` keeps its spelling from there.
    """
    existing_mapping = existing_settings if isinstance(existing_settings, dict) else {}
    matching_keys = (
        existing_key
        for existing_key in existing_mapping
        if re.sub(r"\W", "_", str(existing_key)).lower() == path[0]
    )
    key = path[0] if path[0] in existing_mapping else next(matching_keys, path[0])
    return {key: _nest_value_under_path(path[1:], value, existing_mapping.get(key)) if path[1:] else value}


def parse_setting_value(key: str, value: str) -> JsonValue:
    """Read the value of a variable or an argument as YAML. A plain secret stays text."""
    if (
        key.endswith(_SECRET_KEY_SUFFIXES)
        and value not in ("", "null")
        and not value.startswith(("'", '"', "{from_"))
    ):
        return value  # YAML would turn 0123 into a number, and would truncate a password at " #"
    try:
        parsed = parse_yaml(value, "the value")
    except BadInput:
        return value
    return cast("JsonValue", parsed)
