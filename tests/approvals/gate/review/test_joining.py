"""Equal open requests become one change, and whoever joins is a requester."""

import pytest

from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import PolicyDenied
from interlock.core.messaging.outbox import Outbox
from tests.approvals.tasks.gate import TEMPLATE, build_step, build_task_step
from tests.support.gate.action_cases import WEB
from tests.support.gate.sqlite_only import on_each_store, store_kind  # noqa: F401 - a fixture


@on_each_store
def test_a_person_who_joins_cannot_approve_and_the_change_runs_once(world):
    first = world.scale("ana")
    joined = world.scale("ben")
    assert (joined.id, joined.digest) == (first.id, first.digest)
    assert joined.requesters == joined.card.requesters == ("oidc:ana", "oidc:ben")
    assert joined.approvers.known_ids == ("oidc:cho", "oidc:dan")
    with pytest.raises(PolicyDenied, match="asked for this"):
        world.say("ben", joined, alias="local:ben")
    world.say("cho", joined)
    world.worker().run_single_pass()
    assert world.board.written == [first.digest]
    assert world.audit.verify().intact


@on_each_store
def test_joining_ends_only_that_persons_vote(world):
    change = world.approved("ana", "ben", "cho", replicas=0)
    reopened = world.scale("ben", 0)
    assert reopened.state == "PROPOSED"
    assert reopened.note.startswith("1 of 2 approvals are there; not counted: 1 approval by")
    assert world.say("dan", change).state == "APPROVED"
    assert world.executor.execute_change(change.id) == "SUCCEEDED"


@on_each_store
def test_the_id_and_the_conversation_of_a_joining_request_follow_the_shared_change(world):
    first = world.scale("ana", conversation="first")
    world.waits = True
    request = world.scale("ben", conversation="second")
    world.worker().run_single_pass()
    reader = world.who("ben")
    assert world.change_client.get(reader, request.id).id == first.id
    [listed_change] = world.change_client.list_visible_changes(reader, conversation="second")
    assert listed_change.id == first.id
    world.say("cho", request)
    world.worker().run_single_pass()
    events = Outbox(world.store).list_conversation_events("second")
    assert [event.state for event in events] == ["PROPOSED", "APPROVED", "CLAIMED", "SUCCEEDED"]


def test_a_request_does_not_join_a_proposal_that_differs_or_can_no_longer_run(world):
    changes = [
        world.scale(),
        world.scale(replicas=1),
        world.scale(break_glass=True),
        world.scale(automated=True),
    ]
    world.board.edit("deployments.apps", "shop", "web", {"spec": {"replicas": 4}})
    changes.append(world.scale())
    world.clock.pass_by(hours=1)
    changes.append(world.scale())
    assert len({change.id for change in changes}) == len(changes)


def test_a_person_whom_the_cluster_refuses_does_not_join(world):
    change = world.approved("ana")
    world.rights.refused.add("oidc:ben")
    assert world.scale("ben").state == "DENIED"
    assert world.state(change) == "APPROVED"


@pytest.mark.parametrize("step", [build_step("rollout-restart", **WEB), build_task_step()])
def test_requests_join_although_their_times_differ(shop, step):
    first = shop.request_action(step)
    shop.clock.pass_by(minutes=1)
    assert shop.request_action(step).id == first.id


def test_only_another_person_ends_the_night_rule_by_joining(shop):
    shop.scale("ana", 20)
    assert shop.scale("ana", 20).card.need["night_rule"]
    shared_change = shop.scale("cho", 20)
    assert "night" not in shared_change.card.render_text()
    with pytest.raises(PolicyDenied, match="another person also asked"):
        shop.say("ana", shared_change)


def test_a_task_that_did_not_join_is_repeated_only_if_its_card_named_the_first_run(shop):
    first = shop.request_action(build_task_step())
    second = shop.change_client.request_change(
        shop.who("ana"), first.action, first.args, reason="urgent", break_glass=True
    )
    assert shop.run_change(first).state == "SUCCEEDED"
    assert shop.run_change(second).state == "STALE"
    third = shop.request_action(build_task_step())
    assert f"{first.id} made the same call" in third.card.render_text()
    assert shop.run_change(third).state == "SUCCEEDED"


def test_a_parameter_that_spells_its_default_makes_no_other_call(shop):
    template = TEMPLATE | {"parameters": {"tenant": {"pattern": "[a-z]+", "default": "eu"}}}
    shop.settings = ApprovalsSettings(
        steps=True, tasks={"reindex": {"template": template, "namespace": "shop"}}
    )
    first = shop.request_action(build_step("run-task", task="reindex"))
    assert shop.request_action(build_task_step("eu")).id == first.id
    assert shop.request_action(build_task_step("us")).id != first.id
    as_step = shop.request_steps(build_task_step("eu"))
    assert [shop.run_change(change).state for change in (first, as_step)] == ["SUCCEEDED", "STALE"]


def test_a_proposal_whose_parameter_has_become_the_default_is_stale(shop):
    change = shop.request_action(build_task_step("eu"))
    template = TEMPLATE | {"parameters": {"tenant": {"pattern": "(?s).*", "default": "eu"}}}
    shop.settings = ApprovalsSettings(
        tasks={"reindex": {"template": template, "namespace": "shop", "secret": "search"}}
    )
    assert "gave its arguments" in shop.run_change(change).note
