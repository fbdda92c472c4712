"""Helpers that the commands about changes share: the change client, argument parsing, terminal output and
exit codes.

Invisible characters in text from other people are made visible. A requester's reason is printed as a
quotation under the description of the change.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import click

from interlock.core.assessment.model import ChangeFinding
from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.json_view import format_json_value
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.surfaces.change_json import (
    CHANGES_OFF_MESSAGE,
    ENABLE_CHANGES_HINT,
    build_change_document,
    format_request_command,
)
from interlock.surfaces.command_output import HIDDEN_OUTPUT_NOTICE, OUTPUT_HEADING, build_output_field

if TYPE_CHECKING:
    from pydantic import BaseModel, JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.approvals.bootstrap import Approvals
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.core.identity import Principal
    from interlock.core.identity.people import ResolvedPrincipal

EXIT_DONE, EXIT_FAILED, EXIT_REFUSED, EXIT_UNDECIDED = 0, 1, 3, 5
_EXIT_CODES_BY_STATE = {
    "REQUESTED": EXIT_UNDECIDED,
    "PROPOSED": EXIT_UNDECIDED,
    "APPROVED": EXIT_DONE,
    "CLAIMED": EXIT_DONE,
    "SUCCEEDED": EXIT_DONE,
    "DENIED": EXIT_REFUSED,
}
_RELATION_KEYS = (
    "undoes",
    "undone_by",
    "redone_by",
    "returns",
    "returned_by",
    "keeps",
    "kept_by",
    "superseded_by",
)
ChangeDocument = Mapping[str, Any]
"""The JSON form of a `Change` with its `link`, built locally or received over HTTP."""


def require_approvals(runtime: Runtime) -> Approvals:
    """Return the approvals components of this process.

    Raises NotServed if changes are disabled.
    """
    if runtime.approvals is None:
        raise NotServed(CHANGES_OFF_MESSAGE, hint=ENABLE_CHANGES_HINT)
    return runtime.approvals


def require_change_client(runtime: Runtime) -> ChangeClient:
    """Return the client that requests and reads changes.

    Raises NotServed if changes are disabled.
    """
    return require_approvals(runtime).change_client


def resolve_current_user(runtime: Runtime) -> ResolvedPrincipal:
    """Return the user of this terminal, with the id that the settings map them to."""
    return runtime.people.resolve_principal(runtime.principal)


def load_change_document(runtime: Runtime, id: str, reader: Principal | None = None) -> dict[str, JsonValue]:
    """Return a change as the reader, or the user of this terminal, may see it, with its link, notes and names."""
    from interlock.agent.changes.advice.stored import load_advice
    from interlock.agent.team.notes.about_change import list_notes_about_change
    from interlock.core.identity.display_names import load_display_names

    change_client = require_change_client(runtime)
    principal = reader or resolve_current_user(runtime).principal
    change = change_client.get(principal, id)
    document = build_change_document(change, change_client.build_approval_page_url(change))
    document |= build_output_field(change_client, principal, change)
    if notes := list_notes_about_change(runtime, [principal], change):
        document["team_notes"] = [note.to_json() for note in notes]
    if advice := load_advice(runtime, [principal], change):
        document["advice"] = advice.model_dump(mode="json")
    names = load_display_names(runtime.store, runtime.people)
    person_ids = (
        *change.requesters,
        *(decision.principal for decision in change.decisions),
        *(note.principal for note in notes),
        *(change.approvers.known_ids if change.approvers else ()),
    )
    if named_ids := [person_id for person_id in person_ids if names.format_name(person_id) != person_id]:
        document["names"] = {person_id: names.format_name_with_id(person_id) for person_id in named_ids}
    return document


def print_new_advice(runtime: Runtime, change_id: str) -> None:
    """Ask the model about the user's own proposal, because a laptop has no service that would. Ctrl-C skips it."""
    if not runtime.limits.advice or not runtime.has_language_model or not require_approvals(runtime).workflow:
        return
    from interlock.agent.changes.advice.stored import has_stored_advice

    principal = resolve_current_user(runtime).principal
    change = require_change_client(runtime).get_redacted_change(change_id)
    is_own_proposal = change.state == "PROPOSED" and change.requesters[0] == principal.id
    if not is_own_proposal or not change.card or has_stored_advice(runtime, change):
        return
    click.echo("\n- asking for a second opinion; Ctrl-C skips it, and the proposal stays", err=True)
    with suppress(KeyboardInterrupt):
        from interlock.agent.changes.advice.proposals import advise_on_proposal

        click.echo("\n".join(advise_on_proposal(runtime, principal, change, change.card).iter_lines()))


def get_change_exit_code(change: ChangeDocument) -> int:
    """Return the exit code for a change's state."""
    return _EXIT_CODES_BY_STATE.get(str(change["state"]), EXIT_FAILED)


def print_change(change: ChangeDocument, *, as_json: bool, is_demo: bool = False) -> None:
    """Print a change as text or as JSON."""
    if as_json:
        click.echo(json.dumps(change))
    else:
        for line in format_change_details(change, is_demo=is_demo):
            click.echo(line)


