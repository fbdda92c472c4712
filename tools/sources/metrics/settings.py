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
from interlock.tools.sources.shared.settings import ReadersWithoutNamespace

_NAME_PATTERN = re.compile(r"[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?")
EVERYBODY = "*"


class ReadableService(ServiceAccess):
    """A service whose data has labels, which can limit what each person sees.

    For example, `readers: {payments: 'namespace="payments"', sre: ""}` shows one namespace to the group
    `payments`, and everything to `sre`.
    """

    source_kind: ClassVar[str] = "metrics"

    url: str = Field(
        description="The base URL, with any path that comes before `/api`, such as "
        "`https://mimir.example.com/prometheus`."
    )
    cluster: str = Field(
        "",
        description="The name of the configured cluster that this source monitors. Only people who may read "
        "that cluster may read this source.",
    )
    matchers: str = Field(
        "", description='Label matchers that limit what everybody sees, such as `cluster="prod-eu"`.'
    )
    readers: dict[str, str] = Field(
        default_factory=dict,
        description="Maps a group, an id or `*` (everybody) to more label matchers; the first entry that "
        "fits a person applies, and a person without one is refused. If it is empty, everybody may read this "
        "source.",
    )
    readers_without_namespace: ReadersWithoutNamespace = ()
    tenant: str = Field(
        "",
        description="The tenant that is sent in the `X-Scope-OrgID` header, which Mimir and Cortex require.",
    )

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
        from interlock.tools.sources.metrics.promql.query import parse_label_matchers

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
        500, ge=1, le=10_000, description="The most series in one result. The rest are left out."
    )


class MetricsSettings(StrictModel):
    """Settings for all metric backends.

    `sources` holds the metric stores by the name that people use; the first is queried if no name is given.
    `alertmanagers` are only read, for active alerts and silences. To create silences, set
    `approvals.alertmanager`.
    """

    sources: dict[str, MetricSourceSettings] = Field(default_factory=dict)
    alertmanagers: dict[str, ReadableService] = Field(default_factory=dict)

    def list_services(self) -> list[ServiceAccess]:
        """Return the stores and the Alertmanagers."""
        return [*self.sources.values(), *self.alertmanagers.values()]

    @model_validator(mode="after")
    def _validate_source_names(self) -> MetricsSettings:
        for name in (*self.sources, *self.alertmanagers):
            if not _NAME_PATTERN.fullmatch(name):
                raise ValueError(f"{name!r}: a name has at most 40 small letters, digits and hyphens")
        return self
