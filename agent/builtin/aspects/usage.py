"""Use against limit. The Kubernetes API tells limits and requests; use needs a metrics source."""

from __future__ import annotations

import re

from interlock.agent.builtin.aspect import Aspect, cues, lines
from interlock.agent.builtin.exact.answer import statements
from interlock.agent.builtin.facts.calls import Fact
from interlock.agent.builtin.facts.expected import note_on
from interlock.agent.builtin.facts.statements import quoted, said_of
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.measured import most_used, sentence, used
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.question.polarity import asks_whether_bad
from interlock.agent.builtin.question.topic import speaker_of
from interlock.agent.builtin.reply import BuiltinReply, ReplySentence, Section
from interlock.agent.builtin.situation import situation, troubles_of
from interlock.agent.citations.sentences import quoted_line
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import capital, counted, listed

_WORDS = ("memory", "cpu", "disk", "gpu", "storage")
_SAME = {"mem": "memory", "ram": "memory", "volume": "disk", "platte": "disk"}
_MEASURES = {
    name: re.compile(rf"(?:{words})\D{{0,25}}\d|\d\s?(?:%|[KMGT]i?B?)\D{{0,12}}(?:{words})", re.IGNORECASE)
    for name, words in (
        ("memory", "mem|heap|rss"),
        ("cpu", "cpu|load"),
        ("disk", "disk|volume|storage|space"),
        ("storage", "disk|volume|storage|space"),
        ("gpu", "gpu|cuda"),
    )
}
"""A log line that tells how much of a resource is in use."""
_QUOTAS = 3
_RUNS_OUT = r"(?:run|runs|running|ran) out|out of (?:memory|cpu|disk|space)"
_MEASURED = ("memory", "cpu")
_NEAR = r"near|close|almost|nearly|running out|enough|over"


def reply(inquiry: Inquiry) -> BuiltinReply:
    """Use against limit, as it is measured; else what the log says and the limit that is set."""
    words = inquiry.plain.replace("?", " ").split()
    quota = _quota(inquiry) if {"quota", "quotas"} & set(words) else None
    if quota:
        return quota
    resource = next((_SAME.get(w, w) for w in words if _SAME.get(w, w) in _WORDS), "")
    if not resource and (not inquiry.workload or inquiry.has(r"(?!its|the|a|their|scaling)\w+ limit")):
        return situation(inquiry).answering(bad=asks_whether_bad(inquiry.plain))
    resource = resource or "memory"
    of_all = inquiry.has("^top|^highest") and not inquiry.named  # so short that it reads like a follow-up
    item = None if of_all else inquiry.workload or (speaker_of(inquiry) if inquiry.topic else None)
    logged = _logged(inquiry, item, resource)
    first = _of_one(inquiry, item, resource) if item else _of_all(inquiry, resource)
    spoken = note_on(inquiry, item, [resource]) if item else None
    if item and spoken is None and inquiry.has(r"crash\w*|die|kill\w*|oom\w*|leak\w*"):
        spoken = _restarts(WorkloadFacts(inquiry, item))
    trouble = (
        situation(inquiry).reply.brief[:1]
        if item is None and not first.facts and troubles_of(inquiry)
        else ()
    )
    about = (str(item),) if item else ()
    return BuiltinReply(
        brief=(first, *filter(None, [spoken]), *logged, *trouble),
        sections=(Section("Use", first.facts),),
        about=about,
    )


def _restarts(workload: WorkloadFacts) -> ReplySentence | None:
    """Whether it was ever killed: a high use that never ended so is its usual one."""
    again = sum(pod.restarts for pod in workload.pods)
    if not workload.pods:
        return None
    said = f"has restarted {counted(again, 'time')}" if again else "has not restarted"
    return ReplySentence(f"It {said}.", workload.listed, (again,))


def _logged(inquiry: Inquiry, item: ObjectRef | None, resource: str) -> tuple[ReplySentence, ...]:
    """The newest log line that tells how much is in use."""
    name, space = (item.name, item.namespace) if item else ("", "")
    spoken = said_of(inquiry, (resource, "usage", "full"), name=name, namespace=space, most=40)
    telling = [s for s in spoken if s.about == "log" and _MEASURES[resource].search(s.text)]
    newest = max(telling, key=lambda s: (s.at is not None, str(s.at)), default=None)
    return (quoted(newest, inquiry.calls.now),) if newest else ()


def _of_all(inquiry: Inquiry, resource: str) -> ReplySentence:
    """The pods that use most."""
    most = most_used(inquiry, resource) if resource in _MEASURED else None
    return most or ReplySentence(f"I cannot tell what uses {resource}: it is not measured here.")


