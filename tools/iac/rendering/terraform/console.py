"""Computes expressions with `terraform console`.

Threat: a console can print a state, and a configuration can load providers and modules.
Mechanism: the command line is fixed, and its folder holds only variables and locals that we wrote.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.rendering.basis.programs import ProgramFailed, find_program, run_on_files
from interlock.tools.iac.rendering.basis.unknowns import (
    COMPUTED,
    has_placeholder,
    merge_runs,
    vary_placeholders,
)

UNKNOWN_REFERENCE = "var.interlock_unknown"
"""A variable without a value. Terraform treats all that depends on it as unknown."""
_MAX_ATTEMPTS = 6
_ERROR_PLACE_PATTERN = re.compile(r"(?m)^ +on (\S+) line (\d+)")
_TYPE_ERROR_PATTERN = re.compile(r"value is not suitable for (var\.[\w-]+) declared at \S+ (.*)")
_ENTRY_PATTERN = re.compile(r'"((?:[^"\\]|\\.)*)" = (.*)')
_CONVERSION_PATTERN = re.compile(r"^to[a-z]+\(")


@dataclass
class ConsoleInput:
    """HCL text by name: the bodies of variable blocks, the variables' values, and locals."""

    declarations: dict[str, str] = field(default_factory=dict)
    values: dict[str, str] = field(default_factory=dict)
    locals: dict[str, str] = field(default_factory=dict)
    templates: dict[str, bytes] = field(default_factory=dict)


@dataclass(frozen=True)
class ConsoleResult:
    """Every `var.NAME` and `local.NAME`, and why the console refused the value of a `var.NAME`."""

    values: dict[str, JsonValue]
    type_errors: dict[str, str]


class Elements(list[JsonValue]):
    """A printed collection. `conversion` is `toset` or `tolist`, or '' for a tuple."""

    conversion = ""


def run_console(console_input: ConsoleInput) -> ConsoleResult:
    """Compute the values. A definition that Terraform rejects becomes unknown."""
    values, type_errors = _run_until_accepted(console_input, vary=False)
    if has_placeholder(repr(console_input).encode()):
        varied_values, _ = _run_until_accepted(console_input, vary=True)
        values = merge_runs(values, varied_values)
    if not isinstance(values, dict):
        raise BadInput("terraform console printed no values")
    return ConsoleResult(values, type_errors)


def compute_values(console_input: ConsoleInput) -> dict[str, JsonValue]:
    return run_console(console_input).values


def format_hcl_value(value: JsonValue) -> str:
    return json.dumps(value, ensure_ascii=False).replace("${", "$${").replace("%{", "%%{")


def format_typed_value(value: JsonValue) -> str:
    """Keep the type of a collection, because a set gives `for_each` other keys than a list."""
    conversion = value.conversion if isinstance(value, Elements) else ""
    return f"{conversion}({format_hcl_value(value)})" if conversion else format_hcl_value(value)


def is_exact_value(value: JsonValue) -> bool:
    """Return whether `format_typed_value` gives a value back with its type."""
    parts = value if isinstance(value, Elements) else [value]
    return is_known(value) and not any(isinstance(part, list | dict) for part in parts)


def _run_until_accepted(console_input: ConsoleInput, *, vary: bool) -> tuple[JsonValue, dict[str, str]]:
    argv = (find_program("terraform", "tofu"), "console", "-no-color", "-state=/tmp/none")
    rejected_names: set[str] = set()
    type_errors: dict[str, str] = {}
    for _ in range(_MAX_ATTEMPTS):
        definitions = _build_definitions(console_input, rejected_names)
        files = {path: "".join(texts.values()).encode() for path, texts in definitions.items()}
        files |= console_input.templates
        if vary:
            files = {path: vary_placeholders(content) for path, content in files.items()}
        try:
            output = run_on_files(
                argv,
                files,
                stdin="local.interlock_all\n",
                error_marker="Error: ",
            )
        except ProgramFailed as error:
            new_names = set(_iter_rejected_names(definitions, error.stderr)) - rejected_names
            if not new_names:
                raise
            rejected_names |= new_names
            type_errors.update(_iter_type_errors(error.stderr))
        else:
            return parse_console_output(output), type_errors
    raise BadInput("Terraform rejects too many of its expressions")


