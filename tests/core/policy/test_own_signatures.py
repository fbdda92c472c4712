"""The settings that let a requester sign: what they reject, and which edits of them take two people."""

from dataclasses import replace
from datetime import timedelta

import pytest

from interlock.core.errors import PolicyDenied
from interlock.core.policy.activation import load_active_bundle
from interlock.core.policy.bundle import PolicyManifest
from interlock.core.policy.change_rules import (
    REQUESTER_SWITCHES,
    STARTING_SWITCHES,
    ChangeAttributes,
    ChangePolicy,
    ImpliedAction,
)
from interlock.core.policy.changes import compute_terms_digest, need
from interlock.core.policy.loosening import iter_change_rule_loosenings
from tests.support.change_routes import open_store
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.policy_values import effective_policy, proposal
from tests.support.gate.world import HEADER, World

STAGING = {"cluster": "prod", "namespace": "staging", "groups": ["sre"]}
CLUSTER = {"cluster": "prod", "groups": ["sre"]}


def build_rules(**fields):
    return {"rules": [{"name": "all", **fields}]}


@pytest.mark.parametrize(
    "changes",
    [
        build_rules(quorum=2, others=0),
        build_rules(quorum=2, others=3),
        build_rules(groups=["sre"], others=1),
        {"not_production": [{**STAGING, "namespace": ""}]},
        {"not_production": [{**STAGING, "namespace": None}]},
        {"not_production": [{**STAGING, "namespace": "staging-*"}]},
        {"not_production": [{**STAGING, "cluster": "*"}]},
        {"not_production": [{**STAGING, "groups": []}]},
    ],
)
def test_a_setting_that_could_mean_more_than_it_says_is_rejected(changes):
    with pytest.raises(ValueError, match="validation error"):
        ChangePolicy.model_validate(changes)


@pytest.mark.parametrize(
    ("strict_changes", "loose_changes"),
    [
        ({}, {"requester_may_sign": True}),
        ({}, {"not_production": [STAGING]}),
        ({"not_production": [STAGING]}, {"not_production": [CLUSTER]}),
        ({"not_production": [STAGING]}, {"not_production": [{**STAGING, "groups": ["sre", "owners"]}]}),
        (build_rules(quorum=2), build_rules(quorum=2, others=1)),
        (
            {"not_production": [STAGING], **build_rules(quorum=1, max_age="9m")},
            {"not_production": [STAGING], **build_rules(max_age="9m")},
        ),
    ],
)
def test_loosening_takes_two_signatures_even_if_they_are_off_and_tightening_takes_none(
    strict_changes, loose_changes
):
    def write_unsigned_bundle(changes):
        header = load_active_bundle(world.store).header.model_dump(mode="json", exclude_defaults=True)
        world.bundle({**header, "changes": changes})

    with open_store() as place:
        world = World(*place)
        activate_signed_bundle(world, loose_changes)
        write_unsigned_bundle(strict_changes)
        assert world.rules().changes == ChangePolicy.model_validate(strict_changes)
        write_unsigned_bundle(loose_changes)
        with pytest.raises(PolicyDenied, match="second-signature"):
            world.rules()


@pytest.mark.parametrize(
    ("facts", "quorum", "others", "is_alone"),
    [
        ({}, 1, 1, True),
        ({"pods": 51}, 2, 1, False),
        ({"risk": "high"}, 2, 1, False),
        ({"risk": "high", "is_routine": True}, 1, 1, False),
        ({"risk": "high", "undo_quorum": 1}, 1, 1, False),
        ({"implied_actions": (ImpliedAction("scale", "high", "staging"),)}, 2, 1, False),
        ({"min_quorum": 2}, 2, 1, False),
        ({"break_glass": True}, 2, 1, False),
        ({"automated": True}, 2, 2, False),
        ({"cluster": "dev"}, 1, 1, False),
        ({"confined_to": ("shop", "staging")}, 1, 1, False),
    ],
)
def test_the_starting_policy_lowers_no_quorum_and_only_gives_requesters_a_seat(
    facts, quorum, others, is_alone
):
    change = ChangeAttributes(
        "scale", "medium", "prod", frozenset(), "staging", 3, automated=False, break_glass=False, confined_to=("staging",)
    )  # fmt: skip
    change = replace(change, **facts)
    requirements = need(ChangePolicy(**STARTING_SWITCHES, not_production=[STAGING]), change)
    assert (requirements.quorum, requirements.others, bool(requirements.alone_groups)) == (
        quorum,
        others,
        is_alone,
    )
    earlier_requirements = need(ChangePolicy(**STARTING_SWITCHES | {"requester_may_sign": False}), change)
    assert earlier_requirements == replace(requirements, requester_seats=0, alone_groups=())


