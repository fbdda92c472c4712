"""Reads cluster data for one question through tool calls, and returns typed facts.

Identical calls run only once. A failed read never raises. It returns an empty result, which carries the error
unless it is a plain list.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.intake.words import list_synonyms
from interlock.agent.investigation.calls import MONTH_MINUTES, CompletedCall, QuestionCalls
from interlock.agent.investigation.diagnosis import (
    CitedChange,
    Diagnosis,
    parse_cited_changes,
    parse_diagnosis,
)
from interlock.agent.investigation.names import LIST_TOOL, MAX_LISTED_OBJECTS, ROLLOUT_KINDS, NameDirectory
from interlock.core.clusters.objects import KubeObject, ObjectRef

if TYPE_CHECKING:
    from interlock.agent.investigation.objects import CitedObject, JobRun
    from interlock.agent.investigation.search import Passage

_MAX_RUNS, _MAX_PASSAGES = 8, 120


class Reader:
    """Runs the read-only tool calls of one question and returns typed results."""

    def __init__(self, calls: QuestionCalls) -> None:
        self.calls = calls
        self.names = NameDirectory(calls)
        self._diagnoses: dict[str, Diagnosis] = {}

    def copy_with_calls(self, calls: QuestionCalls) -> Reader:
        """Return a reader that knows the same names, for another thread."""
        reader = Reader(calls)
        reader.names = self.names.copy_with_calls(calls)
        return reader

    @property
    def now(self) -> datetime:
        """The time at which the question was asked."""
        return self.calls.now

    def diagnose(self, target: ObjectRef | None = None, namespace: str = "") -> Diagnosis:
        """Diagnose `target` if it is given, otherwise `namespace`, otherwise the whole cluster."""
        if target is None:
            return self._parse_and_cache_diagnosis(self.calls.call_tool("diagnose", namespace=namespace))
        kind = target.kind.lower()
        return self._parse_and_cache_diagnosis(
            self.calls.call_tool("diagnose", namespace=target.namespace, kind=kind, name=target.name)
        )

    def diagnose_alert(self, alert: Mapping[str, JsonValue]) -> Diagnosis:
        """Diagnose the objects that an alert refers to."""
        return self._parse_and_cache_diagnosis(self.calls.call_tool("diagnose", alert=dict(alert)))

    def _parse_and_cache_diagnosis(self, call: CompletedCall) -> Diagnosis:
        if call.call.key not in self._diagnoses:
            self._diagnoses[call.call.key] = parse_diagnosis(call)
        return self._diagnoses[call.call.key]

    def get_object(self, ref: ObjectRef) -> CitedObject:
        """Read one Kubernetes object."""
        from interlock.agent.investigation.objects import CitedObject

        call = self.calls.call_tool(
            "kubernetes_get", kind=ref.kind.lower(), name=ref.name, namespace=ref.namespace
        )
        return CitedObject(ref, KubeObject(call.data.raw), call.display_id, call.refusal or call.error)

    def list_objects(self, kind: str, namespace: str = "", **extra_args: JsonValue) -> CompletedCall:
        """List the Kubernetes objects of one kind."""
        return self.calls.call_tool(
            LIST_TOOL, kind=kind, namespace=namespace, limit=MAX_LISTED_OBJECTS, **extra_args
        )

    def list_pods(self, workload: CitedObject) -> CompletedCall:
        """List the pods that the labels of a workload's template select."""
        labels = workload.template.get_string_map("metadata", "labels")
        selector = workload.fields.get_string_map("spec", "selector", "matchLabels") or labels
        selector_text = ",".join(f"{key}={value}" for key, value in sorted(selector.items()))
        return self.list_objects("pods", workload.ref.namespace, labels=selector_text)

    def list_job_runs(self, ref: ObjectRef) -> list[JobRun]:
        """Return the latest runs of a CronJob, newest first. For a Job, return its single run."""
        from interlock.agent.investigation.objects import parse_job_run

        if ref.kind == "Job":
            jobs = [ref]
        else:
            all_jobs = (candidate for candidate in self.names.objects if candidate.kind == "Job")
            owned_jobs = [
                job
                for job in all_jobs
                if job.namespace == ref.namespace and self.names.find_owning_workload(job) == ref
            ]
            # The controller ends the name of a scheduled run with its time. A run that was started by hand
            # can have any name.
            scheduled_jobs = sorted(
                job for job in owned_jobs if job.name.removeprefix(f"{ref.name}-").isdigit()
            )
            jobs = [
                *scheduled_jobs[-_MAX_RUNS:],
                *[job for job in owned_jobs if job not in scheduled_jobs][:_MAX_RUNS],
            ]
        runs = [parse_job_run(job) for job in map(self.get_object, jobs) if job.display]
        return sorted(runs, key=lambda run: run.start or self.now, reverse=True)

    def search_passages(self, words: Sequence[str]) -> list[Passage]:
        """Return the settings, annotations, events and log lines that contain one of the words or a synonym.

        If `words` is empty, return them unfiltered. At most `_MAX_PASSAGES` are returned.
        """
        from interlock.agent.investigation.search import parse_search_passages

        synonym_groups: list[JsonValue] = ["|".join(list_synonyms(word)) for word in words[:40]]
        call = self.calls.call_tool(
            "kubernetes_search", words=synonym_groups, similar=True, limit=_MAX_PASSAGES
        )
        return parse_search_passages(call)

    def list_recent_changes(self, namespace: str = "", minutes: int = MONTH_MINUTES) -> list[CitedChange]:
        """Return the cluster changes of the last `minutes` minutes, newest first."""
        return parse_cited_changes(
            self.calls.call_tool("recent_changes", minutes=minutes, namespace=namespace)
        )

    def add_edited_value_facts(self, cited: CitedChange) -> CitedChange:
        """Return a change with added facts that show the new values of an edit.

        The list of changes names only the edited keys.
        """
        change = cited.change
        paths = [field.path for field in change.fields if field.new] if change.kind == "edit" else []
        return (
            CitedChange(change, (*cited.facts, *self.get_object(change.subject).cite_fields(*paths)))
            if paths
            else cited
        )

    def list_rollout_revisions(self, ref: ObjectRef) -> list[CitedChange]:
        """Return the rollout revisions of a workload, newest first."""
        if ref.kind not in ROLLOUT_KINDS:
            return []
        kind = ref.kind.lower()
        return parse_cited_changes(
            self.calls.call_tool("rollout_history", name=ref.name, kind=kind, namespace=ref.namespace)
        )[::-1]
