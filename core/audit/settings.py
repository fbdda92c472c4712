"""Defines the settings for storing, sealing and exporting the audit log."""

from __future__ import annotations

from typing import Literal

from pydantic import ConfigDict, Field, SecretStr, model_validator

from interlock.core.http.route_settings import RouteSettings
from interlock.core.strict_model import LazyModel


class PushSettings(LazyModel):
    """The settings of a SIEM that receives every audit record."""

    model_config = ConfigDict(extra="forbid")

    url: str
    format: Literal["jsonl", "ocsf", "cef"] = "ocsf"
    token: SecretStr | None = None
    names: bool = Field(False, description="replace pseudonyms with names, where the names are still known")


class AuditSettings(RouteSettings):
    """The settings of the audit log.

    `checkpoints` lists where checkpoints are stored: a file path, an https URL, s3://bucket/prefix,
    `database` or `log`. All replicas share one `signing_key` file. `ca_file` and `proxy` apply to https
    checkpoints and to `push`.
    """

    model_config = ConfigDict(extra="forbid")

    checkpoints: tuple[str, ...] = ()
    checkpoint_every: int = Field(
        100,
        ge=1,
        description="records between two checkpoints; up to this many could be removed from the end undetected",
    )
    checkpoint_token: SecretStr | None = None
    signing_key: str = ""
    spool: str = ""
    push: PushSettings | None = None
    show_questions: bool = Field(
        default=False, description="the audit page shows operators everyone's questions, not only their own"
    )

    @model_validator(mode="after")
    def _require_key_for_database_checkpoints(self) -> AuditSettings:
        if "database" in self.checkpoints and not self.signing_key:
            raise ValueError("checkpoints in the database need signing_key, the same file for every replica")
        return self
