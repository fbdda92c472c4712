"""What changed, when, by whom, and what it was before."""

from __future__ import annotations

import re
from datetime import datetime, timedelta

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.facts.calls import MONTH_MINUTES, CompletedCall
from interlock.agent.builtin.facts.closed_nodes import note_on_node
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.edits import (
    Edit,
    edit_before,
    edit_elsewhere,
    edit_in,
    edit_right_before,
    edits,
)
from interlock.agent.builtin.facts.made_objects import how_made, located
from interlock.agent.builtin.facts.notes import note, person
from interlock.agent.builtin.facts.rollouts import (
    ShownChange,
    ShownRevision,
    field_name,
    in_words,
    revisions,
    short_values,
)
from interlock.agent.builtin.facts.statements import quoted, said_of
from interlock.agent.builtin.facts.suspects import last_change
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.names import ROLLED_OUT, parse_ref
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import troubles_of
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import capital, moment, shortened, when
from interlock.tools.diagnose.report.trouble import place
from interlock.tools.kubernetes.relevance import stem, stems

RECENT = "recent_changes"
_FIELDS = r"memory|mem|ram|cpu|limits?|requests?|image|version|replicas|env\w*|settings?|config\w*|ports?|probes?|args?|command|tag"
_BEFORE = r"before|previous(?:ly)?|prior|used to be|old (?:one|value|version)|earlier"
_CONFIG = r"config\w*|settings?|env\w*|variables?|limits?|rate|values?|flags?|addr\w*|adr\w*|urls?|hosts?"
_WHO = r"who|whom|by whom|which person|somebody|anybody"
_CREATED = re.compile(
    r" (NetworkPolicy|Ingress|ResourceQuota|PodDisruptionBudget) ([\w.-]+)/([\w.-]+) created$"
)
"""What only people make, and what changes how others get along."""
_BY_PEOPLE = re.compile(
    rf" rolled out | edited by (?!kube-|k3s|cert-manager)| went back to | scaled to \d+ by |{_CREATED.pattern}"
)
_RELEASED = re.compile(
    r"\w+ (?P<space>[\w.-]+)/(?P<name>[\w.-]+) rolled out [^:]*: .*?image: \S+:(?P<old>[\w.-]+) -> \S+:(?P<new>[\w.-]+)"
)
_DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
_DAY = re.compile(rf"\b((?:{'|'.join(_DAYS)})(?:day|sday|nesday|rsday|urday)?)\b")
_SINCE_HOUR = re.compile(
    r"\b(?:since|after) (?:about |around )?(?P<hour>[01]?\d|2[0-3])(?::(?P<minute>[0-5]\d))? ?(?P<half>am|pm)?"
    r"(?: o'?clock)?(?: ?(?:utc|z))?(?: today| this morning)?\W*$"
)
_SCALED = re.compile(r"\w+ (?P<space>[\w.-]+)/(?P<name>[\w.-]+) scaled to (?P<to>\d+) by")
_REVISED = re.compile(r"\w+ (?P<space>[\w.-]+)/(?P<name>[\w.-]+) rolled out [^:]*: (?P<what>.+)")
_WORKLOAD = re.compile(r" (Deployment|StatefulSet|DaemonSet) ([\w.-]+)/([\w.-]+) ")
_RULES = r"(?:network ?)?polic(?:y|ies)|netpol|quota"
_NAMED_CAUSE = re.compile(r"\b(NetworkPolicy|quota) ([\w.-]*\w)")
_WENT_OUT = r"what (?:\w+ )?(?:(?:went|gone|got|was|were|been) (?:out|released|deployed|shipped|rolled out)|did (?:we|they|you) (?:release|deploy|ship))"
_MADE_BY_PEOPLE = ("HorizontalPodAutoscaler", "Service", "Ingress")
_OF_A_TIME = r"what (?:\w+ ){0,3}changed? (?:\w+ ){0,4}(?:since|today|yesterday|lately|recently|this|in the last|after|before)"
_SOON_AFTER = timedelta(hours=1)
MINUTES = 24 * 60
_OF_RIGHTS = ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding")
_NAMED_BY = 2
_SHOWN = 5
"""Changes that a list of them names."""


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The newest change of the subject, or of everything within the time that is asked about."""
    if not inquiry.named and (inquiry.has(_WENT_OUT) or (inquiry.has(_OF_A_TIME) and not inquiry.follows)):
        return _of_all(inquiry)
    first = inquiry.subject
    item = (
        first
        if first and first.kind not in (*ROLLED_OUT, "Service", "Pod", "Job", "Node")
        else inquiry.rolled_out
    )
    if item is None:
        active = (
            [t.subject for t in troubles_of(inquiry) if t.subject.kind in ROLLED_OUT]
            if inquiry.subjects
            else []
        )
        item = active[0] if active else None
    if inquiry.has(_WHO) and (edited := of_named_key(inquiry)):
        return edited
    sure = any(mention.sure for mention in inquiry.mentions)
    if item and not sure and inquiry.has(_CONFIG) and (held := of_setting(inquiry, only_edited=True)):
        return held
    if item and not inquiry.named and (named := of_named_object(inquiry, item)):
        return named
    if item and not inquiry.named and inquiry.has(_WHO) and (closed := note_on_node(inquiry)):
        return BuiltinReply(brief=(closed,), about=(str(item),))
    if item and not inquiry.named and (culprit := _culprit(inquiry, item)):
        return _of_one(inquiry, culprit)
    if item and not inquiry.named and (edit := _felt_in(inquiry, item)):
        return BuiltinReply(
            brief=_said(inquiry, edit),
            sections=(Section("What changed", (edit.fact,)),),
            about=(str(edit.held.named), str(item)),
        )
    if item:
        return _of_one(inquiry, item)
    return (None if inquiry.has("anything|everything") else of_setting(inquiry)) or _of_all(inquiry)


def _said(inquiry: Inquiry, edit: Edit) -> tuple[ReplySentence, ...]:
    """The edit, and that nobody is recorded where a person is asked for."""
    return edit.by_whom(inquiry.calls.now) if inquiry.has(_WHO) else edit.sentences(inquiry.calls.now)


def of_named_object(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply | None:
    """When the object that the trouble names as its cause was made or edited, and by whom: a policy, a quota."""
    every = diagnose(inquiry).active if inquiry.has(_RULES) else troubles_of(inquiry)
    troubles = [t for t in every if t.subject == item or not t.change]
    for trouble in troubles:
        match = _NAMED_CAUSE.search(trouble.what)
        named = located(inquiry, match[1], match[2]) if match else None
        if named is None and trouble.subject.kind in _MADE_BY_PEOPLE:
            named = trouble.subject
        if named is None:
            continue
        edit = next(iter(edits(inquiry, named)), None)
        said = edit.by_whom(inquiry.calls.now) if edit else how_made(inquiry, named)
        return BuiltinReply(brief=said, about=(str(named), str(item)))
    return None


def _culprit(inquiry: Inquiry, item: ObjectRef) -> ObjectRef | None:
    """The other workload whose change brought about what was spoken of before, or whose new value the error names."""
    troubles = troubles_of(inquiry)
    changed = next((t.subject for t in troubles if t.subject != item and t.change), None)
    names = {t.culprit for t in troubles if t.subject == item and t.culprit}
    return changed or next(
        (o for o in inquiry.names.objects if o.name in names and o.kind in ROLLED_OUT), None
    )


def _felt_in(inquiry: Inquiry, item: ObjectRef) -> Edit | None:
    """The edit elsewhere that the trouble spoken of before began with, where the workload itself did not just change."""
    own = last_change(inquiry, item)
    troubles = [t for t in troubles_of(inquiry) if t.subject == item and not t.change]
    for trouble in troubles:  # the error itself may name what was edited
        edit = edit_before(inquiry, item, trouble.since)
        if edit and any(key in trouble.what for key in edit.keys):
            return edit
    start = next((t.since for t in troubles if t.since), inquiry.calls.now)
    if own and own.at <= start and start - own.at < _SOON_AFTER:
        return None
    found = (
        edit_elsewhere(inquiry, t.changed_then, t.since) or edit_right_before(inquiry, t.since)
        for t in troubles
    )
    return next(filter(None, found), None)


def of_named_key(inquiry: Inquiry) -> BuiltinReply | None:
    """The edit whose key and place the question names: `who changed the claims db password`."""
    asked = {stem(part) for word in words_of(inquiry.text) for part in re.split(r"[-.]", word.lower())}
    changes = inquiry.calls.read(RECENT, minutes=MONTH_MINUTES, what=["edit"])
    every = (edit_in(inquiry, changes, line) for line in changes.lines)
    telling = [
        (len(asked & {*stems(" ".join(edit.keys)), *stems(edit.held.named.name)}), -place, edit)
        for place, edit in enumerate(filter(None, every))
        if asked & set(stems(" ".join(edit.keys)))
        or (edit.held.named.kind in _OF_RIGHTS and inquiry.has(r"rights?|permissions?|access|roles?"))
    ]
    best = max(telling, key=lambda each: each[:2], default=None)
    if best is None or best[0] < _NAMED_BY:
        return None
    edit = best[2]
    section = Section("What changed", (edit.fact,))
    return BuiltinReply(
        brief=edit.by_whom(inquiry.calls.now), sections=(section,), about=(str(edit.held.named),)
    )


def of_setting(inquiry: Inquiry, *, only_edited: bool = False) -> BuiltinReply | None:
    """Who changed a setting that is named by its topic: the edit of the ConfigMap that holds it."""
    if not inquiry.topic:
        return None
    found = [s for s in said_of(inquiry, inquiry.topic, namespace=inquiry.namespace) if s.key]
    held = [(s, ref) for s in found[:5] if (ref := parse_ref(s.holder)) and ref.kind == "ConfigMap"]
    if not held and found and found[0].workload and not only_edited:
        return _of_one(inquiry, found[0].workload).leading(quoted(found[0], inquiry.calls.now))
    if not held:
        return None
    pairs = ((s, ref, edit) for s, ref in held for edit in edits(inquiry, ref) if s.key in edit.keys)
    best, holder, edit = next(pairs, (*held[0], None))
    said = quoted(best, inquiry.calls.now)
    if edit is None and only_edited:
        return None
    if edit is None:
        return BuiltinReply(
            brief=(said, ReplySentence("Its last change is not recorded.")), about=(str(holder),)
        )
    brief = (*_said(inquiry, edit), said)
    return BuiltinReply(brief=brief, sections=(Section("What changed", (edit.fact,)),), about=(str(holder),))


def _of_one(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply:
    history = revisions(inquiry, item) if item.kind in ROLLED_OUT else []
    changes = [r for r in history if r.changes]
    asked = _fields(inquiry)
    telling = [r for r in changes if any(_speaks(c, asked) for c in r.changes)] if asked else changes
    newest = (telling or changes)[-1:] or history[-1:]
    spoken_of = any(_keys_in(edit, asked) for edit in edits(inquiry, item))
    edited = (
        _edited(inquiry, item, changes)
        if spoken_of or not (asked and telling) or inquiry.has(_CONFIG)
        else None
    )
    if edited:
        return edited
    if not newest and (held := of_setting(inquiry)):
        return held
    if not newest:
        return BuiltinReply(
            brief=(ReplySentence(f"No rollout of {item.name} can be seen."),), about=(str(item),)
        )
    latest = newest[0]
    said = _what(inquiry, item, latest, asked if telling else ())
    facts = tuple(fact for revision in reversed(history) for fact in revision.facts)
    return BuiltinReply(
        brief=tuple(said), sections=(Section("What changed", facts[:24]),), about=(str(item),)
    )


def _keys_in(edit: Edit, asked: tuple[str, ...]) -> bool:
    """Whether the question speaks of a key that was edited."""
    return bool({stem(word) for word in asked} & {part for key in edit.keys for part in stems(key)})


def _edited(inquiry: Inquiry, item: ObjectRef, changes: list[ShownRevision]) -> BuiltinReply | None:
    """The newest edit of its settings, where that is younger than its newest revision."""
    rolled = changes[-1].at if changes and not inquiry.has(_CONFIG) else None
    every, asked = edits(inquiry, item), _fields(inquiry)
    found = [edit for edit in every if rolled is None or edit.at > rolled]
    edit = next((edit for edit in every if _keys_in(edit, asked)), None) or next(iter(found), None)
    if edit is None:
        return None
    facts = (edit.fact, *(fact for revision in reversed(changes) for fact in revision.facts))
    section = Section("What changed", facts[:24])
    return BuiltinReply(brief=_said(inquiry, edit), sections=(section,), about=(str(item),))


def _what(
    inquiry: Inquiry, item: ObjectRef, revision: ShownRevision, asked: tuple[str, ...]
) -> list[ReplySentence]:
    now = inquiry.calls.now
    changes = [c for c in revision.changes if _speaks(c, asked)] if asked else list(revision.changes)
    changes.sort(key=lambda change: "(not set)" in (change.old, change.new))
    at = f" at {when(revision.at, now)}" if revision.at else ""
    if not changes:
        said = f"{item.name} was last rolled out{at}, as revision {revision.number}."
        return [ReplySentence(said, revision.facts), *who_rolled_out(inquiry, item, revision)]
    facts = revision.facts
    fields = [change for change in changes if change.path != "change-cause"]
    if inquiry.has(_BEFORE) and not inquiry.has(_WHO) and fields:
        old, new = short_values(fields[0])
        return [
            ReplySentence(
                f"{capital(field_name(fields[0].path))} was {old} until revision {revision.number}{at}; now it is {new}.",
                facts,
            )
        ]
    first = ReplySentence(
        f"Revision {revision.number} of {place(item)} {in_words(fields or changes)}{at}.", facts
    )
    return [first, *who_rolled_out(inquiry, item, revision)]


def who_rolled_out(inquiry: Inquiry, item: ObjectRef, revision: ShownRevision) -> list[ReplySentence]:
    """Who did it, as far as the cluster knows."""
    said = person(WorkloadFacts(inquiry, item), inquiry.words)
    if said:
        return [said]
    if revision.cause and not (inquiry.has(_WHO) and note(WorkloadFacts(inquiry, item))):
        return [ReplySentence(f"Its change cause says “{shortened(revision.cause, 120)}”.", revision.facts)]
    if not inquiry.has(_WHO):
        return []
    if wrote := note(WorkloadFacts(inquiry, item)):
        return [wrote]
    by = WorkloadFacts(inquiry, item).told("managed-by")
    if by and next(iter(by.values())).lower() not in ("helm", "kustomize"):
        key, value = next(iter(by.items()))
        fact = WorkloadFacts(inquiry, item).call.fact(f"{item}: metadata.labels.{key}: {value}")
        return [ReplySentence(f"{value} deploys it ({key}); the person behind it is not recorded.", (fact,))]
    return [ReplySentence("The cluster does not record who did it.")]


def _of_all(inquiry: Inquiry) -> BuiltinReply:
    """Everything that changed within the window, rollouts first."""
    minutes = window(inquiry.plain, inquiry.calls.now) or MINUTES
    found = inquiry.calls.read(RECENT, minutes=minutes, namespace=inquiry.namespace)
    lines_ = _of_day(inquiry, found.lines[1:])
    rolled = [line for line in lines_ if _BY_PEOPLE.search(line) and "restartedAt" not in line]
    chosen = rolled or lines_
    if not chosen:
        span = f"{minutes // 60} hours" if minutes >= 120 else f"{minutes} minutes"
        return BuiltinReply(
            brief=(
                ReplySentence(
                    f"Nothing changed in the last {span}.",
                    (found.fact(found.lines[0]),),
                    (minutes // 60, minutes),
                )
                if found.lines
                else ReplySentence("What changed cannot be read."),
            )
        )
    one = _only_workload(chosen) if inquiry.namespace or inquiry.has(_WHO) else None
    if one:
        return _of_one(inquiry, one)
    each = [of_line(inquiry, found, line) for line in chosen[:_SHOWN]]
    said = [*each[0]] if len(each) == 1 else [_shortly(s[0]) for s in each if s]
    facts = tuple(found.fact(line) for line in lines_[:24])
    return BuiltinReply(brief=tuple(said), sections=(Section("What changed", facts),))


def _shortly(sentence: ReplySentence) -> ReplySentence:
    """Of one change among several the time alone, not how long ago it is."""
    return sentence.without_ago("minutes?|hours?|days?")


def _of_day(inquiry: Inquiry, lines_: list[str]) -> list[str]:
    """Of what is told for `yesterday` only that day's."""
    if not inquiry.has("yesterday") or inquiry.has("since"):
        return lines_
    day = (inquiry.calls.now - timedelta(days=1)).date()
    return [line for line in lines_ if (at := moment(line.partition(" ")[0])) and at.date() == day]


