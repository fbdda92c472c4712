"""Defines the settings for storing, sealing and exporting the audit log."""

from __future__ import annotations

from typing import Literal

from pydantic import ConfigDict, Field, SecretStr, model_validator

from interlock.core.http.route_settings import RouteSettings
from interlock.core.strict_model import LazyModel


class PushSettings(LazyModel):
    """A security log system (SIEM) that receives every audit record."""

    model_config = ConfigDict(extra="forbid")

    url: str = Field(
        description="The URL to which Interlock posts the records in batches, one record on each line."
    )
    format: Literal["jsonl", "ocsf", "cef"] = Field(
        default="ocsf",
        description="The form of each record: Interlock's own JSON (`jsonl`), the Open Cybersecurity Schema "
        "Framework (`ocsf`), or the Common Event Format (`cef`).",
    )
    token: SecretStr | None = Field(
        default=None, description="The bearer token that is sent with each batch."
    )
    names: bool = Field(
        False,
        description="Replace the pseudonyms in the records with people's names, where the names are still "
        "known.",
    )


class AuditSettings(RouteSettings):
    """The settings of the audit log. A checkpoint is a signed hash of the log, which shows later changes to
    it.

    `ca_file` and `proxy` apply to https checkpoints and to `push`.
    """

    model_config = ConfigDict(extra="forbid")

    checkpoints: tuple[str, ...] = Field(
        default=(),
        description="Where checkpoints are stored: file paths, https URLs, `s3://BUCKET/PREFIX`, `database` "
        "or `log`. If it is empty, they go to `audit-checkpoints.jsonl` in the state folder.",
    )
    checkpoint_every: int = Field(
        100,
        ge=1,
        description="The number of records between two checkpoints. Up to this many could be removed from "
        "the end of the log without being noticed.",
    )
    checkpoint_token: SecretStr | None = Field(
        default=None, description="The bearer token that is sent to the https URLs in `checkpoints`."
    )
    signing_key: str = Field(
        default="",
        description="The file with the key that signs checkpoints, which must be the same for all replicas. "
        "If it is empty, Interlock creates `audit.key` in the state folder.",
    )
    spool: str = Field(
        default="",
        description="The file that holds audit records while the database cannot be written. If it is empty, "
        "it is `audit.spool` in the state folder.",
    )
    push: PushSettings | None = None
    show_questions: bool = Field(
        default=False,
        description="The audit page shows operators everyone's questions and tool arguments, not only their own.",
    )

    @model_validator(mode="after")
    def _require_key_for_database_checkpoints(self) -> AuditSettings:
        if "database" in self.checkpoints and not self.signing_key:
            raise ValueError("checkpoints in the database need signing_key, the same file for every replica")
        return self
