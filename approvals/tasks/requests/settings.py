"""The settings that bind a declared request to one server, and to what may be chosen there."""

from __future__ import annotations

from typing import Literal

from pydantic import Field, model_validator

from interlock.approvals.tasks.requests.declaration import RequestDeclaration
from interlock.core.strict_model import StrictModel

ShippedRequestName = Literal[
    "airflow-retry-task",
    "airflow2-retry-task",
    "databricks-add-account-group-member",
    "databricks-add-group-member",
    "databricks-repair-run",
    "databricks-restart-cluster",
    "github-rerun-jobs",
    "gitlab-retry-pipeline",
    "jenkins-rerun-job",
]


class RequestSettings(StrictModel):
    """One HTTP call as a task. Name a shipped one in `uses`, or your own in `file` or `declaration`."""

    uses: ShippedRequestName | None = Field(
        None, description="The name of a request that is shipped with Interlock."
    )
    file: str = Field(
        "", description="A YAML file that defines your own request, with the keys of `declaration`."
    )
    declaration: RequestDeclaration | None = Field(None, description="your own request, in place")
    url: str = Field(
        pattern=r"^https?://([A-Za-z0-9.-]+|\[[0-9a-f:]+\])(:\d{1,5})?(/[A-Za-z0-9_~-][A-Za-z0-9_~.-]*)*/?$",
        max_length=300,
        description="The server's address as the Job reaches it, without a user name or password. The path "
        "of each call is added to it.",
    )
    plain_http: bool = Field(
        False, description="Allow an unencrypted `http://` address, such as a server inside the cluster."
    )
    source: str = Field(
        pattern=r"^(platform|connector):[a-z0-9_-]+$",
        description="The configured source, as `platform:NAME` or `connector:NAME`, whose login reads the "
        "target and the outcome.",
    )
    choices: dict[str, list[str]] = Field(
        default_factory=dict, description="Maps a parameter to the only values that may be requested for it."
    )

    @model_validator(mode="after")
    def _validate_fields(self) -> RequestSettings:
        if sum(map(bool, (self.uses, self.file, self.declaration))) != 1:
            raise ValueError("name exactly one of uses, file and declaration")
        if self.url.startswith("http://") and not self.plain_http:
            raise ValueError("use an https url, or set plain_http: true for a server inside the cluster")
        return self
