"""Evaluates a Terraform module and its local modules, and traces each value to its lines."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.formats.placeholders import is_known
from interlock.core.hcl.module_files import list_module_code_files
from interlock.core.hcl.parser import read_node_text
from interlock.tools.rendering.basis.layers import iter_leaves
from interlock.tools.rendering.basis.model import Assignment, Evaluation, Setting
from interlock.tools.rendering.basis.unknowns import COMPUTED, build_placeholder
from interlock.tools.rendering.terraform.console import ConsoleResult, run_console
from interlock.tools.rendering.terraform.faults import CodeFault
from interlock.tools.rendering.terraform.module_code import Argument, ModuleCode, read_module_code
from interlock.tools.rendering.terraform.syntax import (
    find_nearest_expression,
    map_nested_expressions,
    read_literal,
)
from interlock.tools.rendering.terraform.translation import (
    REPETITION_KEYS,
    Translation,
    depends_on_instance,
    is_sensitive,
)
from interlock.tools.rendering.terraform.value_checks import is_same_as_text, iter_value_problems
from interlock.tools.rendering.terraform.variables import ANY_VARIABLE, VariableInput
from interlock.tools.upstream.packages import ModuleRequest, Package

_MAX_MODULE_INSTANCES = 40
_REFERENCE_PATTERN = re.compile(r"\b(?:var|local)(?:\.[\w-]+)+")


@dataclass(frozen=True)
class RemoteCall:
    """An instance of a module outside the repository. `prefix` starts its addresses, and is '' for Terragrunt's source."""

    request: ModuleRequest
    prefix: str
    inputs: tuple[VariableInput, ...]
    added_code: tuple[tuple[str, bytes], ...] = ()

    @classmethod
    def from_inputs(cls, request: ModuleRequest, prefix: str, inputs: Sequence[VariableInput]) -> RemoteCall:
        """Drop the lines of the inputs, so that a call which only moves stays equal."""
        return cls(request, prefix, tuple(replace(entry, assignments=()) for entry in inputs))


@dataclass(frozen=True)
class ModuleEvaluation(Evaluation):
    """`faults` are those of the variables' values. `remote_calls` are by prefix, and are evaluated on request.

    `fetched_modules` and their `moves` are set for those that were.
    """

    faults: tuple[CodeFault, ...] = ()
    remote_calls: Mapping[str, RemoteCall] = field(default_factory=dict)
    fetched_modules: Mapping[ModuleRequest, Package] = field(default_factory=dict)
    moves: tuple[tuple[str, str], ...] = ()


@dataclass
class _Run:
    """What the modules of one root share. `results` has each module instance by address and inputs."""

    files: Files
    has_text_inputs: bool
    faults: list[CodeFault] = field(default_factory=list)
    remote_calls: dict[str, RemoteCall] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    results: dict[object, list[Setting]] = field(default_factory=dict)
    is_complete: bool = True


def evaluate_root_module(
    files: Files,
    folder: str,
    inputs: Sequence[VariableInput],
    generated_files: Files,
    *,
    prefix: str = "",
    has_text_inputs: bool = False,
) -> ModuleEvaluation:
    """Evaluate a module with `inputs`, of which a later one overrides an earlier one.

    `prefix` starts all addresses. `has_text_inputs` says that the inputs may travel as `TF_VAR_` text.
    """
    run = _Run(files, has_text_inputs)
    code = read_module_code(folder, {**_select_code_files(files, folder), **generated_files})
    settings = _ModuleInstance(run, code, inputs, prefix).compute_settings()
    # An early pass knows fewer outputs, and can name instances that the last one does not have.
    prefixes = {f"{setting.subject}." for setting in settings}
    return ModuleEvaluation(
        tuple(settings),
        notes=tuple(run.notes),
        is_complete=run.is_complete,
        faults=tuple(run.faults),
        remote_calls={name: call for name, call in run.remote_calls.items() if name in prefixes},
    )


