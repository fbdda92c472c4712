"""The `interlock owner` command, which finds the code that defines a live object. It uses no language model."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options
from interlock.surfaces.cli.workload_names import print_name_suggestions

if TYPE_CHECKING:
    from interlock.core.evidence.model import Evidence


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock owner deployment/payments-api -n payments\n"
    "  interlock owner cm/app-config -n payments --knowledge ./infrastructure --json"
)
@click.argument("target", metavar="KIND/NAME")
@click.option(
    "-n",
    "--namespace",
    default="",
    help="The object's namespace (default: the namespace that has an object of this name).",
)
@add_source_and_demo_options
@add_json_option
def owner(
    target: str,
    namespace: str,
    source: RuntimeOptions,
    as_json: bool,
) -> None:
    """Show the code that manages a live object, with file, lines and the reasons for the match."""
    kind, slash, name = target.partition("/")
    if not slash or not kind or not name:
        raise BadInput(
            f"{target!r} is not KIND/NAME", hint="interlock owner deployment/payments-api -n payments"
        )
    from interlock.core.evidence.model import FileLocator

    with source.open_runtime() as runtime:
        evidence = runtime.call_tool("iac_owner", {"kind": kind, "name": name, "namespace": namespace})
        if not any(isinstance(locator, FileLocator) for locator in evidence.locators):
            print_name_suggestions(runtime, [name, namespace])
    if as_json:
        click.echo(json.dumps(_build_owner_json(evidence)))
        return
    for line in evidence.text.splitlines():
        click.echo(line)
    for limit in evidence.limits:
        click.echo(f"limit: {limit}", err=True)


def _build_owner_json(evidence: Evidence) -> dict[str, object]:
    data = evidence.data if isinstance(evidence.data, dict) else {}
    return {
        "object": evidence.subject,
        "statements": data.get("statements", []),
        "locators": [locator.model_dump(mode="json") for locator in evidence.locators],
        "limits": list(evidence.limits),
    }
