"""Evaluates a Terraform module and its local modules, and traces each value to its lines."""

from __future__ import annotations

import json
import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import starmap

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.formats.placeholders import is_known
from interlock.core.hcl.module_files import list_module_code_files
from interlock.core.hcl.parser import read_node_text
from interlock.tools.iac.rendering.basis.layers import iter_leaves
from interlock.tools.iac.rendering.basis.model import Assignment, Evaluation, Setting
from interlock.tools.iac.rendering.basis.setup import can_reveal_sensitive
from interlock.tools.iac.rendering.basis.unknowns import COMPUTED, build_placeholder
from interlock.tools.iac.rendering.terraform.chart_calls import RELEASE_PREFIX, ChartCall, build_chart_call
from interlock.tools.iac.rendering.terraform.console import ConsoleResult, is_exact_value, run_console
from interlock.tools.iac.rendering.terraform.faults import CodeFault
from interlock.tools.iac.rendering.terraform.module_code import (
    ENABLED_KEY,
    Argument,
    ModuleCode,
    read_module_code,
)
from interlock.tools.iac.rendering.terraform.origin_tracer import OriginTracer
from interlock.tools.iac.rendering.terraform.origins import Origin
from interlock.tools.iac.rendering.terraform.reach import Reach
from interlock.tools.iac.rendering.terraform.remote_outputs import map_exact_outputs
from interlock.tools.iac.rendering.terraform.syntax import (
    find_nearest_expression,
    map_nested_expressions,
    read_literal,
)
from interlock.tools.iac.rendering.terraform.translation import (
    REPETITION_KEYS,
    TEXT_INPUTS_KEY,
    Translation,
    depends_on_instance,
    is_sensitive,
)
from interlock.tools.iac.rendering.terraform.value_checks import is_same_as_text, iter_value_problems
from interlock.tools.iac.rendering.terraform.variables import ANY_VARIABLE, VariableInput
from interlock.tools.sources.upstream.packages import ModuleRequest, Package

_MAX_MODULE_INSTANCES = 40
_REFERENCE_PATTERN = re.compile(r"\b(?:var|local)(?:\.[\w-]+)+")
_NAMESPACE_REFERENCE_PATTERN = re.compile(
    r"(kubernetes_namespace\w{0,3}\.[\w-]+)\.(?:id|metadata\S{1,4}name)"
)


@dataclass(frozen=True)
class RemoteCall:
    """An instance of a module outside the repository. `prefix` starts its addresses, and is '' for Terragrunt's source.

    `missing_folder` is set for a local module whose code cannot be read. `repetition` is the origin of an unknown
    `count` or `for_each`.
    """

    request: ModuleRequest
    prefix: str
    inputs: tuple[VariableInput, ...]
    added_code: tuple[tuple[str, bytes], ...] = ()
    missing_folder: str | None = None
    repetition: Origin | None = None

    @classmethod
    def from_inputs(cls, request: ModuleRequest, prefix: str, inputs: Sequence[VariableInput]) -> RemoteCall:
        """Drop the lines of the inputs, so that a call which only moves stays equal."""
        return cls(request, prefix, tuple(replace(entry, assignments=()) for entry in inputs))


@dataclass(frozen=True)
class ModuleEvaluation(Evaluation):
    """`faults` are those of the variables' values. `remote_calls` are by prefix, and are evaluated on request.

    `fetched_modules` and their `moves` are set for those that were. `origins` has each argument with an unknown
    part, by subject and key. Resources with the same entry in `provider_scopes` use the same provider.
    `used_outputs` are the references to modules in the code, each after the prefix of its own module.
    """

    faults: tuple[CodeFault, ...] = ()
    remote_calls: Mapping[str, RemoteCall] = field(default_factory=dict)
    fetched_modules: Mapping[ModuleRequest, Package] = field(default_factory=dict)
    moves: tuple[tuple[str, str], ...] = ()
    origins: Mapping[tuple[str, str], Origin] = field(default_factory=dict)
    chart_calls: Mapping[str, ChartCall] = field(default_factory=dict)
    provider_scopes: Mapping[str, str] = field(default_factory=dict)
    ignored_paths: Mapping[str, frozenset[str]] = field(default_factory=dict)
    """The `ignore_changes` of each instance, also of one without arguments."""
    used_outputs: frozenset[str] = frozenset()
    skipped_prefixes: tuple[str, ...] = ()
    """The local module calls that could not be evaluated."""
    unreached_prefixes: frozenset[str] = frozenset()
    """The local module calls outside the `reach`, which may have no settings."""
    has_masked_values: bool = False
    """Whether a value that the code gives is unknown only because it is marked as sensitive."""
    has_unread_inputs: bool = False
    """Whether Terragrunt gives inputs whose names are unknown."""


