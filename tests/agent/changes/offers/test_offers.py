"""An answer carries its next step as a whole request, and a press makes that request as who pressed."""

from __future__ import annotations

from pathlib import Path

import pytest
from sqlalchemy import update

from evals.scripted import Says, ScriptedModel
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.runtime import Runtime
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.store.tables import turn as turns
from tests.fakes.changing import ANA, BO, CY, DEE
from tests.support.demo_runtime import ROLLBACK, WHY, ask, opened, settings_in
from tests.support.investigating import investigate_first

pytestmark = [pytest.mark.xdist_group("fixes-offers"), pytest.mark.system]

STORE = {"cluster": "replay", "kind": "Deployment", "namespace": "ml-platform", "name": "feature-store"}
FORGE = {"kind": "gitea", "url": "http://127.0.0.1:9", "token_variable": "T", "repositories": ["acme/gitops"]}
BEFORE = {"container": "feature-store", "limits": {"memory": "512Mi"}, "requests": {"memory": "512Mi"}}


@pytest.fixture(scope="module")
def diagnosis_turn(demo: Runtime) -> Turn:
    return ask(demo, WHY)


def test_the_revision_that_worked_and_the_limit_before_the_cut_are_offered(diagnosis_turn: Turn) -> None:
    answer = diagnosis_turn.answer_json
    rollback, limit = parse_stored_answer(answer).offers
    assert (rollback.label, rollback.action, rollback.args) == (
        ROLLBACK,
        "rollout-undo",
        {**STORE, "revision": 1},
    )
    assert (limit.action, limit.args) == ("set-resources", STORE | BEFORE)
    assert limit.label == "Set the memory limit and request of feature-store to 512Mi"
    assert rollback.subjects == ("Deployment ml-platform/feature-store", "Deployment checkout/checkout-api")
    assert set(rollback.evidence) <= {item["id"] for item in answer["evidence"]}
    assert "from 512Mi to 128Mi" in rollback.reason and "checkout" not in rollback.reason


@pytest.mark.parametrize(
    ("order", "action", "args"),
    [
        ("Please scale deployment/checkout-api to 5 replicas in checkout", "scale", {"replicas": 5}),
        ("restart checkout-api", "rollout-restart", {"name": "checkout-api"}),
        ("roll back feature-store", "rollout-undo", {"revision": 1}),
        ("set the memory limit of feature-store to 2gi", "set-resources", {"limits": {"memory": "2Gi"}}),
        ("drain north-a-1", "drain", {"name": "north-a-1"}),
    ],
)
def test_an_order_is_offered_and_nothing_is_requested(
    demo: Runtime, order: str, action: str, args: dict
) -> None:
    answer = ask(demo, order).answer_json
    (offer,) = parse_stored_answer(answer).offers
    assert offer.action == action
    if order == "roll back feature-store":
        assert offer.reason.startswith(f"{order}. The diagnosis finds out-of-memory kills in feature-store.")
    else:
        assert offer.reason == order
    assert args.items() <= offer.args.items()
    assert answer["requests"] == [] and str(answer["brief"]).startswith("I changed nothing")


@pytest.mark.parametrize(
    "order",
    [
        "scale ledger-api to 5000",
        "do not restart ledger-api",
        "set the memory limit of ledger-api to 512m",
        "restart ledger-api in settlement",
        "restart ledger",
    ],
)
def test_an_order_that_is_in_doubt_is_not_guessed_at(demo: Runtime, order: str) -> None:
    answer = ask(demo, order).answer_json
    assert [each for each in parse_stored_answer(answer).offers if each.args["name"] == "ledger-api"] == []
    assert "would be" not in str(answer["brief"]) or "not offered: " in str(answer["notices"])


