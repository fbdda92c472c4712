"""A gate under a night rule. Ana and Ben are on call."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from interlock.approvals.clusters.alert_confirmation import AlertConfirmation
from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.record.changes import Change
from interlock.core.policy.activation import activate_policy_bundle, load_active_bundle
from interlock.core.policy.signatures import NO_PREVIOUS_DIGEST
from tests.support.gate.world import HEADER, RULES, World
from tests.support.night_rule import sign_bundle

ON_CALL = ("oidc:ana", "oidc:ben")
NIGHT_RULE = {"group": "on-call", "actions": ["scale", "rollout-restart"], "max_uses": 2}
WEB = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web"}


def activate_signed_bundle(world: World, changes: dict[str, Any], rules: str = RULES) -> None:
    groups = {**HEADER["groups"], "on-call": list(ON_CALL)}
    environments = {**HEADER["environments"], "test": {"clusters": ["dev"]}}
    world.bundle({**HEADER, "groups": groups, "environments": environments, "changes": changes}, rules)
    folder = world.folder / "policy"
    active_bundle = load_active_bundle(world.store)
    signers = sign_bundle(folder, active_bundle.digest if active_bundle else NO_PREVIOUS_DIGEST)
    activate_policy_bundle(folder, signers, store=world.store, audit_log=world.audit, clock=world.clock)


class NightWorld(World):
    """It allows several steps, and asks `alert_confirmation` if a test sets one."""

    alert_confirmation: AlertConfirmation | None = None

    def open_connection(self, cluster: str) -> ClusterConnection:
        connection = super().open_connection(cluster)
        context = replace(connection.context, allows_steps=True)
        return replace(connection, context=context, alert_confirmation=self.alert_confirmation)

    def sign_night_rule(
        self, changes: dict[str, Any] | None = None, rules: str = RULES, **fields: Any
    ) -> None:
        activate_signed_bundle(self, {**(changes or {}), "night_rule": {**NIGHT_RULE, **fields}}, rules)

    def request_action(self, action: str, **args: Any) -> Change:
        return self.change_client.request_change(self.who("ana"), action, args, reason="the shop is down")

    def approve_alone(self, name: str = "ana", replicas: int = 4) -> Change:
        return self.say(name, self.scale(name, replicas))

    def review_change(self, name: str, change: Change, **login: Any) -> Change:
        return self.workflow.review_night_approval(
            self.decider(name, **login), change.id, "agree", "it was right"
        )
