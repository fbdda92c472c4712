"""Whether one thing caused another, or two troubles have one cause."""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import timedelta

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects.release import VERSION, with_version
from interlock.agent.builtin.facts.beginnings import edit_behind
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.edits import edit_before
from interlock.agent.builtin.facts.felt import felt, service_beside
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.facts.statements import ANSWERS, nearest, quoted
from interlock.agent.builtin.facts.suspects import behind, blamed, last_change
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.nearby import related
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.question.polarity import asks_whether_bad
from interlock.agent.builtin.question.topic import by_topic
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.sentences import advice, condition, number
from interlock.agent.builtin.situation import bygone, of_object, situation
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import listed, when
from interlock.tools.kubernetes.relevance import stems

_THAT = r"(?:that|this|it|eso|das|ça) (?:broke|break|cause[ds]?(?! of)|kill(?:ed)?|trigger\w*)"

_CAUSED = re.compile(r"\b(?:caus\w*|broke|break\w*|kill\w*|trigger\w*|affect\w*|make|made)\b")
_IS_IT = re.compile(r"\b(?:is|was) (?:it|that|this) (?:because of )?(?:the|our|a)\b", re.IGNORECASE)
"""After it stands what is suspected."""
_NODE = re.compile(r"\bnode\b", re.IGNORECASE)
_OF_EARLIER = re.compile(r"\b(?:is|was) (?:it|that|this) (?:because|cause|due|bc)\b", re.IGNORECASE)
"""The victim is what the conversation was about."""
_OLD = timedelta(days=2)
_PAST = r"outage|this morning|last night|tonight|earlier|yesterday|was|were|around \d+"
_RELEASE = r"release|version|deploy\w*|update|upgrade|rollout|change"

