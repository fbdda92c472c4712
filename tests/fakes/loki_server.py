"""Loki's read API on loopback: log queries over lines in memory, with the tenants, limits and error texts of Loki 3.

Grammar: one stream selector, line filters, label filters with `or`. What Loki answers with 400 is answered with 400: see
https://grafana.com/docs/loki/latest/reference/loki-http-api/ and `limits_config` of its configuration.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial

from tests.fakes.http_service import Reply, Request

LONGEST = (30 * 24 + 1) * 3600 * 10**9
_STRING = r'"(?:[^"\\]|\\.)*"'
_MATCHER = re.compile(rf"\s*([A-Za-z_]\w*)\s*(=~|!~|!=|=)\s*({_STRING}|`[^`]*`)\s*")
_LINE_FILTER = re.compile(rf"\s*(\|=|\|~|!=|!~)\s*({_STRING}|`[^`]*`)\s*")
_PARSER = re.compile(r"\s*\|\s*(json|logfmt|decolorize)\b(?!\s*[=!])\s*")
_LABEL_FILTER = re.compile(rf"\s*\|{_MATCHER.pattern}(?:\s*or\b{_MATCHER.pattern})*")
_COUNT = re.compile(r"sum by \(([\w, ]+)\) \(count_over_time\((.*) \[(\d+)s\]\)\)")
_FIELD = re.compile(r'(\w+)="?([^"\s]*)')
_EMPTY = (
    "parse error : queries require at least one regexp or equality matcher that does not have an empty-compatible value. "
    'For instance, app=~".*" does not meet this requirement, but app=~".+" will'
)


Matchers = list[tuple[str, str, str]]


class Refused(Exception):
    """A 400 with these words."""


@dataclass(frozen=True)
class Entry:
    """One line; `metadata` is its structured metadata."""

    at: int
    labels: dict[str, str]
    line: str
    metadata: dict[str, str] = field(default_factory=dict)


@dataclass
class Loki:
    """The lines of each tenant. With `tenants` a request without X-Scope-OrgID is refused, with `token` one without it."""

    tenants: dict[str, list[Entry]] = field(default_factory=lambda: {"fake": []})
    multi_tenant: bool = False
    token: str = ""
    most_entries: int = 5_000
    max_series: int = 500
    warnings: list[str] = field(default_factory=list)
    stated_bytes: int | None = None
    asked: list[Request] = field(default_factory=list)

    def push(self, at: int, line: str, tenant: str = "fake", **labels: str) -> None:
        """Add a line."""
        self.tenants.setdefault(tenant, []).append(Entry(at, labels, line))

    def __call__(self, request: Request) -> Reply:
        self.asked.append(request)
        if self.token and request.headers.get("authorization") != f"Bearer {self.token}":
            return Reply(401, b"Unauthorized")
        tenant = request.headers.get("x-scope-orgid", "")
        if self.multi_tenant and not tenant:
            return Reply(401, b"no org id\n")
        entries = [
            e
            for one in (tenant.split("|") if self.multi_tenant else ["fake"])
            for e in self.tenants.get(one, [])
        ]
        try:
            return self._answer(request, entries)
        except Refused as error:
            return Reply(400, str(error).encode(), {"content-type": "text/plain; charset=utf-8"})

    def _answer(self, request: Request, entries: list[Entry]) -> Reply:
        match request.method, request.path:
            case "GET", "/loki/api/v1/labels":
                names = sorted({name for entry in entries for name in entry.labels})
                return Reply.of({"status": "success", "data": names} if names else {"status": "success"})
            case "GET", "/loki/api/v1/index/stats":
                matchers, rest = selector(request.query.get("query", ""))
                if rest.strip():
                    raise Refused("parse error : only label matchers are supported")
                span = _window(request.query)
                hits = [e for e in entries if selects(matchers, e.labels) and _within(e, *span)]
                size = sum(len(e.line) for e in hits) if self.stated_bytes is None else self.stated_bytes
                return Reply.of({"streams": 1, "chunks": 1, "entries": len(hits), "bytes": size})
            case "GET", "/loki/api/v1/query_range":
                if count := _COUNT.fullmatch(request.query.get("query", "")):
                    return Reply.of(self._count_entries(count, request.query, entries))
                return Reply.of(self._query(request.query, entries))
        return Reply(404, b"404 page not found\n")

    def _count_entries(
        self, count: re.Match[str], query: dict[str, str], entries: list[Entry]
    ) -> dict[str, object]:
        """Each sample covers the range that ends at its time, without the range's start."""
        matchers, pipeline = selector(count[2])
        filters = [*stages(pipeline)]
        times = range(int(query["start"]), int(query["end"]) + 1, int(query["step"]) * 10**9)
        series: dict[str, Counter[int]] = {}
        for entry in entries:
            if selects(matchers, entry.labels) and all(passes(entry) for passes in filters):
                labels = entry.labels | entry.metadata
                key = json.dumps({name: labels[name] for name in count[1].split(", ") if name in labels})
                series.setdefault(key, Counter()).update(
                    at for at in times if at - int(count[3]) * 10**9 < entry.at <= at
                )
        result = [
            {"metric": json.loads(key), "values": [[at // 10**9, str(samples[at])] for at in sorted(samples)]}
            for key, samples in series.items()
            if samples
        ]
        if len(result) > self.max_series:
            raise Refused(f"maximum of series ({self.max_series}) reached for a single query")
        return {
            "status": "success",
            "warnings": self.warnings,
            "data": {"resultType": "matrix", "result": result},
        }

    def _query(self, query: dict[str, str], entries: list[Entry]) -> dict[str, object]:
        limit = _whole(query.get("limit", "100"), "limit")
        if limit > self.most_entries:
            raise Refused(
                f"max entries limit per query exceeded, limit > max_entries_limit_per_query ({limit} > {self.most_entries})"
            )
        if query.get("direction", "backward").lower() not in ("backward", "forward"):
            raise Refused(f"invalid direction '{query['direction']}'")
        start, end = _window(query)
        if end - start > LONGEST:
            hours = (end - start) // 10**9 // 3600
            raise Refused(
                f"the query time range exceeds the limit (query length: {hours}h0m0s, limit: 30d1h)"
            )
        matchers, rest = selector(query.get("query", ""))
        keeps = [*stages(rest)]
        hits = [
            entry
            for entry in entries
            if start <= entry.at < end
            and selects(matchers, entry.labels)
            and all(keep(entry) for keep in keeps)
        ]
        backward = query.get("direction", "backward").lower() == "backward"
        # Backward is the whole order turned round, that of lines with one time too.
        hits = sorted(hits, key=lambda entry: entry.at)[:: -1 if backward else 1][:limit]
        streams: dict[str, list[list[str]]] = {}
        for entry in hits:
            # Lines of one stream with different levels come apart.
            found = {"detected_level": _level(entry.line)} | entry.metadata
            labels = json.dumps(found | entry.labels, sort_keys=True)
            streams.setdefault(labels, []).append([str(entry.at), entry.line])
        result = [{"stream": json.loads(labels), "values": values} for labels, values in streams.items()]
        return {"status": "success", "data": {"resultType": "streams", "result": result, "stats": {}}}


def selector(query: str) -> tuple[Matchers, str]:
    """The matchers at the start of a query, and the rest."""
    if not query.startswith("{"):
        raise Refused(f"parse error at line 1, col 1: syntax error: unexpected {query[:1] or '$end'}")
    matchers, at = [], 1
    while match := _MATCHER.match(query, at):
        matchers.append((match[1], match[2], text_of(match[3])))
        at = match.end()
        if query[at : at + 1] != ",":
            break
        at += 1
    if query[at : at + 1] != "}":
        raise Refused(f"parse error at line 1, col {at + 1}: syntax error: unexpected token")
    if not any(_needs_a_value(sign, value) for _, sign, value in matchers):
        raise Refused(_EMPTY)
    return matchers, query[at + 1 :]


def selects(matchers: Matchers, labels: dict[str, str]) -> bool:
    """Whether a stream has the labels."""
    return all(holds(sign, labels.get(name, ""), value) for name, sign, value in matchers)


def stages(rest: str) -> Iterator[Callable[[Entry], bool]]:
    """Each stage of a pipeline that filters, as a test of an entry."""
    at, parser = 0, ""
    while rest[at:].strip():
        if match := _LINE_FILTER.match(rest, at):
            yield partial(_has_text, match[1], text_of(match[2]))
        elif match := _LABEL_FILTER.match(rest, at):
            matchers = [(m[1], m[2], text_of(m[3])) for m in _MATCHER.finditer(match[0])]
            yield partial(_has_one, matchers, parser)
        elif match := _PARSER.match(rest, at):
            parser = match[1]
        else:
            raise Refused(f"parse error at line 1, col {at + 1}: syntax error: unexpected IDENTIFIER")
        at = match.end()


def holds(sign: str, held: str, value: str) -> bool:
    """A matcher; expressions are anchored."""
    found = bool(re.fullmatch(value, held)) if "~" in sign else held == value
    return found != sign.startswith("!")


def text_of(literal: str) -> str:
    """A string of Go."""
    return literal[1:-1] if literal.startswith("`") else str(json.loads(literal))


def _has_text(sign: str, value: str, entry: Entry) -> bool:
    found = bool(re.search(value, entry.line)) if "~" in sign else value in entry.line
    return found != sign.startswith("!")


def _has_one(matchers: Matchers, parser: str, entry: Entry) -> bool:
    fields = dict(_FIELD.findall(entry.line)) if parser == "logfmt" else {}
    labels = {"detected_level": _level(entry.line)} | fields | entry.labels | entry.metadata
    return any(holds(sign, labels.get(name, ""), value) for name, sign, value in matchers)


def _level(line: str) -> str:
    """What Loki 3 finds by itself."""
    found = re.search(r"(?i)\b(debug|info|warn|error|fatal)", line)
    return found[1].lower() if found else "unknown"


def _needs_a_value(sign: str, value: str) -> bool:
    return (sign == "=" and bool(value)) or (sign == "=~" and not re.fullmatch(value, ""))


def _window(query: dict[str, str]) -> tuple[int, int]:
    start, end = _whole(query.get("start", ""), "start"), _whole(query.get("end", ""), "end")
    if end <= start:
        raise Refused("end timestamp must not be before or equal to start time")
    return start, end


def _within(entry: Entry, start: int, end: int) -> bool:
    return start <= entry.at < end


def _whole(said: str, name: str) -> int:
    if not said.isdigit():
        raise Refused(
            f'could not parse "{name}" parameter: strconv.ParseInt: parsing "{said}": invalid syntax'
        )
    return int(said)