def _of_one(inquiry: Inquiry, item: ObjectRef, resource: str) -> ReplySentence:
    """What one workload uses, the size of its volumes, or its limits."""
    use = used(inquiry, item, resource) if resource in _MEASURED else None
    if use:
        return sentence(item, resource, use, whether=inquiry.has(_NEAR), runs_out=inquiry.has(_RUNS_OUT))
    claims = _claims(inquiry, item) if resource in ("disk", "storage") else None
    if claims:
        return claims
    workload = WorkloadFacts(inquiry, item)
    limits: dict[str, None] = {}
    facts: list[Fact] = []
    for container in workload.containers:
        name = container.text("name")
        for kind in ("limits", "requests"):
            if value := container.text("resources", kind, resource):
                limits[f"{kind.rstrip('s')} {value}"] = None
                facts += workload.facts(f"spec.template.spec.containers[{name}].resources.{kind}.{resource}")
    said = f"its {resource} {listed(list(limits))}" if limits else f"no {resource} limit is set"
    return ReplySentence(f"How much {resource} {item.name} uses is not measured here; {said}.", tuple(facts))


def _growth(inquiry: Inquiry, item: ObjectRef, claim: str) -> str:
    """Whether the storage class of a claim lets volumes grow."""
    held = WorkloadFacts(inquiry, ObjectRef("PersistentVolumeClaim", item.namespace, claim))
    name = held.object.text("spec", "storageClassName")
    kind = WorkloadFacts(inquiry, ObjectRef("StorageClass", "", name)) if name else None
    if kind is None or not kind.found:
        return ""
    can = "can" if kind.object.flag("allowVolumeExpansion") else "cannot"
    return f", which {can} grow (storage class {name})"


def _claims(inquiry: Inquiry, item: ObjectRef) -> ReplySentence | None:
    """The size of the volumes that a workload claims; None where it claims none."""
    spec = WorkloadFacts(inquiry, item).object.node("spec")
    named = {
        v.text("persistentVolumeClaim", "claimName") for v in spec.nodes("template", "spec", "volumes")
    } - {""}
    claim_prefixes = tuple(
        f"{t.text('metadata', 'name')}-{item.name}-" for t in spec.nodes("volumeClaimTemplates")
    )
    found = inquiry.calls.read(
        "kubernetes_list", kind="persistentvolumeclaims", namespace=item.namespace, limit=500
    )
    mine = [
        r
        for r in found.rows
        if r.text("name") in named or (claim_prefixes and r.text("name").startswith(claim_prefixes))
    ]
    if not mine:
        return None
    sizes = listed([f"{row.text('name')} {row.text('capacity')}" for row in mine], 4)
    lines = [line for line in found.lines if any(row.text("name") in line.split() for row in mine)]
    grows = (
        _growth(inquiry, item, mine[0].text("name"))
        if inquiry.has(r"grow\w*|expand\w*|resize\w*|bigger|enlarge\w*|extend\w*")
        else ""
    )
    return ReplySentence(
        f"Volumes of {item.name}: {sizes}{grows}; how full they are is not measured here.",
        tuple(found.fact(quoted_line(line)) for line in lines),
    )


def _quota(inquiry: Inquiry) -> BuiltinReply | None:
    """What the quotas of the namespace leave, the resource that is asked for first; None where it has none."""
    place = inquiry.namespace or (inquiry.subject.namespace if inquiry.subject else "")
    rows = inquiry.calls.read("kubernetes_list", kind="resourcequotas", namespace=place, limit=100).rows
    facts: list[Fact] = []
    for row in rows[:_QUOTAS]:
        space = row.text("namespace") or place
        call = inquiry.calls.read(
            "kubernetes_facts", name=row.text("name"), kind="resourcequotas", namespace=space
        )
        facts += statements(call, ("used",))
    if not facts:
        return None
    asked = [_SAME.get(word, word) for word in inquiry.plain.replace("?", " ").split()]
    facts.sort(key=lambda fact: not any(word in fact.text for word in asked if word in _WORDS))
    said = tuple(ReplySentence(f"{capital(fact.text)}.", (fact,)) for fact in facts[:_QUOTAS])
    return BuiltinReply(brief=said, sections=(Section("Quota", tuple(facts)),))


ASPECT = Aspect(
    name="usage",
    offers="limits and requests",
    cues=cues(
        r"""
        7 quotas?
        6 (?:close|near) to (?:the|its) limit|(?:vs|versus|against) (?:the |its )?limit
        3 memory|mem|cpu|ram|disk|storage|quota|utili[sz]ation|gpu
        2 usage|use[sd]?|eats?|eating|full(?! of)|how much
        """
    ),
    examples=lines(
        """
        how much memory does it use
        what takes up all the disk space
        is it close to its memory limit
        which pods use the most cpu
        are we running out of memory
        how full is the disk
        """
    ),
    reply=reply,
    certain=re.compile(
        r"^(?!.*\bwhy\b).*\bdisk (?:ok|okay|fine|full|space)\b|\bhow (?:close|near)\b.*\b(?:limits?|max\w*)\b|\b\d+ ?% (?:of )?(?:its |the )?(?:memory|mem|cpu|ram|disk)\b|\b(?:memory|mem|ram) leak\b|\b(?:uses?|using|eats?|eating|takes?|needs?) (?:up )?(?:the )?most\b"
        r"|^(?:top|highest) (?:\d+ )?(?:cpu|mem|memory|ram)\b(?!.*\b(?:request|limit))|^how (?:big|large) is .*\b(?:volume|disk)\W*$"
    ),
)