def of_line(inquiry: Inquiry, result: CompletedCall, line: str) -> tuple[ReplySentence, ...]:
    """A change in a sentence; of an edit with what was written on the object."""
    edit = edit_in(inquiry, result, line)
    if creation := _CREATED.search(line):
        return how_made(inquiry, ObjectRef(*creation.groups()))
    now = inquiry.calls.now
    return edit.sentences(now) if edit else (ReplySentence(_plain(line, now), (result.fact(line),)),)


def _only_workload(lines_: list[str]) -> ObjectRef | None:
    """The one workload that all changes are about."""
    named = {match.group(1, 2, 3) for line in lines_ if (match := _WORKLOAD.search(line))}
    return ObjectRef(*next(iter(named))) if len(named) == 1 else None


def _plain(line: str, now: datetime) -> str:
    at, _, rest = line.partition(" ")
    moment_ = moment(at)
    if (released := _RELEASED.match(rest)) and moment_:
        said = f"{released['name']} ({released['space']}) went from {released['old']} to {released['new']}"
        return f"{said} at {when(moment_, now)}."
    if (scaled := _SCALED.match(rest)) and moment_:
        return f"{scaled['name']} ({scaled['space']}) was scaled to {scaled['to']} at {when(moment_, now)}."
    if (revised := _REVISED.match(rest)) and moment_:
        if "restartedAt" in revised["what"]:
            return f"{revised['name']} ({revised['space']}) was restarted at {when(moment_, now)}."
        what = re.sub(r"\S*env\[([^\]]+)\]\.value: ", r"\1 ", revised["what"]).replace(" -> ", " to ")
        said = f"{revised['name']} ({revised['space']}) was rolled out at {when(moment_, now)}"
        return f"{said}: {shortened(what, 90)}."
    said = re.sub(r"spec\.containers\[[^\]]*\]\.(?:resources\.)?", "", rest).replace(" -> ", " to ")
    head = f"{when(moment_, now)}: " if moment_ else ""
    return f"{head}{shortened(said, 170)}."


