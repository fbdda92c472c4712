"""Computes a Helmfile's state values and templates with Helmfile itself.

Threat: Helmfile runs hooks on every command, and a template can write a hook or call `exec`.
Mechanism: Helmfile never gets a state file of the repository. It gets ours, which has no hooks, and which
names the repository's values files in their order. Values are only data. `exec` is replaced by a placeholder, and is also
switched off.
"""

from __future__ import annotations

import json
import re
from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from posixpath import basename

import yaml
from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, skim_file
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.yaml_dialects import Dialect
from interlock.tools.iac.rendering.basis.layers import parse_first_document
from interlock.tools.iac.rendering.basis.model import Unsupported
from interlock.tools.iac.rendering.basis.programs import find_program, run_on_files
from interlock.tools.iac.rendering.basis.unknowns import (
    COMPUTED,
    build_placeholder,
    merge_runs,
    vary_placeholders,
)

_ACTION_PATTERN = re.compile(r"\{\{.{0,2000}?\}\}", re.DOTALL)
_OUTSIDE_FUNCTION_PATTERN = re.compile(
    r'"(?:[^"\\]|\\.)*"|(?<![\w.$])(exec|envExec|readFile|fetchSecretValue|env|requiredEnv)\b'
)
_VARIABLE_PATTERN = re.compile(r'\b(requiredEnv|env)\s+"(\w+)"')
_COMPARED_VARIABLE_PATTERN = re.compile(
    r'\b(?:eq|ne)\s+\(\s*(?:requiredEnv|env)\s+"(\w+)"[^()]*\)\s+("[^"\\]+")'
)
_READ_PATTERN = re.compile(r'readFile[^"\n]{0,99}"([^"\n]{1,300})"([\w. ]{0,200})')
_SECRET_REFERENCE_PATTERN = re.compile(r"(?:secret)?ref\+\w+://")
_FILE_TEST_PATTERN = re.compile(r"\b(?:isFile|isDir|readDir\w*)\b")
_OVERRIDES_FOLDER = "overrides"
_VARIABLES = {"HELMFILE_DISABLE_INSECURE_FEATURES": "true"}


@dataclass(frozen=True)
class Template:
    """A text that renders to a YAML mapping. `release` is what it sees as `.Release`."""

    text: str
    release: dict[str, JsonValue] = field(default_factory=dict)


@dataclass(frozen=True)
class RenderedText:
    """A template's result in the first and in the second run (see `unknowns`)."""

    text: str
    varied_text: str

    def parse_values(self, path: str, dialect: Dialect) -> dict[str, JsonValue]:
        first = dict(parse_first_document(path, self.text, dialect).document)
        if self.varied_text == self.text:
            return first
        values = merge_runs(first, dict(parse_first_document(path, self.varied_text, dialect).document))
        return values if isinstance(values, dict) else {}


@dataclass(frozen=True)
class ValuesFile:
    """The text of a values file, or inline values as JSON."""

    text: str
    is_template: bool = False


@dataclass(frozen=True)
class StatePart:
    """What one part of a state file says about values: its defaults, and the files of the environment."""

    defaults: tuple[ValuesFile, ...]
    environment_files: tuple[ValuesFile, ...]
    uses_fallback: bool


@dataclass(frozen=True)
class StateInputs:
    """All that Helmfile computes the state values from. `overrides` are what a parent Helmfile passes."""

    environment: str
    parts: tuple[StatePart, ...] = ()
    overrides: tuple[ValuesFile, ...] = ()


def compute_state_values(state: StateInputs) -> dict[str, JsonValue]:
    first, second = _run_twice([Template("")], state)
    values = merge_runs(first.get_value("renderedvalues"), second.get_value("renderedvalues"))
    return values if isinstance(values, dict) else {}


def render_templates(templates: Sequence[Template], state: StateInputs) -> list[RenderedText | BadInput]:
    """Return the text of each template, or the error that it caused."""
    if not templates:
        return []
    try:
        first, second = _run_twice(templates, state)
    except BadInput as error:
        if len(templates) == 1:
            return [error]
        middle = len(templates) // 2
        return [*render_templates(templates[:middle], state), *render_templates(templates[middle:], state)]
    return list(map(RenderedText, _iter_texts(first), _iter_texts(second), strict=False))


def collect_template_reads(files: Files, paths: Iterable[str]) -> set[str]:
    """Return those of `paths` whose name a template passes to `readFile`. Its result is always unknown."""
    templates = [path for path in files if path.endswith(".gotmpl") or "helmfile" in path]
    reads = {read for path in templates for read in skim_file(files, path, _list_reads)}
    if not reads:
        return set()
    release_names = {name for path in templates for name in skim_file(files, path, _list_release_names)}
    known_names = set() if COMPUTED in release_names else release_names

    def can_read_path(path: str, file_name: str, is_named_by_release: bool) -> bool:
        if basename(path) != file_name:
            return False
        return not (is_named_by_release and known_names) or not known_names.isdisjoint(path.split("/"))

    return {path for path in paths if any(can_read_path(path, *read) for read in reads)}


def _list_reads(_path: str, content: bytes) -> list[tuple[str, bool]]:
    """Return each file name, and whether a folder above it has the name of a release."""
    reads = []
    for text, arguments in _READ_PATTERN.findall(content.decode(errors="replace")):
        folders = [folder for folder in text.split("/")[:-1] if "%" in folder]
        is_named_by_release = set(folders) == {"%s"} and ".Release.Name" in arguments.split()
        reads.append((basename(text), is_named_by_release))
    return reads


