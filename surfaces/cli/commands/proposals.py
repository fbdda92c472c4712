"""The `interlock proposals` command, which lists changes, by default the open ones."""

from __future__ import annotations

import json
from collections.abc import Sequence
from importlib import import_module
from typing import TYPE_CHECKING

import click

from interlock.approvals.gate.states import STATES, State
from interlock.surfaces.cli.command_groups import summarize_command
from interlock.surfaces.cli.night_review import review
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal

_COMMAND_BY_SUBCOMMAND = {
    "approve": "approve",
    "cancel": "revoke",
    "deny": "deny",
    "history": "history",
    "settle": "settle",
    "show": "show",
}


class ProposalCommands(click.Group):
    """A group whose subcommands are `review` and the top-level commands about one change."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the subcommands' names."""
        return sorted([*_COMMAND_BY_SUBCOMMAND, "review"])

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import and return a subcommand, or return None if there is no such subcommand."""
        if cmd_name == "review":
            review.short_help = summarize_command(review)
            return review
        name = _COMMAND_BY_SUBCOMMAND.get(cmd_name)
        if name is None:
            return None
        command: click.Command = getattr(import_module(f"{__package__}.{name}"), name)
        command.short_help = summarize_command(command)
        return command


@click.group(
    cls=ProposalCommands,
    invoke_without_command=True,
    epilog="\b\nExamples:\n"
    "  interlock proposals\n"
    "  interlock proposals show chg-0123456789ab\n"
    "  interlock proposals --state proposed --json | jq -r '.changes[].link'",
)
@click.option(
    "--state",
    "states",
    multiple=True,
    type=click.Choice(STATES, case_sensitive=False),
    help="Only changes in this state (repeatable; default: all open changes).",
)
@click.option(
    "--unreviewed", is_flag=True, help="List what was approved under the night rule and awaits a review."
)
@click.option("--limit", type=click.IntRange(1, 500), default=50, show_default=True)
@add_source_and_demo_options
@add_json_option
@click.pass_context
def proposals(
    context: click.Context,
    states: tuple[State, ...],
    unreviewed: bool,
    limit: int,
    source: RuntimeOptions,
    as_json: bool,
) -> None:
    """List, show, approve or cancel change requests.

    Without a subcommand, list the open changes that you may see, the newest first.
    A change that must still go back is open.
    """
    if context.invoked_subcommand:
        given_options = [
            name for name in ("config", "replay", "cluster_url", "demo_role") if getattr(source, name)
        ]
        if given_options or as_json:
            raise click.UsageError(f"Put the options after `{context.invoked_subcommand}`.")
        return
    if unreviewed and states:
        raise click.UsageError("Give --unreviewed or --state, not both.")
    from interlock.surfaces.change_json import build_change_document
    from interlock.surfaces.cli.changes import (
        format_change_summary_line,
        require_change_client,
        resolve_current_user,
    )

    with source.open_runtime() as runtime:
        change_client = require_change_client(runtime)
        principal = resolve_current_user(runtime).principal
        changes = _select_changes(change_client, principal, states, limit, unreviewed=unreviewed)
        rows = [
            build_change_document(change, change_client.build_approval_page_url(change)) for change in changes
        ]
        halt_reason = change_client.read_halt_reason()
    if as_json:
        click.echo(json.dumps({"changes": rows, "halted": halt_reason or None}))
        return
    if halt_reason:
        click.echo(f"changes are halted: {halt_reason}", err=True)
    for row in rows:
        click.echo(format_change_summary_line(row))
    if not rows and unreviewed:
        click.echo("no change awaits a review")
    elif not rows:
        state_description = f"in state {', '.join(states)}" if states else "waiting"
        click.echo(f"no changes {state_description}; ask for one: interlock request ACTION --reason '...'")


def _select_changes(
    client: ChangeClient, principal: Principal, states: Sequence[State], limit: int, *, unreviewed: bool
) -> Sequence[Change]:
    if unreviewed:
        return client.list_unreviewed_changes(principal)[:limit]
    if states:
        return client.list_visible_changes(principal, states=states, limit=limit)
    return client.list_open_changes(principal)[:limit]