@dataclass
class _Run:
    """What the modules of one root share. `results` has each module instance by address and inputs."""

    files: Files
    has_text_inputs: bool
    root_folder: str
    runs_in_folder: bool
    fetched_paths: Container[str]
    reach: Reach | None
    unreached_prefixes: set[str] = field(default_factory=set)
    used_outputs: set[str] = field(default_factory=set)
    origins: dict[str, dict[str, Origin]] = field(default_factory=dict)
    chart_calls: dict[str, ChartCall] = field(default_factory=dict)
    provider_scopes: dict[str, str] = field(default_factory=dict)
    ignored_paths: dict[str, frozenset[str]] = field(default_factory=dict)
    faults: list[CodeFault] = field(default_factory=list)
    remote_calls: dict[str, RemoteCall] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    skipped_prefixes: list[str] = field(default_factory=list)
    skipped_folders_by_reason: dict[str, list[str]] = field(default_factory=dict)
    results: dict[object, list[Setting]] = field(default_factory=dict)
    is_complete: bool = True
    has_masked_values: bool = False


def evaluate_root_module(
    files: Files,
    folder: str,
    inputs: Sequence[VariableInput],
    generated_files: Files,
    *,
    prefix: str = "",
    has_text_inputs: bool = False,
    runs_in_folder: bool = False,
    is_fetched: bool = False,
    reach: Reach | None = None,
) -> ModuleEvaluation:
    """Evaluate a module with `inputs`, of which a later one overrides an earlier one.

    `prefix` starts all addresses. `has_text_inputs` says that the inputs may travel as `TF_VAR_` text.
    `runs_in_folder` says that relative paths start at `folder`. `is_fetched` says that the files are a package's.
    """
    fetched_paths = files if is_fetched else ()
    run = _Run(
        files,
        has_text_inputs,
        root_folder=folder,
        runs_in_folder=runs_in_folder,
        fetched_paths=fetched_paths,
        reach=reach,
    )
    code = read_module_code(folder, {**_select_code_files(files, folder), **generated_files}, fetched_paths)
    settings = _ModuleInstance(run, code, inputs, prefix, provider_scope=prefix).compute_settings()
    # An early pass knows fewer outputs, and can name instances that the last one does not have.
    prefixes = {f"{setting.subject}." for setting in settings}
    return ModuleEvaluation(
        tuple(settings),
        notes=(*run.notes, *starmap(_describe_skipped_modules, run.skipped_folders_by_reason.items())),
        is_complete=run.is_complete,
        faults=tuple(run.faults),
        remote_calls={name: call for name, call in run.remote_calls.items() if name in prefixes},
        origins={
            (subject, key): origin
            for subject, origins in run.origins.items()
            if f"{subject}." in prefixes
            for key, origin in origins.items()
        },
        chart_calls={name: call for name, call in run.chart_calls.items() if f"{name}." in prefixes},
        provider_scopes=run.provider_scopes,
        ignored_paths=run.ignored_paths,
        used_outputs=frozenset(run.used_outputs),
        skipped_prefixes=tuple(run.skipped_prefixes),
        unreached_prefixes=frozenset(run.unreached_prefixes),
        has_masked_values=run.has_masked_values,
    )


