"""What the stand-in's model does in each case, and what must hold of the product's answer."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from tests.fakes.model_protocols import Answer, nodes
from tests.fakes.model_providers import QUOTA_SECONDS, Request

Json = dict[str, Any]
PAUSE_SECONDS = 180
FINAL_TEXT = "Note: this is the model's own answer."
_NAMESPACE = {"namespace": "wisteria"}
READS: tuple[tuple[str, Json], ...] = (
    ("kubernetes_list", {**_NAMESPACE, "kind": "pods"}),
    ("kubernetes_events", _NAMESPACE),
    ("recent_changes", _NAMESPACE),
    ("kubernetes_get", {**_NAMESPACE, "kind": "deployment", "name": "arcades-api"}),
    ("log_search", {**_NAMESPACE, "workload": "arcades-api"}),
    ("kubernetes_get", {**_NAMESPACE, "kind": "deployment", "name": "acquirer"}),
    ("log_search", {**_NAMESPACE, "workload": "acquirer"}),
    ("rollout_history", {**_NAMESPACE, "name": "acquirer"}),
    ("kubernetes_list", {**_NAMESPACE, "kind": "configmaps"}),
    ("runbook_search", {"query": "payments are declined"}),
    ("kubernetes_list", {**_NAMESPACE, "kind": "services"}),
    ("log_search", {**_NAMESPACE, "text": "declined"}),
)
_FIX: Json = {
    "steps": [
        {
            "action": "rollout-undo",
            "args": {**_NAMESPACE, "kind": "Deployment", "name": "acquirer", "revision": 1},
        }
    ],
    "reason": "The declines began with this rollout.",
    "symptom": {
        **_NAMESPACE,
        "title": "declined payments",
        "workload": "arcades-api",
        "lines": "declined",
        "among": "outcome",
        "at_most": 0.2,
    },
}


@dataclass(frozen=True)
class Outcome:
    """What the user and the stand-in saw of one question."""

    answer: Json
    statuses: Sequence[str]
    tool_errors: Sequence[str]
    tool_names: Sequence[str]


@dataclass(frozen=True)
class Case:
    """The model's replies before its final text, and the case's own condition."""

    name: str
    replies: Sequence[Answer]
    holds: Callable[[Outcome], bool]

    def build_script(self, on_wait: Callable[[], None]) -> Callable[[Request], Answer]:
        replies = iter(self.replies)

        def choose_reply(request: Request) -> Answer:
            tools = request.body.get("tools") or request.body.get("toolConfig")
            if not tools:
                return Answer("1 advice")
            reply = next(replies, Answer(FINAL_TEXT))
            if reply.pause_seconds or reply.exhausts_quota:
                on_wait()
            is_gemini = "contents" in request.body
            if is_gemini and reply.call and reply.call[0] == "offer_fix":
                schema = next(node for node in nodes(tools) if node.get("name") == "offer_fix")
                return Answer(call=("offer_fix", _follow_wire_schema(_FIX, schema["parameters"])))
            return reply

        return choose_reply


def _follow_wire_schema(value: Any, schema: Json) -> Any:  # noqa: ANN401 - any JSON
    """Write a value as a model must that obeys Gemini's schema: with all required fields, and text for text."""
    if isinstance(value, list):
        return [_follow_wire_schema(element, schema["items"]) for element in value]
    if not isinstance(value, dict):
        return value
    if schema["type"] == "STRING":
        return json.dumps(value)
    fields = dict.fromkeys(schema.get("required", ()), 1) | value
    return {name: _follow_wire_schema(field, schema["properties"][name]) for name, field in fields.items()}


def _build_draft_reply(line_count: int) -> Answer:
    page = {
        "path": "runbooks/declines.md",
        "text": "# Declines\n" + "Read the log of the acquirer.\n" * line_count,
    }
    return Answer(call=("iac_draft", {"title": "Describe declines", "add": [page]}))


def _has_waited(outcome: Outcome, seconds: float) -> bool:
    is_announced = any(status.startswith("waiting") and " UTC" in status for status in outcome.statuses)
    return is_announced and outcome.answer["usage"]["seconds"] >= seconds


CASES = (
    Case(
        "three minutes of pings",
        [Answer(call=READS[0]), Answer(FINAL_TEXT, pause_seconds=PAUSE_SECONDS)],
        lambda outcome: _has_waited(outcome, PAUSE_SECONDS),
    ),
    Case(
        "a minute of throttling",
        [Answer(call=READS[0]), Answer(exhausts_quota=True)],
        lambda outcome: _has_waited(outcome, QUOTA_SECONDS),
    ),
    Case(
        "twelve rounds of reads",
        [Answer(call=read) for read in READS],
        lambda outcome: outcome.answer["usage"]["tool_calls"] == len(READS),
    ),
    Case(
        "a cut draft",
        [_build_draft_reply(3_100), _build_draft_reply(3)],
        lambda outcome: outcome.tool_names.count("iac_draft") == 1,
    ),
    Case(
        "an offered fix",
        [Answer(call=("offer_fix", _FIX))],
        lambda outcome: any(offer.get("measured") for offer in outcome.answer.get("offers", ())),
    ),
)
