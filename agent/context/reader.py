"""Reads for one question through the gate and returns typed facts. The same call is made once.

A read that fails gives an empty result that carries the error; it never raises.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.context.calls import MONTH_MINUTES, CompletedCall, QuestionCalls
from interlock.agent.context.diagnosis import CitedChange, Diagnosis, changes_of, diagnosis_of, same_name
from interlock.agent.context.logs import Log, log_of
from interlock.agent.context.names import LIST, MOST, ROLLED_OUT, NameDirectory
from interlock.agent.context.objects import CitedObject, Pod, Run, pod_of, run_of
from interlock.agent.context.search import Passage, passages_of
from interlock.agent.context.words import synonyms
from interlock.core.clusters.objects import KubeObject, ObjectRef

Likeness = Callable[[str, Sequence[str]], list[float]]
"""Returns how like a question each text is, from -1 to 1."""
_TAIL, _MOST_RUNS, _MOST_PASSAGES = 60, 8, 120


class Reader:
    """The typed reads of one question."""

    def __init__(self, calls: QuestionCalls) -> None:
        self.calls = calls
        self.names = NameDirectory(calls)
        self._diagnoses: dict[str, Diagnosis] = {}

    @property
    def now(self) -> datetime:
        """The time of the question."""
        return self.calls.now

    def diagnose(self, target: ObjectRef | None = None, namespace: str = "") -> Diagnosis:
        """Diagnose an object, else a namespace, else everything."""
        if target is None:
            return self._diagnosis(self.calls.read("diagnose", namespace=namespace))
        kind = target.kind.lower()
        return self._diagnosis(
            self.calls.read("diagnose", namespace=target.namespace, kind=kind, name=target.name)
        )

    def triage(self, alert: Mapping[str, JsonValue]) -> Diagnosis:
        """Diagnose what an alert is about."""
        return self._diagnosis(self.calls.read("diagnose", alert=dict(alert)))

    def _diagnosis(self, call: CompletedCall) -> Diagnosis:
        if call.call.key not in self._diagnoses:
            self._diagnoses[call.call.key] = diagnosis_of(call)
        return self._diagnoses[call.call.key]

    def get(self, ref: ObjectRef) -> CitedObject:
        """Read one object."""
        call = self.calls.read(
            "kubernetes_get", kind=ref.kind.lower(), name=ref.name, namespace=ref.namespace
        )
        return CitedObject(ref, KubeObject(call.data.raw), call.display, call.refused or call.error)

    def table(self, kind: str, namespace: str = "", **more: JsonValue) -> CompletedCall:
        """List the objects of a kind."""
        return self.calls.read(LIST, kind=kind, namespace=namespace, limit=MOST, **more)

    def pods(self, ref: ObjectRef) -> list[Pod]:
        """Return the pods of a workload, the pods on a node, or the pod itself."""
        selector = {} if ref.kind in ("Pod", "Node") else self._selector(ref)
        labels = ",".join(f"{key}={value}" for key, value in sorted(selector.items()))
        call = self.table("pods", ref.namespace, labels=labels)
        pods = [pod_of(row, call.row_fact(row)) for row in call.rows]
        if ref.kind in ("Pod", "Node"):
            return [pod for pod in pods if ref.name == (pod.name if ref.kind == "Pod" else pod.node)]
        return pods if labels else [pod for pod in pods if pod.name.startswith(f"{ref.name}-")]

    def _selector(self, ref: ObjectRef) -> dict[str, str]:
        spec = self.get(ref).fields.node("spec")
        return spec.strings("selector") if ref.kind == "Service" else spec.strings("selector", "matchLabels")

    def runs(self, ref: ObjectRef) -> list[Run]:
        """Return the last runs of a CronJob, or the Job itself; newest first."""
        if ref.kind == "Job":
            jobs = [ref]
        else:
            every = (each for each in self.names.objects if each.kind == "Job")
            own = [job for job in every if job.namespace == ref.namespace and self.names.owner(job) == ref]
            # The controller ends the name of a scheduled run with its time; a run started by hand has any name.
            scheduled = sorted(job for job in own if job.name.removeprefix(f"{ref.name}-").isdigit())
            jobs = [*scheduled[-_MOST_RUNS:], *[job for job in own if job not in scheduled][:_MOST_RUNS]]
        runs = [run_of(job) for job in map(self.get, jobs) if job.display]
        return sorted(runs, key=lambda run: run.start or self.now, reverse=True)

    def log(self, pod: Pod, *, previous: bool = False) -> Log:
        """Return the newest lines of a pod; of one that fails and has written nothing, those of the run before."""
        where: dict[str, JsonValue] = {"namespace": pod.namespace, "pod": pod.name, "tail": _TAIL}
        log = log_of(self.calls.read("pod_logs", **where))
        if previous or (not log.lines and not pod.ready):
            earlier = log_of(self.calls.read("pod_logs", **where, previous=True))
            return earlier if earlier.lines else log
        return log

    def search(self, words: Sequence[str], namespace: str = "", name: str = "") -> list[Passage]:
        """Return the settings, notes, events and log lines that hold one of the words; all of them without words."""
        groups: list[JsonValue] = ["|".join(synonyms(word)) for word in words[:40]]
        return passages_of(
            self.calls.read(
                "kubernetes_search", words=groups, namespace=namespace, name=name, limit=_MOST_PASSAGES
            )
        )

    def recent_changes(self, namespace: str = "", minutes: int = MONTH_MINUTES) -> list[CitedChange]:
        """Return the changes of a window, newest first."""
        return changes_of(self.calls.read("recent_changes", minutes=minutes, namespace=namespace))

    def with_values(self, cited: CitedChange) -> CitedChange:
        """Add the facts that show the new values of an edit: the list of changes names only its keys."""
        change = cited.change
        paths = [field.path for field in change.fields if field.new] if change.kind == "edit" else []
        return (
            CitedChange(change, (*cited.facts, *self.get(change.subject).facts(*paths))) if paths else cited
        )

    def revisions(self, ref: ObjectRef) -> list[CitedChange]:
        """Return the revisions of a workload, newest first."""
        if ref.kind not in ROLLED_OUT:
            return []
        kind = ref.kind.lower()
        return changes_of(
            self.calls.read("rollout_history", name=ref.name, kind=kind, namespace=ref.namespace)
        )[::-1]

    def changes(self, ref: ObjectRef) -> list[CitedChange]:
        """Return the rollouts, scalings and edits of an object and of what it references; newest first."""
        references = self.get(ref).references
        others = [
            self.with_values(each)
            for each in self.recent_changes(ref.namespace)
            if (same_name(each.change.subject, ref) or each.change.subject in references)
            and each.change.kind not in ("rollout", "rollback")
        ]
        return sorted(
            [*self.revisions(ref), *others], key=lambda each: each.change.at or self.now, reverse=True
        )
