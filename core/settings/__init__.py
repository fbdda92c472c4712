"""Loads the settings from `interlock.yaml`, `INTERLOCK_*` variables and flags.

Later sources override earlier ones.

One object serves the whole process. Each package owns the model of its section. `SECTIONS` maps a section
name to its model, which is imported when the section is read. Unknown sections and keys are refused with the
nearest valid name. Secrets are masked for display. Only validation imports pydantic, so that `interlock mcp` can list
its tools sooner.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any, get_args

from interlock.core.errors import BadInput, UnknownName
from interlock.core.formats.mappings import map_json_strings, merge_mappings
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.mistakes import collect_mistakes, report_mistakes
from interlock.core.settings.file_format import build_settings_format
from interlock.core.settings.load import (
    describe_ignored_settings_files,
    get_nested_setting,
    read_settings_file,
    read_settings_from_environment,
)
from interlock.core.settings.references import resolve_setting_references
from interlock.core.settings.relative_paths import PathMapper, anchor_relative_paths, map_setting_paths
from interlock.core.settings.untrusted import HARMLESS_SECTIONS, HarmlessSelection
from interlock.core.settings.withheld import WithheldSettings
from interlock.core.settings.workspace_paths import find_workspace_root, is_inside_workspace
from interlock.core.settings_files import VersionLocator, compute_readable_digests, locate_settings
from interlock.core.source_declarations import SOURCES
from interlock.core.variables import find_trimmed_variables

if TYPE_CHECKING:
    from pydantic import BaseModel, JsonValue

_FIXED_SECTIONS = {
    "agent": "interlock.agent.settings:AgentSettings",
    "alerts": "interlock.agent.incidents.settings:AlertsSettings",
    "approvals": "interlock.approvals.settings:ApprovalsSettings",
    "audit": "interlock.core.audit.settings:AuditSettings",
    "clusters": "interlock.core.clusters.settings:ClustersSettings",
    "history": "interlock.core.history.settings:HistorySettings",
    "identity": "interlock.core.identity.settings:IdentitySettings",
    "knowledge": "interlock.tools.knowledge.settings:KnowledgeSettings",
    "mcp": "interlock.surfaces.mcp.settings:McpSettings",
    "policy": "interlock.core.policy.settings:PolicySettings",
    "redaction": "interlock.core.policy.unredacted_search:RedactionSettings",
    "rendering": "interlock.tools.iac.rendering.settings:RenderingSettings",
    "serve": "interlock.surfaces.serve_settings:ServeSettings",
    "slack": "interlock.surfaces.slack.settings:SlackSettings",
    "store": "interlock.core.store.settings:StoreSettings",
    "team": "interlock.agent.team.settings:TeamSettings",
    "terraform": "interlock.tools.iac.terraform.settings:TerraformSettings",
    "upstream": "interlock.tools.sources.upstream.settings:UpstreamSettings",
}
_SOURCE_SECTIONS = {
    source.section: f"{source.package}.settings:{source.settings_class}" for source in SOURCES
}
SECTIONS: dict[str, str] = dict(sorted((_FIXED_SECTIONS | _SOURCE_SECTIONS).items()))
OWN_FOLDER_KEY = "paths_relative_to_file"
"""With this key, a file's relative paths count from its own folder, also under `--config`."""
SECRET_MASK = "********"  # noqa: S105 - the mask itself
_URL_PASSWORD_PATTERN = re.compile(r"(://[^/:@\s]*:)\S*@")


class Settings:
    """The configured settings, held as raw sections.

    `get_section` returns one validated section. `notes` describes the settings files that were not read.
    `sources` names the file that applies whole, and `withheld` what does not apply of an untrusted one.
    `mistakes` are the ambiguous values in these files.
    """

    def __init__(
        self,
        raw_sections: Mapping[str, JsonValue],
        *,
        sources: tuple[str, ...] = (),
        notes: tuple[str, ...] = (),
        withheld: WithheldSettings | None = None,
        mistakes: tuple[str, ...] = (),
    ) -> None:
        for name in raw_sections:
            if name not in SECTIONS:
                raise UnknownName("settings section", name, SECTIONS)
        self._raw_sections = dict(raw_sections)
        self.sources = sources
        self._source_digests = compute_readable_digests(sources)
        self.notes = notes
        self.mistakes = mistakes
        self.withheld = withheld or WithheldSettings()

    def get_section[Section: BaseModel](self, model: type[Section]) -> Section:
        """Validate and return the section that `model` describes.

        Raises UnknownName for a key that the model does not have, and BadInput for a value that the model
        refuses.
        """
        name = _find_section_name(model)
        raw_section = self._raw_sections.get(name)
        if not raw_section and not model.__pydantic_complete__:
            # The defaults need no validation, and building a section's validator is slow.
            return _construct_default_section(model)
        return _validate_settings_section(name, model, raw_section or {}, self)

    def get_raw_value(self, *path: str) -> JsonValue:
        """Return a setting as it was written, without validation or default. Return None if it is not set."""
        return get_nested_setting(self._raw_sections, path)

    def replace_raw_value(self, path: Sequence[str], value: JsonValue) -> Settings:
        """Return the settings with another value at `path`. None removes the setting."""
        sections = _replace_nested_value(self._raw_sections, path, value)
        return Settings(
            sections, sources=self.sources, notes=self.notes, withheld=self.withheld, mistakes=self.mistakes
        )

    def has_edited_source(self) -> bool:
        """Return whether the file in `sources` has changed since it was loaded. Nothing is reloaded."""
        return compute_readable_digests(self.sources) != self._source_digests

    def list_files(self) -> tuple[str, ...]:
        """Return the files that apply whole or in part."""
        return (*self.sources, str(self.withheld.file)) if self.withheld.file else self.sources

    def validate_all_sections(self) -> None:
        """Validate every configured section, so that a mistake is reported at startup rather than on first
        use.
        """
        for name in self._raw_sections:
            self.get_section(import_section_model(name))

    def dump_with_masked_secrets(self) -> dict[str, JsonValue]:
        """Return every section with its defaults filled in and its secrets masked, for `interlock config
        show`.
        """
        return {
            name: _mask_section_secrets(self.get_section(import_section_model(name)))
            for name in sorted(SECTIONS)
        }


