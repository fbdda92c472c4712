"""Renders the event stream and the answer to a terminal or a pipe. It makes no decisions about the content.

Progress goes to standard error and the answer to standard output, so that a pipe receives only the answer. A
terminal shows progress as one line that disappears, and a log gets a line for each step.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Iterable

import click

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.core.errors import InterlockError
from interlock.core.messaging.events import ProposalEvent, StatusEvent, ToolFinished, ToolStarted
from interlock.core.text.invisible_chars import escape_control_chars, escape_invisible_chars
from interlock.surfaces.answers import CORRECTION_HINT, render_full_answer, render_short_answer
from interlock.surfaces.cli.interrupts import stop_work_on_interrupt
from interlock.surfaces.cli.live_status import LiveStatus
from interlock.surfaces.cli.startup.first_status import can_show_live_status

_FULL_HINT = "--full shows the rest"


def print_progress_and_answer(
    events: Iterable[TurnEvent], *, as_json: bool, full: bool = False, chart: bool | None = None
) -> Answer:
    """Show the progress in `events`, then print the short or `full` answer and return it.

    `chart` says whether to draw charts; None draws them on a terminal. With `as_json`, print only the answer, as JSON. Raises InterlockError if the events end without an answer.
    """
    if as_json:
        answer = _collect_answer(events, lambda _: None)
        click.echo(json.dumps(answer.model_dump(mode="json")))
    else:
        answer = show_progress_until_answer(events)
        _print_answer(answer, full=full, chart=sys.stdout.isatty() if chart is None else chart)
    return answer


def show_progress_until_answer(events: Iterable[TurnEvent], *, lists_steps: bool = True) -> Answer:
    """Show the progress in `events` and return the answer. Raises InterlockError if they end without one."""
    with stop_work_on_interrupt():
        if not can_show_live_status():
            return _collect_answer(events, _print_progress_event if lists_steps else lambda _: None)
        with LiveStatus() as status:
            return _collect_answer(events, status.show_event)


def _collect_answer(events: Iterable[TurnEvent], show_event: Callable[[TurnEvent], None]) -> Answer:
    answer = None
    for event in events:
        if isinstance(event, AnswerEvent):
            answer = event.answer
        else:
            show_event(event)
    if answer is None:
        raise InterlockError("the conversation ended without an answer", hint="see `interlock doctor`")
    return answer


def _print_progress_event(event: TurnEvent) -> None:
    if isinstance(event, StatusEvent):
        _print_progress_line(event.text)
    elif isinstance(event, ToolStarted):
        arguments = " ".join(f"{key}={value}" for key, value in event.args.items() if value not in ("", None))
        _print_progress_line(f"{event.tool} {arguments}".rstrip())
    elif isinstance(event, ProposalEvent):
        _print_progress_line(f"change {event.change} is {event.state}")
    elif isinstance(event, ToolFinished):
        if event.error:
            _print_progress_line(f"  {event.tool}: {event.error}")
        elif event.summary:
            _print_progress_line(f"  {event.evidence or ''} {event.summary}".rstrip())


def _print_progress_line(text: str) -> None:
    click.echo(f"- {escape_invisible_chars(text[:160], multiline=False)}", err=True)


def _print_answer(answer: Answer, *, full: bool, chart: bool) -> None:
    """Print the plain form for a pipe, or the laid out form for a terminal and wherever a chart is wanted."""
    if not (sys.stdout.isatty() or (chart and (answer.charts or answer.tables))):
        lines = render_full_answer(answer) if full else render_short_answer(answer, _FULL_HINT)
        click.echo("\n".join(map(escape_control_chars, "\n".join(lines).split("\n"))))
        return
    from interlock.surfaces.cli.answer_layout import has_hidden_details, lay_out_answer
    from interlock.surfaces.evidence_excerpts import list_evidence_by_relevance

    hints = [
        f"Open evidence: interlock ask {evidence.id}" for evidence in list_evidence_by_relevance(answer)[:1]
    ]
    if not full and has_hidden_details(answer):
        hints.append(_FULL_HINT)
    click.echo("\n".join(lay_out_answer(answer, full=full, hints=hints, shows_charts=chart)))
    if answer.outdated_runbook:
        click.echo(CORRECTION_HINT)  # not wrapped, so that it can be copied
