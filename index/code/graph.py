"""Builds the reference graph, which shows which code uses which definition.

Each edge gives the file and lines of the reference.

The graph is a pure function of the codebase's files. Only Terragrunt's paths are evaluated, so an expression
whose value needs a Terraform plan stays text.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from posixpath import basename, join, normpath

from interlock.core.formats.deployment_files import KUSTOMIZATION_FILE_NAMES
from interlock.core.formats.file_tree import FileTree
from interlock.core.formats.image_names import split_image_name
from interlock.core.hcl.terragrunt_configs import Configs
from interlock.index.code import modules
from interlock.index.code.codebase import Codebase
from interlock.index.code.model import CodeAttribute, CodeBlock, LineRange, ParsedFile
from interlock.index.code.terragrunt import iter_used_files

_TERRAFORM_LANGUAGES = ("hcl", "json")
_REFERENCE_KIND_PATTERNS = (
    (re.compile(r"(?:configMap|configMapRef|configMapKeyRef|configMapGenerator\[\d+\])\.name$"), "configmap"),
    (re.compile(r"(?:secretRef|secretKeyRef|imagePullSecrets\[\d+\])\.name$|(?:^|\.)secretName$"), "secret"),
    (re.compile(r"(?:^|\.)(?:serviceAccountName|serviceAccount)$"), "serviceaccount"),
    (re.compile(r"persistentVolumeClaim\.claimName$"), "persistentvolumeclaim"),
)
_TYPED_REFERENCE_PATTERN = re.compile(r"(subjects\[\d+\]|roleRef|scaleTargetRef|backend\.service)\.name$")
_KUSTOMIZE_RESOURCE_PATTERN = re.compile(r"^(?:resources|bases|components|crds)\[\d+\]$")
_WORKLOAD_BLOCK_KINDS = ("object", "settings", "job", "workflow", "build", "stage")


@dataclass(frozen=True, slots=True)
class Edge:
    """A reference from the block `referrer` to the name `target`, which is of the given `kind`.

    `scope` is where that name is valid: a module's folder, a namespace or a chart.
    """

    kind: str
    target: str
    scope: str
    referrer: str
    usage: str
    at: LineRange
    is_assignment: bool = False


@dataclass(frozen=True, slots=True)
class ReferenceGraph:
    """All references in a codebase, keyed by the kind and name of their target."""

    edges: dict[tuple[str, str], tuple[Edge, ...]]

    def find_edges_to_target(self, kind: str, name: str) -> tuple[Edge, ...]:
        """Return the references to the target with this kind and name."""
        return self.edges.get((kind, name), ())

    def iter_edges_of_kind(self, kind: str) -> Iterator[Edge]:
        """Yield every reference to a target of this kind."""
        for (target_kind, _), edges in self.edges.items():
            if target_kind == kind:
                yield from edges


def build_reference_graph(codebase: Codebase) -> ReferenceGraph:
    """Build the reference graph of a codebase."""
    edges_by_target: dict[tuple[str, str], list[Edge]] = {}
    definitions = _DefinitionIndex(codebase)
    for parsed_file in codebase.files.values():
        for edge in _iter_file_edges(definitions, parsed_file):
            edges_by_target.setdefault((edge.kind, edge.target), []).append(edge)
    return ReferenceGraph({key: tuple(edges) for key, edges in edges_by_target.items()})


class _DefinitionIndex:
    """The files, module calls and Terraform names that references are resolved against."""

    def __init__(self, codebase: Codebase) -> None:
        self.files = codebase.files
        texts = {path: file.text.encode() for path, file in self.files.items()}
        self.terragrunt_configs = Configs(FileTree(texts))
        self.names: set[tuple[str, str, str]] = set()
        self.called_module_folders: dict[tuple[str, str], str] = {}
        for parsed_file in codebase.files.values():
            self._record_file_definitions(parsed_file)

    def _record_file_definitions(self, parsed_file: ParsedFile) -> None:
        for block in parsed_file.blocks:
            if block.kind in ("variable", "resource"):
                self.names.add((parsed_file.folder, block.kind, block.name))
            elif block.kind == "data":
                self.names.add((parsed_file.folder, "resource", f"data.{block.name}"))
        for block, source_text in modules.iter_module_calls(parsed_file.blocks):
            self.called_module_folders[parsed_file.folder, block.name] = modules.resolve_module_source(
                parsed_file.folder, source_text
            ).folder


def _iter_file_edges(definitions: _DefinitionIndex, parsed_file: ParsedFile) -> Iterator[Edge]:
    if parsed_file.language in _TERRAFORM_LANGUAGES:
        yield from _iter_terraform_edges(definitions, parsed_file)
    for block in parsed_file.blocks:
        if block.kind in _WORKLOAD_BLOCK_KINDS:
            yield from _iter_image_and_object_edges(parsed_file, block)
        elif block.kind == "kustomization":
            yield from _iter_kustomization_resource_edges(definitions, parsed_file, block)
    yield from _iter_helm_value_edges(parsed_file)


def _iter_terraform_edges(definitions: _DefinitionIndex, parsed_file: ParsedFile) -> Iterator[Edge]:
    for block, source_text in modules.iter_module_calls(parsed_file.blocks):
        yield from _iter_module_call_edges(
            definitions, parsed_file, block, modules.resolve_module_source(parsed_file.folder, source_text)
        )
    yield from _iter_terragrunt_include_edges(definitions, parsed_file)
    for block in parsed_file.blocks:
        if block.kind == "settings" and parsed_file.path.endswith((".tfvars", ".tfvars.json")):
            yield from _iter_variable_assignment_edges(
                definitions, parsed_file, block.attributes, parsed_file.folder, basename(parsed_file.path)
            )
    sorted_blocks = sorted(parsed_file.blocks, key=lambda block: block.start)
    for ref in parsed_file.refs:
        scope, name = parsed_file.folder, ref.name
        if ref.kind == "output":
            module, _, name = ref.name.partition(".")
            scope = definitions.called_module_folders.get((parsed_file.folder, module), "")
            if not scope:
                name = ref.name
        location = parsed_file.locate_line(ref.line)
        if ref.kind != "resource" or (scope, ref.kind, name) in definitions.names:
            enclosing_blocks = [block for block in sorted_blocks if block.start <= ref.line <= block.end]
            referrer = (
                format_block_title(enclosing_blocks[-1]) if enclosing_blocks else basename(parsed_file.path)
            )
            yield Edge(ref.kind, name, scope or parsed_file.folder, referrer, "reads it", location)


def format_block_title(block: CodeBlock) -> str:
    """Format a block's title as people write it, such as `module eks`, `Deployment monitoring/x` or `locals`."""
    return block.name if block.kind in ("object", block.name) else f"{block.kind} {block.name}"


