"""The settings that control whether and how changes may be made. Changes are disabled by default."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal
from urllib.parse import urlsplit

from pydantic import Field, SecretStr, StringConstraints, model_validator

from interlock.approvals.edit_settings import EVERY_NAMESPACE, NO_EDITS, EditSettings
from interlock.approvals.pull_requests.forge_writes import DEFAULT_BRANCH_PREFIX, ForgeKind
from interlock.approvals.tasks.settings import TaskSettings
from interlock.approvals.tasks.template import TaskName, require_image_digest
from interlock.core.errors import BadInput
from interlock.core.http.azure_devops import REPOSITORY_NAME_REGEX, validate_repository_names
from interlock.core.services.settings import GitHubAppId, validate_github_app
from interlock.core.strict_model import StrictModel

if TYPE_CHECKING:
    from interlock.approvals.tasks.catalogue import TaskCatalogue

RepositoryName = Annotated[str, StringConstraints(pattern=REPOSITORY_NAME_REGEX)]
_HOSTED_FORGE_URLS = {"github": "https://api.github.com", "gitlab": "https://gitlab.com"}


class CredentialSettings(StrictModel):
    """A credential for a cluster. Interlock uses `url` if it is set, else `in_cluster`, and otherwise a
    kubeconfig.
    """

    context: str = Field(
        default="", description="The kubeconfig context to use. If it is empty, the current context is used."
    )
    kubeconfig: str = Field(
        default="",
        description="The path of the kubeconfig file. If it is empty, Interlock reads the files in "
        "`KUBECONFIG`, or else `~/.kube/config`.",
    )
    url: str = Field(
        default="",
        description="The address of an API server that needs no credential, such as a local proxy to a test "
        "cluster.",
    )
    in_cluster: bool = Field(
        default=False, description="Use the ServiceAccount of the pod in which Interlock runs."
    )


class ChangesCluster(StrictModel):
    """One cluster on which changes may be made.

    Only the executor uses the `write` credential. `preview` (default: `write`) may be a credential that
    admission control limits to dry runs. `read` (default: `preview`) is used for reading.
    """

    write: CredentialSettings | None = None
    preview: CredentialSettings | None = None
    read: CredentialSettings | None = None
    rights: Literal["cluster", "policy"] = Field(
        default="cluster",
        description="With `cluster`, the requester must also have the right to make the change in the "
        "cluster, as their user in `clusters.named.NAME.users`. With `policy`, only Interlock's policy "
        "decides.",
    )
    namespaces: tuple[Annotated[str, StringConstraints(min_length=1)], ...] = Field(
        default=(),
        description="The only namespaces whose objects may be changed, which excludes nodes. If it is empty, "
        "all may be.",
    )

    @model_validator(mode="after")
    def _require_write_or_preview_credential(self) -> ChangesCluster:
        if self.write is None and self.preview is None:
            raise ValueError("name a credential: write, preview or both")
        return self


class AlertmanagerAccess(StrictModel):
    """The Alertmanager in which silences are created."""

    url: str = Field(description="The base URL of the Alertmanager, without `/api/v2`.")
    token: SecretStr | None = Field(
        default=None, description="The bearer token with which silences are read and created."
    )
    plain_http: bool = Field(
        default=False, description="Allows an `http://` address beyond this machine, if there is no `token`."
    )


class RepositoryFolder(StrictModel):
    """The folder to which pull requests add new pages. `NAME` is `runbook` or `postmortem`."""

    repository: RepositoryName = Field(
        description="The repository that holds the folder. It must be one of the forge's `repositories`."
    )
    folder: str = Field(
        "",
        pattern=r"^(\w[\w.-]*(/\w[\w.-]*)*)?$",
        description="The path of the folder in the repository. If it is empty, the top folder is used.",
    )
    branch: str = Field(
        "",
        description="The branch that pull requests are opened against. If it is empty, the default branch is "
        "used.",
    )


class TerraformFolder(RepositoryFolder):
    """The Terraform root module that describes a cluster's workloads. `NAME` is the name of that cluster."""

    var_files: list[str] = Field(
        default_factory=list,
        description="The variable files, as for `-var-file`. The paths start at `folder`.",
    )
    workspace: str = Field(
        "",
        description="A name in `terraform.workspaces`. The review of that workspace's plan is attached to "
        "the change.",
    )


