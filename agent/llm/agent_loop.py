"""Runs the configured language models as a LangChain agent with Interlock's tools, and streams the run as
Interlock events.

Guarantees: the run has a recursion limit, a budget that runs low leads to one closing call, and all tools are
read-only. No state is stored between questions; earlier turns are passed in as messages. The run ends when
one model has answered or all models have failed.

The closing call may not use tools, and one call is kept for the check. If large results use up the tokens
first, the answer says that no second reading ran.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, partial
from typing import Any, TypeGuard

from langchain.agents import create_agent
from langchain.agents.middleware import AgentMiddleware
from langchain.agents.middleware.types import InputAgentState, ModelRequest, ModelResponse
from langchain_core.messages import AIMessage, AnyMessage, BaseMessage, HumanMessage
from langchain_core.runnables import RunnableConfig
from langchain_core.tools import BaseTool, StructuredTool
from langgraph.config import get_stream_writer
from langgraph.errors import GraphRecursionError
from pydantic import JsonValue

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.turns import Turn
from interlock.agent.llm.call_order import MAX_PARALLEL_TOOL_CALLS, ToolCallOrder
from interlock.agent.llm.commands.snippets import drop_unfinished_code
from interlock.agent.llm.evidence_text import (
    PAGING_TOOL,
    PAGING_TOOL_DESCRIPTION,
    PageArgs,
    format_evidence_for_model,
    format_evidence_page,
)
from interlock.agent.llm.failures import is_output_truncated
from interlock.agent.llm.guard import ToolCallGuard
from interlock.agent.llm.history import build_history
from interlock.agent.llm.messages import format_conversation
from interlock.agent.llm.middleware import Fallback, ask_current_model, build_call_middleware
from interlock.agent.llm.model_calls import ModelCalls, NoModelAnswered, extract_answer_text
from interlock.agent.llm.models import disable_langsmith_tracing
from interlock.agent.llm.offered_tools import ToolDefinition, ToolOffering
from interlock.agent.llm.prompts import FINAL_ANSWER_PROMPT
from interlock.agent.llm.schemas import to_portable_schema
from interlock.agent.llm.streaming import ModelHandler
from interlock.agent.llm.tool_list import ToolLookup
from interlock.agent.llm.tools import CompositeTool, ToolArtifact
from interlock.core.call_order import get_current_branch
from interlock.core.cancellation import Stopped
from interlock.core.errors import UnknownName
from interlock.core.evidence.model import Evidence
from interlock.core.messaging.events import Event, StatusEvent, TextEvent, ToolFinished, ToolStarted
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.registry import validate_tool_arguments
from interlock.tools.tool import Args, Tool

STEPS_PER_MODEL_CALL = 6
"""Graph steps allowed for one model call.

