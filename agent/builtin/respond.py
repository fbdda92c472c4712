"""From a question to a reply: an alert, code, an exact question, then aspect and subject; else one line that says so."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from interlock.agent.builtin.aspect import SURE, Aspect, all_aspects, ranked
from interlock.agent.builtin.aspect_scores import scores
from interlock.agent.builtin.aspects.setting import by_key
from interlock.agent.builtin.clues.second_look import second_look
from interlock.agent.builtin.exact.all_ready import whether_all_are_ready
from interlock.agent.builtin.exact.answer import answered, statements
from interlock.agent.builtin.exact.comparisons import with_number
from interlock.agent.builtin.exact.lexicon import KINDS, PROBES, RESOURCES, joined
from interlock.agent.builtin.exact.normalize_text import plain
from interlock.agent.builtin.exact.plans import Plan, plan
from interlock.agent.builtin.exact.trouble import troubled
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.explained import explained
from interlock.agent.builtin.facts.service_signs import spared
from interlock.agent.builtin.facts.statements import said_of
from interlock.agent.builtin.guesses import true_to_the_guess
from interlock.agent.builtin.lead import led
from interlock.agent.builtin.misreadings import (
    DO_I,
    LIVE,
    STORY,
    TROUBLED,
    WHO,
    WOULD,
    is_misread,
    names_nothing,
    tells_of_a_trouble,
    tells_of_waiting,
)
from interlock.agent.builtin.nearby import near_by
from interlock.agent.builtin.plans import plan_reply
from interlock.agent.builtin.question.code_question import clusterless, code_question
from interlock.agent.builtin.question.hosts import served_at_host
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.names import WORKLOADS, NameMention, parse_ref
from interlock.agent.builtin.question.plan_question import plan_question
from interlock.agent.builtin.question.polarity import COMPLAINS, asks_whether_bad
from interlock.agent.builtin.question.stopwords import ASKED, FUNCTION_WORDS
from interlock.agent.builtin.reply import VERDICT, BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import of_object, situation
from interlock.agent.builtin.situation_model import opened
from interlock.core.patterns import stands_in

_PARTS = re.compile(r"\?+\s+|\s+(?:and|y|und|et|n|&)\s+|\.\s+|;\s+")
EXACT = frozenset(
    {
        *KINDS,
        *RESOURCES,
        *PROBES,
        "restarts",
        "restarted",
        "restart",
        "image",
        "quota",
        "endpoints",
        "rollout",
        "label",
    }
    | {
        "labels",
        "replicas",
        "schedule",
        "cordoned",
        "evicted",
        "pending",
        "oomkilled",
        "crashloopbackoff",
        "ran",
        "old",
        "age",
    }
)
"""Words that exact questions speak of."""
CERTAIN = 6
"""The weight of words from which on no other reading is compared."""
NAMED = 0.8
"""The score of a mention by more than a part of a name."""
_IN_CODE = re.compile(
    r"\bin (?:the |our )?(?:repo|repository|git|terraform|helm chart|source code)\b", re.IGNORECASE
)
_ASKS = re.compile(r"\W*(?:and |so )?(?:did|do|does|is|are|was|were|has|have|can|will)\b", re.IGNORECASE)
_OUR_SIDE = re.compile(r" (?:here|with us|(?:on|at) our (?:side|end))(?=\W*$)", re.IGNORECASE)
_OR_MAY = re.compile(r"\bor (?=(?:can|may|should|shall|could) (?:i|we)\b)", re.IGNORECASE)
"""Before what somebody wants to do: `does the load test still run, or can I scale it down`."""
_CHOICE = re.compile(r"\bor\b|\b(?:which|what)(?:'?s| is) (?:safer|better|faster)\b", re.IGNORECASE)
"""Who weighs two actions asks for neither of them yet."""
_LOG_FIRST = re.compile(
    r"\W*(?:(?:the|last|latest|newest|error|pod|show|get|tail) )*(?:logs?|lines|output) (?:of|for|from)\b",
    re.IGNORECASE,
)
"""`logs of the failing pod` asks for them, and complains of nothing."""
_TOGETHER = re.compile(r"\b(?:same|related|connected|both|together)\b", re.IGNORECASE)
"""Two things that are compared are one question."""
_WAS_IT = re.compile(r"^(?:and )?what (?:was|is) (?:it|that)(?: before)?\W*$", re.IGNORECASE)
_LIST = re.compile(r"\b(?:show me the|list (?:the|all|them)|which ones)\b")
_TOLD = re.compile(
    r"(?:(?:we|i|they|just|only|have|had|ve) ){0,3}(?:deployed|released|shipped|upgraded|updated|restarted|merged|changed|rolled out|saw|see|seeing|noticed)\b"
)
"""What somebody did or saw before the question."""
_WHAT_IS_UP = re.compile(r"(?:what(?:'?s| is) (?:going on|wrong|happening|up)|any ideas?)\W*", re.IGNORECASE)
"""After a story it asks about that story, and is no question of its own."""
_LOST = "I do not know exactly"
UNKNOWN = (
    "I do not know: nothing here is called that or speaks of it. Which workload or namespace do you mean?"
)
_OWN_WORDS = frozenset({"safe", "act", "who", "gpus", "same"})
"""Aspects that no list answers, however like an exact question they are worded."""
_LISTED = 3
"""From this weight on a text without a question may ask for a list: `deployments without a cpu request`."""
_BARELY = 2
"""Below this weight an aspect is as good as none: of a thing that is named its state is told."""
_LAST_QUESTION = re.compile(r"[^.!?,;]+\?\W*$")
_OF_EVERYTHING = re.compile(
    r"[,.;:!] *((?:so )?(?:what(?:'?s| is| all is)?|(?:is )?(?:any|some)thing|any ?thing) (?:else )?(?:\w+ )?(?:broken|on fire|down|wrong|failing|burning|red)|(?:is )?(?:everything|all) (?:still )?(?:ok|okay|fine|good|alright|well|green)(?: (?:here|with us|(?:on|at) our (?:side|end)))?"
    r"(?: (?:right now|now|rn|atm|today|tonight|this morning|at the moment|currently))?\W*)$",
    re.IGNORECASE,
)
"""A question about everything behind some words of introduction: `just took over on-call, what's broken?`"""
_TO_DO = re.compile(
    r"\bwhat do i (?:need|have) to (?:take care of|look (?:at|after|into)|know|worry about|watch)\b.*|\bany ?thing (?:i|we) (?:should|need to|have to|must) (?:look (?:at|into)|know|worry about|take care of|watch)\b.*",
    re.IGNORECASE,
)
_ASIDE = re.compile(
    r"[,.;:]?\s*\b(?:the )?short version\b(?: (?:please|pls|plz))?|\btl;?dr\b|[,.;:]\s*(?:in short|briefly|in a nutshell|in one (?:line|sentence))\b",
    re.IGNORECASE,
)
"""What asks for a short answer, which every one is."""
_ASKS_WITHIN = re.compile(
    r"\b(?:do|does|did|should|shall|can|could|would|will|is|are|must) (?:i|we|it|you|they|that|this|there)\b",
    re.IGNORECASE,
)
_ASKS_IF = re.compile(r"(?:and |so |but )?(?:do|does|can|are|is) \w+")
_IS_WELL = re.compile(r"^(\S+(?: \(\S+\))?) is well: (?=\d+ of \d+)")
_NUMBERED = re.compile(r"(?<=[a-z]{4})-\d{1,2}$")
_OF_STATE = re.compile(
    r"\b(?:down|broken|fail\w*|ok|okay|fine|well|work\w*|up|healthy|crash\w*|dead|affected|safe|wrong|problems?|issues?|troubles?|stuck|missing|lost|losing|lose|out|run|ran|live|releas\w*|still|sen[dt]\w*|ready|same|related|worry|bad|normal|hurt|matter|again|by hand|on purpose)\b",
    re.IGNORECASE,
)
_BESIDE = frozenset({"changed", "before", "events", "amount", "version", "code", "runbook", "usage"})
"""Aspects whose words often stand in a story about a trouble: `event loop lag`, `the image has not changed`."""
_GUESS = 4
"""Up to this weight an exact form is a guess."""
_WRITTEN = frozenset({"runbook", "code"})
"""What people wrote down, whichever objects it is about."""
_WHO_USES = r"(?:what|who)(?:'?s| is)? (?:us(?:es|ing)|eat\w+) (?:up )?(?:all|so much)"
_CONTENTS = r"what(?:'?s| is) in|contents? of"
_OF_ONE = frozenset({"where", "count", "version"})
"""Aspects of one object: without one, a list is asked for."""
_FIRST = ("outside", "act")
"""Aspects that are told by words alone, before anything is read."""


def respond(inquiry: Inquiry) -> BuiltinReply:
    """The reply to a question."""
    if _ASIDE.search(inquiry.text):
        inquiry = replace(inquiry, text=_ASIDE.sub("", inquiry.text))
    if inquiry.alert is not None:
        return explained(inquiry)
    aspect = _without_reading(inquiry.text)
    if aspect:
        return aspect.reply(inquiry)
    planned = plan_question(inquiry.text, inquiry.workspaces)
    if planned:
        return plan_reply(inquiry, planned)
    code = code_question(inquiry.text)
    if _IN_CODE.search(inquiry.text):
        return all_aspects()["code"].reply(inquiry)
    if code and not (code.live and not clusterless([c.error for c in inquiry.calls.failed()])):
        return all_aspects()["code"].reply(inquiry)
    if reply := whether_all_are_ready(inquiry):
        return reply
    exact = with_number(inquiry.text) or plan(inquiry.text)
    if exact and code and clusterless([inquiry.calls.make(exact.use).error]):
        return all_aspects()["code"].reply(inquiry)
    return (exact and _by_its_fields(inquiry, exact)) or _in_free_words(inquiry)


def _in_free_words(inquiry: Inquiry) -> BuiltinReply:
    """The reply by subject and aspect, corrected by the clues."""
    asked = _without_its_story(inquiry)
    if not asked.surely_named and (served := served_at_host(asked)):
        asked = replace(asked, meant=served)
    return true_to_the_guess(asked, _modest(inquiry, second_look(asked, _by_aspect(asked))))


def _modest(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply:
    """Whoever complains knows that something is wrong: that all pods are ready does not say that it is not."""
    complains = COMPLAINS.search(inquiry.text) is not None and not _ASKS.match(inquiry.text)
    if not (complains or inquiry.only_tells):
        return reply
    said = (replace(s, text=_IS_WELL.sub(r"No check finds a fault in \1: ", s.text)) for s in reply.brief)
    return replace(reply, brief=tuple(said))


def _by_its_fields(inquiry: Inquiry, exact: Plan) -> BuiltinReply | None:
    """The reply of an exact question; None where it is none, or has no answer."""
    reply = None if is_misread(inquiry, exact) else answered(inquiry.calls, exact)
    if reply is None or reply.about or not exact.name:
        return reply
    held = inquiry.calls.make(exact.use).evidence
    named = parse_ref(held.subject) if held else None
    return replace(reply, about=(str(named),) if named else ())


def _without_reading(text: str) -> Aspect | None:
    """A greeting, a joke or a wish: told by the words as they are typed."""
    plain_text = " ".join(text.lower().split())
    aspects = [each for each in ranked(plain_text) if each[1].allowed(plain_text)]
    story = len(text.split()) >= STORY and COMPLAINS.search(text)
    is_sure = aspects and aspects[0][1].name in _FIRST and aspects[0][0] >= 5 and not _CHOICE.search(text)
    is_sure = is_sure and not story  # a customer's song that fails is no wish for one
    return aspects[0][1] if is_sure else None


def _without_its_story(inquiry: Inquiry) -> Inquiry:
    """A question about everything, without the words that introduce it."""
    vague = not any(m.sure and not _is_place(inquiry, m) for m in inquiry.mentions)
    general = _OF_EVERYTHING.search(inquiry.text) if vague else None
    if not inquiry.mentions and not inquiry.follows and _TO_DO.search(inquiry.text):
        inquiry = replace(inquiry, text="what is broken?")
    before = inquiry.text[: general.start()] if general else ""
    if general and not COMPLAINS.search(before) and not _ASKS.match(before):
        inquiry = replace(inquiry, text=_OUR_SIDE.sub("", general[1]))
    return inquiry


def _by_aspect(inquiry: Inquiry) -> BuiltinReply:
    unknown = inquiry.names.unknown(inquiry.text, inquiry.mentions)
    # Of an id such as RF-0417 the number tells it apart.
    told_by = re.findall(r"\d{3,}", unknown[0])[:1] or unknown[:1] if unknown else []
    # Of lines that differ in a number alone one is shown: `hemalyzer-1` speaks for `hemalyzer-2`.
    spoken = [s for s in said_of(inquiry, told_by) if _NUMBERED.sub("", unknown[0]) in s.text.lower()]
    named = any(mention.score >= NAMED for mention in inquiry.mentions)
    if unknown and not spoken and not named and not _complains(inquiry):
        return _offered(inquiry, unknown[0]) if _could_be_exact(inquiry) else _absent(inquiry, unknown[0])
    may = _OR_MAY.search(inquiry.text)
    if may and any(m.sure and m.start > may.start() for m in inquiry.mentions):
        return _chosen(replace(inquiry, text=inquiry.text[may.end() :]))
    corrected = _corrected(inquiry)
    if corrected:
        return _chosen(inquiry).leading(corrected)
    parts = _two_questions(inquiry)
    if parts:
        replies = [_chosen(part) for part in parts]
        return _joined(
            [
                r
                for r in replies
                if not r.brief[0].text.startswith((_LOST, "I do not know: too", "I found no such"))
            ]
            or replies[:1]
        )
    return _chosen(inquiry)


def _is_place(inquiry: Inquiry, mention: NameMention) -> bool:
    """Whether a namespace only shares its name with a word of the story: `the phones at the office ring`."""
    before = inquiry.text[: mention.start].lower()
    return mention.objects[0].kind == "Namespace" and not re.search(
        r"\b(?:in|ns|namespace)(?: the| our)? $", before
    )


def _without_a_wrong_yes(inquiry: Inquiry, reply: BuiltinReply) -> BuiltinReply:
    """After a story the question may be about a guess: `do we need a bigger cluster?` is answered by no state."""
    last = _LAST_QUESTION.search(inquiry.text)
    story = len(inquiry.text.split()) >= STORY and last is not None
    if (
        not reply.brief
        or not (story or _is_unclear(inquiry))
        or _OF_STATE.search(last[0] if last else inquiry.text)
    ):
        return reply
    first, *rest = reply.brief
    return replace(reply, brief=(replace(first, text=VERDICT.sub("", first.text)), *rest))


def _is_unclear(inquiry: Inquiry) -> bool:
    """Whether neither an aspect nor a good or bad word tells what a yes would mean."""
    aspects = scores(inquiry).ranked
    return (not aspects or aspects[0][0] < SURE) and asks_whether_bad(inquiry.plain) is None


def _chosen(inquiry: Inquiry) -> BuiltinReply:
    reply = _without_a_wrong_yes(inquiry, led(inquiry, _by_words(inquiry)))
    if _ASKS_IF.match(inquiry.plain) and asks_whether_bad(inquiry.plain) is not True and not inquiry.follows:
        troubles = [t for t in situation(inquiry).troubles[:1] if t.ready and str(t.subject) in reply.about]
        works = spared(inquiry, troubles[0]) if troubles else None
        rest = (replace(s, text=opened(VERDICT.sub("", s.text))) for s in reply.brief)
        reply = replace(reply, brief=(works, *rest)) if works else reply
    return reply if reply.about else replace(reply, about=tuple(map(str, inquiry.subjects[:2])))


def _by_words(inquiry: Inquiry) -> BuiltinReply:
    """The reply of the exact question that this one is another wording of, else of the aspect that is meant."""
    of_kinds = not inquiry.subjects and _speaks_of_kinds(inquiry)
    read, cued = scores(inquiry), tuple(ranked(inquiry.plain))
    if _complains(inquiry) and not (of_kinds and read.exact >= _LISTED):
        return all_aspects()["cause"].reply(inquiry)
    aspects = read.ranked or cued
    unclear = aspects and aspects[0][0] < SURE and read.exact <= _GUESS and _of_a_trouble(inquiry)
    if unclear or (aspects and aspects[0][1].name in _BESIDE and tells_of_a_trouble(inquiry)):
        return all_aspects()["cause"].reply(inquiry)
    # Certain is only what words and meaning agree on: else an exact question may be meant.
    learned = aspects[0][0] if aspects else 0
    weight = min(learned, cued[0][0] if cued else 0)
    of_one = bool(aspects) and aspects[0][1].name in _OF_ONE
    named = {each[0][1].name for each in (aspects, cued) if each}
    plainly = len(named) == 1 and (
        bool(named & _WRITTEN)
        or ("usage" in named and inquiry.has(_WHO_USES))
        or (named == {"setting"} and inquiry.has(_CONTENTS))
        or (inquiry.workload is not None and _is_plain(inquiry, aspects[0][1].name))
    )
    compared = (
        not plainly
        and (weight < CERTAIN or of_one or read.exact or of_kinds)
        and _could_be_exact(inquiry)
        and not WOULD.search(inquiry.text)
        and not DO_I.search(inquiry.text)
        and not WHO.search(inquiry.text)
        and not (aspects and aspects[0][1].name == "cause" and inquiry.subjects)
        and not LIVE.search(inquiry.text)
    )
    meant = (
        inquiry.meaning.of(inquiry.text, inquiry.names.told_apart)
        if inquiry.meaning and (compared or weight < SURE)
        else None
    )
    exact = plan(meant.asks) if meant and meant.asks and compared else None
    reply = answered(inquiry.calls, exact) if exact and not names_nothing(inquiry, exact) else None
    if reply:
        return reply
    if compared and (learned <= SURE or of_one) and of_kinds:
        return by_key(inquiry) or _of_waiting_pods(inquiry) or _offered(inquiry)
    if learned < SURE and meant and isinstance(meant.target, Aspect) and meant.target.allowed(inquiry.plain):
        return meant.target.reply(inquiry)
    if aspects and aspects[0][0] < _BARELY and any(m.sure for m in inquiry.mentions):
        return all_aspects()["state"].reply(inquiry)
    if aspects:
        return aspects[0][1].reply(inquiry)
    if inquiry.subjects or inquiry.namespace or (inquiry.topic and said_of(inquiry, inquiry.topic)):
        state = situation(inquiry)
        return (near_by(inquiry, state) if state.well else None) or state.reply
    return _not_understood(inquiry)


def _of_waiting_pods(inquiry: Inquiry) -> BuiltinReply | None:
    """Why pods wait, where somebody saw them and asks for no list: `are we full? seeing pending pods`."""
    if not tells_of_waiting(inquiry.text):
        return None
    waiting = next((t for t in diagnose(inquiry).active if t.waits_for_a_node), None)
    return of_object(inquiry, waiting.subject).reply if waiting else None


def _of_a_trouble(inquiry: Inquiry) -> bool:
    """Whether a workload is named and something bad is said of it, however the question is put."""
    sure = any(m.sure and m.objects[0].kind in WORKLOADS for m in inquiry.mentions)
    return sure and not inquiry.whether and COMPLAINS.search(inquiry.text) is not None


def _complains(inquiry: Inquiry) -> bool:
    """Whether a text asks nothing and says what is not as it should be: `the app shows yesterday's prices`."""
    tells = inquiry.only_tells and not inquiry.follows and not _LOG_FIRST.match(inquiry.text)
    tale = len(inquiry.text.split()) >= STORY and not _ASKS_WITHIN.search(inquiry.text)
    return tells and (tale or COMPLAINS.search(inquiry.text) is not None)


def _is_plain(inquiry: Inquiry, name: str) -> bool:
    """Whether the words leave no doubt about the aspect, however like an exact question they are."""
    if name == "usage":
        return inquiry.has(r"memory|mem|cpu|ram|disk|storage")
    return name in _OWN_WORDS or (name == "count" and inquiry.has(r"how often|how many times"))


def _not_understood(inquiry: Inquiry) -> BuiltinReply:
    """What is wrong now: that is what most questions are after. Where no word is known, one line that says so."""
    words = set(re.findall(r"[a-z]+", inquiry.plain))
    if not words & (ASKED | FUNCTION_WORDS):
        return BuiltinReply(brief=(ReplySentence(UNKNOWN),))
    current = situation(replace(inquiry, text="what is wrong?"))
    if not current.troubles:
        return BuiltinReply(brief=(ReplySentence(UNKNOWN),))
    return current.reply.leading(ReplySentence("I do not know that. What is wrong now:"))


def _speaks_of_kinds(inquiry: Inquiry) -> bool:
    """Whether things of a kind are asked for: a diagnosis answers no question for a list."""
    words = re.findall(r"[a-z0-9]+", joined(plain(inquiry.text.lower())))
    return any(KINDS.get(word, "namespaces") != "namespaces" or word == "restarts" for word in words)


def _offered(inquiry: Inquiry, name: str = "") -> BuiltinReply:
    """The exact questions that an unclear one is most like. The only one there is about what it names is answered."""
    near = inquiry.meaning.readings(inquiry.text, inquiry.names.told_apart) if inquiry.meaning else []
    held = stands_in(near[0], name) if near and name else bool(near) and _holds_all(inquiry, near[0])
    exact = plan(near[0]) if len(near) == 1 and held else None
    reply = answered(inquiry.calls, exact) if exact else None
    if reply:
        return reply
    said = f" Do you mean: {' or: '.join(near)}" if near else " Ask for example: which pods are not ready?"
    return BuiltinReply(brief=(ReplySentence(f"I do not know exactly what is asked.{said}"),))


def _holds_all(inquiry: Inquiry, reading: str) -> bool:
    """Whether a reading speaks of everything that the question names. With a number it may mean another thing: `>= 1` is no `top 1`."""
    typed = [inquiry.text[m.start : m.end].lower() for m in inquiry.mentions]
    if not typed and not inquiry.topic:  # `what do we run as StatefulSet here?`
        return reading.endswith(" are there?") and not COMPLAINS.search(inquiry.text)
    return bool(typed) and all(name in reading for name in typed) and not re.search(r"\b\d+\b", inquiry.plain)


def _could_be_exact(inquiry: Inquiry) -> bool:
    """Whether things of a kind or an attribute are spoken of, and no trouble."""
    if TROUBLED.search(inquiry.text):
        return False
    if troubled(in_english(inquiry.text)) and not _LIST.search(inquiry.text.lower()):
        return False
    words = set(re.findall(r"[a-z0-9]+", joined(plain(inquiry.text.lower()))))
    return bool(words & EXACT)


def _absent(inquiry: Inquiry, name: str) -> BuiltinReply:
    """That nothing has this name, and what is near it."""
    found = inquiry.calls.read("kubernetes_facts", name=name)
    facts = statements(found)
    said = tuple(ReplySentence(f"{fact.text[:1].upper()}{fact.text[1:]}.", (fact,)) for fact in facts[:3])
    return BuiltinReply(brief=said or (ReplySentence(UNKNOWN),), sections=(Section("Names", tuple(facts)),))


def _corrected(inquiry: Inquiry) -> ReplySentence | None:
    """That a name as it was typed is none, where another one was taken for it."""
    for mention in inquiry.mentions:
        typed = inquiry.text[mention.start : mention.end]
        plural = typed.lower().rstrip("s") == mention.objects[0].name.rstrip("s")
        if "-" in typed and NAMED <= mention.score < 1 and not plural:
            found = inquiry.calls.read("kubernetes_facts", name=typed.lower())
            near = mention.objects[0]
            return ReplySentence(f"Nothing is named {typed}; I took {near.name}.", tuple(statements(found)))
    return None


def _two_questions(inquiry: Inquiry) -> list[Inquiry]:
    """The two questions of a text that asks two; none where it asks one."""
    parts = [part for part in _PARTS.split(inquiry.text) if len(part.split()) >= 2]
    if inquiry.only_tells or _TOGETHER.search(inquiry.text):
        return []
    if len(parts) != 2 or (_WAS_IT.search(parts[1]) and re.search(r"\bwho\b", parts[0], re.IGNORECASE)):
        return []  # an edit is told with its old value
    if _TOLD.match(parts[0].lower()) or _WHAT_IS_UP.fullmatch(parts[1]) or _says_why(inquiry.text, parts[1]):
        return []
    each = [replace(inquiry, text=part) for part in parts]
    if not all(ranked(one.plain) for one in each):
        return []  # `thanks in advance` asks nothing
    aspects = [scores(one).ranked for one in each]
    if (
        not all(found and found[0][0] >= SURE - 1 for found in aspects)
        or aspects[0][0][1] is aspects[1][0][1]
    ):
        return []
    if each[0].named and not each[1].named and not each[1].namespace:
        each[1] = replace(each[1], text=f"{parts[1]} {each[0].named[0].name}")
    return each


def _says_why(text: str, last: str) -> bool:
    """Whether what follows a question only tells why it is asked: `anything broken? taking over the pager`."""
    asked = "?" in text.removesuffix(last) and not text.rstrip().endswith("?")
    return asked and re.match(r"(?:i['’]?m |we['’]?re |just )?[a-z]+ing\b", last, re.IGNORECASE) is not None


def _joined(replies: Sequence[BuiltinReply]) -> BuiltinReply:
    """The first sentence of each, then the rest."""
    first = sorted(
        (s for reply in replies for s in reply.brief[:1]), key=lambda s: not s.text.startswith(("Yes", "No:"))
    )
    return BuiltinReply(
        brief=tuple(_each_once((*first, *(s for reply in replies for s in reply.brief[1:])))),
        sections=tuple(section for reply in replies for section in reply.sections),
        limits=tuple(limit for reply in replies for limit in reply.limits),
        about=tuple(dict.fromkeys(name for reply in replies for name in reply.about)),
    )


def _each_once(sentences: Iterable[ReplySentence]) -> Iterator[ReplySentence]:
    """Two questions about one thing are told the same of it, once with a yes or no."""
    seen: set[str] = set()
    for sentence in sentences:
        bare = VERDICT.sub("", sentence.text)
        if bare not in seen:
            yield sentence
        seen.add(bare)
