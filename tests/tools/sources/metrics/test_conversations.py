"""Metrics in conversations: whose data they are, and who may read an answer again."""

from __future__ import annotations

import pytest

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.core.evidence.provenance import CallRecord, SourceRead
from interlock.tools.sources.metrics.access import is_query_within_matchers
from interlock.tools.sources.metrics.promql.query import parse_label_matchers
from tests.support.scripted_product import open_product  # noqa: F401  a fixture

STORES = {"prod": "prod-eu", "dev": "dev", "all": ""}


@pytest.mark.parametrize(
    ("tool", "args", "clusters", "sources"),
    [
        ("metrics_query", {"source": "prod"}, {"prod-eu"}, {"metrics:prod"}),
        ("metrics_query", {}, set(), {"metrics:dev", "metrics:all"}),
        ("diagnose", {"cluster": "prod-eu"}, {"prod-eu"}, {"metrics:prod", "metrics:all"}),
        ("kubernetes_list", {}, set(), set()),
    ],
)
def test_the_store_that_is_named_counts_or_else_those_of_the_cluster(
    open_product,  # noqa: F811
    tool,
    args,
    clusters,
    sources,
):
    stores = {name: {"url": "http://127.0.0.1:9", "cluster": cluster} for name, cluster in STORES.items()}
    origins = OriginTracker(open_product(metrics={"sources": stores}).runtime, "dev")
    origins.wrap_tool_call(lambda *_: None)(tool, args)
    assert (origins.get_origins().clusters, origins.get_origins().sources) == ({"dev", *clusters}, sources)


def test_evidence_names_the_queries_that_it_was_made_of() -> None:
    locators = ({"system": "metrics:prod", "query": "up"}, {"system": "monitors", "query": "all"})
    assert CallRecord("metrics_query", {}, locators).find_source_reads("metrics:") == {
        SourceRead("metrics:prod", "", "up")
    }


@pytest.mark.parametrize(
    ("query", "is_covered"),
    [
        ('up{namespace="shop"}', True),
        ('up{namespace="vault"}', False),
        ('up{namespace=~"shop"}', True),
        ('up{namespace=~"shop|vault"}', False),
        ('up{namespace=~"shop.*"}', False),
        ('up{namespace="shop"} + up', False),
        ('up{namespace!="shop"}', False),
    ],
)
def test_a_query_for_one_allowed_value_is_covered_by_the_readers_matcher(query, is_covered):
    assert is_query_within_matchers(parse_label_matchers('namespace=~"shop|web"'), query) is is_covered


@pytest.mark.parametrize("exported", ["shop", "vault"])
def test_the_store_says_whether_a_namespaces_series_describe_another(exported: str) -> None:
    matchers = parse_label_matchers('namespace=~"|shop",exported_namespace=~"|shop"')

    def list_values(label: str, selector: str) -> list[str]:
        assert (label, selector) == ("exported_namespace", '{__name__="up",namespace="shop"}')
        return [exported]

    assert is_query_within_matchers(matchers, 'sum(up{namespace="shop"})', list_values) == (
        exported == "shop"
    )
    assert not is_query_within_matchers(matchers, 'up{namespace="shop"} / up', list_values)
