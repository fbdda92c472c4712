"""Asks a team where alerts go and which merges are followed, and provides the snippet for its Alertmanager."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import click

from interlock.agent.incidents.settings import CHANNEL_ID_PATTERN
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.core.text.wording import join_first_names
from interlock.surfaces.cli.discovery.repositories import MAX_REPOSITORIES, DiscoveredForge
from interlock.surfaces.cli.discovery.team import TeamOptions

SNIPPET_NAME = "interlock-alertmanager.yaml"
_NO_AUDIENCE = "none"


def read_alertmanager_snippet() -> str:
    return read_text_file(Path(__file__).with_name("alertmanager.yaml"), "Alertmanager snippet")


def choose_alerts(team: TeamOptions, forges: Sequence[DiscoveredForge], *, may_ask: bool) -> TeamOptions:
    """Ask for what the options leave open. Raises BadInput for a followed repository that is not deployed here."""
    repositories = [name for forge in forges for name in forge.repositories[:MAX_REPOSITORIES]]
    if unknown_names := [name for name in team.followed_repositories if name not in repositories]:
        raise BadInput(
            f"--follow-merges names {unknown_names[0]}, which neither Argo CD nor Flux deploys here",
            hint=f"name one of {', '.join(repositories)}"
            if repositories
            else "for your own Git host, add --forge",
        )
    if not (may_ask and team.has_slack):
        return team
    if not team.alert_channel:
        question = "ID of the Slack channel for alerts, such as C0123ABCD (Enter: none)"
        channel = click.prompt(question, default="", show_default=False, value_proc=_parse_channel_id)
        team = replace(team, alert_channel=channel)
    if team.alert_channel and not team.alert_audience:
        team = _ask_for_audience(team)
    if team.alert_channel and repositories and not team.followed_repositories:
        question = f"Tell that channel when a merge in {join_first_names(repositories, 5)} does harm? It needs a Git token"
        if click.confirm(question, default=not team.pilot_namespaces):
            team = replace(team, followed_repositories=tuple(repositories))
    return team


def _parse_channel_id(answer: str) -> str:
    channel = answer.strip()
    if channel and not CHANNEL_ID_PATTERN.fullmatch(channel):
        raise click.BadParameter(
            "give the ID, not the name: Slack shows it at the end of the channel's details"
        )
    return channel


def _ask_for_audience(team: TeamOptions) -> TeamOptions:
    """The audience widens who sees findings, so the question has no default."""
    click.echo(
        "Every member of that channel sees the findings, answers and cards that its audience may read. "
        "With none, one member who has not signed in hides them all."
    )
    groups = [*dict.fromkeys([*team.askers, *team.approvers]), _NO_AUDIENCE]
    audience = click.prompt("Audience", type=click.Choice(groups))
    if audience == _NO_AUDIENCE:
        return team
    is_public = click.confirm("Show them even if the channel is public?", default=False)
    return replace(team, alert_audience=audience, is_alert_channel_public=is_public)
