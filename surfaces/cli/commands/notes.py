"""`interlock notes`: lists, adds, edits and deletes the team's notes."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import click

from interlock.agent.intake.note_request import NoteRequest
from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_cluster_option,
    add_json_option,
    add_source_and_demo_options,
)

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime

_add_subject_option = click.option("--subject", default="", help="A workload or topic.")
_add_days_option = click.option("--days", type=int, help="Days until it expires. Default: team.note_days.")


@click.group(
    epilog="\b\nExamples:\n  interlock notes add 'ledger-api is slow while it compacts'\n  interlock notes list ledger"
)
def notes() -> None:
    """Manage the facts that Interlock remembers for your team.

    You confirm each change with a key press. Without it, the exit code is 1.
    """


@notes.command("list", epilog="\b\nExample:\n  interlock notes list ledger --json")
@click.argument("words", nargs=-1)
@click.option("--limit", type=click.IntRange(1, 100_000), default=20, show_default=True)
@add_source_and_demo_options
@add_json_option
def list_notes(words: tuple[str, ...], limit: int, source: RuntimeOptions, as_json: bool) -> None:
    """List the newest notes that you may see, or those that match WORDS."""
    from interlock.agent.team.notes.reader import NoteReader
    from interlock.core.identity.display_names import load_display_names
    from interlock.surfaces.cli.terminal_text import print_wrapped

    with source.open_runtime() as runtime:
        matches = NoteReader(runtime, runtime.principal).list_notes(" ".join(words), limit + 1)
        names = load_display_names(runtime.store, runtime.people)
    has_more = len(matches) > limit
    if as_json:
        click.echo(json.dumps({"notes": [note.to_json() for note in matches[:limit]], "has_more": has_more}))
        return
    for note in matches[:limit]:
        print_wrapped(note.format_heading(names.format_name(note.principal)), dim=True)
        print_wrapped(f"  {note.text}")
    if has_more:
        click.echo("There are more: raise --limit.")
    if not matches:
        click.echo("No such note. Save one with: interlock notes add 'TEXT'")


@notes.command(
    "add", epilog="\b\nExample:\n  interlock notes add --days 14 --subject releases 'shop is frozen'"
)
@click.argument("text", nargs=-1, required=True)
@_add_subject_option
@_add_days_option
@add_cluster_option
@add_source_and_demo_options
def add_note(
    text: tuple[str, ...], subject: str, days: int | None, cluster: str, source: RuntimeOptions
) -> None:
    """Save a note."""
    _propose_and_confirm(source, NoteRequest("save", " ".join(text), subject=subject, days=days), cluster)


@notes.command(
    "edit", epilog="\b\nExample:\n  interlock notes edit note_1f0c9a52b7e4 'shop is frozen until May'"
)
@click.argument("note_id", metavar="ID")
@click.argument("text", nargs=-1)
@_add_subject_option
@_add_days_option
@add_source_and_demo_options
def edit_note(
    note_id: str, text: tuple[str, ...], subject: str, days: int | None, source: RuntimeOptions
) -> None:
    """Change a note and renew its expiry. Without TEXT, its text stays."""
    _propose_and_confirm(
        source, NoteRequest("replace", " ".join(text), subject=subject, note_id=note_id, days=days)
    )


@notes.command("delete", epilog="\b\nExample:\n  interlock notes delete note_1f0c9a52b7e4")
@click.argument("note_id", metavar="ID")
@add_source_and_demo_options
def delete_note(note_id: str, source: RuntimeOptions) -> None:
    """Delete a note."""
    _propose_and_confirm(source, NoteRequest("delete", note_id=note_id))


@notes.command("confirm", epilog="\b\nExample:\n  interlock notes confirm")
@click.argument("conversation", default="")
@add_source_and_demo_options
def confirm_proposal(conversation: str, source: RuntimeOptions) -> None:
    """Confirm the note that CONVERSATION, or your last one, proposes."""
    with source.open_runtime() as runtime:
        _show_and_confirm(runtime, conversation)


def _propose_and_confirm(source: RuntimeOptions, request: NoteRequest, cluster: str = "") -> None:
    from interlock.agent.intake.model import Question
    from interlock.core.store.conversations import generate_conversation_id

    conversation = generate_conversation_id()
    with source.open_runtime() as runtime:
        title = f"{request.verb} a note: {request.text or request.note_id}"
        list(
            runtime.ask(
                Question(title, runtime.principal, conversation, cluster=cluster, note_request=request)
            )
        )
        _show_and_confirm(runtime, conversation)


def _show_and_confirm(runtime: Runtime, conversation: str) -> None:
    from interlock.surfaces.cli.notes import find_latest_proposal, prompt_for_note
    from interlock.surfaces.cli.terminal_text import print_wrapped

    turn, proposal = find_latest_proposal(runtime, conversation)
    for line in proposal.list_lines():
        print_wrapped(line)
    if not prompt_for_note(runtime, proposal, turn.conversation):
        raise click.exceptions.Exit(1)
