"""`interlock incidents`: shows the incidents that alerts opened, and their triage results."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import click

from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options

if TYPE_CHECKING:
    from interlock.agent.intake.alerts.alert import AlertStatus

INCIDENT_STATES: tuple[AlertStatus, ...] = ("firing", "resolved")


@click.group(
    invoke_without_command=True,
    epilog="\b\nExamples:\n"
    "  interlock incidents\n"
    "  interlock incidents --state firing --json | jq -r '.incidents[].brief'\n"
    "  interlock incidents show inc_1f0c9a52",
)
@click.option("--state", type=click.Choice(INCIDENT_STATES), help="Only incidents in this state.")
@click.option("--limit", type=click.IntRange(1, 500), default=20, show_default=True)
@add_source_and_demo_options
@add_json_option
@click.pass_context
def incidents(
    context: click.Context, state: AlertStatus | None, limit: int, source: RuntimeOptions, as_json: bool
) -> None:
    """List incidents: grouped and triaged alerts that `interlock serve` received by webhook."""
    if context.invoked_subcommand:
        return
    from interlock.agent.incidents.client import IncidentClient
    from interlock.surfaces.incidents import format_incident_list_row

    with source.open_runtime() as runtime:
        matching_incidents = IncidentClient(runtime).list(
            runtime.principal, states=[state] if state else (), limit=limit
        )
    if as_json:
        click.echo(json.dumps({"incidents": [incident.to_json() for incident in matching_incidents]}))
        return
    for incident in matching_incidents:
        click.echo(format_incident_list_row(incident))
    if not matching_incidents:
        click.echo("no incidents; `interlock manual guides/alerts` says how to point Alertmanager here")


@incidents.command(epilog="\b\nExample:\n  interlock incidents show inc_1f0c9a52")
@click.argument("id")
@add_source_and_demo_options
@add_json_option
def show(id: str, source: RuntimeOptions, as_json: bool) -> None:
    """Show one incident: the brief, its alerts and its timeline."""
    from interlock.agent.incidents.client import IncidentClient
    from interlock.surfaces.incidents import render_incident_details

    with source.open_runtime() as runtime:
        incident = IncidentClient(runtime).get(runtime.principal, id)
    click.echo(
        json.dumps(incident.to_detailed_json()) if as_json else "\n".join(render_incident_details(incident))
    )


@incidents.command(
    epilog="\b\nExample:\n  interlock incidents fixed inc_1f0c9a52 'rolled feature-store back to revision 1'"
)
@click.argument("id")
@click.argument("text")
@add_source_and_demo_options
def fixed(id: str, text: str, source: RuntimeOptions) -> None:
    """Record what was changed before an incident ended. The note is shown when a similar incident occurs."""
    from interlock.agent.incidents.client import IncidentClient

    with source.open_runtime() as runtime:
        IncidentClient(runtime).record_fix(runtime.principal, id, text)
    click.echo(f"noted on {id}")
