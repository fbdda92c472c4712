"""Lists what a team prepares between `init --team` and its script, and the secret that each step produces."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from shlex import quote
from urllib.parse import unquote, urlsplit

from interlock.core.formats.json_view import JsonView
from interlock.core.identity.entra import is_entra_issuer
from interlock.surfaces.cli.discovery.alerts import SNIPPET_NAME
from interlock.surfaces.cli.discovery.entra_steps import render_registration
from interlock.surfaces.cli.discovery.repositories import DiscoveredForge
from interlock.surfaces.cli.discovery.secret_references import iter_secret_keys
from interlock.surfaces.cli.discovery.team import (
    APPROVALS_CLIENT,
    CHAT_CLIENT,
    TEAM_SECRET,
    UPLOADED_TLS_SECRET,
    OidcClient,
    TeamOptions,
    needs_model_key,
)
from interlock.surfaces.cli.first_settings import InitChoices
from interlock.surfaces.slack.manifest import build_create_app_link

_OWNER_PASSWORD_KEY = "postgres-password"  # noqa: S105
_INIT_KEY_PATTERN = re.compile(
    r"postgres-password|(oidc|approvals)-client-secret|model-key|(loki|slack-app|slack-bot|.+-read|.+-write)-token"
)
_DATABASE_STEP = """\
Create the database with psql, and choose its password:
CREATE ROLE {owner} LOGIN CREATEROLE PASSWORD 'POSTGRES_PASSWORD';
GRANT {owner} TO CURRENT_USER;
CREATE DATABASE {database} OWNER {owner};
\\connect {database}
GRANT ALL ON SCHEMA public TO {owner} WITH GRANT OPTION;"""
_SIGN_IN_STEP = """\
Everybody signs in once at https://{host}.
Then one person asks for a rollback, there or in Slack, and an approver opens its link."""
_ALERTS_STEP = """\
Merge {snippet} into your Alertmanager configuration; its comments say how. Then send a test alert:
kubectl -n interlock exec interlock-chat-0 -- interlock doctor --test-alert"""
_READ_PERMISSIONS = {
    "github": "read access to Actions, Checks, Commit statuses, Contents and Pull requests",
    "gitlab": "the scopes read_api and read_repository",
    "gitea": "the scope read:repository",
}
_WRITE_PERMISSIONS = {
    "github": "write access to Contents and Pull requests",
    "gitlab": "the scope api and the role Developer",
    "gitea": "the scopes write:repository and write:issue",
}


@dataclass(frozen=True)
class TeamSecret:
    """A key of the team's Secret. `label` is what the script's prompt calls it. A generated one has no prompt."""

    key: str
    label: str
    is_generated: bool = False

    @property
    def variable(self) -> str:
        """The variable that may give the value. Shells often hold an administrator's POSTGRES_PASSWORD, which
        must not replace the generated password of the owner. A key that a person chose, such as github-token,
        gets the prefix for the same reason.
        """
        name = re.sub(r"[^A-Z0-9]", "_", self.key.upper())
        if self.is_generated or not _INIT_KEY_PATTERN.fullmatch(self.key):
            return f"OWN_{name}"
        return name


@dataclass(frozen=True)
class _Step:
    instruction: str
    secrets: Sequence[TeamSecret] = ()
    is_done: bool = False
    """A pilot that moves has done this step, and the script finds its secrets in the cluster."""


def render_remaining_steps(team: TeamOptions, choices: InitChoices, script_file: Path) -> str:
    """Render the steps with the numbers of the install page, where `init` is step 1."""
    instructions = [step.instruction for step in _iter_steps(team, choices) if not step.is_done]
    instructions.append(f"Read the values and the script, then run: bash {quote(str(script_file))}")
    if not team.is_leaving_pilot:
        instructions.append(_SIGN_IN_STEP.format(host=f"{CHAT_CLIENT.subdomain}.{team.domain}"))
        instructions.append(_ALERTS_STEP.format(snippet=script_file.with_name(SNIPPET_NAME)))
    return "\n".join(
        f"{number:2}. {textwrap.indent(instruction, '      ').lstrip()}"
        for number, instruction in enumerate(instructions, start=2)
    )


def list_team_secrets(team: TeamOptions, choices: InitChoices, values: JsonView) -> list[TeamSecret]:
    """List the secrets of this run's steps, and then all others that the merged values refer to."""
    secrets = [secret for step in _iter_steps(team, choices) for secret in step.secrets]
    if team.postgres_admin:
        secrets.append(TeamSecret(_OWNER_PASSWORD_KEY, "PostgreSQL password of the owner", is_generated=True))
    if needs_model_key(choices.model):
        secrets.append(TeamSecret("model-key", f"Key for {choices.model}"))
    secrets_by_key = {secret.key: secret for secret in secrets}
    for key in iter_secret_keys(values, TEAM_SECRET):
        secrets_by_key.setdefault(key, TeamSecret(key, f"Value of {key} in the Secret {TEAM_SECRET}"))
    return [*secrets_by_key.values()]


