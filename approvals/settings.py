"""The settings that control whether and how changes may be made. Changes are disabled by default."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Literal
from urllib.parse import urlsplit

from pydantic import Field, SecretStr, StringConstraints, model_validator

from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.tasks.catalogue import TaskCatalogue
from interlock.approvals.tasks.settings import TaskSettings
from interlock.approvals.tasks.template import TaskName, require_image_digest
from interlock.core.errors import BadInput
from interlock.core.http.azure_devops import REPOSITORY_NAME_REGEX, validate_repository_names
from interlock.core.services.settings import GitHubAppId, validate_github_app
from interlock.core.strict_model import StrictModel

ForgeKind = Literal["github", "gitlab", "gitea", "azuredevops"]
RepositoryName = Annotated[str, StringConstraints(pattern=REPOSITORY_NAME_REGEX)]
DEFAULT_BRANCH_PREFIX = "interlock/"
_HOSTED_FORGE_URLS = {"github": "https://api.github.com", "gitlab": "https://gitlab.com"}


class CredentialSettings(StrictModel):
    """A credential for a cluster: a kubeconfig context, a plain URL (a proxy to a test cluster), or
    `in_cluster`.
    """

    context: str = ""
    kubeconfig: str = ""
    url: str = ""
    in_cluster: bool = False


class ChangesCluster(StrictModel):
    """One cluster on which changes may be made.

    Only the executor uses the `write` credential. `preview` (default: `write`) may be a credential that
    admission control limits to dry runs. `read` (default: `preview`) is used for reading.

    With `rights: cluster`, the cluster is asked whether the requester could make the change themselves, as
    mapped by `clusters.named.NAME.users`. With `rights: policy`, only the policy decides.
    """

    write: CredentialSettings | None = None
    preview: CredentialSettings | None = None
    read: CredentialSettings | None = None
    rights: Literal["cluster", "policy"] = "cluster"

    @model_validator(mode="after")
    def _require_write_or_preview_credential(self) -> ChangesCluster:
        if self.write is None and self.preview is None:
            raise ValueError("name a credential: write, preview or both")
        return self


class AlertmanagerAccess(StrictModel):
    """The Alertmanager in which silences are created."""

    url: str
    token: SecretStr | None = None


class RepositoryFolder(StrictModel):
    """A folder in one of the forge's repositories."""

    repository: RepositoryName
    folder: str = Field("", pattern=r"^(\w[\w.-]*(/\w[\w.-]*)*)?$", description="empty: the repository root")
    branch: str = Field("", description="empty: the default branch")


class TerraformFolder(RepositoryFolder):
    """The Terraform root module that describes a cluster's workloads."""

    var_files: list[str] = Field(default_factory=list, description="as for -var-file, relative to the folder")
    workspace: str = Field(
        "", description="a name in `terraform.workspaces`; the review of its plan is attached"
    )


class EditablePaths(StrictModel):
    """Paths of a repository that a drafted pull request may change, and the policy that governs them.

    One entry must cover all files of a draft.
    """

    repository: RepositoryName
    paths: list[Annotated[str, StringConstraints(min_length=1)]] = Field(
        min_length=1, description="files or folders; `*` stays within a name, `**` spans folders"
    )
    exclude: list[str] = Field(
        default_factory=list, description="exceptions to `paths`, at any depth and in any letter case"
    )
    cluster: str = Field(
        min_length=1, description="a name in `approvals.clusters`; its roles, rules and freezes apply"
    )
    namespace: str = Field("", description="empty: the rules of every namespace apply")
    branch: str = Field("", description="empty: the default branch")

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

    `url` is optional for github.com and gitlab.com.

    The token in `token_variable` or `token_file` has write access, and only the executor sends writes.
    Previews read with `read_token_variable` or `read_token_file` if one is set, and otherwise with the write
    token.

    With `app_id`, `token_variable` or `token_file` holds the private key of that GitHub App. Previews then
    use installation tokens that can only read.
    """

    kind: ForgeKind
    url: str = ""
    repositories: list[RepositoryName] = Field(
        min_length=1, max_length=100, description="`OWNER/NAME`; no others are read or written"
    )
    app_id: GitHubAppId = ""
    token_variable: str = ""
    token_file: str = ""
    read_token_variable: str = ""
    read_token_file: str = ""
    readers_may_see: list[str] = Field(
        default_factory=list,
        description="origins of evidence that every reader of these repositories may see, such as `cluster:prod/*`",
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
        description="starts the name of each branch; it ends in `/`, `-` or `_`",
    )
    commit_prefix: str = Field(
        "",
        max_length=40,
        pattern=r"^([A-Za-z0-9\[][ -~]*)?$",
        description="starts each commit message and title, such as `chore: `",
    )
    bypasses_rules: bool = Field(
        False,
        description="the write token may bypass the forge's branch and commit rules, so previews skip them",
    )
    ca_file: str = Field("", description="the CA certificate that verifies the server")
    proxy: str = Field("", pattern=r"^(https?://\S+)?$", description="an HTTP proxy; HTTPS_PROXY is not read")
    plain_http: bool = Field(
        False, description="allow http:// to another machine, for a server in the cluster"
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
    """The `approvals` section of the settings.

    `enabled` allows changes to be requested. With `split`, this process only accepts requests, and `interlock
    approvals` does the rest. `solo` is for one person on a test cluster: that person may approve their own
    requests, and every record is marked accordingly.

    `url` is the address, as browsers see it, at which people decide. `key` is the file with the key that
    signs decisions.

    A change fails verification after `verify_seconds` without progress. It is verified when its pods have
    stayed Ready for `stable_seconds`.
    """

    enabled: bool = False
    split: bool = False
    solo: bool = False
    url: str = ""
    key: str = ""
    clusters: dict[str, ChangesCluster] = Field(default_factory=dict)
    alertmanager: AlertmanagerAccess | None = None
    forges: dict[str, ForgeSettings] = Field(default_factory=dict)
    steps: bool = Field(False, description="allow several steps under one approval")
    tasks: dict[TaskName, TaskSettings] = Field(default_factory=dict)
    task_image: str = Field("", description="Interlock's image with its digest, which runs the shipped tasks")
    edits: EditSettings = Field(default_factory=EditSettings)
    verify_seconds: int = Field(300, ge=1, le=3600)
    stable_seconds: int = Field(60, ge=0, le=3600)
    relief_seconds: int = Field(600, ge=1, le=86_400, description="how long a symptom may last after its fix")
    watch_seconds: int = Field(600, ge=1, le=86_400, description="how long the symptom must then stay absent")
    poll_seconds: float = Field(
        2.0, gt=0, le=60, description="interval between polls for requests from other processes"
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

    @property
    def task_catalogue(self) -> TaskCatalogue:
        """The tasks that may be requested."""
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
