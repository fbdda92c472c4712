"""The `interlock revoke` command, which cancels a change."""

from __future__ import annotations

import click

from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_json_option,
    add_source_and_demo_options,
    add_token_file_option,
)


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock revoke chg-0123456789ab --reason 'it recovered by itself'\n"
    "  interlock revoke chg-0123456789ab --token-file token --reason 'stop the drain'"
)
@click.argument("change_id", metavar="ID")
@click.option("--reason", required=True, help="Your reason; it is written to the audit log.")
@add_token_file_option
@add_source_and_demo_options
@add_json_option
def revoke(
    change_id: str, reason: str, token_file: str | None, source: RuntimeOptions, as_json: bool
) -> None:
    """Cancel a change.

    The requester and anyone who may decide on the change can cancel it. Whoever joined it only leaves it.
    A running drain stops between two steps.
    """
    from interlock.surfaces.cli.approval_backends import select_approval_backend
    from interlock.surfaces.cli.changes import print_change
    from interlock.surfaces.cli.decisions import read_token_file

    with source.open_runtime() as runtime:
        change_json = select_approval_backend(runtime, read_token_file(token_file)).revoke_change(
            change_id, reason
        )
    print_change(change_json, as_json=as_json, is_demo=bool(source.demo_role))
