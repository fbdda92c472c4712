"""The state of what a question is about, as one reply: an alert, named objects, a namespace, a topic, or everything."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from interlock.agent.builtin.facts.beginnings import edit_behind
from interlock.agent.builtin.facts.beginnings import reason as reason_of
from interlock.agent.builtin.facts.changed_settings import changed_setting
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.diagnosis import ScopeDiagnosis, diagnose, sections
from interlock.agent.builtin.facts.felt import felt, service_beside, slowed
from interlock.agent.builtin.facts.jobs import last_run
from interlock.agent.builtin.facts.log_history import usual_errors
from interlock.agent.builtin.facts.loglines import badness
from interlock.agent.builtin.facts.notes import why_at_rest
from interlock.agent.builtin.facts.podlog import last_words
from interlock.agent.builtin.facts.relief import relief
from interlock.agent.builtin.facts.scaled import resized
from interlock.agent.builtin.facts.statements import nearest, quoted, said_of
from interlock.agent.builtin.facts.suspects import SLOW, behind
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.language import in_english, language_of
from interlock.agent.builtin.question.names import WORKLOADS, parse_ref
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.sentences import advice, beginning, condition, told
from interlock.agent.builtin.situation_model import ALL_READY, Situation, continued
from interlock.agent.builtin.wellness import ready_pod, wellness
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import counted, listed, shortened, when
from interlock.tools.diagnose.report.trouble import place
from interlock.tools.kubernetes.relevance import stem, stems
from interlock.tools.logs.message import message

TELLING = 0.62
"""How well a statement must answer to the topic to be quoted in a brief."""
_RULES = ("NetworkPolicy", "ResourceQuota", "ConfigMap", "Secret", "Role")
_WAYS = ("Ingress", "Service")
"""What leads to a workload: a fault there is none of its pods."""
_QUOTED, _FEW = 150, 2
_GUESSED = ", probably because "
"""Behind it a diagnosis names a cause that is only likely."""
_CRASHED = "with exit code"
"""A crash whose reason only the log tells."""
_THE = re.compile(r"\b(?:the|our|my) (\w+)\b(?=.* \1$)", re.IGNORECASE | re.DOTALL)
"""A thing that a question takes for granted, its name repeated at the end."""
_EVERYTHING = frozenset(
    [
        "site",
        "website",
        "webpage",
        "homepage",
        "page",
        "shop",
        "store",
        "app",
        "apps",
        "application",
        "system",
        "platform",
        "product",
        "phone",
        "people",
    ]
)
"""Words for all that runs, where no workload has such a name."""


def situation(inquiry: Inquiry) -> Situation:
    """What is to be said of the subject."""
    if inquiry.alert is not None and not inquiry.text.strip():
        return everything(inquiry)
    named = [item for item in inquiry.subjects if item.kind != "Namespace"]
    if not inquiry.named:  # what a policy or a quota did is felt by the workload that was spoken of with it
        named = [item for item in named if item.kind not in _RULES] or named
    sure = any(m.sure and m.objects[0].kind != "Namespace" for m in inquiry.mentions)
    if not sure and not inquiry.follows:
        from interlock.agent.builtin.question.topic import by_own_name

        if told_apart := by_own_name(inquiry):
            return told_apart
    if named:
        return _of_named(inquiry, _clearest_first(inquiry, named))
    return _of_topic(inquiry) if inquiry.topic else everything(inquiry)


def _of_named(inquiry: Inquiry, named: list[ObjectRef]) -> Situation:
    """What the question names, or what the conversation was about."""
    if len(named) > 1 and not inquiry.named:
        first = of_object(inquiry, named[0])
        if first.troubles:
            return first
    if len(named) > 1:
        return _several(inquiry, named[:3])
    return _instead_of_a_job(inquiry, named[0]) or of_the_unwell(inquiry, named[0])


def _of_topic(inquiry: Inquiry) -> Situation:
    """What speaks of the topic, else everything."""
    slow = not inquiry.namespace and slowed(inquiry, diagnose(inquiry).active)
    if slow or inquiry.wants_failing:
        return everything(inquiry)
    from interlock.agent.builtin.question.topic import by_topic

    situation = by_topic(inquiry) or everything(inquiry)
    if inquiry.says_what_fails and _leads_away(inquiry, situation):
        return everything(inquiry)
    return situation if situation.about_topic else _without(inquiry, situation)


def _clearest_first(inquiry: Inquiry, named: list[ObjectRef]) -> list[ObjectRef]:
    """Of things that are named by a part of their names the likeliest first."""
    if any(mention.sure for mention in inquiry.mentions):
        return named
    scores = {mention.objects[0]: mention.score for mention in inquiry.mentions}
    return sorted(named, key=lambda item: -scores.get(item, 0.0))


def _leads_away(inquiry: Inquiry, situation: Situation) -> bool:
    """Whether the topic was found in another namespace than the one that is named, in which something fails, too."""
    spaces = {item.namespace for item in map(parse_ref, situation.reply.about) if item}
    own = inquiry.namespace
    likeliest = felt(inquiry, diagnose(inquiry).active) if own and spaces else None
    if likeliest and likeliest.subject.namespace in spaces:
        return False  # `no delivery slots` is said by the checkout, not in the namespace delivery
    return (
        bool(own and spaces)
        and own not in spaces
        and any(t.subject.namespace == own for t in diagnose(inquiry).active)
    )


def _without(inquiry: Inquiry, situation: Situation) -> Situation:
    """What there is, after saying that nothing speaks of what was asked about."""
    told_apart = [word for word in inquiry.topic if word.lower() not in _EVERYTHING]
    if not told_apart:
        return situation
    spoken = _rare(inquiry, told_apart)
    if spoken:
        return replace(situation, reply=situation.reply.leading(spoken), well=None)
    taken_for_granted = len(told_apart) == 1 and _THE.search(f"{inquiry.text} {told_apart[0]}")
    if (
        len(told_apart) > _FEW
        or (situation.troubles and not taken_for_granted)
        or language_of(inquiry.text) != "english"
    ):
        return replace(situation, well=None)
    lead = ReplySentence(f"Nothing here is called {listed(told_apart)} or speaks of it.")
    return replace(situation, reply=situation.reply.leading(lead))


def _rare(inquiry: Inquiry, words: Sequence[str]) -> ReplySentence | None:
    """What is said with one of the words as it was typed: a customer's or a file's name answers by itself."""
    for word in words:
        holding = [s for s in said_of(inquiry, [word], most=40) if word.lower() in s.text.lower()]
        if holding:
            first = next((s for s in holding if s.about == "log"), holding[0])
            return quoted(first, inquiry.calls.now)
    return None


def troubles_of(inquiry: Inquiry) -> tuple[ClaimedTrouble, ...]:
    """The troubles of what is asked about that go on."""
    return situation(inquiry).troubles


def everything(inquiry: Inquiry) -> Situation:
    """A namespace or the whole cluster, or what an alert is about."""
    if inquiry.topic and inquiry.namespace and inquiry.alert is None:
        diagnose(inquiry)  # read first, as the scope that is asked about is told last
    diagnosis = diagnose(inquiry, namespace=inquiry.namespace)
    suffers = _suffers(inquiry, diagnosis)
    if suffers:
        situation = _told(inquiry, diagnosis, ReplySentence(""))
        brief = tuple(_because(inquiry, suffers, diagnosis.active[0]))
        return replace(situation, reply=replace(situation.reply, brief=brief))
    lead = _of_the_alert(diagnosis) if inquiry.alert is not None else None
    scope = inquiry.namespace or "the cluster"
    well = ReplySentence(f"Nothing is wrong in {scope} now.", diagnosis.facts("context")[:3])
    if inquiry.topic and inquiry.namespace and inquiry.alert is None:
        diagnosis = _with_those_seen_from_afar(inquiry, diagnosis)
    spoken_of = felt(inquiry, diagnosis.active) if inquiry.topic and inquiry.alert is None else None
    spoken_of = rather_a_service(inquiry, spoken_of, diagnosis.active) if spoken_of else None
    if not spoken_of and inquiry.topic and inquiry.alert is None and diagnosis.active:
        spoken_of = _harmful(diagnosis.active)
    active = (spoken_of, *(t for t in diagnosis.active if t != spoken_of)) if spoken_of else diagnosis.active
    result = _told(inquiry, diagnosis, well, active)
    return replace(result, reply=result.reply.leading(lead))


def _instead_of_a_job(inquiry: Inquiry, item: ObjectRef) -> Situation | None:
    """The service that is meant where a job only shares a word with a complaint; None where the job is."""
    sure = not inquiry.named or any(mention.sure for mention in inquiry.mentions)
    if item.kind not in ("CronJob", "Job") or sure:
        return None
    own = next((t for t in diagnose(inquiry).active if t.subject == item), None)
    better = rather_a_service(inquiry, own, diagnose(inquiry).active) if own else None
    return of_object(inquiry, better.subject) if better and better != own else None


def rather_a_service(
    inquiry: Inquiry, loudest: ClaimedTrouble, active: Sequence[ClaimedTrouble]
) -> ClaimedTrouble:
    """Beside a job that shares but a word with a complaint the service that fails: `sellers got no money` is no statement."""
    words = {stem(word.lower()) for word in words_of(in_english(inquiry.text))}
    return loudest if set(stems(loudest.subject.name)) <= words else service_beside(loudest, active)


def _with_those_seen_from_afar(inquiry: Inquiry, diagnosis: ScopeDiagnosis) -> ScopeDiagnosis:
    """With the troubles of its workloads that only another namespace's log tells: an Ingress refuses their requests."""
    known = {trouble.subject for trouble in diagnosis.troubles}
    every = diagnose(inquiry).active
    more = (t for t in every if t.subject.namespace == inquiry.namespace and t.subject not in known)
    return replace(diagnosis, troubles=(*diagnosis.troubles, *more))


