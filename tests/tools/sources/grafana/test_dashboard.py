"""A link is answered from the data, under the rules of the stores."""

from __future__ import annotations

import json
from urllib.parse import quote

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import BadInput, NotFound
from interlock.tools.sources.grafana.report import DashboardReport
from tests.fakes.grafana import Grafana
from tests.support.scripted_product import ANA, BO, CY, forbid_reading
from tests.tools.sources.grafana.conftest import PUBLIC_URL, build_dashboard, build_panel, build_variable
from tests.tools.sources.metrics.history import NOW

LINK = f"{PUBLIC_URL}/d/shop/the-shop?orgId=1&from=now-1h&to=now"
NAMESPACES = build_variable("ns", "label_values(http_requests_total, namespace)", includeAll=True)
REQUESTS = 'sum by (namespace) (rate(http_requests_total{namespace=~"$ns"}[$__rate_interval]))'
NO_VAULT = forbid_reading(BO, 'context has namespace && context.namespace == "vault"')


def read_link(product, link=LINK, user=ANA, **arguments):
    return product.runtime.calls(user, "").call_tool("grafana_dashboard", {"link": link, **arguments})


def read_results(product, link=LINK, **arguments):
    return read_link(product, link, **arguments).parse_data(DashboardReport).results


def test_a_pasted_panel_link_gives_the_model_its_values(grafana, open_gateway):
    query = 'rate(http_requests_total{namespace="$ns",code="500"}[$__rate_interval])'
    panel = build_panel(query, "Errors in $ns", id=7, fieldConfig={"defaults": {"unit": "reqps"}})
    panel["targets"][0]["legendFormat"] = "{{service}}"
    uid = "85a562078cdf77779eaa1add43ccec1e"
    row = {"type": "row", "collapsed": True, "panels": [panel]}
    grafana.dashboards[uid] = build_dashboard(build_panel("up", "Uptime"), row, variables=[NAMESPACES])
    link = f"{PUBLIC_URL}/d/{uid}/shop?from=now-1h&var-ns=shop&viewPanel=panel-7"
    product = open_gateway()
    product.ask_question(f"what is this spike? {link}", call=("grafana_dashboard", {"link": link}))
    assert f"spike? {link}" in product.received
    assert "panel 7, Errors in shop" in product.received
    assert "checkout-api: first 0.2 a second, last 4.5 a second" in product.received
    assert "Uptime" not in product.received


def test_namespace_rules_cover_series_variables_logs_and_the_audience(grafana, open_gateway):
    for namespace in ("shop", "vault"):
        grafana.loki.push(int(NOW.timestamp() - 60) * 10**9, f"{namespace} is slow", namespace=namespace)
    logs = build_panel('{namespace=~".+"} |= "slow"', datasource={"uid": "loki"})
    grafana.dashboards["shop"] = build_dashboard(build_panel(REQUESTS), logs, variables=[NAMESPACES])
    product = open_gateway(NO_VAULT)
    full_evidence = read_link(product)
    assert "namespace=vault: first 7" in full_evidence.text and "vault is slow" in full_evidence.text
    assert can_all_see_call_results(product.runtime, [CY], full_evidence.list_call_records())
    assert not can_all_see_call_results(product.runtime, [BO], full_evidence.list_call_records())
    text = read_link(product, user=BO).text
    assert "namespace=shop: first 50" in text and "shop is slow" in text
    assert "vault" not in text
    assert "first 7" not in read_link(product, f"{LINK}&var-ns=vault", BO).text


def test_an_error_that_quotes_series_has_their_audience(grafana, open_gateway):
    grafana.dashboards["shop"] = build_dashboard(build_panel("vector(1) + on () http_requests_total"))
    product = open_gateway(NO_VAULT)
    evidence = read_link(product)
    assert "duplicate series" in evidence.text
    assert not can_all_see_call_results(product.runtime, [BO], evidence.list_call_records())


