"""The machine under a night rule: requesters approve alone, alerts come and go, and reviews are late.

The model repeats the rule's conditions from what the machine itself did. It calls nothing of the gate.
"""

from __future__ import annotations

from collections import Counter
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any
from unittest.mock import patch

from hypothesis import strategies as st

from interlock.approvals.gate.decisions import Approver
from interlock.approvals.gate.rules.night_gate import NightGate
from interlock.core.policy import night_rule
from tests.support.gate.machine import EVENTS, Machine
from tests.support.gate.machine_draws import BOOKS, event, votes, which
from tests.support.gate.machine_model import Case, Facts, Rulebook
from tests.support.gate.machine_stage import Hooked, Stage
from tests.support.gate.machine_watch import Frame, Interruption
from tests.support.gate.night import ON_CALL, activate_signed_bundle
from tests.support.gate.world import RULES
from tests.support.night_rule import build_alert, deliver_alert

RULE = {
    "group": "on-call",
    "actions": ["scale", "evict-pod"],
    "alert_within": "20m",
    "max_uses": 2,
    "period": "1h",
    "review_within": "20m",
}
MINUTE = timedelta(minutes=1)


@dataclass
class Use:
    alias: str
    at: datetime
    case: Case
    is_reviewed: bool = False
    has_changed: bool = True

    @property
    def wrote_nothing(self) -> bool:
        return self.case.state in ("DENIED", "EXPIRED", "REVOKED", "STALE") or (
            self.case.state == "FAILED" and not self.has_changed
        )


@dataclass
class NightFacts(Facts):
    alert_sent_at: datetime | None = None
    uses: dict[str, Use] = field(default_factory=dict)
    denials: list[Use] = field(default_factory=list)
    has_clock_jumped: bool = False
    """The clock moved within this step, perhaps after the executor's last check."""

    def list_night_objections(self, case: Case, alias: str) -> list[str]:
        person, now = self.canonical(alias), self.now()
        groups = self.roles.get(person, frozenset())
        other_uses = [
            use
            for id, use in self.uses.items()
            if id != case.id and self.canonical(use.alias) == person and not use.wrote_nothing
        ]
        objections = {
            "not on call": "on-call" not in groups,
            "may not decide": not self.may_decide(person),
            "not the only requester": self.requesters(case) != {person},
            "automated or an emergency": case.automated or case.glass,
            "not listed": case.action not in RULE["actions"],
            "high risk": case.risk == "high",
            "more approvers are needed": self.quorum(case) > 1
            or (self.book.owners and "owners" not in groups),
            "no alert": self.alert_sent_at is None,
        }
        if not self.has_clock_jumped:
            alert_age = now - (self.alert_sent_at or now)
            objections["stale alert"] = not -MINUTE <= alert_age <= 20 * MINUTE
            objections["over its cap"] = sum(use.at > now - 60 * MINUTE for use in other_uses) >= 2
            objections["denied by a colleague"] = any(
                denial.case.key == case.key
                and not denial.case.forged
                and self.canonical(denial.alias) != person
                and denial.at >= now - timedelta(days=1)
                for denial in self.denials
            )
            objections["overdue review"] = any(
                not use.is_reviewed and use.at + 20 * MINUTE <= now for use in other_uses
            )
        return [f"alone, {name}" for name, holds in objections.items() if holds]

    def agreed(self, case: Case) -> list[str]:
        usual_objections = super().agreed(case)
        if case.id not in self.uses or not usual_objections:
            return usual_objections
        final_objections = {"denied": case.denied, "its requester may not ask": not self.may_ask(case)}
        objections = [name for name, holds in final_objections.items() if holds]
        return objections + self.list_night_objections(case, self.uses[case.id].alias)


class NightStage(Stage):
    facts_type = NightFacts
    facts: NightFacts

    def __init__(self, store: Hooked, folder: Path, tally: Counter[str]) -> None:
        super().__init__(store, folder, tally)
        self.login_at = self.clock.now()
        self.rule_by(BOOKS[0])

    def rule_by(self, book: Rulebook) -> None:
        activate_signed_bundle(self, {**book.changes, "night_rule": RULE}, RULES + book.rules)
        self.facts.book = book

    def _told(self, kind: str, body: dict[str, Any]) -> None:
        if kind == "change.fail" and body["change"] in self.facts.uses:
            self.facts.uses[body["change"]].has_changed = body.get("changed") is not False
        if kind in ("change.revoke", "change.cancel") and self.frames and self.frames[-1].op == "revoke":
            case = self.cases[body["change"]]
            if case.digest and self.frames[-1].person != case.first:
                self.facts.denials.append(Use(self.frames[-1].person, self.clock.now(), case))
        if kind != "change.review":
            super()._told(kind, body)
            return
        case, reviewer = self.cases[body["change"]], self.frames[-1].person
        problems = {
            "a requester reviewed": reviewer in self.facts.requesters(case),
            "somebody reviewed who may not decide": not self.facts.may_decide(reviewer),
        }
        self._hold(case, [name for name, holds in problems.items() if holds])
        self.facts.uses[case.id].is_reviewed = True
        self.tally["night reviews"] += 1

    def _decided(self, case: Case, event: str, frame: Frame) -> None:
        if event == "deny":
            self.facts.denials.append(Use(frame.alias, self.clock.now(), case))
        if event != "approve" or self.facts.canonical(frame.person) not in self.facts.requesters(case):
            super()._decided(case, event, frame)
            return
        problems = {
            "alone, an old login": self.clock.now() - self.login_at > 5 * MINUTE,
            "alone, over Slack": frame.channel == "slack",
            "alone, while halted": self.facts.halted,
            "alone, forged": case.forged,
        }
        objections = self.facts.list_night_objections(case, frame.alias)
        self._hold(case, objections + [name for name, holds in problems.items() if holds])
        case.yes.add(frame.alias)
        self.facts.uses[case.id] = Use(frame.alias, self.clock.now(), case)
        self.tally["night approvals"] += 1

    def _claimed(self, case: Case, frame: Frame) -> None:
        super()._claimed(case, frame)
        self.tally["night claims"] += case.id in self.facts.uses


