"""Takes one case from its fault to its last verdict. The worker's own log says whether it is healthy."""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from threading import Event

from evals.lab.cluster import Cluster, report
from evals.lab.scenarios import LabError
from evals.lab.verdicts.cases import CHANGE_BY_COMMAND, STICK, UNSTICK, Case
from evals.lab.verdicts.statements import Statement, StatementChecker
from evals.lab.verdicts.truth import BACKLOG_BOUND, TrueChange, Truth
from evals.prove.alerting import asked
from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.changes.follow_up.measurement import measure_baseline
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import Runtime
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import FollowUp, SymptomToEnd
from interlock.approvals.record.symptoms import SymptomProbe

_BACKLOG = "jobs_waiting{SELECTOR}"
_FAILED_SHARE = 'sum(rate(requests_total{SELECTOR,code="500"}[1m])) / sum(rate(requests_total{SELECTOR}[1m]))'
_SHARE_BOUND = 0.05
_RELIEF_SECONDS = 100
_ROLLOUT_TIME = timedelta(seconds=20)
_POLL_SECONDS = 5
_PATIENCE_SECONDS = 1200
_HEALTHY_SECONDS = 60
_READING_SECONDS = 35
"""From the offer to the press of its button."""


@dataclass(frozen=True)
class Result:
    """`texts` are all that Interlock wrote about the change."""

    case: Case
    stages: tuple[str, ...]
    texts: Sequence[str]
    statements: Sequence[Statement]


