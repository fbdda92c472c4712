"""Generates the Applications of an Argo CD ApplicationSet."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import islice, product
from pathlib import PurePosixPath
from posixpath import basename, dirname

from pydantic import JsonValue

from interlock.core.formats.file_tree import Files
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear, compile_user_pattern
from interlock.core.text.path_patterns import translate_glob
from interlock.tools.rendering.basis.layers import iter_leaves, read_yaml_layer
from interlock.tools.rendering.basis.model import Unsupported
from interlock.tools.rendering.basis.unknowns import build_placeholder
from interlock.tools.rendering.kubernetes.deployment import DeployingObject

_MAX_GENERATED = 500
_ACTION_PATTERN = compile_linear(r"\{\{\s*\.?([^{}]*?)\s*\}\}")


def iter_generated_applications(files: Files, application_set: DeployingObject) -> Iterator[DeployingObject]:
    """Yield the Applications of a set. Template actions other than plain parameters are unknown."""
    spec = application_set.spec
    if spec.get_value("templatePatch"):
        raise Unsupported("templatePatch is not supported")
    settings = [
        replace(setting, key=setting.key.removeprefix("spec.template."))
        for setting in application_set.settings
    ]
    template = json.dumps(
        {"apiVersion": "argoproj.io/v1alpha1", "kind": "Application"}
        | {key: spec.get_value("template", key) for key in ("metadata", "spec")}
    )
    for generator in spec.get_children("generators"):
        for parameters in _list_parameters(files, generator):
            document = json.loads(_fill_template(template, parameters))
            yield DeployingObject(
                application_set.parent, replace(application_set.manifest, document=document), settings
            )


def _fill_template(template: str, parameters: dict[str, str]) -> str:
    return _ACTION_PATTERN.sub(
        lambda action: json.dumps(parameters.get(action[1], build_placeholder(action[1])))[1:-1], template
    )


def _list_parameters(files: Files, generator: JsonView) -> list[dict[str, str]]:
    if generator.get_value("selector") or any(
        generator.get_value(kind, "template") for kind in ("list", "git", "matrix")
    ):
        raise Unsupported("selectors and templates of generators are not supported")
    if isinstance(elements := generator.get_value("list", "elements"), list):
        rows = [_flatten_parameters(element) for element in elements]
    elif factors := generator.get_children("matrix", "generators"):
        combinations = islice(
            product(*(_list_parameters(files, factor) for factor in factors)), _MAX_GENERATED + 1
        )
        rows = [
            {key: value for row in reversed(combination) for key, value in row.items()}
            for combination in combinations
        ]
    else:
        rows = list(_iter_git_parameters(files, generator.get_child("git")))
    if not 0 < len(rows) <= _MAX_GENERATED:
        raise Unsupported(
            f"a generator needs more than this repository, or gives over {_MAX_GENERATED} Applications"
        )
    return rows


def _iter_git_parameters(files: Files, git: JsonView) -> Iterator[dict[str, str]]:
    paths = _select_generator_paths(files, git.get_children("files"), crosses_folders=True)
    if rules := git.get_children("directories"):
        parents = {
            str(parent)
            for folder in set(map(dirname, files))
            for parent in PurePosixPath(folder, "file").parents
        }
        folders = [folder for folder in parents if not folder.startswith(".")]
        paths = _select_generator_paths(folders, rules, crosses_folders=False) + paths
    for path in paths:
        folder = dirname(path) if path in files else path
        parameters = _flatten_parameters(read_yaml_layer(files, path).values) if path in files else {}
        for index, segment in enumerate(folder.split("/")):
            parameters |= {f"path[{index}]": segment, f"index .path.segments {index}": segment}
        yield parameters | {"path": folder, "path.path": folder, "path.basename": basename(folder)}


def _select_generator_paths(
    paths: Iterable[str], rules: Sequence[JsonView], *, crosses_folders: bool
) -> list[str]:
    """By default Argo CD finds files with `git ls-files`, whose `*` also matches a slash."""
    selected_paths: dict[bool, set[str]] = {False: set(), True: set()}
    for rule in rules:
        glob = rule.get_text("path")
        if crosses_folders and "*" in glob:
            regex = ".*".join(map(translate_glob, re.split(r"\*+", glob)))
        else:
            regex = translate_glob(glob)
        selected_paths[bool(rule.get_bool("exclude"))].update(
            filter(compile_user_pattern(regex).fullmatch, paths)
        )
    return sorted(selected_paths[False] - selected_paths[True])


def _flatten_parameters(values: JsonValue) -> dict[str, str]:
    return {
        key: value if isinstance(value, str) else json.dumps(value) for key, _, value in iter_leaves(values)
    }