_EXPLAINED = re.compile(
    r"NetworkPolicy|quota|scaled to 0|expired|full disk|refused its login|does not exist|cannot be scheduled|killed for memory"
    r"|limited resource|connection slots|exists only in|another processor|largest node"
)
"""Troubles with a cause of their own: no release of another thing brought them about."""
_LOCKED = "waits for locks"
"""Somebody holds them: a release that ran well for a while did not bring them."""
_OF_RELEASE = re.compile(r"\b([a-z][\w-]+) (?:release|deploy\w*|rollout|update|upgrade)\b")
_IS_THE_REASON = re.compile(
    r"^(?:so |and |ok )?(?:is|are|was|were|could) (?P<one>.+?) (?:be )?(?:also |really |maybe )?(?:the |a )?(?:reason|cause|why)(?: (?:for|of|why|that))? (?P<two>.+)"
)
_TWO = 2
_TROUBLES = r"errors?|problems?|issues?|troubles?|slow\w*|fail\w*|crash\w*"
_RELATED = r"same|related|connected|common|together|one (?:cause|reason)|to do with"
_BECAUSE = re.compile(r"\b(?:because(?: of)?|cause|due to|bc)\b", re.IGNORECASE)
_DID_CAUSE = re.compile(
    r"\b(?:did|does|do|can|could|might|will|would) (?:[\w.'-]+ ){1,7}cause (?!of\b)", re.IGNORECASE
)
"""Here `cause` is the verb and no short `because`: the suspect stands before it."""


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Yes or no: the suspect is the cause, is part of the chain, or is well."""
    active = diagnose(inquiry).active
    status = situation(inquiry).reply
    suspect = _suspect(inquiry, active)
    if inquiry.earlier and inquiry.earlier.about and inquiry.has(_THAT):
        suspect = inquiry.earlier.about[0]
    return _rests(inquiry, suspect) or _judged(inquiry, active, status, suspect)


def _rests(inquiry: Inquiry, suspect: ObjectRef | None) -> BuiltinReply | None:
    """That somebody scaled it to 0, with the note that says why."""
    if suspect is None or suspect.kind not in ROLLED_OUT or WorkloadFacts(inquiry, suspect).wanted != 0:
        return None
    return of_object(inquiry, suspect).reply


def _judged(
    inquiry: Inquiry, active: tuple[ClaimedTrouble, ...], status: BuiltinReply, suspect: ObjectRef | None
) -> BuiltinReply:
    """Whether the suspect brought about what goes on."""
    if not active:
        return replace(
            status,
            brief=(
                ReplySentence("No: nothing is broken now.", status.brief[0].facts if status.brief else ()),
                *status.brief,
            ),
        )
    if reason := _of_a_reason(inquiry, active):
        return reason
    if suspect is None and not inquiry.follows and not inquiry.has(_RELATED):
        current = situation(inquiry)
        reply = current.answering(bad=asks_whether_bad(inquiry.plain))
        first = reply.brief[0] if reply.brief else None
        if (
            first
            and inquiry.has("down|dead|offline")
            and current.troubles
            and all(t.ready for t in current.troubles)
        ):
            said = first.text.removeprefix("Yes: ").removeprefix("No: ")
            return replace(reply, brief=(replace(first, text=f"No, it is up, but {said}"), *reply.brief[1:]))
        return reply
    if inquiry.has(_RELATED) and (two := _of_two(inquiry)):
        return two
    of_one = inquiry.has(_RELATED) and not inquiry.earlier and len(inquiry.named) < _TWO
    if suspect is None or (of_one and len(active) > 1):
        return _one_or_more(inquiry, active, status)
    guilty = next((t for t in active if t.subject.name == suspect.name), None)
    if guilty is None and _asks_of_itself(inquiry, suspect) and (alone := of_object(inquiry, suspect)).well:
        change = last_change(inquiry, suspect)
        last = ReplySentence(f"Its last change: {change.said}.", change.facts) if change else None
        return replace(alone.reply, brief=(*alone.answering(bad=True).brief[:1], *filter(None, [last])))
    if guilty:
        return _of_guilty(inquiry, suspect, guilty, status)
    past = of_object(inquiry, suspect).past if inquiry.has(_PAST) else ()
    return _of_past(inquiry, suspect, past, status) if past else _acquitted(inquiry, suspect, active, status)


def _of_guilty(
    inquiry: Inquiry, suspect: ObjectRef, guilty: ClaimedTrouble, status: BuiltinReply
) -> BuiltinReply:
    """Of a suspect that is in trouble itself: whether its release is to blame, and whether the victim feels it."""
    if inquiry.has(_RELEASE) or VERSION.search(inquiry.text):
        if taken_up := _taken_up(inquiry, suspect, guilty):
            return replace(status, brief=(taken_up, *filter(None, [advice(guilty)]), condition(guilty)))
        if _LOCKED in guilty.what and guilty.start != guilty.changed_at and guilty.start:
            text = f"Probably not: it began only at {when(guilty.start, inquiry.calls.now)}, and {suspect.name} {guilty.what}."
            first = ReplySentence(text, guilty.facts)
            return replace(status, brief=(first, *filter(None, [advice(guilty)])))
        if not guilty.revision:
            first = blamed(inquiry, suspect, guilty) or _of_unknown_begin(inquiry, suspect, guilty)
            return replace(status, brief=(first, condition(guilty), *filter(None, [advice(guilty)])))
    spoken_of = inquiry.earlier.about[:1] if inquiry.earlier and _OF_EARLIER.search(inquiry.text) else ()
    victim = next((o for o in (*inquiry.named, *spoken_of) if o != suspect), None)
    if victim and not _linked(inquiry, guilty, victim):
        state = of_object(inquiry, victim).reply
        if not _CAUSED.search(inquiry.text.lower()) and not spoken_of:  # only what is wrong with it is asked
            return replace(
                state, brief=(condition(guilty), *filter(None, [advice(guilty)]), *state.brief[:1])
            )
        lead = ReplySentence(f"Nothing shows that {suspect.name} did: it {guilty.what}.", guilty.facts)
        return replace(state, brief=(lead, *state.brief))
    how = f", since its revision {guilty.revision}" if guilty.revision else ""
    first = ReplySentence(f"Yes: {suspect.name} {guilty.what}{how}.", guilty.facts)
    return replace(status, brief=(first, *(s for s in status.brief[1:])))


def _of_past(
    inquiry: Inquiry, suspect: ObjectRef, past: tuple[ClaimedTrouble, ...], status: BuiltinReply
) -> BuiltinReply:
    """Of a trouble that is over: whether the suspect had it, and whether its last change fits."""
    own = next((t for t in past if t.subject == suspect), None)
    if own is None:
        return replace(status, brief=(_innocent(inquiry, suspect), bygone(past[0], inquiry.calls.now)))
    first = bygone(own, inquiry.calls.now)
    change = last_change(inquiry, suspect)
    old = change is not None and inquiry.calls.now - change.at > _OLD
    guess = (
        ReplySentence(f"Probably not: its last change is older: {change.said}.", change.facts)
        if change and old
        else None
    )
    lead = blamed(inquiry, suspect, own) or guess or replace(first, text=f"It may have: {first.text}")
    return replace(status, brief=(lead, *([first] if lead.text.endswith(first.text) else ())))


def _asks_of_itself(inquiry: Inquiry, suspect: ObjectRef) -> bool:
    """Whether a thing's own errors are asked for since its release, and not what it did to others."""
    alone = set(inquiry.named) <= {suspect} and not _CAUSED.search(inquiry.text.lower())
    return alone and inquiry.has(_TROUBLES) and inquiry.has(r"since|after|with")


