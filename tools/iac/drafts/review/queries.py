"""Runs the queries that a draft adds to dashboards and alert rules, with the asker's own rights.

A query goes to the metric store that is mapped to its data source, or else to that of the default cluster.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import timedelta

from interlock.core.assessment.model import ChangeFinding
from interlock.core.errors import BadInput, InterlockError, NotServed
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.findings import ChangeChecks
from interlock.tools.iac.drafts.preview.units import UnitComparison
from interlock.tools.iac.drafts.review.query_documents import DeclaredQuery, iter_declared_queries
from interlock.tools.iac.rendering.terraform.named_files import DOCUMENT_SUFFIXES
from interlock.tools.sources.grafana.reading.options import open_metric_store
from interlock.tools.sources.grafana.reading.panels import read_source_reference
from interlock.tools.sources.grafana.reading.variables import DashboardVariables
from interlock.tools.sources.grafana.servers import DataSource, GrafanaServers
from interlock.tools.sources.grafana.time_range import TimeRange
from interlock.tools.sources.metrics.promql.query import parse_promql
from interlock.tools.sources.metrics.sources import MetricSources
from interlock.tools.tool import Context

MAX_QUERIES = 40
_MAX_SELECTORS = 8
_LOG_QUERY_PATTERN = re.compile(r"\}\s*(?:\||![=~]\s*[\"`])")
_QUERY_KEY_PATTERN = re.compile(r"\bexpr\"?\s*[:=]")


def add_query_checks(
    checks: ChangeChecks, changes: Sequence[ChangedFile], units: Sequence[UnitComparison], context: Context
) -> ChangeChecks:
    """Return `checks` with the redacted outcome of each new or changed query."""
    queries, gaps = _collect_new_queries(changes, units)
    if not queries and not gaps:
        return checks
    if len(queries) > MAX_QUERIES:
        gaps.append(f"{len(queries) - MAX_QUERIES} of {len(queries)} new queries; a draft runs {MAX_QUERIES}")
    trial = _QueryTrial(context)
    for query in queries[:MAX_QUERIES]:
        try:
            trial.run_query(query)
        except InterlockError as error:
            gaps.append(f"the query of {query.subject}: {error.message}")
    all_checks = ChangeChecks(
        findings=tuple(
            sorted([*checks.findings, *trial.findings], key=lambda finding: finding.level != "stop")
        ),
        gaps=(*checks.gaps, *gaps),
        query_runs=tuple(trial.runs),
        notes=checks.notes,
    )
    return ChangeChecks.model_validate(context.redact_value(all_checks.model_dump(mode="json")))


def _collect_new_queries(
    changes: Sequence[ChangedFile], units: Sequence[UnitComparison]
) -> tuple[list[DeclaredQuery], list[str]]:
    """Return the new queries, and a gap for each file whose queries cannot be extracted."""
    queries: list[DeclaredQuery] = []
    gaps = []
    for unit in units:
        old_documents = {
            subject: dict(manifest.document) for subject, manifest in unit.before.manifests.items()
        }
        for subject, manifest in unit.after.manifests.items():
            queries += _iter_new_queries(old_documents.get(subject), dict(manifest.document))
    has_rendered_queries = bool(queries)
    for change in changes:
        text = (change.redacted_after or b"").decode()
        is_rendered = has_rendered_queries and "templates" in change.path.split("/")
        if is_rendered or change.path.endswith(DOCUMENT_SUFFIXES):
            continue
        if any(iter_declared_queries(text)):
            queries += _iter_new_queries((change.redacted_before or b"").decode(), text)
        elif _QUERY_KEY_PATTERN.search(text):
            gaps.append(f"the queries in {change.path}: it has no dashboard or rule in plain JSON or YAML")
    return list(dict.fromkeys(queries)), gaps


def _iter_new_queries(before: object, after: object) -> Iterator[DeclaredQuery]:
    if before != after:
        old_queries = set(iter_declared_queries(before))
        yield from (query for query in iter_declared_queries(after) if query not in old_queries)


class _QueryTrial:
    """Collects the outcomes of queries, each run once at the current time."""

    def __init__(self, context: Context) -> None:
        self._context = context
        now = context.clock.now()
        self._last_hour = TimeRange(now - timedelta(hours=1), now)
        self._variables: dict[tuple[int, str], DashboardVariables] = {}
        self.findings: list[ChangeFinding] = []
        self.runs: list[str] = []

    def run_query(self, query: DeclaredQuery) -> None:
        """Run a query. Raises an InterlockError if it can be neither accepted nor rejected."""
        if not query.text or query.source_type == "loki" or _LOG_QUERY_PATTERN.search(query.text):
            raise NotServed("only PromQL is run")
        if not is_known(query.text) or "{{" in query.text:
            raise NotServed("a value is unknown before deployment")
        store = self._select_store(query.source_reference)
        text = self._expand_variables(query, store)
        try:
            answer = open_metric_store(store, text, self._context).query_instant(text, self._last_hour.end)
        except BadInput as error:
            reason = f"its query fails in {store}: {error.message}"
            self.findings.append(
                ChangeFinding(rule="invalid", level="stop", subject=query.subject, text=reason)
            )
            return
        outcome = f"{query.subject} returns {len(answer.all_series)} series now in {store}"
        self.runs.append("; ".join([outcome, *answer.limits]))
        if not answer.all_series:
            self._check_selectors(query.subject, text, store)

    def _check_selectors(self, subject: str, text: str, store: str) -> None:
        """Tell a rule that does not fire now from one that has no data to fire on."""
        for number, selector in enumerate(parse_promql(text).selectors[:_MAX_SELECTORS], 1):
            matchers = list(map(str, selector.matchers))
            if selector.metric:
                matchers.append(f'__name__="{selector.metric}"')
            probe = f"count(last_over_time({{{','.join(matchers)}}}[1h]))"
            if (
                not open_metric_store(store, probe, self._context)
                .query_instant(probe, self._last_hour.end)
                .series
            ):
                reason = f"selector {number} of its query matches no series of the last hour that you may see"
                self.findings.append(
                    ChangeFinding(rule="selects-nothing", level="review", subject=subject, text=reason)
                )

    def _select_store(self, source_reference: str) -> str:
        """Return the store that stands for a Grafana data source, or else that of the default cluster."""
        stores = self._context.get_backend(MetricSources)
        if stores is None:
            raise NotServed("no metric store is configured")
        servers = self._context.get_backend(GrafanaServers)
        name = ""
        for server in servers.readable if servers else ():
            for label in server.stores_by_uid.get(source_reference, ()):
                if not label.startswith(stores.prefix):
                    raise NotServed("only PromQL is run")
                if name not in stores.names:
                    name = label.removeprefix(stores.prefix)
        return stores.select_source(name, self._context.resolve_cluster_name()).system

    def _expand_variables(self, query: DeclaredQuery, store: str) -> str:
        if not query.dashboard and not query.source_reference:  # Prometheus knows no variables
            return query.text
        cache_key = (id(query.dashboard), store)
        if cache_key not in self._variables:
            dashboard = query.dashboard or JsonView({})
            references = {store, *map(read_source_reference, dashboard.get_children("templating", "list"))}
            data_sources = [
                DataSource(uid=reference, name=store, type="prometheus", store=store, is_default=True)
                for reference in sorted(references)
            ]
            self._variables[cache_key] = DashboardVariables(
                dashboard,
                link_values={},
                data_sources=data_sources,
                time_range=self._last_hour,
                context=self._context,
            )
        return self._variables[cache_key].expand_text(query.text)
