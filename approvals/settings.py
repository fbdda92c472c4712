"""Whether and how changes may be made: off by default."""

from __future__ import annotations

from typing import Literal

from pydantic import Field, SecretStr, model_validator

from interlock.core.strict_model import StrictModel


class CredentialSettings(StrictModel):
    """A credential of a cluster: a kubeconfig context, a plain URL (a proxy on a toy cluster), or `in_cluster`."""

    context: str = ""
    kubeconfig: str = ""
    url: str = ""
    in_cluster: bool = False


class ChangesCluster(StrictModel):
    """One cluster that changes may be made on.

    `write` is the executor's credential alone; `preview` (default: `write`) may be one that admission limits to dry
    runs; `read` (default: `preview`) is what is looked with. `rights` asks the cluster whether the requester could do it
    themselves, by `clusters.named.NAME.users`; `policy` leaves that to the policy.
    """

    write: CredentialSettings | None = None
    preview: CredentialSettings | None = None
    read: CredentialSettings | None = None
    rights: Literal["cluster", "policy"] = "cluster"

    @model_validator(mode="after")
    def _some(self) -> ChangesCluster:
        if self.write is None and self.preview is None:
            raise ValueError("name a credential: write, preview or both")
        return self


class AlertmanagerAccess(StrictModel):
    """Where silences are made."""

    url: str
    token: SecretStr | None = None


class ApprovalsSettings(StrictModel):
    """`enabled` lets changes be requested. `split`: this process only takes requests; `interlock approvals` does the rest.

    `solo`, for one person on a toy cluster: they may approve what they asked for, and it is marked in every record.
    `url` is where people decide, as browsers see it; `key` the file that signs decisions.
    An effect has failed after `verify_seconds` without progress; it is verified when its pods have stayed Ready for `stable_seconds`.
    """

    enabled: bool = False
    split: bool = False
    solo: bool = False
    url: str = ""
    key: str = ""
    clusters: dict[str, ChangesCluster] = Field(default_factory=dict)
    alertmanager: AlertmanagerAccess | None = None
    verify_seconds: int = Field(300, ge=1, le=3600)
    stable_seconds: int = Field(60, ge=0, le=3600)
    poll_seconds: float = Field(
        2.0, gt=0, le=60, description="between two looks for requests of other processes"
    )
