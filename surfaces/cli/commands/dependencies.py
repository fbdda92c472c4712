"""`interlock dependencies`: shows the dependency map of a workload without using a model."""

from __future__ import annotations

import math

import click

from interlock.surfaces.cli.duration import DurationInMinutes
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options
from interlock.surfaces.cli.reports import print_report
from interlock.surfaces.cli.workload_names import suggest_names_if_not_found


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock dependencies checkout\n"
    "  interlock dependencies -n payments --since 3h\n"
    "  interlock dependencies checkout --at 2026-03-02T10:00:00Z"
)
@click.argument("name", default="")
@click.option("-n", "--namespace", default="", help="Its namespace; without NAME, all workloads there.")
@click.option(
    "--at", default="", metavar="TIME", help="When the symptom began; what happened is ranked by it."
)
@click.option(
    "--since",
    type=DurationInMinutes(),
    default="1h",
    show_default=True,
    help="How far back from --at or from now: 30m, 2h; at most 7d.",
)
@add_source_and_demo_options
@add_json_option
def dependencies(
    name: str, namespace: str, at: str, since: float, source: RuntimeOptions, as_json: bool
) -> None:
    """Show what a workload calls and who else uses that.

    Each edge has its evidence. The rollouts, scalings, Jobs, edits and restarts of these workloads follow.
    """
    if not name and not namespace:
        raise click.UsageError("name a workload, or a namespace with -n")
    with source.open_runtime() as runtime, suggest_names_if_not_found(runtime, [name, namespace]):
        evidence = runtime.call_tool(
            "dependencies", {"name": name, "namespace": namespace, "at": at, "minutes": math.ceil(since)}
        )
    print_report(evidence, as_json=as_json)
