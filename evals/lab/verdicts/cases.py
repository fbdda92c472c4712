"""Ten fixes. Four do nothing for their symptom, and two overlap. The cases are model-labelled."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

Measure = Literal["backlog", "share", "alert"]
STICK = "exec WORKLOAD -- touch /tmp/stuck"
UNSTICK = "exec WORKLOAD -- rm /tmp/stuck"
_BAD_RELEASE = "set env WORKLOAD MODE=bad"
_GOOD_RELEASE = "set env WORKLOAD MODE=good"
_NEW_MAP = "create configmap notes --from-literal=owner=ana"
CHANGE_BY_COMMAND = {
    _BAD_RELEASE: "the rollout of Deployment worker",
    _GOOD_RELEASE: "the rollout of Deployment worker",
    _NEW_MAP: "the creation of ConfigMap notes",
}
"""What a verdict must call each command that changes an object."""


@dataclass(frozen=True)
class Case:
    """One request. Cases with the same `place` share a namespace and a conversation.

    `fault`, `while_open` and `after_write` are kubectl commands. `stages` are the verdicts that the symptom must get.
    `workload` has the symptom, and the fix changes `target`, or else that workload.
    """

    place: str
    stages: tuple[str, ...] = ("gone", "held")
    measure: Measure = "backlog"
    workload: str = "worker"
    target: str = ""
    fault: str = STICK
    action: str = "rollout-restart"
    args: dict[str, Any] = field(default_factory=dict)
    has_ended_before: bool = False
    has_waiting_request: bool = False
    while_open: str = ""
    approval_seconds: int = 0
    after_write: str = ""
    after_write_seconds: int = 0

    @property
    def namespace(self) -> str:
        return f"verdict-{self.place}"

    @property
    def name(self) -> str:
        return f"{self.place}/{self.workload}"


WORKING_CASES = (
    Case(
        "rollback",
        measure="share",
        fault=_BAD_RELEASE,
        action="rollout-undo",
        args={"revision": 1},
        while_open=_NEW_MAP,
        approval_seconds=40,
    ),
    Case("alert", measure="alert"),
    Case("cycle", has_ended_before=True),
    Case("relapse", ("gone", "not_helped"), after_write=STICK, after_write_seconds=240),
    Case("overlap"),
    Case("overlap", measure="share", workload="mailer"),
)
USELESS_CASES = (
    Case("useless", ("not_helped",), measure="share", fault=_BAD_RELEASE),
    Case("wrong-target", ("not_helped",), target="bystander", has_waiting_request=True),
    Case("late", while_open=UNSTICK, approval_seconds=120),
    Case(
        "colleague", measure="share", fault=_BAD_RELEASE, after_write=_GOOD_RELEASE, after_write_seconds=120
    ),
)
CASES = (*WORKING_CASES, *USELESS_CASES)
