"""Computes the parameters that the generators of an ApplicationSet give.

The list, Git, cluster, matrix and merge generators are evaluated; those that ask a forge or a plugin are a gap. A
Git generator reads today's files of the same repository, and its `*` also matches `/`, as in Argo CD. Without known
clusters, the set is rendered once, for an unknown cluster with the selector's labels. That is a gap if the cluster
decides which files are deployed, and always in a draft.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from posixpath import basename, dirname

import yaml
from pydantic import JsonValue

from interlock.core.clusters.selectors import list_selector_label_keys, matches_label_selector
from interlock.core.errors import BadInput
from interlock.core.formats.documents import describe_yaml_error
from interlock.core.formats.file_tree import Files, iter_parent_folders, may_file_exist
from interlock.core.formats.json_view import JsonView, format_scalar, view_json
from interlock.core.formats.mappings import merge_mappings
from interlock.core.formats.placeholders import is_known
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.core.text.path_patterns import matches_from_root, translate_glob
from interlock.tools.iac.rendering.basis.layers import decode_file
from interlock.tools.iac.rendering.basis.model import Unsupported
from interlock.tools.iac.rendering.basis.setup import is_other_version
from interlock.tools.iac.rendering.basis.unknowns import build_placeholder
from interlock.tools.iac.rendering.basis.yaml_documents import iter_yaml_documents
from interlock.tools.iac.rendering.kubernetes.application_set_templates import (
    Parameters,
    TemplateEngine,
    normalize_name,
)
from interlock.tools.iac.rendering.kubernetes.argocd_clusters import (
    UNKNOWN_CLUSTER_NAME,
    UNKNOWN_SERVER,
    Cluster,
    list_known_clusters,
)

NEEDS_CLUSTERS = "the ApplicationSet depends on Argo CD's clusters: list them in rendering.clusters"
_MAX_ROWS = 500
_KINDS = ("list", "git", "clusters", "matrix", "merge")
_METADATA_KEY_PATTERN = re.compile(r'metadata\.(labels|annotations)(?:\.| +\\*")([\w./-]+)')


@dataclass(frozen=True)
class Row:
    """The parameters of one Application, with the files and the cluster that they come from."""

    parameters: Parameters
    paths: frozenset[str] = frozenset()
    cluster: Cluster | None = None

    @property
    def has_unknown_cluster(self) -> bool:
        return self.cluster is not None and self.cluster.name == UNKNOWN_CLUSTER_NAME

    def merge_row(self, override: Row) -> Row:
        parameters = merge_mappings(self.parameters, override.parameters)
        return Row(parameters, self.paths | override.paths, override.cluster or self.cluster)


def get_generator_kind(generator: JsonView) -> str:
    names = [name for name in generator.raw if name != "selector"]
    if len(names) != 1 or names[0] not in _KINDS:
        raise Unsupported(f"the generator {' and '.join(names)} needs more than this repository")
    return names[0]


class GeneratorReader:
    """Evaluates the generators of the ApplicationSet with this `spec`."""

    def __init__(self, files: Files, spec: JsonView, engine: TemplateEngine) -> None:
        self._files = files
        self._spec = spec
        self._engine = engine

    def list_rows(self, generator: JsonView) -> list[Row]:
        return self._list_row_groups(generator, [{}])[0]

    def _list_row_groups(self, generator: JsonView, contexts: Sequence[Parameters]) -> list[list[Row]]:
        """Return the rows for each context: the parameters of the earlier generators of a matrix."""
        kind = get_generator_kind(generator)
        options = generator.get_child(kind)
        if kind == "matrix":
            groups = self._list_matrix_groups(options, contexts)
        elif kind == "merge":
            groups = self._list_merge_groups(options, contexts)
        else:
            groups = self._list_simple_groups(kind, options, contexts)
        if sum(map(len, groups)) > _MAX_ROWS:
            raise Unsupported(f"a generator gives over {_MAX_ROWS} Applications")
        selector = generator.get_child("selector")
        return [[row for row in rows if _is_selected(row, selector)] for rows in groups]

    def _list_matrix_groups(self, matrix: JsonView, contexts: Sequence[Parameters]) -> list[list[Row]]:
        factors = matrix.get_children("generators")
        if len(factors) != 2:
            raise BadInput("a matrix generator needs exactly two generators")
        first_groups = self._list_row_groups(factors[0], contexts)
        first_rows = [(index, row) for index, rows in enumerate(first_groups) for row in rows]
        inner_contexts = [merge_mappings(row.parameters, contexts[index]) for index, row in first_rows]
        second_groups = self._list_row_groups(factors[1], inner_contexts)
        groups: list[list[Row]] = [[] for _ in contexts]
        for (index, first_row), second_rows in zip(first_rows, second_groups, strict=True):
            groups[index] += (self._combine_rows(first_row, second_row) for second_row in second_rows)
        return groups

    def _combine_rows(self, first: Row, second: Row) -> Row:
        for key, value in () if self._engine.uses_go else first.parameters.items():
            if second.parameters.get(key, value) != value:
                raise BadInput(f"both generators of a matrix set the parameter {key}")
        return second.merge_row(first)

    def _list_merge_groups(self, merge: JsonView, contexts: Sequence[Parameters]) -> list[list[Row]]:
        keys = merge.get_string_list("mergeKeys")
        generators = merge.get_children("generators")
        if len(generators) < 2 or not keys:
            raise BadInput("a merge generator needs mergeKeys and at least two generators")
        groups = [self._list_row_groups(generator, contexts) for generator in generators]
        return [_merge_rows(row_lists, keys) for row_lists in zip(*groups, strict=True)]

    def _list_simple_groups(
        self, kind: str, options: JsonView, contexts: Sequence[Parameters]
    ) -> list[list[Row]]:
        own_options: JsonValue = {
            key: value for key, value in options.raw.items() if key not in ("template", "values")
        }
        filled_options = [own_options for _ in contexts]
        if any(contexts):
            filled_options = self._engine.render_values([(own_options, context) for context in contexts])
        iter_rows = {
            "list": self._iter_list_rows,
            "git": self._iter_git_rows,
            "clusters": self._iter_cluster_rows,
        }[kind]
        groups = [list(iter_rows(view_json(entry))) for entry in filled_options]
        if values := options.get_value("values"):
            groups = self._add_values(groups, values, contexts)
        if options.get_bool("flatList"):
            return [[_flatten_cluster_rows(rows)] for rows in groups]
        return groups

    def _add_values(
        self, groups: Sequence[list[Row]], values: JsonValue, contexts: Sequence[Parameters]
    ) -> list[list[Row]]:
        jobs = [
            (values, context | row.parameters)
            for context, rows in zip(contexts, groups, strict=True)
            for row in rows
        ]
        results = iter(self._engine.render_values(jobs))

        def add_next_values(row: Row) -> Row:
            return replace(row, parameters=row.parameters | self._shape_parameters({"values": next(results)}))

        return [list(map(add_next_values, rows)) for rows in groups]

    def _shape_parameters(self, parameters: Mapping[str, JsonValue]) -> Parameters:
        """Without Go templates, parameters are strings with dotted names."""
        return dict(parameters if self._engine.uses_go else _iter_flat_parameters(dict(parameters)))

    def _iter_list_rows(self, options: JsonView) -> Iterator[Row]:
        elements = [dict(element.raw) for element in options.get_children("elements")]
        if text := options.get_text("elementsYaml"):
            elements += _parse_parameter_sets("elementsYaml", text)
        return (Row(self._shape_parameters(element)) for element in elements)

    def _iter_git_rows(self, git: JsonView) -> Iterator[Row]:
        prefix = git.get_text("pathParamPrefix")
        if rules := git.get_children("directories"):
            for folder in self._select_paths(rules, are_folders=True):
                yield Row(self._build_path_parameters(prefix, folder))
            return
        if is_other_version(git.get_text("repoURL"), git.get_text("revision")):
            raise Unsupported("the Git generator reads its files from another repository or revision")
        for path in self._select_paths(git.get_children("files"), are_folders=False):
            path_parameters = self._build_path_parameters(prefix, dirname(path) or ".", basename(path))
            for parameters in _parse_parameter_sets(path, decode_file(self._files, path)):
                yield Row(self._shape_parameters(parameters) | path_parameters, frozenset({path}))

    @cached_property
    def _folders(self) -> set[str]:
        folders = {folder for path in self._files for folder in iter_parent_folders(path)}
        return {folder for folder in folders if folder and "/." not in f"/{folder}"}

    def _select_paths(self, rules: Sequence[JsonView], *, are_folders: bool) -> list[str]:
        selected_paths: dict[bool, set[str]] = {False: set(), True: set()}
        for rule in rules:
            glob = rule.get_text("path")
            if not is_known(glob):
                raise Unsupported(
                    NEEDS_CLUSTERS if self._engine.has_assumed_parameters else f"{glob} is unknown"
                )
            paths = _match_folders(self._folders, glob) if are_folders else _match_files(self._files, glob)
            is_excluded = bool(rule.get_bool("exclude"))
            selected_paths[is_excluded].update(paths)
            if not paths and not is_excluded and not self._is_visible_place(glob):
                raise Unsupported(f"the Git generator's {glob} is not among the readable files")
        return sorted(selected_paths[False] - selected_paths[True])

    def _is_visible_place(self, glob: str) -> bool:
        """A pattern that starts in no folder of this repository is probably meant for another one."""
        return glob.partition("/")[0] in self._folders and not may_file_exist(self._files, glob)

    def _build_path_parameters(self, prefix: str, folder: str, file_name: str = "") -> Parameters:
        names = {"basename": basename(folder), "filename": file_name}
        fields: Parameters = {}
        for key, name in names.items():
            if name:
                fields |= {key: name, f"{key}Normalized": normalize_name(name)}
        segments = folder.split("/")
        if self._engine.uses_go:
            parameters: Parameters = {"path": {**fields, "path": folder, "segments": list(segments)}}
            return {prefix: parameters} if prefix else parameters
        start = f"{prefix}.path" if prefix else "path"
        parameters = {f"{start}.{key}": value for key, value in fields.items()}
        parameters |= {f"{start}[{index}]": segment for index, segment in enumerate(segments)}
        return parameters | {start: folder}

    @cached_property
    def _clusters(self) -> list[Cluster]:
        return list_known_clusters(self._files)

    def _iter_cluster_rows(self, options: JsonView) -> Iterator[Row]:
        self._engine.has_assumed_parameters = True
        selector = options.get_child("selector")
        keys = list_selector_label_keys(selector)
        if not self._clusters:
            yield self._build_cluster_row(self._assume_cluster(selector))
        for cluster in self._clusters:
            # A selector never matches Argo CD's own cluster while that has no Secret.
            if not keys or (cluster.labels and matches_label_selector(selector, cluster.labels)):
                yield self._build_cluster_row(cluster)

    def _assume_cluster(self, selector: JsonView) -> Cluster:
        """Return a cluster with the selector's labels, and an unknown value for all else that the set reads."""
        metadata: dict[str, dict[str, str]] = {"labels": {}, "annotations": {}}
        for section, key in _METADATA_KEY_PATTERN.findall(json.dumps(self._spec.raw)):
            metadata[section][key] = build_placeholder(f"cluster {key}")
        labels = metadata["labels"] | selector.get_string_map("matchLabels")
        return Cluster(UNKNOWN_CLUSTER_NAME, UNKNOWN_SERVER, labels, metadata["annotations"])

    def _build_cluster_row(self, cluster: Cluster) -> Row:
        sections = {"labels": cluster.labels, "annotations": cluster.annotations}
        parameters: Parameters = {
            "name": cluster.name,
            "nameNormalized": normalize_name(cluster.name),
            "server": cluster.server,
            "project": "",
        }
        if cluster.labels or cluster.annotations:
            parameters["metadata"] = {name: dict(entries) for name, entries in sections.items() if entries}
        return Row(self._shape_parameters(parameters), frozenset(filter(None, [cluster.path])), cluster)


