"""A policy for a team with few approvers."""

from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.world import RULES


def limit_approvers(world, *, barred_names=("cho", "dan"), **changes):
    rules = "".join(
        f'@id("no-{name}") forbid (principal == Interlock::Person::"oidc:{name}",'
        ' action == Interlock::Action::"decide", resource);'
        for name in barred_names
    )
    activate_signed_bundle(world, changes, RULES + rules)
