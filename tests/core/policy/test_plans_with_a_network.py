"""Without a bundle, only `policy.access.connect` allows a plan with a network."""

from __future__ import annotations

import pytest

from interlock.core.authorization import AuthzRequest
from interlock.core.identity import Principal
from interlock.core.policy.access import AccessPolicy, compute_access_digest
from interlock.core.policy.settings import AccessSettings, PolicySettings

PLAN = AuthzRequest("terraform_plan", "staging", act="connect", kind="Workspace")


class Directory:
    def get_groups(self, principal):
        return frozenset({"dev"})


def may_plan(connect, *, groups=(), last_groups=(), directory=None):
    access = AccessSettings(approve=("sre",), operate=("sre",), connect=connect)
    policy = AccessPolicy(access, directory, lambda _: frozenset(last_groups))
    return policy.rule(Principal("oidc:ana", groups=groups), PLAN).allowed


def test_nobody_may_by_default():
    assert not may_plan((), groups=("sre",))


def test_only_a_listed_group_or_person_may():
    assert may_plan(("sre",), groups=("sre",))
    assert may_plan(("sre",), last_groups=("sre",))
    assert may_plan(("user:oidc:ana",))
    assert not may_plan(("sre",), groups=("dev",))


def test_a_directory_overrules_the_groups_of_a_token():
    assert not may_plan(("sre",), groups=("sre",), directory=Directory())
    assert may_plan(("dev",), directory=Directory())


def test_the_list_voids_no_open_proposal():
    access = AccessSettings(approve=("sre",))
    assert compute_access_digest(access) == compute_access_digest(
        access.model_copy(update={"connect": ("sre",)})
    )


def test_the_list_cannot_stand_beside_a_bundle():
    with pytest.raises(ValueError, match="beside a bundle"):
        PolicySettings(bundle="policy", access=AccessSettings(connect=("sre",)))
