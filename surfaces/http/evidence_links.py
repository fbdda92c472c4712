"""Builds links from evidence to the tools in which people go on looking: Grafana, Argo CD, the forge, the log store.

Threat: text from a cluster changes where a link leads. Mechanism: the host comes from the settings, and every value
from evidence is percent-encoded.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from urllib.parse import quote

from interlock.agent.answers.answer import Shown
from interlock.core.clock import format_time
from interlock.core.evidence.model import FileLocator, QueryLocator
from interlock.core.formats.json_view import JsonView
from interlock.surfaces.serve_settings import LinkSettings

_METRIC_TOOLS = frozenset({"metrics_measure", "metrics_query"})
_LOG_TOOLS = frozenset({"pod_logs", "log_search", "compare"})
_CODE_TOOL_PREFIX = "iac_"
_PLACEHOLDER_PATTERN = re.compile(r"\{(\w+)\}")
_DEFAULT_RANGE = timedelta(hours=1)


@dataclass(frozen=True)
class ExternalLink:
    """A link to another tool."""

    label: str
    url: str


def iter_evidence_links(settings: LinkSettings, evidence: Shown, now: datetime) -> Iterator[ExternalLink]:
    """Yield the links for one piece of evidence. `now` ends a time range that the evidence leaves open."""
    args = JsonView(evidence.args)
    query = next((locator for locator in evidence.locators if isinstance(locator, QueryLocator)), None)
    end = query.end if query and query.end else now
    start = query.start if query and query.start and query.start < end else end - _DEFAULT_RANGE
    if evidence.tool in _METRIC_TOOLS and query and settings.grafana:
        yield _build_explore_link(settings.grafana, settings.grafana_metrics, query.query, start, end)
    if evidence.tool in _LOG_TOOLS and (namespace := args.get_text("namespace")):
        name = args.get_text("pod") or args.get_text("workload") or args.get_text("name")
        if settings.grafana and settings.grafana_logs:
            pod_matcher = f", pod=~{json.dumps(re.escape(name) + '.*')}" if name else ""
            selector = f"{{namespace={json.dumps(namespace)}{pod_matcher}}}"
            yield _build_explore_link(settings.grafana, settings.grafana_logs, selector, start, end)
        if settings.logs:
            values = {
                "namespace": namespace,
                "name": name,
                "from": format_time(start),
                "to": format_time(end),
                "from_ms": _format_milliseconds(start),
                "to_ms": _format_milliseconds(end),
            }
            yield ExternalLink("Open in the log store", _fill_template(settings.logs, values))
    if evidence.tool.startswith(_CODE_TOOL_PREFIX):
        for locator in evidence.locators[:1]:
            if isinstance(locator, FileLocator):
                yield from iter_code_links(settings, locator.path, locator.start_line, locator.commit)


def iter_code_links(settings: LinkSettings, path: str, line: int, commit: str = "") -> Iterator[ExternalLink]:
    if settings.code and ".." not in path.split("/"):
        values = {"path": path, "line": str(line), "commit": commit or "HEAD"}
        yield ExternalLink("Open in the repository", _fill_template(settings.code, values))


def iter_application_links(settings: LinkSettings, application: str) -> Iterator[ExternalLink]:
    """Yield the link to an Argo CD Application, if Argo CD's address is configured."""
    if settings.argocd and application.strip("."):
        url = f"{settings.argocd.rstrip('/')}/applications/{quote(application, safe='')}"
        yield ExternalLink("Open in Argo CD", url)


def _build_explore_link(
    grafana: str, data_source: str, expression: str, start: datetime, end: datetime
) -> ExternalLink:
    """Build an address of Grafana's Explore page. Without a data source, Grafana uses its default one."""
    query: dict[str, object] = {"refId": "A", "expr": expression}
    pane: dict[str, object] = {
        "queries": [query],
        "range": {"from": _format_milliseconds(start), "to": _format_milliseconds(end)},
    }
    if data_source:
        pane["datasource"], query["datasource"] = data_source, {"uid": data_source}
    panes = quote(json.dumps({"a": pane}, separators=(",", ":")), safe="")
    return ExternalLink("Open in Grafana", f"{grafana.rstrip('/')}/explore?schemaVersion=1&panes={panes}")


def _fill_template(template: str, values: Mapping[str, str]) -> str:
    def encode_value(match: re.Match[str]) -> str:
        name = match[1]
        return quote(values[name], safe="/" if name == "path" else "") if name in values else match[0]

    return _PLACEHOLDER_PATTERN.sub(encode_value, template)


def _format_milliseconds(at: datetime) -> str:
    return str(int(at.timestamp() * 1000))