def load_settings(
    path: Path | None = None,
    *,
    flags: Mapping[str, JsonValue] | None = None,
    environment: Mapping[str, str] | None = None,
    trusts_current_folder: bool = True,
    locate_version: VersionLocator = Path,
    map_path: PathMapper | None = None,
    only_section: str = "",
) -> Settings:
    """Load the settings from the file, the environment and the flags.

    `path` is the file named by `--config`, and it must exist. Without it, the default locations are tried.
    `flags` holds the sections from the command line, which have the highest precedence. `environment`
    defaults to the environment of the process. Without `trusts_current_folder`, a file there needs the user's trust.
    A review passes `locate_version` and `map_path` to read the file, and the files that it names, from its base.
    With `only_section`, which may be `SECTION.KEY`, all else is dropped, and its secrets are not read.

    Raises BadInput for an unknown section, or if a file or a referenced variable cannot be read. The content
    of a section is not validated yet.
    """
    environment = os.environ if environment is None else environment
    environment = {**environment, **find_trimmed_variables(environment)}
    file_sections: dict[str, JsonValue] = {}
    sources: list[str] = []
    notes: tuple[str, ...] = ()
    withheld = WithheldSettings()
    location = locate_settings(
        path, environment, trusts_current_folder=trusts_current_folder, locate_version=locate_version
    )
    with collect_mistakes() as mistakes:
        if location.path:
            file_sections = _read_sections(
                location.path, SETTINGS_FORMAT, locate_version, uses_own_folder=location.is_in_parent_folder
            )
            sources.append(str(location.path))
            if not path:
                notes += tuple(describe_ignored_settings_files(location.path, environment))
        if location.untrusted_path:
            file_sections, withheld = _add_harmless_settings(
                file_sections, location.untrusted_path, locate_version, environment, flags or {}
            )
            notes += withheld.describe_keys(withheld.keys)
    report_mistakes(mistakes)
    # A reference counts as one value. An environment variable replaces it whole, and the referenced file is
    # then not read.
    configured_sections = merge_mappings(
        file_sections, read_settings_from_environment(environment, SECTIONS, file_sections)
    )
    if only_section:
        section_name, _, key = only_section.partition(".")
        section = configured_sections.get(section_name) or {}
        if key and isinstance(section, dict):
            section = {key: section.get(key)}
        configured_sections = {section_name: section}
    if map_path:
        configured_sections = {
            name: map_setting_paths(section, name, map_path) for name, section in configured_sections.items()
        }
    resolved_sections = {
        name: resolve_setting_references(section, environment, name)
        for name, section in configured_sections.items()
    }
    sections = merge_mappings(resolved_sections, flags or {})
    return Settings(
        sections, sources=tuple(sources), notes=notes, withheld=withheld, mistakes=tuple(mistakes)
    )


def _replace_nested_value(
    mapping: Mapping[str, JsonValue], path: Sequence[str], value: JsonValue
) -> dict[str, JsonValue]:
    key, *inner_path = path
    entries = dict(mapping)
    old_value = entries.pop(key, None)
    if inner_path:
        inner_mapping = old_value if isinstance(old_value, dict) else {}
        value = _replace_nested_value(inner_mapping, inner_path, value) or None
    if value is not None:
        entries[key] = value
    return entries


def _read_sections(
    file: Path, file_format: FileFormat, locate_version: VersionLocator, *, uses_own_folder: bool
) -> dict[str, JsonValue]:
    sections = read_settings_file(locate_version(file), file_format)
    asks_for_own_folder = sections.pop(OWN_FOLDER_KEY, False)
    if not isinstance(asks_for_own_folder, bool):
        raise BadInput(f"setting {OWN_FOLDER_KEY} must be true or false")
    if not (uses_own_folder or asks_for_own_folder):
        return sections
    folder = file.absolute().parent
    return {name: anchor_relative_paths(section, folder, name) for name, section in sections.items()}


