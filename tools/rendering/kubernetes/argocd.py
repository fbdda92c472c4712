"""Follows Argo CD Applications to what they deploy."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import replace
from posixpath import basename

from pydantic import JsonValue

from interlock.core.clusters.gitops import list_value_files
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files, may_file_exist
from interlock.core.formats.image_names import split_image_name
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.tools.rendering.basis.layers import decode_file
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.model import Target, Unsupported
from interlock.tools.rendering.kubernetes.charts import INCLUDE_CRDS, find_chart_folder, list_chart_paths
from interlock.tools.rendering.kubernetes.deliveries import iter_argocd_inputs
from interlock.tools.rendering.kubernetes.deployment import DeployingObject, build_overlay
from interlock.tools.rendering.kubernetes.helm import HelmRelease
from interlock.tools.rendering.kubernetes.helm_values import (
    HelmInput,
    parse_helm_parameter,
)
from interlock.tools.rendering.kubernetes.kustomizations import (
    collect_kustomization_files,
)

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
        paths = {path for _, path in list_value_files(source)}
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
        yield replace(target, notes=_describe_revisions(source, list(sources.values()), target))


def _describe_revisions(source: JsonView, all_sources: Sequence[JsonView], target: Target) -> tuple[str, ...]:
    """Name each pinned revision from which the target takes files."""
    references = {reference for reference, _ in list_value_files(source) if reference}
    read_sources = [other for other in all_sources if other.get_text("ref") in references]
    if target.folder is not None:
        read_sources.insert(0, source)
    revisions = dict.fromkeys(read_source.get_text("targetRevision") for read_source in read_sources)
    return tuple(
        f"Argo CD deploys the revision {revision}; today's files were evaluated"
        for revision in revisions
        if revision not in ("", "HEAD", "main", "master")
    )


def _build_source_target(files: Files, application: DeployingObject, key: str, source: JsonView) -> Target:
    if source.get_value("plugin") is not None or any(
        source.get_value("directory", name) for name in ("include", "exclude", "jsonnet")
    ):
        raise Unsupported("plugins, Jsonnet and directory filters are not supported")
    folder = None if source.get_text("chart") else join_repository_path("", source.get_text("path"))
    if any(basename(path).startswith(".argocd-source") for path in list_folder_files(files, folder)):
        raise Unsupported(".argocd-source files are not supported")
    if folder is None or find_chart_folder(files, folder) is not None or source.get_value("helm"):
        return _build_release(files, application, f"{key}.helm", source, folder)
    return build_overlay(
        files,
        application,
        folder,
        deployer="argocd",
        overrides=_read_kustomize_overrides(source.get_child("kustomize")),
        prefix=f"{key}.kustomize.",
        recurse=bool(source.get_bool("directory", "recurse")),
    )


def _read_kustomize_overrides(kustomize: JsonView) -> dict[str, JsonValue]:
    """Return the fields that Argo CD's `kustomize edit` commands write."""
    overrides = {name: kustomize.get_value(name) for name in KUSTOMIZE_FIELDS}
    overrides["images"] = [_parse_image(text) for text in kustomize.get_string_list("images")]
    overrides["replicas"] = [
        {"name": entry.get_text("name"), "count": parse_helm_parameter(str(entry.get_value("count")))}
        for entry in kustomize.get_children("replicas")
    ]
    if kustomize.get_bool("labelWithoutSelector") and (labels := overrides.pop("commonLabels")):
        overrides["labels"] = [
            {"pairs": labels, "includeTemplates": bool(kustomize.get_bool("labelIncludeTemplates"))}
        ]
    return overrides


def _build_release(
    files: Files, application: DeployingObject, key: str, source: JsonView, folder: str | None
) -> HelmRelease:
    helm = source.get_child("helm")
    chart_folder = find_chart_folder(files, folder)
    for reference, path in list_value_files(source):
        if "://" in path or (chart_folder is None and not reference):
            raise Unsupported(f"the values file {path} is outside the repository")
    value_files = [path for _, path in list_value_files(source)]
    if helm.get_bool("ignoreMissingValueFiles"):
        value_files = [path for path in value_files if may_file_exist(files, path) or not is_known(path)]
    parameter_files = {
        parameter.get_text("name"): join_repository_path(folder or "", parameter.get_text("path"))
        for parameter in helm.get_children("fileParameters")
    }
    inputs = [
        _trace_input(application, f"{key}.{input_key}", helm_input)
        for input_key, helm_input in iter_argocd_inputs(helm, application.manifest.name)
    ]
    for name, path in parameter_files.items():
        file_input = HelmInput("set-file", decode_file(files, path), name=name)
        inputs.append(_trace_input(application, f"{key}.fileParameters[{name}].path", file_input))
    options = [f"--api-versions={version}" for version in helm.get_string_list("apiVersions")]
    if not helm.get_bool("skipCrds"):
        options.append(INCLUDE_CRDS)
    if version := helm.get_text("kubeVersion"):
        options.append(f"--kube-version={version}")
    environment, unit = application.name_child([*reversed(value_files), folder or ""])
    return HelmRelease(
        deployer="argocd",
        environment=environment,
        unit=unit,
        folder=chart_folder,
        paths=list_chart_paths(files, chart_folder).union(value_files, parameter_files.values()),
        inline_text=str(helm.raw),
        release=helm.get_text("releaseName") or application.manifest.name,
        namespace=helm.get_text("namespace") or application.spec.get_text("destination", "namespace"),
        inputs=(*value_files, *inputs),
        options=tuple(options),
        skips_schema=bool(helm.get_bool("skipSchemaValidation")),
    )


def _trace_input(application: DeployingObject, key: str, helm_input: HelmInput) -> HelmInput:
    values: JsonValue = helm_input.text
    if helm_input.name:
        values = helm_input.guess_parameter_values()
    elif key.endswith(".valuesObject"):
        values = json.loads(helm_input.text)
    return replace(helm_input, layers=(application.build_inline_layer(key, values),))


def _parse_image(text: str) -> JsonValue:
    """Read the argument of `kustomize edit set image`."""
    old_name, _, new_image = text.rpartition("=")
    image = split_image_name(new_image)
    fields = {
        "name": old_name or image.repository,
        "newName": image.repository if old_name else "",
        "newTag": image.tag,
        "digest": image.digest,
    }
    return {key: value for key, value in fields.items() if value}
