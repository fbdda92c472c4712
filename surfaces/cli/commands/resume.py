"""The `interlock resume` command, which ends a halt so that changes can be requested and executed again."""

from __future__ import annotations

import json

import click

from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_demo_role_option,
    add_json_option,
    add_source_and_demo_options,
    add_token_file_option,
)


@click.command(
    epilog="\b\nExample:\n  interlock resume --token-file token --reason 'it was a test; the alert rule is fixed'"
)
@click.option("--reason", required=True, help="Your reason; it is written to the audit log.")
@add_token_file_option
@add_source_and_demo_options
@add_demo_role_option
@add_json_option
def resume(reason: str, token_file: str | None, source: RuntimeOptions, as_json: bool) -> None:
    """Resume changes after a halt.

    Changes that the halt cancelled stay cancelled. This requires a fresh login by someone who may decide on changes.
    """
    from interlock.surfaces.cli.approval_backends import select_approval_backend
    from interlock.surfaces.cli.decisions import read_token_file

    with source.open_runtime() as runtime:
        select_approval_backend(runtime, read_token_file(token_file)).resume_changes(reason)
    click.echo(json.dumps({"halted": None}) if as_json else "resumed: changes may be asked for again")
