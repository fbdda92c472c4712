"""Defines the settings for metric stores: which stores exist, who may query them, and which series each
person sees.
"""

from __future__ import annotations

import re
from typing import ClassVar

from pydantic import Field, field_validator, model_validator

from interlock.core.errors import BadInput
from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel
from interlock.tools.metrics.promql.query import parse_label_matchers

_NAME_PATTERN = re.compile(r"[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?")
EVERYBODY = "*"


class ReadableService(ServiceAccess):
    """Settings for a service whose data has labels.

    `readers` says who may query it, and can add matchers for a group or a user id: `{payments:
    'namespace="payments"', sre: ""}`. The first entry that applies to a person is used, and `*` applies to
    everybody. If `readers` is empty, everybody may query the service.
    """

    source_kind: ClassVar[str] = "metrics"

    url: str = Field(description="with the path before /api, such as https://mimir.example.com/prometheus")
    cluster: str = Field(
        "",
        description="the configured cluster that it monitors; only users who may read that cluster may read "
        "this source",
    )
    matchers: str = Field("", description='only series with these labels, such as cluster="prod-eu"')
    readers: dict[str, str] = Field(
        default_factory=dict, description="maps a group or id to its label matchers"
    )
    tenant: str = Field("", description="sent as X-Scope-OrgID, which Mimir and Cortex require")

    @property
    def tenant_header(self) -> dict[str, str]:
        """The HTTP header that names the tenant. Empty if no tenant is configured."""
        return {"x-scope-orgid": self.tenant} if self.tenant else {}

    @field_validator("readers", mode="before")
    @classmethod
    def _expand_reader_shorthand(cls, raw_readers: object) -> object:
        """Expand the short form `readers: [sre]`, which lets each listed group see everything."""
        return (
            {str(name): "" for name in raw_readers} if isinstance(raw_readers, list | tuple) else raw_readers
        )

    @field_validator("matchers", "readers")
    @classmethod
    def _validate_matcher_syntax(cls, matcher_setting: str | dict[str, str]) -> str | dict[str, str]:
        for text in (matcher_setting,) if isinstance(matcher_setting, str) else matcher_setting.values():
            try:
                parse_label_matchers(text) if text else ()
            except BadInput as error:
                raise ValueError(f"{text!r} are no matchers: {error.message}") from None
        return matcher_setting


class MetricSourceSettings(ReadableService):
    """Settings for a server with the Prometheus API: Prometheus, Thanos, Mimir or VictoriaMetrics.

    `matchers`, and the matchers that `readers` gives a person, are added to every selector of every query.
    """

    most_series: int = Field(
        500, ge=1, le=10_000, description="maximum number of series in one result; the rest are left out"
    )


class MetricsSettings(StrictModel):
    """Settings for all metric backends.

    `sources` holds the metric stores by the name that people use; the first is queried if no name is given.
    `alertmanagers` are read for active alerts and silences. This source never silences an alert.
    """

    sources: dict[str, MetricSourceSettings] = Field(default_factory=dict)
    alertmanagers: dict[str, ReadableService] = Field(default_factory=dict)

    @model_validator(mode="after")
    def _validate_source_names(self) -> MetricsSettings:
        for name in (*self.sources, *self.alertmanagers):
            if not _NAME_PATTERN.fullmatch(name):
                raise ValueError(f"{name!r}: a name has at most 40 small letters, digits and hyphens")
        return self
