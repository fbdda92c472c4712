"""A proposal is made of what was asked, by whoever may ask, of what is there: each look before it counts."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.review.proposal_builder import ProposalBuilder, ProposalDraft
from interlock.approvals.gate.rules.checks import compute_proposal_terms
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import PolicyDenied
from tests.support.gate.policy_values import FakePolicy, effective_policy
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import World

SCALE: dict[str, Any] = {
    "cluster": "prod",
    "namespace": "shop",
    "kind": "Deployment",
    "name": "web",
    "replicas": 2,
}


DRAIN = {"cluster": "prod", "name": "n1"}


def node(world: World, *pods: str) -> None:
    """The node n1 with these pods of the namespace bank."""
    world.board.put("nodes", "", "n1", kind="Node", spec={})
    owner = {"kind": "ReplicaSet", "name": "web-1", "uid": "rs", "controller": True}
    for name in pods:
        metadata = {"ownerReferences": [owner]}
        world.board.put("pods", "bank", name, kind="Pod", metadata=metadata, spec={"nodeName": "n1"})


def request(action: str = "scale", args: dict[str, Any] | None = None, **more: Any) -> ChangeRequest:
    """Something that Ana asked for."""
    given = {"requesters": ("ana", "ben"), "reason": "load is low", "surface": "slack", **more}
    return ChangeRequest(action, args or SCALE, **given)


def drafted(world: World, asked: ChangeRequest, rules: EffectivePolicy | None = None) -> ProposalDraft:
    """The proposal of a request, under these rules."""
    world.waits = True
    kept, _ = world.change_store.get(world.scale().id)
    return ProposalBuilder(world.change_store, world, world.signer, world.redactor).build_proposal(
        kept, asked, rules or effective_policy()
    )


@pytest.mark.parametrize(("automated", "kind"), [(False, "person"), (True, "service")])
def test_the_policy_is_asked_about_the_requester_as_they_came(
    automated: bool, kind: str, world: World
) -> None:
    policy = FakePolicy()
    drafted(world, request(automated=automated, requesters=("slack:ana",)), effective_policy(policy))
    asking, ask = policy.asked[0]
    assert (asking.id, asking.kind, asking.surface) == ("ana", kind, "slack")
    assert (ask.act, ask.tool, ask.namespace) == ("request", "scale", "shop")


def test_who_may_not_ask_any_more_gets_no_proposal(world: World) -> None:
    with pytest.raises(PolicyDenied, match="no-permit"):
        drafted(world, request(), effective_policy(FakePolicy(may={})))


def test_the_cluster_is_asked_for_every_right_that_the_change_takes(world: World) -> None:
    node(world, "a")
    made = drafted(world, request("drain", DRAIN), effective_policy(groups={"ana": {"sre"}}))
    asked = [(each.verb, each.namespace) for each in world.rights.asked[-1][1]]
    assert asked == [("patch", ""), ("create", "bank")]
    assert (made.proposal.args, made.proposal.pods) == (DRAIN, 1)


def test_a_change_of_more_pods_than_the_cap_allows_gets_no_proposal(world: World) -> None:
    node(world, "a", "b")
    assert (
        drafted(
            world, request("drain", DRAIN), effective_policy(changes={"defaults": {"pods": 2}})
        ).proposal.pods
        == 2
    )
    with pytest.raises(PolicyDenied, match="rule: cap"):
        drafted(world, request("drain", DRAIN), effective_policy(changes={"defaults": {"pods": 1}}))


@pytest.mark.parametrize("allowed", [True, False])
def test_what_gitops_keeps_is_proposed_only_where_the_environment_allows_it(
    allowed: bool, world: World
) -> None:
    world.around.owned["web"] = ManagedBy("argocd", "shop", "it is listed", reverts=True)
    rules = effective_policy(changes={"gitops_owned": ["live"] if allowed else []})
    if allowed:
        assert drafted(world, request(), rules).proposal.owned
    else:
        with pytest.raises(PolicyDenied, match="gitops-owned"):
            drafted(world, request(), rules)


def test_a_proposal_says_what_was_asked_by_whom_and_under_which_rules(world: World) -> None:
    asked = request(aliases=("slack:ana",), break_glass=False)
    made = drafted(world, asked, effective_policy(version="v7")).proposal
    assert (made.action, made.args, made.risk, made.pods) == ("scale", SCALE, "medium", 0)
    assert made.requesters == ("ana", "ben", "slack:ana")
    assert (made.policy, made.solo, made.automated, made.break_glass, made.owned) == (
        "v7",
        False,
        False,
        False,
        False,
    )
    assert made.made_at == world.clock.now() < made.expires_at
    assert made.record == world.audit.size()
    assert len(made.nonce) == 32


@pytest.mark.parametrize(("recorded", "source"), [(False, "dry run"), (True, "replay")])
def test_a_recording_is_previewed_by_reckoning_and_a_cluster_by_a_dry_run(
    recorded: bool, source: str, world: World
) -> None:
    world.recorded |= {"prod"} if recorded else set()
    world.around.owned["web"] = ManagedBy("argocd", "shop", "it is listed", reverts=True)
    made = drafted(world, request(), effective_policy(changes={"gitops_owned": ["live"]})).proposal
    assert (made.source, made.owned) == (source, True)


def test_an_owner_that_puts_nothing_back_is_named_and_counts_for_no_rule(world: World) -> None:
    world.around.owned["web"] = ManagedBy("helm", "shop", "it is of a release", reverts=False)
    made = drafted(world, request())
    assert not made.proposal.owned and made.card.owner == "helm shop: it is of a release"


def test_a_harm_that_the_preview_finds_is_signed_and_the_policy_is_asked_again(world: World) -> None:
    world.board.workload(replicas=40)
    policy = FakePolicy()
    proposal = drafted(world, request(), effective_policy(policy)).proposal
    assert (proposal.risk, len(proposal.harms)) == ("high", 1)
    assert [authz_request.risk for _, authz_request in policy.asked] == ["medium", "high"]


@pytest.mark.parametrize(
    ("end", "warning"),
    [
        ("12:59", "it waits until 2026-11-23 12:59 UTC, because lunch freezes such changes"),
        ("13:00", "it will expire without running, because lunch freezes such changes for longer"),
    ],
)
def test_a_card_warns_of_a_freeze_before_anybody_signs(world, end, warning):
    window = {"days": ["mon"], "start": "11:00", "end": end, "zone": "UTC"}
    world.changes(freezes=[{"name": "lunch", "weekly": [window]}])
    args = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web", "replicas": 4}
    change = world.change_client.request_change(world.who("ana"), "scale", args, reason="load")
    assert change.card.warnings == (warning,)


def test_a_card_warns_that_a_change_expires_under_a_freeze_without_an_end(world):
    days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
    day_window = {"days": days, "start": "06:00", "end": "18:00", "zone": "UTC"}
    night_window = {"days": days, "start": "18:00", "end": "06:00", "zone": "UTC"}
    world.changes(freezes=[{"name": "audit", "weekly": [day_window, night_window]}])
    args = {**SCALE, "replicas": 4}
    change = world.change_client.request_change(world.who("ana"), "scale", args, reason="load")
    warning = "it will expire without running, because audit freezes such changes for longer"
    assert change.card.warnings == (warning,)


def test_a_change_of_the_cluster_neither_waits_for_days_nor_counts_as_a_repeated_call(world):
    world.changes(approval_days=2)
    world.scale(replicas=4)
    change = world.scale(replicas=5)
    assert change.expires_at - change.requested_at == timedelta(hours=1)
    assert change.card.warnings == ()


def test_a_proposal_signs_its_write_its_bounds_and_its_terms(world: World) -> None:
    proposal = drafted(world, request()).proposal
    write = Patch("deployments.apps", "shop", "web", {"spec": {"replicas": 2}})
    assert proposal.writes == (world.signer.compute_write_digest(proposal.nonce, write),)
    assert [bound.path for bound in proposal.bounds] == [("spec", "replicas")]
    assert proposal.terms == compute_proposal_terms(proposal, effective_policy())


def test_a_card_names_ended_namespaces_only_for_silences(world: World) -> None:
    assert drafted(world, request(), effective_policy()).card.ended_namespaces == ()