@pytest.mark.parametrize(
    ("words", "labels"),
    [
        ("feature-store is killed for memory; roll it back to revision 7.", [ROLLBACK]),
        ("ledger-api is fine.", []),
    ],
)
def test_a_language_model_gets_the_offers_of_the_evidence_for_what_it_speaks_of(
    tmp_path: Path, cache: Path, words: str, labels: list[str]
) -> None:
    reading = Says("1 holds\nV1 proposed\nD agrees")
    script = investigate_first(lambda _messages, tools: Says(words) if tools else reading)
    with opened(
        tmp_path, cache, settings_in(tmp_path), model=lambda: ScriptedModel(script=script)
    ) as runtime:
        answer = ask(runtime, WHY).answer_json
    assert answer["mode"] != "built-in"
    assert [each.label for each in parse_stored_answer(answer).offers][:1] == labels


@pytest.mark.parametrize("how", [{"forges": {"git": FORGE}}, {"split": True}])
def test_what_git_owns_is_offered_as_the_smallest_pull_request(
    tmp_path: Path, cache: Path, in_git: Path, how: dict
) -> None:
    with opened(
        tmp_path, cache, settings_in(tmp_path, approvals={"enabled": True, **how}), in_git
    ) as runtime:
        (offer,) = ask(runtime, WHY).answer.offers
        restart = ask(runtime, "restart feature-store").answer_json
    assert (offer.action, offer.args["change"]) == ("pull-request", "set-resources")
    assert BEFORE.items() <= offer.args["arguments"].items()
    assert {each["origin"] for each in offer.args["evidence"]} == {"cluster:replay/ml-platform"}
    assert "offers" not in restart and "would undo a change by hand" in str(restart["notices"])


def test_what_terraform_describes_is_offered_in_git_where_its_repository_is_named(
    tmp_path: Path, cache: Path
) -> None:
    forge = FORGE | {"terraform": {"replay": {"repository": "acme/gitops", "folder": "terraform"}}}
    with opened(
        tmp_path, cache, settings_in(tmp_path, approvals={"enabled": True, "forges": {"git": forge}})
    ) as runtime:
        assert [each.action for each in ask(runtime, WHY).answer.offers] == ["pull-request"]


def test_without_a_forge_no_button_leads_to_a_refusal(tmp_path: Path, cache: Path, in_git: Path) -> None:
    with opened(tmp_path, cache, settings_in(tmp_path), in_git) as runtime:
        assert "offers" not in ask(runtime, WHY).answer_json


def test_nothing_is_offered_while_changes_are_off(tmp_path: Path, cache: Path) -> None:
    with opened(tmp_path, cache, {}) as runtime:
        assert "offers" not in ask(runtime, WHY).answer_json


def test_a_press_requests_as_who_pressed_once_and_a_later_press_joins(
    demo: Runtime, diagnosis_turn: Turn
) -> None:
    turn = diagnosis_turn
    change, is_new = request_offered_change(demo, Principal(BO), turn.reference, 0)
    assert (is_new, change.state, change.requesters) == (True, "PROPOSED", (BO,))
    same_change, is_new = request_offered_change(demo, Principal(ANA), turn.reference, 0)
    assert (same_change.digest, same_change.requesters, is_new) == (change.digest, (BO, ANA), False)
    assert demo.approvals
    assert demo.approvals.change_client.is_change_author(Principal(ANA), change)
    could = [
        each
        for each in (ANA, BO, CY, DEE)
        if demo.approvals.change_client.is_eligible_approver(Principal(each), same_change)
    ]
    assert could == [CY]


def test_a_press_is_refused_without_the_right_and_on_an_old_answer(demo: Runtime) -> None:
    turn = ask(demo, "scale ledger-api to 3")
    with pytest.raises(PolicyDenied):
        request_offered_change(demo, Principal(DEE), turn.reference, 0)
    with pytest.raises(PolicyDenied, match="may not see"):
        request_offered_change(demo, Principal("svc:other", kind="service"), turn.reference, 0)
    with pytest.raises(NotFound):
        request_offered_change(demo, Principal(ANA), turn.reference, 1)
    with demo.store.write() as connection:
        connection.execute(
            update(turns).where(turns.c.id == turn.number).values(at="2020-01-01T00:00:00+00:00")
        )
    turn = demo.conversations.find_turn_by_number(turn.number)
    with pytest.raises(BadInput, match="12 hours"):
        request_offered_change(demo, Principal(ANA), turn.reference, 0)
