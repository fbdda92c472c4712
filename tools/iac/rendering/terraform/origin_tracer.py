"""Traces an unknown value to the code, inputs and files from which it is computed.

Two evaluations show the same placeholder for it, so only its origin tells whether a change reaches it. What a
provider computes counts by its address alone, and so does a remote module's output unless it is given.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from posixpath import dirname
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files
from interlock.core.formats.placeholders import is_known
from interlock.core.hcl.module_files import list_module_code_files
from interlock.core.hcl.parser import read_code_lines
from interlock.tools.iac.rendering.basis.layers import decode_file, iter_leaves, parse_documents
from interlock.tools.iac.rendering.terraform.module_code import Argument, ModuleCode, read_module_code
from interlock.tools.iac.rendering.terraform.origins import ANY_PATH, FileRead, Formula, Origin
from interlock.tools.iac.rendering.terraform.remote_outputs import format_outputs
from interlock.tools.iac.rendering.terraform.syntax import (
    find_nearest_expression,
    map_nested_expressions,
    read_literal,
)

if TYPE_CHECKING:
    from tree_sitter import Node

_MAX_DEPTH = 40
_STEPS = r'(?:\.[\w-]++|\["[^"\n$]*+"\]|\[\d++\])'
_REFERENCE_PATTERN = re.compile(rf"(?<![\w.-])([a-z][\w-]*+)({_STEPS}++)")
_STEP_PATTERN = re.compile(r'\.([\w-]+)|\["([^"]*)"\]|\[(\d+)\]')
_READ_PATTERN = re.compile(
    r"\b(?P<decoder>(?:yaml|json)decode\( ?)?(?P<function>templatefile|file(?:base64|sha|md5|set|exists)?\w{0,6})\( ?"
    rf'(?:"(?P<path>(?:[^"$]|\$\{{[^{{}}]{{0,200}}\}}){{0,300}}+)"(?: ?\) ?\)(?P<steps>{_STEPS}*+))?)?'
)
_INTERPOLATION_PATTERN = re.compile(r"\$\{[^{}]*+\}")


@dataclass
class OriginTracer:
    """Traces the expressions of one module instance. `values` has the computed `var.NAME` and `local.NAME`."""

    files: Files
    code: ModuleCode
    prefix: str
    root_folder: str
    trace_input: Callable[[str], Origin]
    values: Mapping[str, JsonValue] = field(default_factory=dict)
    depth: int = 0
    _origins: dict[tuple[str, ...], Origin] = field(default_factory=dict)
    _expression_origins: dict[Node, Origin] = field(default_factory=dict)

    def trace_argument(self, argument: Argument) -> Origin:
        origin = self._trace_expression(argument.node)
        if not argument.loops:
            return origin
        return origin.add_inputs([self._trace_expression(node) for _, node in argument.loops])

    def trace_unknown_parts(self, argument: Argument, value: JsonValue) -> Origin:
        """Trace an argument, and leave the entries whose value is known out of its formula."""
        origin = self.trace_argument(argument)
        expressions = map_nested_expressions(argument.node)
        if argument.loops or len(expressions) == 1:
            return origin
        paths = [path for _, path, leaf in iter_leaves(value, argument.key) if not is_known(leaf)]
        nodes = dict.fromkeys(find_nearest_expression(expressions, path) for path in paths)
        if not nodes:  # only a key is unknown
            return origin
        formulas = [self._trace_expression(node).formula for node in nodes]
        return replace(origin, formula=Formula.from_parts(repr(paths), formulas))

    def _trace_expression(self, node: Node) -> Origin:
        if self.depth:  # inside a reference, a cycle or the limit of depth can cut the result
            return self._compute_expression_origin(node)
        if node not in self._expression_origins:
            self._expression_origins[node] = self._compute_expression_origin(node)
        return self._expression_origins[node]

    def _compute_expression_origin(self, node: Node) -> Origin:
        code = "\n".join(read_code_lines(node))
        text = " ".join(code.split())
        references = dict.fromkeys(_REFERENCE_PATTERN.findall(text))
        parts = [self._trace_reference((root, *_split_steps(steps))) for root, steps in references]
        reads = list(map(self._trace_read, _READ_PATTERN.finditer(text)))
        formula = self._build_formula(text, reads)
        names = [(root + steps).partition("[")[0] for root, steps in references]
        terms = {(name, part.formula) for name, part in zip(names, parts, strict=True)}
        terms.update(("", Formula(read.digest)) for read in reads)
        origin = Origin.from_parts(text, [*parts, *reads])
        return replace(origin, code=code, formula=formula, terms=tuple(sorted(terms, key=repr)))

    def _build_formula(self, text: str, reads: Iterable[Origin]) -> Formula:
        terms = [self._build_term(root, steps) for root, steps in _REFERENCE_PATTERN.findall(text)]
        if _REFERENCE_PATTERN.fullmatch(text):
            return terms[0]
        terms += (Formula(read.digest) for read in reads)
        return Formula.from_parts(_REFERENCE_PATTERN.sub("\0", text), terms)

    def _build_term(self, root: str, steps_text: str) -> Formula:
        """A local stands for its expression, and a block for its address."""
        steps = [match[0] for match in _STEP_PATTERN.finditer(steps_text)]
        formula = self._trace_reference((root, *_split_steps(steps_text))).formula
        if root == "local" and formula.digest:
            return Formula.from_parts("".join(steps[1:]), [formula]) if steps[1:] else formula
        if root + steps[0] not in self.code.blocks:
            return Formula.from_parts(root + steps_text, [formula])
        length = 2 if steps[1:] and steps[1].startswith("[") else 1
        block = Formula(addresses=(self.prefix + root + "".join(steps[:length]),))
        return Formula.from_parts("".join(steps[length:]), [block, formula])

    def _trace_reference(self, steps: tuple[str, ...]) -> Origin:
        if steps not in self._origins:
            self._origins[steps] = Origin()  # this ends a cycle
            self.depth += 1
            if self.depth <= _MAX_DEPTH:
                self._origins[steps] = self._compute_origin(steps)
            self.depth -= 1
        return self._origins[steps]

    def _compute_origin(self, steps: tuple[str, ...]) -> Origin:
        address = ".".join(steps[:2])
        if address in self.values:
            value = _select_part(self.values[address], steps[2:])
            if is_known(value):
                return Origin.from_parts(repr(value))
        if steps[0] == "var":
            return self.trace_input(steps[1])
        if steps[0] == "local" and steps[1] in self.code.locals:
            expressions = map_nested_expressions(self.code.locals[steps[1]].node)
            return self._trace_expression(find_nearest_expression(expressions, steps[2:]))
        if steps[0] == "module":
            return self._trace_output(address, steps[2:])
        if steps[0] == "data":
            address = ".".join(steps[:3])
        arguments = self.code.blocks.get(address, {})
        used_arguments = [
            argument for key, argument in arguments.items() if steps[0] == "data" or key in steps[2:3]
        ]
        prefix = self.prefix if arguments else ""
        return Origin.from_parts("", map(self.trace_argument, used_arguments), prefix=prefix)

    def _trace_output(self, address: str, steps: tuple[str, ...]) -> Origin:
        arguments = self.code.blocks.get(address, {})
        source = str(read_literal(arguments["source"].node)) if "source" in arguments else ""
        if not source.startswith("."):
            return Origin.from_parts(format_outputs(self.prefix + address, steps[:2]), prefix=self.prefix)
        folder = join_repository_path(self.code.folder, source)
        code_files = {path: self.files[path] for path in list_module_code_files(self.files, folder)}
        called_code = ModuleCode(folder)
        with suppress(BadInput):  # the evaluation reports it
            called_code = read_module_code(folder, code_files)
        if not called_code.blocks:
            return replace(Origin.from_parts(self.prefix), patterns=frozenset([folder]))

        def trace_input(name: str) -> Origin:
            if name in arguments:
                return self.trace_argument(arguments[name])
            variable = called_code.variables.get(name)
            default = variable[1].attributes.get("default") if variable else None
            return self._trace_expression(default.expression) if default else Origin()

        tracer = OriginTracer(
            self.files,
            called_code,
            f"{self.prefix}{address}.",
            self.root_folder,
            trace_input,
            depth=self.depth,
        )
        outputs = [name for name in called_code.blocks if name.startswith("output.")]
        named_outputs = [name for name in outputs if name.removeprefix("output.") in steps[:2]]
        references = (("output", name.removeprefix("output."), "value") for name in named_outputs or outputs)
        return Origin.from_parts("", map(tracer._trace_reference, references))

    def _trace_read(self, call: re.Match[str]) -> Origin:
        path_text = call["path"] or ""
        folder = self.code.folder if path_text.startswith("${path.module}") else self.root_folder
        relative_path = re.sub(r"^\$\{path\.\w+\}/?", "./", path_text)
        if not relative_path or relative_path.startswith("${"):
            return Origin(patterns=frozenset([ANY_PATH]))
        pattern = join_repository_path(
            folder, _INTERPOLATION_PATTERN.sub(self._fill_interpolation, relative_path)
        )
        if call["function"] == "fileset":
            pattern = join_repository_path(pattern, ANY_PATH)
        paths = list(self._iter_matching_paths(pattern))
        if call["function"] == "fileset":
            return replace(Origin.from_parts(repr(paths)), patterns=frozenset([pattern]))
        if "*" in pattern:  # it would be a guess which of the files it reads
            return Origin(patterns=frozenset([pattern]))
        steps = _split_steps(call["steps"] or "") if call["decoder"] else ()
        reads = [FileRead(path, self._digest_file(path, steps), self.files[path]) for path in paths]
        digest = Origin.from_parts(" ".join(read.digest for read in reads)).digest
        return Origin(digest, files=frozenset(reads), patterns=frozenset([pattern]))

    def _fill_interpolation(self, interpolation: re.Match[str]) -> str:
        steps = interpolation[0][2:-1].strip().split(".")
        value = _select_part(self.values.get(".".join(steps[:2])), steps[2:])
        is_reference = all(step.isidentifier() for step in steps)
        return value if is_reference and isinstance(value, str) and is_known(value) else "*"

    def _iter_matching_paths(self, pattern: str) -> Iterator[str]:
        if "*" not in pattern:
            yield from filter(self.files.__contains__, [pattern])
            return
        candidates = list_folder_files(self.files, dirname(pattern.partition("*")[0]))
        yield from (path for path in sorted(candidates) if fnmatchcase(path, pattern))

    def _digest_file(self, path: str, steps: tuple[str, ...]) -> str:
        """Of a decoded document, only the part at `steps` counts."""
        with suppress(BadInput):
            for document in parse_documents(path, decode_file(self.files, path)) if steps else ():
                return Origin.from_parts(repr(_select_part(dict(document.document), steps))).digest
        return hashlib.sha256(self.files[path]).hexdigest()


def _split_steps(text: str) -> tuple[str, ...]:
    return tuple("".join(groups) for groups in _STEP_PATTERN.findall(text))


def _select_part(value: JsonValue, steps: Iterable[str]) -> JsonValue:
    """Follow the steps as far as they lead through mappings."""
    for step in steps:
        if not isinstance(value, dict) or step not in value:
            break
        value = value[step]
    return value