def _iter_steps(team: TeamOptions, choices: InitChoices) -> Iterator[_Step]:
    if team.postgres and not team.postgres_admin:
        yield _build_database_step(team.postgres)
    yield _build_address_step(team)
    yield replace(_build_client_step(team, CHAT_CLIENT), is_done=team.is_leaving_pilot)
    if not team.pilot_namespaces:
        yield _build_client_step(team, APPROVALS_CLIENT)
    if team.loki_url:
        yield _Step(
            f"Create a token or password that reads {team.loki_url}.",
            [TeamSecret("loki-token", "Loki's token or password")],
        )
    if team.has_slack:
        yield _build_slack_step(team)
    opens_pull_requests = not (team.pilot_namespaces or team.is_leaving_pilot)
    writable_forges = choices.sources.forges if opens_pull_requests else ()
    yield from _iter_token_steps(team.list_read_forges(choices.sources.forges), writable_forges)


def _build_address_step(team: TeamOptions) -> _Step:
    clients = [CHAT_CLIENT] if team.pilot_namespaces else [CHAT_CLIENT, APPROVALS_CLIENT]
    hosts = " and ".join(f"{client.subdomain}.{team.domain}" for client in clients)
    if team.cluster_issuer:
        certificate = "cert-manager makes the certificate."
    elif team.certificate_secret == UPLOADED_TLS_SECRET:
        certificate = "Save the certificate here, as tls.crt and tls.key."
    else:
        certificate = f"The Secret interlock/{team.tls_secret} must hold the certificate."
    return _Step(f"In DNS, point {hosts} at your ingress controller. {certificate}")


def _build_client_step(team: TeamOptions, client: OidcClient) -> _Step:
    host = f"{client.subdomain}.{team.domain}"
    secret = TeamSecret(client.secret_key, f"Secret of the OIDC client {client.name}")
    if is_entra_issuer(team.issuer):
        commands = render_registration(host, id_variable=client.id_variable, secret_variable=secret.variable)
        return _Step(commands, [secret])
    return _Step(
        f"At {team.issuer}, register the confidential client {client.name}, with `groups` in the ID token.\n"
        f"Redirect address: https://{host}/login/callback",
        [secret],
    )


def _build_database_step(url: str) -> _Step:
    parts = urlsplit(url)
    owner = unquote(parts.username or "")
    database = unquote(parts.path.removeprefix("/")) or owner
    return _Step(
        _DATABASE_STEP.format(owner=_quote_identifier(owner), database=_quote_identifier(database)),
        [TeamSecret(_OWNER_PASSWORD_KEY, f"PostgreSQL password of {owner}")],
    )


def _quote_identifier(name: str) -> str:
    escaped_name = name.replace('"', '""')
    return f'"{escaped_name}"'


def _build_slack_step(team: TeamOptions) -> _Step:
    lines = [
        "Create the Slack app with the link below.",
        "Under Basic Information, generate an app-level token with the scope connections:write.",
        "Under Install App, install it and copy its bot token.",
    ]
    if team.alert_channel:
        lines.append(f"In the channel {team.alert_channel}, write: /invite @interlock")
    if team.alert_audience:
        readers = (
            "Whoever can open it" if team.is_alert_channel_public else "While it is private, every member"
        )
        posts = "findings, answers and cards" if team.shows_all_posts else "findings"
        lines.append(f"{readers} sees the {posts} that {team.alert_audience} may read.")
    secrets = [
        TeamSecret("slack-app-token", "Slack app-level token, xapp-..."),
        TeamSecret("slack-bot-token", "Slack bot token, xoxb-..."),
    ]
    return _Step("\n".join([*lines, build_create_app_link()]), secrets, is_done=team.is_leaving_pilot)


def _iter_token_steps(
    read_forges: Sequence[DiscoveredForge], writable_forges: Sequence[DiscoveredForge]
) -> Iterator[_Step]:
    for forge in read_forges:
        permissions = _READ_PERMISSIONS.get(forge.kind, "read access")
        yield _Step(
            f"At {forge.origin}, create a token with {permissions}.",
            [TeamSecret(forge.name_token_key("read"), f"Token that reads {forge.origin}")],
        )
    for forge in writable_forges:
        if forge.is_encrypted:
            yield _Step(
                f"At {forge.origin}, create a second token with {_WRITE_PERMISSIONS[forge.kind]}.",
                [
                    TeamSecret(
                        forge.name_token_key("write"), f"Token that opens pull requests at {forge.origin}"
                    )
                ],
            )