class NightMachine(Machine):
    stage_type = NightStage
    stage: NightStage

    def __init__(self) -> None:
        super().__init__()
        self.calm()

    def weight(self, name: str, weight: int) -> int:
        self.stage.facts.has_clock_jumped = False
        return {"request": 2, "agree": 1, "decide": 1, "run": 6, "calm": 4}.get(name) or super().weight(
            name, weight
        )

    def decider(self, name: str, alias: int = 0, channel: str = "web", age: float = 0) -> Approver:
        approver = super().decider(name, alias, channel, age)
        self.stage.login_at = approver.login_at
        return approver

    def disturb(self, twist: Interruption) -> None:
        self.stage.facts.has_clock_jumped |= twist.what in ("jump", "lapse")
        super().disturb(twist)

    def calm(self) -> None:
        super().calm()
        for person in ON_CALL:
            self.stage.facts.roles[person] |= {"on-call"}
        self.send_alert("fires")

    @event(weight=3, kind=st.sampled_from(("fires", "fires", "ends", "pasted", "elsewhere")))
    def send_alert(self, kind: str) -> None:
        stage, facts = self.stage, self.stage.facts
        alert = build_alert(namespace="bank" if kind == "elsewhere" else "shop")
        # The intake orders the deliveries of one alert by their start, whatever the clock does.
        self.tally["alerts"] += 1
        alert = replace(
            alert, starts_at=datetime.fromtimestamp(self.tally["alerts"], stage.clock.now().tzinfo)
        )
        if kind == "ends":
            alert = alert.copy_as_resolved(alert.starts_at)
        deliver_alert(stage.store, stage.clock, alert, is_authenticated=kind != "pasted")
        if kind in ("fires", "ends"):
            facts.alert_sent_at = stage.clock.now() if kind == "fires" else None

    @event(
        weight=10,
        by=st.sampled_from(("ana", "ana", "ana", "ben", "dan")),
        what=st.sampled_from(("scale", "scale", "scale", "evict-pod", "annotate")),
        size=st.integers(0, 5),
        is_shared=st.sampled_from((False,) * 5 + (True,)),
        age=st.sampled_from((0,) * 5 + (600,)),
    )
    def request_and_approve(self, by: str, what: str, size: int, is_shared: bool, age: int) -> None:
        known_ids = set(self.stage.cases)
        self.request(by, what, size, ["oidc:cho"] if is_shared else [], "person", None)
        for case in self.cases("PROPOSED"):
            if case.id not in known_ids:
                self.vote(case, by, "approve", age=age)

    @event("PROPOSED", weight=3, n=which, alias=st.integers(0, 2), twist=votes)
    def approve_own_request(self, n: int, alias: int, twist: Interruption | None) -> None:
        case = self.pick(n, "PROPOSED")
        self.vote(case, case.first.removeprefix("oidc:"), "approve", alias=alias, twist=twist)

    @event(weight=2, n=which, name=st.sampled_from(("ana", "ben", "cho", "cho", "eve")))
    def review(self, n: int, name: str) -> None:
        unreviewed_ids = [id for id, use in self.stage.facts.uses.items() if not use.is_reviewed]
        if not unreviewed_ids:
            return
        frame = Frame("review", person=self.stage.facts.canonical(f"oidc:{name}"))
        with self.stage.frame(frame):
            change_id = unreviewed_ids[n % len(unreviewed_ids)]
            self.stage.workflow.review_night_approval(self.decider(name), change_id, "agree", "it was right")

    @event(weight=1, n=st.integers(0, len(BOOKS) + 4))
    def sign_other_rules(self, n: int) -> None:
        self.stage.rule_by(BOOKS[n if n < len(BOOKS) else 0])

    @event(weight=2, minutes=st.sampled_from((10, 21, 61)))
    def wait(self, minutes: int) -> None:
        self.stage.pass_by(minutes * MINUTE)


NightMachine.events = EVENTS | {
    name: step.offered for name, step in vars(NightMachine).items() if hasattr(step, "offered")
}


def remove_check(owner: Any, name: str, result: Any = ()) -> Any:
    def apply_fault(stack: ExitStack) -> None:
        stack.enter_context(patch.object(owner, name, lambda *_, **__: result))

    return apply_fault


ANY_ALERT = night_rule.FiringAlert("any", datetime.min, is_confirmed=True)  # noqa: DTZ901 - never compared
NIGHT_BUGS = {
    "night-person": (
        "anybody who asked may approve alone",
        remove_check(night_rule, "_iter_person_refusals"),
    ),
    "night-change": ("any change may be approved alone", remove_check(night_rule, "_iter_change_refusals")),
    "night-quorum": (
        "the night rule overrides a quorum",
        remove_check(night_rule, "_iter_requirement_refusals"),
    ),
    "night-uses": ("earlier uses are not looked at", remove_check(night_rule, "_iter_use_refusals")),
    "night-alert": ("no alert is needed", remove_check(night_rule, "_find_justifying_alert", ANY_ALERT)),
    "night-age": ("an old login or alert is enough", remove_check(night_rule, "_is_recent", True)),
    "night-again": (
        "the executor does not ask the night rule",
        remove_check(NightGate, "require_valid_decision"),
    ),
}
