"""Shows the offers of an answer, which are the changes that it suggests and the user may request.

On a terminal, one key press requests an offer. In a pipe, the offers are printed as commands to copy.
"""

from __future__ import annotations

import os
import select
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING

import click

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.steps import format_offer_steps
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.surfaces.change_json import format_request_command

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime

KEY_TIMEOUT_SECONDS = 60
"""Seconds to wait for a key press, so that a script that runs on a terminal does not hang."""


def prompt_for_offered_change(runtime: Runtime, answer: Answer) -> None:
    """Show the changes that the printed answer offers, and request the one whose key is pressed.

    Print them as commands instead if this process is not in the foreground of a terminal, or if the last
    stored answer has other offers.
    """
    offers = answer.offers
    if not offers:
        return
    turns = runtime.continue_last() if is_foreground_terminal() else []
    if not turns or turns[-1].answer.offers != offers:
        for offer in offers:
            command = format_request_command(
                {"action": offer.action, "args": offer.args}, is_demo=bool(runtime.demo)
            )
            click.echo(escape_invisible_chars(f"{offer.label}: {command}", multiline=False))
        return
    if (offer_index := _prompt_for_offer_index(answer)) is not None:
        request_and_print_offer(runtime, turns[-1].reference, offer_index)


def request_and_print_offer(
    runtime: Runtime, turn_reference: str, offer_index: int, *, is_stored: bool = True
) -> None:
    """Request an offer of a stored turn as the user of this terminal, and print the change.

    `is_stored` is false for `--demo --replay`, whose database is gone before another command could show the change.
    """
    from interlock.agent.changes.offers.requests import request_offered_change
    from interlock.approvals.record.card_findings import format_finding
    from interlock.core.identity.display_names import load_display_names
    from interlock.surfaces.change_summary import summarize_request
    from interlock.surfaces.cli.changes import load_change_document, print_new_advice, resolve_current_user
    from interlock.surfaces.cli.demo import print_approval_command
    from interlock.surfaces.cli.terminal_text import print_wrapped

    person = resolve_current_user(runtime)
    change, is_new = request_offered_change(
        runtime, person.principal, turn_reference, offer_index, (person.alias,)
    )
    summary = summarize_request(change, load_display_names(runtime.store, runtime.people))
    lead = "Requested" if is_new else "Already requested"
    print_wrapped(f"{lead}: {summary.action} ({change.id}, {change.state})", bold=True)
    for finding in summary.findings:
        print_wrapped(format_finding(finding), colour="yellow" if finding.is_harm else None)
    if change.card and change.card.objects:
        click.echo("\n".join(f"  {line}" for line in change.card.format_change_lines()))
    else:
        for difference in summary.differences:
            print_wrapped(f"  {difference}")
    if change.note:
        print_wrapped(change.note, colour="yellow")
    if not is_stored:
        if change.state == "PROPOSED":
            print_wrapped(
                "Nothing was changed. The proposal waits until a person approves exactly this diff."
            )
        return
    if runtime.demo:
        if change.state == "PROPOSED":
            print_approval_command(change.id, change.digest)
        return
    if change.state in ("REQUESTED", "PROPOSED"):
        link = load_change_document(runtime, change.id)["link"]
        print_wrapped(f"It waits for approval: {link}" if link else "It waits for approval.")
    print_wrapped(f"Details: interlock proposals show {change.id}", dim=True)
    print_new_advice(runtime, change.id)


def is_foreground_terminal() -> bool:
    """Return whether this process is in the foreground of a terminal.

    The shell stops a background job that reads from its terminal.
    """
    try:
        return sys.stdout.isatty() and os.tcgetpgrp(sys.stdin.fileno()) == os.getpgrp()
    except OSError, ValueError:
        return False


def list_step_lines(answer: Answer, offer: Offer) -> list[str]:
    """Return the lines below an offer's key."""
    return [f"    {line}" for line in format_offer_steps(offer, answer.draft).split("\n")]


def _prompt_for_offer_index(answer: Answer) -> int | None:
    keys = [str(number) for number in range(1, len(answer.offers) + 1)]
    lines = []
    for key, offer in zip(keys, answer.offers, strict=True):
        lines += [f"[{key}] {offer.label}", *list_step_lines(answer, offer)]
    lines.append(f"Press {' or '.join(keys)} to request it for approval. Any other key requests nothing.")
    pressed_key = prompt_for_key(lines)
    return keys.index(pressed_key) if pressed_key in keys else None


def prompt_for_key(lines: Sequence[str]) -> str:
    """Print the lines and return the next key press, or '' if none comes in time."""
    import termios
    import tty

    terminal_fd = sys.stdin.fileno()
    saved_attributes = termios.tcgetattr(terminal_fd)
    try:
        tty.setcbreak(terminal_fd, termios.TCSAFLUSH)  # discard keys that were typed ahead
        click.echo()
        for line in lines:
            click.echo(escape_invisible_chars(line, multiline=False))
        if not select.select([terminal_fd], [], [], KEY_TIMEOUT_SECONDS)[0]:
            return ""
        return os.read(terminal_fd, 32).decode(errors="replace")
    finally:
        termios.tcsetattr(terminal_fd, termios.TCSADRAIN, saved_attributes)
