"""`interlock history`: shows the steps of one change, or the outcomes of the most recent changes."""

from __future__ import annotations

import json

import click

from interlock.approvals.gate.states import OPEN_STATES, STATES
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options


@click.command(
    epilog="\b\nExamples:\n  interlock history\n  interlock history chg-0123456789ab\n  interlock history --json"
)
@click.argument("change_id", metavar="[ID]", required=False)
@click.option("--limit", type=click.IntRange(1, 500), default=50, show_default=True)
@add_source_and_demo_options
@add_json_option
def history(change_id: str | None, limit: int, source: RuntimeOptions, as_json: bool) -> None:
    """Show every step of one change, or list the most recently finished changes.

    The audit log has more detail: see `interlock audit`.
    """
    if change_id is None:
        _print_finished_changes(source, limit, as_json=as_json)
        return
    from interlock.surfaces.cli.changes import require_change_client, resolve_current_user

    with source.open_runtime() as runtime:
        events = require_change_client(runtime).get_change_history(
            resolve_current_user(runtime).principal, change_id
        )
    if as_json:
        click.echo(json.dumps({"history": [*events]}))
        return
    for event in events:
        note = f": {event['note']}" if event["note"] else ""
        line = f"{str(event['at'])[:19]}Z  {event['event']:<8} {event['state']:<15} by {event['principal']}{note}"
        click.echo(escape_invisible_chars(line, multiline=False))


def _print_finished_changes(runtime_options: RuntimeOptions, limit: int, *, as_json: bool) -> None:
    from interlock.surfaces.change_json import build_change_document
    from interlock.surfaces.cli.changes import (
        format_change_summary_line,
        require_change_client,
        resolve_current_user,
    )

    states = [state for state in STATES if state not in OPEN_STATES and state != "CLAIMED"]
    with runtime_options.open_runtime() as runtime:
        change_client = require_change_client(runtime)
        changes = change_client.list_visible_changes(
            resolve_current_user(runtime).principal, states=states, limit=limit
        )
        rows = [
            build_change_document(change, change_client.build_approval_page_url(change)) for change in changes
        ]
    if as_json:
        click.echo(json.dumps({"changes": rows}))
        return
    for row in rows:
        click.echo(format_change_summary_line(row))
    if not rows:
        click.echo("no change has ended yet; open ones: interlock proposals")
