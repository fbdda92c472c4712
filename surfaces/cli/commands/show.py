"""The `interlock show` command, which prints one change with its card (the preview that approvers read)."""

from __future__ import annotations

import click

from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_json_option,
    add_source_and_demo_options,
    add_token_file_option,
)


@click.command(
    epilog="\b\nExamples:\n  interlock show chg-0123456789ab\n  interlock show chg-0123456789ab --json"
)
@click.argument("change_id", metavar="ID")
@add_source_and_demo_options
@add_token_file_option
@add_json_option
def show(change_id: str, source: RuntimeOptions, token_file: str | None, as_json: bool) -> None:
    """Show a change: exactly what it would do, who requested it, who decided, and the outcome."""
    from interlock.surfaces.cli.approval_backends import resolve_person
    from interlock.surfaces.cli.changes import load_change_document, print_change, print_new_advice
    from interlock.surfaces.cli.decisions import read_token_file

    token = read_token_file(token_file)
    with source.open_runtime() as runtime:
        change_json = load_change_document(runtime, change_id, resolve_person(runtime, token).principal)
        print_change(change_json, as_json=as_json, is_demo=bool(source.demo_role))
        if not as_json:
            print_new_advice(runtime, change_id)