class _ModuleInstance:
    def __init__(
        self, run: _Run, code: ModuleCode, inputs: Sequence[VariableInput], prefix: str, provider_scope: str
    ) -> None:
        self._provider_scope = prefix if code.has_provider_blocks else provider_scope
        self._run = run
        self._code = code
        self._prefix = prefix
        self._inputs = {name: _list_variable_inputs(code, name, inputs) for name in code.variables}
        self._traces: dict[str, tuple[Assignment, ...]] = {}
        self._tracer = self._build_tracer({})

    def compute_settings(self) -> list[Setting]:
        """Evaluate the module, and again while its local modules give it new outputs."""
        outputs = map_exact_outputs(self._prefix)
        while True:
            root_folder = self._run.root_folder if self._run.runs_in_folder else None
            translation = Translation(self._run.files, self._code, self._inputs, outputs, root_folder)
            self._run.used_outputs.update(self._prefix + name for name in translation.used_outputs)
            self._run.has_masked_values |= translation.has_masked_values
            result = run_console(translation.console_input)
            variables = translation.variable_references
            variable_values = {f"var.{name}": result.values[variables[name]] for name in variables}
            self._tracer = self._build_tracer(result.values | variable_values)
            settings = list(self._iter_settings(translation, result.values))
            known_outputs = {
                setting.subject.removeprefix(self._prefix).replace(".output.", "."): setting.value
                for setting in settings
                if setting.key == "value" and setting.is_known and is_exact_value(setting.value)
            }
            if not (translation.used_outputs & known_outputs.keys()) - outputs.keys():
                self._run.faults += self._iter_value_faults(translation, result)
                return settings
            outputs |= known_outputs

    def _is_reached(self, address: str) -> bool:
        return not self._run.reach or self._run.reach.is_reached(self._prefix + address)

    def _build_tracer(self, values: Mapping[str, JsonValue]) -> OriginTracer:
        run = self._run
        return OriginTracer(run.files, self._code, self._prefix, run.root_folder, self._trace_input, values)

    def _trace_input(self, name: str) -> Origin:
        inputs = self._inputs.get(name)
        if not inputs:
            return Origin.from_parts(f"{self._prefix}var.{name}")
        return Origin.from_parts(" ".join(inputs[-1].expression.split()), [inputs[-1].origin])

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
        local_values = {
            name: values[f"local.{name}"] for name in self._code.locals if self._is_reached(f"local.{name}")
        }
        self._run.origins[f"{self._prefix}local"] = self._map_origins(
            self._code.locals, local_values, Origin()
        )
        for name, local in self._code.locals.items():
            for setting in self._iter_argument_settings("local", name, local, values[f"local.{name}"]):
                self._traces[f"local.{setting.key}"] = setting.assignments
                yield setting
        for address in self._code.blocks:
            yield from self._iter_instance_settings(address, translation, values)

    def _iter_instance_settings(
        self, address: str, translation: Translation, values: dict[str, JsonValue]
    ) -> Iterator[Setting]:
        arguments = self._code.blocks[address]
        if (address, TEXT_INPUTS_KEY) in translation.references:
            arguments = {**arguments, TEXT_INPUTS_KEY: arguments["values"]}
        block_values = {key: values[translation.references[address, key]] for key in arguments}
        is_decided = is_known(block_values.get(ENABLED_KEY))
        if is_decided and block_values.pop(ENABLED_KEY, True) in (False, "false"):
            return
        is_reached = self._is_reached(address)
        instances = {address: (block_values, Origin())}
        if address in translation.instance_references:
            instance_keys = values[translation.instance_references[address]]
            repetition = arguments.get("count") or arguments["for_each"]
            extent = block_values.get("count", instance_keys)
            yield from self._iter_argument_settings(address, repetition.key, repetition, extent)
            instances = {
                f"{address}[{label}]": (
                    own_values,
                    self._trace_instance(repetition, block_values, label) if is_reached else Origin(),
                )
                for label, own_values in _iter_instances(arguments, block_values, instance_keys)
            }
        for instance, (own_values, instance_origin) in instances.items():
            subject = self._prefix + instance
            text_inputs = own_values.pop(TEXT_INPUTS_KEY, None)
            origins = self._map_origins(arguments, own_values if is_reached else {}, instance_origin)
            if instance.endswith("[*]"):
                origins["count" if "count" in arguments else "for_each"] = instance_origin
            self._run.origins[subject] = origins
            self._run.provider_scopes[subject] = self._provider_scope + self._code.providers.get(address, "")
            self._run.ignored_paths[subject] = self._code.ignored_paths.get(address, frozenset())
            if address.startswith(RELEASE_PREFIX):
                release_values = own_values | self._resolve_namespace(arguments, translation, values)
                self._add_chart_call(subject, arguments, release_values, text_inputs, translation)
            yield from self._iter_block_settings(instance, arguments, own_values, instance_origin)

    def _trace_instance(self, repetition: Argument, values: Mapping[str, JsonValue], label: str) -> Origin:
        """Return the origin of `each` or `count`."""
        collection = values[repetition.key]
        if label == "*":
            return self._tracer.trace_argument(repetition)
        entry = collection.get(json.loads(label)) if isinstance(collection, dict) else None
        parts = [] if is_known(entry) else [self._tracer.trace_argument(repetition)]
        return Origin.from_parts(f"{label} {entry!r}", parts)

    def _map_origins(
        self, arguments: Mapping[str, Argument], values: Mapping[str, JsonValue], instance_origin: Origin
    ) -> dict[str, Origin]:
        origins = {}
        for key in (key for key in values if not is_known(values[key])):
            origin = self._tracer.trace_unknown_parts(arguments[key], values[key])
            if depends_on_instance(arguments[key]):
                origin = origin.add_inputs([instance_origin])
            origins[key] = origin
        return origins

    def _resolve_namespace(
        self, arguments: Mapping[str, Argument], translation: Translation, values: Mapping[str, JsonValue]
    ) -> dict[str, JsonValue]:
        """A release often takes its namespace from the resource that creates it."""
        code = read_node_text(arguments["namespace"].node) if "namespace" in arguments else ""
        match = _NAMESPACE_REFERENCE_PATTERN.fullmatch(code)
        reference = translation.references.get((match[1], "metadata.name")) if match else None
        return {"namespace": values[reference]} if reference else {}

    def _add_chart_call(
        self,
        subject: str,
        arguments: Mapping[str, Argument],
        values: Mapping[str, JsonValue],
        text_inputs: JsonValue,
        translation: Translation,
    ) -> None:
        folder = translation.resolve_path(arguments["chart"].node) if "chart" in arguments else None
        is_local = folder is not None and join_repository_path(folder, "Chart.yaml") in self._run.files
        origins = self._run.origins[subject]
        self._run.chart_calls[subject] = build_chart_call(
            dict(entry for key in values for entry in _expand_dynamic_blocks(key, values[key])),
            text_inputs,
            templates=translation.console_input.templates,
            folder=folder if is_local and not values.get("repository") else None,
            origin=Origin.from_parts("", (origins[key] for key in sorted(origins))),
        )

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
        self,
        address: str,
        arguments: dict[str, Argument],
        values: dict[str, JsonValue],
        instance_origin: Origin,
    ) -> Iterator[Setting]:
        if address.startswith("output.") and values.get("sensitive") and not can_reveal_sensitive():
            self._run.has_masked_values |= bool(self._prefix) and is_known(values.get("value"))
            return
        inputs = []
        for name, value in values.items():
            settings = [
                setting
                for key, element in _expand_dynamic_blocks(name, value)
                for setting in self._iter_argument_settings(address, key, arguments[name], element)
            ]
            assignments = tuple(replace(setting.assignments[-1], key=setting.key) for setting in settings)
            variable_input = VariableInput.from_value(name, value, assignments)
            if origin := self._run.origins[self._prefix + address].get(name):
                variable_input = replace(variable_input, origin=origin)
            inputs.append(variable_input)
            yield from settings
        if address.startswith("module.") and "source" in arguments:
            source = str(read_literal(arguments["source"].node))
            version = str(read_literal(arguments["version"].node)) if "version" in arguments else ""
            call = RemoteCall.from_inputs(ModuleRequest(source, version), f"{self._prefix}{address}.", inputs)
            if address.endswith("[*]"):
                call = replace(call, repetition=instance_origin)
            yield from self._evaluate_module_call(call, inputs)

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

    def _evaluate_module_call(self, remote_call: RemoteCall, inputs: list[VariableInput]) -> list[Setting]:
        run = self._run
        source = remote_call.request.source
        prefix = remote_call.prefix
        folder = join_repository_path(self._code.folder, source)
        code_files = _select_code_files(run.files, folder) if source.startswith(".") else {}
        if not code_files:
            run.notes.append("modules outside the repository were not read: only their arguments are known")
            run.remote_calls[prefix] = replace(
                remote_call, missing_folder=folder if source.startswith(".") else None
            )
            return []
        call = (prefix, *inputs)
        if call not in run.results:
            run.results[call] = []
            try:
                if len(run.results) > _MAX_MODULE_INSTANCES:
                    raise BadInput(f"the root has more than {_MAX_MODULE_INSTANCES} module instances")
                if run.reach and not run.reach.is_reached(prefix[:-1]):
                    run.unreached_prefixes.add(prefix)
                    if not run.reach.is_needed(prefix[:-1]):
                        return []
                code = read_module_code(folder, code_files, run.fetched_paths)
                if run.reach and prefix in run.unreached_prefixes:
                    code = run.reach.select_code(prefix, code)
                provider_scope = run.provider_scopes[prefix.removesuffix(".")]
                run.results[call] = _ModuleInstance(
                    run, code, inputs, prefix, provider_scope
                ).compute_settings()
            except BadInput as error:
                run.skipped_folders_by_reason.setdefault(error.message, []).append(folder)
                run.skipped_prefixes.append(prefix)
                run.is_complete = False
        return run.results[call]


def _describe_skipped_modules(reason: str, folders: Sequence[str]) -> str:
    first_folder, *other_folders = dict.fromkeys(folders)
    if not other_folders:
        return f"module {first_folder} was not evaluated: {reason}"
    return f"the modules {', '.join([first_folder, *other_folders])} were not evaluated: {reason}"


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
