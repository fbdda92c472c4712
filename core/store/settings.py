"""Settings of Interlock's own database."""

from __future__ import annotations

from pydantic import ConfigDict, Field, SecretStr

from interlock.core.strict_model import LazyModel


class StoreSettings(LazyModel):
    """The settings of Interlock's own database.

    `url` is an SQLAlchemy URL; empty means SQLite in the state directory. With `?login=aws` or
    `?login=entra`, PostgreSQL gets a token of the cloud instead of a password. `chat_url` and `approvals_url` are
    used only by `store migrate --roles`, which creates each role with the name and password in its URL.
    """

    model_config = ConfigDict(extra="forbid")

    url: str = ""
    password: SecretStr | None = Field(None, description="used instead of a password in the URL")
    retention_days: int = 90
    wait_seconds: float = Field(
        30,
        ge=0,
        le=300,
        description="how long a service's running work waits for a database server that is restarting",
    )
    chat_url: SecretStr | None = None
    approvals_url: SecretStr | None = None
