"""What is asked: the words, the objects that they name, the topic that names none, and the question before."""

from __future__ import annotations

import difflib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache, cached_property
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.builtin.facts.calls import QuestionCalls
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.names import (
    ROLLED_OUT,
    WORKLOADS,
    NameDirectory,
    NameMention,
    parse_ref,
)
from interlock.agent.builtin.question.people import are_people
from interlock.agent.builtin.question.stopwords import ASKED, FUNCTION_WORDS, KIND_WORDS, NO_SLIPS
from interlock.core.clusters.objects import ObjectRef

if TYPE_CHECKING:
    from interlock.agent.builtin.exact.semantic_match import Meaning

IT = "it"
"""Stands for each name in the text by which the aspect is told."""
_PRONOUN = re.compile(
    r"\b(?:it|its|(?:that|this)(?! (?:morning|afternoon|evening|night|noon|week|month|year|time))|they|them|these|those|there|he|she|same|the (?:pod|service|app|job|thing|workload|deployment)s?|the (?:new|old|other) (?:pod|one|version)s?)\b"
)
_FAILING = re.compile(
    r"\b(?:failing|broken|crash\w*|bad|sick|unhealthy|dead|red|stuck|affected) (?:pod|one|thing|service|container|workload|app|deployment|job)s?\b"
)
_WH = r"(?:since )?(?:when|what(?:'?s)?|where|which|who(?:se|m)?|why|how)"
_ASKS_WHICH = re.compile(
    rf"^(?:(?:and|so|but|ok|also|hey|hi) )*{_WH}\b|[,;.?!] (?:and |so |but )?{_WH}\b|\b(?:of|in|on|at|for|from|since) {_WH}\b"
)
"""A question that no yes or no answers."""
_WORD = re.compile(r"[^\W\d_][\w.-]*[^\W_]|\d+(?:\.\d+)+|\d{3,}")
MOST_TOPIC = 8
_LONG, _SEVERAL = 8, 2
_BEHIND = 0.08
"""How much less like the question what a named workload says may be than what another one does."""
_SENTENCE = 4
_QUESTION = re.compile(
    r"(?:^|[,;.!:] *|\b(?:and|so|but|or|then) )(?:(?:hey|hi|ok|so|and|but|please|pls|then) )*"
    r"(?:is|are|was|were|am|do|does|did|has|have|had|can|could|may|must|should|shall|will|would|whose"
    r"|what\w*|which|who|whos|whom|why|when(?! (?:they|i|we|you)\b)|where|how\w*|since when|any(?:thing|body|one)?|show|list|tell|give|print|paste|quote|dump|count|check|find|get|explain|restart|scale"
    r"|roll|delete|drain|number|last|next|names?"
    r"|(?:(?:i|we) )?need (?:(?:the |a )?list|all the|to know)|i (?:would|want to|wanna) know)\b"
)
_IN = re.compile(r"\b(?:in|ns|namespace|inside)(?: the| our)? $")
_FAILS = re.compile(
    r"n['’]?t\b|\b(?:no|not|never|nobody|nothing|missing|fail\w*|broken|stuck|errors?|down)\b", re.IGNORECASE
)
_BESIDE = re.compile(
    r"\b(?:with|despite|without|while|during|beside) (?:the |our |this |that )?(?:slow|broken|failing|failed|dead|missing|stuck|crash\w*|bad|old|new) $",
    re.IGNORECASE,
)
"""Before the name of what is only told as a circumstance: `do bids get through with the slow board?`"""
_WHILE = re.compile(r"\b(?:it|that|this|they)\b.*\b(?:till|until) (?:the |our |all |these )?$", re.IGNORECASE)
_NUMBER = re.compile(
    r"(?<=[a-z] )(\d{3,})\b(?!\s*(?:%|s\b|ms\b|min|hours?|days?|pods?|times?|errors?))", re.IGNORECASE
)
_CLAUSE = re.compile(r"[.!?;,](?:\s|$)|\b(?:but|while|whereas|though|although)\b", re.IGNORECASE)
_WELL = re.compile(
    r"\b(?:can still|fine|ok|okay|quick|fast|healthy|normal(?:ly)?|as (?:always|usual)|works?|working|without (?:problems?|trouble))\b",
    re.IGNORECASE,
)
_AMISS = re.compile(
    rf"{_FAILS.pattern}|\b(?:slow\w*|forever|wrong|old|late|hangs?|refused|crash\w*|complain\w*|timeouts?)\b",
    re.IGNORECASE,
)
_CHAT = {
    "b4": "before",
    "burns": "uses",
    "burning": "using",
    "hogs": "uses",
    "hogging": "using",
    "tmrw": "tomorrow",
    "tmr": "tomorrow",
    "ppl": "people",
    "thru": "through",
    "nite": "night",
    "rn": "now",
    "atm": "now",
    "plz": "please",
    "pls": "please",
}
_CLEAR = 0.8
"""The score of a mention by more than a part of a name."""
_SETTING_WORDS = [
    "timeout",
    "threshold",
    "interval",
    "retries",
    "retention",
    "concurrency",
    "workers",
    "schedule",
    "replicas",
    "certificate",
    "model",
    "version",
    "restart",
    "responsible",
    "changed",
    "backup",
    "release",
    "rollout",
    "rollback",
    "deploy",
    "deployed",
    "database",
    "crashed",
    "crashing",
    "failing",
    "running",
    "broken",
    "memory",
    "happened",
    "customers",
    "tonight",
    "yesterday",
]
_QUESTION_WORDS = sorted(word for word in {*ASKED, *KIND_WORDS, *_SETTING_WORDS} if len(word) > 3)
_NO_SLIPS = ASKED | FUNCTION_WORDS | NO_SLIPS
_LEAST_LETTERS, _ALIKE, _SLIP = 4, 0.88, 2