def _fields(inquiry: Inquiry) -> tuple[str, ...]:
    """The fields of a workload that the question, or the one that it follows, speaks of."""
    own = re.findall(rf"\b(?:{_FIELDS})\b", inquiry.plain)
    before = (
        re.findall(rf"\b(?:{_FIELDS})\b", inquiry.earlier.text.lower())
        if inquiry.follows and inquiry.earlier
        else []
    )
    plain = {
        "mem": "memory",
        "ram": "memory",
        "version": "image",
        "tag": "image",
        "setting": "env",
        "settings": "env",
    }
    topic = [word.lower() for word in inquiry.topic]
    return tuple(dict.fromkeys(plain.get(word, word.rstrip("s")) for word in [*(own or before), *topic]))


def _speaks(change: ShownChange, asked: tuple[str, ...]) -> bool:
    said = set(stems(f"{change.path} {change.old} {change.new}"))
    return any(stem(word) in said for word in asked)


def window(plain: str, now: datetime | None = None) -> int | None:
    """The minutes that a question speaks of: `in the last hour`, `today`, `since yesterday`."""
    match = re.search(
        r"(\d+|an?|one|last|past|couple of)\s*(m|min|mins|minutes?|h|hrs?|hours?|d|days?|weeks?)\b", plain
    )
    if match:
        count = int(match[1]) if match[1].isdigit() else 2 if match[1].startswith("couple") else 1
        unit = match[2][0]
        return count * {"m": 1, "h": 60, "d": 1440, "w": 10_080}[unit]
    if now and (hour := _SINCE_HOUR.search(plain)):
        afternoon = 12 if hour["half"] == "pm" else 0
        hours = int(hour["hour"]) % 12 + afternoon if hour["half"] else int(hour["hour"])
        return (now.hour * 60 + now.minute - hours * 60 - int(hour["minute"] or 0)) % 1440 + 1
    if day := _DAY.search(plain):
        days = (now.weekday() - _DAYS.index(day[1][:3])) % 7 if now else 7
        return max(days, 1) * 1440 + 1440
    words = {
        "tonight": 720,
        "today": 1440,
        "last night": 1440,
        "overnight": 720,
        "yesterday": 2880,
        "weekend": 5760,
        "this week": 10_080,
        "recently": 1440,
    }
    return next((minutes for word, minutes in words.items() if word in plain), None)