IN_STAGING = ChangeAttributes(
    "scale", "medium", "prod", frozenset(), "staging", 3, automated=False, break_glass=False, confined_to=("staging",)
)  # fmt: skip


def test_solo_mode_has_neither_seats_nor_places_and_a_rule_for_people_ends_a_place():
    policy = ChangePolicy(requester_may_sign=True, not_production=[STAGING])
    assert need(policy, replace(IN_STAGING, risk="high", solo=True)).requester_seats == 0
    assert need(policy, replace(IN_STAGING, solo=True)).alone_groups == ()
    for fields, groups in (({"quorum": 1, "others": 1}, ()), ({"max_age": "9m"}, ("sre",))):
        requirements = need(ChangePolicy(not_production=[STAGING], **build_rules(**fields)), IN_STAGING)
        assert (requirements.quorum, requirements.alone_groups) == (1, groups)


def test_seats_and_places_are_part_of_the_signed_terms():
    def compute_digest(change, **switches):
        return compute_terms_digest(
            ChangePolicy(**switches), change, lifetime=timedelta(hours=1), decider_rules=()
        )

    high_risk_change = replace(IN_STAGING, risk="high")
    assert compute_digest(high_risk_change, requester_may_sign=True) != compute_digest(high_risk_change)
    assert compute_digest(IN_STAGING, not_production=[STAGING]) != compute_digest(IN_STAGING)


def test_a_rule_without_others_is_stored_as_before():
    [rule] = ChangePolicy.model_validate(build_rules(quorum=2)).rules
    assert "others" not in rule.model_dump()


@pytest.mark.parametrize(
    ("strict_changes", "loose_changes", "descriptions"),
    [
        ({}, {"requester_may_sign": True}, ["the switch requester_may_sign is turned on"]),
        ({"requester_may_sign": True}, {"requester_may_sign": True}, []),
        ({}, {"not_production": [STAGING]}, ["the right of sre to sign alone in prod/staging is new"]),
        (
            {"not_production": [STAGING]},
            {"not_production": [CLUSTER]},
            ["the right of sre to sign alone in prod is new"],
        ),
        (build_rules(quorum=1, max_age="9m"), build_rules(max_age="9m"), []),
    ],
)
def test_a_loosening_is_described_once(strict_changes, loose_changes, descriptions):
    old, new = (
        PolicyManifest.model_validate(HEADER | {"changes": changes})
        for changes in (strict_changes, loose_changes)
    )
    assert list(iter_change_rule_loosenings(old, new)) == descriptions


def test_only_a_part_that_lets_a_requester_sign_needs_two_people_to_widen_it():
    assert not ChangePolicy(
        rules=[{"name": "a", "quorum": 2}, {"name": "b", "max_age": "9m"}]
    ).accepts_own_signatures
    assert ChangePolicy().model_copy(update={"night_rule": object()}).accepts_own_signatures


def test_the_older_requester_switches_are_named_with_the_step_that_removes_them():
    assert ChangePolicy().describe_press_step() == ""
    policy = ChangePolicy(request_by_press=False, bystanders_may_approve=True, requesters_per_change=True)
    entries = "`bystanders_may_approve` and `requesters_per_change` and `request_by_press: false`"
    assert policy.describe_press_step().startswith(f"remove {entries} from `changes` in the settings")
    assert {*REQUESTER_SWITCHES} == {"request_by_press", "bystanders_may_approve", "requesters_per_change"}


def test_a_requester_has_one_seat_of_a_larger_default_quorum():
    changes = ChangePolicy.model_validate({"requester_may_sign": True, "defaults": {"high": {"quorum": 3}}})
    attributes = effective_policy().build_attributes_from_proposal(proposal(risk="high"))
    assert need(changes, attributes).requester_seats == 1


def test_dropping_the_quorum_of_a_rule_loosens_it():
    old, new = (
        PolicyManifest.model_validate(HEADER | {"changes": build_rules(max_age="9m", **fields)})
        for fields in ({"quorum": 2, "others": 1}, {})
    )
    assert list(iter_change_rule_loosenings(old, new))
