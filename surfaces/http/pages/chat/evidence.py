"""Renders the page for one piece of evidence, and highlights the lines that support a statement.

If a log was read with a text filter, it is read again without the filter to show the surrounding lines. That
read runs as the reader, so the policy applies and the audit log records it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

from pydantic import JsonValue

from interlock.agent.answers.answer import Shown
from interlock.agent.answers.used_pages import put_used_pages_first
from interlock.agent.runtime import Runtime
from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence, ObjectLocator
from interlock.core.identity import Principal
from interlock.core.text.wording import capitalize_sentence, format_count
from interlock.surfaces.answers import find_cited_page_url
from interlock.surfaces.cited_lines import is_any_line_quoted
from interlock.surfaces.evidence_sources import describe_evidence_source
from interlock.surfaces.http.evidence_links import ExternalLink, iter_application_links, iter_evidence_links
from interlock.surfaces.http.pages.chat.answer import (
    TurnView,
    list_citable_statements,
    list_cited_evidence_ids,
    strip_citations,
)
from interlock.surfaces.http.pages.chat.answer_plots import render_external_links
from interlock.surfaces.http.pages.chat.excerpt import (
    ExcerptRow,
    build_yaml_rows,
    iter_rows_near_marks,
    mark_cited_rows,
    parse_excerpt_rows,
)
from interlock.surfaces.http.pages.chat.log_charts import render_log_histogram, render_log_value_chart
from interlock.surfaces.http.pages.chat.plot import render_plots
from interlock.surfaces.http.pages.chat.series import render_metric_chart
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag
from interlock.tools.registry import load_all_tools

_MAX_CLAIMS = 2
_FILTER_ARG_BY_TOOL = {"pod_logs": "contains", "log_search": "text"}


def render_evidence_article(
    runtime: Runtime, reader: Principal, turn_view: TurnView, evidence: Shown, statement_index: int | None
) -> Html:
    """Render the evidence with its cited lines highlighted, and record the read in the audit log."""
    runtime.audit.note("evidence.read", {"principal": reader.id, "evidence": evidence.ref})
    statement_texts = list_citable_statements(turn_view.answer)
    cited_statement = (
        statement_texts[statement_index]
        if statement_index is not None and 0 <= statement_index < len(statement_texts)
        else ""
    )
    claims = [claim.text for claim in turn_view.answer.claims if evidence.id in claim.evidence]
    object_locators = [locator for locator in evidence.locators if isinstance(locator, ObjectLocator)]
    object_names = [name for locator in object_locators for name in (locator.name, locator.namespace)]
    rows = _load_evidence_rows(turn_view, evidence)
    # A sentence of the brief paraphrases claims. Unless it quotes a line, match the lines against those
    # claims instead.
    is_matchable = cited_statement in claims or is_any_line_quoted(
        [row.full_line for row in rows], cited_statement
    )
    if not cited_statement:
        statements = []
    elif is_matchable:
        statements = [cited_statement]
    else:
        statements = claims[:_MAX_CLAIMS]
    rows = mark_cited_rows(rows, statements, [name for name in object_names if name])
    unfiltered_rows = (
        _fetch_unfiltered_log_rows(runtime, reader, turn_view.turn.conversation, evidence, rows)
        if cited_statement
        else None
    )
    rows = unfiltered_rows or rows
    tool = load_all_tools().get(evidence.tool)
    answer_charts = [chart for chart in turn_view.answer.charts if chart.evidence[:1] == (evidence.id,)]
    if answer_charts and evidence.tool not in _FILTER_ARG_BY_TOOL:
        series_chart = render_plots(answer_charts)
    else:
        series_chart = render_metric_chart(runtime, reader, evidence)
    chart = series_chart if series_chart.markup else render_log_value_chart(rows)
    return render_tag(
        "article",
        render_tag("p", f"{evidence.id}: {tool.title if tool else evidence.tool}", class_="soft"),
        render_tag("h1", capitalize_sentence(describe_evidence_source(evidence))),
        render_tag(
            "blockquote", turn_view.build_text_renderer().render_text(strip_citations(cited_statement))
        )
        if cited_statement
        else None,
        _render_related_evidence_links(turn_view, evidence.id, statement_index)
        if cited_statement and statement_index is not None
        else None,
        chart if chart.markup else render_log_histogram(rows),
        _render_excerpt_block(rows),
        render_source_page_link(evidence, cited_statement),
        render_external_links(_iter_external_links(turn_view, evidence)),
        *_render_evidence_footnotes(evidence, has_times=any(row.at for row in rows)),
        id="evidence",
    )


def _iter_external_links(turn_view: TurnView, evidence: Shown) -> Iterator[ExternalLink]:
    yield from iter_evidence_links(turn_view.links, evidence, turn_view.now)
    if evidence.tool == "kubernetes_get" and turn_view.links.argocd:
        owner = find_gitops_owner_in_metadata(KubeObject(turn_view.load_data(evidence).raw))
        if owner and owner.system == "argocd":
            # The tracking id of an Application outside Argo CD's namespace is `NAMESPACE_NAME`.
            yield from iter_application_links(turn_view.links, owner.name.rpartition("_")[2])


def _render_related_evidence_links(turn_view: TurnView, current_id: str, statement_index: int) -> Html:
    """Render links to all the evidence that the statement cites. Render nothing if it cites only one piece."""
    evidence_ids = [
        evidence_id
        for evidence_id in list_cited_evidence_ids(turn_view.answer, statement_index)
        if turn_view.answer.find_evidence(evidence_id)
    ]
    build_url = turn_view.build_text_renderer(statement_index).evidence_url
    links = (
        render_tag(
            "a",
            evidence_id,
            href=build_url(evidence_id),
            class_="cite",
            aria_current="true" if evidence_id == current_id else None,
        )
        for evidence_id in evidence_ids
    )
    return (
        render_tag("p", "It rests on", *links, class_="hint others") if len(evidence_ids) > 1 else EMPTY_HTML
    )


def render_source_page_link(evidence: Shown, statement: str = "") -> Html:
    """Render a link to the page that a statement quotes, where people read and edit it.

    Render nothing if the page has no HTTP or HTTPS URL. The link text names the host because a title can be
    misleading.
    """
    locators = put_used_pages_first(evidence.locators, evidence.text, [statement])
    url = find_cited_page_url(evidence.model_copy(update={"locators": locators}), statement)
    host = _parse_http_hostname(url)
    return (
        render_tag("p", render_tag("a", f"Open the page on {host}", href=url, rel="noreferrer noopener"))
        if host
        else EMPTY_HTML
    )


def _parse_http_hostname(url: str) -> str:
    try:
        parts = urlsplit(url)
        return parts.hostname or "" if parts.scheme in ("http", "https") else ""
    except ValueError:
        return ""


def _load_evidence_rows(turn_view: TurnView, evidence: Shown) -> list[ExcerptRow]:
    if evidence.tool == "kubernetes_get" and (document := turn_view.load_data(evidence)):
        return build_yaml_rows(dict(document.raw))
    return parse_excerpt_rows(evidence.text)


def _fetch_unfiltered_log_rows(
    runtime: Runtime, reader: Principal, conversation: str, evidence: Shown, rows: Sequence[ExcerptRow]
) -> list[ExcerptRow] | None:
    """Read the log again without its text filter, and highlight the lines that are marked in `rows`.

    Return None if there was no filter, no row is marked, the read fails, or the marked lines are gone.
    """
    tool = evidence.tool
    filter_arg = _FILTER_ARG_BY_TOOL.get(tool, "")
    cited_lines = {row.full_line for row in rows if row.marked}
    if not cited_lines or not evidence.args.get(filter_arg):
        return None
    args: dict[str, JsonValue] = {key: value for key, value in evidence.args.items() if key != filter_arg}
    try:
        unfiltered_log: Evidence = runtime.calls(reader, conversation).call_tool(tool, args)
    except InterlockError:
        return None
    unfiltered_rows = [
        ExcerptRow(row.text, row.full_line, row.place, row.number, row.at, row.full_line in cited_lines)
        for row in parse_excerpt_rows(unfiltered_log.text)
    ]
    return unfiltered_rows if any(row.marked for row in unfiltered_rows) else None


def _render_excerpt_block(rows: Sequence[ExcerptRow]) -> Html:
    return render_tag(
        "pre",
        *_render_excerpt_lines(rows),
        class_="lines",
        tabindex="0",
        role="region",
        aria_label="What was read",
    )


def _render_excerpt_lines(rows: Sequence[ExcerptRow]) -> Iterator[Html]:
    location = ""
    for row in iter_rows_near_marks(rows):
        if isinstance(row, int):
            yield render_tag("span", f"… {format_count(row, 'line')} not shown", class_="gap")
            continue
        if row.place != location:
            location = row.place
            yield render_tag("span", location, class_="place")
        number_label = render_tag("i", str(row.number)) if row.number else None
        time_label = render_tag("i", f"{row.at:%H:%M:%S}") if row.at else None
        yield render_tag(
            "mark" if row.marked else "span", number_label, time_label, render_tag("span", row.text or " ")
        )


def _render_evidence_footnotes(evidence: Shown, *, has_times: bool) -> Iterator[Html]:
    redacted_count = sum(evidence.redactions.values())
    omitted_count = evidence.omitted.lines
    notes = (
        "Times of log lines are in UTC." if has_times else "",
        f"{format_count(redacted_count, 'secret')} hidden." if redacted_count else "",
        f"{format_count(omitted_count, 'line')} did not fit into the answer." if omitted_count else "",
    )
    yield from (render_tag("p", note, class_="hint") for note in notes if note)
