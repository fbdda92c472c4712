"""The machine where requesters sign: as one of a quorum, and alone in a namespace that is not production.

The model repeats the conditions from what the machine itself did. It calls nothing of the gate.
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

from interlock.approvals.gate.execution import preflight
from interlock.approvals.gate.rules import checks, places
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.core.policy import changes
from interlock.core.policy.change_rules import Place
from tests.support.gate.machine import EVENTS, Machine
from tests.support.gate.machine_draws import BOOKS, event, votes, which
from tests.support.gate.machine_model import Case, Facts, Rulebook
from tests.support.gate.machine_night import remove_check
from tests.support.gate.machine_stage import Hooked, Stage
from tests.support.gate.machine_watch import Frame, Interruption
from tests.support.gate.night import ON_CALL, activate_signed_bundle
from tests.support.gate.world import RULES

STAGING = "staging"
SETTINGS = {
    "requester_may_sign": True,
    "not_production": [
        {"cluster": "prod", "namespace": STAGING, "groups": ["on-call"]},
        {"cluster": "dev", "groups": ["sre"]},
    ],
}
SHARED_BOOK = Rulebook(
    "shared", {"rules": [{"name": "shared", "risks": ["medium"], "quorum": 3, "others": 1}]}, quorum=3
)


@dataclass(frozen=True)
class Objection:
    case: Case
    alias: str
    at: datetime


@dataclass
class SignerFacts(Facts):
    objections: list[Objection] = field(default_factory=list)
    contested_ids: set[str] = field(default_factory=set)
    """The changes whose target a colleague had objected to when they were proposed."""
    is_disturbed: bool = False
    """Something broke in upon this step, perhaps after the executor read the objections."""

    def made_lately(self, now: datetime) -> int:
        return super().made_lately(now) if "caps" in self.book.changes else 0

    def count_needed_others(self, case: Case) -> int:
        if case.automated or (self.book.name == "two" and case.risk == "medium"):
            return self.quorum(case)
        return 1

    def is_contested(self, case: Case) -> bool:
        return any(
            objection.case is not case
            and objection.case.key == case.key
            and not (objection.case.forged or objection.case.bent)
            and self.canonical(objection.alias) != self.canonical(case.first)
            and objection.at >= self.now() - timedelta(days=1)
            for objection in self.objections
        )

    def may_sign_alone(self, case: Case, person: str) -> bool:
        has_rule = self.book.owners or (self.book.quorum > 1 and case.risk == "medium")
        return (
            case.key[1] == STAGING
            and case.risk != "high"
            and not (case.automated or case.glass or has_rule)
            and {"on-call", "sre"} <= self.roles.get(person, frozenset())
            and person != self.book.banned
            and person not in map(self.canonical, case.earlier_authors)
            and case.id not in self.contested_ids
        )

    def agreed(self, case: Case) -> list[str]:
        final_objections = {"denied": case.denied, "its requester may not ask": not self.may_ask(case)}
        objections = [name for name, holds in final_objections.items() if holds]
        signers = set(map(self.canonical, case.yes))
        if any(self.may_sign_alone(case, person) for person in signers):
            return objections
        return objections + self.list_quorum_objections(case)

    def list_quorum_objections(self, case: Case) -> list[str]:
        signers = set(map(self.canonical, case.yes)) - set(map(self.canonical, case.earlier_authors))
        approvers = set(filter(self.may_decide, signers))
        others = approvers - self.requesters(case)
        has_owner = any("owners" in self.roles[person] for person in others)
        objections = {
            f"only {sorted(approvers)} agreed": len(approvers) < self.quorum(case),
            f"only {sorted(others)} did not request it": len(others) < self.count_needed_others(case),
            "no owner agreed": self.book.owners and not has_owner,
        }
        return [name for name, holds in objections.items() if holds]

    def against(self, case: Case, *, moved: bool = True) -> list[str]:
        objections = super().against(case, moved=moved)
        if not self.is_disturbed and self.is_contested(case) and self.list_quorum_objections(case):
            objections.append("signed alone against a colleague's objection")
        return objections


class SignerStage(Stage):
    facts_type = SignerFacts
    facts: SignerFacts

    def __init__(self, store: Hooked, folder: Path, tally: Counter[str]) -> None:
        super().__init__(store, folder, tally)
        self.rule_by(BOOKS[0])

    def rule_by(self, book: Rulebook) -> None:
        """Only a named cap binds here, because the default counts what is signed alone apart."""
        defaults = {**book.changes.get("defaults", {}), "executions_per_hour": 1000}
        activate_signed_bundle(self, {**book.changes, **SETTINGS, "defaults": defaults}, RULES + book.rules)
        self.facts.book = book

    def _told(self, kind: str, body: dict[str, Any]) -> None:
        frame = self.frames[-1] if self.frames else Frame("outside")
        case = self.cases.get(str(body.get("change")))
        is_cancellation = kind in ("change.revoke", "change.cancel", "change.withdraw") and frame.op in (
            "revoke",
            "withdraw",
        )
        if case and case.digest and is_cancellation and self.facts.canonical(frame.person) != case.first:
            self.facts.objections.append(Objection(case, frame.person, self.clock.now()))
        if (
            case
            and kind == "change.propose"
            and not self.facts.is_disturbed
            and self.facts.is_contested(case)
        ):
            self.facts.contested_ids.add(case.id)
        if case and kind in ("change.vote", "change.approve") and "channel" in body:
            is_own = frame.person in self.facts.requesters(case)
            is_marked = bool(body.get("own_request"))
            self._hold(case, ["an own signature is not marked"] if is_own and not is_marked else [])
        super()._told(kind, body)
        if case and kind == "change.propose":  # Whoever repeats their own denied request is its requester.
            case.earlier_authors -= case.asked | case.authors

    def _decided(self, case: Case, event: str, frame: Frame) -> None:
        facts = self.facts
        if event == "deny":
            facts.objections.append(Objection(case, frame.alias, self.clock.now()))
        if event == "deny" or frame.person not in facts.requesters(case):
            super()._decided(case, event, frame)
            return
        case.yes.add(frame.alias)
        has_seat = facts.quorum(case) > facts.count_needed_others(case) and facts.may_decide(frame.person)
        is_alone = facts.may_sign_alone(case, frame.person)
        problems = {
            "a requester signed without a seat": not (has_seat or is_alone or event == "approve"),
            "a requester signed with an old login": not frame.fresh,
            "a requester signed in Slack": frame.channel == "slack",
            "a requester signed while halted": facts.halted,
            "a requester signed a forgery": case.forged,
        }
        objections = facts.agreed(case) if event == "approve" else []
        self._hold(case, objections + [name for name, holds in problems.items() if holds])
        self.tally["own signatures"] += 1

    def _claimed(self, case: Case, frame: Frame) -> None:
        signers = set(map(self.facts.canonical, case.yes))
        requesters = self.facts.requesters(case)
        is_alone = signers <= requesters
        self._hold(
            case, ["only requesters signed for production"] if is_alone and case.key[1] != STAGING else []
        )
        super()._claimed(case, frame)
        self.tally["claims signed alone"] += is_alone
        self.tally["claims with a requester's seat"] += not is_alone and bool(signers & requesters)


class SignerMachine(Machine):
    stage_type = SignerStage
    stage: SignerStage
    namespace = "shop"

    def __init__(self) -> None:
        super().__init__()
        for name in ("web", "api"):
            self.stage.board.workload(name, STAGING)["apiVersion"] = "apps/v1"
            self.stage.board.objects["deployments.apps", "shop", name]["apiVersion"] = "apps/v1"
        self.calm()

    def weight(self, name: str, weight: int) -> int:
        self.stage.facts.is_disturbed = False
        weights = {"request": 2, "agree": 3, "decide": 2, "run": 8, "calm": 4}
        return weights.get(name) or super().weight(name, weight)

    def disturb(self, twist: Interruption) -> None:
        self.stage.facts.is_disturbed = True
        super().disturb(twist)

    def calm(self) -> None:
        super().calm()
        for person in ON_CALL:
            self.stage.facts.roles[person] |= {"on-call"}

    def args_of(self, what: str, size: int) -> dict[str, Any]:
        args = super().args_of(what, size)
        return args | {"namespace": self.namespace} if what in ("scale", "annotate") else args

    @event(
        weight=10,
        by=st.sampled_from(("ana", "ana", "ben", "cho")),
        what=st.sampled_from(("scale", "scale", "scale", "annotate", "drain")),
        size=st.integers(0, 6),
        namespace=st.sampled_from((STAGING, STAGING, "shop")),
        partner=st.sampled_from(("", "", "dan")),
        kind=st.sampled_from(("person",) * 5 + ("alias", "glass")),
    )
    def request_and_sign(
        self, by: str, what: str, size: int, namespace: str, partner: str, kind: str
    ) -> None:
        known_ids = set(self.stage.cases)
        self.namespace = namespace
        self.request(by, what, size, [f"oidc:{partner}"] if partner else [], kind, None)
        self.namespace = "shop"
        for case in self.cases("PROPOSED"):
            for name in filter(None, (by, partner)) if case.id not in known_ids else ():
                self.vote(case, name, "approve")

    @event(
        "PROPOSED",
        weight=3,
        n=which,
        alias=st.integers(0, 2),
        channel=st.sampled_from(("web", "slack")),
        twist=votes,
    )
    def sign_own_request(self, n: int, alias: int, channel: str, twist: Interruption | None) -> None:
        case = self.pick(n, "PROPOSED")
        self.vote(
            case, case.first.removeprefix("oidc:"), "approve", alias=alias, channel=channel, twist=twist
        )

    @event("APPROVED", weight=2, n=which)
    def deny_similar_request(self, n: int) -> None:
        """A colleague denies another change of an approved change's target, which then tries to run."""
        approved_case = self.pick(n, "APPROVED")
        if approved_case.action != "scale":
            return
        args = {**approved_case.args, "replicas": 9}
        case = Case(
            "scale", args, frozenset({"oidc:dan"}), self.stage.facts.canonical("oidc:dan"), False, False
        )
        case.asked |= {case.first}
        self.stage.waits = False
        with self.stage.frame(Frame("request", asks=case)):
            self.stage.change_client.request_change(self.stage.who("dan"), "scale", args, reason="more")
        if case.state == "PROPOSED":
            self.vote(case, "cho", "deny")
        self.execute(approved_case, 0, None)

    @event(weight=2, n=st.integers(0, len(BOOKS) + 5))
    def sign_other_rules(self, n: int) -> None:
        self.stage.rule_by((*BOOKS, SHARED_BOOK, SHARED_BOOK, *BOOKS[:1] * 4)[n])


