"""Finds owner candidates among Helm charts and the blocks that install them: local charts, helm_release,
modules and HelmRelease.
"""

from __future__ import annotations

from collections.abc import Iterator
from posixpath import dirname

from interlock.index.code.codebase import Codebase
from interlock.index.code.graph import format_block_title
from interlock.index.code.literals import ModuleInstances
from interlock.index.code.live_object import LiveObject, OwnerCandidate
from interlock.index.code.model import CodeBlock, LineRange, ParsedFile
from interlock.index.code.name_matching import normalize_name


def iter_helm_owner_candidates(codebase: Codebase, live_object: LiveObject) -> Iterator[OwnerCandidate]:
    """Yield the code that may have installed the live object's Helm release.

    Yield nothing if the object names neither a release nor a chart.
    """
    chart, _ = live_object.chart
    if not live_object.release and not chart:
        return
    instances = ModuleInstances(codebase)
    for parsed_file in codebase.files.values():
        for block in parsed_file.blocks:
            if block.kind == "chart" and chart and normalize_name(block.name) == normalize_name(chart):
                yield _build_chart_owner_candidate(codebase, parsed_file, block, live_object)
            elif block.kind in ("resource", "module"):
                yield from _iter_terraform_release_candidates(instances, parsed_file, block, live_object)
            elif block.kind == "object" and block.get_attribute_text("kind") == "HelmRelease":
                yield from _iter_flux_release_candidates(parsed_file, block, live_object)
            elif block.kind == "settings" and "helmfile" in parsed_file.path:
                yield from _iter_helmfile_release_candidates(parsed_file, block, live_object)


def _build_chart_owner_candidate(
    codebase: Codebase, parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> OwnerCandidate:
    name, version = live_object.chart
    is_same_version = block.get_attribute_text("version") == version
    reasons = [f"label helm.sh/chart names the chart {name}" + (f" {version}" if is_same_version else "")]
    template_location = _find_only_template_of_kind(codebase, dirname(parsed_file.path), live_object.kind)
    location = template_location or parsed_file.locate_block(block)
    if template_location:
        reasons.append(f"this is the chart's only template of a {live_object.kind}")
    return OwnerCandidate(location, f"chart {block.name}", 88 if is_same_version else 80, tuple(reasons))


def _find_only_template_of_kind(codebase: Codebase, chart_folder: str, kind: str) -> LineRange | None:
    """Return the location of the chart's template for this kind of object, or None unless there is exactly
    one.
    """
    locations = [
        parsed_file.locate_block(block)
        for path, parsed_file in codebase.files.items()
        if path.startswith(f"{chart_folder}/templates/")
        for block in parsed_file.blocks
        if block.get_attribute_text("kind").lower() == kind.lower()
    ]
    return locations[0] if len(locations) == 1 else None


def _iter_terraform_release_candidates(
    instances: ModuleInstances, parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> Iterator[OwnerCandidate]:
    is_helm_release = block.kind == "resource" and block.name.startswith("helm_release.")
    if not is_helm_release and not (block.kind == "module" and block.get_attribute_text("chart")):
        return
    if (
        "release" not in block.get_attribute_text("source")
        and block.kind == "module"
        and "helm" not in block.get_attribute_text("source")
    ):
        return
    reasons, score = _score_terraform_release_match(instances, parsed_file, block, live_object)
    if score:
        yield OwnerCandidate(
            parsed_file.locate_block(block),
            format_block_title(block),
            score,
            tuple(reasons),
        )


def _score_terraform_release_match(
    instances: ModuleInstances, parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> tuple[list[str], float]:
    reasons, score = [], 0.0
    name = instances.select_value(parsed_file.folder, block.get_attribute_text("name"), live_object.release)
    chart = instances.select_value(parsed_file.folder, block.get_attribute_text("chart")).rpartition("/")[2]
    label = block.name.rpartition(".")[2]
    if live_object.release and name == live_object.release:
        reasons.append(f"it installs the release {name}")
        score = 92
    elif live_object.release and normalize_name(live_object.release) in (
        normalize_name(label),
        normalize_name(parsed_file.folder.rpartition("/")[2]),
    ):
        reasons.append(f"it installs a chart and is called like the release {live_object.release}")
        score = 70
    live_chart_name = live_object.chart[0]
    if live_chart_name and normalize_name(chart) == normalize_name(live_chart_name):
        reasons.append(f"its chart is {chart}")
        score = score + 8 if score else 62
    namespace = instances.select_value(
        parsed_file.folder,
        block.get_attribute_text("namespace") or block.get_attribute_text("kubernetes_namespace"),
        live_object.namespace,
    )
    if score and namespace and namespace == live_object.namespace:
        reasons.append(f"its namespace is {namespace}")
        score += 3
    return reasons, min(score, 98)


def _iter_flux_release_candidates(
    parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> Iterator[OwnerCandidate]:
    release_names = {
        block.get_attribute_text("spec.releaseName"),
        block.get_attribute_text("metadata.name"),
    } - {""}
    if live_object.release in release_names:
        reason = f"HelmRelease of the release {live_object.release}"
        yield OwnerCandidate(parsed_file.locate_block(block), block.name, 90, (reason,))


def _iter_helmfile_release_candidates(
    parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> Iterator[OwnerCandidate]:
    for attribute in block.attributes:
        if (
            attribute.path.startswith("releases[")
            and attribute.path.endswith("].name")
            and attribute.text == live_object.release
        ):
            reason = f"helmfile release {live_object.release}"
            yield OwnerCandidate(
                parsed_file.locate_line(attribute.line),
                f"release {attribute.text}",
                90,
                (reason,),
            )
