"""Many pods with one trouble are one finding: the pod that was asked about, or the latest, stands for them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import replace
from datetime import timedelta

from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import Finding, Statement

_PAUSE = timedelta(minutes=5)


def collapse(scene: DiagnosisContext, findings: Iterable[Finding]) -> list[Finding]:
    """One finding for each check, workload, key and state. Blips are left out."""
    found: dict[tuple[str, ...], list[Finding]] = defaultdict(list)
    for finding in findings:
        if finding.facts.get("blip"):
            continue
        key = (
            finding.check,
            str(finding.workload),
            finding.facts.get("key", ""),
            finding.state,
            finding.subject.kind,
        )
        found[key].append(finding)
    return [_one(scene, together) for together in found.values()]


def _last_outage(over: list[Finding]) -> list[Finding]:
    """The findings of the newest outage: those that a healthy time parts from it are other outages."""
    timed = sorted((f for f in over if f.until), key=lambda f: str(f.until), reverse=True)
    outage = timed[:1]
    for finding in timed[1:]:
        begun = min(at for f in outage if (at := f.since or f.until))
        if finding.until and begun - finding.until <= _PAUSE:
            outage.append(finding)
    return [f for f in over if f.until is None or any(f is each for each in outage)]


def _one(scene: DiagnosisContext, together: list[Finding]) -> Finding:
    if together[0].state == "recovered":
        together = _last_outage(together)
    if len(together) == 1:
        return together[0]
    named = [
        finding for finding in together if finding.subject in scene.targets and finding.subject.kind == "Pod"
    ]
    pods = {finding.subject for finding in together}
    chosen = (named or sorted(together, key=lambda f: (len(f.details), str(f.subject)), reverse=True))[0]
    begun = min((f.since for f in together if f.since), default=None)
    if begun != chosen.since:
        # The beginning is another pod's, and so is the entry that tells of it.
        earliest = next(f.moments[:1] for f in together if f.since == begun)
        chosen = replace(chosen, since=begun, moments=(*earliest, *chosen.moments))
    if len(pods) == 1 or chosen.subject.kind != "Pod":
        return chosen
    others = ", ".join(sorted(ref.name for ref in pods if ref != chosen.subject)[:3])
    more = f" and {len(pods) - 4} more" if len(pods) > 4 else ""
    # Counts and times of the headline are those of its own pod: the others share the trouble, not the numbers.
    also = Statement(
        f"The trouble is the same in {others}{more}: {len(pods)} pods of {chosen.workload} in all"
    )
    return chosen.with_details(also).with_facts(pods=str(len(pods)))
