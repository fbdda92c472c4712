"""Generates Terraform roots with layered variables, and asks the real console what their values are.

Nothing here imports the product, so the expected values do not depend on it.
"""

from __future__ import annotations

import base64
import json
import os
import random
import re
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT_FOLDER = "prod"
OPEN_CIDR = "0.0.0.0/0"
VARIABLE_FILES = (
    "terraform.tfvars", "terraform.tfvars.json", "B.auto.tfvars", "a.auto.tfvars.json", "a.auto.tfvars", "z.auto.tfvars.json",
)  # fmt: skip
_RESOURCE_FILE = f"{ROOT_FOLDER}/resources.tf"
_RESOURCES = """
resource "aws_security_group" "database" {
  name = "database"
  ingress {
    from_port   = 5432
    to_port     = 5432
    protocol    = "tcp"
    cidr_blocks = [var.cidr]
  }
}

resource "kubernetes_deployment" "web" {
  metadata {
    name      = "${var.app}-web"
    namespace = var.namespace
  }
}
"""
_RESOURCE_VARIABLES = {
    "cidr": [OPEN_CIDR, OPEN_CIDR, "10.0.0.0/8", "10.1.0.0/16", "192.168.0.0/24"],
    "app": ["shop", "billing", "search", "mail"],
    "namespace": ["payments", "retail", "platform", "edge"],
}
_STRINGS = [
    "", "web", "Mixed Case", " padded ", "a/b/c.txt", "/a//b/", "../x", "/", "straße", "e\u0301", "😀", "a\u00a0b", 'say "hi"',
    "C:\\new", "two\nlines", "tab\there", "${literal}", "%{literal}", "$5 100%", "<a&b>", "007", "true", "# no comment",
]  # fmt: skip
_NUMBERS = [0, 1, -3, 10, 2.5, 1.0, -0.25, 1.5e-7, 1.5e21, 12345678901234567890123]
_SCALARS = [*_STRINGS, *_NUMBERS, True, False]
_CONVERTIBLE_VALUES = {
    "string": _SCALARS,
    "number": [*_NUMBERS, "42", "007", "1.50", "-2"],
    "bool": [True, False, "true", "false"],
}
_EXPRESSIONS = (
    "lower(TEXT)", "upper(TEXT)", "basename(TEXT)", "dirname(TEXT)", "tostring(TEXT)", 'replace(TEXT, "a", TEXT)',
    'replace(TEXT, "/[a-z]/", "x")', 'replace(TEXT, "", "-")', "jsonencode(ANY)", "jsonencode({ z = ANY, a = [TEXT, null] })",
    "merge({ a = ANY, b = 1 }, null, { b = ANY })", "merge([{ a = 1 }, { b = TEXT }]...)", 'tolist([TEXT, "a", 2])',
    "tolist([2, 1])", 'toset([TEXT, "b", "a", "b"])', "toset([10, 9, 9])", "toset([true, false])", '"${ANY}"', '"<${TEXT}> ${TEXT}"',
    '"a ${~ TEXT ~} b"', '"%{ if true }${TEXT}%{ endif }"', 'true ? 1 : "one"', 'TEXT == "web" ? TEXT : "other"',
    '{ (TEXT) = 1, "k-${TEXT}" = 2, "a\\tb" = 3, 1.0 = 4 }', "[ANY, TEXT][1]", "(ANY)", "1.10", '"${1.10}x"', "- 4", "1 + 2",
    "0.12345678901234567890123", '"\\U0001F600\\u00e9"', '"${path.module}/${path.root}"', "ANY",
    "<<-EOT\n    a ${TEXT}\n\n      b\\n\n  \n    $${c}\n  EOT", "<<-EOT\n\t a\n  ${TEXT}\n  EOT", "<<EOT\n${TEXT}\nEOT",
)  # fmt: skip


@dataclass(frozen=True)
class ExpectedValues:
    """What the console gives. `by_reference` has every `var.NAME` and `local.NAME`."""

    by_reference: dict[str, Any]

    @property
    def cidr(self) -> str:
        return str(self.by_reference["var.cidr"])

    @property
    def deployment_name(self) -> str:
        return f"{self.by_reference['var.app']}-web"

    @property
    def namespace(self) -> str:
        return str(self.by_reference["var.namespace"])


def generate_root(seed: int, *, has_override_file: bool | None = None) -> dict[str, str]:
    """Return the files of a valid root module in `ROOT_FOLDER`. By default, a quarter have an override file."""
    chooser = random.Random(seed)
    override_draw = chooser.random()
    if has_override_file is None:
        has_override_file = override_draw < 0.25
    types: dict[str, Any] = dict.fromkeys(_RESOURCE_VARIABLES, "string")
    types |= {f"text_{index}": "string" for index in range(6)}
    types |= {f"any_{index}": _choose_type(chooser, 2) for index in range(20)}
    layers: dict[str, dict[str, Any]] = {name: {} for name in VARIABLE_FILES}
    code = []
    overrides = []
    for name, value_type in types.items():
        is_text = not name.startswith("any_")
        is_nullable = chooser.random() < 0.6
        values = [_choose_value(chooser, value_type) for _ in range(5)]
        if name in _RESOURCE_VARIABLES:
            values = chooser.choices(_RESOURCE_VARIABLES[name], k=5)
        lines = [f"default = {_format_value(values.pop())}"]
        if value_type != "any":
            lines.append(f"type = {_format_type(chooser, value_type)}")
        if not is_nullable:
            lines.append("nullable = false")
        code.append(_format_block(f'variable "{name}"', lines))
        if has_override_file and chooser.random() < 0.4:
            overrides.append(
                _format_block(f'variable "{name}"', [f"default = {_format_value(values.pop())}"])
            )
        for file_name in chooser.sample(VARIABLE_FILES, chooser.randint(0, 3)):
            is_null = chooser.random() < 0.15 and not (is_text and is_nullable)
            layers[file_name][name] = None if is_null else values.pop()
    code += _iter_locals(chooser, [f"var.{name}" for name in types])
    texts = {"main.tf": "\n".join(code), "resources.tf": _RESOURCES}
    if has_override_file:
        texts["a_override.tf"] = "\n".join([*overrides, _format_block("locals", ['value_0 = "overridden"'])])
    texts |= {name: _format_variable_file(chooser, name, layer) for name, layer in layers.items() if layer}
    return {f"{ROOT_FOLDER}/{name}": text for name, text in texts.items()}


