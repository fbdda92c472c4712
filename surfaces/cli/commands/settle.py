"""The `interlock settle` command, which closes an unknown outcome or a missed return."""

from __future__ import annotations

import click

from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_demo_role_option,
    add_json_option,
    add_source_and_demo_options,
    add_token_file_option,
)


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock settle chg-0123456789ab --applied --token-file token --reason 'the template is the new one'\n"
    "  interlock settle chg-0123456789ab --not-applied --token-file token --reason 'revision is unchanged'"
)
@click.argument("change_id", metavar="ID")
@click.option(
    "--applied/--not-applied", required=True, help="Whether you found the change in effect on the object."
)
@click.option("--reason", required=True, help="What you saw; it is written to the audit log.")
@add_token_file_option
@add_source_and_demo_options
@add_demo_role_option
@add_json_option
def settle(
    change_id: str, applied: bool, reason: str, token_file: str | None, source: RuntimeOptions, as_json: bool
) -> None:
    """Close a change whose outcome is unknown, or that did not go back. Nothing is run."""
    from interlock.surfaces.cli.approval_backends import select_approval_backend
    from interlock.surfaces.cli.changes import print_change
    from interlock.surfaces.cli.decisions import read_token_file

    with source.open_runtime() as runtime:
        change_json = select_approval_backend(runtime, read_token_file(token_file)).record_change_outcome(
            change_id, reason, applied=applied
        )
    print_change(change_json, as_json=as_json, is_demo=bool(source.demo_role))