def _harmful(active: Sequence[ClaimedTrouble]) -> ClaimedTrouble | None:
    """What hurts those who complain: not a rollout that is stuck while all old pods serve."""
    first = active[0]
    stuck = first.revision and first.wanted and (first.ready or 0) >= first.wanted
    stuck = stuck or first.subject.kind in (
        "CronJob",
        "Job",
    )  # whoever waits for something waits for a service
    others = (
        t
        for t in active[1:]
        if not t.revision and not t.what.startswith("logs ") and t.subject.kind not in ("CronJob", "Job")
    )
    return next(others, None) if stuck else None


def _of_the_alert(diagnosis: ScopeDiagnosis) -> ReplySentence | None:
    """That the alert is resolved, or is meant to fire always."""
    said = [fact for fact in diagnosis.facts("context") if fact.text.startswith("The alert ")]
    telling = next((f for f in said if _NOT_FIRING.search(f.text)), None)
    return ReplySentence(f"{telling.text}.", (telling,)) if telling else None


_NOT_FIRING = re.compile(r" is resolved| is meant to fire always")


def _suffers(inquiry: Inquiry, diagnosis: ScopeDiagnosis) -> ObjectRef | None:
    """The workload that the alert or the namespace is about, where it fails because of a trouble elsewhere."""
    first = next(iter(diagnosis.active), None)
    if first is None:
        return None
    if inquiry.alert is not None:
        alerted = parse_ref(diagnosis.call.evidence.subject) if diagnosis.call.evidence else None
        return alerted if alerted and alerted != first.subject and alerted.name in first.affects else None
    if not inquiry.namespace or first.subject.namespace in ("", inquiry.namespace):
        return None
    here = (o for o in inquiry.names.objects if o.namespace == inquiry.namespace and o.kind in WORKLOADS)
    return next((o for o in here if o.name in first.affects), None)


