"""The `interlock token` commands, which manage the tokens of services that call the HTTP API."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.identity import local_principal
from interlock.surfaces.cli.options import add_config_option, add_json_option

if TYPE_CHECKING:
    from interlock.core.audit import AuditLog
    from interlock.core.identity.tokens import Tokens

SCOPES = ("read", "metrics", "request", "alerts", "plans")


@click.group()
def token() -> None:
    """Create, list and revoke service tokens. A token is shown once, and only its hash is stored."""


@token.command(epilog="\b\nExample:\n  interlock token create svc:grafana --scope metrics --days 90")
@click.argument("principal")
@click.option(
    "--scope", "scopes", multiple=True, type=click.Choice(SCOPES), default=("read",), show_default=True
)
@click.option("--days", type=click.IntRange(1, 366), default=90, show_default=True)
@click.option("--person", is_flag=True, help="The principal is a person, not a service.")
@add_config_option
def create(principal: str, scopes: tuple[str, ...], days: int, person: bool, config: Path | None) -> None:
    """Create a token and print it."""
    with _open_tokens_and_audit_log(config) as (tokens, audit_log):
        creator_id = local_principal().id
        token_text, record = tokens.create(
            principal, scopes=scopes, lifetime=timedelta(days=days), kind="person" if person else "service"
        )
        audit_log.append(
            "token.created",
            {"by": creator_id, "principal": principal, "token": record.id, "scopes": list(scopes)},
        )
    click.echo(token_text)
    click.echo(
        f"token {record.id} of {principal}, until {record.expires_at:%Y-%m-%d}; it is not shown again",
        err=True,
    )


@token.command("list", epilog="\b\nExample:\n  interlock token list --json")
@add_config_option
@add_json_option
def list_(config: Path | None, as_json: bool) -> None:
    """List the tokens, without their secrets."""
    with _open_tokens_and_audit_log(config) as (tokens, _):
        token_records = tokens.list_all()
    if as_json:
        rows = [
            {
                "id": record.id,
                "principal": record.principal,
                "scopes": list(record.scopes),
                "expires_at": record.expires_at.isoformat(),
                "revoked": record.revoked,
            }
            for record in token_records
        ]
        click.echo(json.dumps(rows))
        return
    for record in token_records:
        state = "revoked" if record.revoked else f"until {record.expires_at:%Y-%m-%d}"
        click.echo(f"{record.id} {record.principal} {','.join(record.scopes)} {state}")
    if not token_records:
        click.echo("no tokens yet: interlock token create svc:NAME")


@token.command(epilog="\b\nExample:\n  interlock token revoke 0123456789ab")
@click.argument("token_id")
@add_config_option
def revoke(token_id: str, config: Path | None) -> None:
    """Revoke a token immediately."""
    with _open_tokens_and_audit_log(config) as (tokens, audit_log):
        tokens.revoke(token_id)
        audit_log.append("token.revoked", {"by": local_principal().id, "token": token_id})
    click.echo(f"token {token_id} is revoked")


@contextmanager
def _open_tokens_and_audit_log(config: Path | None) -> Iterator[tuple[Tokens, AuditLog]]:
    from interlock.core.clock import SystemClock
    from interlock.core.identity.tokens import Tokens
    from interlock.surfaces.cli.audit_session import open_audit_session

    with open_audit_session(config) as session:
        yield Tokens(session.store, SystemClock()), session.log
