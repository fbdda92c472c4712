"""The `interlock postmortem` command, which writes an incident's postmortem from stored records."""

from __future__ import annotations

import json

import click

from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options


@click.command(epilog="\b\nExample:\n  interlock postmortem inc_1f0c9a52 > postmortem.md")
@click.argument("id")
@add_source_and_demo_options
@add_json_option
def postmortem(id: str, source: RuntimeOptions, as_json: bool) -> None:
    """Write an incident's postmortem from stored data: impact, timeline, cause, who did what, and links.

    The output is Markdown. No cluster or language model is queried.
    """
    from interlock.agent.incidents.client import IncidentClient
    from interlock.surfaces.postmortem import render_postmortem_markdown
    from interlock.surfaces.serve_settings import ServeSettings

    with source.open_runtime() as runtime:
        report = IncidentClient(runtime).build_postmortem(runtime.principal, id)
        link_hosts = runtime.settings.get_section(ServeSettings).link_hosts
    click.echo(
        json.dumps(report.to_json()) if as_json else render_postmortem_markdown(report, link_hosts),
        nl=as_json,
    )
