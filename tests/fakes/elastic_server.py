"""Elasticsearch's search API on loopback, over documents in memory; OpenSearch with `product="opensearch"`.

It refuses what the specification of the API does not have (https://github.com/elastic/elasticsearch-specification): unknown
keys of the body and of queries, windows above 10,000 hits, unknown indexes, a request without the credential. Strings are mapped
as both do by themselves: a text field of words, with a keyword beside it. `tests/tools/sources/logs/test_store_contract.py` holds it to what
a real OpenSearch answers.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from datetime import datetime
from fnmatch import fnmatchcase
from functools import lru_cache
from itertools import product
from typing import Any

from tests.fakes.http_service import Reply, Request

BODY = frozenset(
    [
        "aggregations",
        "aggs",
        "collapse",
        "explain",
        "from",
        "highlight",
        "track_total_hits",
        "indices_boost",
        "docvalue_fields",
        "min_score",
        "post_filter",
        "profile",
        "query",
        "rescore",
        "script_fields",
        "search_after",
        "size",
        "slice",
        "sort",
        "_source",
        "fields",
        "suggest",
        "terminate_after",
        "timeout",
        "track_scores",
        "version",
        "seq_no_primary_term",
        "stored_fields",
        "pit",
        "runtime_mappings",
        "stats",
    ]
)
BOOL = frozenset({"filter", "must", "must_not", "should", "minimum_should_match", "boost"})
MOST = 10_000
_ONE = r"\u3040-\u30ff\u4e00-\u9fff"
_WORD = re.compile(rf"[{_ONE}]|(?:[^\W{_ONE}]|(?<=[^\W\d_])[.':](?=[^\W\d_])|(?<=\d)[.',;](?=\d))+")
"""The standard analyser: a dot joins letters, and digits; each sign of Chinese and Japanese is a word."""
_DATE = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)")
Doc = dict[str, Any]


class Refused(Exception):
    """An error of the service: HTTP status, type, reason."""


@dataclass
class Elastic:
    """Indexes of documents. `types` says how a field is mapped; a text field has a keyword beside it unless it is `bare`."""

    indexes: dict[str, list[Doc]] = field(default_factory=dict)
    types: dict[str, str] = field(default_factory=lambda: {"@timestamp": "date", "message": "text"})
    bare: set[str] = field(default_factory=set)
    cheap: bool = False
    """`search.allow_expensive_queries` is off."""
    credential: str = ""
    product: str = "elasticsearch"
    timed_out: bool = False
    failed_shards: int = 0
    asked: list[Request] = field(default_factory=list)

    def add(self, index: str, at: str, message: str, **fields: Any) -> None:
        """Add a document; `kubernetes__pod__name` is the field kubernetes.pod.name."""
        doc = {"@timestamp": at, "message": message} | {
            key.replace("__", "."): value for key, value in fields.items()
        }
        self.put(index, doc)

    def put(self, index: str, doc: Doc) -> None:
        """Add a flat document. A new field is mapped by its first value, as dynamic mapping does."""
        self.indexes.setdefault(index, []).append(doc)
        for name, value in doc.items():
            is_date = isinstance(value, str) and _DATE.fullmatch(value)
            self.types.setdefault(name, "long" if isinstance(value, int) else "date" if is_date else "text")

    def __call__(self, request: Request) -> Reply:
        self.asked.append(request)
        try:
            said = self._answer(request)
        except Refused as error:
            status, kind, reason = error.args
            cause = {"type": kind, "reason": reason}
            return self._reply(request, {"error": {"root_cause": [cause], **cause}, "status": status}, status)
        return self._reply(request, said, 200)

    def _reply(self, request: Request, said: Any, status: int) -> Reply:
        reply = Reply.of(said, status)
        if self.product != "elasticsearch":
            return reply
        asked = request.headers.get("accept", "")
        kind = asked if asked.startswith("application/vnd.elasticsearch+json") else "application/json"
        return Reply(status, reply.body, {"content-type": kind, "x-elastic-product": "Elasticsearch"})

    def _answer(self, request: Request) -> Any:
        if self.credential and request.headers.get("authorization") != self.credential:
            raise Refused(
                401,
                "security_exception",
                f"missing authentication credentials for REST request [{request.path}]",
            )
        if request.path == "/":
            distribution = (
                {"distribution": "opensearch"}
                if self.product == "opensearch"
                else {"build_flavor": "default"}
            )
            return {
                "name": "n1",
                "cluster_name": "c",
                "version": {"number": "9.1.0", **distribution},
                "tagline": "You Know, for Search",
            }
        index, _, verb = request.path.strip("/").rpartition("/")
        if verb == "_field_caps" and request.method in ("GET", "POST"):
            return self._caps(request, index)
        if verb == "_search" and request.method in ("GET", "POST"):
            return self._search(index, request.json if request.body else {}, request.query)
        raise Refused(405, "method_not_allowed", f"{request.method} {request.path}")

    def _caps(self, request: Request, index: str) -> Any:
        patterns = request.query.get("fields", "").split(",")
        if patterns == [""]:
            raise Refused(
                400, "action_request_validation_exception", "Validation Failed: 1: no fields specified;"
            )
        names = self._named(index, request.query)
        held = {name for one in names for doc in self.indexes[one] for name in doc}
        fields = {}
        for name, kind in self._fields(held):
            if any(fnmatchcase(name, pattern) for pattern in patterns):
                fields[name] = {
                    kind: {
                        "type": kind,
                        "metadata_field": False,
                        "searchable": True,
                        "aggregatable": kind != "text",
                    }
                }
        return {"indices": names, "fields": fields}

    def _fields(self, held: set[str]) -> Iterator[tuple[str, str]]:
        for name in sorted(held):
            kind = self.types.get(name, "keyword")
            yield name, kind
            if kind == "text" and name not in self.bare:
                yield f"{name}.keyword", "keyword"

    def _named(self, asked: str, query: dict[str, str]) -> list[str]:
        names = [name for part in asked.split(",") for name in self.indexes if fnmatchcase(name, part)]
        for part in asked.split(","):
            if "*" not in part and part not in self.indexes and query.get("ignore_unavailable") != "true":
                raise Refused(404, "index_not_found_exception", f"no such index [{part}]")
        return names

    def _search(self, asked: str, body: Doc, query: dict[str, str]) -> Any:
        for key in body:
            if key not in BODY:
                raise Refused(400, "parsing_exception", f"Unknown key for a VALUE_STRING in [{key}].")
        size = body.get("size", 10)
        if size + body.get("from", 0) > MOST:
            said = f"Result window is too large, from + size must be less than or equal to: [{MOST}] but was [{size}]."
            raise Refused(400, "illegal_argument_exception", said)
        names = self._named(asked, query)
        held = [
            (name, f"{name}-{number}", doc) for name in names for number, doc in enumerate(self.indexes[name])
        ]
        keeps = self._query(body.get("query", {"match_all": {}}))
        hits = [one for one in held if keeps(one[1], one[2])]
        for name, how in reversed([*_sorted_by(body.get("sort", []))]):
            descending = how.get("order", "asc") == "desc"
            if name == "_doc":
                hits = hits[::-1] if descending else hits
            else:
                hits.sort(key=lambda one, name=name: _indexed(str(one[2].get(name, ""))), reverse=descending)
        most = body.get("track_total_hits", MOST)
        total = (
            {"value": min(len(hits), most), "relation": "gte" if len(hits) > most else "eq"}
            if most is not True
            else {"value": len(hits), "relation": "eq"}
        )
        shards = len(names) or 0
        aggregations = {
            name: _count_groups(spec["composite"], [hit[2] for hit in hits])
            for name, spec in body.get("aggs", {}).items()
        }
        return {
            **({"aggregations": aggregations} if aggregations else {}),
            "took": 1,
            "timed_out": self.timed_out,
            "_shards": {
                "total": shards,
                "successful": shards - self.failed_shards,
                "skipped": 0,
                "failed": self.failed_shards,
            },
            "hits": {
                "total": total,
                "max_score": None,
                "hits": [self._hit(one, body) for one in hits[:size]],
            },
        }

    def _hit(self, one: tuple[str, str, Doc], body: Doc) -> Doc:
        index, own, doc = one
        wanted = [
            each["field"] if isinstance(each, dict) else each for each in body.get("docvalue_fields", [])
        ]
        return {
            "_index": index,
            "_id": own,
            "_score": None,
            "_source": _nested(doc),
            "fields": {name: [doc[name]] for name in body.get("fields", []) if name in doc}
            | {name: [_indexed(doc[name])] for name in wanted if name in doc},
            "sort": [doc.get("@timestamp")],
        }

    def _query(self, query: Doc) -> Callable[[str, Doc], bool]:
        if len(query) != 1:
            raise Refused(
                400,
                "parsing_exception",
                "[bool] malformed query, expected [END_OBJECT] but found [FIELD_NAME]",
            )
        ((kind, said),) = query.items()
        known = getattr(self, f"_q_{kind}", None)
        if known is None:
            raise Refused(400, "parsing_exception", f"unknown query [{kind}]")
        made: Callable[[str, Doc], bool] = known(said)
        return made

    def _q_match_all(self, _: Doc) -> Callable[[str, Doc], bool]:
        return lambda _own, _doc: True

    def _q_bool(self, said: Doc) -> Callable[[str, Doc], bool]:
        for key in said:
            if key not in BOOL:
                raise Refused(400, "parsing_exception", f"[bool] query does not support [{key}]")
        every = [self._query(one) for key in ("filter", "must") for one in _listed(said.get(key, []))]
        none = [self._query(one) for one in _listed(said.get("must_not", []))]
        some = [self._query(one) for one in _listed(said.get("should", []))]
        least = said.get("minimum_should_match", 0 if every else 1)
        return lambda own, doc: (
            all(each(own, doc) for each in every)
            and not any(each(own, doc) for each in none)
            and (not some or sum(each(own, doc) for each in some) >= least)
        )

    def _q_ids(self, said: Doc) -> Callable[[str, Doc], bool]:
        return lambda own, _doc: own in said["values"]

    def _q_exists(self, said: Doc) -> Callable[[str, Doc], bool]:
        name = said["field"]
        own = name.removesuffix(".keyword")
        held = own == name or (self.types.get(own) == "text" and own not in self.bare)
        return lambda _own, doc: held and own in doc

    def _q_term(self, said: Doc) -> Callable[[str, Doc], bool]:
        return self._each(said, lambda held, value: value in held)

    def _q_terms(self, said: Doc) -> Callable[[str, Doc], bool]:
        return self._each(said, lambda held, value: bool(set(value) & set(held)))

    def _q_prefix(self, said: Doc) -> Callable[[str, Doc], bool]:
        self._costly("prefix")
        return self._each(said, lambda held, value: any(one.startswith(value) for one in held))

    def _q_wildcard(self, said: Doc) -> Callable[[str, Doc], bool]:
        self._costly("wildcard")

        def test(held: list[str], value: Any) -> bool:
            pattern = re.sub(
                r"\\\\(.)|\\\*|\\\?",
                lambda m: re.escape(m[1]) if m[1] else ".*" if "*" in m[0] else ".",
                re.escape(value["value"]),
            )
            flags = re.DOTALL | (re.IGNORECASE if value.get("case_insensitive") else 0)
            return any(re.fullmatch(pattern, one, flags) for one in held)

        return self._each(said, test)

    def _q_regexp(self, said: Doc) -> Callable[[str, Doc], bool]:
        self._costly("regexp")
        (options,) = said.values()
        flags = re.DOTALL | (re.IGNORECASE if options.get("case_insensitive") else 0)
        return self._each(
            said, lambda held, value: any(re.fullmatch(value["value"], one, flags) for one in held)
        )

    def _q_match(self, said: Doc) -> Callable[[str, Doc], bool]:
        return self._each(said, lambda held, value: bool(set(_words(value["query"])) & set(held)))

    def _q_match_phrase(self, said: Doc) -> Callable[[str, Doc], bool]:
        def test(held: list[str], value: str) -> bool:
            asked = _words(value)
            places = range(len(held) - len(asked) + 1)
            return held == [value] or (
                bool(asked) and any(held[at : at + len(asked)] == asked for at in places)
            )

        return self._each(said, test)

    def _costly(self, kind: str) -> None:
        if self.cheap:
            said = "queries cannot be executed when 'search.allow_expensive_queries' is set to false."
            raise Refused(400, "exception", f"[{kind}] {said}")

    def _q_range(self, said: Doc) -> Callable[[str, Doc], bool]:
        ((name, limits),) = said.items()
        wrong = set(limits) - {"gt", "gte", "lt", "lte", "format", "time_zone", "boost", "relation"}
        if wrong:
            raise Refused(400, "parsing_exception", f"[range] query does not support [{min(wrong)}]")
        low, high = _at(limits.get("gte")), _at(limits.get("lte"))

        def test(_own: str, doc: Doc) -> bool:
            at = _at(doc.get(name))
            return at is not None and (low is None or at >= low) and (high is None or at <= high)

        return test

    def _each(self, said: Doc, test: Callable[[list[str], Any], bool]) -> Callable[[str, Doc], bool]:
        """A test of what the index holds of a field: its words, or the whole value."""
        ((name, value),) = said.items()
        own = name.removesuffix(".keyword")
        if self.types.get(name) == "long" and (
            wrong := [one for one in _listed(value) if not str(one).isdigit()]
        ):
            raise Refused(
                400, "query_shard_exception", f'failed to create query: For input string: "{wrong[0]}"'
            )
        analysed = self.types.get(own, "keyword") == "text"
        if own != name and (not analysed or own in self.bare):
            return lambda _own, _doc: False

        def found(_own: str, doc: Doc) -> bool:
            held = str(doc.get(own, ""))
            return own in doc and test(_words(held) if analysed and own == name else [held], value)

        return found


def _count_groups(composite: Doc, docs: list[Doc]) -> Doc:
    sources = {name: spec for source in composite["sources"] for name, spec in source.items()}
    counts = Counter(
        key for doc in docs for key in product(*(_list_group_values(spec, doc) for spec in sources.values()))
    )
    keys = sorted(counts, key=repr)
    start = keys.index(tuple(composite["after"].values())) + 1 if "after" in composite else 0
    buckets = [
        {"key": dict(zip(sources, key, strict=True)), "doc_count": counts[key]}
        for key in keys[start : start + composite["size"]]
    ]
    return {"buckets": buckets, **({"after_key": buckets[-1]["key"]} if buckets else {})}


def _list_group_values(source: Doc, doc: Doc) -> list[Any]:
    if terms := source.get("terms"):
        value = doc.get(terms["field"].removesuffix(".keyword"))
        return _listed(value) if value is not None or terms.get("missing_bucket") else []
    step = int(source["date_histogram"]["fixed_interval"].removesuffix("s"))
    seconds = datetime.fromisoformat(doc[source["date_histogram"]["field"]]).timestamp()
    return [int(seconds // step) * step * 1000]


@lru_cache(maxsize=1_024)
def _words(text: str) -> list[str]:
    return [word.lower() for word in _WORD.findall(text)]


def _at(said: Any) -> datetime | None:
    try:
        return datetime.fromisoformat(said.replace("Z", "+00:00")) if said else None
    except ValueError:
        raise Refused(400, "parse_exception", f"failed to parse date field [{said}]") from None


def _listed(said: Any) -> list[Any]:
    return said if isinstance(said, list) else [said]


def _sorted_by(said: Any) -> Iterator[tuple[str, Doc]]:
    for one in _listed(said):
        for name, said_how in one.items() if isinstance(one, dict) else [(one, {})]:
            how = said_how if isinstance(said_how, dict) else {"order": said_how}
            if wrong := set(how) - {
                "order",
                "mode",
                "missing",
                "unmapped_type",
                "nested",
                "numeric_type",
                "format",
            }:
                raise Refused(400, "x_content_parse_exception", f"[field_sort] unknown field [{min(wrong)}]")
            yield name, how


def _nested(doc: Doc) -> Doc:
    made: Doc = {}
    for name, value in doc.items():
        *above, last = name.split(".")
        place = made
        for step in above:
            place = place.setdefault(step, {})
        place[last] = value
    return made


def _indexed(value: str) -> str:
    """A `date` is indexed in milliseconds; `_source` keeps what was sent."""
    return re.sub(r"(:\d\d\.\d{3})\d+", r"\1", value)
