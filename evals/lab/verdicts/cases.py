"""The fixes, and what is true of each. The cases are model-labelled."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

Truth = Literal["helped", "was not the fix", "did not help"]
_BACKLOG = "jobs_waiting{SELECTOR}"
_FAILURE_RATE = "sum(rate(jobs_failed_total{SELECTOR}[1m])) * 60"
_STICK = "exec WORKLOAD -- touch /tmp/stuck"
_BAD_RELEASE = "set env WORKLOAD MODE=bad"


@dataclass(frozen=True)
class Case:
    """One request. Cases with the same `place` share a namespace and a conversation.

    `faults`, `while_open` and `after_recovery` are kubectl commands. Without a `query`, an alert is the symptom.
    """

    place: str
    truth: Truth
    workload: str = "worker"
    faults: tuple[str, ...] = (_STICK,)
    action: str = "rollout-restart"
    args: dict[str, Any] = field(default_factory=dict)
    query: str = _BACKLOG
    approval_seconds: int = 40
    while_open: str = ""
    after_recovery: str = ""
    healthy_seconds: int = 30

    @property
    def namespace(self) -> str:
        return f"verdict-{self.place}"


CASES = (
    Case("rollback", "helped", faults=(_BAD_RELEASE,), action="rollout-undo", args={"revision": 1}),
    Case("quick", "helped", approval_seconds=0),
    Case("quick-rate", "helped", approval_seconds=0, query=_FAILURE_RATE),
    Case("quick-alert", "helped", approval_seconds=0, query=""),
    Case("both", "helped", approval_seconds=0),
    Case("both", "helped", approval_seconds=0, workload="mailer", query=_FAILURE_RATE),
    Case("later-map", "helped", after_recovery="create configmap notes --from-literal=owner=ana"),
    Case("later-scaling", "helped", query="", after_recovery="scale deployment/bystander --replicas=0"),
    Case("manual", "was not the fix", while_open="exec WORKLOAD -- rm /tmp/stuck", approval_seconds=90),
    Case(
        "manual-alert",
        "was not the fix",
        query="",
        while_open="delete pod --selector=app=worker",
        approval_seconds=90,
    ),
    Case("useless", "did not help", faults=(_BAD_RELEASE,), approval_seconds=0),
    Case("relapse", "did not help", after_recovery=_STICK, healthy_seconds=180),
    Case(
        "crash",
        "did not help",
        faults=("set env WORKLOAD MODE=crash", _BAD_RELEASE),
        action="rollout-undo",
        args={"revision": 2},
    ),
    Case("stopped", "did not help", action="scale", args={"replicas": 0}, approval_seconds=0),
)
