"""Finds the parts of a file that run programs or choose a state when a pipeline renders or plans it."""

from __future__ import annotations

import json
import posixpath
from collections.abc import Iterator
from typing import NamedTuple

import yaml

from interlock.core.errors import BadInput
from interlock.core.formats.documents import BoundedLoader
from interlock.core.formats.image_names import split_image_name
from interlock.core.formats.json_view import JsonView, iter_keyed_mappings
from interlock.core.hcl.blocks import Block, parse_hcl_file
from interlock.core.hcl.parser import read_node_text
from interlock.core.text.linear_regex import compile_linear

HCL_CODE_SUFFIXES = (".tf", ".tofu", ".hcl")
_SCRIPT_SUFFIXES = (".sh", ".bash", ".ps1", ".bat", ".cmd", ".groovy", ".zsh", ".py", ".rb", ".pl")
_TASK_TEMPLATE_KEYS = frozenset({"description", "image", "command"})
_PATTERN_BY_FILE_REFUSAL = {
    "it is a script, which a pipeline may run": compile_linear(r"\A#!"),
    "it configures a pipeline": compile_linear(
        r"(?m)^[ ]*(?:runs-on:|(?:before_|after_)?script:\s*(?:- |\[)|- (?:bash|pwsh|powershell|script):|- (?:task|uses): \S+@)|^(?:stages|steps):"
        r"|^extends:[\s{]*(?:template|parameters):|^jobs:\s*- (?:job|deployment|template):"
    ),
    "it configures Interlock": compile_linear(
        r"""(?m)interlock\.io/|^(?:approvals|second_signature):|\bchart["']?[ ]*[:=][ ]*["']?(?:\S*/)?interlock\b"""
    ),
}
_OWN_NAME_PATTERN = compile_linear(r"""\bname["']?[ ]*[:=][ ]*["']?(?:\S*/)?interlock\b""")
_NAMING_KEYS = ("metadata", "target", "roleRef", "subjects", "dependencies", "helmCharts", "releases")
"""The keys under which a name says what a file deploys, patches or gives rights to."""
_BACKEND_SETTING_PATTERN = compile_linear(
    r"(?m)^[ \t]*(?:bucket|key|prefix|address|conn_str|organization|container_name|storage_account_name)[ \t]*="
)
_LOCAL_REFERENCE_PATTERN = compile_linear(r"\$\{local\.([\w-]+)\}|\blocal\.([\w-]+)")
_MAX_EXPANDED_LOCALS = 100
_HOOK_ANNOTATIONS = ("helm.sh/hook", "argocd.argoproj.io/hook")
_KIND_BY_HCL_NAME = {
    **dict.fromkeys(("provisioner", "connection"), "a provisioner"),
    **dict.fromkeys(("before_hook", "after_hook", "error_hook", "action_trigger", "postrender"), "a hook"),
    **dict.fromkeys(("backend", "cloud", "remote_state", "key_provider"), "a state backend"),
    **dict.fromkeys(("generate", "extra_arguments", "terraform_binary"), "what Terragrunt runs"),
}
_EXEC_PATTERN = compile_linear(r"\bexec\b")
_PATTERN_BY_SECTION_KIND = {
    "a hook": compile_linear(
        r"""(?:^|[\s{,"'])(?:hooks|postRenderer(?:Args)?|helmBinary|kustomizeBinary|helm\.sh/hook|argocd\.argoproj\.io/hook)["']?\s*:|--post-renderer"""
    ),
    "a Kustomize plug-in": compile_linear(r"config\.(?:kubernetes|k8s)\.io/function"),
    "a call of a program": compile_linear(r"ref\+exec://"),
}
_HELMFILE_STATE_PATTERN = compile_linear(r"(?m)^(?:releases|helmfiles|bases|helmDefaults):")
TEMPLATE_ACTION_PATTERN = compile_linear(
    r"""(?s)\{\{(?:/\*.*?\*/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|[^"'`])*?\}\}"""
)
_TEMPLATE_CALL_PATTERN = compile_linear(r"[^\w.](?:exec|envExec|tpl)\b")


class Section(NamedTuple):
    """A part of a file. `kind` names it in a refusal."""

    kind: str
    text: str


