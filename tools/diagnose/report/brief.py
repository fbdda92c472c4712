"""Each independent chain in one typed object, for whoever writes the first sentences of an answer.

The checks supply the words: `Check.brief` turns a finding into a clause and a next step.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.diagnose.chains import brings_about, effects_of, guesses
from interlock.tools.diagnose.check import all_checks
from interlock.tools.diagnose.engine import Chain
from interlock.tools.diagnose.findings.activity import counts, ran
from interlock.tools.diagnose.findings.log_findings import upstreams_of
from interlock.tools.diagnose.findings.onset import onset
from interlock.tools.diagnose.findings.past import reason_of, span
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import Brief, CausalLink, Finding, Rollout, VerdictState
from interlock.tools.diagnose.report.advice import next_step

# Kinds that are a subject themselves. Pods, ReplicaSets and monitors stand for their workload.
_SUBJECTS = frozenset({"Node", "Service", "PersistentVolumeClaim", "HorizontalPodAutoscaler"})
_PAST = {
    "is": "was", "are": "were", "has": "had", "cannot": "could not", "fails": "failed", "crashes": "crashed",
    "ends": "ended", "reports": "reported", "restarts": "restarted", "logs": "logged", "runs": "ran", "waits": "waited", "uses": "used",
    "selects": "selected", "loses": "lost", "leads": "led",
}  # fmt: skip
_LONG_BEFORE = timedelta(days=1)
_PAST_WITHIN = (
    ("cannot ", "could not "),
    ("does not ", "did not "),
    ("refuses ", "refused "),
    ("limits ", "limited "),
)


@dataclass(frozen=True)
class BriefChange:
    """The change that brought the fault about."""

    what: str
    revision: int
    at: datetime | None
    who: str


@dataclass(frozen=True)
class BriefFacts:
    """Who fails, how, since when, after which change, whom it hurts, and the next step."""

    subject: ObjectRef
    what: str
    state: VerdictState
    ready: int | None = None
    wanted: int | None = None
    since: datetime | None = None
    change: BriefChange | None = None
    affects: tuple[str, ...] = ()
    next: str = ""
    until: datetime | None = None
    may_affect: tuple[str, ...] = ()
    changed_then: tuple[str, ...] = ()
    """Rollouts of others at the beginning, which may have nothing to do with it."""
    changed_peer: str = ""
    """The rollout, hours before, of a workload that the error names."""
    check: str = ""
    """The id of the check that found it, as docs/checks.md lists it."""

    def as_json(self) -> dict[str, JsonValue]:
        """The object as `diagnose` returns it."""
        change: JsonValue = None
        if self.change:
            at = format_time(self.change.at) if self.change.at else None
            change = {
                "what": self.change.what,
                "revision": self.change.revision or None,
                "at": at,
                "who": self.change.who,
            }
        return {
            "subject": {
                "kind": self.subject.kind,
                "namespace": self.subject.namespace,
                "name": self.subject.name,
            },
            "what": self.what,
            "ready": self.ready,
            "wanted": self.wanted,
            "since": format_time(self.since) if self.since else None,
            "until": format_time(self.until) if self.until else None,
            "change": change,
            "affects": list(self.affects),
            "may_affect": list(self.may_affect),
            "changed_then": list(self.changed_then),
            "changed_peer": self.changed_peer,
            "check": self.check,
            "next": self.next,
            "state": self.state,
        }


def of_chain(
    scene: DiagnosisContext, chain: Chain, edges: Sequence[CausalLink], state: VerdictState = "active"
) -> BriefFacts:
    """The facts of a chain, as its root and its changes tell them."""
    facts = of_finding(scene, chain.root, state)
    rollout = next((change.rollout for change in chain.changes if change.rollout), None)
    hurt = {effect.workload for effect in effects_of(chain.root, edges) if not upstreams_of(effect)}
    others = {ref.name for ref in hurt if ref in scene.workloads and ref != chain.root.workload}
    facts = replace(
        facts,
        since=_begun(scene, chain, facts.since),
        change=_change(rollout, chain.root) if rollout else None,
        affects=tuple(sorted(others)),
        next=next_step(scene, chain.root, rollout, facts.next),
    )
    return _guessed(scene, facts, [edge.effect for edge in guesses(chain.root, edges)])


def _guessed(scene: DiagnosisContext, cause: BriefFacts, effects: Sequence[Finding]) -> BriefFacts:
    """What is only likely is told as such: by the effect where that was asked about, else by its cause."""
    asked = [f for f in effects if f.workload in scene.target_workloads]
    if not asked or cause.subject in scene.target_workloads:
        return replace(cause, may_affect=tuple(sorted({f.workload.name for f in effects})))
    effect = asked[0]
    seen = of_finding(scene, effect, cause.state)
    what = f"{seen.what}, probably because {cause.subject.name} {cause.what}"
    step = (
        f"repair {cause.subject.name} first: {cause.next}"
        if cause.next
        else f"repair {cause.subject.name} first"
    )
    return replace(seen, what=what, since=seen.since or cause.since, next=step)


def of_finding(scene: DiagnosisContext, finding: Finding, state: VerdictState) -> BriefFacts:
    """The facts of one finding."""
    own = finding.subject.kind in _SUBJECTS or finding.facts.get("own")
    subject = finding.subject if own else finding.workload
    brief = _brief(finding)
    if only := finding.facts.get("only"):
        step = f"delete that pod; if the new one fails too, {brief.next}" if brief.next else "delete that pod"
        brief = replace(brief, what=f"{brief.what}, only in pod {only}", next=step)
    ready, wanted = counts(scene, subject) or (None, None)
    return BriefFacts(
        subject, brief.what, state, ready, wanted, _occurred(finding), next=brief.next, check=finding.check
    )


def of_past(scene: DiagnosisContext, finding: Finding, edges: Sequence[CausalLink]) -> BriefFacts:
    """The facts of a trouble that is over, in the past tense: its reason, when it was and how long."""
    cause = reason_of(scene, finding, edges)
    facts = of_finding(scene, cause, "recovered")
    told, colon, reason = in_past(facts.what).partition(": ")
    what = f"{told}{span(cause.since, cause.until, scene.now)}{colon}{_then(reason)}"
    return replace(facts, what=what, since=cause.since, until=cause.until)


def of_healthy(scene: DiagnosisContext, workloads: Iterable[ObjectRef]) -> tuple[BriefFacts, ...]:
    """The facts of workloads in good health."""
    found = []
    for ref in workloads:
        ready, wanted = counts(scene, ref) or (None, None)
        what = "is scaled to 0 replicas" if wanted == 0 else "has all its pods Ready"
        what = "succeeded when it last ran" if ran(scene, ref) else what
        found.append(BriefFacts(ref, what, "healthy", ready, wanted))
    return tuple(found)


def in_past(clause: str) -> str:
    """The clause with its first verb in the past tense."""
    verb, space, rest = clause.partition(" ")
    return f"{_PAST.get(verb, verb)}{space}{rest}"


def _then(reason: str) -> str:
    """The words behind the colon in the past tense, unless they are somebody else's."""
    own = reason if reason[:1] not in ('"', "“") else ""
    for now, past in _PAST_WITHIN:
        own = own.replace(now, past)
    return own or reason