class EditablePaths(StrictModel):
    """Paths of a repository that a drafted pull request may change, and the policy that governs them.

    One entry must cover all files of a draft.
    """

    repository: RepositoryName = Field(
        description="The repository that holds the paths. It must be one of the forge's `repositories`."
    )
    paths: list[Annotated[str, StringConstraints(min_length=1)]] = Field(
        min_length=1,
        description="The files or folders that a draft may change, from the top of the repository. `*` "
        "matches within a name, and `**` spans folders.",
    )
    exclude: list[str] = Field(
        default_factory=list,
        description="Patterns for files that a draft may not change although `paths` covers them. They match "
        "at any depth and in any letter case.",
    )
    cluster: str = Field(
        min_length=1,
        description="A name in `approvals.clusters`. The roles, rules and freezes of that cluster apply to "
        "these drafts.",
    )
    namespace: str = Field(
        "",
        description="The namespace whose rules apply to these drafts. If it is empty, the rules of every "
        "namespace apply.",
    )
    branch: str = Field(
        "",
        description="The branch that pull requests are opened against. If it is empty, the default branch is "
        "used.",
    )

    def covers_path(self, path: str) -> bool:
        from interlock.core.text.path_patterns import is_path_excluded, matches_from_root

        return matches_from_root(path, self.paths) and not is_path_excluded(path, self.exclude)

    def governs_path(self, path: str) -> bool:
        """Return whether this entry allows or refuses the path, and so leaves no say to later entries.

        A later entry may have laxer rules, so an exclusion passes a path on only if it names it from the top folder.
        """
        from interlock.core.text.path_patterns import matches_from_root

        is_passed_on = matches_from_root(path.lower(), map(str.lower, self.exclude))
        return matches_from_root(path, self.paths) and not is_passed_on


