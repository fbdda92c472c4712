"""Uses the diagnosis to check whether the problem that a change should fix is still present.

A symptom that could not be read is never reported as gone.

Log errors count as stopped after five times the longest gap between the last ten, and at least 30 seconds.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Literal

from interlock.agent.changes.follow_up.past_failures import is_past_failure
from interlock.agent.investigation.diagnosis import CitedProblem
from interlock.agent.investigation.names import parse_object_ref
from interlock.approvals.record.follow_ups import SymptomState, SymptomToEnd
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError, StoreFailed, suppress_read_errors
from interlock.core.evidence.gaps import Gap
from interlock.core.evidence.good_news import Unproven, conclude_good_news
from interlock.core.formats.json_view import view_json
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.inputs.behaviour_summary import ReplicaCoverage, StoppedWork
from interlock.tools.analysis.diagnose.problem import Problem, Symptom
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport
from interlock.tools.registry import ToolRunner

_MAX_SUBJECTS = 5
_MAX_EFFECT_DELAY = timedelta(minutes=5)
"""Log lines that give way to others within this time of a change count as its effect."""
_SYMPTOM_DESCRIPTIONS = {
    Symptom.ALERT: "firing alerts",
    Symptom.OOM_KILLED: "out-of-memory kills",
    Symptom.CRASH: "crashes",
    Symptom.CANNOT_START: "containers that cannot start",
    Symptom.IMAGE_PULL: "failed image pulls",
    Symptom.NOT_CREATED: "pods that are not created",
    Symptom.UNSCHEDULABLE: "pods without a node",
    Symptom.EVICTED: "evictions",
    Symptom.NOT_READY: "pods that are not ready",
    Symptom.STARTING: "pods that are starting",
    Symptom.ROLLOUT_STUCK: "stuck rollouts",
    Symptom.REQUEST_ERRORS: "failed requests",
    Symptom.LOG_ERROR: "errors in the log",
    Symptom.UNREACHABLE: "failed connections",
    Symptom.REFUSED: "refused calls",
    Symptom.SLOW: "slow answers",
    Symptom.JOB_FAILED: "failed runs",
}


@dataclass(frozen=True)
class SymptomObservation:
    """The result of one symptom check.

    `description` names the problem that was found, or the data that could not be read. For a symptom that
    is gone, it states the sample if only some replicas were read.
    """

    state: SymptomState
    description: str = ""
    method: Literal["diagnosis", "measurement"] = "diagnosis"
    kind: str = ""
    """The kind of problem that a diagnosis found."""
    is_early: bool = False
    """Whether the value is healthy, and only needs to stay so for longer."""
    is_on_record: bool = False
    """Whether all that was found are failures from before the change."""
    last_logged: datetime | None = None
    """For a symptom that is gone, the last log line of its problems."""


@dataclass(frozen=True)
class SubjectDiagnosis:
    """The ongoing problems of one object, and whether all that could show another one was read."""

    problems: Sequence[Problem] = ()
    is_complete: bool = False
    replicas: ReplicaCoverage | None = None
    gap: Gap | None = None
    harm: Symptom | None = None
    stopped_work: StoppedWork | None = None

    def describe_doubt(self, name: str, changed_at: datetime) -> str:
        """Return what prevents calling the symptom gone, or ''.

        It quotes no log or error, because readers of a change may not be allowed to read those.
        """
        if self.harm:
            return f"{name} has more {describe_symptom_kind(self.harm)} than before"
        if self.gap:
            return f"a read of the {self.gap.source_kind} is missing for {name}"
        if not self.is_complete:
            return f"{name} could not be diagnosed"
        if self.stopped_work and not _is_effect_of_change(self.stopped_work, changed_at):
            return f"{name} no longer logs its usual work"
        return ""


def _is_effect_of_change(stopped_work: StoppedWork, changed_at: datetime) -> bool:
    """Return whether other work took over at the change, as when a fix ends a loop of retries."""
    return stopped_work.is_replaced and abs(stopped_work.since - changed_at) <= _MAX_EFFECT_DELAY


def diagnose_current_symptom(tool_runner: ToolRunner, *targets: ObjectRef) -> SymptomToEnd | None:
    """Return the current symptom of the objects. A ConfigMap or a claim has the symptom of its users.

    The symptom is empty if the object is healthy. Return None if the diagnosis could not be read.
    """
    subjects = dict.fromkeys(
        user for target in targets for user in list_affected_objects(tool_runner, target)
    )
    diagnoses = {
        subject: diagnose_subject(tool_runner, subject) for subject in list(subjects)[:_MAX_SUBJECTS]
    }
    kind_by_subject = {
        str(subject): diagnosis.problems[0].symptom.value
        for subject, diagnosis in diagnoses.items()
        if diagnosis.problems
    }
    if kind_by_subject:
        return SymptomToEnd(kind=next(iter(kind_by_subject.values())), subjects=tuple(kind_by_subject))
    return SymptomToEnd() if all(diagnosis.is_complete for diagnosis in diagnoses.values()) else None


def list_affected_objects(tool_runner: ToolRunner, target: ObjectRef) -> list[ObjectRef]:
    """Return the users of a ConfigMap or a claim, and any other object itself."""
    if target.kind not in ("ConfigMap", "PersistentVolumeClaim"):
        return [target]
    target_args = {"kind": target.kind.lower(), "namespace": target.namespace, "name": target.name}
    with suppress_read_errors():
        evidence = tool_runner.call_tool("kubernetes_uses", target_args)
        user_names = view_json(evidence.data).get_string_list("users")
        return [user for user in map(parse_object_ref, user_names) if user]
    return []


def check_symptom(
    tool_runner: ToolRunner, symptom: SymptomToEnd, namespace: str, changed_at: datetime
) -> SymptomObservation:
    """Diagnose each object that had the symptom, and report whether the symptom is present, gone or
    unreadable.

    Any ongoing problem counts, because a problem that only changed its kind is not fixed.
    """
    inconclusive = None
    sample_texts = []
    line_times: list[datetime] = []
    for subject in filter(None, map(parse_object_ref, symptom.subjects)):
        diagnosis = diagnose_subject(tool_runner, subject)
        name = mask_name_outside_namespace(subject, namespace)
        observation = classify_symptom_state(diagnosis.problems, name, changed_at, tool_runner.clock.now())
        if observation.state == "there":
            return observation
        line_times += [problem.last_logged for problem in diagnosis.problems if problem.last_logged]
        if observation.state == "unread":
            inconclusive = observation
        elif doubt := diagnosis.describe_doubt(name, changed_at):
            inconclusive = SymptomObservation("unread", doubt)
        elif diagnosis.replicas:
            sample_texts.append(f"{diagnosis.replicas.describe()} of {name}")
    return inconclusive or SymptomObservation(
        "gone", "; ".join(sample_texts), last_logged=max(line_times, default=None)
    )


def classify_symptom_state(
    problems: Sequence[Problem], name: str, changed_at: datetime, now: datetime
) -> SymptomObservation:
    """Decide from the ongoing problems of one workload whether its symptom is present, gone or still unclear.

    The diagnosis treats log errors as ongoing for up to several hours after the last one. After a fix, the
    usual interval between the errors shows sooner that they have stopped. Errors are normal while new pods
    start, so only errors in the second half of the time since the change count as continuing.
    """
    past_failures = [problem for problem in problems if is_past_failure(problem, changed_at)]
    unexpired_problems = [
        problem
        for problem in problems
        if problem not in past_failures and (problem.overdue_at is None or now < problem.overdue_at)
    ]
    halfway = changed_at + (now - changed_at) / 2
    if active_problems := [
        problem
        for problem in unexpired_problems
        if problem.last_logged is None or problem.last_logged > halfway
    ]:
        kind = active_problems[0].symptom
        return SymptomObservation("there", f"{describe_symptom_kind(kind)} in {name}", kind=kind.value)
    if unexpired_problems:
        return SymptomObservation(
            "unread", f"the errors of {name} have paused, but they had such pauses before"
        )
    if past_failures:
        kind_text = describe_symptom_kind(past_failures[0].symptom)
        return SymptomObservation(
            "unread",
            f"{name} has {kind_text} from before the change, which stay on record",
            is_on_record=True,
        )
    return SymptomObservation("gone")


def list_symptom_objects(symptom: SymptomToEnd) -> list[ObjectRef]:
    """Return the objects that have the symptom."""
    objects = list(filter(None, map(parse_object_ref, symptom.subjects)))
    if symptom.measured and symptom.measured.probe.workload:
        objects.append(ObjectRef("", symptom.measured.probe.namespace, symptom.measured.probe.workload))
    return objects


def is_same_fault(symptom: SymptomToEnd, other_symptom: SymptomToEnd) -> bool:
    if symptom.measured and other_symptom.measured:
        # A model words the title and chooses the bound anew for each offer.
        wording_fields = {"title", "at_most", "at_least"}
        probe = symptom.measured.probe.model_dump(exclude=wording_fields)
        if probe == other_symptom.measured.probe.model_dump(exclude=wording_fields):
            return True
    return symptom.kind == other_symptom.kind and not set(symptom.subjects).isdisjoint(other_symptom.subjects)


def describe_symptom_recovery(symptom: SymptomToEnd, namespace: str) -> str:
    """Describe the state in which a symptom is gone, such as `no more crashes in db, and no errors in web`."""
    names = [
        mask_name_outside_namespace(ref, namespace) for ref in map(parse_object_ref, symptom.subjects) if ref
    ]
    others_text = f", and no errors in {format_name_list([*dict.fromkeys(names[1:])])}" if names[1:] else ""
    return f"no more {describe_symptom_kind(symptom.kind)} in {''.join(names[:1])}{others_text}"


def describe_symptom_kind(kind: str) -> str:
    """Return a kind of symptom as a plural noun phrase, such as `failed image pulls`."""
    return next(
        (description for symptom, description in _SYMPTOM_DESCRIPTIONS.items() if symptom == kind),
        f"problems ({kind.replace('_', ' ')})",
    )


def mask_name_outside_namespace(subject: ObjectRef, namespace: str) -> str:
    """Return the name of the object, or a placeholder if it is in another namespace.

    A user who can read the change may have access only to the change's namespace.
    """
    return subject.name if subject.namespace in ("", namespace) else "a workload of another namespace"


def diagnose_subject(tool_runner: ToolRunner, subject: ObjectRef) -> SubjectDiagnosis:
    """Return the ongoing problems of an object. A diagnosis that fails is incomplete."""
    target_args = {"kind": subject.kind.lower(), "namespace": subject.namespace, "name": subject.name}
    try:
        evidence = tool_runner.call_tool("diagnose", target_args)
    except StoreFailed:
        raise
    except InterlockError:
        return SubjectDiagnosis()
    report = evidence.parse_data(DiagnosisReport)
    problems = [
        problem
        for problem in report.problems
        if problem.is_ongoing and CitedProblem(problem).involves_object(subject)
    ]
    replicas = report.coverage.replicas if report.coverage else None
    # A sample of the replicas is enough, because the observation states it.
    gaps = [
        gap for gap in evidence.gaps if not (replicas and (gap.source, gap.reason) == ("pod logs", "budget"))
    ]
    news = conclude_good_news("gone", gaps)
    missing_read = news.gap if isinstance(news, Unproven) else None
    has_verdict = bool(problems or report.doubts_only_neighbours) or report.verdict.state not in (
        "",
        "unknown",
    )
    is_complete = has_verdict and missing_read is None
    return SubjectDiagnosis(problems, is_complete, replicas, missing_read, report.harm, report.stopped_work)
