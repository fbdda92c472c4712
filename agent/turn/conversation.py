"""Takes one question down one of two paths: a language model gets its words whole, or the asker gets a fixed report.

Each path is imported when it is taken, because loading it is most of the time of a cold start.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.agent.intake.note_request import NoteRequest, parse_note_request
from interlock.agent.intake.quotes import format_picture_notices, format_unread_notices
from interlock.agent.intake.routing.fleet_routing import FleetRoute
from interlock.agent.intake.routing.target_cluster import choose_default_cluster
from interlock.agent.llm.model_choice import list_configured_models
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.spend import Spend
from interlock.agent.team.briefing import TeamBriefing
from interlock.agent.team.notes.session import NoteSession
from interlock.agent.turn.answer_offers import OfferChooser
from interlock.agent.turn.change_request import create_change_requester, list_recent_change_events
from interlock.agent.turn.clusters import route_question
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.drafts import TurnDrafts
from interlock.agent.turn.inquiry import Inquiry, build_inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.notes import TurnNotes
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.pictures import PictureReader
from interlock.agent.turn.present import AnswerBuilder
from interlock.agent.turn.progress_feed import stream_events_from_thread
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.record import TurnRecorder
from interlock.agent.turn.record_backend import RecordBackend
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.agent.turn.toolbox import build_change_tools, build_query_inputs, keep_typed_values
from interlock.agent.watches.tool import WatchTool
from interlock.core.cancellation import poll_for_stop
from interlock.core.clusters.time_limits import ReadTimeLimits
from interlock.core.messaging.events import Event, ProposalEvent, StatusEvent
from interlock.core.text.wording import format_count
from interlock.tools.iac.drafts.changed_code import ChangedCodeLog
from interlock.tools.tool import Tool


def answer_question(
    runtime: TurnServices, question: Question, previous_turns: Sequence[Turn], conversation: str
) -> Iterator[TurnEvent]:
    """Answer `question`, using `previous_turns` as context. Yield progress events and then the `AnswerEvent`."""
    steps = yield from _start_turn(runtime, question, previous_turns, conversation)
    change_events = list_recent_change_events(runtime.store, conversation) if previous_turns else []
    yield from change_events
    outcome = yield from steps.stream_outcome(change_events)
    answer, finding = steps.build_answer(outcome)
    poll_for_stop()
    answer = steps.store_answer(outcome, finding, answer)
    # LangGraph leaves the turn in reference cycles, which only a rare full collection frees.
    steps.reads.release_snapshots()
    yield AnswerEvent(answer=answer)


def _start_turn(
    runtime: TurnServices, question: Question, previous_turns: Sequence[Turn], conversation: str
) -> Generator[Event, None, _TurnSteps]:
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
        from interlock.agent.intake.uploads import read_uploads

        yield StatusEvent(text="reading files")
        question = replace(
            question, quotes=read_uploads(runtime, question.quotes, conversation, question.principal.id)
        )
    if target.possible_names:
        yield StatusEvent(text=f"searching {len(target.candidates)} clusters")
    route = route_question(runtime, question, target, conversation, time_limits)
    inquiry = build_inquiry(
        runtime, question, previous_turns, conversation, route.target, has_models=bool(models)
    )
    turn_models = TurnModels(runtime, question.principal, models)
    return _TurnSteps(runtime, inquiry, turn_models, route=route, spend=spend, time_limits=time_limits)


class _TurnSteps:
    """Creates the parts of a turn, and gives each step those that it needs. No step gets this object."""

    def __init__(
        self,
        runtime: TurnServices,
        inquiry: Inquiry,
        models: TurnModels,
        *,
        route: FleetRoute,
        spend: Spend,
        time_limits: ReadTimeLimits,
    ) -> None:
        question = inquiry.question
        self.runtime = runtime
        self.inquiry = inquiry
        self.models = models
        self.spend = spend
        self.remarks = Remarks()
        self.requester = create_change_requester(runtime, question, inquiry.conversation)
        self.destination = Destination(runtime, inquiry, self.requester)
        self.reads = reads = TurnReads(runtime, inquiry, route, spend, has_models=bool(models.choices))
        self.briefing = self._create_briefing() if models.choices else None
        session = NoteSession(
            runtime, question, reads.origin_tracker, [model.provider for model in models.choices]
        )
        self.notes = TurnNotes(runtime, inquiry, reads, self.destination, session)
        self.drafts = TurnDrafts(runtime, inquiry.text, inquiry.previous_turns, reads.evidence)
        self.changed_code = ChangedCodeLog()
        self.record_backend = RecordBackend(question, models, reads.origin_tracker, self.destination)
        reads.start_reading(self._build_tools(), time_limits)
        self.remarks.unread_notices += map(
            runtime.redactor.clean_text, format_unread_notices(question.quotes)
        )
        self.remarks.notices += map(runtime.redactor.clean_text, format_picture_notices(question.quotes))
        query_inputs = build_query_inputs(runtime, inquiry, reads)
        for backend in (query_inputs, self.drafts, self.changed_code, self.record_backend):
            reads.tool_runner.add_backend(backend)
        keep_typed_values(runtime, inquiry, reads)

    def stream_outcome(self, change_events: Sequence[ProposalEvent]) -> Generator[Event, None, Outcome]:
        """Yield progress events and return the checked reply. If no language model answers, it is the fixed report."""
        note_request = _parse_note_request(self.runtime, self.inquiry.question)
        outcome = None
        if self.models.choices and not note_request:
            yield StatusEvent(text=f"asking {self.models.choices[0].name}")
            outcome = yield from self._ask_models(change_events)
        else:
            where = f", in cluster {self.reads.target.cluster}" if self.reads.target.cluster else ""
            yield StatusEvent(text=f"looking{where}, without a language model")
        if note_request:
            return Outcome(self.notes.answer_note_request(note_request), self.reads.target.cluster)
        if outcome is None:
            from interlock.agent.turn.fallback import FixedReport

            report = FixedReport(
                self.runtime,
                self.inquiry,
                self.models,
                self.reads,
                self.remarks,
                self.destination,
                self.spend,
                self.notes,
            )
            reply = yield from report.stream_report()
            outcome = Outcome(reply, self.reads.target.cluster)
        _report_unusable_sources(self.runtime, self.remarks)
        return outcome

    def build_answer(self, outcome: Outcome) -> tuple[Answer, Finding]:
        offer_chooser = OfferChooser(
            self.runtime,
            self.reads,
            self.remarks,
            outcome,
            self.requester,
            self.drafts,
            can_offer=self.destination.can_offer,
        )
        builder = AnswerBuilder(
            self.runtime,
            self.inquiry,
            self.reads,
            self.remarks,
            self.spend,
            outcome,
            self.notes,
            offer_chooser,
            request_notices=self.requester.notices if self.requester else (),
            remark_on_undone_fixes=self._remark_on_undone_fixes,
        )
        answer, finding = builder.build_answer()
        if self.briefing and outcome.is_from_model:
            answer = self.briefing.attach_guidance_to_answer(answer)
        return answer, finding

    def store_answer(self, outcome: Outcome, finding: Finding, answer: Answer) -> Answer:
        recorder = TurnRecorder(
            self.runtime, self.inquiry, self.models, self.reads, self.destination, outcome, finding
        )
        return recorder.store_answer(answer)

    def _ask_models(self, change_events: Sequence[ProposalEvent]) -> Generator[Event, None, Outcome | None]:
        from interlock.agent.turn.channel_tool import build_channel_tool
        from interlock.agent.turn.gather import ContextGatherer
        from interlock.agent.turn.investigation_tool import Investigator
        from interlock.agent.turn.own_records import OwnRecords

        runtime = self.runtime
        inquiry = self.inquiry
        models = self.models
        reads = self.reads
        remarks = self.remarks
        assert self.briefing  # every turn with a model has one
        own_records = OwnRecords(runtime, inquiry, models, reads, remarks)
        investigator = Investigator(
            runtime, inquiry, models, reads, remarks, self.destination, self.briefing, self.notes
        )
        gatherer = ContextGatherer(
            runtime, inquiry, models, reads, remarks, self.briefing, self.notes, own_records, investigator
        )
        initial_context = yield from stream_events_from_thread(gatherer.gather_initial_context)

        from interlock.agent.turn.investigate import ModelInvestigation
        from interlock.agent.turn.model_tool_calls import ModelToolGuard
        from interlock.agent.turn.record_context import ConversationRecord

        channel_tool = None
        if read_channel := inquiry.question.read_channel:
            channel_tool = build_channel_tool(
                runtime, reads, remarks, self.destination, own_records, read_channel
            )
        investigation = ModelInvestigation(
            runtime,
            inquiry,
            models,
            reads,
            remarks,
            self.spend,
            self.briefing,
            call_tool=ModelToolGuard(runtime, inquiry, reads, self.destination, self.briefing).call_tool,
            investigation_tool=investigator.build_tool(),
            channel_tool=channel_tool,
        )
        record = ConversationRecord(runtime, inquiry, models, reads, remarks, self.requester)
        format_record = partial(record.format_record, change_events)
        earlier_draft = self.drafts.describe_earlier_draft()
        return (yield from investigation.ask_language_models(initial_context, earlier_draft, format_record))

    def _create_briefing(self) -> TeamBriefing:
        return TeamBriefing(
            self.runtime,
            self.inquiry.question,
            self.inquiry.conversation,
            self.reads.target.cluster or self.runtime.clusters.default,
            self.reads.origin_tracker,
            self.reads.evidence,
            self.remarks.limits.append,
            provider=self.models.choices[0].provider,
            count_model_calls=lambda: self.spend.get_usage().model_calls,
        )

    def _build_tools(self) -> dict[str, Tool[Any]]:
        question = self.inquiry.question
        tools = build_change_tools(self.runtime, self.inquiry, self.requester) if self.requester else {}
        if self.requester and self.models.choices:
            from interlock.agent.turn.change_list import ListChanges

            tools[ListChanges.name] = ListChanges(
                self.runtime, self.models, self.reads.origin_tracker, self.requester
            )
        if question.subscriber:
            tools[WatchTool.name] = WatchTool(self.runtime, question, question.subscriber, self.reads)
        if self.briefing:
            tools |= self.briefing.build_past_incident_tools(self.destination.find_uncounted_authors)
        return tools | self.notes.session.build_tools()

    def _remark_on_undone_fixes(self) -> list[str]:
        """The model never gets the remarks, so it cannot copy one into a draft or a request."""
        changes = self.changed_code.list_changes()
        if not changes:
            return []
        from interlock.agent.turn.undone_fixes import find_undone_fixes

        runner = self.runtime.calls(self.inquiry.asker, self.inquiry.conversation)
        runner.add_backend(self.record_backend)
        remarks, calls = find_undone_fixes(self.runtime, runner, changes)
        self.reads.uncited_calls += calls
        return remarks


def _report_unusable_sources(runtime: TurnServices, remarks: Remarks) -> None:
    """Count the knowledge sources that failed to open. Their names may be hidden from readers of the answer."""
    # The latest layout needs no fetch. It has no gaps if nothing has needed the sources yet.
    if gaps := runtime.knowledge.layouts.latest_layout.gaps:
        sources = format_count(len(gaps), "knowledge source")
        remarks.unread_notices.append(
            f"Not read: {sources} that could not be opened. `interlock doctor` says why."
        )


def _parse_note_request(runtime: TurnServices, question: Question) -> NoteRequest | None:
    """Parse only the person's own words. They are redacted first, because some rules need the line breaks."""
    if question.note_request or parse_note_request(question.text) is None:
        return question.note_request
    return parse_note_request(runtime.redactor.clean_text(question.text))
