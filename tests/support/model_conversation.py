"""A scripted conversation on the demo's repository: it reads, drafts, is repaired and overflows its context."""

from __future__ import annotations

import json
import re
from collections import deque
from dataclasses import dataclass, field, replace

from interlock.core.messaging.events import ToolFinished
from tests.fakes.model_protocols import Answer, nodes

VALUES_FILE = "releases/wisteria/acquirer.yaml"
_READ_CODE = Answer(call=("iac_read", {"paths": [VALUES_FILE]}))
_READ_RUNBOOK = Answer(call=("runbook_read", {"path": "runbooks/payments-declined.md"}), thinking="Next.")
_NEW_PAGE = {"path": "runbooks/limits.md", "text": "# Limits\n"}
_TRUE_ANSWER = Answer("The limit is 600 requests a minute [LAST].")
_FALSE_ANSWER = Answer("The limit is 98765 requests a minute [LAST].")
REPLIES_BY_QUESTION = {
    "why are all payments in wisteria declined?": [_READ_RUNBOOK, _READ_CODE, _TRUE_ANSWER],
    "add a page about limits": [
        Answer(call=("iac_draft", {"title": "Describe limits", "add": [_NEW_PAGE]})),
        _READ_CODE,
        _FALSE_ANSWER,
        _TRUE_ANSWER,
    ],
    "which limit does acquirer have?": [
        _READ_RUNBOOK,
        Answer(fault="overflow"),
        _READ_CODE,
        _FALSE_ANSWER,
        _TRUE_ANSWER,
    ],
}


def read_tools(body):
    return body.get("tools") or body.get("toolConfig", {}).get("tools")


def list_tool_names(body):
    return [node["name"] for node in nodes(read_tools(body)) if isinstance(node.get("name"), str)]


def read_system_prompt(body):
    return body.get("system") or body.get("systemInstruction") or (body.get("messages") or body["input"])[0]


@dataclass
class ScriptedConversation:
    """Plays the model and the person. The model calls only tools of its list, as a provider's model does."""

    replies: deque = field(default_factory=deque)
    prefixes: set = field(default_factory=set)

    def choose_reply(self, request):
        if not read_tools(request.body):
            return Answer("1 holds\nV1 observed")
        self.prefixes.add(json.dumps([read_tools(request.body), read_system_prompt(request.body)]))
        reply = self.replies.popleft()
        tool_names = list_tool_names(request.body)
        if reply.call and reply.call[0] not in tool_names and "call_tool" in tool_names:
            name, arguments = reply.call
            return replace(reply, call=("call_tool", {"name": name, "arguments": arguments}))
        if reply.text:
            display_ids = re.findall(r"\[(E\d+)\] \w+:", json.dumps(request.body))
            return Answer(reply.text.replace("LAST", display_ids[-1]))
        return reply

    def ask_questions(self, runtime):
        """Hold the conversation, and return what went wrong."""
        problems = []
        answers = []
        for question, replies in REPLIES_BY_QUESTION.items():
            self.replies = deque(replies)
            *events, last_event = runtime.ask(question, continued=bool(answers))
            answer = last_event.answer.model_dump(mode="json")
            answers.append(answer)
            called_tools = {reply.call[0] for reply in replies if reply.call}
            calls = [event for event in events if isinstance(event, ToolFinished)]
            problems += [call.error for call in calls if call.error and call.tool in called_tools]
            is_verified = all(claim["verified"] for claim in answer["claims"])
            is_from_model = answer["mode"] == runtime.limits.model and "is 600" in answer["answer"]
            if self.replies or not (is_verified and is_from_model):
                problems.append(f"{question!r} got {answer['answer'][:80]!r}, {answer['notices']}")
        if not answers[1].get("draft"):
            problems.append("the second answer has no draft")
        if not any("its context was full" in limit for limit in answers[2]["limits"]):
            problems.append("the third answer does not name the overflow")
        if len(self.prefixes) != 1:
            problems.append(f"the tools or the system prompt had {len(self.prefixes)} versions")
        return problems
