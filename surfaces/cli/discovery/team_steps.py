"""Lists what a team prepares between `init --team` and its script, and the secret that each step produces."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from shlex import quote
from urllib.parse import unquote, urlsplit

from interlock.core.identity.entra import is_entra_issuer
from interlock.surfaces.cli.discovery.entra_steps import render_registration
from interlock.surfaces.cli.discovery.repositories import DiscoveredForge
from interlock.surfaces.cli.discovery.team import OIDC_CLIENTS, OidcClient, TeamOptions, needs_model_key
from interlock.surfaces.cli.first_settings import InitChoices
from interlock.surfaces.slack.manifest import build_create_app_link

_OWNER_PASSWORD_KEY = "postgres-password"  # noqa: S105
_DATABASE_STEP = """\
Create the database with psql, and choose its password:
CREATE ROLE {owner} LOGIN CREATEROLE PASSWORD 'POSTGRES_PASSWORD';
GRANT {owner} TO CURRENT_USER;
CREATE DATABASE {database} OWNER {owner};
\\connect {database}
GRANT ALL ON SCHEMA public TO {owner} WITH GRANT OPTION;"""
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
        must not replace the generated password of the owner.
        """
        name = self.key.upper().replace("-", "_")
        return f"OWN_{name}" if self.is_generated else name


@dataclass(frozen=True)
class _Step:
    instruction: str
    secret: TeamSecret | None = None


def render_remaining_steps(team: TeamOptions, choices: InitChoices, script_file: Path) -> str:
    """Render the steps with the numbers of the install page, where `init` is step 1."""
    instructions = [step.instruction for step in _iter_steps(team, choices)]
    instructions.append(f"Read both files, then run: bash {quote(str(script_file))}")
    return "\n".join(
        f"{number:2}. {textwrap.indent(instruction, '      ').lstrip()}"
        for number, instruction in enumerate(instructions, start=2)
    )


def list_team_secrets(team: TeamOptions, choices: InitChoices) -> list[TeamSecret]:
    """List the secrets that the values refer to."""
    secrets = [step.secret for step in _iter_steps(team, choices) if step.secret]
    if team.postgres_admin:
        secrets.append(TeamSecret(_OWNER_PASSWORD_KEY, "PostgreSQL password of the owner", is_generated=True))
    if needs_model_key(choices.model):
        secrets.append(TeamSecret("model-key", f"Key for {choices.model}"))
    return secrets


def _iter_steps(team: TeamOptions, choices: InitChoices) -> Iterator[_Step]:
    if not team.postgres_admin:
        yield _build_database_step(team.postgres)
    yield _Step(f"Point the DNS record *.{team.domain} at your ingress controller.")
    yield _Step(f"Save a certificate for *.{team.domain} here, as tls.crt and tls.key.")
    for client in OIDC_CLIENTS:
        yield _build_client_step(team, client)
    if team.loki_url:
        yield _Step(
            f"Create a token or password that reads {team.loki_url}.",
            TeamSecret("loki-token", "Loki's token or password"),
        )
    if team.has_slack:
        yield from _iter_slack_steps()
    yield from _iter_token_steps(team.list_read_forges(choices.sources.forges), choices.sources.forges)


def _build_client_step(team: TeamOptions, client: OidcClient) -> _Step:
    host = f"{client.subdomain}.{team.domain}"
    secret = TeamSecret(client.secret_key, f"Secret of the OIDC client {client.name}")
    if is_entra_issuer(team.issuer):
        commands = render_registration(host, id_variable=client.id_variable, secret_variable=secret.variable)
        return _Step(commands, secret)
    return _Step(
        f"At {team.issuer}, register the confidential client {client.name}, with `groups` in the ID token.\n"
        f"Redirect address: https://{host}/login/callback",
        secret,
    )


def _build_database_step(url: str) -> _Step:
    parts = urlsplit(url)
    owner = unquote(parts.username or "")
    database = unquote(parts.path.removeprefix("/")) or owner
    return _Step(
        _DATABASE_STEP.format(owner=_quote_identifier(owner), database=_quote_identifier(database)),
        TeamSecret(_OWNER_PASSWORD_KEY, f"PostgreSQL password of {owner}"),
    )


def _quote_identifier(name: str) -> str:
    escaped_name = name.replace('"', '""')
    return f'"{escaped_name}"'


def _iter_slack_steps() -> Iterator[_Step]:
    yield _Step(f"Create the Slack app with this link:\n{build_create_app_link()}")
    yield _Step(
        "Under Basic Information, generate an app-level token with the scope connections:write.",
        TeamSecret("slack-app-token", "Slack app-level token, xapp-..."),
    )
    yield _Step(
        "Under Install App, install it and copy its bot token.",
        TeamSecret("slack-bot-token", "Slack bot token, xoxb-..."),
    )


def _iter_token_steps(
    read_forges: Sequence[DiscoveredForge], deployed_forges: Sequence[DiscoveredForge]
) -> Iterator[_Step]:
    for forge in read_forges:
        permissions = _READ_PERMISSIONS.get(forge.kind, "read access")
        yield _Step(
            f"At {forge.origin}, create a token with {permissions}.",
            TeamSecret(forge.name_token_key("read"), f"Token that reads {forge.origin}"),
        )
    for forge in deployed_forges:
        if forge.is_encrypted:
            yield _Step(
                f"At {forge.origin}, create a second token with {_WRITE_PERMISSIONS[forge.kind]}.",
                TeamSecret(
                    forge.name_token_key("write"), f"Token that opens pull requests at {forge.origin}"
                ),
            )
