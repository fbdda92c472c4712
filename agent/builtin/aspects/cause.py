"""Why something is as it is; where the question takes for granted what is not so, that is said first."""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import timedelta

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects import changed
from interlock.agent.builtin.facts.doubled import TWICE, doubled
from interlock.agent.builtin.facts.explained import with_reasons
from interlock.agent.builtin.facts.jobs import moved_schedule, of_its_clock
from interlock.agent.builtin.facts.notes import note
from interlock.agent.builtin.facts.restarts import last_restart
from interlock.agent.builtin.facts.rollouts import in_words, revisions
from interlock.agent.builtin.facts.scaled import by_itself
from interlock.agent.builtin.facts.suspects import last_change
from interlock.agent.builtin.facts.unread_settings import SOMEBODY_SET, unread
from interlock.agent.builtin.facts.went_back import taken_back
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.nearby import GET_ERRORS, lacked, near_by
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT, parse_ref
from interlock.agent.builtin.question.polarity import COMPLAINS, asks_whether_bad
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence
from interlock.agent.builtin.situation import everything, of_object, situation
from interlock.agent.builtin.situation_model import ALL_READY, Situation
from interlock.core.wording import shortened, when

_WHY = r"why|reason|how come"
_DOWN = r"down|dead|broken|offline|unreachable|failing|crash\w*"
_RESTARTED = r"why (?:\w+ ){0,5}(?:restart\w*|crash\w*|die[ds]?|killed|oom\w*)"
_WENT_DOWN = r"why (?:\w+ ){0,4}(?:down|dead|offline|unreachable)"
_FEWER = r"(?:had|were|was) (?:\w+ ){0,3}(?:pods?|replicas)|what happened to the (?:other|rest)|(?:pods?|replicas) (?:\w+ )?(?:vanish\w*|gone|missing|disappear\w*)"
_CANNOT = r"(?:we|they|i|nobody|customers|people|users|guests) (?:can(?:not|'t|t| not)|could(?:n't|nt| not))"
_GONE = r"gone|missing|vanish\w*|disappear\w*|no longer|not there|lost"
_LATELY, _WEEKS, _NEWS = timedelta(days=7), timedelta(days=14), timedelta(days=2)
_TODAY = 24 * 60
_FAILURE = r"why (?:\w+ ){0,4}(?:down|dead|broken|offline|crash\w*|die[ds]?|fail\w*|restart\w*|go down|went down|killed|broke\w*)"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The cause; where the question takes a failure for granted that nothing shows, that first."""
    current = situation(inquiry)
    if said := _of_settings(inquiry, current) or _of_what_is_up(inquiry, current):
        return said
    if current.well and inquiry.has(_GONE) and (back := _taken_back(inquiry)):
        return replace(current.reply, brief=(*back, *current.reply.brief[:1]))
    if other := lacked(inquiry, current) or (current.well and _felt_errors(inquiry, current)):
        return other
    if current.well and inquiry.plain.endswith("?") and not inquiry.has("why|what|how|when|which|who"):
        return current.answering(bad=asks_whether_bad(inquiry.plain))
    if current.well and inquiry.subject and inquiry.has(_WHY) and not inquiry.has(_DOWN):
        explained = _done_by_people(inquiry, current)
        if explained:
            return explained
    rests = any("is suspended" in trouble.what for trouble in current.troubles)
    of_subject = inquiry.subject is not None and (
        not current.about_topic or str(inquiry.subject) in current.reply.about
    )
    near = (current.well or rests) and not current.past and of_subject
    if near and (other := near_by(inquiry, current)):
        own = [s for s in current.reply.brief if rests and "is suspended" in s.text]
        return replace(other, brief=(*own, *(s for s in other.brief if s not in own)))
    if near and inquiry.has(_CANNOT) and not any(mention.sure for mention in inquiry.mentions):
        every = everything(inquiry)  # the name was a part of one: nobody asked about this workload
        current = every if every.troubles else current
    reply = with_reasons(inquiry, current)
    unexplained = current.well and reply.brief and " is well" in reply.brief[0].text
    complains = inquiry.only_tells or inquiry.has(_WHY)
    amiss = complains and (COMPLAINS.search(inquiry.text) or inquiry.has(_WHY))
    hint = _last_change(inquiry) if unexplained and amiss else None
    return replace(reply, brief=(*reply.brief[:1], hint, *reply.brief[1:])) if hint else reply


def _taken_back(inquiry: Inquiry) -> tuple[ReplySentence, ...]:
    """That a release was taken back within days, and with it what somebody misses now."""
    item = inquiry.rolled_out
    back = taken_back(inquiry, item.namespace, item.name) if item else None
    return back.sentences(inquiry) if back and inquiry.calls.now - back.at <= _NEWS else ()


def _felt_errors(inquiry: Inquiry, current: Situation) -> BuiltinReply | None:
    """What fails, where people get errors and the question only shares a word with the name of what is well."""
    sure = any(mention.sure for mention in inquiry.mentions)
    return near_by(inquiry, current) if not sure and GET_ERRORS.search(inquiry.text) else None


def _of_settings(inquiry: Inquiry, current: Situation) -> BuiltinReply | None:
    """Of a change that does not count yet, and of a job that comes at another hour than somebody expects."""
    if inquiry.has(SOMEBODY_SET) and inquiry.has("still|but|not|n't|only") and (late := unread(inquiry)):
        return replace(current.reply, brief=late)
    if inquiry.has(TWICE) and (jobs_of_one_work := doubled(inquiry)):
        return replace(current.reply, brief=jobs_of_one_work)
    words = set(re.findall(r"[a-z]{3,}", inquiry.text.lower()))
    spoken_of = [o for o in inquiry.names.objects if o.kind == "CronJob" and words & set(o.name.split("-"))]
    jobs = [*spoken_of, *(o for m in inquiry.mentions for o in m.objects if o.kind == "CronJob")]
    clocks = (of_its_clock(inquiry, WorkloadFacts(inquiry, job)) for job in jobs)
    clock = next(filter(None, clocks), None) if not inquiry.follows else None
    told = [*jobs, *filter(None, map(parse_ref, current.reply.about))]
    if current.well and COMPLAINS.search(inquiry.text) and (moved := moved_schedule(inquiry, told)):
        ran = (replace(s, text=s.text.removeprefix("Yes: ")) for s in current.reply.brief[:1])
        return replace(current.reply, brief=(*moved, *ran))
    return replace(current.reply, brief=(*clock, *current.reply.brief[:1])) if clock else None


def _of_what_is_up(inquiry: Inquiry, current: Situation) -> BuiltinReply | None:
    """Of a thing that serves, though the question says that it failed, restarted or lost pods."""
    item = inquiry.rolled_out if inquiry.has(_FEWER) else None
    if item and WorkloadFacts(inquiry, item).well and (why := by_itself(inquiry, item)):
        state = of_object(inquiry, item).reply
        return replace(state, brief=(*state.brief[:1], why))
    if current.well and current.past and inquiry.has(_FAILURE):
        return replace(current.reply, brief=tuple(reversed(current.reply.brief[:2])))
    if denied := _false_premise(inquiry, current):
        return denied
    if current.well and inquiry.has(_RESTARTED) and (restarted := _restarted(inquiry, current)):
        return restarted
    if current.well and inquiry.subjects and inquiry.has(_FAILURE) and current.reply.brief:
        first, *rest = current.reply.brief
        lead = replace(first, text=f"Nothing shows that: {first.text}")
        return replace(current.reply, brief=(lead, *rest))
    return None


def _false_premise(inquiry: Inquiry, current: Situation) -> BuiltinReply | None:
    """That a workload with some trouble is not down, or has not restarted, though the question says so."""
    if not current.troubles or not current.reply.brief or not inquiry.subjects:
        return None
    first, *rest = current.reply.brief
    item = inquiry.rolled_out if inquiry.surely_named else None
    held = WorkloadFacts(inquiry, item) if item else None
    up = held is not None and held.well and bool(held.wanted) and not first.text.startswith(ALL_READY)
    if inquiry.has(_WENT_DOWN) and (
        up or all(t.ready and t.what.startswith("logs ") for t in current.troubles)
    ):
        return replace(current.reply, brief=(replace(first, text=f"It is not down, but {first.text}"), *rest))
    if held and up and inquiry.has(_RESTARTED) and not any(pod.restarts for pod in held.pods):
        lead = _rolled_out_lately(inquiry, held)
        return current.reply.leading(
            lead or ReplySentence(f"No pod of {held.named.name} has restarted.", held.listed)
        )
    return None


def _restarted(inquiry: Inquiry, current: Situation) -> BuiltinReply | None:
    """When and why a pod of what is well now restarted last, as far as its status tells."""
    item = inquiry.rolled_out
    workload = WorkloadFacts(inquiry, item) if item else None
    last = last_restart(inquiry, workload) if workload else None
    if workload is None:
        return None
    if last is None:
        rollout = _rolled_out_lately(inquiry, workload)
        return replace(current.reply, brief=(rollout, *current.reply.brief[:1])) if rollout else None
    first = last.sentence(inquiry.calls.now, len(workload.pods))
    return replace(current.reply, brief=(first, *current.reply.brief[:1]))


def _rolled_out_lately(inquiry: Inquiry, workload: WorkloadFacts) -> ReplySentence | None:
    """That its pods are new because of a rollout, which looks like a restart."""
    newest = next(reversed(revisions(inquiry, workload.named)), None) if inquiry.has(r"restart\w*") else None
    if newest is None or newest.at is None or inquiry.calls.now - newest.at > _NEWS:
        return None
    what = f", which {in_words(newest.changes)}" if newest.changes else ""
    at = when(newest.at, inquiry.calls.now)
    said = f"No container restarted: its pods were replaced at {at} by revision {newest.number}{what}."
    return ReplySentence(said, (*newest.facts, *workload.listed))


def _last_change(inquiry: Inquiry) -> ReplySentence | None:
    """Where nothing shows a failure, what changed last is the best hint: of the thing itself, else of everything today."""
    item, now = inquiry.rolled_out, inquiry.calls.now
    own = last_change(inquiry, item) if item else None
    amiss = COMPLAINS.search(inquiry.text) is not None
    if own and now - own.at <= (_WEEKS if amiss else _NEWS):
        return ReplySentence(f"Its last change: {own.said}.", own.facts)
    if not amiss:
        return None
    changes = inquiry.calls.read("recent_changes", minutes=_TODAY, what=["rollout", "edit"])
    sentences = (
        sentence for line in changes.lines[1:2] for sentence in changed.of_line(inquiry, changes, line)
    )
    first = next(sentences, None)
    return replace(first, text=f"The last change of anything here: {first.text}") if first else None


def _done_by_people(inquiry: Inquiry, situation: Situation) -> BuiltinReply | None:
    """Why something was done to a thing that is well now: a note on it, else its newest change with its reason."""
    item = inquiry.subject
    if item is None:
        return None
    why = note(WorkloadFacts(inquiry, item))
    changed_ = revisions(inquiry, item) if item.kind in ROLLED_OUT else []
    newest = next((r for r in reversed(changed_) if r.changes), None)
    # A revision that was rolled back to has no time of its own, and is news.
    late = newest is not None and (newest.at is None or inquiry.calls.now - newest.at <= _LATELY)
    said = [why] if why else []
    if newest and late:
        at = f" at {when(newest.at, inquiry.calls.now)}" if newest.at else ""
        cause = f" (“{shortened(newest.cause, 100)}”)" if newest.cause else ""
        text = f"Revision {newest.number} {in_words(newest.changes)}{at}{cause}."
        said.append(ReplySentence(text, newest.facts))
    return replace(situation.reply, brief=(*said, *situation.reply.brief)) if said else None


ASPECT = Aspect(
    name="cause",
    offers="why something fails",
    cues=cues(
        r"""
        4 why|how come|what caused|root cause|rca|what (?:broke|made|makes) it
        3 reason|cause|explain|investigate|diagnose|debug|troubleshoot|figure out
        5 whose (?:cert\w*|key|token)
        1 what happened|fail\w*|crash\w*|errors?|broken|does not|doesnt|cannot|cant|timeouts?|5\d\d|slow|blocked|blocking|waiting for
        2 what(?:'?s| is) it (?:waiting for|blocked by|stuck on)
        """
    ),
    examples=lines(
        """
        why does it keep dying
        what is the reason for the outage
        it returns errors, what is going on
        why can't users log in
        what made it fall over
        it does not get ready, what blocks it
        explain the timeouts
        customers say they do not get their confirmation
        what is it waiting for
        why is it failing
        what is wrong in it
        what is wrong with it
        what is broken
        is anything broken in namespace it
        why is deployment it not ready
        why does it crash
        why is the pod crash looping
        why is it restarting all the time
        why are pods pending
        why is it down
        why is it slow
        what is the root cause of this incident
        what is the cause of the errors in it
        diagnose it
        investigate the alert for it
        triage this alert
        help me debug it
        it does not start, why
        what happened to it
        why did it fail
        find the reason for the crash
        is it healthy
        is everything ok in it
        is everything fine with the cluster
        are there any problems right now
        users get 500 errors from it
        it is unavailable
        the rollout of it is stuck
        why can the image not be pulled
        why was it oom killed
        what caused the outage of it
        explain the failure of it
        what is the health of it
        it keeps dying
        find out what is wrong
        did it recover
        is prod doing alright
        how is prod doing
        how healthy is prod
        how is the cluster doing overall
        is the cluster in good shape
        health check of it
        check whether it is fine
        is it ok
        is it up and well
        any trouble in it
        any issues with it
        what is on fire
        something is off, dig into it
        something seems wrong with it
        it is acting up
        it seems sick, have a look
        i got paged for it
        we got an alert about it, what is up
        it is flapping, what is the story
        it keeps falling over
        it broke, root cause please
        it never came up after the deploy
        investigate why it does not come up
        why is it not getting scheduled
        what is holding up it
        one of the pods of it does not get ready, why
        it had memory trouble, what happened
        customers complain about it
        people say it is slow, is it ok
        look into it please
        can you figure out what is going on with it
        what is the problem with it
        what do you make of it
        it is degraded
        is there an incident in prod
        it times out
        why can nobody reach it
        what is making it crash
        it went down last night, what happened
        what is the state of the cluster
        is everything green
        does anything need my attention
        anything broken that i should know about
        it returns 503, please have a look
        latency of it is through the roof, what is going on
        it: sick or fine
        it did not produce anything this morning
        something smells in prod
        check prod for trouble
        it is behaving strangely, check it
        give me a quick health check of the cluster
        it has some trouble, can you confirm
        is there anything i should worry about
        it did not run tonight, why
        the pods in prod do not start, what could be the reason
        triage prod
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^\W*(?:and |so )?why (?:(?:is|are|was) .*\bfull\b|(?:is |are |do |does )?(?:there |we |it )?(?:have |has )?only\b)|^(?:\S+ ){7,}.*\b(?:any ideas?|what(?:'?s| is) (?:going on|wrong|happening)|what happened|what am i missing)\W*$|\bever (?:gonna |going to )?(?:start|come up|run)\b"
    ),
)
