"""Holds the state of a question while it is being answered. Every step reads and extends it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

from pydantic import JsonValue

from interlock.agent.alerts.alert import Alert
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.stored import read_call_records
from interlock.agent.answers.turns import Turn
from interlock.agent.commands.contexts import ClusterContexts
from interlock.agent.context.calls import QuestionCalls, ToolCaller
from interlock.agent.context.reader import Reader
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.offers.action_list import describe_enabled_actions
from interlock.agent.offers.fix_tool import FIX_TOOL_NAME, build_fix_tool
from interlock.agent.offers.owners import GitOwnershipChecker
from interlock.agent.offers.request_list import ListRequests
from interlock.agent.question.model import Question, format_question_prompt
from interlock.agent.question.quotes import (
    convert_quotes_to_evidence,
    format_picture_notices,
    format_unread_notices,
    list_attachments,
)
from interlock.agent.question.speakers import is_service_id, list_answer_authors
from interlock.agent.routing.fleet_routing import FleetRoute
from interlock.agent.routing.mentions import list_mentioned_clusters, list_placed_clusters
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.source_contract.source import SourceServices
from interlock.agent.spend import Spend
from interlock.agent.team.briefing import TeamBriefing
from interlock.agent.team.notes.session import NoteSession
from interlock.agent.turn.change_request import (
    CHANGE_TOOL_NAME,
    WithdrawChange,
    create_change_requester,
)
from interlock.agent.turn.cluster_coverage import has_read_other_clusters
from interlock.agent.turn.drafts import TurnDrafts
from interlock.agent.turn.named_offers import build_change_offer_tool, withdraw_corrected_requests
from interlock.agent.visibility.call_records import add_call_records
from interlock.agent.visibility.data_origins import OriginTracker
from interlock.agent.watches.tool import WatchTool
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import SystemClock
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord
from interlock.core.messaging.events import Event
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.redaction import Redactor
from interlock.core.source_outages import limit_source_wait
from interlock.core.store.typed_values import TypedValueStore
from interlock.tools.analysis.fleet.report import FleetReport
from interlock.tools.analysis.fleet.survey import Fleet
from interlock.tools.analysis.sql.inputs import QueryInputs
from interlock.tools.iac.drafts.changed_code import ChangedCodeLog
from interlock.tools.tool import Tool

if TYPE_CHECKING:
    from langchain.agents.middleware import AgentMiddleware
    from langchain_core.language_models import BaseChatModel

    from interlock.agent.llm.model_calls import FallbackModel
    from interlock.agent.sharing.cache import SharedCalls

MAX_FRESH_AGE = timedelta(minutes=2)


class TurnServices(SourceServices, Protocol):
    """What answering a question needs: the sources, their extra tools and the models."""

    @property
    def middleware(self) -> Sequence[AgentMiddleware]: ...
    @property
    def model(self) -> Callable[[], BaseChatModel] | None: ...
    @property
    def remote(self) -> Mapping[str, Tool[Any]]: ...
    @property
    def shared_calls(self) -> SharedCalls: ...


class ActiveTurn:
    """The evidence read, the budget spent and the model in use."""

    def __init__(
        self,
        runtime: TurnServices,
        question: Question,
        previous_turns: Sequence[Turn],
        conversation: str,
        models: list[FallbackModel],
        route: FleetRoute,
        spend: Spend,
        *,
        build_model_tools: Callable[[ActiveTurn], Mapping[str, Tool[Any]]] = lambda _: {},
    ) -> None:
        self.runtime = runtime
        self.question = question
        self.previous_turns = previous_turns
        self.conversation = conversation
        self.models = models
        self._clear_progress()
        self.uncited_calls: list[CallRecord] = [*question.source_calls]
        self.mode = self.models[0].name if self.models else BUILT_IN_MODEL
        self.spend = spend
        self.evidence = EvidenceList()
        self.route = route
        self.target = self.route.target
        self.change_requester = create_change_requester(runtime, question, conversation, self.mode)
        clusters = runtime.clusters
        self.extra_tools = {**self._build_change_tools(), **build_model_tools(self)}
        if question.subscriber:
            self.extra_tools[WatchTool.name] = WatchTool(runtime, question, question.subscriber, self)
        self.mentioned_clusters = (
            list_mentioned_clusters(question, previous_turns, clusters.directory) if models else ()
        )
        """The clusters in the question's words. They choose nothing; they only keep code from assuming the default."""
        is_cluster_given = bool(question.alert or (question.cluster and not question.is_cluster_default))
        self.given_cluster = self.target.cluster if is_cluster_given else ""
        """The cluster of a flag or an alert."""
        placed_clusters = list_placed_clusters(question, clusters.directory) if models else ()
        self.named_clusters = tuple(filter(None, [self.given_cluster, *placed_clusters]))
        self.origin_tracker = OriginTracker(
            runtime, self.target.cluster or clusters.default, self.named_clusters
        )
        self.origin_tracker.add_turn_origins(previous_turns)
        self.briefing: TeamBriefing | None = None
        if self.models:
            cluster = self.target.cluster or clusters.default
            self.briefing = TeamBriefing(
                runtime,
                question,
                conversation,
                cluster,
                self.origin_tracker,
                self.evidence,
                self.limit_messages.append,
                provider=models[0].provider,
                count_model_calls=lambda: spend.get_usage().model_calls,
            )
            self.extra_tools |= self.briefing.build_past_incident_tools(self.find_uncounted_authors)
        self.notes = NoteSession(runtime, question, self.origin_tracker, [model.provider for model in models])
        self.extra_tools |= self.notes.build_tools()
        self.tool_runner = runtime.calls(
            question.principal,
            conversation,
            watch=self._record_evidence,
            cluster=self.target.cluster,
            origins=self.origin_tracker.get_origins,
            more=self.extra_tools,
            sources=question.sources,
        )
        self.prompt_time = self.tool_runner.clock.now()
        """The time that the model is given as the present. Its answer is checked against the same time."""
        self.quoted_evidence = convert_quotes_to_evidence(question.quotes, self.tool_runner)
        self.unread_notices: list[str] = [
            *map(runtime.redactor.clean_text, format_unread_notices(question.quotes))
        ]
        self.notices += map(runtime.redactor.clean_text, format_picture_notices(question.quotes))
        self.alert = _serialize_redacted_alert(question.alert, runtime.redactor)
        self.question_text = runtime.redactor.clean_text(self.target.text)
        self.drafts = TurnDrafts(runtime, self.question_text, previous_turns, self.evidence)
        self.changed_code = ChangedCodeLog()
        self._add_backends()
        self.single_cluster = self.target.cluster
        self.question_prompt = format_question_prompt(
            self.question_text, self.alert, self.given_cluster if models else self.single_cluster
        )
        self.fleet_report: FleetReport | None = None
        if self.route.lookup:
            self._record_evidence(self.route.lookup)

    def _clear_progress(self) -> None:
        self.snapshots_released_at = self.runtime.clock.now()
        self.limit_messages: list[str] = []
        self.notices: list[str] = []
        self.survey_ids: set[str] = set()
        """The ids of the evidence of which the model got only a selection of facts."""
        self.recalled_note_ids: set[str] = set()
        self.subject_keys: set[str] = set()
        """The keys under which later investigations find this turn."""
        self.summary_conversation = ""
        """Once the model has read the channel, the conversation that stores the answer."""
        self.quoted_author_ids: set[str] = set()
        self.can_offer = True
        self.investigated_clusters: list[str] = []
        self.step_marks: set[str] = set()
        self.finding = Finding()
        self.revises_finding = False
        self.named_series: dict[str, str] = {}

    def _add_backends(self) -> None:
        attachments = list_attachments(self.question.quotes)
        if self.previous_turns and not self.question.shared:  # a chat thread brings its files again
            from interlock.agent.question.uploads import list_earlier_files

            attachments[:0] = list_earlier_files(
                self.runtime.store, self.conversation, self.question.principal.id
            )
        query_inputs = QueryInputs(attachments, self.evidence.find_by_display_id, self.question_text)
        self.tool_runner.add_backend(query_inputs)
        self.tool_runner.add_backend(self.drafts)
        self.tool_runner.add_backend(self.changed_code)
        self.tool_runner.add_backend(self)

    def _build_change_tools(self) -> dict[str, Tool[Any]]:
        requester = self.change_requester
        if requester is None:
            return {}
        settings = self.runtime.settings.get_section(ApprovalsSettings)
        catalogue = describe_enabled_actions(settings)
        ownership = GitOwnershipChecker(self.runtime, requester.change_client)
        fix_tool = build_fix_tool(ownership, self.question.principal)
        change_tool = build_change_offer_tool(requester, catalogue, fix_tool)
        withdraw_corrected = partial(withdraw_corrected_requests, requester)
        return {
            CHANGE_TOOL_NAME: change_tool,
            WithdrawChange.name: WithdrawChange(requester),
            FIX_TOOL_NAME: build_fix_tool(ownership, self.question.principal, withdraw_corrected),
            ListRequests.name: ListRequests(
                self.runtime, requester.change_client, requester.principal, self.question.group_reader
            ),
        }

    def list_focused_evidence(self) -> list[Evidence]:
        """Return what the model asked for, and what was read about single namespaces for an alert."""
        return [
            evidence for _, evidence in self.evidence.list_with_display_ids() if self._is_focused(evidence)
        ]

    def _is_focused(self, evidence: Evidence) -> bool:
        if evidence.id not in self.survey_ids:
            return True
        if self.is_about_alert:
            return bool(evidence.args.get("namespace")) and evidence.tool != "diagnose"
        return not evidence.args.get("names_only")

    @property
    def is_about_alert(self) -> bool:
        """Whether the question is an alert, or another app's post of one."""
        return bool(self.alert) or self.question.principal.surface == TRIAGE_SURFACE

    def list_read_calls(self, text: str = "") -> list[CallRecord]:
        """Return the calls behind all that the model has read so far, also in earlier answers.

        Code lists names in every namespace to find a subject. Those count only where `text` repeats one.
        """
        calls = [*self.uncited_calls, *self.tool_runner.failed_calls]
        for evidence in self.evidence.list_after_earlier_calls():
            is_model_call = bool(self.models) and evidence.id not in self.survey_ids
            if is_model_call or not evidence.args.get("names_only"):
                calls += evidence.list_call_records()
        for previous_turn in self.previous_turns:
            calls += previous_turn.answer.calls
        record = add_call_records(
            {"text": text}, (), calls, self.tool_runner.object_names, self.runtime.sources
        )
        return read_call_records(record)

    def keep_typed_values(self) -> None:
        """Let this and the asker's later questions use the addresses and IBANs that they typed."""
        typed_text = "\n".join([self.question.text, *self.question.typed_values])
        values_by_marker = self.tool_runner.hidden_values.add_typed_text(typed_text)
        typed_values = TypedValueStore(self.runtime.store, SystemClock(), self.question.principal.id)
        typed_values.save_values(values_by_marker)

    def build_cluster_contexts(self) -> ClusterContexts:
        """Return the contexts for the answer's commands. If it read or was asked about others, none is assumed."""
        cluster = self.target.cluster
        if has_read_other_clusters(self.target, self.evidence, self.route.lookup):
            cluster = ""
        if self.mode != BUILT_IN_MODEL and set(self.mentioned_clusters) - {cluster}:
            cluster = ""
        contexts = ClusterContexts.from_directory(self.runtime.clusters.directory, cluster)
        return replace(contexts, mentioned_clusters=self.mentioned_clusters)

    def release_snapshots(self) -> None:
        """Let the next tools read the clusters anew."""
        self.snapshots_released_at = self.tool_runner.clock.now()
        if fleet := self.tool_runner.get_backend(Fleet):
            for cluster in self.runtime.clusters.names:
                fleet.release_snapshot(cluster)

    def forbid_changes(self) -> None:
        """Let the rest of the turn neither withdraw nor offer a change."""
        self.can_offer = False
        self.question = replace(self.question, can_request_changes=False)
        if self.change_requester:
            self.change_requester.can_request = False

    def follow_route(self, route: FleetRoute) -> None:
        """Continue the turn in the cluster of `route`."""
        self.route = route
        self.target = route.target
        self.single_cluster = route.target.cluster
        self.question_text = self.runtime.redactor.clean_text(route.target.text)
        self.tool_runner = self.tool_runner.copy_for_cluster(route.target.cluster)
        if route.lookup:
            self._record_evidence(route.lookup)

    def _record_evidence(self, evidence: Evidence) -> None:
        self.origin_tracker.add_evidence_origins(evidence)
        self.evidence.add(evidence)
        if self.question.on_read:
            self.question.on_read(evidence.list_call_records())

    def forget_old_objects(self) -> None:
        """Let the next calls read the clusters anew, if the question's snapshots are older than `MAX_FRESH_AGE`."""
        if self.runtime.clock.now() - self.snapshots_released_at > MAX_FRESH_AGE:
            self.release_snapshots()

    def format_evidence_blocks(self, results: Iterable[Evidence]) -> list[str]:
        """Add results to the turn, and return their text for the model."""
        blocks = []
        for evidence in results:
            self._record_evidence(evidence)
            blocks.append(format_evidence_for_model(self.evidence.get_display_id(evidence.id), evidence))
        return blocks

    @contextmanager
    def limit_unasked_reads(self) -> Iterator[None]:
        """Give the reads that code chooses for a model short deadlines."""
        limits = self.runtime.limits
        self.limit_cluster_reads(limits.initial_read_seconds)
        try:
            with limit_source_wait(limits.source_seconds, total_seconds=limits.initial_read_seconds):
                yield
        finally:
            self.limit_cluster_reads(limits.max_seconds)

    def find_uncounted_authors(self, quoted_turns: Iterable[Turn], other_ids: Iterable[str] = ()) -> set[str]:
        """Return the people behind `quoted_turns` or in `other_ids` who are no speakers where the answer will be stored."""
        author_ids = {
            author for quoted in quoted_turns for author in list_answer_authors(self.runtime, quoted)
        }
        author_ids.update(other_ids)
        if author_ids:
            threads = ThreadStore(self.runtime.store, SystemClock())
            speaker_ids = threads.list_speakers(self.summary_conversation or self.conversation)
            author_ids -= {self.question.principal.id, *speaker_ids}
        return {author_id for author_id in author_ids if not is_service_id(author_id)}

    def record_quoted_authors(self, author_ids: Iterable[str]) -> None:
        """Make these people speakers where the answer will be stored, so that their erasure reaches it."""
        threads = ThreadStore(self.runtime.store, SystemClock())
        for author_id in author_ids:  # erasure takes the ids of one call for one person
            threads.record_speaker(self.summary_conversation or self.conversation, [author_id])
            self.quoted_author_ids.add(author_id)

    def limit_cluster_reads(self, max_seconds: float | None = None) -> None:
        """Let cluster reads run for `max_seconds`, by default the limit of work without a model."""
        max_seconds = max_seconds or self.runtime.limits.read_seconds
        seconds = min(max_seconds, self.spend.get_remaining_seconds())
        self.tool_runner.time_limits.limit_question(seconds, f"{max_seconds:g} seconds were used up")

    def create_context_reader(
        self,
        emit: Callable[[Event], None],
        spend: Spend,
        cluster: str = "",
        call_tool: ToolCaller | None = None,
    ) -> Reader:
        """Return a reader of `cluster`, by default the turn's."""
        runner = self.tool_runner.copy_for_cluster(cluster) if cluster else self.tool_runner
        tracked_call = self.origin_tracker.wrap_tool_call(
            call_tool or runner.call_tool, cluster or self.target.cluster
        )
        return Reader(QuestionCalls(tracked_call, self.evidence, spend, emit, self.tool_runner.clock.now()))

    def append_default_namespace(self, text: str, reader: Reader) -> str:
        """Return the text, with the default namespace appended if it names no object or namespace."""
        if self.default_namespace and not reader.names.find_object_mentions(text):
            return f"{text} in {self.default_namespace}"
        return text

    @property
    def is_follow_up(self) -> bool:
        """Whether a person continues an investigation. Help and notes are none, and Interlock's own questions measure anew."""
        if self.alert or not self.question.can_request_changes:
            return False
        answers = [turn.answer for turn in self.previous_turns]
        return any(answer.verdict or not answer.is_built_in for answer in answers)

    @property
    def default_namespace(self) -> str:
        """The namespace to assume if the question names none.

        It is '' if an alert, an earlier turn or an attachment sets the scope.
        """
        return (
            ""
            if self.alert or self.previous_turns or self.quoted_evidence.keys() - {"thread"}
            else self.question.namespace
        )


def _serialize_redacted_alert(alert: Alert | None, redactor: Redactor) -> dict[str, JsonValue] | None:
    """Convert an alert and the other alerts of its group to the input format of the diagnosis.

    The result is redacted because it goes to the model.
    """
    if alert is None:
        return None
    member_alerts: list[JsonValue] = (
        [_serialize_alert(member) for member in alert.members] if len(alert.members) > 1 else []
    )
    redacted_alert, _ = redactor.clean_value(
        {**_serialize_alert(alert), **({"others": member_alerts} if member_alerts else {})}
    )
    return redacted_alert if isinstance(redacted_alert, dict) else None


def _serialize_alert(alert: Alert) -> dict[str, JsonValue]:
    text_fields = {
        "name": alert.name,
        "status": alert.status,
        "summary": alert.summary,
        "description": alert.description,
    }
    time_fields = {"starts_at": alert.starts_at.isoformat()} if alert.starts_at else {}
    time_fields |= {"ends_at": alert.ends_at.isoformat()} if alert.ends_at else {}
    return {
        **text_fields,
        **time_fields,
        "labels": dict(alert.labels),
        "annotations": dict(alert.annotations),
    }