class ForgeSettings(StrictModel):
    """A GitHub, GitLab or Gitea server, or an Azure DevOps organization, on which pull requests are opened.

    Only the executor sends writes. Previews use the read token if one is set, and otherwise the write token.
    """

    kind: ForgeKind = Field(
        description="The product that hosts the repositories, which decides the API that Interlock calls."
    )
    url: str = Field(
        default="",
        description="The address of the server, or of the organization in Azure DevOps. It can be empty for "
        "github.com and gitlab.com.",
    )
    repositories: list[RepositoryName] = Field(
        min_length=1,
        max_length=100,
        description="The repositories, as `OWNER/NAME`, or in Azure DevOps `PROJECT/NAME`. No others are "
        "read or written.",
    )
    app_id: GitHubAppId = Field(
        default="",
        description="The ID or client ID of a GitHub App. `token_variable` or `token_file` then holds the "
        "App's private key, and previews get tokens that can only read.",
    )
    token_variable: str = Field(
        default="",
        description="The name of the environment variable that holds the token with write access. Set "
        "exactly one of this and `token_file`.",
    )
    token_file: str = Field(
        default="",
        description="The file that holds the token with write access. Set exactly one of this and "
        "`token_variable`.",
    )
    read_token_variable: str = Field(
        default="",
        description="The name of the environment variable that holds a read-only token for previews.",
    )
    read_token_file: str = Field(
        default="",
        description="The file that holds a read-only token for previews. Set this or `read_token_variable`, "
        "not both.",
    )
    readers_may_see: list[str] = Field(
        default_factory=list,
        description="Patterns for the sources whose text may be quoted in a pull request, such as "
        "`cluster:prod/*`. List only what every reader of these repositories may see.",
    )
    editable: list[EditablePaths] = Field(
        default_factory=list, description="what drafted pull requests may change; empty: nothing"
    )
    terraform: dict[str, TerraformFolder] = Field(
        default_factory=dict, description="by the name of the cluster"
    )
    documents: dict[Literal["runbook", "postmortem"], RepositoryFolder] = Field(
        default_factory=dict, description="where new pages go"
    )
    branch_prefix: str = Field(
        DEFAULT_BRANCH_PREFIX,
        max_length=60,
        pattern=r"^[A-Za-z0-9][A-Za-z0-9_-]*(/[A-Za-z0-9_-]+)*[/_-]$",
        description="The start of the name of each branch that Interlock creates. It must end in `/`, `-` or "
        "`_`.",
    )
    commit_prefix: str = Field(
        "",
        max_length=40,
        pattern=r"^([A-Za-z0-9\[][ -~]*)?$",
        description="The text before each commit message and pull request title, such as `chore: `.",
    )
    bypasses_rules: bool = Field(
        False,
        description="Set this if the write token may bypass the forge's rules for branches and commits. "
        "Previews then do not check those rules.",
    )
    ca_file: str = Field("", description="A PEM file with the CA certificate that verifies the server.")
    proxy: str = Field(
        "",
        pattern=r"^(https?://\S+)?$",
        description="The URL of an HTTP proxy for this server. The variable `HTTPS_PROXY` is not read.",
    )
    plain_http: bool = Field(
        False,
        description="Allow an unencrypted `http://` address on another machine, such as a server inside the "
        "cluster.",
    )

    @model_validator(mode="after")
    def _validate_url_tokens_and_repositories(self) -> ForgeSettings:
        if not self.base_url:
            raise ValueError("name its url")
        if bool(self.token_variable) == bool(self.token_file):
            raise ValueError("name token_variable or token_file, one of them")
        if self.read_token_variable and self.read_token_file:
            raise ValueError("name read_token_variable or read_token_file, not both")
        validate_repository_names(self.kind, self.repositories)
        if self.app_id:
            validate_github_app(self.kind, self.repositories)
            if self.read_token_variable or self.read_token_file:
                raise ValueError("an App makes its own read tokens: leave out the read token")
        locations: list[RepositoryFolder | EditablePaths] = [
            *self.terraform.values(),
            *self.documents.values(),
            *self.editable,
        ]
        for location in locations:
            if location.repository not in self.repositories:
                raise ValueError(f"{location.repository} is not in its repositories")
        return self

    @property
    def base_url(self) -> str:
        """The configured `url`, or the URL of the vendor's hosted service."""
        url = self.url.rstrip("/")
        return _HOSTED_FORGE_URLS.get(self.kind, "") if url in ("", "https://github.com") else url

    def load_write_token(self, environment: Mapping[str, str]) -> str:
        """Return the current token for writing, or the private key of the App.

        Raises BadInput if it cannot be read.
        """
        return _load_token_from_file_or_env(
            self.token_variable, self.token_file, environment, is_key=bool(self.app_id)
        )

    def load_read_token(self, environment: Mapping[str, str]) -> str:
        """Return the token that previews use for reading.

        Raises BadInput if the token cannot be read.
        """
        if self.read_token_variable or self.read_token_file:
            return _load_token_from_file_or_env(self.read_token_variable, self.read_token_file, environment)
        return self.load_write_token(environment)


def _load_token_from_file_or_env(
    variable: str, file: str, environment: Mapping[str, str], *, is_key: bool = False
) -> str:
    from interlock.core.formats.text_file import read_text_file

    token = (
        read_text_file(Path(file), "the token of a forge") if file else environment.get(variable, "")
    ).strip()
    if not token or not (token.isascii() and (is_key or token.isprintable())):
        raise BadInput(
            f"{file or f'the environment variable {variable}'} holds no token",
            hint="approvals.forges in the settings names it",
        )
    return token


