"""Whether an action on the subject is safe: what it would touch, and whether it would help. Nothing is changed."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects.release import VERSION
from interlock.agent.builtin.facts.beginnings import quota_behind
from interlock.agent.builtin.facts.changed_settings import changed_setting
from interlock.agent.builtin.facts.claimed_trouble import ClaimedTrouble
from interlock.agent.builtin.facts.closed_nodes import closed_node
from interlock.agent.builtin.facts.diagnosis import diagnose
from interlock.agent.builtin.facts.disruption import blocked, kept_at_least
from interlock.agent.builtin.facts.hopes import of_a_rollback, of_ending_a_run, of_fewer_pods, too_large_for
from interlock.agent.builtin.facts.jobs import last_run
from interlock.agent.builtin.facts.log_history import usual_errors
from interlock.agent.builtin.facts.notes import BACK_AGAIN, READ_FIRST, note
from interlock.agent.builtin.facts.objections import brings_in, forbids, lacks_gpus, only_revision, resumed
from interlock.agent.builtin.facts.restarts import last_restart
from interlock.agent.builtin.facts.started_jobs import job_before
from interlock.agent.builtin.facts.statements import all_said
from interlock.agent.builtin.facts.suspects import last_change, suspected_of
from interlock.agent.builtin.facts.went_back import taken_back
from interlock.agent.builtin.facts.workload import LIST, WorkloadFacts
from interlock.agent.builtin.measured import sentence, used
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.sentences import advice, condition
from interlock.agent.builtin.situation import situation
from interlock.agent.builtin.situation_model import Situation, continued
from interlock.agent.citations.sentences import quoted_line
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import counted, listed
from interlock.tools.diagnose.report.trouble import change_in_words

_ACTIONS = (
    (
        "rerun",
        r"let (?:\S+ ){1,6}run|re-?run\w*|run (?:it|that|the \w+)? ?(?:\w+ )?again|retry|run the \w+ again",
    ),
    (
        "roll back",
        r"roll(?:ing)? ?(?:it |that |this )?back|rollback|undo|revert|downgrade|(?:go|going|switch|change|put|set|bring)(?: [\w-]+)? back (?:to|on) (?:the )?(?:\w+-?)*(?: ?v?\d[\w.]*|old|previous|last|earlier|former|version)",
    ),
    ("empty", r"flush\w*|wipe|purge|truncate|(?:empty|clear) (?:it|the|that|this)"),
    ("restart", r"restart\w*|reboot|bounce|recycle|redeploy\w*|re-?create"),
    ("delete", r"(?:force )?delet\w*|kill\w*|remov\w*|evict"),
    ("drain", r"drain\w*|cordon\w*"),
    (
        "scale",
        r"scal\w*|raise|increase|add (?:more|\d+)|more (?:pods|replicas|workers)|turn (?:it )?off|shut ?down|stop\w*",
    ),
)
_FOR_HELP = r"should|to (?:fix|solve|repair|cure|stop|get)|helps?|fix(?:es)?|solves?"
_PUT_BACK = (
    r"(?:put|set|change|switch|turn|roll)(?:ing)? (?:\w+ )?back|undo|revert|rollback|how it was|what it was"
)
_LOST_NODE = re.compile(r"does not go away: (Node \S+), which is NotReady")
_RESUME = r"(?:turn|switch|put|bring)(?: [\w-]+){0,3} (?:back )?on|(?:put|bring|take|let) (?:it|that|them) back(?: in)?|uncordon\w*|resume|enable|unsuspend|reactivate"
_ROLL_OUT = r"roll(?:ing)? (?:\w+ )?out|(?:re-?)?releas(?:e|ing)|(?:re-?)?deploy(?:ing)?|ship(?:ping)?|try"
_RAISE = r"raise|increase|grow|extend|more"
_OF_MEMORY = r"memory|mem|ram|oom\w*|limits?"
_AS_A_TRY = r"test|one|safe|ok|okay|fine|for maintenance"
"""Who asks so wants to know what breaks, not what helps."""
_OLD = timedelta(days=1)
_TO = re.compile(r"\b(?:to|auf|a|à) (\d{1,4})\b")
_OTHER_KINDS = r"(?:network ?)?polic(?:y|ies)|netpol|config ?maps?|secrets?|quotas?|ingress\w*|pvcs?|volumes?|claims?|namespaces?|roles?"
"""What deleting a workload says nothing about."""
_BUDGET = "PodDisruptionBudget"
_POLICY = re.compile(r"\bNetworkPolicy [\w.-]*\w")
REQUEST = {
    "roll back": "rollout-undo",
    "restart": "rollout-restart",
    "delete": "delete-pod",
    "drain": "drain",
    "scale": "scale",
    "rerun": "run-job",
}


def action_in(plain: str) -> str:
    """The action that a question speaks of, or ''."""
    return next((name for name, pattern in _ACTIONS if re.search(rf"\b(?:{pattern})\b", plain)), "")


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Yes or no with the reason: what runs, how it is replaced, whether it would help."""
    action = action_in(inquiry.plain) or "restart"
    if action in ("delete", "empty") and inquiry.has(_OTHER_KINDS):
        return _of_another_kind(inquiry)
    node = next((o for o in inquiry.subjects if o.kind == "Node"), None)
    node = node or (closed_node(inquiry) if inquiry.has("uncordon") else None)
    current = situation(inquiry)
    if node and inquiry.has(_RESUME) and (again := too_large_for(inquiry, node) or resumed(inquiry, node)):
        return again
    if node and not (current.troubles and action in ("restart", "rerun", "roll back")):
        return _node(inquiry, node)
    # A budget that holds up a drain is no trouble of the workload.
    current = replace(
        current, troubles=tuple(t for t in current.troubles if t.subject.kind != _BUDGET or action == "drain")
    )
    active = current.troubles
    item = _meant(inquiry, action, node) or (active[0].subject if active else None)
    if item is None:
        return current.reply
    if action == "empty":
        return _emptied(inquiry, item)
    if (
        active
        and action in ("delete", "scale")
        and not inquiry.named
        and (job := job_before(inquiry, active[0]))
    ):
        return _rerun(inquiry, job.named)
    if item.kind in ("CronJob", "Job") or action == "rerun":
        return _of_a_job(inquiry, action, item)
    workload = WorkloadFacts(inquiry, item)
    if workload.wanted == 0:
        return BuiltinReply(brief=tuple(_well(action, workload)), about=(str(item),))
    own = next(
        (
            t
            for t in diagnose(inquiry, item).active
            if t.subject.name == item.name and t.subject.kind != _BUDGET
        ),
        None,
    )
    if released := _once_more(inquiry, item):
        return released
    said = _objection(inquiry, action, workload, own, current) or _weighed(
        inquiry, action, workload, own, current
    )
    return BuiltinReply(brief=tuple(said), sections=current.reply.sections, about=(str(item),))