@dataclass
class Trial:
    """Plays the requester, the approver, a colleague with kubectl, and Alertmanager."""

    case: Case
    cluster: Cluster
    runtime: Runtime
    client: ChangeClient
    approve_change: Callable[[Change], object]
    prometheus_url: str
    stopping: Event
    truth: Truth
    _alert: Alert | None = None

    def run_case(self) -> Result:
        """Raises LabError if the cluster does not behave as the case says."""
        case = self.case
        self._pause(_HEALTHY_SECONDS)
        if case.has_ended_before:
            self._run_command(STICK)
            self._wait_until(self._is_alert_firing)
            self._run_command(UNSTICK)
            self._pause(_RELIEF_SECONDS)
        self._run_command(case.fault)
        self._wait_until(self._is_alert_firing)
        change = self._request_fix()
        if case.while_open:
            self._run_command(case.while_open)
        self._pause(case.approval_seconds)
        own_change = self._make_change(change)
        if case.after_write:
            self._pause(case.after_write_seconds)
            self._run_command(case.after_write)
        self._wait_until(lambda: self._read_follow_up(change).stage in ("held", "not_helped", "unknown"))
        self._read_log()
        follow_up = self._read_follow_up(change)
        turns = list_follow_up_turns(self.runtime, change.id)
        reports = [turn.answer.brief for turn in turns if turn.answer_json.get("charts")]
        notes = [turn.answer.note.text for turn in turns if turn.answer.note]
        report(f"{case.name}: {follow_up.verdict_label}")
        return Result(
            case,
            stages=tuple(milestone.stage for milestone in follow_up.milestones[1:]),
            texts=[*follow_up.format_lines(change.requested_at), *reports, *notes],
            statements=list(
                StatementChecker(self.truth, own_change).check_verdicts(follow_up.milestones, reports)
            ),
        )

    def _request_fix(self) -> Change:
        case = self.case
        principal = self.runtime.principal
        conversation = f"cv_{case.place}"
        symptom = None
        if case.measure == "alert":
            conversation = self._open_incident()
        else:
            call_tool = self.runtime.calls(principal, conversation).call_tool
            symptom = SymptomToEnd(measured=measure_baseline(self._build_probe(), "lab", call_tool))
        self._pause(_READING_SECONDS)
        workload = {
            "cluster": "lab",
            "kind": "Deployment",
            "namespace": case.namespace,
            "name": case.workload,
        }
        args = workload | {"name": case.target or case.workload} | case.args
        change = self.client.request_change(
            principal, case.action, args, reason="jobs wait", conversation=conversation
        )
        start_change_follow_up(self.runtime.store, change.id, symptom)
        if case.has_waiting_request:
            self.client.request_change(
                principal, case.action, workload, reason="jobs wait", conversation=conversation
            )
        return change

    def _build_probe(self) -> SymptomProbe:
        selector = f'namespace="{self.case.namespace}",deployment="{self.case.workload}"'
        if self.case.measure == "share":
            query = _FAILED_SHARE.replace("SELECTOR", selector)
            return SymptomProbe(title="share of failed requests", query=query, at_most=_SHARE_BOUND)
        return SymptomProbe(
            title="waiting jobs", query=_BACKLOG.replace("SELECTOR", selector), at_most=BACKLOG_BOUND
        )

    def _make_change(self, change: Change) -> TrueChange:
        """Approve the change, and note when the cluster took its write."""
        self._read_log()
        read_generation = (
            f"get deployment/{self.case.target or self.case.workload} -o=jsonpath={{.metadata.generation}}"
        )
        generation = self._run_kubectl(read_generation)
        approved_at = datetime.now(UTC)
        self.approve_change(change)
        self._wait_until(lambda: self._run_kubectl(read_generation) != generation)
        own_change = TrueChange(change.id, approved_at, datetime.now(UTC))
        self._record_change(own_change)
        return own_change

    def _run_command(self, command: str) -> None:
        self._read_log()
        began_at = datetime.now(UTC)
        self._run_kubectl(command)
        if name := CHANGE_BY_COMMAND.get(command):
            self._record_change(TrueChange(name, began_at, datetime.now(UTC)))

    def _record_change(self, change: TrueChange) -> None:
        """The cluster also records how it replaces the pods. A verdict may list that."""
        self.truth.changes.append(change)
        if "ConfigMap" not in change.name:
            for kind in ("rollout", "rollback", "scaling"):
                name = f"the {kind} of Deployment {self.case.target or self.case.workload}"
                self.truth.changes.append(
                    TrueChange(name, change.earliest, change.latest + _ROLLOUT_TIME, is_optional=True)
                )

    def _read_log(self) -> None:
        """A log goes with its pod, so this comes before every change."""
        self.truth.add_log(
            self._run_kubectl(f"logs --selector=app={self.case.workload} --timestamps --tail=-1")
        )

    @property
    def _alert_labels(self) -> dict[str, str]:
        return {
            "alertname": "JobsWaiting",
            "namespace": self.case.namespace,
            "deployment": self.case.workload,
        }

    def _open_incident(self) -> str:
        self._alert = Alert(
            name="JobsWaiting",
            status="firing",
            labels=self._alert_labels,
            starts_at=datetime.now(UTC),
            fingerprint=self.case.place,
        )
        incidents = IncidentClient(self.runtime)
        (incident_id,) = incidents.receive_alerts([self._alert], self.runtime.principal).incidents
        return incidents.incidents.get(incident_id).thread_conversation

    def _is_alert_firing(self) -> bool:
        reply = asked(f"{self.prometheus_url}/api/v1/alerts")
        if reply is None:
            raise LabError("Prometheus does not answer")
        alerts = reply["data"]["alerts"]
        return any(alert["state"] == "firing" and alert["labels"] == self._alert_labels for alert in alerts)

    def _read_follow_up(self, change: Change) -> FollowUp:
        change = self.client.get_redacted_change(change.id)
        if change.state not in ("APPROVED", "CLAIMED", "SUCCEEDED", "FAILED"):
            raise LabError(f"{self.case.place}: the change is {change.state}: {change.note}")
        return change.follow_up or FollowUp()

    def _run_kubectl(self, command: str) -> str:
        words = shlex.split(command.replace("WORKLOAD", f"deployment/{self.case.workload}"))
        return self.cluster.kubectl("-n", self.case.namespace, *words)

    def _wait_until(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + _PATIENCE_SECONDS
        while not condition():
            if time.monotonic() > deadline:
                raise LabError(f"{self.case.place}: nothing happened for {_PATIENCE_SECONDS} seconds")
            self._pause(_POLL_SECONDS)

    def _pause(self, seconds: float) -> None:
        """Pass on the end of the alert, and wait."""
        if self._alert and not self._is_alert_firing():
            ended_alert = replace(self._alert, status="resolved", ends_at=datetime.now(UTC))
            IncidentClient(self.runtime).receive_alerts([ended_alert], self.runtime.principal)
            self._alert = None
        if self.stopping.wait(seconds):
            raise LabError("the run was stopped")
