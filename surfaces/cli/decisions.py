"""Handles one decision at the terminal: it identifies the proposal, the approver and the reason.

Threat: the user approves something other than the proposal that they read, or a token leaks through the
process list. Mechanism: the user names the proposal by its digest, or confirms it after it is shown. A token
is read from a file or standard input, never from an argument.
"""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, NeedsDecision, PolicyDenied
from interlock.surfaces.cli.approval_backends import (
    Document,
    LocalApprovals,
    Verdict,
    select_approval_backend,
)
from interlock.surfaces.cli.changes import (
    EXIT_DONE,
    format_change_details,
    get_change_exit_code,
    load_change_document,
    print_change,
)
from interlock.surfaces.cli.demo import print_recovery_reports
from interlock.surfaces.cli.inputs import read_file_or_stdin

if TYPE_CHECKING:
    from interlock.surfaces.cli.options import RuntimeOptions

MAX_TOKEN_BYTES = 16_384
MIN_DIGEST_LENGTH = 12


def read_token_file(file: str | None) -> str:
    """Read the token from a file, or from standard input for `-`. Return '' if `file` is None.

    Raises BadInput if the token cannot be read.
    """
    if file is None:
        return ""
    return read_file_or_stdin(file, "the token", max_bytes=MAX_TOKEN_BYTES).strip()


def submit_approval_decision(
    verdict: Verdict,
    id: str,
    runtime_options: RuntimeOptions,
    token_file: str | None,
    digest: str | None,
    reason: str,
    *,
    as_json: bool,
) -> int:
    """Approve or deny a change, print it, and return the exit code.

    Raises BadInput if the reason is missing or the proposal is not identified, and PolicyDenied if `digest`
    does not match it. Raises NeedsDecision, which names the approval page, if there is no token and
    `approvals.solo` does not allow a local decision.
    """
    token = read_token_file(token_file)
    with runtime_options.open_runtime() as runtime:
        change = load_change_document(runtime, id)
        backend = select_approval_backend(runtime, token)
        if not token and not (isinstance(backend, LocalApprovals) and not backend.needs_token):
            print_change(change, as_json=as_json)
            raise _build_login_required_error(change, verdict)
        full_digest = _confirm_proposal_digest(
            change, digest, verdict, can_prompt=not (token_file or "").startswith("-")
        )
        if not reason.strip():
            raise BadInput(
                "say why: --reason '...'", hint="it is written to the audit log with your decision"
            )
        try:
            decided_change = backend.decide_change(id, full_digest, verdict, reason)
        except PolicyDenied as error:
            if runtime.demo and error.rule == "own-request":
                error.hint = "somebody else decides; in the demo, add --as approver"
            raise
        print_change(decided_change, as_json=as_json, is_demo=bool(runtime.demo))
        if runtime.demo and not as_json:
            print_recovery_reports(runtime, id)
    return (
        EXIT_DONE
        if verdict == "deny" and decided_change["state"] == "DENIED"
        else get_change_exit_code(decided_change)
    )


def _build_login_required_error(change: Document, verdict: Verdict) -> NeedsDecision:
    link = change["link"]
    hint = "sign in there with the identity provider; or --token-file FILE with a token from a fresh login"
    if link:
        return NeedsDecision(f"{verdict} it at {link}", hint=hint)
    return NeedsDecision("this takes a login", hint="set approvals.url, or use --token-file FILE")


def _confirm_proposal_digest(
    change: Document, digest_prefix: str | None, verdict: Verdict, *, can_prompt: bool
) -> str:
    """Return the full digest of the proposal that the user means to decide.

    The user gives its prefix, or confirms the proposal at the terminal after it is shown. Raises BadInput if
    there is no proposal, or no prefix and no way to prompt. Raises PolicyDenied if the prefix is too short or
    does not match.
    """
    full_digest = str(change["digest"])
    if not full_digest:
        raise BadInput(f"{change['id']} is {change['state']}: there is no proposal to {verdict}")
    if digest_prefix is None and can_prompt and sys.stdin.isatty():
        for line in format_change_details(change):
            click.echo(line, err=True)
        click.confirm(f"\n{verdict} {full_digest[:MIN_DIGEST_LENGTH]}?", abort=True, err=True)
        return full_digest
    if digest_prefix is None:
        raise BadInput(
            "say which proposal you mean",
            hint=f"--digest {full_digest[:MIN_DIGEST_LENGTH]}, once you have read it",
        )
    if len(digest_prefix) < MIN_DIGEST_LENGTH or not full_digest.startswith(digest_prefix.lower()):
        raise PolicyDenied(
            f"{digest_prefix} is not the digest of {change['id']} as it is now",
            rule="digest",
            hint=f"at least its first {MIN_DIGEST_LENGTH} characters: interlock show {change['id']}",
        )
    return full_digest