def _flatten_cluster_rows(rows: Sequence[Row]) -> Row:
    if any(row.has_unknown_cluster for row in rows):
        raise Unsupported(NEEDS_CLUSTERS)
    paths = frozenset(path for row in rows for path in row.paths)
    return Row({"clusters": [row.parameters for row in rows]}, paths)


def _is_selected(row: Row, selector: JsonView) -> bool:
    if not selector:
        return True
    labels = dict(_iter_flat_parameters(row.parameters))
    for key in list_selector_label_keys(selector):
        if not is_known(labels.get(key, "")):
            raise Unsupported(NEEDS_CLUSTERS if row.cluster else f"the selected parameter {key} is unknown")
    return matches_label_selector(selector, labels)


def _merge_rows(row_lists: Sequence[list[Row]], keys: Sequence[str]) -> list[Row]:
    """Override each row of the first generator by the later rows that have the same values for `keys`."""
    base_rows, *later_rows = (_map_rows_by_keys(rows, keys) for rows in row_lists)
    for overrides in later_rows:
        for values in base_rows.keys() & overrides.keys():
            base_rows[values] = base_rows[values].merge_row(overrides[values])
    return list(base_rows.values())


def _map_rows_by_keys(rows: Iterable[Row], keys: Sequence[str]) -> dict[tuple[str, ...], Row]:
    rows_by_values: dict[tuple[str, ...], Row] = {}
    for row in rows:
        parameters = dict(_iter_flat_parameters(row.parameters))
        if row.cluster and parameters.get("server") == UNKNOWN_SERVER and is_known(row.cluster.name):
            parameters["server"] = f"the address of {row.cluster.name}"
        values = tuple(parameters.get(key, "") for key in keys)
        if row.has_unknown_cluster or not is_known(str(values)):
            raise Unsupported(NEEDS_CLUSTERS if row.cluster else "a key of a merge generator is unknown")
        if values in rows_by_values:
            raise Unsupported(f"a merge generator has two entries for {' '.join(values)}")
        rows_by_values[values] = row
    return rows_by_values