They cover the hooks before and after it, the call itself and its tools, with a margin.
"""

MAX_TOOL_DESCRIPTION_LENGTH = 1_024
"""Maximum number of characters in a tool description. Azure rejects a longer one."""

ToolCaller = Callable[[str, Mapping[str, JsonValue]], Evidence]


def _build_tools(model_run: ModelRun) -> list[BaseTool]:
    """Wrap every tool as a LangChain tool. Only the registry validates arguments."""
    definitions = model_run.offer.define_tools(model_run.extra_tools)
    wrapped_tools = [_wrap_as_langchain_tool(definition, model_run) for definition in definitions.values()]
    composite_tools = [_wrap_composite_tool(tool, model_run.offer) for tool in model_run.composite_tools]
    return [*composite_tools, _build_evidence_paging_tool(model_run.evidence), *wrapped_tools]


@cache
def _get_json_schema(args_model: type[Args]) -> Mapping[str, Any]:
    return args_model.model_json_schema()


def _wrap_composite_tool(tool: CompositeTool, offer: ToolOffering) -> BaseTool:
    def run_composite_tool(**arguments: Any) -> tuple[str, CompositeTool]:  # noqa: ANN401 - checked below
        args = validate_tool_arguments(tool.name, tool.args, arguments)
        if branch := get_current_branch():
            branch.merge()  # Its reads need their display ids at once.
        return tool.run(args, get_stream_writer()), tool

    schema = to_portable_schema(_get_json_schema(tool.args))
    schema.pop("description", None)
    if len(offer.clusters) < 2:
        schema.get("properties", {}).pop("cluster", None)
    return _JsonSchemaTool(
        name=tool.name,
        description=tool.description,
        args_schema=schema,
        func=run_composite_tool,
        response_format="content_and_artifact",
    )


def _build_evidence_paging_tool(evidence_list: EvidenceList) -> BaseTool:
    """Build the tool that pages through evidence that this question has already read.

    The tool calls no backend.
    """

    def read_evidence_page(**arguments: Any) -> tuple[str, ToolArtifact]:  # noqa: ANN401 - checked below
        page_args = validate_tool_arguments(PAGING_TOOL, PageArgs, arguments)
        display_id = page_args.id.strip("[]")
        evidence = evidence_list.find_by_display_id(display_id)
        if evidence is None:
            raise UnknownName("evidence", page_args.id, evidence_list.get_display_id_map().values())
        return format_evidence_page(display_id, evidence, page_args), ToolArtifact(display_id, evidence)

    return _JsonSchemaTool(
        name=PAGING_TOOL,
        description=PAGING_TOOL_DESCRIPTION,
        args_schema=to_portable_schema(_get_json_schema(PageArgs)),
        func=read_evidence_page,
        response_format="content_and_artifact",
    )


class _JsonSchemaTool(StructuredTool):
    def get_input_schema(self, config: RunnableConfig | None = None) -> type[Args]:
        """Declare no injected arguments. LangGraph would build a model for each tool only to look for them."""
        return Args


@dataclass(eq=False)
class _Investigation(AgentMiddleware):
    """Asks for the best answer so far when the budget runs low."""

    calls: ModelCalls
    closing_prompt: str

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        spend = self.calls.context.spend
        reason = spend.find_final_call_reason(self.calls.slowest_call_seconds)
        if not reason:
            return handler(request)
        closing = HumanMessage(self.closing_prompt.format(reason=reason))
        response = handler(request.override(messages=[*request.messages, closing]))
        spend.set_stop_reason(spend.find_exhaustion_reason() or reason)
        return response if _is_final_answer(response.result[0]) else ModelResponse([AIMessage("")])


def _wrap_as_langchain_tool(definition: ToolDefinition, model_run: ModelRun) -> BaseTool:
    return _JsonSchemaTool(
        name=definition.name,
        description=shorten_with_ellipsis(definition.description, MAX_TOOL_DESCRIPTION_LENGTH),
        args_schema=definition.schema,
        metadata={"title": definition.title},
        # Unlike a closure, a partial has no annotations, which LangGraph would evaluate for every tool.
        func=partial(_call_tool_and_add_evidence, definition.name, model_run),
        response_format="content_and_artifact",
    )


def _call_tool_and_add_evidence(
    tool_name: str, model_run: ModelRun, /, **arguments: JsonValue
) -> tuple[str, ToolArtifact]:
    evidence = model_run.call_tool(tool_name, arguments)
    display_id = model_run.evidence.assign_display_id(evidence)
    text = format_evidence_for_model(display_id, evidence) + model_run.load_instructions(evidence)
    return text, ToolArtifact(display_id, evidence)


def _is_final_answer(message: BaseMessage) -> TypeGuard[AIMessage]:
    return isinstance(message, AIMessage) and not message.tool_calls and not message.invalid_tool_calls


@dataclass(frozen=True)
class ModelRun:
    """The inputs of one run of the models."""

    calls: ModelCalls
    evidence: EvidenceList
    call_tool: ToolCaller
    extra_tools: Mapping[str, Tool[Any]]
    offer: ToolOffering
    system_prompt: str
    initial_context: str
    """The evidence that was read before the first model call, formatted for the model."""
    closing_prompt: str = FINAL_ANSWER_PROMPT
    composite_tools: Sequence[CompositeTool] = ()
    load_instructions: Callable[[Evidence], str] = lambda _: ""
    """Returns the team's instructions that first apply with this result."""
    name_speaker: Callable[[str], str] = lambda _: ""
    """Returns the line that stands above the words of a principal."""


@dataclass(frozen=True)
class ModelAnswer:
    """The final answer of the models.

    `text` is '' if the run ended without an answer, for example because a budget stopped it. `failed` is true
    if no model answered.
    """

    text: str
    failed: bool = False
    ask_again: Callable[[str], AIMessage] | None = None
    """Sends an instruction to the model that answered, after all messages of the run."""
    conversation: str = ""
    """What the model was told besides its evidence."""


