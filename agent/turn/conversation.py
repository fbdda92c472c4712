"""Takes one question down one of two paths: a language model gets its words whole, or the asker gets a fixed report.

Each path is imported when it is taken, because loading it is most of the time of a cold start.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.answers.turns import Turn
from interlock.agent.question.model import Question
from interlock.agent.question.note_request import NoteRequest, parse_note_request
from interlock.agent.routing.target_cluster import (
    choose_default_cluster,
)
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.spend import Spend
from interlock.agent.turn.change_request import list_recent_change_events
from interlock.agent.turn.clusters import route_question
from interlock.agent.turn.model_choice import list_configured_models
from interlock.agent.turn.notes import answer_note_request
from interlock.agent.turn.pictures import PictureReader
from interlock.agent.turn.present import build_final_answer
from interlock.agent.turn.progress_feed import stream_events_from_thread
from interlock.agent.turn.record import (
    store_answer,
)
from interlock.agent.turn.state import ActiveTurn, TurnServices
from interlock.core.cancellation import poll_for_stop
from interlock.core.clusters.time_limits import ReadTimeLimits
from interlock.core.messaging.events import Event, ProposalEvent, StatusEvent
from interlock.core.text.wording import format_count
from interlock.tools.tool import Tool


def answer_question(
    runtime: TurnServices, question: Question, previous_turns: Sequence[Turn], conversation: str
) -> Iterator[TurnEvent]:
    """Answer `question`, using `previous_turns` as context. Yield progress events and then the `AnswerEvent`."""
    turn = yield from _start_turn(runtime, question, previous_turns, conversation)
    change_events = list_recent_change_events(runtime.store, conversation) if previous_turns else []
    yield from change_events
    reply = yield from _stream_reply(turn, change_events)
    answer = build_final_answer(turn, reply)
    poll_for_stop()
    answer = store_answer(turn, answer)
    # LangGraph leaves the turn in reference cycles, which only a rare full collection frees.
    turn.release_snapshots()
    yield AnswerEvent(answer=answer)


def _start_turn(
    runtime: TurnServices, question: Question, previous_turns: Sequence[Turn], conversation: str
) -> Generator[Event, None, ActiveTurn]:
    """Choose the models and the clusters, and charge the question to its asker's budget."""
    models = []
    model_name = question.model or runtime.limits.model
    if question.model != BUILT_IN_MODEL and (runtime.model or model_name):
        models = list_configured_models(runtime, model_name)
    spend = Spend(runtime.limits)
    time_limits = ReadTimeLimits()
    asks_model = bool(models) and _parse_note_request(runtime, question) is None
    if asks_model:
        target = choose_default_cluster(runtime.clusters, question, previous_turns)
    else:
        from interlock.agent.report.cluster_choice import choose_report_cluster

        target = choose_report_cluster(runtime.clusters, question, previous_turns)
    runtime.budgets.charge_question(question.principal)
    if any(quote.load_picture for quote in question.quotes):
        if runtime.limits.read_pictures:
            yield StatusEvent(text="reading pictures")
        question = PictureReader(runtime, question, conversation, spend).transcribe_pictures(models)
    if any(quote.upload for quote in question.quotes):
        from interlock.agent.question.uploads import read_uploads

        yield StatusEvent(text="reading files")
        question = replace(
            question, quotes=read_uploads(runtime, question.quotes, conversation, question.principal.id)
        )
    if target.possible_names:
        yield StatusEvent(text=f"searching {len(target.candidates)} clusters")
    route = route_question(runtime, question, target, conversation, time_limits)
    turn = ActiveTurn(
        runtime,
        question,
        previous_turns,
        conversation,
        models=models,
        route=route,
        spend=spend,
        build_model_tools=_build_model_tools,
    )
    turn.tool_runner.time_limits = time_limits
    turn.keep_typed_values()
    return turn


def _build_model_tools(turn: ActiveTurn) -> dict[str, Tool[Any]]:
    if not (turn.models and turn.change_requester):
        return {}
    from interlock.agent.turn.change_list import ListChanges

    return {ListChanges.name: ListChanges(turn, turn.change_requester)}


def _stream_reply(
    turn: ActiveTurn, change_events: Sequence[ProposalEvent]
) -> Generator[Event, None, CheckedReply]:
    """Yield progress events and return the checked reply. If no language model answers, it is the fixed report."""
    note_request = _parse_note_request(turn.runtime, turn.question)
    if note_request or not turn.models:
        turn.mode = BUILT_IN_MODEL
    yield StatusEvent(text=_format_status_message(turn))
    if note_request:
        return answer_note_request(turn, note_request)
    reply = None
    if turn.models:
        reply = yield from _stream_model_reply(turn, change_events)
    if reply is None:
        from interlock.agent.turn.fallback import stream_report

        reply = yield from stream_report(turn)
    _report_unusable_sources(turn)
    return reply


def _stream_model_reply(
    turn: ActiveTurn, change_events: Sequence[ProposalEvent]
) -> Generator[Event, None, CheckedReply | None]:
    from interlock.agent.turn.gather import gather_initial_context

    initial_context = yield from stream_events_from_thread(partial(gather_initial_context, turn))
    from interlock.agent.turn.investigate import ask_language_models

    return (yield from ask_language_models(turn, initial_context, change_events))


def _report_unusable_sources(turn: ActiveTurn) -> None:
    """Count the knowledge sources that failed to open. Their names may be hidden from readers of the answer."""
    # The latest layout needs no fetch. It has no gaps if nothing has needed the sources yet.
    if gaps := turn.runtime.knowledge.layouts.latest_layout.gaps:
        sources = format_count(len(gaps), "knowledge source")
        turn.unread_notices.append(
            f"Not read: {sources} that could not be opened. `interlock doctor` says why."
        )


def _format_status_message(turn: ActiveTurn) -> str:
    """Return the progress message that names the model, or else the cluster."""
    if turn.mode != BUILT_IN_MODEL:
        return f"asking {turn.mode}"
    where = f", in cluster {turn.target.cluster}" if turn.target.cluster else ""
    return f"looking{where}, without a language model"


def _parse_note_request(runtime: TurnServices, question: Question) -> NoteRequest | None:
    """Parse only the person's own words. They are redacted first, because some rules need the line breaks."""
    if question.note_request or parse_note_request(question.text) is None:
        return question.note_request
    return parse_note_request(runtime.redactor.clean_text(question.text))