def of_the_unwell(inquiry: Inquiry, item: ObjectRef) -> Situation:
    """The named object; where others of this name exist and only one of them is in trouble, that one is meant."""
    situation = of_object(inquiry, item)
    if inquiry.namespace or not situation.well or inquiry.earlier:
        return situation
    same = (o for o in inquiry.names.objects if (o.kind, o.name) == (item.kind, item.name) and o != item)
    unwell = (other for o in list(same)[:_FEW] if not (other := of_object(inquiry, o)).well)
    return next(unwell, situation)


def of_object(inquiry: Inquiry, item: ObjectRef) -> Situation:
    """One object: its own trouble, another one's that it suffers from, or that it is well."""
    pod, item = item, inquiry.names.owner(item)
    workload = WorkloadFacts(inquiry, item)
    if pod.kind == "Pod" and not workload.well and (ready := ready_pod(workload, pod)):
        return ready
    diagnosis = diagnose(inquiry, pod)
    # An autoscaler has no pods of its own: its trouble is that of what it scales.
    own = [t for t in diagnosis.active if t.subject == item or t.subject.kind == "HorizontalPodAutoscaler"]
    if workload.paused and not own:
        diagnosis = replace(
            diagnosis, troubles=tuple(t for t in diagnosis.troubles if t.subject.name != item.name)
        )
    others = [t for t in diagnosis.active if t.subject != item and _reaches(t, workload)]
    situation = _told(inquiry, diagnosis, wellness(workload, diagnosis), own or others or ())
    if others and not own:
        brief = tuple(_because(inquiry, item, others[0]))
        situation = replace(situation, reply=replace(situation.reply, brief=brief), up=workload.well)
    about = tuple(dict.fromkeys((str(item), *situation.reply.about)))
    change = changed_setting(inquiry, item) if not own else None
    words: tuple[ReplySentence, ...] = (change.sentence(inquiry.calls.now),) if change else ()
    if not own and not change and not diagnosis.explained:
        words = (*(() if others else _own_words(inquiry, item)), *resized(inquiry, item))
    if not own and workload.paused:
        words = tuple(filter(None, [why_at_rest(workload), *words]))
    if item.kind in ("CronJob", "Job") and not own:
        run = last_run(inquiry, item)
        return replace(situation, reply=replace(run, sections=(*run.sections, *situation.reply.sections)))
    short = workload.ready is not None and not workload.well and situation.well
    well = None if workload.wanted == 0 else False if short else situation.well
    return replace(
        situation,
        reply=replace(
            situation.reply,
            about=about,
            brief=(*situation.reply.brief[:2], *words, *situation.reply.brief[2:]),
        ),
        well=well,
    )


