"""The `ask` and `triage` tools.

They run the same conversation as every other surface, report its events as progress, and return its answer.
"""

from __future__ import annotations

import re
from abc import abstractmethod
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Annotated

from mcp_types import ToolAnnotations
from pydantic import BaseModel, ConfigDict, Field, JsonValue

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.core.errors import BadInput, InterlockError
from interlock.core.messaging.events import StatusEvent, ToolFinished, ToolStarted
from interlock.surfaces.event_sanitizer import sanitize_events
from interlock.surfaces.mcp.cluster_names import build_cluster_fields, list_evidence_clusters
from interlock.surfaces.mcp.notes import format_note_proposal
from interlock.surfaces.mcp.result_size import build_sized_result
from interlock.surfaces.mcp.results import Reply
from interlock.surfaces.mcp.schemas import compact_json_schema
from interlock.surfaces.mcp.tool import Args, McpTool, McpToolDescriptor
from interlock.tools.registry import validate_tool_arguments

if TYPE_CHECKING:
    from mcp_types import CallToolResult

    from interlock.agent.intake.model import Question
    from interlock.agent.runtime import Runtime
    from interlock.surfaces.mcp.caller import McpCaller
    from interlock.surfaces.mcp.reads import RuntimeProvider
    from interlock.surfaces.mcp.workers import ProgressCallback
    from interlock.surfaces.questions.client import QuestionClient
    from interlock.surfaces.rate_limits import RateLimiter

MAX_QUESTION_LENGTH = 20_000
_IdempotencyKey = Annotated[
    str, Field(max_length=200, description="random; over HTTP, a repeat gets the same answer")
]
_CONVERSATION_ID_PATTERN = re.compile(r"cv_[0-9a-f]{16}")
_QUESTION_TOOL_HINTS = ToolAnnotations(read_only_hint=True, open_world_hint=True)
"""These tools are open-world because they may call a hosted model, if one is configured."""
ANSWER_SCHEMA: dict[str, JsonValue] = {
    "type": "object",
    "properties": {
        "brief": {"type": "string"},
        "answer": {"type": "string"},
        "conversation": {"type": "string"},
    },
    "required": ["answer", "conversation"],
}


class AskArgs(BaseModel):
    """The arguments of the `ask` tool."""

    model_config = ConfigDict(extra="forbid")

    question: str = Field(min_length=1, max_length=MAX_QUESTION_LENGTH)
    conversation: str = ""
    cluster: str = ""
    idempotency_key: _IdempotencyKey = ""


class TriageArgs(BaseModel):
    """The arguments of the `triage` tool."""

    model_config = ConfigDict(extra="forbid")

    alert: dict[str, JsonValue] = Field(description="Alertmanager webhook, or one alert with labels")
    text: str = Field("", max_length=MAX_QUESTION_LENGTH, description="what else is known")
    cluster: str = ""
    idempotency_key: _IdempotencyKey = ""


@dataclass(frozen=True)
class QuestionQueue:
    """The service's queue and limits, which MCP shares with the API."""

    client: QuestionClient
    limiter: RateLimiter

    def ask_question(
        self, caller: McpCaller, question: Question, key: str, report_progress: ProgressCallback
    ) -> tuple[Question, Answer]:
        """Return the question, which now has a conversation, and its answer."""
        with self.limiter.hold_connection_slot(caller.principal.id):
            ticket = self.client.accept_question(question, token_id=caller.token_id, idempotency_key=key)
            try:
                events = self.client.follow_question(ticket)
                return ticket.question, _report_progress_until_answer(events, report_progress)
            finally:
                self.client.release_ticket(ticket)


class _QuestionTool(McpTool):
    def __init__(self, get_runtime: RuntimeProvider, queue: QuestionQueue | None) -> None:
        self._get_runtime = get_runtime
        self._queue = queue

    @abstractmethod
    def _build_question(self, caller: McpCaller, args: Args) -> Question: ...

    def call(self, caller: McpCaller, args: Args, report_progress: ProgressCallback) -> CallToolResult:
        """Ask the question, report its events as progress, and return the answer."""
        from interlock.core.store.conversations import generate_conversation_id

        question = self._build_question(caller, args)
        question = replace(question, has_request_scope="request" in caller.scopes)
        runtime = self._get_runtime()
        withheld = runtime.settings.withheld
        withheld.refuse_keys(
            [*withheld.list_keys("agent", "model"), *withheld.list_keys("agent", "base_url")]
        )
        if self._queue:
            key = str(args.get("idempotency_key", ""))
            question, answer = self._queue.ask_question(caller, question, key, report_progress)
        else:
            question = replace(question, conversation=question.conversation or generate_conversation_id())
            answer = _report_progress_until_answer(runtime.ask(question), report_progress)
        return build_sized_result(_build_answer_reply(answer, question, runtime), runtime, caller)