class ApprovalsSettings(StrictModel):
    """Whether changes can be requested, and how they are approved, made and verified."""

    enabled: bool = Field(
        default=False, description="Allow changes to be requested. While this is off, Interlock only reads."
    )
    split: bool = Field(
        default=False,
        description="This process only accepts requests. A separate `interlock approvals` process previews "
        "them, takes the decisions and makes the changes.",
    )
    solo: bool = Field(
        default=False,
        description="Let a person approve their own requests, which every record then shows. Use it only "
        "alone on a test cluster.",
    )
    url: str = Field(
        default="",
        description="The address, as browsers see it, of the service at which people approve changes. Links "
        "to a change start with it.",
    )
    key: str = Field(
        default="",
        description="The file with the key that signs decisions. If it is empty, it is `approvals.key` in "
        "the state folder.",
    )
    clusters: dict[str, ChangesCluster] = Field(default_factory=dict)
    alertmanager: AlertmanagerAccess | None = None
    forges: dict[str, ForgeSettings] = Field(default_factory=dict)
    steps: bool = Field(False, description="Allow a request with several steps that are approved together.")
    tasks: dict[TaskName, TaskSettings] = Field(default_factory=dict)
    task_image: str = Field(
        "",
        description="Interlock's own image, as `NAME@sha256:...`. The shipped tasks and the HTTP requests "
        "run in it.",
    )
    edits: EditSettings = Field(default_factory=lambda: NO_EDITS.model_copy(deep=True))
    verify_seconds: int = Field(
        300,
        ge=1,
        le=3600,
        description="After a change is made, its verification fails when this many seconds pass without "
        "progress.",
    )
    stable_seconds: int = Field(
        60,
        ge=0,
        le=3600,
        description="The number of seconds for which the pods must stay Ready before a change counts as "
        "verified.",
    )
    relief_seconds: int = Field(
        600,
        ge=1,
        le=86_400,
        description="The number of seconds for which a symptom may last after its fix. If it lasts longer, "
        "Interlock reports that it still shows.",
    )
    watch_seconds: int = Field(
        600,
        ge=1,
        le=86_400,
        description="The number of seconds for which the symptom must then stay away before Interlock "
        "reports that the fix held.",
    )
    poll_seconds: float = Field(
        2.0,
        gt=0,
        le=60,
        description="The number of seconds between two looks in the database for requests from other "
        "processes.",
    )

    @model_validator(mode="after")
    def _require_task_image(self) -> ApprovalsSettings:
        if self.task_image:
            require_image_digest(self.task_image)
        elif any(task.uses or task.request for task in self.tasks.values()):
            raise ValueError(
                "requests and shipped tasks need task_image: Interlock's image, as NAME@sha256:..."
            )
        return self

    @model_validator(mode="after")
    def _validate_open_places(self) -> ApprovalsSettings:
        for place in self.edits.open:
            cluster, _, namespace = place.rpartition("/")
            if namespace == EVERY_NAMESPACE and not (self.split or self.solo):
                raise ValueError(
                    f"opening {place} needs the split installation or solo mode: name single namespaces in edits.open"
                )
            if not self.clusters:  # the chat's side of a split installation, or a replay
                continue
            if cluster not in self.clusters:
                raise ValueError(
                    f"{place} in edits.open names no cluster for changes: write one of {', '.join(self.clusters)}, "
                    f"or add approvals.clusters.{cluster}"
                )
            writable_namespaces = self.clusters[cluster].namespaces
            if writable_namespaces and namespace not in writable_namespaces:
                raise ValueError(
                    f"{place} in edits.open is outside approvals.clusters.{cluster}.namespaces: "
                    "remove it, or widen that limit"
                )
        return self

    @property
    def task_catalogue(self) -> TaskCatalogue:
        """The tasks that may be requested."""
        from interlock.approvals.tasks.catalogue import TaskCatalogue

        return TaskCatalogue(self.tasks, self.task_image)


def list_forge_secrets(settings: ApprovalsSettings, environment: Mapping[str, str]) -> list[str]:
    """Return the forge tokens and proxy passwords that this process can read, for the redactor.

    Values shorter than eight characters are omitted.
    """
    secrets = []
    for forge in settings.forges.values():
        secrets.append(urlsplit(forge.proxy).password or "")
        for load_token in (forge.load_write_token, forge.load_read_token):
            with suppress(BadInput):  # In split mode, the chat side has no tokens.
                secrets.append(load_token(environment))
    return sorted({secret for secret in secrets if len(secret) > 7})
