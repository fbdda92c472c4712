"""The `rendering` section of the settings."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Self

from pydantic import Field, model_validator

from interlock.core.strict_model import StrictModel
from interlock.tools.iac.rendering.path_templates import list_placeholders

_MATCH_DESCRIPTION = (
    "A path pattern, such as `deploy/{environment}/{name}.yaml`. Each file or folder that matches it is "
    "rendered as one deployment."
)
_ENVIRONMENT_DESCRIPTION = (
    "The environment that it is deployed to. If it is empty, it is `{environment}` if `match` has that, and "
    "is otherwise read from the path."
)


class ArgoCluster(StrictModel):
    """A cluster that is registered in Argo CD."""

    server: str = Field(
        default="",
        description="The cluster's API address as Argo CD knows it. If it is empty, Interlock treats the "
        "address as unknown.",
    )
    labels: dict[str, str] = Field(
        default_factory=dict,
        description="The labels of the cluster's Secret in Argo CD, by which an ApplicationSet selects "
        "clusters.",
    )
    annotations: dict[str, str] = Field(
        default_factory=dict,
        description="The annotations of the cluster's Secret in Argo CD, which an ApplicationSet's template "
        "can use.",
    )


class DeclaredRelease(StrictModel):
    """How your own deployer calls Helm. Each field can use the placeholders of `match`."""

    match: str = Field(min_length=1, description=_MATCH_DESCRIPTION)
    chart: str = Field(
        description="The chart: a folder in the repository, `oci://HOST/PATH/NAME` or "
        "`https://REPOSITORY/NAME`."
    )
    version: str = Field(
        default="",
        description="The version of a remote chart. With `FILE#KEY`, it is read from that key of a YAML "
        "file.",
    )
    values: tuple[str, ...] = Field(
        default=(),
        description="The values files, of which a later one overrides an earlier one; a final `?` marks a "
        "file as optional. If it is empty, the matched file is used.",
    )
    environment: str = Field(default="", description=_ENVIRONMENT_DESCRIPTION)
    release: str = Field(
        default="",
        description="The name of the Helm release. If it is empty, it is `{name}` if `match` has that, and "
        "otherwise the chart's name.",
    )
    namespace: str = Field(default="", description="The namespace into which the release is installed.")

    @model_validator(mode="after")
    def _check_placeholders(self) -> Self:
        templates = (self.chart, self.version, self.environment, self.release, self.namespace, *self.values)
        _require_placeholders(self.match, templates)
        return self


class DeclaredRoot(StrictModel):
    """How your own deployer calls Terraform. Each field can use the placeholders of `match`."""

    match: str = Field(min_length=1, description=_MATCH_DESCRIPTION)
    folder: str = Field(description="The folder of the root module in which Terraform runs.")
    variables: tuple[str, ...] = Field(
        default=(),
        description="The variable files, of which a later one overrides an earlier one; a final `?` marks a "
        "file as optional. If it is empty, the matched file is used.",
    )
    environment: str = Field(default="", description=_ENVIRONMENT_DESCRIPTION)

    @model_validator(mode="after")
    def _check_placeholders(self) -> Self:
        _require_placeholders(self.match, (self.folder, self.environment, *self.variables))
        return self


class RenderingSettings(StrictModel):
    """Tells Interlock how a repository is deployed, where its files do not show that."""

    environments: dict[str, tuple[str, ...]] = Field(
        default_factory=dict,
        description="Maps the name of an environment to patterns for its folders and files. The name can use "
        "the placeholders of the patterns.",
    )
    variables: dict[str, dict[str, str | None]] = Field(
        default_factory=dict,
        description="Maps each environment, or `*` for all, to the environment variables with which Terragrunt runs "
        "there. `null` says that a variable is not set. Put no secrets here.",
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
    deployed: tuple[str, ...] = Field(
        default=(),
        description="Patterns for the folders of charts, overlays and roots that are deployed as `interlock init` "
        "lists them. A review then treats them as declared, and not as guessed.",
    )
    not_deployed: tuple[str, ...] = Field(
        default=(),
        description="Patterns for the folders of charts, overlays and roots that nothing deploys. A review does not "
        "judge them, unless a deployer or another setting names them. Drafts and approvals ignore this list.",
    )
    max_seconds: float = Field(
        default=120,
        gt=0,
        le=86_400,
        description="The time limit for rendering one change, in seconds. A review that reaches it fails "
        "`--fail-on danger`. One run of a program may take a quarter of it, and at least 30 seconds.",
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