@dataclass(frozen=True)
class Earlier:
    """The question before in the same conversation, and the objects that its answer was about."""

    text: str
    about: tuple[ObjectRef, ...]


@dataclass
class Inquiry:
    """One question to the built-in model. `workspaces` are those of Terraform, with the tool that tells of each one's plan."""

    text: str
    calls: QuestionCalls
    names: NameDirectory
    alert: Mapping[str, JsonValue] | None = None
    earlier: Earlier | None = None
    meaning: Meaning | None = None
    tools: frozenset[str] = field(default_factory=frozenset)
    workspaces: Mapping[str, str] = field(default_factory=dict)
    meant: ObjectRef | None = None
    """What the question is about, where that is known better than its words tell."""

    @cached_property
    def mentions(self) -> list[NameMention]:
        """What the question names; what is meant counts as named in full, at its end."""
        end = len(self.text)
        return [NameMention((self.meant,), end, end, 1.0)] if self.meant else self._typed

    @cached_property
    def _typed(self) -> list[NameMention]:
        """What the question names, in its own words or, where these name nothing, in English ones."""
        mentions = [m for m in self.names.mentions(self.text) if not self._is_no_thing(m)]
        english = in_english(self.text) if not any(mention.sure for mention in mentions) else self.text
        translated = self.names.mentions(english) if english != self.text else []
        if sum(mention.score for mention in translated) > sum(mention.score for mention in mentions):
            self.text = english
            return translated
        return mentions

    @cached_property
    def plain(self) -> str:
        """The question in lower-case English with `it` in the place of each name."""
        masked, end = [], 0
        mentions = self._typed
        for mention in mentions:
            masked += [self.text[end : mention.start], " Xqx "]
            end = mention.end
        english = in_english("".join([*masked, self.text[end:]]))
        low = re.sub(r"(?:\bxqx\b[\s/,-]*)+", f"{IT} ", english.lower().replace("’", "'"))
        return " ".join(_spelled(_CHAT.get(word, word)) for word in low.split())

    @cached_property
    def namespace(self) -> str:
        """The namespace that the question names, or ''."""
        named = [m.objects[0].name for m in self.mentions if self._is_scope(m)]
        if len(named) > 1 and self.says_what_fails:
            from interlock.agent.builtin.facts.diagnosis import diagnose

            unwell = (t.subject.namespace for t in diagnose(self).active if t.subject.namespace in named)
            return next(unwell, named[0])
        return named[0] if named else ""

    @cached_property
    def only_tells(self) -> bool:
        """Whether the text asks nothing and says how something is: `the app shows yesterday's prices`."""
        text = self.text.strip().lower()
        return len(text.split()) >= _SENTENCE and "?" not in text and not _QUESTION.search(text)

    def _is_scope(self, mention: NameMention) -> bool:
        """Whether a namespace is meant: `readers` are people, unless it says `in readers`."""
        if not _is_namespace(mention):
            return False
        typed = self.text[mention.start : mention.end].lower()
        plural = typed.rstrip("s") == mention.objects[0].name.rstrip("s") and not mention.sure
        return not plural or _IN.search(self.text[: mention.start].lower()) is not None

    @cached_property
    def named(self) -> tuple[ObjectRef, ...]:
        """The workloads and other objects that the question names, the likeliest of each mention."""
        if self.meant:
            return (self.meant,)
        found = []
        for mention in self.mentions:
            items = [o for o in mention.objects if o.kind != "Namespace"]
            here = [o for o in items if not self.namespace or o.namespace in ("", self.namespace)]
            if not here and not mention.sure and not any(self.namespace in o.name.split("-") for o in items):
                continue  # `permits site` is no archive-site of another namespace
            if self._is_scope(mention) or self._is_said_to_be_well(mention) or self._is_beside(mention):
                continue
            if self.namespace and not mention.sure and not self._is_part(mention):
                continue
            if mention.score < _CLEAR and self._speaks_of_another(items):
                continue
            found += self._meant(mention, here or items)
        return tuple(dict.fromkeys(found))

    def _is_no_thing(self, mention: NameMention) -> bool:
        """Whether people or a time are meant: `drivers say`, `can that wait till the exams are over`."""
        in_time = self.earlier is not None and _WHILE.search(self.text[: mention.start]) is not None
        return in_time or are_people(self.text, mention.start, mention.end)

    def _is_beside(self, mention: NameMention) -> bool:
        """Whether it is a circumstance of a question about something else that is named, too."""
        others = any(other is not mention and not _is_namespace(other) for other in self.mentions)
        return others and _BESIDE.search(self.text[: mention.start]) is not None

    def _is_said_to_be_well(self, mention: NameMention) -> bool:
        """Whether it is only told apart from what fails: `pages take forever, the puzzles are quick as always`."""
        starts = [m.end() for m in _CLAUSE.finditer(self.text) if m.end() <= mention.start]
        ends = [m.start() for m in _CLAUSE.finditer(self.text) if m.start() >= mention.end]
        start, end = max(starts, default=0), min(ends, default=len(self.text))
        clause, rest = self.text[start:end], f"{self.text[:start]} {self.text[end:]}"
        asked = self.text[end : end + 1] == "?" or _QUESTION.match(clause.strip().lower())
        well = _WELL.search(clause) and not _AMISS.search(clause)
        return bool(well and not asked and _AMISS.search(rest))

    def _meant(self, mention: NameMention, items: list[ObjectRef]) -> list[ObjectRef]:
        """Of several objects that share the word the one that speaks of the topic: `exam answers are not saved`."""
        topic = _topic_of(self.words)
        if len(items) < _SEVERAL or mention.score >= _CLEAR or not topic or items[0].kind not in WORKLOADS:
            return items[:1]
        from interlock.agent.builtin.facts.statements import said_of

        spoken = [s.workload for s in said_of(self, topic, namespace=self.namespace, most=20) if s.workload]
        return [next((item for item in spoken if item in items), items[0])]

    def _speaks_of_another(self, items: list[ObjectRef]) -> bool:
        """Whether the whole question is like what another workload says: `closed` is no day-close where a piste is meant."""
        if len(_topic_of(self.words)) < _SEVERAL or not items or items[0].kind not in WORKLOADS:
            return False
        from interlock.agent.builtin.facts.diagnosis import diagnose

        if self._names_a_number_of_another(items):
            return True
        if self.says_what_fails and any(t.subject in items for t in diagnose(self).active):
            return False
        from interlock.agent.builtin.facts.statements import ANSWERS, nearest

        near = [s for s in nearest(self) if s.workload]
        own = next((s.score for s in near if s.workload in items), 0.0)
        return bool(near) and near[0].score >= ANSWERS and own < near[0].score - _BEHIND

    def _names_a_number_of_another(self, items: list[ObjectRef]) -> bool:
        """Whether a thing is told apart by its number, which only another workload speaks of: `farm 771 sends nothing`."""
        from interlock.agent.builtin.facts.statements import said_of

        numbers = _NUMBER.findall(self.text)
        said = said_of(self, numbers[:1]) if numbers else []
        speakers = {s.workload for s in said if re.search(rf"\b{numbers[0]}\b", s.text)} if said else set()
        return bool(speakers) and not speakers & set(items)

    @property
    def says_what_fails(self) -> bool:
        """Whether somebody lacks something: `fans do not get their mails`."""
        return _FAILS.search(self.text) is not None

    def _is_part(self, mention: NameMention) -> bool:
        """Whether the word is a part of the name as it is written: `api` of `shop-api`, not `pay` of `payment-api`."""
        typed = self.text[mention.start : mention.end].lower()
        return all(part in mention.objects[0].name.split("-") for part in re.split(r"[\s-]+", typed))

    @cached_property
    def subjects(self) -> tuple[ObjectRef, ...]:
        """What the question is about: what it names, else what the conversation was about."""
        if self.named or self.namespace:
            return self.named
        if self.earlier and self.earlier.about and (self.follows or not _topic_of(self.words)):
            return self.earlier.about
        return ()

    @property
    def subject(self) -> ObjectRef | None:
        """The first of them."""
        return self.subjects[0] if self.subjects else None

    @property
    def surely_named(self) -> ObjectRef | None:
        """The first subject, where the question has the whole name of something that is no namespace."""
        sure = any(mention.sure and mention.objects[0].kind != "Namespace" for mention in self.mentions)
        return self.subject if sure else None

    @property
    def workload(self) -> ObjectRef | None:
        """The subject that is a workload; of several the one that was named most clearly."""
        scores = {m.objects[0]: m.score + 0.1 * (m.end - m.start > _LONG) for m in self.mentions}
        items = [o for o in self.subjects if o.kind in (*WORKLOADS, "Service")]
        found = max(items, key=lambda o: scores.get(o, 0.0), default=None)
        return self.names.owner(found) if found and found.kind == "Pod" else found

    @property
    def rolled_out(self) -> ObjectRef | None:
        """The first subject with revisions."""
        return next((o for o in self.subjects if o.kind in ROLLED_OUT), None)

    @cached_property
    def follows(self) -> bool:
        """Whether the question only makes sense after the one before."""
        return (
            self.earlier is not None
            and not self.named
            and not self.namespace
            and (
                bool(_PRONOUN.search(self.plain))
                or len(self.plain.split()) <= 4
                or self.plain.startswith(("and ", "so ", "but ", "then ", "ok so ", "y ", "und ", "et "))
            )
        )

    @property
    def whether(self) -> bool:
        """Whether a yes or no may answer it."""
        return _ASKS_WHICH.search(self.plain.lstrip("¿¡ ")) is None

    @property
    def wants_failing(self) -> bool:
        """Whether it speaks of `the failing pod`."""
        return bool(_FAILING.search(self.plain))

    @property
    def topic(self) -> tuple[str, ...]:
        """Words that are neither names nor words that people ask with: what is looked for in settings and logs."""
        own = _topic_of(self.words)
        goes_on = self.earlier is not None and (self.follows or set(self.named) & set(self.earlier.about))
        return own or (_topic_of(words_of(in_english(self.earlier.text))) if goes_on and self.earlier else ())

    @cached_property
    def words(self) -> tuple[str, ...]:
        """Every word that carries a meaning of its own, names apart."""
        spans = [(m.start, m.end) for m in self.mentions if m.sure]
        left = "".join(c if not any(a <= i < b for a, b in spans) else " " for i, c in enumerate(self.text))
        return words_of(in_english(left))

    def has(self, pattern: str) -> bool:
        """Whether the plain question holds this pattern at a word border."""
        return re.search(rf"\b(?:{pattern})\b", self.plain) is not None


