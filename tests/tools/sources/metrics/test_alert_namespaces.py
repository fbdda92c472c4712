"""A list of one namespace's alerts neither records another namespace nor depends on it."""

import random
from contextlib import closing

import pytest

from interlock.tools.sources.metrics.active_alerts import Alertmanagers
from interlock.tools.sources.metrics.settings import MetricsSettings
from interlock.tools.sources.metrics.sources import MetricSources
from tests.fakes.http_service import Reply, served

NAMES = ("Down", "Slow", "WithoutRule")


def generate_alerts(generator, namespace, count):
    return [
        {
            "labels": {"alertname": name, "namespace": namespace},
            "state": generator.choice(["firing", "pending"]),
            "status": {"state": "active", "silencedBy": generator.choice([[], ["s1"]])},
            "value": str(generator.random()),
        }
        for name in generator.sample(NAMES, count)
    ]


def build_reply(path, alerts):
    rules = [
        {
            "type": "alerting",
            "name": name,
            "alerts": [one for one in alerts if name in one["labels"].values()],
        }
        for name in NAMES[:2]
    ]
    silence = {"id": "s1", "matchers": [{"name": "namespace", "value": "shop"}]}
    documents = {"/api/v2/alerts": alerts, "/api/v2/silences": [silence]}
    data = {"alerts": alerts, "groups": [{"rules": rules}]}
    return Reply.of(documents.get(path, {"status": "success", "data": data}))


@pytest.mark.parametrize(
    ("tool", "arguments"),
    [("alerts_list", {"namespace": "shop"}), ("monitors_list", {"namespaces": ["shop"]})],
)
def test_alerts_of_an_unrecorded_namespace_change_nothing(calls, tool, arguments):
    generator = random.Random(1)
    alerts = []
    with served(lambda request: build_reply(request.path, alerts)) as url:
        services = {"main": {"url": url}}
        settings = MetricsSettings.model_validate({"sources": services, "alertmanagers": services})

        def read_world(tool_arguments):
            with (
                closing(MetricSources(settings, {})) as stores,
                closing(Alertmanagers(settings, {})) as managers,
            ):
                evidence = calls(stores, managers).call_tool(tool, tool_arguments)
            namespaces = {read.namespace for call in evidence.list_call_records() for read in call.reads}
            return namespaces - {""}, evidence.data, evidence.text, evidence.limits

        for count in (0, 1, 2, 3):
            alerts[:] = generate_alerts(generator, "shop", count)
            outcome = read_world(arguments)
            assert not count or outcome[0] == {"shop"}
            assert count or any("namespace" in limit for limit in outcome[3])
            alerts[:0] = generate_alerts(generator, "data", 3)
            assert read_world(arguments) == outcome
        assert read_world({})[0] == {"shop", "data"}
