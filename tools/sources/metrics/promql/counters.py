"""Finds the counters of all requests behind a query about some of them, by the query's form alone."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from interlock.tools.sources.metrics.promql.query import LabelMatcher, Selector, parse_promql

_COUNTER_FUNCTIONS = ("rate", "irate", "increase")


def list_request_counters(query: str, selects_place: Callable[[LabelMatcher], bool]) -> list[tuple[str, str]]:
    """Return each selector of all requests, with the part of it that the query counts, or '' if it counts all.

    A divisor and a histogram count all requests. In any other counter, one matcher may tell the outcome.
    So that counter is returned once without each matcher, except those that select its place.
    """
    parsed_query = parse_promql(query)
    counters = [selector for selector in parsed_query.selectors if selector.function in _COUNTER_FUNCTIONS]
    division_index = next(
        (index for index, token in enumerate(parsed_query.tokens) if token.text == "/"), None
    )
    totals = [counter for counter in counters if division_index and counter.span.start > division_index]
    if "histogram_quantile" in parsed_query.functions:
        totals = counters
    if totals:
        return [(_format_selector(counter, counter.matchers), "") for counter in totals]
    selector_pairs = []
    for counter in counters:
        part = _format_selector(counter, counter.matchers)
        for matcher in counter.matchers:
            if matcher.name != "__name__" and not selects_place(matcher):
                # Several matchers can describe one outcome, as in `code!="200",code!="204"`.
                other_matchers = [other for other in counter.matchers if other.name != matcher.name]
                selector_pairs.append((_format_selector(counter, other_matchers), part))
    return selector_pairs


def _format_selector(selector: Selector, matchers: Iterable[LabelMatcher]) -> str:
    is_named_by_matcher = any(matcher.name == "__name__" for matcher in selector.matchers)
    return f"{'' if is_named_by_matcher else selector.metric}{{{','.join(map(str, matchers))}}}"
