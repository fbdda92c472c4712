"""A halt ends what waits, and cuts what leaves for a model: whoever halts does not know yet what is wrong."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path

import pytest
from langchain_core.messages import BaseMessage

from evals.scripted import Says, ScriptedModel
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings
from tests.fakes.changing import ARGS, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.support.database.migrated import migrated

ANA = Principal("person:ana")


def test_a_halt_voids_requests_stops_decisions_and_sends_nothing_to_a_model(tmp_path: Path) -> None:
    heard: list[str] = []

    def script(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        heard.append(str(messages[-1].text))
        return Says("Note: nothing.")

    with (
        changing_kube() as kube,
        open_runtime(
            Settings(sections(kube.url, bundle(tmp_path / "policy"))),
            principal=Principal("local:ana"),
            state_dir=migrated(tmp_path / "state"),
            cache_dir=tmp_path / "cache",
            environment={},
            model=lambda: ScriptedModel(script=script),
        ) as runtime,
    ):
        approvals = runtime.approvals
        assert approvals is not None and approvals.workflow is not None
        change = approvals.change_client.request_change(ANA, "annotate", dict(ARGS), reason="r")
        list(runtime.ask("is web healthy?"))
        assert len(heard) > 0
        before = len(heard)

        approvals.workflow.halt_all_changes(ANA, "odd requests")
        assert approvals.change_client.get_redacted_change(change.id).state == "REVOKED"
        answers = [
            each.answer.model_dump(mode="json")
            for each in runtime.ask("and now?")
            if isinstance(each, AnswerEvent)
        ]
        assert len(heard) == before  # nothing left for the model
        assert answers, "reads go on, without it"
        with pytest.raises(PolicyDenied, match="halted"):
            approvals.change_client.request_change(ANA, "annotate", dict(ARGS), reason="r")

        cy = ResolvedPrincipal(Principal("person:cy"), known=True, alias="oidc:cy")
        approvals.workflow.lift_halt(Approver(cy, datetime.now(UTC), "", "web"), "a drill")
        list(runtime.ask("is web healthy?"))
        assert len(heard) > before
        assert kube.real_writes == []
