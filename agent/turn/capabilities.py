"""Answers `help` and "what can you do?" from the sources that this user can read, without a model.

The answer names topics and no objects, so it makes no claim about a system and anyone may see it. The list of
what the user may request names objects, and so cites its evidence.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from interlock.agent.access.source_contract.interface import SourceInterface
from interlock.agent.access.visibility.requests import REQUEST_LIST_TOOL
from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.parts import Part, Sentences, Table, render_part_markdown
from interlock.agent.changes.offers.request_list import NOTHING_TO_REQUEST, RequestList
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME
from interlock.core.evidence.model import Evidence
from interlock.core.source_declarations import SOURCES
from interlock.core.text.wording import join_first_names
from interlock.tools.registry import ToolRunner

_MAX_HELP_REQUEST_LENGTH = 80
_HELP_CLAUSE = (
    r"(?:help(?: me)?|usage|commands|who are you|what are you|what is interlock|how can you help(?: me)?"
    r"|how do (?:i|we) use (?:you|this|interlock)|how do you work|what are you connected to"
    r"|what (?:else )?(?:can|do) you (?:do|answer|see|read|help(?: me)? with)(?: for me| here)?"
    r"|what (?:else |questions |kind of questions )?can (?:i|we) ask(?: you)?(?: about)?(?: here)?)"
)
_HELP_REQUEST_PATTERN = re.compile(
    rf"(?:(?:hi|hello|hey|please) )?{_HELP_CLAUSE}(?: (?:and )?{_HELP_CLAUSE})?(?: please)?|hi|hello|hey"
)
_REQUEST_LIST_PATTERN = re.compile(
    r"(?:help requests|(?:what|which)(?: else| changes| actions| tasks| requests)?"
    r" (?:(?:can|may) (?:i|we)|(?:am i|are we) allowed to) (?:request|ask(?: you)? for))(?: here)?"
)


@dataclass(frozen=True)
class Topic:
    """Something to ask about. It is available if the user has one of `tools`; `source` names what it needs.

    Only a topic that the report answers has an example.
    """

    title: str
    example: str
    tools: tuple[str, ...]
    source: str = ""


TOPICS = (
    Topic("Problems", "what is broken?", ("kubernetes_events",), "a Kubernetes cluster"),
    Topic("A namespace", "what is wrong in NAMESPACE?", ("kubernetes_events",)),
    Topic("A workload", "how is NAME, and what changed?", ("rollout_history",)),
    Topic("Runbooks", "is there a runbook for OOMKilled?", ("runbook_search",)),
    Topic("lists and counts", "", ("kubernetes_list",)),
    Topic("logs", "", ("log_search",)),
    Topic("metrics", "", ("metrics_measure",), "metrics"),
    Topic("alerts", "", ("alerts_list", "monitors_list"), "alerts"),
    Topic("infrastructure code", "", ("iac_search",), "infrastructure code"),
    Topic("Terraform plans", "", ("terraform_plan",), "Terraform workspaces"),
    Topic("pipelines", "", ("platform_runs",), "CI and ML pipelines"),
    Topic("models", "", ("platform_versions", "platform_endpoints"), "model registries"),
    Topic("cost", "", ("platform_cost",), "cost"),
    *(
        Topic(topic.title, "", (topic.tool,), topic.title)
        for source in SOURCES
        if (topic := source.help_topic)
    ),
    Topic("Fixes", "roll back NAME (a request that needs approval)", (CHANGE_TOOL_NAME,), "change requests"),
    Topic("Requests", "what can I ask for?", (REQUEST_LIST_TOOL,)),
    Topic("Watches", "tell me when NAME is healthy again", ("watch",)),
)


def is_help_request(text: str) -> bool:
    """Return whether the whole text asks what Interlock can do."""
    return (
        text.strip() == "?" or _matches_whole_text(_HELP_REQUEST_PATTERN, text) or asks_for_request_list(text)
    )


def asks_for_request_list(text: str) -> bool:
    """Return whether the whole text asks what the user may request. A language model understands other wordings."""
    return _matches_whole_text(_REQUEST_LIST_PATTERN, text)


def _matches_whole_text(pattern: re.Pattern[str], text: str) -> bool:
    if len(text) > _MAX_HELP_REQUEST_LENGTH:
        return False
    words = " ".join(re.sub(r"[,.!?/]", " ", text.lower()).split())
    return bool(pattern.fullmatch(words))


def build_request_list_reply(evidence: Evidence, display_id: str, *, asker_id: str) -> CheckedReply:
    """Show the result of the tool `may_request`. The citation keeps it from people who may not see it."""
    report = evidence.parse_data(RequestList)
    rows = tuple(
        (entry.kind, entry.name, entry.namespace, entry.choices, entry.owner) for entry in report.entries
    )
    sentences = tuple(group.format_sentence() for group in report.action_groups)
    parts: list[Part] = []
    if rows:
        parts.append(
            Table(
                title="Requests",
                columns=("kind", "name", "namespace", "choices", "owner"),
                rows=rows,
                evidence=(display_id,),
            )
        )
    if sentences:
        parts.append(Sentences(title="Actions", sentences=sentences, evidence=(display_id,)))
    if not parts:
        return _build_reply(f"{NOTHING_TO_REQUEST} You asked as {asker_id}.", parts)
    return _build_reply("You may request these. Each needs an approval.", parts)


def build_help_reply(
    sources: Sequence[SourceInterface],
    tool_runner: ToolRunner,
    question_tools: Collection[str],
) -> CheckedReply:
    """List the topics that the user can ask about, and the sources that are not set up.

    `question_tools` are the tools that exist for this question only, such as the one that requests a change.
    """
    configured_tools = {name: tool for source in sources for name, tool in source.tools.items()}
    usable_tools = {*_list_usable_tools(sources, tool_runner), *question_tools}
    topics = [topic for topic in TOPICS if usable_tools.intersection(topic.tools)]
    answerable_topics = [topic for topic in topics if topic.example]
    model_titles = [topic.title for topic in topics if not topic.example]
    model_titles += [tool.title for name, tool in configured_tools.items() if name in usable_tools]
    notes = [_format_list("These need a language model", model_titles)]
    missing_sources = [topic.source for topic in TOPICS if topic.source and topic not in topics]
    notes.append(_format_list("Not set up for you here", missing_sources))
    parts: list[Part] = [
        Table(
            columns=("topic", "example"),
            rows=tuple((topic.title, topic.example) for topic in answerable_topics),
        )
    ]
    if any(notes):
        parts.append(Sentences(sentences=tuple(filter(None, notes))))
    brief = "Name a namespace or a workload, and I report what the checks find. I change nothing without an approval."
    return _build_reply(brief, parts)


def _build_reply(brief: str, parts: Sequence[Part]) -> CheckedReply:
    return CheckedReply(
        text="\n\n".join([brief, *map(render_part_markdown, parts)]),
        claims=[],
        brief=brief,
        parts=tuple(parts),
    )


def has_any_source(sources: Sequence[SourceInterface], tool_runner: ToolRunner) -> bool:
    """Return whether the user can read anything besides the runbooks that ship with Interlock."""
    source_tools = {name for topic in TOPICS for name in topic.tools} - {"runbook_search"}
    source_tools.update(name for source in sources for name in source.tools)
    return not source_tools.isdisjoint(_list_usable_tools(sources, tool_runner))


def _list_usable_tools(sources: Sequence[SourceInterface], tool_runner: ToolRunner) -> set[str]:
    tool_names = {name for source in sources for name in (*source.list_registry_tools(), *source.tools)}
    return tool_names - list_unavailable_tools(sources, tool_runner)


def _format_list(label: str, names: Sequence[str]) -> str:
    return f"{label}: {join_first_names(names, len(TOPICS))}." if names else ""
