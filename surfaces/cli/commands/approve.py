"""`interlock approve`: approves one proposal, on its web page or with a token from the identity provider."""

from __future__ import annotations

import click

from interlock.surfaces.cli.options import RuntimeOptions, add_decision_options


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock approve chg-0123456789ab\n"
    "  interlock approve chg-0123456789ab --token-file token --digest 3fa9c1d20b7e --reason 'as discussed'\n"
    "\nWithout a token it prints the page to decide on. The token is an OIDC ID token from a fresh login, and never an\n"
    "argument. Exit codes: 0 carried out, 3 refused, 5 another decision is needed."
)
@click.argument("change_id", metavar="ID")
@add_decision_options
def approve(
    change_id: str,
    token_file: str | None,
    digest: str | None,
    reason: str,
    source: RuntimeOptions,
    as_json: bool,
) -> int:
    """Approve a proposal. It is executed once it has all required approvals."""
    from interlock.surfaces.cli.decisions import submit_approval_decision

    return submit_approval_decision("approve", change_id, source, token_file, digest, reason, as_json=as_json)