def _iter_module_call_edges(
    definitions: _DefinitionIndex, parsed_file: ParsedFile, block: CodeBlock, source: modules.ModuleSource
) -> Iterator[Edge]:
    title = format_block_title(block)
    target = source.folder or modules.format_remote_module_name(source)
    usage = f"source = {source.source_text}"
    yield Edge("module", target, source.folder, title, usage, parsed_file.locate_block(block))
    if source.folder:
        yield from _iter_variable_assignment_edges(
            definitions, parsed_file, block.attributes, source.folder, title
        )


def _iter_variable_assignment_edges(
    definitions: _DefinitionIndex,
    parsed_file: ParsedFile,
    attributes: Iterable[CodeAttribute],
    folder: str,
    referrer: str,
) -> Iterator[Edge]:
    for attribute in attributes:
        if (folder, "variable", attribute.path) in definitions.names:
            location = parsed_file.locate_line(attribute.line)
            yield Edge(
                "variable",
                attribute.path,
                folder,
                referrer,
                f"sets it to {attribute.text}",
                location,
                is_assignment=True,
            )


def _iter_terragrunt_include_edges(definitions: _DefinitionIndex, parsed_file: ParsedFile) -> Iterator[Edge]:
    if not parsed_file.path.endswith(".hcl"):
        return
    attributes = [(block, attribute) for block in parsed_file.blocks for attribute in block.attributes]
    for line, path in iter_used_files(definitions.terragrunt_configs, parsed_file.path):
        earlier_attributes = [entry for entry in attributes if entry[1].line <= line]
        if not earlier_attributes:
            continue
        block, attribute = max(earlier_attributes, key=lambda entry: entry[1].line)
        location = parsed_file.locate_line(attribute.line)
        if block.kind == "include":
            location = parsed_file.locate_block(block)
        usage = f"{attribute.path} = {attribute.text}"
        yield Edge("file", path, path, format_block_title(block), usage, location)


def _iter_image_and_object_edges(parsed_file: ParsedFile, block: CodeBlock) -> Iterator[Edge]:
    for attribute in block.attributes:
        location = parsed_file.locate_line(attribute.line)
        if attribute.key == "image" and attribute.text:
            yield Edge(
                "image",
                split_image_name(attribute.text).base_name,
                "",
                format_block_title(block),
                f"image {attribute.text}",
                location,
            )
        elif block.kind == "object" and (kind := _infer_referenced_object_kind(block, attribute)):
            yield Edge(
                kind,
                attribute.text,
                block.get_attribute_text("metadata.namespace"),
                format_block_title(block),
                f"{attribute.path} = {attribute.text}",
                location,
            )


def _infer_referenced_object_kind(block: CodeBlock, attribute: CodeAttribute) -> str:
    for pattern, kind in _REFERENCE_KIND_PATTERNS:
        if pattern.search(attribute.path):
            return kind
    if _TYPED_REFERENCE_PATTERN.search(attribute.path):
        parent_path = attribute.path.rpartition(".")[0]
        return block.get_attribute_text(f"{parent_path}.kind").lower() or (
            "service" if parent_path.endswith("service") else ""
        )
    return ""


def _iter_kustomization_resource_edges(
    definitions: _DefinitionIndex, parsed_file: ParsedFile, block: CodeBlock
) -> Iterator[Edge]:
    for attribute in block.attributes:
        if _KUSTOMIZE_RESOURCE_PATTERN.match(attribute.path) and "://" not in attribute.text:
            path = normpath(join(parsed_file.folder, attribute.text))
            target_path = next(
                (
                    candidate_path
                    for file_name in KUSTOMIZATION_FILE_NAMES
                    if (candidate_path := f"{path}/{file_name}") in definitions.files
                ),
                path,
            )
            location = parsed_file.locate_line(attribute.line)
            yield Edge(
                "file",
                target_path,
                path,
                f"kustomization {block.name}",
                f"resource {attribute.text}",
                location,
            )


def _iter_helm_value_edges(parsed_file: ParsedFile) -> Iterator[Edge]:
    """Yield an edge for each chart value that a Helm template uses."""
    chart = parsed_file.path.rpartition("/templates/")[0]
    for ref in parsed_file.refs if chart else ():
        if ref.kind == "value":
            location = parsed_file.locate_line(ref.line)
            yield Edge(
                "value",
                ref.name,
                chart,
                basename(parsed_file.path),
                "uses it",
                location,
            )
