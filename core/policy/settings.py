"""Settings that select the policy and list whose signatures count for changing it."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

from pydantic import ConfigDict, Field, model_validator

from interlock.core.policy.change_rules import ChangeSwitches
from interlock.core.strict_model import LazyModel, StrictModel

_NamespaceName = Annotated[str, Field(pattern=r"^[a-z0-9]([a-z0-9-]*[a-z0-9])?$")]
_NamespaceNames = Annotated[tuple[_NamespaceName, ...], Field(min_length=1)]


class AccessSettings(StrictModel):
    """Lists of who may do what, for a team that has no policy bundle. With a bundle, only `operate` may be
    set.

    Each entry is the name of a group, or `user:ID` for one person or service. Patterns are not allowed.
    """

    ask: tuple[str, ...] | None = Field(
        default=None,
        description="Who may read and ask questions, in addition to those in `request` and `approve`, the "
        "local user, and holders of a person's token from `identity.tokens`. If it is not set, every person "
        "who signs in may.",
    )
    request: tuple[str, ...] | None = Field(
        default=None,
        description="Who may request changes, once `approve` has an entry. If it is not set, everybody who "
        "may ask questions may.",
    )
    approve: tuple[str, ...] = Field(
        default=(),
        description="The people who may approve or reject changes. If it is empty, these lists let nobody "
        "request or approve a change.",
    )
    connect: tuple[str, ...] = Field(
        default=(),
        description="Who may plan a Terraform workspace that has a `network`. If it is empty, nobody may.",
    )
    operate: tuple[str, ...] = Field(
        default=(),
        description="Who may open the health and audit pages. This list also applies when a bundle is used.",
    )
    namespaces: dict[str, _NamespaceNames] = Field(
        default={},
        description="Maps a group to the namespaces in which it may read and request, in every cluster. It "
        "reads sources other than logs and metrics only if their `readers` name it. `ask` must be set.",
    )

    @model_validator(mode="after")
    def _reject_ineffective_namespaces(self) -> AccessSettings:
        if self.namespaces and self.ask is None:
            raise ValueError(
                "namespaces needs `ask`, or everybody reads everything: list who may, or write []"
            )
        for entry in self.full_readers:
            if entry in self.namespaces:
                raise ValueError(
                    f"{entry} has namespaces, but ask, request or approve gives it all: remove it from one"
                )
        return self

    @property
    def full_readers(self) -> tuple[str, ...]:
        """The entries that may read every namespace."""
        return (*(self.ask or ()), *(self.request or ()), *self.approve)

    @property
    def replaces_default_policy(self) -> bool:
        """Whether these lists are used instead of the default policy."""
        return self.ask is not None or self.request is not None or bool(self.approve or self.connect)


class PolicySettings(LazyModel):
    """The rules for who may read, request and approve.

    Without a bundle or `access`, signed-in people may read, and nobody may change anything.
    """

    model_config = ConfigDict(extra="forbid")

    bundle: Path | None = Field(
        default=None,
        description="The folder with your own policy files: `policy.yaml` and the Cedar rules. It replaces "
        "the lists in `access`, except `operate`.",
    )
    signers: dict[str, str] = Field(
        default={},
        description="Maps a person's id to their Ed25519 public key, as PEM text or a file path. Where a "
        "bundle that widens rights needs signatures, two of these people must sign it.",
    )
    access: AccessSettings = AccessSettings.model_construct()
    changes: ChangeSwitches = Field(
        default=ChangeSwitches.model_construct(),
        description="switches for a small team; they apply beside `access`",
    )

    @property
    def can_distinguish_readers(self) -> bool:
        """Whether the policy can let one asker read what another may not."""
        return bool(self.bundle or self.access.namespaces)

    @model_validator(mode="after")
    def _reject_bundle_with_access_rules(self) -> PolicySettings:
        if self.bundle and self.access.replaces_default_policy:
            raise ValueError(
                "beside a bundle, access takes operate alone: the bundle says who may do the rest"
            )
        if self.bundle and self.changes.list_enabled_switches():
            raise ValueError("beside a bundle, the switches of changes belong in the bundle's policy.yaml")
        return self
