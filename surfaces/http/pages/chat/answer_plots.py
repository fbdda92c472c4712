"""Renders the charts of an answer with links to their evidence, and the links from evidence to other tools."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from interlock.agent.answers.charts.model import Chart, ChartMark
from interlock.surfaces.http.evidence_links import ExternalLink, iter_evidence_links
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.plot import render_plots
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag


def render_answer_plots(turn_view: TurnView, extra_marks: Sequence[ChartMark] = ()) -> Html:
    def render_sources(chart: Chart) -> Html:
        evidence = turn_view.answer.find_evidence(chart.evidence[0]) if chart.evidence else None
        if evidence is None:
            return EMPTY_HTML
        links = iter_evidence_links(turn_view.links, evidence, turn_view.now)
        citation = turn_view.build_text_renderer().render_text(f"[{evidence.id}]")
        return citation + join_html(map(_render_external_link, links))

    return render_plots(turn_view.answer.charts, render_sources, extra_marks)


def render_external_links(links: Iterable[ExternalLink]) -> Html:
    anchors = [_render_external_link(link) for link in links]
    return render_tag("p", *anchors, class_="elsewhere") if anchors else EMPTY_HTML


def _render_external_link(link: ExternalLink) -> Html:
    return render_tag("a", link.label, href=link.url, rel="noreferrer noopener", class_="external")
