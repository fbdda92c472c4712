"""Substitutes variables as a Flux Kustomization does after it has built its objects."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from interlock.core.formats.json_view import JsonView, format_scalar, view_json
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.rendering.basis.manifests import Manifest
from interlock.tools.rendering.basis.unknowns import build_placeholder

_VARIABLE_PATTERN = compile_linear(r"\$\$|\$\{(\w+)\b((?:[^{}]|\{[^{}]*\})*)\}")
_DISABLED_PATTERN = re.compile(r"(?m)^    kustomize\.toolkit\.fluxcd\.io/substitute: [\"']?disabled")


@dataclass(frozen=True)
class Substitution:
    """The known variables. If `is_complete` is false, the cluster holds others."""

    variables: Mapping[str, str]
    is_complete: bool = True

    def substitute_objects(self, text: str) -> str:
        if self.is_complete and not self.variables:
            return text
        documents = text.split("\n---\n")
        return "\n---\n".join(
            document
            if _DISABLED_PATTERN.search(document)
            else _VARIABLE_PATTERN.sub(self._resolve_variable, document)
            for document in documents
        )

    def _resolve_variable(self, match: Match) -> str:
        name = match[1]
        if not name:
            return "$"
        default = re.fullmatch(r"(?::-|:?=)([^$]*)|", match[2])
        if default is None or not (name in self.variables or self.is_complete):
            return build_placeholder(name)
        return self.variables.get(name) or default[1] or ""


def read_substitution(kustomization: Manifest, neighbours: Iterable[Manifest]) -> Substitution:
    """Read `postBuild`. A ConfigMap is known if it is deployed together with the Kustomization."""
    post_build = JsonView(dict(kustomization.document)).get_child("spec", "postBuild")
    config_maps = {
        manifest.name: manifest
        for manifest in neighbours
        if manifest.kind == "ConfigMap" and manifest.namespace == kustomization.namespace
    }
    variables: dict[str, str] = {}
    is_complete = True
    for reference in post_build.get_children("substituteFrom"):
        config_map = config_maps.get(reference.get_text("name"))
        if config_map and reference.get_text("kind") == "ConfigMap":
            variables |= _read_strings(config_map.document.get("data"))
        else:  # it may override all that came before
            variables = {}
            is_complete = False
    return Substitution(variables | _read_strings(post_build.get_value("substitute")), is_complete)


def _read_strings(mapping: object) -> dict[str, str]:
    entries = view_json(mapping).raw.items()
    return {name: format_scalar(value).replace("\n", "") for name, value in entries if value is not None}
