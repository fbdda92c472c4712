"""The pod that speaks for a workload, and the words in its log that tell most."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.builtin.facts.calls import CompletedCall
from interlock.agent.builtin.facts.loglines import badness, telling_records
from interlock.agent.builtin.facts.workload import PodRow, WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import ReplySentence
from interlock.agent.citations.sentences import quoted_line
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import shortened
from interlock.tools.logs.message import message

LOGS, LIST = "pod_logs", "kubernetes_list"
_STARTING = "PodInitializing"
TAIL, _QUOTED = 60, 190


def speaker(inquiry: Inquiry, item: ObjectRef) -> PodRow | None:
    """The pod to read: the named one, else the least well of the workload's, else the newest of a job's."""
    if item.kind == "Pod":
        conditions = WorkloadFacts(inquiry, item).object.nodes("status", "conditions")
        unready = any((c.text("type"), c.text("status")) == ("Ready", "False") for c in conditions)
        return PodRow(item.name, item.namespace, "", not unready, 0, "", "")
    pods = sorted(WorkloadFacts(inquiry, item).pods, key=lambda pod: (pod.ready, -pod.restarts))
    return pods[0] if pods else _of_job(inquiry, item)


def read_log(inquiry: Inquiry, pod: PodRow, *, previous: bool = False, contains: str = "") -> CompletedCall:
    """The newest lines of a pod; of a pod that crashes the run before where the present one says nothing."""
    read = inquiry.calls.read
    result = read(LOGS, namespace=pod.namespace, pod=pod.name, tail=TAIL, contains=contains)
    if not pod.ready and _STARTING in (result.error or "") and (first := _initializing(inquiry, pod)):
        return read(LOGS, namespace=pod.namespace, pod=pod.name, container=first, tail=TAIL)
    if pod.ready or (spoken(result) and not previous):
        return result
    earlier = read(LOGS, namespace=pod.namespace, pod=pod.name, tail=TAIL, previous=True)
    return earlier if spoken(earlier) else result


def _initializing(inquiry: Inquiry, pod: PodRow) -> str:
    """The init container that a pod waits for."""
    held = WorkloadFacts(inquiry, ObjectRef("Pod", pod.namespace, pod.name)).object
    waiting = (s for s in held.nodes("status", "initContainerStatuses") if not s.flag("ready"))
    return next((s.text("name") for s in waiting), "")


def spoken(result: CompletedCall) -> list[str]:
    """The lines that hold words."""
    held = result.evidence is not None and bool(result.evidence.locators)
    said = [line for line in result.lines if line.partition(" ")[2].strip()] if held else []
    return [line for line in said if "log lines found:" not in line]


def last_words(inquiry: Inquiry, item: ObjectRef) -> ReplySentence | None:
    """What the log of the least well pod tells of trouble; None when it tells of none."""
    pod = speaker(inquiry, item)
    if pod is None or pod.ready:
        return None
    result = read_log(inquiry, pod)
    lines = telling_records(spoken(result))
    return quotation(result, lines) if lines and badness(lines[-1].partition(" ")[2]) else None


def quotation(result: CompletedCall, lines: Sequence[str]) -> ReplySentence:
    """`Its log says: “...”, then “...”`."""
    most = _QUOTED // len(lines)
    words = [f"“{shortened(message(line.partition(' ')[2]), most)}”" for line in lines]
    return ReplySentence(
        f"Its log says: {', then '.join(words)}", tuple(result.fact(quoted_line(line)) for line in lines)
    )


def _of_job(inquiry: Inquiry, item: ObjectRef) -> PodRow | None:
    found = inquiry.calls.read(LIST, kind="pods", namespace=item.namespace, limit=1000)
    rows = [row for row in found.rows if row.text("name").startswith(f"{item.name}-")]
    return (
        PodRow(rows[-1].text("name"), item.namespace, rows[-1].text("status"), False, 0, "", "")
        if rows
        else None
    )