class AskTool(_QuestionTool):
    """The MCP tool that answers a natural-language question."""

    descriptor = McpToolDescriptor(
        name="ask",
        title="Ask a question",
        description="Answers a question in words; each statement names its evidence.",
        input_schema=compact_json_schema(AskArgs.model_json_schema()),
        output_schema=ANSWER_SCHEMA,
        hints=_QUESTION_TOOL_HINTS,
    )

    def _build_question(self, caller: McpCaller, args: Args) -> Question:
        from interlock.agent.intake.model import Question

        ask_args = validate_tool_arguments(self.descriptor.name, AskArgs, args)
        return Question(
            ask_args.question,
            caller.principal,
            _validate_conversation_id(ask_args.conversation),
            cluster=ask_args.cluster,
            fed_by=(caller.alias,),
        )


class TriageTool(_QuestionTool):
    """The MCP tool that explains an alert."""

    descriptor = McpToolDescriptor(
        name="triage",
        title="Triage an alert",
        description="Says what is broken behind an alert, since when and why.",
        input_schema=compact_json_schema(TriageArgs.model_json_schema()),
        output_schema=ANSWER_SCHEMA,
        hints=_QUESTION_TOOL_HINTS,
    )

    def _build_question(self, caller: McpCaller, args: Args) -> Question:
        from interlock.agent.intake.alerts.alert import parse_alert_document
        from interlock.agent.intake.model import Question

        triage_args = validate_tool_arguments(self.descriptor.name, TriageArgs, args)
        alert = parse_alert_document(dict(triage_args.alert))
        return Question(
            triage_args.text,
            caller.principal,
            alert=alert,
            cluster=triage_args.cluster,
            fed_by=(caller.alias,),
        )


def _validate_conversation_id(conversation: str) -> str:
    if conversation and not _CONVERSATION_ID_PATTERN.fullmatch(conversation):
        raise BadInput("this is no conversation", hint="give the one that an earlier answer came with")
    return conversation


def _report_progress_until_answer(events: Iterator[TurnEvent], report_progress: ProgressCallback) -> Answer:
    for event in sanitize_events(events, ()):
        if isinstance(event, AnswerEvent):
            return event.answer
        message = _format_progress_message(event)
        if message:
            report_progress(message)
    raise InterlockError("the conversation ended without an answer", hint="see `interlock doctor`")


def _format_progress_message(event: TurnEvent) -> str:
    if isinstance(event, StatusEvent):
        return event.text
    if isinstance(event, ToolStarted):
        return f"{event.tool} ..."
    return f"{event.tool}: {event.error or event.summary}" if isinstance(event, ToolFinished) else ""


def _build_answer_reply(answer: Answer, question: Question, runtime: Runtime) -> Reply:
    from interlock.surfaces.result_tables import render_table_lines

    references: list[JsonValue] = []
    clusters: set[str] = set()
    for citation in answer.evidence:
        references.append({"id": citation.id, "uri": f"evidence://{citation.ref}", "tool": citation.tool})
        with suppress(InterlockError):  # the answer's limits say if evidence was not stored
            clusters |= list_evidence_clusters(runtime.evidence.get(citation.ref, question.principal))
    fields: dict[str, JsonValue] = {
        **build_cluster_fields(clusters, runtime, question.principal),
        "conversation": question.conversation,
        "brief": answer.brief,
        "evidence": references,
    }
    answer_json = answer.model_dump(mode="json")
    for name in ("verdict", "limits", "mode", "parts", "offers", "draft", "notices"):
        if answer_json.get(name):
            fields[name] = answer_json[name]
    if answer.offers:
        fields["suggested_calls"] = [
            f"{offer.label}: request_change {offer.model_dump_json(include={'action', 'args', 'reason'})}"
            for offer in answer.offers
        ]
    blocks = [answer.answer, *("\n".join(render_table_lines(table)) for table in answer.tables)]
    return Reply(
        "\n\n".join(blocks) + format_note_proposal(answer, question.conversation),
        fields,
        text_field="answer",
        detail_fields=("brief", "verdict", "parts"),
    )
