"""Plots, the service map, links to other tools and list filters show what they are given, and text stays text."""

import json
from datetime import UTC, datetime
from urllib.parse import parse_qs, urlsplit
from xml.etree import ElementTree

import pytest
from pydantic import ValidationError

from interlock.agent.answers.answer import Shown
from interlock.agent.answers.charts.model import Chart, ChartMark, ChartSeries
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import BadInput
from interlock.surfaces.http.evidence_links import iter_evidence_links
from interlock.surfaces.http.pages.chat.plot import render_plots
from interlock.surfaces.http.pages.chat.service_map import ServiceMap, render_service_map
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.serve_settings import LinkSettings

START = datetime(2026, 3, 2, 10, tzinfo=UTC)
MARKUP = '"><script>alert(1)</script>'


def build_chart(*values, **fields):
    series = (ChartSeries(name=MARKUP, values=values),)
    return Chart(
        kind="line", title=MARKUP, start=START, step_seconds=60, series=series, summary="rises", **fields
    )


def build_evidence(tool, args, locator):
    omitted = {"lines": 0, "bytes": 0}
    return Shown(
        id="E1",
        ref="ev",
        tool=tool,
        args=args,
        locators=[locator],
        text="",
        redactions={},
        omitted=omitted,
        handle=None,
    )


def test_a_plot_breaks_its_line_at_a_gap_and_places_a_mark_at_its_time():
    mark = ChartMark(kind="suspect", at=START.replace(minute=1), label=MARKUP)
    figure = ElementTree.fromstring(render_plots([build_chart(0, 10, None, 5, marks=(mark,))]).markup)
    assert (
        figure.find(".//path[@class='line series0']").get("d")
        == "M125.0,100.0 375.0,0.0h0.01M875.0,50.0h0.01"
    )
    assert figure.find(".//svg[@class='event suspect-mark']").get("x") == "25.00%"
    assert figure.find(".//svg[@role='img']").get("aria-label") == "rises"
    assert [node for node in figure.iter() if node.tag == "script" or "style" in node.attrib] == []


@pytest.mark.parametrize("values", [(0, 0, 0), (None, None), (-5, -1, -3), (1e-9, 2e-9), (1e15, 0)])
@pytest.mark.parametrize("unit", ["", "bytes", "count", "ratio"])
def test_any_values_can_be_drawn(values, unit):
    assert 'class="canvas"' in render_plots([build_chart(*values, unit=unit)]).markup


def test_a_map_with_a_cycle_names_the_origin_and_every_call():
    gateway, api, queue = (ObjectRef("Deployment", "shop", name) for name in ("gateway", "api", "queue"))
    service_map = ServiceMap(
        [(gateway, api), (api, queue), (queue, gateway)], {gateway, api}, queue, "suspect change"
    )
    description = ElementTree.fromstring(f"<p>{render_service_map(service_map).markup}</p>")[0].get(
        "aria-label"
    )
    assert "queue: suspect change." in description and description.count("depends on") == 3


def test_a_query_opens_in_grafana_with_its_time_range():
    locator = {
        "kind": "query",
        "system": "metrics:p",
        "query": 'up{a="&#"}',
        "start": START,
        "end": START.replace(hour=11),
    }
    settings = LinkSettings(grafana="https://grafana.example.com/", grafana_metrics="prom")
    (link,) = iter_evidence_links(settings, build_evidence("metrics_query", {}, locator), START)
    pane = json.loads(parse_qs(urlsplit(link.url).query)["panes"][0])["a"]
    assert link.url.startswith("https://grafana.example.com/explore?")
    assert (pane["queries"][0]["expr"], pane["range"]["to"]) == ('up{a="&#"}', "1772449200000")


def test_a_name_cannot_leave_its_place_in_a_link():
    evidence = build_evidence(
        "pod_logs", {"namespace": "shop", "pod": "a&b=/{to}"}, {"kind": "query", "system": "k", "query": ""}
    )
    (link,) = iter_evidence_links(
        LinkSettings(logs="https://logs.example.com/?q={name}&ns={namespace}"), evidence, START
    )
    assert link.url == "https://logs.example.com/?q=a%26b%3D%2F%7Bto%7D&ns=shop"
    assert list(iter_evidence_links(LinkSettings(), evidence, START)) == []


@pytest.mark.parametrize("url", ["javascript:alert(1)", "https://{name}.example.com/", "logs.example.com"])
def test_a_link_needs_a_fixed_http_host(url):
    with pytest.raises(ValidationError):
        LinkSettings(logs=url)


def test_a_filter_needs_every_word_and_the_selected_value():
    list_filter = ListFilter({"q": "ROLL api", "state": "firing", "severity": ""})
    assert list_filter.matches("roll back", "api", state="firing", severity="low")
    assert not list_filter.matches("roll back", "web", state="firing")
    assert not list_filter.matches("roll back", "api", state="resolved")
    with pytest.raises(BadInput):
        ListFilter({"q": "a" * 201})