def _told(
    inquiry: Inquiry,
    diagnosis: ScopeDiagnosis,
    well: ReplySentence,
    active: Sequence[ClaimedTrouble] | None = None,
) -> Situation:
    """The troubles of a diagnosis, or that nothing is wrong and what is over."""
    troubles = tuple(diagnosis.active if active is None else active)
    reply = BuiltinReply(
        about=tuple(dict.fromkeys(str(t.subject) for t in troubles)), sections=sections(diagnosis)
    )
    if len(troubles) > _FEW and not inquiry.topic and not inquiry.subjects:
        troubles = _causes(inquiry, troubles)  # whoever asks about everything wants each cause once
    if troubles and (cause := behind(inquiry, troubles[0])):
        brief = _likely(inquiry, troubles[0], cause)
        about = tuple(dict.fromkeys([str(cause.subject), *reply.about]))
        return Situation(replace(reply, brief=brief, about=about), well=False, troubles=(cause, *troubles))
    if len(troubles) > _FEW:
        troubles = _causes(inquiry, troubles)
    if troubles:
        edit = edit_behind(inquiry, troubles[0])
        troubles = (_without_a_guess(troubles[0]), *troubles[1:]) if edit else troubles
        reason = reason_of(inquiry, troubles[0], edit) if len(troubles) == 1 else None
        undo = edit.undo if edit and troubles[0].next.startswith("read ") else ""
        advised = (replace(troubles[0], next=undo), *troubles[1:]) if undo else troubles
        brief = tuple(told(advised, inquiry.calls.now, reason))
        if edit and len(troubles) == 1 and _CRASHED in troubles[0].what:
            words = last_words(inquiry, troubles[0].subject)  # they go before what is only a guess
            brief = (brief[0], *filter(None, [words]), *brief[1:])
        return Situation(replace(reply, brief=brief), well=False, troubles=troubles)
    if diagnosis.explained:
        of_one = (error.sentence() for error in diagnosis.explained[:1] if active is not None)
        return Situation(replace(reply, brief=(well, *of_one)), well=True)
    if not diagnosis.state:
        why = ReplySentence(f"I cannot tell: {diagnosis.call.refused or diagnosis.call.error}")
        return Situation(BuiltinReply(brief=(why,)), well=None)
    if diagnosis.state == "unknown":
        facts = diagnosis.facts("symptom")
        said = [ReplySentence(_logged(fact.text), (fact,)) for fact in facts[:1]]
        lead = ReplySentence(
            "No known cause explains it." if facts else "I do not know: too little of it can be seen."
        )
        return Situation(replace(reply, brief=(*said, lead)), well=None)
    over = tuple(t for t in diagnosis.troubles if t.state == "recovered")
    past = [bygone(t, inquiry.calls.now) for t in over[:1]]
    usual = usual_errors(inquiry, diagnosis)
    return Situation(replace(reply, brief=(well, *filter(None, [usual]), *past)), well=True, past=over)


