"""The change that the tests of the change policy vary."""

from __future__ import annotations

from interlock.core.policy.change_rules import ChangeAttributes

CASE = ChangeAttributes(
    action="rollout-undo",
    risk="medium",
    cluster="prod-eu",
    environments=frozenset({"prod"}),
    namespace="shop",
    pods=3,
    automated=False,
    break_glass=False,
)
