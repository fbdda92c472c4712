"""The settings that enable one task for one server."""

from __future__ import annotations

from typing import Final, Literal

from pydantic import Field, model_validator

from interlock.approvals.tasks.requests.settings import RequestSettings
from interlock.approvals.tasks.template import TaskTemplate
from interlock.core.strict_model import StrictModel

ShippedTaskName = Literal[
    "postgres-end-session",
    "postgres-cancel-query",
    "postgres-create-index",
    "mysql-end-session",
    "mysql-cancel-query",
    "pgbouncer-reconnect",
    "redis-set-config",
    "rabbitmq-park-message",
    "mlflow-move-alias",
    "helm-rollback",
]
TYPED_VALUE_HINT = (
    "a long id can look like a card number; if the value is an id or a name, "
    "a person can type it in `interlock request run-task`"
)
HELM_ROLLBACK: Final = "helm-rollback"
_ELASTICACHE_DOMAINS = (".cache.amazonaws.com", ".cache.amazonaws.com.cn")


def find_task_refusal(shipped_name: str | None, host: str) -> str:
    """Return why a shipped task cannot work on a host, or ''. Only the task's Job can read its address and login."""
    host_name = host.lower().partition(":")[0].rstrip(".")
    if shipped_name == "redis-set-config" and host_name.endswith(_ELASTICACHE_DOMAINS):
        return "ElastiCache has no CONFIG command; edit its parameter group instead"
    return ""


class TaskSettings(StrictModel):
    """One task that may be requested. Set exactly one of `uses`, `file`, `template` and `request`."""

    uses: ShippedTaskName | None = Field(
        default=None,
        description="The name of a task that is shipped with Interlock. It needs `approvals.task_image`.",
    )
    file: str = Field("", description="A YAML file that defines your own task, with the keys of `template`.")
    template: TaskTemplate | None = None
    request: RequestSettings | None = Field(
        None, description="an HTTP call; see `interlock manual guides/requests`"
    )
    namespace: str = Field(
        pattern=r"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$",
        description="The namespace in which the task's Job runs.",
    )
    secret: str = Field(
        "",
        pattern=r"^([a-z0-9][a-z0-9.-]{0,252})?$",
        description="A Secret in that namespace, which the Job gets as variables and as files in `/secret`. "
        "Shipped tasks read the server's address and login from its key `URL`.",
    )
    server: str = Field(
        "",
        max_length=200,
        description="A text that tells people and the model which server the task changes.",
    )
    host: str = Field(
        "",
        max_length=300,
        description="The server's host name. It is used only to withhold a shipped task that cannot work "
        "there, such as `redis-set-config` on ElastiCache.",
    )
    owner: str = Field(
        "",
        max_length=200,
        description="The group that is asked first to approve this task. The policy still decides who may "
        "approve.",
    )
    clusters: list[str] = Field(
        default_factory=list,
        description="The clusters in which the task may run. If it is empty, it may run in every cluster "
        "that allows changes.",
    )

    @model_validator(mode="after")
    def _require_one_template(self) -> TaskSettings:
        if sum(map(bool, (self.uses, self.file, self.template, self.request))) != 1:
            raise ValueError("name exactly one of uses, file, template and request")
        if self.request and not self.secret:
            raise ValueError(
                "name the secret whose key TOKEN, or USERNAME and PASSWORD, may send the request"
            )
        if self.uses == HELM_ROLLBACK:
            if self.secret:
                raise ValueError("helm-rollback takes no secret: it signs in as its own ServiceAccount")
        elif self.uses and not self.secret:
            raise ValueError("name the secret whose key URL holds the server's address and login")
        return self
