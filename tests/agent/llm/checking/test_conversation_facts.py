"""What the model was told without an evidence id, and what its query selected by, is left to the reviewer."""

from dataclasses import replace

import pytest
from langchain_core.messages import AIMessage, HumanMessage, ToolMessage

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.llm.messages import AUTHOR_KEY, format_conversation
from tests.support.statement_checks import create_checker

QUERY = "SELECT count(*) FILTER (WHERE status = 503) AS failed_503, 4711 AS lost FROM logs WHERE ts >= '2027-01-05T16:10:30Z'"
EVIDENCE = create_checker("failed_503 | lost\n461 | 4711", kind="table").evidence.find_by_display_id("E1")
RESULT = replace(EVIDENCE, tool="sql_query", args={"query": QUERY}, echoes=("failed_503 | lost", "4711"))
MESSAGES = [
    HumanMessage("From ben:\nPR 412 is merged"),
    AIMessage("The pause ends at 12:58 UTC.\nunverified: The queue holds 977 jobs."),
    HumanMessage("Team instructions: page `ledger-oncall` first."),
    AIMessage("I guess 31 pods.", response_metadata={AUTHOR_KEY: "openai:test"}),
    ToolMessage(
        "error: you may not read namespace vault-prod", name="logs", tool_call_id="1", status="error"
    ),
    ToolMessage(format_evidence_for_model("E1", RESULT), name="sql_query", tool_call_id="2"),
]


def check_sentence(sentence, review):
    prompts = []
    evidence = EvidenceList()
    evidence.add(RESULT)
    checker = replace(create_checker(), evidence=evidence, conversation=format_conversation(MESSAGES))
    checker.ask_reviewer = lambda prompt: prompts.append(prompt) or review
    return verify_answer_against_evidence(sentence, checker).reply, prompts[0]


@pytest.mark.parametrize(
    ("sentence", "source"),
    [
        ("461 requests failed with 503 [E1].", "status = 503"),
        ("461 requests failed since 16:10:30 UTC [E1].", "16:10:30"),
        ("ben says that PR 412 is merged.", "| From ben:\n| PR 412 is merged"),
        ("The pause ends at 12:58 UTC.", "| Interlock answered earlier:\n| The pause ends"),
        ("The team pages `ledger-oncall` first.", "| Team instructions: page"),
        ("Namespace `vault-prod` is closed to you.", "| The call of logs gave: error: you may not"),
    ],
)
def test_the_reviewer_sees_the_source_and_decides(sentence, source):
    reply, prompt = check_sentence(sentence, "1 holds")
    assert reply.text == sentence
    assert not reply.claims[0].verified
    assert source in prompt
    for review in ("1 no: it differs", ""):
        assert check_sentence(sentence, review)[0].text == f"unverified: {sentence}"


@pytest.mark.parametrize(
    "sentence",
    [
        "4711 requests were lost [E1].",
        "461 failed with 502 [E1].",
        "The queue holds 977 jobs.",
        "31 pods run.",
    ],
)
def test_a_value_that_the_model_only_typed_fails_although_the_reviewer_agrees(sentence):
    assert check_sentence(sentence, "1 holds")[0].text == f"unverified: {sentence}"
