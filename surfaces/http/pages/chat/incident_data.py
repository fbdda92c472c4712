"""Reads what an incident's panels show from the stored evidence of its answer. It reads nothing from a cluster."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cached_property

from interlock.agent.answers.charts.marks import is_marked_activity
from interlock.agent.answers.finding import Finding, QuotedLine
from interlock.agent.incidents.finding import derive_finding
from interlock.agent.incidents.quoted_files import collect_quoted_lines
from interlock.agent.investigation.suspect_change import get_value_in_code
from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import contains_whole_name
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.service_map import ServiceMap, list_workload_calls
from interlock.tools.analysis.changes.model import Change, parse_changes_from_tool_data
from interlock.tools.analysis.changes.timeline import Timeline
from interlock.tools.analysis.dependencies.activity import Activity
from interlock.tools.analysis.dependencies.tool import DependencyReport
from interlock.tools.analysis.diagnose.problem import Problem, parse_problems

_MAX_ACTIVITIES, _MIN_RELEVANCE = 5, 0.15
_ORIGIN_LABEL = "fault starts here"
_OBJECT_NAME_PATTERN = re.compile(r"[a-z0-9][a-z0-9.-]{0,252}")
_VARIABLES_BY_KIND = {
    "Deployment": ("APP", "NAME", "WORKLOAD", "DEPLOYMENT", "DEPLOY"),
    "StatefulSet": ("NAME", "WORKLOAD", "STATEFULSET", "STS"),
    "DaemonSet": ("NAME", "WORKLOAD", "DAEMONSET"),
    "CronJob": ("NAME", "CRONJOB"),
    "Job": ("NAME", "JOB"),
    "Node": ("NODE",),
    "Pod": ("POD",),
    "Service": ("SERVICE", "SVC"),
    "PersistentVolumeClaim": ("PVC",),
}


@dataclass(frozen=True)
class IncidentData:
    """The typed findings behind one answer. Evidence that has expired, or is not the reader's, gives empty values."""

    turn_view: TurnView

    @cached_property
    def finding(self) -> Finding:
        view = self.turn_view
        return view.turn.answer.finding or derive_finding(view.answer, view.load_data, view.now)

    @cached_property
    def quoted_lines(self) -> dict[str, list[QuotedLine]]:
        """The stored lines. An answer of an earlier release has them only in its evidence."""
        view = self.turn_view
        finding = view.turn.answer.finding or Finding()
        return finding.quoted_lines or collect_quoted_lines(view.answer, view.load_data)

    @cached_property
    def diagnosis(self) -> JsonView:
        """The full diagnosis, or else the verdict in the answer. It is empty if the answer is about something else."""
        verdict = self.turn_view.answer.verdict
        evidence = self.turn_view.answer.find_evidence(self.finding.diagnosis_id)
        report = self.turn_view.load_data(evidence) if evidence else JsonView({})
        if report or verdict is None:
            return report
        return JsonView({"verdict": verdict.model_dump(mode="json"), "chains": [list(verdict.cause_chain)]})

    @cached_property
    def problem(self) -> Problem | None:
        problems = parse_problems(dict(self.diagnosis.raw))
        return next((problem for problem in problems if problem.state != "healthy"), None)

    @cached_property
    def timeline(self) -> Timeline | None:
        raw_timeline = self.diagnosis.get_child("what_changed")
        return Timeline.model_validate(raw_timeline.raw) if raw_timeline else None

    @cached_property
    def comparison(self) -> JsonView:
        return self._load_last_report("compare")

    @cached_property
    def _dependencies(self) -> DependencyReport:
        return DependencyReport.model_validate(self._load_last_report("dependencies").raw)

    @cached_property
    def suspect(self) -> Activity | None:
        """The activity that the charts mark as the suspect."""
        activities = self._dependencies.activities
        return next((row for row in activities if is_marked_activity(row, self.finding.suspect)), None)

    def list_activities(self) -> list[Activity]:
        """Return the suspect, then the other activities near the onset."""
        others = [
            activity
            for activity in self._dependencies.activities
            if activity.relevance >= _MIN_RELEVANCE
            and activity != self.suspect
            and self._can_show(activity.subject)
        ]
        return [*filter(None, [self.suspect]), *others][:_MAX_ACTIVITIES]

    def list_cited_rollouts(self, evidence_ids: set[str]) -> list[Change]:
        """Return the two newest revisions that changed fields in each of these rollout histories."""
        changes: list[Change] = []
        for evidence in self.turn_view.answer.evidence:
            if evidence.id in evidence_ids and evidence.tool == "rollout_history":
                history = parse_changes_from_tool_data(dict(self.turn_view.load_data(evidence).raw))
                changes += sorted(
                    (change for change in history if change.fields),
                    key=lambda change: -(change.revision or 0),
                )[:2]
        return changes

    def list_changed_values(self) -> list[str]:
        """Return the values that the causing or the suspect change set."""
        if self.suspect and self.suspect.change and (value := get_value_in_code(self.suspect.change)):
            return [value]
        change = self.problem.cause.change if self.problem and self.problem.cause else None
        return [field.new for field in change.fields if field.new] if change else []

    def build_service_map(self) -> ServiceMap:
        """Map the calls that the dependency map read, or else the workloads that the diagnosed problem affects."""
        affected = {
            ObjectRef(*(row.get_text("workload", key) for key in ("kind", "namespace", "name")))
            for row in self.comparison.get_children("differences")
            if row.get_bool("is_significant")
        }
        text = self.turn_view.answer.answer
        named_workloads = {ref for ref in affected if contains_whole_name(text, ref.name)}
        calls = [
            call
            for call in list_workload_calls(self._dependencies.edges)
            if all(ref in named_workloads or self._can_show(ref) for ref in call)
        ]
        problem = self.problem
        origin = self.finding.origin
        if problem is None or origin is None or self.finding.suspect:
            return ServiceMap(
                calls, affected, origin, "suspect change" if self.finding.suspect else _ORIGIN_LABEL
            )
        affected |= {problem.subject, *problem.affects}
        calls += [(workload, problem.subject) for workload in problem.affects]
        if origin != problem.subject:
            calls.append((problem.subject, origin))
        return ServiceMap(list(dict.fromkeys(calls)), affected, origin, _ORIGIN_LABEL)

    def build_runbook_variables(self) -> dict[str, str]:
        """Return the values of a runbook's usual shell variables for the workload that has the problem."""
        if self.problem is None:
            return {}
        subject = self.problem.subject
        variables = dict.fromkeys(_VARIABLES_BY_KIND.get(subject.kind, ()), subject.name)
        variables |= dict.fromkeys(("NS", "NAMESPACE"), subject.namespace)
        for evidence in self.turn_view.answer.evidence:
            args = JsonView(evidence.args)
            is_own_log = args.get_text("namespace") == subject.namespace and args.get_text("pod").startswith(
                f"{subject.name}-"
            )
            if evidence.tool == "pod_logs" and is_own_log:
                variables = {
                    "POD": args.get_text("pod"),
                    "CONTAINER": args.get_text("container"),
                    **variables,
                }
        # People paste these commands into a shell.
        return {name: value for name, value in variables.items() if _OBJECT_NAME_PATTERN.fullmatch(value)}

    def _can_show(self, ref: ObjectRef) -> bool:
        """Of a service's triage, a reader may see only the objects that its text names."""
        return not self.turn_view.belongs_to_other_user or contains_whole_name(
            self.turn_view.answer.answer, f"{ref.namespace}/{ref.name}"
        )

    def _load_last_report(self, tool: str) -> JsonView:
        evidence = self.turn_view.answer.find_last_evidence(tool)
        return self.turn_view.load_data(evidence) if evidence else JsonView({})
