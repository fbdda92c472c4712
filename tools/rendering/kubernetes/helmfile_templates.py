"""Renders Helmfile's templates with Helmfile itself.

Threat: Helmfile runs hooks on every command, and a template can write a hook or call `exec`.
Mechanism: Helmfile never gets a state file of the repository. It gets ours, which has no hooks, and which
loads the repository's text as values. Values are only data. `exec` is replaced by a placeholder, and is also
switched off.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, field

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.layers import parse_first_document
from interlock.tools.rendering.basis.programs import find_program, run_on_files
from interlock.tools.rendering.basis.unknowns import (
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
_SECRET_REFERENCE_PATTERN = re.compile(r"(?:secret)?ref\+\w+://")
_FILE_TEST_PATTERN = re.compile(r"\b(?:isFile|isDir|readDir\w*)\b")
_VARIABLES = {"HELMFILE_DISABLE_INSECURE_FEATURES": "true"}


@dataclass(frozen=True)
class Template:
    """A text that renders to a YAML mapping. `release` is what it sees as `.Release`."""

    text: str
    release: dict[str, JsonValue] = field(default_factory=dict)


def render_templates(
    templates: Sequence[Template], environment: str, state_values: dict[str, JsonValue]
) -> list[dict[str, JsonValue] | BadInput]:
    """Return the values of each template, or the error that it caused."""
    if not templates:
        return []
    try:
        inputs = _build_inputs(templates, environment, state_values, vary=False)
        varied_inputs = _build_inputs(templates, environment, state_values, vary=True)
        documents = _run_helmfile(inputs, environment)
        varied_documents = documents if varied_inputs == inputs else _run_helmfile(varied_inputs, environment)
    except BadInput as error:
        if len(templates) == 1:
            return [error]
        middle = len(templates) // 2
        halves = (templates[:middle], templates[middle:])
        return [outcome for half in halves for outcome in render_templates(half, environment, state_values)]
    merged = (merge_runs(*pair) for pair in zip(documents, varied_documents, strict=True))
    return [document if isinstance(document, dict) else {} for document in merged]


def hide_secret_references(text: str) -> str:
    return _SECRET_REFERENCE_PATTERN.sub(build_placeholder("reference"), text)


def _build_inputs(
    templates: Sequence[Template], environment: str, state_values: dict[str, JsonValue], *, vary: bool
) -> dict[str, bytes]:
    texts = {"state.yaml": json.dumps(state_values, ensure_ascii=False)}
    releases = []
    for index, template in enumerate(templates):
        text = _replace_outside_inputs(template.text, vary=vary)
        # The release's own fields stay out of our state file, where Helmfile would interpret them.
        release = json.dumps(json.dumps(template.release))
        text = _ACTION_PATTERN.sub(lambda action: _rebind_release(action[0]), text)
        texts[f"{index}.yaml.gotmpl"] = f"{{{{ $interlockRelease := fromJson {release} }}}}{text}"
        releases.append({"name": f"r{index:06}", "chart": "./none", "values": [f"{index}.yaml.gotmpl"]})
    if vary:
        texts["state.yaml"] = texts["state.yaml"].replace(f'"{COMPUTED}"', '""')
    environments = json.dumps({environment: {"values": ["state.yaml"]}})
    inputs = {path: hide_secret_references(text).encode() for path, text in texts.items()}
    inputs["helmfile.yaml"] = (
        f"environments: {environments}\n---\nreleases: {json.dumps(releases)}\n".encode()
    )
    return {path: vary_placeholders(content) for path, content in inputs.items()} if vary else inputs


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
            raise BadInput(f"{function[0]} is not supported")
        return _OUTSIDE_FUNCTION_PATTERN.sub(
            replace_function, _VARIABLE_PATTERN.sub(replace_variable, action[0])
        )

    return _ACTION_PATTERN.sub(replace_action, text)


def _run_helmfile(inputs: dict[str, bytes], environment: str) -> list[JsonValue]:
    argv = (
        find_program("helmfile"),
        "--helm-binary",
        find_program("helm"),
        f"--environment={environment}",
        "build",
        "--embed-values",
    )
    output = run_on_files(argv, inputs, variables=_VARIABLES)
    releases = JsonView(dict(parse_first_document("helmfile build", output).document)).get_children(
        "releases"
    )
    layers = (
        release.get_value("values")
        for release in sorted(releases, key=lambda release: release.get_text("name"))
    )
    return [values[0] if isinstance(values, list) and values else {} for values in layers]