def test_links_to_other_servers_are_not_requested(grafana, open_gateway, serve_http):
    other_server = Grafana()
    other_link = f"{serve_http(other_server)}/d/shop"
    product = open_gateway()
    for link in (other_link, LINK.replace("orgId=1", "orgId=2")):
        with pytest.raises(BadInput, match="no configured Grafana"):
            read_link(product, link)
    assert grafana.requests == []
    grafana.short_links["away"] = other_link
    with pytest.raises(NotFound, match="short link"):
        read_link(product, f"{PUBLIC_URL}/goto/away")
    assert other_server.requests == []


def test_short_links_library_panels_old_rows_and_explore_are_read(grafana, open_gateway):
    grafana.short_links["abc"] = LINK
    grafana.library_panels["shared"] = build_panel("vector($__range_s)", timeFrom="10m")
    grafana.dashboards["shop"] = {"rows": [{"panels": [{"libraryPanel": {"uid": "shared"}}]}]}
    product = open_gateway()
    assert "last 600" in read_link(product, f"{PUBLIC_URL}/goto/abc").text
    pane = {"queries": [{"expr": "vector($__range_s)", "instant": True}], "range": {"from": "now-2m"}}
    (result,) = read_results(product, f"{PUBLIC_URL}/explore?panes={quote(json.dumps({'a': pane}))}")
    assert result.lines == ("all: 120",)


def test_chained_variables_repeats_and_ad_hoc_filters_reach_the_query(grafana, open_gateway):
    query = 'query_result(http_requests_total{namespace=~"$ns"})'
    variables = [
        build_variable("service", query, regex='/service="([^"]+)"/', includeAll=True, sort=2),
        NAMESPACES,
        {"name": "Filters", "type": "adhoc"},
    ]
    panel = build_panel('up{service="$service"}', repeat="service")
    grafana.dashboards["shop"] = build_dashboard(panel, variables=variables)
    results = read_results(open_gateway(), f"{LINK}&var-ns=shop&var-Filters=code|%3D|500")
    assert [result.query for result in results] == [
        'up{service="quiet-api",code="500"}',
        'up{service="checkout-api",code="500"}',
    ]


def test_a_custom_value_for_all_can_use_other_variables(grafana, open_gateway):
    pods = {"name": "pod", "type": "custom", "includeAll": True, "allValue": "$ns-.*"}
    grafana.dashboards["shop"] = build_dashboard(build_panel('up{pod=~"$pod"}'), variables=[NAMESPACES, pods])
    (result,) = read_results(open_gateway(), f"{LINK}&var-ns=shop")
    assert result.query == 'up{pod=~"shop-.*"}'


def test_a_variable_cannot_cut_a_secret_out_of_a_label(grafana, open_gateway):
    variable = build_variable("part", "label_values(dsn)", regex="/app:(.*)@/")
    grafana.dashboards["shop"] = build_dashboard(build_panel('up{a="$part"}'), variables=[variable])
    evidence = read_link(open_gateway())
    assert "contain secrets" in evidence.limits[0]
    assert "Kelp" not in evidence.text


def test_panels_that_are_not_read_are_named_and_the_others_answer(grafana, open_gateway):
    grafana.dashboards["shop"] = build_dashboard(
        build_panel("vector(1)", datasource="Staging"),
        build_panel('rate({app="a"}[1m])', datasource="Loki"),
        {"targets": [{"refId": "A", "metricName": "CPUUtilization"}]},
        *(build_panel(f"vector({number})", f"Number {number}") for number in range(10)),
    )
    evidence = read_link(open_gateway())
    report = evidence.parse_data(DashboardReport)
    assert [bool(result.error) for result in report.results] == [True] * 3 + [False] * 9
    assert report.unread_panels == ("13 Number 9",)
    assert evidence.limits == ("4 panels not read, or read in part",)
    product = open_gateway(data_sources={"staging": "metrics:prod"})
    assert "last 1" in read_link(product, panel="1").text
    assert "last 9" in read_link(product, panel="number 9").text


