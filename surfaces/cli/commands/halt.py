"""`interlock halt`: stops all changes immediately."""

from __future__ import annotations

import json

import click

from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_json_option,
    add_source_and_demo_options,
    add_token_file_option,
)


@click.command(epilog="\b\nExample:\n  interlock halt --reason 'unexpected change requests'")
@click.option(
    "--reason", required=True, help="Reason for the halt; it is shown to everyone who requests a change."
)
@add_token_file_option
@add_source_and_demo_options
@add_json_option
def halt(reason: str, token_file: str | None, source: RuntimeOptions, as_json: bool) -> None:
    """Halt all changes until `interlock resume`.

    Nothing is executed, open changes are cancelled, and no hosted model is called.
    """
    from interlock.surfaces.cli.approval_backends import select_approval_backend
    from interlock.surfaces.cli.changes import require_approvals, resolve_current_user
    from interlock.surfaces.cli.decisions import read_token_file

    with source.open_runtime() as runtime:
        if token_file:
            select_approval_backend(runtime, read_token_file(token_file)).halt_all_changes(reason)
        else:  # a halt must not wait for another service, so anyone with database access may halt
            approvals = require_approvals(runtime)
            (approvals.workflow or approvals.change_client).halt_all_changes(
                resolve_current_user(runtime).principal, reason
            )
    resume_command = "interlock resume --demo" if source.demo_role else "interlock resume"
    click.echo(
        json.dumps({"halted": reason})
        if as_json
        else f"halted: open changes are void, nothing is executed; `{resume_command}` ends it"
    )