def find_file_refusal(path: str, text: str) -> str:
    """Return why a file with this text may not be touched at all, or ''."""
    name = path.lower()
    if name.endswith((".tf.json", ".tofu.json", ".hcl.json")):
        return "Terraform code in JSON is not checked for provisioners"
    if name.endswith(_SCRIPT_SUFFIXES):
        return "it is a script, which a pipeline may run"
    if name.endswith(".md"):
        return ""
    if "sha256:" in text and any(_has_task_template(document.raw) for document in load_documents(text)):
        return "it holds a task template of Interlock"
    if _deploys_interlock(name, text):
        return "it configures Interlock"
    return next((reason for reason, pattern in _PATTERN_BY_FILE_REFUSAL.items() if pattern.search(text)), "")


def iter_guarded_sections(path: str, text: str) -> Iterator[Section]:
    """Yield the sections that a draft may remove, but not add or change. Raises BadInput for invalid HCL."""
    name = path.lower()
    if not text.strip() or name.endswith(".md"):
        return
    if _is_backend_file(name, text):
        lines = (line.strip() for line in text.splitlines())
        yield Section(
            "a state backend", "\n".join(line for line in lines if line and not line.startswith("#"))
        )
    if name.endswith(HCL_CODE_SUFFIXES):
        root = parse_hcl_file(text.encode(), path)
        if root is None:
            raise BadInput(f"{path} is not valid HCL")
        for section in _iter_hcl_sections(root):
            is_backend = section.kind == "a state backend"
            yield Section(section.kind, expand_locals(section.text, root)) if is_backend else section
        return
    yield from _iter_indented_sections(text)
    # Parsing resolves the escapes and aliases that could hide a key or its value.
    for document in load_documents(text):
        yield from _iter_indented_sections(json.dumps(document.raw, indent=1, default=str, skipkeys=True))
        if program := describe_hook_program(document):
            yield Section("a hook", program)
    yield from _iter_helmfile_actions(name, text)


def _iter_helmfile_actions(name: str, text: str) -> Iterator[Section]:
    # A template in a Helmfile's state can write any key, also `hooks`.
    is_helmfile_state = "helmfile" in posixpath.basename(name) or posixpath.dirname(name).endswith(
        "helmfile.d"
    )
    is_helmfile_state |= bool(_HELMFILE_STATE_PATTERN.search(text))
    if is_helmfile_state or name.endswith(".gotmpl"):
        for action in TEMPLATE_ACTION_PATTERN.finditer(text):
            if is_helmfile_state or _TEMPLATE_CALL_PATTERN.search(action[0]):
                yield Section("a Helmfile template that can run programs", action[0])


def describe_hook_program(document: JsonView) -> str:
    """Return when an object runs as a hook of Helm or Argo CD, and what it runs. Return '' for any other object.

    Image tags are left out, so that a release can update its own migration. A test runs only on request.
    """
    annotations = document.get_string_map("metadata", "annotations")
    phases = [phase.strip() for key in _HOOK_ANNOTATIONS for phase in annotations.get(key, "").split(",")]
    phases = [phase for phase in phases if phase not in ("", "Skip") and not phase.startswith("test")]
    if not phases:
        return ""
    programs = [
        (
            split_image_name(part.get_text("image")).repository,
            part.get_value("command"),
            part.get_value("args"),
        )
        for _, part in iter_keyed_mappings(document.raw)
        if {"image", "command", "args"} & part.raw.keys()
    ]
    return json.dumps([phases, programs], default=str, skipkeys=True)


def expand_locals(code: str, file: Block) -> str:
    """Replace the references to a file's own locals by their code."""
    unexpanded_count = _MAX_EXPANDED_LOCALS
    expressions = {
        name: read_node_text(attribute.expression).strip('"')
        for block in file.find_nested_blocks("locals")
        for name, attribute in block.attributes.items()
    }

    def expand_text(text: str) -> str:
        return _LOCAL_REFERENCE_PATTERN.sub(lambda match: expand_local(match[1] or match[2], match[0]), text)

    def expand_local(name: str, reference: str) -> str:
        nonlocal unexpanded_count
        if name not in expressions or not unexpanded_count:
            return reference
        unexpanded_count -= 1
        return expand_text(expressions[name])

    return expand_text(code)


