"""VictoriaLogs' query API on loopback, over entries in memory, as its documentation has it.

Filters: `name:="value"`, `name:~"expression"`, `name:i("phrase")`, `name:""`, `_time:[FROM, TO)`, `*`, joined by a space (and), `or` and parentheses;
one pipe, `sort by (...) desc limit N`. Other words are answered with 400. The argument `limit` gives the newest entries, and
none at all where more than twice as many have one time, as the real server does in some windows (its issue 802). Arguments
that it does not know, `offset` too, change nothing. `tests/tools/sources/logs/test_store_contract.py` holds it to a real one.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime

from tests.fakes.http_service import Reply, Request

Entry = dict[str, str]
Test = Callable[[Entry], bool]
_STRING = r'"(?:[^"\\]|\\.)*"'
_TIME = re.compile(r"\s*_time:\[([^,\s]+), ([^)\s]+)\)")
_SORT = re.compile(r"sort by \([\w, ]+\) desc limit (\d+)")
_PHRASE = re.compile(rf"\s*({_STRING}):i\(({_STRING})\)")
_TERM = re.compile(rf"\s*({_STRING}|[\w.]+):(=|~|)({_STRING})")


class Refused(Exception):
    """A 400 with these words."""


@dataclass
class Victoria:
    """The entries of each tenant, `ACCOUNT:PROJECT`."""

    tenants: dict[str, list[Entry]] = field(default_factory=lambda: {"0:0": []})
    asked: list[Request] = field(default_factory=list)

    def push(self, at: datetime, message: str, tenant: str = "0:0", **fields: str) -> None:
        """Add an entry."""
        entry = {
            "_time": at.isoformat().replace("+00:00", "Z"),
            "_msg": message,
            "_stream_id": "s1",
            "_stream": "{}",
        }
        self.tenants.setdefault(tenant, []).append(entry | fields)

    def __call__(self, request: Request) -> Reply:
        self.asked.append(request)
        tenant = f"{request.headers.get('accountid', '0')}:{request.headers.get('projectid', '0')}"
        entries = self.tenants.get(tenant, [])
        if request.path == "/select/logsql/field_names":
            names = sorted({name for entry in entries for name in entry})
            return Reply.of({"values": [{"value": name, "hits": 1} for name in names]})
        if request.path != "/select/logsql/query":
            return Reply(400, f"unsupported path requested: {request.path!r}".encode())
        try:
            hits = self._query(request.query, entries)
        except Refused as error:
            return Reply(400, f"cannot parse query: {error}".encode())
        return Reply(200, b"".join(json.dumps(hit).encode() + b"\n" for hit in hits))

    def _query(self, query: dict[str, str], entries: list[Entry]) -> list[Entry]:
        filters, _, pipe = query.get("query", "").partition(" | ")
        keeps, rest = _any(filters)
        if rest.strip():
            raise Refused(f"unexpected tail: {rest!r}")
        sort = _SORT.fullmatch(pipe)
        if pipe and not sort:
            raise Refused(f"unexpected pipe {pipe!r}")
        hits = sorted(filter(keeps, entries), key=lambda entry: entry["_time"])
        if sort:
            return hits[-int(sort[1]) :]
        limit = int(query.get("limit", len(hits)))
        crowd = max(Counter(entry["_time"] for entry in hits).values(), default=0)
        return [] if crowd > 2 * limit else hits[-limit:]


def _any(text: str) -> tuple[Test, str]:
    tests = []
    while True:
        test, text = _all(text)
        tests.append(test)
        if not re.match(r"\s*or\b", text):
            return lambda entry: any(each(entry) for each in tests), text
        text = text.lstrip()[2:]


def _all(text: str) -> tuple[Test, str]:
    tests: list[Test] = []
    while text.strip() and not re.match(r"\s*(\)|or\b)", text):
        if text.lstrip().startswith("("):
            test, text = _any(text.lstrip()[1:])
            if not text.lstrip().startswith(")"):
                raise Refused("missing )")
            text = text.lstrip()[1:]
        elif text.lstrip().startswith("*"):
            test, text = _everything, text.lstrip()[1:]
        elif span := _TIME.match(text):
            test, text = _between(span[1], span[2]), text[span.end() :]
        elif phrase := _PHRASE.match(text):
            test, text = _build_phrase_test(*map(json.loads, phrase.groups())), text[phrase.end() :]
        elif found := _TERM.match(text):
            test, text = _term(found), text[found.end() :]
        else:
            raise Refused(f"unexpected token {text.split()[0]!r}")
        tests.append(test)
    if not tests:
        raise Refused("missing filter")
    return lambda entry: all(each(entry) for each in tests), text


def _build_phrase_test(name: str, phrase: str) -> Test:
    """A word has letters, digits and underscores. Only an end of the phrase that is one of them needs a boundary."""
    start, end = (r"\b" if re.match(r"\w", sign) else "" for sign in (phrase[0], phrase[-1]))
    pattern = re.compile(f"(?i){start}{re.escape(phrase)}{end}")
    return lambda entry: bool(pattern.search(entry.get(name, "")))


def _between(start: str, end: str) -> Test:
    exact_start, exact_end = _exact(start), _exact(end)
    return lambda entry: exact_start <= _exact(entry["_time"]) < exact_end


def _exact(time: str) -> tuple[str, str]:
    """A time of UTC to the nanosecond, as it compares."""
    whole, _, part = time.rstrip("Z").partition(".")
    return whole, part.ljust(9, "0")


def _everything(_: Entry) -> bool:
    return True


def _term(found: re.Match[str]) -> Test:
    name = json.loads(found[1]) if found[1].startswith('"') else found[1]
    sign, value = found[2], json.loads(found[3])
    if sign == "~":
        return lambda entry: bool(re.search(value, entry.get(name, "")))
    if not sign and value:
        raise Refused("the stand-in knows no phrases")
    return lambda entry: entry.get(name, "") == value