def _begun(scene: DiagnosisContext, chain: Chain, since: datetime | None) -> datetime | None:
    """When the workload's trouble began: with the first pod that stopped being ready, else with what was first seen.

    A log may reach back less far than the events of the crashes it explains.
    """
    first = onset(scene, chain.root.workload)
    began = chain.root.since
    if first and began and chain.root.check.startswith("pending") and began - first.at > _LONG_BEFORE:
        return began  # an older condition tells of another time: this pod did not wait yet
    if first:
        return first.at
    own = [f for f in chain.path if f.part == "fault" and f.workload == chain.root.workload]
    return min((at for at in (since, *map(_occurred, own)) if at), default=None)


def _occurred(finding: Finding) -> datetime | None:
    """Since when, where an occurrence bears that time: the age of a pod is no beginning."""
    return finding.since if any(moment.at == finding.since for moment in finding.moments) else None


def _brief(finding: Finding) -> Brief:
    check = next((each.check for each in all_checks() if each.id == finding.check), None)
    if check and check.brief:
        return check.brief(finding)
    # A check without words of its own lends its headline, less the name in front of it.
    return Brief(re.sub(r"^(?:[A-Z]\w+ )?\S+/\S+ ", "", finding.headline.text))


_OF_RESOURCES = frozenset(
    {"oom_killed", "pending_resources", "request_too_large", "quota_exceeded", "near_limit"}
)


def _change(rollout: Rollout, root: Finding) -> BriefChange:
    telling = [field for field in rollout.fields if brings_about(field.path, root.check)]
    fields = telling or list(rollout.fields)
    # A release that also cuts the memory is killed for the cut.
    first = next((f for f in fields if root.check in _OF_RESOURCES and ".resources." in f.path), fields[0])
    if root.check == "shared_memory":
        first = next((f for f in fields if "/dev/shm" in f.words), first)  # noqa: S108
    return BriefChange(first.words, rollout.revision, rollout.at, rollout.cause)
