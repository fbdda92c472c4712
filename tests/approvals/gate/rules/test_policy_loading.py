"""Which policy is in force without a bundle, under `policy.access`, and as a bundle's folder changes."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest

from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, PolicyReloader
from interlock.core.authorization import AuthzDecision, AuthzRequest
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.policy.source_access import SourceAccess
from interlock.core.settings import Settings
from tests.support.gate.sqlite_only import store_kind  # noqa: F401  a fixture
from tests.support.gate.world import World


def load_policy(world: World, settings: dict[str, Any], *, solo: bool = False) -> EffectivePolicy:
    return PolicyReloader(
        Settings(settings), world.store, world.audit, world.clock, world.people, solo=solo
    )()


@pytest.mark.parametrize(("solo", "version"), [(False, "default"), (True, "solo")])
def test_without_a_bundle_only_solo_mode_allows_a_request(solo: bool, version: str, world: World) -> None:
    policy = load_policy(world, {}, solo=solo)
    decision = policy.policy.rule(Principal("local:ana"), AuthzRequest("scale", "prod", act="request"))
    assert (policy.solo, policy.version, decision.allowed) == (solo, version, solo)
    assert not solo or decision == AuthzDecision(allowed=True, rule="solo", version="solo")
    assert policy.policy.by_namespace is False


def test_under_access_the_provider_confirms_people_and_addresses_link_them(world: World) -> None:
    for subject in ("eve", "eve2"):
        claims = Claims(subject, ("sre",), 0, None, "", {"email": "eve@example.com"})
        LastSignIns(world.store, world.clock).record_signin(claims)
    policy = load_policy(world, {"policy": {"access": {"ask": ["dev"], "approve": ["sre"]}}})
    assert policy.login_groups == {"sre"} and policy.trusts_login_groups
    assert policy.is_confirmed_by_provider("oidc:eve")
    assert not policy.is_confirmed_by_provider("slack:eve")
    assert policy.collect_linked_ids("oidc:eve") == {"oidc:eve", "oidc:eve2"}
    assert policy.lacks_address("oidc:stray")


def test_a_folder_within_a_bundle_is_no_change_of_it(world: World) -> None:
    policy = world.rules()
    (world.folder / "policy" / "notes").mkdir()
    assert world.rules() is policy


def test_a_bundle_that_is_a_file_gives_no_policy(world: World) -> None:
    with pytest.raises(BadInput):
        load_policy(world, {"policy": {"bundle": str(world.folder / "policy" / "policy.yaml")}})


def test_the_rules_for_changes_come_from_the_bundle(world: World) -> None:
    world.changes(rules=[{"name": "two", "quorum": 2}])
    assert [rule.name for rule in world.rules().changes.rules] == ["two"]


def record_signin(world, name, groups):
    LastSignIns(world.store, world.clock).record_signin(Claims(name, groups, 0, None, "", {}))


def test_the_switches_of_the_settings_apply_under_access_and_in_solo_mode(world):
    settings = {"changes": {"approval_days": 2}}
    access_policy = load_policy(
        world, {"policy": settings | {"access": {"ask": ["dev"], "approve": ["sre"]}}}
    )
    solo_policy = load_policy(world, {"policy": settings}, solo=True)
    assert access_policy.changes.approval_days == solo_policy.changes.approval_days == 2
    assert solo_policy.version == "solo-2d"


def test_a_sign_in_replaces_the_groups_of_an_older_login_or_of_one_without_any(world):
    record_signin(world, "ana", ("dev",))
    minute = timedelta(minutes=1)
    policy = load_policy(world, {})
    assert policy.update_login_groups("oidc:ana", ("data",), world.clock.now() - minute) == ("dev",)
    assert policy.update_login_groups("oidc:ana", ("data",), world.clock.now() + minute) == ("data",)
    assert policy.update_login_groups("oidc:ana", (), world.clock.now() + minute) == ("dev",)


def test_only_access_adds_signed_in_and_named_people_to_the_listed_ones(world):
    world.restart({"oidc:ana": ()})
    record_signin(world, "fay", ("sre",))
    policy = load_policy(world, {"policy": {"access": {"ask": ["dev"], "approve": ["sre", "user:oidc:gus"]}}})
    groups_by_id = {person.id: person.groups for person in policy.list_known_people()}
    assert groups_by_id == {"oidc:ana": (), "oidc:fay": ("sre",), "oidc:gus": ()}
    assert world.rules().list_known_people() == [Principal("oidc:ana")]


def test_a_loaded_policy_follows_the_current_readers_of_a_source(world):
    reloader = PolicyReloader(
        Settings({}),
        world.store,
        world.audit,
        world.clock,
        world.people,
        solo=True,
        find_current_rule=lambda rule: SourceAccess(rule.label, readers=("finance",)),
    )
    stored_rules = [SourceAccess("payroll", readers=())]
    assert reloader().can_read_sources(Principal("oidc:ana", groups=("finance",)), stored_rules) is True
    assert reloader().can_read_sources(Principal("oidc:ana"), stored_rules) is False


@pytest.mark.parametrize("is_on", [True, False])
def test_solo_mode_refuses_presses_only_while_request_by_press_is_false(world, is_on):
    policy = load_policy(world, {"policy": {"changes": {"request_by_press": is_on}}}, solo=True)
    assert (not policy.changes.describe_press_step(), policy.version) == (is_on, "solo")


def test_the_deciders_of_access_and_of_a_bundle_are_part_of_the_terms(world):
    policy = load_policy(world, {"policy": {"access": {"ask": ["dev"], "approve": ["sre"]}}})
    assert policy.decider_rules == ("sre",)
    assert world.rules().decider_rules
