"""Settings that define the Terraform workspaces and the resources that a plan may use."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Annotated, Literal, Self
from urllib.parse import urlsplit

from pydantic import AfterValidator, ConfigDict, Field, StringConstraints, model_validator

from interlock.core.process import HOST_PATTERN
from interlock.core.process.destinations import validate_private_range
from interlock.core.services.settings import ServiceAccess, collect_service_secrets
from interlock.core.settings_files import resolve_state_dir
from interlock.core.strict_model import LazyModel

MAX_PULL_REQUEST_NUMBER = 2**31 - 1
Name = Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$")]
ProviderAddress = Annotated[str, StringConstraints(pattern=r"^[\w.-]+/[\w-]+/[\w-]+/\d[\w.+-]*$")]
Ref = Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9][\w./-]*$")]
VariableName = Annotated[str, StringConstraints(pattern=r"^[A-Za-z_][A-Za-z0-9_]*$")]
Sha256 = Annotated[str, StringConstraints(pattern=r"^[0-9a-f]{64}$")]
BackendType = Literal["s3", "azurerm", "gcs", "cloud", "remote"]
REQUIRED_BACKEND_KEYS: Mapping[str, tuple[str, ...]] = {
    "s3": ("bucket", "key", "region"),
    "azurerm": ("storage_account_name", "container_name", "key"),
    "gcs": ("bucket",),
    "cloud": ("organization",),
    "remote": ("organization",),
}
"""The required keys of each backend type."""
_FORBIDDEN_VARIABLE_PATTERN = re.compile(
    r"^(?:TF_(?!VAR_)|TG_|LD_|GIT_|PATH$|HOME$|BASH|ENV$|IFS$|PYTHON)", re.IGNORECASE
)


def _reject_unsafe_env_names(names: Iterable[str]) -> None:
    for name in names:
        if _FORBIDDEN_VARIABLE_PATTERN.match(name) or not re.fullmatch(r"[A-Za-z_]\w*", name):
            raise ValueError(f"{name} changes what Terraform does or which programs run; it cannot be set")


def _validate_env_mapping(environment: dict[str, str]) -> dict[str, str]:
    _reject_unsafe_env_names(environment)
    return environment


def _validate_env_name_list(names: list[str]) -> list[str]:
    _reject_unsafe_env_names(names)
    return names


def _validate_host_pattern(host: str) -> str:
    if not re.fullmatch(HOST_PATTERN, host):
        raise ValueError(
            f"{host} is no host: write api.example.com, api.example.com:8443, or *.example.com for all names below it"
        )
    return host


class NetworkSettings(LazyModel):
    """The network access that a plan of the workspace gets.

    The policy must allow the requester to use it, and the code must be identical to the code at one of
    `refs`.
    """

    model_config = ConfigDict(extra="forbid")

    hosts: list[Annotated[str, AfterValidator(_validate_host_pattern)]] = Field(
        min_length=1, description="`HOST` or `HOST:PORT`; prefix `*.` to match all subdomains"
    )
    refs: list[Ref] = Field(
        min_length=1, description="protected refs of the repository, such as `origin/main`"
    )
    credentials: Annotated[list[str], AfterValidator(_validate_env_name_list)] = Field(
        default_factory=list,
        description="names of variables that the sandbox gets from Interlock's environment",
    )
    credential_files: Annotated[dict[str, str], AfterValidator(_validate_env_mapping)] = Field(
        default_factory=dict,
        description="variables that the sandbox gets from files, which are read at each plan",
    )
    aws_profile: str | None = Field(
        None,
        description="the sandbox gets this profile's current credentials; `''`: those of the machine's role",
    )
    private_ranges: list[Annotated[str, AfterValidator(validate_private_range)]] = Field(
        default_factory=list, description="where listed hosts may have private endpoints: `10.20.0.0/24`"
    )
    proxy: str = Field(
        "",
        pattern=r"^(http://[A-Za-z0-9.-]+:\d{1,5}/?)?$",
        description="the company's proxy, without a login: `http://HOST:PORT`",
    )
    terragrunt: bool = Field(
        False, description="a Terragrunt unit that starts no program gets the network too"
    )
    loopback_for_tests: bool = Field(
        False,
        description="for tests only: names under `localhost` may be listed, and resolve to this machine",
    )


class BackendSettings(ServiceAccess):
    """The location of the state and the login that reads it.

    The fields are named as in Terraform's `backend` block. `url` overrides the default endpoint.
    """

    type: BackendType
    bucket: str = Field("", pattern=r"^[\w.-]*$", description="s3, gcs")
    key: str = Field("", description="s3, azurerm")
    region: str = Field("", pattern=r"^[a-z0-9-]*$", description="s3")
    workspace_key_prefix: str = Field("env:", description="s3")
    storage_account_name: str = Field("", pattern=r"^[a-z0-9]*$", description="azurerm")
    container_name: str = Field("", description="azurerm")
    account_key: bool = Field(False, description="azurerm: the secret is an account key, not a SAS token")
    prefix: str = Field("", description="gcs; remote: what comes before the workspace's name")
    hostname: str = Field("app.terraform.io", pattern=r"^[\w.-]+(:\d+)?$", description="cloud, remote")
    organization: str = Field("", description="cloud, remote")
    name: str = Field(
        "",
        pattern=r"^[\w-]*$",
        description="cloud, remote: the workspace there; empty: `prefix` and `workspace`",
    )
    overrides_code: bool = Field(
        False, description="these values may differ from those in the code, as with `-backend-config`"
    )

    @model_validator(mode="after")
    def _validate_required_keys(self) -> Self:
        if missing := [name for name in REQUIRED_BACKEND_KEYS[self.type] if not getattr(self, name)]:
            raise ValueError(f"a back end of the type {self.type} needs {', '.join(missing)}")
        return self


class ModuleSource(LazyModel):
    """A source from which modules may be fetched: a Git repository, everything below a URL, or a registry.

    The token is read again for each plan.
    """

    model_config = ConfigDict(extra="forbid")

    url: str = Field(
        pattern=r"^(https://|ssh://([\w.-]+@)?)[\w.-]+(:\d+)?(/[\w.~-]+)*/?$",
        description="such as `https://github.com/acme`, `ssh://git@git.example.com/ops` or `https://app.terraform.io/acme`",
    )
    secret_variable: str = ""
    secret_file: str = ""

    @property
    def access(self) -> ServiceAccess:
        """The login for this source."""
        return ServiceAccess.model_validate(self.model_dump(exclude={"url"}))


class WorkspaceSettings(LazyModel):
    """One Terraform workspace.

    `path` is the folder in which `terraform plan` runs. Alternatively, `plan` is the JSON that a pipeline
    wrote, which is then reviewed. `root` is the folder that may be read, for modules outside `path`. The
    state is read from `backend` or from the copy in `state`, and is never written.
    """

    model_config = ConfigDict(extra="forbid")

    path: str = ""
    root: str = ""
    state: str = ""
    backend: BackendSettings | None = None
    workspace: Annotated[str, StringConstraints(pattern=r"^(\w[\w.-]*)?$", max_length=90)] = Field(
        "", description="the value of `terraform.workspace`; empty: `default`"
    )
    binary: str = Field("", description="empty: `terraform.binary`")
    plan: str = ""
    posted_by: list[str] = Field(
        default_factory=list, description="who may post its plans, such as `svc:terraform-ci`"
    )
    var_files: list[str] = Field(default_factory=list)
    environment: Annotated[dict[str, str], AfterValidator(_validate_env_mapping)] = Field(
        default_factory=dict, description="plain values, and no place for secrets"
    )
    secret_variables: dict[VariableName, str] = Field(
        default_factory=dict,
        description="for each sensitive variable, the file that holds its value where Terraform runs",
    )
    refresh: bool | None = Field(None, description="without a value, where the workspace has a network")
    network: NetworkSettings | None = None

    @model_validator(mode="after")
    def _validate_single_state_source(self) -> Self:
        if self.state and self.backend:
            raise ValueError("the state is in `backend` or in `state`, not in both")
        return self

    @property
    def selected_workspace(self) -> str:
        """The value of `terraform.workspace`.

        It is the `workspace` setting, or else the `name` of a `cloud` backend, or else `default`.
        """
        cloud_name = self.backend.name if self.backend and self.backend.type == "cloud" else ""
        return self.workspace or cloud_name or "default"

    @property
    def is_refreshed(self) -> bool:
        """Whether a plan compares the state with the cloud."""
        return self.network is not None if self.refresh is None else self.refresh

    @property
    def is_planned_by_pipeline(self) -> bool:
        """Whether questions are answered from plans that a pipeline makes."""
        return bool(self.plan or self.posted_by)


class PlannerSettings(LazyModel):
    """The planner, a separate process that holds the cloud identity and runs Terraform.

    Both sides need the same key of at least 32 random characters, in `secret_variable` or `secret_file`.
    """

    model_config = ConfigDict(extra="forbid")

    url: str = Field(
        "",
        pattern=r"^(http://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:\d{1,5})?/?)?$",
        description="`http://HOST:PORT`; plans are spread over the host's addresses; empty: plan on this machine",
    )
    secret_variable: str = ""
    secret_file: str = ""
    concurrency: int = Field(1, ge=1, le=64, description="plans that one planner runs at once")
    queue_length: int = Field(20, ge=1, le=200, description="plans that may wait in one planner")
    silence_seconds: float = Field(
        20.0, ge=2, le=300, description="a plan ends if the other side is silent for this long"
    )

    @model_validator(mode="after")
    def _validate_port_and_key(self) -> Self:
        if urlsplit(self.url).port == 0:
            raise ValueError("the planner's url needs a port other than 0")
        if self.secret_variable and self.secret_file:
            raise ValueError("the key is in secret_variable or in secret_file, not in both")
        if self.url and not (self.secret_variable or self.secret_file):
            raise ValueError("the planner's url needs its key, in secret_variable or secret_file")
        return self

    @property
    def access(self) -> ServiceAccess:
        """The place of the shared key."""
        return ServiceAccess.model_validate(self.model_dump(include={"secret_variable", "secret_file"}))


class TerraformSettings(LazyModel):
    """The settings of the Terraform tools.

    `binary` is Terraform or OpenTofu. `terragrunt` plans the workspaces that contain a `terragrunt.hcl`.
    `mirror` is a file system mirror, from which only the packages in `providers` are used. `providers` maps
    HOST/NAMESPACE/TYPE/VERSION to the SHA-256 of the package's zip, or to one per platform. `readable` lists files that providers
    need. `rules` is a folder of the team's own Rego rules, which every review applies.
    """

    model_config = ConfigDict(extra="forbid")

    binary: str = "terraform"
    terragrunt: str = "terragrunt"
    workspaces: dict[Name, WorkspaceSettings] = Field(default_factory=dict)
    mirror: str = Field("", description="by default in the state folder")
    providers: dict[ProviderAddress, Sha256 | list[Sha256]] = Field(default_factory=dict)
    module_sources: list[ModuleSource] = Field(default_factory=list)
    readable: list[str] = Field(default_factory=list)
    rules: str = ""
    seconds: int = Field(300, ge=1, le=3600)
    memory_mb: int = Field(4000, ge=500)
    disk_mb: int = Field(2000, ge=50)
    output_mb: int = Field(200, ge=1, le=2000)
    valid_minutes: int = Field(60, ge=1)
    planner: PlannerSettings = Field(default_factory=lambda: PlannerSettings.model_validate({}))


def locate_default_mirror(environment: Mapping[str, str]) -> Path:
    return resolve_state_dir(environment) / "terraform-mirror"


def collect_terraform_secrets(settings: TerraformSettings, environment: Mapping[str, str]) -> list[str]:
    """Return the credentials in `network.credentials`, those that read states and modules, and the planner's key.

    The secrets of `secret_variables`, `network.credential_files` and `network.aws_profile` are not included.
    """
    logins = [workspace.backend for workspace in settings.workspaces.values() if workspace.backend]
    module_logins = [source.access for source in settings.module_sources]
    read_secrets = collect_service_secrets([*logins, *module_logins, settings.planner.access], environment)
    networks = [workspace.network for workspace in settings.workspaces.values() if workspace.network]
    sandbox_secrets = [
        environment[name] for network in networks for name in network.credentials if name in environment
    ]
    return [*sandbox_secrets, *read_secrets]
