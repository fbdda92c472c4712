"""Makes a scripted model begin a conversation as a real one does for a fault: with the tool `investigate`.

The script then finds the tool's result at the end of the question's message, and never sees that round.
"""

from __future__ import annotations

import re
from contextlib import contextmanager
from dataclasses import replace

from langchain_core.messages import HumanMessage

from evals.scripted import Says
from tests.fakes.openai_server import Reply, ToolCall, serving

TOOL = "investigate"
_SPEAKER_PATTERN = re.compile(r"\AFrom .*:\n")
_FACTS_TITLE = "Problems that automatic checks found"


def read_subject(prompt):
    """Return the question's first paragraph, or '' if the prompt needs no investigation."""
    if (
        _FACTS_TITLE in prompt
        or "This is a follow-up." in prompt
        or "clusters that the asker may" not in prompt
    ):
        return ""
    return _SPEAKER_PATTERN.sub("", prompt).partition("\n\n")[0][:2_000]


def investigate_first(script):
    """Wrap a script of `ScriptedModel`."""

    def choose_arguments(prompt):
        subject = read_subject(prompt)
        return {"subject": subject} if subject else None

    return _call_first(script, TOOL, choose_arguments)


def read_channel_first(script):
    """Wrap a script of `ScriptedModel`, so that it reads the channel for "catch me up"."""
    return _call_first(
        script, "channel_read", lambda prompt: {} if prompt.startswith("catch me up") else None
    )


def _call_first(script, tool, choose_arguments):
    def reply(messages, tools):
        arguments = choose_arguments(_SPEAKER_PATTERN.sub("", messages[-1].text))
        if tool in tools and messages[-1].type == "human" and arguments is not None:
            return Says(calls=((tool, arguments),))
        folded_messages = []
        for message in messages:
            if message.type == "tool" and message.name == tool:
                folded_messages[-2:] = [HumanMessage(f"{folded_messages[-2].text}\n\n{message.text}")]
            else:
                folded_messages.append(message)
        return script(folded_messages, tools)

    return reply


def investigate_first_over_http(script):
    """Wrap a script of the OpenAI stand-in."""

    def reply(request):
        message = request["messages"][-1]
        is_offered = any(tool["function"]["name"] == TOOL for tool in request.get("tools", ()))
        if is_offered and message["role"] == "user" and (subject := read_subject(str(message["content"]))):
            return Reply(calls=(ToolCall.of(TOOL, subject=subject),))
        return script(fold_investigation(request))

    return reply


def fold_investigation(request):
    """Return the request with the result of `investigate` at the end of the question."""
    messages = []
    for message in request["messages"]:
        calls = messages[-1].get("tool_calls") if messages else None
        if calls and calls[0]["function"]["name"] == TOOL:
            messages[-2:] = [
                {"role": "user", "content": f"{messages[-2]['content']}\n\n{message['content']}"}
            ]
        else:
            messages.append(message)
    return {**request, "messages": messages}


@contextmanager
def serve_investigating_model(script):
    """Serve the script. `requests` holds only what the script saw."""
    requests = []

    def record_request(request):
        requests.append(request)
        return script(request)

    with serving(investigate_first_over_http(record_request)) as server:
        yield replace(server, requests=requests)