def ask_console(
    files: Mapping[str, str],
    program: str = "tofu",
    *,
    var_files: Sequence[str] = (),
    environment: Mapping[str, str] | None = None,
) -> ExpectedValues:
    """Run the console once on the files as they are. The resources are left out, since they need providers."""
    code = files[f"{ROOT_FOLDER}/main.tf"]
    references = [f"var.{name}" for name in re.findall(r'(?m)^variable "(\w+)"', code)]
    references += [f"local.{name}" for name in re.findall(r"(?m)^  (value_\d+) =", code)]
    entries = ", ".join(f'"{reference}" = {reference}' for reference in references)
    with tempfile.TemporaryDirectory() as folder:
        for path in files.keys() - {_RESOURCE_FILE}:
            Path(folder, path).parent.mkdir(parents=True, exist_ok=True)
            Path(folder, path).write_text(files[path], encoding="utf-8")
        process = subprocess.run(
            [program, "console", "-no-color", *(f"-var-file={name}" for name in var_files)],
            input=f'textencodebase64(jsonencode({{ {entries} }}), "UTF-8")\n',
            cwd=Path(folder, ROOT_FOLDER),
            env={
                "PATH": os.environ["PATH"],
                "HOME": folder,
                "CHECKPOINT_DISABLE": "1",
                **(environment or {}),
            },
            capture_output=True,
            text=True,
            check=False,
        )
    if process.returncode or "Error: " in process.stderr:
        raise RuntimeError(f"{program} console refused the files: {process.stderr}")
    return ExpectedValues(json.loads(base64.b64decode(process.stdout.split()[-1].strip('"'))))


def _iter_locals(chooser: random.Random, references: list[str]) -> Iterator[str]:
    for index, template in enumerate(_EXPRESSIONS):
        expression = re.sub("TEXT", lambda _: f"var.text_{chooser.randrange(6)}", template)
        expression = re.sub("ANY", lambda _: chooser.choice(references), expression)
        yield _format_block("locals", [f"value_{index} = {expression}"])
        references.append(f"local.value_{index}")


def _format_variable_file(chooser: random.Random, path: str, values: Mapping[str, Any]) -> str:
    if path.endswith(".json"):
        return json.dumps(values, indent=chooser.choice([None, 2, "\t"]), ensure_ascii=chooser.random() < 0.5)
    return "".join(f"{name} = {_format_value(value)}\n" for name, value in values.items())


def _choose_type(chooser: random.Random, depth: int) -> Any:
    """Return a keyword, or a kind of collection with the types of its members."""
    kind = chooser.choice(
        ["keyword", "keyword", "list", "set", "map", "object", "tuple"] if depth else ["keyword"]
    )
    if kind == "keyword":
        return chooser.choice([*_CONVERTIBLE_VALUES, "any"] if depth == 2 else list(_CONVERTIBLE_VALUES))
    if kind in ("object", "tuple"):
        return kind, [_choose_type(chooser, depth - 1) for _ in range(3)]
    return kind, ["any" if depth == 2 and chooser.random() < 0.3 else _choose_type(chooser, depth - 1)]


def _choose_value(chooser: random.Random, value_type: Any) -> Any:
    if isinstance(value_type, str):
        return chooser.choice(_CONVERTIBLE_VALUES.get(value_type, [*_SCALARS, [1, "a"], {"a": None}]))
    kind, member_types = value_type
    if kind in ("object", "tuple"):
        members = [_choose_value(chooser, member_type) for member_type in member_types]
        if kind == "tuple":
            return members
        optional_members = {"second": chooser.choice([members[1], None]), "third": members[2], "extra": 1}
        return {"first": members[0]} | {
            key: value for key, value in optional_members.items() if chooser.random() < 0.5
        }
    if member_types == ["any"]:
        elements = chooser.choices([*_STRINGS[:8], *_NUMBERS], k=chooser.randint(0, 3))
    else:
        elements = [_choose_value(chooser, member_types[0]) for _ in range(chooser.randint(0, 3))]
    return dict(zip(["b", "a key", "c/d"], elements, strict=False)) if kind == "map" else elements


def _format_type(chooser: random.Random, value_type: Any) -> str:
    if isinstance(value_type, str):
        return value_type
    kind, member_types = value_type
    members = [_format_type(chooser, member_type) for member_type in member_types]
    if kind == "object":
        default = _format_value(_choose_value(chooser, member_types[1]))
        return f"object({{ first = {members[0]}, second = optional({members[1]}, {default}), third = optional({members[2]}) }})"
    return f"tuple([{', '.join(members)}])" if kind == "tuple" else f"{kind}({members[0]})"


def _format_value(value: Any) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f'"{key}" = {_format_value(member)}' for key, member in value.items()) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(_format_value, value)) + "]"
    return json.dumps(value, ensure_ascii=False).replace("${", "$${").replace("%{", "%%{")


def _format_block(header: str, lines: Sequence[str]) -> str:
    return header + " {\n" + "".join(f"  {line}\n" for line in lines) + "}\n"
