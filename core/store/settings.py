"""Settings of Interlock's own database."""

from __future__ import annotations

from pydantic import ConfigDict, Field, SecretStr, field_validator

from interlock.core.strict_model import LazyModel


class StoreSettings(LazyModel):
    """The settings of Interlock's own database."""

    model_config = ConfigDict(extra="forbid")

    url: str = Field(
        default="",
        description="The database's SQLAlchemy URL; if it is empty, SQLite in the state folder is used. With "
        "`?login=aws` or `?login=entra`, PostgreSQL gets a token from the cloud instead of a password.",
    )
    password: SecretStr | None = Field(
        None, description="The database password. It is used instead of a password in `url`."
    )
    retention_days: int = Field(
        default=90,
        description="Conversations, evidence, incidents and the output of commands are deleted after this many days, at least 1. "
        "The audit log, records of changes and data on legal hold are kept.",
    )
    wait_seconds: float = Field(
        30,
        ge=0,
        le=300,
        description="The number of seconds for which a service's running work waits for a database server "
        "that is restarting.",
    )
    chat_url: SecretStr | None = Field(
        default=None,
        description="The database URL of the chat service's role. Only `interlock store migrate --roles` "
        "reads it, to create the role with that name and password.",
    )
    approvals_url: SecretStr | None = Field(
        default=None,
        description="The database URL of the approvals service's role. Only `interlock store migrate "
        "--roles` reads it, to create the role with that name and password.",
    )

    @field_validator("retention_days")
    @classmethod
    def _require_positive_days(cls, days: int) -> int:
        if days < 1:
            raise ValueError(f"{days} would delete everything at once; to keep data for long, write 3650")
        return days
