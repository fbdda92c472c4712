"""A model that repeats what it read, and cites nothing, does not open it to readers who may not see it."""

from __future__ import annotations

from typing import Any

import pytest

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.answers.stored import parse_stored_answer
from interlock.core.identity import Principal
from interlock.core.messaging.outbox import Outbox

BO, CY = Principal("local:bo"), Principal("local:cy")
NO_VAULT = """forbid(principal == Interlock::Person::"local:bo", action == Interlock::Action::"read", resource)
when { context.namespace == "vault" }"""


@pytest.mark.system
def test_an_answer_without_citations_is_judged_by_what_the_model_read(product: Any) -> None:
    asked = product(forbid=NO_VAULT)
    runtime, asked.says = asked.runtime, "Note: it runs an old version."

    def readers(conversation: str, namespace: str, question: str = "what runs in shop?") -> list[Principal]:
        asked.calls = (
            (("kubernetes_list", {"kind": "deployments", "namespace": namespace}),) if namespace else ()
        )
        answer = asked.ask(question, conversation=conversation)
        assert "kubernetes_list" not in [each["tool"] for each in answer["evidence"]]
        stored_event = Outbox(runtime.store).list_conversation_events(conversation)[-1]
        assert parse_stored_answer(stored_event.answer).model_dump(mode="json") == answer
        return [
            each
            for each in (BO, CY)
            if can_see_answer(runtime, each, runtime.conversations.find_latest_turn(conversation).answer)
        ]

    assert readers("cv_shop", "shop") == [BO, CY]
    assert readers("cv_vault", "vault") == [CY]
    assert readers("cv_vault", "") == [CY], "a follow-up is given the earlier answer"
    assert readers("cv_context", "", "what runs in vault?") == [CY], (
        "its initial context is of that namespace"
    )
    asked.says = "Note: ledger runs an old version."
    assert readers("cv_named", "shop") == [CY], "it names a workload of its initial context"
