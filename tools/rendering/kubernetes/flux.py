"""Follows Flux Kustomizations to their folders, and merges the values of HelmReleases."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.model import Evaluation, Target
from interlock.tools.rendering.basis.unknowns import COMPUTED
from interlock.tools.rendering.kubernetes.charts import INCLUDE_CRDS, find_chart_folder
from interlock.tools.rendering.kubernetes.deployment import DeployingObject, build_overlay
from interlock.tools.rendering.kubernetes.helm import REMOTE_CHART_NOTE, VALUES_SUBJECT, HelmRelease
from interlock.tools.rendering.kubernetes.helm_values import HelmInput
from interlock.tools.rendering.kubernetes.kustomize import get_flux_path
from interlock.tools.rendering.kubernetes.substitution import read_substitution


def iter_kustomization_targets(
    files: Files, owner: DeployingObject, neighbours: Sequence[DeployingObject]
) -> Iterator[Target]:
    """Yield what a Kustomization deploys. A path that exists here is taken to mean this repository."""
    folder = get_flux_path(owner.manifest) or ""
    if folder == owner.parent.folder:
        return
    spec = owner.spec
    if spec.get_text("sourceRef", "kind") != "GitRepository" and not folder:
        raise BadInput("its source is not this repository")
    overrides = {
        key: spec.get_value(key) for key in ("patches", "images", "components", "namePrefix", "nameSuffix")
    }
    overrides["namespace"] = spec.get_text("targetNamespace")
    overlay = build_overlay(
        files, owner, folder, deployer="flux", overrides=overrides, prefix="spec.", recurse=True
    )
    yield replace(
        overlay,
        substitution=read_substitution(owner.manifest, [neighbour.manifest for neighbour in neighbours]),
    )


def evaluate_helm_release(
    files: Files, owner: DeployingObject, neighbours: Sequence[DeployingObject]
) -> Evaluation:
    """Return what `valuesFrom` and a chart in the repository add to the fields of a HelmRelease."""
    spec = owner.spec
    chart = spec.get_child("chart", "spec")
    folder = None
    if chart.get_text("sourceRef", "kind") == "GitRepository":
        folder = find_chart_folder(files, join_repository_path("", chart.get_text("chart")))
    if folder is None and not spec.get_value("valuesFrom"):
        return Evaluation(notes=(REMOTE_CHART_NOTE,))
    if spec.get_value("postRenderers") or chart.get_value("valuesFiles"):
        raise BadInput("postRenderers and valuesFiles are not supported")
    name = owner.manifest.name
    release = HelmRelease(
        deployer="flux",
        environment=owner.parent.environment,
        unit=name,
        folder=folder,
        paths=frozenset(),
        release=spec.get_text("releaseName") or f"{spec.get_text('targetNamespace')}-{name}".lstrip("-"),
        namespace=spec.get_text("targetNamespace") or owner.manifest.namespace,
        inputs=tuple(_list_inputs(owner, neighbours)),
        options=(INCLUDE_CRDS,),
        skips_schema=bool(spec.get_bool("upgrade", "disableSchemaValidation")),
        keeps_definitions=owner.parent.keeps_definitions,
    )
    evaluation = release.evaluate(files)
    settings = [
        replace(setting, subject=f"values of {name}") if setting.subject == VALUES_SUBJECT else setting
        for setting in evaluation.settings
    ]
    releases = {f"{owner.manifest.namespace}/{name}": (release, evaluation)}
    return replace(evaluation, settings=tuple(settings), releases=releases)


def _list_inputs(owner: DeployingObject, neighbours: Sequence[DeployingObject]) -> list[HelmInput]:
    config_maps = {
        neighbour.manifest.name: neighbour
        for neighbour in neighbours
        if neighbour.manifest.kind == "ConfigMap" and neighbour.manifest.namespace == owner.manifest.namespace
    }
    layers = []
    parameters = []
    for reference in owner.spec.get_children("valuesFrom"):
        name = reference.get_text("name")
        key = reference.get_text("valuesKey") or "values.yaml"
        config_map = config_maps.get(name) if reference.get_text("kind") == "ConfigMap" else None
        text = config_map.manifest.get_string("data", key) if config_map else None
        if reference.get_text("targetPath"):
            parameters.append(_build_parameter(owner, reference, text))
        elif config_map:
            layers.append(config_map.build_inline_layer(f"data.{key}", text))
        else:
            raise BadInput(f"the values in {reference.get_text('kind')} {name} are unknown")
    layers.append(owner.build_inline_layer("spec.values", owner.spec.get_value("values")))
    return [*map(HelmInput.from_layer, layers), *parameters]


def _build_parameter(owner: DeployingObject, reference: JsonView, text: str | None) -> HelmInput:
    """Flux hands the text to the parser of `--set`, and a text in quotes to that of `--set-string`."""
    name = reference.get_text("targetPath")
    if not text:
        parameter = HelmInput("set-string", COMPUTED, name=name)
    elif text[0] == text[-1] and text[0] in "'\"":
        parameter = HelmInput("set-string", text.strip("'\""), name=name)
    else:
        parameter = HelmInput("set", text, name=name)
    field = f"spec.valuesFrom[{reference.get_text('name')}].targetPath"
    return replace(parameter, layers=(owner.build_inline_layer(field, parameter.guess_parameter_values()),))