ASPECT = Aspect(
    name="changed",
    offers="what changed, when and by whom",
    cues=cues(
        r"""
        4 changed?|changes|changing|touch\w*|modified|(?:config(?:uration)? )?edit(?:ed|s)?|diff(?:erence|erent)?|what is new|who (?:has |have |had )?(?:did|merged|rais\w+|lower\w+|increas\w+|decreas\w+|reduc\w+|bump\w*|tweak\w*|updat\w+|chang\w+|touched|edited|deployed|deploys|pressed|pushed|released|shipped|rolled|put (?:it|that) (?:out|in|there)|put (?:it|that)|introduced|wanted|did) ?|what(?:'?s| is) in (?:it|that|there)|revisions?|history
        4 (?:what|which|que) (?:\w+ ){0,4}(?:was|were|had|did) (?:\w+ ){0,4}before|what was (?:it|that|the \w+) before|and before|before that|previous (?:version|image|value)|old value
        7 (?:anything|something|sth|what|nothing) (?:was |got |been |else )*(?:deployed|released|rolled out|shipped|changed)|(?:anything|something) new (?:deployed|released|today)
        5 any (?:\w+ )?(?:deploys?|deployments|releases?|rollouts?|changes) (?:\w+ ){0,3}(?:today|yesterday|tonight|last|this|over|since|in)
        1 before|recently|deploys?|commits?|rollouts?
        """
    ),
    examples=lines(
        """
        what changed recently
        who touched it
        what is different from yesterday
        which value did it have before
        and what was it before?
        who deployed it yesterday
        which version did we have before
        who edited the limits
        what changed in it
        what changed
        and what changed
        what changed in the last hour
        what changed recently in namespace it
        show the rollout history of it
        which revision of it is deployed
        when was it deployed last
        who changed it
        was there a deployment of it
        was something rolled out recently
        what is the difference between the last revisions of it
        recent deploys
        list the last releases of it
        did anything change
        any edits in prod lately
        any config edits lately
        was anything modified in prod recently
        recent modifications of it
        what did people change in prod recently
        what was altered between the revisions of it
        what did the last deploy of it change
        diff of the latest release of it
        what was different in the last rollout of it
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^(?:so |and |ok )*what(?: all)? (?:(?:went|has gone|got|was|were|has been) (?:out|released|deployed|shipped|rolled out)|did (?:we|they|you) (?:release|deploy|ship|roll out))\b"
    ),
)
