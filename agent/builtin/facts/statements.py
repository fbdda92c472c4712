"""What settings, events and logs say of the topic of a question, the most telling statement first.

Words choose the candidates; where the embedding model is set up, likeness of meaning orders them.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.builtin.facts.calls import CompletedCall, Fact
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.names import parse_ref
from interlock.agent.builtin.question.stopwords import ASKED
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import JsonView, ObjectRef
from interlock.core.wording import clock, moment, shortened
from interlock.tools.kubernetes.relevance import stem, stems
from interlock.tools.logs.message import measures, message

SEARCH = "kubernetes_search"
COMPARED = 60
"""Statements whose meaning is compared; each costs some milliseconds."""
EVERY = 240
"""Statements of a cluster whose meaning is compared, some of each workload."""
MOST, _MOST_WORDS = 400, 40
"""Statements and words that one search takes."""
LIKE = 0.42
"""How like a question a statement has to be to answer it: below it, what is nearest is about something else."""
ANSWERS = 0.5
"""How like a question a statement has to be to count more than a part of a name."""
_OF_SETTINGS = (
    r"how (?:much|many|long|often|big|far|fast)|which|max\w*|min\w*|limit|price|rate"
    r"|what(?:'?s| is| are)(?! (?:going|wrong|up|broken|happening|failing|the (?:matter|problem|issue)))"
)
"""What a setting answers; of a complaint it says nothing."""
_FAILING = 0.05
_SHARED = 0.08
"""What a word that a statement shares with the question counts for, beside their meaning."""
OF_NUMBERS = r"how (?:many|much|big|full|long|far|large)|number of|count"
_NAMED_BY_NUMBER = re.compile(r"\b(?=[\w-]*[a-zA-Z])[\w]+-\d{2,}\b")
"""A thing that its number tells apart: RF-0417."""
_SAME_THING, _NO_NUMBER = 0.25, 0.15
_NOT_SAID = frozenset({"label", "image", "event"})
"""What a cluster says of itself, and not of its business."""
_COMPARED_LETTERS = 110
_ID = re.compile(r"\b(?=\w*\d)[\w-]{7,}\b|\b\d+(?:\.\d+){3}\b")
"""An id, an address, a time stamp: many tokens and no meaning."""
_NOBODY = ObjectRef("", "", "")
_QUOTED = 150
_SYNONYMS = (
    "mail|email|smtp|mailout",
    "confirmation|confirm",
    "stock|inventory|warehouse",
    "payment|pay|charge|transfer",
    "payout|disbursement|settlement",
    "queue|backlog|lag",
    "broker|kafka|rabbit|rabbitmq|mqtt",
    "database|db|postgres|mysql|mariadb|sql",
    "cache|redis|memcached",
    "login|signin|auth|sso|session",
    "picture|image|photo|thumbnail",
    "model|llm|checkpoint",
    "context|ctx|tokens",
    "slow|latency|timeout",
    "free|gratis",
    "fee|cut|commission|percent",
    "retry|retries|tries|attempt",
    "maximum|max",
    "minimum|min",
    "certificate|cert|tls|x509",
    "search|query|index",
    "price|rate|amount|cost|eur|usd|gbp",
    "refund|reimbursement",
    "invoice|billing|bill",
    "notification|push|notify",
    "upload|import|feed",
    "disk|storage|volume",
    "gpu|cuda|nvidia",
    "memory|mem|ram|heap|rss",
    "network|internet|egress|outbound",
    "cleanup|clean|purge|prune|retention|housekeeping|keep",
    "limit|cap|quota",
    "country|countries|region",
    "day|daily",
    "hour|hours|hrs|hourly",
    "hold|wait|waiting|pending",
)
_ALIKE = {word: group for group in _SYNONYMS for word in group.split("|")}


@dataclass(frozen=True)
class TopicStatement:
    """One statement about one object; `workload` is what it belongs to, None when that is not known."""

    about: str
    holder: str
    workload: ObjectRef | None
    text: str
    at: datetime | None
    score: float
    fact: Fact
    times: int = 1
    first: datetime | None = None
    """Of a log line how many like it were read, and the time of the oldest."""

    @property
    def value(self) -> str:
        """The value of a setting."""
        return self.text.partition(" = ")[2]

    @property
    def key(self) -> str:
        """The name of a setting; '' for a statement of another form."""
        return self.text.partition(" = ")[0] if self.about == "setting" and " = " in self.text else ""


def said_of(
    inquiry: Inquiry, words: Sequence[str], *, namespace: str = "", name: str = "", most: int = 12
) -> list[TopicStatement]:
    """The statements that speak of these words; of a named workload everything, when no words are given."""
    if not words and not name:
        return []
    search = inquiry.calls.read(
        SEARCH, words=[*map(synonyms, words)], namespace=namespace, name=name, limit=200 if name else 80
    )
    return _by_meaning(inquiry, _read(search))[:most]


def all_said(inquiry: Inquiry, item: ObjectRef) -> list[TopicStatement]:
    """Everything that the settings, notes, events and logs of a workload say."""
    return _read(inquiry.calls.read(SEARCH, words=[], namespace=item.namespace, name=item.name, limit=200))


def everything_said(inquiry: Inquiry) -> list[TopicStatement]:
    """What the whole cluster says; of a large one something of each workload, what holds the words, and all of the subject."""
    some = _read(inquiry.calls.read(SEARCH, words=[], limit=MOST))
    if len(some) < MOST:
        return some
    words: list[JsonValue] = [*map(synonyms, inquiry.words[:_MOST_WORDS])]
    worded = _read(inquiry.calls.read(SEARCH, words=words, limit=80)) if words else []
    own = all_said(inquiry, inquiry.workload) if inquiry.workload else []
    return list({said.fact.text: said for said in (*own, *worded, *some)}.values())


def synonyms(word: str) -> str:
    """A word with those that mean the same here, separated by `|`."""
    if word.count("-") == 1 and word.replace("-", "").isalpha():
        return f"{word}|{word.replace('-', '')}"  # top-up, topup
    return _ALIKE.get(word.lower()) or _ALIKE.get(word.lower().rstrip("s"), word)


def _read(search: CompletedCall) -> list[TopicStatement]:
    return [_statement(node, search.fact(_line(node))) for node in search.data.nodes("texts")]


def nearest(inquiry: Inquiry, item: ObjectRef | None = None, most: int = 12) -> list[TopicStatement]:
    """The statements whose meaning is most like the question's, whatever their words; none without the embedding model.

    Of all that the cluster says, or of one workload. A line that tells of a failure is ahead of one that does not.
    """
    if inquiry.meaning is None:
        return []
    name, space = (item.name, item.namespace) if item else ("", "")
    found = inquiry.calls.read(SEARCH, words=[], namespace=space, name=name, limit=EVERY)
    unasked = _NOT_SAID if inquiry.has(_OF_SETTINGS) else {*_NOT_SAID, "setting"}
    nodes = [node for node in found.data.nodes("texts") if node.text("about") not in unasked]
    statements = [_statement(node, found.fact(_line(node))) for node in nodes]
    counted = inquiry.has(OF_NUMBERS)
    likeness = inquiry.meaning.likeness(in_english(inquiry.text), [_plainly(s, counted) for s in statements])
    named = {word.lower() for word in _NAMED_BY_NUMBER.findall(inquiry.text)}
    scored = [
        replace(s, score=like + _fitness(s, named, counted))
        for s, like in zip(statements, likeness, strict=True)
    ]
    asked = {stem(word.lower()) for word in words_of(in_english(inquiry.text)) if word.lower() not in ASKED}

    def telling(said: TopicStatement) -> float:
        return said.score + _SHARED * len(asked & set(stems(said.text)))

    return sorted((s for s in scored if s.score >= LIKE), key=telling, reverse=True)[:most]


def _fitness(statement: TopicStatement, named: set[str], counted: bool) -> float:
    """What likeness of meaning does not see: failures, the very thing that was named, and a number where one is asked for."""
    failing = _FAILING * (statement.about == "log" and badness(statement.text) > 0)
    own = {word.lower() for word in _NAMED_BY_NUMBER.findall(statement.text)} if named else set()
    same = _SAME_THING if named & own else -_SAME_THING if own else 0.0
    return (
        failing
        + same
        - (_NO_NUMBER if counted and not re.search(r"\d", _plainly(statement, counted)) else 0.0)
    )


def _plainly(statement: TopicStatement, counted: bool = False) -> str:
    """What is compared: whose it is, its first words without time and level, and its numbers where one is asked for."""
    name = (statement.workload or parse_ref(statement.holder) or _NOBODY).name
    line = statement.text.removeprefix("logged “").removesuffix("”")
    numbers = measures(line) if counted and statement.about == "log" else ""
    return f"{name}: {' '.join([_ID.sub('', message(line))[:_COMPARED_LETTERS], numbers]).strip()}"


def quoted(
    statement: TopicStatement, now: datetime, *, who: bool = True, numbers: bool = False, most: int = _QUOTED
) -> ReplySentence:
    """A statement as a sentence: `worker logged at 07:40 UTC: “...”`, `api has FREE_SHIPPING_FROM_EUR = 59`.

    With `numbers` those that a structured line has beside its message.
    """
    name = statement.workload.name if statement.workload else statement.holder.rpartition("/")[2]
    if statement.about == "log":
        line = statement.text.removeprefix("logged “").removesuffix("”")
        words, beside = message(line), measures(line) if numbers else ""
        when = f" at {clock(statement.at, now)}" if statement.at else ""
        head = f"{name} logged{when}" if who else f"Its log says{when}"
        aside = f" ({beside})" if beside and not re.search(r"\d", words) else ""
        return ReplySentence(f"{head}: “{shortened(words, most)}”{aside}", (statement.fact,))
    if statement.about == "setting" and statement.key:
        holder = statement.holder if statement.holder.startswith("ConfigMap") else name
        return ReplySentence(
            f"{statement.key} is {shortened(statement.value, most)} ({holder}).", (statement.fact,)
        )
    if "change-cause = " in statement.text:
        return ReplySentence(
            f"The last change of {name}: “{shortened(statement.value, most)}”", (statement.fact,)
        )
    if statement.about == "annotation" and " = " in statement.text:
        return ReplySentence(
            f"A note on {_place_of(statement, name)} says: “{shortened(statement.value, most)}”",
            (statement.fact,),
        )
    if statement.about == "event":
        when = f" at {clock(statement.at, now)}" if statement.at else ""
        return ReplySentence(
            f"{statement.holder}{when}: {shortened(statement.text, most)}.", (statement.fact,)
        )
    return ReplySentence(f"{name}: {shortened(statement.text, most)}.", (statement.fact,))


def _place_of(statement: TopicStatement, name: str) -> str:
    """Where a note stands: on the workload itself, or on its ConfigMap, which its name does not tell."""
    held = parse_ref(statement.holder)
    return name if held is None or held.name == name else f"{held.kind} {held.name}"


def _by_meaning(inquiry: Inquiry, statements: list[TopicStatement]) -> list[TopicStatement]:
    best = max((s.score for s in statements), default=0.0) or 1.0
    ranked = [replace(s, score=s.score / best) for s in statements]
    if inquiry.meaning is None or not ranked:
        return ranked
    near = ranked[:COMPARED]
    likeness = inquiry.meaning.likeness(in_english(inquiry.text), [_plainly(s) for s in near])
    scored = [replace(s, score=0.5 * s.score + like) for s, like in zip(near, likeness, strict=True)]
    return [*sorted(scored, key=lambda s: -s.score), *ranked[COMPARED:]]


def _statement(node: JsonView, fact: Fact) -> TopicStatement:
    return TopicStatement(
        node.text("about"),
        node.text("holder"),
        parse_ref(node.text("workload")),
        node.text("text"),
        moment(node.text("at")),
        float(node.text("score") or 0),
        fact,
        node.number("times") or 1,
        moment(node.text("first")),
    )


def _line(node: JsonView) -> str:
    when = f" at {node.text('at')}" if node.text("at") else ""
    return f"{node.text('holder')}{when}: {node.text('text')}"
