"""The `alerts` section of the settings. It controls how alerts from webhooks are handled."""

from __future__ import annotations

import re
from typing import Literal

from pydantic import Field, field_validator

from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.principal import AudienceBoundPrincipal, Principal
from interlock.core.services.settings import ServiceAccess
from interlock.core.strict_model import StrictModel

Care = Literal["triage", "list", "drop"]
CHANNEL_ID_PATTERN = re.compile(r"[CG][A-Z0-9]+")


class TriageRule(StrictModel):
    """A rule that decides how matching alerts are handled.

    Each list holds patterns such as `prod-*`, and an alert must match every list. An empty list matches
    everything.
    """

    name: tuple[str, ...] = Field(default=(), description="Patterns for the name of the alert.")
    severity: tuple[str, ...] = Field(default=(), description="Patterns for the alert's `severity` label.")
    namespace: tuple[str, ...] = Field(default=(), description="Patterns for the alert's `namespace` label.")
    cluster: tuple[str, ...] = Field(default=(), description="Patterns for the name of the alert's cluster.")
    care: Care = Field(
        default="triage",
        description="`triage` finds out what is broken, `list` only shows the alert, and `drop` discards it.",
    )
    channel: str = Field(
        default="",
        description="The chat channel for the incident's thread. If it is empty, `alerts.channel` is used.",
    )


class AlertMapping(StrictModel):
    """Maps the JSON of another alert sender to the fields of an alert, with paths such as `event.title` or
    `tags.0`.

    A path can also point into a string that contains JSON, and into tags such as `env:prod,team:ml`.
    """

    alerts: str = Field(
        "", description="The path of the list of alerts. If it is empty, the whole body is one alert."
    )
    name: str = Field(description="The path of the alert's name.")
    status: str = Field(
        "", description="The path of the alert's status. If it is empty, every alert counts as firing."
    )
    resolved: tuple[str, ...] = Field(
        ("resolved", "ok"), description="The status values that mean that the alert is resolved."
    )
    fingerprint: str = Field(
        "",
        description="The path of an identifier that stays the same for one alert. If it is empty, the name "
        "and the labels identify the alert.",
    )
    starts_at: str = Field("", description="The path of the time at which the alert started.")
    labels: dict[str, str] = Field(
        {},
        description="Maps each label of the alert to the path of its value, such as `namespace: "
        "event.tags.ns`.",
    )
    annotations: dict[str, str] = Field(
        {},
        description="Maps each annotation of the alert to the path of its value, such as `summary: "
        "event.text`.",
    )


class DeclaredAudience(StrictModel):
    """The group whose view a channel shows to all its members."""

    group: str = Field(min_length=1, description="Triage reads and posts only what this group may read too.")
    allow_public: bool = Field(
        default=False, description="Also apply in a public channel, which the whole workspace can read."
    )
    all_posts: bool = Field(
        default=False,
        description="Also post the answers, files, cards, verdicts and watches that this group may read.",
    )


class AlertsSettings(StrictModel):
    """Settings for the alerts that webhooks send to `/api/v1/alerts`.

    The first rule that matches an alert applies. Three default rules apply after your own: Watchdog and
    similar alerts are dropped, alerts of severity `info` are listed, and all others are triaged.

    Each entry of `mappings` receives another sender's alerts at `/api/v1/alerts/NAME`. `pagerduty` holds a
    read-only key for PagerDuty's REST API, from which the labels of an incident are read.
    """

    principal: str = Field(
        "svc:alerts",
        description="The service id under which alerts are triaged. The policy says what this id may read.",
    )
    rules: tuple[TriageRule, ...] = ()
    channel: str = Field(
        default="", description="The chat channel for an incident's thread, if the matching rule names none."
    )
    group_by: tuple[str, ...] = Field(
        ("namespace",), description="Alerts that have the same values for these labels form one incident."
    )
    group_by_cause: bool = Field(
        True,
        description="Merge incidents that the checks trace to one cause, and move alerts with another cause "
        "to an incident of their own.",
    )
    triages_per_hour: int = Field(
        20,
        ge=0,
        description="The most triages in one hour. Incidents above this limit are listed but not triaged.",
    )
    mappings: dict[str, AlertMapping] = Field(
        {}, description="other senders by name, each received at /api/v1/alerts/NAME"
    )
    pagerduty: ServiceAccess | None = Field(
        None, description="a read-only key of its REST API, for the labels of an incident"
    )
    audiences: dict[str, DeclaredAudience] = Field(
        {},
        description="The audience of any channel, by the channel's id. Without one, a finding is posted "
        "only if every member may see it.",
    )

    @field_validator("audiences")
    @classmethod
    def _require_channel_ids(cls, audiences: dict[str, DeclaredAudience]) -> dict[str, DeclaredAudience]:
        for channel in audiences:
            if not CHANNEL_ID_PATTERN.fullmatch(channel):
                raise ValueError(
                    f"{channel!r} is no channel id; copy the id, such as C0123ABCD, from the channel's details"
                )
        return audiences

    def build_triage_principal(self, channel: str = "") -> Principal:
        """Return the identity of a triage, limited to the channel's audience if it has one."""
        if audience := self.audiences.get(channel):
            return AudienceBoundPrincipal(
                self.principal,
                kind="service",
                surface=TRIAGE_SURFACE,
                audience_group=audience.group,
                channel=channel,
            )
        return Principal(self.principal, kind="service", surface=TRIAGE_SURFACE, channel=channel)

    def find_group_reader(self, channel: str) -> Principal | None:
        """Return the reader who stands for the channel's members, if its audience covers all posts."""
        audience = self.audiences.get(channel)
        return self.build_triage_principal(channel).audience if audience and audience.all_posts else None