def _build_definitions(console_input: ConsoleInput, rejected_names: set[str]) -> dict[str, dict[str, str]]:
    code = {UNKNOWN_REFERENCE: 'variable "interlock_unknown" {}\n'}
    values = {}
    for name, body in console_input.declarations.items():
        is_rejected = f"var.{name}" in rejected_names
        code[f"var.{name}"] = f'variable "{name}" {{\n{"" if is_rejected else body}\n}}\n'
        if name in console_input.values and not is_rejected:
            values[f"var.{name}"] = f"{name} = {console_input.values[name]}\n"
    for name, expression in console_input.locals.items():
        accepted_expression = UNKNOWN_REFERENCE if f"local.{name}" in rejected_names else expression
        code[f"local.{name}"] = f"locals {{\n{name} = {accepted_expression}\n}}\n"
    entries = "".join(f'"{name}" = {name}\n' for name in code)
    code[""] = f"locals {{\ninterlock_all = {{\n{entries}}}\n}}\n"
    return {"main.tf": code, "terraform.tfvars": values}


def _iter_rejected_names(definitions: Mapping[str, Mapping[str, str]], stderr: str) -> Iterator[str]:
    names_by_line = {
        path: [name for name, text in texts.items() for _ in range(text.count("\n"))]
        for path, texts in definitions.items()
    }
    for path, line in _ERROR_PLACE_PATTERN.findall(stderr):
        yield from names_by_line.get(path, [])[int(line) - 1 : int(line)]
    for cycle in re.findall(r"Error: Cycle: (.*)", stderr):
        yield from re.findall(r"local\.[\w-]+", cycle)


def _iter_type_errors(stderr: str) -> Iterator[tuple[str, str]]:
    for message in stderr.split("Error: "):
        if match := _TYPE_ERROR_PATTERN.search(" ".join(message.split())):
            yield match[1], match[2].removesuffix(".")


def parse_console_output(output: str) -> JsonValue:
    """Parse the object that the console prints. JSON is no option: one unknown part would hide all of it."""
    lines = iter(output.split("\n"))
    try:
        return _parse_value(next(line for line in lines if line == "{"), lines)
    except StopIteration, ValueError:
        raise BadInput("the output of terraform console cannot be read") from None


def _parse_value(text: str, lines: Iterator[str]) -> JsonValue:
    conversion = text.rpartition("(")[0]
    text = _CONVERSION_PATTERN.sub("", text.removesuffix(","))
    if text.startswith('"'):
        return _unescape_go_string(text[1:-1])
    if text.startswith("<<"):
        return _parse_heredoc(text.lstrip("<-"), lines)
    if text.startswith("("):
        return COMPUTED
    if text.startswith("["):
        elements = Elements()
        elements.conversion = conversion
        while text == "[" and not (line := next(lines).strip()).startswith("]"):
            elements.append(_parse_value(line, lines))
        return elements
    if text == "{":
        entries = {}
        while entry := _ENTRY_PATTERN.fullmatch(line := next(lines).strip()):
            entries[_unescape_go_string(entry[1])] = _parse_value(entry[2], lines)
        if not line.startswith("}"):
            raise ValueError(line)
        return entries
    scalar: JsonValue = json.loads(text.partition(" /*")[0].removesuffix(")"))
    return scalar


def _parse_heredoc(delimiter: str, lines: Iterator[str]) -> str:
    body = []
    while (line := next(lines)).strip().removesuffix(",") != delimiter:
        body.append(line)
    indent = line.index(delimiter)
    return "\n".join(body_line[indent:] for body_line in body)


def _unescape_go_string(text: str) -> str:
    return text.encode("latin-1", "backslashreplace").decode("unicode_escape")