class _ModuleInstance:
    def __init__(self, run: _Run, code: ModuleCode, inputs: Sequence[VariableInput], prefix: str) -> None:
        self._run = run
        self._code = code
        self._prefix = prefix
        self._inputs = {name: _list_variable_inputs(code, name, inputs) for name in code.variables}
        self._traces: dict[str, tuple[Assignment, ...]] = {}

    def compute_settings(self) -> list[Setting]:
        """Evaluate the module, and again while its local modules give it new scalar outputs."""
        outputs: dict[str, JsonValue] = {}
        while True:
            translation = Translation(self._run.files, self._code, self._inputs, outputs)
            result = run_console(translation.console_input)
            settings = list(self._iter_settings(translation, result.values))
            known_outputs = {
                setting.subject.removeprefix(self._prefix).replace(".output.", "."): setting.value
                for setting in settings
                if setting.key == "value" and setting.is_known and not isinstance(setting.value, list | dict)
            }
            if not (translation.used_outputs & known_outputs.keys()) - outputs.keys():
                self._run.faults += self._iter_value_faults(translation, result)
                return settings
            outputs |= known_outputs

    def _iter_value_faults(self, translation: Translation, result: ConsoleResult) -> Iterator[CodeFault]:
        for name, conditions in translation.conditions.items():
            if not self._can_judge_value(name):
                continue
            path, variable = self._code.variables[name]
            assignments = self._inputs[name][-1].assignments or (Assignment(path, variable.line, name, None),)
            type_error = result.type_errors.get(f"var.{name}", "")
            for problem in iter_value_problems(variable, type_error, conditions, result.values):
                text = f"the value of {self._prefix}var.{name} {problem}"
                yield CodeFault(self._code.folder, text, assignments[0].path, assignments[0].line)

    def _can_judge_value(self, name: str) -> bool:
        variable = self._code.variables[name][1]
        inputs = self._inputs[name]
        expression = inputs[-1].expression
        if "[*]" in self._prefix or inputs[-1].unknown_paths or not is_known(expression):
            return False
        if self._prefix:
            return True
        if len(inputs) == 1 and "default" in variable.attributes:
            return False  # a pipeline may override the default of a root
        return not self._run.has_text_inputs or is_same_as_text(variable, expression)

    def _iter_settings(self, translation: Translation, values: dict[str, JsonValue]) -> Iterator[Setting]:
        for name, reference in translation.variable_references.items():
            yield from self._iter_variable_settings(name, values[reference])
        for name, local in self._code.locals.items():
            for setting in self._iter_argument_settings("local", name, local, values[f"local.{name}"]):
                self._traces[f"local.{setting.key}"] = setting.assignments
                yield setting
        for address, arguments in self._code.blocks.items():
            block_values = {key: values[translation.references[address, key]] for key in arguments}
            if address not in translation.instance_references:
                yield from self._iter_block_settings(address, arguments, block_values)
                continue
            instance_keys = values[translation.instance_references[address]]
            repetition = arguments.get("count") or arguments["for_each"]
            extent = block_values.get("count", instance_keys)
            yield from self._iter_argument_settings(address, repetition.key, repetition, extent)
            for label, instance_values in _iter_instances(arguments, block_values, instance_keys):
                yield from self._iter_block_settings(f"{address}[{label}]", arguments, instance_values)

    def _iter_variable_settings(self, name: str, value: JsonValue) -> Iterator[Setting]:
        subject = f"{self._prefix}var"
        if is_sensitive(self._code, name):
            yield Setting(subject, name, build_placeholder("sensitive"))
            return
        path, block = self._code.variables[name]
        inputs = self._inputs[name]
        layers = [{assignment.key: assignment for assignment in layer.assignments} for layer in inputs]
        if value == COMPUTED and not (layers and layers[-1]):
            value = build_placeholder("input")
        for key, _, leaf in iter_leaves(value, name):
            assignments = [layer[key] for layer in layers if key in layer]
            if not layers or key not in layers[-1] or (layers[-1][key].value is None and leaf is not None):
                # The declaration fills in optional attributes, and replaces null if that is not allowed.
                assignments = [Assignment(path, block.line, key, leaf)]
            self._traces[f"var.{key}"] = tuple(assignments)
            yield Setting(subject, key, leaf, tuple(assignments))

    def _iter_block_settings(
        self, address: str, arguments: dict[str, Argument], values: dict[str, JsonValue]
    ) -> Iterator[Setting]:
        if address.startswith("output.") and values.get("sensitive"):
            return
        inputs = []
        for name, value in values.items():
            settings = [
                setting
                for key, element in _expand_dynamic_blocks(name, value)
                for setting in self._iter_argument_settings(address, key, arguments[name], element)
            ]
            inputs.append(
                VariableInput.from_value(
                    name,
                    value,
                    tuple(replace(setting.assignments[-1], key=setting.key) for setting in settings),
                )
            )
            yield from settings
        if address.startswith("module.") and "source" in arguments:
            source = str(read_literal(arguments["source"].node))
            version = str(read_literal(arguments["version"].node)) if "version" in arguments else ""
            if not source.startswith((".", "/")) and is_known([source, version]):
                prefix = f"{self._prefix}{address}."
                request = ModuleRequest(source, version)
                self._run.remote_calls[prefix] = RemoteCall.from_inputs(request, prefix, inputs)
            yield from self._evaluate_module_call(address, source, inputs)

    def _iter_argument_settings(
        self, address: str, name: str, argument: Argument, value: JsonValue
    ) -> Iterator[Setting]:
        expressions = map_nested_expressions(argument.node)
        for key, path, leaf in iter_leaves(value, name):
            node = find_nearest_expression(expressions, path)
            text = read_node_text(node)
            # A plain reference passes its value on, so the lines that set it are the lines to show.
            assignments = self._traces.get(text + key.removeprefix(name) if node == argument.node else text)
            if not assignments:
                traces = (self._traces.get(reference) for reference in _REFERENCE_PATTERN.findall(text))
                inputs = tuple(dict.fromkeys(trace[-1] for trace in traces if trace))
                assignments = (Assignment(argument.path, node.start_point[0] + 1, key, leaf, inputs),)
            yield Setting(self._prefix + address, key, leaf, assignments)

    def _evaluate_module_call(self, address: str, source: str, inputs: list[VariableInput]) -> list[Setting]:
        run = self._run
        folder = join_repository_path(self._code.folder, source)
        code_files = _select_code_files(run.files, folder) if source.startswith(".") else {}
        if not code_files:
            run.notes.append("modules outside the repository were not read: only their arguments are known")
            return []
        prefix = f"{self._prefix}{address}."
        call = (prefix, *inputs)
        if call not in run.results:
            run.results[call] = []
            try:
                if len(run.results) > _MAX_MODULE_INSTANCES:
                    raise BadInput(f"the root has more than {_MAX_MODULE_INSTANCES} module instances")
                run.results[call] = _ModuleInstance(
                    run, read_module_code(folder, code_files), inputs, prefix
                ).compute_settings()
            except BadInput as error:
                run.notes.append(f"module {folder} was not evaluated: {error.message}")
                run.is_complete = False
        return run.results[call]


