"""`interlock deny`: denies one proposal, which ends it."""

from __future__ import annotations

import click

from interlock.surfaces.cli.options import RuntimeOptions, add_decision_options


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock deny chg-0123456789ab\n"
    "  interlock deny chg-0123456789ab --token-file - --digest 3fa9c1d20b7e --reason 'wrong revision' < token"
)
@click.argument("change_id", metavar="ID")
@add_decision_options
def deny(
    change_id: str,
    token_file: str | None,
    digest: str | None,
    reason: str,
    source: RuntimeOptions,
    as_json: bool,
) -> int:
    """Deny a proposal. One denial ends it, regardless of the number of approvals."""
    from interlock.surfaces.cli.decisions import submit_approval_decision

    return submit_approval_decision("deny", change_id, source, token_file, digest, reason, as_json=as_json)
