"""A scripted model. It copies each page name, count, limit and quotation from what the pods send it.

It proves the path, and says nothing about how well a language model answers.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from threading import Event

from evals.install.stand_ins import answer_doctor
from evals.install.upgrade.shop import ALERT, ERRORS_QUERY, SHOP
from evals.lab.cluster import report
from interlock.agent.changes.advice.prompts import ADVICE_PROMPT
from tests.fakes.openai_server import Json, Reply, ToolCall

_REFUSAL = Reply(status=400)
"""Makes Interlock answer with the fixed report."""
_COUNT_PATTERN = r"(?m)^\W*([\d,]+)\W*$"
_EVIDENCE_PATTERN = r"\b(E\d+)"
_MAX_HOLD_SECONDS = 180


@dataclass
class ScriptedModel:
    """`started_tickets` has an entry for each start of a question. Those in `held_tickets` wait for `release`."""

    started_tickets: list[str] = field(default_factory=list)
    held_tickets: set[str] = field(default_factory=set)
    release: Event = field(default_factory=Event)
    fix_advice_call_count: int = 0
    recalled_change: str = ""

    def answer_request(self, request: Json) -> Reply:
        if reply := answer_doctor(request):
            return reply
        texts = [_read_text(message) for message in request["messages"]]
        if ADVICE_PROMPT.strip() in texts[0]:
            return self._advise_on_change("\n".join(texts[1:]))
        if not request.get("tools"):
            return _REFUSAL
        position = max(
            index for index, message in enumerate(request["messages"]) if message["role"] == "user"
        )
        question = texts[position]
        results = [
            _read_text(message) for message in request["messages"][position:] if message["role"] == "tool"
        ]
        if ticket := _extract_value(r"for ticket (\d+)", question):
            return self._count_pods(ticket, results)
        if match := re.search(r"follow (\S+), and count until (\S+Z)", question):
            return _follow_runbook(match[1], match[2], results)
        if request_id := _extract_value(r"search the last day for ([0-9a-f-]+)", question):
            return _search_logs(request_id, results)
        if "which deployments are in" in question:
            return _list_deployments(results)
        if "Change then:" in question:
            return self._offer_earlier_fix(question, results)
        if ALERT in question:
            return _find_runbook(results)
        return _REFUSAL

    def _count_pods(self, ticket: str, results: Sequence[str]) -> Reply:
        if results:
            count = _extract_value(_COUNT_PATTERN, results[0])
            return Reply(f"The namespace has {count} pods [{_extract_value(_EVIDENCE_PATTERN, results[0])}].")
        self.started_tickets.append(ticket)
        if ticket in self.held_tickets:
            self.release.wait(_MAX_HOLD_SECONDS)
        query = f"SELECT count(*) AS pods FROM pods WHERE namespace = '{SHOP}'"
        return Reply(calls=(ToolCall.of("sql_query", query=query),))

    def _offer_earlier_fix(self, question: str, results: Sequence[str]) -> Reply:
        """Take the limit from the recalled change alone."""
        self.recalled_change = _extract_value(r"Change then: (.*)", question)
        memory = _extract_value(r"arguments: .*?(\d+Mi)", self.recalled_change)
        if not results:
            return Reply(calls=(_build_offer(memory, reason="It helped before."),))
        evidence_id = re.findall(_EVIDENCE_PATTERN, question.partition("Earlier:")[0])[-1]
        return Reply(f"Last time, the memory limit of prices was set to {memory} [{evidence_id}].")

    def _advise_on_change(self, evidence: str) -> Reply:
        """Quote the ConfigMap of the workload to fix. The first attempt fails."""
        quotation = _extract_value(r"(PRICE_LIST_MB\W+\d+['\"]?)", evidence)
        if not quotation:
            return Reply(json.dumps({"concerns": []}))
        self.fix_advice_call_count += 1
        if self.fix_advice_call_count == 1:
            return _REFUSAL
        concern = {"consequence": "A larger price list will exceed the limit again.", "quotation": quotation}
        return Reply(json.dumps({"concerns": [concern]}))


def _find_runbook(results: Sequence[str]) -> Reply:
    if not results:
        return Reply(calls=(ToolCall.of("runbook_search", query=ALERT),))
    path = _extract_value(r"([\w/-]+\.md)", results[0])
    return Reply(f"The runbook for this alert is {path} [{_extract_value(_EVIDENCE_PATTERN, results[0])}].")


def _search_logs(request_id: str, results: Sequence[str]) -> Reply:
    if not results:
        call = ToolCall.of("log_search", source="opensearch", text=request_id, since_minutes=24 * 60)
        return Reply(calls=(call,))
    evidence_id = _extract_value(_EVIDENCE_PATTERN, results[0])
    message = _extract_value(r"Charges : (\w+ \w+)", results[0])
    return Reply(f"The search found `{message}` [{evidence_id}].")


def _list_deployments(results: Sequence[str]) -> Reply:
    if not results:
        return Reply(calls=(ToolCall.of("kubernetes_list", kind="deployments", namespace=SHOP),))
    name = _extract_value(r"\b(reports)\b", results[0])
    return Reply(f"One Deployment is {name} [{_extract_value(_EVIDENCE_PATTERN, results[0])}].")


def _follow_runbook(path: str, end: str, results: Sequence[str]) -> Reply:
    if not results:
        query = (
            f"SELECT count(*) AS failed_orders FROM logs('pods') WHERE namespace = '{SHOP}' "
            f"AND workload = 'checkout' AND message LIKE '%order failed%' AND ts < '{end}'"
        )
        return Reply(calls=(ToolCall.of("runbook_read", path=path), ToolCall.of("sql_query", query=query)))
    runbook, table, *offers = results
    memory = _extract_value(r"limit to (\d+Mi)", runbook)
    if not offers:
        return Reply(calls=(_build_offer(memory, reason="Step 2.", runbook=path),))
    report(f"the model got: {offers[0]}")
    count = _extract_value(_COUNT_PATTERN, table)
    return Reply(
        f"1. **Checked:** {count} orders failed [{_extract_value(_EVIDENCE_PATTERN, table)}].\n"
        f"2. **Offered:** set the memory limit of prices to {memory} [{_extract_value(_EVIDENCE_PATTERN, runbook)}]."
    )


def _build_offer(memory: str, **arguments: str) -> ToolCall:
    target = {"namespace": SHOP, "kind": "Deployment", "name": "prices", "container": "prices"}
    step = {"action": "set-resources", "args": {**target, "limits": {"memory": memory}}}
    symptom = {"title": "failed orders", "query": ERRORS_QUERY, "at_most": 0}
    return ToolCall.of("offer_fix", steps=[step], symptom=symptom, **arguments)


def _read_text(message: Json) -> str:
    content = message.get("content") or ""
    if isinstance(content, str):
        return content
    return "\n".join(part.get("text", "") for part in content)


def _extract_value(pattern: str, text: str) -> str:
    match = re.search(pattern, text)
    return match[1] if match else ""
