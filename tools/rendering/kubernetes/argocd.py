"""Follows Argo CD Applications, and ApplicationSets whose generators need only the repository."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import islice, product
from pathlib import PurePosixPath
from posixpath import basename, dirname

from pydantic import JsonValue

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.core.text.linear_regex import compile_linear, compile_user_pattern
from interlock.core.text.path_patterns import translate_glob
from interlock.tools.edits.deliveries import expand_dotted_key, parse_helm_parameter
from interlock.tools.edits.rendering import collect_kustomization_files, find_kustomization_file
from interlock.tools.rendering.basis.layers import Layer, iter_leaves, read_yaml_layer
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.model import Target
from interlock.tools.rendering.basis.unknowns import build_placeholder
from interlock.tools.rendering.kubernetes.deployment import DeployingObject, build_overlay
from interlock.tools.rendering.kubernetes.helm import HelmRelease, find_chart_folder

_MAX_GENERATED = 500
_ACTION_PATTERN = compile_linear(r"\{\{\s*\.?([^{}]*?)\s*\}\}")
KUSTOMIZE_FIELDS = (
    "namePrefix",
    "nameSuffix",
    "namespace",
    "commonLabels",
    "commonAnnotations",
    "replicas",
    "patches",
    "components",
)


def is_argo_application(manifest: Manifest) -> bool:
    return manifest.api_group == "argoproj.io" and manifest.kind in ("Application", "ApplicationSet")


def iter_application_inputs(files: Files, application: DeployingObject) -> Iterator[str]:
    """Yield the files that Helm or a plugin gets from an Application that cannot be evaluated."""
    for source in (application.spec.get_child("source"), *application.spec.get_children("sources")):
        if source.get_value("plugin") is None and not source.get_value("helm"):
            continue
        folder = join_repository_path("", source.get_text("path"))
        paths = {_resolve_values_file(folder, name) for name in source.get_string_list("helm", "valueFiles")}
        if folder:
            paths |= list_folder_files(files, folder) | collect_kustomization_files(files, folder)
        yield from paths & files.keys()


def iter_application_targets(files: Files, application: DeployingObject) -> Iterator[Target]:
    """Yield a target for each source. A path that exists here is taken to mean this repository."""
    sources = {
        f"spec.sources[{index}]": source
        for index, source in enumerate(application.spec.get_children("sources"))
    }
    sources = sources or {"spec.source": application.spec.get_child("source")}
    deployed_sources = {
        key: source for key, source in sources.items() if source.get_text("path") or source.get_text("chart")
    }
    for key, source in deployed_sources.items():
        target = _build_source_target(files, application, key, source)
        if len(deployed_sources) > 1:
            target = replace(target, unit=f"{target.unit} {key.removeprefix('spec.')}")
        revision = source.get_text("targetRevision")
        if target.folder is not None and revision not in ("", "HEAD", "main", "master"):
            target = replace(
                target, notes=(f"Argo CD deploys the revision {revision}; today's files were evaluated",)
            )
        yield target


def _build_source_target(files: Files, application: DeployingObject, key: str, source: JsonView) -> Target:
    if source.get_value("plugin") is not None or any(
        source.get_value("directory", name) for name in ("include", "exclude", "jsonnet")
    ):
        raise BadInput("plugins, Jsonnet and directory filters are not supported")
    folder = None if source.get_text("chart") else join_repository_path("", source.get_text("path"))
    if any(basename(path).startswith(".argocd-source") for path in list_folder_files(files, folder)):
        raise BadInput(".argocd-source files are not supported")
    chart_folder = find_chart_folder(files, folder)
    if folder is not None and chart_folder is None and not source.get_value("helm"):
        overrides = {name: source.get_value("kustomize", name) for name in KUSTOMIZE_FIELDS}
        overrides["images"] = [_parse_image(text) for text in source.get_string_list("kustomize", "images")]
        if (overrides["namePrefix"] or overrides["nameSuffix"]) and re.search(
            rb"(?m)^name(?:Pre|Suf)fix:", files.get(find_kustomization_file(files, folder), b"")
        ):
            raise BadInput("replacing the name prefix or suffix of a kustomization is not supported")
        recurse = bool(source.get_bool("directory", "recurse"))
        return build_overlay(
            files,
            application,
            folder,
            deployer="argocd",
            overrides=overrides,
            prefix=f"{key}.kustomize.",
            recurse=recurse,
        )
    helm = source.get_child("helm")
    value_files = [_resolve_values_file(chart_folder, name) for name in helm.get_string_list("valueFiles")]
    if helm.get_bool("ignoreMissingValueFiles"):
        value_files = [path for path in value_files if path in files or not is_known(path)]
    environment, unit = application.name_child([*reversed(value_files), folder or ""])
    return HelmRelease(
        deployer="argocd",
        environment=environment,
        unit=unit,
        folder=chart_folder,
        paths=list_folder_files(files, chart_folder).union(value_files),
        inline_text=str(source.get_value("helm")),
        release=helm.get_text("releaseName") or application.manifest.name,
        namespace=application.spec.get_text("destination", "namespace"),
        layers=(*value_files, *_iter_inline_layers(application, f"{key}.helm", helm)),
    )


def _resolve_values_file(chart_folder: str | None, name: str) -> str:
    if name.startswith("$"):
        return join_repository_path("", name.partition("/")[2])
    if chart_folder is None:
        raise BadInput(f"the values file {name} is outside the repository")
    return join_repository_path(chart_folder, name)


def _iter_inline_layers(application: DeployingObject, key: str, helm: JsonView) -> Iterator[Layer]:
    field = "valuesObject" if helm.get_value("valuesObject") else "values"
    yield application.build_inline_layer(f"{key}.{field}", helm.get_value(field))
    for parameter in (*helm.get_children("parameters"), *helm.get_children("fileParameters")):
        name = parameter.get_text("name")
        text = re.sub(
            r"\$\{?(\w+)\}?", lambda match: build_placeholder(match[1]), parameter.get_text("value")
        )
        if set(name) & set("[\\") or parameter.get_text("path") or text.startswith("{") or text == "null":
            raise BadInput(f"the form of the parameter {name} is not supported")
        value = text if parameter.get_bool("forceString") else parse_helm_parameter(text)
        yield application.build_inline_layer(
            f"{key}.parameters[{name}].value", expand_dotted_key(name, value)
        )


def _parse_image(text: str) -> JsonValue:
    old_name, _, image = text.rpartition("=")
    image, _, digest = image.partition("@")
    tag = basename(image).partition(":")[2]
    name = image.removesuffix(f":{tag}")
    fields = {"name": old_name or name, "newName": name, "newTag": tag, "digest": digest}
    return {key: value for key, value in fields.items() if value}


def iter_generated_applications(files: Files, application_set: DeployingObject) -> Iterator[DeployingObject]:
    """Yield the Applications of a set. Template actions other than plain parameters are unknown."""
    spec = application_set.spec
    if spec.get_value("templatePatch"):
        raise BadInput("templatePatch is not supported")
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
        raise BadInput("selectors and templates of generators are not supported")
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
        raise BadInput(
            f"a generator needs more than this repository, or gives over {_MAX_GENERATED} Applications"
        )
    return rows


def _iter_git_parameters(files: Files, git: JsonView) -> Iterator[dict[str, str]]:
    folders = {
        str(parent)
        for path in files
        for parent in PurePosixPath(path).parents
        if not str(parent).startswith(".")
    }
    for section, paths in (("directories", folders), ("files", set(files))):
        for path in sorted(paths):
            rules = [
                rule
                for rule in git.get_children(section)
                if compile_user_pattern(translate_glob(rule.get_text("path"))).fullmatch(path)
            ]
            if not rules or any(rule.get_bool("exclude") for rule in rules):
                continue
            folder = dirname(path) if path in files else path
            parameters = _flatten_parameters(read_yaml_layer(files, path).values) if path in files else {}
            for index, segment in enumerate(folder.split("/")):
                parameters |= {f"path[{index}]": segment, f"index .path.segments {index}": segment}
            yield parameters | {"path": folder, "path.path": folder, "path.basename": basename(folder)}


def _flatten_parameters(values: JsonValue) -> dict[str, str]:
    return {
        key: value if isinstance(value, str) else json.dumps(value) for key, _, value in iter_leaves(values)
    }