@pytest.mark.parametrize(
    "variable",
    [
        build_variable("api_key", "Zq9Canary7Kx", type="constant"),
        build_variable("customer", "Zq9Canary7Kx@corp.com", type="custom", includeAll=True),
    ],
    ids=["known by its name", "escaped"],
)
def test_a_query_does_not_reveal_the_saved_value_of_a_variable(grafana, open_gateway, variable):
    panel = build_panel(f'up{{a=~"${variable["name"]}"}}')
    grafana.dashboards["shop"] = build_dashboard(panel, variables=[variable])
    evidence = read_link(open_gateway())
    assert "Zq9Canary7Kx" not in f"{evidence.text} {evidence.data}"


@pytest.mark.parametrize("search_text", [r"5\d\d", '"level":"error"'])
def test_the_text_of_a_search_box_reaches_loki_as_typed(grafana, open_gateway, search_text):
    panel = build_panel('{namespace="shop"} |~ `$search`', datasource={"uid": "loki"})
    grafana.dashboards["shop"] = build_dashboard(
        panel, variables=[build_variable("search", "", type="textbox")]
    )
    (result,) = read_results(open_gateway(), f"{LINK}&var-search={quote(search_text)}")
    assert f"`{search_text}`" in result.query


def test_a_custom_all_value_and_the_label_of_an_option_are_expanded(grafana, open_gateway):
    variables = [
        build_variable("region", "eu,us", type="custom", includeAll=True, allValue=".*"),
        build_variable("env", "production : aks-p1", type="custom"),
    ]
    query = 'up{region=~"$region",env="${env:text}"}'
    grafana.dashboards["shop"] = build_dashboard(build_panel(query), variables=variables)
    (result,) = read_results(open_gateway(), f"{LINK}&var-region=.*&var-env=aks-p1")
    assert 'region=~".*"' in result.query
    assert 'env="production"' in result.query


def test_a_link_to_one_copy_of_a_panel_gives_its_total(grafana, open_gateway):
    options = {"reduceOptions": {"calcs": ["sum", "p95"]}}
    panel = build_panel("vector($size)", id=4, repeat="size", interval="1m", options=options)
    sizes = build_variable("size", "1,2,3", type="custom", includeAll=True)
    grafana.dashboards["shop"] = build_dashboard(panel, variables=[sizes])
    (result,) = read_results(open_gateway(), f"{LINK}&viewPanel=panel-4-clone-1")
    assert "total 122" in result.lines[0]
    assert "the panel's calculation p95 is not applied" in result.notes


def test_a_panels_own_day_names_the_unknown_time_zone(grafana, open_gateway):
    grafana.dashboards["shop"] = build_dashboard(build_panel("up", timeFrom="now/d"))
    assert "time zone is unknown" in str(read_link(open_gateway()).limits)


def test_a_query_that_tests_a_hidden_value_is_a_gap_beside_the_other_panels(grafana, open_gateway):
    variable = build_variable("pool", 'label_values(pool_connections{dsn=~".*:$guess.*"}, __name__)')
    guess_variable = {"name": "guess", "type": "textbox"}
    panels = [
        build_panel('pool_connections{dsn=~".*:$guess.*"}'),
        build_panel("sum(pool_connections)", "$pool"),
    ]
    grafana.dashboards["shop"] = build_dashboard(*panels, variables=[variable, guess_variable])
    product = open_gateway(redaction={"unredacted_search": {}})
    right, wrong = (read_link(product, f"{LINK}&var-guess={guess}") for guess in ("Kelp", "Moss"))
    assert (right.text.replace("Kelp", "Moss"), right.limits) == (wrong.text, wrong.limits)
    assert "not read: the query tests the label dsn" in right.text
    assert "all: first 4" in right.text
    assert [gap.reason for gap in right.gaps] == ["denied"]
