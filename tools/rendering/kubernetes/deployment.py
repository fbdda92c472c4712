"""What Argo CD and Flux have in common: an object of one target deploys a folder or a chart."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.environments import (
    DEFAULT_ENVIRONMENT,
    find_environment_word,
    remove_environment,
    split_environment,
)
from interlock.tools.rendering.basis.layers import Layer, build_layer, parse_first_document
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.model import Assignment, Deployer, Setting, Target
from interlock.tools.rendering.kubernetes.kustomizations import (
    collect_named_files,
    iter_named_locations,
    split_deployed_folder,
)
from interlock.tools.rendering.kubernetes.kustomize import Overlay
from interlock.tools.rendering.kubernetes.objects import is_manifest_file


@dataclass(frozen=True)
class DeployingObject:
    """A rendered object of `parent`, with its settings."""

    parent: Target
    manifest: Manifest
    settings: Sequence[Setting]
    parent_values: Sequence[Setting] = ()
    """The values of the chart that rendered the object, as in an app of apps."""

    @property
    def spec(self) -> JsonView:
        return JsonView(dict(self.manifest.document)).get_child("spec")

    def name_child(self, paths: Sequence[str] = ()) -> tuple[str, str]:
        """Return the environment and the unit of what the object deploys from `paths`."""
        texts = (self.manifest.name, *paths, self.spec.get_text("destination", "namespace"))
        names = [
            self.parent.environment,
            *(split_environment(path.rsplit(".", 1)[0])[0] for path in paths),
            *map(find_environment_word, texts),
        ]
        environment = next(
            (name for name in names if name not in ("", DEFAULT_ENVIRONMENT)), DEFAULT_ENVIRONMENT
        )
        return environment, remove_environment(self.manifest.name, environment)

    def map_lines_below(self, prefix: str) -> dict[str, Assignment]:
        """Return the winning line of each field below a key, by the rest of its key."""
        return {
            setting.key.removeprefix(prefix): setting.assignments[-1]
            for setting in self.settings
            if setting.key.startswith(prefix) and setting.assignments
        }

    def build_inline_layer(self, key: str, values: JsonValue) -> Layer:
        """Return the Helm values that a field holds as a mapping or as a block of YAML."""
        layer = self._read_inline_layer(key, values)
        name = self.manifest.name
        own_values = [
            setting
            for setting in self.parent_values
            if f"[{name}]" in setting.key or f".{name}." in f".{setting.key}"
        ]
        assignments = {
            value_key: _trace_copied_value(assignment, own_values)
            for value_key, assignment in layer.assignments.items()
        }
        return Layer(layer.values, assignments)

    def _read_inline_layer(self, key: str, values: JsonValue) -> Layer:
        lines = self.map_lines_below(key)
        field_line = lines.get("", Assignment(self.manifest.path, 0, key, None))
        if isinstance(values, str):
            document = parse_first_document(f"{key} of {self.manifest.name}", values)
            return build_layer(
                document.document,
                field_line.path,
                lambda path: field_line.line and field_line.line + document.find_field_line(path),
            )
        layer = build_layer(
            values if isinstance(values, dict) else {}, field_line.path, lambda _path: field_line.line
        )
        assignments = {
            name: replace(lines.get(f".{name}", line), key=name, value=line.value)
            for name, line in layer.assignments.items()
        }
        return Layer(layer.values, assignments)


def _trace_copied_value(assignment: Assignment, parent_values: Sequence[Setting]) -> Assignment:
    """Give a value without a line that of the parent's only value with the same key ending and content."""
    if assignment.line:
        return assignment
    origins = [
        setting.assignments[-1]
        for setting in parent_values
        if setting.key.endswith(f".{assignment.key}")
        and setting.value == assignment.value
        and setting.assignments
    ]
    if len(origins) != 1:
        return assignment
    return replace(assignment, path=origins[0].path, line=origins[0].line)


def build_overlay(
    files: Files,
    owner: DeployingObject,
    folder: str,
    *,
    deployer: Deployer,
    overrides: Mapping[str, JsonValue],
    prefix: str,
    recurse: bool,
) -> Overlay:
    """Return the target for a folder. `prefix` is the key of the owner below which `overrides` are written."""
    plain_paths, resources = split_deployed_folder(files, folder, recurse=recurse)
    if deployer == "flux":
        plain_paths = [path for path in plain_paths if not path.endswith(".json")]
    resources += [path for path in plain_paths if is_manifest_file(files, path)]
    if not resources:
        raise BadInput(f"{folder} holds no manifests in this repository")
    fields = {key: value for key, value in overrides.items() if value}
    added_locations = iter_named_locations(folder, [fields.get("components"), fields.get("patches")])
    environment, unit = owner.name_child([folder])
    overlay = Overlay(
        deployer=deployer,
        environment=environment,
        unit=unit,
        folder=folder,
        paths=frozenset(collect_named_files(files, [*resources, *added_locations])),
        namespace=owner.spec.get_text("destination", "namespace"),
        inline_text=str(fields),
        resources=tuple(resources),
        overrides=fields,
        override_lines=owner.map_lines_below(prefix),
    )
    return overlay.add_charts(files)
