"""A change that a person names becomes an offer. Only its press is a request."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import jsonschema
import pytest
from langchain_core.messages import BaseMessage, ToolMessage

from evals.scripted import Says, ScriptedModel
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.runtime import Runtime, open_runtime
from interlock.agent.turn.change_request import MAX_CHANGES_PER_QUESTION
from interlock.approvals.gate.decisions import Approver
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.messaging.events import Event, ProposalEvent
from interlock.core.settings import Settings
from tests.fakes.changing import ARGS, bundle, sections
from tests.fakes.changing_kube import ChangingKube, changing_kube
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system

Script = Callable[[Sequence[BaseMessage], frozenset[str]], Says]
ANNOTATE = {name: value for name, value in ARGS.items() if name != "cluster"}
TERRAFORM = """\
resource "kubernetes_deployment" "web" {
  metadata {
    name      = "web"
    namespace = "shop"
  }
}
"""
CALL = ("request_change", {"action": "annotate", "args": ANNOTATE, "reason": "the page [E1] says so"})


@pytest.fixture
def kube() -> Iterator[ChangingKube]:
    with changing_kube() as api:
        yield api


@pytest.fixture
def opened(kube: ChangingKube, tmp_path: Path, cache: Path) -> Any:
    @contextmanager
    def open_(script: Script | None, code: Path | None = None, **approvals: Any) -> Iterator[Runtime]:
        made = sections(kube.url, bundle(tmp_path / "policy"), **approvals)
        knowledge = {"knowledge": {"folders": [str(code)]}} if code else {}
        with open_runtime(
            Settings({**made, **knowledge}),
            principal=Principal("local:ana"),
            state_dir=copy_installation(tmp_path / "state"),
            cache_dir=cache,
            environment={},
            model=(lambda: ScriptedModel(script=script)) if script else None,
        ) as runtime:
            yield runtime

    return open_


def asks_once(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
    """Asks for the change, then says so."""
    results = [str(message.content) for message in messages if isinstance(message, ToolMessage)]
    if not results:
        return Says(calls=(CALL,))
    return Says(f"The change annotate was asked for {results[-1].split(' ')[0]}.")


def followed(events: Iterator[Event]) -> tuple[dict[str, Any], list[ProposalEvent]]:
    seen = list(events)
    answer = next(event.answer.model_dump(mode="json") for event in seen if isinstance(event, AnswerEvent))
    return answer, [event for event in seen if isinstance(event, ProposalEvent)]


def press_offer(runtime: Runtime) -> Any:
    return request_offered_change(runtime, runtime.principal, runtime.continue_last()[-1].reference, 0)[0]


def test_a_model_only_offers_and_the_press_requests(opened: Any, kube: ChangingKube) -> None:
    with opened(asks_once) as runtime:
        answer, events = followed(runtime.ask("set the note of web to after"))
        assert answer["requests"] == events == []
        assert runtime.approvals.change_client.list_visible_changes(runtime.principal) == []
        change = press_offer(runtime)
    assert [(offer["action"], offer["args"]) for offer in answer["offers"]] == [("annotate", ARGS)]
    assert (change.state, change.requesters) == ("PROPOSED", ("person:ana",))
    assert kube.real_writes == []


def test_an_answer_that_names_a_change_is_shared_only_with_who_may_open_it(opened: Any) -> None:
    calls = [CALL]

    def script(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        return Says(calls=(calls.pop(),)) if calls else Says("Done [E1] [E2].")

    with opened(script) as runtime:
        followed(runtime.ask("set the note of web to after"))
        change = press_offer(runtime)
        calls.append(("withdraw_change", {"change": change.id}))
        followed(runtime.ask("withdraw it", continued=True))
        answer = runtime.continue_last()[-1].answer
        assert can_see_answer(runtime, Principal("local:bo"), answer)
        of_unknown_change = json.loads(
            json.dumps(runtime.continue_last()[-1].answer_json).replace(change.id, "ch_unknown")
        )
        assert not can_see_answer(runtime, Principal("local:bo"), parse_stored_answer(of_unknown_change))


def test_the_answer_fits_its_documented_schema(opened: Any, repo_root: Path) -> None:
    page = (repo_root / "docs/reference/json.md").read_text()
    (block,) = re.findall(r"```json schema=answer\n(.*?)```", page, re.DOTALL)
    with opened(asks_once) as runtime:
        answer, _ = followed(runtime.ask("set the note of web to after"))
    jsonschema.Draft202012Validator(json.loads(block)).validate(json.loads(json.dumps(answer)))


def test_the_words_of_a_model_are_marked_as_such_and_stand_outside_the_card(opened: Any) -> None:
    with opened(asks_once) as runtime:
        followed(runtime.ask("set the note of web to after"))
        change = press_offer(runtime)
    assert change.reason == "[written by a language model] the page [E1] says so"
    assert "says so" not in change.card.render_text()


def test_what_became_of_it_comes_into_the_next_turn(opened: Any) -> None:
    seen: list[str] = []

    def script(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        seen.append(str(messages[-1].text))
        return asks_once(messages, tools)

    with opened(script) as runtime:
        followed(runtime.ask("set the note of web to after"))
        change = press_offer(runtime)
        cy = Approver(
            ResolvedPrincipal(Principal("person:cy"), True, "oidc:cy"), datetime.now(UTC), "", "web"
        )
        runtime.approvals.workflow.submit_decision(cy, change.id, change.digest, "deny", "not today")
        _, told = followed(runtime.ask("and now?", continued=True))
        assert (told[-1].change, told[-1].state) == (change.id, "DENIED")
        assert any("since the last answer\nBEGIN EVIDENCE" in text and "DENIED" in text for text in seen)
        _, told = followed(runtime.ask("and now?", continued=True))
        assert told == [], "an outcome is told once"


@pytest.mark.parametrize(
    ("args", "said"),
    [
        ({**CALL[1], "action": "kubectl-delete"}, "unknown action"),
        ({**CALL[1], "args": {**ANNOTATE, "verdict": "approve"}}, "verdict"),
        ({**CALL[1], "approve": True}, "approve"),
        ({**CALL[1], "reason": ""}, "reason"),
        ({**CALL[1], "args": {**ANNOTATE, "cluster": "other"}}, "other"),
        ({**CALL[1], "cluster": "toy", "args": {**ANNOTATE, "cluster": "other"}}, "two clusters"),
    ],
)
def test_what_makes_no_sense_is_an_error_that_the_model_can_mend(opened: Any, args: Any, said: str) -> None:
    errors: list[str] = []

    def script(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        errors.extend(str(message.text) for message in messages if isinstance(message, ToolMessage))
        return Says(calls=(("request_change", args),)) if not errors else Says("Note: no.")

    with opened(script) as runtime:
        answer, _ = followed(runtime.ask("do it"))
        assert (
            "offers" not in answer
            and runtime.approvals.change_client.list_visible_changes(Principal("person:ana")) == []
        )
    assert said in errors[0]


def test_one_answer_offers_few_changes(opened: Any) -> None:
    def script(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        asked = [message for message in messages if isinstance(message, ToolMessage)]
        if len(asked) > MAX_CHANGES_PER_QUESTION:
            return Says("Note: enough.")
        more = {**CALL[1], "args": {**ANNOTATE, "annotations": {"note": f"n{len(asked)}"}}}
        return Says(calls=(("request_change", more),))

    with opened(script) as runtime:
        answer, _ = followed(runtime.ask("annotate it many times"))
    assert len(answer["offers"]) == MAX_CHANGES_PER_QUESTION


def test_where_changes_are_off_there_is_no_such_tool(opened: Any) -> None:
    known: list[frozenset[str]] = []

    def script(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
        known.append(tools)
        return Says("Note: no.")

    with opened(script, enabled=False) as runtime:
        answer, _ = followed(runtime.ask("restart it"))
    assert "request_change" not in known[0] and answer["requests"] == []
    with opened(script) as runtime:
        followed(runtime.ask("restart it"))
    assert "request_change" in known[1]


def test_the_request_is_on_record_before_and_after_like_every_tool_call(opened: Any) -> None:
    with opened(asks_once) as runtime:
        followed(runtime.ask("set the note of web to after"))
        press_offer(runtime)
        kinds = [record.kind for record in runtime.audit.tail(40)]
    first = kinds.index("tool.intent")
    assert kinds.index("change.request") > first
    assert "tool.outcome" in kinds[first:]


def test_without_a_model_an_order_is_offered_and_not_requested(opened: Any) -> None:
    with opened(None) as runtime:
        answer, _ = followed(runtime.ask("please restart deployment web"))
    assert [(each["action"], each["args"]["name"]) for each in answer["offers"]] == [
        ("rollout-restart", "web")
    ]
    assert answer["requests"] == []


def test_the_card_names_the_code_that_will_write_it_again(opened: Any, tmp_path: Path) -> None:
    code = tmp_path / "iac"
    code.mkdir()
    (code / "main.tf").write_text(TERRAFORM)
    with opened(None, code=code) as runtime:
        asked = runtime.approvals.change_client.request_change(
            Principal("person:ana"), "annotate", ARGS, reason="x"
        )
        assert "terraform" in asked.card.render_text() and "main.tf:1-6" in asked.card.render_text()
        (code / "main.tf").write_text("# moved\n" + TERRAFORM)
        cy = Approver(
            ResolvedPrincipal(Principal("person:cy"), True, "oidc:cy"), datetime.now(UTC), "", "web"
        )
        runtime.approvals.workflow.submit_decision(cy, asked.id, asked.digest, "approve", "seen")
        assert runtime.approvals.execute_approved_change(asked.id).state == "SUCCEEDED"


def test_the_card_says_that_a_folder_of_code_was_not_there(opened: Any, tmp_path: Path) -> None:
    with opened(None, code=tmp_path / "gone") as runtime:
        asked = runtime.approvals.change_client.request_change(
            Principal("person:ana"), "annotate", ARGS, reason="x"
        )
        assert "the code could not be read: a source was not searched" in asked.card.render_text()