def _taken_up(inquiry: Inquiry, suspect: ObjectRef, guilty: ClaimedTrouble) -> ReplySentence | None:
    """That a release only started what had been edited before: a Secret, a ConfigMap."""
    edit = edit_before(inquiry, suspect, guilty.start) if not guilty.revision else None
    if edit is None:
        return None
    said = edit.sentences(inquiry.calls.now)[0]
    return replace(said, text=f"Not by itself, it only took up what was edited before: {said.text}")


def _acquitted(
    inquiry: Inquiry, suspect: ObjectRef, active: tuple[ClaimedTrouble, ...], status: BuiltinReply
) -> BuiltinReply:
    """That the suspect did not do it, and what did; the conversation stays with the trouble that it was about."""
    earlier_subjects = inquiry.earlier.about if inquiry.earlier else ()
    near = related(inquiry, suspect)
    victims = {*earlier_subjects, *(o for o in inquiry.named if o != suspect)}
    spaces = {m.objects[0].name for m in inquiry.mentions if m.objects[0].kind == "Namespace"} - {
        suspect.namespace
    }
    spoken_of = next((t for t in active if t.subject in victims), None)
    here = [t for t in active if t.subject.namespace in spaces]
    spoken_of = spoken_of or next(
        (t for t in here if t.subject.kind not in ("CronJob", "Job")), next(iter(here), None)
    )
    linked = spoken_of or felt(inquiry, active) or related(inquiry, suspect, beside=False)
    if linked is None and (words := _own_words(inquiry, suspect)):
        return replace(status, brief=(_innocent(inquiry, suspect), words), about=(str(suspect),))
    culprit = linked or near
    if culprit is None and len(active) > 1:  # nobody can tell which of them is meant
        return replace(status, brief=(_innocent(inquiry, suspect), *(condition(t) for t in active[:2])))
    culprit = service_beside(culprit or active[0], active)
    if not _CAUSED.search(inquiry.text.lower()) and near is None and spoken_of is None:
        return replace(status, brief=(_innocent(inquiry, suspect),))
    edit = edit_behind(inquiry, culprit)
    explained = culprit.change or _EXPLAINED.search(culprit.what) or (edit and suspect.name not in edit.place)
    explained = explained or suspect.name in culprit.affects or culprit.peer not in ("", suspect.name)
    order = None if explained else blamed(inquiry, suspect, culprit)
    about = (str(culprit.subject), str(suspect)) if spoken_of else status.about
    return replace(
        status,
        brief=(
            order or _innocent(inquiry, suspect),
            *_culprit(inquiry, suspect, culprit, linked=linked is not None),
        ),
        about=about,
    )


def _own_words(inquiry: Inquiry, suspect: ObjectRef) -> ReplySentence | None:
    """What a thing that is well logs of the complaint, where nothing else is named: `no temperature from van 4`."""
    if len(inquiry.named) > 1 or len(inquiry.topic) < _TWO or inquiry.follows:
        return None
    spoken = nearest(inquiry, suspect, most=1)
    line = next((s for s in spoken if s.about == "log" and badness(s.text) and s.score >= ANSWERS), None)
    return quoted(line, inquiry.calls.now, who=False) if line else None


def _of_unknown_begin(inquiry: Inquiry, suspect: ObjectRef, trouble: ClaimedTrouble) -> ReplySentence:
    """What the suspect's last change was, where nobody knows when the trouble began."""
    change = last_change(inquiry, suspect)
    if change is None:
        return ReplySentence(f"Not a release of {suspect.name}: it {trouble.what}.", trouble.facts)
    return ReplySentence(f"It may have: {change.said}.", change.facts)


def _linked(inquiry: Inquiry, guilty: ClaimedTrouble, victim: ObjectRef) -> bool:
    """Whether the diagnosis of the victim comes to the suspect."""
    return victim.name in guilty.affects or any(
        trouble.subject == guilty.subject for trouble in diagnose(inquiry, victim).active
    )


