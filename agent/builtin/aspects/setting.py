"""The value of a setting: environment, ConfigMap, limit, port; or all settings of a workload."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.statements import TopicStatement, all_said, quoted, said_of
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import situation
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import listed, shortened
from interlock.tools.kubernetes.relevance import stem, stems

_KEPT = r"how long (?:do|does|are|is) (?:\w+ ){1,3}(?:keep|kept|store\w*|hold|held|retain\w*)"
_OF_TIME, _PART = r"how often|every how many", 4
_UNITS = ("seconds", "minutes", "hours", "days", "interval", "every")
_IN_USE = r"us(?:e|es|ing)|in use|serv(?:e|es|ing)|live|loaded|active|at the moment|current\w*"
_INDIRECT = frozenset({"newest", "latest", "current", "auto", "default", "stable", "production", "champion"})
_LOADED = re.compile(r"\b(?:loaded|loading|using|serving|switched to|active|now on)\b", re.IGNORECASE)
_WHOLE = r"config\w* (?:look|be)|(?:whole|full|entire|all|complete) (?:\w+ )?(?:config\w*|settings)|(?:show|list|see|get|print) (?:\w+ ){0,5}(?:config\w*|settings)"
_SHOWN, _ALMOST, _TWO = 6, 0.8, 2


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The setting that answers best; without a topic the settings that the workload has."""
    item = inquiry.workload
    if not inquiry.topic and (held := _of_config_map(inquiry)):
        return held
    if inquiry.has(_OF_TIME) and (timed := _timed(inquiry, item)):
        return timed
    if (
        item
        and inquiry.topic
        and not any(mention.sure for mention in inquiry.mentions)
        and not inquiry.follows
    ):
        return _anywhere(inquiry)
    if item and inquiry.has(_IN_USE) and (loaded := _loaded(inquiry, item)):
        return loaded
    words = inquiry.topic if item else inquiry.words
    if inquiry.has(_KEPT):
        place = item.namespace if item else ""
        statements = [s for s in said_of(inquiry, ("retention", "keep", "days"), namespace=place) if s.key]
        if statements:
            return BuiltinReply(
                brief=(quoted(statements[0], inquiry.calls.now),),
                about=(str(statements[0].workload or item),),
            )
    place = item.namespace if item else inquiry.namespace
    statements = said_of(inquiry, words, namespace=place, name=item.name if item else "", most=80)
    settings = [s for s in statements if s.about == "setting" and s.key] or _elsewhere(inquiry, item)
    asked = {stem(word.lower()) for word in words_of(in_english(inquiry.text))}
    settings.sort(key=lambda s: not set(stems(s.key)) <= asked)
    if not settings:
        return situation(inquiry).reply
    if not words and item:
        return _all(settings, str(item))
    best = settings[0]
    if whole := _of_the_same(inquiry, best):
        return whole
    more = [
        s
        for s in settings[1:3]
        if s.score >= best.score * _ALMOST and s.key != best.key and inquiry.has("and")
    ]
    about = (str(best.workload),) if best.workload else ()
    facts = tuple(s.fact for s in settings[:_SHOWN])
    return BuiltinReply(
        brief=tuple(quoted(s, inquiry.calls.now) for s in (best, *more)),
        sections=(Section("Settings", facts),),
        about=about,
    )


def _of_config_map(inquiry: Inquiry) -> BuiltinReply | None:
    """What a ConfigMap holds that is named as such."""
    item = inquiry.subject
    if item is None or item.kind != "ConfigMap":
        return None
    said = said_of(inquiry, [item.name], namespace=item.namespace, most=200)
    settings = [s for s in said if s.key and s.holder == str(item)]
    return _all(settings, str(item)) if settings else None


def _timed(inquiry: Inquiry, item: ObjectRef | None) -> BuiltinReply | None:
    """The time that is set for what the question speaks of, also within a longer word: `save` in AUTOSAVE_SECONDS."""
    asked = [stem(word.lower()) for word in inquiry.topic if len(word) >= _PART and word.isalpha()]
    place, name = (item.namespace, item.name) if item else (inquiry.namespace, "")
    said = said_of(inquiry, _UNITS, namespace=place, name=name, most=80)
    times = [s for s in said if s.key and any(unit in s.key.lower() for unit in _UNITS)]
    fitting = {s.key: (sum(word in s.key.lower() for word in asked), s) for s in times}
    best = max(fitting.values(), key=lambda each: each[0], default=None)
    if best is None or not best[0]:
        return None
    about = (str(best[1].workload),) if best[1].workload else ()
    return BuiltinReply(brief=(quoted(best[1], inquiry.calls.now),), about=about)


def _of_the_same(inquiry: Inquiry, best: TopicStatement) -> BuiltinReply | None:
    """Every setting of the workload whose one fits best, where its whole configuration is asked for."""
    if not inquiry.has(_WHOLE) or best.workload is None:
        return None
    every = [s for s in all_said(inquiry, best.workload) if s.about == "setting" and s.key]
    return _all(every, str(best.workload)) if every else None


