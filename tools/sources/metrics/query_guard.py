"""Lets a query run only if the labels that it tests hold no hidden value.

Threat: a matcher confirms a guessed secret, or `label_replace` prints one in a form that no rule recognises.

Mechanism: the store first lists the values of the tested labels, for every series and time that the query can
reach. That request holds no guess, so a right guess and a wrong one get the same refusal. It is a plain query,
because hosted stores limit or lack the series API.

Not covered: sample values, ties in `topk`, and a series that appears between the two requests.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime

from pydantic import JsonValue

from interlock.core.errors import BadInput, PolicyDenied, Unreachable
from interlock.core.evidence.gaps import capture_gaps
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.unredacted_search import build_unredacted_search_refusal
from interlock.core.redaction import Redactor
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.metrics.access import format_metric_source_label
from interlock.tools.sources.metrics.prometheus import PrometheusApi
from interlock.tools.sources.metrics.promql.query import UNSCOPABLE_FUNCTIONS, LabelMatcher, PromQuery
from interlock.tools.sources.metrics.promql.tested_labels import (
    EVERY_LABEL,
    NAME_LABEL,
    TestedSeries,
    list_tested_series,
)

_LOOKBACK_SECONDS = 3600
"""How far a store may look back for a series' last sample. Prometheus's default is five minutes."""
_ALTERNATIVE = (
    "select by other labels, or by a whole visible value or address with =; `by` can group by any label"
)


class QueryGuard:
    """Checks the queries of one principal, who sees the series that satisfy `access_matchers`."""

    def __init__(
        self, api: PrometheusApi, access_matchers: Sequence[LabelMatcher], redactor: Redactor
    ) -> None:
        self._api = api
        self._access_matchers = access_matchers
        self._redactor = redactor

    def require_safe_query(self, query: PromQuery, start: datetime, end: datetime, step: int) -> None:
        """Raise PolicyDenied if the query can test a hidden value. The store's own failures are passed on."""
        if unscopable_functions := sorted(query.functions & UNSCOPABLE_FUNCTIONS):
            reason = f"{unscopable_functions[0]}() reads series that cannot be checked for hidden values"
            raise self._build_refusal(reason, "join the series with `on` and `group_left`")
        tested_series = list_tested_series(query, self._can_compare_value)
        if any(NAME_LABEL in series.labels for series in tested_series):
            self._require_visible_names()
        # VictoriaMetrics looks back one step, and Mimir can move the start back by as much.
        earliest_time = start.timestamp() - step - _LOOKBACK_SECONDS
        for time, listing_query in self._iter_listing_queries(tested_series, earliest_time, end.timestamp()):
            self._require_visible_labels(listing_query, time)

    def require_safe_selector(self, selector: PromQuery, start: datetime, end: datetime) -> None:
        """Check the selector of a request for label values, through the same API: it rounds times to whole blocks."""
        for series in list_tested_series(selector, self._can_compare_value):
            if NAME_LABEL in series.labels:
                self._require_visible_names()
            safe_selector = self._format_safe_selector(series)
            for label in sorted(series.labels - {NAME_LABEL}):
                with self._require_complete_answer():
                    values = self._api.fetch_label_values_between(label, safe_selector, start, end)
                self._require_visible_values([{label: list(values)}])

    def _format_safe_selector(self, series: TestedSeries) -> str:
        matchers_text = ",".join(map(str, (*series.safe_matchers, *self._access_matchers)))
        return f"{{{matchers_text}}}"

    def _can_compare_value(self, label: str, value: str, ignores_case: bool) -> bool:
        """Return whether a value cannot equal a secret. A whole address or IBAN may be looked up."""
        if ignores_case:  # another case can keep a secret from being recognised
            personal_values = [text for _, text in self._redactor.iter_personal_values(value)]
            if personal_values != [value]:
                return False
        pair: JsonValue = {label: value}
        return self._redactor.copy_with_pii(()).clean_value(pair)[0] == pair

    def _iter_listing_queries(
        self, tested_series: Sequence[TestedSeries], start: float, end: float
    ) -> Iterator[tuple[datetime, str]]:
        """Yield one query for all windows that end at the same time. It returns each tested value once."""
        terms_by_time: dict[float, list[str]] = {}
        for series in tested_series:
            labels = sorted(series.labels - {NAME_LABEL})
            if not labels:
                continue
            first_time, last_time = series.reach.compute_window(start, end)
            seconds = math.ceil(last_time - first_time) + 1
            grouping = "without ()" if EVERY_LABEL in labels else f"by ({','.join(labels)})"
            term = f"count {grouping} (last_over_time({self._format_safe_selector(series)}[{seconds}s]))"
            terms_by_time.setdefault(last_time, []).append(term)
        for last_time, terms in terms_by_time.items():
            yield datetime.fromtimestamp(last_time, UTC), " or ".join(dict.fromkeys(terms))

    def _require_visible_names(self) -> None:
        with self._require_complete_answer():
            names = self._api.fetch_historical_label_values(NAME_LABEL)
        self._require_visible_values([{NAME_LABEL: list(names)}])

    def _require_visible_labels(self, listing_query: str, time: datetime) -> None:
        with self._require_complete_answer():
            answer = self._api.query_instant(listing_query, time)
        self._require_visible_values([dict(series.labels) for series in answer.all_series])

    def _require_visible_values(self, label_sets: Sequence[dict[str, JsonValue]]) -> None:
        document = JsonView({"sets": self._redactor.clean_value([*label_sets])[0]})
        hidden_labels = {
            label
            for labels, redacted_labels in zip(label_sets, document.get_children("sets"), strict=True)
            for label, value in redacted_labels.raw.items()
            if labels.get(label) != value
        }
        if hidden_labels:
            label_list = format_name_list(sorted(hidden_labels))
            raise self._build_refusal(f"the query tests the label {label_list}, which holds hidden values")

    @contextmanager
    def _require_complete_answer(self) -> Iterator[None]:
        reason = "the query's labels could not be checked for hidden values"
        with capture_gaps() as gap_log:
            try:
                yield
            except BadInput as error:
                alternative = "narrow the query with = matchers or a shorter time"
                raise self._build_refusal(f"{reason} ({error.message})", alternative) from None
        if gap_log.list_gaps():
            raise Unreachable(f"{self._api.name} answered in part, so {reason}", hint=_ALTERNATIVE)

    def _build_refusal(self, reason: str, alternative: str = _ALTERNATIVE) -> PolicyDenied:
        source_label = format_metric_source_label(self._api.name)
        return build_unredacted_search_refusal(source_label, reason, alternative)
