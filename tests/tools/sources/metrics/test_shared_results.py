"""Two stores that differ only in the hidden series of a metric give a group the same results."""

import random

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.identity import Principal
from tests.support.scripted_product import ANA, open_product  # noqa: F401  a fixture
from tests.tools.sources.metrics.conftest import needed
from tests.tools.sources.metrics.history import NOW, serving

ENGINEER = Principal("oidc:bo", groups=("dev",))
POLICY = {"access": {"ask": ["sre"], "namespaces": {"dev": ["shop"]}}}
OWN_QUERIES = ['rate(up{namespace="shop"}[5m])', 'up{namespace=~"shop"}', 'up{namespace="shop",job="x"}']
HIDDEN_QUERIES = [
    'absent(ing{namespace="shop",exported_namespace="vault",job="a"})',
    'absent(up{namespace="vault",exported_namespace="",job="a"})',
]


def generate_query(generator):
    conditions = ['="shop"', '=~"shop"', '="vault"', '=""', '!="shop"', '=~"shop|vault"']
    labels = generator.sample(["namespace", "exported_namespace"], generator.randint(1, 2))
    matchers = [label + generator.choice(conditions) for label in labels]
    matchers += generator.choice([[], ['job="a"'], ['job="b"']])
    selector = generator.choice(["up", "ing"]) + "{" + ",".join(matchers) + "}"
    return generator.choice(["{}", "absent({})", "count({}) or vector(0)", "{} == 0"]).format(selector)


def read_shared_result(runtime, query):
    evidence = runtime.calls(ANA, "").call_tool("metrics_query", {"query": query, "at": NOW.isoformat()})
    is_shared = can_all_see_call_results(runtime, [ENGINEER], evidence.list_call_records())
    return (evidence.text, evidence.limits) if is_shared else None


@pytest.mark.system
def test_hidden_series_change_no_shared_result(open_product, tmp_path_factory):  # noqa: F811
    needed("prometheus")
    generator = random.Random(0)
    queries = [*OWN_QUERIES, *HIDDEN_QUERIES, *(generate_query(generator) for _ in range(60))]
    worlds = []
    for job in "ab":
        series = [
            'up{namespace="shop"}',
            'ing{namespace="shop",exported_namespace="shop"}',
            f'up{{namespace="vault",job="{job}",{job}="1"}}',
            f'ing{{namespace="shop",exported_namespace="vault",job="{job}",{job}="1"}}',
        ]
        with serving(tmp_path_factory.mktemp(job), measured=dict.fromkeys(series, lambda _: 7)) as url:
            runtime = open_product(metrics={"sources": {"prod": {"url": url}}}, policy=POLICY).runtime
            worlds.append({query: read_shared_result(runtime, query) for query in queries})
    assert worlds[0] == worlds[1]
    assert all(map(worlds[0].get, OWN_QUERIES))
    assert not any(map(worlds[0].get, HIDDEN_QUERIES))
