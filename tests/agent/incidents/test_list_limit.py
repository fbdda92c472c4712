"""Incidents that a user may not see do not count toward the limit of a list."""

from __future__ import annotations

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.agent.incidents.conftest import DEMO
from tests.fakes.changing import ANA, bundle
from tests.support.database.migrated import migrated

FORBID_SHOP = '@id("not-shop") forbid(principal, action == Interlock::Action::"read", resource) when { context.namespace == "shop" };'


def test_a_hidden_incident_does_not_push_a_visible_one_off_the_list(tmp_path, cache):
    settings = Settings({"policy": {"bundle": str(bundle(tmp_path / "policy", extra=FORBID_SHOP))}})
    user, state_dir = Principal(ANA), migrated(tmp_path / "state")
    with open_runtime(
        settings, principal=user, replay=DEMO, state_dir=state_dir, cache_dir=cache, environment={}
    ) as runtime:
        client = IncidentClient(runtime)
        alerts = [
            Alert(name, "firing", labels={"alertname": name, "namespace": name})
            for name in ("checkout", "shop")
        ]
        incident_ids = [client.receive_alerts([alert], user).incidents[0] for alert in alerts]
        assert [incident.id for incident in client.list(user, limit=1)] == incident_ids[:1]
