"""Each value of a module's scope is what the real console gives, or unknown."""

import json

import pytest

from interlock.core.errors import BadInput
from interlock.core.hcl.expressions import Unknown
from interlock.core.hcl.functions import FUNCTION_NAMES
from interlock.core.hcl.module_scope import ModuleScope, RootVariables
from interlock.core.hcl.terraform_files import parse_variable_file
from tests.support.generated_terraform import ROOT_FOLDER, ask_console, generate_root
from tests.support.rendering import put_programs_on_path


def open_scope(files, folder="", **variables):
    return ModuleScope(
        {path: text.encode() for path, text in files.items()}, folder, RootVariables(**variables)
    )


def is_equal_or_unknown(value, expected):
    if isinstance(value, dict) and isinstance(expected, dict):
        return value.keys() == expected.keys() and all(
            is_equal_or_unknown(value[key], expected[key]) for key in value
        )
    if isinstance(value, list) and isinstance(expected, list):
        return len(value) == len(expected) and all(map(is_equal_or_unknown, value, expected, strict=False))
    return isinstance(value, Unknown) or (type(value), value) == (type(expected), expected)


def compare_with_console(seed, program="tofu"):
    """Return the scope's value and the console's by reference."""
    files = generate_root(seed, has_override_file=seed % 2 == 0)
    variables = {}
    if seed % 3 == 0:
        files[f"{ROOT_FOLDER}/first.tfvars"] = 'app = "first"\ntext_1 = 1.50\n'
        files[f"{ROOT_FOLDER}/envs/last.tfvars.json"] = '{"app": "last", "text_2": 1E3}'
        environment = {f"TF_VAR_text_{index}": '["${as}", "text"]' for index in range(6)}
        variables = {"var_files": ["first.tfvars", "envs/last.tfvars.json"], "environment": environment}
    scope = open_scope(files, ROOT_FOLDER, **variables)
    expected_values = ask_console(files, program, **variables).by_reference
    return {
        name: (scope.resolve_reference(name.split(".")), expected)
        for name, expected in expected_values.items()
    }


@pytest.mark.parametrize("seed", range(4))
def test_each_value_is_that_of_the_console_or_unknown(seed, monkeypatch):
    put_programs_on_path(monkeypatch)
    pairs = compare_with_console(seed)
    assert {name: pair for name, pair in pairs.items() if not is_equal_or_unknown(*pair)} == {}
    known_names = [name for name, (value, expected) in pairs.items() if value == expected]
    assert {"var.cidr", "var.app", "var.namespace"} <= set(known_names)
    assert len(known_names) > 0.65 * len(pairs)


def test_the_generated_code_calls_every_function():
    code = generate_root(0)[f"{ROOT_FOLDER}/main.tf"]
    assert [name for name in FUNCTION_NAMES if f"{name}(" not in code] == []


def test_a_sensitive_value_is_unknown_unless_it_is_asked_for():
    code = 'variable "key" { sensitive = true }\nlocals { copy = upper(var.key) }\n'
    scope = open_scope({"main.tf": code, "terraform.tfvars": 'key = "planted"\n'})
    assert isinstance(scope.resolve_reference(["local", "copy"]), Unknown)
    assert scope.with_sensitive_values.resolve_reference(["local", "copy"]) == "PLANTED"


@pytest.mark.parametrize("path", ["terraform.tfvars", "override.tf"])
def test_a_broken_file_makes_only_the_names_in_it_unknown(path):
    code = 'variable "size" { default = 1 }\nvariable "zone" { default = "a" }\n'
    values = open_scope({"main.tf": code, path: "size = {\n"}).evaluate_variables()
    assert isinstance(values["size"], Unknown)
    assert values["zone"] == "a"


def test_json_code_declares_variables_and_locals():
    code = {"variable": {"size": {"type": "string", "default": 1}}, "locals": [{"name": "disk-${var.size}"}]}
    scope = open_scope({"main.tf.json": json.dumps(code)})
    assert scope.evaluate_variables() == {"size": "1"}
    assert scope.resolve_reference(["local", "name"]) == "disk-1"


def test_a_json_variable_file_may_escape_an_emoji():
    files = {"main.tf": 'variable "icon" {}\n', "terraform.tfvars.json": json.dumps({"icon": "😀"})}
    assert open_scope(files).evaluate_variables() == {"icon": "😀"}


@pytest.mark.parametrize(
    ("content", "cause"),
    [("size\u00a0= 1\n".encode(), "no-break space"), ("size = 1\n".encode("utf-16"), "UTF-16")],
)
def test_a_variable_file_that_terraform_refuses_is_refused_with_the_cause(content, cause):
    with pytest.raises(BadInput, match=cause):
        parse_variable_file("terraform.tfvars", content)