def format_change_details(change: ChangeDocument, *, is_demo: bool = False) -> Iterable[str]:
    """Yield the lines that describe a change to a person."""
    yield f"{change['id']}  {change['state']}"
    # An approver reads the worst finding first, and the card starts with it.
    leads_with_finding = change["state"] == "PROPOSED" and bool((change["card"] or {}).get("findings"))
    yield from () if leads_with_finding else _iter_view_lines(change)
    if change["note"]:
        yield escape_invisible_chars(f"note: {change['note']}")
    yield ""
    yield from escape_invisible_chars(_format_card(change) or _format_change_request(change)).split("\n")
    yield from _iter_view_lines(change) if leads_with_finding else ()
    if change.get("advice"):
        from interlock.agent.changes.advice.model import Advice

        yield ""
        yield from Advice.model_validate(change["advice"]).iter_lines()
    for note in change.get("team_notes", ()):
        heading = (
            f"{_format_person(change, note['author'])} noted on {note['at'][:10]} about {note['subject']}:"
        )
        yield ""
        yield escape_invisible_chars(heading, multiline=False)
        yield escape_invisible_chars(f"  > {note['text']}", multiline=False)
    yield from _iter_reason_lines(change)
    for decision in change["decisions"]:
        person = _format_person(change, decision["principal"])
        decision_line = f"{decision['verdict']} by {person} over {decision['channel']}: {decision['reason']}"
        yield escape_invisible_chars(decision_line, multiline=False)
    yield from _iter_later_events(change)
    yield from _format_remaining_approvers(change)
    if owner_notice := change.get("owner_notice"):
        yield escape_invisible_chars(owner_notice, multiline=False)
    if change["state"] == "PROPOSED" and (cap_delay := change.get("cap_delay")):
        yield escape_invisible_chars(f"Even if approved, it must wait: {cap_delay['text']}.", multiline=False)
    yield from _format_night_approval(change)
    if "output" in change:
        yield from iter_output_lines(change)
    else:
        yield from _format_change_outcome(change.get("outcome"), is_demo=is_demo)
    if follow_up := change.get("follow_up"):
        from interlock.approvals.record.follow_ups import FollowUp
        from interlock.core.clock import parse_time

        requested_at = parse_time(change["requested_at"])
        yield from (
            escape_invisible_chars(line, multiline=False)
            for line in FollowUp.model_validate(follow_up).format_lines(requested_at)
        )
    if change["state"] == "PROPOSED" and change.get("link"):
        yield f"\ndecide: {change['link']}"


def _iter_view_lines(change: ChangeDocument) -> Iterable[str]:
    """A service of an earlier release sends no view."""
    if view := change.get("view"):
        yield escape_invisible_chars(f"{view['title']} ({view['origin']})", multiline=False)
        yield escape_invisible_chars(f"{view['standing']}. {view['explanation']}".rstrip(), multiline=False)


def print_approval_step(change: ChangeDocument) -> None:
    """Print the command that approves a waiting proposal, for the person who has just requested it."""
    if change["state"] != "PROPOSED" or not change["digest"]:
        return
    command = f"interlock approve {change['id']} --digest {change['digest'][:12]} --reason TEXT"
    if (change["card"] or {}).get("solo"):
        click.echo(f"\nNext, approve it:\n  {command}")
        return
    click.echo("\nNext, an approver decides on the browser's page /changes, or with an ID token:")
    click.echo(f"  {command} --token-file FILE")


def format_change_summary_line(change: ChangeDocument) -> str:
    """Format a change as one line, in which its worst finding comes before the action."""
    view = change["view"]
    findings = (change.get("card") or {}).get("findings")
    lead = f"{ChangeFinding.model_validate(findings[0]).format_sentence()} " if findings else ""
    return escape_invisible_chars(
        f"{change['id']}  {change['state']:<15} {lead}{view['title']} · {change['target']} ({view['origin']})"
        f" · {view['standing']}",
        multiline=False,
    )


def parse_key_value_arguments(pairs: Iterable[str], string_keys: Iterable[str]) -> dict[str, JsonValue]:
    """Parse `KEY=VALUE` pairs into arguments.

    A value is parsed as JSON if possible. The values of `string_keys` stay text. Raises BadInput if a pair is
    not KEY=VALUE or repeats a key.
    """
    literal_keys = frozenset(string_keys)
    arguments: dict[str, JsonValue] = {}
    for pair in pairs:
        key, separator, value = pair.partition("=")
        if not separator or not key:
            raise BadInput(
                f"--arg {pair!r} is not KEY=VALUE",
                hint="`interlock manual reference/actions` lists the arguments",
            )
        if key in arguments:
            raise BadInput(f"--arg {key} is given twice")
        arguments[key] = value if key in literal_keys else _parse_json_or_keep_text(value)
    return arguments