def _suspect(inquiry: Inquiry, active: tuple[ClaimedTrouble, ...]) -> ObjectRef | None:
    """What stands before the verb: `did X break Y` asks about X, and `the dead node` is one that is lost."""
    version = VERSION.search(inquiry.text)
    released = with_version(inquiry, version[1]) if version else None
    if released:
        return released
    blamed_for = None if _DID_CAUSE.search(inquiry.text) else _BECAUSE.search(inquiry.text)
    after = [m.objects[0] for m in inquiry.mentions if blamed_for and m.start >= blamed_for.end()]
    if after and after[0].kind != "Namespace":
        return after[0]
    asked = _IS_IT.search(inquiry.text)
    guess = blamed_for or asked
    if guess and _NODE.search(inquiry.text, guess.end()) and (lost := _lost_node(active)):
        return lost
    meant = [m.objects[0] for m in inquiry.mentions if asked and m.start >= asked.end()]
    if meant and meant[0].kind != "Namespace":
        return meant[0]
    if released := _released(inquiry):
        return released
    if inquiry.follows and not inquiry.named and inquiry.has(_RELEASE) and inquiry.rolled_out:
        return inquiry.rolled_out  # `was it Jo's release?`
    verb = _CAUSED.search(inquiry.text.lower())
    spaces = [
        m for m in inquiry.mentions if m.objects[0].kind == "Namespace" and verb and m.end <= verb.start()
    ]
    if spaces and inquiry.has(_RELEASE) and (newest := _newest_release(inquiry, spaces[0].objects[0].name)):
        return newest
    before = [m for m in inquiry.mentions if verb is None or m.end <= verb.start()]
    named = [o for m in before for o in m.objects[:1] if o in inquiry.named]
    if named or verb is None:
        return named[0] if named else next(iter(inquiry.named), None)
    if "node" in inquiry.text.lower()[: verb.start()]:
        return _lost_node(active)
    return next(iter(inquiry.named), None)


def _lost_node(active: tuple[ClaimedTrouble, ...]) -> ObjectRef | None:
    return next((t.subject for t in active if t.subject.kind == "Node"), None)


def _released(inquiry: Inquiry) -> ObjectRef | None:
    """What a release is called by that no name stands for: `the gateway release` is one of payment-gateway."""
    match = _OF_RELEASE.search(inquiry.text.lower())
    if match is None:
        return None
    meant = next((m.objects[0] for m in inquiry.mentions if m.start <= match.start(1) < m.end), None)
    if meant:
        return meant if meant.kind in ROLLED_OUT else None
    items = [o for o in inquiry.names.objects if o.kind in ROLLED_OUT and match[1] in o.name.split("-")]
    changes = {item: change.at for item in items if (change := last_change(inquiry, item))}
    return max(changes, key=lambda item: changes[item], default=None)


def _newest_release(inquiry: Inquiry, namespace: str) -> ObjectRef | None:
    """What was changed last in a namespace: `the shop release` names no workload."""
    here = [o for o in inquiry.names.objects if o.namespace == namespace and o.kind in ROLLED_OUT]
    changes = {item: change.at for item in here if (change := last_change(inquiry, item))}
    return max(changes, key=lambda item: changes[item], default=None)


def _of_two(inquiry: Inquiry) -> BuiltinReply | None:
    """Whether two things that are named fail for one reason."""
    causes = [of_object(inquiry, item).troubles[:1] for item in inquiry.named[:2]]
    if not all(causes) or len(causes) < _TWO:
        return None
    first, second = (trouble for each in causes for trouble in each)
    if first.subject == second.subject:
        said = f"Yes: both come from {first.subject.name}, which {first.what}."
        return BuiltinReply(brief=(ReplySentence(said, first.facts),), about=(str(first.subject),))
    lead = ReplySentence("No: they have separate causes.", (*first.facts, *second.facts))
    about = (str(first.subject), str(second.subject))
    return BuiltinReply(brief=(lead, condition(first), condition(second)), about=about)


def _of_a_reason(inquiry: Inquiry, active: tuple[ClaimedTrouble, ...]) -> BuiltinReply | None:
    """Whether one trouble is the reason for another one, where both are described: `is the missing GPU why agents hang`."""
    match = _IS_THE_REASON.search(inquiry.text.lower())
    if match is None:
        return None
    first, second = (_described(inquiry, part, active) for part in match.group("one", "two"))
    if first is None or second is None or first == second:
        return None
    if second.subject.name in first.affects:
        lead = ReplySentence(
            f"Yes: {second.subject.name} fails because of {first.subject.name}.", first.facts
        )
    else:
        lead = ReplySentence("No: they have separate causes.", (*first.facts, *second.facts))
    about = (str(second.subject), str(first.subject))
    return BuiltinReply(brief=(lead, condition(second), condition(first)), about=about)


