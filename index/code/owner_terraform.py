"""Finds owner candidates among Terraform's kubernetes_* resources, by the name in their metadata."""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.index.code.codebase import Codebase
from interlock.index.code.graph import format_block_title
from interlock.index.code.literals import ModuleInstances
from interlock.index.code.live_object import LiveObject, OwnerCandidate
from interlock.index.code.model import CodeBlock, ParsedFile

_VERSION_SUFFIX_PATTERN = re.compile(r"_v\d+(?:(?:alpha|beta)\d+)?$")
_INTERPOLATION_PATTERN = re.compile(r"\$\{[^{}]*\}")
_MIN_LITERAL_CHARS = 4
"""Minimum number of literal characters that a name template needs before it can match an object's name."""


def iter_terraform_owner_candidates(codebase: Codebase, live_object: LiveObject) -> Iterator[OwnerCandidate]:
    """Yield the Terraform resources that match the live object's kind and name."""
    instances = ModuleInstances(codebase)
    for parsed_file in codebase.files.values():
        for block in parsed_file.blocks:
            if block.kind == "resource" and block.name.startswith(("kubernetes_", "kubectl_")):
                yield from _match_resource_to_live_object(instances, parsed_file, block, live_object)


def _match_resource_to_live_object(
    instances: ModuleInstances, parsed_file: ParsedFile, block: CodeBlock, live_object: LiveObject
) -> Iterator[OwnerCandidate]:
    is_manifest = block.name.startswith("kubernetes_manifest.")
    kind = (
        block.get_attribute_text("manifest.kind")
        if is_manifest
        else parse_kubernetes_kind_from_address(block.name)
    )
    if kind.lower() != live_object.kind.lower():
        return
    prefix = "manifest.metadata" if is_manifest else "metadata"
    name_expression = block.get_attribute_text(f"{prefix}.name")
    name = instances.select_value(parsed_file.folder, name_expression, live_object.name)
    namespace = instances.select_value(
        parsed_file.folder, block.get_attribute_text(f"{prefix}.namespace"), live_object.namespace
    )
    if namespace and live_object.namespace and namespace != live_object.namespace:
        return
    location = parsed_file.locate_block(block)
    namespace_bonus = 6 if namespace and namespace == live_object.namespace else 2
    if name == live_object.name:
        reason = (
            f"its metadata.name is {name}"
            if name == name_expression
            else f"its metadata.name is {name_expression}, which is {name}"
        )
        yield OwnerCandidate(
            location,
            format_block_title(block),
            (92 if name == name_expression else 86) + namespace_bonus,
            (reason,),
        )
    elif not name and can_template_match_name(name_expression, live_object.name):
        yield OwnerCandidate(
            location,
            format_block_title(block),
            56,
            (f"its metadata.name {name_expression} could be {live_object.name}",),
        )


def parse_kubernetes_kind_from_address(address: str) -> str:
    """Return the lower-case Kubernetes kind in a Terraform resource address.

    For example, `kubernetes_config_map_v1.x` gives `configmap`.
    """
    kind = _VERSION_SUFFIX_PATTERN.sub("", address.partition(".")[0].removeprefix("kubernetes_"))
    return kind.replace("_", "")


def can_template_match_name(name_expression: str, name: str) -> bool:
    literal_text = _INTERPOLATION_PATTERN.sub("", name_expression.strip('"'))
    if "${" not in name_expression or len(literal_text) < _MIN_LITERAL_CHARS:
        return False
    pattern = ".+".join(
        re.escape(piece) for piece in _INTERPOLATION_PATTERN.split(name_expression.strip('"'))
    )
    return re.fullmatch(pattern, name) is not None