SignerMachine.events = EVENTS | {
    name: step.offered for name, step in vars(SignerMachine).items() if hasattr(step, "offered")
}


def give_seats(count_seats: Any) -> Any:
    def apply_fault(stack: ExitStack) -> None:
        def compute_requirements(policy: Any, case: Any) -> Any:
            requirements = changes.need(policy, case)
            return replace(requirements, requester_seats=count_seats(requirements))

        stack.enter_context(patch.object(checks, "need", compute_requirements))

    return apply_fault


def ignore_rules_in_place(stack: ExitStack) -> None:
    list_alone_groups = changes._list_alone_groups
    stack.enter_context(
        patch.object(
            changes, "_list_alone_groups", lambda policy, _, case: list_alone_groups(policy, (), case)
        )
    )


def let_anybody_sign_alone(stack: ExitStack) -> None:
    stack.enter_context(patch.object(EffectivePolicy, "can_sign_alone", lambda *args: bool(args[-1])))


SIGNER_BUGS = {
    "seats-all": ("requesters fill a whole quorum of two", give_seats(lambda need: need.requester_seats * 2)),
    "seats-rule": ("a rule's quorum gets a requester's seat", give_seats(lambda need: need.quorum - 1)),
    "place-any": ("every namespace is not production", remove_check(Place, "contains", True)),
    "place-group": ("anybody signs alone in a place", let_anybody_sign_alone),
    "place-rule": ("a place overrides the rules", ignore_rules_in_place),
    "place-floor": (
        "a place covers high risk and emergencies",
        lambda stack: stack.enter_context(
            patch.object(
                changes, "_list_alone_groups", lambda *args: ("on-call",) * (args[2].namespace == STAGING)
            )
        ),
    ),
    "place-denial": ("a denial does not end signing alone", remove_check(places, "_has_objection", False)),
    "place-again": (
        "the executor does not ask about denials",
        remove_check(preflight, "require_still_confined"),
    ),
}