def _is_backend_file(path: str, text: str) -> bool:
    """Return whether a file is meant for `terraform init -backend-config`."""
    if path.endswith(".tfbackend"):
        return True
    has_usual_name = "backend" in posixpath.basename(path) and path.endswith(
        (".hcl", ".conf", ".config", ".tfvars")
    )
    return has_usual_name and bool(_BACKEND_SETTING_PATTERN.search(text))


def _deploys_interlock(path: str, text: str) -> bool:
    """Return whether a chart, release or object is named after Interlock. In a template, any such name counts."""
    if not _OWN_NAME_PATTERN.search(text):
        return False
    if path.endswith(HCL_CODE_SUFFIXES) and (root := parse_hcl_file(text.encode(), path)):
        resources = (
            block for block in root.blocks if block.name.startswith(("helm_", "kubernetes_", "kubectl_"))
        )
        return any(_OWN_NAME_PATTERN.search(read_node_text(block.node)) for block in resources)
    documents = load_documents(text)
    if not documents:
        return True
    parts = (
        part
        for document in documents
        for key, part in iter_keyed_mappings(document.raw)
        if key in ("", *_NAMING_KEYS)
    )
    return any(_OWN_NAME_PATTERN.search(f"name: {part.get_text('name')}") for part in parts)


def _has_task_template(value: object) -> bool:
    """Return whether a template's three required fields occur together, also as text inside a ConfigMap."""
    if isinstance(value, str):
        return all(f"{key}:" in value for key in _TASK_TEMPLATE_KEYS)
    if isinstance(value, dict):
        return value.keys() >= _TASK_TEMPLATE_KEYS or any(map(_has_task_template, value.values()))
    return isinstance(value, list) and any(map(_has_task_template, value))


def _iter_hcl_sections(block: Block) -> Iterator[Section]:
    for name, attribute in block.attributes.items():
        expression = read_node_text(attribute.expression)
        if "run_cmd" in expression:
            yield Section("a call of a program", expression)
        elif name == "postrender" or (not block.kind and name in _KIND_BY_HCL_NAME):
            yield Section(_KIND_BY_HCL_NAME[name], expression)
    for child in block.blocks:
        text = read_node_text(child.node)
        name = child.name if child.kind == "dynamic" else child.kind
        # Ingresses and load balancers have `backend` blocks too.
        if name in _KIND_BY_HCL_NAME and (name != "backend" or block.kind == "terraform"):
            yield Section(_KIND_BY_HCL_NAME[name], text)
        elif child.kind == "data" and (
            "\\" in child.name
            or child.name.startswith(("external.", "http.", "shell_script.", "local_command."))
        ):
            yield Section("a data source that runs a program or calls an address", text)
        elif child.kind == "provider" and _EXEC_PATTERN.search(text):
            yield Section("a provider that runs a program", text)
        else:
            yield from _iter_hcl_sections(child)


def _iter_indented_sections(text: str) -> Iterator[Section]:
    """Yield each line that matches a pattern, with the lines that YAML nests under it."""
    lines = [line for line in text.splitlines() if line.strip() and not line.lstrip().startswith("#")]
    for kind, pattern in _PATTERN_BY_SECTION_KIND.items():
        start = 0 if pattern.search(text) else len(lines)
        while start < len(lines):
            end = start + 1
            if pattern.search(lines[start]):
                while end < len(lines) and _is_nested_under(lines[end], lines[start]):
                    end += 1
                yield Section(kind, "\n".join(lines[start:end]).removesuffix(","))
            start = end


def _is_nested_under(line: str, heading: str) -> bool:
    line_column = len(line) - len(line.lstrip(" -"))
    heading_column = len(heading) - len(heading.lstrip(" -"))
    return line_column > heading_column or line.lstrip().startswith("{{")


def load_documents(text: str) -> list[JsonView]:
    try:
        return [
            JsonView(document)
            for document in yaml.load_all(text, BoundedLoader)
            if isinstance(document, dict)
        ]
    except yaml.YAMLError, ValueError:
        return []
