"""Follows Flux Kustomizations to their folders, and merges the values of HelmReleases."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import Files, join_repository_path
from interlock.tools.rendering.basis.layers import Layer
from interlock.tools.rendering.basis.model import Evaluation, Target
from interlock.tools.rendering.basis.unknowns import COMPUTED
from interlock.tools.rendering.kubernetes.charts import INCLUDE_CRDS, find_chart_folder
from interlock.tools.rendering.kubernetes.deployment import DeployingObject, build_overlay
from interlock.tools.rendering.kubernetes.helm import REMOTE_CHART_NOTE, VALUES_SUBJECT, HelmRelease
from interlock.tools.rendering.kubernetes.helm_values import HelmInput, expand_dotted_key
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
        inputs=tuple(map(HelmInput.from_layer, _list_value_layers(owner, neighbours))),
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


def _list_value_layers(owner: DeployingObject, neighbours: Sequence[DeployingObject]) -> list[Layer]:
    config_maps = {
        neighbour.manifest.name: neighbour
        for neighbour in neighbours
        if neighbour.manifest.kind == "ConfigMap" and neighbour.manifest.namespace == owner.manifest.namespace
    }
    layers = []
    path_layers = []
    for reference in owner.spec.get_children("valuesFrom"):
        name = reference.get_text("name")
        key = reference.get_text("valuesKey") or "values.yaml"
        if target_path := reference.get_text("targetPath"):
            path_layers.append(
                owner.build_inline_layer(
                    f"spec.valuesFrom[{name}].targetPath", expand_dotted_key(target_path, COMPUTED)
                )
            )
        elif reference.get_text("kind") == "ConfigMap" and (config_map := config_maps.get(name)):
            layers.append(
                config_map.build_inline_layer(f"data.{key}", config_map.manifest.get_string("data", key))
            )
        else:
            raise BadInput(f"the values in {reference.get_text('kind')} {name} are unknown")
    return [*layers, owner.build_inline_layer("spec.values", owner.spec.get_value("values")), *path_layers]
