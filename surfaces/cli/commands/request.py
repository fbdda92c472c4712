"""The `interlock request` command, which requests a change.

The change is previewed and then waits for approvers. The request itself changes nothing.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, Unreachable
from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_json_option,
    add_source_and_demo_options,
    add_token_file_option,
)

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal
    from interlock.surfaces.cli.changes import ChangeDocument

_POLL_SECONDS = 1.0


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock request rollout-undo --arg cluster=prod --arg namespace=shop --arg kind=Deployment \\\n"
    "    --arg name=checkout --arg revision=41 --reason 'revision 42 crashes since 10:40'\n"
    "  interlock request scale --arg namespace=shop --arg kind=Deployment --arg name=web --arg replicas=6 \\\n"
    "    --arg until=2h --reason load\n"
    "  interlock request exec --arg namespace=shop --arg name=web-0 --reason 'disk full?' --wait -- df -h\n"
    "  interlock request apply --file web.yaml --arg namespace=shop --reason 'the new service'\n"
    "\nWithout --arg cluster the default cluster is meant. Exit code 5: it waits for a decision."
)
@click.argument("action")
@click.argument("command", nargs=-1, metavar="[-- COMMAND...]")
@click.option(
    "--arg", "pairs", multiple=True, metavar="KEY=VALUE", help="An argument of the action (repeatable)."
)
@click.option(
    "--file",
    "-f",
    "manifest_paths",
    multiple=True,
    metavar="FILE",
    help="With apply: a file of manifests, or - for standard input (repeatable).",
)
@click.option(
    "--reason", required=True, help="Your reason for the change; approvers see it as your own words."
)
@click.option(
    "--runbook",
    default="",
    metavar="PATH",
    help="The runbook page that mentions this action, by the path that a search shows.",
)
@click.option(
    "--break-glass",
    is_flag=True,
    help="Override a change freeze, if the policy allows it; two people must approve.",
)
@click.option(
    "--pull-request",
    is_flag=True,
    help="Make the change in Git, as a pull request (`interlock manual guides/pull-requests`).",
)
@click.option(
    "--cause", default="", help="With --pull-request: a reason that every reader of the repository can see."
)
@click.option("--wait", is_flag=True, help="Wait until the change has ended, and show it then.")
@add_token_file_option
@add_source_and_demo_options
@add_json_option
def request(
    action: str,
    command: tuple[str, ...],
    pairs: tuple[str, ...],
    manifest_paths: tuple[str, ...],
    reason: str,
    runbook: str,
    break_glass: bool,
    pull_request: bool,
    cause: str,
    wait: bool,
    token_file: str | None,
    source: RuntimeOptions,
    as_json: bool,
) -> int:
    """Request a change, such as a rollback, for approval.

    Nothing changes until it is approved. `interlock manual reference/actions` lists the actions and their arguments.
    """
    from interlock.approvals.pull_requests.actions.pull_request import (
        GIT_CAPABLE_ACTIONS,
        build_pull_request_args,
    )
    from interlock.approvals.registry import find_action
    from interlock.surfaces.change_json import build_change_document
    from interlock.surfaces.cli.approval_backends import resolve_person
    from interlock.surfaces.cli.changes import (
        add_default_cluster_argument,
        get_change_exit_code,
        list_string_field_names,
        parse_key_value_arguments,
        print_change,
        print_new_advice,
        require_change_client,
    )
    from interlock.surfaces.cli.decisions import read_token_file
    from interlock.surfaces.command_output import build_output_field

    action_definition = find_action(action)
    if pull_request and action not in GIT_CAPABLE_ACTIONS:
        raise BadInput(
            f"{action} cannot be made as a pull request", hint=f"these can: {', '.join(GIT_CAPABLE_ACTIONS)}"
        )
    if cause and not pull_request:
        raise BadInput(
            "--cause is for the text of a pull request", hint="add --pull-request, or use --reason"
        )
    args = parse_key_value_arguments(pairs, list_string_field_names(action_definition.args))
    args = _add_command_argument(action, args, command)
    if manifest_paths:
        args["objects"] = _read_manifests(action, manifest_paths)
    token = read_token_file(token_file)
    with source.open_runtime() as runtime:
        change_client = require_change_client(runtime)
        args = add_default_cluster_argument(runtime, args)
        person = resolve_person(runtime, token)
        requester = person.principal
        if runbook:
            reason = (
                f"[named by {_require_runbook_naming_action(runtime, requester, runbook, action)}] {reason}"
            )
        if pull_request:
            action, args = "pull-request", build_pull_request_args(action, args, cause=cause)
        click.echo("- asking, and previewing what it would do", err=True)
        try:
            change = change_client.request_change(
                requester,
                action,
                args,
                reason=reason,
                co_requester_ids=(person.alias,),
                break_glass=break_glass,
            )
        except Unreachable as error:
            error.hint = (
                "the request is stored, and a service previews it once one responds; see interlock proposals"
            )
            raise
        _execute_signed_return(runtime, change)
        page_url = change_client.build_approval_page_url(change)
        change = change_client.get(requester, change.id)
        change = _wait_for_end(change_client, requester, change, page_url) if wait else change
        change_json = build_change_document(change, page_url)
        change_json |= build_output_field(change_client, requester, change)
        print_change(change_json, as_json=as_json, is_demo=bool(source.demo_role))
        if not as_json:
            print_new_advice(runtime, change.id)
    if not (source.replay or as_json):
        _print_next_step(change_json, is_demo=bool(source.demo_role))
    return get_change_exit_code(change_json)


def _add_command_argument(
    action: str, args: dict[str, JsonValue], command: tuple[str, ...]
) -> dict[str, JsonValue]:
    if action == "exec" and not command and "command" not in args:
        raise BadInput("exec needs a command", hint="put it last, after two dashes: -- df -h")
    if not command:
        return args
    if action != "exec":
        raise BadInput(f"{action} takes no command, such as {command[0]!r}", hint="write --arg KEY=VALUE")
    if "command" in args:
        raise BadInput("the command is given twice", hint="leave out --arg command")
    return {**args, "command": [*command]}


def _wait_for_end(client: ChangeClient, requester: Principal, change: Change, page_url: str) -> Change:
    """Return the change once it has ended or expired. Another process approves and executes it."""
    from interlock.core.clock import SystemClock

    if change.is_open:
        place = page_url or f"interlock show {change.id}"
        click.echo(f"- waiting for {change.id} ({place}); Ctrl-C ends only the waiting", err=True)
    while change.is_running or (change.is_open and SystemClock().now() < change.expires_at):
        time.sleep(_POLL_SECONDS)
        change = client.get(requester, change.id)
    return change


def _print_next_step(change: ChangeDocument, *, is_demo: bool) -> None:
    from interlock.surfaces.cli.changes import print_approval_step
    from interlock.surfaces.cli.demo import print_approval_command

    if not is_demo:
        print_approval_step(change)
    elif change["state"] == "PROPOSED":
        click.echo()
        print_approval_command(change["id"], str(change["digest"]))


def _read_manifests(action: str, paths: tuple[str, ...]) -> list[JsonValue]:
    from interlock.approvals.sequences.arguments import name_in_errors
    from interlock.approvals.sequences.manifests import MAX_MANIFEST_BYTES, parse_manifest
    from interlock.surfaces.cli.inputs import read_file_or_stdin

    if action != "apply":
        raise BadInput(f"{action} takes no --file", hint="request apply, or give its arguments with --arg")
    documents = []
    for path in paths:
        text = read_file_or_stdin(path, "the manifest", max_bytes=MAX_MANIFEST_BYTES)
        with name_in_errors(path, is_named=path != "-"):
            documents += parse_manifest(text)
    return documents


def _execute_signed_return(runtime: Runtime, change: Change) -> None:
    """Make a return here, because it needs no approval and no service may be running."""
    from interlock.surfaces.cli.approval_backends import execute_change_interruptibly

    approvals = runtime.approvals
    if change.action == "end-change" and change.state == "APPROVED" and approvals and approvals.workflow:
        execute_change_interruptibly(approvals, change.id)
        approvals.workflow.end_schedule.advance_due_ends()


def _require_runbook_naming_action(runtime: Runtime, requester: Principal, path: str, action: str) -> str:
    """Return the runbook page that names the action.

    The requester must be allowed to read the page, and the page must be trusted.
    """
    from interlock.tools.knowledge.runbook_actions import require_page_declares_action

    return require_page_declares_action(runtime.knowledge.seen_by(runtime.policy, requester), path, action)