def _add_harmless_settings(
    user_sections: dict[str, JsonValue],
    file: Path,
    locate_version: VersionLocator,
    environment: Mapping[str, str],
    flags: Mapping[str, JsonValue],
) -> tuple[dict[str, JsonValue], WithheldSettings]:
    workspace = find_workspace_root(file, environment)
    if locate_version(file).is_symlink() and not is_inside_workspace(file, workspace):
        return user_sections, WithheldSettings(file, keys=((),))
    project_sections = _read_sections(
        file, _UNTRUSTED_FORMAT, locate_version, uses_own_folder=file.parent != Path.cwd()
    )
    overrides = merge_mappings(read_settings_from_environment(environment, SECTIONS), flags)
    selection = HarmlessSelection(workspace, user_sections, overrides, environment)
    sections = selection.merge_sections(project_sections)
    withheld = WithheldSettings(
        file,
        keys=tuple(selection.withheld_keys),
        workspace=workspace,
        applied_paths=tuple(selection.applied_paths),
        exclusions=tuple(selection.iter_dropped_exclusions(project_sections, sections)),
    )
    return sections, withheld


def import_section_model(name: str) -> type[BaseModel]:
    """Import and return the model class of a settings section."""
    from pydantic import BaseModel

    module, _, attribute = SECTIONS[name].partition(":")
    model = getattr(import_module(module), attribute)
    assert isinstance(model, type)
    assert issubclass(model, BaseModel)
    return model


SETTINGS_FORMAT = build_settings_format(SECTIONS, import_section_model)
# To validate another section of an untrusted file could load a plug-in.
_UNTRUSTED_FORMAT = build_settings_format(HARMLESS_SECTIONS, import_section_model)


def _find_section_name(model: type[BaseModel]) -> str:
    model_path = f"{model.__module__}:{model.__qualname__}"
    return next(name for name, section_model_path in SECTIONS.items() if section_model_path == model_path)


def _construct_default_section[Section: "BaseModel"](model: type[Section]) -> Section:
    # Pydantic would parse the signature of each of these factories, at every call.
    empty_values: dict[str, Any] = {}
    for name, field in model.model_fields.items():
        if field.default_factory is dict:
            empty_values[name] = {}
        elif field.default_factory is list:
            empty_values[name] = []
    return model.model_construct(set(), **empty_values)


def _validate_settings_section[Section: "BaseModel"](
    name: str, model: type[Section], raw_section: object, settings: Settings
) -> Section:
    from pydantic import ValidationError

    if not isinstance(raw_section, Mapping):
        raise BadInput(f"settings section {name!r} must be a mapping")
    try:
        # The context lets a section refer to another one.
        return model.model_validate(raw_section, context=settings)
    except ValidationError as error:
        first_error = error.errors()[0]
        setting_path = ".".join([name, *(str(part) for part in first_error["loc"])])
        if first_error["type"] == "extra_forbidden":
            valid_keys = _list_model_keys_at_path(model, first_error["loc"][:-1])
            raise UnknownName(
                f"setting in {setting_path.rpartition('.')[0]!r}:", str(first_error["loc"][-1]), valid_keys
            ) from None
        raise BadInput(f"setting {setting_path}: {first_error['msg']}") from None


def _list_model_keys_at_path(model: type[BaseModel], path: Sequence[str | int]) -> list[str]:
    """Return the keys that the model accepts at a nested path, or an empty list if no model defines them
    there.
    """
    from pydantic import BaseModel

    current_type: object = model
    for step in path:
        if (
            isinstance(current_type, type)
            and issubclass(current_type, BaseModel)
            and step in current_type.model_fields
        ):
            current_type = current_type.model_fields[str(step)].annotation
        # A list index or a mapping key leads to the element type of the list or mapping.
        type_arguments = [
            type_argument
            for type_argument in get_args(current_type)
            if type_argument not in (str, type(None))
        ]
        current_type = type_arguments[-1] if type_arguments else current_type
    return (
        list(current_type.model_fields)
        if isinstance(current_type, type) and issubclass(current_type, BaseModel)
        else []
    )


def _mask_section_secrets(section: BaseModel) -> dict[str, JsonValue]:
    from pydantic import SecretStr

    masked_fields: dict[str, JsonValue] = {}
    for key, value in section.model_dump(mode="json").items():
        is_secret = isinstance(getattr(section, key), SecretStr)
        masked_fields[key] = (
            SECRET_MASK if is_secret and getattr(section, key) else _mask_url_passwords(value)
        )
    return masked_fields


def _mask_url_passwords(value: JsonValue) -> JsonValue:
    """Return the value with the password between `user:` and `@` masked in every URL that it contains."""
    return map_json_strings(value, lambda text: _URL_PASSWORD_PATTERN.sub(rf"\1{SECRET_MASK}@", text))
