"""How many and which pods a workload has, or a node holds."""

from __future__ import annotations

import re
from collections import Counter

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.aspects import amount, scaling
from interlock.agent.builtin.facts.disruption import autoscaler
from interlock.agent.builtin.facts.statements import quoted, said_of
from interlock.agent.builtin.facts.workload import PodRow, WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry, words_of
from interlock.agent.builtin.question.language import in_english
from interlock.agent.builtin.question.names import WORKLOADS
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import situation
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import counted, listed

QUERY = "kubernetes_query"
_NAMED = 8
_QUEUED = r"waiting|queued?|pending|unsent|backlog"
_AS_GOOD = 0.7
_RULE = r"does|do|can|may|before|after|per|until|allowed|handles?|at most|max\w*"
_PODS = r"pods?|replicas?|instances?|copies|po|there|running"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """The pods of the subject, with how many are ready and which versions they run."""
    item = inquiry.subject
    if item is not None and item.kind == "Node":
        return _on_node(inquiry, item)
    if inquiry.has(r"restart\w*|how often|how many times") and item is not None and item.kind in WORKLOADS:
        return _restarts(inquiry, item)
    if not inquiry.has(_PODS):
        return _in_words(inquiry, item)
    workload = WorkloadFacts(inquiry, item) if item and item.kind in WORKLOADS else None
    if item is None or workload is None or not workload.pods:
        return situation(inquiry).reply
    pods = workload.pods
    ready = sum(pod.ready for pod in pods)
    said = f"{item.name} has {counted(len(pods), 'pod')}, {ready} ready"
    wanted = workload.wanted
    said += f" ({wanted} wanted)" if wanted is not None and wanted != len(pods) else ""
    versions = Counter((_tag(pod), pod.ready) for pod in pods)
    if len({tag for tag, _ in versions}) > 1:
        each = [
            f"{count} {'ready' if good else 'not ready'} on {tag}" for (tag, good), count in versions.items()
        ]
        said += f": {listed(each, 4)}"
    facts = workload.listed
    brief: tuple[ReplySentence, ...] = (
        ReplySentence(f"{said}.", facts, (len(pods), ready, wanted or 0, *versions.values())),
    )
    if inquiry.has("max|maximum|at most|min|minimum|limit") and autoscaler(inquiry, item):
        brief = (*brief, *scaling.reply(inquiry).brief[:1])
    return BuiltinReply(brief=brief, sections=(Section("Pods", facts),), about=(str(item),))


def _restarts(inquiry: Inquiry, item: ObjectRef) -> BuiltinReply:
    """How often each pod restarted."""
    workload = WorkloadFacts(inquiry, item)
    pods = sorted(workload.pods, key=lambda pod: -pod.restarts)
    if not pods:
        return situation(inquiry).reply
    each = [f"{pod.name} {pod.restarts}" for pod in pods]
    said = f"Restarts of {item.name}: {listed(each, 4)}."
    if not pods[0].restarts:
        said = f"No pod of {item.name} has restarted."
    return BuiltinReply(
        brief=(ReplySentence(said, workload.listed),),
        sections=(Section("Pods", workload.listed),),
        about=(str(item),),
    )


def _in_words(inquiry: Inquiry, item: ObjectRef | None) -> BuiltinReply:
    """A number of things that are no objects: what the logs say of them, the newest line first."""
    if inquiry.has(_QUEUED) and (queue := amount.waiting(inquiry)):
        return queue
    if item and not any(mention.sure for mention in inquiry.mentions) and not inquiry.follows:
        item = None
    place = item.namespace if item else inquiry.namespace
    words = (*inquiry.words, *inquiry.topic) if item else words_of(in_english(inquiry.text))
    statements = said_of(inquiry, words, namespace=place, name=item.name if item else "", most=12)
    numbers = [
        s for s in statements if s.about in ("log", "event", "setting") and any(c.isdigit() for c in s.text)
    ]
    if not numbers:
        return situation(inquiry).reply
    rules = [s for s in numbers if s.about == "setting" and s.score >= numbers[0].score * _AS_GOOD]
    if rules and inquiry.has(_RULE):
        numbers = rules
    best = [s for s in numbers[:4] if s.score >= numbers[0].score * _AS_GOOD]
    newest = max(best, key=lambda s: (s.at is not None, s.at or inquiry.calls.now))
    holder = item or newest.workload
    section = Section("What speaks of it", tuple(s.fact for s in statements))
    brief = (quoted(newest, inquiry.calls.now),)
    return BuiltinReply(brief=brief, sections=(section,), about=(str(holder),) if holder else ())


def _on_node(inquiry: Inquiry, node: ObjectRef) -> BuiltinReply:
    found = inquiry.calls.read(
        QUERY,
        kind="pods",
        where=[
            {"attribute": "node", "operator": "is", "value": node.name},
            {"attribute": "finished", "operator": "is", "value": False},
        ],
    )
    facts = tuple(found.fact(line) for line in found.lines)
    names = [line.partition(":")[0].removeprefix("Pod ") for line in found.lines[1:]]
    owners = list(dict.fromkeys(name.rpartition("/")[2] for name in names))
    said = f"On {node.name}: {listed(owners, _NAMED)}." if owners else f"No pod is on {node.name}."
    return BuiltinReply(
        brief=(ReplySentence(said, facts),), sections=(Section("Pods", facts),), about=(str(node),)
    )


def _tag(pod: PodRow) -> str:
    return pod.image.partition("@")[0].rpartition(":")[2] or pod.image


ASPECT = Aspect(
    name="count",
    offers="how many pods, and which",
    cues=cues(
        r"""
        5 how many (?:\w+ ){0,3}(?:pods?|replicas|instances|copies|are there|are running)|(?:which|what) pods|pod count|number of (?:\w+ )?pods
        8 how (?:often|many times) (?:has|have|did|does) (?:\w+ ){1,5}(?:re-?start\w*|crash\w*)|how many restarts|^restarts of it
        5 (?:scheduled|placed) on(?:to)? it|(?:what|all|everything) (?:\w+ ){0,2}(?:is|runs?|running|sits) on it|whats? (?:is |are )?(?:still )?(?:running|left|scheduled) on (?:it|that|there)|^pods on it
        3 how many|list the|names of
        """
    ),
    examples=lines(
        """
        how many pods does it have
        how many replicas are there of it
        which pods were on it
        """
    ),
    reply=reply,
    certain=re.compile(
        r"\bhow many it (?:are|do|is|does|have|run|exist)\b|^(?:and )?what (?:all )?was (?:running|scheduled) on it\W*$"
        r"|^(?:and |so )?what else (?:(?:is|was) (?:running |scheduled )?|runs |ran )on (?:(?:the |that )?node )?it\W*$"
    ),
)
