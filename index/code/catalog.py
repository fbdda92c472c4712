"""Describes a Terraform module or Helm chart: its README, inputs, outputs and resources, and the blocks that
call it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass

from interlock.index.code.codebase import Codebase
from interlock.index.code.graph import Edge, ReferenceGraph
from interlock.index.code.model import CodeBlock, LineRange, ParsedFile
from interlock.index.code.modules import list_path_suffixes
from interlock.index.code.name_matching import (
    LocationQuery,
    find_low_priority_folder,
    normalize_name,
    split_lowercase_tokens,
)

MAX_RESOURCE_TYPES = 12


@dataclass(frozen=True, slots=True)
class ModuleSummary:
    """A summary of a Terraform folder or a Helm chart."""

    folder: str
    description: tuple[str, LineRange] | None
    entry_location: LineRange
    variables: tuple[str, ...]
    outputs: tuple[str, ...]
    resources: tuple[str, ...]
    module_calls: tuple[str, ...]


def find_module_folders(
    codebase: Codebase, graph: ReferenceGraph, name: str, location_hint: str = ""
) -> list[str]:
    """Return the folders and remote modules that a name may refer to, most likely first.

    A name matches a folder if it equals the last components of the folder's path. Folders that match
    `location_hint` best come first, and folders such as examples and tests rank lower. Remaining ties favour
    folders under `modules`, then those with more callers. Several folders may be equally likely.
    """
    normalized_name = normalize_name(name).strip("/")
    location_query = LocationQuery(location_hint, (name.lower(), "module", "component", "chart", "folder"))
    matching_folders = [
        folder
        for folder in _list_module_and_chart_folders(codebase)
        if normalized_name in {normalize_name(short_name) for short_name in list_path_suffixes(folder)}
    ]
    matching_folders += [
        edge.target
        for edge in graph.iter_edges_of_kind("module")
        if not edge.scope and _matches_remote_module(edge.target, normalized_name)
    ]
    return sorted(
        dict.fromkeys(matching_folders),
        key=lambda folder: _build_folder_sort_key(folder, location_query, graph, location_hint),
    )


def select_folders_tied_with_first(
    graph: ReferenceGraph, folders: list[str], location_hint: str
) -> list[str]:
    """Return the folders that tie with the first folder, including that folder.

    Folders tie if they match `location_hint` equally well, and both or neither are of low priority, such as
    examples and tests.
    """
    location_query = LocationQuery(location_hint, ("module", "component", "chart", "folder"))
    return [
        folder
        for folder in folders
        if _build_folder_sort_key(folder, location_query, graph, location_hint)[:2]
        == _build_folder_sort_key(folders[0], location_query, graph, location_hint)[:2]
    ]


def _build_folder_sort_key(
    folder: str, location_query: LocationQuery, graph: ReferenceGraph, location_hint: str
) -> tuple[float, bool, int, str]:
    path_components = folder.split("/")
    caller_count = len(graph.find_edges_to_target("module", folder))
    is_outside_modules = "modules" not in path_components
    return (
        -location_query.score_location(folder),
        bool(find_low_priority_folder(folder + "/x", split_lowercase_tokens(location_hint))),
        -caller_count + (1000 if is_outside_modules else 0),
        folder,
    )


def _list_module_and_chart_folders(codebase: Codebase) -> set[str]:
    return {
        parsed_file.folder
        for parsed_file in codebase.files.values()
        if parsed_file.language == "hcl" or any(block.kind == "chart" for block in parsed_file.blocks)
    } - {""}


def _matches_remote_module(remote_address: str, normalized_name: str) -> bool:
    return (
        normalized_name == normalize_name(remote_address)
        or f"/{normalized_name}/" in f"/{normalize_name(remote_address)}/"
    )


def summarize_module(codebase: Codebase, folder: str) -> ModuleSummary:
    """Summarize the description, variables, outputs, resources and module calls of a folder."""
    folder_files = [parsed_file for parsed_file in codebase.files.values() if parsed_file.folder == folder]
    code_files = [parsed_file for parsed_file in folder_files if parsed_file.language != "markdown"]
    main_file = min(
        code_files or folder_files,
        key=lambda parsed_file: (
            not parsed_file.path.endswith(("/main.tf", "/Chart.yaml")),
            parsed_file.path,
        ),
    )
    return ModuleSummary(
        folder,
        _find_module_description(folder_files),
        main_file.first_block_range,
        _list_block_names(code_files, "variable"),
        _list_block_names(code_files, "output"),
        _format_resource_type_counts(code_files),
        _list_block_names(code_files, "module"),
    )


def _find_module_description(folder_files: Iterable[ParsedFile]) -> tuple[str, LineRange] | None:
    for parsed_file in folder_files:
        for block in parsed_file.blocks:
            text = block.get_attribute_text("description")
            is_readme = block.kind == "page" and parsed_file.path.lower().endswith("/readme.md")
            if text and (is_readme or block.kind == "chart"):
                line = block.get_attribute_line("description")
                return text, parsed_file.locate_line(line)
    return None


def _list_block_names(files: Iterable[ParsedFile], kind: str) -> tuple[str, ...]:
    return tuple(
        sorted(block.name for parsed_file in files for block in parsed_file.blocks if block.kind == kind)
    )


def _format_resource_type_counts(files: Iterable[ParsedFile]) -> tuple[str, ...]:
    blocks = [block for parsed_file in files for block in parsed_file.blocks]
    resource_type_counts = Counter(
        block.name.partition(".")[0] for block in blocks if block.kind == "resource"
    )
    object_kind_counts = Counter(block.name.partition(" ")[0] for block in blocks if block.kind == "object")
    return tuple(
        f"{kind} x{count}" if count > 1 else kind
        for kind, count in (resource_type_counts + object_kind_counts).most_common(MAX_RESOURCE_TYPES)
    )


def find_references_to_name(
    graph: ReferenceGraph, kind: str, name: str, location_hint: str = ""
) -> list[Edge]:
    """Return the references of this kind whose target is `name` or ends in a slash and `name`.

    If `location_hint` is given, only the references that match it best are returned.
    """
    location_query = LocationQuery(
        location_hint, (name.lower(), kind, "module", "chart", "template", "workload", "output", "image")
    )
    edges = [edge for edge in graph.iter_edges_of_kind(kind) if _matches_edge_target(edge, name)]
    scored_edges = [(location_query.score_location(edge.at, edge.referrer), edge) for edge in edges]
    best_score = max((score for score, _ in scored_edges), default=0.0)
    return [edge for score, edge in scored_edges if score == best_score]


def _matches_edge_target(edge: Edge, name: str) -> bool:
    normalized_name = normalize_name(name)
    return normalize_name(edge.target) == normalized_name or normalize_name(edge.target).endswith(
        f"/{normalized_name}"
    )


def find_alert_definitions(codebase: Codebase, name: str) -> list[tuple[ParsedFile, CodeBlock]]:
    """Return the file and block of each alert with this name, ignoring case."""
    normalized_name = name.lower()
    return [
        (parsed_file, block)
        for parsed_file in codebase.files.values()
        for block in parsed_file.blocks
        if block.kind == "alert" and block.name.lower() == normalized_name
    ]