def _select_code_files(files: Files, folder: str) -> dict[str, bytes]:
    return {path: files[path] for path in list_module_code_files(files, folder)}


def _list_variable_inputs(
    code: ModuleCode, name: str, inputs: Sequence[VariableInput]
) -> list[VariableInput]:
    path, block = code.variables[name]
    own_inputs = [variable_input for variable_input in inputs if variable_input.name in (name, ANY_VARIABLE)]
    if default := block.attributes.get("default"):
        own_inputs.insert(0, VariableInput.from_literal(name, path, default.expression))
    return own_inputs


def _iter_instances(
    arguments: dict[str, Argument], values: dict[str, JsonValue], instance_keys: JsonValue
) -> Iterator[tuple[str, dict[str, JsonValue]]]:
    """Yield the label and arguments of each instance. If the instances are unknown, `*` stands for all."""
    shared_values = {key: value for key, value in values.items() if key not in REPETITION_KEYS}
    varying_values = {key: value for key, value in values.items() if depends_on_instance(arguments[key])}
    if not isinstance(instance_keys, list) or not is_known(instance_keys):
        yield "*", shared_values | dict.fromkeys(varying_values, COMPUTED)
        return
    for index, instance_key in enumerate(instance_keys):
        own_values = {key: value[index] for key, value in varying_values.items() if isinstance(value, list)}
        yield json.dumps(instance_key), shared_values | own_values


def _expand_dynamic_blocks(key: str, value: JsonValue) -> Iterator[tuple[str, JsonValue]]:
    if "{}" in key and isinstance(value, list):
        for index, element in enumerate(value):
            yield from _expand_dynamic_blocks(key.replace("{}", str(index), 1), element)
    else:
        yield key.replace("{}", "*"), value