@cache
def _spelled(word: str) -> str:
    """A word that people ask with, where a letter is wrong in it: `wich`, `relase`."""
    if len(word) < _LEAST_LETTERS or not word.isalpha() or word in _NO_SLIPS:
        return word
    swapped = (word[:n] + word[n + 1] + word[n] + word[n + 2 :] for n in range(len(word) - 1))
    if right := next((other for other in swapped if other in _QUESTION_WORDS), None):
        return right
    near = next(iter(difflib.get_close_matches(word, _QUESTION_WORDS, n=1, cutoff=_ALIKE)), word)
    same = near.rstrip("s") == word.rstrip("s") or near[0] != word[0]
    return word if same or _letters_apart(word, near) > _SLIP else near


def _letters_apart(one: str, other: str) -> int:
    """How many letters have to change: `confirmation` is no slip of `configuration`."""
    steps = difflib.SequenceMatcher(None, one, other, autojunk=False).get_opcodes()
    return sum(max(b - a, d - c) for tag, a, b, c, d in steps if tag != "equal")


def _is_namespace(mention: NameMention) -> bool:
    """Whether a namespace is meant, by its whole name or with a slip in it."""
    return mention.score >= _CLEAR and mention.objects[0].kind == "Namespace"


def earlier_of(text: str, about: Sequence[str]) -> Earlier | None:
    """The turn before; None when there is none."""
    objects = tuple(o for o in map(parse_ref, about) if o)
    return Earlier(text, objects) if text else None


def words_of(text: str) -> tuple[str, ...]:
    """The words of a text that carry a meaning of their own."""
    words = [_spelled(w.group().strip(".")) for w in _WORD.finditer(text)]
    return tuple(dict.fromkeys(w for w in words if w.lower() not in FUNCTION_WORDS and len(w) > 2))


def _topic_of(words: Sequence[str]) -> tuple[str, ...]:
    return tuple(w for w in words if w.lower() not in ASKED and w.lower() not in KIND_WORDS)[:MOST_TOPIC]
