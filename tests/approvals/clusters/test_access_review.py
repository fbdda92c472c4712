"""What is asked of policy and of the cluster itself before somebody asks for, or gets, a change."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, cast

import pytest

from interlock.approvals.clusters.access_review import (
    ACCESS_REVIEW_PATH,
    CLUSTER_RIGHTS_RULE,
    SILENCES,
    Access,
    NamespaceAccessReviewer,
    NoOpAccessReviewer,
    SubjectAccessReviewer,
    list_required_permissions,
)
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import EMPTY_OBJECT, ObservedState
from interlock.approvals.contract.model import Assessment
from interlock.approvals.contract.steps import ActionStep, StepsAction
from interlock.approvals.contract.writes import (
    Create,
    CreateSilence,
    Delete,
    Evict,
    ExpireSilence,
    Patch,
    PullRequestWrite,
    Write,
)
from interlock.approvals.gate.rules.effective_policy import (
    ActionScope,
    EffectivePolicy,
    authorize_change_request,
    build_action_scope,
)
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import SequenceStep
from interlock.approvals.sequences.preview import ObservedSequence
from interlock.core.authorization import NO_NAMESPACE
from interlock.core.errors import PolicyDenied, Unreachable
from interlock.core.identity import Principal
from interlock.core.policy.change_rules import ImpliedAction
from tests.support.gate.policy_values import PROPOSAL, FakePolicy, effective_policy, proposal

WHAT = ActionScope("scale", "medium", "prod", "shop")


# Policy.


def test_policy_is_asked_about_the_very_change() -> None:
    policy = FakePolicy()
    assert build_action_scope(PROPOSAL) == WHAT
    assert effective_policy(policy).is_allowed("ana", "request", WHAT)
    assert effective_policy(policy).is_allowed("ana", "breakGlass", WHAT) is False
    assert not effective_policy(policy).is_allowed("eve", "request", WHAT, kind="service")
    assert [(who, ask.act) for who, ask in policy.asked] == [
        (Principal("ana", "person"), "request"),
        (Principal("ana", "person"), "breakGlass"),
        (Principal("eve", "service"), "request"),
    ]
    ask = policy.asked[0][1]
    assert (ask.tool, ask.resource, ask.kind, ask.namespace, ask.risk) == (
        "scale", "prod", "Cluster", "shop", "medium",
    )  # fmt: skip


def test_a_policy_that_fails_concludes_nothing() -> None:
    with pytest.raises(Unreachable, match="could not decide whether ana may request scale"):
        effective_policy(FakePolicy(fails={"ana"})).is_allowed("ana", "request", WHAT)
    with pytest.raises(PolicyDenied, match="could not decide"):
        effective_policy(FakePolicy(fails={"ana"})).require_allowed(Principal("ana"), "request", WHAT)


def test_what_policy_does_not_allow_is_refused_by_its_rule() -> None:
    effective_policy().require_allowed(Principal("ana"), "decide", WHAT)
    with pytest.raises(PolicyDenied, match="eve may not decide scale on shop of prod") as refused:
        effective_policy().require_allowed(Principal("eve"), "decide", WHAT)
    assert refused.value.rule == "no-permit"


def test_the_rules_see_the_change_as_it_is() -> None:
    held = effective_policy(solo=True).build_attributes_from_proposal(
        proposal(automated=True, break_glass=True, pods=5)
    )
    assert vars(held) == {
        "action": "scale", "risk": "medium", "cluster": "prod", "environments": frozenset({"live"}),
        "namespace": "shop", "pods": 5, "automated": True, "break_glass": True, "solo": True,
        "implied_actions": (), "min_quorum": 1, "step_count": 1, "is_routine": False, "undo_quorum": 0,
        "confined_to": (), "is_open_and_harmless": False,
    }  # fmt: skip
    plain = effective_policy().build_attributes_from_proposal(PROPOSAL)
    assert (plain.pods, plain.automated, plain.break_glass, plain.solo) == (3, False, False, False)
    assert effective_policy().build_change_attributes(WHAT, automated=False, break_glass=True).pods == 0
    assert (
        effective_policy()
        .build_change_attributes(ActionScope("scale", "low", "lab", ""), automated=True, break_glass=False)
        .environments
        == set()
    )


ANA = Principal("ana")


def asked(rules: EffectivePolicy, who: Principal = ANA, *, break_glass: bool = False) -> None:
    authorize_change_request(rules, who, WHAT, break_glass=break_glass)


def test_a_known_person_whom_policy_lets_asks() -> None:
    asked(effective_policy())
    with pytest.raises(PolicyDenied, match="may not request"):
        asked(effective_policy(FakePolicy(may={"ana": {"decide", "breakGlass"}})))


def test_nobody_asks_for_nothing() -> None:
    with pytest.raises(PolicyDenied, match="nobody asks for this") as refused:
        asked(effective_policy(FakePolicy(may={"": {"request"}}), solo=True), Principal(""))
    assert refused.value.rule == "no-identity"


def test_a_person_whom_nobody_vouches_for_asks_only_alone_on_a_toy_cluster() -> None:
    stray = FakePolicy(may={"stray": {"request"}})
    with pytest.raises(PolicyDenied, match="nobody vouches for stray") as refused:
        asked(effective_policy(stray), Principal("stray"))
    assert refused.value.rule == "unmapped"
    assert (
        refused.value.hint
        == "add the person to identity.people, or sign in: interlock request --token-file FILE"
    )
    asked(effective_policy(stray, solo=True), Principal("stray"))
    asked(effective_policy(stray), Principal("stray", "service"))


def test_breaking_the_glass_takes_both_rights() -> None:
    asked(effective_policy(FakePolicy(may={"ana": {"request", "breakGlass"}})), break_glass=True)
    asked(effective_policy())
    with pytest.raises(PolicyDenied, match="may not break the glass for scale"):
        asked(effective_policy(), break_glass=True)
    with pytest.raises(PolicyDenied, match="may not request scale"):
        asked(effective_policy(FakePolicy(may={"ana": {"breakGlass"}})), break_glass=True)


# The cluster.


@pytest.mark.parametrize(
    ("access", "words", "attributes"),
    [
        (
            Access("patch", "deployments.apps", "shop", "web"),
            "patch deployments.apps web in shop",
            {"verb": "patch", "resource": "deployments", "group": "apps", "namespace": "shop", "name": "web"},
        ),
        (Access("patch", "nodes", "", "n1"), "patch nodes n1", {"verb": "patch", "resource": "nodes", "name": "n1"}),
        (
            Access("create", "pods", "shop", "", "eviction"),
            "create pods/eviction  in shop",
            {"verb": "create", "resource": "pods", "namespace": "shop", "subresource": "eviction"},
        ),
        (Access("create", "nodes"), "create nodes", {"verb": "create", "resource": "nodes"}),
    ],
)  # fmt: skip
def test_an_access_is_said_as_rbac_says_it(access: Access, words: str, attributes: dict[str, str]) -> None:
    assert str(access) == words
    assert access.to_resource_attributes() == attributes


class Cluster:
    """Answers reviews from a script, allowing the rest."""

    def __init__(self, *answers: Any) -> None:
        self.answers = [*answers]
        self.asked: list[tuple[str, Any]] = []

    def review(self, path: str, body: Mapping[str, Any]) -> Mapping[str, Any]:
        self.asked.append((path, body))
        return {"status": self.answers.pop(0) if self.answers else {"allowed": True}}

    def rights(self) -> SubjectAccessReviewer:
        return SubjectAccessReviewer(self.review, {"ana": "ana@example.com"})


PATCH, EVICT = (
    Access("patch", "deployments.apps", "shop", "web"),
    Access("create", "pods", "shop", "", "eviction"),
)


def test_each_access_is_reviewed_for_the_persons_own_user_and_groups() -> None:
    cluster = Cluster()
    cluster.rights().require_access("ana", ["sre", "web"], [PATCH, EVICT])
    assert cluster.asked == [
        (
            "/apis/authorization.k8s.io/v1/subjectaccessreviews",
            {
                "apiVersion": "authorization.k8s.io/v1",
                "kind": "SubjectAccessReview",
                "spec": {
                    "user": "ana@example.com",
                    "groups": ["sre", "web"],
                    "resourceAttributes": each.to_resource_attributes(),
                },
            },
        )
        for each in (PATCH, EVICT)
    ]
    assert cluster.asked[0][0] == ACCESS_REVIEW_PATH


@pytest.mark.parametrize(
    "second", [{"allowed": False}, {}, {"denied": False}, {"allowed": True, "denied": True}, None]
)
def test_one_access_that_the_cluster_does_not_clearly_allow_is_enough_to_refuse(second: Any) -> None:
    cluster = Cluster({"allowed": True, "denied": False}, second)
    said = r"the cluster does not let ana \(ana@example.com\) create pods/eviction"
    with pytest.raises(PolicyDenied, match=said) as refused:
        cluster.rights().require_access("ana", [], [PATCH, EVICT, PATCH])
    assert refused.value.rule == CLUSTER_RIGHTS_RULE == "cluster-rights"
    assert len(cluster.asked) == 2


def test_who_is_no_user_of_the_cluster_is_refused_unasked() -> None:
    cluster = Cluster()
    with pytest.raises(PolicyDenied, match=r"ben is not mapped .* their rights there cannot be checked"):
        cluster.rights().require_access("ben", [], [PATCH])
    with pytest.raises(PolicyDenied, match="reserved"):
        cluster.rights().require_access("ana", ["system:masters"], [PATCH])
    assert cluster.asked == []


def test_where_the_cluster_is_not_asked_policy_alone_decides() -> None:
    NoOpAccessReviewer().require_access("ben", [], [PATCH])


class Writes:
    """An action of one write."""

    has_writes = True

    def __init__(self, write: Write) -> None:
        self._write = write

    def write(self, args: Any, seen: ObservedState) -> Write:
        return self._write


class Steps(Writes):
    """One of several."""

    def plan_steps(self, args: Any, seen: ObservedState) -> tuple[ActionStep, ...]:
        spaces = ("", "web", "shop", "web")
        return tuple(ActionStep(f"s{index}", space, "x", "u") for index, space in enumerate(spaces))


StepsAction.register(Steps)
SEEN = ObservedState(EMPTY_OBJECT, None)
WRITES: list[tuple[Write, tuple[Access, ...]]] = [
    (Patch("deployments.apps", "shop", "web", {}), (Access("patch", "deployments.apps", "shop", "web"),)),
    (Create("jobs.batch", "shop", "run", {}), (Access("create", "jobs.batch", "shop"),)),
    (Delete("pods", "shop", "web-1", "u"), (Access("delete", "pods", "shop", "web-1"),)),
    (Evict("shop", "web-1", "u"), (Access("create", "pods", "shop", "web-1", "eviction"),)),
    (CreateSilence({}), (Access("create", SILENCES, NO_NAMESPACE),)),
    (ExpireSilence("s"), (Access("delete", SILENCES, NO_NAMESPACE),)),
    (PullRequestWrite("services", "shop", "web"), (Access("get", "services", "shop", "web"),)),
    (PullRequestWrite("", "shop", ""), ()),
]


@pytest.mark.parametrize(("write", "accesses"), WRITES)
def test_what_is_needed_is_the_write_and_nothing_else(write: Write, accesses: tuple[Access, ...]) -> None:
    assert list_required_permissions(cast("Action[Any]", Writes(write)), cast("Any", None), SEEN) == accesses


def test_a_write_that_nobody_thought_of_is_reviewed_as_no_other() -> None:
    with pytest.raises(AssertionError):
        list_required_permissions(
            cast("Action[Any]", Writes(cast("Write", object()))), cast("Any", None), SEEN
        )


def test_a_drain_needs_evictions_in_each_namespace_once() -> None:
    found = list_required_permissions(
        cast("Action[Any]", Steps(Patch("nodes", "", "n1", {}))), cast("Any", None), SEEN
    )
    assert found == (
        Access("patch", "nodes", "", "n1"),
        Access("create", "pods", "shop", "", "eviction"),
        Access("create", "pods", "web", "", "eviction"),
    )


def test_a_sequence_needs_the_permissions_of_every_step() -> None:
    no_args: Any = None
    patch_action: Any = Writes(Patch("services", "shop", "web", {}))
    create_action: Any = Writes(Create("jobs.batch", "billing", "run", {}))
    patch_step = SequenceStep(number=1, action=patch_action, args=no_args)
    create_step = SequenceStep(number=2, action=create_action, args=no_args)
    observed = ObservedSequence(EMPTY_OBJECT, None, steps=((patch_step, SEEN), (create_step, SEEN)))
    assert list_required_permissions(patch_action, no_args, observed) == (
        Access("patch", "services", "shop", "web"),
        Access("create", "jobs.batch", "billing"),
    )


def test_an_assessment_tightens_a_scope_and_never_loosens_it() -> None:
    implied_actions = (ImpliedAction("label", "low", "bank"),)
    scope = WHAT.apply_assessment(Assessment("high", implied_actions, min_quorum=2, step_count=3))
    assert scope == ActionScope("scale", "high", "prod", "shop", implied_actions, 2, 3)
    assert scope.apply_assessment(Assessment()) == scope
    assert [(request.tool, request.namespace) for request in scope.list_authz_requests("decide")] == [
        ("scale", "shop"),
        ("label", "bank"),
    ]


def test_what_an_assessment_added_to_a_proposal_reaches_the_rules() -> None:
    implied_actions = (ImpliedAction("label", "low", "bank"),)
    tightened = proposal(implied_actions=implied_actions, min_quorum=2, step_count=3)
    attributes = effective_policy().build_attributes_from_proposal(tightened)
    assert (attributes.implied_actions, attributes.min_quorum, attributes.step_count) == (
        implied_actions,
        2,
        3,
    )


def test_a_person_whom_the_provider_confirms_may_ask() -> None:
    policy = effective_policy(FakePolicy(may={"stray": {"request"}}), is_confirmed_by_provider=lambda _: True)
    authorize_change_request(policy, Principal("stray"), WHAT, break_glass=False)


def test_a_listed_namespace_still_needs_the_cluster_and_another_is_refused_without_it() -> None:
    reviewer = NamespaceAccessReviewer(["shop"], SubjectAccessReviewer(lambda path, body: {}, {"ana": "ana"}))
    listed_access, other_access = (Access("patch", "pods", namespace) for namespace in ("shop", "billing"))
    with pytest.raises(PolicyDenied) as cluster_refusal:
        reviewer.require_access("ana", (), [listed_access])
    assert cluster_refusal.value.rule == CLUSTER_RIGHTS_RULE
    with pytest.raises(PolicyDenied, match="Interlock changes only shop, so it may not patch pods"):
        reviewer.require_access("ana", (), [listed_access, other_access])


def test_a_silence_needs_a_namespace_of_interlock_and_no_right_in_the_cluster():
    write = CreateSilence({"matchers": [{"name": "namespace", "value": "vault"}]})
    [access] = list_required_permissions(Writes(write), None, SEEN)
    assert access == Access("create", "Alertmanager silences", "vault")
    with pytest.raises(PolicyDenied, match=r'so a silence needs an exact matcher such as namespace="shop" '):
        NamespaceAccessReviewer(["shop", "office"], NoOpAccessReviewer()).require_access("ana", (), [access])
    reviewer = SubjectAccessReviewer(lambda *_: {}, {"ana": "ana"})
    reviewer.require_access("ana", (), [access])
    with pytest.raises(PolicyDenied, match="get pods"):
        reviewer.require_access("ana", (), [access, Access("get", "pods", "shop")])


def test_a_request_without_a_write_needs_no_permission():
    assert list_required_permissions(find_action("keep-change"), None, SEEN) == ()
