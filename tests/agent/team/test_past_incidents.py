"""The model is offered past incidents where the asker may see one, and reads only those."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import Runtime
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal

BO = Principal("local:bo")
NO_VAULT = """forbid(principal == Interlock::Person::"local:bo", action == Interlock::Action::"read", resource)
when { context.namespace == "vault" }"""


def resolved(runtime: Runtime, name: str, namespace: str, fix: str) -> str:
    client = IncidentClient(runtime)
    alert = Alert(
        name, "firing", labels={"alertname": name, "namespace": namespace}, starts_at=SystemClock().now()
    )
    (id,) = client.receive_alerts([alert], runtime.principal).incidents
    client.receive_alerts([replace(alert, status="resolved", ends_at=SystemClock().now())], runtime.principal)
    client.record_fix(runtime.principal, id, fix)
    return id


def test_the_tool_is_offered_and_answers_by_what_the_asker_may_see(product: Any) -> None:
    asked = product(forbid=NO_VAULT)
    asked.ask("did this happen before?")
    first_tools = asked.heard[0][1]
    assert "past_incidents" in first_tools
    in_vault = resolved(asked.runtime, "LedgerDown", "vault", "raised the ledger pool")
    asked.ask("did this happen before?", BO)
    assert asked.heard[0][1] == first_tools, "the list tells nothing of a hidden incident"

    resolved(asked.runtime, "CartDown", "shop", "raised the cart limit")
    asked.calls, asked.says = (("past_incidents", {}),), "It was fixed by: raised the cart limit {0}."
    asked.ask("did this happen before?", BO, conversation="cv_bo")
    assert "changed before it ended: raised the cart limit" in asked.told and in_vault not in asked.told
    asked.ask("did this happen before?", conversation="cv_ana")
    assert "changed before it ended: raised the ledger pool" in asked.told
    turns = map(asked.runtime.conversations.find_latest_turn, ("cv_bo", "cv_ana"))
    assert [can_see_answer(asked.runtime, BO, turn.answer) for turn in turns] == [True, False]

    asked.calls, asked.says = (("past_incidents", {"words": "ledger"}),), "Note: none."
    asked.ask("did this happen before?")
    assert in_vault in asked.told and "CartDown" not in asked.told
