"""Settings for the Slack connection and for each channel."""

from __future__ import annotations

from pydantic import Field, SecretStr

from interlock.core.strict_model import StrictModel

SLACK_API_URL = "https://slack.com/api/"


class ChannelSettings(StrictModel):
    """Defaults for the questions in a channel, and the people who may ask there. `NAME` is the channel's id."""

    cluster: str = Field(
        default="",
        description="The cluster for the questions and posted alerts in this channel. A question can name "
        "another, which then holds for its thread.",
    )
    namespace: str = Field(
        default="",
        description="The namespace for a new question in this channel that names none. It does not restrict "
        "what can be read.",
    )
    sources: tuple[str, ...] = Field(
        default=(),
        description="Patterns for the paths or Git URLs of the knowledge sources to search. If it is empty, "
        "all sources are searched.",
    )
    may_ask: tuple[str, ...] = Field(
        default=(),
        description="The main ids, as in `identity.people`, of the people who may ask here; groups are not "
        "accepted. If it is empty, everybody whom the policy allows may ask.",
    )
    triage_apps: tuple[str, ...] = Field(
        default=(),
        description="The apps whose posts in this channel are triaged as alerts: bot ids, app ids, names, or "
        "`*` for all. If it is empty, no posts are triaged.",
    )
    follow_merges: tuple[str, ...] = Field(
        default=(),
        description="Repositories of `platforms.sources` whose merges are followed into this channel's cluster, "
        "as `alerts.principal`. The channel hears of a merge only if its workloads got worse.",
    )


class RotationSettings(StrictModel):
    """Settings for an app with token rotation, whose bot token lasts 12 hours.

    New tokens are stored in the database, so all processes with these settings must share one database.
    """

    client_id: str = Field(
        min_length=1, description="The client ID from the Basic Information page of the Slack app."
    )
    client_secret: SecretStr = Field(
        description="The client secret from the same page, with which Interlock renews the bot token."
    )
    refresh_token: SecretStr = Field(
        description="The refresh token (`xoxe-`) that Slack issued together with `bot_token`."
    )


class SlackSettings(StrictModel):
    """The connection to Slack. It needs `bot_token`, and also `app_token` or `signing_secret`."""

    bot_token: SecretStr | None = Field(
        default=None, description="The app's Bot User OAuth Token (`xoxb-`). Setting it turns Slack on."
    )
    app_token: SecretStr | None = Field(
        default=None,
        description="The app-level token (`xapp-`). With it, events arrive through Socket Mode, which needs "
        "no public address.",
    )
    signing_secret: SecretStr | None = Field(
        default=None,
        description="The secret that verifies the events that Slack sends to `/slack/events` of `interlock "
        "serve`. Socket Mode does not need it.",
    )
    rotation: RotationSettings | None = None
    api_url: str = Field(
        default=SLACK_API_URL,
        description="The base URL of Slack's Web API. Change it only if you reach Slack at another address.",
    )
    workspaces: tuple[str, ...] = Field(
        default=(),
        description="The ids of your other workspaces, or of your Enterprise organization, whose members may "
        "also ask. The app's own workspace is always accepted.",
    )
    channels: dict[str, ChannelSettings] = Field(default_factory=dict)
    hear_replies: bool = Field(
        default=False,
        description="Let the language model hear replies without a mention, in the threads in which "
        "Interlock has answered or posted an alert. It answers or stays silent. Links to other threads are read too.",
    )
    questions_at_once: int = Field(
        8,
        ge=1,
        le=256,
        description="How many Slack questions one process answers at the same time. Up to "
        "`agent.questions_waiting` more wait for a model.",
    )
    watches_per_person: int = Field(
        10,
        ge=0,
        le=1000,
        description="The most watches and scheduled checks that one person may have. With 0, nobody can "
        "start one.",
    )
    merge_watch_seconds: int = Field(
        600,
        ge=60,
        le=3600,
        description="How long the workloads of a followed merge are watched after its deployment.",
    )
    approvers_asked: int = Field(
        10,
        ge=0,
        le=100,
        description="How many of the people who may approve a change get a direct message about it.",
    )

    def get_triage_apps_by_channel(self) -> dict[str, tuple[str, ...]]:
        """Return the apps whose posts are triaged, keyed by channel id."""
        return {
            channel_id: channel.triage_apps
            for channel_id, channel in self.channels.items()
            if channel.triage_apps
        }