def _iter_flat_parameters(value: JsonValue, key: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(value, dict | list):
        for name, child in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _iter_flat_parameters(child, f"{key}.{name}" if key else str(name))
    else:
        yield key, "<nil>" if value is None else format_scalar(value)


def _parse_parameter_sets(name: str, text: str) -> list[Parameters]:
    """Read a mapping or a list of mappings. An empty file is one set without parameters."""
    try:
        document = next((entry[0] for entry in iter_yaml_documents(text, "kubernetes")), None)
    except yaml.YAMLError as error:
        raise BadInput(f"{name} cannot be read: {describe_yaml_error(error)}") from None
    if document is None:
        return [] if name == "elementsYaml" else [{}]
    entries = document if isinstance(document, list) else [document]
    parameter_sets = [entry for entry in entries if isinstance(entry, dict)]
    if len(parameter_sets) < len(entries):
        raise Unsupported(f"{name} holds something other than mappings of parameters")
    return parameter_sets


def _match_folders(folders: Iterable[str], glob: str) -> list[str]:
    """Argo CD matches folders with Go's `path.Match`, in which two stars mean the same as one."""
    pattern = re.sub(r"\*+", "*", glob).replace("[^", "[!")
    return [
        folder
        for folder in folders
        if folder.count("/") == glob.count("/") and matches_from_root(folder, [pattern])
    ]


def _match_files(files: Files, glob: str) -> list[str]:
    """By default Argo CD finds files with `git ls-files`, whose `*` also matches a slash."""
    regex = ".*".join(map(translate_glob, re.split(r"\*+", glob.removeprefix("./"))))
    return list(filter(compile_user_pattern(regex).fullmatch, files))
