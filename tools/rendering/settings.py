"""The `rendering` section of the settings."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Self

from pydantic import Field, model_validator

from interlock.core.strict_model import StrictModel
from interlock.tools.rendering.path_templates import list_placeholders

_MATCH_DESCRIPTION = (
    "each file or folder that matches is one unit, such as `deploy/{environment}/{name}.yaml`"
)
_ENVIRONMENT_DESCRIPTION = "empty: `{environment}` if `match` has it, and otherwise read from the path"


class ArgoCluster(StrictModel):
    """A cluster that is registered in Argo CD."""

    server: str = Field(default="", description="its address in Argo CD; empty: unknown")
    labels: dict[str, str] = Field(default_factory=dict, description="the labels of its Secret")
    annotations: dict[str, str] = Field(default_factory=dict, description="the annotations of its Secret")


class DeclaredRelease(StrictModel):
    """How your own deployer calls Helm. Each field can use the placeholders of `match`."""

    match: str = Field(min_length=1, description=_MATCH_DESCRIPTION)
    chart: str = Field(description="a folder, or `oci://HOST/PATH/NAME`, or `https://REPOSITORY/NAME`")
    version: str = Field(default="", description="of a remote chart; `FILE#KEY` reads it from a YAML file")
    values: tuple[str, ...] = Field(
        default=(),
        description="values files, lowest first; a final `?` marks an optional one; empty: the matched file",
    )
    environment: str = Field(default="", description=_ENVIRONMENT_DESCRIPTION)
    release: str = Field(default="", description="empty: `{name}` if `match` has it, or the chart's name")
    namespace: str = Field(default="", description="the namespace of the release")

    @model_validator(mode="after")
    def _check_placeholders(self) -> Self:
        templates = (self.chart, self.version, self.environment, self.release, self.namespace, *self.values)
        _require_placeholders(self.match, templates)
        return self


class DeclaredRoot(StrictModel):
    """How your own deployer calls Terraform. Each field can use the placeholders of `match`."""

    match: str = Field(min_length=1, description=_MATCH_DESCRIPTION)
    folder: str = Field(description="the root module")
    variables: tuple[str, ...] = Field(
        default=(),
        description="variable files, lowest first; a final `?` marks an optional one; empty: the matched file",
    )
    environment: str = Field(default="", description=_ENVIRONMENT_DESCRIPTION)

    @model_validator(mode="after")
    def _check_placeholders(self) -> Self:
        _require_placeholders(self.match, (self.folder, self.environment, *self.variables))
        return self


class RenderingSettings(StrictModel):
    """What a repository's files do not say about how they are deployed."""

    environments: dict[str, tuple[str, ...]] = Field(
        default_factory=dict,
        description="the folders and files of each environment; the name can use the patterns' placeholders",
    )
    clusters: dict[str, ArgoCluster] = Field(
        default_factory=dict, description="Argo CD's clusters by name, for the cluster generator"
    )
    releases: tuple[DeclaredRelease, ...] = Field(
        default=(), description="Helm releases of your own deployer; they replace the guessed ones"
    )
    roots: tuple[DeclaredRoot, ...] = Field(
        default=(), description="Terraform roots with their variable files; they replace the guessed ones"
    )

    @model_validator(mode="after")
    def _check_placeholders(self) -> Self:
        for name, patterns in self.environments.items():
            for pattern in patterns:
                _require_placeholders(pattern, [name])
        return self


def _require_placeholders(pattern: str, templates: Iterable[str]) -> None:
    for template in templates:
        for name in list_placeholders(template):
            if name not in list_placeholders(pattern):
                raise ValueError(f"{template} uses {{{name}}}, which the pattern {pattern} does not have")