def _of_a_job(inquiry: Inquiry, action: str, item: ObjectRef) -> BuiltinReply:
    """Whether it may be resumed, whether ending a run that hangs helps, else whether a new run would succeed."""
    again = resumed(inquiry, item) if item.kind == "CronJob" and inquiry.has(_RESUME) else None
    ended = of_ending_a_run(inquiry, item) if action == "delete" else None
    return again or ended or _rerun(inquiry, item)


def _once_more(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply | None:
    """That a version was taken back once, where somebody wants to roll it out again."""
    version = VERSION.search(inquiry.text)
    back = taken_back(inquiry, item.namespace, item.name) if version and inquiry.has(_ROLL_OUT) else None
    if version is None or back is None or back.old != version[1]:
        return None
    return BuiltinReply(brief=back.sentences(inquiry, "Better not: "), about=(str(item),))


def _objection(
    inquiry: Inquiry, action: str, workload: WorkloadFacts, own: ClaimedTrouble | None, current: Situation
) -> Sequence[ReplySentence]:
    """What settles the question before anything is weighed."""
    item = workload.named
    if action == "roll back" and (only := only_revision(inquiry, item)):
        return [only, *([s for s in (condition(own), advice(own)) if s] if own else [])]
    if own:
        return []
    if current.well is None and diagnose(inquiry, item).facts("symptom"):
        text = f"Nothing shows that it would help to {action}: {item.name} has errors that no known cause explains."
        return [ReplySentence(text), *current.reply.brief]
    return brings_in(inquiry, workload) or lacks_gpus(inquiry, workload) if action == "restart" else []


def _weighed(
    inquiry: Inquiry, action: str, workload: WorkloadFacts, own: ClaimedTrouble | None, current: Situation
) -> Sequence[ReplySentence]:
    """What the action would touch, and whether it helps against the trouble: its own, or one that it suffers from."""
    if own:
        return _of_unwell(inquiry, action, workload, own)
    item = workload.named
    change = changed_setting(inquiry, item) if action == "restart" else None
    said: Sequence[ReplySentence] = _suffering(action, workload, current) or _of_well(
        inquiry, action, workload
    )
    if change is None:
        return said
    lead = f"It would not help: after a restart {item.name} still has {change.name} = {change.change.new}."
    return [ReplySentence(lead, change.revision.facts), change.advice(), *said[:1]]


def _suffering(action: str, workload: WorkloadFacts, current: Situation) -> list[ReplySentence]:
    """That the action does not help where the trouble is another's; whether it would be safe all the same."""
    if not current.troubles:
        return []
    item, cause = workload.named, current.troubles[0]
    safe = workload.well and _well(action, workload)[0].text.startswith("Yes")
    head = "It would be safe, but not help" if safe else "It would not help"
    why = continued(condition(cause, near=item.namespace).text)
    first = f"{head}: {why}" if safe else f"{head}: {item.name} fails because {why}"
    return [s for s in (ReplySentence(first, cause.facts), advice(cause)) if s]


def _of_unwell(
    inquiry: Inquiry, action: str, workload: WorkloadFacts, trouble: ClaimedTrouble
) -> list[ReplySentence]:
    """Whether the action helps against the trouble, and what it would cost."""
    if inquiry.has(_RAISE) and "raise " in trouble.next:
        return _raised(inquiry, trouble)
    if trouble.culprit and inquiry.has(_PUT_BACK):
        undo = trouble.advice().removeprefix("Next: ").rstrip(".")
        return [ReplySentence(f"Yes, that should help: {undo}.", trouble.facts), condition(trouble)]
    item = workload.named
    hopes = of_a_rollback if action == "roll back" else of_fewer_pods if action == "scale" else None
    if hopes and (hope := hopes(inquiry, item, trouble)):
        return [*hope, condition(trouble)]
    return _in_trouble(
        action,
        item,
        trouble,
        for_help=not inquiry.has(_AS_A_TRY),
        asks_help=inquiry.has("would|will|does") and inquiry.has(_FOR_HELP),
        struggling=any(not pod.ready for pod in workload.pods),
    )


def _raised(inquiry: Inquiry, trouble: ClaimedTrouble) -> list[ReplySentence]:
    """That more of what is short helps; what people wrote on its quota goes first."""
    quota = quota_behind(trouble)
    wrote = note(WorkloadFacts(inquiry, quota)) if quota else None
    first = ReplySentence(f"Yes, that should help: {trouble.next.rstrip('.')}.", trouble.facts)
    lead = (
        replace(wrote, text=wrote.text.replace("A note on it", "Read first: a note on the quota"))
        if wrote
        else None
    )
    return [*([lead] if lead else []), first, condition(trouble)]


def _of_another_kind(inquiry: Inquiry) -> BuiltinReply:
    """What is no workload, such as a network policy: who relies on it stands nowhere."""
    here = situation(inquiry)
    current = here.reply
    blocking = ((t, match) for t in here.troubles if (match := _POLICY.search(t.what)))
    trouble, policy = next(blocking, (None, None))
    if trouble and policy and inquiry.has("(?:network ?)?polic(?:y|ies)|netpol"):
        text = f"It would help, but then everything gets in that {policy[0]} keeps out."
        said = (ReplySentence(text, trouble.facts), advice(trouble), condition(trouble))
        return replace(current, brief=tuple(s for s in said if s))
    first = ReplySentence("I cannot tell what would follow: who relies on it is not recorded in the cluster.")
    return replace(current, brief=(first, *current.brief))


def _meant(inquiry: Inquiry, action: str, node: ObjectRef | None) -> ObjectRef | None:
    """What would be acted upon: a job runs again, and only what has revisions is rolled back."""
    if action == "rerun" and (job := _job(inquiry)):
        return job
    if action == "roll back" and inquiry.rolled_out:
        return inquiry.rolled_out
    return inquiry.workload if not node else None


def _emptied(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply:
    """What a note says of its data; whose they are stands nowhere else."""
    users = [said.fact for said in all_said(inquiry, item) if said.about == "annotation"]
    wrote = note(WorkloadFacts(inquiry, item))
    first = ReplySentence(
        f"I cannot tell: nothing here says whose data {item.name} holds, and they would be lost."
    )
    return BuiltinReply(
        brief=(wrote or first,), sections=(Section("Notes", tuple(users)),), about=(str(item),)
    )


def _of_well(inquiry: Inquiry, action: str, workload: WorkloadFacts) -> list[ReplySentence]:
    """The same for a healthy workload: what people wrote on it, and what keeps its pods, go first."""
    if action == "scale" and inquiry.has(_OF_MEMORY) and (grown := _more_memory(inquiry, workload)):
        return grown
    target = _TO.search(inquiry.plain)
    budget = kept_at_least(inquiry, workload.named, int(target[1])) if target and action == "scale" else None
    if action == "roll back" and (reason := suspected_of(inquiry, workload.named, diagnose(inquiry).active)):
        return [_well(action, workload)[0], reason]
    if action in ("restart", "roll back") and workload.wanted and inquiry.has(_FOR_HELP):
        change = last_change(inquiry, workload.named)
        since = (
            f", and its last change is older: {change.said}"
            if change and inquiry.calls.now - change.at > _OLD
            else ""
        )
        facts = (*workload.readiness(), *(change.facts if since and change else ()))
        no_help = ReplySentence(
            f"Nothing shows that it would help: {workload.named.name} is well{since}.", facts
        )
        safe = _well(action, workload)[0]
        safe = replace(safe, text=safe.text.replace("Yes: ", "It would be safe: ", 1))
        usual = usual_errors(inquiry, diagnose(inquiry, workload.named))
        return [no_help, *filter(None, [usual]), safe]
    more = target and action == "scale" and workload.wanted is not None and int(target[1]) >= workload.wanted
    grows = ReplySentence("Yes: more pods take none away, where nodes and quota have room for them.")
    said = [budget] if budget else [grows] if more else _well(action, workload)
    wrote = note(workload) if workload.wanted else None
    if wrote is None:
        return said
    if budget is None and forbids(wrote.text):
        lead = note(workload, lead=READ_FIRST) or wrote
        return [lead, replace(said[0], text=said[0].text.removeprefix("Yes: "))]
    back = action == "scale" and not target and BACK_AGAIN.search(wrote.text)
    return [wrote, *said[1:]] if back else [said[0], wrote, *said[1:]]


def _more_memory(inquiry: Inquiry, workload: WorkloadFacts) -> list[ReplySentence]:
    """Whether more memory is needed: when it last was killed for the lack of it, and what it uses now."""
    last, now = last_restart(inquiry, workload), inquiry.calls.now
    if last is None or last.reason != "OOMKilled":
        return []
    need = "It may help" if now - last.at <= _OLD else "Not now"
    restart = last.sentence(now, len(workload.pods))
    first = replace(restart, text=f"{need}: {restart.text[:1].lower()}{restart.text[1:]}")
    use = used(inquiry, workload.named, "memory")
    return [first, *([sentence(workload.named, "memory", use, whether=False)] if use else [])]


def _node(inquiry: Inquiry, node: ObjectRef) -> BuiltinReply:
    """What is down while a node is away: the workloads that have no ready pod elsewhere."""
    found = inquiry.calls.read(LIST, kind="pods", limit=1000)
    here: dict[ObjectRef, None] = {}
    away: set[ObjectRef] = set()
    for row in found.rows:
        owner = _owner(row.text("name"), row.text("namespace"), inquiry)
        runs = row.text("status") not in ("Completed", "Succeeded", "Failed")
        if owner is None or owner.kind == "DaemonSet" or not runs:
            continue
        if row.text("node") == node.name:
            here[owner] = None
        else:
            away.add(owner)
    if stops := next(filter(None, (blocked(inquiry, owner) for owner in here)), None):
        return BuiltinReply(brief=(stops,), sections=(Section("Budget", stops.facts),), about=(str(node),))
    alone = [owner.name for owner in here if owner not in away]
    facts = tuple(found.fact(quoted_line(line)) for line in found.lines if node.name in line.split())
    if alone:
        verb = "runs" if len(alone) == 1 else "run"
        said = f"Not without an interruption: {listed(alone, 6)} {verb} only on {node.name}."
    elif here:
        said = f"Yes: each workload on {node.name} has pods on other nodes too."
    else:
        said = f"Yes: no pod is on {node.name} but those that every node has."
    return BuiltinReply(
        brief=(ReplySentence(said, facts),), sections=(Section("Pods on it", facts[:24]),), about=(str(node),)
    )


def _owner(name: str, namespace: str, inquiry: Inquiry) -> ObjectRef | None:
    owner = inquiry.names.owner(ObjectRef("Pod", namespace, name))
    return owner if owner.kind != "Pod" else None


def _in_trouble(
    action: str,
    item: ObjectRef,
    trouble: ClaimedTrouble,
    *,
    for_help: bool,
    struggling: bool,
    asks_help: bool,
) -> list[ReplySentence]:
    """Whether the action would help, and what it costs."""
    serving = (
        f" {counted(trouble.ready, 'pod')} still {'serves' if trouble.ready == 1 else 'serve'}."
        if trouble.ready
        else ""
    )
    if action == "delete" and (lost := _LOST_NODE.search(trouble.what)):
        # Kubernetes docs, "Force Delete StatefulSet Pods": the name is freed while the old pod may still run.
        first = f"Only once {lost[1]} is certainly off: else the old pod may still run beside the new one and write to its volume."
        return [ReplySentence(first, trouble.facts), condition(trouble)]
    if action == "roll back" and trouble.change:
        untouched = not for_help and trouble.wanted and (trouble.ready or 0) >= trouble.wanted and struggling
        head = "Yes, the old pods keep serving, and it should help" if untouched else "It should help"
        first = f"{head}: {item.name} {trouble.what} since revision {trouble.revision} {change_in_words(trouble.change)}."
        hurry = (
            [ReplySentence(f"There is no hurry:{serving}", trouble.facts)]
            if serving and not untouched
            else []
        )
        return [ReplySentence(first, trouble.facts), *hurry, *filter(None, [advice(trouble)])]
    if trouble.next.startswith(action) or (action == "restart" and trouble.next.startswith("delete pod")):
        return [
            ReplySentence(f"Yes, that should help: {trouble.next.rstrip('.')}.", trouble.facts),
            condition(trouble),
        ]
    if not asks_help and trouble.ready == 1 and action in ("restart", "delete", "drain", "scale"):
        first = f"Better not: only one pod of {item.name} still serves, and it would stop too."
        said = (ReplySentence(first, trouble.facts), condition(trouble), advice(trouble))
        return [sentence for sentence in said if sentence]
    if not asks_help and trouble.ready and struggling and action in ("restart", "delete"):
        first = f"Better not: new pods of {item.name} do not get ready now, and {counted(trouble.ready, 'old one')} would go. It {trouble.what}."
        return [s for s in (ReplySentence(first, trouble.facts), advice(trouble)) if s]
    if trouble.ready and action in ("restart", "delete") and not for_help:
        first = f"You can: other pods of {item.name} serve meanwhile. It does not help, though: {item.name} {trouble.what}."
        return [s for s in (ReplySentence(first, trouble.facts), advice(trouble)) if s]
    head = (
        f"It does no further harm, since {item.name} is already down, but it" if trouble.ready == 0 else "It"
    )
    first = f"{head} does not help to {action}: {item.name} {trouble.what}.{serving}"
    return [s for s in (ReplySentence(first, trouble.facts), advice(trouble)) if s]


def _well(action: str, workload: WorkloadFacts) -> list[ReplySentence]:
    """What a healthy workload loses by the action."""
    item = workload.named
    if workload.ready is None or workload.wanted is None:
        return [ReplySentence(f"I cannot tell: {item} has no replicas of its own.")]
    if workload.wanted == 0:
        rests = ReplySentence(f"It runs no pod: {item.name} is scaled to 0.", workload.facts("spec.replicas"))
        why = note(workload)
        return [rests, why or ReplySentence("Nothing on it says why.")]
    strategy = workload.object.text("spec", "strategy", "type") or workload.object.text(
        "spec", "updateStrategy", "type"
    )
    facts = (*workload.readiness(), *workload.facts("spec.strategy.type", "spec.updateStrategy.type"))
    ready = f"{workload.ready} of {counted(workload.wanted, 'pod')} ready"
    alone = workload.wanted < 2 or strategy == "Recreate"
    no_need = ReplySentence(f"Nothing shows that it needs to: {item.name} is well.", workload.readiness())
    if action in ("restart", "roll back") and not alone:
        return [
            ReplySentence(
                f"Yes: {item.name} has {ready} and its pods are replaced one after the other, so it stays up.",
                facts,
            ),
            no_need,
        ]
    if action in ("restart", "roll back"):
        reason = "it has only one pod" if workload.wanted < 2 else "all its pods stop before new ones start"
        return [ReplySentence(f"Not without an interruption: {reason}.", facts), no_need]
    if action == "delete" and not alone:
        return [
            ReplySentence(f"One pod, yes: {item.name} has {ready}, and a deleted pod is made anew.", facts),
            no_need,
        ]
    return [
        ReplySentence(
            f"Only when {item.name} may be away: it has {ready}, and to {action} it takes them down.", facts
        ),
        no_need,
    ]


def _job(inquiry: Inquiry) -> ObjectRef | None:
    """The job that the question names, or that its topic speaks of."""
    return next((o for o in inquiry.subjects if o.kind in ("Job", "CronJob")), None)


def _rerun(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply:
    """Whether a job would succeed if it ran again: the reason of its last failure says so."""
    return last_run(inquiry, item, again=True)


ASPECT = Aspect(
    name="safe",
    offers="whether an action is safe",
    cues=cues(
        r"""
        7 (?:can|could|should|may) (?:i|we) (?:just )?(?:go|switch|change) back to
        8 (?:am i|are we) allowed to|may (?:i|we) (?:raise|change|scale|restart|delete)
        4 safe|ok to|okay to|fine to|dangerous|risk\w*|harm
        4 (?:can|may|could|should|shall|cant|can't) (?:i|we|you|one)(?: just| simply)? (?:\w+ ){0,5}(?:re-?\w*start|re-?run|re-?try|retry|delete|force|kill|drain|scale|roll|undo|stop|run|bounce|reboot|redeploy|raise|increase|add more)
        5 (?:can|may|could|should) (?:i|we) (?:\w+ ){0,2}(?:turn|switch|put|bring) (?:it|this|that|them) (?:back )?(?:on|back|up)|(?:can|may|should) (?:i|we) (?:resume|enable|unsuspend|reactivate)
        5 (?:can|may|could|should) (?:i|we) (?:\w+ ){0,3}(?:flush|wipe|purge|truncate|empty|clear)
        3 (?:please |pls )?(?:restart|delete|scale|roll ?back|drain|kill|cordon|undo) (?:it|the|that|this)
        7 (?:would|will|does|can) (?:a |an |it )?(?:restart|rollback|reboot|redeploy|rerun) (?:of it )?(?:fix|help|solve|repair)
        6 would (?:a |an )?(?:\w+ ){0,4}help|does (?:a |an )?(?:\w+ ){0,4}help
        7 if (?:i|we|you) (?:just )?(?:restart|roll|delete|kill|scale|bounce|drain|re-?run)
        3 what happens if (?:i|we)|should (?:i|we) (?:restart|roll|delete|kill)
        """
    ),
    examples=lines(
        """
        can I delete it without breaking something
        is it ok to scale it down
        what happens if I restart it
        would a rollback be dangerous
        can we kill that pod
        is it fine to retry the job now
        can i just rerun it
        """
    ),
    reply=reply,
    certain=re.compile(
        r"\bwould (?:a |an )?(?:roll-?back|roll(?:ing)? back|going back|revert\w*|re-?start\w*) .*\b(?:fix|help|solve)\b|\b(?:can|may|should) (?:i|we) (?:switch|turn|put) (?:\S+ ){1,3}(?:back )?on\b"
    ),
)