def add_default_cluster_argument(runtime: Runtime, args: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Return the arguments with the default cluster added, unless they already name a cluster.

    Raises BadInput if they name none and there is no default.
    """
    default_cluster = runtime.clusters.default
    if not default_cluster and "cluster" not in args:
        raise BadInput(
            "no cluster is configured",
            hint="name one in interlock.yaml, use --replay DIR, or --arg cluster=NAME",
        )
    return {"cluster": default_cluster, **args} if default_cluster else dict(args)


def list_string_field_names(model: type[BaseModel]) -> list[str]:
    """Return the names of a model's string fields, so that an argument such as `name=123` stays text."""
    fields = model.model_json_schema()["properties"]
    return [name for name, field in fields.items() if _is_string_field(field)]


def _is_string_field(field_schema: Mapping[str, Any]) -> bool:
    json_types = [variant.get("type") for variant in field_schema.get("anyOf", [field_schema])]
    return "string" in json_types and set(json_types) <= {"string", "null"}


def _parse_json_or_keep_text(value: str) -> JsonValue:
    try:
        parsed: JsonValue = json.loads(value)
    except ValueError, RecursionError:
        return value
    return parsed


def _format_change_request(change: ChangeDocument) -> str:
    args = "\n".join(f"  {name}: {format_json_value(value)}" for name, value in change["args"].items())
    return f"{change['action']}: {change['target']}\narguments:\n{args}\nasked by: {', '.join(change['requesters'])}"


def _format_card(change: ChangeDocument) -> str:
    """Return the text of the card with people's names, or '' if there is no card."""
    if not change.get("names") or not change["card"]:
        return str(change.get("text", ""))
    from interlock.approvals.record.card import parse_stored_card

    card = parse_stored_card(change["card"])
    requesters = tuple(_format_person(change, requester) for requester in card.requesters)
    return replace(card, requesters=requesters).render_text()


def _format_remaining_approvers(change: ChangeDocument) -> Iterable[str]:
    if not change.get("approvers"):
        return
    from interlock.approvals.record.remaining_approvers import RemainingApprovers
    from interlock.core.identity.display_names import DisplayNames

    approvers = RemainingApprovers.model_validate(change["approvers"])
    if people := approvers.format_names(DisplayNames(change.get("names"))):
        yield escape_invisible_chars(f"can still approve: {people}", multiline=False)
    if approvers.shortage:
        yield escape_invisible_chars(approvers.shortage, multiline=False)


def _format_person(change: ChangeDocument, person_id: str) -> str:
    return str(change.get("names", {}).get(person_id, person_id))


def _format_night_approval(change: ChangeDocument) -> Iterable[str]:
    approval = change.get("night_approval")
    if not approval:
        return
    yield escape_invisible_chars(approval["text"], multiline=False)
    if review := approval["review"]:
        review_line = f"review by {_format_person(change, review['principal'])}: {review['reason']}"
        yield escape_invisible_chars(review_line, multiline=False)


def _format_change_outcome(outcome: Mapping[str, Any] | None, *, is_demo: bool) -> Iterable[str]:
    if not outcome:
        return
    change_labels = {True: "changed", False: "nothing was changed", None: "not known whether it was changed"}
    verification_label = "verified" if outcome["verified"] else "not verified"
    yield escape_invisible_chars(
        f"\noutcome: {change_labels[outcome['changed']]}, {verification_label}: {outcome['evidence']}"
    )
    if outcome.get("inverse") and (command := format_request_command(outcome["inverse"], is_demo=is_demo)):
        yield escape_invisible_chars(f"to undo: {command}", multiline=False)


def iter_output_lines(change: ChangeDocument) -> Iterable[str]:
    """Quote each line, so that a command cannot print what looks like a part of the change."""
    from interlock.approvals.record.command_output import CommandOutput

    if change["output"] is None:
        yield f"\n{HIDDEN_OUTPUT_NOTICE}"
        return
    yield f"\n{OUTPUT_HEADING}:"
    text = escape_invisible_chars(CommandOutput.model_validate(change["output"]).render_text())
    yield from (f"  > {line}" for line in text.split("\n"))


def _iter_later_events(change: ChangeDocument) -> Iterable[str]:
    lines = [
        f"{_format_person(change, person_id)} left the request" for person_id in change.get("left_by", ())
    ]
    lines += [f"{key.replace('_', ' ')} {change[key]}" for key in _RELATION_KEYS if key in change]
    lines += [f"reruns the Job of {rerun['change']}" for rerun in change.get("reruns", ()) if rerun["change"]]
    lines += [f"rerun by {change_id}" for change_id in change.get("rerun_by", ())]
    return (escape_invisible_chars(line, multiline=False) for line in lines)


def _iter_reason_lines(change: ChangeDocument) -> Iterable[str]:
    if change.get("reason_hidden"):
        yield ""
        yield escape_invisible_chars(str(change["reason"]), multiline=False)
    elif change["reason"]:
        yield ""
        yield "Reason given with the request (not checked by anybody):"
        yield from (f"  > {line}" for line in escape_invisible_chars(str(change["reason"])).split("\n"))
