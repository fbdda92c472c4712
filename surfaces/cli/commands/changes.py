"""`interlock changes`: lists recent changes without using a model."""

from __future__ import annotations

import math

import click

from interlock.surfaces.cli.duration import DurationInMinutes
from interlock.surfaces.cli.options import RuntimeOptions, add_data_source_options, add_json_option
from interlock.surfaces.cli.reports import print_report


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock changes --since 2h checkout\n"
    "  interlock changes --since 1d -n payments\n"
    "  interlock changes --since 7d orders-db      (a cloud resource, with CloudTrail connected)"
)
@click.argument("name", default="")
@click.option("-n", "--namespace", default="", help="Only this namespace.")
@click.option(
    "--since",
    type=DurationInMinutes(),
    default="2h",
    show_default=True,
    help="How far back: 30m, 2h, 7d; at most 30d.",
)
@add_data_source_options
@add_json_option
def changes(name: str, namespace: str, since: float, source: RuntimeOptions, as_json: bool) -> None:
    """List what changed, newest first.

    With the NAME of a workload, list the changes to it and to its dependencies, ranked by how close they are
    to its first symptom. Each entry shows the commit, pull request, sync and CI run, or the change that was
    approved in Interlock. Moved model aliases, failed syncs and failed runs are listed too.
    """
    minutes = math.ceil(since)
    with source.open_runtime() as runtime:
        evidence = runtime.call_tool(
            "recent_changes", {"name": name, "namespace": namespace, "minutes": minutes}
        )
    print_report(evidence, as_json=as_json)
