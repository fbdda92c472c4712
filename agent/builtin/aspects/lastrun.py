"""The last run of a job: when, whether it succeeded, and what it logged."""

from __future__ import annotations

import re

from interlock.agent.builtin.aspect import Aspect, all_aspects, cues, lines
from interlock.agent.builtin.facts.jobs import last_run
from interlock.agent.builtin.facts.statements import said_of
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply
from interlock.agent.builtin.situation import situation
from interlock.core.clusters.objects import ObjectRef

_WENT_OUT = r"new\b.* (?:go|went|gone|get|got) (?:out|live)|deploy(?:ment)?|rollout|release|upgrade"
_DEEDS = {
    "paid": "pay", "payout": "pay", "payouts": "pay", "payment": "pay", "payments": "pay",
    "mailed": "mail", "mails": "mail", "mailer": "mail", "emails": "mail", "billed": "bill", "billing": "bill", "bills": "bill",
    "invoiced": "invoice", "invoices": "invoice", "invoicing": "invoice", "imported": "import", "exported": "export",
    "synced": "sync", "recorded": "record", "recorder": "record", "published": "publish", "trained": "train", "training": "train",
    "closed": "close", "settled": "settle", "reminded": "remind", "reminders": "remind", "reminder": "remind",
}  # fmt: skip
"""What was done, as the name of a job says it."""
_COPIES = re.compile(r"backup|dump|snapshot|-copy\b|archive")


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The last run of the named job, or of the one that the topic speaks of."""
    no_job = not any(o.kind in ("CronJob", "Job") for o in inquiry.subjects)
    if inquiry.rolled_out and inquiry.has(_WENT_OUT) and no_job and any(m.sure for m in inquiry.mentions):
        return all_aspects()["release"].reply(inquiry)
    item = job_of(inquiry)
    ahead = inquiry.has("will|tonight|tomorrow|next") and not inquiry.has("did|has|ran")
    return last_run(inquiry, item, again=ahead) if item else situation(inquiry).reply


def _by_deed(inquiry: Inquiry) -> ObjectRef | None:
    """The only CronJob whose name says what was to be done: `did the farmers get paid` asks for milk-pay."""
    done = {_DEEDS[word] for word in inquiry.plain.rstrip("?").split() if word in _DEEDS}
    jobs = [o for o in inquiry.names.objects if o.kind == "CronJob" and _parts(o) & done] if done else []
    return jobs[0] if len(jobs) == 1 else None


def _parts(item: ObjectRef) -> set[str]:
    return {part for word in item.name.split("-") for part in (word, _DEEDS.get(word, word))}


def job_of(inquiry: Inquiry) -> ObjectRef | None:
    """The job that the question names, or that its words speak of."""
    copies = [o for o in inquiry.names.objects if o.kind == "CronJob" and _COPIES.search(o.name)]
    of_it = [job for job in copies if any(job.name.startswith(o.name) for o in inquiry.named)]
    if inquiry.has("back(?:ed)? (?:it )?up"):
        return next(iter(of_it or copies), None)
    sure = any(o.kind in ("CronJob", "Job") for o in inquiry.named)
    if inquiry.has("(?:backup|dump|snapshot|copy|copia)s?") and len(of_it or copies) == 1 and not sure:
        return (of_it or copies)[0]
    if not any(m.sure for m in inquiry.mentions) and not inquiry.follows and (told := _by_deed(inquiry)):
        return told
    named = next((o for o in inquiry.subjects if o.kind in ("CronJob", "Job")), None)
    meant = [o for m in inquiry.mentions if not m.sure for o in m.objects if o.kind in ("CronJob", "Job")]
    if named or meant or inquiry.workload:
        return named or next(iter(meant), None)
    every = [o for o in inquiry.names.objects if o.kind == "CronJob"]
    jobs = [o for o in every if o.namespace == inquiry.namespace] if inquiry.namespace else every
    if len(jobs) == 1 and not inquiry.topic:
        return jobs[0]
    statements = said_of(inquiry, inquiry.topic, namespace=inquiry.namespace) if inquiry.topic else []
    return next((s.workload for s in statements if s.workload and s.workload.kind == "CronJob"), None)


ASPECT = Aspect(
    name="lastrun",
    offers="when a job ran last and how it ended",
    cues=cues(
        r"""
        5 when did (?:it|the \w+) (?:work|run|succeed|finish) last|(?:worked|ran) last
        5 last (?:successful|succe\w+|good|worked?) |when did (?:it|the \w+|\w+) last (?:work|succeed|run|finish|complete)
        5 ^is (?:it|the \w+|\w+) (?:\w+ )?(?:done|finished|through|complete)(?: yet)?
        6 when was the last it|last it run
        4 last run|last ran|when did it (?:last )?run|did (?:\w+ ){0,5}(?:run|finish|complete|succeed|go through|go out|work)(?: \w+)? (?:last night|tonight|today|this morning|yesterday|overnight)
        3 did (?:it|the \w+|\w+) (?:\w+ )?(?:run|finish|complete|succeed)|(?:it|has|did|\w+) ran\b|has (?:it|the \w+) run|executed|nightly|ran\?
        2 last night|succeeded|backup|cron ?job|batch|sync|import|export|finished
        """
    ),
    examples=lines(
        """
        when did the backup job last run
        did the nightly import succeed
        result of the last run
        did last night's report finish
        has the cleanup job run yet
        did the batch complete
        """
    ),
    reply=reply,
    certain=re.compile(
        r"\bbacked up\b|^did \w+ back (?:it )?up\b|^(?:did|has|was|were) .*\b(?:backups?|dumps?|snapshots?)\b.*\b(?:work\w*|run|ran|ok|fine|succeed\w*|finish\w*|go through|done)\b"
    ),
)
