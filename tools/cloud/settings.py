"""Defines the `cloud` section of the settings."""

from __future__ import annotations

import re
from typing import Annotated, ClassVar

from pydantic import AfterValidator, Field, StringConstraints, model_validator

from interlock.core.extensions.plugins import KindTable
from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.telemetry.settings import EntryName, EntrySettings, OptionalGuid

KINDS = KindTable("cloud", "interlock.tools.cloud.kinds", "PROVIDER", "interlock.clouds")
_GROUP_REGEX = r"^[\w().-]{0,89}[\w()-]$"
ResourceGroupName = Annotated[str, StringConstraints(pattern=_GROUP_REGEX)]


def is_resource_group_name(text: str) -> bool:
    return re.fullmatch(_GROUP_REGEX, text) is not None


class CloudSettings(EntrySettings, ServiceAccess):
    """An Azure subscription, or one region of an AWS account.

    To give teams different parts of a subscription, write one entry for each, with `resource_groups` and
    `readers`.
    """

    source_kind: ClassVar[str] = "cloud"

    kind: Annotated[str, AfterValidator(KINDS.validate_kind)] = Field(
        description=", ".join(KINDS.built_in_kinds)
    )
    subscription: OptionalGuid = Field("", description="Azure: its id")
    resource_groups: tuple[ResourceGroupName, ...] = Field(
        (), max_length=20, description="Azure: no others are read; empty: all"
    )
    region: str = Field("", pattern=r"^[a-z0-9-]*$", description="the AWS region")
    profile: str = Field(
        "", description="the AWS profile; empty: credentials from the environment, or the machine's role"
    )
    role_arn: str = Field(
        "",
        pattern=r"^(arn:[a-z-]+:iam::\d{12}:role/\S+)?$",
        description="AWS: a role to assume with those credentials",
    )
    external_id: str = Field("", description="AWS: the external ID that the role's trust policy requires")

    @model_validator(mode="after")
    def _validate_account(self) -> CloudSettings:
        if self.kind == "azure" and not self.subscription:
            raise ValueError("name its subscription by id")
        if self.kind == "aws" and not self.region:
            raise ValueError("name its region, such as eu-west-1")
        if self.resource_groups and self.kind == "aws":
            raise ValueError("resource_groups is only for Azure")
        if self.kind == "aws" and self.aws:
            raise ValueError("write region, profile and role_arn in the entry itself, not under aws")
        if self.role_arn and self.kind == "azure":
            raise ValueError("role_arn is only for AWS")
        return self


class CloudsSettings(StrictModel):
    """The cloud accounts, by the name that people use. In policies, each is the source `cloud:NAME`."""

    sources: dict[EntryName, CloudSettings] = Field(default_factory=dict)
