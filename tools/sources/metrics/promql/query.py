"""Parses a complete PromQL query and finds its selectors.

Threat: a person who may see one namespace queries another one, or hides a selector in a part of the query
that is not inspected. Mechanism: the parser reads the whole grammar and refuses unknown syntax. Matchers are
added to every selector, and the query that is sent is rebuilt from the parsed tokens. Guarantee: no selector
is sent without the matchers. Types and functions are left for the server to validate.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace

from interlock.core.errors import BadInput, PolicyDenied
from interlock.tools.sources.metrics.promql.reach import ALL_TIME, PINNED_TO_QUERY, TimeReach, parse_seconds
from interlock.tools.sources.metrics.promql.tokens import (
    MAX_QUERY_LENGTH,
    Token,
    build_syntax_error,
    format_label_name,
    quote_promql_string,
    tokenize_promql,
)

MAX_NESTING_DEPTH = 60
_OPERATORS = frozenset(
    ["+", "-", "*", "/", "%", "^", "==", "!=", ">", "<", ">=", "<=", "and", "or", "unless", "atan2"]
)
_COMPARISON_OPERATORS = frozenset(["==", "!=", ">", "<", ">=", "<="])
_GROUPING_KEYWORDS = ("by", "without")
_AGGREGATES = frozenset(
    [
        "sum",
        "avg",
        "count",
        "min",
        "max",
        "group",
        "stddev",
        "stdvar",
        "topk",
        "bottomk",
        "count_values",
        "quantile",
        "limitk",
        "limit_ratio",
    ]
)
_RESERVED_KEYWORDS = frozenset(
    [
        "and",
        "or",
        "unless",
        "atan2",
        "by",
        "without",
        "on",
        "ignoring",
        "group_left",
        "group_right",
        "bool",
        "offset",
    ]
)
UNSCOPABLE_FUNCTIONS = frozenset({"info"})
"""Functions that read series that no selector names."""


@dataclass(frozen=True)
class LabelMatcher:
    """A PromQL label matcher of the form `name op "value"`."""

    name: str
    operator: str
    value: str

    def __str__(self) -> str:
        return f"{self.name}{self.operator}{quote_promql_string(self.value)}"


@dataclass(frozen=True)
class Selector:
    """A selector in a query, with its metric and matchers.

    Additional matchers are inserted before the token at `insert_index`. `span` holds the tokens of the selector
    with its modifiers, and with the call of the `function` that reads its samples directly, such as `rate`.
    """

    metric: str
    matchers: tuple[LabelMatcher, ...]
    insert_index: int
    has_braces: bool
    span: range = range(0)
    function: str = ""
    reach: TimeReach = field(default_factory=TimeReach)


@dataclass(frozen=True)
class FunctionCall:
    """A call of a function or an aggregation. An argument that is not one string literal is None."""

    name: str
    string_arguments: tuple[str | None, ...]


@dataclass(frozen=True)
class PromQuery:
    """A parsed PromQL query that can be sent to a server."""

    tokens: tuple[Token, ...]
    selectors: tuple[Selector, ...]
    calls: tuple[FunctionCall, ...]

    @property
    def functions(self) -> frozenset[str]:
        return frozenset(call.name for call in self.calls) - _AGGREGATES

    def __str__(self) -> str:
        return self.render_with_matchers(())

    def render_with_matchers(
        self,
        matchers: Sequence[LabelMatcher],
        list_alternatives: Callable[[Selector], Sequence[Sequence[LabelMatcher]]] = lambda _: [()],
    ) -> str:
        """Return the query text with these matchers added to every selector.

        A selector cannot express "or", so it is repeated with each of its alternative further matchers.

        Raises PolicyDenied if there are matchers and the query uses a function that reads series that no
        selector names.
        """
        if matchers and (unscopable_functions := sorted(self.functions & UNSCOPABLE_FUNCTIONS)):
            raise PolicyDenied(
                f"{unscopable_functions[0]}() reads series that no selector names, and you may see only some",
                rule="metrics-matchers",
                hint=f"ask without {unscopable_functions[0]}()",
            )
        parts = [" " * token.has_leading_space + token.text for token in self.tokens]
        for selector in self.selectors:
            insertions = [
                _format_matcher_insertion(selector, (*alternative, *matchers))
                for alternative in list_alternatives(selector)
            ]
            if len(insertions) == 1:
                parts[selector.insert_index - 1] += insertions[0]
            else:
                union = self._render_union(selector, insertions, parts)
                parts[selector.span.start : selector.span.stop] = [union, *[""] * (len(selector.span) - 1)]
        return "".join(parts).strip()

    def _render_union(self, selector: Selector, insertions: Sequence[str], parts: Sequence[str]) -> str:
        span = selector.span
        is_bare_range = not selector.function and any(self.tokens[index].text == "[" for index in span)
        if is_bare_range or sum(other.span.start in span for other in self.selectors) > 1:
            raise BadInput(
                "a range of series with different namespace labels must be the only metric in a function",
                hint='name one namespace in the selector, as in {namespace="NAME"}, or wrap it as in rate(METRIC[5m])',
            )
        head = "".join(parts[span.start : selector.insert_index]).lstrip()
        tail = "".join(parts[selector.insert_index : span.stop])
        operator = " and on () " if selector.function.startswith("absent") else " or "
        # After these keywords, the first brackets hold labels.
        label_list = "()" if self.tokens[span.start - 1].text.lower() in ("group_left", "group_right") else ""
        return f"{label_list} ({operator.join(head + insertion + tail for insertion in insertions)})"


def _format_matcher_insertion(selector: Selector, matchers: Sequence[LabelMatcher]) -> str:
    if not (matcher_text := ",".join(map(str, matchers))):
        return ""
    if not selector.has_braces:
        return f"{{{matcher_text}}}"
    return f",{matcher_text}" if selector.matchers else matcher_text


def parse_promql(query: str) -> PromQuery:
    """Parse a complete PromQL query.

    Raises BadInput with the position of the first syntax error.
    """
    if len(query) > MAX_QUERY_LENGTH:
        raise BadInput(f"the PromQL query has {len(query)} characters; {MAX_QUERY_LENGTH} are read at most")
    return parse_sent_query(query)


def parse_sent_query(query: str) -> PromQuery:
    """Parse a query of any length, because access matchers have made it longer."""
    if not query.strip():
        raise BadInput("the PromQL query is empty")
    return _PromqlParser(query).parse_query()


def parse_label_matchers(text: str) -> tuple[LabelMatcher, ...]:
    """Parse label matchers as they are written between braces, such as `namespace="payments",pod!~"test-.*"`."""
    query = parse_promql(f"{{{text}}}")
    if len(query.selectors) != 1 or len(query.tokens) != query.selectors[0].insert_index + 2:
        raise BadInput(f"{text!r} is more than matchers", hint='they look like namespace="payments"')
    return query.selectors[0].matchers


class _PromqlParser:
    """A recursive descent parser for PromQL.

    It ignores operator precedence, which does not affect the selectors.
    """

    def __init__(self, query: str) -> None:
        self._query = query
        self._tokens: list[Token] = tokenize_promql(query)
        self._position = 0
        self._depth = 0
        self._selectors: list[Selector] = []
        self._calls: list[FunctionCall] = []

    def parse_query(self) -> PromQuery:
        self._parse_expression()
        if self._current_token.kind != "end":
            raise self._build_error_at_current_token("an operator or the end is expected here")
        return PromQuery(tuple(self._tokens), tuple(self._selectors), tuple(self._calls))

    @property
    def _current_token(self) -> Token:
        return self._tokens[self._position]

    @property
    def _current_symbol(self) -> str:
        """The lowercase text of the current name or sign token, or '' for other tokens.

        Keywords are case-insensitive.
        """
        return self._current_token.text.lower() if self._current_token.kind in ("name", "sign") else ""

    def _build_error_at_current_token(self, message: str) -> BadInput:
        return build_syntax_error(self._query, self._current_token.at, message)

    def _consume_token_if_matches(self, *texts: str) -> bool:
        if self._current_symbol not in texts:
            return False
        self._position += 1
        return True

    def _require_token(self, text: str, explanation: str) -> None:
        if not self._consume_token_if_matches(text):
            raise self._build_error_at_current_token(f"`{text}` is expected here, {explanation}")

    def _parse_expression(self) -> None:
        self._depth += 1
        if self._depth > MAX_NESTING_DEPTH:
            raise self._build_error_at_current_token(
                f"more than {MAX_NESTING_DEPTH} brackets in each other are not read"
            )
        self._parse_operand()
        while self._current_symbol in _OPERATORS:
            self._parse_binary_operator()
            self._parse_operand()
        self._depth -= 1

    def _parse_binary_operator(self) -> None:
        is_comparison = self._current_symbol in _COMPARISON_OPERATORS
        self._position += 1
        if is_comparison:
            self._consume_token_if_matches("bool")
        if self._consume_token_if_matches("on", "ignoring"):
            self._parse_label_list()
            if self._consume_token_if_matches("group_left", "group_right") and self._current_symbol == "(":
                self._parse_label_list()

    def _parse_operand(self) -> None:
        while self._consume_token_if_matches("+", "-"):
            pass
        first_index = len(self._selectors)
        start = self._position
        self._parse_primary_expression()
        primary_span = range(start, self._position)
        while self._current_symbol in ("[", "offset", "@"):
            reach = self._parse_time_modifier()
            self._selectors[first_index:] = [
                replace(selector, reach=selector.reach + reach) for selector in self._selectors[first_index:]
            ]
        self._widen_selector_span(primary_span, start)

    def _widen_selector_span(self, span: range, start: int, function: str = "") -> None:
        """If the span is just a selector, extend it from `start` to the current token."""
        for index, selector in enumerate(self._selectors):
            if selector.span == span and not selector.function:
                self._selectors[index] = replace(
                    selector, span=range(start, self._position), function=function
                )

    def _parse_time_modifier(self) -> TimeReach:
        if self._consume_token_if_matches("["):
            reach = self._parse_range()
            if self._consume_token_if_matches(":") and self._current_symbol != "]":
                reach += self._parse_range()  # VictoriaMetrics looks back one step
            self._require_token("]", "after the duration")
            return reach
        if self._consume_token_if_matches("offset"):
            return self._parse_offset()
        self._require_token("@", "before the time")
        return self._parse_pinned_time()

    def _parse_range(self) -> TimeReach:
        seconds = self._parse_duration()
        return ALL_TIME if seconds is None else TimeReach(ranges=(seconds,))

    def _parse_offset(self) -> TimeReach:
        sign = self._parse_sign()
        seconds = self._parse_duration()
        # VictoriaMetrics reads 1h-5m as one duration.
        continues = self._current_symbol == "-" and self._tokens[self._position + 1].kind == "duration"
        return ALL_TIME if seconds is None or continues else TimeReach(offsets=(sign * seconds,))

    def _parse_pinned_time(self) -> TimeReach:
        if self._consume_token_if_matches("start", "end"):
            self._require_token("(", "as in @ end()")
            self._require_token(")", "as in @ end()")
            return PINNED_TO_QUERY
        sign = self._parse_sign()
        if self._current_token.kind != "number":
            raise self._build_error_at_current_token("a Unix time, start() or end() is expected here")
        seconds = self._parse_duration()
        return ALL_TIME if seconds is None else TimeReach(pinned_times=(sign * seconds,), is_pinned=True)

    def _parse_sign(self) -> int:
        is_negative = self._current_symbol == "-"
        self._consume_token_if_matches("-", "+")
        return -1 if is_negative else 1

    def _parse_duration(self) -> float | None:
        token = self._current_token
        if token.kind not in ("duration", "number"):
            raise self._build_error_at_current_token("a duration such as 5m is expected here")
        self._position += 1
        return parse_seconds(token)

    def _parse_primary_expression(self) -> None:
        token = self._current_token
        start = self._position
        if token.kind in ("number", "string", "duration"):
            self._position += 1
        elif self._consume_token_if_matches("("):
            self._parse_expression()
            self._require_token(")", "to close the bracket")
            self._widen_selector_span(range(start + 1, self._position - 1), start)
        elif token.text == "{":
            self._parse_selector("")
        elif token.kind == "name":
            self._parse_identifier_expression(token)
        else:
            raise self._build_error_at_current_token("a metric, a number or a function is expected here")

    def _parse_identifier_expression(self, token: Token) -> None:
        lowercase_name = token.text.lower()
        next_text = self._tokens[self._position + 1].text.lower()
        if lowercase_name in _AGGREGATES and (next_text == "(" or next_text in _GROUPING_KEYWORDS):
            self._position += 1
            self._parse_aggregation(lowercase_name)
        elif next_text == "(" and lowercase_name not in _RESERVED_KEYWORDS:
            self._position += 1
            self._parse_argument_list(lowercase_name)
        elif lowercase_name in _RESERVED_KEYWORDS:
            raise self._build_error_at_current_token(
                f'this is a keyword; a metric of that name is {{__name__="{token.text}"}}'
            )
        elif lowercase_name in ("inf", "nan"):
            self._position += 1
        else:
            self._position += 1
            self._parse_selector(token.text)

    def _parse_aggregation(self, name: str) -> None:
        has_leading_grouping = self._consume_token_if_matches(*_GROUPING_KEYWORDS)
        if has_leading_grouping:
            self._parse_label_list()
        self._parse_argument_list(name)
        if not has_leading_grouping and self._consume_token_if_matches(*_GROUPING_KEYWORDS):
            self._parse_label_list()

    def _parse_argument_list(self, function_name: str) -> None:
        call_start = self._position - 1
        self._require_token("(", "before the arguments")
        sample_spans = []
        string_arguments: list[str | None] = []
        while self._current_symbol != ")":
            first_token = self._current_token
            start = self._position
            self._parse_expression()
            has_range = any(token.text == "[" for token in self._tokens[start : self._position])
            if function_name in ("timestamp", "absent") or (has_range and function_name not in _AGGREGATES):
                sample_spans.append(range(start, self._position))
            is_literal = first_token.kind == "string" and self._tokens[self._position - 1] is first_token
            string_arguments.append(first_token.value if is_literal else None)
            if not self._consume_token_if_matches(","):
                break
        self._require_token(")", "after the arguments")
        for span in sample_spans:
            self._widen_selector_span(span, call_start, function_name)
        self._calls.append(FunctionCall(function_name, tuple(string_arguments)))

    def _parse_label_list(self) -> None:
        self._require_token("(", "before the labels")
        while self._current_token.kind in ("name", "string"):
            self._position += 1
            if not self._consume_token_if_matches(","):
                break
        self._require_token(")", "after the labels")

    def _parse_selector(self, metric: str) -> None:
        start = self._position - bool(metric)
        if self._current_symbol != "{":
            span = range(start, self._position)
            self._selectors.append(Selector(metric, (), self._position, has_braces=False, span=span))
            return
        opening_brace = self._current_token
        self._position += 1
        matchers: list[LabelMatcher] = []
        while self._current_symbol != "}":
            matchers.append(self._parse_label_matcher())
            if not self._consume_token_if_matches(","):
                break
            if self._current_symbol == "}":
                # Remove a trailing comma, so that more matchers can be appended.
                self._position -= 1
                del self._tokens[self._position]
        if self._current_symbol != "}":
            raise self._build_error_at_current_token("`,` or `}` is expected here, after a matcher")
        if not metric and not matchers:
            raise build_syntax_error(self._query, opening_brace.at, "a selector needs a metric or a matcher")
        metric_name = metric or next(
            (matcher.value for matcher in matchers if (matcher.name, matcher.operator) == ("__name__", "=")),
            "",
        )
        span = range(start, self._position + 1)
        self._selectors.append(
            Selector(metric_name, tuple(matchers), self._position, has_braces=True, span=span)
        )
        self._position += 1

    def _parse_label_matcher(self) -> LabelMatcher:
        label = self._current_token
        if label.kind not in ("name", "string"):
            raise self._build_error_at_current_token("a label is expected here")
        self._position += 1
        if label.kind == "string" and self._current_symbol in (",", "}"):
            return LabelMatcher("__name__", "=", label.value)
        operator = self._current_symbol
        if not self._consume_token_if_matches("=", "!=", "=~", "!~"):
            raise self._build_error_at_current_token("one of = != =~ !~ is expected here")
        if self._current_token.kind != "string":
            raise self._build_error_at_current_token("a value in quotes is expected here")
        value = self._current_token.value
        self._position += 1
        name = format_label_name(label.value) if label.kind == "string" else label.text
        return LabelMatcher(name, operator, value)