def _described(inquiry: Inquiry, part: str, active: tuple[ClaimedTrouble, ...]) -> ClaimedTrouble | None:
    """The trouble that some words describe: by the words themselves, else by their meaning."""
    words = set(stems(part))
    shared = [
        (len(words & set(stems(f"{t.subject.name} {t.subject.namespace} {t.what}"))), t) for t in active
    ]
    most = max(count for count, _ in shared)
    best = [t for count, t in shared if count == most]
    return best[0] if most and len(best) == 1 else felt(replace(inquiry, text=part), active)


def _one_or_more(inquiry: Inquiry, active: tuple[ClaimedTrouble, ...], reply: BuiltinReply) -> BuiltinReply:
    active = tuple(t for t in active if behind(inquiry, t) not in active) or active
    names = listed([t.subject.name for t in active])
    if len(active) > 1:
        first = ReplySentence(f"No: {names} have {number(len(active))} separate causes.", active[0].facts)
        return replace(reply, brief=(first, *(condition(t) for t in active[:2])))
    return replace(
        reply,
        brief=(ReplySentence(f"Yes, there is one cause: {names}.", active[0].facts), condition(active[0])),
    )


def _innocent(inquiry: Inquiry, suspect: ObjectRef) -> ReplySentence:
    workload = WorkloadFacts(inquiry, suspect)
    if workload.well:
        version = f" {workload.version}" if workload.version else ""
        facts = (
            *workload.readiness(),
            *workload.facts(f"spec.template.spec.containers[{workload.containers[0].text('name')}].image"),
        )
        answer = "Nothing shows that it did" if _CAUSED.search(inquiry.text.lower()) else "No"
        return ReplySentence(
            f"{answer}: {suspect.name}{version} is well, {workload.ready} of {workload.wanted} ready.",
            facts,
        )
    return ReplySentence(f"Nothing shows that {suspect.name} caused it.")


def _culprit(
    inquiry: Inquiry, suspect: ObjectRef, trouble: ClaimedTrouble, *, linked: bool
) -> tuple[ReplySentence, ...]:
    """What else explains it: what the topic leads to, else the trouble that there is, which may have nothing to do with it."""
    situation = by_topic(inquiry) if inquiry.topic else None
    if situation and str(suspect) not in situation.reply.about:
        return situation.reply.brief[:2]
    said = condition(trouble)
    lead = "The cause is another" if linked else "In trouble now is another"
    return (ReplySentence(f"{lead}: {said.text}", said.facts),)


ASPECT = Aspect(
    name="same",
    offers="whether one thing caused another",
    cues=cues(
        r"""
        7 (?:release|deploy\w*|update|rollout|upgrade) (?:that )?(?:broke|caused|killed|messed)
        7 (?:was|is) (?:it|that|this) (?:because of |due to )?(?:the|our|todays?|yesterdays?|that) (?:\S+ ){0,2}(?:release|deploy\w*|rollout|update|upgrade|change|version)
        7 did (?:[\w.-]+ ){1,4}make (?:[\w.-]+ ){1,4}(?:slow\w*|worse|fail|crash|late)
        5 same (?:root )?(?:cause|reason|problem|issue|thing|story)|related|connected|at fault|fault of|to blame|due to|because of|caused by
        5 did (?:[\w.-]+ ){0,7}(?:cause|break|broke|trigger|kill)\w*|y eso broke|and that broke|broke the
        6 (?:that'?s|it'?s|thats|its) (?:\w+ ){0,3}(?:release|deploy\w*|rollout|update|change)\b.*\bright\b
        4 is (?:it|that|this) (?:the|our|a|my|your) \w+|isn'?t it\W*$|could (?:it|that|the \w+) be
        """
    ),
    examples=lines(
        """
        did the new version cause the errors
        is this related to the outage
        do these two problems have one common reason
        is it to blame for that
        could the migration be the reason
        was it because of the deploy
        its the release from yesterday isn't it
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^(?:is|are|was|were|could) .*\b(?:reason|cause) (?:for|of|why|that|the)\b|\b(?:anything|something|nothing) to do with\b"
    ),
    only=re.compile(r"^(?!.*(?:^|[.!?,;] )(?:so |and |but )?(?:what|why|how|where|when|who)\b[^.!?]*\?\W*$)"),
)