def _causes(inquiry: Inquiry, troubles: tuple[ClaimedTrouble, ...]) -> tuple[ClaimedTrouble, ...]:
    """Without those that probably follow from another one of them."""
    return tuple(t for t in troubles if behind(inquiry, t) not in troubles) or troubles


def _without_a_guess(trouble: ClaimedTrouble) -> ClaimedTrouble:
    """A complaint that began with an edit, without another cause that its log does not name."""
    said, _, guess = trouble.what.partition(_GUESSED)
    cause = guess.partition(" ")[0]
    if not guess or cause in said:
        return trouble
    return replace(trouble, what=said, next=trouble.next.partition(f", or repair {cause} ")[0])


def bygone(trouble: ClaimedTrouble, now: datetime) -> ReplySentence:
    """What was wrong, and when."""
    match = re.search(r"\d\d:\d\d", trouble.what)
    at = f" at {when(trouble.since, now)}" if trouble.since and not match else ""
    return ReplySentence(f"{place(trouble.subject)} {trouble.what}{at}; that is over.", trouble.facts)


_LOGGED = re.compile(r"^Pod (?:\S+/)?(?P<pod>\S+) logged [“\"](?P<words>.*)[”\"]\.?$", re.DOTALL)


def _logged(text: str) -> str:
    """`Pod shop/cart-x logged “{"msg": "no"}”` as `cart-x logs: “no”`."""
    match = _LOGGED.match(text)
    return f"{match['pod']} logs: “{shortened(message(match['words']), _QUOTED)}”" if match else f"{text}."


def _reaches(trouble: ClaimedTrouble, workload: WorkloadFacts) -> bool:
    """Whether the trouble of another object is felt here: neither a lost node, once all pods are ready again, nor a stuck rollout whose old pods serve."""
    serves = bool(trouble.revision and trouble.ready)
    return not (workload.well and (trouble.subject.kind == "Node" or serves))


def _likely(inquiry: Inquiry, felt: ClaimedTrouble, cause: ClaimedTrouble) -> tuple[ReplySentence, ...]:
    """What broke shortly before something else began to complain, then the complaint, then what to do."""
    first = condition(cause, inquiry.calls.now)
    if inquiry.has(SLOW) and felt.what.startswith("logs "):
        slow = f"{place(felt.subject)} is slow probably because {continued(first.text)}"
        return tuple(s for s in (ReplySentence(slow, (*first.facts, *felt.facts)), advice(cause)) if s)
    lead = ReplySentence(f"Probably because {continued(first.text)}", first.facts)
    why = last_words(inquiry, cause.subject) if cause.subject.kind in ("Job", "CronJob") else None
    said = (condition(felt), lead, why, advice(cause))
    return tuple(sentence for sentence in said if sentence)


def in_part(inquiry: Inquiry, current: Situation) -> BuiltinReply | None:
    """Of a whole namespace in which something fails while all its pods are ready: not all of it works."""
    troubles = current.troubles
    if not inquiry.namespace or inquiry.named or not troubles or not all(t.ready for t in troubles):
        return None
    first, *rest = current.reply.brief
    return replace(current.reply, brief=(replace(first, text=f"Not all of it: {first.text}"), *rest))


