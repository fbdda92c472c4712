"""Takes one question through its steps: understand, gather, investigate, check and present.

Each kind of model is imported when it is asked, because loading it is most of the time of a cold start.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.llm.preloading import finish_preloading
from interlock.agent.question.model import Question
from interlock.agent.question.note_request import NoteRequest, parse_note_request
from interlock.agent.routing.fleet_routing import FleetRoute, route_fleet_question
from interlock.agent.routing.target_cluster import (
    TargetCluster,
    drop_overridden_default,
    resolve_target_cluster,
)
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.spend import Spend
from interlock.agent.turn.capabilities import (
    asks_for_request_list,
    build_help_reply,
    build_request_list_reply,
    is_help_request,
)
from interlock.agent.turn.change_request import list_recent_change_events
from interlock.agent.turn.model_choice import list_configured_models, preload_model_libraries
from interlock.agent.turn.notes import answer_note_request, append_matching_notes
from interlock.agent.turn.pictures import PictureReader
from interlock.agent.turn.present import build_final_answer
from interlock.agent.turn.progress_feed import stream_events_from_thread
from interlock.agent.turn.record import (
    store_answer,
)
from interlock.agent.turn.state import ActiveTurn, TurnServices
from interlock.agent.visibility.requests import REQUEST_LIST_TOOL
from interlock.core.cancellation import poll_for_stop
from interlock.core.clusters.time_limits import ReadTimeLimits
from interlock.core.formats.json_view import JsonView
from interlock.core.messaging.events import AnswerEvent, Event, ProposalEvent, StatusEvent
from interlock.core.source_outages import limit_source_wait
from interlock.core.store.conversations import Turn
from interlock.core.text.wording import format_count
from interlock.tools.tool import Tool


def answer_question(
    runtime: TurnServices, question: Question, previous_turns: Sequence[Turn], conversation: str
) -> Iterator[Event]:
    """Answer `question`, using `previous_turns` as context. Yield progress events and then the `AnswerEvent`."""
    turn = yield from _start_turn(runtime, question, previous_turns, conversation)
    change_events = list_recent_change_events(runtime.store, conversation) if previous_turns else []
    yield from change_events
    reply = yield from _stream_reply(turn, change_events)
    answer = build_final_answer(turn, reply)
    if answer.offers and question.shared:
        from interlock.agent.turn.requesters import count_offer_requesters

        count_offer_requesters(turn, answer)
        answer = answer.model_copy(update={"usage": turn.spend.get_usage()})
    poll_for_stop()
    answer = store_answer(turn, answer)
    yield AnswerEvent(answer=answer.model_dump(mode="json"))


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
    question = drop_overridden_default(runtime.clusters, question, previous_turns)
    target = resolve_target_cluster(
        runtime.clusters, question, previous_turns, supports_multiple=bool(models)
    )
    runtime.budgets.charge_question(question.principal)
    if any(quote.load_picture for quote in question.quotes):
        if runtime.limits.read_pictures:
            yield StatusEvent(text="reading pictures")
        question = PictureReader(runtime, question, conversation, spend).transcribe_pictures(models)
    if models and not runtime.model:
        preload_model_libraries(runtime, model_name)
    if target.fleet_question and target.fleet_question.possible_names:
        yield StatusEvent(text=f"searching {len(target.candidates)} clusters")
    route = _route_question(runtime, question, target, conversation, time_limits)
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
    """Yield progress events and return the checked reply. A note or a request for help needs no language model."""
    note_request = turn.question.note_request or _parse_note_request(turn)
    asks_for_help = _is_help_request(turn)
    asks_model = bool(turn.models) and not (note_request or asks_for_help)
    if not asks_model:
        turn.mode = BUILT_IN_MODEL
    yield StatusEvent(text=_format_status_message(turn, asks_model=asks_model))
    if note_request:
        return answer_note_request(turn, note_request)
    if asks_for_help:
        return _build_help_reply(turn)
    reply = yield from _stream_investigation(turn, change_events)
    _report_unusable_sources(turn)
    return reply


def _stream_investigation(
    turn: ActiveTurn, change_events: Sequence[ProposalEvent]
) -> Generator[Event, None, CheckedReply]:
    """Yield progress events and return the checked reply. The built-in model answers if no language model does."""
    if turn.models:
        initial_context = yield from stream_events_from_thread(partial(_gather_within_deadlines, turn))
        finish_preloading()
        from interlock.agent.turn.investigate import ask_language_models

        if reply := (yield from ask_language_models(turn, initial_context, change_events)):
            return reply
        turn.mode = BUILT_IN_MODEL
    if turn.question.asks_for_summary:
        turn.unread_notices.append("Not read: the channel (its summary needs a language model).")
    from interlock.agent.turn.fallback import stream_built_in_reply

    built_in_reply = yield from stream_built_in_reply(turn)
    return append_matching_notes(turn, built_in_reply)


def _gather_within_deadlines(turn: ActiveTurn, emit: Callable[[Event], None]) -> str:
    from interlock.agent.turn.gather import gather_initial_context

    limits = turn.runtime.limits
    turn.limit_cluster_reads(limits.initial_read_seconds)
    with limit_source_wait(limits.source_seconds, total_seconds=limits.initial_read_seconds):
        return gather_initial_context(turn, emit)


def _report_unusable_sources(turn: ActiveTurn) -> None:
    """Count the knowledge sources that failed to open. Their names may be hidden from readers of the answer."""
    # The latest layout needs no fetch. It has no gaps if nothing has needed the sources yet.
    if gaps := turn.runtime.knowledge.layouts.latest_layout.gaps:
        sources = format_count(len(gaps), "knowledge source")
        turn.unread_notices.append(
            f"Not read: {sources} that could not be opened. `interlock doctor` says why."
        )


def _route_question(
    runtime: TurnServices,
    question: Question,
    target: TargetCluster,
    conversation: str,
    time_limits: ReadTimeLimits,
) -> FleetRoute:
    """Find the clusters of a question that names none. Its evidence joins the turn only if the answer reports it."""
    if target.fleet_question is None:
        return FleetRoute(target)
    seconds = runtime.limits.initial_read_seconds
    time_limits.limit_question(seconds, f"{seconds:g} seconds were used up")
    tool_runner = runtime.calls(question.principal, conversation)
    tool_runner.time_limits = time_limits
    # The redactor runs first, so that a pasted secret is never sent to a cluster as a possible name.
    redacted_text = runtime.redactor.clean_text(target.text).lower()
    names = tuple(name for name in target.fleet_question.possible_names if name in redacted_text)
    fleet_question = replace(target.fleet_question, possible_names=names)
    return route_fleet_question(replace(target, fleet_question=fleet_question), tool_runner)


def _format_status_message(turn: ActiveTurn, *, asks_model: bool) -> str:
    """Return the progress message that names the model and the cluster."""
    where = f", in cluster {turn.target.cluster}" if turn.target.cluster else ""
    if turn.route.fleet_call:
        where = f", in {len(turn.target.candidates)} clusters"
    return f"asking {turn.mode}{where}" if asks_model else f"looking{where}, without a language model"


def _parse_note_request(turn: ActiveTurn) -> NoteRequest | None:
    """Parse only the person's own words. They are redacted first, because some rules need the line breaks."""
    if parse_note_request(turn.question.text) is None:
        return None
    return parse_note_request(turn.runtime.redactor.clean_text(turn.question.text))


def _is_help_request(turn: ActiveTurn) -> bool:
    """Return whether the user asks what Interlock can do, and not for help with an alert or attachment."""
    has_subject = turn.alert is not None or any(quote.origin != "thread" for quote in turn.question.quotes)
    return not has_subject and is_help_request(turn.question.text)


def _build_help_reply(turn: ActiveTurn) -> CheckedReply:
    """List what can be asked. A follow-up still refers to the subjects of the answer before."""
    turn.limit_cluster_reads()
    if turn.change_requester and asks_for_request_list(turn.question.text):
        evidence = turn.tool_runner.call_tool(REQUEST_LIST_TOOL, {})
        display_id = turn.evidence.assign_display_id(evidence)
        reply = build_request_list_reply(evidence, display_id, asker_id=turn.question.principal.id)
    else:
        reply = build_help_reply(
            turn.runtime.sources, turn.tool_runner, turn.extra_tools, has_language_model=bool(turn.models)
        )
    previous_answer = JsonView(turn.previous_turns[-1].answer if turn.previous_turns else {})
    return replace(reply, subjects=tuple(previous_answer.get_string_list("about")))
