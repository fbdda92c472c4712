"""Who may see an answer that rests on a Terraform plan: who may see the workspace."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from interlock.agent.access.visibility.audience import can_all_see_answer, can_see_answer
from interlock.agent.runtime import Runtime
from interlock.core.identity import Principal
from interlock.core.policy import AuthzDecision, AuthzRequest
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from tests.support.stored_answers import build_stored_answer

ANA, BO = Principal("local:ana"), Principal("local:bo")
ANSWER = build_stored_answer(
    {"evidence": [{"tool": "terraform_review", "args": {"workspace": "payments"}, "locators": []}]}
)


class PaymentsForAna:
    """Everybody reads every cluster; only Ana reads the workspace `payments`."""

    by_namespace = False

    def rule(self, principal: Principal, ask: AuthzRequest) -> AuthzDecision:
        closed = (ask.kind, ask.resource) == ("Workspace", "payments")
        return AuthzDecision(not closed or principal == ANA, "payments-for-ana")


def test_a_closed_workspace_closes_the_answers_that_rest_on_it(opened: Callable[..., Runtime]) -> None:
    runtime = replace(opened(), policy=PaymentsForAna())
    assert can_see_answer(runtime, ANA, ANSWER)
    assert not can_see_answer(runtime, BO, ANSWER)
    assert not can_all_see_answer(runtime, [ANA, BO], ANSWER)


def test_a_page_of_a_folder_that_is_configured_no_more_stays_closed(
    opened: Callable[..., Runtime], tmp_path: Path
) -> None:
    sources = [KnowledgeSource(tmp_path, readers=("payments",))]
    runtime = replace(opened(), knowledge=KnowledgeBase(sources, clean=str, rules="t"))
    places = [{"kind": "file", "path": "a.md", "start_line": 1, "end_line": 1, "root": str(tmp_path / "old")}]
    answer = build_stored_answer({"evidence": [{"tool": "runbook_search", "args": {}, "locators": places}]})
    assert can_see_answer(runtime, replace(ANA, groups=("payments",)), answer)
    assert not can_see_answer(runtime, ANA, answer)
