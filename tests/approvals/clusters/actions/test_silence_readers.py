"""A silence belongs to the namespace that it names exactly. That decides who reads it, and whether it may be made."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.client.change_readers import can_read_change, can_read_namespaces
from interlock.approvals.clusters.access_review import NamespaceAccessReviewer, NoOpAccessReviewer
from interlock.core.identity import Principal
from interlock.core.policy.access import AccessPolicy
from interlock.core.policy.settings import AccessSettings
from interlock.core.store import open_default_sqlite_store
from tests.support.database.migrated import migrated
from tests.support.gate.action_cases import SILENCE, FurnishedGate, build_scale_step
from tests.support.gate.world import HEADER, RULES

ENGINEER = Principal("oidc:bo", groups=("dev",))
ACCESS = AccessPolicy(
    AccessSettings.model_validate({"ask": ["sre"], "namespaces": {"dev": ["shop"]}}),
    None,
    lambda _: frozenset(),
)
MATCHER_CASES = [
    ({}, True),
    ({"name": "exported_namespace"}, True),
    ({"value": "vault"}, False),
    ({"name": "team"}, False),
    ({"is_equal": False}, False),
    ({"is_regex": True}, False),
]


class SilenceGate(FurnishedGate):
    silence = SILENCE

    def open_connection(self, cluster):
        connection = super().open_connection(cluster)
        alertmanager = SimpleNamespace(list_silences=lambda: [self.silence], list_alerts=list)
        return replace(connection, context=replace(connection.context, alertmanager_reader=alertmanager))

    def request_silence_change(self, action, options, *, is_step=False):
        matcher = {"name": "namespace", "value": "shop", "is_equal": True, "is_regex": False} | options
        stored_matcher = {"isEqual": matcher["is_equal"], "isRegex": matcher["is_regex"]}
        self.silence = SILENCE | {
            "matchers": [{"name": matcher["name"], "value": matcher["value"], **stored_matcher}]
        }
        args = {"id": SILENCE["id"]}
        if action == "silence":
            args = {
                "matchers": [{"name": "alertname", "value": "Slow"}, matcher],
                "minutes": 60,
                "comment": "known",
            }
        if is_step:
            action, args = "steps", {"steps": [build_scale_step(5), {"action": action, "args": args}]}
        return self.change_client.request_change(
            self.who("ana"), action, {"cluster": "prod", **args}, reason="known"
        )


@pytest.fixture
def gate(tmp_path):
    store = open_default_sqlite_store(migrated(tmp_path))
    yield SilenceGate(store, tmp_path)
    store.close()


@pytest.mark.parametrize("action", ["silence", "silence-expire"])
@pytest.mark.parametrize("is_step", [False, True])
def test_a_namespace_group_reads_only_the_changes_of_its_own_silences(gate, action, is_step):
    for options, is_in_shop in MATCHER_CASES:
        change = gate.request_silence_change(action, options, is_step=is_step)
        assert change.state == "PROPOSED", change.note
        row, _ = gate.change_store.get(change.id)
        assert can_read_change(replace(gate.rules(), policy=ACCESS), ENGINEER, row) is is_in_shop, options
        assert can_read_namespaces(ACCESS, ENGINEER, "prod", change.namespaces) is is_in_shop, options
        assert can_read_namespaces(ACCESS, Principal("oidc:cy", groups=("sre",)), "prod", change.namespaces)
        gate.workflow.revoke_change(gate.decider("ana").principal, change.id, "done")


@pytest.mark.parametrize("action", ["silence", "silence-expire"])
@pytest.mark.parametrize("is_step", [False, True])
def test_a_silence_needs_a_matcher_within_the_writable_namespaces(gate, action, is_step):
    gate.rights = NamespaceAccessReviewer(["shop"], NoOpAccessReviewer())
    for options, is_in_shop in MATCHER_CASES:
        change = gate.request_silence_change(action, options, is_step=is_step)
        assert (change.state == "PROPOSED") is is_in_shop, options
        assert is_in_shop or 'an exact matcher such as namespace="shop"' in change.note


@pytest.mark.parametrize(("options", "is_readable"), [({"name": "team"}, True), ({"value": "vault"}, False)])
def test_a_bundle_hides_only_the_silence_of_a_forbidden_namespace(gate, options, is_readable):
    ban = '@id("shop") forbid(principal, action == Interlock::Action::"read", resource) unless { ["", "shop"].contains(context.namespace) };'
    gate.bundle(HEADER, RULES + ban)
    change = gate.request_silence_change("silence-expire", options)
    assert bool(change.card.diff) is is_readable
    assert bool(gate.change_client.list_visible_changes(gate.who("ben"))) is is_readable