def _because(inquiry: Inquiry, item: ObjectRef, cause: ClaimedTrouble) -> list[ReplySentence]:
    """The subject suffers from another object's trouble."""
    first = condition(cause, near=item.namespace)
    reached = cause.subject.kind in _WAYS and WorkloadFacts(inquiry, item).well
    head = f"{ALL_READY}{item.name} are ready, but" if reached else f"{item.name} fails because"
    why = relief(inquiry, cause) or (last_words(inquiry, cause.subject) if _CRASHED in cause.what else None)
    said = [
        ReplySentence(f"{head} {continued(first.text)}", first.facts),
        why or beginning(cause, inquiry.calls.now),
        advice(cause),
    ]
    return [sentence for sentence in said if sentence]


def _own_words(inquiry: Inquiry, item: ObjectRef) -> tuple[ReplySentence, ...]:
    """What the subject's own settings and logs say of the topic."""
    if not inquiry.topic:
        return ()
    parts = {stem(part) for part in item.name.split("-")}
    topic = [word for word in inquiry.topic if stem(word.lower()) not in parts]
    if not topic:
        return ()
    statements = said_of(inquiry, topic, namespace=item.namespace, name=item.name, most=3)
    telling = [s for s in statements if s.score >= TELLING and s.about not in ("image", "label")]
    telling = telling or nearest(inquiry, item, most=1)
    telling = [s for s in telling if s.about != "event" or badness(s.text)]  # every start has events
    telling.sort(key=lambda s: s.about != "log")
    said = telling[:1]
    if said and said[0].about == "log":
        said += [s for s in statements if s.about == "annotation" and s.score >= TELLING][:1]
    return tuple(quoted(s, inquiry.calls.now, who=False) for s in said)


def _on_the_node(inquiry: Inquiry, items: Sequence[ObjectRef]) -> ReplySentence | None:
    """Whether a workload has a pod on a node, where a question names both."""
    node = next((o for o in items if o.kind == "Node"), None)
    item = next((o for o in items if o.kind in WORKLOADS), None)
    if node is None or item is None:
        return None
    workload = WorkloadFacts(inquiry, item)
    here = [pod for pod in workload.pods if pod.node == node.name]
    if not here:
        return ReplySentence(f"No pod of {item.name} is on {node.name}.", workload.listed)
    said = (
        f"{item.name} has {counted(len(here), 'pod')} on {node.name}, {sum(pod.ready for pod in here)} ready."
    )
    return ReplySentence(said, workload.listed, (len(here), sum(pod.ready for pod in here)))


def _several(inquiry: Inquiry, items: Sequence[ObjectRef]) -> Situation:
    """Several named objects: a sentence each."""
    each = [of_object(inquiry, item) for item in items]
    here = _on_the_node(inquiry, items)
    if here:
        return replace(each[0], reply=each[0].reply.leading(here))
    unwell = next((t for s in each for t in s.troubles), None)
    firsts = [s.reply.brief[0] for s in each if s.reply.brief]
    step = advice(unwell) if unwell and sum(bool(s.troubles) for s in each) == 1 else None
    firsts.sort(key=lambda said: " is well" in said.text)
    if inquiry.says_what_fails and not any(
        m.sure and m.objects[0].kind != "Namespace" for m in inquiry.mentions
    ):
        # Of things that share but a word with a complaint a job that ran was not meant, nor what is well beside the unwell.
        firsts = [s for s in firsts if " and succeeded" not in s.text] or firsts
        firsts = [s for s in firsts if " is well" not in s.text] or firsts
    return Situation(
        BuiltinReply(
            brief=(*firsts[:1], *([step] if step else []), *firsts[1:]),
            sections=tuple(section for s in each for section in s.reply.sections),
            about=tuple(map(str, items)),
        ),
        well=None if any(s.well is None for s in each) else all(s.well for s in each),
        troubles=tuple(dict.fromkeys(t for s in each for t in s.troubles)),
    )
