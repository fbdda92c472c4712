"""Evaluates a Helm release: its merged values, and its objects if the chart is in the repository."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from posixpath import join

from pydantic import JsonValue

from interlock.core.errors import BadInput, NotServed, PolicyDenied
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files
from interlock.core.formats.json_view import JsonView
from interlock.tools.edits.deliveries import merge_helm_values
from interlock.tools.rendering.basis.layers import (
    Layer,
    get_leaf_name,
    is_same_scalar,
    list_layered_settings,
    read_yaml_layer,
)
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.model import Assignment, Evaluation, Setting, Target
from interlock.tools.rendering.basis.programs import ProgramFailed, find_program, run_on_files
from interlock.tools.rendering.basis.unknowns import COMPUTED, has_placeholder, vary_placeholders
from interlock.tools.rendering.kubernetes.objects import (
    Trace,
    has_gitops_objects,
    list_object_settings,
    merge_object_runs,
    name_objects,
    parse_objects,
)

VALUES_SUBJECT = "values"
REMOTE_CHART_NOTE = "the chart is outside the repository: its defaults and objects are unknown"
_UNSTABLE_FUNCTION_PATTERN = re.compile(rb"\b(?:rand[A-Z]\w+|uuidv4|gen[A-Z]\w+|htpasswd|bcrypt|shuffle)\b")
_NOW_PATTERN = re.compile(rb"(\{\{(?:[^{}\"]|\"[^\"\n]*\")*?)(?<![\w.$])now\b")
_CLUSTER_FUNCTION_PATTERN = re.compile(rb'\.Capabilities\b|\blookup "')


@dataclass(frozen=True, eq=False, kw_only=True)
class HelmRelease(Target):
    """A release. `folder` is its chart, or None. `layers` are files or values, lowest precedence first."""

    release: str
    layers: tuple[str | Layer, ...] = ()

    def can_have_children(self, files: Files) -> bool:
        return has_gitops_objects(files, self.paths)

    def evaluate(self, files: Files) -> Evaluation:
        layers = [read_yaml_layer(files, layer) if isinstance(layer, str) else layer for layer in self.layers]
        given_values = merge_layers(layers)
        if self.folder is None:
            return Evaluation(
                tuple(list_layered_settings(VALUES_SUBJECT, given_values, layers)), notes=(REMOTE_CHART_NOTE,)
            )
        defaults_path = join(self.folder, "values.yaml")
        defaults = read_yaml_layer(files, defaults_path) if defaults_path in files else Layer({}, {})
        settings = list_layered_settings(
            VALUES_SUBJECT, merge_helm_values(defaults.values, given_values), [defaults, *layers]
        )
        notes: list[str] = []
        try:
            chart_files = collect_chart_files(files, self.folder, "chart")
            manifests = self._render_intact_templates(chart_files, given_values, notes)
        except (BadInput, NotServed, PolicyDenied) as error:
            return Evaluation(
                tuple(settings),
                notes=(f"only values, no objects: {error.message}",),
                is_complete=False,
                error=error.message if isinstance(error, ProgramFailed) else "",
            )
        if any(_CLUSTER_FUNCTION_PATTERN.search(content) for content in chart_files.values()):
            notes.append("the chart asks the cluster; it was rendered as for an empty one")
        settings += list_object_settings(manifests, _build_value_trace(settings))
        return Evaluation(tuple(settings), manifests, notes=tuple(notes))

    def _render_intact_templates(
        self, chart_files: dict[str, bytes], values: dict[str, JsonValue], notes: list[str]
    ) -> dict[str, Manifest]:
        """Render the chart without the templates of Secrets whose syntax the redaction broke."""
        try:
            return self._render_objects(chart_files, values)
        except ProgramFailed as error:
            broken_paths = [
                path
                for path, content in chart_files.items()
                if path.removeprefix("chart") in error.stderr
                and has_placeholder(content)
                and b"kind: Secret" in content
            ]
            if not broken_paths:
                raise
        notes += (f"the redacted {path.removeprefix('chart/')} was not rendered" for path in broken_paths)
        return self._render_intact_templates(
            chart_files | dict.fromkeys(broken_paths, f"# {COMPUTED}".encode()), values, notes
        )

    def _render_objects(self, chart_files: Files, values: dict[str, JsonValue]) -> dict[str, Manifest]:
        inputs = {**chart_files, "values.json": json.dumps(values, ensure_ascii=False).encode()}
        manifests = self._run_helm(inputs)
        varied_inputs = {path: _vary_input(content) for path, content in inputs.items()}
        if varied_inputs != inputs or any(map(_UNSTABLE_FUNCTION_PATTERN.search, inputs.values())):
            return merge_object_runs(manifests, self._run_helm(varied_inputs))
        return manifests

    def _run_helm(self, inputs: Files) -> dict[str, Manifest]:
        options = (f"--namespace={self.namespace or 'default'}", "--values=values.json", "--skip-tests")
        argv = (find_program("helm"), "template", *options, "--", self.release, "./chart")
        output = run_on_files(argv, inputs, only_reads=True)
        return name_objects(parse_objects(join(self.folder or "", "Chart.yaml"), output))


def merge_layers(layers: Sequence[Layer]) -> dict[str, JsonValue]:
    values: dict[str, JsonValue] = {}
    for layer in layers:
        values = merge_helm_values(values, layer.values)
    return values


def find_chart_folder(files: Files, folder: str | None) -> str | None:
    return folder if folder is not None and join(folder, "Chart.yaml") in files else None


def _vary_input(content: bytes) -> bytes:
    if b"now" in content:
        content = _NOW_PATTERN.sub(rb'\1(now | dateModify "9999h1m1s")', content)
    # A computed value can be a switch, and any word would turn it on.
    return vary_placeholders(content.replace(f'"{COMPUTED}"'.encode(), b'""'))


def collect_chart_files(
    files: Files, folder: str, destination: str, ancestors: tuple[str, ...] = ()
) -> dict[str, bytes]:
    """Return a chart with its `file://` dependencies. Schemas are left out, because they can refer to the network."""
    chart_files = {
        join(destination, path.removeprefix(join(folder, ""))): files[path]
        for path in list_folder_files(files, folder)
        if not path.endswith("values.schema.json")
    }
    for dependency in JsonView(read_yaml_layer(files, join(folder, "Chart.yaml")).values).get_children(
        "dependencies"
    ):
        name = dependency.get_text("name")
        vendored_folder = f"{destination}/charts/{name}"
        if any(path.startswith(vendored_folder) for path in chart_files):
            continue
        if not dependency.get_text("repository").startswith("file://") or folder in ancestors:
            raise BadInput(f"the subchart {name} is not among the readable files")
        source = join_repository_path(folder, dependency.get_text("repository").removeprefix("file://"))
        chart_files |= collect_chart_files(files, source, vendored_folder, (*ancestors, folder))
    return chart_files


def _build_value_trace(values: Sequence[Setting]) -> Trace:
    """Trace a rendered field to the only value with the same name and content, if there is one."""
    values_by_name: dict[str, list[Setting]] = {}
    for setting in values:
        values_by_name.setdefault(get_leaf_name(setting.key).replace("replicaCount", "replicas"), []).append(
            setting
        )

    def trace_field(_manifest: Manifest, key: str, value: JsonValue) -> tuple[Assignment, ...]:
        namesakes = values_by_name.get(get_leaf_name(key), [])
        candidates = [setting for setting in namesakes if is_same_scalar(setting.value, value)]
        if len(candidates) > 1:
            candidates = [
                setting for setting in candidates if setting.key.split(".")[-2:] == key.split(".")[-2:]
            ]
        return candidates[0].assignments if len(candidates) == 1 else ()

    return trace_field