def _list_release_names(_path: str, content: bytes) -> list[str]:
    names = re.findall(r"""\bname: *["']?([\w.{-]{1,100})""", content.decode(errors="replace"))
    return [COMPUTED if "{" in name else name for name in names]


def hide_secret_references(text: str) -> str:
    return _SECRET_REFERENCE_PATTERN.sub(build_placeholder("reference"), text)


def _run_twice(templates: Sequence[Template], state: StateInputs) -> tuple[JsonView, JsonView]:
    inputs = _build_inputs(templates, state, vary=False)
    varied_inputs = _build_inputs(templates, state, vary=True)
    first = _run_helmfile(inputs, state.environment)
    return first, first if varied_inputs == inputs else _run_helmfile(varied_inputs, state.environment)


def _build_inputs(templates: Sequence[Template], state: StateInputs, *, vary: bool) -> dict[str, bytes]:
    inputs: dict[str, bytes] = {}

    def prepare_text(file: ValuesFile) -> bytes:
        text = _replace_outside_inputs(file.text, vary=vary) if file.is_template else file.text
        content = hide_secret_references(text).encode()
        return vary_placeholders(content.replace(f'"{COMPUTED}"'.encode(), b'""')) if vary else content

    def add_file(file: ValuesFile, folder: str = "values") -> str:
        path = f"{folder}/{len(inputs):06}.yaml{'.gotmpl' if file.is_template else ''}"
        inputs[path] = prepare_text(file)
        return path

    documents: list[object] = [{"environments": {state.environment: {}}}]
    for part in state.parts:
        environment: dict[str, object] = {"values": list(map(add_file, part.environment_files))}
        if part.uses_fallback:
            environment["mergeStrategy"] = "fallback"
        documents.append(
            {"values": list(map(add_file, part.defaults)), "environments": {state.environment: environment}}
        )
    for file in state.overrides:
        add_file(file, _OVERRIDES_FOLDER)
    releases = []
    for index, template in enumerate(templates):
        # The release's own fields stay out of our state file, where Helmfile would interpret them.
        text = f"{{{{ $interlockRelease := fromJson {json.dumps(json.dumps(template.release))} }}}}"
        text += _ACTION_PATTERN.sub(lambda action: _rebind_release(action[0]), template.text)
        # The result must come back as text, because Helm reads it by other rules than Helmfile.
        encoded_text = b64encode(prepare_text(ValuesFile(text, is_template=True)))
        inputs[f"{index}.yaml.gotmpl"] = b'text: "{{ tpl (b64dec "%s") . | b64enc }}"' % encoded_text
        releases.append({"name": f"r{index:06}", "chart": "./none", "values": [f"{index}.yaml.gotmpl"]})
    documents.append({"releases": releases})
    inputs["helmfile.yaml"] = yaml.safe_dump_all(documents).encode()
    return inputs


def _rebind_release(action: str) -> str:
    """Replace `.Release`, except in quoted text, which is meant for a later rendering."""
    pattern = r'"(?:[^"\\]|\\.)*(?:"|$)|`[^`]*(?:`|$)|(?<![\w)])(\$?\.Release\b)'
    return re.sub(pattern, lambda match: "$interlockRelease" if match[1] else match[0], action)


def _replace_outside_inputs(text: str, *, vary: bool) -> str:
    """Replace variables and commands. In the second run a variable is what the text compares it with, or empty."""
    compared_values = dict(_COMPARED_VARIABLE_PATTERN.findall(text))

    def replace_variable(match: re.Match[str]) -> str:
        value = f'"{build_placeholder(match[2])}"'
        if vary:
            value = compared_values.get(match[2], '""' if match[1] == "env" else value)
        return f"print {value}"

    def replace_function(match: re.Match[str]) -> str:
        return f'coalesce "{build_placeholder(match[1])}"' if match[1] else match[0]

    def replace_action(action: re.Match[str]) -> str:
        if function := _FILE_TEST_PATTERN.search(action[0]):
            raise Unsupported(f"{function[0]} is not supported")
        return _OUTSIDE_FUNCTION_PATTERN.sub(
            replace_function, _VARIABLE_PATTERN.sub(replace_variable, action[0])
        )

    return _ACTION_PATTERN.sub(replace_action, text)


def _run_helmfile(inputs: dict[str, bytes], environment: str) -> JsonView:
    options = [f"--state-values-file={path}" for path in inputs if path.startswith(_OVERRIDES_FOLDER)]
    options += [f"--environment={environment}", "build", "--embed-values"]
    argv: tuple[str | Path, ...] = (find_program("helmfile"), "--helm-binary", find_program("helm"), *options)
    output = run_on_files(argv, inputs, variables=_VARIABLES)
    return JsonView(dict(parse_first_document("helmfile build", output, "helmfile").document))


def _iter_texts(state: JsonView) -> Iterator[str]:
    for release in sorted(state.get_children("releases"), key=lambda release: release.get_text("name")):
        encoded_texts = (values.get_text("text") for values in release.get_children("values"))
        yield b64decode("".join(encoded_texts)).decode(errors="replace")