def run_agent_loop(
    model_run: ModelRun, earlier_turns: Sequence[Turn], question_text: str, since_last_answer: str
) -> Iterator[Event | ModelAnswer]:
    """Run the agent graph and yield its events. The last item yielded is the `ModelAnswer`."""
    disable_langsmith_tracing()
    calls = model_run.calls
    context = calls.context
    fallbacks = calls.fallbacks
    tools = _build_tools(model_run)
    offered_tools = [tool for tool in tools if tool.name not in model_run.offer.omitted_tools]
    system_prompt = model_run.system_prompt
    terraform_tools = (tool.name for tool in tools if tool.name.startswith("terra"))
    composite_tools = (tool.name for tool in model_run.composite_tools)
    middleware = [
        ToolCallOrder(
            context.spend, stateful_tools={*model_run.extra_tools, *terraform_tools, *composite_tools}
        ),
        ToolLookup(tools, model_run.offer.omitted_tools),
        ToolCallGuard(context.spend, context.redact),
        _Investigation(calls, model_run.closing_prompt),
        Fallback(calls),
        *build_call_middleware(calls),
    ]
    config: RunnableConfig = {
        "recursion_limit": context.limits.max_model_calls * STEPS_PER_MODEL_CALL + 4,
        "max_concurrency": MAX_PARALLEL_TOOL_CALLS + 1,  # one thread waits on the stream
    }
    history = build_history(earlier_turns, model_run.name_speaker)
    fallbacks.notices += history.notices
    fallbacks.limits += history.notices
    question_parts = filter(
        None, [question_text, since_last_answer, model_run.initial_context, *history.notices]
    )
    messages: list[AnyMessage] = [*history.messages, HumanMessage("\n\n".join(question_parts))]
    try:
        model = calls.try_models_in_order(calls.open_current_model, lambda _: None)
        agent = create_agent(model, offered_tools, system_prompt=system_prompt, middleware=middleware)
        state = InputAgentState(messages=[*messages])
        for part in agent.stream(state, config, stream_mode=["values", "custom"], version="v2"):
            if part["type"] == "values":
                messages = part["data"]["messages"]
            elif isinstance(event := part["data"], ToolStarted | ToolFinished | TextEvent | StatusEvent):
                yield event
    except GraphRecursionError:
        context.spend.set_stop_reason("the model took too many steps")
    except NoModelAnswered:
        yield ModelAnswer("", failed=True)
        return
    last_message = messages[-1]
    if not _is_final_answer(last_message):
        yield ModelAnswer("")
        return
    answer_text = extract_answer_text(last_message)
    if is_output_truncated(last_message):
        answer_text = drop_unfinished_code(answer_text) or "The answer was cut inside a command."
        fallbacks.notices.append(f"the answer is cut: {fallbacks.name} reached its limit of output")
        fallbacks.limits.append(fallbacks.notices[-1])
    yield ModelAnswer(
        answer_text,
        conversation=format_conversation(messages),
        ask_again=lambda text: ask_current_model(
            calls, system_prompt, [*messages, HumanMessage(text)], offered_tools
        ),
    )


def ask_checker_model(calls: ModelCalls, checker: ModelCalls | None, system_prompt: str, text: str) -> str:
    """Make one model call without tools or history, and return its text.

    The `checker` model is tried first, then the current model. Return '' if neither answers or the budget is
    used up.
    """
    for model_calls in filter(None, [checker, calls]):
        if calls.context.spend.find_exhaustion_reason():
            calls.fallbacks.limits.append(
                "sentences in free words were not checked: no budget was left for it"
            )
            break
        try:
            return extract_answer_text(ask_current_model(model_calls, system_prompt, [HumanMessage(text)]))
        except Stopped:
            raise
        except Exception as error:  # provider exceptions have no common base class
            limit_text = (
                "sentences in free words were not checked"
                if model_calls is calls
                else f"{model_calls.fallbacks.name} did not check"
            )
            calls.fallbacks.limits.append(f"{limit_text}: {calls.describe_call_failure(error)[0]}")
    return ""


def request_corrected_answer(calls: ModelCalls, answer: ModelAnswer, instruction: str) -> str:
    """Ask the current model to rewrite its answer according to `instruction`.

    Return '' if the call fails, if the new answer is cut off or calls a tool, or if the budget does not cover
    this call and one more check.
    """
    spend = calls.context.spend
    if answer.ask_again is None or spend.find_final_call_reason(calls.slowest_call_seconds, needed_calls=2):
        return ""
    try:
        message = answer.ask_again(instruction)
    except Stopped:
        raise
    except Exception as error:  # provider exceptions have no common base class
        calls.fallbacks.limits.append(
            f"unverified sentences were not mended: {calls.describe_call_failure(error)[0]}"
        )
        return ""
    is_unusable = message.tool_calls or message.invalid_tool_calls or is_output_truncated(message)
    return "" if is_unusable else calls.context.redact(extract_answer_text(message))