def _also_asked(
    inquiry: Inquiry, best: TopicStatement, others: Sequence[TopicStatement]
) -> list[TopicStatement]:
    """The setting for the second thing that is asked for: `the default model and the fallback`."""
    if not inquiry.has("and"):
        return []
    asked = {stem(word.lower()) for word in words_of(in_english(inquiry.text))}
    rest = asked - set(stems(best.key))
    return [s for s in others if s.holder == best.holder and rest & set(stems(s.key))][:1]


def _loaded(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply | None:
    """What the workload's log says it runs with, where its settings only say `newest`."""
    said = all_said(inquiry, item)
    if not any(s.key and s.value.lower() in _INDIRECT for s in said):
        return None
    logged = [s for s in said if s.about == "log" and _LOADED.search(s.text)]
    newest = max(logged, key=lambda s: str(s.at), default=None)
    return BuiltinReply(brief=(quoted(newest, inquiry.calls.now),), about=(str(item),)) if newest else None


def _anywhere(inquiry: Inquiry) -> BuiltinReply:
    """The setting that the whole question speaks of, where no workload was named by its whole name."""
    words = words_of(in_english(inquiry.text))
    found = [s for s in said_of(inquiry, words, namespace=inquiry.namespace, most=80) if s.key]
    if not found:
        return situation(inquiry).reply
    if whole := _of_the_same(inquiry, found[0]):
        return whole
    said = (found[0], *_also_asked(inquiry, found[0], found[1:]))
    return BuiltinReply(
        brief=tuple(quoted(s, inquiry.calls.now) for s in said),
        sections=(Section("Settings", tuple(s.fact for s in found[:_SHOWN])),),
        about=(str(found[0].workload),) if found[0].workload else (),
    )


def by_key(inquiry: Inquiry) -> BuiltinReply | None:
    """The setting whose name holds two words of the question; None where there is none."""
    words = words_of(in_english(inquiry.text))
    stems_ = {stem(word.lower()) for word in words}
    for said in said_of(inquiry, words, namespace=inquiry.namespace, most=20):
        if said.key and len(stems_ & set(stems(said.key))) >= _TWO:
            return BuiltinReply(
                brief=(quoted(said, inquiry.calls.now),), about=(str(said.workload),) if said.workload else ()
            )
    return None


def _elsewhere(inquiry: Inquiry, item: ObjectRef | None) -> list[TopicStatement]:
    """The settings of the whole namespace, where the workload itself has none that fits."""
    statements = said_of(inquiry, inquiry.words, namespace=item.namespace, most=80) if item else []
    return [s for s in statements if s.about == "setting" and s.key]


def _all(settings: list[TopicStatement], about: str) -> BuiltinReply:
    """The ConfigMap's settings before the environment's."""
    ordered = sorted(settings, key=lambda s: not s.holder.startswith("ConfigMap"))
    said = listed([f"{s.key}={shortened(s.value, 40)}" for s in ordered[:_SHOWN]], _SHOWN)
    facts = tuple(s.fact for s in ordered)
    return BuiltinReply(
        brief=(ReplySentence(f"{ordered[0].holder} has {said}.", facts[:_SHOWN]),),
        sections=(Section("Settings", facts[:40]),),
        about=(about,),
    )


ASPECT = Aspect(
    name="setting",
    offers="the value of a setting",
    cues=cues(
        r"""
        7 (?:which|what) (?:\w+ )?(?:model|prompt) (?:is|are|do|does)\b.*
        4 config\w*(?! (?:edits?|changes?))|settings?|set to|env(?:ironment)?|variables?|yaml|flag|parameter|feature flag
        6 which (?:model|mode|url|endpoint|region|bucket|topic|database|key|host) (?:does|do|is|are)
        8 how long (?:do|does|are|is) (?:\w+ ){1,3}(?:keep|kept|store\w*|hold|held|retain\w*)
        6 which (?!pods?|nodes?|namespace|versions?|team|image|release|one|services?)\w+ (?:does|do) it (?:run|use|serve|have)
        6 how far ahead|from (?:which|what) \w+|what does it do (?:if|when)
        6 how long (?:can|may|should|until)
        6 after how many|from how many|ab how many
        7 ^(?:what(?:'?s| is) (?:the |our )?)?max(?:imum)? (?!pods|replicas|instances)\w+
        3 values? of|max(?:imum)? \w+|min(?:imum)? \w+|timeout of|what port|which port|threshold|interval
        1 max|(?<!\d )min|value|timeout|limit
        """
    ),
    examples=lines(
        """
        what is the timeout set to
        which environment variables does it have
        print the configmap
        what settings does it run with
        what's the current retry limit in the config
        is the feature flag on
        after how many fails does it give up
        from which order value is shipping free
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^how long (?:till|until|before) (?:an?|the|some\w+) .*\b(?:goes|gets|is (?:sent|deleted|closed|cancell?ed|escalated|removed)|expires|ends|moves)\b"
    ),
)
