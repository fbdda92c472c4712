"""Whether a release went out: the version that runs, and the rollout that is stuck."""

from __future__ import annotations

import re
from dataclasses import replace

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects import lastrun
from interlock.agent.builtin.facts.beginnings import edit_behind, reason
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.podlog import last_words
from interlock.agent.builtin.facts.rollouts import revisions
from interlock.agent.builtin.facts.suspects import behind
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.names import ROLLED_OUT
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.sentences import condition
from interlock.agent.builtin.situation import situation
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import listed, when

VERSION = re.compile(r"\bv?(\d+(?:\.\d+)+)")

_NEW = r"new (?:\w+ )?(?:release|version)|(?:released|deployed|updated|upgraded) (?:today|yesterday|lately|recently)"
_CLEAR, _COMPARED, _SEVERAL = 0.8, 4, 2
_HELD_UP = r"stuck|hang\w*|hung|fail\w*|broken|blocked|slow|wrong|problems?|issues?"
_ROLLOUT = r"releas\w*|version|deploy\w*|roll\w*|ship\w*|live|build|image|tag"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Yes with version and time, or what holds it up; of a job whether it ran."""
    if any(o.kind in ("CronJob", "Job") for o in inquiry.subjects):
        return lastrun.reply(inquiry)
    asked = VERSION.search(inquiry.text)
    named = inquiry.rolled_out and any(mention.sure for mention in inquiry.mentions)
    spoken_of = asked or inquiry.has(_ROLLOUT) or (named and inquiry.has("new"))
    if not spoken_of and lastrun.job_of(inquiry):
        return lastrun.reply(inquiry)
    if not spoken_of and inquiry.has("go out|went out|gone out"):
        return situation(inquiry).reply  # mails and letters go out too
    item = _latest(inquiry) or inquiry.rolled_out or (with_version(inquiry, asked[1]) if asked else None)
    if item is None:
        return situation(inquiry).reply
    workload = WorkloadFacts(inquiry, item)
    history = revisions(inquiry, item)
    latest = history[-1] if history else None
    at = f" at {when(latest.at, inquiry.calls.now)}" if latest and latest.at else ""
    facts = (*workload.readiness(), *(latest.facts if latest else ()))
    section = Section("Rollout", facts)
    version = workload.version
    if inquiry.has(_NEW) and latest and latest.at and not latest.changes and version:
        text = f"No: {item.name} still runs {version}; it was only restarted{at}."
        return BuiltinReply(brief=(ReplySentence(text, facts),), sections=(section,), about=(str(item),))
    if asked and version and not version.lstrip("v").startswith(asked[1]):
        running = listed(list(workload.served_by)) or version
        stuck = "" if version in workload.served_by else f", and its rollout of {version} is not done"
        first = ReplySentence(f"No: {item.name} runs {running}{stuck}.", facts)
        return BuiltinReply(brief=(first,), sections=(section,), about=(str(item),))
    if workload.rolled_out:
        whether = inquiry.has(
            "live|out|through|deployed|released|done|finish\\w*|complete\\w*|up|work|yet|succeed\\w*"
        )
        first = ReplySentence(
            f"{'Yes: ' if whether else ''}{item.name} {version} is out{at}, {workload.ready} of {workload.wanted} pods ready.".replace(
                "  ", " "
            ),
            facts,
        )
        return BuiltinReply(brief=(first,), sections=(section,), about=(str(item),))
    ready = [pod for pod in workload.pods if pod.ready]
    if version and ready and len(workload.pods) == len(ready) and workload.served_by == (version,):
        short = f"{workload.ready} of {workload.wanted} pods are there"
        said = ReplySentence(f"Yes: {item.name} {version} is out{at}, but {short}.", facts)
        more = (condition(t) for t in diagnose(inquiry, item).active[:1])
        return BuiltinReply(brief=(said, *more), sections=(section,), about=(str(item),))
    own = [t for t in diagnose(inquiry, item).active if t.subject.name == item.name]
    first = ReplySentence(
        f"{'Yes' if inquiry.has(_HELD_UP) else 'No'}: the rollout of {item.name} {version}{at} is not done.".replace(
            "  ", " "
        ),
        facts,
    )
    rest = situation(inquiry).reply
    why = reason(inquiry, own[0], edit_behind(inquiry, own[0])) if own else None
    awaited = behind(inquiry, own[0]) if own else None
    troubles = [awaited] if awaited else own[:1]
    why = last_words(inquiry, awaited.subject) if awaited else why
    brief = (first, *map(condition, troubles), *([why] if why else []))
    return replace(rest, brief=brief, about=(str(item),)).with_sections(section)


def _latest(inquiry: Inquiry) -> ObjectRef | None:
    """Of several workloads that share a word of the question the one that was rolled out last."""
    weak = next((m for m in inquiry.mentions if not m.sure and m.score < _CLEAR), None)
    items = [o for o in weak.objects if o.kind in ROLLED_OUT][:_COMPARED] if weak else []
    if len(items) < _SEVERAL or any(mention.sure for mention in inquiry.mentions):
        return None
    dated = [
        (history[-1].at, item) for item in items if (history := revisions(inquiry, item)) and history[-1].at
    ]
    return max(dated, key=lambda pair: str(pair[0]), default=(None, None))[1]


def with_version(inquiry: Inquiry, version: str) -> ObjectRef | None:
    """The workload whose image has this tag."""
    for kind in ROLLED_OUT:
        found = inquiry.calls.read(
            "kubernetes_list", kind=f"{kind.lower()}s", namespace=inquiry.namespace, limit=1000
        )
        for row in found.rows:
            if any(image.rpartition(":")[2].lstrip("v").startswith(version) for image in row.names("images")):
                return ObjectRef(kind, row.text("namespace"), row.text("name"))
    return None


ASPECT = Aspect(
    name="release",
    offers="whether a release went out",
    cues=cues(
        r"""
        5 (?:did|has|is) (?:\w+ |[\d.]+ ){0,6}(?:go|gone|went|been) (?:out|live|through|deployed|released)|rollout status|is the (?:rollout|deploy|deployment) (?:done|finished|stuck)
        5 ^(?:is|are) (?:\w+ ){1,5}out(?: yet| now)?\??$
        3 released?|deployed|shipped|live|went out|go out|gone out|rolled out|rollout|did (?:my|the) deploy
        """
    ),
    examples=lines(
        """
        is the new version live
        did the rollout finish
        has it been deployed
        is version 4.2 out yet
        did the release go through
        did my deploy work
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^(?:did|has|is|was) .*\b(?:release|deploy(?:ment)?|rollout)\b.*\b(?:go|gone|went|get|got|make it) (?:out|through|live)\b"
    ),
)
