"""The `alerts` section of the settings. It controls how alerts from webhooks are handled."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel

Care = Literal["triage", "list", "drop"]


class TriageRule(StrictModel):
    """A rule that decides how matching alerts are handled.

    Each list holds patterns such as `prod-*`. An empty list matches everything. With `care`, `triage` finds
    out what is broken, `list` only shows the alert, and `drop` discards it. `channel` is the chat channel in
    which the alert is posted.
    """

    name: tuple[str, ...] = Field(default=(), description="patterns of alert names")
    severity: tuple[str, ...] = Field(default=(), description="patterns of the label severity")
    namespace: tuple[str, ...] = Field(default=(), description="patterns of the label namespace")
    cluster: tuple[str, ...] = Field(default=(), description="patterns of the cluster's name")
    care: Care = "triage"
    channel: str = Field(
        default="", description="the chat channel for the incident's thread; empty: alerts.channel"
    )


class AlertMapping(StrictModel):
    """Maps the JSON of another alert sender to the fields of an alert, with paths such as `event.title` or
    `tags.0`.

    A path can also point into a string that contains JSON, and into tags such as `env:prod,team:ml`.
    """

    alerts: str = Field("", description="path of the list of alerts; empty: the body is one alert")
    name: str = Field(description="path of the alert's name")
    status: str = Field("", description="path of the status; empty: it always fires")
    resolved: tuple[str, ...] = Field(
        ("resolved", "ok"), description="status values that mean the alert is resolved"
    )
    fingerprint: str = Field("", description="path of the alert's stable identifier; empty: name and labels")
    starts_at: str = Field("", description="path of the alert's start time")
    labels: dict[str, str] = Field({}, description="label to path, such as namespace: event.tags.ns")
    annotations: dict[str, str] = Field({}, description="annotation to path, such as summary: event.text")


class AlertsSettings(StrictModel):
    """Settings for the alerts that webhooks send to `/api/v1/alerts`.

    The first rule that matches an alert applies.

    Three default rules apply after your own: Watchdog and similar alerts are dropped, alerts of severity
    `info` are listed, and all others are triaged.
    """

    principal: str = Field(
        "svc:alerts", description="the service that triages; the policy says what it may read"
    )
    rules: tuple[TriageRule, ...] = ()
    channel: str = Field(default="", description="the chat channel for threads when no rule sets one")
    group_by: tuple[str, ...] = Field(
        ("namespace",), description="alerts with the same values for these labels form one incident"
    )
    group_by_cause: bool = Field(
        True, description="merge incidents that the checks trace to one cause, and separate alerts of another"
    )
    triages_per_hour: int = Field(
        20, ge=0, description="incidents above this limit are listed but not triaged"
    )
    mappings: dict[str, AlertMapping] = Field(
        {}, description="other senders by name, each received at /api/v1/alerts/NAME"
    )
    pagerduty: ServiceAccess | None = Field(
        None, description="a read-only key of its REST API, for the labels of an incident"
    )
