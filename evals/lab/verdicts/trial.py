"""Takes one case from its fault to its last verdict. The worker's own file says whether it is healthy."""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from threading import Event

from evals.lab.cluster import Cluster, report
from evals.lab.scenarios import LabError
from evals.lab.verdicts.cases import Case
from evals.prove.alerting import asked
from interlock.agent.changes.follow_up.jobs import start_change_follow_up
from interlock.agent.changes.follow_up.measurement import measure_baseline
from interlock.agent.changes.follow_up.present_state import load_present_state
from interlock.agent.changes.follow_up.report import list_follow_up_turns
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.runtime import Runtime
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import FollowUp, SymptomToEnd
from interlock.approvals.record.symptoms import SymptomProbe

CANNOT_TELL = "cannot tell"
_BOUND = 50
_POLL_SECONDS = 5
_PATIENCE_SECONDS = 1200
_HEALTHY_SECONDS = 60
_READING_SECONDS = 35
"""From the offer to the press of its button."""


@dataclass(frozen=True)
class Result:
    """`was_warned` says whether the open request said that the trouble had ended."""

    case: Case
    verdict: str
    was_warned: bool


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
    _alert: Alert | None = None

    def run_case(self) -> Result:
        """Raises LabError if the cluster does not behave as the case says."""
        case = self.case
        self._pause(_HEALTHY_SECONDS)
        for command in case.faults:
            self._run_kubectl(command)
            self._pause(_POLL_SECONDS)
        self._wait_until(self._is_alert_firing)
        change = self._request_fix()
        if case.while_open:
            self._run_kubectl(case.while_open)
            self._wait_until(lambda: not self._is_alert_firing())
        self._pause(case.approval_seconds)
        self._require_health(is_healthy=bool(case.while_open))
        state = load_present_state(self.runtime, [self.runtime.principal], change)
        self.approve_change(change)
        report(f"{case.place}/{case.workload}: approved. {state.text if state else ''}")
        if case.after_recovery:
            self._wait_until(self._is_healthy)
            self._pause(case.healthy_seconds)
            self._run_kubectl(case.after_recovery)
        self._wait_until(lambda: self._read_follow_up(change).stage in ("held", "not_helped", "unknown"))
        follow_up = self._read_follow_up(change)
        briefs = [turn.answer.brief for turn in list_follow_up_turns(self.runtime, change.id)]
        report(
            "\n  ".join(
                [f"{case.place}/{case.workload}", *follow_up.format_lines(change.requested_at), *briefs]
            )
        )
        self._require_health(is_healthy=case.truth != "did not help")
        return Result(case, _name_verdict(follow_up), was_warned=bool(state and state.has_ended))

    def _request_fix(self) -> Change:
        case = self.case
        principal = self.runtime.principal
        conversation = f"cv_{case.place}"
        symptom = None
        if case.query:
            query = case.query.replace(
                "SELECTOR", f'namespace="{case.namespace}",deployment="{case.workload}"'
            )
            probe = SymptomProbe(title="late jobs", query=query, at_most=_BOUND)
            call_tool = self.runtime.calls(principal, conversation).call_tool
            symptom = SymptomToEnd(measured=measure_baseline(probe, "lab", call_tool))
        else:
            conversation = self._open_incident()
        self._pause(_READING_SECONDS)
        target = {"cluster": "lab", "kind": "Deployment", "namespace": case.namespace, "name": case.workload}
        change = self.client.request_change(
            principal, case.action, target | case.args, reason="jobs wait", conversation=conversation
        )
        start_change_follow_up(self.runtime.store, change.id, symptom)
        return change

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

    def _is_healthy(self) -> bool:
        try:
            words = self._run_kubectl("exec WORKLOAD --pod-running-timeout=2s -- cat /tmp/metrics").split()
        except LabError:
            return False
        return bool(words) and int(words[1]) <= _BOUND

    def _require_health(self, *, is_healthy: bool) -> None:
        if self._is_healthy() != is_healthy:
            raise LabError(f"{self.case.place} is not valid: its worker's health should be {is_healthy}")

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


def _name_verdict(follow_up: FollowUp) -> str:
    if follow_up.ran_after_recovery:
        return "was not the fix"
    return {"held": "helped", "not_helped": "did not help"}.get(follow_up.stage or "", CANNOT_TELL)
