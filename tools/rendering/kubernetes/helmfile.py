"""Evaluates one environment of a Helmfile into its state values and its Helm releases."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from posixpath import dirname

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files
from interlock.core.formats.json_view import JsonView
from interlock.tools.edits.deliveries import expand_dotted_key, parse_helm_parameter
from interlock.tools.rendering.basis.environments import DEFAULT_ENVIRONMENT, split_environment
from interlock.tools.rendering.basis.layers import (
    Layer,
    decode_file,
    iter_leaves,
    list_layered_settings,
    parse_first_document,
    read_yaml_layer,
)
from interlock.tools.rendering.basis.model import Assignment, Evaluation, FailedTarget, Setting, Target
from interlock.tools.rendering.basis.unknowns import COMPUTED
from interlock.tools.rendering.kubernetes.helm import HelmRelease, find_chart_folder, merge_layers
from interlock.tools.rendering.kubernetes.helmfile_templates import (
    Template,
    hide_secret_references,
    render_templates,
)
from interlock.tools.rendering.kubernetes.template_lines import build_template_layer

_STATE_FILE_PATTERN = re.compile(r"(?:^|/)helmfile(?:\.d/[^/]+)?\.ya?ml(?:\.gotmpl)?$")
_RELEASE_REFERENCE_PATTERN = re.compile(
    r"\{\{-?\s*\.(Release\.Name|Release\.Namespace|Environment\.Name)\s*-?\}\}"
)
_UNSUPPORTED_KEYS = (
    "jsonPatches",
    "strategicMergePatches",
    "transformers",
    "setTemplate",
    "inherit",
    "postRenderer",
)
_INPUT_KEYS = ("name", "values", "valuesTemplate", "secrets", "set", "setString", "installed", "condition")
"""The keys of a release that show in other settings."""
_MAX_STATE_FILES = 50


@dataclass(frozen=True, eq=False, kw_only=True)
class HelmfileEnvironment(Target):
    """One environment of a state file. Helmfile knows it as `name`."""

    state_file: str
    name: str

    def can_have_children(self, files: Files) -> bool:
        return True

    def evaluate(self, files: Files) -> Evaluation:
        state = _State(files, self)
        state.load_file(self.state_file)
        settings = list_layered_settings("state values", state.values, state.layers)
        settings += state.iter_release_settings()
        return Evaluation(tuple(settings), children=tuple(state.iter_releases()), notes=tuple(state.notes))


def find_helmfile_targets(files: Files) -> Iterator[HelmfileEnvironment]:
    for path in filter(_STATE_FILE_PATTERN.search, files):
        text = files[path].decode(errors="replace")
        bases = (join_repository_path(dirname(path), name) for name in _list_section_entries(text, "bases"))
        texts = [text, *(files[base].decode(errors="replace") for base in bases if base in files)]
        names = dict.fromkeys(_list_section_entries("\n".join(texts), "environments"))
        folder_environment, unit = split_environment(path)
        for name in names or [DEFAULT_ENVIRONMENT]:
            yield HelmfileEnvironment(
                deployer="helmfile",
                environment=name if names else folder_environment,
                unit=unit,
                folder=None,
                paths=frozenset([path]),
                state_file=path,
                name=name,
            )


def _list_section_entries(text: str, section: str) -> list[str]:
    """Return the keys or list entries directly below a top-level key of a template."""
    entries = []
    for body in re.findall(
        rf"(?m)^{section}:.*\n((?:(?:[ #{{\r].*|- .*|)\n)*)", text.removeprefix("\ufeff") + "\n"
    ):
        lines = re.findall(r"(?m)^( *(?:- )?)[\"']?([\w./][\w./-]*)", body)
        entries += [name for indent, name in lines if indent == lines[0][0]]
    return entries


class _State:
    """A state file, read part by part as Helmfile does: each part sees the values of those before it."""

    def __init__(self, files: Files, target: HelmfileEnvironment) -> None:
        self._files = files
        self._target = target
        self._folder = dirname(target.state_file)
        self._default_layers: list[Layer] = []
        self._environment_layers: list[Layer] = []
        self._releases: list[tuple[str, JsonView]] = []
        self._repository_urls: dict[str, str] = {}
        self._rendered: dict[tuple[int, str], dict[str, JsonValue] | BadInput] = {}
        self._file_count = 0
        self.notes: list[str] = []

    @property
    def layers(self) -> list[Layer]:
        return self._default_layers + self._environment_layers

    @property
    def values(self) -> dict[str, JsonValue]:
        return merge_layers(self.layers)

    def load_file(self, path: str) -> None:
        self._file_count += 1
        if self._file_count > _MAX_STATE_FILES:
            raise BadInput(f"it has more than {_MAX_STATE_FILES} bases")
        for text in re.split(r"(?m)^---[ \t]*$", decode_file(self._files, path)):
            part = JsonView(self._render_text(path, text))
            for base in part.get_string_list("bases"):
                self.load_file(join_repository_path(self._folder, base))
            environment = part.get_child("environments", self._target.name)
            self._default_layers += self._iter_layers(path, part)
            self._environment_layers += self._iter_layers(path, environment)
            self._releases += [(path, release) for release in part.get_children("releases")]
            for repository in part.get_children("repositories"):
                self._repository_urls[repository.get_text("name")] = repository.get_text("url")
            if part.get_value("helmfiles"):
                self.notes.append(
                    "nested helmfiles are not followed, and the values passed to them are not read"
                )

    def iter_release_settings(self) -> Iterator[Setting]:
        for path, release in self._releases:
            fields: dict[str, JsonValue] = {
                key: value for key, value in release.raw.items() if value and key not in _INPUT_KEYS
            }
            if url := self._repository_urls.get(release.get_text("chart").partition("/")[0]):
                fields["repository"] = url
            fields["installed"] = self._read_installed(release)
            name = release.get_text("name")
            lines = enumerate(decode_file(self._files, path).split("\n"), 1)
            line = next((number for number, text in lines if text.strip("- ") == f"name: {name}"), 0)
            yield from (
                Setting(f"release {name}", key, value, (Assignment(path, line, key, value),))
                for key, _, value in iter_leaves(fields)
            )

    def iter_releases(self) -> Iterator[Target]:
        releases = [(path, release) for path, release in self._releases if self._read_installed(release)]
        templates = {
            (id(release), entry): Template(decode_file(self._files, entry), _describe_release(release))
            for _, release in releases
            for entry in self._list_entries(release)
            if isinstance(entry, str) and entry.endswith(".gotmpl") and entry in self._files
        }
        outcomes = render_templates(list(templates.values()), self._target.name, self.values)
        self._rendered = dict(zip(templates, outcomes, strict=True))
        names = [release.get_text("name") for _, release in releases]
        for name, (path, release) in zip(names, releases, strict=True):
            unit = name if names.count(name) == 1 else f"{release.get_text('namespace')}/{name}"
            yield self._build_release(path, release, unit)

    def _build_release(self, path: str, release: JsonView, unit: str) -> Target:
        chart = self._fill_names(release.get_text("chart"), release)
        folder = find_chart_folder(self._files, join_repository_path(self._folder, chart))
        environment = self._target.environment
        value_files = [entry for entry in self._list_entries(release) if isinstance(entry, str)]
        paths = list_folder_files(self._files, folder).union(value_files)
        try:
            if key := next((key for key in _UNSUPPORTED_KEYS if release.get_value(key)), ""):
                raise BadInput(f"{key} is not supported")
            layers = (*self._iter_layers(path, release), *self._iter_set_layers(path, release))
        except BadInput as error:
            return FailedTarget(
                deployer="helmfile",
                environment=environment,
                unit=unit,
                folder=folder,
                paths=frozenset(paths & self._files.keys()),
                reason=error.message,
                definition=release.raw,
            )
        return HelmRelease(
            deployer="helmfile",
            environment=environment,
            unit=unit,
            folder=folder,
            paths=paths,
            inline_text=str(merge_layers(layers)),
            release=release.get_text("name"),
            namespace=self._fill_names(release.get_text("namespace"), release),
            layers=layers,
        )

    def _read_installed(self, release: JsonView) -> JsonValue:
        if release.get_value("installed") is False:
            return False
        if release.get_value("installedTemplate"):
            return COMPUTED
        if condition := release.get_text("condition"):
            return JsonView(self.values).get_value(*condition.split(".")) or False
        return release.get_value("installed") or True

    def _list_entries(self, owner: JsonView) -> list[JsonValue]:
        """Return the inline values and the paths of values files. SOPS leaves the keys of `secrets` readable."""
        sections = (owner.get_value(key) for key in ("valuesTemplate", "values", "secrets"))
        return [
            join_repository_path(self._folder, self._fill_names(entry, owner))
            if isinstance(entry, str)
            else entry
            for section in sections
            if isinstance(section, list)
            for entry in section
        ]

    def _fill_names(self, text: str, release: JsonView) -> str:
        names = {"Release.Name": release.get_text("name"), "Release.Namespace": release.get_text("namespace")}
        return _RELEASE_REFERENCE_PATTERN.sub(lambda match: names.get(match[1], self._target.name), text)

    def _iter_layers(self, path: str, owner: JsonView) -> Iterator[Layer]:
        may_be_missing = owner.get_text("missingFileHandler") not in ("", "Error")
        for entry in self._list_entries(owner):
            if isinstance(entry, dict):
                if owner.get_value("valuesTemplate") and "{{" in str(entry):
                    raise BadInput("inline templates in valuesTemplate are not supported")
                yield self._trace_values(entry, path)
            elif isinstance(entry, str) and (
                entry in self._files or not may_be_missing or set(entry) & set("{*")
            ):
                yield self._read_values_file(entry, owner)

    def _read_values_file(self, path: str, owner: JsonView) -> Layer:
        text = hide_secret_references(decode_file(self._files, path))
        if not path.endswith(".gotmpl"):
            layer = read_yaml_layer({path: text.encode()}, path)
            return Layer(
                {key: value for key, value in layer.values.items() if key != "sops"}, layer.assignments
            )
        values = self._rendered.get((id(owner), path))
        if isinstance(values, BadInput):
            raise BadInput(f"{path}: {values.message}")
        return self._trace_values(self._render_text(path, text) if values is None else values, path)

    def _iter_set_layers(self, path: str, release: JsonView) -> Iterator[Layer]:
        for section in ("set", "setString"):
            for entry in release.get_children(section):
                name = entry.get_text("name")
                value = entry.get_value("value")
                if value is None or set(name) & set("[\\"):
                    raise BadInput(f"the form of `{section}` for {name} is not supported")
                text = str(value).lower() if isinstance(value, bool) else str(value)
                yield self._trace_values(
                    expand_dotted_key(name, parse_helm_parameter(text) if section == "set" else text), path
                )

    def _trace_values(self, values: dict[str, JsonValue], path: str) -> Layer:
        state = {key: assignment for layer in self.layers for key, assignment in layer.assignments.items()}
        return build_template_layer(values, path, decode_file(self._files, path), state)

    def _render_text(self, path: str, text: str) -> dict[str, JsonValue]:
        # Since Helmfile 1, a plain file is no template, and its actions are filled in for each release.
        actions = (
            text if path.endswith(".gotmpl") or "`" in text else _RELEASE_REFERENCE_PATTERN.sub("", text)
        )
        if "{{" not in actions:
            return dict(parse_first_document(path, hide_secret_references(text)).document)
        (values,) = render_templates([Template(text)], self._target.name, self.values)
        if isinstance(values, BadInput):
            raise BadInput(f"{path}: {values.message}")
        if isinstance(values.get("releases"), str):
            raise BadInput(f"the releases of {path} depend on environment variables or commands")
        return values


def _describe_release(release: JsonView) -> dict[str, JsonValue]:
    fields: dict[str, JsonValue] = {
        key.title(): release.get_text(key) for key in ("name", "namespace", "chart")
    }
    return fields | {"Labels": release.get_value("labels") or {}}
